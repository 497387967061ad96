#include "loadgen/run/run.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "lib/text/opt.h"
#include "loadgen/workload/clock.h"
#include "loadgen/client/cluster.h"
#include "loadgen/client/dial.h"
#include "loadgen/client/fallback.h"
#include "loadgen/engine/random_readers.h"
#include "loadgen/measure/ticker.h"
#include "loadgen/run/evidence.h"
#include "loadgen/run/upgrade.h"
#include "loadgen/run/groups.h"
#include "loadgen/run/print.h"
#include "loadgen/run/workloads.h"

/* Seconds that the other workers allow worker 0 for its last step. */
#define STEP_ALLOWANCE 3

/* ---- topics ---- */

static void list_topics(struct lg_run *run)
{
	for (int i = 0; i < run->plan->nphases; i++) {
		const char *name = run->plan->phases[i].topic;
		int t = 0;

		while (t < run->ntopics && strcmp(run->topics[t].name, name) != 0)
			t++;
		if (t == run->ntopics && !run->plan->phases[i].workload)
			run->topics[run->ntopics++].name = name;
	}
}

/* What a user whose topic is missing can do. */
static void add_hint(struct kt_err *err)
{
	size_t n = strlen(err->text);

	snprintf(err->text + n, sizeof err->text - n,
		 "; to create the topic, give --partitions N or list it under \"topics\" in the scenario");
}

static int look_at_topic(const struct lg_plan *plan, struct lg_run_topic *topic, struct kt_err *err)
{
	int rc = lg_cluster_ranges(plan, topic->name, &topic->before, &topic->npartitions, err);

	if (rc == KT_EUNKNOWN)
		add_hint(err);
	return rc;
}

static int prepare_topics(struct lg_run *run, struct kt_err *err)
{
	size_t most = 1;
	int rc;

	for (int i = 0; i < run->plan->nphases; i++)
		most += run->plan->phases[i].workload ? (size_t)run->plan->phases[i].workload->totals.topics : 1;
	run->topics = calloc(most, sizeof *run->topics);
	if (!run->topics)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	list_topics(run);
	rc = lg_cluster_check_topics(run->plan, err);
	for (int i = 0; i < run->plan->ntopics && rc == 0; i++)
		rc = lg_cluster_create(run->plan, &run->plan->topics[i], err);
	for (int t = 0; t < run->ntopics && rc == 0; t++)
		rc = look_at_topic(run->plan, &run->topics[t], err);
	return rc;
}

static const struct lg_run_topic *topic_of(const struct lg_run *run, const char *name)
{
	int t = 0;

	while (strcmp(run->topics[t].name, name) != 0)
		t++;
	return &run->topics[t];
}

static int prepare_phases(struct lg_run *run, struct lg_plan *plan, struct kt_err *err)
{
	int rc = 0;

	run->phases = calloc((size_t)run->plan->nphases, sizeof *run->phases);
	if (!run->phases)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int i = 0; i < run->plan->nphases && rc == 0; i++) {
		const struct lg_run_topic *topic;

		if (plan->phases[i].workload) {
			rc = lg_workload_prepare(run, &plan->phases[i], err);
			continue;
		}
		topic = topic_of(run, run->plan->phases[i].topic);
		if (run->plan->phases[i].random_readers > 0 && !run->plan->verify)
			return kt_fail(err, KT_EUSAGE, "the random readers of phase %s need verification, which is "
				       "turned off", run->plan->phases[i].name);
		run->phases[i].made = true;
		rc = lg_load_init(&run->phases[i].load, run->plan, (uint32_t)i, run->id, topic->npartitions, err);
		if (rc == 0 && run->plan->phases[i].engine == LG_RDKAFKA)
			rc = lg_rdkafka_check(&run->phases[i].load, err);
		if (rc == 0)
			rc = lg_groups_prepare(run, i, topic->before, err);
	}
	return rc;
}

