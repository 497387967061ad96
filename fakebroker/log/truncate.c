#include "fakebroker/log/truncate.h"

static int replay(struct fb_producers *producers, const struct fb_entry *entry)
{
	struct kw_batch batch;
	struct fb_marker marker = {.timestamp = entry->maxTimestamp};
	int64_t first_offset;

	if (fb_producers_reserve(producers) < 0)
		return KT_ENOMEM;
	fb_entry_batch(entry, &batch);
	if (!(batch.attributes & KW_A_CONTROL))
		return fb_producers_add(producers, &batch, entry->baseOffset, entry->maxTimestamp);
	marker.producerId = batch.producerId;
	marker.producerEpoch = batch.producerEpoch;
	fb_producers_end_txn(producers, &marker, &first_offset);
	return 0;
}

int fb_truncate(struct fb_log *log, struct fb_producers *producers, struct fb_txns *txns, int64_t offset)
{
	size_t end = fb_log_find(log, offset);
	struct fb_producers rebuilt;

	if (offset >= log->logEndOffset)
		return 0;
	fb_producers_init(&rebuilt);
	for (size_t i = log->first; i < end; i++) {
		if (!log->entries[i].opaque && replay(&rebuilt, &log->entries[i]) < 0) {
			fb_producers_fini(&rebuilt);
			return KT_ENOMEM;
		}
	}
	fb_producers_fini(producers);
	*producers = rebuilt;
	fb_log_truncate(log, offset);
	while (txns->n > 0 && txns->aborted[txns->n - 1].lastOffset >= log->logEndOffset)
		txns->n--;
	return 0;
}
