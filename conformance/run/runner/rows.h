/* Words a conclusion as a row of result.json. */
#ifndef KASSAY_CONFORMANCE_ROWS_H
#define KASSAY_CONFORMANCE_ROWS_H

#include "conformance/run/runner/conclude.h"
#include "conformance/run/runner/runner.h"

struct cf_rows {
	const struct cf_runner *runner;
	const struct cf_facts *facts;
	json_t *draft; /* the row that was weighed last; the owner frees it */
};

/* `arg` is a struct cf_rows. */
cf_weigh_fn cf_rows_weigh;
/* Returns a new row with the task's conclusion. */
json_t *cf_rows_conclude(struct cf_rows *rows, size_t task);
/* Writes the id of a task's row, and returns `id`. */
const char *cf_rows_id(const struct cf_rows *rows, size_t task, char id[CF_CAUSE_SIZE]);

/* Lists a later run of the row's case among its "attempts", with the verdict and the reason of the row `outcome`. What
 * that run has left behind counts too. */
void cf_row_add_repeat(json_t *row, json_t *repeat, json_t *outcome);
/* Gives "decidedBy" to a row that is no case, and so has had neither attempts nor a conclusion. */
void cf_row_name_rule(json_t *row);

#endif
