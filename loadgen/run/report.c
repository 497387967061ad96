#include "loadgen/run/report.h"

#include <inttypes.h>

#include "loadgen/workload/clock.h"
#include "loadgen/run/around.h"
#include "loadgen/run/upgrade.h"
#include "loadgen/run/groups.h"
#include "loadgen/run/histories.h"
#include "loadgen/run/members.h"
#include "loadgen/run/print.h"
#include "loadgen/run/workload_print.h"

#define UNBATCHED_BELOW 1.5   /* records per request */

const char *lg_limit_text(const struct lg_load *load, char *buf, size_t size)
{
	int64_t lag = kh_percentile(&load->meter.total[LG_LAG], 99);
	bool late = lag > LG_LAG_LIMIT && lag * 4 > kh_percentile(&load->meter.total[LG_RESPONSE], 99);
	const char *cause = load->counters.throttled > 0 ? "A quota throttled the client" :
			    "Either the broker is too slow, or the producer settings limit the rate";

	buf[0] = '\0';
	if (load->phase->rate.from + load->phase->rate.to == 0)
		snprintf(buf, size,
			 "no rate was set, so records were sent as fast as possible; without a schedule, "
			 "the schedule lag is 0 and response time equals service time");
	else if (lag > LG_LAG_LIMIT && load->counters.held > 0 && load->outages.n > 0 && load->plan->nsteps > 0)
		snprintf(buf, size, "%" PRId64 " sends were late (p99: %.1f ms late), and writes were unavailable for "
			 "%.1f s, which the scenario's steps may have caused",
			 (int64_t)load->counters.held, (double)lag / 1e6, (double)load->outages.total / 1e9);
	else if (lag > LG_LAG_LIMIT && load->counters.held > 0)
		snprintf(buf, size, "%s%" PRId64 " sends were late because "
			 "loadgen's queue or connection was full (p99: %.1f ms late). %s",
			 lg_load_missed_rate(load) ? "the requested rate was not sustained: " : "",
			 (int64_t)load->counters.held, (double)lag / 1e6, cause);
	else if (lg_load_missed_rate(load) && !late)
		snprintf(buf, size, "the requested rate was not sustained: %.0f %s/s were acknowledged, and the "
			 "latencies are mostly time in a queue. %s",
			 lg_load_rate(load, load->phase->workload ? load->responses : load->counters.acked,
				      lg_load_end(load)), lg_phase_unit(load->phase),
			 load->phase->engine != LG_WIRE && load->records_per_request > 0 &&
			 load->records_per_request < UNBATCHED_BELOW && load->counters.throttled == 0 ?
			 "Unless the broker stalled, the likely limit is one record per request: raise batch.size or "
			 "linger.ms with -X" : cause);
	else if (late)
		snprintf(buf, size,
			 "loadgen itself was the bottleneck: it sent records late (p99 schedule lag %.1f ms), so the "
			 "response times overstate the broker's latency", (double)lag / 1e6);
	return buf;
}

/* ---- one phase ---- */

static void report_target(const struct lg_load *load, const json_t *phase_json, FILE *out)
{
	const struct lg_phase *phase = load->phase;

	if (phase->workload) {
		lg_workload_print_heading(phase_json, phase->topic, out);
		return;
	}
	lg_printf(out, "\nphase %s: topic %s ", phase->name, phase->topic);
	fprintf(out, "(%d partition%s), engine %s, acks=%s, codec %s\n",
		(int)load->npartitions, load->npartitions == 1 ? "" : "s", lg_engine_names[phase->engine],
		phase->acks < 0 ? "all" : phase->acks == 0 ? "0" : "1", kw_codec_name(phase->codec));
}

