/* Whether the broker rejects what it must: the rows of a report's first table. */
#ifndef KASSAY_CONFORMANCE_REPORT_SUBJECTS_H
#define KASSAY_CONFORMANCE_REPORT_SUBJECTS_H

#include "conformance/report/causes.h"
#include "conformance/report/grades.h"

/* Returns a new array with the entries for invalid records, illegal configs, the three proposals and, where they were
 * tested, the kit's rules for them: {"name", "status"}, the counts, and "problem" and "example" or else "reason". */
json_t *cf_subjects_judge(const struct cf_result *result, const struct cf_failures *failures,
			  const struct cf_causes *causes);
/* Whether the subject with this name judges only the kit's own rules. */
bool cf_subject_is_kit_only(const char *name);
/* Adds the counts to the entry of a subject or a workflow. */
void cf_tally_write(json_t *entry, const struct cf_tally *tally);

#endif
