/* What a measurement of costs says, for people and as JSON. */
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

#include "lib/text/opt.h"
#include "lib/text/secret.h"
#include "lib/text/table.h"
#include "lib/wire/compress.h"
#include "loadgen/cost/cost_details.h"
#include "loadgen/run/print.h"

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

static void print_effect(FILE *out, const char *what, const struct lg_effect *effect)
{
	fprintf(out, "  %-32s %9.2f %9.2f  %+8.3f [%+.3f, %+.3f]  %+7.2f %% [%+.2f, %+.2f]\n", what, effect->a / 1e3,
		effect->b / 1e3,
		effect->ns.at / 1e3, effect->ns.low / 1e3, effect->ns.high / 1e3, effect->share.at * 100,
		effect->share.low * 100, effect->share.high * 100);
}

static void print_head(FILE *out)
{
	fprintf(out, "  %-32s %9s %9s  %-26s  %s\n", "microseconds per request", "A", "B", "B - A [95 % CI]",
		"change in % [95 % CI]");
}

/* two: brokers, each of which was held against itself. */
static void print_comparison(FILE *out, bool has_cpu, bool two, const struct lg_comparison *comparison)
{
	if (has_cpu) {
		print_effect(out, "CPU", &comparison->cpu);
		print_effect(out, two ? "CPU noise (same broker)" : "CPU noise (A against A)", &comparison->cpu_same);
	}
	print_effect(out, "service time", &comparison->wall);
	print_effect(out, two ? "service time noise (same broker)" : "service time noise (A against A)",
		     &comparison->wall_same);
}

static void add_row(struct kt_table *table, const char *name, double unit, const struct lg_effect *effect,
		    const struct lg_effect *same)
{
	int places = effect->a / unit < 100 ? 2 : 0;

	kt_table_add(table, "  %s", name);
	kt_table_add(table, "%.*f", places, effect->a / unit);
	kt_table_add(table, "%.*f", places, effect->b / unit);
	kt_table_add(table, "%+.*f [%+.*f, %+.*f]", places, effect->ns.at / unit, places, effect->ns.low / unit, places,
		     effect->ns.high / unit);
	for (int i = 0; i < 2; i++) {
		const struct lg_interval *share = i == 0 ? &effect->share : &same->share;

		kt_table_add(table, "%+.1f [%+.1f, %+.1f]", share->at * 100, share->low * 100, share->high * 100);
	}
}

