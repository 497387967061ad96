/* commit and committed: an actor stores offsets, and reads them back in every way that the broker offers. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/match.h"
#include "conformance/run/actors/transaction.h"
#include "conformance/run/verbs/verbs.h"

/* The first versions of OffsetFetch with these features; the last applies to OffsetCommit too. */
enum { WITH_ALL_TOPICS = 2, WITH_REQUIRE_STABLE = 7, WITH_MEMBER_EPOCH = 9 };

const struct cf_arg cf_args_commit[] = {
	{"offsets", CF_ARG_ARRAY, true, "of {\"topic\", \"partition\", \"offset\", \"metadata\", \"leaderEpoch\"}"},
	{"group", CF_ARG_STR, false, "$run unless given"},
	{"member", CF_ARG_STR, false, "the actor whose membership the commit names; this one unless given"},
	{"transactional", CF_ARG_BOOL, false, "true: commit within the actor's transaction"},
	CF_VERSION_ARG,
	{0},
};

const struct cf_arg cf_args_committed[] = {
	{"topic", CF_ARG_ANY, true, "a name, or an array of the names of all topics that may have offsets"},
	{"group", CF_ARG_STR, false, "$run unless given"},
	{"pending", CF_ARG_BOOL, false, "true: do not wait for open transactions"},
	CF_VERSION_ARG,
	{0},
};

static struct cf_destination coordinator(const struct cf_call *call)
{
	const char *group = cf_text(call->args, "group");

	return (struct cf_destination){.role = CF_TO_GROUP, .name = *group ? group : cf_text(call->run->vars, "run")};
}

static json_t *commit_body(const struct cf_call *call, const struct cf_member *member)
{
	json_t *topics = json_array(), *offset;
	size_t i;

	json_array_foreach (json_object_get(call->args, "offsets"), i, offset)
		cf_partition_add(topics, "name", "partitions", offset,
				 json_pack("{s:I, s:I, s:I, s:s}", "partitionIndex", cf_integer(offset, "partition", 0),
					   "committedOffset", cf_integer(offset, "offset", 0), "committedLeaderEpoch",
					   cf_integer(offset, "leaderEpoch", -1), "committedMetadata",
					   cf_text(offset, "metadata")));
	return json_pack("{s:s, s:i, s:s, s:O?, s:o}", "groupId", coordinator(call).name, "generationIdOrMemberEpoch",
			 member->generation, "memberId", member->id, "groupInstanceId",
			 json_object_get(member->spec, "instanceId"), "topics", topics);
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
		cf_call_violation(call, "the %s response does not have one result for each partition",
				  kw_api_name(api));
	json_decref(results);
}

int cf_verb_commit(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	const struct cf_actor *member;
	struct cf_call call;

	if (!cf_call_begin(&call, run, args, out, err))
		return err->code;
	member = json_object_get(args, "member") ? cf_actor_find(run, cf_text(args, "member"), err) : call.actor;
	if (member)
		commit(&call, &member->member);
	return cf_call_end(&call, json_object());
}

/* ---- reading back ---- */

/* partitions NULL asks for all topics. */
static json_t *fetch_offsets(struct cf_call *call, int version, json_t *partitions)
{
	const struct cf_member *member = &call->actor->member;
	json_t *topics = partitions ? json_array() : json_null(), *partition, *body;
	size_t i;

	json_array_foreach (partitions, i, partition)
		cf_partition_add(topics, "name", "partitionIndexes", partition,
				 json_incref(json_object_get(partition, "partition")));
	body = json_pack("{s:s, s:o, s:b}", "groupId", coordinator(call).name, "topics", topics, "requireStable",
			 version >= WITH_REQUIRE_STABLE && !cf_flag(call->args, "pending"));
	if (member->protocol == CF_CONSUMER && member->phase != CF_GONE && version >= WITH_MEMBER_EPOCH)
		json_object_update_new(
			body, json_pack("{s:s, s:i}", "memberId", member->id, "memberEpoch", member->generation));
	return cf_call_ask(call, coordinator(call), KW_API_OffsetFetch, (struct cf_versions){version, version, version},
			   body);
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
static json_t *read_back(struct cf_call *call, int version, json_t *partitions, bool all_topics)
{
	json_t *response = fetch_offsets(call, version, all_topics ? NULL : partitions), *offsets = json_array();

	for (size_t i = 0; response && i < json_array_size(partitions); i++) {
		json_t *partition = json_array_get(partitions, i);
		json_t *result =
			cf_partition_result(response, "topics", "name", "partitions", "partitionIndex", partition);

		if (!result && !all_topics)
			cf_call_violation(call, "the response to OffsetFetch %d omits partition %s", version,
					  cf_text(partition, "label"));
		if (cf_integer(result, "committedOffset", -1) != -1)
			json_array_append_new(offsets, json_pack("{s:O, s:O, s:O, s:s, s:O*}", "topic",
								 json_object_get(partition, "topic"), "partition",
								 json_object_get(partition, "partition"), "offset",
								 json_object_get(result, "committedOffset"), "metadata",
								 cf_text(result, "metadata"), "leaderEpoch",
								 json_object_get(result, "committedLeaderEpoch")));
	}
	if (count_offsets(response) > json_array_size(offsets))
		cf_call_violation(call, "OffsetFetch %d returned an offset for a topic that the group has none for",
				  version);
	return offsets;
}

/* An older version shows less, so its offsets are the pattern. */
static void compare(struct cf_call *call, json_t *newest, int version, json_t *partitions, bool all_topics)
{
	json_t *offsets = read_back(call, version, partitions, all_topics);
	struct cf_mismatch why = {0};

	if (!cf_match(offsets, newest, &why))
		cf_call_violation(
			call, "OffsetFetch %d for %s disagrees with the newest version for named partitions: %s%s%s",
			version, all_topics ? "all topics" : "named partitions", why.path, *why.path ? ": " : "",
			why.text);
	json_decref(offsets);
}

/* The newest version that can name the partitions; *oldest gets the other end of the range. */
static int version_range(struct cf_call *call, json_t *partitions, int *oldest)
{
	struct cf_versions versions = cf_call_versions(call, KW_API_OffsetFetch);
	struct cf_link *link = cf_run_link(call->run, "broker", NULL, call->err);
	struct cf_port port = {.api = KW_API_OffsetFetch, .topic_ids = call->run->topic_ids};
	json_t *body = json_pack("{s:s, s:[{s:s}]}", "groupId", "", "topics", "name",
				 cf_text(json_array_get(partitions, 0), "topic"));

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

int cf_verb_committed(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	json_t *partitions, *offsets;
	struct cf_call call;
	int oldest = 0, newest;

	if (!cf_call_begin(&call, run, args, out, err))
		return err->code;
	partitions = cf_call_partitions(&call, json_object_get(args, "topic"), NULL);
	newest = cf_call_ok(&call) ? version_range(&call, partitions, &oldest) : 0;
	offsets = read_back(&call, newest, partitions, false);
	for (int version = newest; version >= oldest && cf_call_ok(&call); version--) {
		if (version < newest)
			compare(&call, offsets, version, partitions, false);
		if (version >= WITH_ALL_TOPICS)
			compare(&call, offsets, version, partitions, true);
	}
	json_decref(partitions);
	return cf_call_end(&call, json_pack("{s:o}", "offsets", offsets));
}