static void report_plan(const struct lg_load *load, FILE *out)
{
	const struct lg_phase *phase = load->phase;
	const struct lg_plan_rate *rate = &phase->rate;
	char text[80];

	fprintf(out, "  requested    ");
	if (rate->from + rate->to == 0)
		fprintf(out, "as fast as possible");
	else if (rate->from == rate->to)
		fprintf(out, "%g %s/s", rate->from, lg_phase_unit(phase));
	else
		fprintf(out, "%g to %g %s/s", rate->from, rate->to, lg_phase_unit(phase));
	if (rate->seconds > 0)
		fprintf(out, ", %g s", rate->seconds);
	if (rate->count > 0)
		fprintf(out, ", %" PRId64 " records", rate->count);
	fprintf(out, "%s\n", rate->poisson ? ", Poisson arrivals" : "");
	if (phase->shape.values.n > 0)
		fprintf(out, "  payloads     %s\n", kp_samples_text(&phase->shape.values, text, sizeof text));
	if (phase->shape.invalid.n > 0)
		fprintf(out, "  payloads     %s (for the invalid records)\n",
			kp_samples_text(&phase->shape.invalid, text, sizeof text));
}

static void report_counts(const struct lg_load *load, FILE *out)
{
	const struct lg_counters *counters = &load->counters;

	if (load->phase->workload)
		fprintf(out, "  requests     %-10" PRId64 " %.1f requests/s\n", (int64_t)counters->operations,
			lg_load_rate(load, counters->operations, load->last_sent));
	fprintf(out, "  sent         %-10" PRId64 " %.1f records/s, %.3f MB/s of values", (int64_t)counters->sent,
		lg_load_rate(load, counters->sent, load->last_sent),
		lg_load_rate(load, counters->bytes, load->last_sent) / 1e6);
	if (load->records_per_request > 0)
		fprintf(out, ", %.1f records per request", load->records_per_request);
	fprintf(out, "\n  acked        %-10" PRId64 " %.1f records/s%s\n", (int64_t)counters->acked,
		lg_load_rate(load, counters->acked, lg_load_end(load)),
		load->phase->acks == 0 ? " (only written to the connection, because acks=0 gets no response)" : "");
	fprintf(out, "  rejected     %-10" PRId64 " (plus %" PRId64 " valid records batched with an invalid one)"
		"; failed %" PRId64 ", outcome unknown %" PRId64,
		(int64_t)counters->refused, (int64_t)counters->refused_with_batch,
		(int64_t)counters->failed, (int64_t)counters->unknown);
	if (counters->not_sent > 0)
		fprintf(out, ", not sent %" PRId64, (int64_t)counters->not_sent);
	fputc('\n', out);
	if (load->phase->transaction > 0)
		fprintf(out, "  transactions committed %" PRId64 ", aborted %" PRId64 "\n",
			(int64_t)counters->committed, (int64_t)counters->aborted);
	if (load->outages.n > 0)
		fprintf(out, "  unavailable  %.1f s in %d period%s\n", (double)load->outages.total / 1e9,
			load->outages.n, load->outages.n == 1 ? "" : "s");
	if (counters->throttled > 0)
		fprintf(out, "  throttled    %" PRId64 " responses, for %.1f s in total: a quota limits this client\n",
			(int64_t)counters->throttled, (double)counters->throttle_ms / 1e3);
}

/* "-" where nothing was measured. */
static void put_ms(const struct kh_hist *hist, int64_t ns, FILE *out)
{
	if (hist->total > 0)
		fprintf(out, " %9.3f", (double)ns / 1e6);
	else
		fprintf(out, "%10s", "-");
}

void lg_report_latencies(const struct lg_meter *meter, FILE *out)
{
	static const double percentiles[] = {50, 90, 99, 99.9};

	fprintf(out, "  %-16s%10s%10s%10s%10s%10s\n", "ms", "p50", "p90", "p99", "p99.9", "max");
	for (int i = 0; i < LG_NLATENCIES; i++) {
		const struct kh_hist *hist = &meter->total[i];

		fprintf(out, "  %-16s", lg_latency_text((enum lg_latency)i));
		for (size_t p = 0; p < sizeof percentiles / sizeof percentiles[0]; p++)
			put_ms(hist, kh_percentile(hist, percentiles[p]), out);
		put_ms(hist, kh_max(hist), out);
		fputc('\n', out);
	}
}

