/* Sets of partitions: arrays sorted by topic id and index. */
#ifndef KASSAY_FAKEBROKER_GROUP_PARTITION_SET_H
#define KASSAY_FAKEBROKER_GROUP_PARTITION_SET_H

#include "fakebroker/group/memory.h"
#include "lib/wire/arena.h"

struct fb_partition_id {
	struct kw_uuid topic;
	int32_t index;
	int32_t since; /* member epoch in which it was assigned; not compared */
};

struct fb_partition_set {
	struct fb_partition_id *v;
	int32_t n;
};

/* The partitions of one topic, as the protocol lists them. */
struct fb_topic_run {
	struct kw_uuid topic;
	int32_t *indexes;
	int32_t n;
};

/* An empty set in the arena with room for n partitions. False without memory. */
bool fb_set_init(struct fb_partition_set *set, size_t n, struct kw_arena *arena);
/* Appends into that room. Call fb_set_sort() afterwards unless partitions were added in order. */
void fb_set_add(struct fb_partition_set *set, struct kw_uuid topic, const int32_t *indexes, int32_t n);
/* Also removes duplicates. */
void fb_set_sort(struct fb_partition_set *set);
/* NULL if absent. */
const struct fb_partition_id *fb_set_find(const struct fb_partition_set *set, const struct fb_partition_id *id);
/* In the arena; empty without memory. */
struct fb_partition_set fb_set_union(const struct fb_partition_set *a, const struct fb_partition_set *b,
				     struct kw_arena *arena);
/* Size of the intersection. */
int32_t fb_set_common(const struct fb_partition_set *a, const struct fb_partition_set *b);
bool fb_set_equal(const struct fb_partition_set *a, const struct fb_partition_set *b);
/* Replaces an owned set by a copy of value. False leaves it unchanged. */
bool fb_set_store(struct fb_group_memory *memory, struct fb_partition_set *owned, const struct fb_partition_set *value);
void fb_set_clear(struct fb_group_memory *memory, struct fb_partition_set *owned);
/* Groups the set into *n runs in the arena. NULL without memory. */
struct fb_topic_run *fb_set_runs(const struct fb_partition_set *set, struct kw_arena *arena, int32_t *n);

#endif
