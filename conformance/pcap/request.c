#include "conformance/pcap/request.h"

#include "kw_messages.h"
#include "lib/wire/map.h"

enum { SIZE_FIELD = 4 };

bool cf_decodes_as_request(const uint8_t *p, size_t n)
{
	size_t size = kw_rd32(p), used = 0;
	struct kw_arena arena;
	struct kw_map map = {.arena = &arena, .base = p};
	bool decodes;

	if (size > n - SIZE_FIELD)
		return false;
	kw_arena_init(&arena, CF_REQUEST_MAP_MAX);
	decodes = kw_map_request(&map, p + SIZE_FIELD, size, &used, NULL) == 0 && used == size;
	kw_arena_fini(&arena);
	return decodes;
}

bool cf_frame_may_wait(const struct cf_frame *frame)
{
	const struct kw_slice *bytes = &frame->bytes;
	int api = bytes->n >= SIZE_FIELD + sizeof(int16_t) ? kw_rd16(bytes->p + SIZE_FIELD) : -1;

	return (api == KW_API_Fetch || api == KW_API_ShareFetch || api == KW_API_JoinGroup ||
		api == KW_API_SyncGroup) &&
	       cf_decodes_as_request(bytes->p, bytes->n);
}
