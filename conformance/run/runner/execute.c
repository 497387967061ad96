/* The executor owns the threads, the clock and the broker, and decides neither the order of the cases nor a verdict.
 * The calling thread asks the scheduler for an action, carries it out, and hands the result back as an event. Each
 * attempt is a job with a thread of its own, which never touches the scheduler: it fills its log, and then sets a
 * flag under the lock.
 *
 * Events from the jobs are handled before a new attempt begins, so that no new case is sent to a lost broker.
 * Reviving the broker and writing reports block the loop, while the jobs go on. */
#include "conformance/run/runner/execute.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#include "conformance/base/notice.h"
#include "conformance/run/actors/age.h"
#include "conformance/run/result/workflows.h"
#include "conformance/run/runner/attempt.h"
#include "conformance/run/runner/crash.h"
#include "conformance/run/runner/actions.h"
#include "conformance/run/runner/case_info.h"
#include "conformance/run/runner/priority.h"
#include "conformance/run/runner/pace.h"
#include "conformance/run/runner/scheduler.h"
#include "conformance/run/result/entry.h"

/* A signal handler cannot wake the loop. */
enum { SIGNAL_POLL_MS = 100 };

struct job {
	struct execution *execution;
	size_t unit;
	struct cf_attempt_spec spec;
	struct cf_attempt_log log;
	struct cf_gate gate;
	pthread_t thread;
	bool has_reached_gate, has_ended; /* events; guarded by the lock */
	struct job *next;
};

struct progress {
	size_t attempts; /* including those of its rechecks */
	json_t *row;	 /* once it is reported */
};

struct execution {
	struct cf_runner *runner;
	struct cf_scheduler sched;
	struct progress *items;
	json_t *findings;	 /* their rows */
	enum cf_run_stage stage; /* the first that has not ended */
	bool has_told_of_rules;
	struct job *live, *ended;
	pthread_mutex_t lock;
	pthread_cond_t has_event;
};

/* ---- jobs ---- */

static void post(struct job *job, bool *flag)
{
	pthread_mutex_lock(&job->execution->lock);
	*flag = true;
	pthread_cond_signal(&job->execution->has_event);
	pthread_mutex_unlock(&job->execution->lock);
}

static void post_arrival(void *arg)
{
	struct job *job = arg;

	post(job, &job->has_reached_gate);
}

static void *work(void *arg)
{
	struct job *job = arg;

	cf_age_at_gate(&job->gate);
	cf_attempt_make(&job->spec, &job->log);
	post(job, &job->has_ended);
	return NULL;
}

static bool start_job(struct execution *execution, const struct cf_sched_action *action)
{
	const struct cf_unit *unit = &execution->sched.units[action->unit];
	struct cf_runner *runner = execution->runner;
	struct job *job = calloc(1, sizeof *job);

	/* The opening case runs alone, so no other thread reads this while it changes. */
	if (!unit->info->is_opening && runner->supervised && runner->target->limits->learns_versions)
		runner->target->limits->learns_versions = false;
	if (job) {
		*job = (struct job){.execution = execution, .unit = action->unit, .next = execution->live};
		job->spec = (struct cf_attempt_spec){.runner = runner,
						     .item = unit->item,
						     .number = execution->items[unit->item].attempts++,
						     .mode = action->mode,
						     .pause_ms = action->pause_ms,
						     .is_repeat = unit->count > 0};
		job->log.earlier = cf_log_of(unit->last);
		job->gate.is_open = !action->mode.is_ahead;
		job->gate.skips_aging = action->mode.skips_aging;
		job->gate.on_arrival = post_arrival;
		job->gate.arg = job;
	}
	if (job && pthread_create(&job->thread, NULL, work, job) == 0) {
		execution->live = job;
		return true;
	}
	free(job);
	runner->is_exhausted = true;
	snprintf(runner->stopped, sizeof runner->stopped,
		 "The run stopped, because it is out of memory or threads for a case. Run it with fewer --jobs.");
	return false;
}

static struct cf_gate *gate_of(const struct execution *execution, size_t unit)
{
	struct job *job = execution->live;

	while (job->unit != unit)
		job = job->next;
	return &job->gate;
}

/* Returns the link to a job that has an event, or NULL if none has by `until`. */
static struct job **await_job_event(struct execution *execution, int64_t until, bool *is_arrival)
{
	int64_t wait_ms = MIN(until - kc_now_ms(), SIGNAL_POLL_MS);
	struct job **link = NULL;
	struct timespec deadline;

	clock_gettime(CLOCK_MONOTONIC, &deadline);
	deadline.tv_nsec += MAX(wait_ms, 0) * 1000000;
	deadline.tv_sec += deadline.tv_nsec / 1000000000;
	deadline.tv_nsec %= 1000000000;
	pthread_mutex_lock(&execution->lock);
	do {
		for (struct job **at = &execution->live; *at; at = &(*at)->next)
			if ((*at)->has_reached_gate || (*at)->has_ended)
				link = at;
	} while (!link && wait_ms > 0 &&
		 pthread_cond_timedwait(&execution->has_event, &execution->lock, &deadline) == 0);
	if (link) {
		*is_arrival = (*link)->has_reached_gate;
		(*link)->has_reached_gate = false;
	}
	pthread_mutex_unlock(&execution->lock);
	return link;
}

