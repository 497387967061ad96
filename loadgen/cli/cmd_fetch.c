#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/text/file.h"
#include "lib/text/number.h"
#include "lib/text/opt.h"
#include "loadgen/workload/clock.h"
#include "loadgen/client/cluster.h"
#include "loadgen/client/fallback.h"
#include "loadgen/cli/commands.h"
#include "loadgen/run/report.h"
#include "loadgen/engine/aborts.h"
#include "loadgen/engine/wire_fetch.h"
#include "loadgen/cli/options.h"
#include "loadgen/cli/output.h"

#define IDLE_MS 10000

static struct lg_plan plan;

static struct {
	const char *topic, *out, *from;
	int engine, in_flight;
	double rate, duration;
	int64_t count;
	struct kt_list properties;
} given = {.from = "earliest", .engine = -1, .in_flight = LG_PHASE_IN_FLIGHT};

static const struct kt_opt options[] = {
	KT_GROUP("Target"),
	KT_STR('b', "bootstrap-server", "HOST:PORT", &plan.bootstrap, "bootstrap servers, separated by commas"),
	LG_OPT_COMMAND_CONFIG(&plan.command_config),
	KT_STR('t', "topic", "NAME", &given.topic, "topic to read"),
	KT_STR(0, "from", "WHERE", &given.from,
	       "start position: earliest (default), latest, or an offset that applies to every partition"),
	KT_GROUP("Load"),
	KT_CHOICE('e', "engine", "NAME", &given.engine, lg_engine_names,
		  "rdkafka (default): read with librdkafka's consumer; wire: send individual Fetch requests that do "
		  "not wait for data. If this option is omitted and librdkafka cannot connect, loadgen reads with its "
		  "built-in consumer"),
	KT_REAL('r', "rate", "R", &given.rate, 0.001, 1e8,
		"maximum records per second (rdkafka engine), or Fetch requests per second (wire engine)"),
	KT_REAL('d', "duration", "S", &given.duration, 0.001, 1e6,
		"duration in seconds; by default, the rdkafka engine stops at the topic's current end offsets"),
	KT_INT64('n', "records", "N", &given.count, 1, INT64_C(1) << 40,
		 "stop after this many records (rdkafka engine) or Fetch requests (wire engine)"),
	KT_INT(0, "in-flight", "N", &given.in_flight, 1, 10000,
	       "maximum requests in flight per connection (wire engine only; default 32)"),
	KT_LIST('X', "property", "NAME=VALUE", &given.properties,
		"librdkafka configuration property; may be repeated. security.protocol and sasl.* also apply to the "
		"connections that loadgen opens without librdkafka"),
	KT_GROUP("Output"),
	KT_STR('o', "out", "DIR", &given.out, "write result.json to this directory"),
	KT_END
};

static int clear_output(const char *dir, const struct kt_clearing *how, struct kt_err *err)
{
	return lg_output_clear(dir, &(struct lg_worker){0}, how, err);
}

static const struct kt_cli cli = {
	.program = "loadgen fetch",
	.about = "Reads a topic and checks that every record written by loadgen has the right checksum and contents, "
		"and is in the partition that it was sent to, unless it is a copy from another topic.\n\n"
		"The rdkafka engine reads without a consumer group, as fast as possible or up to --rate. It measures "
		"latency from the scheduled send time stored in each record, so the latency is valid only on the "
		"machine that produced the records. "
		"The wire engine sends Fetch requests at a set rate and measures latency from each request's "
		"scheduled send time; empty responses are reported separately.",
	.options = options,
	.clear_output = clear_output,
	.out = &given.out,
	.examples =
		"loadgen fetch -b localhost:9092 -t load\n"
		"loadgen fetch -b localhost:9092 -t load -e wire --rate 500 -d 10\n"
		"\n"
		"loadgen fetch -b localhost:9092 -t load --from latest --duration 30",
	.common = "bootstrap-server command-config topic from engine rate duration out",
	.exits = {"no record is corrupt; with the rdkafka engine, none is missing or duplicated either",
		  "a record is corrupt, or the broker returned an error",
		  "invalid usage, an unknown topic, or the output directory cannot be used",
		  "the cluster cannot be reached, or the disk is full",
		  "records are missing or duplicated, none of loadgen's was read, the run was interrupted, a partition "
		  "was not read to its end, or a request was not sent"},
};

/* ---- where to begin and to end ---- */

static int begin_of(const struct lg_range *range, int64_t *begin, struct kt_err *err)
{
	if (strcmp(given.from, "earliest") == 0)
		*begin = range->begin;
	else if (strcmp(given.from, "latest") == 0)
		*begin = range->end;
	else if (kt_parse_int(given.from, 0, INT64_MAX, begin, NULL))
		return kt_fail(err, KT_EUSAGE, "--from must be earliest, latest or an offset, not \"%s\"", given.from);
	return 0;
}

