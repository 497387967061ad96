#include "loadgen/traffic/engine.h"

#include "loadgen/workload/clock.h"

/* Requests between two looks at the responses. */
enum { BURST = 1024 };
enum { CATCH_UP_MS = 2000, ABORT_MS = 30000 };

#define IDLE_WAIT (50 * LG_MS)
#define FORMING_WAIT (30 * LG_SECOND)

static bool is_pending(const struct lg_sender *sender)
{
	struct lg_backlog backlog = lg_sender_backlog(sender);

	return backlog.waiting + backlog.in_flight > 0;
}

/* An earlier phase may have outlasted the roles, sessions and connections. A broker that stays away does not delay this
 * one.
 */
static void catch_up(struct lg_traffic *traffic, struct lg_sender *sender, struct kt_err *err)
{
	int64_t deadline;

	if (lg_traffic_revive_groups(traffic, err))
		return;
	deadline = kc_now_ms() + CATCH_UP_MS;
	lg_traffic_refresh(traffic, deadline, &(struct kt_err){0});
	do
		lg_sender_poll(sender, lg_now() + LG_MS);
	while (lg_sender_backlog(sender).is_connecting && kc_now_ms() < deadline && !lg_stopped());
}

static void follow_schedule(struct lg_load *load, struct lg_sender *sender, struct lg_schedule *schedule,
			    const struct kt_err *err)
{
	bool is_paced = lg_schedule_paced(schedule);
	int backlog = is_paced ? LG_PACED_BACKLOG : LG_UNPACED_BACKLOG;
	int64_t next = lg_schedule_next(schedule);

	while (!err->code && !lg_stopped() && !lg_load_gives_up(load) && (next >= 0 || is_pending(sender))) {
		int64_t now = lg_now(), due = now;
		int room = backlog - lg_sender_backlog(sender).waiting;

		for (int i = 0; i < BURST && next >= 0 && !err->code; i++) {
			due = is_paced ? load->started + next : now;
			if (lg_load_over(load, due))
				next = -1;
			if (next < 0 || due > now || room <= 0)
				break;
			room -= !lg_sender_offer(sender, due);
			next = lg_schedule_next(schedule);
		}
		if (next >= 0 || is_pending(sender))
			lg_sender_poll(sender, next >= 0 && room > 0 ? due : now + IDLE_WAIT);
		load->pending_since = lg_sender_backlog(sender).oldest;
	}
}

/* A group that was dissolved just before the end gets the time to form again. */
static void await_groups(struct lg_traffic *traffic, struct lg_sender *sender, const struct kt_err *err)
{
	for (int64_t end = lg_now() + FORMING_WAIT; lg_traffic_unstable_group(traffic) && lg_now() < end &&
						    !err->code && !lg_stopped() && !lg_load_gives_up(traffic->load);)
		lg_sender_poll(sender, lg_now() + LG_MS);
}

/* The load's own flag is about records. Other requests that are given up count in the traffic. */
static void wind_down(struct lg_load *load, struct lg_sender *sender)
{
	int64_t unsettled;

	lg_sender_linger(sender);
	unsettled = load->counters.unknown + load->counters.not_sent;
	lg_sender_end(sender);
	if (unsettled == load->counters.unknown + load->counters.not_sent)
		load->gave_up = false;
}

int lg_traffic_run(struct lg_traffic *traffic, struct lg_sender *sender, struct kh_hist *by_api, struct kt_err *err)
{
	struct lg_load *load = traffic->load;
	const struct lg_plan_rate *rate = &load->phase->rate;
	struct lg_window window = {.rate = (rate->from + rate->to) / 2, .by_api = by_api};
	struct lg_schedule schedule;

	if (lg_schedule_init(&schedule, rate, load->seed, err))
		return err->code;
	/* Nothing is sent twice, but the clients' requests overtake each other. */
	load->guarantee = (struct lg_guarantee){.kept = true, .once = true};
	lg_precise_timers();
	lg_sender_begin(sender, &traffic->feed, &window, err);
	if (load->number > 0 || load->plan->start_at)
		catch_up(traffic, sender, err);
	load->started = lg_now();
	follow_schedule(load, sender, &schedule, err);
	await_groups(traffic, sender, err);
	wind_down(load, sender);
	load->complete = !lg_load_is_abandoned(load) && !err->code;
	lg_traffic_abort_transactions(traffic, kc_now_ms() + ABORT_MS);
	return err->code;
}
