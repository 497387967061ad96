/* What a measurement of costs says, for people and as JSON. */
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

#include "lib/text/opt.h"
#include "lib/text/secret.h"
#include "lib/text/table.h"
#include "lib/wire/compress.h"
#include "kw_messages.h"
#include "loadgen/cost/cost_details.h"
#include "loadgen/cost/format.h"
#include "loadgen/cost/harm.h"
#include "loadgen/cost/verdict.h"

enum { HEADLINE_SIZE = 1500 };
enum { P50, P99 }; /* indexes of lg_percentile_names */

static const char *const verdicts[] = {
#define LG_X(symbol, name, exit) [symbol] = name,
	LG_COST_VERDICTS(LG_X)
#undef LG_X
};

/* ---- the machine ---- */

struct machine {
	char system[140], processor[128], date[32];
	long processors;
	double load;                 /* average of the last minute; the measurement's own is in it */
};

static void look_at(struct machine *machine)
{
	char line[256];
	time_t now = time(NULL);
	struct utsname system = {0};
	struct tm utc;
	FILE *f = fopen("/proc/cpuinfo", "r");

	*machine = (struct machine){.processor = "unknown", .processors = sysconf(_SC_NPROCESSORS_ONLN), .load = -1};
	uname(&system);
	snprintf(machine->system, sizeof machine->system, "%s %s", system.sysname, system.release);
	getloadavg(&machine->load, 1);
	gmtime_r(&now, &utc);
	strftime(machine->date, sizeof machine->date, "%Y-%m-%dT%H:%M:%SZ", &utc);
	while (f && fgets(line, sizeof line, f)) {
		if (strncmp(line, "model name", 10) == 0 && strchr(line, ':')) {
			line[strcspn(line, "\n")] = '\0';
			snprintf(machine->processor, sizeof machine->processor, "%.100s", strchr(line, ':') + 2);
			break;
		}
	}
	if (f)
		fclose(f);
	kt_clean(machine->processor);
}

/* ---- words ---- */

static void add_row(struct kt_table *table, const char *name, enum lg_unit unit, const struct lg_effect *effect,
		    const struct lg_effect *same)
{
	kt_table_add(table, "  %s", name);
	kt_table_add(table, "%s", lg_figure(effect->a, unit).text);
	kt_table_add(table, "%s", lg_figure(effect->b, unit).text);
	kt_table_add(table, "%s%s", effect->ns.at < 0 ? "" : "+", lg_figure(effect->ns.at, unit).text);
	kt_table_add(table, "%s", lg_interval_figure(&effect->share, LG_SHARE).text);
	kt_table_add(table, "%s", lg_figure(lg_noise(same), LG_SHARE).text);
}

static void print_under_load(FILE *out, bool has_cpu, const struct lg_comparison *one)
{
	struct kt_table table;
	char name[32];

	kt_table_init(&table, "", "A", "B", "B - A", "change [95 % CI]", "noise", NULL);
	if (has_cpu)
		add_row(&table, "CPU per request", LG_NANOSECONDS, &one->cpu, &one->cpu_same);
	for (int i = 0; i < LG_PERCENTILES; i++) {
		snprintf(name, sizeof name, "%s latency", lg_percentile_names[i]);
		add_row(&table, name, LG_NANOSECONDS, &one->latency[i], &one->latency_same[i]);
	}
	add_row(&table, "max requests/s", LG_COUNT, &one->throughput, &one->throughput_same);
	lg_print_table(&table, out);
}

/* A copy without secrets, or NULL. */
static json_t *options_json(const struct lg_variant *variant)
{
	json_t *copy = json_deep_copy(variant->options), *value;
	const char *name;

	json_object_foreach(copy, name, value)
		if (json_is_string(value))
			json_string_set(value, KT_MASKED_CONFIG(name, json_string_value(value)));
	return copy;
}

