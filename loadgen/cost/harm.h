/* The harm that a change does besides its average cost. A verdict has one reason, and without --margin there is none,
 * so the headline lists whatever else the tables show. */
#ifndef KASSAY_LOADGEN_COST_HARM_H
#define KASSAY_LOADGEN_COST_HARM_H

#include "loadgen/cost/cost.h"

/* Appends a clause for each harm that cost->why does not name, ending with the worst. */
void lg_append_harm(const struct lg_cost_spec *spec, const struct lg_cost *cost, char *text, size_t size);

#endif
