#include "loadgen/cost/cost_details.h"

#include <math.h>

#include "loadgen/cost/format.h"
#include "loadgen/cost/memory.h"
#include "loadgen/cost/profile_report.h"
#include "loadgen/run/members.h"
#include "loadgen/workload/clock.h"

/* Less timer work than this share of a core is not reported. */
#define TIMER_MIN 0.001

/* The two intervals are widened separately, so with few rounds one can cross zero while the other does not. The verdict
 * rests on the ratio, so such a bound of the difference follows from the ratio's. */
struct lg_interval lg_difference(const struct lg_effect *effect)
{
	struct lg_interval difference = effect->ns;

	if (effect->by_t_test)
		return difference;
	if ((difference.low > 0) != (effect->share.low > 0))
		difference.low = effect->share.low * effect->a;
	if ((difference.high < 0) != (effect->share.high < 0))
		difference.high = effect->share.high * effect->a;
	return difference;
}

static void add_latency(struct kt_table *table, const struct lg_effect *effect)
{
	kt_table_add(table, "%s", lg_figure(effect->a, LG_NANOSECONDS).text);
	kt_table_add(table, "%s", lg_figure(effect->b, LG_NANOSECONDS).text);
}

static bool stands_out(const struct lg_cost *cost, const struct lg_api_latency *api)
{
	return api->share > 0 && (api->has_objection || api->p50.ns.low > fmax(cost->v[0].latency[0].ns.high, 0));
}

/* The report and the JSON have every API. */
static void print_apis(const struct lg_cost *cost, FILE *out)
{
	struct kt_table table;

	kt_table_init(&table, "  slowed more than the rest", "share", "p50 A", "p50 B", "p99 A", "p99 B", NULL);
	for (int api = 0; api < LG_APIS; api++) {
		if (!stands_out(cost, &cost->apis[api]))
			continue;
		kt_table_add(&table, "  %s", kw_api_name(lg_api_keys[api]));
		kt_table_add(&table, "%6s", lg_figure(cost->apis[api].share, LG_SHARE).text);
		add_latency(&table, &cost->apis[api].p50);
		add_latency(&table, &cost->apis[api].p99);
	}
	if (table.n > table.ncolumns)
		lg_print_table(&table, out);
	else
		kt_table_fini(&table);
}

/* The last line of the report names any growth. */
static void print_memory(const struct lg_memory *memory, FILE *out)
{
	const struct lg_growth *heap = &memory->gauges[LG_HEAP];

	lg_print_paragraph(out, "  heap growth per request, B - A: %s",
			   lg_interval_figure(&heap->retained.ns, LG_BYTES).text);
}

