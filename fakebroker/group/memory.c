#include "fakebroker/group/memory.h"

#include <stdlib.h>

#include "fakebroker/cluster/log_line.h"

/* Precedes each allocation. No stored type needs more than 8-byte alignment. */
struct header {
	uint64_t size;
};

void *fb_group_alloc(struct fb_group_memory *memory, size_t size)
{
	return fb_group_alloc_with(memory, size, 0);
}

void *fb_group_alloc_with(struct fb_group_memory *memory, size_t size, size_t overhead)
{
	struct header *header;

	size += sizeof *header + overhead;
	header = size <= memory->limit - memory->used ? calloc(1, size - overhead) : NULL;
	if (!header) {
		fb_log_repeated(KASSAY_ERROR,
				"the group coordinator is out of memory; its limit is %zu bytes, set by the broker "
				"config kit.groups.max.bytes",
				memory->limit);
		return NULL;
	}
	header->size = size;
	memory->used += size;
	return header + 1;
}

void fb_group_release(struct fb_group_memory *memory, const void *p)
{
	struct header *header;

	if (!p)
		return;
	header = (struct header *)p - 1;
	memory->used -= header->size;
	free(header);
}

void *fb_group_replace(struct fb_group_memory *memory, const void *old, size_t size)
{
	size_t credit = old ? ((const struct header *)old - 1)->size : 0;
	void *replacement;

	memory->used -= credit;
	replacement = fb_group_alloc(memory, size);
	memory->used += credit;
	if (replacement)
		fb_group_release(memory, old);
	return replacement;
}

bool fb_group_set_str(struct fb_group_memory *memory, struct kw_str *owned, struct kw_str value)
{
	char *copy = NULL;

	if (owned->s && kw_str_eq(*owned, value))
		return true;
	if (value.n >= 0 && !(copy = fb_group_alloc(memory, (size_t)value.n)))
		return false;
	if (value.n > 0)
		memcpy(copy, value.s, (size_t)value.n);
	fb_group_release(memory, owned->s);
	*owned = (struct kw_str){copy, value.n};
	return true;
}
