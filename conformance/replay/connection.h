/* The links of a replay: one for each recorded connection and each broker of the target that it needs. */
#ifndef KASSAY_CONFORMANCE_REPLAY_CONNECTION_H
#define KASSAY_CONFORMANCE_REPLAY_CONNECTION_H

#include "conformance/replay/state.h"

struct cf_replay_connection {
	struct cf_replay_connection *next;
	uint64_t number;
	struct cf_link link;
};

/* How long a response is awaited. That is shorter once a timeout has been confirmed. */
int cf_replay_timeout_ms(const struct cf_replay *replay);

/* The step is not checked if the sandbox has blocked its request. Any other error stops the replay. */
void cf_step_not_sent(struct cf_replay *replay, struct cf_replay_step *step, const struct kt_err *why);
/* Passes a frame with its size field through the sandbox, and writes it to the right broker. Returns NULL if that
 * fails; the step then has an outcome, or the replay has stopped. */
struct cf_replay_connection *cf_connection_send(struct cf_replay *replay, struct cf_replay_step *step, uint64_t number,
						struct kw_slice frame, const struct cf_preparing *how);
/* Reads the response to the last request, without its size field. It lasts until the connection is used again. Returns
 * false if there is none. The step then has an outcome, unless the request is to be sent again (cf_step_goes_on()). */
bool cf_connection_receive(struct cf_replay *replay, struct cf_replay_step *step,
			   struct cf_replay_connection *connection, struct kw_slice *frame);
/* Whether cf_connection_receive() would not have to wait. Waits up to `wait_ms` for that. */
bool cf_connection_is_ready(const struct cf_replay_connection *connection, int wait_ms);
/* The step is different unless the target closes the connection without a response. It is only not checked if
 * the request does not explain why the recorded broker did so. */
void cf_connection_expect_close(const struct cf_replay *replay, struct cf_replay_step *step,
				struct cf_replay_connection *connection, bool is_explained);

void cf_connections_close(struct cf_replay *replay, uint64_t number);
void cf_connections_fini(struct cf_replay *replay);

#endif
