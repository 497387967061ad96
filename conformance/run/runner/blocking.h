/* Keeps one confirmed fault from failing, or delaying, every case that needs the same thing. */
#ifndef KASSAY_CONFORMANCE_BLOCKING_H
#define KASSAY_CONFORMANCE_BLOCKING_H

#include "conformance/run/runner/facts.h"

struct cf_block {
	enum cf_hindrance hindrance;
	size_t cause;
};

/* Why a task that has no attempt so far must not run. */
struct cf_block cf_block_of(const struct cf_facts *facts, size_t task);

/* Orders that later cases learn of a request that does not work. No attempt may be running. */
void cf_break_order(struct cf_facts *facts, size_t cause, struct cf_break request, int lowest_version);
/* The ending has crashed the broker, or got no response although it ran alone. If `cause` fails for that, its request
 * is no longer sent. Depending on what the broker has served, that holds for its API, its version or its shape. */
void cf_withhold_request(struct cf_facts *facts, size_t cause, const struct cf_ending *ending);
/* Whether a real client's further task must wait for the result of an ordinary one, which may block it. */
bool cf_awaits_base(const struct cf_facts *facts, const struct cf_task *task);

#endif
