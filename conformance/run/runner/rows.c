/* A row begins as a draft of the attempt that its conclusion names. It then gets the reason that goes with the rule,
 * and what the other attempts have left behind. Only this file gives a row its verdict; `make lint` checks that. */
#include "conformance/run/runner/rows.h"

#include <stdio.h>

#include "conformance/run/result/row_view.h"
#include "conformance/run/result/witnesses.h"
#include "conformance/run/result/workflows.h"
#include "conformance/run/runner/crash.h"

#define LOST_BROKER                                                                                              \
	"a broker went down or stopped responding while this case was running, but nothing shows that the case " \
	"caused it"

static void write_verdict(json_t *row, enum cf_verdict verdict)
{
	json_object_set_new(row, "verdict", json_string(cf_verdict_word(verdict)));
}

/* Takes the reason. */
static void set_reason(json_t *row, json_t *reason)
{
	json_object_set_new(row, "reason", reason);
}

/* ---- other attempts ---- */

/* What another attempt has broken or left behind still counts. */
static void carry_over(json_t *row, json_t *other)
{
	json_t *violations = json_object_get(other, "violations");

	if (violations) {
		violations = json_copy(violations);
		json_object_update(violations, json_object_get(row, "violations"));
		json_object_set_new(row, "violations", violations);
	}
	if (!json_object_get(row, "leftBehind")) {
		json_object_set(row, "leftBehind", json_object_get(other, "leftBehind"));
		json_object_set(row, CF_LEFT_ONLY_TOPICS, json_object_get(other, CF_LEFT_ONLY_TOPICS));
	}
	json_object_set(row, "unrestored", json_object_get(other, "unrestored"));
	json_object_set_new(row, "ms", json_integer(cf_integer(row, "ms", 0) + cf_integer(other, "ms", 0)));
}

static void list_attempt(json_t *row, const struct cf_attempt *attempt, json_t *reason)
{
	json_array_append_new(cf_array_member(row, "attempts"),
			      json_pack("{s:s, s:O, s:s, s:b}", "verdict", cf_verdict_word(attempt->verdict), "reason",
					reason, "obstacle", cf_obstacles[attempt->obstacle].code, "alone",
					attempt->was_alone));
}

void cf_row_add_repeat(json_t *row, json_t *repeat, json_t *outcome)
{
	carry_over(row, repeat);
	list_attempt(row, &(struct cf_attempt){.verdict = cf_row_verdict(outcome)}, json_object_get(outcome, "reason"));
}

/* Lists an attempt that did not decide, and names its reason in the member for its kind of repeat. */
static void describe_attempt(json_t *row, const struct cf_unit *unit, const struct cf_attempt_result *result)
{
	const struct cf_attempt *attempt = &result->attempt;
	json_t *reason = json_object_get(cf_log_of(result)->row, "reason");

	list_attempt(row, attempt, reason);
	if (attempt->obstacle == CF_OBSTACLE_FOREIGN_ID) {
		if (cf_log_of(unit->last)->stand_ins && !json_object_get(row, "idsReplaced"))
			json_object_set(row, "idsReplaced", reason);
	} else if (attempt->obstacle && cf_obstacles[attempt->obstacle].repeats == 0 &&
		   attempt->verdict != cf_row_verdict(row)) {
		json_object_set(row, "unconfirmed", reason);
	}
}

static void add_other_attempts(json_t *row, const struct cf_unit *unit, const struct cf_attempt_result *evidence)
{
	for (const struct cf_attempt_log *log = cf_log_of(unit->last); log; log = log->earlier)
		if (log != cf_log_of(evidence))
			carry_over(row, log->row);
	for (size_t i = 0; i < unit->count; i++)
		if (unit->results[i] != evidence)
			describe_attempt(row, unit, unit->results[i]);
}

/* ---- the reason for each rule ---- */

static void write_block_reason(const struct cf_scheduler *sched, json_t *row, const struct cf_unit *unit,
			       const struct cf_conclusion *c)
{
	static const char *const because[] = {
		[CF_CASE_CRASHES] = "this case crashes the broker",
		[CF_RESTART_LOSES] = "a restart loses records",
		[CF_STOP_IS_SLOW] = "the broker does not stop in time",
		[CF_SET_UP_CRASHES] = "its set-up crashes the broker",
		[CF_ORDINARY_TASK_FAILS] = "the client fails the workflow's ordinary task",
		[CF_OVER_BUDGET] = "it may meet a bug that has already cost the run too much time",
	};
	char cause[CF_CAUSE_SIZE];

	if (c->depends_on == CF_NO_UNIT)
		return;
	cf_unit_id(sched, c->depends_on, cause);
	if (c->evidence && unit->block_reason != CF_SET_UP_CRASHES)
		set_reason(row, json_sprintf("stopped by the bug that %s shows: %s", cause, cf_text(row, "reason")));
	else
		set_reason(row, json_sprintf("not run, because %s: see %s", because[unit->block_reason], cause));
	json_object_del(row, "differences");
	/* A slow stop is no failure, and so no cause. */
	if (unit->block_reason != CF_STOP_IS_SLOW)
		json_object_set_new(row, CF_BLOCKED_BY, json_string(cause));
}

