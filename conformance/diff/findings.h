/* The differences that a run of `diff` has found: one for each cause, worst first. */
#ifndef KASSAY_CONFORMANCE_DIFF_FINDINGS_H
#define KASSAY_CONFORMANCE_DIFF_FINDINGS_H

#include <stdio.h>

#include "conformance/diff/pair.h"

/* The requirement of a written case, until its user names one. */
#define CF_UNNAMED_REQUIREMENT "records.to-be-named"

/* A finding is a difference of cf_compare() with these further members:
 *   "count"    how many sequences had it
 *   "origin"   the first of them, in words
 *   "lines"    the shrunk example, as text
 *   "case"     a case without an id, which the reference passes and the target fails; may be missing
 *   "shape"    the example's APIs, or its malformed requests
 *   "companions"  the causes of all differences in the example's last response
 *   "also"     the findings that were merged into it */

/* Gives a finding the lines, case and shape of a pair's log, up to the step that has the finding's cause. */
void cf_finding_describe(json_t *finding, const struct cf_pair *pair, size_t last_step);
/* Returns a new array of the findings among the values of `by_cause` that have an example, merged and ranked. */
json_t *cf_findings_rank(json_t *by_cause);
void cf_finding_print(FILE *out, json_t *finding, size_t rank);

#endif
