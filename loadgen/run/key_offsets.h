/* The last offset of each key in a compacted partition. */
#ifndef KASSAY_LOADGEN_KEY_OFFSETS_H
#define KASSAY_LOADGEN_KEY_OFFSETS_H

#include "lib/wire/batch.h"

/* All zero is empty. */
struct lg_key_offsets {
	void *tree;
};

/* Returns 0 or KT_ENOMEM. */
int lg_key_offsets_put(struct lg_key_offsets *keys, struct kw_bytes key, int64_t offset);
/* -1 for an unknown key. */
int64_t lg_key_offsets_get(const struct lg_key_offsets *keys, struct kw_bytes key);
void lg_key_offsets_fini(struct lg_key_offsets *keys);

#endif