/* ---- reader ---- */

struct lg_load *lg_run_load_of(const struct lg_run *run, uint32_t producer, uint32_t topic)
{
	uint32_t phase = producer - ((uint32_t)run->plan->worker.index << 16);

	if (phase >= (uint32_t)run->plan->nphases || run->phases[phase].load.topic != topic)
		return NULL;
	return &run->phases[phase].load;
}

static struct lg_ledger *ledger_of(void *run, uint32_t producer, uint32_t topic)
{
	struct lg_load *load = lg_run_load_of(run, producer, topic);

	return load ? load->ledger : NULL;
}

/* Only what the run itself appends is of interest. */
static int add_to_reader(struct lg_reader *reader, const struct lg_run_topic *topic, struct kt_err *err)
{
	int rc = lg_reader_add(reader, topic->name, topic->npartitions, err);

	for (int32_t p = 0; p < topic->npartitions && rc == 0; p++)
		lg_reader_set_begin(reader, topic->name, p, topic->before[p].end);
	return rc;
}

void lg_run_update_cleanup(const struct lg_run *run, struct lg_run_topic *topic)
{
	if (topic->is_like_last)
		topic->cleanup = topic[-1].cleanup;
	else
		lg_cleanup_update(&topic->cleanup, run->plan, topic->name);
}

static int start_reader(struct lg_run *run, enum lg_engine engine, struct kt_err *err)
{
	struct lg_reader_opts opts = {.plan = run->plan, .engine = engine, .run = run->id};
	int rc;

	if (!run->plan->verify)
		return 0;
	rc = lg_reader_new(&opts, ledger_of, run, &run->reader, err);
	for (int t = 0; t < run->ntopics && rc == 0; t++) {
		lg_run_update_cleanup(run, &run->topics[t]);
		if (!run->topics[t].owner)
			rc = add_to_reader(run->reader, &run->topics[t], err);
	}
	return rc ? rc : lg_reader_start(run->reader, err);
}

void lg_run_doubt(struct lg_run *run, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	if (!run->doubt[0])
		vsnprintf(run->doubt, sizeof run->doubt, fmt, ap);
	va_end(ap);
	kt_clean(run->doubt);
}

static void verify(struct lg_run *run)
{
	const struct lg_plan *plan = run->plan;
	double at = plan->verify_at, elapsed = (double)(lg_now() - run->start) / 1e9;

	if (plan->worker.index > 0 && plan->nsteps > 0)
		at = MAX(at, plan->steps[plan->nsteps - 1].at + STEP_ALLOWANCE);
	if (at - elapsed > 1 && !lg_stopped())
		fprintf(stderr, "loadgen: waiting %.0f s before the final read (%s)\n", at - elapsed,
			at > plan->verify_at ? "worker 0 may still run steps" : "verifyAt");
	lg_sleep_until(run->start + (int64_t)(at * 1e9));
	if (lg_stopped())
		lg_run_doubt(run, "the run was stopped");
	lg_workloads_look_up(run);
	lg_run_verify(run);
	lg_groups_check(run);
}

/* ---- phases ---- */

/* Where no line is drawn again and again, one for each phase has to do. */
static void tell_begin(const struct lg_run *run)
{
	lg_printf(stderr, "loadgen: running %d phase%s against %s\n", run->plan->nphases,
		  run->plan->nphases == 1 ? "" : "s", run->plan->bootstrap);
}

static void tell_end(const struct lg_run *run, int i)
{
	const struct lg_load *load = &run->phases[i].load;
	const struct lg_counters *counters = &load->counters;

	fprintf(stderr, "loadgen: phase %s ended at %.1f s: sent %lld, acked %lld, rejected %lld, failed %lld\n",
		load->phase->name, (double)(lg_now() - run->start) / 1e9, (long long)counters->sent,
		(long long)counters->acked, (long long)(counters->refused + counters->refused_with_batch),
		(long long)counters->failed);
}