/* ---- events ---- */

/* Attempts read these while they run, and so do the clean-up and the controls afterwards. */
static void publish_findings(struct execution *execution, int former_jobs, int former_mitigations)
{
	const struct cf_scheduler *sched = &execution->sched;
	struct cf_limits *limits = execution->runner->target->limits;

	if (sched->is_slow)
		limits->is_slow = true;
	if (sched->has_failure)
		limits->has_failure = true;
	if (sched->postpones_deletions && !atomic_exchange(&limits->postpones_deletions, true))
		fprintf(cf_notice(),
			"conformance run: deleting topics may be the cause, so up to %d are kept until the end\n",
			CF_MAX_KEPT_TOPICS);
	if (sched->mitigations > former_mitigations && sched->jobs < former_jobs)
		fprintf(cf_notice(), "conformance run: load may be the cause, so the run goes on with --jobs %d\n",
			sched->jobs);
}

static void note(struct execution *execution, struct cf_sched_event event)
{
	int jobs = execution->sched.jobs, mitigations = execution->sched.mitigations;

	event.at = kc_now_ms();
	cf_scheduler_handle(&execution->sched, &event);
	publish_findings(execution, jobs, mitigations);
}

static bool has_only_symptoms_of(json_t *row, json_t *basic)
{
	json_t *own = cf_row_identities(row), *known = cf_row_identities(basic), *difference;
	bool has_other = false;
	size_t i;

	json_array_foreach (own, i, difference)
		has_other |= !cf_is_known(difference, known, CF_SAME_SYMPTOM);
	json_decref(own);
	json_decref(known);
	return !has_other;
}

static size_t find_like_basic(const struct execution *execution, json_t *row)
{
	const struct cf_scheduler *sched = &execution->sched;

	for (size_t i = 0; i < sched->items && sched->units[i].info->stage == CF_BASICS; i++)
		if (json_object_get(execution->items[i].row, CF_BROKEN_API) && !sched->units[i].works &&
		    has_only_symptoms_of(row, execution->items[i].row))
			return i;
	return CF_NO_UNIT;
}

static bool take_job_event(struct execution *execution, int64_t until)
{
	bool is_arrival = false;
	struct job **link = await_job_event(execution, until, &is_arrival), *job = link ? *link : NULL;

	if (!job)
		return false;
	if (is_arrival) {
		note(execution, (struct cf_sched_event){.type = CF_GATE_REACHED, .action.unit = job->unit});
		return true;
	}
	pthread_join(job->thread, NULL);
	*link = job->next;
	job->next = execution->ended;
	execution->ended = job;
	if (job->log.result.weighed == CF_FAIL)
		job->log.result.like_basic = find_like_basic(execution, job->log.row);
	note(execution,
	     (struct cf_sched_event){.type = CF_ATTEMPT_ENDED, .action.unit = job->unit, .result = &job->log.result});
	if (job->unit < execution->sched.items && execution->sched.units[job->unit].state >= CF_UNIT_ENDED)
		execution->runner->items.v[job->unit].has_ended = true;
	return true;
}

/* ---- rows ---- */

static bool is_shown(const struct cf_item *item, json_t *row)
{
	return !item->is_implied || cf_has_failed(row) || json_object_get(row, "violations");
}

static json_t *reported_rows(const struct execution *execution)
{
	const struct cf_items *items = &execution->runner->items;
	json_t *rows = json_array();

	for (size_t i = 0; i < items->n; i++)
		if (execution->items[i].row && is_shown(&items->v[i], execution->items[i].row))
			json_array_append(rows, execution->items[i].row);
	json_array_extend(rows, execution->findings);
	return rows;
}

static void report_stage(struct execution *execution)
{
	const struct cf_runner *runner = execution->runner;
	const struct cf_scheduler *sched = &execution->sched;
	enum cf_run_stage open =
		sched->first_open < sched->items ? sched->units[sched->first_open].info->stage : CF_STAGES;

	if (open > execution->stage && open < CF_STAGES && runner->on_stage && !sched->is_stopped) {
		json_t *rows = reported_rows(execution);

		runner->on_stage(runner->arg, open - 1, rows);
		json_decref(rows);
	}
	execution->stage = open;
}

static void report_rules(struct execution *execution)
{
	const struct cf_runner *runner = execution->runner;

	if (execution->has_told_of_rules || !runner->on_rules || execution->sched.is_stopped ||
	    !cf_priority_cases_are_done(&execution->sched))
		return;
	json_t *rows = reported_rows(execution);

	execution->has_told_of_rules = true;
	runner->on_rules(runner->arg, rows);
	json_decref(rows);
}

