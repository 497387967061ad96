/* The basics are the few requests that every client needs. A broken one would fail most of the suite, so it is reported
 * once, and the run takes another way if there is one, as some client would. Each try is a probe:
 *
 *	1. Older versions of the request, one at a time while that is quick, and otherwise the middle and the oldest.
 *	2. If one works, the newest again, because an older version also seems to help if the fault has passed.
 *	3. If none works and the request belongs to the set-up, a set-up without its API.
 *
 * The versions that do not work become breaks (target/broken.h), which block the cases that need them. A way around one
 * fault may lead to the next, which gets a row of its own and the same search. */
#include "conformance/run/runner/detour.h"

#include "conformance/run/runner/budget.h"
#include "conformance/run/runner/conclude.h"
#include "conformance/run/runner/sequel.h"

/* After a try that is this slow, not every older version is tried. */
enum { SLOW_TRY_MS = 1000 };
/* One basic can have several broken requests, each behind the one before. */
enum { MAX_FAULTS = 4 };

static const struct cf_ending *broken_ending(const struct cf_facts *facts)
{
	const struct cf_task *fault = &facts->tasks[facts->detour.fault];

	return fault->blame ? fault->crash : cf_conclude(facts, facts->detour.fault).evidence;
}

static bool is_slow(const struct cf_task *task)
{
	return task->blame || task->last->ms >= SLOW_TRY_MS;
}

static void probe(struct cf_facts *facts, struct cf_mode mode)
{
	facts->detour.probe = cf_probe_add(facts, facts->tasks[facts->detour.fault].item, mode);
}

static void release(struct cf_facts *facts, size_t task)
{
	if (facts->tasks[task].state == CF_IS_UNEXAMINED)
		cf_task_end(facts, task);
}

/* ---- after a fault's search ---- */

static void finish(struct cf_facts *facts, bool is_sound)
{
	facts->tasks[facts->tasks[facts->detour.fault].item].is_sound = is_sound;
	facts->detour = (struct cf_detour){0};
}

static void search(struct cf_facts *facts, size_t fault);

/* `way` is the probe that has got past the fault, or CF_NO_TASK. */
static void go_on(struct cf_facts *facts, size_t way)
{
	struct cf_detour *detour = &facts->detour;

	release(facts, detour->fault);
	if (way == CF_NO_TASK) {
		finish(facts, false);
		return;
	}
	const struct cf_task *next = &facts->tasks[way];
	struct cf_conclusion conclusion = cf_conclude(facts, way);

	if (!cf_is_broken(&conclusion)) {
		finish(facts, !next->last->is_blocked);
	} else if (++detour->faults == MAX_FAULTS || facts->tasks[detour->fault].role == CF_ROLE_HANG ||
		   cf_culprit(next->last).api < 0) {
		finish(facts, false);
	} else if (!next->blame && !next->mode.is_patient && cf_obstacles[next->last->attempt.obstacle].alone) {
		detour->faults--;
		detour->phase = CF_TRYING_PATIENCE;
		probe(facts, (struct cf_mode){.is_patient = true});
	} else {
		search(facts, cf_finding_add(facts, way, CF_ROLE_FURTHER_FAULT));
	}
}

static void arrive(struct cf_facts *facts, size_t way)
{
	if (way != CF_NO_TASK && cf_is_in_set_up(broken_ending(facts)))
		cf_errand_add(facts, (struct cf_order){.command = CF_DO_RECALIBRATE});
	go_on(facts, way);
}

/* A request that costs a crash or a timeout is withheld. Any other is still sent, because it may work with other
 * contents. */
static struct cf_break break_of(const struct cf_facts *facts, bool has_all_versions)
{
	const struct cf_task *fault = &facts->tasks[facts->detour.fault];
	const struct cf_ending *ending = broken_ending(facts);
	bool is_costly = fault->blame || ending->stuck.outcome == CF_GOT_SILENCE;

	return (struct cf_break){.request = ending->stuck,
				 .has_all_versions = has_all_versions,
				 .is_withheld = is_costly && (facts->health.hangs > 0 || !ending->was_version_served)};
}

/* Topics can be created automatically, and Metadata can tell that they are ready. A broker whose hang lasts gets no
 * more topics: they could not be deleted either. */
static bool may_try_without(const struct cf_facts *facts)
{
	return cf_is_in_set_up(broken_ending(facts)) && facts->health.lasting_hang != facts->detour.fault;
}

static void take_older_version(struct cf_facts *facts)
{
	struct cf_detour *detour = &facts->detour;
	struct cf_order order = {.command = CF_DO_SET_CEILING, .task = detour->fault};

	order.request.request = cf_culprit(broken_ending(facts));
	order.request.request.version = facts->tasks[detour->fault].works_up_to = detour->version;
	cf_errand_add(facts, order);
	if (!broken_ending(facts)->stuck.outcome) {
		go_on(facts, detour->way);
		return;
	}
	cf_break_order(facts, detour->fault, break_of(facts, false), detour->version + 1);
	arrive(facts, detour->way);
}

static void give_up_versions(struct cf_facts *facts)
{
	struct cf_break entry = break_of(facts, true);
	bool tries_without = may_try_without(facts);

	if (!entry.request.outcome) {
		go_on(facts, CF_NO_TASK);
		return;
	}
	entry.has_other_way = tries_without;
	entry.is_withheld |= tries_without;
	cf_break_order(facts, facts->detour.fault, entry, entry.request.version);
	if (!tries_without) {
		go_on(facts, CF_NO_TASK);
		return;
	}
	facts->detour.phase = CF_TRYING_WITHOUT;
	probe(facts, (struct cf_mode){0});
}

