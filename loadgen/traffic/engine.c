#include "loadgen/traffic/engine.h"

#include <stdlib.h>

#include "loadgen/traffic/internal.h"

/* Arrivals between two looks at the responses. */
enum { BURST = 256 };
/* Without a rate, many connections would otherwise queue for seconds. */
enum { UNPACED_IN_FLIGHT = 4096 };

#define IDLE_WAIT (50 * LG_MS)
#define FORMING_WAIT (30 * LG_SECOND)

int lg_traffic_verify(struct lg_traffic *traffic, struct lg_load *load, struct kt_err *err)
{
	const struct lg_workload *workload = traffic->workload;
	uint64_t with_acks_1 = 0;

	load->slots = traffic->load_slots;
	traffic->load = load;
	traffic->random = load->seed;
	/* Nothing is stored twice, and the order is verified for each idempotent producer. */
	load->guarantee = (struct lg_guarantee){.kept = true, .once = true};
	for (int api = 0; api < LG_APIS; api++)
		kh_init_latency(&traffic->by_api[api], err);
	for (int c = 0; c < workload->nproducers; c++) {
		lg_batches_stamp(&traffic->sources[c]);
		kh_init_latency(&traffic->sources[c].latency, err);
		load->writers[c].shape = &traffic->sources[c].shape;
		with_acks_1 |= (uint64_t)(workload->producers[c].acks == 1) << c;
		load->guarantee.ordered |= workload->producers[c].is_idempotent;
	}
	lg_ledger_expect_groups(load->ledger, with_acks_1);
	for (struct lg_readers *readers = traffic->readers; readers < traffic->readers + workload->nconsumers;
	     readers++) {
		kh_init_latency(&readers->end_to_end, err);
		readers->outages = kw_alloc(&traffic->arena, sizeof *readers->outages);
	}
	return traffic->arena.failed ? kt_fail(err, KT_ENOMEM, "out of memory") : err->code;
}

static bool goes_on(struct lg_traffic *traffic, const struct kt_err *err)
{
	return !err->code && !lg_stopped() && !lg_load_gives_up(traffic->load);
}

static void poll_until(struct lg_traffic *traffic, int64_t until)
{
	lg_sender_poll(traffic->sender, until);
	traffic->load->pending_since = lg_sender_backlog(traffic->sender).oldest;
}

static bool has_room(const struct lg_sender *sender, bool is_paced)
{
	struct lg_backlog backlog = lg_sender_backlog(sender);

	return is_paced ? backlog.waiting < LG_PACED_BACKLOG
			: backlog.waiting < LG_UNPACED_BACKLOG && backlog.in_flight < UNPACED_IN_FLIGHT;
}

static void follow_schedule(struct lg_traffic *traffic, struct lg_schedule *schedule, const struct kt_err *err)
{
	struct lg_load *load = traffic->load;
	bool is_paced = lg_schedule_paced(schedule);
	int64_t next = lg_schedule_next(schedule);

	while (next >= 0 && goes_on(traffic, err)) {
		int64_t now = lg_now(), due = now;
		bool is_full = false;

		for (int i = 0; i < BURST && next >= 0 && !err->code; i++) {
			due = is_paced ? load->started + next : now;
			if (lg_load_over(load, due))
				next = -1;
			if (next < 0 || due > now || (is_full = !has_room(traffic->sender, is_paced)))
				break;
			lg_sender_offer(traffic->sender, due);
			next = lg_schedule_next(schedule);
		}
		if (next >= 0)
			poll_until(traffic, is_full ? now + IDLE_WAIT : due);
	}
}

static bool is_writing(const struct lg_traffic *traffic)
{
	struct lg_backlog backlog = lg_sender_backlog(traffic->sender);

	if (backlog.waiting + backlog.in_flight + traffic->unsettled > 0)
		return true;
	for (int i = 0; i < traffic->workload->totals.clients && traffic->clients[i].producer; i++)
		if (traffic->clients[i].producer->requests > 0 && traffic->clients[i].producer->step != LG_INITIALIZING)
			return true;
	return false;
}

/* A group that was dissolved just before the end gets the time to form again. */
static void drain_writes(struct lg_traffic *traffic, const struct kt_err *err)
{
	int64_t forming_end = lg_now() + FORMING_WAIT;

	while (goes_on(traffic, err) &&
	       (is_writing(traffic) || (lg_traffic_unsettled_group(traffic) && lg_now() < forming_end)))
		poll_until(traffic, lg_now() + IDLE_WAIT);
}

static void drain_reads(struct lg_traffic *traffic, const struct kt_err *err)
{
	int64_t since = lg_now();

	while (!err->code && !lg_stopped() && lg_readings_are_pending(traffic, since, lg_now()))
		for (int64_t until = lg_now() + 5 * LG_MS; lg_now() < until && !err->code;)
			poll_until(traffic, until);
	if (!err->code && !lg_stopped())
		lg_readings_conclude(traffic, since, lg_now());
}

/* The load's own flag is about records. Other requests that are given up count in the traffic. */
static void wind_down(struct lg_traffic *traffic)
{
	struct lg_load *load = traffic->load;
	int64_t unsettled;

	lg_sender_linger(traffic->sender);
	unsettled = load->counters.unknown + load->counters.not_sent + load->counters.failed;
	lg_traffic_give_up(traffic);
	if (unsettled == load->counters.unknown + load->counters.not_sent + load->counters.failed)
		load->gave_up = false;
}

int lg_traffic_run(struct lg_traffic *traffic, struct kt_err *err)
{
	struct lg_load *load = traffic->load;
	const struct lg_plan_rate *rate = &load->phase->rate;
	struct lg_schedule schedule;

	if (lg_schedule_init(&schedule, rate, load->seed, err) ||
	    ((load->number > 0 || load->plan->start_at) && lg_traffic_catch_up(traffic, err)))
		return err->code;
	lg_precise_timers();
	traffic->window.rate = (rate->from + rate->to) / 2;
	lg_sender_begin(traffic->sender, &traffic->feed, &traffic->window, err);
	load->started = traffic->pace.intended = lg_now();
	lg_traffic_enter(traffic, LG_RUNNING, traffic->window.rate);
	follow_schedule(traffic, &schedule, err);
	lg_readings_review(traffic, lg_now());
	for (int c = 0; c < traffic->workload->nconsumers; c++)
		traffic->readers[c].last_lag = traffic->readers[c].lag;
	lg_traffic_enter(traffic, LG_DRAINING, traffic->window.rate);
	drain_writes(traffic, err);
	if (!load->gave_up)
		drain_reads(traffic, err);
	wind_down(traffic);
	load->complete = !lg_load_is_abandoned(load) && !err->code;
	return err->code;
}