static void describe_requests(const struct lg_cost_spec *spec, char *text, size_t size)
{
	const struct lg_workload *workload = &spec->workload;
	const struct lg_requests *requests = &spec->requests;
	char samples[80], values[128];

	if (workload->name) {
		snprintf(text, size, "workload %.200s: %d clients, %d topics, %d groups", workload->name,
			 workload->totals.clients, workload->totals.topics, workload->totals.groups);
		return;
	}
	if (requests->shape.values.n > 0)
		snprintf(values, sizeof values, "from the payload file (%s)",
			 kp_samples_text(&requests->shape.values, samples, sizeof samples));
	else
		snprintf(values, sizeof values, "of %d bytes", requests->size);
	snprintf(text, size, "%s, %d partition%s, %d record%s %s, compression %s",
		 requests->api == LG_BLOCK_PRODUCE ? "Produce" : "Fetch", requests->partitions,
		 requests->partitions > 1 ? "s" : "", requests->records, requests->records > 1 ? "s" : "", values,
		 kw_codec_name(requests->codec));
}

static void print_requests(const struct lg_cost_spec *spec, const struct lg_cost *cost, FILE *out)
{
	char text[320];

	describe_requests(spec, text, sizeof text);
	lg_print_paragraph(out, "%s%s%s", spec->name ? spec->name : "", spec->name ? ": " : "", text);
	fprintf(out, "  %.7g requests/s, %d connection%s, %d rounds, seed %lld\n", cost->rate, cost->connections,
		cost->connections > 1 ? "s" : "", spec->rounds, (long long)spec->seed);
}

static void print_variant(FILE *out, char name, const struct lg_variant *variant)
{
	json_t *options = options_json(variant);
	char *text = json_dumps(options, JSON_ENSURE_ASCII);

	lg_print_paragraph(out, "  %c: %s%s%s%s%s", name, *variant->classes ? variant->classes : "(none)",
			   variant->mode ? ", " : "", variant->mode ? variant->mode : "", text ? " " : "",
			   text ? text : "");
	free(text);
	json_decref(options);
}

/* The name of one of two brokers, as a new reference; NULL if there is only one broker. */
static json_t *broker_name(const struct lg_cost_spec *spec, const struct lg_cost_target *target, int side)
{
	char text[KT_SHOWN_MAX] = "";

	if (spec->changes.n == 0)
		return json_string(side == LG_A ? target->a : target->b);
	for (const struct lg_property *change = spec->changes.v; change < spec->changes.v + spec->changes.n; change++)
		snprintf(text + strlen(text), sizeof text - strlen(text), "%s%s=%s", *text ? " " : "", change->name,
			 KT_MASKED_CONFIG(change->name, change->value));
	kt_clean(text);
	return json_string(side == LG_A ? "the unchanged broker" : text);
}

static void print_doses(const struct lg_cost_spec *spec, const struct lg_cost *cost, FILE *out)
{
	fprintf(out, "  SlowObserver, %s\n", spec->dose_mode);
	fprintf(out, "  %-10s %12s  %-24s  %s\n", "delay (us)", "B - A (us)", "95 % CI", "noise (A against A, us)");
	for (int i = 0; i < cost->n; i++) {
		const struct lg_interval *v = &cost->v[i].cpu.ns, *same = &cost->v[i].cpu_same.ns;

		fprintf(out, "  %-10d %12.3f  [%.3f, %.3f]      %+.3f [%+.3f, %+.3f]\n", spec->doses[i], v->at / 1e3,
			v->low / 1e3, v->high / 1e3, same->at / 1e3, same->low / 1e3, same->high / 1e3);
	}
	lg_print_paragraph(out,
		     "  linear fit of measured overhead to injected delay: slope %.3f (ideally 1); the largest "
		     "deviation from the fitted line is %.1f %% of the largest measured overhead",
		cost->line.slope, cost->line.worst * 100);
}

/* The reason of the verdict. Of two brokers a pass that is due to B being cheaper says so: between two processes of the
 * same configuration a difference in either direction may be chance. */
static const char *reason(const struct lg_cost_target *target, const struct lg_cost *cost, char *text, size_t size)
{
	const struct lg_interval *share = cost->has_cpu ? &cost->v[0].cpu.share : &cost->v[0].wall.share;

	if (!target->b || cost->verdict != LG_COST_PASS || share->high >= 0)
		return cost->why;
	snprintf(text, size,
		 "the cost per request was %.2f %% lower on broker B than on A, which may be random variation "
		 "between processes: restart both brokers and measure again",
		 -share->at * 100);
	return text;
}

static bool is_within_noise(const struct lg_effect *effect, const struct lg_effect *same)
{
	return fabs(effect->share.at) < lg_noise(same) || (effect->share.low < 0 && effect->share.high > 0);
}

