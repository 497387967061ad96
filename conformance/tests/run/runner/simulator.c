#include "conformance/tests/run/runner/simulator.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "conformance/run/runner/scheduler.h"
#include "lib/text/random.h"

enum { TIMEOUT_MS = 5000, PATIENCE_MS = 30000, AGED_MS = 3000, NEWEST = 3 };
enum { MAX_BREAKS = 256, ORDERS_PER_CASE = 400, SLOW_ONE_IN = 8, SHAPES = 2 * KC_API_KEYS * (NEWEST + 1) + 1 };

struct attempt {
	size_t unit, item;
	struct cf_mode mode;
	int position;	   /* of the request: 0 creates the topic, and the one after the steps deletes it */
	bool is_in_flight; /* and result.stuck describes it */
	bool is_at_gate, is_over;
	int64_t began_at, due_at;
	struct cf_attempt_result result;
	struct attempt *next;
};

struct simulator {
	const struct sim_script *script;
	struct sim_result result;
	struct cf_scheduler sched;
	struct attempt *live, *ended;
	int64_t now;
	uint64_t random;

	bool is_down;
	int64_t hangs_at;
	int requests; /* since the start */

	struct cf_break breaks[MAX_BREAKS];
	int nbreaks;
	int lowered[KC_API_KEYS]; /* by how many versions */
	unsigned served[KC_API_KEYS];
	bool survived[SHAPES];
};

/* ---- the broker ---- */

static bool matches(const struct sim_fault *fault, int api, int version, bool is_unusual, int trigger)
{
	return fault->kind <= SIM_POISON && fault->api == api && version >= fault->from_version &&
	       (is_unusual || !fault->needs_unusual) && (!fault->trigger || fault->trigger == trigger);
}

bool sim_triggers(const struct sim_fault *fault, const struct sim_case *cas)
{
	for (int step = 0; step < cas->steps; step++)
		if (matches(fault, cas->apis[step], NEWEST, cas->is_unusual, cas->trigger) ||
		    (fault->kind == SIM_HANG_AFTER_DELETION && cas->apis[step] == KW_API_DeleteTopics))
			return true;
	return false;
}

static void crash(struct simulator *sim)
{
	sim->is_down = sim->result.has_met_fault = true;
	for (struct attempt *other = sim->live; other; other = other->next)
		if (other->is_in_flight)
			other->due_at = sim->now + 1;
}

/* Returns after how many milliseconds the response comes. *error gets its code. */
static int64_t serve(struct simulator *sim, struct cf_failed_request request, const struct sim_case *cas,
		     bool is_unusual, int *error)
{
	int64_t ms = cas->request_ms;

	sim->requests++;
	for (int i = 0; i < sim->script->nfaults && !sim->is_down && sim->now < sim->hangs_at; i++) {
		const struct sim_fault *fault = &sim->script->faults[i];
		bool is_hit = matches(fault, request.api, request.version, is_unusual, cas->trigger);
		bool is_due = sim->requests == fault->number;

		sim->result.has_met_fault |= is_hit;
		if ((is_hit && fault->kind == SIM_CRASH) || (is_due && fault->kind == SIM_CRASH_AFTER_REQUESTS))
			crash(sim);
		else if ((is_hit && fault->kind == SIM_POISON) || (is_due && fault->kind == SIM_HANG_AFTER_REQUESTS))
			sim->hangs_at = sim->now;
		else if (fault->kind == SIM_HANG_AFTER_DELETION && request.api == KW_API_DeleteTopics)
			sim->hangs_at = MIN(sim->hangs_at, sim->now + fault->number);
		else if (is_hit && fault->kind == SIM_SILENCE)
			ms = INT32_MAX;
		else if (is_hit)
			*error = KW_ERR_NOT_LEADER_OR_FOLLOWER;
		else if (fault->kind == SIM_SLOWNESS && kt_random(&sim->random) % SLOW_ONE_IN == 0)
			ms = MAX(ms, fault->number);
	}
	if (sim->is_down)
		return 1;
	return sim->now < sim->hangs_at ? ms : INT32_MAX;
}

