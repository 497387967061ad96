/* Combines the results of the workers of one run. */
#ifndef KASSAY_LOADGEN_MERGE_H
#define KASSAY_LOADGEN_MERGE_H

#include <stdio.h>

#include "lib/text/json.h"

struct lg_results {
	struct kt_json *v;
	size_t n, capacity;
};

/* Appends the result in a file of any size, or in a directory's result.json, and returns it. NULL after a failure. */
struct kt_json *lg_results_load(struct lg_results *results, const char *given, struct kt_err *err);
void lg_results_fini(struct lg_results *results);
/* Appends and condenses the results that --json has printed into a log. A line may have a prefix, and all other lines
 * are skipped. Fails if there is none. */
int lg_merge_read_log(struct lg_results *results, FILE *log, struct kt_err *err);
/* Turns each timeline into {"at": of its first entry, and an array for each of its other members}. The functions
 * below take results in this form. */
int lg_merge_condense(json_t *result, struct kt_err *err);
/* Merges n results in any order into a new one, except for the timelines. Fails unless they are exactly the workers of
 * one run. Sorts the results by worker. */
json_t *lg_merge_results(struct kt_json *results, size_t n, struct kt_err *err);
/* When a phase of a result began, in seconds since 1970. */
double lg_merge_phase_start(const json_t *result, size_t phase);
/* Rebuilds the timelines of a merged result from the .hlog files beside the results. Writes the merged logs to the
 * directory `out`, unless that is NULL. Without logs, a second's percentiles are the worst worker's, an upper bound. */
int lg_merge_timelines(json_t *merged, const struct kt_json *results, size_t n, bool has_logs, const char *out,
		       struct kt_err *err);

#endif