static bool is_noise(const struct lg_cost *cost)
{
	return is_within_noise(&cost->v[0].cpu, &cost->v[0].cpu_same);
}

/* Without a margin, nothing else says that a hook which blocks costs far more than its CPU. */
static const char *qualify(const struct lg_cost *cost, char *text, size_t size)
{
	const struct lg_comparison *one = &cost->v[0];

	if (one->wall.share.low <= fmax(one->cpu.share.high, 0) + lg_noise(&one->wall_same))
		return "";
	snprintf(text, size, ", max requests/s by %+.0f %%", one->throughput.share.at * 100);
	return text;
}

/* Among many APIs, some interval excludes zero by chance, and some noise is small by chance. So the larger of the
 * API's own noise and that of all requests is taken off. */
static double beyond_noise(const struct lg_effect *effect, const struct lg_effect *same, const struct lg_effect *all)
{
	return effect->ns.low - fmax(lg_noise(same) * effect->a, lg_noise(all) * all->a);
}

/* The latency that the change has added for certain, in ns. */
static double added_latency(const struct lg_cost *cost, const struct lg_api_latency *api)
{
	const struct lg_effect *all = cost->v[0].latency_same;

	return fmax(beyond_noise(&api->p50, &api->p50_same, &all[P50]),
		    beyond_noise(&api->p99, &api->p99_same, &all[P99]));
}

/* A hook that waits on one API, or on few requests, barely shows in the CPU time. */
static void add_slowest_api(const struct lg_cost *cost, char text[HEADLINE_SIZE])
{
	const struct lg_effect *tail = &cost->v[0].latency[P99], *tail_same = &cost->v[0].latency_same[P99];
	const struct lg_api_latency *slowest = NULL;
	size_t n = strlen(text);

	for (const struct lg_api_latency *api = cost->apis; api < cost->apis + LG_APIS; api++)
		if (api->share > 0 && added_latency(cost, api) > (slowest ? added_latency(cost, slowest) : 0))
			slowest = api;
	if (slowest)
		snprintf(text + n, HEADLINE_SIZE - n, "; %s slowed most: p50 from %s to %s, p99 from %s to %s",
			 kw_api_name(lg_api_keys[slowest - cost->apis]), lg_figure(slowest->p50.a, LG_NANOSECONDS).text,
			 lg_figure(slowest->p50.b, LG_NANOSECONDS).text, lg_figure(slowest->p99.a, LG_NANOSECONDS).text,
			 lg_figure(slowest->p99.b, LG_NANOSECONDS).text);
	else if (beyond_noise(tail, tail_same, tail_same) > 0)
		snprintf(text + n, HEADLINE_SIZE - n, "; the p99 latency rose from %s to %s",
			 lg_figure(tail->a, LG_NANOSECONDS).text, lg_figure(tail->b, LG_NANOSECONDS).text);
}

static const char *describe_change(const struct lg_effect *effect, char *text, size_t size)
{
	snprintf(text, size, "%+.2f [%+.2f, %+.2f] us, or %+.2f %%", effect->ns.at / 1e3, effect->ns.low / 1e3,
		 effect->ns.high / 1e3, effect->share.at * 100);
	return text;
}

static void append_share_of_core(const struct lg_cost *cost, char text[HEADLINE_SIZE])
{
	char where[48] = "";

	if (cost->cluster.brokers == 0)
		return;
	if (cost->cluster.brokers > 1 && !cost->cluster.is_fakebroker)
		snprintf(where, sizeof where, " on the busiest broker (%d)", (int)cost->cluster.busiest);
	snprintf(text + strlen(text), HEADLINE_SIZE - strlen(text),
		 "; at %.7g requests/s, B adds %.2f %% of a core%s", cost->rate, 100 * cost->cluster.added_cores,
		 where);
}

static bool is_replicated(const struct lg_cost *cost)
{
	return cost->cluster.replicas > 1 && !cost->cluster.is_fakebroker;
}

/* Without CPU time, latency shows the overhead. Pipelining hides a proxy's delay from the maximum throughput, which
 * matters only because a margin applies to it. */
