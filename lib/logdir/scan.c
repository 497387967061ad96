#include "lib/logdir/scan.h"

#include <inttypes.h>
#include <stdlib.h>

#include "lib/text/array.h"

static int64_t highest_offset(const struct kw_scan *scan)
{
	return scan->base < INT64_MAX - INT32_MAX ? scan->base + INT32_MAX : INT64_MAX;
}

static struct kw_damage *damage_ending_at(const struct kw_scan *scan, size_t at)
{
	return scan->ndamage && scan->damage[scan->ndamage - 1].end == at ? &scan->damage[scan->ndamage - 1] : NULL;
}

/* Adjacent damage is one range. Returns `end`. */
static size_t add_damage(struct kw_scan *scan, struct kw_reader *reader, enum kw_damage_kind kind, size_t at,
			 size_t end)
{
	struct kw_damage *before = damage_ending_at(scan, at);

	if (before) {
		before->end = end;
		before->is_merged = true;
		before->kind = before->kind == KW_DAMAGE_OFFSET ? KW_DAMAGE_ORDER : before->kind;
	} else if (KT_RESERVE(scan->damage, scan->cap, scan->ndamage + 1)) {
		scan->damage[scan->ndamage++] = (struct kw_damage){kind, at, end, scan->end, -1, 0, false};
	} else {
		kt_fail(reader->err, KT_ENOMEM, "out of memory");
	}
	return end;
}

static size_t skip_unreadable(struct kw_scan *scan, struct kw_reader *reader, enum kw_framing framing,
			      const struct kw_stored *batch)
{
	size_t end = kw_reader_resync(reader, batch->at + 1, scan->end, highest_offset(scan));
	enum kw_damage_kind kind = KW_DAMAGE_HEADER;
	bool known_magic = batch->magic >= 0 && batch->magic <= 2;

	if (kw_reader_skip_zeros(reader, batch->at) >= end)
		kind = KW_DAMAGE_ZEROS;
	else if (framing == KW_FRAME_END && end == reader->size && known_magic)
		kind = KW_DAMAGE_TORN;
	else if (framing == KW_FRAMED && known_magic && batch->at + batch->size <= end)
		kind = KW_DAMAGE_CRC;
	return add_damage(scan, reader, kind, batch->at, end);
}

/* Whether a last batch that jumps ahead would end at the checkpoint without the jump. A lagging checkpoint can do so
 * by chance, so then the jump must also be a single high bit. */
static bool fits_checkpoint(const struct kw_scan *scan, const struct kw_stored *batch)
{
	enum { LOWEST_BIT = 256 };
	uint64_t bits = (uint64_t)(batch->first ^ scan->end);

	return scan->expected_end > 0 && !damage_ending_at(scan, batch->at) &&
	       batch->last - batch->first == scan->expected_end - 1 - scan->end &&
	       (!scan->may_lag || (bits >= LOWEST_BIT && (bits & (bits - 1)) == 0));
}

/* No CRC covers a base offset. One that jumps ahead is wrong if what follows it goes back. */
static bool is_misplaced(const struct kw_scan *scan, struct kw_reader *reader, const struct kw_stored *batch)
{
	struct kw_stored next;

	if (batch->first < scan->end || batch->last < batch->first || batch->last > highest_offset(scan))
		return true;
	if (batch->first == scan->end)
		return false;
	if (batch->last >= scan->limit)
		return true;
	if (kw_reader_frame(reader, batch->at + batch->size, &next) != KW_FRAMED)
		return batch->at + batch->size == reader->size && fits_checkpoint(scan, batch);
	return next.first <= batch->last && next.first > scan->end + (batch->last - batch->first) &&
	       (next.first == scan->end + (batch->last - batch->first) + 1 || next.last < batch->first);
}

static void accept_batch(struct kw_scan *scan, struct kw_reader *reader, const struct kw_stored *batch)
{
	struct kw_damage *before = damage_ending_at(scan, batch->at);
	bool is_wrapper = batch->magic < 2 && batch->attributes;

	if (before)
		before->next = batch->first;
	else if (batch->first > scan->end && !is_wrapper && scan->ngaps++ < KW_GAPS_KEPT)
		scan->gaps[scan->ngaps - 1] = (struct kw_offsets){scan->end, batch->first - 1};
	if (batch->first >= scan->limit && !scan->overlap_at)
		scan->overlap_at = batch->at;
	scan->thinned |= batch->count <= batch->last - batch->first;
	if (batch->max_timestamp > scan->max_timestamp)
		scan->max_timestamp = batch->max_timestamp;
	scan->end = batch->last + 1;
	scan->batches++;
	if (scan->visit)
		scan->visit(scan->arg, reader, batch);
}

/* A wrong offset can be corrected only if the batch exactly fills the room between its neighbours. */
static void classify_misplaced(struct kw_scan *scan, struct kw_reader *reader)
{
	for (size_t i = 0; i < scan->ndamage; i++) {
		struct kw_damage *damage = &scan->damage[i];
		int64_t end = scan->expected_end > 0 ? scan->expected_end : scan->limit;
		int64_t next = damage->next < 0 ? end : damage->next;
		struct kw_stored batch;

		if (damage->kind == KW_DAMAGE_OFFSET && kw_reader_frame(reader, damage->at, &batch) == KW_FRAMED &&
		    (uint64_t)next - (uint64_t)damage->first != (uint64_t)batch.last - (uint64_t)batch.first + 1)
			damage->kind = KW_DAMAGE_ORDER;
	}
}

