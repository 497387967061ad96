/* /v1/hooks: validators and observers in another process (rules/remote_hooks.h).
 *
 * That process polls once for each kind. A poll first settles what the previous one delivered, and then waits for more.
 * A Produce request that the next poll neither decides nor lists as pending is rejected. A validator that produces
 * needs the latter, because it waits for a later request. If the broker cannot show something to the hooks, it says so
 * in the response's "failure", so that the test fails.
 */
#include "fakebroker/rules/remote_hooks.h"

#include <event2/http.h>

#include "fakebroker/control/endpoints.h"
#include "fakebroker/control/hook_records.h"
#include "fakebroker/net/barrier.h"
#include "lib/wire/errors.h"

enum { HTTP_STATE_CONFLICT = 409, POLL_MS = 10000 };

static struct fb_remote_hooks *hooks_of(const struct fb_cluster *cluster)
{
	return fb_rules_remote_hooks(cluster->rules);
}

static bool require(bool is_attached, const char *kind, struct fb_answer *answer)
{
	if (!is_attached)
		fb_answer_error(answer, HTTP_STATE_CONFLICT,
				"no %s are attached; POST /v1/reset and DELETE /v1/hooks remove them", kind);
	return is_attached;
}

/* Two pollers would each see only some of the requests. */
static bool is_vacant(bool is_attached, const char *kind, struct fb_answer *answer)
{
	if (is_attached)
		fb_answer_error(answer, HTTP_STATE_CONFLICT, "another test or script has already attached %s", kind);
	return !is_attached;
}

/* Takes the list. An empty one without a failure is returned only when the poll's time is over. */
static void deliver_take(const char *name, json_t *list, const struct kt_err *failure, struct fb_answer *answer)
{
	answer->timeout_ms = POLL_MS;
	answer->is_compact = true;
	answer->repeat = json_array_size(list) == 0 && !failure->code;
	answer->json = json_pack("{s:o}", name, list);
	if (failure->code) {
		json_t *text = json_string(failure->text);

		json_object_set_new(answer->json, "failure", text ? text : json_string(kt_strerror(failure->code)));
	}
}

/* ---- validators ---- */

void fb_put_remote_validators(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct fb_remote_hooks *hooks = hooks_of(ask->cluster);

	(void)rest;
	if (!is_vacant(hooks->has_validators, "validators", answer))
		return;
	hooks->rule.removed = false;
	hooks->validates = hooks->has_validators = true;
	fb_rules_use_remote_hooks(ask->cluster->rules);
	answer->json = json_object();
}

static json_int_t id_of(const json_t *request)
{
	return json_integer_value(json_object_get(request, "id"));
}

static size_t count_of(const json_t *batch)
{
	return (size_t)json_integer_value(json_object_get(batch, "count"));
}

/* A verdict is null, the reason to reject a record, or {"error", "message"}. */
static json_t *message_of(json_t *verdict)
{
	return json_is_object(verdict) ? json_object_get(verdict, "message") : verdict;
}

/* As in Kafka, the batch fails with INVALID_RECORD, unless a verdict has INVALID_TIMESTAMP. */
static void add_invalid_records(json_t *batch, const json_t *verdicts, size_t first, size_t count)
{
	json_t *records = json_array();

	for (size_t i = 0; i < count; i++) {
		json_t *verdict = json_array_get(verdicts, first + i), *error = json_object_get(verdict, "error");

		if (!json_is_null(verdict))
			json_array_append_new(records, json_pack("{s:I, s:O}", "index", (json_int_t)i, "message",
								 message_of(verdict)));
		if (kw_str_is(kw_str(json_string_value(error)), kw_error_name(KW_ERR_INVALID_TIMESTAMP)))
			json_object_set(batch, "error", error);
	}
	json_object_set_new(batch, "records", records);
}

/* Adds the batches that the verdicts reject to the request's "rejected"; without verdicts, all batches. */
static json_t *reject_batches(const json_t *request, const json_t *verdicts)
{
	json_t *batches = json_object_get(request, "batches"), *rejected = json_object_get(request, "rejected");
	size_t first = 0;

	for (size_t i = 0; i < json_array_size(batches); i++) {
		json_t *batch = json_array_get(batches, i);
		size_t count = count_of(batch);

		json_object_del(batch, "count");
		if (verdicts)
			add_invalid_records(batch, verdicts, first, count);
		else
			json_object_set_new(batch, "message", json_string("the validators gave no verdict"));
		if (!verdicts || json_array_size(json_object_get(batch, "records")) > 0)
			json_array_append(rejected, batch);
		first += count;
	}
	return rejected;
}

