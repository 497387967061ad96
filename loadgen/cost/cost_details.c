#include "loadgen/cost/cost_details.h"

#include "loadgen/cost/format.h"
#include "loadgen/cost/memory.h"
#include "loadgen/cost/profile_report.h"
#include "loadgen/run/members.h"

static void add_effect(struct kt_table *table, const struct lg_effect *effect, double unit, int places)
{
	kt_table_add(table, "%.*f", places, effect->a / unit);
	kt_table_add(table, "%.*f", places, effect->b / unit);
	kt_table_add(table, "%+.*f [%+.*f, %+.*f]", places, effect->ns.at / unit, places, effect->ns.low / unit, places,
		     effect->ns.high / unit);
}

static void print_apis(const struct lg_cost *cost, FILE *out)
{
	struct kt_table table;

	kt_table_init(&table, "  latency by API (us)", "% of requests", "p50 A", "p50 B", "B - A [95 % CI]", "p99 A",
		      "p99 B", "B - A [95 % CI]", NULL);
	for (int api = 0; api < LG_APIS; api++) {
		if (cost->apis[api].share == 0)
			continue;
		kt_table_add(&table, "  %s", kw_api_name(lg_api_keys[api]));
		kt_table_add(&table, "%.1f", cost->apis[api].share * 100);
		add_effect(&table, &cost->apis[api].p50, 1e3, 0);
		add_effect(&table, &cost->apis[api].p99, 1e3, 0);
	}
	lg_print_table(&table, out);
}

static void print_memory(const struct lg_cost_spec *spec, const struct lg_memory *memory, FILE *out)
{
	const struct lg_growth *heap = &memory->gauges[LG_HEAP];
	struct kt_table table;

	kt_table_init(&table, "  memory", "A", "B", "B - A [95 % CI]", NULL);
	kt_table_add(&table, "  heap growth, bytes per request");
	add_effect(&table, &heap->retained, 1, 1);
	if (memory->gauges[LG_RESIDENT].level > 0) {
		kt_table_add(&table, "  RSS growth, bytes per request");
		add_effect(&table, &memory->gauges[LG_RESIDENT].retained, 1, 1);
	}
	if (memory->is_jvm) {
		kt_table_add(&table, "  heap allocation, bytes per request");
		add_effect(&table, &memory->allocated, 1, 0);
		kt_table_add(&table, "  heap allocation at this request rate, MB/s");
		add_effect(&table, &memory->allocated, 1e6 / spec->rate, 1);
	}
	lg_print_table(&table, out);
	fprintf(out,
		"  with the change (B), the heap %s during the last %lld of %lld requests; its size %s is %.1f MB\n",
		heap->growing && !heap->stopped ? "was still growing" : "was stable",
		(long long)(heap->stopped ? memory->total_requests - heap->grew_until : memory->requests),
		(long long)memory->total_requests,
		memory->is_jvm ? "after garbage collection" : "excluding the partition logs", heap->level / 1e6);
	for (int gauge = LG_RESIDENT; gauge < LG_GAUGES && memory->gauges[LG_RESIDENT].level > 0; gauge++)
		fprintf(out, "%s%s %.0f%s (%s)%s", gauge == LG_RESIDENT ? "  " : ", ", lg_gauges[gauge].name,
			memory->gauges[gauge].level / (gauge == LG_RESIDENT ? 1e6 : 1),
			gauge == LG_RESIDENT ? " MB" : "", memory->gauges[gauge].growing ? "growing" : "stable",
			gauge + 1 == LG_GAUGES ? "\n" : "");
}

static void print_sweep(const json_t *sweep, FILE *out)
{
	static const char *const sides[] = {"a", "b"};
	struct kt_table table;
	json_t *entry;
	size_t i;

	kt_table_init(&table, "  rate sweep", "A: requests/s", "p50 (us)", "p99 (us)", "B: requests/s", "p50 (us)",
		      "p99 (us)", NULL);
	json_array_foreach (json_object_get(sweep, "rates"), i, entry) {
		kt_table_add(&table, "%.10g", lg_number(entry, "rate"));
		for (int side = LG_A; side <= LG_B; side++) {
			const json_t *point = json_object_get(entry, sides[side]);

			kt_table_add(&table, "%.0f", lg_number(point, "throughput"));
			kt_table_add(&table, "%.0f", lg_number(point, "p50") / 1e3);
			kt_table_add(&table, "%.0f", lg_number(point, "p99") / 1e3);
		}
	}
	lg_print_table(&table, out);
	for (int side = LG_A; side <= LG_B; side++) {
		double rate = lg_number(json_object_get(sweep, "saturatesAt"), sides[side]);

		if (rate > 0)
			fprintf(out, "  %c saturates at %.10g requests/s\n", "AB"[side], rate);
		else
			fprintf(out, "  %c sustains all of the measured rates\n", "AB"[side]);
	}
}