static void write_reason(const struct cf_scheduler *sched, json_t *row, const struct cf_unit *unit,
			 const struct cf_conclusion *c)
{
	switch (c->found_by) {
	case CF_BY_BUDGET:
	case CF_BY_BLOCKED:
		write_block_reason(sched, row, unit, c);
		break;
	case CF_BY_LOST_BROKER:
		json_object_del(row, "differences");
		set_reason(row, unit->role == CF_ROLE_CASE
					? json_string(LOST_BROKER)
					: json_sprintf("another broker went down during %s, but that did not recur",
						       cf_text(cf_log_of(unit->last)->row, "id")));
		break;
	case CF_BY_UNSTEADY_OBSTACLE:
		set_reason(row, json_sprintf("%s: %s", c->doubt, cf_text(row, "reason")));
		break;
	case CF_BY_ONE_OF_TWO:
		if (cf_row_fails_task(row))
			json_object_set_new(row, "flaky", json_true());
		break;
	default:
		break;
	}
}

static void write_other_failure(json_t *row, const struct cf_expected_failure *expected)
{
	const char *reason = cf_text(row, "reason");

	if (expected->kind && expected->kind != cf_row_kind(row))
		set_reason(row, json_sprintf("%s; the profile expects a failure of the kind \"%s\", not \"%s\"", reason,
					     cf_kinds[expected->kind].code, cf_text(row, "kind")));
	else if (expected->pattern.message)
		set_reason(row, json_sprintf("%s; the profile expects \"%s\" as the failure reason", reason,
					     expected->pattern.message));
	else
		set_reason(row, json_sprintf("%s; the profile expects another failure (%s)", reason, expected->why));
}

/* The reason says what levels, --strict and the profile have made of the finding. */
static void write_weight(json_t *row, const struct cf_conclusion *c)
{
	const struct cf_expected_failure *expected = c->expected;
	char strict[CF_STRICT_REASON_SIZE];

	if (c->found == CF_PASS_LENIENT && cf_verdict_failed(c->verdict))
		set_reason(row, cf_clean_json(cf_strict_reason(c->evidence->rows[c->variant], strict)));
	if (c->found == CF_FAIL && expected && c->rule != CF_BY_PROFILE)
		write_other_failure(row, expected);
	if (c->rule == CF_BY_LEVEL)
		set_reason(row, json_sprintf("%s: %s", cf_text(row, "level"), cf_text(row, "reason")));
	if (c->rule == CF_BY_NEEDED_TO_FAIL)
		set_reason(row, json_sprintf("%s (the profile expects cases that need this request to fail)",
					     cf_text(row, "reason")));
	if (c->rule != CF_BY_PROFILE || !expected)
		return;
	set_reason(row, json_sprintf("%s (%s)",
				     c->verdict == CF_XPASS ? "the case passed, but the profile expects it to fail"
							    : cf_text(row, "reason"),
				     expected->why));
	if (c->verdict == CF_XFAIL && expected->fixed_in)
		json_object_set_new(row, "fixedBug",
				    json_sprintf("%s; fixed in Kafka %s", expected->why, expected->fixed_in));
	if (c->verdict == CF_XFAIL && expected->known_bug)
		json_object_set_new(row, "knownBug", json_string(expected->why));
}

/* ---- drafts ---- */

static json_t *blank_row(const struct cf_instance *instance)
{
	json_t *row = cf_row_new(instance->id, "", CF_KIND_NOT_REACHED, "");

	cf_row_describe(row, instance);
	return row;
}

static void describe_set_up(json_t *row, const struct cf_attempt_log *log)
{
	struct cf_failed_request request = log->result.stuck;
	json_t *step = cf_failed_step("topics", cf_text(row, "reason"), NULL);

	json_object_update_new(step,
			       json_pack("{s:s, s:i}", "api", kw_api_name(request.api), "version", request.version));
	if (kw_api_key(cf_text(log->request, "api")) == request.api) {
		json_object_set(step, "request", json_object_get(log->request, "request"));
		json_object_set(step, "requestHex", json_object_get(log->request, "requestHex"));
	}
	json_object_set_new(row, "steps", json_pack("[o]", step));
	cf_row_set_kind(row, cf_set_up_kind(&log->result));
	if (cf_row_kind(row) == CF_KIND_REJECTED)
		json_object_set_new(row, "errorCode", json_integer(request.outcome));
}