/* The body is that of POST /v1/release. The request may be gone, with its connection. */
static int release_take(struct fb_remote_hooks *hooks, const json_t *request, json_t *body, struct kt_err *err)
{
	struct kt_obj obj;

	kt_obj_open(&obj, NULL, body, "$", err);
	fb_holds_release(&hooks->holds, (uint64_t)id_of(request), &obj);
	json_decref(body);
	return err->code;
}

static void close_connection(struct fb_remote_hooks *hooks, const json_t *request)
{
	release_take(hooks, request, json_pack("{s:{s:b}}", "action", "close", true), &(struct kt_err){0});
}

static void settle(struct fb_remote_hooks *hooks, const json_t *request, const json_t *verdicts, struct kt_err *failure)
{
	json_t *rejected = reject_batches(request, verdicts);
	json_t *body =
		json_array_size(rejected) > 0 ? json_pack("{s:{s:O}}", "action", "reject", rejected) : json_object();
	struct kt_err err = {0};

	if (release_take(hooks, request, body, &err)) {
		kt_fail(failure, err.code, "cannot reject a Produce request, so its connection was closed: %s",
			err.text);
		close_connection(hooks, request);
	}
}

/* The body of a poll. */
struct poll {
	int64_t id;
	const json_t *verdicts; /* on that request, or NULL */
	const json_t *pending;	/* ids, or NULL */
};

static void check_verdicts(struct kt_obj *obj, const json_t *verdicts, const json_t *request)
{
	const json_t *batches = json_object_get(request, "batches");
	size_t records = 0;
	bool is_valid;

	for (size_t i = 0; i < json_array_size(batches); i++)
		records += count_of(json_array_get(batches, i));
	is_valid = json_is_array(verdicts) && json_array_size(verdicts) == records;
	for (size_t i = 0; i < records && is_valid; i++)
		is_valid = json_is_null(json_array_get(verdicts, i)) ||
			   json_is_string(message_of(json_array_get(verdicts, i)));
	if (!is_valid)
		kt_obj_fail(obj, "verdicts", KT_ETYPE, "must have null or a message for each of the %zu records",
			    records);
}

/* Errors are in err. An unknown id is none: a poll that waits is run again, with verdicts that it has settled. */
static struct poll read_poll(const struct fb_ask *ask, const struct fb_remote_hooks *hooks, struct kt_err *err)
{
	struct poll poll = {0};
	struct kt_obj obj;

	if (!ask->body.root)
		return poll;
	kt_obj_root(&obj, &ask->body, err);
	poll.pending = kt_obj_any(&obj, "pending");
	poll.verdicts = kt_obj_any(&obj, "verdicts");
	if (kt_obj_int64(&obj, "id", 1, INT64_MAX, &poll.id) || poll.verdicts || !poll.pending)
		kt_obj_need(&obj, "id", "verdicts", NULL);
	if (poll.pending && !json_is_array(poll.pending))
		kt_obj_fail(&obj, "pending", KT_ETYPE, "must be an array of ids");
	for (size_t i = 0; i < json_array_size(hooks->taken); i++)
		if (id_of(json_array_get(hooks->taken, i)) == poll.id)
			check_verdicts(&obj, poll.verdicts, json_array_get(hooks->taken, i));
	kt_obj_done(&obj);
	return poll;
}

static bool is_pending(const struct poll *poll, json_int_t id)
{
	for (size_t i = 0; i < json_array_size(poll->pending); i++)
		if (json_integer_value(json_array_get(poll->pending, i)) == id)
			return id != poll->id;
	return false;
}

static void settle_taken(struct fb_remote_hooks *hooks, const struct poll *poll, struct kt_err *failure)
{
	for (size_t i = json_array_size(hooks->taken); i-- > 0;) {
		const json_t *request = json_array_get(hooks->taken, i);

		if (is_pending(poll, id_of(request)))
			continue;
		settle(hooks, request, id_of(request) == poll->id ? poll->verdicts : NULL, failure);
		json_array_remove(hooks->taken, i);
	}
}

/* Returns the records of a held request. That request is rejected if they cannot all be shown. The partitions that
 * fail Kafka's own checks are not shown either, so they must fail even if the cause is gone by the release. */
