#include "loadgen/run/around.h"

#include <math.h>

#include "lib/text/table.h"
#include "loadgen/run/members.h"
#include "loadgen/run/steps.h"

enum { BEFORE, DURING, AFTER, PERIODS };

static const char *const period_names[PERIODS] = {"before", "during", "after"};

struct period {
	uint64_t acked, errors;
	double p99, max; /* of the worst second */
};

static void add_second(struct period *periods, const json_t *step, const json_t *second)
{
	double begin = lg_number(step, "at"), end = begin + lg_number(step, "seconds");
	double from = lg_number(second, "at"), to = from + lg_number(second, "seconds");
	struct period *period = &periods[to <= begin ? BEFORE : from > end ? AFTER : DURING];

	if (to <= begin - LG_STEP_MARGIN || from > end + LG_STEP_MARGIN)
		return;
	period->acked += (uint64_t)lg_integer(second, "acked");
	period->errors += (uint64_t)lg_integer(second, "errors");
	period->p99 = fmax(period->p99, lg_number(second, "p99"));
	period->max = fmax(period->max, lg_number(second, "max"));
}

static json_t *load_json(const json_t *phases, const json_t *step)
{
	struct period periods[PERIODS] = {0};
	json_t *load = json_object(), *phase, *second;
	size_t i, k;

	json_array_foreach (phases, i, phase)
		json_array_foreach (json_object_get(phase, "timeline"), k, second)
			add_second(periods, step, second);
	for (i = 0; i < PERIODS; i++)
		json_object_set_new(load, period_names[i],
				    json_pack("{s:I, s:I, s:f, s:f}", "acked", (json_int_t)periods[i].acked, "errors",
					      (json_int_t)periods[i].errors, "p99Ns", periods[i].p99, "maxNs",
					      periods[i].max));
	return load;
}

/* Of the outages that overlap the step or the margin after it. */
static double longest_outage(const json_t *phases, const json_t *step)
{
	double begin = lg_number(step, "at"), end = begin + lg_number(step, "seconds") + LG_STEP_MARGIN, longest = 0;
	json_t *phase, *outage;
	size_t i, k;

	json_array_foreach (phases, i, phase)
		json_array_foreach (json_object_get(phase, "outages"), k, outage)
			if (lg_number(outage, "at") <= end &&
			    lg_number(outage, "at") + lg_number(outage, "seconds") >= begin)
				longest = fmax(longest, lg_number(outage, "seconds"));
	return longest;
}

void lg_around_steps(json_t *result)
{
	json_t *step;
	size_t i;

	json_array_foreach (json_object_get(result, "steps"), i, step) {
		const json_t *phases = json_object_get(result, "phases");

		if (lg_number(step, "seconds") <= 0)
			continue;
		json_object_set_new(step, "load", load_json(phases, step));
		json_object_set_new(step, "longestOutageSeconds", json_real(longest_outage(phases, step)));
	}
}

static void add_row(struct kt_table *table, size_t number, const json_t *step)
{
	const json_t *load = json_object_get(step, "load");

	kt_table_add(table, "%zu", number);
	kt_table_add(table, "%.1f", lg_number(step, "at"));
	for (int i = 0; i < PERIODS; i++) {
		const json_t *period = json_object_get(load, period_names[i]);

		if (lg_integer(period, "acked") > 0)
			kt_table_add(table, "%.1f", lg_number(period, "p99Ns") / 1e6);
		else
			kt_table_add(table, "-");
	}
	kt_table_add(table, "%lld",
		     lg_integer(json_object_get(load, period_names[DURING]), "errors") +
			     lg_integer(json_object_get(load, period_names[AFTER]), "errors"));
	kt_table_add(table, "%.1f", lg_number(step, "longestOutageSeconds"));
}

static void print_faults(const json_t *result, FILE *out)
{
	struct kt_table table;
	json_t *step;
	size_t i;

	kt_table_init(&table, "step", "time, s", "fault", "target", "node", "writes resumed after, s", NULL);
	json_array_foreach (json_object_get(result, "steps"), i, step) {
		const json_t *fault = json_object_get(step, "fault");

		if (!json_object_get(fault, "node"))
			continue;
		kt_table_add(&table, "%zu", i + 1);
		kt_table_add(&table, "%.1f", lg_number(step, "at"));
		kt_table_add(&table, "%s", lg_string(fault, "kind"));
		kt_table_add(&table, "%s", lg_string(fault, "target"));
		kt_table_add(&table, "%lld", lg_integer(fault, "node"));
		if (json_object_get(fault, "recoverySeconds"))
			kt_table_add(&table, "%.1f", lg_number(fault, "recoverySeconds"));
		else
			kt_table_add(&table, "-");
	}
	if (table.n > table.ncolumns) {
		fputc('\n', out);
		kt_table_print(&table, out, 0);
	}
	kt_table_fini(&table);
}

void lg_around_print(const json_t *result, FILE *out)
{
	struct kt_table table;
	json_t *step;
	size_t i;

	kt_table_init(&table, "step", "time, s", "p99 ms before", "during", "after", "errors", "longest outage, s",
		      NULL);
	json_array_foreach (json_object_get(result, "steps"), i, step)
		if (json_object_get(step, "load"))
			add_row(&table, i + 1, step);
	if (table.n > table.ncolumns)
		kt_table_print(&table, out, 0);
	kt_table_fini(&table);
	print_faults(result, out);
}
