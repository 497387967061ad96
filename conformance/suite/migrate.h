/* The one door for files of earlier releases. No other code knows of those. */
#ifndef KASSAY_CONFORMANCE_SUITE_MIGRATE_H
#define KASSAY_CONFORMANCE_SUITE_MIGRATE_H

#include "conformance/suite/profile.h"

/* The formats that this release writes. Raise both if a kind, a field or a case id changes. */
enum { CF_RESULT_FORMAT = 3, CF_BASELINE_FORMAT = 5 };
/* A short baseline that was merged from several formats. Each entry of an earlier one names its "format". */
enum { CF_MIXED_BASELINE_FORMAT = 6 };
_Static_assert(CF_BASELINE_FORMAT == 5, "skip the number 6, and migrate the unmarked entries of mixed baselines as 5");

/* Marks a result of an earlier format. It lacks the evidence for today's grades, so it keeps its own. */
#define CF_STORED_GRADES "storedGrades"

/* Gives a result or a short baseline the members of today's format. Its format number stays. */
void cf_migrate_file(json_t *file);
/* Widens the entries of a baseline that was read from `file`, a result or a short baseline. Returns the format that
 * they need as a short baseline. */
int cf_migrate_baseline(struct cf_baseline *baseline, json_t *file);
/* Prepares two short baselines for a merge. If their formats differ, both get the mixed one. */
void cf_migrate_for_merge(json_t *baseline, json_t *other);
/* These two have no format number, so every file is treated as an old one. */
void cf_migrate_profile(struct cf_profile *profile);
void cf_migrate_case(json_t *cas);

#endif
