/* compact: one round of log compaction, over the whole log at once, on any broker.
 *
 * A fakebroker compacts when its control API is asked to. Another broker compacts by itself, and is kept from it until
 * then: the topic has min.cleanable.dirty.ratio 1, which no log exceeds. With 0 any new record will do; once the round
 * has been, which a record shows that is there no more, it is 1 again.
 */
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#include "conformance/base/vars.h"
#include "conformance/run/verbs/verbs.h"
#include "lib/client/http.h"
#include "lib/wire/errors.h"

enum { RESOURCE_TOPIC = 2, WAIT = 60000, POLL = 100, OK = 200, CONFLICT = 409 };

static const struct cf_arg compact_args[] = {
	{"topic", CF_ARG_STR, true, "the topic, which must have min.cleanable.dirty.ratio=1"},
	{"partition", CF_ARG_INT, false, "partition index (default: 0)"},
	{"gone", CF_ARG_INT, true, "offset of a record that compaction will remove"},
	{"timeoutMs", CF_ARG_INT, false, "time to wait for the broker's log cleaner, in ms (default: 60000)"},
	{0},
};

/* The control API's {"error": text}, or what else it said. A conflict is the case's fault, unless the case has set a
 * cleanup policy, which the broker may not have applied. */
static void refuse(const struct cf_session *session, int status, const char *answer, struct kt_err *err)
{
	json_t *json = json_loads(answer, 0, NULL);
	const char *why = json_string_value(json_object_get(json, "error"));
	bool sets_policy = cf_traits_set_config(&session->instance->cas->traits, "cleanup.policy");

	kt_fail(err, status == CONFLICT && sets_policy ? KT_EPEER : KT_EUSAGE,
		"the fakebroker's control API returned HTTP status %d: %.300s", status, why ? why : answer);
	json_decref(json);
}

static int ask_control(struct cf_session *session, const char *topic, json_int_t partition, struct kt_err *err)
{
	char url[600], *answer = NULL;
	int status = 0;

	snprintf(url, sizeof url,
		 "%s/v1/partitions/%s/%lld/compact", session->target->control_url, topic, (long long)partition);
	if (kc_http("POST", url, NULL, session->target->profile->timeout, &status, &answer, err) == 0 && status != OK)
		refuse(session, status, answer, err);
	free(answer);
	return err->code;
}

static int set_ratio(struct cf_session *session, const char *topic, const char *value, struct kt_err *err)
{
	struct cf_link *link = cf_session_link(session, "broker", NULL, err);
	json_t *answer = NULL, *row;
	char why[400];

	if (!link || cf_link_ask(link, "IncrementalAlterConfigs", CF_LATEST,
				 json_pack("{s:[{s:i, s:s, s:[{s:s, s:i, s:s}]}]}", "resources", "resourceType",
					   RESOURCE_TOPIC, "resourceName", topic, "configs", "name",
					   "min.cleanable.dirty.ratio", "configOperation", 0, "value", value),
				 &answer, err))
		return err->code;
	row = cf_at(answer, "responses[0]");
	if (!row || cf_error_code(row))
		kt_fail(err, KT_EPEER, "cannot set min.cleanable.dirty.ratio=%s on topic %s: %s", value, topic,
			row ? cf_error_text(row, why, sizeof why) : "the IncrementalAlterConfigs response is empty");
	json_decref(answer);
	return err->code;
}

/* Behind the log's start it is, too; any other refusal says nothing about it. */
static bool is_gone(json_t *subject, json_int_t offset)
{
	json_t *records = json_object_get(subject, "records"), *record;
	int error = cf_error_code(subject);
	size_t i;

	if (!records || (error != 0 && error != KW_ERR_OFFSET_OUT_OF_RANGE))
		return false;
	json_array_foreach(records, i, record)
		if (json_integer_value(json_object_get(record, "offset")) == offset)
			return false;
	return true;
}

/* kc_now_ms() when a case last saw its partition compacted. A cleaner takes one partition after another, so a case's
 * wait starts again whenever the queue has moved. */
static _Atomic int64_t last_compacted_at;

/* Fetches from that record on until it is not there, or the time is up; the outcome is the last fetch's, and `gone`. */
static int await(struct cf_session *session, json_t *args, int64_t ms, struct cf_outcome *out, struct kt_err *err)
{
	json_int_t offset = json_integer_value(json_object_get(args, "gone"));
	json_t *fetch = json_pack("{s:O, s:I}", "topic", json_object_get(args, "topic"), "offset", offset);
	int64_t started_at = kc_now_ms();
	bool gone;

	if (json_object_get(args, "partition"))
		json_object_set(fetch, "partition", json_object_get(args, "partition"));
	while (cf_verb_fetch(session, fetch, out, err) == 0) {
		struct timespec ts = {.tv_nsec = POLL * 1000000L};

		gone = is_gone(out->subject, offset);
		if (out->subject)
			json_object_set_new(out->subject, "gone", json_boolean(gone));
		if (gone && ms)
			last_compacted_at = kc_now_ms();
		if (gone || kc_now_ms() >= MAX(started_at, last_compacted_at) + ms)
			break;
		cf_outcome_fini(out);
		nanosleep(&ts, NULL);
	}
	json_decref(fetch);
	return err->code;
}

