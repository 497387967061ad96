/* The failing cells of a grid, by cause. One missing check is one cause, on however many paths it shows. */
#ifndef KASSAY_CONFORMANCE_RULES_FAILURES_H
#define KASSAY_CONFORMANCE_RULES_FAILURES_H

#include "conformance/run/actors/call.h"

/* From the least to the most severe. */
enum cf_cell_fault { CF_OTHER_ERROR, CF_LEGAL_REJECTED, CF_ILLEGAL_ACCEPTED, CF_CELL_FAULTS };

struct cf_cell_failure {
	enum cf_cell_fault fault;
	const char *rule, *path, *value;
	const char *check; /* the rule's requirement, or else its name */
	int error, right_error;
	json_t *evidence;
};

/* Zero it. */
struct cf_grid_failures {
	json_t *cells; /* "RULE (PATH)" of each, which a baseline compares */
	struct cf_grid_cause *causes[CF_CELL_FAULTS];
};

void cf_grid_failures_add(struct cf_grid_failures *failures, const struct cf_cell_failure *failure);
/* Makes the worst cause the result of the call, lists all causes in `subject`, and frees them. `acceptance` is the
 * kind of an accepted illegal value. `last_cell` is where the step has ended, if it has ended early. */
void cf_grid_failures_end(struct cf_grid_failures *failures, struct cf_call *call, enum cf_kind acceptance,
			  const char *last_cell, json_t *subject);

#endif