static bool start_broker(struct simulator *sim)
{
	sim->now += sim->script->start_ms;
	for (int i = 0; i < sim->script->nfaults; i++)
		if (sim->script->faults[i].kind == SIM_SLOW_START)
			sim->now += sim->script->faults[i].number;
	if (sim->script->stays_down)
		return false;
	sim->is_down = false;
	sim->hangs_at = INT64_MAX;
	sim->requests = 0;
	return true;
}

/* ---- attempts ---- */

static const struct cf_break *find_break(const struct simulator *sim, struct cf_failed_request request)
{
	for (int i = sim->nbreaks - 1; i >= 0; i--) {
		const struct cf_break *entry = &sim->breaks[i];

		if (entry->request.api == request.api &&
		    (entry->has_one_shape ? entry->request.shape == request.shape
					  : entry->has_all_versions || entry->request.version == request.version))
			return entry;
	}
	return NULL;
}

static void end_with(struct attempt *attempt, enum cf_verdict verdict, enum cf_kind kind, enum cf_obstacle obstacle)
{
	bool is_set_up = attempt->position == 0;

	attempt->is_over = true;
	attempt->is_in_flight = false;
	attempt->result.is_blocked = obstacle == CF_OBSTACLE_BLOCKED;
	attempt->result.attempt = (struct cf_attempt){.verdict = is_set_up ? CF_INCONCLUSIVE : verdict,
						      .kind = is_set_up ? CF_KIND_NOT_REACHED : kind,
						      .obstacle = obstacle,
						      .step = (size_t)attempt->position};
}

static int api_at(const struct sim_case *cas, int position)
{
	if (position == 0)
		return KW_API_CreateTopics;
	return position > cas->steps ? KW_API_DeleteTopics : cas->apis[position - 1];
}

static void send_request(struct simulator *sim, struct attempt *attempt)
{
	const struct sim_case *cas = &sim->script->cases[attempt->item];
	bool is_own = attempt->position > 0 && attempt->position <= cas->steps, is_unusual = is_own && cas->is_unusual;
	struct cf_failed_request request = {.api = api_at(cas, attempt->position), .outcome = CF_GOT_SILENCE};
	const struct cf_mode *mode = &attempt->mode;

	request.version =
		mode->has_ceiling && mode->api == request.api ? mode->ceiling : NEWEST - sim->lowered[request.api];
	request.shape = (uint32_t)(2 * (request.api * (NEWEST + 1) + request.version) + is_unusual + 1);
	const struct cf_break *broken = is_own && cas->is_witness ? NULL : find_break(sim, request);

	attempt->due_at = sim->now;
	if (broken && broken->has_other_way && attempt->position == 0) {
		request.api = KW_API_Metadata;
	} else if (broken && broken->is_withheld && attempt->position <= cas->steps) {
		end_with(attempt, CF_INCONCLUSIVE, CF_KIND_NOT_REACHED, CF_OBSTACLE_BLOCKED);
		return;
	}
	attempt->is_in_flight = true;
	attempt->result.error = 0;
	int64_t ms = serve(sim, request, cas, is_unusual, &attempt->result.error);
	int64_t timeout_ms = mode->is_patient || (is_own && cas->is_witness) ? PATIENCE_MS : TIMEOUT_MS;

	attempt->result.stuck = request;
	attempt->result.sent_at = sim->now;
	attempt->result.has_request = true;
	attempt->result.has_waited = ms > timeout_ms;
	attempt->result.was_slow |= ms > TIMEOUT_MS && ms <= timeout_ms;
	attempt->due_at = sim->now + MIN(ms, timeout_ms);
}

