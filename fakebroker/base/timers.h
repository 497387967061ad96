/* A heap of timers, ordered by deadline.
 *
 * Timers are embedded in their owners and linked as a pairing heap, so no operation allocates or fails. The heap has no
 * clock and no lock: its owner supplies both. Zeroed memory is an empty heap, or a timer that is not set.
 */
#ifndef KASSAY_FAKEBROKER_BASE_TIMERS_H
#define KASSAY_FAKEBROKER_BASE_TIMERS_H

#include <stdbool.h>
#include <stdint.h>

struct fb_timer {
	int64_t due;
	void (*fire)(void *arg);
	void *arg;
	struct fb_timer *child, *sibling;
	struct fb_timer **link; /* the pointer to this timer; NULL while it is not set */
};

struct fb_timers {
	struct fb_timer *root;
};

/* Sets a timer, replacing its earlier deadline and callback. */
void fb_timer_set(struct fb_timers *timers, struct fb_timer *timer, int64_t due, void (*fire)(void *), void *arg);
/* Does nothing if the timer is not set. */
void fb_timer_cancel(struct fb_timers *timers, struct fb_timer *timer);
/* The earliest deadline, or INT64_MAX. */
int64_t fb_timers_next(const struct fb_timers *timers);
/* Fires the timers due at or before `now`, earliest first. Callbacks may set, cancel and free timers. */
void fb_timers_run(struct fb_timers *timers, int64_t now);

#endif
