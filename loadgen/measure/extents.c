#include "loadgen/measure/extents.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "lib/text/array.h"

/* A new second starts a new extent, so that lost records can be dated; but only after this many records. */
enum { MIN_DATED = 64 };

/* The number of extents that start at or before the value. */
static size_t upper_bound(const struct lg_extents *extents, bool by_offset, int64_t value)
{
	size_t low = 0, high = extents->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if ((by_offset ? extents->v[middle].offset : extents->v[middle].sequence) <= value)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static bool continues(const struct lg_extent *last, const struct lg_extent *next)
{
	return last->sequence + last->count == next->sequence && last->offset + last->count == next->offset &&
	       (last->second == next->second || last->count < MIN_DATED);
}

/* Acknowledgements on different connections arrive in any order, so one may close a gap. */
static void join_next(struct lg_extents *extents, size_t at)
{
	if (at + 1 == extents->n || !continues(&extents->v[at], &extents->v[at + 1]))
		return;
	extents->v[at].count += extents->v[at + 1].count;
	memmove(&extents->v[at + 1], &extents->v[at + 2], (--extents->n - at - 1) * sizeof *extents->v);
}

bool lg_extents_add(struct lg_extents *extents, const struct lg_extent *added)
{
	size_t at = upper_bound(extents, false, added->sequence);

	if (at > 0 && continues(&extents->v[at - 1], added)) {
		extents->v[at - 1].count += added->count;
		join_next(extents, at - 1);
		return true;
	}
	if (!KT_RESERVE(extents->v, extents->capacity, extents->n + 1))
		return false;
	memmove(&extents->v[at + 1], &extents->v[at], (extents->n++ - at) * sizeof *added);
	extents->v[at] = *added;
	join_next(extents, at);
	return true;
}

const struct lg_extent *lg_extents_find(const struct lg_extents *extents, int64_t sequence)
{
	size_t at = upper_bound(extents, false, sequence);
	const struct lg_extent *extent = at > 0 ? &extents->v[at - 1] : NULL;

	return extent && sequence < extent->sequence + extent->count ? extent : NULL;
}

int64_t lg_extents_sequence_at(const struct lg_extents *extents, int64_t offset)
{
	size_t at = upper_bound(extents, true, offset);
	const struct lg_extent *extent = at > 0 ? &extents->v[at - 1] : NULL;

	return extent && offset < extent->offset + extent->count ? extent->sequence + (offset - extent->offset) : -1;
}

static int compare_offsets(const void *left, const void *right)
{
	const struct lg_extent *a = left, *b = right;

	return (a->offset > b->offset) - (a->offset < b->offset);
}

int64_t lg_extents_reused(struct lg_extent *v, size_t n, int64_t first_free, int64_t *first)
{
	int64_t reused = 0;

	qsort(v, n, sizeof *v, compare_offsets);
	for (size_t i = 0; i < n; i++) {
		int64_t end = v[i].offset + v[i].count;

		if (v[i].offset < first_free) {
			if (reused == 0)
				*first = v[i].offset;
			reused += MIN(end, first_free) - v[i].offset;
		}
		first_free = MAX(first_free, end);
	}
	return reused;
}
