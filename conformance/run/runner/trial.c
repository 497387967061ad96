#include "conformance/run/runner/trial.h"

#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/result/row_view.h"
#include "conformance/run/result/witnesses.h"
#include "conformance/run/runner/baseline.h"
#include "conformance/run/verdict/stand_ins.h"
#include "lib/client/wait.h"

enum { PAUSE_MS = 300, QUOTA_PAUSE_MS = 2000 };

bool cf_case_tests_hook(const struct cf_case *cas)
{
	static const char *const families[] = {"validators", "observer", "mvconfig", "config"};

	for (size_t i = 0; i < sizeof families / sizeof *families; i++)
		if (strcmp(cas->family, families[i]) == 0)
			return true;
	return false;
}

static const struct cf_item *item_of(const struct cf_trial *trial)
{
	return &trial->runner->items.v[trial->index];
}

const struct cf_attempt *cf_trial_last(const struct cf_trial *trial)
{
	return &trial->attempts[trial->count - 1];
}

/* A repeat on a user's own topic would store more invalid samples there than the report lists. */
bool cf_can_repeat(const struct cf_item *item, json_t *row)
{
	return !item->instance.cas->destructive && !item->instance.cas->named_topic && !cf_flag(row, "unrestored");
}

static bool can_repeat(const struct cf_trial *trial)
{
	return cf_can_repeat(item_of(trial), trial->rows[trial->count - 1]);
}

struct cf_decision cf_trial_decision(const struct cf_trial *trial)
{
	return cf_next(trial->attempts, trial->count, can_repeat(trial));
}

/* Takes the row. The rule ends before the list is full, but crashes can add to it. */
static void add(struct cf_trial *trial, struct cf_attempt attempt, json_t *row)
{
	if (trial->count == CF_MAX_ATTEMPTS && cf_shows_wrong_data(cf_trial_last(trial))) {
		json_decref(row);
		return;
	}
	if (trial->count == CF_MAX_ATTEMPTS)
		json_decref(trial->rows[--trial->count]);
	trial->attempts[trial->count] = attempt;
	trial->rows[trial->count++] = row;
}

static json_t *disabled_row(const struct cf_item *item)
{
	char reason[200];

	if (strcmp(item->disabled_by, CF_NOT_DESTRUCTIVE) == 0)
		snprintf(reason, sizeof reason, "%s", item->disabled_by);
	else
		snprintf(reason, sizeof reason, "skipped by the pattern \"%.140s\" in --skip or in the profile",
			 item->disabled_by);
	return json_pack("{s:s, s:s, s:o, s:s, s:i, s:[]}", "id", item->instance.id, "verdict", "disabled", "reason",
			 cf_clean_json(reason), "alternative", "", "ms", 0, "steps");
}

/* An earlier release's baseline also excuses other failures, which it does not confirm. */
static bool has_confirmed(json_t *earlier, json_t *row)
{
	json_t *before = cf_baseline_case(earlier, cf_text(row, "id"));

	return before && cf_baseline_knows(earlier, row) &&
	       (!cf_baseline_is_outdated(earlier) || cf_row_kind(before) == cf_row_kind(row));
}

static bool is_tolerated(const struct cf_runner *runner, json_t *row)
{
	json_t *weighed = json_copy(row);

	cf_policy(weighed, runner->target->profile, runner->strict);
	enum cf_verdict verdict = cf_row_verdict(weighed);
	bool is_confirmed = has_confirmed(runner->baseline, weighed) || has_confirmed(runner->rerun, weighed);

	json_decref(weighed);
	return is_confirmed || verdict == CF_PASS || verdict == CF_PASS_LENIENT || verdict == CF_XFAIL;
}

