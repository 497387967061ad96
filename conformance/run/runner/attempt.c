#include "conformance/run/runner/attempt.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/vars.h"
#include "conformance/run/result/redact.h"
#include "conformance/run/result/row_view.h"
#include "conformance/run/result/witnesses.h"
#include "conformance/run/runner/baseline.h"
#include "conformance/run/runner/crash.h"
#include "conformance/run/runner/case_info.h"
#include "conformance/run/runner/rows.h"
#include "conformance/run/session/deletions.h"
#include "conformance/run/session/verb_table.h"
#include "conformance/run/verdict/differences.h"
#include "conformance/run/verdict/stand_ins.h"
#include "conformance/target/bounce.h"
#include "conformance/target/defects.h"
#include "conformance/target/negotiate.h"
#include "lib/client/wait.h"

/* A case that has retried for this long has waited for the broker. */
enum { LONG_RETRY_MS = 1000 };

static const struct cf_item *item_of(const struct cf_attempt_spec *spec)
{
	return &spec->runner->items.v[spec->item];
}

/* ---- what the row shows ---- */

static void weigh(const struct cf_attempt_spec *spec, struct cf_attempt_log *log)
{
	const struct cf_runner *runner = spec->runner;
	struct cf_attempt_result *result = &log->result;

	cf_rows_read(log, runner->strict);
	struct cf_row row = *result->rows[CF_WHOLE];

	row.verdict = result->weighed = cf_weigh(&row, runner->target->profile, runner->strict).verdict;
	result->attempt.is_tolerated =
		result->attempt.obstacle &&
		(result->weighed <= CF_PASS_LENIENT || result->weighed == CF_XFAIL ||
		 cf_baseline_confirms(runner->baseline, &row) || cf_baseline_confirms(runner->rerun, &row));
}

static enum cf_kind confirmed_kind(json_t *row)
{
	json_t *difference;
	size_t i;

	json_array_foreach (json_object_get(row, "differences"), i, difference)
		if (!cf_flag(difference, CF_UNCONFIRMED))
			return cf_row_kind(difference);
	return CF_KIND_NONE;
}

static bool wants_retry(const struct cf_attempt_spec *spec, const struct cf_attempt_log *log)
{
	const struct cf_item *item = item_of(spec);
	const struct cf_attempt *attempt = &log->result.attempt;

	return !spec->is_repeat && spec->mode.purpose != CF_PURPOSE_RECHECK && !attempt->obstacle &&
	       !cf_shows_wrong_data(attempt) && !item->ages && !cf_instance_bounce(&item->instance) &&
	       ((cf_row_fails_task(log->row) && strcmp(cf_text(log->row, "task"), CF_ORDINARY_TASK) == 0) ||
		cf_baseline_wants_repeat(spec->runner->baseline, log->result.rows[CF_WHOLE]));
}

static void read_row(const struct cf_attempt_spec *spec, struct cf_attempt_log *log)
{
	struct cf_attempt_result *result = &log->result;
	json_t *row = log->row, *step = cf_row_decisive_step(row);

	weigh(spec, log);
	result->confirmed_kind = confirmed_kind(row);
	result->ms = cf_integer(row, "ms", 0);
	result->api = kw_api_key(cf_text(step, "api"));
	result->version = (int)cf_integer(step, "version", 0);
	result->error = (int)cf_integer(row, "errorCode", 0);
	result->is_completed = cf_flag(row, "completed");
	result->is_unrestored = cf_flag(row, "unrestored");
	result->is_blocked = cf_row_is_blocked(row);
	result->is_cut_off = *spec->runner->stop && result->attempt.verdict == CF_INCONCLUSIVE;
	result->has_own_symptom = cf_row_client_report(row) != NULL;
	result->has_client_failed = json_object_get(cf_row_client_report(row), "failure") != NULL;
	result->wants_retry = wants_retry(spec, log);
	result->like_basic = CF_NO_UNIT;
	/* The restarting step compares the log before and after. What another step misses may never have been stored.
	 */
	result->loses_records = result->weighed == CF_FAIL && result->attempt.kind == CF_KIND_LOST &&
				cf_step_row_has(step, CF_VERB_BOUNCES) &&
				cf_event_find(cf_text(log->row, "event")) == CF_EVENT_RESTART;
}

