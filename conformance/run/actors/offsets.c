/* commit and committed: an actor stores offsets, and reads them back in every way that the broker offers. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/match.h"
#include "conformance/run/actors/commits.h"
#include "conformance/run/actors/transaction.h"
#include "conformance/run/verbs/verbs.h"

/* The first versions of OffsetFetch with these features; the last applies to OffsetCommit too. */
enum { WITH_ALL_TOPICS = 2, WITH_REQUIRE_STABLE = 7, WITH_MEMBER_EPOCH = 9 };
/* The first versions of OffsetCommit and TxnOffsetCommit that carry a leader epoch. */
enum { COMMIT_WITH_EPOCH = 6, TXN_COMMIT_WITH_EPOCH = 2 };

static const struct cf_arg commit_args[] = {
	{"offsets", CF_ARG_ARRAY, true,
	 "offsets to commit, each {\"topic\", \"partition\", \"offset\", \"metadata\", \"leaderEpoch\"}"},
	{"group", CF_ARG_STR, false, "group id (default: $run)"},
	{"member", CF_ARG_STR, false,
	 "the client whose member id and generation the commit carries (default: the committing client)"},
	{"transactional", CF_ARG_BOOL, false, "true: commit within the client's open transaction"},
	CF_VERSION_ARG,
	{0},
};

static const struct cf_arg committed_args[] = {
	{"topic", CF_ARG_ANY, true, "topic name, or an array of all topics that may have committed offsets"},
	{"group", CF_ARG_STR, false, "group id (default: $run)"},
	{"pending", CF_ARG_BOOL, false, "true: do not wait for open transactions"},
	CF_VERSION_ARG,
	{0},
};

static struct cf_destination coordinator(const struct cf_call *call)
{
	const char *group = cf_text(call->args, "group");

	return (struct cf_destination){.role = CF_TO_GROUP,
				       .name = *group ? group : cf_text(call->run->session.vars, "run")};
}

static const struct cf_partition *partition_of(const struct cf_call *call, json_t *offset)
{
	return cf_partition_of(call->run, cf_text(offset, "topic"), NULL, cf_integer(offset, "partition", 0));
}

static json_t *commit_body(const struct cf_call *call, const struct cf_member *member)
{
	json_t *topics = json_array(), *offset;
	size_t i;

	json_array_foreach (json_object_get(call->args, "offsets"), i, offset)
		cf_partition_add(topics, "name", "partitions", partition_of(call, offset),
				 json_pack("{s:I, s:I, s:I, s:s}", "partitionIndex", cf_integer(offset, "partition", 0),
					   "committedOffset", cf_integer(offset, "offset", 0), "committedLeaderEpoch",
					   cf_integer(offset, "leaderEpoch", -1), "committedMetadata",
					   cf_text(offset, "metadata")));
	return json_pack("{s:s, s:i, s:s, s:s?, s:o}", "groupId", coordinator(call).name, "generationIdOrMemberEpoch",
			 member->generation, "memberId", member->id, "groupInstanceId", member->settings.instance_id,
			 "topics", topics);
}

static void remember(struct cf_call *call, bool transactional)
{
	bool has_epoch = cf_integer(call->out->evidence, "version", 0) >=
			 (transactional ? TXN_COMMIT_WITH_EPOCH : COMMIT_WITH_EPOCH);
	json_t *offset;
	size_t i;

	json_array_foreach (json_object_get(call->args, "offsets"), i, offset)
		cf_commits_add(call->run->history, coordinator(call).name, partition_of(call, offset),
			       json_pack("{s:I, s:s, s:O*}", "offset", cf_integer(offset, "offset", 0), "metadata",
					 cf_text(offset, "metadata"), "leaderEpoch",
					 has_epoch ? json_object_get(offset, "leaderEpoch") : NULL),
			       transactional ? call->actor->producer.transaction : NULL);
}

