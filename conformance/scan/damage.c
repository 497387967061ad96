#include "conformance/scan/damage.h"

#include <inttypes.h>

#include "conformance/scan/reader.h"

void cf_damage_add(struct cf_scan_damage *damage, int32_t partition, int64_t first, int64_t last)
{
	char name[sizeof "partition -2147483648, "] = "";

	if (damage->batches++ > 0)
		return;
	if (partition >= 0)
		snprintf(name, sizeof name, "partition %d, ", (int)partition);
	if (last > first)
		snprintf(damage->first, sizeof damage->first, "%soffsets %" PRId64 " to %" PRId64, name, first, last);
	else
		snprintf(damage->first, sizeof damage->first, "%sat offset %" PRId64, name, first);
}

/* The header of a corrupt batch may be wrong too, so this is -1 unless the record count agrees. */
static int64_t last_offset(const struct kw_entry *entry)
{
	if (entry->magic != 2 || entry->size < KW_B_RECORDS || cf_offset_after(entry) <= entry->offset ||
	    kw_rd32(entry->p + KW_B_COUNT) != kw_rd32(entry->p + KW_B_LAST_OFFSET_DELTA) + 1)
		return -1;
	return cf_offset_after(entry) - 1;
}

static int64_t count_valid(const struct cf_pass *pass)
{
	return pass->records - (pass->invalid - pass->invalid_batches) - pass->unchecked;
}

void cf_damage_add_batch(struct cf_scan_damage *damage, int32_t partition, const struct kw_entry *entry,
			 const struct cf_pass *before, const struct cf_pass *after)
{
	if (after->corrupt_batches > before->corrupt_batches) {
		cf_damage_add(damage, partition, entry->offset, last_offset(entry));
		return;
	}
	damage->readable += after->invalid_batches - before->invalid_batches;
	damage->valid += count_valid(after) - count_valid(before);
}

void cf_damage_merge(struct cf_scan_damage *sum, const struct cf_scan_damage *part)
{
	if (sum->batches == 0)
		memcpy(sum->first, part->first, sizeof sum->first);
	sum->batches += part->batches;
	sum->readable += part->readable;
	sum->valid += part->valid;
}