/* Steps are not idempotent, so each attempt has names of its own. */
static void attempt_once(struct cf_trial *trial, bool is_alone, struct cf_trail *trail)
{
	const struct cf_runner *runner = trial->runner;
	const struct cf_item *item = item_of(trial);
	struct cf_attempt attempt = {.verdict = CF_DISABLED};
	char name[CF_RUN_NAME_SIZE + 30];
	struct cf_run run;

	snprintf(name, sizeof name, trial->started ? "%s-retry%zu" : "%s", runner->name, trial->started);
	trial->started++;
	cf_run_init(&run, runner->target, name, trial->index);
	run.instance = &item->instance;
	run.trail = trail;
	run.stand_ins = trial->stand_ins;
	run.is_repeat = trial->count > 0;
	run.misses_aged_data = trial->misses_aged_data;
	json_t *row = item->disabled ? disabled_row(item) : cf_instance_run(&run, runner->seed, &attempt);

	trial->misses_aged_data = run.misses_aged_data;
	cf_run_fini(&run);
	cf_row_describe(row, &item->instance);
	json_object_set(row, "trailingBytes", trail->trailing_bytes);
	attempt.was_alone = is_alone;
	attempt.is_tolerated = attempt.obstacle && is_tolerated(runner, row);
	add(trial, attempt, row);
}

static void prepare_repeat(struct cf_trial *trial)
{
	const struct cf_limits *limits = trial->runner->target->limits;
	int64_t pause_ms = (int64_t)trial->count * (limits->has_quota ? QUOTA_PAUSE_MS : PAUSE_MS);

	if (cf_trial_last(trial)->obstacle != CF_OBSTACLE_FOREIGN_ID)
		kc_wait(-1, 0, kc_now_ms() + pause_ms);
	else if (!trial->stand_ins)
		trial->stand_ins = cf_stand_ins_choose(item_of(trial)->instance.cas);
}

/* An unsteady symptom may end a case before the step that would show a new bug, so the case gets a second attempt if
 * that is cheap. That also confirms the early end of a sweep, and a witness's failure, which must recur to show that
 * its workflow fails. The last attempt decides, so one without a failure goes first. */
static void look_past_unsteady(struct cf_trial *trial, bool is_alone, struct cf_trail *trail)
{
	const struct cf_item *item = item_of(trial);
	struct cf_attempt first = trial->attempts[0];
	json_t *row = trial->rows[0];

	if (trial->count > 1 || first.obstacle || cf_shows_wrong_data(&first) || !can_repeat(trial) || item->ages ||
	    cf_instance_bounce(&item->instance) || *trial->runner->stop ||
	    !(cf_row_fails_task(row) || cf_baseline_wants_repeat(trial->runner->baseline, row)))
		return;
	attempt_once(trial, is_alone, trail);
	if (cf_row_fails_task(row) && trial->attempts[1].verdict != CF_FAIL)
		json_object_set_new(row, "when", json_string("in one of two attempts"));
	if (trial->attempts[1].verdict == CF_FAIL ||
	    (trial->runner->strict && trial->attempts[1].verdict == CF_PASS_LENIENT))
		return;
	trial->attempts[0] = trial->attempts[1];
	trial->rows[0] = trial->rows[1];
	trial->attempts[1] = first;
	trial->rows[1] = row;
}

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

/* A repeat that the end of the run has cut off shows nothing, so the attempt before it stays unconfirmed. */
static void drop_cut_off_repeat(struct cf_trial *trial)
{
	if (!*trial->runner->stop || trial->count < 2 || cf_trial_last(trial)->verdict != CF_INCONCLUSIVE ||
	    !trial->attempts[trial->count - 2].obstacle)
		return;
	json_t *repeat = trial->rows[--trial->count];

	carry_over(trial->rows[trial->count - 1], repeat);
	json_decref(repeat);
}

void cf_trial_run(struct cf_trial *trial, bool is_alone, struct cf_trail *trail)
{
	if (is_alone && trial->count > 0 && cf_obstacles[cf_trial_last(trial)->obstacle].needs_rest)
		prepare_repeat(trial);
	attempt_once(trial, is_alone, trail);
	look_past_unsteady(trial, is_alone, trail);
	while (cf_trial_decision(trial).action == CF_REPEAT && !*trial->runner->stop) {
		prepare_repeat(trial);
		attempt_once(trial, is_alone, trail);
	}
	drop_cut_off_repeat(trial);
}

