/* The conclusion of a run, for the terminal and the HTML report: the verdict, and the worst that was measured. */
#ifndef KASSAY_LOADGEN_HEADLINE_H
#define KASSAY_LOADGEN_HEADLINE_H

#include <jansson.h>

/* Sets the member "headline" of a complete result. */
void lg_headline_put(json_t *result);

#endif
