#include "loadgen/run/phase_tables.h"

#include <string.h>

#include "loadgen/run/members.h"
#include "loadgen/run/table.h"

#define LATENCY_HEADS "p50", "p90", "p99", "p99.9", "max"

/* A count that the result lacks is not zero. */
static void add_count(json_t *table, const json_t *object, const char *name)
{
	if (json_object_get(object, name))
		lg_table_cell(table, "%lld", lg_integer(object, name));
	else
		lg_table_cell(table, "-");
}

static void add_latencies(json_t *table, const json_t *hist)
{
	static const char *const percentiles[] = {LATENCY_HEADS};

	for (size_t i = 0; i < sizeof percentiles / sizeof *percentiles; i++) {
		if (lg_integer(hist, "count") > 0)
			lg_table_cell(table, "%.3f", lg_number(hist, percentiles[i]) / 1e6);
		else
			lg_table_cell(table, "-");
	}
}

static void add_asked_rate(json_t *table, double from, double to)
{
	if (from + to == 0)
		lg_table_cell(table, "-");
	else if (from == to)
		lg_table_cell(table, "%.1f", from);
	else
		lg_table_cell(table, "%.1f to %.1f", from, to);
}

/* ---- any phase ---- */

static void add_load(json_t *tables, const json_t *phase)
{
	const json_t *workload = json_object_get(phase, "workload"), *rates = json_object_get(phase, "perSecond");
	json_t *table = lg_table_new(tables, "Load", "phase", "load", "rate in", "requested", "reached",
				     "writes unavailable, s", NULL);

	lg_table_row(table, lg_string(phase, "name"));
	if (workload)
		lg_table_cell(table, "workload %s", lg_string(workload, "name"));
	else
		lg_table_cell(table, "topic %s, engine %s", lg_string(phase, "topic"), lg_string(phase, "engine"));
	lg_table_cell(table, "%s/s", workload ? "the workload's requests" : "records");
	add_asked_rate(table, lg_number(rates, "askedFrom"), lg_number(rates, "askedTo"));
	lg_table_cell(table, "%.1f", lg_number(rates, workload ? "responses" : "acked"));
	lg_table_cell(table, "%.1f", lg_number(phase, "unavailableSeconds"));
}

static void add_records(json_t *tables, const json_t *phase)
{
	static const char *const findings[] = {"read", "lost", "duplicated", "reordered", "corrupt"};
	const json_t *records = json_object_get(phase, "records");
	json_t *table = lg_table_new(tables, "Records", "phase", "acked", "acked/s", "rejected", "failed", "read",
				     "lost", "duplicated", "reordered", "corrupt", NULL);

	lg_table_row(table, lg_string(phase, "name"));
	add_count(table, records, "acked");
	lg_table_cell(table, "%.1f", lg_number(json_object_get(phase, "perSecond"), "acked"));
	lg_table_cell(table, "%.0f", lg_number(records, "refused") + lg_number(records, "refusedWithBatch"));
	lg_table_cell(table, "%.0f", lg_number(records, "failed") + lg_number(records, "unknown"));
	for (size_t i = 0; i < sizeof findings / sizeof *findings; i++)
		add_count(table, json_object_get(phase, "total"), findings[i]);
}

void lg_summary_tables(json_t *tables, const json_t *phase)
{
	json_t *table;

	add_load(tables, phase);
	add_records(tables, phase);
	table = lg_table_new(tables, "Response time, ms", "phase", "of", LATENCY_HEADS, NULL);
	lg_table_row(table, lg_string(phase, "name"));
	lg_table_cell(table, "%s", json_object_get(phase, "workload") ? "scheduled requests" : "writes");
	add_latencies(table, json_object_get(json_object_get(phase, "latencyNs"), "response"));
}

void lg_error_table(json_t *tables, const json_t *phase)
{
	json_t *table = lg_table_new(tables, "Errors", "error", "for", "count", "expected", "first one", NULL);
	const json_t *answer;
	size_t i;

	json_array_foreach (json_object_get(phase, "answers"), i, answer) {
		const char *kind = lg_string(answer, "of");

		lg_table_row(table, lg_string(answer, "error"));
		lg_table_cell(table, "%s", strcmp(kind, "legal") == 0 ? "valid" : kind);
		add_count(table, answer, "operations");
		lg_table_cell(table, "%s", json_is_true(json_object_get(answer, "expected")) ? "yes" : "no");
		lg_table_cell(table, "%s", lg_string(answer, "example"));
	}
}

