#include "conformance/run/runner/blocking.h"

#include <stdio.h>
#include <string.h>

#include "conformance/run/runner/baseline.h"
#include "conformance/run/verdict/decide.h"
#include "conformance/run/verdict/known.h"

/* One version of a case may crash a broker by itself. Two show that the version does not matter. */
enum { CRASHES_OF_A_CASE = 2 };

struct cf_break cf_break_for(const struct cf_runner *runner, json_t *row, struct cf_failed_request request)
{
	struct cf_break entry = {.request = request, .is_known = cf_baseline_excuses(runner->baseline, row)};

	entry.baseline_has_way = json_object_get(cf_baseline_case(runner->baseline, cf_text(row, "id")), CF_BROKEN_API);
	snprintf(entry.cause, sizeof entry.cause, "%s", cf_text(row, "id"));
	return entry;
}

/* A malformed frame says nothing about the API's valid requests. A first crash may be due to the request's contents, so
 * only a second one stands for a version that has never been served, or for all if none has. */
void cf_withhold_request(struct cf_work *work, size_t i)
{
	const struct cf_limits *limits = work->runner->target->limits;
	const struct cf_ending *ending = &work->tasks[i].ending;
	struct cf_failed_request request = ending->stuck;
	bool is_crash = cf_flag(ending->row, "crashed");

	if (request.outcome != CF_GOT_SILENCE || cf_row_verdict(ending->row) != CF_FAIL ||
	    cf_work_item(work, i)->staggered || cf_work_item(work, i)->stage == CF_BASICS ||
	    request.api == KW_API_ApiVersions || !kw_request(request.api))
		return;
	struct cf_break entry = cf_break_for(work->runner, ending->row, request);

	entry.is_withheld = true;
	entry.has_one_shape =
		cf_was_served(limits, request.api, request.version) || (is_crash && !cf_has_break(limits, request.api));
	if (entry.has_one_shape && (!is_crash || !request.shape || cf_has_survived(limits, request.shape)))
		return;
	entry.has_all_versions = !entry.has_one_shape && !cf_was_served(limits, request.api, -1);
	cf_break_add(limits, &entry);
}

static bool is_exempt(const struct cf_work *work, size_t i, json_t *cause)
{
	json_t *baseline = work->runner->baseline;

	return cf_baseline_has_passed(baseline, cf_work_item(work, i)->instance.id) &&
	       cf_baseline_excuses(baseline, cause);
}

/* Takes the reason. */
static json_t *blocked_row(const struct cf_item *item, json_t *cause, json_t *reason)
{
	json_t *row = json_pack("{s:s, s:s, s:o, s:s, s:i, s:[], s:s}", "id", item->instance.id, "verdict",
				cf_verdict_word(CF_INCONCLUSIVE), "reason", reason, "alternative", "", "ms", 0, "steps",
				CF_BLOCKED_BY, cf_text(cause, "id"));

	cf_row_set_kind(row, CF_KIND_NOT_REACHED);
	cf_row_describe(row, &item->instance);
	return row;
}

static json_t *row_if_case_crashes(const struct cf_work *work, size_t i)
{
	const struct cf_item *item = cf_work_item(work, i);
	json_t *cause = NULL;
	int crashes = 0;

	for (size_t k = 0; work->runner->crashes > 0 && item->instance.version >= 0 && k < work->next; k++) {
		json_t *row = work->tasks[k].ending.row;

		if (k == i || cf_work_item(work, k)->instance.cas != item->instance.cas || !cf_flag(row, "crashed") ||
		    cf_flag(row, "suspected") || cf_row_verdict(row) != CF_FAIL)
			continue;
		cause = row;
		crashes++;
	}
	if (crashes < CRASHES_OF_A_CASE || item->disabled || is_exempt(work, i, cause))
		return NULL;
	return blocked_row(item, cause,
			   json_sprintf("not run, because this case crashes the broker: see %s", cf_text(cause, "id")));
}

/* Returns the ending of durability.basic with this kind of restart, or NULL. It is the basic of all other cases with
 * restarts, and the only core case that restarts the broker alone. */
static const struct cf_ending *restart_basic(const struct cf_work *work, size_t i, enum cf_bounce bounce)
{
	for (size_t k = 0; k < work->next; k++) {
		const struct cf_instance *basic = &cf_work_item(work, k)->instance;

		if (basic->cas != cf_work_item(work, i)->instance.cas && basic->cas->core && basic->cas->quiet &&
		    cf_instance_bounce(basic) == bounce && work->tasks[k].ending.row)
			return &work->tasks[k].ending;
	}
	return NULL;
}

