/* The verdict of a measurement. The stages only supply figures, and doubts that rule out a pass. */
#ifndef KASSAY_LOADGEN_COST_VERDICT_H
#define KASSAY_LOADGEN_COST_VERDICT_H

#include "loadgen/cost/cost.h"

/* Sets cost->verdict and cost->why. */
void lg_cost_judge(const struct lg_cost_spec *spec, struct lg_cost *cost);

/* The rule for one measure; `same` is A against A, and a margin of 0.02 is 2 %. It fails if the effect's whole
 * interval is above the margin by more than the noise. It passes if none of it is above the margin, unless `same` shows
 * too much noise. *why explains an inconclusive result. */
enum lg_cost_verdict lg_judge_effect(const struct lg_effect *effect, const struct lg_effect *same, double margin,
				     const char **why);
/* Compares the longest responses: it fails if B stalls repeatedly, and is inconclusive after a single stall. */
enum lg_cost_verdict lg_judge_stalls(const struct lg_cost *cost, double margin);
/* The largest relative difference that A against A is consistent with. */
double lg_noise(const struct lg_effect *same);

#endif
