/* The offsets that a broker acknowledged for one partition, run-length encoded. */
#ifndef KASSAY_LOADGEN_EXTENTS_H
#define KASSAY_LOADGEN_EXTENTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Consecutive sequence numbers at consecutive offsets. */
struct lg_extent {
	int64_t sequence, offset;
	uint32_t count;
	uint32_t second; /* of the first acknowledgement, since 1970 */
};

/* Sorted by sequence number. All zero is empty. */
struct lg_extents {
	struct lg_extent *v;
	size_t n, capacity;
};

/* Returns false when out of memory. */
bool lg_extents_add(struct lg_extents *extents, const struct lg_extent *added);
/* The extent that contains the sequence number, or NULL. */
const struct lg_extent *lg_extents_find(const struct lg_extents *extents, int64_t sequence);
/* The sequence number acknowledged at the offset, or -1. May miss it if offsets do not grow with sequence numbers. */
int64_t lg_extents_sequence_at(const struct lg_extents *extents, int64_t offset);
/* Sorts v by offset and counts the acknowledgements of offsets that were taken: by another extent, or because they are
 * below `first_free`. *first gets the lowest of them. */
int64_t lg_extents_reused(struct lg_extent *v, size_t n, int64_t first_free, int64_t *first);

#endif
