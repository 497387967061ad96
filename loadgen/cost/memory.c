#include "loadgen/cost/memory.h"

#include <math.h>
#include <sys/param.h>

#include "loadgen/client/control.h"
#include "loadgen/run/members.h"
#include "loadgen/workload/clock.h"

enum { PASS_ROUNDS = 8, ROUNDS_MIN = 3 };
/* On a JVM, B's windows are so many times as long as A's, because only its requests fill a buffer. A fakebroker's heap
 * depends on the length of the last window, so there they are equal. */
enum { JVM_B_TO_A = 4 };
/* A gauge other than the heap must grow in so many windows of a pass. A single jump is the broker's own doing, such as
 * rolling its log segments. */
enum { STEADY_WINDOWS = 3 };
/* The measurement ends after so much growth, to spare the broker. */
enum { GROWTH_MAX = 256 << 20 };
/* It also ends when a JVM's heap is so full, unless B has retained only a negligible part of it. */
#define HEAP_FULL (2.0 / 3)
#define HEAP_NEGLIGIBLE 0.01

/* Resident memory also follows the allocator, the garbage collector and the heap. Its growth under B is a leak of its
 * own only at this multiple of its growth under A, and of the heap's growth. A smaller native leak is missed. */
#define RESIDENT_FACTOR 2
/* A leak outside the heap needs new mappings. If they account for less than this part of the resident growth, the
 * plugin may only be touching a buffer that it reserved earlier. */
#define NEWLY_MAPPED_MIN 0.5

/* A bounded buffer looks like a leak until it is full, so the end of growth matters. A window counts as level if it
 * grows by at most LEVEL_GROWTH of its pass's average. Gauges other than the heap move in steps, so they must also stay
 * level for the last LEVEL_TAIL of the pass. An array that grows by ARRAY_GROWTH at a time is level in between, so a
 * heap is trusted only after that multiple of the requests at which it last grew. A larger factor is missed. */
#define LEVEL_GROWTH 0.25
#define LEVEL_TAIL 0.25
#define ARRAY_GROWTH 2

/* No further pass begins after this multiple of --rounds times --window: about half a minute by default. */
#define TIME_BUDGET 1.75
/* Growth fails a run, so short options must not turn a warm-up into a leak. For the passes after the first, --rounds
 * times --window counts as at least so many seconds. */
enum { SPAN_MIN = 1, JVM_SPAN_MIN = 16 };
/* A window at full speed should end at its number of requests, not at its time limit. The limit is therefore longer in
 * the first pass, which is usually the only one, and in the later passes of a JVM, which is slower. */
#define FIRST_PASS_STRETCH 2
#define JVM_PASS_STRETCH 1.5

/* The bytes that a JVM has allocated are counted like a further gauge. */
enum { ALLOCATED = LG_GAUGES, COUNTERS };

struct reading {
	double v[COUNTERS];
	double limit;  /* of the JVMs' heaps, if all were as full as the fullest; or 0 */
	double mapped; /* bytes */
	bool is_incomplete;
};

struct round {
	double requests[2], added[COUNTERS][2];
};

/* The input of the bootstrap. */
struct series {
	const struct round *rounds;
	int counter;
};

struct stage {
	struct lg_ruler *ruler;
	struct lg_memory *result;
	bool paced;
	int b_to_a;
	struct reading first, last[2]; /* the former of B's broker */
	struct round total;
	struct round rounds[PASS_ROUNDS];
	size_t n;
	uint64_t random;
};

/* Adds one process to a reading. Returns the part of its heap's limit that it uses, or 0 if it has no limit. */
static double add_process(struct lg_brokers *brokers, const struct lg_broker *broker, struct reading *reading,
			  struct kt_err *err)
{
	json_t *json = brokers->control ? lg_control_call(brokers->control, "GET", "/v1/memory", NULL, err)
					: lg_agent_call(brokers, broker, "kit.agent.memory", err);
	double own = lg_number(json, "logBytes") + lg_number(json, "recordedBytes");
	double heap = lg_number(json, "heapBytes") - own, limit = lg_number(json, "heapLimitBytes");
	pid_t pid = broker->process.pid;