static void print_under_load(FILE *out, bool has_cpu, const struct lg_comparison *one)
{
	struct kt_table table;
	char name[32];

	kt_table_init(&table, "", "A", "B", "B - A [95 % CI]", "change in %", "noise in % (A against A)", NULL);
	if (has_cpu)
		add_row(&table, "CPU per request (us)", 1e3, &one->cpu, &one->cpu_same);
	for (int i = 0; i < LG_PERCENTILES; i++) {
		snprintf(name, sizeof name, "%s (us)", lg_percentile_names[i]);
		add_row(&table, name, 1e3, &one->latency[i], &one->latency_same[i]);
	}
	add_row(&table, "maximum requests/s", 1, &one->throughput, &one->throughput_same);
	kt_table_print(&table, out, 0);
	kt_table_fini(&table);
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

static void print_one_request(const struct lg_cost_spec *spec, FILE *out)
{
	const struct lg_requests *requests = &spec->requests;
	char text[80];

	lg_printf(out, "%s, %d partition%s, %d record%s ",
		  requests->api == LG_BLOCK_PRODUCE ? "Produce" : "Fetch", requests->partitions,
		  requests->partitions > 1 ? "s" : "", requests->records, requests->records > 1 ? "s" : "");
	if (requests->shape.values.n > 0)
		fprintf(out, "from the payload file (%s), compression %s, ",
			lg_samples_text(&requests->shape.values, text, sizeof text), kw_codec_name(requests->codec));
	else
		fprintf(out, "of %d bytes, compression %s, ", requests->size, kw_codec_name(requests->codec));
}

static void print_requests(const struct lg_cost_spec *spec, FILE *out)
{
	const struct lg_workload *workload = &spec->workload;

	if (spec->name)
		lg_printf(out, "%s: ", spec->name);
	if (workload->name)
		lg_printf(out, "workload %s: %d clients, %d topics, %d groups, ", workload->name, workload->clients,
			  workload->topics, workload->groups);
	else
		print_one_request(spec, out);
	if (spec->rate > 0)
		fprintf(out, "%g requests/s, %d connection%s, %d rounds", spec->rate, spec->connections,
			spec->connections > 1 ? "s" : "", spec->rounds);
	else
		fprintf(out, "bursts of %d requests each, %d comparisons of A with B (--quads)",
			spec->requests.block, spec->quads);
	fprintf(out, ", seed %lld\n", (long long)spec->seed);
}

static void print_variant(FILE *out, char name, const struct lg_variant *variant)
{
	lg_printf(out, "  %c: %s%s%s", name, *variant->classes ? variant->classes : "(none)", variant->mode ? ", " : "",
		variant->mode ? variant->mode : "");
	if (variant->options) {
		json_t *options = options_json(variant);
		char *text = json_dumps(options, JSON_ENSURE_ASCII);

		fprintf(out, " %s", text ? text : "");
		free(text);
		json_decref(options);
	}
	fputc('\n', out);
}

static void print_doses(const struct lg_cost_spec *spec, const struct lg_cost *cost, FILE *out)
{
	fprintf(out, "  SlowObserver, %s\n", spec->dose_mode);
	fprintf(out, "  %-10s %12s  %-24s  %s\n", "delay (us)", "B - A (us)", "95 % CI", "noise (A against A, us)");
	for (int i = 0; i < cost->n; i++) {
		const struct lg_comparison *one = &cost->v[i];
		const struct lg_interval *v = cost->has_cpu ? &one->cpu.ns : &one->wall.ns;
		const struct lg_interval *same = cost->has_cpu ? &one->cpu_same.ns : &one->wall_same.ns;

		fprintf(out, "  %-10d %12.3f  [%.3f, %.3f]      %+.3f [%+.3f, %+.3f]\n", spec->doses[i], v->at / 1e3,
			v->low / 1e3, v->high / 1e3, same->at / 1e3, same->low / 1e3, same->high / 1e3);
	}
	fprintf(out, "  linear fit of measured overhead to injected delay: slope %.3f (ideally 1); the largest "
		     "deviation from the fitted line is %.1f %% of the largest measured overhead\n",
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

void lg_cost_print(const struct lg_cost_spec *spec, const struct lg_cost_target *target, const struct lg_cost *cost,
		   FILE *out)
{
	struct machine machine;
	char text[160];
	const char *why = reason(target, cost, text, sizeof text);

	look_at(&machine);
	print_requests(spec, out);
	if (target->b) {
		fprintf(out, "  A: %s\n  B: %s\n", target->a, target->b);
	} else if (spec->ndoses == 0) {
		print_variant(out, 'A', &spec->a);
		print_variant(out, 'B', &spec->b);
	}
	if (spec->ndoses > 0) {
		print_doses(spec, cost, out);
	} else if (spec->rate > 0) {
		print_under_load(out, cost->has_cpu, &cost->v[0]);
	} else {
		print_head(out);
		print_comparison(out, cost->has_cpu, target->b != NULL, &cost->v[0]);
	}
	lg_cost_print_details(spec, cost, out);
	for (size_t i = 0; i < json_array_size(cost->notes); i++)
		fprintf(out, "  note: %s\n", json_string_value(json_array_get(cost->notes, i)));
	if (!cost->has_cpu && !target->b)
		fprintf(out, "  CPU time was not measured: the broker does not run on this machine, or is in another "
			"pid namespace\n");
	fprintf(out, "  %.1f s, %s, %s, %ld x %s, load %.1f\n", cost->seconds, machine.date, machine.system,
		machine.processors, machine.processor, machine.load);
	if (cost->repeated)
		fprintf(out, "  %d measurement%s repeated, because the broker's CPU time could not be read\n",
			cost->repeated, cost->repeated > 1 ? "s were" : " was");
	if (spec->ndoses > 0)
		fprintf(out, "%s: measured overhead must be within 10 %% of the added delay%s%s\n",
			verdicts[cost->verdict], *why ? ": " : "", why);
	else if (spec->margin < 0 || why == cost->why_text)
		fprintf(out, "%s: %s\n", verdicts[cost->verdict], *why ? why : "give --margin for a verdict");
	else
		fprintf(out, "%s: %s per request changed by %+.2f %% (margin %.2f %%)%s%s\n", verdicts[cost->verdict],
			cost->has_cpu ? "CPU" : "service time",
			(cost->has_cpu ? cost->v[0].cpu : cost->v[0].wall).share.at * 100, spec->margin * 100,
			*why ? "; " : "", why);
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
	return json_pack("{s:f, s:f, s:o, s:o}", "aPerSecond", effect->a, "bPerSecond", effect->b,
			 "differencePerSecond", lg_interval_json(&effect->ns), "share",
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
		if (spec->rate > 0)
			put_under_load(one, &cost->v[i]);
		json_array_append_new(list, one);
	}
	return list;
}

json_t *lg_cost_json(const struct lg_cost_spec *spec, const struct lg_cost_target *target, const struct lg_cost *cost)
{
	const struct lg_requests *requests = &spec->requests;
	char text[160];
	json_t *json = json_pack("{s:s, s:s?, s:s, s:s, s:f, s:f}", "program", "loadgen " KASSAY_VERSION, "name",
				 spec->name, "verdict", verdicts[cost->verdict], "why",
				 reason(target, cost, text, sizeof text), "margin", spec->margin, "seconds",
				 cost->seconds);

	json_object_set_new(json, "requests",
			    json_pack("{s:s, s:s, s:i, s:i, s:i, s:s, s:i, s:i}", "api",
				      requests->api == LG_BLOCK_PRODUCE ? "produce" : "fetch", "topic", requests->topic,
				      "partitions", requests->partitions, "records", requests->records, "size",
				      requests->size, "codec", kw_codec_name(requests->codec), "acks", requests->acks,
				      "block", requests->block));
	if (cost->details)
		json_object_update(json, cost->details);
	else
		json_object_update_new(json, json_pack("{s:i, s:i, s:i, s:i}", "warm", spec->warm, "warmUp",
						       spec->warm_up, "quads", spec->quads, "quadsRepeated",
						       cost->repeated));
	lg_cost_put_details(spec, cost, json);
	json_object_set(json, "notes", cost->notes);
	json_object_set_new(json, "seed", json_integer(spec->seed));
	json_object_set_new(json, "a", target->b ? json_string(target->a) : variant_json(&spec->a));
	json_object_set_new(json, "b", target->b ? json_string(target->b) : variant_json(&spec->b));
	json_object_set_new(json, "comparisons", comparisons_json(spec, cost));
	if (spec->ndoses > 0) {
		json_object_set_new(json, "doseMode", json_string(spec->dose_mode));
		json_object_set_new(json, "line", json_pack("{s:f, s:f}", "slope", cost->line.slope, "worst",
							    cost->line.worst));
	}
	json_object_set_new(json, "machine", machine_json());
	return json;
}