static void describe_latency(const struct lg_cost_spec *spec, const struct lg_cost *cost, const char *why,
			     char text[HEADLINE_SIZE])
{
	const struct lg_comparison *one = &cost->v[0];
	char change[160], throughput[80] = "";

	if (spec->margin >= 0)
		snprintf(throughput, sizeof throughput, ", and max requests/s by %+.1f %% (margin %.2f %%)",
			 one->throughput.share.at * 100, spec->margin * 100);
	snprintf(text, HEADLINE_SIZE, "%s: p50 latency changed by %s%s%s; %s", verdicts[cost->verdict],
		 describe_change(&one->latency[P50], change, sizeof change),
		 is_within_noise(&one->latency[P50], &one->latency_same[P50]) ? " (within the noise)" : "", throughput,
		 *why ? why : "CPU time was not measured");
}

/* The verdict with its measure, figure and limit. An objection has these already. */
static const char *headline(const struct lg_cost_spec *spec, const struct lg_cost_target *target,
			    const struct lg_cost *cost, char text[HEADLINE_SIZE])
{
	const char *verdict = verdicts[cost->verdict];
	const char *measure = is_replicated(cost) ? "CPU per client request, replication included," : "CPU per request";
	char buffer[160], qualifier[160], change[160];
	const char *why = reason(target, cost, buffer, sizeof buffer);

	describe_change(&cost->v[0].cpu, change, sizeof change);
	if (spec->ndoses > 0)
		snprintf(text, HEADLINE_SIZE, "%s: measured overhead must be within 10 %% of the added delay%s%s",
			 verdict, *why ? ": " : "", why);
	else if (cost->has_objection)
		snprintf(text, HEADLINE_SIZE, "%s: %s", verdict, why);
	else if (!cost->has_cpu)
		describe_latency(spec, cost, why, text);
	else if (spec->margin < 0)
		snprintf(text, HEADLINE_SIZE, "%s: %s changed by %s%s%s", verdict, measure,
			 change, is_noise(cost) ? " (within the noise)" : "",
			 qualify(cost, qualifier, sizeof qualifier));
	else
		snprintf(text, HEADLINE_SIZE, "%s: %s changed by %s%s (margin %.2f %%)",
			 verdict, measure, change, is_noise(cost) ? ", within the noise" : "", spec->margin * 100);
	if (spec->ndoses == 0 && !cost->has_objection && cost->has_cpu) {
		append_share_of_core(cost, text);
		if (*why || spec->margin < 0)
			snprintf(text + strlen(text), HEADLINE_SIZE - strlen(text), "; %s",
				 *why ? why : "give --margin for a verdict");
	}
	if (!cost->has_objection)
		add_slowest_api(cost, text);
	lg_append_harm(spec, cost, text, HEADLINE_SIZE);
	return text;
}

void lg_cost_print(const struct lg_cost_spec *spec, const struct lg_cost_target *target, const struct lg_cost *cost,
		   FILE *out)
{
	struct machine machine;
	char text[HEADLINE_SIZE];

	look_at(&machine);
	if (*cost->warning)
		lg_print_paragraph(out, "warning: %s", cost->warning);
	print_requests(spec, cost, out);
	if (cost->cluster.brokers > 1)
		fprintf(out, "  %d brokers, replication factor %d\n", cost->cluster.brokers, cost->cluster.replicas);
	for (int side = LG_A; side <= LG_B && spec->ndoses == 0; side++) {
		json_t *name = broker_name(spec, target, side);

		if (name)
			lg_print_paragraph(out, "  %c: %s", "AB"[side], json_string_value(name));
		else
			print_variant(out, "AB"[side], side == LG_A ? &spec->a : &spec->b);
		json_decref(name);
	}
	if (spec->ndoses > 0)
		print_doses(spec, cost, out);
	else
		print_under_load(out, cost->has_cpu, &cost->v[0]);
	lg_cost_print_details(spec, cost, out);
	for (size_t i = 0; i < json_array_size(cost->notes); i++)
		lg_print_paragraph(out, "  note: %s", json_string_value(json_array_get(cost->notes, i)));
	lg_print_paragraph(out, "  %.1f s, %s, %s, %ld x %s, load %.1f", cost->seconds, machine.date, machine.system,
		machine.processors, machine.processor, machine.load);
	lg_print_paragraph(out, "%s", headline(spec, target, cost, text));
}

/* ---- JSON ---- */

