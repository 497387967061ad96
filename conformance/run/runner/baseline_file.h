/* A short baseline: what a comparison (baseline.h) needs of one or more runs of a broker.
 *
 *	{"baselineFormat": 5, "runs": 2, "notRun": 0, "incomplete": "..", "unsteady": [symptoms],
 *	 "cases": {ID: an entry (result/entry.h)}} */
#ifndef KASSAY_CONFORMANCE_BASELINE_FILE_H
#define KASSAY_CONFORMANCE_BASELINE_FILE_H

#include "conformance/run/result/entry.h"

#define CF_BASELINE_MARK "baselineFormat"

/* Reads a short baseline or a result. `warning` is filled if it is incomplete, or of an earlier release. Returns its
 * short form, which the baseline's store keeps; NULL with err. Free that store in any event. */
json_t *cf_baseline_load(struct cf_baseline *baseline, const char *file, struct kt_err *warning, struct kt_err *err);
/* The same for a file that has been read and checked. */
json_t *cf_baseline_read(struct cf_baseline *baseline, json_t *file);
bool cf_baseline_write(FILE *out, json_t *baseline);
/* Adds the runs of `other` to a short baseline of the same format, which then shares values with it. */
void cf_baseline_merge(json_t *baseline, json_t *other);

#endif
