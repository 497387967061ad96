/* Output that is kept back until it is known to be of interest. */
#ifndef KASSAY_CONFORMANCE_INSPECT_DEFERRED_H
#define KASSAY_CONFORMANCE_INSPECT_DEFERRED_H

#include <stdbool.h>
#include <stdio.h>

#include "lib/wire/buf.h"

struct cf_deferred {
	const size_t *faults; /* set by the caller; once it is not 0, the output goes to stdout */
	struct kw_buf pending;
	FILE *stream;
};

/* Returns the stream to write to, which is stdout itself if memory is short. */
FILE *cf_deferred_open(struct cf_deferred *deferred);
/* Prints or discards the pending output. Does nothing if the stream was not opened. */
void cf_deferred_close(struct cf_deferred *deferred, bool print);

#endif
