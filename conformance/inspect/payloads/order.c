#include "conformance/inspect/payloads/order.h"

#include <inttypes.h>

#include "lib/logdir/scan.h"

bool cf_is_out_of_order(const struct kw_entry *entry, int64_t next_offset, struct kw_fault *fault)
{
	struct kw_repeats repeats = {.next = next_offset};
	enum kw_walk why;

	if (entry->magic < 2 && entry->size > KW_L_ATTRIBUTES && kw_entry_codec(entry) && !kw_entry_check(entry, NULL))
		kw_entry_walk(entry, NULL, kw_repeats_add, &repeats, &why, NULL);
	if (entry->offset >= next_offset && repeats.count == 0)
		return false;
	*fault = (struct kw_fault){.rule = KW_RULES, .size = sizeof entry->offset, .harm = KW_HARM_SKIPPED};
	if (entry->offset < next_offset)
		snprintf(fault->text, sizeof fault->text,
			 "%s is %" PRId64 ", but the preceding batches already reach offset %" PRId64,
			 entry->magic == 2 ? "baseOffset" : "offset", entry->offset, next_offset - 1);
	else
		snprintf(fault->text, sizeof fault->text,
			 "the compressed messages go back to %s, which earlier records have passed",
			 KW_OFFSETS(repeats.offsets.first, repeats.offsets.last));
	return true;
}
