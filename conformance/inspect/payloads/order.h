/* Offsets must rise from one stored batch to the next. */
#ifndef KASSAY_CONFORMANCE_INSPECT_ORDER_H
#define KASSAY_CONFORMANCE_INSPECT_ORDER_H

#include "lib/wire/check.h"

/* If the entry has an offset below `next_offset`, which follows those of the preceding batches, fills the fault and
 * returns true. */
bool cf_is_out_of_order(const struct kw_entry *entry, int64_t next_offset, struct kw_fault *fault);

#endif
