/* The violations of a run, in words. Damage to data comes first. */
#include <inttypes.h>
#include <time.h>

#include "loadgen/run/groups.h"
#include "loadgen/run/report.h"

enum { RANGES_SHOWN = 4 };

static void __attribute__((format(printf, 2, 3))) add_line(json_t *lines, const char *format, ...)
{
	va_list arguments;
	char line[800];

	va_start(arguments, format);
	vsnprintf(line, sizeof line, format, arguments);
	va_end(arguments);
	kt_clean(line);
	json_array_append_new(lines, json_string(line));
}

static const char *plural(int64_t n)
{
	return n == 1 ? "" : "s";
}

static void add_lost_range(json_t *lines, const struct lg_load *load, const struct lg_lost_range *range)
{
	const char *topic = lg_load_topic(load, range->partition);
	int partition = lg_load_partition(load, range->partition);
	time_t second = (time_t)range->second;
	char time[32];
	struct tm utc;

	strftime(time, sizeof time, "%FT%TZ", gmtime_r(&second, &utc));
	if (range->offset == LG_NO_OFFSET)
		add_line(lines,
			 "%s-%d: lost records at unknown offsets (loadgen's record numbers %" PRId64 " to %" PRId64 ")",
			 topic, partition, range->sequence, range->sequence + range->count - 1);
	else
		add_line(lines, "%s-%d: lost offsets %" PRId64 " to %" PRId64 ", first acknowledged at %s", topic,
			 partition, range->offset, range->offset + range->count - 1, time);
}

static void add_count(json_t *lines, const struct lg_load *load, int64_t n, const char *finding)
{
	if (n > 0)
		add_line(lines, "%s: %" PRId64 " record%s %s", load->phase->name, n, plural(n), finding);
}

static void add_records(json_t *lines, const struct lg_run *run, int phase)
{
	const struct lg_load *load = &run->phases[phase].load;
	const struct lg_guarantee *guarantee = &load->guarantee;
	struct lg_tally sum, *tally = &sum;

	lg_run_tally(run, phase, -1, tally);
#define LG_X(member, name, text, violation) add_count(lines, load, (violation) ? tally->member : 0, text);
	LG_FINDINGS(LG_X)
#undef LG_X
	if (load->wrong_commits > 0)
		add_line(lines, "%s: %" PRId64 " wrong committed offset%s; %s", load->phase->name, load->wrong_commits,
			 plural(load->wrong_commits), load->wrong_commit);
	if (load->starved > 0)
		add_line(lines, "%s: consumers starved in %" PRId64 " partition%s; %s", load->phase->name,
			 load->starved, plural(load->starved), load->starvation);
}

static void add_lost_ranges(json_t *lines, const struct lg_run *run, int phase)
{
	const struct lg_load *load = &run->phases[phase].load;
	int shown = 0;

	for (int i = 0; i < run->nlost && load->guarantee.kept; i++)
		if (run->lost[i].phase == phase && shown++ < RANGES_SHOWN)
			add_lost_range(lines, load, &run->lost[i]);
}

static void add_log(json_t *lines, const struct lg_log_check *log)
{
	int partition = log->partition;

	if (lg_log_went_back(log) && log->missing)
		add_line(lines, "%s-%d: the partition no longer exists", log->topic, partition);
	else if (lg_log_went_back(log))
		add_line(lines,
			 "%s-%d: the end offset went back from %" PRId64 " to %" PRId64
			 ", although records had been acknowledged or read up to the higher offset",
			 log->topic, partition, log->known_end, log->log_end);
	if (log->reused > 0)
		add_line(lines, "%s-%d: %" PRId64 " offset%s acknowledged twice, starting at offset %" PRId64,
			 log->topic, partition, log->reused, plural(log->reused), log->first_reused);
	if (log->bad_batches > 0)
		add_line(lines, "%s-%d: the verifying consumer received a batch with a wrong CRC", log->topic,
			 partition);
	if (log->stray > 0)
		add_line(lines,
			 "%s-%d: found %" PRId64
			 " corrupt record%s that loadgen cannot match to any record it sent to this partition",
			 log->topic, partition, log->stray, plural(log->stray));
}

static void add_responses(json_t *lines, const struct lg_load *load)
{
	static const char *const units[][2] = {[LG_RDKAFKA] = {"record", "records"}, [LG_WIRE] = {"batch", "batches"}};
	static const char *const requests[] = {"request or batch", "requests or batches"};
	const struct lg_phase *phase = load->phase;
	const char *const *unit = phase->workload ? requests : units[phase->engine];

	for (int i = 0; i < load->outcomes.n; i++) {
		const struct lg_outcome *outcome = &load->outcomes.v[i];

		if (!outcome->expected)
			add_line(lines, "%s: unexpected result for %" PRId64 " %s%s%s %s: %s (%d)%s", phase->name,
				 outcome->count, outcome->illegal ? "invalid (" : "",
				 outcome->illegal ? outcome->illegal->name : "valid", outcome->illegal ? ")" : "",
				 unit[outcome->count != 1], lg_code_name(outcome->code), outcome->code,
				 lg_code_retriable(outcome->code)
					 ? "; this error is retriable and is not data loss; use --allow-errors to "
					   "tolerate it"
					 : "");
	}
	for (size_t i = 0; i < load->naccepted; i++) {
		char origin[300];

		add_line(lines, "%s: the broker accepted the invalid payload %s", phase->name,
			 kp_sample_origin(&phase->shape.invalid, load->accepted[i], origin, sizeof origin));
	}
	if (lg_load_too_unavailable(load))
		add_line(lines, "%s: writes were unavailable for %.1f s, more than the allowed %g s", phase->name,
			 (double)load->outages.total / 1e9, phase->max_unavailable);
}

static void add_step(json_t *lines, const struct lg_run *run, int i)
{
	const struct lg_step_result *result = lg_steps_result(run->steps, i);
	char outcome[100];

	if (result->ok || result->had_no_effect)
		return;
	if (result->done && !result->has_wrong_effect)
		add_line(lines, "step %d: %s, got %s%s%.200s", i + 1, result->why,
			 lg_step_outcome(&run->plan->steps[i], result, outcome, sizeof outcome),
			 result->message[0] ? ": " : "", result->message);
	else if (result->done || !run->stopped)
		add_line(lines, "step %d: %s", i + 1, result->why);
}

json_t *lg_violations_json(const struct lg_run *run)
{
	json_t *lines = json_array();

	for (int i = 0; i < run->plan->nphases; i++)
		add_records(lines, run, i);
	for (int i = 0; i < run->plan->nphases; i++)
		lg_groups_violations(&run->phases[i], lines);
	for (int i = 0; i < run->plan->nphases; i++)
		add_lost_ranges(lines, run, i);
	for (size_t i = 0; i < run->nlogs; i++)
		add_log(lines, &run->logs[i]);
	for (int i = 0; i < run->plan->nphases; i++)
		add_responses(lines, &run->phases[i].load);
	for (int i = 0; run->steps && i < run->plan->nsteps; i++)
		add_step(lines, run, i);
	return lines;
}