static json_t *take_request(struct fb_cluster *cluster, const json_t *held, struct kt_err *failure)
{
	struct fb_remote_hooks *hooks = hooks_of(cluster);
	json_t *rejected = json_object_get(held, "rejected"), *request, *batches, *records;

	if (cluster->proxy && fb_has_unknown_topic_id(held)) { /* The upstream broker may know it by the release. */
		release_take(hooks, held, json_pack("{s:{s:s}}", "action", "error", "UNKNOWN_TOPIC_ID"), failure);
		return json_array();
	}
	request = json_pack("{s:I, s:[], s:o}", "id", id_of(held), "batches", "rejected",
			    rejected ? json_incref(rejected) : json_array());
	batches = json_object_get(request, "batches");
	records = fb_records_to_validate(held, rejected, batches, failure);
	if (failure->code)
		json_array_clear(records);
	if (failure->code && json_array_size(batches) == 0)
		close_connection(hooks, held);
	else if (json_array_size(records) == 0)
		settle(hooks, request, NULL, failure);
	else
		json_array_append(hooks->taken, request);
	json_decref(request);
	return records;
}

/* Delivers the oldest request that the validators do not have yet. A caller that has others must not wait. */
static void deliver_request(struct fb_cluster *cluster, struct kt_err *failure, struct fb_answer *answer)
{
	struct fb_remote_hooks *hooks = hooks_of(cluster);
	size_t pending = json_array_size(hooks->taken);
	const struct fb_record_filter next = {
		.after = pending ? (uint64_t)id_of(json_array_get(hooks->taken, pending - 1)) : 0,
		.api = -1,
		.node = -1,
		.limit = 1,
		.whole = true,
		.for_hooks = true,
		.cluster = cluster};
	json_t *list = failure->code ? NULL : fb_holds_json(&hooks->holds, NULL, &next),
	       *held = json_array_get(list, 0);

	deliver_take("records", held ? take_request(cluster, held, failure) : json_array(), failure, answer);
	answer->repeat &= pending == 0;
	if (json_array_size(hooks->taken) > pending) {
		json_object_set(answer->json, "id", json_object_get(held, "id"));
		if (json_object_get(held, "frames"))
			json_object_set(answer->json, "frames", json_object_get(held, "frames"));
	}
	json_decref(list);
}

void fb_post_remote_validators(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct fb_remote_hooks *hooks = hooks_of(ask->cluster);
	struct kt_err err = {0}, failure = {0};
	const struct poll poll = read_poll(ask, hooks, &err);

	(void)rest;
	if (!require(hooks->has_validators, "validators", answer))
		return;
	if (err.code) {
		fb_answer_err(answer, &err);
		return;
	}
	settle_taken(hooks, &poll, &failure);
	deliver_request(ask->cluster, &failure, answer);
}

/* ---- observers ---- */

void fb_put_remote_observers(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct fb_remote_hooks *hooks = hooks_of(ask->cluster);

	(void)rest;
	if (!is_vacant(hooks->has_observers, "observers", answer))
		return;
	hooks->delivered = hooks->observed = fb_recorder_keep_whole(ask->cluster->recorder, true);
	fb_recorder_set_reader(ask->cluster->recorder, hooks->delivered);
	hooks->has_observers = true;
	fb_rules_use_remote_hooks(ask->cluster->rules);
	answer->json = json_object();
}

/* The ids of the history have no gaps. */
static void skip_to(struct fb_remote_hooks *hooks, uint64_t id, struct kt_err *failure)
{
	if (id <= hooks->delivered)
		return;
	kt_fail(failure, KT_ELIMIT,
		"the observers missed %llu requests, because the broker's request history overflowed",
		(unsigned long long)(id - hooks->delivered));
	hooks->delivered = id;
}