/* Begin and end of each partition: where to read. *ranges is the caller's to free. */
static int find_ranges(struct lg_range **ranges, int32_t *n, struct kt_err *err)
{
	int rc = lg_cluster_ranges(&plan, given.topic, ranges, n, err);

	for (int32_t p = 0; p < *n && rc == 0; p++)
		rc = begin_of(&(*ranges)[p], &(*ranges)[p].begin, err);
	return rc;
}

static int add_partitions(struct lg_reader *reader, const struct lg_range *ranges, int32_t n, struct kt_err *err)
{
	int rc = lg_reader_add(reader, given.topic, n, err);

	for (int32_t p = 0; p < n && rc == 0; p++) {
		lg_reader_set_begin(reader, given.topic, p, ranges[p].begin);
		if (given.duration == 0)
			lg_reader_set_target(reader, given.topic, p, ranges[p].end);
	}
	return rc;
}

/* ---- reading ---- */

static bool enough(const struct lg_reader *reader)
{
	return given.count > 0 && lg_reader_records(reader) >= given.count;
}

/* True when all that was asked for has been read. */
static bool read_all(struct lg_reader *reader, int64_t start)
{
	int64_t end = start + (int64_t)(given.duration * 1e9);

	if (given.duration == 0)
		return lg_reader_wait(reader, IDLE_MS, true);
	while (!lg_stopped() && !enough(reader) && lg_now() < end)
		lg_pause(10 * LG_MS);
	return !lg_stopped();
}

struct totals {
	int64_t records, bytes, foreign, copies, corrupt, bad_batches;
	const char *trouble;
	bool out_of_range;
};

static struct totals sum_up(const struct lg_reader *reader)
{
	struct totals totals = {0};

	for (size_t i = 0; i < lg_reader_count(reader); i++) {
		const struct lg_reader_partition *at = lg_reader_at(reader, i);

		totals.records += at->records;
		totals.bytes += at->bytes;
		totals.foreign += at->foreign;
		totals.copies += at->copies;
		totals.corrupt += at->corrupt;
		totals.bad_batches += at->bad_batches;
		if (at->trouble[0])
			totals.trouble = at->trouble;
		totals.out_of_range = totals.out_of_range || at->out_of_range;
	}
	return totals;
}

static void report(struct lg_reader *reader, const struct totals *totals, double seconds)
{
	const struct kh_hist *latency = lg_reader_latency(reader);

	printf("read %" PRId64 " records, %" PRId64 " bytes in %.2f s: %.1f records/s, %.3f MB/s\n", totals->records,
	       totals->bytes, seconds, (double)totals->records / seconds, (double)totals->bytes / seconds / 1e6);
	printf("  intact %" PRId64 ", corrupt %" PRId64 ", not written by loadgen %" PRId64 "\n",
	       totals->records - totals->corrupt - totals->foreign, totals->corrupt, totals->foreign);
	printf("  duplicated records %" PRId64 ", missing %" PRId64 " (according to the sequence numbers that "
	       "loadgen wrote into the records)\n",
	       lg_reader_streams(reader)->duplicated, lg_reader_streams(reader)->skipped);
	if (lg_reader_streams(reader)->aborted > 0)
		printf("  not missing, but in aborted transactions %" PRId64 "\n", lg_reader_streams(reader)->aborted);
	if (latency->total > 0)
		printf("  latency from scheduled send time to consumption, ms: p50 %.3f, p90 %.3f, p99 %.3f, p99.9 "
		       "%.3f, max %.3f\n",
		       (double)kh_percentile(latency, 50) / 1e6, (double)kh_percentile(latency, 90) / 1e6,
		       (double)kh_percentile(latency, 99) / 1e6, (double)kh_percentile(latency, 99.9) / 1e6,
		       (double)kh_max(latency) / 1e6);
	for (size_t i = 0; i < lg_reader_count(reader); i++) {
		const struct lg_reader_partition *at = lg_reader_at(reader, i);

		if (at->damage[0])
			printf("  corrupt data in partition %s-%d: %s\n", at->topic, (int)at->partition, at->damage);
		if (at->trouble[0])
			printf("  %s-%d: %s\n", at->topic, (int)at->partition, at->trouble);
	}
}

static void report_copies(int64_t copies)
{
	if (copies > 0)
		printf("  note: %" PRId64 " records were sent to another topic, so they were checked as copies\n",
		       copies);
}