/* What the log does not have is not there after the round either, which proves nothing. */
static int must_be_within(struct cf_session *session, json_t *args, struct kt_err *err)
{
	json_t *ask = json_pack("{s:O, s:O*}", "topic", json_object_get(args, "topic"), "partition",
				json_object_get(args, "partition"));
	json_int_t offset = json_integer_value(json_object_get(args, "gone")), end;
	struct cf_outcome out = {0};

	if (cf_verb_end_offset(session, ask, &out, err) == 0 && out.subject && cf_error_code(out.subject) == 0) {
		end = json_integer_value(json_object_get(out.subject, "offset"));
		if (offset < 0 || offset >= end)
			kt_fail(err, KT_EUSAGE, "\"gone\": there is no record at offset %lld; the log ends at %lld",
				(long long)offset, (long long)end);
	}
	cf_outcome_fini(&out);
	json_decref(ask);
	return err->code;
}

/* A cleaner that is slow cannot be told from one that is wrong, so a timeout is inconclusive. If no case has seen a
 * compaction by then, later cases do not wait again. */
static int await_cleaner(struct cf_session *session, json_t *args, int64_t ms, struct cf_outcome *out,
			 struct kt_err *err)
{
	static const char *const needs[] = {"setting:log.cleaner.enable=true", "setting:log.cleaner.threads>=1",
					    "setting:log.cleaner.backoff.ms<=30000"};
	atomic_int *state = session->target->compaction;
	const char *topic = cf_text(args, "topic");
	int unknown = CF_COMPACTION_UNKNOWN;
	char why[300];

	for (size_t i = 0; i < sizeof needs / sizeof *needs; i++) {
		if (cf_target_has(session->target, needs[i], why, sizeof why))
			continue;
		out->obstacle = CF_OBSTACLE_LIMIT;
		snprintf(out->field, sizeof out->field, "%s", needs[i]);
		return kt_fail(err, KT_EABSENT, "%s", why);
	}
	if (state && *state == CF_COMPACTION_ABSENT)
		return kt_fail(err, KT_ETIMEOUT,
			       "did not wait for compaction, because an earlier case of this run already timed "
			       "out waiting for the broker's log cleaner");
	if (set_ratio(session, topic, "0", err) || await(session, args, ms, out, err))
		return err->code;
	if (cf_flag(out->subject, "gone") && state)
		*state = CF_COMPACTION_SEEN;
	if (cf_flag(out->subject, "gone") || cf_error_code(out->subject))
		return set_ratio(session, topic, "1", err);
	if (state)
		atomic_compare_exchange_strong(state, &unknown, CF_COMPACTION_ABSENT);
	return kt_fail(err, KT_ETIMEOUT, "the log cleaner did not compact the partition within %lld s",
		       (long long)ms / 1000);
}

static int verb_compact(struct cf_session *session, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	const char *topic = json_string_value(json_object_get(args, "topic"));
	json_t *wait = json_object_get(args, "timeoutMs");
	int64_t ms = cf_profile_wait(session->target->profile, wait ? (int)json_integer_value(wait) : WAIT);

	if (must_be_within(session, args, err))
		return err->code;
	if (session->target->can[CF_CAN_CONTROL].present) {
		if (ask_control(session, topic, json_integer_value(json_object_get(args, "partition")), err) == 0)
			await(session, args, 0, out, err);
	} else {
		await_cleaner(session, args, ms, out, err);
	}
	return err->code;
}

static void compact_accesses(json_t *args, cf_access_fn *visit, void *arg)
{
	visit(arg, &(struct cf_access){CF_CONTROL, CF_TOPIC, cf_text(args, "topic"), "Alter", true});
}

const struct cf_verb cf_compact_verb = {
	.name = "compact",
	.help = "triggers or waits for log compaction",
	.args = compact_args,
	.with_session = verb_compact,
	.flags = CF_VERB_NEEDS_EXPECT | CF_VERB_REMOVES_RECORDS,
	.event = CF_EVENT_COMPACTION,
	.subjects = CF_SUBJECTS({CF_RESPONSE, CF_IN_PARTITIONS("gone " CF_FETCHED_MEMBERS), NULL}),
	.accesses = CF_ACCESSES({KW_API_IncrementalAlterConfigs, CF_TOPIC, "topic", "AlterConfigs", true}),
	.control_accesses = compact_accesses,
};
