/* A step's request in the version that the step, its case and the target allow, and the response to it. Sending and
 * receiving are separate, so that other steps can run while the broker holds a request.
 *
 * A step's body is written once for all versions of its API: target/negotiate.c chooses the version, and
 * base/portable.c converts the body. Fields that a version lacks are dropped if Kafka's schema calls them ignorable or
 * they have their default. If any other field fits no version of the broker, the case is unsupported, unless the step
 * has "adapt". tests/cases/test_versions.sh runs the suite on brokers with one random version of each API. */
#ifndef KASSAY_CONFORMANCE_REQUEST_H
#define KASSAY_CONFORMANCE_REQUEST_H

#include "conformance/run/session/session.h"
#include "conformance/target/negotiate.h"

/* The versions that a step allows. spec is its `version`: a number, "latest", {"min", "max"} or NULL. Without a number,
 * the instance's version counts too. */
struct cf_versions cf_step_versions(const struct cf_session *session, int api, json_t *spec);
/* The same with the below_version of other send options. */
struct cf_versions cf_versions_below(const struct cf_session *session, int below_version, int api, json_t *spec);

/* Sends a portable body, which is taken, on request->link as request->port.api. `extras` may have tags and edits.
 * A connection that fails is no error here; it shows as a missing response. */
int cf_request_send(struct cf_session *session, struct cf_request *request, struct cf_versions versions, json_t *body,
		    json_t *extras, struct kt_err *err);
/* Whether cf_request_receive() would return without waiting. */
bool cf_request_is_ready(const struct cf_request *request);
/* Whether a step's arguments have `waitMs`, and no response arrives in that time. */
bool cf_request_is_held(const struct cf_request *request, json_t *args);
/* Replaces *out with the response. Its body and subject are portable; its evidence is what the broker sent. */
int cf_request_receive(struct cf_request *request, struct cf_outcome *out, struct kt_err *err);
/* Replaces *out with the outcome of a request whose response is not read now. */
void cf_request_skip(const struct cf_request *request, struct cf_outcome *out);
void cf_request_fini(struct cf_request *request);

/* Reads the answer to what was sent, and puts it into out, which has evidence. With api -1 it is not read but for its
 * correlation id. What the target does is an outcome; evidence says under "unreadable" what is wrong with the answer.
 * KT_ENOMEM. */
int cf_run_take_answer(struct cf_link *link, int api, int version, struct cf_outcome *out, struct kt_err *err);

/* Sends and receives, in the version that args allow. */
int cf_session_ask(struct cf_session *session, struct cf_link *link, int api, json_t *args, json_t *body,
		   struct cf_outcome *out, struct kt_err *err);
/* Makes the part of the response at a path the subject. */
__attribute__((format(printf, 2, 3))) void cf_outcome_select(struct cf_outcome *out, const char *format, ...);

#endif
