/* Chooses the attempt that begins next. */
#ifndef KASSAY_CONFORMANCE_PICK_H
#define KASSAY_CONFORMANCE_PICK_H

#include "conformance/run/runner/facts.h"

/* The task whose turn is next, even if it must wait for a job; or CF_NO_TASK. */
size_t cf_pick(const struct cf_facts *facts);
/* The order that begins it, frees a job for it, or waits for that. */
struct cf_order cf_pick_order(const struct cf_facts *facts, size_t task, int64_t now, bool is_creation_slow);
/* The order for the next attempt of a task, in its mode. */
struct cf_order cf_run_order(const struct cf_facts *facts, size_t task);

#endif
