/* Decides the result of a step. judge.c compares a response with an expectation; this adds what the verb reports, what
 * the case says that a failure means, and the obstacle that explains it (obstacles.h). */
#ifndef KASSAY_CONFORMANCE_DECIDE_H
#define KASSAY_CONFORMANCE_DECIDE_H

#include "conformance/run/session/run.h"
#include "conformance/run/verdict/judge.h"

/* Whether the case loads the cluster, which may have other users. */
bool cf_storm_is_withheld(const struct cf_case *cas, const struct cf_target *target);
/* Whether the target has and allows everything that the instance needs. If not, *j gets the verdict. */
bool cf_instance_can_run(const struct cf_instance *instance, const struct cf_target *target, struct cf_judgement *j);

struct cf_judgement cf_judgement_of(enum cf_verdict verdict, enum cf_kind kind, const char *reason);
/* For one try of a step; `out` and `err` are those of its verb. */
struct cf_judgement cf_decide_step(const struct cf_run *run, const struct cf_step *step, const struct cf_outcome *out,
				   const struct kt_err *err);
/* Gives a failure the kind that the case names for it. cf_decide_step() does that too. */
void cf_name_failure(const struct cf_run *run, const struct cf_step *step, struct cf_judgement *j);
/* For a case whose topics could not be created. */
struct cf_judgement cf_decide_set_up(const struct cf_run *run, const struct kt_err *err);
/* Returns the result as it counts if its obstacle persists. */
struct cf_judgement cf_settle(struct cf_judgement j);
/* Adds the kind and the details of any verdict but a pass to a case's row. */
void cf_row_add_failure(json_t *result, const struct cf_case *cas, const struct cf_judgement *j);

#endif
