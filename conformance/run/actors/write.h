/* The part of `write` that the verb `bounce` uses. */
#ifndef KASSAY_CONFORMANCE_WRITE_H
#define KASSAY_CONFORMANCE_WRITE_H

#include "conformance/run/actors/call.h"

/* An idempotent producer that keeps requests in flight until the broker stops. */
struct cf_stream {
	struct cf_partitions partitions; /* of one leader */
	struct cf_versions versions;
	struct cf_link *link;
	struct cf_batches unacknowledged[CF_PRODUCER_WINDOW]; /* oldest first */
	size_t n;
};

/* Writes one batch to each partition of the step's `topic` that has the leader of the first. */
void cf_stream_open(struct cf_call *call, struct cf_stream *stream);
/* Sends a window of requests and reads the responses. Returns false once the broker rejects one or disconnects. */
bool cf_stream_write(struct cf_call *call, struct cf_stream *stream);
/* Resends the unacknowledged requests in their order, unless the step has ended, and frees them. */
void cf_stream_close(struct cf_call *call, struct cf_stream *stream);

#endif