json_t *cf_rule_rejection(json_t *row)
{
	json_t *step = cf_row_decisive_step(row), *got = json_object_get(step, "got");
	int error = cf_error_code(got);

	if (kw_api_key(cf_text(step, "api")) != KW_API_Produce)
		return NULL;
	return error == KW_ERR_INVALID_RECORD || error == KW_ERR_POLICY_VIOLATION ? got : NULL;
}

/* The test validators must accept the sanity case's record, so their cases go on to judge a rejection. */
static void read_basic(const struct cf_attempt_spec *spec, struct cf_attempt_log *log)
{
	struct cf_attempt_result *result = &log->result;
	const struct cf_attempt *attempt = &result->attempt;
	const struct cf_instance *instance = &item_of(spec)->instance;
	bool is_rejected = cf_rule_rejection(log->row) != NULL;
	int outcome = result->stuck.outcome;

	result->stops_clients = attempt->verdict == CF_FAIL && !result->is_completed && !is_rejected &&
				!cf_is_records_basic(instance->cas->id) && attempt->kind != CF_KIND_TOLERATED &&
				attempt->kind != CF_KIND_CANNOT_CONNECT;
	result->has_broken_set_up = attempt->verdict == CF_INCONCLUSIVE && attempt->step == 0 && outcome &&
				    cf_obstacles[attempt->obstacle].verdict == CF_AS_FOUND &&
				    !cf_is_topic_limit(outcome) && !cf_is_denial(outcome) &&
				    outcome != KW_ERR_THROTTLING_QUOTA_EXCEEDED;
	result->is_rule_rejection = is_rejected && !spec->runner->target->steered && cf_is_opening_case(instance->id);
}

/* ---- what the trail shows ---- */

/* A crash looks like a closed connection, which is what many frame cases expect, so those are checked too. */
static bool target_is_lost(const struct cf_attempt_spec *spec, const struct cf_attempt_log *log)
{
	const struct cf_item *item = item_of(spec);
	enum cf_verdict verdict = log->result.attempt.verdict;

	if (verdict == CF_UNSUPPORTED || verdict == CF_DISABLED)
		return false;
	return (verdict != CF_PASS || item->staggered || item->alone || spec->mode.purpose == CF_PURPOSE_REPRODUCE ||
		json_object_get(log->row, "leftBehind")) &&
	       !cf_target_is_alive(spec->runner->target);
}

static json_t *redacted_request(const struct cf_trail *trail)
{
	json_t *holder = cf_redact_take(json_pack("{s:o*}", "request", cf_trail_request(trail)));
	json_t *request = json_incref(json_object_get(holder, "request"));

	json_decref(holder);
	return request;
}

static void check_target(const struct cf_attempt_spec *spec, const struct cf_trail *trail, struct cf_attempt_log *log)
{
	struct cf_attempt_result *result = &log->result;

	result->is_lost = target_is_lost(spec, log);
	enum cf_crashed watched = cf_limits_crashed(spec->runner->target->limits);
	bool has_met_crash = watched && (result->attempt.verdict != CF_PASS || trail->was_closed);

	/* A case that changes the cluster may stop the broker on purpose. */
	result->is_down = (cf_lost_peer(log->row, trail) || trail->refused || has_met_crash) &&
			  !cf_case_changes_cluster(item_of(spec)->instance.cas);
	result->is_refused = result->is_down && (trail->refused || watched == CF_TESTED_CRASHED);
	if (!result->is_lost && !result->is_down && result->attempt.verdict == CF_PASS &&
	    spec->mode.purpose != CF_PURPOSE_REPRODUCE)
		return;
	log->request = cf_row_last_request(log->row, redacted_request(trail));
	result->has_request = log->request != NULL;
	result->unlikelihood = cf_request_unlikelihood(log->request);
	result->sent_at = trail->sent_at;
	result->has_lost_connection = cf_row_lost_connection(log->row);
	result->restart_fault = cf_row_restart_fault(log->row);
}

