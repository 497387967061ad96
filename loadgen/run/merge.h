/* Combines the results of the workers of one run. */
#ifndef KASSAY_LOADGEN_MERGE_H
#define KASSAY_LOADGEN_MERGE_H

#include "lib/text/json.h"

/* Merges n results in any order into a new one, except for the timelines. Fails unless they are exactly the workers of
 * one run. Sorts the results by worker. */
json_t *lg_merge_results(struct kt_json *results, size_t n, struct kt_err *err);
/* When a phase of a result began, in seconds since 1970. */
double lg_merge_phase_start(const json_t *result, size_t phase);
/* Rebuilds the timelines of a merged result from the .hlog files beside the results. Writes the merged logs to the
 * directory `out`, unless that is NULL. */
int lg_merge_timelines(json_t *merged, const struct kt_json *results, size_t n, const char *out, struct kt_err *err);

#endif
