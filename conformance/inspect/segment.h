/* The batches of a log segment, found by place and by offset: what its indexes are held against. */
#ifndef KASSAY_CONFORMANCE_INSPECT_SEGMENT_H
#define KASSAY_CONFORMANCE_INSPECT_SEGMENT_H

#include "lib/text/err.h"
#include "lib/logdir/scan.h"

struct cf_batch_place {
	size_t at;
	int64_t first, last;             /* offsets */
	int64_t maxTimestamp;
	int64_t maxSoFar;                /* greatest maxTimestamp of this batch and those in front of it */
	int64_t producerId;              /* -1 = none */
	int32_t leaderEpoch;             /* -1 = none */
	bool abort;                      /* an abort marker */
	bool ends_transaction;           /* a marker after data of its producer in this segment */
};

struct cf_segment {
	struct cf_batch_place *v;
	size_t n;
	size_t end;                      /* behind the last batch that can be read */
	int64_t first_offset;            /* as the file's name says, or that of the first batch */
	bool is_closed;                  /* a later segment exists */
	bool is_growing;                 /* a running broker appends to it */
	struct kw_scan scan;             /* its damage, once the reading has met any */
	bool holes;                      /* offsets are missing: it was compacted */
	/* If set, only the batches for which it is true are kept, and those that the checks need besides. */
	bool (*wanted)(const void *arg, const struct cf_batch_place *place);
	const void *arg;
	size_t cap;
	void *open_transactions;         /* tsearch() tree of producer ids */
};

/* Reads as far as there are whole batches. first_offset -1: the name does not tell. 0 or KT_ENOMEM. */
int cf_segment_read(struct cf_segment *segment, const struct kw_slice *bytes, int64_t first_offset, struct kt_err *err);
/* Adds the next batches, which begin at segment->end. */
int cf_segment_add(struct cf_segment *segment, const struct kw_slice *bytes, struct kt_err *err);
void cf_segment_fini(struct cf_segment *segment);

/* Whether a position, or an offset, lies in a damaged range. */
bool cf_segment_is_damaged(const struct cf_segment *segment, int64_t position, int64_t offset);
/* The batch that begins at this place; the one with this offset; NULL if there is none. */
const struct cf_batch_place *cf_segment_at(const struct cf_segment *segment, size_t at);
const struct cf_batch_place *cf_segment_holding(const struct cf_segment *segment, int64_t offset);

#endif
