#include "lib/logdir/transactions.h"

#include <stdlib.h>

#include "kw_messages.h"
#include "lib/text/file.h"
#include "lib/wire/compress.h"
#include "lib/wire/control.h"
#include "lib/logdir/snapshot.h"
#include "lib/logdir/steps.h"

enum { FILE_MAX = 256 << 20 };

struct kw_transaction *kw_transactions_of(struct kw_transactions *transactions, int64_t producer_id)
{
	size_t low = 0, high = transactions->nproducers;
	struct kw_transaction *entry;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (transactions->producers[middle].producer_id < producer_id)
			low = middle + 1;
		else
			high = middle;
	}
	if (low < transactions->nproducers && transactions->producers[low].producer_id == producer_id)
		return &transactions->producers[low];
	if (!KT_RESERVE(transactions->producers, transactions->producers_cap, transactions->nproducers + 1))
		return NULL;
	entry = &transactions->producers[low];
	memmove(entry + 1, entry, (transactions->nproducers++ - low) * sizeof *entry);
	*entry = (struct kw_transaction){.producer_id = producer_id, .first = -1, .last = -1, .after = -1};
	return entry;
}

static int read_type(void *type, int32_t index, const struct kw_item *item)
{
	(void)index;
	kw_control_read_key(item->key, NULL, type, NULL);
	return 1;
}

void kw_transactions_follow(struct kw_transactions *transactions, struct kw_reader *reader,
			    const struct kw_stored *batch)
{
	struct kw_transaction *open;
	int type = -1;

	if (batch->producer_id < 0 || !(batch->attributes & KW_A_TRANSACTIONAL))
		return;
	open = kw_transactions_of(transactions, batch->producer_id);
	if (!open) {
		kt_fail(reader->err, KT_ENOMEM, "out of memory");
		return;
	}
	open->last = batch->last;
	open->epoch = batch->producer_epoch;
	if (batch->attributes & KW_A_CONTROL) {
		kw_reader_walk(reader, batch, read_type, &type);
		if (type == KW_CONTROL_ABORT && open->first >= 0)
			KW_APPEND(reader->err, transactions->aborted, transactions->naborted, transactions->aborted_cap,
				  *open);
		open->first = -1;
		open->after = batch->last;
		transactions->marker_time = batch->max_timestamp;
	} else if (open->first < 0 && batch->count > 0) {
		/* Records may carry old event times, but they were not written before the preceding marker. */
		open->first = batch->first;
		open->since = batch->max_timestamp > transactions->marker_time ? batch->max_timestamp
									       : transactions->marker_time;
	}
}

const struct kw_transaction *kw_transactions_oldest(const struct kw_transactions *transactions)
{
	const struct kw_transaction *oldest = NULL;

	for (size_t i = 0; i < transactions->nproducers; i++)
		if (transactions->producers[i].first >= 0 &&
		    (!oldest || transactions->producers[i].first < oldest->first))
			oldest = &transactions->producers[i];
	return oldest;
}

void kw_transactions_read_index(struct kw_transactions *transactions, const char *path, struct kt_err *err)
{
	size_t size = kw_index_entry_size(KW_INDEX_TXN), n = 0;
	struct kw_index_entry entry;
	char *content = NULL;

	if (kw_is_regular_file(path))
		kt_file_read(path, FILE_MAX, &content, &n, err);
	for (size_t at = 0; content && at + size <= n; at += size) {
		kw_index_read(KW_INDEX_TXN, 0, (const uint8_t *)content + at, &entry);
		KW_APPEND(err, transactions->aborted, transactions->naborted, transactions->aborted_cap,
			  (struct kw_transaction){.producer_id = entry.producerId,
						  .first = entry.firstOffset,
						  .last = entry.offset,
						  .stable = entry.lastStableOffset});
	}
	free(content);
}

const struct kw_ProducerSnapshot *kw_read_producer_snapshot(const char *dir, int64_t offset, struct kw_arena *arena)
{
	struct kw_producer_file file;
	struct kt_err ignored = {0};
	char *content = NULL;
	size_t n = 0;

	kt_file_read(KW_PATH_IN(dir, KW_OFFSET_NAME(offset, ".snapshot")), FILE_MAX, &content, &n, &ignored);
	file = kw_producer_file_parse((struct kw_slice){(uint8_t *)content, content ? n : 0}, arena);
	free(content);
	return file.fault.code ? NULL : file.snapshot;
}

bool kw_transactions_read_snapshot(struct kw_transactions *transactions, const char *dir, int64_t offset,
				   int64_t *latest)
{
	struct kw_arena arena = {.limit = KW_INFLATE_MAX};
	const struct kw_ProducerSnapshot *snapshot = kw_read_producer_snapshot(dir, offset, &arena);

	for (int32_t i = 0; snapshot && i < snapshot->producerEntries.n; i++) {
		const struct kw_ProducerSnapshot_ProducerEntry *entry = &snapshot->producerEntries.v[i];
		struct kw_transaction *open =
			entry->currentTxnFirstOffset >= 0 ? kw_transactions_of(transactions, entry->producerId) : NULL;

		if (latest && entry->lastOffset > *latest)
			*latest = entry->lastOffset;
		if (open) {
			open->first = entry->currentTxnFirstOffset;
			open->since = entry->timestamp;
		}
	}
	kw_arena_fini(&arena);
	return snapshot != NULL;
}

static int compare_markers(const void *a, const void *b)
{
	const struct kw_transaction *x = a, *y = b;

	return (x->last > y->last) - (x->last < y->last);
}

void kw_transactions_sort(struct kw_transactions *transactions)
{
	if (transactions->naborted)
		qsort(transactions->aborted, transactions->naborted, sizeof *transactions->aborted, compare_markers);
}

size_t kw_transactions_aborted_from(const struct kw_transactions *transactions, int64_t offset)
{
	size_t low = 0, high = transactions->naborted;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (transactions->aborted[middle].last < offset)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

const struct kw_transaction *kw_transactions_aborted_at(const struct kw_transactions *transactions, int64_t offset)
{
	size_t i = kw_transactions_aborted_from(transactions, offset);

	return i < transactions->naborted && transactions->aborted[i].last == offset ? &transactions->aborted[i] : NULL;
}

void kw_transactions_fini(struct kw_transactions *transactions)
{
	free(transactions->producers);
	free(transactions->aborted);
	*transactions = (struct kw_transactions){0};
}
