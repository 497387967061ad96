/* Keeps one confirmed fault from failing, or delaying, every case that needs the same thing. */
#ifndef KASSAY_CONFORMANCE_BLOCKING_H
#define KASSAY_CONFORMANCE_BLOCKING_H

#include "conformance/run/runner/scheduler_state.h"

struct cf_block {
	enum cf_block_reason block_reason;
	size_t cause;
};

/* Why a unit that has had no attempt must not run, if there is a reason. */
struct cf_block cf_block_of(const struct cf_scheduler *sched, size_t unit);

/* Queues the action that tells later cases of a request that does not work. No attempt may be running. */
void cf_break_enqueue(struct cf_scheduler *sched, size_t cause, struct cf_break request, int lowest_version);
/* For an attempt that has crashed the broker, or got no response although it ran alone. If the unit `cause` fails
 * for that, its request is no longer sent. Depending on what the broker has served, that holds for the request's
 * API, its version or its shape. */
void cf_withhold_request(struct cf_scheduler *sched, size_t cause, const struct cf_attempt_result *result);
/* Whether a real client's further task must wait for the result of an ordinary one, which may block it. */
bool cf_awaits_ordinary_task(const struct cf_scheduler *sched, const struct cf_unit *unit);

#endif
