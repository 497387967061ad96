/* Turns the figures of a comparison into a verdict. Each rule can only make the verdict worse. */
#include <math.h>
#include <stdarg.h>

#include "kw_messages.h"
#include "loadgen/cost/verdict.h"
#include "loadgen/workload/clock.h"

#define RARE_SHARE 0.03
/* Tail latency counts only if it grows by at least this much. */
#define TAIL_MIN LG_MS
/* Repeated stalls count from the first length, and a single one from the second. */
#define STALL_MIN (100 * LG_MS)
#define SINGLE_STALL_MIN (250 * LG_MS)
/* They must also be so many times as long as A's longest response plus the margin. */
enum { STALL_FACTOR = 2, SINGLE_STALL_FACTOR = 3 };
/* The relative error up to which known delays count as measured correctly. */
#define DOSE_TOLERANCE 0.1

/* The first reason for the worst verdict stays. `subject` is for cost->objected. */
__attribute__((format(printf, 4, 5))) static void object(struct lg_cost *cost, const void *subject,
							 enum lg_cost_verdict verdict, const char *format, ...)
{
	va_list arguments;

	if (cost->verdict == LG_COST_FAIL || (cost->verdict == verdict && cost->has_objection))
		return;
	va_start(arguments, format);
	vsnprintf(cost->why_text, sizeof cost->why_text, format, arguments);
	va_end(arguments);
	cost->verdict = verdict;
	cost->why = cost->why_text;
	cost->has_objection = true;
	cost->objected = subject;
}

/* A reason that explains the headline's own figure. */
static void conclude(struct lg_cost *cost, enum lg_cost_verdict verdict, const char *why)
{
	cost->verdict = verdict;
	cost->why = why;
	cost->has_objection = false;
	cost->objected = NULL;
}

double lg_noise(const struct lg_effect *same)
{
	return fmax(fabs(same->share.low), fabs(same->share.high));
}

enum lg_cost_verdict lg_judge_effect(const struct lg_effect *effect, const struct lg_effect *same, double margin,
				     const char **why)
{
	const struct lg_interval *none = &same->share;
	double third = margin / 3, off = lg_noise(same);

	*why = "";
	if (effect->share.low > margin + off)
		return LG_COST_FAIL;
	if (none->low > third || none->high < -third)
		*why = "the two measurements of the baseline (A) differ by more than a third of the margin: the "
		       "machine is too noisy";
	else if (none->high - none->low > 2 * margin)
		*why = "the noise between two measurements of the baseline (A) exceeds the margin: raise --rounds, or "
		       "use a quieter machine";
	else if (effect->share.low > margin)
		*why = "the overhead exceeds the margin, but by less than the noise: raise --rounds, "
		       "or use a quieter machine";
	else if (effect->share.high <= margin)
		return LG_COST_PASS;
	else
		*why = "the overhead may be above or below the margin, because the 95 % confidence interval includes "
		       "the margin: raise --rounds, or use a quieter machine";
	return LG_COST_INCONCLUSIVE;
}

/* More starts help only if nothing else rules out a pass. */
static const char *explain_starts(const struct lg_cost *cost)
{
	if (cost->doubt)
		return cost->doubt;
	if (cost->unsettled)
		return "the JVMs were still warming up: raise --warm-up, or use a quieter machine";
	return "the pairs of brokers vary too much for a verdict at this margin: raise --starts, or use a quieter "
	       "machine";
}

/* A hook that sleeps or blocks takes throughput without using CPU, so the time per request can veto a pass. */
static void judge_average(const struct lg_cost_spec *spec, struct lg_cost *cost)
{
	const struct lg_comparison *one = &cost->v[0];
	enum lg_cost_verdict by_time;

	cost->verdict = LG_COST_MEASURED;
	if (spec->margin < 0)
		return;
	cost->verdict = by_time = lg_judge_effect(&one->wall, &one->wall_same, spec->margin, &cost->why);
	if (!cost->has_cpu && by_time == LG_COST_PASS) { /* the network or loadgen may have been the limit */
		cost->verdict = LG_COST_INCONCLUSIVE;
		cost->why = "the increase in time per request is within --margin, but the verdict cannot be a pass, "
			    "because the broker's CPU time was not measured: give --pid-a and --pid-b";
	}
	if (!cost->has_cpu)
		return;
	cost->verdict = lg_judge_effect(&one->cpu, &one->cpu_same, spec->margin, &cost->why);
	if (cost->verdict == LG_COST_INCONCLUSIVE && spec->changes.n > 0)
		cost->why = explain_starts(cost);
	if (cost->verdict != LG_COST_FAIL && by_time == LG_COST_FAIL) {
		object(cost, NULL, LG_COST_FAIL, "time per request at full speed changed by %+.2f %% (margin %.2f %%)",
		       one->wall.share.at * 100, spec->margin * 100);
	} else if (cost->verdict == LG_COST_PASS && one->wall.share.at > spec->margin) {
		cost->verdict = LG_COST_INCONCLUSIVE;
		cost->why = "the CPU overhead is within --margin, but the increase in time per request at maximum "
			    "throughput may exceed that limit: raise --rounds";
	}
}

