/* Sends requests and batches that come without a recorded response. */
#ifndef KASSAY_CONFORMANCE_REPLAY_DATA_H
#define KASSAY_CONFORMANCE_REPLAY_DATA_H

#include "conformance/inspect/input.h"
#include "conformance/inspect/inspect.h"
#include "conformance/replay/sandbox.h"

struct cf_sender {
	struct cf_sandbox *sandbox;
	const char *topic; /* for batches; NULL: as their directory says, or "replay" */
	int timeout_ms;
	struct kt_err *err;
	/* Zeroed at first. */
	struct cf_link link;
	char batch_topic[NAME_MAX + 1];
	size_t accepted, rejected, not_sent, markers;
	size_t uncertain;   /* of the rejected: no response, or an error that can follow the append */
	size_t unconfirmed; /* those of the accepted requests that had acks=0 */
};

/* Sends each request and prints its response. Each batch of a segment or response becomes a Produce request; the
 * inspector, which has no output, finds them. */
int cf_sender_send(struct cf_sender *sender, struct cf_input *input, struct cf_inspector inspector);
/* Closes the connection, prints the totals and returns the exit code. */
int cf_sender_finish(struct cf_sender *sender);

#endif