static json_t *take_exchanges(struct fb_cluster *cluster, struct kt_err *failure)
{
	struct fb_remote_hooks *hooks = hooks_of(cluster);
	const struct fb_record_filter unread = {.after = hooks->delivered,
						.api = -1,
						.node = -1,
						.limit = FB_DEFAULT_LIMIT,
						.whole = true,
						.for_hooks = true,
						.cluster = cluster};
	uint64_t last_id = fb_recorder_last_id(cluster->recorder);
	json_t *entries = fb_recorder_json(cluster->recorder, &unread), *exchanges = json_array();

	if (json_array_size(entries) == 0)
		skip_to(hooks, last_id, failure);
	for (size_t i = 0; i < json_array_size(entries); i++) {
		const json_t *entry = json_array_get(entries, i);

		skip_to(hooks, (uint64_t)json_integer_value(json_object_get(entry, "id")) - 1, failure);
		hooks->delivered++;
		if (kw_str_is(kw_str(json_string_value(json_object_get(entry, "fate"))), "forwarded"))
			kt_fail(failure, KT_ESYNTAX, "the observers missed a request that the proxy cannot decode: %s",
				json_string_value(json_object_get(entry, "reason")));
		if (json_object_get(entry, "api") && /* otherwise a frame that cannot be parsed */
		    json_array_append_new(exchanges, fb_exchange_to_observe(entry, &hooks->senders, failure)) < 0)
			kt_fail(failure, KT_ENOMEM, "out of memory");
	}
	json_decref(entries);
	return exchanges;
}

void fb_post_remote_observers(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct fb_remote_hooks *hooks = hooks_of(ask->cluster);
	struct kt_err failure = {0};

	(void)rest;
	if (!require(hooks->has_observers, "observers", answer))
		return;
	hooks->observed = hooks->delivered;
	deliver_take("exchanges", take_exchanges(ask->cluster, &failure), &failure, answer);
	fb_recorder_set_reader(ask->cluster->recorder, hooks->delivered);
}

/* ---- both ---- */

void fb_put_hook_frames(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	(void)rest;
	fb_recorder_keep_frames(ask->cluster->recorder, true);
	answer->json = json_object();
}

void fb_post_hooks_sync(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct fb_remote_hooks *hooks = hooks_of(ask->cluster);
	struct kt_err err = {0};
	struct kt_obj obj;
	bool is_last = false, hurries = false;

	(void)rest;
	if (!require(hooks->has_validators || hooks->has_observers, "hooks", answer) ||
	    !fb_open_body(ask, &obj, &err, answer))
		return;
	kt_obj_bool(&obj, "last", &is_last);
	kt_obj_bool(&obj, "hurry", &hurries);
	if (kt_obj_done(&obj)) {
		fb_answer_err(answer, &err);
		return;
	}
	hooks->sync = (struct fb_sync){.stage = FB_SYNC_RECEIVING, .is_last = is_last};
	if (is_last)
		hooks->validates_due = hooks->has_validators;
	fb_barrier_set(ask->cluster->server, is_last || hurries);
	answer->json = json_object();
}

/* A client may outlive the hooks. So after the last barrier, new requests are no longer held, and those that are held
 * already get their verdicts. */
bool fb_remote_hooks_synced(struct fb_cluster *cluster)
{
	struct fb_remote_hooks *hooks = hooks_of(cluster);
	struct fb_sync *sync = &hooks->sync;

	if (sync->stage == FB_SYNC_RECEIVING && fb_barrier_passed(cluster->server)) {
		hooks->validates = hooks->validates && !sync->is_last;
		sync->stage = FB_SYNC_VALIDATING;
	}
	if (sync->stage == FB_SYNC_VALIDATING && (!sync->is_last || hooks->rule.held == 0)) {
		sync->last_id = fb_recorder_last_id(cluster->recorder);
		sync->stage = FB_SYNC_OBSERVING;
	}
	if (sync->stage == FB_SYNC_OBSERVING && (!hooks->has_observers || hooks->observed >= sync->last_id))
		sync->stage = FB_SYNC_DONE;
	return sync->stage == FB_SYNC_DONE;
}

void fb_delete_hooks(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct fb_remote_hooks *hooks = hooks_of(ask->cluster);

	(void)rest;
	if (hooks->has_observers) {
		fb_recorder_keep_whole(ask->cluster->recorder, false);
		fb_recorder_set_reader(ask->cluster->recorder, FB_NO_READER);
	}
	hooks->validates = hooks->has_validators = false;
	hooks->has_observers = false;
	hooks->sync.stage = FB_SYNC_DONE;
	hooks->rule.removed = true;
	fb_server_wake(ask->cluster->server, &hooks->rule);
	json_array_clear(hooks->taken);
	fb_recorder_keep_frames(ask->cluster->recorder, false);
	fb_senders_free(hooks->senders);
	hooks->senders = NULL;
	fb_recorder_announce(ask->cluster->recorder); /* ends the polls */
	answer->json = json_object();
}