	reading->v[LG_HEAP] += heap;
	reading->v[ALLOCATED] += lg_number(json, "allocatedBytes");
	/* On a JVM, native libraries use malloc, whose arenas are mapped in advance and become writable as they fill.
	 */
	reading->mapped += lg_mapped_bytes(pid, !brokers->control);
	if (pid)
		reading->v[LG_RESIDENT] += fmax(lg_gauge_read(pid, LG_RESIDENT) - own, 1);
	for (int gauge = LG_RESIDENT + 1; gauge < LG_GAUGES; gauge++)
		reading->v[gauge] += lg_gauge_read(pid, (enum lg_gauge)gauge);
	json_decref(json);
	reading->is_incomplete |= heap <= 0;
	return limit > 0 ? heap / limit : 0;
}

/* A fakebroker's records are deleted first; a JVM keeps none on its heap. KT_EABSENT if a broker reports none. */
static int take_reading(struct lg_ruler *ruler, int which, struct reading *reading, struct kt_err *err)
{
	const struct lg_side *side = &ruler->sides[which];
	struct kt_err why = {0};
	double fullest = 0;

	if (side->control && lg_ruler_trim(ruler, err))
		return err->code;
	*reading = (struct reading){0};
	LG_FOR_BROKERS (broker, side->brokers)
		fullest = fmax(fullest, add_process(side->brokers, broker, reading, &why));
	reading->limit = fullest > 0 ? reading->v[LG_HEAP] / fullest : 0;
	if (why.code && why.code != KT_EPEER)
		return kt_fail(err, why.code, "cannot read the broker's heap size: %s", why.text);
	return reading->is_incomplete ? kt_fail(err, KT_EABSENT, "the broker no longer reports its heap size") : 0;
}

static int run_window(struct stage *stage, int side, struct lg_window window, struct round *round, struct kt_err *err)
{
	struct reading *last = &stage->last[stage->ruler->target->b ? side : LG_A], now;

	if (side == LG_A) {
		window.seconds /= stage->b_to_a;
		window.limit = MAX(window.limit / stage->b_to_a, 1);
	}
	if (lg_ruler_measure(stage->ruler, side, &window, err) || take_reading(stage->ruler, side, &now, err))
		return err->code;
	round->requests[side] = (double)window.answered;
	stage->total.requests[side] += round->requests[side];
	for (int i = 0; i < COUNTERS; i++) {
		round->added[i][side] = now.v[i] - last->v[i];
		stage->total.added[i][side] += round->added[i][side];
	}
	round->added[ALLOCATED][side] = fmax(round->added[ALLOCATED][side], 0); /* a thread's count ends with it */
	*last = now;
	json_array_append_new(stage->result->readings,
			      json_pack("{s:s, s:I, s:I, s:I, s:I}", "variant", side == LG_B ? "B" : "A", "requests",
					(json_int_t)stage->total.requests[side], "retainedBytes",
					(json_int_t)stage->total.added[LG_HEAP][side], "heapBytes",
					(json_int_t)now.v[LG_HEAP], "residentBytes", (json_int_t)now.v[LG_RESIDENT]));
	return lg_stopped() ? kt_fail(err, KT_ETIMEOUT, "stopped") : 0;
}

static double per_request(const struct series *series, int side, const size_t *picks, size_t n)
{
	double added = 0, requests = 0;

	for (size_t i = 0; i < n; i++) {
		added += series->rounds[picks[i]].added[series->counter][side];
		requests += series->rounds[picks[i]].requests[side];
	}
	return added / requests;
}

static void estimate(const void *series, const size_t *picks, size_t n, double *a, double *b)
{
	*a = per_request(series, LG_A, picks, n);
	*b = per_request(series, LG_B, picks, n);
}

static const struct reading *last_of_b(const struct stage *stage)
{
	return &stage->last[stage->ruler->target->b ? LG_B : LG_A];
}

static bool is_growth(const struct lg_memory *memory, int gauge, double per_request)
{
	return per_request > lg_gauges[gauge].resolution_per_request &&
	       per_request * (double)memory->requests > lg_gauges[gauge].resolution_total;
}

static bool is_steady(const struct stage *stage, int gauge, int side)
{
	int windows = 0;

	for (const struct round *round = stage->rounds; round < stage->rounds + stage->n; round++)
		windows += round->added[gauge][side] > lg_gauges[gauge].resolution_per_request * round->requests[side];
	return gauge == LG_HEAP || windows >= STEADY_WINDOWS;
}

/* The total must have grown too. Otherwise what is only released during A's windows would count. */
static double growth_per_request(const struct stage *stage, int gauge)
{
	const struct lg_effect *retained = &stage->result->gauges[gauge].retained;

	return fmin(retained->ns.at, retained->a / stage->b_to_a + retained->b);
}