static void run_engine(const struct lg_run *run, struct lg_load *load, struct kt_err *err)
{
	struct lg_random_readers *readers;

	if (lg_random_readers_start(load, topic_of(run, load->phase->topic)->before, &readers, err) == 0) {
		if (load->phase->engine == LG_RDKAFKA)
			lg_rdkafka_run(load, err);
		else if (load->phase->transaction > 0)
			lg_wire_transactions_run(load, err);
		else
			lg_wire_run(load, err);
	}
	lg_random_readers_end(readers);
}

static void run_phase(struct lg_run *run, int i, const struct lg_run_opts *opts)
{
	struct lg_run_phase *phase = &run->phases[i];
	const struct lg_illegal *untried;
	struct lg_ticker *ticker;
	bool down;

	phase->load.origin = run->start;
	phase->load.end = phase->load.phase->until_steps ? &run->steps_end : NULL;
	if (lg_ticker_start(&phase->load, opts->out, opts->progress, &ticker, &phase->err)) {
		lg_run_doubt(run, "phase %s did not start: %s", phase->load.phase->name, phase->err.text);
		lg_load_close(&phase->load);
		return;
	}
	lg_groups_start(phase);
	if (phase->workload)
		lg_workload_send(run, phase, &phase->err);
	else
		run_engine(run, &phase->load, &phase->err);
	down = lg_load_close(&phase->load);
	lg_ticker_stop(ticker, &phase->err);
	untried = phase->load.outcomes.unexpected == 0 ? lg_load_untried(&phase->load) : NULL;
	if (!opts->progress && opts->tell_phases)
		tell_end(run, i);
	lg_groups_finish(phase);
	if (phase->load.phase->show_rdkafka_view && phase->err.code == 0 && !lg_stopped()) {
		phase->nviews = phase->load.phase->illegal.n;
		lg_rdkafka_view(&phase->load, phase->views, &phase->err);
	}
	if (phase->err.code)
		lg_run_doubt(run, "phase %s ended early: %s", phase->load.phase->name, phase->err.text);
	else if (phase->load.counters.acked == 0 && phase->load.outcomes.unexpected == 0 &&
		 phase->load.outcomes.n > 0 && (phase->load.phase->illegal.n == 0 || phase->load.outages.n > 0))
		lg_run_doubt(run, "no record of phase %s was acknowledged", phase->load.phase->name);
	else if (phase->load.gave_up)
		lg_run_doubt(run, "writes were still failing when the load ended, and phase %s gave up its pending "
			     "records, so the outage may be longer than reported; to wait longer, set "
			     "the phase's \"drainTimeout\" or, with `loadgen produce`, --drain-timeout",
			     phase->load.phase->name);
	else if (down && i + 1 == run->plan->nphases && phase->load.outcomes.unexpected == 0 &&
		 phase->load.phase->max_unavailable < 0)
		lg_run_doubt(run, "writes were still failing when the load ended");
	else if (untried && !lg_stopped())
		lg_run_doubt(run, "phase \"%s\" did not test %sthe invalid record kind \"%s\"; send more records, or "
			     "raise that kind's fraction in --illegal",
			     phase->load.phase->name,
			     lg_outcomes_rejected(&phase->load.outcomes, untried) ? "every payload of " : "",
			     untried->name);
}

static void await_start(struct lg_run *run)
{
	int64_t wait = run->plan->start_at ? run->plan->start_at - lg_wall() : 0;

	if (wait < -LG_SECOND)
		lg_run_doubt(run, "the load began %.1f s later than the time given with --start-at",
			     (double)-wait / 1e9);
	if (wait > LG_SECOND)
		fprintf(stderr, "loadgen: waiting %.0f s until the start time (--start-at)\n", (double)wait / 1e9);
	lg_sleep_until(lg_now() + wait);
	run->start = lg_now();
	run->start_ms = lg_wall() / LG_MS;
}

