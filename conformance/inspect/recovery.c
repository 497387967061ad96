/* What a broker notices of a segment when it recovers its log after it was not stopped cleanly. */
#include <inttypes.h>

#include "conformance/inspect/inspect.h"

/* Source: LogSegment.recover and FileLogInputStream, asked of Kafka 4.4.0. It cuts a segment off at a batch with a
 * wrong CRC, at one that is not whole, and at zeros; with a right CRC, counts and lengths of records may lie, and so
 * may a magic above 2, which is not under the CRC. At an offset in front of the segment's it does not cut: the broker
 * does not start. At one that its index cannot hold, it begins a new segment. */

/* A file's reader takes any magic: below 2 for a message, else for a batch. */
static bool is_right(const struct kw_entry *entry)
{
	if (entry->magic < 2)
		return kw_rd32(entry->p + KW_L_CRC) == kw_legacy_crc(entry->p, entry->size);
	return entry->size >= KW_B_RECORDS && kw_rd32(entry->p + KW_B_CRC) == kw_batch_crc(entry->p, entry->size);
}

/* The batch at recovery->at; false ends the recovery. */
static bool recover(struct cf_recovery *recovery, const uint8_t *p, size_t n)
{
	struct kt_err err = {0};
	struct kw_entry entry;

	if (kw_entry_parse(p, n, &entry, &err)) {
		snprintf(recovery->why, sizeof recovery->why, "%.200s", err.text);
		return false;
	}
	if (!is_right(&entry)) {
		snprintf(recovery->why, sizeof recovery->why, "the batch's CRC is wrong");
		return false;
	}
	if (entry.offset < recovery->first_offset) {
		recovery->effect = "prevents the broker from starting; it fails at";
		snprintf(recovery->why, sizeof recovery->why,
			 "offset %" PRId64 " is below the segment's base offset %" PRId64, entry.offset,
			 recovery->first_offset);
		return false;
	}
	if (cf_overflows_segment(&entry, recovery->first_offset)) {
		recovery->effect = "splits the segment at";
		snprintf(recovery->why, sizeof recovery->why,
			 "offset overflow: the batch at offset %" PRId64 " ends more than 2147483647 offsets after "
			 "the segment's base offset",
			 entry.offset);
		return false;
	}
	recovery->at += entry.size;
	recovery->number++;
	return true;
}

void cf_recovery_add(struct cf_recovery *recovery, const struct kw_slice *bytes)
{
	size_t start = recovery->at, at = 0;

	while (!recovery->why[0] && at < bytes->n && recover(recovery, bytes->p + at, bytes->n - at))
		at = recovery->at - start;
}

void cf_inspect_recovery(struct cf_inspector *inspector, const struct cf_recovery *recovery, size_t size)
{
	struct cf_place place = {.none = true};
	char text[400];

	if (!recovery->why[0]) {
		snprintf(text, sizeof text, "keeps all %zu bytes", size);
	} else {
		snprintf(text, sizeof text, "%s byte %zu (batch %zu): %s",
			 recovery->effect ? recovery->effect : "truncates the segment at",
			 recovery->at, recovery->number, recovery->why);
		place = (struct cf_place){recovery->at, size - recovery->at, false, false};
	}
	cf_tree_leaf(&inspector->tree, &place, "log recovery", json_string(text), text, false);
}
