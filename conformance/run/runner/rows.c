/* A row begins as a copy of the attempt that its conclusion names. It then gets the reason that goes with the rule, and
 * what the other attempts have left behind. cf_policy() weighs that draft for cf_conclude(), because a profile quotes
 * reasons. write_verdict() is the only function that gives a case's row its verdict; `make lint` checks that. */
#include "conformance/run/runner/rows.h"

#include <stdio.h>

#include "conformance/run/result/row_view.h"
#include "conformance/run/result/witnesses.h"
#include "conformance/run/result/workflows.h"
#include "conformance/run/runner/attempt.h"
#include "conformance/run/runner/baseline.h"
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

static const struct cf_instance *instance_of(const struct cf_rows *rows, size_t task)
{
	return &rows->runner->items.v[rows->facts->tasks[task].item].instance;
}

const char *cf_rows_id(const struct cf_rows *rows, size_t task, char id[CF_CAUSE_SIZE])
{
	const struct cf_task *own = &rows->facts->tasks[task];
	struct cf_failed_request request = own->last ? cf_culprit(own->last) : (struct cf_failed_request){0};
	const char *item = instance_of(rows, task)->id, *api = kw_api_name(request.api);

	if (own->role == CF_ROLE_FURTHER_FAULT)
		snprintf(id, CF_CAUSE_SIZE, "%.80s@%s", item, api);
	else if (own->role == CF_ROLE_CRASHING_VERSION)
		snprintf(id, CF_CAUSE_SIZE, "%.80s@%s.v%d", item, api, request.version);
	else if (own->role == CF_ROLE_HANG)
		snprintf(id, CF_CAUSE_SIZE, "%.80s@" CF_LATER ".%s", item, request.outcome ? api : "data");
	else if (cf_is_crash_finding(own))
		snprintf(id, CF_CAUSE_SIZE, "%.80s@" CF_LATER ".%s", item,
			 own->role == CF_ROLE_CRASH ? "crash" : "other-broker");
	else
		snprintf(id, CF_CAUSE_SIZE, "%s", item);
	return id;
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
static void describe_attempt(json_t *row, const struct cf_task *task, const struct cf_ending *ending)
{
	const struct cf_attempt *attempt = &ending->attempt;
	json_t *reason = json_object_get(cf_log_of(ending)->row, "reason");

	list_attempt(row, attempt, reason);
	if (attempt->obstacle == CF_OBSTACLE_FOREIGN_ID) {
		if (cf_log_of(task->last)->stand_ins && !json_object_get(row, "idsReplaced"))
			json_object_set(row, "idsReplaced", reason);
	} else if (cf_obstacles[attempt->obstacle].repeats > 0) {
		json_object_set(row, "retriedAfter", reason);
	} else if (attempt->obstacle && attempt->verdict != cf_row_verdict(row)) {
		json_object_set(row, "unconfirmed", reason);
	}
}

static void add_other_attempts(json_t *row, const struct cf_task *task, const struct cf_ending *evidence)
{
	for (const struct cf_attempt_log *log = cf_log_of(task->last); log; log = log->earlier)
		if (log != cf_log_of(evidence))
			carry_over(row, log->row);
	for (size_t i = 0; i < task->count; i++)
		if (task->endings[i] != evidence)
			describe_attempt(row, task, task->endings[i]);
}

/* ---- the wording of each rule ---- */

static void word_block(const struct cf_rows *rows, json_t *row, const struct cf_task *task,
		       const struct cf_conclusion *c)
{
	static const char *const because[] = {
		[CF_CASE_CRASHES] = "this case crashes the broker",
		[CF_RESTART_LOSES] = "a restart loses records",
		[CF_STOP_IS_SLOW] = "the broker does not stop in time",
		[CF_SET_UP_CRASHES] = "its set-up crashes the broker",
		[CF_OVER_BUDGET] = "it may meet a fault that has already cost the run too much time",
	};
	char cause[CF_CAUSE_SIZE];

	if (c->rests_on == CF_NO_TASK)
		return;
	cf_rows_id(rows, c->rests_on, cause);
	if (c->evidence && task->hindrance != CF_SET_UP_CRASHES)
		set_reason(row, json_sprintf("stopped by the fault that %s shows: %s", cause, cf_text(row, "reason")));
	else
		set_reason(row, json_sprintf("not run, because %s: see %s", because[task->hindrance], cause));
	json_object_del(row, "differences");
	/* A slow stop is no failure, and so no cause. */
	if (task->hindrance != CF_STOP_IS_SLOW)
		json_object_set_new(row, CF_BLOCKED_BY, json_string(cause));
}

static void word_set_up(json_t *row, const struct cf_conclusion *c)
{
	struct cf_failed_request request = c->evidence->stuck;
	json_t *sent = cf_log_of(c->evidence)->request;
	json_t *step = json_pack("{s:s, s:s, s:s, s:s, s:i}", "verb", "topics", "verdict", "fail", "reason",
				 cf_text(row, "reason"), "api", kw_api_name(request.api), "version", request.version);

	if (kw_api_key(cf_text(sent, "api")) == request.api) {
		json_object_set(step, "request", json_object_get(sent, "request"));
		json_object_set(step, "requestHex", json_object_get(sent, "requestHex"));
	}
	json_object_set_new(row, "steps", json_pack("[o]", step));
	if (c->kind == CF_KIND_REJECTED)
		json_object_set_new(row, "errorCode", json_integer(request.outcome));
}

static void word_crash(json_t *row, const struct cf_task *task, const struct cf_conclusion *c)
{
	const struct cf_attempt_log *log = cf_log_of(task->crash);
	bool is_guess = task->blame == CF_GUESSED;
	char when[CF_CAUSE_SIZE + 80];

	if (c->kind == CF_KIND_NO_RESTART) {
		json_object_set_new(row, "crashed", json_true());
		return;
	}
	snprintf(when, sizeof when, "%s or another case", cf_text(log->row, "id"));
	cf_row_describe_crash(row, log->request, is_guess ? when : "this case", is_guess);
}

static void word(const struct cf_rows *rows, json_t *row, const struct cf_task *task, const struct cf_conclusion *c)
{
	switch (c->found_by) {
	case CF_BY_CRASH:
	case CF_BY_SUSPECTED_CRASH:
		word_crash(row, task, c);
		break;
	case CF_BY_BUDGET:
	case CF_BY_BLOCKED:
		word_block(rows, row, task, c);
		break;
	case CF_BY_LOST_BROKER:
		json_object_del(row, "differences");
		set_reason(row, task->role == CF_ROLE_CASE
					? json_string(LOST_BROKER)
					: json_sprintf("another broker went down during %s, but that did not recur",
						       cf_text(cf_log_of(task->last)->row, "id")));
		break;
	case CF_BY_SET_UP:
		word_set_up(row, c);
		break;
	case CF_BY_UNSTEADY_OBSTACLE:
		set_reason(row, json_sprintf("%s: %s", c->doubt, cf_text(row, "reason")));
		break;
	case CF_BY_ONE_OF_TWO:
		if (cf_row_fails_task(row))
			json_object_set_new(row, "when", json_string("in one of two attempts"));
		break;
	default:
		break;
	}
}

/* ---- the row ---- */

/* Beside wrong data, an obstacle gets no repeat. */
static json_t *copy_evidence(const struct cf_conclusion *c)
{
	const struct cf_attempt *attempt = &c->evidence->attempt;
	json_t *row = json_copy(cf_log_of(c->evidence)->row);

	/* A crash adds a step. */
	json_object_set_new(row, "steps", json_copy(json_object_get(row, "steps")));
	return cf_row_confirm(row, attempt->obstacle ? !c->doubt : !cf_kind_is_wrong_data(attempt->kind));
}

static json_t *begin_row(const struct cf_rows *rows, size_t task, const struct cf_conclusion *c)
{
	const struct cf_task *own = &rows->facts->tasks[task];
	bool is_outage = cf_is_crash_finding(own);
	const struct cf_instance *instance = instance_of(rows, task);
	char id[CF_CAUSE_SIZE];
	json_t *row;

	if (c->evidence && !is_outage) {
		row = copy_evidence(c);
	} else {
		row = json_pack("{s:s, s:s, s:s, s:i, s:[]}", "id", "", "reason", "", "alternative", "", "ms", 0,
				"steps");
		cf_row_describe(row, instance);
	}
	json_object_set_new(row, "id", json_string(cf_rows_id(rows, task, id)));
	if (cf_is_finding(own))
		json_object_set_new(row, "foundIn", json_string(instance->id));
	if (is_outage) {
		json_object_set_new(row, "title", json_string("The brokers stay up during the run"));
		json_object_del(row, "workflow");
		json_object_del(row, "case"); /* what a profile expects of that case does not cover a crash */
	}
	if (own->role == CF_ROLE_HANG)
		json_object_set_new(row, "when", json_string("after the broker has served it earlier in the run"));
	write_verdict(row, c->verdict);
	if (is_outage || !c->evidence || c->verdict != c->evidence->attempt.verdict ||
	    c->kind != c->evidence->attempt.kind)
		cf_row_set_kind(row, c->kind);
	return row;
}

enum cf_verdict cf_rows_weigh(void *arg, size_t task, const struct cf_conclusion *found, bool *is_known)
{
	struct cf_rows *rows = arg;
	const struct cf_runner *runner = rows->runner;
	const struct cf_task *own = &rows->facts->tasks[task];
	json_t *row = begin_row(rows, task, found);

	word(rows, row, own, found);
	if (!cf_is_crash_finding(own))
		add_other_attempts(row, own, found->evidence);
	cf_policy(row, runner->target->profile, runner->strict);
	*is_known = cf_row_red(row) && cf_baseline_excuses(runner->baseline, row);
	json_decref(rows->draft);
	rows->draft = row;
	return cf_row_verdict(row);
}

static const struct cf_workflow *owner_of(int api)
{
	for (const struct cf_workflow *workflow = cf_workflows; workflow->name; workflow++)
		for (const char *const *owned = workflow->owns; *owned; owned++)
			if (kw_api_key(*owned) == api)
				return workflow;
	return cf_workflow_find("routing");
}

/* Makes the row of a broken basic a failure of the workflow that owns the broken request. */
static void describe_fault(json_t *row, const struct cf_task *task, const struct cf_conclusion *c)
{
	struct cf_failed_request request = cf_culprit(task->blame ? task->crash : c->evidence);
	const char *api = kw_api_name(request.api);

	if (task->broken_api >= 0)
		json_object_set_new(row, CF_BROKEN_API, json_string(api));
	if (task->works_up_to >= 0)
		json_object_set_new(row, CF_WORKS_UP_TO, json_integer(task->works_up_to));
	if (!request.outcome)
		return;
	if (c->kind == CF_KIND_GROUP_STALLS && request.outcome == CF_GOT_SILENCE)
		json_object_set_new(row, "symptom", json_sprintf("%s gets no response", api));
	else if (c->kind == CF_KIND_GROUP_STALLS && request.outcome != CF_GOT_CLOSE)
		json_object_set_new(row, "symptom",
				    json_sprintf("%s keeps failing with %s", api, kw_error_name(request.outcome)));
	if (!*cf_text(row, "workflow") || c->evidence->attempt.step == 0)
		json_object_set_new(row, "workflow", json_string(owner_of(request.api)->name));
}

static void name_rule(json_t *row, enum cf_verdict_rule rule, const char *other)
{
	if (rule != CF_BY_RESULT || cf_row_verdict(row) != CF_PASS)
		json_object_set_new(row, "decidedBy",
				    json_pack("{s:s, s:s*}", "rule", cf_verdict_rules[rule].name, "case", other));
}

json_t *cf_rows_conclude(struct cf_rows *rows, size_t task)
{
	const struct cf_task *own = &rows->facts->tasks[task];
	struct cf_conclusion c = cf_conclude(rows->facts, task);
	json_t *row = json_incref(rows->draft);
	char other[CF_CAUSE_SIZE];

	write_verdict(row, c.verdict);
	if (c.rule == CF_BY_NEEDED_TO_FAIL)
		set_reason(row, json_sprintf("%s (the profile expects cases that need this request to fail)",
					     cf_text(row, "reason")));
	if (rows->runner->supervised && own->nature->stage == CF_BASICS && own->role != CF_ROLE_CRASH &&
	    (own->broken_api >= 0 || cf_is_broken(&c)))
		describe_fault(row, own, &c);
	name_rule(row, c.rule,
		  c.rests_on == CF_NO_TASK ? json_string_value(json_object_get(row, CF_BLOCKED_BY))
					   : cf_rows_id(rows, c.rests_on, other));
	return row;
}

void cf_row_name_rule(json_t *row)
{
	enum cf_verdict verdict = cf_row_verdict(row);

	if (cf_flag(row, "crashed"))
		name_rule(row, CF_BY_SUSPECTED_CRASH, NULL);
	else
		name_rule(row, verdict == CF_XFAIL || verdict == CF_XPASS ? CF_BY_PROFILE : CF_BY_RESULT, NULL);
}
