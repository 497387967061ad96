/* A stretch is a run of one partition's batches, with the first batches and the markers of its transactions.
 *
 * At a consumer's position it has what one fetch returns, and goes on to the first record that a read_committed
 * consumer delivers. Nothing in it is judged: a broker that serves it gives a client the same responses as the log did,
 * so the client stops on it for whatever reason it stopped there.
 */
#ifndef KASSAY_CONFORMANCE_INSPECT_STRETCH_H
#define KASSAY_CONFORMANCE_INSPECT_STRETCH_H

#include "lib/wire/set.h"

enum { CF_DEFAULT_FETCH_BYTES = 1 << 20 }; /* max.partition.fetch.bytes */

enum cf_transaction_state { CF_TXN_NONE, CF_TXN_OPEN, CF_TXN_COMMITTED, CF_TXN_ABORTED };

struct cf_kept_batch {
	struct kw_buf bytes;
	int64_t first, last; /* offsets; -1 if the bytes are too damaged to have any */
	int64_t next_record; /* the offset of its first data record from the position on, or -1 */
	int64_t producer_id;
	bool has_old_format;
	int attributes; /* 0 in the old message formats */
	enum cf_transaction_state state;
	size_t opened_at; /* the index of its transaction's first batch, or else its own */
};

/* What a stretch needs of the batches before it. Zeroed at first. */
struct cf_lead_in {
	struct kw_buf previous;
	struct cf_open_transaction *open;
};

struct cf_stretch {
	int64_t position;   /* -1 if there is none; the run then ends after max_batches */
	size_t max_batches; /* from the focus on */
	int64_t stable_end; /* the last stable offset; INT64_MAX if it is unknown */
	/* Zeroed at first. */
	struct cf_kept_batch *v;
	size_t n, capacity;
	size_t start, focus, end; /* the run, and the batch that it was begun with */
	size_t fetch_end;	  /* of the batches that the first fetch reaches */
	size_t bytes;		  /* from the focus on */
	struct cf_open_transaction *open;
	bool delivers; /* a record of it */
	bool is_finished;
	bool failed; /* for lack of memory */
};

/* Reads the offsets from the header alone; both are the last one's in a compressed message of the old formats. */
bool cf_batch_offsets(struct kw_slice bytes, int64_t *first, int64_t *last);

void cf_lead_in_set_previous(struct cf_lead_in *lead_in, struct kw_slice bytes);
/* Remembers the first batch of each transaction until its marker. */
void cf_lead_in_follow_transaction(struct cf_lead_in *lead_in, struct kw_slice bytes);
void cf_lead_in_fini(struct cf_lead_in *lead_in);

/* Begins an empty stretch, whose first three members are set. */
void cf_stretch_begin(struct cf_stretch *stretch, const struct cf_lead_in *lead_in, struct kw_slice bytes);
/* Takes the following batches in order, and keeps those that it needs. */
void cf_stretch_add(struct cf_stretch *stretch, struct kw_slice bytes);
bool cf_stretch_is_complete(const struct cf_stretch *stretch);
/* Drops what was kept only because the outcome of a transaction was unknown. No batch may be added afterwards. */
void cf_stretch_finish(struct cf_stretch *stretch);
/* The index of the first batch of the oldest transaction that has no marker, or SIZE_MAX. */
size_t cf_stretch_oldest_open(const struct cf_stretch *stretch);
/* The first batch from which a read_committed consumer delivers a record, or else the one that begins the open
 * transaction at which it waits, or NULL. */
const struct cf_kept_batch *cf_stretch_first_delivery(const struct cf_stretch *stretch);
void cf_stretch_fini(struct cf_stretch *stretch);

static inline struct kw_slice cf_stretch_bytes(const struct cf_stretch *stretch, size_t i)
{
	return (struct kw_slice){stretch->v[i].bytes.p, stretch->v[i].bytes.n};
}

#endif
