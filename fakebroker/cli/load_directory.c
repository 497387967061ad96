#include "fakebroker/cli/load_directory.h"

#include <stdlib.h>

#include "fakebroker/log/import.h"
#include "lib/text/array.h"

/* The offsets whose Fetch begins at one position. */
struct span {
	struct kw_stored batch;
	int64_t first, last;
};

static int append_bytes(struct fb_log *log, struct kw_reader *reader, size_t at, size_t size, int8_t magic,
			struct kw_offsets offsets)
{
	struct kw_entry entry = {.p = kw_reader_bytes(reader, at, size), .size = size, .magic = magic};

	return entry.p ? fb_log_append_at(log, &entry, offsets.first, offsets.last) : KT_ENOMEM;
}

/* The bytes up to `end` at which no Fetch begins are served after the span's batch. */
static int append_span(struct fb_log *log, struct kw_reader *reader, const struct span *span, size_t end)
{
	const struct kw_stored *batch = &span->batch;
	size_t size = batch->size < end - batch->at ? batch->size : end - batch->at;
	int64_t first = batch->first > span->first && batch->first <= span->last ? batch->first : span->first;
	int code = append_bytes(log, reader, batch->at, size, (int8_t)(size == batch->size ? batch->magic : -1),
				(struct kw_offsets){first, span->last});

	if (code || batch->at + size == end)
		return code;
	return append_bytes(log, reader, batch->at + size, end - batch->at - size, -1,
			    (struct kw_offsets){span->last, span->last});
}

static int add_unreadable(struct fb_log *log, struct fb_unreadable range)
{
	struct fb_unreadable *before = log->nunreadable ? &log->unreadable[log->nunreadable - 1] : NULL;

	if (before && before->last + 1 == range.first && before->error == range.error &&
	    before->instead == range.instead)
		before->last = range.last;
	else if (KT_RESERVE(log->unreadable, log->unreadable_cap, log->nunreadable + 1))
		log->unreadable[log->nunreadable++] = range;
	else
		return KT_ENOMEM;
	return 0;
}

int fb_load_segment(struct fb_log *log, struct kw_partition *source, const struct kw_log_segment *segment)
{
	struct kw_reader *reader = kw_segment_reader(source, segment);
	int64_t limit = kw_segment_limit(source, segment), end = limit < source->end ? limit : source->end;
	struct span span = {0};
	int code = 0;

	for (int64_t offset = segment->base, last; offset < end && !code && !log->dropped; offset = last + 1) {
		struct kw_location location = kw_segment_search(source, segment, offset);

		last = location.same_until < end ? location.same_until : end - 1;
		if (!location.segment) {
			if (!kw_segment_is_sound(segment))
				code = add_unreadable(log, (struct fb_unreadable){offset, last, location.error, end});
			continue;
		}
		if (span.batch.size && location.batch.at > span.batch.at)
			code = append_span(log, reader, &span, location.batch.at);
		if (!span.batch.size || location.batch.at > span.batch.at)
			span = (struct span){.batch = location.batch, .first = offset};
		span.last = last;
	}
	if (!code && span.batch.size)
		code = append_span(log, reader, &span, segment->kept);
	return code ? kt_fail(source->err, KT_ENOMEM, "out of memory") : source->err->code;
}

/* A Fetch that passes over the lost end of a segment does not get that segment's aborted transactions. */
static int64_t last_offset_served(const struct fb_log *log, int64_t marker)
{
	size_t at = fb_log_find(log, marker);

	if (at < log->n && log->entries[at].rolled && log->entries[at].baseOffset > marker)
		return at > log->first ? log->entries[at - 1].lastOffset : -1;
	return marker;
}

static bool take_aborted(struct fb_txns *txns, const struct fb_log *log, const struct kw_transactions *served)
{
	int64_t stable = INT64_MAX;

	if (!KT_RESERVE(txns->aborted, txns->cap, served->naborted))
		return false;
	txns->n = served->naborted;
	for (size_t i = txns->n; i-- > 0;) {
		const struct kw_transaction *it = &served->aborted[i];
		int64_t last = last_offset_served(log, it->last);

		stable = last + 1 < stable ? last + 1 : stable;
		txns->aborted[i] = (struct fb_aborted){it->producer_id, it->first, last, stable};
		stable = it->first < stable ? it->first : stable;
	}
	return true;
}

static int compare_first(const void *a, const void *b)
{
	const struct kw_transaction *x = a, *y = b;

	return (x->first > y->first) - (x->first < y->first);
}

/* Transactions are opened in the order of their offsets, as when they were produced. */
static bool take_open(struct fb_partition *partition, const struct kw_transactions *served)
{
	struct kw_transaction *sorted = calloc(served->nproducers + 1, sizeof *sorted);
	bool done = sorted != NULL;
	size_t n = 0;

	for (size_t i = 0; done && i < served->nproducers; i++)
		if (served->producers[i].first >= 0)
			sorted[n++] = served->producers[i];
	if (done)
		qsort(sorted, n, sizeof *sorted, compare_first);
	for (size_t i = 0; done && i < n; i++) {
		const struct kw_batch batch = {
			.attributes = KW_A_TRANSACTIONAL, .producerId = sorted[i].producer_id, .count = 1};

		done = fb_producers_reserve(&partition->producers) >= 0 &&
		       fb_producers_add(&partition->producers, &batch, sorted[i].first, sorted[i].since) == 0;
	}
	free(sorted);
	return done;
}

int fb_load_state(struct fb_partition *partition, const struct kw_partition *source)
{
	struct fb_log *log = &partition->log;
	bool done;

	log->logEndOffset = source->end;
	if (source->report.nfindings || source->report.nconsequences)
		done = take_aborted(&partition->txns, log, &source->served) && take_open(partition, &source->served);
	else
		done = fb_import_transactions(log, log->n, &partition->producers, &partition->txns) == 0;
	fb_log_trim(log, source->start);
	log->logStartOffset = source->start;
	return done ? 0 : kt_fail(source->err, KT_ENOMEM, "out of memory");
}