static json_t *comparison_json(const struct lg_cost *cost, int i)
{
	const struct lg_comparison *comparison = &cost->v[i];

	return json_pack("{s:o, s:o, s:o, s:o}", "cpu",
			 cost->has_cpu ? lg_effect_json(&comparison->cpu) : json_null(),
			 "cpuSame", cost->has_cpu ? lg_effect_json(&comparison->cpu_same) : json_null(),
			 "service", lg_effect_json(&comparison->wall), "serviceSame",
			 lg_effect_json(&comparison->wall_same));
}

static json_t *throughput_json(const struct lg_effect *effect)
{
	struct lg_interval difference = lg_difference(effect);

	return json_pack("{s:f, s:f, s:o, s:o}", "aPerSecond", effect->a, "bPerSecond", effect->b,
			 "differencePerSecond", lg_interval_json(&difference), "share",
			 lg_interval_json(&effect->share));
}

static void put_under_load(json_t *json, const struct lg_comparison *one)
{
	char same[32];

	for (int i = 0; i < LG_PERCENTILES; i++) {
		snprintf(same, sizeof same, "%sSame", lg_percentile_names[i]);
		json_object_set_new(json, lg_percentile_names[i], lg_effect_json(&one->latency[i]));
		json_object_set_new(json, same, lg_effect_json(&one->latency_same[i]));
	}
	json_object_set_new(json, "throughput", throughput_json(&one->throughput));
	json_object_set_new(json, "throughputSame", throughput_json(&one->throughput_same));
}

static json_t *variant_json(const struct lg_variant *variant)
{
	return json_pack("{s:s?, s:s?, s:o?}", "classes", variant->classes, "mode", variant->mode, "options",
			 options_json(variant));
}

static json_t *machine_json(void)
{
	struct machine machine;

	look_at(&machine);
	return json_pack("{s:s, s:s, s:I, s:s, s:f}", "date", machine.date, "kernel", machine.system,
			 "processors", (json_int_t)machine.processors, "processor", machine.processor, "load",
			 machine.load);
}

static json_t *comparisons_json(const struct lg_cost_spec *spec, const struct lg_cost *cost)
{
	json_t *list = json_array();

	for (int i = 0; i < cost->n; i++) {
		json_t *one = comparison_json(cost, i);

		if (spec->ndoses > 0)
			json_object_set_new(one, "doseUs", json_integer(spec->doses[i]));
		put_under_load(one, &cost->v[i]);
		json_array_append_new(list, one);
	}
	return list;
}

json_t *lg_cost_json(const struct lg_cost_spec *spec, const struct lg_cost_target *target, const struct lg_cost *cost)
{
	const struct lg_requests *requests = &spec->requests;
	char text[HEADLINE_SIZE];
	json_t *a = broker_name(spec, target, LG_A), *b = broker_name(spec, target, LG_B);
	json_t *json = json_pack("{s:s, s:s?, s:s, s:s, s:f, s:f}", "program", "loadgen " KASSAY_VERSION, "name",
				 spec->name, "verdict", verdicts[cost->verdict], "why",
				 reason(target, cost, text, sizeof text), "margin", spec->margin, "seconds",
				 cost->seconds);

	json_object_set_new(json, "headline", json_string(headline(spec, target, cost, text)));
	if (*cost->warning)
		json_object_set_new(json, "warning", json_string(cost->warning));
	json_object_set_new(json, "requests",
			    json_pack("{s:s, s:s, s:i, s:i, s:i, s:s, s:i}", "api",
				      requests->api == LG_BLOCK_PRODUCE ? "produce" : "fetch", "topic", requests->topic,
				      "partitions", requests->partitions, "records", requests->records, "size",
				      requests->size, "codec", kw_codec_name(requests->codec), "acks", requests->acks));
	json_object_update(json, cost->details);
	lg_cost_put_details(spec, cost, json);
	json_object_set(json, "notes", cost->notes);
	json_object_set_new(json, "seed", json_integer(spec->seed));
	json_object_set_new(json, "a", a ? a : variant_json(&spec->a));
	json_object_set_new(json, "b", b ? b : variant_json(&spec->b));
	json_object_set_new(json, "comparisons", comparisons_json(spec, cost));
	if (spec->ndoses > 0) {
		json_object_set_new(json, "doseMode", json_string(spec->dose_mode));
		json_object_set_new(json, "line", json_pack("{s:f, s:f}", "slope", cost->line.slope, "worst",
							    cost->line.worst));
	}
	json_object_set_new(json, "machine", machine_json());
	return json;
}
