/* The event loop, which serves all senders of a thread. */
#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "loadgen/client/sender_internal.h"
#include "loadgen/workload/clock.h"

enum { EVENTS = 256, ROUNDS_BEFORE_REVIEW = 128 };

#define REVIEW_INTERVAL (50 * LG_MS)

struct lg_loop {
	int epoll, timer;
	int64_t timer_at, review_at;
	struct lg_sender *senders;
};

static int open_loop(struct lg_loop *loop, struct kt_err *err)
{
	loop->epoll = epoll_create1(EPOLL_CLOEXEC);
	loop->timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
	if (loop->epoll < 0 || loop->timer < 0 ||
	    epoll_ctl(loop->epoll, EPOLL_CTL_ADD, loop->timer, &(struct epoll_event){.events = EPOLLIN}))
		return kt_fail(err, KT_ESYS, "cannot watch connections: %s", strerror(errno));
	return 0;
}

int lg_loop_join(struct lg_sender *sender, struct kt_err *err)
{
	struct lg_loop *loop = sender->spec.beside ? sender->spec.beside->loop : calloc(1, sizeof *loop);

	if (!loop)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (!loop->senders)
		open_loop(loop, err);
	sender->loop = loop;
	sender->pool.epoll = loop->epoll;
	sender->next = loop->senders;
	loop->senders = sender;
	return err->code;
}

void lg_loop_leave(struct lg_sender *sender)
{
	struct lg_loop *loop = sender->loop;
	struct lg_sender **at;

	if (!loop)
		return;
	for (at = &loop->senders; *at != sender;)
		at = &(*at)->next;
	*at = sender->next;
	if (loop->senders)
		return;
	if (loop->epoll >= 0)
		close(loop->epoll);
	if (loop->timer >= 0)
		close(loop->timer);
	free(loop);
}

/* epoll_wait() counts in milliseconds, which is too coarse for a schedule. The timer also stays set while responses
 * wake the thread, and setting one is expensive on a virtual machine. Its event has no link. */
static int await_events(struct lg_loop *loop, struct epoll_event *events, int64_t until)
{
	struct itimerspec at = {.it_value = {.tv_sec = until / LG_SECOND, .tv_nsec = until % LG_SECOND}};
	bool waits = until > lg_now();

	if (waits && until != loop->timer_at) {
		waits = timerfd_settime(loop->timer, TFD_TIMER_ABSTIME, &at, NULL) == 0;
		loop->timer_at = until;
	}
	return epoll_wait(loop->epoll, events, EVENTS, waits ? -1 : 0);
}

/* Returns whether there may be more. */
static bool handle_events(struct lg_loop *loop, int64_t until)
{
	struct epoll_event events[EVENTS];
	int n = await_events(loop, events, until);

	for (int i = 0; i < n; i++) {
		struct lg_link *link = events[i].data.ptr;

		if (link)
			lg_sender_handle(link->lane->peer->pool->sender, link, events[i].events);
	}
	return n == EVENTS;
}

/* The review follows the reading, because a caller may have been away for longer than a timeout. */
void lg_sender_poll(struct lg_sender *sender, int64_t until)
{
	struct lg_loop *loop = sender->loop;
	int64_t now = lg_now();
	bool reviews = now >= loop->review_at;

	for (sender = loop->senders; sender; sender = sender->next) {
		int64_t next = lg_sender_attend(sender, now);

		until = MIN(until, next);
	}
	for (int round = 1;
	     handle_events(loop, MIN(until, loop->review_at)) && reviews && round < ROUNDS_BEFORE_REVIEW;)
		round++;
	if (reviews)
		loop->review_at = now + REVIEW_INTERVAL;
	for (sender = loop->senders; sender; sender = sender->next) {
		if (reviews && !sender->is_broken)
			lg_sender_review(sender, now);
		lg_sender_resume(sender);
	}
}
