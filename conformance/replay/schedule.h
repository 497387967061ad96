/* Puts the exchanges of a capture into the order in which the brokers processed them, within a window of bounded size.
 *
 * A broker takes one request of a connection at a time, so a request starts when it has arrived and the response to the
 * one before it has left. Most requests take effect then. A Fetch takes effect when its response leaves, which is after
 * the writes that it returns. So does a DeleteTopics, because brokers serve the topic until about then. A JoinGroup has
 * both events, because other requests see the rebalance between them. */
#ifndef KASSAY_CONFORMANCE_REPLAY_SCHEDULE_H
#define KASSAY_CONFORMANCE_REPLAY_SCHEDULE_H

#include "conformance/replay/state.h"

enum cf_event_kind {
	CF_EVENT_RUN,	/* the whole step, or the rest of one that has begun */
	CF_EVENT_BEGIN, /* of a JoinGroup */
	CF_EVENT_CLOSE, /* the step has only the number of a connection that has ended */
};

/* Zeroed at first, except for `run` and `arg`. */
struct cf_schedule {
	void (*run)(void *arg, enum cf_event_kind kind, struct cf_replay_step *step);
	void *arg;
	struct cf_event *first, *last;
	size_t events, bytes;
	struct cf_table free_at; /* by connection: the packet of its last event */
};

/* Each of these may run earlier events. The first two return false if memory is exhausted. */
bool cf_schedule_add(struct cf_schedule *schedule, const struct cf_exchange *exchange);
bool cf_schedule_close(struct cf_schedule *schedule, uint64_t connection);
void cf_schedule_finish(struct cf_schedule *schedule);

#endif
