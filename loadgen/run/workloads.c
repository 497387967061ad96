#include "loadgen/run/workloads.h"

#include <stdlib.h>
#include <sys/param.h>

#include "loadgen/client/admin.h"
#include "loadgen/client/dial.h"
#include "loadgen/run/print.h"
#include "loadgen/traffic/engine.h"
#include "loadgen/workload/clock.h"

enum { CLEAR_MS = 30000, LOOKUP_MS = 5000 };

static int add_topics(struct lg_run *run, struct lg_load *load, const struct lg_traffic *traffic, struct kt_err *err)
{
	for (int32_t t = 0; t < traffic->roles.ntopics; t++) {
		const struct lg_traffic_topic *own = &traffic->topics[t];
		struct lg_run_topic *topic = &run->topics[run->ntopics++];

		*topic = (struct lg_run_topic){.name = traffic->names[t].s,
					       .npartitions = own->class->partitions,
					       .owner = load,
					       .first_slot = own->first_slot,
					       .is_like_last = t > 0 && own[-1].class == own->class};
		topic->before = calloc((size_t)topic->npartitions, sizeof *topic->before);
		if (!topic->before)
			return kt_fail(err, KT_ENOMEM, "out of memory");
	}
	return 0;
}

/* Workers agree on the start time and the workload. */
static uint64_t meeting_of(const struct lg_plan *plan, uint32_t number)
{
	const struct lg_workload *workload = plan->phases[number].workload;
	char *text = json_dumps(workload->json.root, JSON_SORT_KEYS);
	uint64_t meeting = lg_mix((uint64_t)plan->start_at, number, text ? lg_topic_id(text) : 0);

	free(text);
	return meeting;
}

int lg_workload_prepare(struct lg_run *run, struct lg_phase *phase, struct kt_err *err)
{
	uint32_t number = (uint32_t)(phase - run->plan->phases);
	struct lg_run_workload *workload = run->phases[number].workload = calloc(1, sizeof *workload);
	struct lg_load *load = &run->phases[number].load;
	struct lg_traffic_spec spec = {.workload = phase->workload,
				       .bootstrap = lg_plan_brokers(run->plan),
				       .login = &run->plan->login,
				       .name = LG_CLIENT_ID,
				       .client_id = LG_CLIENT_ID,
				       .shape = &phase->shape,
				       .configs = phase->topic_configs,
				       .is_load = true,
				       .in_flight = phase->in_flight == LG_PHASE_IN_FLIGHT ? 0 : phase->in_flight,
				       .worker = run->plan->worker,
				       .meeting = meeting_of(run->plan, number)};

	if (!workload)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	workload->own = phase->workload->totals;
	if (phase->workload->is_shared && spec.worker.index > 0)
		workload->own.topics = workload->own.partitions = 0;
	if (lg_traffic_open(&spec, &workload->traffic, err))
		return err->code;
	/* Later phases hold no idle connections. */
	if (number > 0)
		lg_traffic_disconnect(workload->traffic);
	phase->topic = workload->traffic->topic_prefix;
	run->phases[number].made = true;
	if (lg_load_init(load, run->plan, number, run->id, phase->workload->totals.partitions, err) ||
	    lg_traffic_verify(workload->traffic, load, err))
		return err->code;
	return add_topics(run, load, workload->traffic, err);
}

/* Writes that keep failing are left to the load's outages. */
static void check_health(struct lg_run *run, const char *phase, const struct lg_traffic *traffic)
{
	const struct lg_group *group = lg_traffic_unsettled_group(traffic);

	if (group)
		lg_run_doubt(run, "group %s had not formed again when phase %s ended%s%s", group->id, phase,
			     traffic->trouble.code ? ": " : "", traffic->trouble.text);
	for (int api = LG_PRODUCE + 1; api < LG_APIS; api++)
		if (lg_health_is_broken(&traffic->health[api]))
			lg_run_doubt(run, "the last %lld %s requests of phase %s all failed",
				     (long long)traffic->health[api].streak, kw_api_name(lg_api_keys[api]), phase);
	for (group = traffic->groups; group < traffic->groups + traffic->workload->totals.groups; group++)
		for (const struct lg_consumer *it = group->members; it < group->members + group->nmembers; it++)
			if (lg_health_of_client_is_broken(&it->commits) ||
			    lg_health_of_client_is_broken(&it->heartbeats))
				lg_run_doubt(
					run,
					"the last commits or heartbeats of a member of group %s in phase %s all failed",
					group->id, phase);
	if (traffic->load->starvation[0])
		lg_run_doubt(run, "consumers were still waiting when phase %s ended: %s", phase,
			     traffic->load->starvation);
	if (lg_health_is_broken(&traffic->transactions))
		lg_run_doubt(run, "the last %lld transactions of phase %s all failed",
			     (long long)traffic->transactions.streak, phase);
	if (traffic->abandoned > 0)
		lg_run_doubt(
			run,
			"phase %s gave up %lld requests that had no response; to wait longer, set the drain timeout",
			phase, (long long)traffic->abandoned);
}

