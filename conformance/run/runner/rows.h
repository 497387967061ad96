/* Words a conclusion as a row of result.json. */
#ifndef KASSAY_CONFORMANCE_ROWS_H
#define KASSAY_CONFORMANCE_ROWS_H

#include "conformance/run/runner/attempt.h"
#include "conformance/run/runner/conclude.h"

/* Fill the rows of an attempt's ending: first those of its steps, and then, once the rest of the ending is known, those
 * of a failed set-up and of a crash. */
void cf_rows_read(struct cf_attempt_log *log, bool is_strict);
void cf_rows_read_faults(struct cf_attempt_log *log, const struct cf_instance *instance);
/* Returns a new row with the task's conclusion. */
json_t *cf_rows_conclude(const struct cf_runner *runner, const struct cf_facts *facts, size_t task);
/* Gives its verdict to a row of cf_row_new(), which counts as the only attempt of a task. */
void cf_row_conclude(json_t *row, const struct cf_profile *profile);

/* Lists a later run of the row's case among its "attempts", with the verdict and the reason of the row `outcome`. What
 * that run has left behind counts too. */
void cf_row_add_repeat(json_t *row, json_t *repeat, json_t *outcome);

#endif
