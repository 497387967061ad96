#include "conformance/inspect/segment.h"

#include <search.h>
#include <stdlib.h>

#include "lib/text/array.h"
#include "lib/wire/control.h"

enum { ALWAYS_KEPT = 1 << 16 };

static int see_marker(void *arg, int32_t index, const struct kw_item *item)
{
	bool *abort = arg;
	int type;

	(void)index;
	*abort = kw_control_read_key(item->key, NULL, &type, NULL) == 0 && type == KW_CONTROL_ABORT;
	return 1;
}

static void read_batch(const struct kw_entry *entry, struct cf_batch_place *place)
{
	struct kw_stored batch = kw_stored_parse(entry->p, entry->size, entry->at);
	bool is_v2 = entry->magic >= 2 && entry->size >= KW_B_RECORDS;
	enum kw_walk why;

	*place = (struct cf_batch_place){.at = entry->at,
					 .first = entry->offset,
					 .last = is_v2 ? batch.last : entry->offset,
					 .producerId = is_v2 ? batch.producer_id : -1,
					 .leaderEpoch = is_v2 ? batch.leader_epoch : -1,
					 .maxTimestamp = batch.max_timestamp};
	if (is_v2 && batch.attributes & KW_A_CONTROL)
		kw_entry_walk(entry, NULL, see_marker, &place->abort, &why, NULL);
}

/* Behind the greatest offset comes none. */
static bool follows(int64_t offset, int64_t before)
{
	return before < INT64_MAX && offset == before + 1;
}

static int compare_ids(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(int64_t));
}

/* False without memory. */
static bool follow_transaction(struct cf_segment *segment, const struct kw_entry *entry, struct cf_batch_place *place)
{
	int attributes = place->producerId < 0 ? 0 : kw_rd16(entry->p + KW_B_ATTRIBUTES);
	int64_t **open, *id;

	if (!(attributes & KW_A_TRANSACTIONAL))
		return true;
	open = tfind(&place->producerId, &segment->open_transactions, compare_ids);
	if (open && attributes & KW_A_CONTROL) {
		place->ends_transaction = true;
		id = *open;
		tdelete(id, &segment->open_transactions, compare_ids);
		free(id);
	}
	if (open || attributes & KW_A_CONTROL)
		return true;
	id = malloc(sizeof *id);
	if (id && tsearch(memcpy(id, &place->producerId, sizeof *id), &segment->open_transactions, compare_ids))
		return true;
	free(id);
	return false;
}

/* The checks need abort markers, and the first and last batch of each leader epoch. */
static bool can_drop_last(const struct cf_segment *segment, const struct cf_batch_place *next)
{
	const struct cf_batch_place *last = segment->n > ALWAYS_KEPT ? &segment->v[segment->n - 1] : NULL;

	return last && segment->wanted && !last->abort && last->leaderEpoch == next->leaderEpoch &&
	       last->leaderEpoch == last[-1].leaderEpoch && !segment->wanted(segment->arg, last);
}

/* In a log a message of magic 0 or 1 that is compressed has the offset of its last record. */
static bool add(struct cf_segment *segment, const struct kw_entry *entry)
{
	struct cf_batch_place place, *before = segment->n ? &segment->v[segment->n - 1] : NULL;

	read_batch(entry, &place);
	if (entry->magic < 2 && kw_entry_codec(entry) != KW_NONE && (!before || before->last < place.last))
		place.first = before ? before->last + 1 : segment->first_offset;
	place.maxSoFar = before && before->maxSoFar > place.maxTimestamp ? before->maxSoFar : place.maxTimestamp;
	if (before ? !follows(place.first, before->last) : place.first != segment->first_offset)
		segment->holes = true;
	segment->n -= can_drop_last(segment, &place);
	if (!follow_transaction(segment, entry, &place) || !KT_RESERVE(segment->v, segment->cap, segment->n + 1))
		return false;
	segment->v[segment->n++] = place;
	segment->end += entry->size;
	return true;
}

int cf_segment_add(struct cf_segment *segment, const struct kw_slice *bytes, struct kt_err *err)
{
	struct kw_set set = {.p = bytes->p, .n = bytes->n};
	struct kw_entry entry;

	while (kw_set_next(&set, &entry, NULL) > 0) {
		if (segment->first_offset < 0)
			segment->first_offset = entry.offset;
		entry.at = segment->end;
		if (!add(segment, &entry))
			return kt_fail(err, KT_ENOMEM, "out of memory while reading the segment at byte %zu",
				       segment->end);
	}
	return 0;
}

int cf_segment_read(struct cf_segment *segment, const struct kw_slice *bytes, int64_t first_offset, struct kt_err *err)
{
	*segment = (struct cf_segment){.first_offset = first_offset};
	if (cf_segment_add(segment, bytes, err) == 0)
		return 0;
	cf_segment_fini(segment);
	return KT_ENOMEM;
}

void cf_segment_fini(struct cf_segment *segment)
{
	tdestroy(segment->open_transactions, free);
	kw_scan_fini(&segment->scan);
	free(segment->v);
	*segment = (struct cf_segment){0};
}

bool cf_segment_is_damaged(const struct cf_segment *segment, int64_t position, int64_t offset)
{
	for (size_t i = 0; i < segment->scan.ndamage; i++) {
		const struct kw_damage *damage = &segment->scan.damage[i];

		if ((position >= (int64_t)damage->at && position < (int64_t)damage->end) ||
		    (offset >= damage->first && offset < damage->next))
			return true;
	}
	return false;
}

const struct cf_batch_place *cf_segment_at(const struct cf_segment *segment, size_t at)
{
	size_t low = 0, high = segment->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (segment->v[middle].at < at)
			low = middle + 1;
		else
			high = middle;
	}
	return low < segment->n && segment->v[low].at == at ? &segment->v[low] : NULL;
}

const struct cf_batch_place *cf_segment_holding(const struct cf_segment *segment, int64_t offset)
{
	size_t low = 0, high = segment->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (segment->v[middle].last < offset)
			low = middle + 1;
		else
			high = middle;
	}
	return low < segment->n && segment->v[low].first <= offset ? &segment->v[low] : NULL;
}