/* As for a whole load, a ramp is meant to outrun the broker, and steps are meant to disturb it. */
static void check_rates(struct lg_run *run, const struct lg_phase *phase, const struct lg_traffic *traffic)
{
	for (const struct lg_source *source = traffic->sources; source < traffic->sources + traffic->nsources;
	     source++) {
		struct lg_source_rate rate = lg_source_rate(traffic, source);

		if (run->plan->nsteps == 0 && phase->rate.from == phase->rate.to && rate.is_missed &&
		    rate.reached < rate.asked / 2)
			lg_run_doubt(run,
				     "\"%s\" of phase %s missed the requested rate by more than half: %.0f of %.0f %s "
				     "requests/s",
				     source->name, phase->name, rate.reached, rate.asked,
				     kw_api_name(lg_api_keys[source->api]));
	}
}

int lg_workload_send(struct lg_run *run, struct lg_run_phase *phase, struct kt_err *err)
{
	struct lg_traffic *traffic = phase->workload->traffic;
	const char *name = phase->load.phase->name;
	bool is_whole = lg_traffic_run(traffic, err) == 0 && !lg_stopped() && !phase->load.gave_up;
	struct kt_err why = {0};

	if (is_whole) {
		check_health(run, name, traffic);
		check_rates(run, phase->load.phase, traffic);
	}
	if (lg_traffic_close(traffic, is_whole && run->plan->verify, kc_now_ms() + LG_ADMIN_MS, &why))
		lg_run_doubt(run, "the committed offsets of phase %s could not be read back: %s", name, why.text);
	return err->code;
}

void lg_workloads_look_up(struct lg_run *run)
{
	for (int i = 0; i < run->plan->nphases; i++)
		if (run->phases[i].workload && run->plan->phases[i].acks == 1)
			lg_traffic_refresh(run->phases[i].workload->traffic, kc_now_ms() + LOOKUP_MS,
					   &(struct kt_err){0});
}

static bool has_failed_verification(const struct lg_run *run, int phase)
{
	const struct lg_load *load = &run->phases[phase].load;
	const struct lg_log_check *log = run->logs;
	struct lg_tally tally;
	int64_t violations;

	if (!load->started)
		return false;
	lg_run_tally(run, phase, -1, &tally);
	violations = lg_tally_violations(&tally, &load->guarantee) + load->wrong_commits + load->starved;
	for (const struct lg_run_topic *topic = run->topics; log && topic < run->topics + run->ntopics; topic++)
		for (int32_t p = 0; p < topic->npartitions; p++, log++)
			violations += topic->owner == load ? lg_log_violations(log) : 0;
	return violations > 0;
}

void lg_workloads_clear(struct lg_run *run)
{
	int64_t deadline = kc_now_ms() + CLEAR_MS;

	for (int i = 0; run->phases && i < run->plan->nphases; i++) {
		struct lg_run_workload *workload = run->phases[i].workload;
		struct kt_err why = {0};

		if (!workload || !workload->traffic)
			continue;
		workload->is_kept = has_failed_verification(run, i);
		if (!workload->is_kept && lg_traffic_clear(workload->traffic, deadline, &why) == 0)
			continue;
		run->lease.has_leftovers = true;
		if (workload->is_kept)
			continue;
		lg_printf(stderr,
			  "loadgen: warning: cannot delete the topics and groups \"%s-*\": %s; " LG_CLEANUP_HINT "\n",
			  workload->traffic->topic_prefix, why.text);
		lg_run_doubt(run, "the topics and groups \"%s-*\" could not be deleted",
			     workload->traffic->topic_prefix);
	}
}

void lg_run_workload_free(struct lg_run_workload *workload)
{
	if (!workload)
		return;
	lg_traffic_free(workload->traffic);
	free(workload);
}