/* The restarting step compares the log before and after. What another step misses may never have been stored. */
static bool is_lost_in_restart(json_t *row)
{
	return cf_row_verdict(row) == CF_FAIL && cf_row_kind(row) == CF_KIND_LOST &&
	       strcmp(cf_text(cf_row_decisive_step(row), "verb"), "bounce") == 0;
}

/* Once the basic has lost its records, a case that writes would wait in vain for its own, and hold up each restart.
 * What else it checks stays untested. */
static json_t *row_if_restart_loses(const struct cf_work *work, size_t i, enum cf_bounce bounce)
{
	const struct cf_item *item = cf_work_item(work, i);
	const struct cf_ending *basic = restart_basic(work, i, bounce);

	if (!basic || !is_lost_in_restart(basic->row) || !cf_steps_have_verb(&item->instance.cas->steps, "write") ||
	    is_exempt(work, i, basic->row))
		return NULL;
	return blocked_row(item, basic->row,
			   json_sprintf("not run, because a restart loses records: see %s", cf_text(basic->row, "id")));
}

/* Each further stop would take as long, and leave its cases inconclusive too. That is no failure, and so no cause. A
 * broker without failures still gets every case, and a case that has begun gets its repeats. */
static json_t *row_if_stop_is_slow(const struct cf_work *work, size_t i)
{
	const struct cf_ending *basic = restart_basic(work, i, CF_BOUNCE_STOP);

	if (!basic || cf_row_verdict(basic->row) != CF_INCONCLUSIVE || basic->last.obstacle != CF_OBSTACLE_SLOW_STOP ||
	    !work->runner->target->limits->has_failure || work->tasks[i].trial.count > 0 ||
	    is_exempt(work, i, basic->row))
		return NULL;
	json_t *row = blocked_row(
		cf_work_item(work, i), basic->row,
		json_sprintf("not run, because the broker does not stop in time: see %s", cf_text(basic->row, "id")));

	json_object_del(row, CF_BLOCKED_BY);
	return row;
}

/* A crash keeps no more than a clean stop. */
static json_t *row_if_restart_fails(const struct cf_work *work, size_t i)
{
	const struct cf_item *item = cf_work_item(work, i);
	enum cf_bounce bounce = cf_instance_bounce(&item->instance);

	if (!bounce || !work->runner->supervised || item->disabled ||
	    !cf_instance_can_run(&item->instance, work->runner->target, &(struct cf_judgement){0}))
		return NULL;
	json_t *row = row_if_restart_loses(work, i, CF_BOUNCE_STOP);

	if (row)
		return row;
	return bounce == CF_BOUNCE_STOP ? row_if_stop_is_slow(work, i) : row_if_restart_loses(work, i, bounce);
}

json_t *cf_row_if_blocked(const struct cf_work *work, size_t i)
{
	json_t *row = row_if_case_crashes(work, i);

	return row ? row : row_if_restart_fails(work, i);
}

static bool has_only_symptoms_of(json_t *row, json_t *basic)
{
	json_t *own = cf_row_identities(row), *known = cf_row_identities(basic), *difference;
	bool has_other = false;
	size_t i;

	json_array_foreach (own, i, difference)
		has_other |= !cf_is_known(difference, known, CF_FROM_OTHER_CASES);
	json_decref(own);
	json_decref(known);
	return !has_other;
}

static bool was_stopped(json_t *row)
{
	return cf_row_verdict(row) == CF_FAIL && !cf_flag(row, "completed") && !cf_flag(row, "crashed");
}

/* The row keeps its steps, which show how far the case got. The plain core cases keep their failures: a lost record
 * does not tell whether writing or reading is broken, and they decide the grades. */
void cf_block_if_same_as_basic(struct cf_work *work, size_t i)
{
	const struct cf_item *item = cf_work_item(work, i);
	json_t *row = work->tasks[i].ending.row;

	if (item->stage == CF_BASICS || cf_case_tests_hook(item->instance.cas) ||
	    (item->instance.cas->core && item->instance.version < 0) || !was_stopped(row))
		return;
	for (size_t k = 0; k < work->next && cf_work_item(work, k)->stage == CF_BASICS; k++) {
		json_t *basic = work->tasks[k].ending.row;

		if (!json_object_get(basic, CF_BROKEN_API) || work->tasks[k].is_sound || is_exempt(work, i, basic) ||
		    !has_only_symptoms_of(row, basic))
			continue;
		cf_row_leave_open(row);
		json_object_del(row, "differences");
		json_object_set_new(row, CF_BLOCKED_BY, json_string(cf_text(basic, "id")));
		json_object_set_new(row, "reason",
				    json_sprintf("stopped by the fault that %s shows: %s", cf_text(basic, "id"),
						 cf_text(row, "reason")));
		return;
	}
}
