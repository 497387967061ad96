#include <inttypes.h>
#include <string.h>

#include "lib/text/json.h"
#include "lib/wire/message.h"
#include "loadgen/measure/ranges.h"
#include "loadgen/workload/clock.h"
#include "loadgen/run/report.h"
#include "loadgen/measure/hist_json.h"
#include "loadgen/run/around.h"
#include "loadgen/run/groups.h"
#include "loadgen/run/headline.h"
#include "loadgen/run/histories.h"
#include "loadgen/run/workloads.h"

/* ---- members; one that finds no memory is left out ---- */

static void put_int(json_t *object, const char *name, int64_t v)
{
	json_object_set_new(object, name, json_integer((json_int_t)v));
}

static void put_real(json_t *object, const char *name, double v)
{
	json_object_set_new(object, name, json_real(v));
}

static void put_bool(json_t *object, const char *name, bool v)
{
	json_object_set_new(object, name, json_boolean(v));
}

/* What came from a broker need not be UTF-8, which JSON must be. */
static void put_text(json_t *object, const char *name, const char *s)
{
	json_t *string = json_string(s);
	char ascii[2048];

	if (!string) {
		snprintf(ascii, sizeof ascii, "%s", s);
		for (char *c = ascii; *c; c++)
			if (*c & 0x80)
				*c = '?';
		string = json_string(ascii);
	}
	json_object_set_new(object, name, string);
}

/* ---- numbers ---- */

static json_t *latencies_json(const struct lg_meter *meter)
{
	json_t *object = json_object();

	for (int i = 0; i < LG_NLATENCIES; i++)
		json_object_set_new(object, lg_latency_tag((enum lg_latency)i), lg_hist_json(&meter->total[i]));
	return object;
}

static json_t *tally_json(const struct lg_tally *tally, bool with_readings)
{
	json_t *object = json_object(), *fates = json_object();

	for (int i = 0; i < LG_NFATES; i++)
		put_int(fates, lg_fate_name((enum lg_fate)i), tally->fates[i]);
	json_object_set_new(object, "fates", fates);
	if (!with_readings)
		return object;
#define LG_X(member, name, text, violation) put_int(object, name, tally->member);
	LG_FINDINGS(LG_X)
#undef LG_X
	return object;
}

static json_t *counters_json(const struct lg_counters *counters)
{
	json_t *object = json_object();

#define LG_X(member, name) put_int(object, name, counters->member);
	LG_COUNTERS(LG_X)
#undef LG_X
	return object;
}

static json_t *outcomes_json(const struct lg_outcomes *outcomes)
{
	json_t *array = json_array();

	for (int i = 0; i < outcomes->n; i++) {
		const struct lg_outcome *outcome = &outcomes->v[i];
		json_t *object = json_object();

		put_text(object, "of", outcome->illegal ? outcome->illegal->name : "legal");
		put_text(object, "error", lg_code_name(outcome->code));
		put_int(object, "code", outcome->code);
		put_bool(object, "expected", outcome->expected);
		put_int(object, "operations", outcome->count);
		put_text(object, "example", outcome->text);
		json_array_append_new(array, object);
	}
	return array;
}

/* ---- phases ---- */

static json_t *view_json(const struct lg_view *view)
{
	json_t *object = json_object(), *records = json_array();

	for (int i = 0; i < LG_VIEW_RECORDS && view->made; i++) {
		json_t *record = json_object();

		put_bool(record, "illegal", i == LG_VIEW_ILLEGAL);
		put_text(record, "error", lg_code_name(view->records[i].code));
		put_int(record, "code", view->records[i].code);
		put_text(record, "text", view->records[i].text);
		json_array_append_new(records, record);
	}
	put_text(object, "of", view->illegal->name);
	json_object_set_new(object, "records", records);
	return object;
}

static json_t *views_json(const struct lg_run_phase *phase)
{
	json_t *array = json_array();

	for (int i = 0; i < phase->nviews; i++)
		if (phase->views[i].illegal)
			json_array_append_new(array, view_json(&phase->views[i]));
	return array;
}

static json_t *partitions_json(const struct lg_run *run, int i)
{
	json_t *array = json_array();

	for (int32_t p = 0; p < run->phases[i].load.npartitions && !run->phases[i].workload; p++) {
		struct lg_tally tally;
		json_t *object;

		lg_run_tally(run, i, p, &tally);
		object = tally_json(&tally, lg_run_was_read(run, i, p));
		put_int(object, "partition", p);
		json_array_append_new(array, object);
	}
	return array;
}

