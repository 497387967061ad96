#include "conformance/scan/reader.h"

#include <inttypes.h>

#include "lib/wire/record_time.h"

enum { EMPTY_FETCHES = 6 };

int64_t cf_offset_after(const struct kw_entry *entry)
{
	struct kw_batch batch;

	if (entry->magic == 2 && kw_batch_parse(entry->p, entry->size, &batch, NULL) == 0)
		return kw_next_offset(&batch);
	return kw_wrap_add(entry->offset, 1);
}

/* The response lists the aborted transactions that overlap it. One ends at its producer's next marker, which removes it
 * from the list. */
static bool is_aborted(const struct kw_FetchResponse_PartitionData *data, const struct kw_entry *entry)
{
	struct kw_batch batch;

	if (data->abortedTransactions.n <= 0 || entry->magic != 2 ||
	    kw_batch_parse(entry->p, entry->size, &batch, NULL) || !(batch.attributes & KW_A_TRANSACTIONAL))
		return false;
	for (int32_t i = 0; i < data->abortedTransactions.n; i++) {
		struct kw_FetchResponse_AbortedTransaction *aborted = &data->abortedTransactions.v[i];

		if (aborted->producerId != batch.producerId || aborted->firstOffset >= kw_next_offset(&batch))
			continue;
		if (!(batch.attributes & KW_A_CONTROL))
			return true;
		aborted->firstOffset = INT64_MAX;
	}
	return false;
}

/* Returns false to stop. */
static bool deliver(struct cf_reader *reader, const struct kw_FetchResponse_PartitionData *data, struct kt_err *err)
{
	struct kw_set set = {.p = data->records.p, .n = data->records.n > 0 ? (size_t)data->records.n : 0};
	struct kt_err why = {0};
	struct kw_entry entry;
	int rc = 0;

	while (reader->position < reader->end && (rc = kw_set_next(&set, &entry, &why)) > 0) {
		bool aborted = is_aborted(data, &entry);
		int64_t next = cf_offset_after(&entry);

		/* No CRC covers the base offset. */
		if (data->highWatermark >= 0 && entry.offset > data->highWatermark) {
			rc = kt_fail(&why, KT_ECORRUPT,
				     "a batch begins at offset %" PRId64 ", which is invalid because it is beyond "
				     "the high watermark",
				     entry.offset);
			break;
		}
		/* A compressed message of the old formats has the offset of its last record. */
		if (entry.magic == 2 && entry.offset >= reader->end) {
			reader->position = reader->end;
			break;
		}
		/* A damaged batch's last offset cannot be trusted; the next batch or the broker knows better. */
		if ((next > reader->end || next <= reader->position) && kw_entry_check(&entry, NULL)) {
			if (entry.offset < reader->position && reader->damaged == entry.offset + 1) {
				reader->position += set.at == set.n;
				continue;
			}
			reader->damaged = entry.offset + 1;
			next = (entry.offset > reader->position ? entry.offset : reader->position) + 1;
		}
		if (next <= reader->position)
			continue;
		if (!reader->batch(reader, &entry, aborted))
			return false;
		reader->position = next;
	}
	reader->corrupt = rc == KT_ECORRUPT;
	return !reader->corrupt || !kt_fail(err, KT_ECORRUPT, "the log is corrupt: %s", why.text);
}

/* Retention has overtaken the reader. */
static bool skip_deleted(struct cf_reader *reader, struct kt_err *err)
{
	int64_t start;

	if (cf_topic_offset(reader->topic, reader->partition, CF_LOG_START, &start, err))
		return false;
	if (start <= reader->position)
		return !kt_fail(err, KT_ERANGE, "the log was truncated while it was being read");
	reader->deleted += start - reader->position;
	reader->position = start;
	return true;
}

int cf_reader_run(struct cf_reader *reader, struct kt_err *err)
{
	bool going = true;

	for (int empty = 0; going && reader->position < reader->end;) {
		const struct kw_FetchResponse_PartitionData *data;
		int64_t before = reader->position;
		struct kw_arena arena = {0};
		struct kt_err why = {0};

		if (cf_topic_fetch(reader->topic, reader->partition, reader->position, &arena, &data, &why) == 0)
			going = deliver(reader, data, err);
		else
			going = why.code == KT_ERANGE ? skip_deleted(reader, err)
						      : !kt_fail(err, why.code, "%s", why.text);
		kw_arena_fini(&arena);
		empty = reader->position > before ? 0 : empty + 1;
		if (going && empty == EMPTY_FETCHES)
			return kt_fail(err, KT_EPEER,
				       "repeated fetches returned no batch, although the log continues up to offset "
				       "%" PRId64,
				       reader->end);
	}
	return err->code;
}
