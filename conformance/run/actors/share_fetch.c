/* shareFetch, shareAck and shareClose: the requests of a share consumer's sessions. */
#include <string.h>
#include <sys/param.h>

#include "conformance/base/vars.h"
#include "conformance/run/actors/share.h"
#include "conformance/run/verbs/verbs.h"

enum { MAX_TYPES = 16, FIRST_WITH_RENEW = 2, LONGEST_LOCK_MS = 60000 };
enum { WAIT_MS = 50, MAX_RECORDS = 500, MAX_BYTES = 52428800 };

#define ACK_HELP "\"accept\", \"release\", \"reject\" or \"renew\", or an array of these for the records in turn"

static const struct cf_arg share_fetch_args[] = {
	{"ack", CF_ARG_ANY, false, "acknowledge with each following fetch: " ACK_HELP},
	{"records", CF_ARG_INT, false, "stop after at least this many records (default: all that are available)"},
	{"maxRecords", CF_ARG_INT, false, "of each request (default: 500)"},
	{"maxBytes", CF_ARG_INT, false, "of each request (default: 50 MiB)"},
	{"strict", CF_ARG_BOOL, false, "true: no response may exceed maxRecords (KIP-1206)"},
	{"lockPercent", CF_ARG_INT, false, "keep fetching for this percentage of the lock duration"},
	{"expired", CF_ARG_BOOL, false, "true: also wait for the records whose locks other members hold"},
	{"starting", CF_ARG_BOOL, false, "true: first produce to each partition until it delivers a record"},
	{"compacted", CF_ARG_BOOL, false, "true: a record whose key occurs again may be missed"},
	{0},
};

static const struct cf_arg share_ack_args[] = {
	{"ack", CF_ARG_ANY, true, ACK_HELP},
	{"inFetch", CF_ARG_BOOL, false, "true: in a ShareFetch that asks for no records"},
	{0},
};

static const struct cf_arg share_close_args[] = {
	{"ack", CF_ARG_ANY, false, "acknowledge in the last request: " ACK_HELP},
	{"kill", CF_ARG_BOOL, false, "true: only close the connections"},
	{"expired", CF_ARG_BOOL, false, "true: after kill, wait until the other members have its partitions"},
	{0},
};

struct consumer {
	struct cf_call call;
	struct cf_share_member *member;
	enum cf_ack types[MAX_TYPES];
	size_t ntypes;
	bool renews, closes;
	json_int_t received;
	size_t confirmed; /* the number of partitions whose acknowledgements succeeded */
};

/* One request of a session. */
struct exchange {
	struct cf_share_session *session;
	int api;
	bool to_former_leader;
	struct cf_partitions partitions, acknowledged;
	int64_t sent_at;
};

static void read_types(struct consumer *c)
{
	static const char *const words[] = {"", "accept", "release", "reject", "renew"};
	json_t *given = cf_collect(c->call.args, "ack"), *word;
	size_t i;

	json_array_foreach (given, i, word) {
		enum cf_ack type = json_is_string(word) ? CF_ACK_RENEW : CF_ACK_GAP;

		while (type > CF_ACK_GAP && strcmp(json_string_value(word), words[type]) != 0)
			type--;
		if (type == CF_ACK_GAP || i >= MAX_TYPES)
			kt_fail(c->call.err, KT_EUSAGE, "\"ack\" must be " ACK_HELP ", at most %d", MAX_TYPES);
		else
			c->types[c->ntypes++] = type;
		c->renews |= type == CF_ACK_RENEW;
	}
	json_decref(given);
}

/* ---- one request ---- */

/* Takes element. */
static void add_partition(json_t *topics, const struct cf_partition *partition, json_t *element)
{
	size_t i = 0;

	while (i < json_array_size(topics) &&
	       strcmp(cf_text(json_array_get(topics, i), "topicId"), partition->topic_id) != 0)
		i++;
	if (i == json_array_size(topics))
		json_array_append_new(topics, json_pack("{s:s, s:[]}", "topicId", partition->topic_id, "partitions"));
	json_array_append_new(json_object_get(json_array_get(topics, i), "partitions"), element);
}