static json_t *rates_json(const struct lg_load *load)
{
	json_t *object = json_object();

	put_real(object, "askedFrom", load->phase->rate.from);
	put_real(object, "askedTo", load->phase->rate.to);
	put_real(object, "sent", lg_load_rate(load, load->counters.sent, load->last_sent));
	put_real(object, "acked", lg_load_rate(load, load->counters.acked, lg_load_end(load)));
	if (load->phase->workload)
		put_real(object, "responses", lg_load_rate(load, load->responses, lg_load_end(load)));
	put_real(object, "recordsPerRequest", load->records_per_request);
	return object;
}

static json_t *ramp_json(const struct lg_ramp *ramp)
{
	struct lg_ramp_result result = lg_ramp_result(ramp);

	return json_pack("{s:f, s:f, s:b}", "latencyLimitMs", (double)ramp->limit / 1e6, "highestRate",
			 result.highest_rate, "isTop", result.is_top);
}

static json_t *guarantee_json(const struct lg_guarantee *guarantee)
{
	json_t *object = json_object();

	put_bool(object, "kept", guarantee->kept);
	put_bool(object, "once", guarantee->once);
	put_bool(object, "ordered", guarantee->ordered);
	if (guarantee->counted)
		json_object_set_new(object, "resentAtMost", json_integer(guarantee->resent));
	return object;
}

static json_t *outages_json(const struct lg_load *load)
{
	json_t *array = json_array();

	for (int i = 0; i < load->outages.n; i++) {
		const struct lg_outage *outage = &load->outages.v[i];

		json_array_append_new(array, json_pack("{s:f, s:f}", "at", (double)(outage->from - load->origin) / 1e9,
						       "seconds", (double)(outage->to - outage->from) / 1e9));
	}
	return array;
}

static json_t *lost_json(const struct lg_run *run, int phase)
{
	const struct lg_load *load = &run->phases[phase].load;
	json_t *array = json_array();

	for (const struct lg_lost_range *range = run->lost; range < run->lost + run->nlost; range++) {
		json_t *object;

		if (range->phase != phase)
			continue;
		object = json_object();
		put_text(object, "topic", lg_load_topic(load, range->partition));
		put_int(object, "partition", lg_load_partition(load, range->partition));
		put_int(object, "sequence", range->sequence);
		put_int(object, "records", range->count);
		if (range->offset != LG_NO_OFFSET) {
			put_int(object, "offset", range->offset);
			put_int(object, "ackedFromMs", range->second * 1000);
		}
		json_array_append_new(array, object);
	}
	return array;
}

static void add_aborted(void *ranges, int32_t partition, int64_t offset)
{
	lg_ranges_add(ranges, partition, offset);
}

static json_t *aborted_json(const struct lg_load *load, const struct lg_tally *tally)
{
	json_t *ranges = json_array();

	if (tally->aborted_present > 0 && !load->phase->workload)
		lg_ledger_each_aborted_visible(load->ledger, add_aborted, ranges);
	return ranges;
}

static json_t *phase_json(const struct lg_run *run, int i)
{
	const struct lg_run_phase *phase = &run->phases[i];
	const struct lg_load *load = &phase->load;
	json_t *object = json_object();
	struct lg_tally tally;
	char limit[400];

	put_text(object, "name", load->phase->name);
	if (phase->workload)
		json_object_set_new(object, "workload", lg_workload_json(phase));
	else
		put_text(object, "topic", load->phase->topic);
	put_text(object, "engine", lg_engine_names[load->phase->engine]);
	put_int(object, "acks", load->phase->acks);
	put_text(object, "codec", kw_codec_name(load->phase->codec));
	if (load->phase->dropped_codec)
		put_text(object, "droppedCodec", load->phase->dropped_codec);
	put_bool(object, "complete", load->complete);
	put_bool(object, "rateMissed", lg_load_missed_rate(load));
	put_text(object, "limit", lg_limit_text(load, limit, sizeof limit));
	put_text(object, "error", phase->err.text);
	json_object_set_new(object, "guarantee", guarantee_json(&load->guarantee));
	json_object_set_new(object, "records", counters_json(&load->counters));
	json_object_set_new(object, "perSecond", rates_json(load));
	if (load->ramp.slice_length > 0)
		json_object_set_new(object, "ramp", ramp_json(&load->ramp));
	json_object_set_new(object, "latencyNs", latencies_json(&load->meter));
	json_object_set_new(object, "answers", outcomes_json(&load->outcomes));
	json_object_set_new(object, "rdkafkaView", views_json(phase));
	lg_run_tally(run, i, -1, &tally);
	json_object_set_new(object, "total",
			    tally_json(&tally, run->verified || lg_tally_violations(&tally, &load->guarantee) > 0));
	json_object_set_new(object, "partitions", partitions_json(run, i));
	json_object_set_new(object, "lostRanges", lost_json(run, i));
	json_object_set_new(object, "abortedRanges", aborted_json(load, &tally));
	put_real(object, "unavailableSeconds", (double)load->outages.total / 1e9);
	json_object_set_new(object, "outages", outages_json(load));
	lg_groups_put(phase, object);
	json_object_set(object, "timeline", load->timeline);
	return object;
}

