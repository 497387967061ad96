/* The differences that a case shows. A case goes on after one that leaves its state usable, so a step and a case can
 * have several. The row lists them all, and takes its verdict and kind from the worst. */
#ifndef KASSAY_CONFORMANCE_VERDICT_DIFFERENCES_H
#define KASSAY_CONFORMANCE_VERDICT_DIFFERENCES_H

#include "conformance/run/verdict/decide.h"
#include "conformance/run/verdict/read_back.h"

enum { CF_STEP_DIFFERENCES = 8 };

/* The results of one step, in the order in which they were found. */
struct cf_step_results {
	struct cf_step_result {
		struct cf_judgement j;
		json_t *evidence;   /* borrowed; NULL for that of the step's outcome */
		json_t *variations; /* borrowed; the problems of a sweep, or NULL */
	} v[CF_STEP_DIFFERENCES];
	int api, version; /* of the step's own exchange; negative if it has none */
	size_t n, worst;
	bool goes_on;	     /* the later steps can run */
	bool follows_damage; /* the read before the step has found wrong data */
};

/* Zero it, and set `worst` to a pass and the lists to arrays. */
struct cf_differences {
	struct cf_judgement worst;
	size_t worst_step; /* its number; 0 if no step has decided */
	size_t first_stop; /* the number of the first step that failed other than in a side check, or 0 */
	json_t *list;	   /* the row's "differences" */
	json_t *tolerated; /* its "tolerated", which become differences with --strict */
};

/* Makes `found`, the step's own result, damage to records if the ledger finds some that explains it, or explains it
 * by a resend. It may read the log. */
void cf_consult_ledger(struct cf_run *run, const struct cf_step *step, const struct cf_outcome *out,
		       struct cf_judgement *found);
/* Gathers the step's own result, which is settled, the other fields that differ in its response, and run->findings. */
void cf_step_results_gather(struct cf_step_results *results, struct cf_run *run, const struct cf_step *step,
			    const struct cf_outcome *out, const struct cf_judgement *own);
/* The same after the final read of the log, which is no step of the case. `unread` may be NULL. */
void cf_step_results_of_read_back(struct cf_step_results *results, const struct cf_run *run,
				  const struct cf_unread *unread);

/* Adds the results of a step, whose row is `step_row`. Returns whether they now decide the case. */
bool cf_differences_add(struct cf_differences *all, const struct cf_step_results *results, const struct cf_case *cas,
			json_t *step_row, size_t number);

#endif
