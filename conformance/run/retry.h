/* Decides what a case repeats, and when. There are three levels:
 *
 *	a request	if an actor gets an error after which a client sends the same request again (resend.h)
 *	a step		if it has `within` or `retriable`, and its result may still change
 *	the case	under new names, if a passing condition of the broker has spoilt a step that cannot be repeated
 *
 * cf_retry_step() and cf_retry_case() pause before they return true. */
#ifndef KASSAY_CONFORMANCE_RETRY_H
#define KASSAY_CONFORMANCE_RETRY_H

#include "conformance/run/run.h"
#include "conformance/target/resend.h"

/* Whether this error makes a client look up the leader or coordinator again, rather than ask the same broker. */
bool cf_is_redirect(int error, enum cf_role role);
/* Whether a step met a retriable error or a quota, or the kit's own client has spoilt it. */
bool cf_obstacles_may_pass(const struct cf_obstacles *seen);
/* Whether the row of a step shows the only way in which a broker can report a retriable error to such a producer. */
bool cf_is_closed_after_acks_zero(json_t *step);

/* Extends `deadline` so that a retriable error may last as long as a response may take, which is longer in a patient
 * run (target/limits.h). */
int64_t cf_retry_deadline(const struct cf_target *target, int64_t started_at, int64_t deadline);

/* For a request that a mutation quota has rejected. It waits half a client's patience, and all of it in a patient run.
 * `started_at` is a time of kc_now_ms(), here and below. */
bool cf_retry_over_quota(struct cf_run *run, int api, int64_t started_at);
bool cf_retry_step(struct cf_run *run, const struct cf_step *step, const struct cf_judgement *j, int64_t started_at);
/* `attempt` counts from 1. */
bool cf_retry_case(const struct cf_case *cas, const struct cf_target *target, int attempt);
/* After the last attempt of a case has failed with a retriable error, sends that request again. Returns whether the
 * error has passed. */
bool cf_retry_struck_request(struct cf_run *run, const struct cf_judgement *j);

#endif
