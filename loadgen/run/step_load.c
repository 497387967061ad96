#include "loadgen/run/step_load.h"

#include <sys/param.h>

#include "loadgen/workload/clock.h"

#define POLL_INTERVAL (10 * LG_MS)

struct lg_run_phase *lg_running_phase(const struct lg_run *run)
{
	for (int i = 0; i < run->plan->nphases; i++)
		if (!run->phases[i].load.ended)
			return &run->phases[i];
	return NULL;
}

bool lg_load_ended_before_steps(const struct lg_run *run)
{
	const struct lg_load *last = &run->phases[run->plan->nphases - 1].load;

	return last->phase->until_steps && (last->ended || (last->started && lg_load_over(last, lg_now())));
}

void lg_await_load_end(const struct lg_run *run, int64_t deadline)
{
	for (int64_t now = lg_now(); now < deadline && lg_running_phase(run) && !lg_stopped(); now = lg_now())
		lg_sleep_until(MIN(now + POLL_INTERVAL, deadline));
}

static bool all_partitions_flow(const struct lg_load *load, int64_t since)
{
	for (int32_t p = lg_spread(&load->phase->shape, load->npartitions); p-- > 0;)
		if (load->outages.partitions[p].acked_since < since)
			return false;
	return true;
}

/* A workload may write to a partition only rarely. So it is enough that writes succeed, none is failing, and no request
 * has been pending since then or for a second. */
static bool workload_flows(const struct lg_load *load, int64_t since)
{
	bool has_ack = false;

	for (int32_t p = 0; p < load->npartitions; p++) {
		if (load->outages.partitions[p].failing_since)
			return false;
		has_ack |= load->outages.partitions[p].acked_since >= since;
	}
	return has_ack && load->pending_since > MAX(since, lg_now() - LG_SECOND);
}

bool lg_writes_flow(const struct lg_run *run, int64_t since)
{
	struct lg_run_phase *phase = lg_running_phase(run);
	struct lg_load *load;
	bool flow;

	if (!phase)
		return false;
	load = &phase->load;
	pthread_mutex_lock(&load->lock);
	flow = !load->ended && (load->phase->workload ? workload_flows(load, since) : all_partitions_flow(load, since));
	pthread_mutex_unlock(&load->lock);
	return flow;
}

int64_t lg_last_outage_end(const struct lg_run *run)
{
	int64_t end = 0;

	for (int i = 0; i < run->plan->nphases; i++) {
		struct lg_load *load = &run->phases[i].load;

		pthread_mutex_lock(&load->lock);
		if (load->outages.n > 0)
			end = MAX(end, load->outages.v[load->outages.n - 1].to);
		pthread_mutex_unlock(&load->lock);
	}
	return end;
}

/* The fewest changes of members among the phase's groups; 0 without a group. */
static int fewest_changes(const struct lg_run_phase *phase)
{
	int fewest = -1;

	for (int role = 0; role < LG_GROUP_ROLES; role++)
		if (phase->groups[role] && (fewest < 0 || phase->groups[role]->changes < fewest))
			fewest = phase->groups[role]->changes;
	return MAX(fewest, 0);
}

void lg_step_await_changes(const struct lg_run *run, const struct lg_step *step, struct lg_step_result *result,
			   struct kt_err *err)
{
	int64_t deadline = lg_now() + (int64_t)(step->timeout * 1e9);
	const struct lg_run_phase *phase;
	int changes = 0;

	while ((phase = lg_running_phase(run)) && (changes = fewest_changes(phase)) < step->member_changes &&
	       lg_now() < deadline && !lg_stopped())
		lg_pause(POLL_INTERVAL);
	result->done = changes >= step->member_changes;
	if (!result->done)
		kt_fail(err, KT_ETIMEOUT, "only %d of %d changes of members began before %s", changes,
			step->member_changes, lg_now() < deadline ? "the load ended" : "the timeout");
}