static json_t *outage_row(const struct cf_attempt_log *log, const struct cf_instance *instance)
{
	json_t *row = blank_row(instance);
	char when[CF_CAUSE_SIZE + 80];

	json_object_set_new(row, "title", json_string("The brokers stay up during the run"));
	json_object_del(row, "workflow");
	json_object_del(row, "case"); /* what a profile expects of that case does not cover a crash */
	snprintf(when, sizeof when, "%s or another case", cf_text(log ? log->row : NULL, "id"));
	if (log)
		cf_row_describe_crash(row, log->request, when, true);
	return row;
}

/* Returns a new row for one variant of an attempt. `crash` is the attempt in which the broker was lost. */
static json_t *draft(const struct cf_attempt_log *log, enum cf_row_variant variant, const struct cf_attempt_log *crash)
{
	bool is_whole =
		variant == CF_AS_CRASH ? !cf_shows_wrong_data(&log->result.attempt) : variant != CF_CONFIRMED_PART;
	json_t *row = json_copy(log->row);

	/* A crash adds a step. */
	json_object_set_new(row, "steps", json_copy(json_object_get(row, "steps")));
	row = cf_row_confirm(row, is_whole);
	if (variant == CF_AS_SET_UP)
		describe_set_up(row, log);
	if (variant == CF_AS_CRASH)
		cf_row_describe_crash(row, crash->request, "this case", false);
	return row;
}

/* With --strict, they are differences too. The row may share its list with another copy of itself. */
static void count_tolerated(json_t *row)
{
	json_t *all = json_object_get(row, "tolerated") ? json_array() : NULL;

	json_array_extend(all, json_object_get(row, "differences"));
	json_array_extend(all, json_object_get(row, "tolerated"));
	json_object_set_new(row, "differences", all);
	json_object_del(row, "tolerated");
}

/* Takes the row. */
static void add_variant(struct cf_attempt_log *log, enum cf_row_variant variant, json_t *row, bool is_strict)
{
	if (is_strict)
		count_tolerated(row);
	if (variant > CF_CONFIRMED_PART)
		write_verdict(row, CF_FAIL);
	cf_row_settle_kind(row);
	log->result.rows[variant] = cf_row_read(&log->store, row);
	json_decref(row);
}

void cf_rows_read(struct cf_attempt_log *log, bool is_strict)
{
	add_variant(log, CF_WHOLE, draft(log, CF_WHOLE, NULL), is_strict);
	if (log->result.attempt.verdict == CF_FAIL)
		add_variant(log, CF_CONFIRMED_PART, draft(log, CF_CONFIRMED_PART, NULL), is_strict);
}

void cf_rows_read_faults(struct cf_attempt_log *log, const struct cf_instance *instance)
{
	const struct cf_attempt_result *result = &log->result;

	if (result->has_broken_set_up)
		add_variant(log, CF_AS_SET_UP, draft(log, CF_AS_SET_UP, NULL), false);
	if (!cf_verdict_red(result->attempt.verdict) && !log->request && !result->is_lost && !result->is_down)
		return;
	add_variant(log, CF_AS_CRASH, draft(log, CF_AS_CRASH, log), false);
	add_variant(log, CF_AS_OUTAGE, outage_row(log, instance), false);
}

/* ---- the row ---- */

static json_t *begin_row(const struct cf_scheduler *sched, size_t unit, const struct cf_instance *instance,
			 const struct cf_conclusion *c)
{
	const struct cf_unit *own = &sched->units[unit];
	const struct cf_attempt_log *crash = own->blame ? cf_log_of(own->crash) : NULL;
	json_t *row = cf_is_crash_finding(own) ? outage_row(crash, instance)
		      : c->evidence	       ? draft(cf_log_of(c->evidence), c->variant, crash)
					       : blank_row(instance);
	char id[CF_CAUSE_SIZE];

	json_object_set_new(row, "id", json_string(cf_unit_id(sched, unit, id)));
	if (cf_is_finding(own))
		json_object_set_new(row, "foundIn", json_string(instance->id));
	if (own->role == CF_ROLE_HANG)
		json_object_set_new(row, "hang", json_true());
	write_verdict(row, c->found);
	if (c->evidence && (c->found != c->evidence->attempt.verdict || c->kind != c->evidence->attempt.kind))
		cf_row_set_kind(row, c->kind);
	return row;
}