/* A clean-up that fails changes no verdict. */
static void receive_response(struct simulator *sim, struct attempt *attempt)
{
	const struct sim_case *cas = &sim->script->cases[attempt->item];
	struct cf_attempt_result *result = &attempt->result;
	const struct cf_break *broken = find_break(sim, result->stuck);
	bool is_clean_up = attempt->position > cas->steps;

	attempt->is_in_flight = false;
	result->is_lost = result->is_down = result->is_refused = result->has_lost_connection = sim->is_down;
	result->unlikelihood = 4U * is_clean_up + 2U * sim->survived[result->stuck.shape];
	if (is_clean_up) {
		attempt->is_over = true;
	} else if (sim->is_down) {
		end_with(attempt, CF_FAIL, CF_KIND_NO_RESPONSE, CF_OBSTACLE_CLOSE);
	} else if (result->has_waited || result->error) {
		sim->result.has_met_fault |= sim->now >= sim->hangs_at;
		result->stuck.outcome = result->has_waited ? CF_GOT_SILENCE : result->error;
		if (broken && broken->request.outcome == result->stuck.outcome && !cas->is_witness)
			end_with(attempt, CF_INCONCLUSIVE, CF_KIND_NOT_REACHED, CF_OBSTACLE_BLOCKED);
		else if (result->has_waited)
			end_with(attempt, CF_FAIL, CF_KIND_NO_RESPONSE, CF_OBSTACLE_TIMEOUT);
		else
			end_with(attempt, CF_FAIL, CF_KIND_REJECTED, CF_OBSTACLE_RETRIABLE);
	} else {
		sim->served[result->stuck.api] |= 1U << result->stuck.version;
		sim->survived[result->stuck.shape] = true;
		attempt->position++;
	}
}

static void finish_steps(struct simulator *sim, struct attempt *attempt)
{
	struct sim_row *row = &sim->result.rows[attempt->item];

	if (attempt->unit == attempt->item && row->attempts <= sim->script->cases[attempt->item].wrong_data_until) {
		attempt->result.attempt = (struct cf_attempt){.verdict = CF_FAIL, .kind = CF_KIND_LOST, .step = 1};
		row->has_shown_wrong_data = true;
	}
	attempt->is_over = attempt->mode.keeps_topics || sim->sched.postpones_deletions;
}

static void complete_ending(const struct simulator *sim, struct attempt *attempt)
{
	struct cf_attempt_result *result = &attempt->result;
	const struct sim_case *cas = &sim->script->cases[attempt->item];
	bool is_basic = sim->script->infos[attempt->item].stage == CF_BASICS;

	result->attempt.was_alone = attempt->mode.purpose == CF_PURPOSE_CONFIRM;
	result->weighed = result->attempt.verdict;
	result->ms = sim->now - attempt->began_at;
	result->api = result->attempt.step > 0 ? result->stuck.api : -1;
	result->version = result->stuck.version;
	result->was_api_served = sim->served[result->stuck.api] != 0;
	result->was_version_served = sim->served[result->stuck.api] >> result->stuck.version & 1;
	result->was_shape_survived = sim->survived[result->stuck.shape];
	result->has_own_symptom = cas->is_witness && result->attempt.step > 0;
	result->has_client_failed = result->has_own_symptom && result->weighed == CF_FAIL;
	if (result->has_own_symptom || (!result->is_lost && (!result->attempt.obstacle || result->is_blocked)))
		result->stuck = (struct cf_failed_request){0};
	if (result->has_own_symptom)
		result->api = -1;
	result->like_basic = CF_NO_UNIT;
	result->stops_clients = is_basic && result->weighed == CF_FAIL;
	result->has_broken_set_up = is_basic && cf_is_in_set_up(result) && result->stuck.outcome;
}

static void note(struct simulator *sim, struct cf_sched_event event)
{
	event.at = sim->now;
	if (sim->script->is_traced && event.result)
		printf("%7lld ms: unit %zu ends: %s %s\n", (long long)event.at, event.action.unit,
		       cf_verdict_word(event.result->weighed), cf_obstacles[event.result->attempt.obstacle].code);
	else if (sim->script->is_traced)
		printf("%7lld ms: unit %zu: event %d, command %d, aim %d\n", (long long)event.at, event.action.unit,
		       event.type, event.action.command, event.action.mode.purpose);
	cf_scheduler_handle(&sim->sched, &event);
}