static void report_quota(int64_t throttled)
{
	if (throttled > 0)
		printf("  note: %" PRId64 " responses were throttled by a quota\n", throttled);
}

/* Prints the verdict as the last line, and returns its exit code. `doubt` may be NULL. */
static int conclude(bool has_failed, bool complete, const char *doubt)
{
	if (has_failed)
		puts("FAIL: the read met corrupt data or an error");
	else if (!complete)
		puts("INCOMPLETE: the read stopped early, so its figures cover only a part of what was requested");
	else if (doubt)
		printf("inconclusive: %s\n", doubt);
	return has_failed ? KT_EXIT_VERDICT : !complete || doubt ? KT_EXIT_INCOMPLETE : KT_EXIT_OK;
}

static int write_result(json_t *result, bool is_whole, struct kt_err *err)
{
	if (!is_whole)
		json_object_set_new(result, KT_FRAGMENT, json_true());
	int rc = given.out ? lg_result_write(result, given.out, err) : 0;

	if (rc == 0)
		kt_outdir_commit(result);
	json_decref(result);
	return rc;
}

static bool has_offsets(const struct lg_range *ranges, int32_t n)
{
	for (int32_t p = 0; p < n; p++)
		if (ranges[p].end > ranges[p].begin)
			return true;
	return false;
}

static const char *nothing_read(const struct lg_range *ranges, int32_t n)
{
	return has_offsets(ranges, n) ? "0 records were read, although offsets follow the start"
				      : "0 records were read, so none was checked";
}

/* Only the run that wrote the records knows which of them were acknowledged. */
static const char *sequence_doubt(const struct lg_streams *streams)
{
	if (streams->skipped > 0)
		return "records are missing: they were lost, rejected or compacted";
	return streams->duplicated > 0 ? "records are duplicated, by the broker or by a producer's retries" : NULL;
}

static void explain_gaps(struct lg_streams *streams)
{
	struct kt_err why = {0};

	if (streams->skipped > 0 && lg_find_aborts(&plan, given.topic, streams, &why))
		fprintf(stderr, "loadgen: note: cannot tell whether the missing records were aborted: %s\n", why.text);
}

static int fetch(struct lg_reader *reader, const struct lg_range *ranges, int32_t n, struct kt_err *err)
{
	struct totals totals;
	int64_t start;
	bool complete;
	double seconds;

	if (add_partitions(reader, ranges, n, err) || lg_reader_start(reader, err))
		return kt_exit_of(err);
	start = lg_now();
	complete = read_all(reader, start);
	seconds = (double)(lg_now() - start) / 1e9;
	lg_reader_stop(reader);
	explain_gaps(lg_reader_streams(reader));
	totals = sum_up(reader);
	report(reader, &totals, seconds);
	if (totals.foreign > 0)
		printf("  note: the contents of %" PRId64 " records of other producers were not checked\n",
		       totals.foreign);
	report_copies(totals.copies);
	report_quota(lg_reader_throttled(reader));
	complete = complete && !totals.trouble;
	bool has_checked = totals.records > totals.foreign, is_whole = complete && has_checked;

	if (write_result(lg_fetch_json(reader, plan.bootstrap, seconds, is_whole), is_whole, err))
		return kt_exit_of(err);
	return conclude(totals.corrupt + totals.bad_batches > 0 || totals.out_of_range, complete,
			totals.records == 0 ? nothing_read(ranges, n)
			: !has_checked      ? "no record is loadgen's, so none was checked"
					    : sequence_doubt(lg_reader_streams(reader)));
}

static int run_reader(const struct lg_range *ranges, int32_t n, struct kt_err *err)
{
	struct lg_reader_opts opts = {.plan = &plan, .rate = given.rate, .most = given.count};
	struct lg_reader *reader = NULL;
	int status;

	if (lg_choose_engine(&plan, given.engine == LG_RDKAFKA, given.duration, &opts.engine, err) ||
	    lg_reader_new(&opts, NULL, NULL, &reader, err))
		status = kt_exit_of(err);
	else
		status = fetch(reader, ranges, n, err);
	lg_reader_free(reader);
	return status;
}

/* ---- the engine wire ---- */

