#include "loadgen/engine/backlog.h"

#include <sys/param.h>

#include "loadgen/workload/clock.h"
#include "loadgen/workload/shape.h"

#define PERIOD (5 * LG_SECOND) /* the time in which the broker should be able to take the backlog */
#define SILENCE (10 * LG_SECOND)

void lg_backlog_init(struct lg_backlog *backlog, const struct lg_load *load, int64_t now)
{
	*backlog = (struct lg_backlog){.load = load,
				       .least = lg_shape_per_batch(&load->phase->shape),
				       .progress_at = now,
				       .period_began = now};
}

static int64_t recently_acked(struct lg_backlog *backlog, int64_t now)
{
	if (now - backlog->period_began >= PERIOD) {
		backlog->acked_in_last_period = backlog->acked - backlog->acked_before_period;
		backlog->acked_before_period = backlog->acked;
		backlog->period_began = now;
	}
	return MAX(backlog->acked_in_last_period, backlog->acked - backlog->acked_before_period);
}

bool lg_backlog_is_full(struct lg_backlog *backlog, int64_t now)
{
	const struct lg_load *load = backlog->load;
	const struct lg_counters *counters = &load->counters;
	int64_t throttled_until = load->throttled_until, pending, limit;

	if (load->phase->rate.from + load->phase->rate.to > 0 && now > throttled_until + SILENCE)
		return false;
	if (counters->acked != backlog->acked) {
		backlog->acked = counters->acked;
		backlog->progress_at = now;
	}
	limit = backlog->least + recently_acked(backlog, now);
	if (now > MAX(backlog->progress_at, throttled_until) + SILENCE)
		return false;
	pending = counters->sent - backlog->acked - counters->refused - counters->refused_with_batch -
		  counters->failed - counters->unknown;
	backlog->is_draining = pending >= limit || (backlog->is_draining && pending > limit / 2);
	return backlog->is_draining || throttled_until > now + PERIOD;
}
