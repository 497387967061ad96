/* Writes a conclusion as a row of result.json. */
#ifndef KASSAY_CONFORMANCE_ROWS_H
#define KASSAY_CONFORMANCE_ROWS_H

#include "conformance/run/runner/attempt.h"
#include "conformance/run/runner/conclude.h"

/* Fills the variants of an attempt's row that come from its steps. */
void cf_rows_read(struct cf_attempt_log *log, bool is_strict);
/* Fills the variants for a failed set-up and for a crash. The rest of the attempt's result must be known. */
void cf_rows_read_faults(struct cf_attempt_log *log, const struct cf_instance *instance);
/* Returns a new row with the unit's conclusion. */
json_t *cf_rows_conclude(const struct cf_runner *runner, const struct cf_scheduler *sched, size_t unit);
/* Gives its verdict to a row of cf_row_new(), which counts as the only attempt of a unit. */
void cf_row_conclude(json_t *row, const struct cf_profile *profile);

/* Lists a later run of the row's case among its "attempts", with the verdict and the reason of the row `outcome`.
 * The leftovers and violations of that run count too. */
void cf_row_add_repeat(json_t *row, json_t *repeat, json_t *outcome);

#endif
