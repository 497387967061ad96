/* How long a step waits. It asks again while the broker may still come to the expected state: if it has `within` or
 * `retriable`, if a mutation quota holds it up, or while replicas catch up. That is part of its expectation, as a
 * client's resends (target/resend.h) are part of a request. Whole cases are repeated by base/attempts.h. */
#ifndef KASSAY_CONFORMANCE_RETRY_H
#define KASSAY_CONFORMANCE_RETRY_H

#include "conformance/run/session/run.h"
#include "conformance/run/verdict/judge.h"
#include "conformance/target/resend.h"

/* Whether this error makes a client look up the leader or coordinator again, rather than ask the same broker. */
bool cf_is_redirect(int error, enum cf_role role);

/* Extends `deadline` so that a retriable error may last as long as a response may take, which is longer in a patient
 * run (target/limits.h). */
int64_t cf_retry_deadline(const struct cf_target *target, int64_t started_at, int64_t deadline);

/* These two pause before they return true. `started_at` is a time of kc_now_ms().
 *
 * For a request that a mutation quota has rejected. It waits half a client's patience, and all of it in a patient run.
 */
bool cf_retry_over_quota(const struct cf_target *target, int api, int64_t started_at);
/* `j` is settled (decide.h). */
bool cf_retry_step(const struct cf_run *run, const struct cf_step *step, const struct cf_judgement *j,
		   int64_t started_at);

/* After a case has failed with a retriable error, sends that request again. Returns whether the error has cleared. */
bool cf_retry_struck_request(struct cf_run *run, const struct cf_judgement *j);
/* Whether a step that only reads aged data has failed because of an obstacle. A repeat of the case would have new data,
 * so the step itself is repeated first. */
bool cf_misses_aged_data(const struct cf_run *run, const struct cf_step *step, const struct cf_judgement *j);

#endif
