#include "lib/text/array.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

enum { MIN_CAPACITY = 4 };

bool kt_array_grow(void *items_address, size_t *capacity, size_t needed, size_t element_size)
{
	size_t grown = *capacity ? *capacity : MIN_CAPACITY;
	void *items;

	if (needed > SIZE_MAX / MIN_CAPACITY / element_size) /* grown never exceeds needed * MIN_CAPACITY */
		return false;
	while (grown < needed)
		grown *= 2;
	memcpy(&items, items_address, sizeof items);
	items = realloc(items, grown * element_size);
	if (!items)
		return false;
	memcpy(items_address, &items, sizeof items);
	*capacity = grown;
	return true;
}