/* Makes the row of a broken basic a failure of the workflow that owns the broken request. */
static void describe_fault(json_t *row, const struct cf_unit *unit, const struct cf_conclusion *c)
{
	struct cf_failed_request request = cf_request_at_fault(unit->blame ? unit->crash : c->evidence);
	const char *api = kw_api_name(request.api);

	if (unit->broken_api >= 0)
		json_object_set_new(row, CF_BROKEN_API, json_string(api));
	if (unit->works_up_to >= 0)
		json_object_set_new(row, CF_WORKS_UP_TO, json_integer(unit->works_up_to));
	if (!request.outcome)
		return;
	if (c->kind == CF_KIND_GROUP_STALLS && request.outcome == CF_GOT_SILENCE)
		json_object_set_new(row, "symptom", json_sprintf("%s gets no response", api));
	else if (c->kind == CF_KIND_GROUP_STALLS && request.outcome != CF_GOT_CLOSE)
		json_object_set_new(row, "symptom",
				    json_sprintf("%s keeps failing with %s", api, kw_error_name(request.outcome)));
	if (!*cf_text(row, "workflow") || c->evidence->attempt.step == 0)
		json_object_set_new(row, "workflow",
				    json_string(cf_workflow_owner(api) ? cf_workflow_owner(api)->name : "routing"));
}

/* `other` is the id of the row that the conclusion rests on, or NULL. */
static void end_row(json_t *row, const struct cf_conclusion *c, const char *other)
{
	write_weight(row, c);
	write_verdict(row, c->verdict);
	cf_row_settle_kind(row);
	if (c->rule != CF_BY_RESULT || c->verdict != CF_PASS)
		json_object_set_new(row, "decidedBy",
				    json_pack("{s:s, s:s*}", "rule", cf_verdict_rules[c->rule].name, "case", other));
}

json_t *cf_rows_conclude(const struct cf_runner *runner, const struct cf_scheduler *sched, size_t unit)
{
	const struct cf_unit *own = &sched->units[unit];
	struct cf_conclusion c = cf_conclude(sched, unit);
	json_t *row = begin_row(sched, unit, &runner->items.v[own->item].instance, &c);
	char other[CF_CAUSE_SIZE];

	write_reason(sched, row, own, &c);
	if (!cf_is_crash_finding(own))
		add_other_attempts(row, own, c.evidence);
	if (runner->strict && c.verdict == CF_FAIL)
		count_tolerated(row);
	if (runner->supervised && own->info->stage == CF_BASICS && own->role != CF_ROLE_CRASH &&
	    (own->broken_api >= 0 || cf_is_broken(&c)))
		describe_fault(row, own, &c);
	end_row(row, &c,
		c.depends_on == CF_NO_UNIT ? json_string_value(json_object_get(row, CF_BLOCKED_BY))
					   : cf_unit_id(sched, c.depends_on, other));
	return row;
}

void cf_row_conclude(json_t *row, const struct cf_profile *profile)
{
	static const enum cf_verdict unjudged[CF_NKINDS] = {[CF_KIND_SKIPPED] = CF_DISABLED,
							    [CF_KIND_MISSING_VERSION] = CF_UNSUPPORTED,
							    [CF_KIND_MISSING_FEATURE] = CF_UNSUPPORTED};
	enum cf_kind kind = cf_row_kind(row);
	enum cf_verdict judged = kind ? CF_FAIL : CF_PASS;
	struct cf_attempt_result result = {
		.attempt = {.verdict = unjudged[kind] ? unjudged[kind] : judged, .kind = kind},
		.like_basic = CF_NO_UNIT};
	struct cf_unit unit = {.info = &(struct cf_case_info){.id = cf_text(row, "id")},
			       .results = {&result},
			       .count = 1,
			       .crash = &result,
			       .blame = kind == CF_KIND_CRASHED ? CF_ONLY_SUSPECT : CF_UNBLAMED,
			       .depends_on = CF_NO_UNIT};
	struct cf_store store = {0};

	write_verdict(row, result.attempt.verdict);
	for (enum cf_row_variant variant = 0; variant < CF_ROW_VARIANTS; variant++)
		result.rows[variant] = variant ? result.rows[0] : cf_row_read(&store, row);
	struct cf_conclusion c = cf_conclude(&(struct cf_scheduler){.config.profile = profile, .units = &unit}, 0);

	end_row(row, &c, NULL);
	cf_store_fini(&store);
}
