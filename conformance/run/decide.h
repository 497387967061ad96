/* Decides the verdicts of steps and cases. judge.c compares a response with an expectation; this adds all else that
 * counts: what the target lacks, what the verb reports, and the obstacles that watch.c has seen. Afterwards, only a
 * profile or an option (policy.c) or a crash of the broker (crash.c) changes a verdict. */
#ifndef KASSAY_CONFORMANCE_DECIDE_H
#define KASSAY_CONFORMANCE_DECIDE_H

#include "conformance/run/run.h"

struct cf_judgement cf_judgement_of(enum cf_verdict verdict, enum cf_kind kind, const char *reason);
/* For one attempt of a step; `out` and `err` are those of its verb. */
struct cf_judgement cf_decide_step(const struct cf_run *run, const struct cf_step *step, const struct cf_outcome *out,
				   const struct kt_err *err);
/* For a case whose topics could not be created. */
struct cf_judgement cf_decide_set_up(const struct cf_run *run, const struct kt_err *err);
/* For a case whose steps, or set-up, have ended with `j`. */
struct cf_judgement cf_decide_case(const struct cf_run *run, struct cf_judgement j);
/* For a case whose attempts ended at different steps, so that a retriable error has proved to pass. */
struct cf_judgement cf_decide_intermittent(struct cf_judgement j);
/* Adds the kind and the details of any verdict but a pass to a case's row. */
void cf_row_add_failure(json_t *result, const struct cf_case *cas, const struct cf_judgement *j);

#endif