static bool has_grown(const struct stage *stage, int gauge)
{
	const struct lg_effect *retained = &stage->result->gauges[gauge].retained;

	if (gauge == LG_RESIDENT && retained->b < RESIDENT_FACTOR * retained->a)
		return false;
	return is_steady(stage, gauge, LG_B) && is_growth(stage->result, gauge, growth_per_request(stage, gauge));
}

/* A pass with few requests can show a small leak clearly, although its total is below the heap's resolution. */
static bool is_heap_undecided(const struct stage *stage)
{
	const struct lg_growth *heap = &stage->result->gauges[LG_HEAP];

	return !heap->growing && heap->retained.ns.low > 0 &&
	       growth_per_request(stage, LG_HEAP) > lg_gauges[LG_HEAP].resolution_per_request;
}

static bool has_room(const struct stage *stage)
{
	const struct reading *last = last_of_b(stage);
	double heap = stage->total.added[LG_HEAP][LG_B];

	if (stage->result->gauges[LG_RESIDENT].growing && stage->total.added[LG_RESIDENT][LG_B] >= GROWTH_MAX)
		return false;
	return heap < GROWTH_MAX &&
	       (last->limit == 0 || last->v[LG_HEAP] < last->limit * HEAP_FULL || heap < last->limit * HEAP_NEGLIGIBLE);
}

/* Finds where growth ended in a pass that grew. A buffer grows from the first window until it is full, whereas an array
 * that doubles may jump in any window. A count that grows slowly skips windows, so only a whole pass shows its end. */
static void find_end_of_growth(const struct stage *stage, int gauge, int64_t before)
{
	struct lg_growth *growth = &stage->result->gauges[gauge];
	const double level = growth->retained.b * LEVEL_GROWTH;
	const double tail = gauge == LG_HEAP ? 0 : (double)stage->result->requests * LEVEL_TAIL;
	bool first_grew = false;

	for (size_t i = 0; i < stage->n; i++) {
		const struct round *round = &stage->rounds[i];

		before += (int64_t)round->requests[LG_B];
		if (round->added[gauge][LG_B] <= level * round->requests[LG_B])
			continue;
		first_grew |= i == 0;
		growth->grew_until = before;
	}
	growth->stopped = first_grew && growth->grew_until < before - (int64_t)tail;
}

/* `before` is the number of B's requests before the pass. */
static int evaluate_pass(const struct stage *stage, int64_t before, struct kt_err *err)
{
	struct lg_memory *memory = stage->result;

	memory->total_requests = stage->ruler->sides[LG_B].requests;
	memory->requests = memory->total_requests - before;
	for (int i = 0; i < COUNTERS; i++)
		if (lg_bootstrap(estimate, &(struct series){stage->rounds, i}, stage->n, stage->random,
				 i == ALLOCATED ? &memory->allocated : &memory->gauges[i].retained))
			return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int gauge = 0; gauge < LG_GAUGES; gauge++) {
		struct lg_growth *growth = &memory->gauges[gauge];

		growth->level = last_of_b(stage)->v[gauge];
		growth->growing = has_grown(stage, gauge);
		if (growth->growing)
			find_end_of_growth(stage, gauge, before);
		else if (gauge == LG_HEAP && memory->total_requests < ARRAY_GROWTH * growth->grew_until)
			growth->growing = growth->stopped = true;
		growth->stopped &= growth->growing;
	}
	memory->gauges[LG_HEAP].undecided = is_heap_undecided(stage);
	/* Growth of the heap is resident too. */
	if (memory->gauges[LG_HEAP].growing &&
	    memory->gauges[LG_RESIDENT].retained.ns.low < RESIDENT_FACTOR * memory->gauges[LG_HEAP].retained.ns.high)
		memory->gauges[LG_RESIDENT].growing = false;
	memory->preallocated = last_of_b(stage)->mapped - stage->first.mapped <
			       stage->total.added[LG_RESIDENT][LG_B] * NEWLY_MAPPED_MIN;
	return 0;
}

bool lg_memory_is_growing(const struct lg_memory *memory)
{
	for (int gauge = 0; gauge < LG_GAUGES; gauge++)
		if (memory->gauges[gauge].growing)
			return true;
	return false;
}