/* As clients do, a request names only the partitions that are new to the session or have acknowledgements. */
static json_t *request_body(struct consumer *c, struct exchange *x)
{
	const struct cf_partition *partition;
	json_t *topics = json_array();
	size_t i;

	cf_partitions_foreach (x->partitions, i, partition) {
		struct cf_share_ledger *ledger = cf_share_ledger_of(&c->call, partition);
		bool is_new = !cf_partitions_have(x->session->partitions, partition);
		json_t *acks = ledger && !is_new ? cf_share_acks(&c->call, ledger, c->types, c->ntypes) : json_array();

		if (json_array_size(acks) > 0)
			cf_partitions_insert(c->call.run, &x->acknowledged, partition);
		if (json_array_size(acks) > 0 || is_new)
			add_partition(topics, partition,
				      json_pack("{s:i, s:O}", "partitionIndex", partition->index,
						"acknowledgementBatches", acks));
		json_decref(acks);
	}
	return json_pack("{s:s, s:s, s:i, s:b, s:o}", "groupId", c->member->group->id, "memberId", c->member->id,
			 "shareSessionEpoch", c->closes ? CF_SHARE_CLOSE : x->session->epoch, "isRenewAck", c->renews,
			 "topics", topics);
}

static json_t *fetch_fields(const struct consumer *c, const struct exchange *x)
{
	json_t *args = c->call.args, *forgotten = json_array();
	json_int_t max_records = cf_integer(args, "maxRecords", MAX_RECORDS);
	const struct cf_partition *partition;
	size_t i;

	if (cf_flag(args, "inFetch"))
		return json_pack("{s:i, s:o}", "maxBytes", 0, "forgottenTopicsData", forgotten);
	cf_partitions_foreach (x->session->partitions, i, partition)
		if (!cf_partitions_have(x->partitions, partition))
			add_partition(forgotten, partition, json_integer(partition->index));
	return json_pack("{s:i, s:i, s:I, s:I, s:I, s:i, s:o}", "maxWaitMs", WAIT_MS, "minBytes", 1, "maxBytes",
			 cf_integer(args, "maxBytes", MAX_BYTES), "maxRecords", max_records, "batchSize", max_records,
			 "shareAcquireMode", cf_flag(args, "strict"), "forgottenTopicsData", forgotten);
}

/* Clients recover from a lost session by opening another, so that alone does not stop them. */
static void check_session(struct cf_call *call, int error)
{
	if (error == KW_ERR_SHARE_SESSION_LIMIT_REACHED)
		kt_fail(call->err, KT_EPEER,
			"the broker has no room for a share session (group.share.max.share.sessions)");
	else if (error == KW_ERR_SHARE_SESSION_NOT_FOUND || error == KW_ERR_INVALID_SHARE_SESSION_EPOCH)
		cf_call_wrong_value(call, "errorCode", "the next request of an open share session got %s",
				    kw_error_name(error));
	else
		cf_call_fail_on_error(call, error);
}

static json_t *find_result(json_t *response, const struct cf_partition *partition)
{
	json_t *topic, *result;
	size_t i, k;

	json_array_foreach (json_object_get(response, "responses"), i, topic)
		json_array_foreach (json_object_get(topic, "partitions"), k, result)
			if (strcmp(cf_text(topic, "topicId"), partition->topic_id) == 0 &&
			    cf_integer(result, "partitionIndex", -1) == partition->index)
				return result;
	return NULL;
}

