/* The names that the subject of a step can have. Any other name in a case is the case's mistake, and not the broker's.
 * The functions return 0 or KT_EUNKNOWN. */
#ifndef KASSAY_CONFORMANCE_VERDICT_SUBJECT_H
#define KASSAY_CONFORMANCE_VERDICT_SUBJECT_H

#include "conformance/suite/step.h"

/* Checks the step's "at", and the names in an alternative whose variables are expanded. */
int cf_subject_check_alternative(const struct cf_step *step, const struct cf_outcome *out, json_t *vars,
				 json_t *alternative, struct kt_err *err);
/* Checks the step's "at", and a path in its subject. */
int cf_subject_check_path(const struct cf_step *step, const struct cf_outcome *out, json_t *vars, const char *path,
			  struct kt_err *err);

#endif