static void report(struct execution *execution, size_t unit)
{
	struct cf_runner *runner = execution->runner;
	struct cf_item *item = unit < runner->items.n ? &runner->items.v[unit] : NULL;
	json_t *row = cf_rows_conclude(runner, &execution->sched, unit);

	if (*runner->stop && cf_row_verdict(row) == CF_INCONCLUSIVE)
		json_object_set_new(row, CF_CUT_OFF_FLAG, json_true());
	if (item) {
		execution->items[unit].row = row;
		item->has_ended = item->is_reported = true;
	} else {
		json_array_append_new(execution->findings, row);
	}
	/* Cases that a profile expects to fail for a fault with unusual records must go on failing. */
	if (item && runner->supervised && cf_is_records_basic(item->instance.cas->id) && !item->may_fail &&
	    cf_row_breaks_workflow(row))
		runner->target->limits->wants_plain_records = true;
	if (runner->on_row && (!item || is_shown(item, row)))
		runner->on_row(runner->arg, row);
}

/* ---- the loop ---- */

static void carry_out(struct execution *execution, const struct cf_sched_action *action)
{
	bool has_worked = true;

	if (action->command == CF_DO_RUN) {
		has_worked = start_job(execution, action);
	} else if (action->command == CF_DO_OPEN_GATE) {
		gate_of(execution, action->unit)->is_open = true;
	} else if (action->command == CF_DO_ABANDON) {
		gate_of(execution, action->unit)->is_abandoned = true;
	} else if (action->command == CF_DO_REPORT) {
		report(execution, action->unit);
	} else {
		has_worked = cf_action_run(execution->runner, &execution->sched, action);
		/* The scheduler must know that this may be why the action has failed. */
		if (!has_worked && *execution->runner->stop)
			note(execution, (struct cf_sched_event){.type = CF_RUN_INTERRUPTED});
	}
	note(execution,
	     (struct cf_sched_event){.type = has_worked ? CF_ACTION_DONE : CF_ACTION_FAILED, .action = *action});
	if (action->command == CF_DO_REVIVE && !has_worked && *execution->runner->stopped)
		cf_explain_lost_broker(execution->runner, &execution->sched);
	if (action->command == CF_DO_REPORT)
		report_stage(execution);
}

static void loop(struct execution *execution)
{
	const struct cf_runner *runner = execution->runner;
	const struct cf_scheduler *sched = &execution->sched;

	for (;;) {
		if ((*runner->stop || *runner->stopped) && !sched->is_stopped && sched->nqueued == 0)
			note(execution, (struct cf_sched_event){.type = CF_RUN_INTERRUPTED});
		struct cf_sched_action action = cf_scheduler_next(sched, kc_now_ms(), cf_pace_is_creation_slow());

		if (action.command == CF_DO_END)
			return;
		if (action.command != CF_DO_REPORT)
			report_rules(execution);
		if (action.command == CF_DO_WAIT)
			take_job_event(execution, action.until);
		else if (action.command != CF_DO_RUN || !take_job_event(execution, 0))
			carry_out(execution, &action);
	}
}

static bool begin(struct execution *execution, const struct cf_case_info *infos)
{
	struct cf_runner *runner = execution->runner;
	const struct cf_target *target = runner->target;
	const struct cf_sched_config config = {
		.jobs = runner->jobs,
		.is_paced = runner->paced,
		.is_supervised = runner->supervised,
		.is_unordered = runner->unordered,
		.is_strict = runner->strict,
		.is_distant = target->distance_ms > 0,
		.has_launcher = target->profile->launcher != NULL,
		.can_restart = runner->supervised && cf_can_restart_hung(target),
		.profile = target->profile,
		.baseline = runner->baseline,
	};

	if (!infos || !execution->items || !cf_scheduler_init(&execution->sched, &config, infos, runner->items.n))
		return false;
	execution->sched.is_slow = target->limits->is_slow;
	execution->sched.has_failure = target->limits->has_failure;
	execution->sched.has_quota = target->limits->has_quota;
	return true;
}

json_t *cf_execute(struct cf_runner *runner)
{
	struct execution execution = {.runner = runner,
				      .items = calloc(runner->items.n + 1, sizeof *execution.items),
				      .findings = json_array(),
				      .lock = PTHREAD_MUTEX_INITIALIZER};
	struct cf_case_info *infos = cf_case_infos_new(runner);
	pthread_condattr_t monotonic;
	bool has_begun = begin(&execution, infos);

	pthread_condattr_init(&monotonic);
	pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
	pthread_cond_init(&execution.has_event, &monotonic);
	pthread_condattr_destroy(&monotonic);
	if (has_begun)
		loop(&execution);
	json_t *rows = has_begun ? reported_rows(&execution) : json_array();

	for (struct job *job; (job = execution.ended); free(job)) {
		execution.ended = job->next;
		cf_attempt_log_fini(&job->log);
	}
	for (size_t i = 0; has_begun && i < runner->items.n; i++)
		json_decref(execution.items[i].row);
	json_decref(execution.findings);
	pthread_cond_destroy(&execution.has_event);
	cf_scheduler_fini(&execution.sched);
	free(execution.items);
	free(infos);
	return rows;
}