static void take_result(struct consumer *c, const struct exchange *x, const struct cf_partition *partition,
			json_t *result)
{
	struct cf_share_ledger *ledger = cf_share_ledger_of(&c->call, partition);
	int error = cf_error_code(result), ack_error = (int)cf_integer(result, "acknowledgeErrorCode", error);

	if (!ledger)
		return;
	if (cf_partitions_have(x->acknowledged, partition)) {
		if (!result)
			cf_call_wrong_value(&c->call, "responses",
					    "the response has no result for the acknowledgements of partition %s",
					    partition->label);
		cf_share_acknowledged(&c->call, ledger, ack_error, x->sent_at);
		c->confirmed += !ack_error;
	}
	if (x->api != KW_API_ShareFetch || !result || cf_is_transient(error) || error == KW_ERR_FENCED_LEADER_EPOCH)
		return;
	cf_call_fail_on_error(&c->call, error);
	c->received += cf_share_deliver(&c->call, ledger, result, x->sent_at);
}

static bool has_acquired(json_t *response)
{
	json_t *ranges = cf_collect(response, "responses.partitions.acquiredRecords");
	bool any = json_array_size(ranges) > 0;

	json_decref(ranges);
	return any;
}

/* Applications time their renewals by this field. They see it only when a lock starts, and keep the earlier value if a
 * renewal returns none. */
static void take_lock_duration(struct consumer *c, json_t *response)
{
	static const char field[] = "acquisitionLockTimeoutMs";
	struct cf_share_group *group = c->member->group;
	int ms = (int)cf_integer(response, field, 0);

	if (ms > 0)
		group->lock_ms = ms;
	if (!group->checks_fields || !(c->renews ? ms > 0 : has_acquired(response)))
		return;
	if (ms <= 0)
		cf_call_note_wrong_value(&c->call, field, "records were acquired, but %s is %d", field, ms);
	else if (group->configured_lock_ms > 0 && ms != group->configured_lock_ms)
		cf_call_note_wrong_value(&c->call, field, "%s is %d, but the configured lock duration is %d ms", field,
					 ms, group->configured_lock_ms);
}

static void check_only_session_partitions(struct cf_call *call, const struct exchange *x, json_t *response)
{
	json_t *topic, *result;
	size_t i, k;

	json_array_foreach (json_object_get(response, "responses"), i, topic) {
		json_array_foreach (json_object_get(topic, "partitions"), k, result) {
			const struct cf_partition *partition = cf_partition_of(
				call->run, NULL, cf_text(topic, "topicId"), cf_integer(result, "partitionIndex", -1));

			if (!cf_at(result, "acquiredRecords[0]") || cf_partitions_have(x->partitions, partition))
				continue;
			/* Clients deliver the records of a partition that they once had, and drop those of others. */
			cf_call_violation(call, partition->leader >= 0 ? CF_KIND_BAD_ASSIGNMENT : CF_KIND_UNREADABLE,
					  "records of partition %s were acquired outside the share session",
					  partition->label);
		}
	}
}

/* A client with an older ShareFetch also has the older ShareAcknowledge. */
static struct cf_versions versions_of(const struct consumer *c, int api)
{
	const struct cf_instance *instance = c->call.run->instance;
	struct cf_versions versions = cf_step_versions(&c->call.run->session, api, NULL);

	if (instance->version >= 0 && instance->cas->api == KW_API_ShareFetch)
		versions.preferred = instance->version;
	if (cf_flag(c->call.args, "strict") || c->renews)
		versions.min = FIRST_WITH_RENEW;
	return versions;
}

static void run_exchange(struct consumer *c, struct exchange x)
{
	struct cf_call *call = &c->call;
	struct cf_request request = {.port = {.api = x.api}};
	json_t *body = request_body(c, &x), *response;
	const struct cf_partition *partition;
	json_int_t before = c->received;
	size_t i;

	if (x.api == KW_API_ShareFetch)
		json_object_update_new(body, fetch_fields(c, &x));
	if (cf_call_ok(call) && !x.to_former_leader)
		x.session->link = cf_session_route(&call->run->session, call->actor->name,
						   cf_leader_of(x.partitions.v[0]), call->err);
	request.link = x.session->link;
	x.sent_at = kc_now_ms();
	cf_call_send(call, &request, versions_of(c, x.api), body);
	response = cf_call_receive(call, &request);
	check_session(call, cf_error_code(response));
	if (!cf_call_ok(call))
		return;
	x.session->epoch++;
	x.session->partitions = x.partitions;
	take_lock_duration(c, response);
	check_only_session_partitions(call, &x, response);
	cf_partitions_foreach (x.partitions, i, partition)
		take_result(c, &x, partition, find_result(response, partition));
	if (cf_flag(call->args, "inFetch") && c->received > before)
		cf_call_wrong_value(call, "acquiredRecords", "a ShareFetch with maxRecords 0 acquired records");
	if (cf_flag(call->args, "strict") && c->received - before > cf_integer(call->args, "maxRecords", MAX_RECORDS))
		cf_call_wrong_value(call, "acquiredRecords",
				    "a ShareFetch in the mode record_limit acquired %lld records, more than maxRecords",
				    c->received - before);
}