static int run_phases(struct lg_run *run, const struct lg_run_opts *opts, struct kt_err *err)
{
	int rc;

	run->levels_before = run->steps ? lg_upgrade_levels(run->plan) : NULL;
	await_start(run);
	run->steps_end = INT64_MAX;
	rc = run->steps ? lg_steps_start(run->steps, run, run->start, &run->steps_end, err) : 0;
	if (rc)
		return rc;
	if (!opts->progress && opts->tell_phases)
		tell_begin(run);
	for (int i = 0; i < run->plan->nphases && !lg_stopped(); i++)
		run_phase(run, i, opts);
	if (run->steps)
		lg_steps_join(run->steps);
	run->levels_after = run->steps ? lg_upgrade_levels(run->plan) : NULL;
	run->stopped = lg_stopped();
	if (run->stopped)
		lg_run_doubt(run, "the run was stopped");
	lg_evidence_check_steps(run);
	/* librdkafka rejects some settings only when it starts, or with the first record. */
	if (run->phases->err.code == KT_EUSAGE && run->phases->load.counters.sent == 0 && run->plan->nphases == 1 &&
	    run->plan->nsteps == 0)
		return kt_fail(err, KT_EUSAGE, "%s", run->phases->err.text);
	return 0;
}

static bool changes_cluster(const struct lg_step *step)
{
	switch (step->action) {
	case LG_STEP_AWAIT:
	case LG_STEP_MOVE:
	case LG_STEP_ELECT:
		return false;
	case LG_STEP_CONFIG:
		return step->resource_type != LG_RESOURCE_TOPIC && !step->validate_only;
	case LG_STEP_EXEC:
		return step->node >= 0;
	default:
		return true;
	}
}

/* A load that only writes to the user's topics needs none. */
static void take_lease(struct lg_run *run)
{
	const struct lg_plan *plan = run->plan;
	struct lg_lease_spec spec = {.program = "loadgen", .bootstrap = lg_plan_brokers(plan), .login = &plan->login};
	struct kt_err warning = {0};
	bool has_groups = false;

	for (int i = 0; run->steps && i < plan->nsteps; i++)
		spec.is_exclusive |= changes_cluster(&plan->steps[i]);
	for (const struct lg_phase *phase = plan->phases; phase < plan->phases + plan->nphases; phase++) {
		has_groups |= phase->groups[LG_CONSUME].members > 0 || phase->groups[LG_COPY].members > 0;
		if (!phase->workload)
			continue;
		spec.base = LG_CLIENT_ID;
		spec.replication_factor = phase->workload->topics->replication_factor;
		spec.configs = phase->topic_configs;
	}
	if ((spec.base || has_groups || spec.is_exclusive) && lg_lease_take(&run->lease, spec, &warning) &&
	    plan->worker.index == 0)
		lg_printf(stderr, "loadgen: warning: %s\n", warning.text);
}

int lg_run(struct lg_run *run, struct lg_plan *plan, const struct lg_run_opts *opts, struct kt_err *err)
{
	uint64_t seed = (uint64_t)lg_wall();
	int64_t begin = lg_now();
	enum lg_engine consumer = LG_WIRE;
	int rc;

	memset(run, 0, sizeof *run);
	run->plan = plan;
	run->id = lg_mix(seed, plan->seed, (uint64_t)getpid() << 32 | (uint64_t)plan->worker.index) | 1;
	run->began_ms = lg_wall() / LG_MS;
	rc = lg_cluster_open(plan, err);
	if (rc == 0)
		rc = lg_choose_engines(plan, &consumer, err);
	if (rc == 0 && plan->worker.index == 0)
		rc = lg_steps_new(plan, opts->tell_steps ? stdout : NULL, &run->steps, err);
	if (rc == 0)
		rc = prepare_topics(run, err);
	if (rc == 0) {
		take_lease(run);
		rc = prepare_phases(run, plan, err);
	}
	if (rc == 0)
		rc = start_reader(run, consumer, err);
	rc = rc ? lg_blame_signal(err) : run_phases(run, opts, err);
	if (rc == 0 && run->reader)
		verify(run);
	if (rc == 0)
		lg_evidence_check_phases(run);
	lg_workloads_clear(run);
	lg_lease_release(&run->lease);
	run->seconds = (double)(lg_now() - begin) / 1e9;
	return rc;
}