static void commit(struct cf_call *call, const struct cf_member *member)
{
	const struct cf_producer *producer = &call->actor->producer;
	struct cf_versions versions = cf_call_versions(call, KW_API_OffsetCommit);
	json_t *body = commit_body(call, member), *results;
	int api = KW_API_OffsetCommit;

	if (cf_flag(call->args, "transactional")) {
		api = KW_API_TxnOffsetCommit;
		versions = cf_transaction_add_group(call, coordinator(call).name);
		json_object_update_new(body, json_pack("{s:s, s:I, s:i}", "transactionalId", producer->transactional_id,
						       "producerId", producer->id, "producerEpoch", producer->epoch));
	} else if (member->protocol == CF_CONSUMER) {
		versions.min = MAX(versions.min, WITH_MEMBER_EPOCH);
	}
	results = cf_collect(cf_call_ask(call, coordinator(call), api, versions, body), "topics.partitions");
	if (json_array_size(results) != json_array_size(json_object_get(call->args, "offsets")))
		cf_call_violation(call, CF_KIND_UNREADABLE,
				  "the %s response does not have one result for each partition", kw_api_name(api));
	json_decref(results);
	if (cf_call_ok(call))
		remember(call, api == KW_API_TxnOffsetCommit);
}

static int verb_commit(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	const struct cf_actor *member;
	struct cf_call call;

	if (!cf_call_begin(&call, run, args, out, err))
		return err->code;
	member = json_object_get(args, "member") ? cf_actor_find(run, cf_text(args, "member"), err) : call.actor;
	if (member && !cf_call_skips(&call, json_object_get(args, "member") && member->member.phase != CF_STABLE))
		commit(&call, &member->member);
	return cf_call_end(&call, json_object());
}

/* ---- reading back ---- */

/* The reads of one `committed` step. */
struct reading {
	struct cf_call *call;
	struct cf_partitions partitions;
	bool stable; /* wait for open transactions */
};

/* Without partitions it asks for all topics. */
static json_t *fetch_body(const struct cf_call *call, int version, struct cf_partitions partitions, bool stable)
{
	const struct cf_member *member = &call->actor->member;
	json_t *topics = partitions.n > 0 ? json_array() : json_null(), *body;
	const struct cf_partition *partition;
	size_t i;

	cf_partitions_foreach (partitions, i, partition)
		cf_partition_add(topics, "name", "partitionIndexes", partition, json_integer(partition->index));
	body = json_pack("{s:s, s:o, s:b}", "groupId", coordinator(call).name, "topics", topics, "requireStable",
			 version >= WITH_REQUIRE_STABLE && stable);
	if (member->protocol == CF_CONSUMER && member->phase != CF_GONE && version >= WITH_MEMBER_EPOCH)
		json_object_update_new(
			body, json_pack("{s:s, s:i}", "memberId", member->id, "memberEpoch", member->generation));
	return body;
}

static size_t count_offsets(json_t *response)
{
	json_t *offsets = cf_collect(response, "topics.partitions.committedOffset"), *offset;
	size_t i, n = 0;

	json_array_foreach (offsets, i, offset)
		n += json_integer_value(offset) != -1;
	json_decref(offsets);
	return n;
}

/* The offsets that one request shows, in the order of partitions. A new array. */
static json_t *read_back(const struct reading *reading, int version, bool all_topics)
{
	struct cf_call *call = reading->call;
	struct cf_partitions partitions = reading->partitions;
	json_t *offsets = json_array();
	json_t *response = cf_call_ask(
		call, coordinator(call), KW_API_OffsetFetch, (struct cf_versions){version, version, version},
		fetch_body(call, version, all_topics ? CF_NO_PARTITIONS : partitions, reading->stable));

	for (size_t i = 0; response && i < partitions.n; i++) {
		const struct cf_partition *partition = partitions.v[i];
		json_t *result =
			cf_partition_result(response, "topics", "name", "partitions", "partitionIndex", partition);

		if (!result && !all_topics)
			cf_call_violation(call, CF_KIND_UNREADABLE,
					  "the response to OffsetFetch v%d omits partition %s", version,
					  partition->label);
		if (cf_integer(result, "committedOffset", -1) != -1)
			json_array_append_new(offsets, json_pack("{s:s, s:i, s:O, s:s, s:O*}", "topic",
								 partition->topic, "partition", partition->index,
								 "offset", json_object_get(result, "committedOffset"),
								 "metadata", cf_text(result, "metadata"), "leaderEpoch",
								 json_object_get(result, "committedLeaderEpoch")));
	}
	if (count_offsets(response) > json_array_size(offsets))
		cf_call_wrong_value(call, "topics",
				    "OffsetFetch v%d returned an offset for a topic to which the group never committed",
				    version);
	return offsets;
}

