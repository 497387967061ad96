/* The snapshot of a partition's producers. */
#include <inttypes.h>

#include "conformance/inspect/indexes.h"
#include "lib/logdir/snapshot.h"

static void show_producer(struct cf_inspector *inspector, const struct kw_ProducerSnapshot_ProducerEntry *entry)
{
	struct cf_place nowhere = {.none = true};
	char name[40], text[240], open[60] = "";

	snprintf(name, sizeof name, "producer %" PRId64, entry->producerId);
	if (entry->currentTxnFirstOffset >= 0)
		snprintf(open, sizeof open, ", open transaction since offset %" PRId64, entry->currentTxnFirstOffset);
	snprintf(text, sizeof text, "epoch %d, last sequence %d at offset %" PRId64 "%s", entry->epoch,
		 entry->lastSequence, entry->lastOffset, open);
	cf_tree_leaf(&inspector->tree, &nowhere, name,
		     json_pack("{sisisIsIsI}", "epoch", entry->epoch, "lastSequence", entry->lastSequence, "lastOffset",
			       (json_int_t)entry->lastOffset, "timestamp", (json_int_t)entry->timestamp,
			       "currentTxnFirstOffset", (json_int_t)entry->currentTxnFirstOffset),
		     text, false);
}

static void show_snapshot(struct cf_inspector *inspector, const struct cf_beside *beside, struct kw_arena *arena)
{
	const struct kw_slice *bytes = &beside->bytes;
	struct cf_place place = {0, bytes->n, false, bytes->n == 0};
	struct kw_producer_file file = kw_producer_file_parse(*bytes, arena);
	const struct kw_ProducerSnapshot *snapshot = file.snapshot;
	char text[120];

	snprintf(text, sizeof text, "producer state up to offset %" PRId64 " (exclusive); producers: %d",
		 beside->first_offset, snapshot ? snapshot->producerEntries.n : 0);
	cf_tree_open(&inspector->tree, &place, beside->name, text);
	for (int32_t i = 0; snapshot && i < snapshot->producerEntries.n && beside->entries; i++)
		show_producer(inspector, &snapshot->producerEntries.v[i]);
	if (file.fault.code)
		cf_beside_fault(inspector, beside, file.fault_at, file.fault_size, file.fault.text);
	if (snapshot && file.end < bytes->n)
		cf_beside_fault(inspector, beside, file.end, bytes->n - file.end,
				"unexpected bytes after the last producer entry");
	cf_tree_close(&inspector->tree);
}

void cf_inspect_producers(struct cf_inspector *inspector, const struct cf_beside *beside)
{
	struct kw_arena arena;

	kw_arena_init(&arena, KW_INFLATE_MAX);
	show_snapshot(inspector, beside, &arena);
	kw_arena_fini(&arena);
}