void lg_run_fini(struct lg_run *run)
{
	lg_steps_free(run->steps);
	json_decref(run->levels_before);
	json_decref(run->levels_after);
	lg_reader_free(run->reader);
	for (int i = 0; run->phases && i < run->plan->nphases; i++) {
		for (int role = 0; role < LG_GROUP_ROLES; role++)
			lg_consumer_group_free(run->phases[i].groups[role]);
		lg_run_workload_free(run->phases[i].workload);
		if (run->phases[i].made)
			lg_load_fini(&run->phases[i].load);
	}
	for (int t = 0; t < run->ntopics; t++)
		free(run->topics[t].before);
	free(run->phases);
	free(run->topics);
	free(run->logs);
}

/* ---- judgement ---- */

/* The final read of the phase's first partition, which the others follow; NULL if there was none. */
static const struct lg_log_check *logs_of(const struct lg_run *run, int phase)
{
	const struct lg_load *load = &run->phases[phase].load;
	const struct lg_run_topic *topic = topic_of(run, lg_load_topic(load, 0));
	const struct lg_log_check *logs = run->logs;

	for (const struct lg_run_topic *before = run->topics; logs && before < topic; before++)
		logs += before->npartitions;
	return logs;
}

bool lg_run_was_read(const struct lg_run *run, int phase, int32_t partition)
{
	return run->logs && logs_of(run, phase)[partition].complete;
}

void lg_run_tally(const struct lg_run *run, int phase, int32_t partition, struct lg_tally *tally)
{
	struct lg_ledger *ledger = run->phases[phase].load.ledger;
	const struct lg_log_check *logs = logs_of(run, phase);
	int32_t end = partition < 0 ? lg_ledger_partitions(ledger) : partition + 1;

	memset(tally, 0, sizeof *tally);
	for (int32_t p = MAX(partition, 0); p < end; p++) {
		struct lg_tally part;

		lg_ledger_tally(ledger, p, logs && logs[p].complete, &part);
		lg_tally_add(tally, &part);
	}
}

int64_t lg_run_violations(const struct lg_run *run)
{
	int64_t n = 0;

	for (int i = 0; i < run->plan->nphases; i++) {
		struct lg_load *load = &run->phases[i].load;
		struct lg_tally tally;

		lg_run_tally(run, i, -1, &tally);
		n += load->outcomes.unexpected + lg_tally_violations(&tally, &load->guarantee);
		n += load->wrong_commits + load->starved;
		n += lg_load_too_unavailable(load) + lg_groups_violations(&run->phases[i], NULL);
	}
	for (size_t i = 0; i < run->nlogs; i++)
		n += lg_log_violations(&run->logs[i]);
	for (int i = 0; run->steps && i < run->plan->nsteps; i++) {
		const struct lg_step_result *result = lg_steps_result(run->steps, i);

		n += !result->ok && !result->inapplicable && (result->done || !run->stopped);
	}
	return n;
}

int lg_run_exit(const struct lg_run *run)
{
	if (lg_run_violations(run) > 0)
		return KT_EXIT_VERDICT;
	for (int i = 0; i < run->plan->nphases; i++)
		if (run->phases[i].err.code == KT_ESYS || run->phases[i].err.code == KT_ENOMEM)
			return KT_EXIT_ENGINE;
	return run->doubt[0] ? KT_EXIT_INCOMPLETE : KT_EXIT_OK;
}
