/* The rows of the two tables of grades.h, as reports show them: only what the run was asked for, and `pass` or `works`
 * only for a subject that was tested in full. result.json keeps the plain grades. */
#ifndef KASSAY_CONFORMANCE_ROWS_H
#define KASSAY_CONFORMANCE_ROWS_H

#include "conformance/report/grades.h"

#define CF_PARTLY_TESTED "partly tested"

/* Returns a new array of the entries of cf_validation_rows() that have a case in the run. One that passed without being
 * tested in full gets the status CF_PARTLY_TESTED, and a reason that says how much was. */
json_t *cf_shown_subjects(json_t *result);
/* The same for "workflows", whose grade changes. It is empty if the run was about something else. */
json_t *cf_shown_workflows(json_t *result);
/* Whether --only, --origin or --rerun left cases out. */
bool cf_is_selection(json_t *result);

#endif
