/* Shows what log recovery does with one segment, which may come from a pipe. The rules are in lib/logdir. */
#include "conformance/inspect/recovery.h"

#include <inttypes.h>

static void rebuild_indexes(struct cf_recovery *recovery, const struct kw_stored *batch)
{
	int64_t base = recovery->rebuild.base;

	recovery->outcome = kw_rebuild_add(&recovery->rebuild, batch);
	if (recovery->outcome == KW_REBUILD_INVALID_OFFSET)
		snprintf(recovery->why, sizeof recovery->why,
			 "offset %" PRId64 " is out of order; if the segment was not flushed before a crash, Kafka "
			 "empties it instead",
			 batch->last);
	else if (recovery->outcome == KW_REBUILD_OVERFLOW && batch->last < base)
		snprintf(recovery->why, sizeof recovery->why,
			 "offset %" PRId64 " is below the segment's base offset %" PRId64, batch->last, base);
	else if (recovery->outcome == KW_REBUILD_OVERFLOW)
		snprintf(recovery->why, sizeof recovery->why,
			 "offset overflow: the batch at offset %" PRId64 " ends more than 2147483647 offsets after "
			 "the segment's base offset",
			 batch->first);
}

static void recover(struct cf_recovery *recovery, const struct kw_entry *entry, const struct kw_stored *batch)
{
	if (!kw_stored_crc_matches(batch, entry->p))
		snprintf(recovery->why, sizeof recovery->why, "the batch's CRC is wrong");
	else if (recovery->rebuild.base >= 0)
		rebuild_indexes(recovery, batch);
	if (*recovery->why)
		return;
	recovery->at += entry->size;
	recovery->number++;
}

/* After an overflow, the rest of the segment is still needed for its last offset. */
void cf_recovery_add(struct cf_recovery *recovery, const struct kw_slice *bytes)
{
	struct kt_err err = {0};
	struct kw_entry entry;

	for (size_t at = 0; at < bytes->n && (!*recovery->why || recovery->outcome == KW_REBUILD_OVERFLOW);
	     at += entry.size) {
		struct kw_stored batch;

		if (kw_entry_parse(bytes->p + at, bytes->n - at, &entry, &err)) {
			if (!*recovery->why)
				snprintf(recovery->why, sizeof recovery->why, "%.200s", err.text);
			return;
		}
		batch = kw_stored_parse(entry.p, entry.size, recovery->at);
		recovery->last_offset = batch.last;
		if (!*recovery->why)
			recover(recovery, &entry, &batch);
	}
}

static const char *effect_of(const struct cf_recovery *recovery)
{
	if (recovery->outcome == KW_REBUILT)
		return "truncates the segment at";
	if (recovery->outcome == KW_REBUILD_OVERFLOW &&
	    kw_rebuild_splits(recovery->rebuild.base, recovery->last_offset))
		return "splits the segment at";
	return "prevents the broker from starting; it fails at";
}

void cf_inspect_recovery(struct cf_inspector *inspector, const struct cf_recovery *recovery, size_t size)
{
	struct cf_place place = {.none = true};
	char text[400];

	if (!recovery->why[0]) {
		snprintf(text, sizeof text, "keeps all %zu bytes", size);
	} else {
		snprintf(text, sizeof text, "%s byte %zu (batch %zu): %s", effect_of(recovery), recovery->at,
			 recovery->number, recovery->why);
		place = (struct cf_place){recovery->at, size - recovery->at, false, false};
	}
	cf_tree_leaf(&inspector->tree, &place, "log recovery", json_string(text), text, false);
}