/* Takes the attempt's next event. Returns whether that has given the scheduler an event. */
static bool advance(struct simulator *sim, struct attempt **link)
{
	struct attempt *attempt = *link;
	const struct sim_case *cas = &sim->script->cases[attempt->item];

	if (attempt->is_in_flight) {
		receive_response(sim, attempt);
		if (!attempt->is_over && attempt->position == 1 && attempt->mode.is_ahead) {
			attempt->is_at_gate = true;
			attempt->due_at = INT64_MAX;
			note(sim, (struct cf_sched_event){.type = CF_GATE_REACHED, .action.unit = attempt->unit});
			return true;
		}
		if (!attempt->is_over && attempt->position > cas->steps)
			finish_steps(sim, attempt);
	}
	if (!attempt->is_over)
		send_request(sim, attempt);
	if (!attempt->is_over)
		return false;
	complete_ending(sim, attempt);
	*link = attempt->next;
	attempt->next = sim->ended;
	sim->ended = attempt;
	note(sim, (struct cf_sched_event){
			  .type = CF_ATTEMPT_ENDED, .action.unit = attempt->unit, .result = &attempt->result});
	return true;
}

static void await_fact(struct simulator *sim, int64_t until)
{
	for (;;) {
		struct attempt **first = NULL;

		for (struct attempt **link = &sim->live; *link; link = &(*link)->next)
			if (!first || (*link)->due_at <= (*first)->due_at)
				first = link;
		int64_t due_at = first ? (*first)->due_at : INT64_MAX;

		if (due_at == INT64_MAX && until == INT64_MAX) {
			sim->result.violation = "the scheduler waits for nothing";
			return;
		}
		sim->now = MAX(sim->now, MIN(due_at, until));
		if (due_at > until || advance(sim, first))
			return;
	}
}

/* ---- actions ---- */

static bool is_alone(const struct simulator *sim, const struct attempt *attempt)
{
	return attempt->unit == attempt->item && sim->script->infos[attempt->item].is_alone;
}

static bool may_overlap(const struct simulator *sim, const struct attempt *a, const struct attempt *b)
{
	const struct cf_case_info *infos = sim->script->infos;

	return !is_alone(sim, a) && !is_alone(sim, b) &&
	       !(infos[a->item].uses_settings && infos[b->item].uses_settings) &&
	       (a->mode.purpose == CF_PURPOSE_CONFIRM) == (b->mode.purpose == CF_PURPOSE_CONFIRM);
}

static void start_attempt(struct simulator *sim, const struct cf_sched_action *action)
{
	struct attempt *attempt = calloc(1, sizeof *attempt);

	if (!attempt)
		abort();
	*attempt = (struct attempt){.unit = action->unit,
				    .item = sim->sched.units[action->unit].item,
				    .mode = action->mode,
				    .began_at = sim->now,
				    .due_at = sim->now + action->pause_ms,
				    .next = sim->live};
	for (const struct attempt *other = sim->live; other; other = other->next)
		if (!other->is_at_gate && !may_overlap(sim, attempt, other))
			sim->result.violation = "an attempt that must run alone does not";
	sim->result.rows[attempt->item].attempts += attempt->unit == attempt->item;
	sim->live = attempt;
}

static void leave_gate(struct simulator *sim, const struct cf_sched_action *action)
{
	struct attempt *attempt = sim->live;

	while (attempt && (attempt->unit != action->unit || !attempt->is_at_gate))
		attempt = attempt->next;
	if (!attempt) {
		sim->result.violation = "no attempt is at that gate";
		return;
	}
	attempt->is_at_gate = false;
	attempt->is_over = action->command == CF_DO_ABANDON;
	attempt->due_at = attempt->is_over ? sim->now : MAX(sim->now, attempt->began_at + AGED_MS);
	attempt->mode.purpose = CF_PURPOSE_RESULT;
}

static void add_breaks(struct simulator *sim, const struct cf_sched_action *action)
{
	struct cf_break entry = action->request;

	if (sim->sched.nrunning > 0)
		sim->result.violation = "a break is added while attempts run";
	for (; entry.request.version >= action->lowest_version && sim->nbreaks < MAX_BREAKS; entry.request.version--) {
		sim->breaks[sim->nbreaks++] = entry;
		if (!entry.has_one_shape)
			sim->served[entry.request.api] &= entry.has_all_versions ? 0 : ~(1U << entry.request.version);
	}
}