static void report_outcomes(const struct lg_load *load, FILE *out)
{
	if (load->outcomes.n > 0)
		fprintf(out, "  responses (counted per %s)\n", load->phase->workload ? "request or batch" :
			load->phase->engine == LG_WIRE ? "batch" : "record");
	for (int i = 0; i < load->outcomes.n; i++) {
		const struct lg_outcome *outcome = &load->outcomes.v[i];

		fprintf(out, "    %-18s %8" PRId64 "  %s (%d)%s\n", outcome->illegal ? outcome->illegal->name : "valid",
			outcome->count, lg_code_name(outcome->code), outcome->code,
			outcome->expected ? "" : "  UNEXPECTED");
		if (outcome->text[0])
			fprintf(out, "        %s\n", outcome->text);
	}
}

static void report_view(const struct lg_run_phase *phase, FILE *out)
{
	for (int i = 0; i < phase->nviews; i++) {
		const struct lg_view *view = &phase->views[i];

		if (!view->illegal)
			continue;
		fprintf(out, "  librdkafka's delivery reports for %s (%s)%s\n",
			view->illegal->name, view->illegal->what,
			view->made ? ", batched with two valid records:" :
			": none, because librdkafka cannot build such a batch");
		for (int r = 0; r < LG_VIEW_RECORDS && view->made; r++)
			fprintf(out, "    %-8s %s (%d): %s\n", r == LG_VIEW_ILLEGAL ? "invalid" : "valid",
				lg_code_name(view->records[r].code), view->records[r].code, view->records[r].text);
	}
}

static void report_tally(const struct lg_run *run, int i, FILE *out)
{
	const struct lg_load *load = &run->phases[i].load;
	struct lg_tally tally;

	if (!run->reader)
		return;
	lg_run_tally(run, i, -1, &tally);
	fprintf(out, "  guarantee    %s\n", lg_guarantee_text(&load->guarantee));
	if (!load->guarantee.once && load->guarantee.counted && tally.duplicated + tally.reordered > 0)
		fprintf(out, "               the client resent at most %" PRId64 " records\n", load->guarantee.resent);
	if (!run->verified) {
		fprintf(out, "  verified     no: %s\n", run->doubt);
		return;
	}
	fprintf(out, "  verified     read %" PRId64 ", lost %" PRId64 "%s, duplicated %" PRId64 "%s, reordered %" PRId64
		"%s, corrupt %" PRId64 "\n", tally.seen, tally.lost,
		tally.lost && !load->guarantee.kept ? " (allowed)" : "", tally.duplicated,
		tally.duplicated && lg_duplicates_allowed(&tally, &load->guarantee) ? " (allowed)" : "",
		tally.reordered,
		tally.reordered && lg_reordering_allowed(&tally, &load->guarantee) ? " (allowed)" : "", tally.corrupt);
	if (tally.lost > 0 && load->phase->acks == 0)
		fprintf(out, "               the lost records may only be late: with acks=0, the final read cannot "
			"wait for a slow or throttling broker\n");
	fprintf(out, "               rejected but in the log: %" PRId64 ", unacknowledged but in the log: %" PRId64
		     "\n",
		tally.refused_present, tally.unacked_present);
	if (tally.unsent_present > 0)
		fprintf(out, "               never sent but in the log: %" PRId64 "\n", tally.unsent_present);
	if (tally.misplaced > 0)
		fprintf(out, "               found at a different offset than acknowledged: %" PRId64 "\n",
			tally.misplaced);
	if (lg_phase_has_transactions(load->phase))
		fprintf(out, "               records aborted: %" PRId64 ", aborted but visible: %" PRId64 "\n",
			tally.fates[LG_ABORTED], tally.aborted_present);
	if (load->phase->random_readers > 0)
		fprintf(out, "               fetches at random offsets: %" PRId64 "\n",
			(int64_t)load->counters.random_reads);
	if (tally.expired + tally.compacted > 0)
		fprintf(out, "               removed by retention: %" PRId64 ", by compaction: %" PRId64 "\n",
			tally.expired,
			tally.compacted);
}