void lg_cost_print_details(const struct lg_cost_spec *spec, const struct lg_cost *cost, FILE *out)
{
	const json_t *sweep = json_object_get(cost->details, "sweep");

	if (spec->rate > 0)
		fprintf(out, "  longest response time after the warm-up: A %.1f ms, B %.1f ms\n",
			(double)cost->stalls[LG_A].longest[0] / 1e6, (double)cost->stalls[LG_B].longest[0] / 1e6);
	if (spec->workload.name)
		print_apis(cost, out);
	if (cost->memory.readings)
		print_memory(spec, &cost->memory, out);
	if (sweep)
		print_sweep(sweep, out);
	if (cost->profile)
		lg_profile_print(cost->profile, out);
	else if (spec->rate > 0)
		fputc('\n', out);
}

/* ---- JSON ---- */

json_t *lg_interval_json(const struct lg_interval *interval)
{
	return json_pack("{s:f, s:f, s:f}", "at", interval->at, "low", interval->low, "high", interval->high);
}

json_t *lg_effect_json(const struct lg_effect *effect)
{
	return json_pack("{s:I, s:f, s:f, s:o, s:o}", "quads", (json_int_t)effect->n, "aNs", effect->a, "bNs",
			 effect->b, "differenceNs", lg_interval_json(&effect->ns), "share",
			 lg_interval_json(&effect->share));
}

static json_t *apis_json(const struct lg_cost *cost)
{
	json_t *json = json_object();

	for (int api = 0; api < LG_APIS; api++) {
		const struct lg_api_latency *one = &cost->apis[api];

		if (one->share > 0)
			json_object_set_new(
				json, kw_api_name(lg_api_keys[api]),
				json_pack("{s:f, s:o, s:o, s:o}", "share", one->share, "p50", lg_effect_json(&one->p50),
					  "p50Same", lg_effect_json(&one->p50_same), "p99", lg_effect_json(&one->p99)));
	}
	return json;
}

static json_t *bytes_json(const struct lg_effect *effect)
{
	return json_pack("{s:f, s:f, s:o}", "aBytes", effect->a, "bBytes", effect->b, "differenceBytes",
			 lg_interval_json(&effect->ns));
}

static json_t *process_json(const struct lg_memory *memory)
{
	json_t *json = json_object();

	for (int gauge = LG_RESIDENT; gauge < LG_GAUGES; gauge++) {
		const struct lg_growth *growth = &memory->gauges[gauge];

		if (growth->level > 0)
			json_object_set_new(json, lg_gauges[gauge].key,
					    json_pack("{s:I, s:o, s:b}", "level", (json_int_t)growth->level,
						      "perRequest", lg_interval_json(&growth->retained.ns), "growing",
						      growth->growing));
	}
	return json;
}

static json_t *memory_json(const struct lg_cost_spec *spec, const struct lg_memory *memory)
{
	const struct lg_growth *heap = &memory->gauges[LG_HEAP];

	return json_pack("{s:o, s:o?, s:b, s:I, s:I, s:o, s:o?, s:O}", "retained", bytes_json(&heap->retained),
			 "allocated", memory->is_jvm ? bytes_json(&memory->allocated) : NULL, "growing",
			 lg_memory_is_growing(memory), "requests", (json_int_t)memory->requests, "heapBytes",
			 (json_int_t)heap->level, "process", process_json(memory), "maxGrowth",
			 spec->has_max_growth ? json_real(spec->max_growth) : NULL, "readings", memory->readings);
}

void lg_cost_put_details(const struct lg_cost_spec *spec, const struct lg_cost *cost, json_t *json)
{
	const struct lg_workload *workload = &spec->workload;

	if (workload->name) {
		json_object_set_new(json, "workload",
				    json_pack("{s:s, s:i, s:i, s:i, s:i}", "name", workload->name, "clients",
					      workload->clients, "topics", workload->topics, "partitions",
					      workload->partitions, "groups", workload->groups));
		json_object_set_new(json, "apis", apis_json(cost));
	}
	if (spec->rate > 0)
		json_object_set_new(json, "longestResponseNs",
				    json_pack("{s:I, s:I}", "a", (json_int_t)cost->stalls[LG_A].longest[0], "b",
					      (json_int_t)cost->stalls[LG_B].longest[0]));
	if (cost->memory.readings)
		json_object_set_new(json, "memory", memory_json(spec, &cost->memory));
	if (cost->profile)
		json_object_set(json, "profile", cost->profile);
}
