/* Sends the requests of one window of a measurement, on its schedule. */
#include <math.h>

#include "loadgen/client/sender_internal.h"
#include "loadgen/workload/clock.h"

/* When the next request is due; INT64_MAX after the last. */
static int64_t next_due(const struct lg_window *window, int64_t now)
{
	double elapsed = (double)(now - window->began) / 1e9;
	double at = window->rate > 0 ? (double)window->requests / window->rate : elapsed;

	if (window->limit > 0 && window->requests >= window->limit)
		return INT64_MAX;
	if (window->requests > 0 &&
	    (at >= window->seconds || elapsed >= LG_WINDOW_OVERRUN * window->seconds || lg_stopped()))
		return INT64_MAX;
	return window->rate > 0 ? window->began + llround(at * 1e9) : now;
}

static bool has_room(const struct lg_sender *sender)
{
	return sender->waiting + sender->feed->deferred == 0 &&
	       (sender->window->most_in_flight == 0 || sender->in_flight < sender->window->most_in_flight);
}

static bool has_enough(const struct lg_window *window)
{
	return window->enough > 0 && window->requests >= window->enough;
}

/* While a request waits, later ones stay due, so the window has no backlog beyond its connections. After a rejection
 * the other responses are still read, because only acknowledged records can be deleted. */
int lg_sender_run(struct lg_sender *sender, struct lg_feed *feed, struct lg_window *window, struct kt_err *err)
{
	lg_sender_begin(sender, feed, window, err);
	while (!sender->is_broken) {
		int64_t now = lg_now(), due = INT64_MAX;

		while (!err->code && (due = next_due(window, now)) <= now && has_room(sender))
			lg_sender_offer(sender, due);
		if (sender->in_flight == 0 && err->code)
			break;
		if (sender->in_flight + sender->waiting + feed->deferred == 0 &&
		    !lg_sender_backlog(sender).is_connecting && (due == INT64_MAX || (due > now && has_enough(window))))
			break;
		lg_sender_poll(sender, !has_room(sender) || err->code ? INT64_MAX : due);
	}
	if (sender->in_flight + sender->waiting > 0)
		lg_sender_end(sender);
	else
		lg_sender_pause(sender);
	return err->code || !feed->ops->settle ? err->code : feed->ops->settle(feed, err);
}