/* A hook that is slow on one API hides in the average over all requests. The figures of a rare API are from few
 * requests, so they must stand out from the noise: otherwise one of the many APIs would raise doubt in most runs. */
static void judge_api(struct lg_api_latency *api, const char *name, double margin, struct lg_cost *cost)
{
	bool rare = api->share < RARE_SHARE;
	double tail_min = fmax(TAIL_MIN, rare ? cost->v[0].latency[LG_PERCENTILES - 1].a : 0);
	const char *ignored;

	if (rare ? api->p50.share.low > 0 && api->p50.share.at > margin + lg_noise(&api->p50_same)
		 : api->p50.share.at > margin) {
		enum lg_cost_verdict verdict = lg_judge_effect(&api->p50, &api->p50_same, margin, &ignored);

		api->has_objection = true;
		object(cost, NULL, verdict,
		       "the median latency of %s is %.0f %% higher with the change (B) "
		       "(margin %.2f %%)%s",
		       name, api->p50.share.at * 100, margin * 100,
		       verdict == LG_COST_FAIL ? "" : ", but the result is too noisy for a verdict: raise --rounds");
	}
	if (api->p99.ns.low > tail_min && api->p99.share.low > margin + lg_noise(&api->p99_same)) {
		api->has_objection = true;
		object(cost, NULL, LG_COST_FAIL,
		       "the p99 latency of %s is %.1f ms with the baseline (A), but %.1f ms with the change (B) "
		       "(margin %.2f %%)",
		       name, api->p99.a / LG_MS, api->p99.b / LG_MS, margin * 100);
	}
}

/* A stall that is rarer than one in a thousand requests shows in no percentile, and leaves the averages noisy. */
enum lg_cost_verdict lg_judge_stalls(const struct lg_cost *cost, double margin)
{
	const int64_t *b = cost->stalls[LG_B].longest;
	double allowed = (1 + margin) * (double)cost->stalls[LG_A].longest[0];

	if ((double)b[LG_STALLS - 1] > fmax(STALL_MIN, STALL_FACTOR * allowed))
		return LG_COST_FAIL;
	if ((double)b[0] > fmax(SINGLE_STALL_MIN, SINGLE_STALL_FACTOR * allowed))
		return LG_COST_INCONCLUSIVE;
	return LG_COST_PASS;
}

static void judge_stalls(double margin, struct lg_cost *cost)
{
	const int64_t *b = cost->stalls[LG_B].longest;
	double a = (double)cost->stalls[LG_A].longest[0];
	enum lg_cost_verdict verdict = lg_judge_stalls(cost, margin);

	if (verdict == LG_COST_FAIL)
		object(cost, cost->stalls, LG_COST_FAIL,
		       "the change (B) stalls the broker: at least %d responses took %.0f ms or more, while the "
		       "longest response of the baseline (A) took %.0f ms",
		       LG_STALLS, (double)b[LG_STALLS - 1] / LG_MS, a / LG_MS);
	else if (verdict == LG_COST_INCONCLUSIVE)
		object(cost, cost->stalls, LG_COST_INCONCLUSIVE,
		       "a response took %.0f ms with the change (B), while the longest response of the baseline (A) "
		       "took %.0f ms: raise --rounds to see whether that recurs",
		       (double)b[0] / LG_MS, a / LG_MS);
}

/* --max-growth is in bytes, so it allows no growth of the other gauges. */
static double allowed_growth(const struct lg_cost_spec *spec, enum lg_gauge gauge)
{
	return spec->has_max_growth && gauge <= LG_RESIDENT ? spec->max_growth : 0;
}

static void judge_growth(const struct lg_cost_spec *spec, enum lg_gauge gauge, struct lg_cost *cost)
{
	const struct lg_growth *growth = &cost->memory.gauges[gauge];
	const struct lg_interval *rate = &growth->retained.ns;
	long long requests = cost->memory.total_requests;
	enum lg_cost_verdict verdict = rate->low > allowed_growth(spec, gauge) ? LG_COST_FAIL : LG_COST_INCONCLUSIVE;
	char limit[64] = "";

	if (spec->has_max_growth)
		snprintf(limit, sizeof limit, " (--max-growth is %.10g)", spec->max_growth);
	if (growth->stopped)
		object(cost, growth, LG_COST_INCONCLUSIVE,
		       "with the change (B), the use of %s stopped growing after %lld of %lld requests, too late to "
		       "rule out a leak: raise --rounds",
		       gauge <= LG_RESIDENT ? "memory" : lg_gauges[gauge].name, (long long)growth->grew_until,
		       requests);
	else if (gauge > LG_RESIDENT)
		object(cost, growth, verdict,
		       "the change (B) leaks %s: their number rises by %.5g per 1000 requests, and was still growing "
		       "after %lld requests",
		       lg_gauges[gauge].name, 1000 * rate->at, requests);
	else if (gauge == LG_RESIDENT && cost->memory.preallocated)
		object(cost, growth, LG_COST_INCONCLUSIVE,
		       "with the change (B), resident memory was still growing by %.0f bytes per request after %lld "
		       "requests; the cause is either a leak or the first use of memory reserved earlier: raise "
		       "--rounds",
		       rate->at, requests);
	else
		object(cost, growth, verdict,
		       "the change (B) retains %.0f bytes per request%s%s, and memory usage was still growing "
		       "after %lld requests; if a large bounded buffer is the cause, raise --rounds to let it fill",
		       rate->at, gauge == LG_RESIDENT ? " outside the heap" : "", limit, requests);
}

