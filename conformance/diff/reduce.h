/* Minimizes a confirmed difference on the two brokers, within the search's time limit. */
#ifndef KASSAY_CONFORMANCE_DIFF_REDUCE_H
#define KASSAY_CONFORMANCE_DIFF_REDUCE_H

#include "conformance/diff/play.h"

/* Returns a play of the smallest sequence found, in which the cause has recurred with long waits; or NULL. */
struct cf_play *cf_reduce(struct cf_search *search, struct cf_actions actions, const char *cause);

#endif
