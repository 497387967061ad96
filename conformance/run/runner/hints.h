/* What the failures of a run have in common, for those who wonder. */
#ifndef KASSAY_CONFORMANCE_HINTS_H
#define KASSAY_CONFORMANCE_HINTS_H

#include <stdio.h>

#include "conformance/base/data.h"
#include "conformance/target/target.h"

#include "conformance/suite/profile.h"

/* Prints a line each, from the rows of a result: which profile of the kit expects failures that the run's own profile
 * did not, and that the clocks may not agree. */
void cf_hints_print(FILE *out, json_t *rows, const struct cf_target *target, const struct cf_data *data);
/* What the sanity case, which ran first and last, says of the whole run; "" if it passed. */
const char *cf_sanity_note(json_t *rows);
/* Returns a new string: why the run has stopped, and how to go on. `crashed` is the row that caused it, or NULL. */
json_t *cf_stop_note(const char *why, json_t *crashed, const char *cleanup);

#endif