static void read_trail(const struct cf_target *target, const struct cf_trail *trail, struct cf_attempt_log *log)
{
	struct cf_attempt_result *result = &log->result;
	struct cf_failed_request stuck = result->is_lost || result->is_down ? trail->recorded : trail->stuck;
	int oldest = INT16_MAX, newest;

	result->stuck = stuck;
	result->was_api_served = cf_was_served(target->limits, stuck.api, -1);
	result->was_version_served = cf_was_served(target->limits, stuck.api, stuck.version);
	result->was_shape_survived = cf_has_survived(target->limits, stuck.shape);
	result->has_waited = trail->has_waited || trail->retry_ms >= LONG_RETRY_MS ||
			     result->attempt.kind == CF_KIND_CONSUMER_STALLS;
	result->was_slow = trail->was_slow;
	result->has_quota = target->limits->has_quota;
	log->topic_error = trail->topic_error;
	if (cf_request_at_fault(result).api < 0)
		return;
	cf_target_lists(target->apis, cf_request_at_fault(result).api, &oldest, &newest);
	result->oldest_version = MAX(oldest, cf_oldest_usable_version(cf_request_at_fault(result).api));
}

/* ---- the attempt ---- */

static json_t *disabled_row(const struct cf_item *item)
{
	bool needs_destructive = strcmp(item->disabled_by, CF_NOT_DESTRUCTIVE) == 0;
	char reason[200];

	if (needs_destructive)
		snprintf(reason, sizeof reason, "%s", item->disabled_by);
	else
		snprintf(reason, sizeof reason, "skipped by the pattern \"%.140s\" in --skip or in the profile",
			 item->disabled_by);
	json_t *row = cf_row_new(item->instance.id, "", CF_KIND_SKIPPED, reason);

	if (needs_destructive)
		json_object_set_new(row, CF_NEEDS_DESTRUCTIVE, json_true());
	cf_row_conclude(row, NULL);
	return row;
}

/* A case that runs alone or again may need the room of earlier topics, or may change what their configs mean. */
static bool wants_no_other_topics(const struct cf_attempt_spec *spec)
{
	return (item_of(spec)->alone && !spec->mode.is_ahead && spec->mode.purpose == CF_PURPOSE_RESULT) ||
	       spec->mode.purpose == CF_PURPOSE_CONFIRM;
}

/* The basics show whether a deletion works. */
static bool batches_deletions(const struct cf_attempt_spec *spec)
{
	const struct cf_target *target = spec->runner->target;

	return spec->runner->supervised && target->is_own && !target->limits->has_quota &&
	       spec->mode.purpose == CF_PURPOSE_RESULT && item_of(spec)->stage != CF_BASICS && !item_of(spec)->alone;
}

/* Steps are not idempotent, so each attempt has names of its own. */
static void run_case(const struct cf_attempt_spec *spec, int pass, struct cf_trail *trail, struct cf_attempt_log *log)
{
	const struct cf_runner *runner = spec->runner;
	const struct cf_item *item = item_of(spec);
	char name[KC_RUN_NAME_SIZE + 50];
	struct cf_run run;

	snprintf(name, sizeof name,
		 pass		? "%s-retry%zu-%d"
		 : spec->number ? "%s-retry%zu"
				: "%s",
		 runner->name, spec->number, pass);
	cf_run_init(&run, runner->target, &item->instance, name, spec->item);
	run.trail = trail;
	run.readers = runner->readers;
	run.stand_ins = log->stand_ins;
	run.is_repeat = spec->is_repeat;
	run.undo.batches_deletions = batches_deletions(spec);
	run.guard.keeps_to_own_names = runner->items.n > 1 && !item->alone && item->footprint == CF_OWN_NAMES;
	run.shared_change = json_incref(log->earlier ? log->earlier->shared_change : NULL);
	run.aging.misses_aged_data = log->misses_aged_data;
	log->result.attempt =
		(struct cf_attempt){.verdict = CF_DISABLED, .was_alone = spec->mode.purpose == CF_PURPOSE_CONFIRM};
	json_decref(log->row);
	log->row = item->disabled ? disabled_row(item) : cf_instance_run(&run, runner->seed, &log->result.attempt);
	log->misses_aged_data = run.aging.misses_aged_data;
	json_decref(log->shared_change);
	log->shared_change = json_incref(run.shared_change);
	cf_run_fini(&run);
	cf_row_describe(log->row, &item->instance);
	json_object_set(log->row, "trailingBytes", trail->trailing_bytes);
}

