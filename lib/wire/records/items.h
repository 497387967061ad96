#ifndef KASSAY_WIRE_RECORDS_ITEMS_H
#define KASSAY_WIRE_RECORDS_ITEMS_H

#include "lib/wire/set.h"

/* kw_entry_walk() for a batch whose header is already parsed. */
int kw_batch_walk_items(const struct kw_batch *batch, const struct kw_walk_opts *opts, kw_item_fn *fn, void *arg,
			enum kw_walk *why, struct kt_err *err);

#endif
