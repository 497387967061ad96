#include "fakebroker/group/partition_set.h"

#include <stdlib.h>

static int compare(const void *a, const void *b)
{
	const struct fb_partition_id *x = a, *y = b;
	int order = memcmp(&x->topic, &y->topic, sizeof x->topic);

	return order ? order : (x->index > y->index) - (x->index < y->index);
}

bool fb_set_init(struct fb_partition_set *set, size_t n, struct kw_arena *arena)
{
	*set = (struct fb_partition_set){.v = kw_alloc(arena, n * sizeof *set->v)};
	return set->v != NULL;
}

void fb_set_add(struct fb_partition_set *set, struct kw_uuid topic, const int32_t *indexes, int32_t n)
{
	for (int32_t i = 0; i < n; i++)
		set->v[set->n++] = (struct fb_partition_id){.topic = topic, .index = indexes[i]};
}

void fb_set_sort(struct fb_partition_set *set)
{
	int32_t kept = 1;

	if (set->n < 2)
		return;
	qsort(set->v, (size_t)set->n, sizeof *set->v, compare);
	for (int32_t i = 1; i < set->n; i++)
		if (compare(&set->v[kept - 1], &set->v[i]) != 0)
			set->v[kept++] = set->v[i];
	set->n = kept;
}

const struct fb_partition_id *fb_set_find(const struct fb_partition_set *set, const struct fb_partition_id *id)
{
	return set->n > 0 ? bsearch(id, set->v, (size_t)set->n, sizeof *id, compare) : NULL;
}

struct fb_partition_set fb_set_union(const struct fb_partition_set *a, const struct fb_partition_set *b,
				     struct kw_arena *arena)
{
	struct fb_partition_set set;

	if (fb_set_init(&set, (size_t)a->n + (size_t)b->n, arena))
		for (; set.n < a->n + b->n; set.n++)
			set.v[set.n] = set.n < a->n ? a->v[set.n] : b->v[set.n - a->n];
	fb_set_sort(&set);
	return set;
}

int32_t fb_set_common(const struct fb_partition_set *a, const struct fb_partition_set *b)
{
	int32_t n = 0;

	for (int32_t i = 0; i < a->n; i++)
		n += fb_set_find(b, &a->v[i]) != NULL;
	return n;
}

bool fb_set_equal(const struct fb_partition_set *a, const struct fb_partition_set *b)
{
	if (a->n != b->n)
		return false;
	for (int32_t i = 0; i < a->n; i++)
		if (compare(&a->v[i], &b->v[i]) != 0)
			return false;
	return true;
}

void fb_set_clear(struct fb_group_memory *memory, struct fb_partition_set *owned)
{
	fb_group_release(memory, owned->v);
	*owned = (struct fb_partition_set){0};
}

bool fb_set_store(struct fb_group_memory *memory, struct fb_partition_set *owned, const struct fb_partition_set *value)
{
	size_t size = (size_t)value->n * sizeof *value->v;
	struct fb_partition_id *copy;

	if (size == 0) {
		fb_set_clear(memory, owned);
		return true;
	}
	copy = fb_group_replace(memory, owned->v, size);
	if (copy)
		*owned = (struct fb_partition_set){memcpy(copy, value->v, size), value->n};
	return copy != NULL;
}

struct fb_topic_run *fb_set_runs(const struct fb_partition_set *set, struct kw_arena *arena, int32_t *n)
{
	struct fb_topic_run *runs = kw_alloc(arena, (size_t)set->n * sizeof *runs);
	int32_t *indexes = kw_alloc(arena, (size_t)set->n * sizeof *indexes);

	*n = 0;
	if (!runs || !indexes)
		return NULL;
	for (int32_t i = 0; i < set->n; i++) {
		if (i == 0 || !kw_uuid_eq(set->v[i].topic, set->v[i - 1].topic))
			runs[(*n)++] = (struct fb_topic_run){.topic = set->v[i].topic, .indexes = &indexes[i]};
		indexes[i] = set->v[i].index;
		runs[*n - 1].n++;
	}
	return runs;
}