/* An older version shows less, so its offsets are the pattern. */
static void compare(const struct reading *reading, json_t *newest, int version, bool all_topics)
{
	json_t *offsets = read_back(reading, version, all_topics);
	struct cf_mismatch why = {0};
	char text[sizeof why.path + sizeof why.text + 200];

	if (!cf_match(offsets, newest, &why)) {
		snprintf(text, sizeof text,
			 "OffsetFetch v%d for %s returned offsets that the newest OffsetFetch version does not "
			 "confirm: %s%s%s",
			 version, all_topics ? "all topics" : "explicitly listed partitions", why.path,
			 *why.path ? ": " : "", why.text);
		if (why.field && strcmp(why.field, "offset") != 0)
			cf_call_wrong_value(reading->call, why.field, "%s", text);
		else
			cf_call_violation(reading->call, all_topics ? CF_KIND_WRONG_STATE : CF_KIND_COMMITTED_OFFSET,
					  "%s", text);
	}
	json_decref(offsets);
}

/* The newest version that can name the partitions; *oldest gets the other end of the range. */
static int version_range(struct cf_call *call, struct cf_partitions partitions, int *oldest)
{
	struct cf_versions versions = cf_call_versions(call, KW_API_OffsetFetch);
	struct cf_link *link = cf_session_link(&call->run->session, "broker", NULL, call->err);
	struct cf_port port = {.api = KW_API_OffsetFetch, .topic_ids = call->run->session.topic_ids};
	json_t *body = json_pack("{s:s, s:[{s:s}]}", "groupId", "", "topics", "name",
				 partitions.n > 0 ? partitions.v[0]->topic : "");

	versions.preferred = 0;
	if (link)
		json_decref(cf_negotiate(link->conn, &port, versions, body, call->err));
	*oldest = port.version;
	versions.preferred = versions.max;
	if (link)
		json_decref(cf_negotiate(link->conn, &port, versions, body, call->err));
	json_decref(body);
	return port.version;
}

/* A consumer that got the older offset would process the transaction's input again. */
static void check_unstable(struct cf_call *call, int version, const struct cf_partition *partition)
{
	struct cf_request request = {
		.link = cf_session_route(&call->run->session, call->actor->name, coordinator(call), call->err),
		.port.api = KW_API_OffsetFetch};
	struct cf_partitions partitions = {&partition, 1, 1};
	json_t *response;

	cf_call_send(call, &request, (struct cf_versions){version, version, version},
		     fetch_body(call, version, partitions, true));
	response = cf_call_receive(call, &request);
	if (cf_first_error(response) && !cf_is_transient(cf_first_error(response)))
		cf_call_fail_on_error(call, cf_first_error(response));
	else if (response && !cf_first_error(response))
		cf_call_violation(call, CF_KIND_UNSTABLE_OFFSET,
				  "OffsetFetch with requireStable ignored the pending transactional offset commit of "
				  "partition %s (it should return UNSTABLE_OFFSET_COMMIT)",
				  partition->label);
}

/* Returns the first field that differs, or NULL. */
static const char *differs_from_history(const struct reading *reading, json_t *offsets, char *why, size_t size)
{
	const char *field = NULL;
	const struct cf_partition *partition;
	size_t i;

	cf_partitions_foreach (reading->partitions, i, partition)
		if (!field)
			field = cf_commits_compare(reading->call->run->history, coordinator(reading->call).name,
						   partition, offsets, why, size);
	return field;
}

/* Reads until the offsets are those of the history. Without requireStable, a transaction shows with a delay. */
static json_t *read_history(struct reading *reading, int version)
{
	struct cf_call *call = reading->call;
	int64_t deadline = cf_call_deadline(call);
	json_t *offsets = NULL;
	const struct cf_partition *partition;
	char why[300];
	size_t i;

	cf_partitions_foreach (reading->partitions, i, partition) {
		if (!cf_commits_pending(call->run->history, coordinator(call).name, partition))
			continue;
		reading->stable = false;
		if (version >= WITH_REQUIRE_STABLE)
			check_unstable(call, version, partition);
	}
	for (;;) {
		json_decref(offsets);
		offsets = read_back(reading, version, false);
		const char *field = cf_call_ok(call) ? differs_from_history(reading, offsets, why, sizeof why) : NULL;

		if (!field)
			return offsets;
		if ((reading->stable && version >= WITH_REQUIRE_STABLE) || !cf_retry_until(deadline)) {
			if (strcmp(field, "offset") == 0)
				cf_call_violation(call, CF_KIND_COMMITTED_OFFSET, "%s", why);
			else
				cf_call_note_wrong_value(call, field, "%s", why);
			return offsets;
		}
	}
}

