#include "loadgen/run/evidence.h"

static void check_effects(struct lg_run *run)
{
	int faults = 0, ineffective = 0, first = 0;

	for (int i = 0; i < run->plan->nsteps; i++) {
		const struct lg_step_result *result = lg_steps_result(run->steps, i);

		faults += result->has_node;
		if (result->had_no_effect && ineffective++ == 0)
			first = i;
	}
	if (ineffective > 0)
		lg_run_doubt(run,
			     "%d of %d faults had no visible effect, the first in step %d on node %d; check the "
			     "fault's \"seconds\" and the \"faultCommands\"",
			     ineffective, faults, first + 1, lg_steps_result(run->steps, first)->node);
}

void lg_evidence_check_steps(struct lg_run *run)
{
	if (!run->steps)
		return;
	for (int i = 0; i < run->plan->nsteps; i++) {
		const struct lg_step_result *result = lg_steps_result(run->steps, i);

		if (result->outlasted_load)
			lg_run_doubt(run,
				     "the load ended before it could show a recovery from step %d; "
				     "give the last phase a longer \"duration\"",
				     i + 1);
		else if (result->inapplicable && !result->had_no_effect)
			lg_run_doubt(run, "step %d did not %s: %s", i + 1,
				     result->has_node || result->done ? "complete" : "run", result->why);
		else if (result->omitted && (i == 0 || run->plan->steps[i - 1].fault.latest == 0))
			lg_run_doubt(run, "no random fault was injected before the load ended");
	}
	check_effects(run);
}

/* A ramp is meant to outrun the broker, and steps are meant to disturb it. */
static void check_rate(struct lg_run *run, const struct lg_load *load)
{
	const struct lg_phase *phase = load->phase;
	const struct lg_counters *counters = &load->counters;
	int64_t settled = counters->acked + counters->refused + counters->refused_with_batch;
	double reached = lg_load_rate(load, phase->workload ? load->responses : settled, lg_load_end(load));

	if (run->plan->nsteps == 0 && phase->rate.from == phase->rate.to && lg_load_missed_rate(load) &&
	    reached < phase->rate.from / 2)
		lg_run_doubt(run, "phase %s missed the requested rate by more than half: %.0f of %.0f %s/s",
			     phase->name, reached, phase->rate.from, lg_phase_unit(phase));
}

static void check_load(struct lg_run *run, const struct lg_load *load)
{
	const struct lg_phase *phase = load->phase;
	const struct lg_counters *counters = &load->counters;

	if (counters->sent == 0)
		lg_run_doubt(run, "phase %s sent 0 records; raise its rate or its duration", phase->name);
	if (load->timed_out_throttled)
		lg_run_doubt(run,
			     "records of phase %s timed out while a quota throttled the client, and their partitions "
			     "acknowledged nothing meanwhile; lower the rate or raise the quota",
			     phase->name);
	if (phase->dropped_codec)
		lg_run_doubt(run, "phase %s sent uncompressed batches, because %s; use --engine wire", phase->name,
			     phase->dropped_codec);
	if (phase->max_unavailable >= 0 && phase->acks == 0)
		lg_run_doubt(run,
			     "the limit on the unavailability of phase %s was not checked, because writes with "
			     "acks=0 get no response",
			     phase->name);
	if (phase->crash_share > 0 && counters->crashes == 0)
		lg_run_doubt(run, "0 producers crashed in phase %s; raise its \"crashShare\" or lengthen the phase",
			     phase->name);
	if (phase->random_readers > 0 && counters->random_reads == 0)
		lg_run_doubt(run,
			     "the random readers of phase %s completed 0 fetches; give the phase a longer duration",
			     phase->name);
}

static void check_group(struct lg_run *run, const struct lg_consumer_group *group, const char *phase)
{
	bool copies = group->role == LG_COPY;

	if (group->checked && group->history.counts[copies ? LG_G_COPIED : LG_G_PROCESSED] == 0)
		lg_run_doubt(run, "the group of phase %s %s 0 records; the phase must write valid, committed records",
			     phase, copies ? "copied" : "processed");
	if (group->spec->requires_abort && group->history.counts[LG_G_ABORTS] == 0)
		lg_run_doubt(
			run,
			"the copy of phase %s aborted 0 transactions; raise its \"abortShare\" or lengthen the phase",
			phase);
	if (!group->spec->requires_churn)
		return;
	for (int change = 0; change < LG_NO_CHANGE; change++)
		if (group->history.pauses[change].changes > 0)
			return;
	lg_run_doubt(run, "the group of phase %s had 0 changes of members; lower its churn or lengthen the phase",
		     phase);
}

void lg_evidence_check_phases(struct lg_run *run)
{
	int64_t read = 0, removed = 0;

	/* A violation is evidence enough, and often the reason for a count of zero. */
	if (lg_run_violations(run) > 0)
		return;
	for (int i = 0; i < run->plan->nphases; i++) {
		const struct lg_phase *phase = &run->plan->phases[i];
		struct lg_tally tally;

		check_load(run, &run->phases[i].load);
		check_rate(run, &run->phases[i].load);
		lg_run_tally(run, i, -1, &tally);
		if (phase->abort_share > 0 && tally.fates[LG_ABORTED] == 0)
			lg_run_doubt(run,
				     "0 records were aborted in phase %s, so their isolation was not checked; "
				     "raise the share of aborts or lengthen the phase",
				     phase->name);
		for (int role = 0; role < LG_GROUP_ROLES; role++)
			if (run->phases[i].groups[role])
				check_group(run, run->phases[i].groups[role], phase->name);
		read += tally.seen;
		removed += tally.expired + tally.compacted;
	}
	if (read == 0 && removed > 0)
		lg_run_doubt(run, "retention or compaction removed all %lld records before the final read",
			     (long long)removed);
}
