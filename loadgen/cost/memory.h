/* The memory, threads and file descriptors that a variant retains per request.
 *
 * A and B share one heap, so each gets whole windows, with a reading of the gauges after each. A pass of several rounds
 * doubles the number of requests that B has seen, so that an array that grows by doubling must grow once. While B's
 * memory grows, further passes give a bounded buffer the time to fill. Only the last pass is evaluated. A heap
 * that once grew counts as level after B has seen as many requests again. */
#ifndef KASSAY_LOADGEN_MEMORY_H
#define KASSAY_LOADGEN_MEMORY_H

#include "loadgen/cost/ruler.h"

/* Fills cost->memory, unless the broker does not report its heap. The windows run at full speed unless `paced`. */
int lg_measure_memory(struct lg_ruler *ruler, bool paced, struct lg_cost *cost, struct kt_err *err);
/* Does any gauge still grow? */
bool lg_memory_is_growing(const struct lg_memory *memory);
/* Whether the run has a memory stage. */
bool lg_measures_memory(const struct lg_cost_spec *spec);

#endif
