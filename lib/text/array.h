/* Growing arrays on the heap. */
#ifndef KASSAY_TEXT_ARRAY_H
#define KASSAY_TEXT_ARRAY_H

#include <stdbool.h>
#include <stddef.h>

/* Makes room for `needed` elements in total. `items` (a pointer) and `capacity` (a size_t) are lvalues that start at
 * zero. Returns false, with both unchanged, if out of memory. Evaluates its arguments more than once. */
#define KT_RESERVE(items, capacity, needed) \
	((needed) <= (capacity) || kt_array_grow(&(items), &(capacity), needed, sizeof(__typeof__(*(items)))))

/* The slow path of KT_RESERVE(). */
bool kt_array_grow(void *items_address, size_t *capacity, size_t needed, size_t element_size);

#endif