/* After a gap, as compaction leaves it, the previous batch would also fit at `floor`, clear of this one. */
static bool previous_may_be_raised(const struct kw_stored *previous, int64_t floor, const struct kw_stored *batch)
{
	return previous->size && previous->at + previous->size == batch->at && previous->crc != batch->crc &&
	       batch->first <= previous->last && batch->first > floor + (previous->last - previous->first);
}

/* Likewise, the next batch may belong in a gap after this one. */
static bool next_may_be_lowered(const struct kw_scan *scan, struct kw_reader *reader, const struct kw_stored *batch)
{
	struct kw_stored next, third;
	int64_t bound = INT64_MAX;

	if (batch->first <= scan->end || batch->last < batch->first ||
	    kw_reader_frame(reader, batch->at + batch->size, &next) != KW_FRAMED || next.first > batch->last)
		return false;
	if (next.at + next.size == reader->size)
		bound = scan->limit;
	else if (kw_reader_frame(reader, next.at + next.size, &third) == KW_FRAMED)
		bound = third.first;
	return bound < INT64_MAX && bound > batch->last &&
	       (uint64_t)next.last - (uint64_t)next.first + 1 < (uint64_t)bound - (uint64_t)batch->last;
}

void kw_scan_run(struct kw_scan *scan, struct kw_reader *reader)
{
	struct kw_stored batch, previous = {0};
	int64_t floor = scan->base; /* the end offset before `previous` */

	scan->end = scan->base;
	scan->max_timestamp = KW_NO_TIMESTAMP;
	for (size_t at = 0; at < reader->size && !reader->err->code;) {
		enum kw_framing framing = kw_reader_frame(reader, at, &batch);

		if (framing != KW_FRAMED || batch.magic < 0 || batch.magic > 2 ||
		    !kw_reader_crc_matches(reader, &batch)) {
			at = skip_unreadable(scan, reader, framing, &batch);
		} else if (is_misplaced(scan, reader, &batch)) {
			at = add_damage(scan, reader, KW_DAMAGE_OFFSET, at, at + batch.size);
			if (scan->ndamage && previous_may_be_raised(&previous, floor, &batch))
				scan->damage[scan->ndamage - 1].ambiguous_at = batch.at;
			else if (scan->ndamage && next_may_be_lowered(scan, reader, &batch))
				scan->damage[scan->ndamage - 1].ambiguous_at = at;
		} else {
			previous = batch;
			floor = scan->end;
			accept_batch(scan, reader, &batch);
			at += batch.size;
		}
	}
	classify_misplaced(scan, reader);
}

struct kw_scan kw_scan_file(const char *path, int64_t base, struct kt_err *err)
{
	struct kw_scan scan = {.base = base, .limit = INT64_MAX};
	struct kw_reader reader;

	if (kw_reader_open(&reader, path, err) == 0)
		kw_scan_run(&scan, &reader);
	kw_reader_close(&reader);
	return scan;
}

void kw_scan_fini(struct kw_scan *scan)
{
	free(scan->damage);
	*scan = (struct kw_scan){0};
}

int kw_repeats_add(void *arg, int32_t index, const struct kw_item *item)
{
	struct kw_repeats *repeats = arg;

	(void)index;
	if (item->offset >= repeats->next) {
		repeats->next = item->offset + (item->offset < INT64_MAX);
		return 0;
	}
	if (!repeats->count || item->offset < repeats->offsets.first)
		repeats->offsets.first = item->offset;
	if (!repeats->count || item->offset > repeats->offsets.last)
		repeats->offsets.last = item->offset;
	repeats->count++;
	return 0;
}

const char *kw_offsets_text(int64_t first, int64_t last, char out[64])
{
	if (first == last)
		snprintf(out, 64, "offset %" PRId64, first);
	else if (last == INT64_MAX)
		snprintf(out, 64, "offsets from %" PRId64, first);
	else
		snprintf(out, 64, "offsets %" PRId64 " to %" PRId64, first, last);
	return out;
}

void kw_damage_text(const struct kw_damage *damage, int64_t limit, char *out, size_t size)
{
	static const char *const kinds[] = {
		[KW_DAMAGE_CRC] = "fail the CRC check",
		[KW_DAMAGE_HEADER] = "begin with an invalid batch length or magic",
		[KW_DAMAGE_TORN] = "are an incomplete batch",
		[KW_DAMAGE_ZEROS] = "are zeros",
		[KW_DAMAGE_OFFSET] = "are a batch with a wrong base offset",
		[KW_DAMAGE_ORDER] = "are batches whose offsets are repeated or out of order",
	};
	int64_t next = damage->next < 0 ? limit : damage->next;
	char lost[100] = "", rest[100] = "no intact batch follows in this file";

	if (next == INT64_MAX && damage->kind != KW_DAMAGE_ORDER)
		snprintf(lost, sizeof lost, "intact data ends before offset %" PRId64 "; ", damage->first);
	else if (next > damage->first && next < INT64_MAX)
		snprintf(lost, sizeof lost, "%s %s damaged; ", KW_OFFSETS(damage->first, next - 1),
			 next - 1 == damage->first ? "is" : "are");
	if (damage->next >= 0)
		snprintf(rest, sizeof rest, "intact batches resume at offset %" PRId64 ", byte %zu", next, damage->end);
	snprintf(out, size, "bytes %zu to %zu %s; %s%s", damage->at, damage->end - 1, kinds[damage->kind], lost, rest);
}
