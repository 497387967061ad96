/* Allocation against a byte limit. Everything that clients can make the coordinator keep is allocated here. */
#ifndef KASSAY_FAKEBROKER_GROUP_MEMORY_H
#define KASSAY_FAKEBROKER_GROUP_MEMORY_H

#include "lib/wire/types.h"

struct fb_group_memory {
	size_t used, limit;
};

/* Zeroed memory. NULL, with a log line, at the limit or when memory is exhausted. */
void *fb_group_alloc(struct fb_group_memory *memory, size_t size);
/* Also counts `overhead` bytes that are allocated elsewhere for this object. */
void *fb_group_alloc_with(struct fb_group_memory *memory, size_t size, size_t overhead);
/* Releases `old` and allocates its replacement, which therefore fits if it is no larger. NULL keeps `old`. */
void *fb_group_replace(struct fb_group_memory *memory, const void *old, size_t size);
/* p may be NULL. */
void fb_group_release(struct fb_group_memory *memory, const void *p);
/* Replaces an owned string by a copy of value, which may be null. False leaves it unchanged. */
bool fb_group_set_str(struct fb_group_memory *memory, struct kw_str *owned, struct kw_str value);

/* Opaque bytes are stored as strings. */
static inline struct kw_str fb_bytes_as_str(struct kw_bytes bytes)
{
	return (struct kw_str){(const char *)bytes.p, bytes.n};
}

static inline struct kw_bytes fb_str_as_bytes(struct kw_str s)
{
	return (struct kw_bytes){(const uint8_t *)s.s, s.n};
}

#endif