/* ---- fetching ---- */

static struct cf_share_session *session_with(struct consumer *c, int leader)
{
	struct cf_share_session **at = &c->member->sessions;

	while (*at && (*at)->leader != leader)
		at = &(*at)->next;
	if (!*at)
		*at = cf_share_alloc(&c->call, sizeof **at);
	if (*at)
		(*at)->leader = leader;
	return *at;
}

static void fetch_from_each_leader(struct consumer *c)
{
	struct cf_partitions rest = CF_NO_PARTITIONS, led;
	const struct cf_partition *partition;
	size_t i;

	cf_partitions_foreach (c->member->assigned, i, partition)
		cf_partitions_insert(c->call.run, &rest, partition);
	while ((led = cf_partitions_take_leader(c->call.run, &rest)).n > 0) {
		struct cf_share_session *session = session_with(c, led.v[0]->leader);

		if (session)
			run_exchange(
				c, (struct exchange){.session = session, .api = KW_API_ShareFetch, .partitions = led});
	}
}

/* An assigned partition whose records are still to come, or NULL. */
static const struct cf_share_ledger *find_due(struct consumer *c)
{
	const struct cf_partition *partition;
	json_int_t first;
	size_t i;

	cf_partitions_foreach (c->member->assigned, i, partition) {
		const struct cf_share_ledger *ledger = cf_share_ledger_of(&c->call, partition);

		if (ledger && cf_share_due(&c->call, ledger, &first) > 0)
			return ledger;
	}
	return NULL;
}

/* The lag that the broker reports, or -1. */
static json_int_t reported_lag(struct consumer *c, const struct cf_partition *partition)
{
	const char *group = c->member->group->id;
	struct kt_err ignored = {0};
	struct cf_link *link = cf_session_link(&c->call.run->session, "group", group, &ignored);
	json_t *response = NULL;
	json_int_t lag;

	if (link)
		cf_link_call(link, KW_API_DescribeShareGroupOffsets, CF_LATEST,
			     json_pack("{s:[{s:s, s:[{s:s, s:[i]}]}]}", "groups", "groupId", group, "topics",
				       "topicName", partition->topic, "partitions", partition->index),
			     &response, &ignored);
	lag = cf_first_error(response) ? -1
				       : cf_integer(cf_at(response, "groups[0].topics[0].partitions[0]"), "lag", -1);
	json_decref(response);
	return lag;
}

/* A record that does not come may only be locked for too long. It counts as lost if the broker's own lag shows that the
 * broker is done with it. */
static void report_missing(struct consumer *c, const struct cf_share_ledger *ledger)
{
	json_int_t first = 0, due = cf_share_due(&c->call, ledger, &first), lag;
	bool lost;

	cf_call_fail_on_error(&c->call, cf_first_error(c->call.out->body));
	if (!cf_call_ok(&c->call))
		return;
	lag = reported_lag(c, ledger->partition);
	lost = lag >= 0 && lag < due;
	if (lost)
		cf_call_note_miss(&c->call, ledger->partition, first);
	cf_call_violation(&c->call, CF_KIND_CONSUMER_STALLS, "offset %lld of partition %s was not delivered%s%s", first,
			  ledger->partition->label,
			  first < ledger->n && ledger->records[first].deliveries > 0 ? " again" : "",
			  lost ? ", and the group's lag does not count it" : "");
}

