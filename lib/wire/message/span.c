/* Adds spans to the offset map while decoding. */
#include "lib/wire/map.h"

struct kw_span *kw_map_add(struct kw_map *map, const char *path, const uint8_t *at)
{
	size_t place = (size_t)(at - map->base);
	struct kw_span *span;

	if (map->n == map->cap) {
		size_t cap = map->cap ? map->cap * 2 : 64;
		struct kw_span *v = kw_alloc(map->arena, cap * sizeof *v);

		if (!v)
			return NULL;
		if (map->n)
			memcpy(v, map->v, map->n * sizeof *v);
		map->v = v;
		map->cap = cap;
	}
	path = map->prefix ? kw_sprintf(map->arena, "%s%s", map->prefix, path)
			   : kw_strndup(map->arena, path, strlen(path));
	if (!path)
		return NULL;
	span = &map->v[map->n++];
	*span = (struct kw_span){.path = path, .start = place, .end = place, .len_at = place, .len_end = place};
	return span;
}
