#include "fakebroker/log/import.h"

#include "lib/wire/control.h"
#include "lib/wire/set.h"

static const int64_t OFFSET_MAX = INT64_MAX / 2;

/* The CRC does not cover a base offset, and one that is damaged must not hide the batches after it. So an entry ends
 * before the next one, if that continues the log. An entry whose offsets are taken is served with the one before it. */
static int import_entry(struct fb_log *log, const struct kw_entry *entry, struct kw_set rest)
{
	bool is_batch = entry->magic == 2 && entry->size >= KW_B_RECORDS;
	int32_t delta = is_batch ? (int32_t)kw_rd32(entry->p + KW_B_LAST_OFFSET_DELTA) : 0;
	int64_t end = log->logEndOffset, first = entry->offset < 0 || entry->offset > OFFSET_MAX ? end : entry->offset;
	int64_t last = first + (delta > 0 ? delta : 0);
	struct kw_entry next;

	if (kw_set_next(&rest, &next, NULL) > 0 && next.offset > end && next.offset <= last && next.offset != first)
		last = next.offset - 1;
	if (last < end)
		first = last = log->n > log->first ? end - 1 : end;
	else if (!is_batch || first < end || first > last)
		first = end;
	return fb_log_append_at(log, entry, first, last);
}

int fb_import_set(struct fb_log *log, struct kw_slice records)
{
	struct kw_set set = {.p = records.p, .n = records.n};
	struct kw_entry entry;
	int code = 0;

	while (!code && kw_set_next(&set, &entry, NULL) > 0)
		code = import_entry(log, &entry, set);
	return code || set.at == set.n ? code : fb_log_append_opaque(log, set.p + set.at, set.n - set.at);
}

static int read_type(void *type, int32_t index, const struct kw_record *record)
{
	(void)index;
	kw_control_read_key(record->key, NULL, type, NULL);
	return 1;
}

static int follow(const struct fb_log *log, const struct fb_entry *entry, struct fb_producers *producers,
		  struct fb_txns *txns)
{
	struct kw_batch batch;
	enum kw_walk why;
	int type = -1;

	fb_entry_batch(entry, &batch);
	if (!(batch.attributes & KW_A_TRANSACTIONAL))
		return 0;
	if (fb_producers_reserve(producers) < 0)
		return KT_ENOMEM;
	if (!(batch.attributes & KW_A_CONTROL))
		return fb_producers_add(producers, &batch, entry->baseOffset, entry->maxTimestamp);
	kw_batch_walk(&batch, NULL, read_type, &type, &why, NULL);
	/* The cleaner empties a marker once the data of its transaction is gone. */
	if (type != KW_CONTROL_ABORT && type != KW_CONTROL_COMMIT && batch.count != 0)
		return 0;
	return fb_txns_end(txns, log, producers,
			   &(struct fb_marker){.producerId = batch.producerId,
					       .producerEpoch = batch.producerEpoch,
					       .commit = type != KW_CONTROL_ABORT,
					       .timestamp = entry->maxTimestamp},
			   entry->lastOffset);
}

int fb_import_transactions(const struct fb_log *log, size_t n, struct fb_producers *producers, struct fb_txns *txns)
{
	int code = 0;

	for (size_t i = n < log->n - log->first ? log->n - n : log->first; i < log->n && !code; i++) {
		const struct fb_entry *entry = &log->entries[i];

		if (!entry->opaque && (i == log->first || entry->baseOffset > entry[-1].lastOffset))
			code = follow(log, entry, producers, txns);
	}
	return code;
}