/* A released record must come before its lock would have expired anyway. */
static int64_t progress_deadline(const struct consumer *c)
{
	int64_t lock_ms = c->member->group->lock_ms, deadline = cf_call_deadline(&c->call);

	if (cf_flag(c->call.args, "expired"))
		return deadline + MIN(lock_ms, LONGEST_LOCK_MS);
	return MIN(deadline, kc_now_ms() + MAX(lock_ms * 2 / 3, c->call.run->target->profile->timeout));
}

static void produce_to(struct cf_call *call, const struct cf_partition *partition)
{
	json_t *args = json_pack("{s:s, s:[i]}", "topic", partition->topic, "partitions", partition->index);

	if (cf_verb_write(call->run, args, call->out, call->err) == 0)
		cf_call_fail_on_error(call, cf_error_code(call->out->subject));
	call->kind = call->out->kind;
	snprintf(call->field, sizeof call->field, "%s", call->out->field);
	json_decref(args);
}

/* A new group starts at the end of the log, at a moment that its members do not learn. Only a delivery shows that this
 * moment has passed. */
static void await_start(struct consumer *c, const struct cf_share_ledger *ledger)
{
	struct cf_call *call = &c->call;
	int64_t deadline = cf_call_deadline(call);

	while (cf_call_ok(call) && ledger->n == 0) {
		produce_to(call, ledger->partition);
		cf_share_keep_alive(call, c->member->group);
		fetch_from_each_leader(c);
		if (ledger->n > 0 || cf_retry_until(deadline))
			continue;
		cf_call_fail_on_error(call, cf_first_error(call->out->body));
		cf_call_violation(call, CF_KIND_CONSUMER_STALLS,
				  "the share group receives no new record of partition %s", ledger->partition->label);
	}
}

static void await_starts(struct consumer *c)
{
	const struct cf_partitions assigned = c->member->assigned;
	const struct cf_partition *partition;
	size_t i;

	cf_partitions_foreach (assigned, i, partition) {
		const struct cf_share_ledger *ledger = cf_share_ledger_of(&c->call, partition);

		if (ledger)
			await_start(c, ledger);
	}
}

/* The Java client ignores Metadata for a partition in a session. It stays with a broker until it gets one of these. */
static bool ends_leadership(int error)
{
	return error == KW_ERR_NOT_LEADER_OR_FOLLOWER || error == KW_ERR_FENCED_LEADER_EPOCH ||
	       error == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION || error == KW_ERR_UNKNOWN_TOPIC_ID;
}

static void leave_former_leader(struct consumer *c, struct cf_share_session *session)
{
	const struct exchange x = {.session = session,
				   .api = KW_API_ShareFetch,
				   .to_former_leader = true,
				   .partitions = session->partitions};
	struct cf_call *call = &c->call;
	int64_t deadline = cf_call_deadline(call);

	while (cf_call_ok(call)) {
		cf_share_keep_alive(call, c->member->group);
		run_exchange(c, x);
		if (!find_due(c) || ends_leadership(cf_first_error(call->out->body)))
			return;
		if (!cf_retry_until(deadline))
			cf_call_violation(call, CF_KIND_CONSUMER_STALLS,
					  "the former leader of partition %s returns neither records nor a redirect",
					  x.partitions.v[0]->label);
	}
}