static void print_sweep(const json_t *sweep, FILE *out)
{
	static const char *const sides[] = {"a", "b"};
	struct kt_table table;
	json_t *entry;
	size_t i;

	kt_table_init(&table, "  rate sweep", "A: requests/s", "p50", "p99", "B: requests/s", "p50", "p99", NULL);
	json_array_foreach (json_object_get(sweep, "rates"), i, entry) {
		kt_table_add(&table, "%.10g", lg_number(entry, "rate"));
		for (int side = LG_A; side <= LG_B; side++) {
			const json_t *point = json_object_get(entry, sides[side]);

			kt_table_add(&table, "%.0f", lg_number(point, "throughput"));
			kt_table_add(&table, "%s", lg_figure(lg_number(point, "p50"), LG_NANOSECONDS).text);
			kt_table_add(&table, "%s", lg_figure(lg_number(point, "p99"), LG_NANOSECONDS).text);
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

static void print_starts(const json_t *starts, FILE *out)
{
	char text[LG_STARTS_MAX * 16] = "";
	json_t *start;
	size_t i;

	json_array_foreach (starts, i, start)
		snprintf(text + strlen(text), sizeof text - strlen(text), "%s%+.1f", i > 0 ? ", " : "",
			 100 * (lg_number(start, "bNs") / lg_number(start, "aNs") - 1));
	if (starts)
		lg_print_paragraph(out, "  change in CPU per request in each of %zu starts: %s %%", i, text);
}

static bool has_timer_work(const struct lg_cost *cost)
{
	return fmax(cost->timer.a, cost->timer.b) >= TIMER_MIN;
}

static void print_timer_work(const struct lg_cost *cost, FILE *out)
{
	const struct lg_effect *timer = &cost->timer;
	struct lg_figure added =
		timer->n > 1 ? lg_interval_figure(&timer->ns, LG_SHARE) : lg_figure(timer->ns.at, LG_SHARE);

	fprintf(out, "  timer work, which goes on without requests: B adds %s of a core to A's %s\n", added.text,
		lg_figure(timer->a, LG_SHARE).text);
	if (fabs(timer->ns.at) >= TIMER_MIN)
		fprintf(out, "    at this rate, that is %s of the change in CPU per request\n",
			lg_figure(timer->ns.at / cost->rate * LG_SECOND, LG_NANOSECONDS).text);
}

void lg_cost_print_details(const struct lg_cost_spec *spec, const struct lg_cost *cost, FILE *out)
{
	const json_t *sweep = json_object_get(cost->details, "sweep");

	fprintf(out,
		"  noise: how far %s may differ\n"
		"  longest response: A %s, B %s\n",
		spec->changes.n > 0 ? "identical brokers" : "two measurements of A",
		lg_figure((double)cost->stalls[LG_A].longest[0], LG_NANOSECONDS).text,
		lg_figure((double)cost->stalls[LG_B].longest[0], LG_NANOSECONDS).text);
	print_starts(json_object_get(cost->details, "starts"), out);
	if (has_timer_work(cost))
		print_timer_work(cost, out);
	if (cost->memory.readings)
		print_memory(&cost->memory, out);
	if (spec->workload.name)
		print_apis(cost, out);
	if (sweep)
		print_sweep(sweep, out);
	if (cost->profile)
		lg_profile_print(cost->profile, out);
	else
		fputc('\n', out);
}

/* ---- JSON ---- */

json_t *lg_interval_json(const struct lg_interval *interval)
{
	return json_pack("{s:f, s:f, s:f}", "at", interval->at, "low", interval->low, "high", interval->high);
}

json_t *lg_effect_json(const struct lg_effect *effect)
{
	struct lg_interval difference = lg_difference(effect);

	return json_pack("{s:I, s:f, s:f, s:o, s:o}", "quads", (json_int_t)effect->n, "aNs", effect->a, "bNs",
			 effect->b, "differenceNs", lg_interval_json(&difference), "share",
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

static json_t *timer_json(const struct lg_effect *timer)
{
	return json_pack("{s:f, s:f, s:o}", "aCores", timer->a, "bCores", timer->b, "differenceCores",
			 timer->n > 1 ? lg_interval_json(&timer->ns) : json_pack("{s:f}", "at", timer->ns.at));
}

static json_t *cluster_json(const struct lg_cluster_load *cluster)
{
	return json_pack("{s:i, s:i, s:o?, s:f}", "brokers", cluster->brokers, "replicationFactor", cluster->replicas,
			 "busiestBroker", cluster->is_fakebroker ? NULL : json_integer(cluster->busiest), "addedCores",
			 cluster->added_cores);
}

void lg_cost_put_details(const struct lg_cost_spec *spec, const struct lg_cost *cost, json_t *json)
{
	const struct lg_workload *workload = &spec->workload;

	if (workload->name) {
		json_object_set_new(json, "workload",
				    json_pack("{s:s, s:i, s:i, s:i, s:i}", "name", workload->name, "clients",
					      workload->totals.clients, "topics", workload->totals.topics, "partitions",
					      workload->topics->partitions, "groups", workload->totals.groups));
		json_object_set_new(json, "apis", apis_json(cost));
	}
	json_object_set_new(json, "longestResponseNs",
			    json_pack("{s:I, s:I}", "a", (json_int_t)cost->stalls[LG_A].longest[0], "b",
				      (json_int_t)cost->stalls[LG_B].longest[0]));
	json_object_set_new(json, "achievedRate",
			    json_pack("{s:f, s:f}", "a", cost->achieved[LG_A], "b", cost->achieved[LG_B]));
	if (cost->cluster.brokers > 0)
		json_object_set_new(json, "cluster", cluster_json(&cost->cluster));
	if (has_timer_work(cost))
		json_object_set_new(json, "timer", timer_json(&cost->timer));
	if (cost->memory.readings)
		json_object_set_new(json, "memory", memory_json(spec, &cost->memory));
	if (cost->profile)
		json_object_set(json, "profile", cost->profile);
}