/* A thread that retains something on a timer does so in A's windows too. */
static void check_timers(const struct stage *stage)
{
	for (int gauge = 0; gauge < LG_GAUGES; gauge++) {
		struct lg_growth *growth = &stage->result->gauges[gauge];

		growth->on_timer = is_steady(stage, gauge, LG_A) && is_steady(stage, gauge, LG_B) &&
				   is_growth(stage->result, gauge, fmin(growth->retained.a, growth->retained.b));
	}
}

static bool needs_another_pass(const struct stage *stage)
{
	for (int gauge = 0; gauge < LG_GAUGES; gauge++) {
		const struct lg_growth *growth = &stage->result->gauges[gauge];

		if (growth->growing || growth->undecided || growth->on_timer)
			return true;
	}
	return false;
}

/* Each window of B ends after its share of the requests that B has seen, or after `seconds`. */
static int run_pass(struct stage *stage, double seconds, struct kt_err *err)
{
	struct lg_ruler *ruler = stage->ruler;
	int64_t before = ruler->sides[LG_B].requests;
	struct lg_window window = {
		.rate = stage->paced ? ruler->rate : 0,
		.seconds = seconds,
		.limit = (int64_t)((double)before / (double)stage->n / lg_ruler_yield(ruler, stage->paced)) + 1};

	for (size_t i = 0; i < stage->n; i++) {
		int first = (int)(lg_random(&stage->random) >> 63);

		lg_progress_round(&ruler->progress, LG_STAGE_MEMORY, i, stage->n);
		if (run_window(stage, first, window, &stage->rounds[i], err) ||
		    run_window(stage, !first, window, &stage->rounds[i], err))
			return err->code;
		if (i + 1 >= ROUNDS_MIN && !has_room(stage))
			stage->n = i + 1;
	}
	if (evaluate_pass(stage, before, err) == 0 && !ruler->target->b && ruler->sides[LG_B].threads > 0)
		check_timers(stage);
	return err->code;
}

/* A paced pass, with its two windows a round, lasts --rounds times --window. */
static int run_passes(struct stage *stage, struct kt_err *err)
{
	bool is_jvm = stage->result->is_jvm;
	double span = stage->ruler->spec->window * stage->ruler->spec->rounds, windows = 2 * (double)stage->n;
	double later_span = fmax(span, is_jvm ? JVM_SPAN_MIN : SPAN_MIN);
	int64_t deadline = lg_now() + llround(TIME_BUDGET * later_span * 1e9);

	run_pass(stage, (stage->paced ? 1 : FIRST_PASS_STRETCH) * span / windows, err);
	for (int pass = 1; !err->code && needs_another_pass(stage) && has_room(stage); pass++) {
		if (pass > 1 && lg_now() >= deadline)
			break;
		run_pass(stage, (stage->paced || !is_jvm ? 1 : JVM_PASS_STRETCH) * later_span / windows, err);
	}
	return err->code;
}

bool lg_measures_memory(const struct lg_cost_spec *spec)
{
	return spec->changes.n == 0 && spec->ndoses == 0;
}

int lg_measure_memory(struct lg_ruler *ruler, bool paced, struct lg_cost *cost, struct kt_err *err)
{
	const struct lg_cost_spec *spec = ruler->spec;
	struct stage stage = {.ruler = ruler,
			      .result = &cost->memory,
			      .paced = paced,
			      .n = MIN((size_t)spec->rounds, (size_t)PASS_ROUNDS),
			      .random = (uint64_t)spec->seed};
	struct kt_err why = {0};

	if (!lg_measures_memory(spec))
		return 0;
	for (int side = LG_A; side <= (ruler->target->b ? LG_B : LG_A); side++)
		if (take_reading(ruler, side, &stage.last[side], &why))
			return why.code == KT_EABSENT ? 0 : kt_fail(err, why.code, "%s", why.text);
	cost->memory.readings = json_array();
	cost->memory.is_jvm = stage.last[LG_A].v[ALLOCATED] > 0;
	stage.first = *last_of_b(&stage);
	stage.b_to_a = cost->memory.is_jvm ? JVM_B_TO_A : 1;
	run_passes(&stage, err);
	ruler->short_of_memory = lg_memory_is_growing(&cost->memory) && !has_room(&stage);
	if (ruler->short_of_memory)
		json_array_append_new(cost->notes,
				      json_string("because the broker was running low on memory, the maximum "
						  "throughput was measured with very few requests, and the latency "
						  "at the other rates in --rate was not measured"));
	return err->code;
}
