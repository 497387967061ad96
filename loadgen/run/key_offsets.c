#include "loadgen/run/key_offsets.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

struct key_offset {
	struct kw_bytes key;
	int64_t offset;
	uint8_t bytes[];
};

static int compare_keys(const void *left, const void *right)
{
	const struct kw_bytes *a = left, *b = right;

	return a->n != b->n ? a->n - b->n : memcmp(a->p, b->p, (size_t)a->n);
}

int lg_key_offsets_put(struct lg_key_offsets *keys, struct kw_bytes key, int64_t offset)
{
	struct key_offset **found, *added;

	if (key.n <= 0)
		return 0;
	found = tfind(&key, &keys->tree, compare_keys);
	if (found) {
		(*found)->offset = offset;
		return 0;
	}
	added = malloc(sizeof *added + (size_t)key.n);
	if (!added)
		return KT_ENOMEM;
	added->key = (struct kw_bytes){memcpy(added->bytes, key.p, (size_t)key.n), key.n};
	added->offset = offset;
	if (tsearch(added, &keys->tree, compare_keys))
		return 0;
	free(added);
	return KT_ENOMEM;
}

int64_t lg_key_offsets_get(const struct lg_key_offsets *keys, struct kw_bytes key)
{
	struct key_offset *const *found = tfind(&key, &keys->tree, compare_keys);

	return found ? (*found)->offset : -1;
}

void lg_key_offsets_fini(struct lg_key_offsets *keys)
{
	tdestroy(keys->tree, free);
}