static void report_phase(const struct lg_run *run, int i, const json_t *result, FILE *out)
{
	const struct lg_run_phase *phase = &run->phases[i];
	const json_t *json = json_array_get(json_object_get(result, "phases"), (size_t)i);
	char limit[400];

	report_target(&phase->load, json, out);
	report_plan(&phase->load, out);
	if (!phase->load.started) {
		fprintf(out, "  the phase did not start%s%s\n", phase->err.code ? ": " : "", phase->err.text);
		return;
	}
	report_counts(&phase->load, out);
	if (phase->load.phase->workload)
		fprintf(out, "\n  All scheduled requests, which leaves out Fetch\n");
	lg_report_latencies(&phase->load.meter, out);
	lg_workload_print(json, out);
	report_outcomes(&phase->load, out);
	report_view(phase, out);
	report_tally(run, i, out);
	lg_groups_print(json, out);
	if (phase->load.counters.not_sent > 0)
		fprintf(out, "  note: the latencies exclude the records that were not sent\n");
	if (lg_limit_text(&phase->load, limit, sizeof limit)[0])
		fprintf(out, "  note: %s\n", limit);
	if (phase->load.counters.events > 0)
		fprintf(out, "  note: the client reported %" PRId64 " errors; the last was: %s\n",
			(int64_t)phase->load.counters.events, phase->load.event);
	if (phase->err.code)
		fprintf(out, "  ended early: %s\n", phase->err.text);
}

/* ---- the run ---- */

static void report_reader(const struct lg_run *run, FILE *out)
{
	int64_t foreign = 0;

	if (!run->reader)
		return;
	for (size_t i = 0; i < run->nlogs; i++) {
		const struct lg_log_check *at = &run->logs[i];

		foreign += at->foreign;
		if (at->damage[0])
			lg_printf(out, "  corrupt data in partition %s-%d: %s\n",
				  at->topic, (int)at->partition, at->damage);
	}
	if (lg_reader_count(run->reader) > 0)
		fprintf(out, "  note: reading the records back during the run added load to the broker\n");
	if (foreign > 0)
		fprintf(out, "  note: the partitions also contain %" PRId64 " records that do not belong to this run\n",
			foreign);
}

static void report_steps(const json_t *result, FILE *out)
{
	json_t *steps = json_object_get(result, "steps"), *step;
	size_t i, ok = 0;

	json_array_foreach(steps, i, step)
		ok += json_is_true(json_object_get(step, "ok"));
	if (json_array_size(steps) > 0)
		fprintf(out, "\nsteps: %zu of %zu as expected\n", ok, json_array_size(steps));
	lg_around_print(result, out);
	lg_upgrade_print(result, out);
}

void lg_report_verdict(const json_t *result, FILE *out)
{
	enum { SHOWN = 16 };
	json_int_t violations = lg_integer(result, "violations");
	const json_t *findings = json_object_get(result, "findings");
	const char *doubt = lg_string(result, "doubt");

	report_steps(result, out);
	lg_histories_print(result, out);
	lg_printf(out, "\n%s\n", lg_string(result, "headline"));
	for (size_t i = 0; i < json_array_size(findings) && i < SHOWN; i++)
		lg_printf(out, "  %s\n", json_string_value(json_array_get(findings, i)));
	if (json_array_size(findings) > SHOWN)
		fprintf(out, "  and %zu more; use --out to write all findings to result.json\n",
			json_array_size(findings) - SHOWN);
	if (doubt[0] && violations > 0)
		lg_printf(out, "also inconclusive: %s\n", doubt);
}

void lg_report(const struct lg_run *run, FILE *out)
{
	const char *name = run->plan->name;
	json_t *result = lg_result_json(run);

	lg_printf(out, "\n%s%srun %016" PRIx64 " against %s, seed %" PRIu64 ", %.1f s\n", name ? name : "",
		name ? ": " : "", run->id, run->plan->bootstrap, run->plan->seed, run->seconds);
	for (int i = 0; i < run->plan->nphases; i++)
		report_phase(run, i, result, out);
	report_reader(run, out);
	if (result)
		lg_report_verdict(result, out);
	json_decref(result);
	fflush(out);
}
