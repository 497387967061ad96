/* The files of `diff --out`: a case for each finding, and a report of those cases. */
#ifndef KASSAY_CONFORMANCE_DIFF_SAVE_H
#define KASSAY_CONFORMANCE_DIFF_SAVE_H

#include "conformance/diff/findings.h"

/* Writes the finding's case to DIR/NAME.json, with the id FAMILY.NAME, and stores the path in the finding as "file". */
int cf_finding_save(json_t *finding, const char *dir, const char *family, const char *name, struct kt_err *err);

/* Runs the saved cases of the findings on the target, and writes DIR/NAME.html with their requests and responses. */
int cf_findings_report(json_t *findings, const struct cf_suite *suite, const struct cf_target *target, const char *dir,
		       const char *name, struct kt_err *err);
/* What the page shows of a finding beside the row of its case, as a new object: "replay", and unless a secret is
 * involved "summary" and "lines". topic_configs may be NULL. */
json_t *cf_finding_shown(json_t *finding, json_t *row, json_t *topic_configs);

#endif
