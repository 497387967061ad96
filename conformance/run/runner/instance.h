/* Runs one instance of a case. */
#ifndef KASSAY_CONFORMANCE_INSTANCE_H
#define KASSAY_CONFORMANCE_INSTANCE_H

#include "conformance/run/session/run.h"
#include "conformance/run/verdict/decide.h"

/* Makes one attempt of run->instance, and gives its row of result.json: id, verdict, reason, steps. evidence of the
 * steps has all bytes. run->trail must be the calling thread's. */
json_t *cf_instance_run(struct cf_run *run, uint64_t seed, struct cf_attempt *attempt);

/* Runs the verb of a step once, without judging the outcome. Errors are those of cf_verb_fn. */
int cf_step_ask(struct cf_run *run, const struct cf_step *step, struct cf_send_options options, struct cf_outcome *out,
		struct kt_err *err);

#endif