/* ---- the search ---- */

static void try_older_version(struct cf_facts *facts)
{
	struct cf_detour *detour = &facts->detour;
	const struct cf_ending *ending = broken_ending(facts);
	int oldest = ending->oldest_version;

	if (detour->version <= oldest) {
		give_up_versions(facts);
		return;
	}
	detour->slow_tries += detour->is_slow;
	if (detour->slow_tries == 0)
		detour->version--;
	else
		detour->version = detour->slow_tries == 1 ? (detour->version + oldest) / 2 : oldest;
	detour->phase = CF_TRYING_OLDER;
	probe(facts, (struct cf_mode){.has_ceiling = true, .api = cf_culprit(ending).api, .ceiling = detour->version});
}

/* Only a broker that the run has started is crashed again on purpose. One that hangs has served this version before. */
static void search(struct cf_facts *facts, size_t fault)
{
	struct cf_task *task = &facts->tasks[fault];
	struct cf_detour *detour = &facts->detour;

	detour->fault = fault;
	struct cf_failed_request request = cf_culprit(broken_ending(facts));

	if (request.api < 0 || request.api >= KC_API_KEYS) {
		go_on(facts, CF_NO_TASK);
		return;
	}
	if (task->state == CF_IS_UNEXAMINED)
		task->broken_api = request.api;
	facts->has_failure = true;
	detour->version = request.version;
	detour->slow_tries = 0;
	detour->is_slow = is_slow(task);
	if ((task->blame && !facts->terms.has_launcher) || fault == facts->health.lasting_hang)
		give_up_versions(facts);
	else
		try_older_version(facts);
}

void cf_detour_begin(struct cf_facts *facts, size_t fault)
{
	facts->detour = (struct cf_detour){0};
	search(facts, fault);
}

static bool gets_past(const struct cf_facts *facts, size_t probe)
{
	struct cf_conclusion conclusion = cf_conclude(facts, probe);
	const struct cf_ending *ending = facts->tasks[probe].last, *broken = broken_ending(facts);

	return cf_has_got_through(&conclusion) ||
	       (cf_is_broken(&conclusion) && cf_culprit(ending).api != cf_culprit(broken).api &&
		ending->attempt.step >= broken->attempt.step);
}

/* No other case may ever send a version that crashes the broker here. It stops no basic, as clients choose newer ones.
 */
static void judge_older_version(struct cf_facts *facts)
{
	struct cf_detour *detour = &facts->detour;
	const struct cf_task *tried = &facts->tasks[detour->probe];
	bool fault_is_crash = facts->tasks[detour->fault].blame;

	if (!gets_past(facts, detour->probe)) {
		detour->is_slow |= is_slow(tried);
		if (tried->blame && tried->last->stuck.outcome && !fault_is_crash)
			release(facts, cf_finding_add(facts, detour->probe, CF_ROLE_CRASHING_VERSION));
		try_older_version(facts);
		return;
	}
	detour->way = detour->probe;
	if (fault_is_crash) {
		take_older_version(facts);
		return;
	}
	detour->phase = CF_TRYING_NEWER;
	probe(facts, (struct cf_mode){0});
}

static void judge_newer_version(struct cf_facts *facts)
{
	if (!gets_past(facts, facts->detour.probe)) {
		take_older_version(facts);
		return;
	}
	facts->tasks[facts->detour.fault].broken_api = -1;
	go_on(facts, facts->detour.way);
}

static void judge_set_up_without(struct cf_facts *facts)
{
	size_t tried = facts->detour.probe;
	struct cf_break entry = break_of(facts, true);

	if (facts->tasks[tried].last->weighed <= CF_PASS_LENIENT || facts->tasks[tried].last->attempt.step > 0) {
		arrive(facts, tried);
		return;
	}
	cf_break_order(facts, facts->detour.fault, entry, entry.request.version);
	go_on(facts, CF_NO_TASK);
}

bool cf_detour_step(struct cf_facts *facts)
{
	if (facts->detour.phase == CF_NO_DETOUR)
		return false;
	if (facts->is_stopped)
		go_on(facts, CF_NO_TASK);
	else if (facts->detour.phase == CF_TRYING_OLDER)
		judge_older_version(facts);
	else if (facts->detour.phase == CF_TRYING_NEWER)
		judge_newer_version(facts);
	else if (facts->detour.phase == CF_TRYING_WITHOUT)
		judge_set_up_without(facts);
	else
		go_on(facts, facts->detour.probe);
	return true;
}

size_t cf_unexamined_basic(const struct cf_facts *facts)
{
	for (size_t i = facts->first_open; i < facts->items; i++)
		if (facts->tasks[i].state == CF_IS_UNEXAMINED)
			return i;
	return CF_NO_TASK;
}

bool cf_detour_examine(struct cf_facts *facts)
{
	size_t basic = cf_unexamined_basic(facts);

	if (basic == CF_NO_TASK)
		return false;
	struct cf_task *task = &facts->tasks[basic];
	struct cf_conclusion conclusion = cf_conclude(facts, basic);

	task->is_sound = cf_has_got_through(&conclusion);
	if (cf_is_broken(&conclusion)) {
		cf_detour_begin(facts, basic);
		return true;
	}
	cf_task_end(facts, basic);
	if (task->nature->is_opening && (conclusion.verdict == CF_INCONCLUSIVE ||
					 conclusion.kind == CF_KIND_MISSING_ACL || task->last->is_rule_rejection))
		cf_errand_add(facts, (struct cf_order){.command = CF_DO_GIVE_UP, .task = basic});
	return true;
}
