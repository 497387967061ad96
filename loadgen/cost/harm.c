#include "loadgen/cost/harm.h"

#include <math.h>
#include <stdarg.h>
#include <string.h>

#include "loadgen/cost/format.h"
#include "loadgen/cost/verdict.h"
#include "loadgen/run/members.h"

struct clauses {
	char *text;
	size_t size;
};

__attribute__((format(printf, 2, 3))) static void add(struct clauses clauses, const char *format, ...)
{
	size_t n = strlen(clauses.text);
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(clauses.text + n, clauses.size - n, format, arguments);
	va_end(arguments);
}

static void add_saturation(const struct lg_cost *cost, struct clauses clauses)
{
	const json_t *saturates = json_object_get(json_object_get(cost->details, "sweep"), "saturatesAt");
	double a = lg_number(saturates, "a"), b = lg_number(saturates, "b");

	if (b > 0 && (a == 0 || b < a))
		add(clauses, "; B saturates at %.10g requests/s, which A sustains", b);
}

/* A quota, or the difference between two JVMs, explains a stall as well as the change does. */
static void add_stalls(const struct lg_cost_spec *spec, const struct lg_cost *cost, struct clauses clauses)
{
	enum lg_cost_verdict verdict = lg_judge_stalls(cost, fmax(spec->margin, 0));
	double a = (double)cost->stalls[LG_A].longest[0], b = (double)cost->stalls[LG_B].longest[0];

	if (cost->objected == cost->stalls || cost->throttled || cost->single_jvm_pair)
		return;
	if (verdict == LG_COST_FAIL)
		add(clauses, "; B stalled the broker for up to %s (A: %s)", lg_figure(b, LG_NANOSECONDS).text,
		    lg_figure(a, LG_NANOSECONDS).text);
	else if (verdict == LG_COST_INCONCLUSIVE)
		add(clauses, "; a response took %s with B (A: %s), which may be chance",
		    lg_figure(b, LG_NANOSECONDS).text, lg_figure(a, LG_NANOSECONDS).text);
}

static void add_growth(const struct lg_memory *memory, enum lg_gauge gauge, struct clauses clauses)
{
	const struct lg_growth *growth = &memory->gauges[gauge];
	bool is_uncertain = gauge == LG_RESIDENT && memory->preallocated;

	if (growth->stopped)
		add(clauses, "; B's use of %s stopped growing too late to rule out a leak", lg_gauges[gauge].name);
	else if (gauge == LG_HEAP || gauge == LG_RESIDENT)
		add(clauses, "; B keeps %.0f bytes per request%s: %s a leak", growth->retained.ns.at,
		    gauge == LG_RESIDENT ? " outside the heap" : "", is_uncertain ? "possibly" : "probably");
	else
		add(clauses, "; B keeps %.5g %s per 1000 requests: probably a leak", 1000 * growth->retained.ns.at,
		    lg_gauges[gauge].name);
}

void lg_append_harm(const struct lg_cost_spec *spec, const struct lg_cost *cost, char *text, size_t size)
{
	struct clauses clauses = {text, size};

	if (cost->doubt && cost->doubt != cost->why)
		add(clauses, "; %s", cost->doubt);
	add_saturation(cost, clauses);
	add_stalls(spec, cost, clauses);
	for (enum lg_gauge gauge = 0; gauge < LG_GAUGES; gauge++)
		if (cost->memory.gauges[gauge].growing && cost->objected != &cost->memory.gauges[gauge])
			add_growth(&cost->memory, gauge, clauses);
}