/* ---- a workload ---- */

static void add_apis(json_t *tables, const json_t *workload)
{
	json_t *table = lg_table_new(tables, "APIs, with their response times in ms", "API", "responses", "failed",
				     LATENCY_HEADS, "share", NULL);
	const json_t *failed = json_object_get(workload, "failed");
	double responses = lg_number(workload, "responses");
	const char *api;
	json_t *hist;

	json_object_foreach (json_object_get(workload, "apis"), api, hist) {
		if (lg_integer(hist, "count") == 0 && lg_integer(failed, api) == 0)
			continue;
		lg_table_row(table, api);
		add_count(table, hist, "count");
		add_count(table, failed, api);
		add_latencies(table, hist);
		lg_table_cell(table, "%5.1f %%", responses > 0 ? 100 * lg_number(hist, "count") / responses : 0);
	}
}

static void add_producers(json_t *tables, const json_t *workload)
{
	json_t *table =
		lg_table_new(tables, "Producers, with their Produce requests per second and response times in ms",
			     "class", "clients", "acks", "requested", "reached", "missed", "records",
			     "lost with leader", LATENCY_HEADS, NULL);
	const json_t *producers;
	size_t i;

	json_array_foreach (json_object_get(workload, "producers"), i, producers) {
		lg_table_row(table, lg_string(producers, "name"));
		add_count(table, producers, "clients");
		lg_table_cell(table, "%s", lg_string(producers, "acks"));
		add_asked_rate(table, lg_number(producers, "asked"), lg_number(producers, "asked"));
		lg_table_cell(table, "%.1f", lg_number(producers, "reached"));
		lg_table_cell(table, "%s", json_is_true(json_object_get(producers, "rateMissed")) ? "yes" : "no");
		add_count(table, producers, "records");
		add_count(table, producers, "lostWithLeader");
		add_latencies(table, json_object_get(producers, "latency"));
	}
}

static void add_consumers(json_t *tables, const json_t *workload)
{
	json_t *table = lg_table_new(tables, "Consumers, with their lag in records", "class", "protocol", "groups",
				     "members", "records", "MB", "final lag", "max lag", "unavailable, s", NULL);
	json_t *latencies = lg_table_new(tables, "End-to-end latency, ms", "class", LATENCY_HEADS, NULL);
	const json_t *consumers;
	size_t i;

	json_array_foreach (json_object_get(workload, "consumers"), i, consumers) {
		lg_table_row(table, lg_string(consumers, "name"));
		lg_table_cell(table, "%s", lg_string(consumers, "protocol"));
		add_count(table, consumers, "groups");
		add_count(table, consumers, "members");
		add_count(table, consumers, "records");
		lg_table_cell(table, "%.3f", lg_number(consumers, "bytes") / 1e6);
		add_count(table, consumers, "lag");
		add_count(table, consumers, "maxLag");
		lg_table_cell(table, "%.1f", lg_number(consumers, "unavailableSeconds"));
		lg_table_row(latencies, lg_string(consumers, "name"));
		add_latencies(latencies, json_object_get(consumers, "endToEnd"));
	}
}

static void add_brokers(json_t *tables, const json_t *workload)
{
	json_t *table =
		lg_table_new(tables, "Brokers, with their response times in ms, without Fetch requests that wait",
			     "broker", "requests", "failed", "MB in", "MB out", LATENCY_HEADS, NULL);
	const char *id;
	json_t *broker;

	json_object_foreach (json_object_get(workload, "brokers"), id, broker) {
		lg_table_row(table, id);
		add_count(table, broker, "requests");
		add_count(table, broker, "failed");
		lg_table_cell(table, "%.3f", lg_number(broker, "bytesIn") / 1e6);
		lg_table_cell(table, "%.3f", lg_number(broker, "bytesOut") / 1e6);
		add_latencies(table, json_object_get(broker, "latency"));
	}
}

void lg_workload_tables(json_t *tables, const json_t *phase)
{
	const json_t *workload = json_object_get(phase, "workload");

	add_apis(tables, workload);
	add_producers(tables, workload);
	add_consumers(tables, workload);
	add_brokers(tables, workload);
}