/* The opening case is the first to produce and fetch, so it completes the set-up's search for readable versions. */
static void learn_versions(const struct cf_attempt_spec *spec, struct cf_trail *trail, struct cf_attempt_log *log)
{
	struct cf_limits *limits = spec->runner->target->limits;
	int changes, pass = 0;

	do {
		changes = limits->ceiling_changes;
		run_case(spec, pass++, trail, log);
		weigh(spec, log);
		json_t *step = cf_row_decisive_step(log->row);

		if (changes == limits->ceiling_changes && json_object_get(step, "unreadable"))
			cf_limits_avoid(limits, step);
		else if (cf_is_unsuccessful(&log->result))
			cf_defects_suspect(limits);
	} while (changes != limits->ceiling_changes && !trail->refused);
	if (cf_is_unsuccessful(&log->result))
		limits->defects->are_suspect = false; /* avoiding them has not helped */
}

static void take_over(const struct cf_attempt_spec *spec, struct cf_attempt_log *log)
{
	const struct cf_attempt_log *earlier = log->earlier;

	if (!earlier)
		return;
	log->misses_aged_data = earlier->misses_aged_data;
	log->stand_ins = json_incref(earlier->stand_ins);
	if (!log->stand_ins && earlier->result.attempt.obstacle == CF_OBSTACLE_FOREIGN_ID)
		log->stand_ins = cf_stand_ins_choose(item_of(spec)->instance.cas);
}

static void begin_trail(const struct cf_attempt_spec *spec, struct cf_trail *trail)
{
	const struct cf_runner *runner = spec->runner;
	const struct cf_item *item = item_of(spec);

	cf_trail_begin(trail, runner->target);
	trail->case_id = item->instance.id;
	trail->has_passed_before = cf_has_passed_before(runner, item);
	trail->tests_hook = cf_case_tests_hook(item->instance.cas);
	trail->announces_waits = runner->supervised && item->stage == CF_BASICS && spec->number == 0;
	trail->is_patient = spec->mode.is_patient;
	trail->keeps_topics = spec->mode.keeps_topics;
	trail->capped_api = spec->mode.has_ceiling ? spec->mode.api : -1;
	trail->ceiling = spec->mode.ceiling;
}

void cf_attempt_make(const struct cf_attempt_spec *spec, struct cf_attempt_log *log)
{
	const struct cf_runner *runner = spec->runner;
	const struct cf_item *item = item_of(spec);
	bool is_basic = runner->supervised && item->stage == CF_BASICS;
	struct cf_trail trail;

	take_over(spec, log);
	cf_bounce_enter(runner->target->bounces);
	if (spec->pause_ms)
		kc_wait(-1, 0, kc_now_ms() + spec->pause_ms);
	bool follows_failure = wants_no_other_topics(spec) && !cf_deletions_flush(runner->target);

	begin_trail(spec, &trail);
	if (is_basic && spec->mode.purpose == CF_PURPOSE_RESULT && cf_is_opening_case(item->instance.id))
		learn_versions(spec, &trail, log);
	else
		run_case(spec, 0, &trail, log);
	read_row(spec, log);
	if (runner->supervised && !cf_bounce_was_cut_short(runner->target->bounces))
		check_target(spec, &trail, log);
	read_trail(runner->target, &trail, log);
	log->result.follows_failed_deletion = follows_failure;
	if (is_basic)
		read_basic(spec, log);
	cf_rows_read_faults(log, &item->instance);
	cf_trail_end(&trail);
	cf_bounce_leave(runner->target->bounces);
}

void cf_attempt_log_fini(struct cf_attempt_log *log)
{
	json_decref(log->row);
	cf_store_fini(&log->store);
	json_decref(log->request);
	json_decref(log->stand_ins);
	json_decref(log->shared_change);
}