static void report(struct simulator *sim, size_t unit)
{
	struct cf_conclusion conclusion = cf_conclude(&sim->sched, unit);

	sim->result.failures += conclusion.verdict == CF_FAIL;
	if (unit >= sim->script->ncases)
		return;
	sim->result.rows[unit].times_reported++;
	sim->result.rows[unit].reported_at = sim->now;
	sim->result.rows[unit].conclusion = conclusion;
}

static bool carry_out(struct simulator *sim, const struct cf_sched_action *action)
{
	switch (action->command) {
	case CF_DO_RUN:
		start_attempt(sim, action);
		return true;
	case CF_DO_OPEN_GATE:
	case CF_DO_ABANDON:
		leave_gate(sim, action);
		return true;
	case CF_DO_REPORT:
		report(sim, action->unit);
		return true;
	case CF_DO_PING:
		return !sim->is_down;
	case CF_DO_REVIVE:
	case CF_DO_RESTART:
		if (sim->sched.nrunning > 0 || (action->command == CF_DO_RESTART && !sim->script->has_launcher))
			sim->result.violation = "the broker must not be restarted now";
		return start_broker(sim);
	case CF_DO_ADD_BREAK:
		add_breaks(sim, action);
		return true;
	case CF_DO_SET_CEILING:
		sim->lowered[action->request.request.api] = NEWEST - action->request.request.version;
		return true;
	default:
		return true;
	}
}

static void loop(struct simulator *sim)
{
	int64_t interrupt_at = sim->script->interrupt_at ? sim->script->interrupt_at : INT64_MAX;

	for (size_t left = ORDERS_PER_CASE * sim->script->ncases; left > 0 && !sim->result.violation; left--) {
		if (sim->now >= interrupt_at && sim->sched.nqueued == 0) {
			interrupt_at = INT64_MAX;
			note(sim, (struct cf_sched_event){.type = CF_RUN_INTERRUPTED});
		}
		struct cf_sched_action action = cf_scheduler_next(&sim->sched, sim->now, false);

		if (action.command == CF_DO_END) {
			sim->result.violation = sim->live ? "an attempt is left" : NULL;
			return;
		}
		if (action.command == CF_DO_WAIT)
			await_fact(sim, action.until);
		else
			note(sim, (struct cf_sched_event){.type = carry_out(sim, &action) ? CF_ACTION_DONE
											  : CF_ACTION_FAILED,
							  .action = action});
	}
	if (!sim->result.violation)
		sim->result.violation = "the run does not end";
}

static void free_attempts(struct attempt *list)
{
	for (struct attempt *attempt; (attempt = list); free(attempt))
		list = attempt->next;
}

struct sim_result sim_run(const struct sim_script *script)
{
	const struct cf_sched_config config = {.jobs = script->jobs ? script->jobs : CF_NEAR_JOBS,
					       .is_paced = !script->jobs,
					       .is_supervised = true,
					       .has_launcher = script->has_launcher,
					       .can_restart = script->has_launcher};
	struct simulator sim = {.script = script, .random = script->seed, .hangs_at = INT64_MAX};

	sim.result.rows = calloc(script->ncases, sizeof *sim.result.rows);
	if (!sim.result.rows || !cf_scheduler_init(&sim.sched, &config, script->infos, script->ncases))
		abort();
	loop(&sim);
	for (size_t i = 0; i < script->ncases; i++)
		if (sim.result.rows[i].times_reported &&
		    cf_conclude(&sim.sched, i).verdict != sim.result.rows[i].conclusion.verdict)
			sim.result.violation = "a verdict has changed since it was reported";
	sim.result.ms = sim.now;
	sim.result.is_stopped = sim.sched.is_stopped;
	free_attempts(sim.live);
	free_attempts(sim.ended);
	cf_scheduler_fini(&sim.sched);
	return sim.result;
}
