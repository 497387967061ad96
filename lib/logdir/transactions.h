/* The transactions of one partition, followed batch by batch. */
#ifndef KASSAY_LOGDIR_TRANSACTIONS_H
#define KASSAY_LOGDIR_TRANSACTIONS_H

#include "lib/logdir/reader.h"

struct kw_arena;
struct kw_ProducerSnapshot;

struct kw_transaction {
	int64_t producer_id;
	int64_t first, last; /* the offsets of its first batch (-1: none is open) and of its latest, or its marker */
	int64_t after;	     /* the offset of the producer's previous marker, or -1 */
	int64_t since;	     /* when it began, in ms since the epoch */
	int64_t stable;	     /* in a transaction index: the last stable offset after its marker */
	int16_t epoch;	     /* of its producer */
};

struct kw_transactions {
	struct kw_transaction *producers; /* sorted by id */
	struct kw_transaction *aborted;	  /* in the order of their markers */
	size_t nproducers, naborted, producers_cap, aborted_cap;
	int64_t marker_time; /* of the latest marker, which has the broker's clock */
};

/* The producer's entry, which is created if necessary. NULL without memory. */
struct kw_transaction *kw_transactions_of(struct kw_transactions *transactions, int64_t producer_id);
void kw_transactions_follow(struct kw_transactions *transactions, struct kw_reader *reader,
			    const struct kw_stored *batch);
/* The open transaction with the lowest offset, or NULL. */
const struct kw_transaction *kw_transactions_oldest(const struct kw_transactions *transactions);

/* Appends the entries of a .txnindex to `aborted`. An absent file has none. */
void kw_transactions_read_index(struct kw_transactions *transactions, const char *path, struct kt_err *err);
/* NULL if Kafka discards the snapshot as corrupt. */
const struct kw_ProducerSnapshot *kw_read_producer_snapshot(const char *dir, int64_t offset, struct kw_arena *arena);
/* Adds the open transactions of a producer snapshot, and raises *latest, unless NULL, to the highest offset in it.
 * False if Kafka discards the snapshot as corrupt. */
bool kw_transactions_read_snapshot(struct kw_transactions *transactions, const char *dir, int64_t offset,
				   int64_t *latest);
/* Sorts `aborted` by the offsets of the markers, for the next two functions. */
void kw_transactions_sort(struct kw_transactions *transactions);
/* The index in `aborted` of the first transaction whose marker is at or after an offset. */
size_t kw_transactions_aborted_from(const struct kw_transactions *transactions, int64_t offset);
/* The aborted transaction whose marker is at an offset, or NULL. */
const struct kw_transaction *kw_transactions_aborted_at(const struct kw_transactions *transactions, int64_t offset);

void kw_transactions_fini(struct kw_transactions *transactions);

#endif