static void judge_memory(const struct lg_cost_spec *spec, struct lg_cost *cost)
{
	if (spec->has_max_growth && !cost->memory.readings)
		object(cost, NULL, LG_COST_INCONCLUSIVE,
		       "--max-growth needs a broker that reports its heap size (a "
		       "fakebroker, or Kafka with kassay's Java agent)");
	for (enum lg_gauge gauge = 0; gauge < LG_GAUGES; gauge++) {
		const struct lg_growth *growth = &cost->memory.gauges[gauge];
		double allowed = allowed_growth(spec, gauge);
		bool is_allowed = allowed > 0 && growth->retained.ns.high <= allowed;

		if (growth->growing && !is_allowed)
			judge_growth(spec, gauge, cost);
		else if (growth->undecided && !is_allowed)
			object(cost, growth, LG_COST_INCONCLUSIVE,
			       "B's heap grew by %.1f bytes per request, but the run was too short to decide whether "
			       "that is a leak: raise --rounds",
			       growth->retained.ns.at);
		else if (growth->on_timer && growth->retained.b > allowed)
			object(cost, NULL, LG_COST_INCONCLUSIVE,
			       "the broker's use of %s grew under both the baseline (A) and the change (B), so a "
			       "background thread of B may be leaking",
			       lg_gauges[gauge].name);
	}
}

/* With two brokers, a slow timer's burst at the very beginning of the load can be subtracted although it was not
 * counted. */
static void judge_timer(double margin, struct lg_cost *cost)
{
	if (cost->verdict == LG_COST_PASS && cost->rate > 0 &&
	    cost->timer.ns.at * LG_SECOND / (cost->rate * cost->yield) > margin * cost->v[0].cpu.a)
		object(cost, NULL, LG_COST_INCONCLUSIVE,
		       "CPU per request is within the margin, but B's timer work alone exceeds it at this "
		       "rate: raise --rounds");
}

static void judge_comparison(const struct lg_cost_spec *spec, struct lg_cost *cost)
{
	judge_average(spec, cost);
	/* Identical JVMs can differ severalfold, so only a leak still counts. */
	if (cost->single_jvm_pair && spec->margin >= 0)
		conclude(cost, LG_COST_INCONCLUSIVE,
			 cost->has_cpu ? "a single pair of JVMs gets no pass or fail: use `loadgen cost --change`"
				       : "these brokers may be JVMs, of which a single pair gets no pass or fail: give "
					 "--pid-a and --pid-b if they are not, or use `loadgen cost --change`");
	judge_memory(spec, cost);
	if (spec->margin < 0 || cost->single_jvm_pair)
		return;
	judge_timer(spec->margin, cost);
	judge_stalls(spec->margin, cost);
	for (int api = 0; api < LG_APIS; api++)
		if (cost->apis[api].share > 0)
			judge_api(&cost->apis[api], kw_api_name(lg_api_keys[api]), spec->margin, cost);
}

static void judge_doses(struct lg_cost *cost)
{
	cost->verdict = LG_COST_PASS;
	if (fabs(cost->line.slope - 1) < DOSE_TOLERANCE && cost->line.worst < DOSE_TOLERANCE)
		return;
	cost->verdict = LG_COST_FAIL;
	cost->why = "the measured overhead differs from the known delay that the test plugin SlowObserver added";
}

/* A difference beyond the noise shows that the change took effect. */
static void judge_unconfirmed(struct lg_cost *cost)
{
	const struct lg_interval *change = &cost->v[0].cpu.share;
	double noise = lg_noise(&cost->v[0].cpu_same);

	if (change->low > noise || change->high < -noise)
		return;
	conclude(cost, LG_COST_INCONCLUSIVE, cost->unconfirmed);
}

void lg_cost_judge(const struct lg_cost_spec *spec, struct lg_cost *cost)
{
	conclude(cost, LG_COST_MEASURED, "");
	if (cost->throttled) {
		conclude(cost, LG_COST_INCONCLUSIVE,
			 "a broker quota throttled the requests, which distorts the measurement");
		return;
	}
	if (spec->ndoses > 0)
		judge_doses(cost);
	else
		judge_comparison(spec, cost);
	if (cost->verdict == LG_COST_FAIL && !*cost->why)
		cost->why = "the overhead exceeds the margin";
	if (cost->verdict == LG_COST_PASS && cost->doubt)
		conclude(cost, LG_COST_INCONCLUSIVE, cost->doubt);
	if ((cost->verdict == LG_COST_MEASURED || cost->verdict == LG_COST_PASS) && cost->unconfirmed)
		judge_unconfirmed(cost);
}