/* ---- steps and reader ---- */

static json_t *fault_json(const struct lg_fault *fault, const struct lg_step_result *result)
{
	json_t *object = json_pack("{s:s, s:s, s:f}", "kind", lg_fault_kind_names[fault->kind], "target",
				   lg_fault_target_names[fault->target], "seconds", fault->seconds);

	if (result->has_node)
		put_int(object, "node", result->node);
	if (result->recovered)
		put_real(object, "recoverySeconds", result->recovery);
	return object;
}

static json_t *evidence_json(const struct kc_evidence *evidence)
{
	json_t *object = json_object();

	put_int(object, "confirmed", evidence->confirmed);
	put_int(object, "unread", evidence->unread);
	put_text(object, "whyUnread", evidence->why_unread);
	return object;
}

static json_t *step_json(const struct lg_step *step, const struct lg_step_result *result)
{
	json_t *object = json_object();
	char text[512];

	put_text(object, "step", step->name ? step->name : lg_step_text(step, text, sizeof text));
	put_real(object, "at", result->at);
	put_bool(object, "done", result->done);
	put_bool(object, "ok", result->ok);
	put_text(object, "error", result->done ? kw_error_name(result->error) : "");
	put_text(object, "expected", kw_error_name(step->error));
	put_text(object, "message", result->message);
	put_text(object, "why", result->why);
	put_real(object, "seconds", result->took);
	if (step->action == LG_STEP_EXEC && result->done)
		put_int(object, "exitCode", result->exit_code);
	if (result->evidence.confirmed + result->evidence.unread > 0 || result->has_wrong_effect)
		json_object_set_new(object, "readBack", evidence_json(&result->evidence));
	if (result->watched_brokers)
		json_object_set_new(object, "disturbedBrokers", json_array());
	for (int i = 0; i < result->ndisturbed; i++)
		json_array_append_new(json_object_get(object, "disturbedBrokers"), json_integer(result->disturbed[i]));
	if (step->action == LG_STEP_FAULT)
		json_object_set_new(object, "fault", fault_json(&step->fault, result));
	return object;
}

static json_t *steps_json(const struct lg_run *run)
{
	json_t *array = json_array();

	for (int i = 0; run->steps && i < run->plan->nsteps && !lg_steps_result(run->steps, i)->omitted; i++)
		json_array_append_new(array, step_json(&run->plan->steps[i], lg_steps_result(run->steps, i)));
	return array;
}

static json_t *reading_json(const struct lg_reader_partition *at)
{
	json_t *object = json_object();

	put_text(object, "topic", at->topic);
	put_int(object, "partition", at->partition);
	put_int(object, "from", at->begin);
	put_int(object, "to", at->position);
	put_int(object, "records", at->records);
	put_int(object, "bytes", at->bytes);
	put_int(object, "foreign", at->foreign);
	put_int(object, "corrupt", at->corrupt);
	put_int(object, "stray", at->stray);
	put_int(object, "badBatches", at->bad_batches);
	put_text(object, "damage", at->damage);
	put_text(object, "trouble", at->trouble);
	return object;
}

static json_t *reader_json(const struct lg_reader *reader, bool complete)
{
	json_t *object = json_object(), *partitions = json_array();

	put_bool(object, "complete", complete);
	put_int(object, "throttledResponses", lg_reader_throttled(reader));
	json_object_set_new(object, "endToEndNs", lg_hist_json(lg_reader_latency(reader)));
	for (size_t i = 0; i < lg_reader_count(reader); i++)
		json_array_append_new(partitions, reading_json(lg_reader_at(reader, i)));
	json_object_set_new(object, "partitions", partitions);
	return object;
}