bool cf_trials_are_alike(const struct cf_trial *a, const struct cf_trial *b)
{
	json_t *x = a->rows[a->count - 1], *y = b->rows[b->count - 1];

	/* A client seldom tells which request has stalled, so each witness has a symptom of its own. */
	if (a != b && (cf_row_client_report(x) || cf_row_client_report(y)))
		return false;
	return cf_trial_last(a)->obstacle == cf_trial_last(b)->obstacle &&
	       cf_trial_last(a)->kind == cf_trial_last(b)->kind &&
	       strcmp(cf_text(cf_row_decisive_step(x), "api"), cf_text(cf_row_decisive_step(y), "api")) == 0 &&
	       cf_integer(x, "errorCode", 0) == cf_integer(y, "errorCode", 0);
}

void cf_trial_confirm(struct cf_trial *trial)
{
	struct cf_attempt attempt = *cf_trial_last(trial);

	attempt.was_alone = true;
	add(trial, attempt, json_incref(trial->rows[trial->count - 1]));
}

static void list_attempt(json_t *row, const struct cf_attempt *attempt, json_t *reason)
{
	json_array_append_new(cf_array_member(row, "attempts"),
			      json_pack("{s:s, s:O, s:s, s:b}", "verdict", cf_verdict_word(attempt->verdict), "reason",
					reason, "obstacle", cf_obstacles[attempt->obstacle].code, "alone",
					attempt->was_alone));
}

void cf_row_add_repeat(json_t *row, json_t *repeat)
{
	carry_over(row, repeat);
	list_attempt(row, &(struct cf_attempt){.verdict = cf_row_verdict(repeat)}, json_object_get(repeat, "reason"));
}

/* Lists an attempt that did not decide, and names its reason in the member for its kind of repeat. */
static void describe_attempt(json_t *row, const struct cf_trial *trial, size_t i)
{
	const struct cf_attempt *attempt = &trial->attempts[i];
	const struct cf_obstacle_info *obstacle = &cf_obstacles[attempt->obstacle];
	json_t *reason = json_object_get(trial->rows[i], "reason");

	list_attempt(row, attempt, reason);
	if (attempt->obstacle == CF_OBSTACLE_FOREIGN_ID) {
		if (trial->stand_ins && !json_object_get(row, "idsReplaced"))
			json_object_set(row, "idsReplaced", reason);
	} else if (obstacle->repeats > 0) {
		json_object_set(row, "retriedAfter", reason);
	} else if (attempt->obstacle && attempt->verdict != cf_row_verdict(row)) {
		json_object_set(row, "unconfirmed", reason);
	}
}

json_t *cf_trial_row(const struct cf_trial *trial)
{
	struct cf_decision decision = cf_trial_decision(trial);
	json_t *decisive = trial->rows[decision.attempt], *row = json_copy(decisive);

	/* A crash adds a step. */
	json_object_set_new(row, "steps", json_copy(json_object_get(decisive, "steps")));
	bool has_obstacle = trial->attempts[decision.attempt].obstacle != CF_NO_OBSTACLE;

	/* Beside wrong data, an obstacle gets no repeat. */
	row = cf_row_confirm(row, has_obstacle ? !decision.doubt : !cf_kind_is_wrong_data(decision.kind));
	if (decision.doubt && !json_object_get(row, "differences")) {
		cf_row_leave_open(row);
		json_object_set_new(row, "reason", json_sprintf("%s: %s", decision.doubt, cf_text(decisive, "reason")));
	}
	for (size_t i = 0; i < trial->count; i++) {
		if (trial->rows[i] == decisive)
			continue;
		carry_over(row, trial->rows[i]);
		describe_attempt(row, trial, i);
	}
	cf_policy(row, trial->runner->target->profile, trial->runner->strict);
	return row;
}

void cf_trial_forget(struct cf_trial *trial)
{
	while (trial->count > 0)
		json_decref(trial->rows[--trial->count]);
	json_decref(trial->stand_ins);
	trial->stand_ins = NULL;
}
