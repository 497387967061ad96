/* Decides whether a request is sent again, for actors, set-up and undo alike. run/verdict/retry.h has the waits of
 * steps.
 *
 * Deadlines are times of kc_now_ms(). Each cf_retry function pauses before it returns true, and returns false once
 * the thread's waits are cancelled (lib/client/wait.h). */
#ifndef KASSAY_CONFORMANCE_RESEND_H
#define KASSAY_CONFORMANCE_RESEND_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* Whether a client retries after this error. */
bool cf_is_retriable(int error);
/* Whether the kit, too, may send the same request again. */
bool cf_is_transient(int error);
/* Whether this error is a failure of the broker, and not its decision on the request. */
bool cf_is_undecided(int error);
/* Whether a KT_E* code means that a request got no response. */
bool cf_is_unanswered(int code);
/* The time until which a request with this timeout is repeated. */
int64_t cf_resend_deadline(int timeout_ms);

/* For a request that is repeated until its response changes. */
bool cf_retry_until(int64_t deadline);
/* For a request that must not take effect twice. */
bool cf_retry_request(int error, int64_t deadline);
/* For the kit's lookups, set-up and undo. They may take effect twice, and an unknown topic is a result. */
bool cf_retry_call(json_t *response, int64_t deadline);

#endif
