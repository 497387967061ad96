/* A consumer's position in one partition. It reads the batches of Fetch responses and leaves out markers, aborted
 * transactions and records before the position. */
#ifndef KASSAY_LOADGEN_CURSOR_H
#define KASSAY_LOADGEN_CURSOR_H

#include "kw_messages.h"
#include "lib/wire/batch.h"

enum { LG_CURSOR_FULL = 1 };

struct lg_cursor {
	int64_t position;
	int64_t log_end; /* bounds the offsets that a damaged batch can claim */
	void *arg;
	/* Returns 0, KT_ENOMEM, or LG_CURSOR_FULL to leave this record and the rest of the response unread. */
	int (*record)(void *arg, int64_t offset, const struct kw_batch *batch, const struct kw_record *record);
	/* The same for the records of aborted transactions; may be NULL. */
	int (*aborted)(void *arg, int64_t offset, const struct kw_batch *batch, const struct kw_record *record);
	/* Called for each offset of a batch that cannot be trusted. */
	void (*damaged)(void *arg, int64_t offset, const char *why);
	int64_t bytes, records; /* of the batches that were read, including markers and aborted ones */
	int64_t markers;	/* that it has passed */

	/* private */
	const struct kw_batch *batch;
	bool is_aborted;
	int control_type;
};

/* Advances over the partition's part of a response. Fails only for lack of memory. */
int lg_cursor_read(struct lg_cursor *cursor, const struct kw_FetchResponse_PartitionData *data, struct kt_err *err);

#endif