/* The last round must be empty, so that a wrong redelivery has the chance to show. */
static void fetch(struct consumer *c)
{
	struct cf_call *call = &c->call;
	json_int_t wanted = cf_integer(call->args, "records", INT32_MAX),
		   percent = cf_integer(call->args, "lockPercent", 0);
	int64_t until =
		call->started_at + (int64_t)MIN(c->member->group->lock_ms, LONGEST_LOCK_MS) * MIN(percent, 100) / 100;
	int64_t deadline = 0;

	if (c->renews)
		kt_fail(call->err, KT_EUSAGE, "only shareAck can renew locks");
	if (cf_flag(call->args, "starting"))
		await_starts(c);
	for (struct cf_share_session *session = c->member->sessions; session; session = session->next)
		if (session->partitions.n == 1 && session->partitions.v[0]->leader != session->leader)
			leave_former_leader(c, session);
	while (cf_call_ok(call) && c->received < wanted) {
		json_int_t before = c->received;
		const struct cf_share_ledger *due;

		cf_share_keep_alive(call, c->member->group);
		fetch_from_each_leader(c);
		if (c->received > before || deadline == 0)
			deadline = progress_deadline(c);
		if (c->received > before)
			continue;
		due = find_due(c);
		if (cf_retry_until(due ? deadline : until))
			continue;
		if (due)
			report_missing(c, due);
		return;
	}
}

/* ---- the verbs ---- */

/* A session whose partitions have moved to another leader is left to end with its connection. */
static void acknowledge(struct consumer *c)
{
	int api = cf_flag(c->call.args, "inFetch") ? KW_API_ShareFetch : KW_API_ShareAcknowledge;

	for (struct cf_share_session *session = c->member->sessions; session; session = session->next)
		if (session->partitions.n > 0 && session->partitions.v[0]->leader == session->leader)
			run_exchange(c, (struct exchange){
						.session = session, .api = api, .partitions = session->partitions});
	if (c->renews && c->confirmed == 0 && cf_call_ok(&c->call))
		cf_share_too_slow(&c->call, "the member holds no lock to renew");
}

static void close_consumer(struct consumer *c)
{
	struct cf_call *call = &c->call;
	bool is_killed = cf_flag(call->args, "kill");

	c->closes = true;
	if (!is_killed)
		acknowledge(c);
	cf_share_release_all(call);
	if (!is_killed)
		cf_share_leave(call);
	call->actor->share = NULL;
	cf_session_disconnect(&call->run->session, call->actor->name);
	if (cf_flag(call->args, "expired"))
		cf_share_await_expiry(call, c->member->group);
}

static int act(void (*action)(struct consumer *c), struct cf_run *run, json_t *args, struct cf_outcome *out,
	       struct kt_err *err)
{
	struct consumer c = {0};

	if (!cf_call_begin(&c.call, run, args, out, err))
		return err->code;
	c.member = cf_share_member_of(&c.call);
	read_types(&c);
	if (c.member && cf_call_ok(&c.call))
		action(&c);
	return cf_call_end(&c.call, json_pack("{s:I}", "records", c.received));
}

static int verb_share_fetch(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	return act(fetch, run, args, out, err);
}

static int verb_share_ack(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	return act(acknowledge, run, args, out, err);
}

static int verb_share_close(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	return act(close_consumer, run, args, out, err);
}

static void fetch_accesses(json_t *args, cf_access_fn *visit, void *arg)
{
	if (cf_flag(args, "starting"))
		visit(arg, &(struct cf_access){KW_API_Produce, CF_TOPIC, "$run", "Write", true});
}

const struct cf_verb cf_share_fetch_verb = {
	.name = "shareFetch",
	.help = "acquires records and checks each delivery",
	.args = share_fetch_args,
	.with_run = verb_share_fetch,
	.flags = CF_VERB_AWAITS_RECORDS,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS "records", NULL}),
	.more_accesses = fetch_accesses,
};

const struct cf_verb cf_share_ack_verb = {
	.name = "shareAck",
	.help = "acknowledges the records that a share consumer holds",
	.args = share_ack_args,
	.with_run = verb_share_ack,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS "records", NULL}),
};

static unsigned close_flags(json_t *args)
{
	return json_object_get(args, "kill") ? CF_VERB_ABANDONS_MEMBER : 0;
}

const struct cf_verb cf_share_close_verb = {
	.name = "shareClose",
	.help = "closes or kills a share consumer",
	.args = share_close_args,
	.with_run = verb_share_close,
	.more_flags = close_flags,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS "records", NULL}),
};
