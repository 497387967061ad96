/* A workload while it is derived from a tally of requests. */
#ifndef KASSAY_CONFORMANCE_INSPECT_WORKLOAD_DRAFT_H
#define KASSAY_CONFORMANCE_INSPECT_WORKLOAD_DRAFT_H

#include "conformance/inspect/workload/tally.h"

struct cf_draft {
	const struct cf_request_tally *tally;
	json_t *workload;
	json_t *assumptions; /* sentences */
	int topics, partitions;
	int groups; /* so far, in all members that have some */
};

/* Fills a draft that has only its tally. The caller releases `workload` and `assumptions`. */
void cf_draft_workload(struct cf_draft *draft);

/* ---- for its parts ---- */

void cf_draft_producers(struct cf_draft *draft);
void cf_draft_consumers(struct cf_draft *draft);

void cf_draft_assume(struct cf_draft *draft, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Returns a number of requests as a new percentage of all. */
json_t *cf_draft_share(const struct cf_draft *draft, double requests);
/* Rounds to a count from 1 to `max`. */
int cf_draft_count(double value, int max);
/* Values of one magnitude share a class. Each step of `coarseness` squares the ratio between the limits of a class. */
int cf_draft_magnitude(double value, int coarseness);

#endif