static json_t *final_read_json(const struct lg_run *run)
{
	json_t *partitions = json_array();

	for (size_t i = 0; i < run->nlogs; i++) {
		const struct lg_log_check *log = &run->logs[i];
		json_t *object = json_object();

		put_text(object, "topic", log->topic);
		put_int(object, "partition", log->partition);
		put_bool(object, "complete", log->complete);
		put_int(object, "logStart", log->log_start);
		put_int(object, "logEnd", log->log_end);
		put_bool(object, "endWentBack", lg_log_went_back(log));
		put_int(object, "acknowledgedTwice", log->reused);
		put_int(object, "records", log->records);
		put_int(object, "foreign", log->foreign);
		put_int(object, "stray", log->stray);
		put_text(object, "damage", log->damage);
		json_array_append_new(partitions, object);
	}
	return json_pack("{s:b, s:f, s:o, s:o}", "complete", run->verified, "at", run->verify_began, "addedHeaders",
			 lg_added_headers_json(&run->added_headers), "partitions", partitions);
}

/* ---- whole results ---- */

static json_t *new_result(const char *target)
{
	json_t *object = json_object();

	put_text(object, "program", "loadgen " KASSAY_VERSION);
	put_text(object, "target", target);
	return object;
}

json_t *lg_result_json(const struct lg_run *run)
{
	json_t *object = new_result(run->plan->bootstrap), *phases = json_array();
	char id[17];

	snprintf(id, sizeof id, "%016" PRIx64, run->id);
	put_text(object, "name", run->plan->name ? run->plan->name : "");
	put_text(object, "run", id);
	put_int(object, "seed", (int64_t)run->plan->seed);
	put_int(object, "beganMs", run->began_ms);
	put_int(object, "startMs", run->start_ms);
	put_int(object, "startAtMs", run->plan->start_at / LG_MS);
	put_real(object, "seconds", run->seconds);
	put_int(object, "exit", lg_run_exit(run));
	put_int(object, "violations", lg_run_violations(run));
	put_text(object, "doubt", run->doubt);
	json_object_set_new(object, "findings", lg_violations_json(run));
	json_object_set_new(object, "histories", lg_histories_json(run));
	for (int i = 0; i < run->plan->nphases; i++)
		json_array_append_new(phases, phase_json(run, i));
	json_object_set_new(object, "phases", phases);
	json_object_set_new(object, "steps", steps_json(run));
	lg_around_steps(object);
	if (run->levels_before || run->levels_after)
		json_object_set_new(object, "metadataVersion", json_pack("{s:O*, s:O*}", "before", run->levels_before,
									 "after", run->levels_after));
	if (run->reader) {
		json_object_set_new(object, "reader", reader_json(run->reader, run->verified));
		json_object_set_new(object, "finalRead", final_read_json(run));
	}
	if (run->plan->worker.count > 0)
		json_object_set_new(object, "worker", json_pack("{s:i, s:i}", "index", run->plan->worker.index, "count",
								run->plan->worker.count));
	lg_headline_put(object);
	return object;
}

json_t *lg_fetch_json(struct lg_reader *reader, const char *target, double seconds, bool complete)
{
	json_t *object = new_result(target);

	put_real(object, "seconds", seconds);
	put_int(object, "duplicated", lg_reader_streams(reader)->duplicated);
	put_int(object, "skipped", lg_reader_streams(reader)->skipped);
	put_int(object, "aborted", lg_reader_streams(reader)->aborted);
	put_int(object, "throttledResponses", lg_reader_throttled(reader));
	json_object_set_new(object, "reader", reader_json(reader, complete));
	return object;
}

json_t *lg_wire_fetch_json(const struct lg_fetch_stats *stats, const char *target)
{
	json_t *object = new_result(target);

	put_int(object, "requests", stats->requests);
	put_int(object, "withRecords", stats->with_records);
	put_int(object, "withoutRecords", stats->without_records);
	put_int(object, "unanswered", stats->unanswered);
	put_int(object, "notSent", stats->not_sent);
	put_int(object, "heldBack", stats->held);
	put_int(object, "throttledResponses", stats->throttled);
	put_int(object, "records", stats->records);
	put_int(object, "bytes", stats->bytes);
	put_int(object, "intact", stats->intact);
	put_int(object, "corrupt", stats->corrupt);
	put_int(object, "foreign", stats->foreign);
	put_text(object, "damage", stats->damage);
	json_object_set_new(object, "latencyNs", latencies_json(&stats->meter));
	json_object_set_new(object, "emptyNs", lg_hist_json(&stats->empty));
	json_object_set_new(object, "answers", outcomes_json(&stats->outcomes));
	return object;
}

int lg_result_write(json_t *result, const char *directory, struct kt_err *err)
{
	char path[1024];

	if (!result)
		return kt_fail(err, KT_ENOMEM, "cannot write result.json: out of memory");
	snprintf(path, sizeof path, "%s/result.json", directory);
	return kt_json_write(path, result, JSON_INDENT(2), err);
}