static void report_wire(const struct lg_fetch_stats *stats)
{
	double seconds = stats->last > stats->started ? (double)(stats->last - stats->started) / 1e9 : 0;

	printf("sent %" PRId64 " requests in %.2f s: %" PRId64 " responses with records, %" PRId64 " without, %" PRId64
	       " unanswered\n",
	       stats->requests, seconds, stats->with_records, stats->without_records, stats->unanswered);
	printf("  read %" PRId64 " records, %.3f MB/s of batches; intact %" PRId64 ", corrupt %" PRId64 ", not written "
	       "by loadgen %" PRId64 "\n",
	       stats->records, seconds > 0 ? (double)stats->bytes / seconds / 1e6 : 0, stats->intact, stats->corrupt,
	       stats->foreign);
	lg_report_latencies(&stats->meter, stdout);
	if (stats->not_sent > 0)
		printf("  %" PRId64 " requests were not sent and are not in these figures: %s\n", stats->not_sent,
		       stats->not_sent_why);
	if (stats->empty.total > 0)
		printf("  response time of empty responses, ms: p50 %.3f, p99 %.3f, max %.3f\n",
		       (double)kh_percentile(&stats->empty, 50) / 1e6, (double)kh_percentile(&stats->empty, 99) / 1e6,
		       (double)kh_max(&stats->empty) / 1e6);
	for (int i = 0; i < stats->outcomes.n; i++) {
		const struct lg_outcome *outcome = &stats->outcomes.v[i];

		printf("  %" PRId64 " requests ended with %s (%d)%s%s\n",
		       outcome->count, lg_code_name(outcome->code), outcome->code,
		       outcome->text[0] ? ": " : "", outcome->text);
	}
	if (stats->damage[0])
		printf("  first corrupt record or batch: %s\n", stats->damage);
	if (stats->held > 0)
		printf("  note: %" PRId64 " requests were delayed because their connection had "
					  "reached the --in-flight limit\n", stats->held);
	report_copies(stats->copies);
	report_quota(stats->throttled);
}

static int run_wire(const struct lg_range *ranges, int32_t n, struct kt_err *err)
{
	struct lg_fetch_opts opts = {
		.bootstrap = lg_plan_brokers(&plan), .login = &plan.login, .topic = given.topic, .npartitions = n,
		.rate = {given.rate, given.rate, given.duration, given.count, false}, .seed = plan.seed,
		.in_flight = given.in_flight, .max_bytes = 1 << 20,
	};
	int64_t *begins = calloc((size_t)n, sizeof *begins);
	struct lg_fetch_stats stats;
	int status;

	for (int32_t p = 0; begins && p < n; p++)
		begins[p] = ranges[p].begin;
	opts.begins = begins;
	if (!begins)
		kt_fail(err, KT_ENOMEM, "out of memory for %d partitions", (int)n);
	if (lg_fetch_stats_init(&stats, err) || !begins || lg_wire_fetch(&opts, &stats, err)) {
		status = kt_exit_of(err);
	} else {
		bool complete = !lg_stopped() && stats.not_sent == 0 && stats.unanswered == 0;
		/* Empty responses of a quiet topic are a load of their own, whose latency is measured. */
		const char *doubt = !stats.records && has_offsets(ranges, n) ? nothing_read(ranges, n) : NULL;

		report_wire(&stats);
		if (write_result(lg_wire_fetch_json(&stats, plan.bootstrap), complete && !doubt, err))
			status = KT_EXIT_USAGE;
		else
			status = conclude(stats.corrupt + stats.outcomes.unexpected > 0, complete, doubt);
	}
	lg_fetch_stats_fini(&stats);
	free(begins);
	return status;
}

/* ---- the command ---- */

static int check(struct kt_err *err)
{
	if (!plan.bootstrap || !given.topic)
		return kt_fail(err, KT_EUSAGE, "--%s is missing", plan.bootstrap ? "topic" : "bootstrap-server");
	if (given.engine == LG_WIRE && given.duration == 0 && given.count == 0)
		return kt_fail(err, KT_EUSAGE, "the wire engine (--engine wire) needs --duration or --records");
	if (given.out && kt_file_make_dir(given.out, err))
		return err->code;
	return lg_properties_cut(&plan.arena, given.properties.v, given.properties.n, &plan.properties, err);
}

static int run(struct kt_err *err)
{
	struct lg_range *ranges = NULL;
	int32_t n;
	int status;

	if (check(err))
		return KT_EXIT_USAGE;
	if (lg_cluster_open(&plan, err) || find_ranges(&ranges, &n, err)) {
		lg_blame_signal(err);
		status = lg_exit_of(err);
	} else {
		status = given.engine == LG_WIRE ? run_wire(ranges, n, err) : run_reader(ranges, n, err);
	}
	free(ranges);
	return status;
}

int lg_cmd_fetch(int argc, char **argv)
{
	struct kt_err err = {0};
	int status;

	lg_plan_init(&plan);
	if (kt_cli_begin(&cli, &argc, argv, &status)) {
		status = run(&err);
		if (err.code)
			kt_complain(cli.program, &err);
	}
	kt_list_fini(&given.properties);
	lg_plan_fini(&plan);
	return status;
}