static void prefetch_versions(const struct reading *reading, int oldest, int newest, struct cf_partitions partitions)
{
	for (int version = newest; version >= oldest; version--)
		cf_prefetch_add(&reading->call->prefetch, KW_API_OffsetFetch,
				(struct cf_versions){version, version, version},
				fetch_body(reading->call, version, partitions, reading->stable));
}

/* Reads the same offsets in every version, and for all topics. */
static void cross_check(const struct reading *reading, json_t *offsets, int oldest, int newest)
{
	struct cf_call *call = reading->call;

	if (cf_call_prefetches(call, coordinator(call))) {
		prefetch_versions(reading, oldest, newest - 1, reading->partitions);
		prefetch_versions(reading, MAX(oldest, WITH_ALL_TOPICS), newest, CF_NO_PARTITIONS);
	}
	for (int version = newest - 1; version >= oldest && cf_call_ok(call); version--)
		compare(reading, offsets, version, false);
	for (int version = newest; version >= MAX(oldest, WITH_ALL_TOPICS) && cf_call_ok(call); version--) {
		compare(reading, offsets, version, true);
		if (!cf_call_ok(call))
			json_object_set_new(call->out->evidence, "variation", json_string("all topics"));
	}
	call->out->is_side_check = !cf_call_ok(call);
}

/* A failed cross-check must not hide a failure of the step itself. */
static bool is_as_expected(const struct cf_run *run, json_t *offsets)
{
	struct cf_outcome read = {.answered = true,
				  .fate = CF_NO_CONNECTION,
				  .subject = json_pack("{s:O, s:i}", "offsets", offsets, "errorCode", 0)};
	bool fits = !run->session.current->step->nalternatives ||
		    cf_judge(run->session.current->step, &read, run->session.vars).verdict <= CF_PASS_LENIENT;

	cf_outcome_fini(&read);
	return fits;
}

static int verb_committed(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct cf_call call;
	struct reading reading = {.call = &call, .stable = !cf_flag(args, "pending")};
	int oldest = 0, newest;
	json_t *offsets;

	if (!cf_call_begin(&call, run, args, out, err))
		return err->code;
	reading.partitions = cf_call_partitions(&call, json_object_get(args, "topic"), NULL);
	newest = cf_call_ok(&call) ? version_range(&call, reading.partitions, &oldest) : 0;
	offsets = run->session.current->step->nalternatives ? read_back(&reading, newest, false)
							    : read_history(&reading, newest);
	if (cf_call_ok(&call) && !run->skips_side_checks && is_as_expected(run, offsets))
		cross_check(&reading, offsets, oldest, newest);
	return cf_call_end(&call, json_pack("{s:o}", "offsets", offsets));
}

static void commit_accesses(json_t *args, cf_access_fn *visit, void *arg)
{
	visit(arg, &(struct cf_access){KW_API_OffsetCommit, CF_GROUP, cf_group_of(args), "Read", true});
}

const struct cf_verb cf_commit_verb = {
	.name = "commit",
	.help = "commits a consumer group's offsets",
	.args = commit_args,
	.with_run = verb_commit,
	.event = CF_EVENT_TRANSACTIONAL_COMMIT,
	.event_arg = "transactional",
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS, NULL}),
	.accesses = CF_ACCESSES({KW_API_OffsetCommit, CF_TOPIC, "offsets.topic", "Read", false}),
	.more_accesses = commit_accesses,
};

const struct cf_verb cf_committed_verb = {
	.name = "committed",
	.help = "reads a group's offsets with every supported form of OffsetFetch",
	.args = committed_args,
	.with_run = verb_committed,
	.flags = CF_VERB_HAS_API | CF_VERB_READS_HISTORY,
	.api = KW_API_OffsetFetch,
	.subjects = CF_SUBJECTS(
		{CF_OWN_SUBJECT, CF_CALL_MEMBERS "offsets(topic partition offset metadata leaderEpoch)", NULL}),
};
