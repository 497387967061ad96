#include "conformance/pcap/answer.h"

enum { SIZE_FIELD = 4, CORRELATION = 4, API_VERSIONS = 18, UNSUPPORTED_VERSION = 35 };

int cf_answer_content_version(int api, int version, struct kw_slice content)
{
	bool unsupported = api == API_VERSIONS && content.n >= CORRELATION + 2 &&
			   kw_rd16(content.p + CORRELATION) == UNSUPPORTED_VERSION;

	return unsupported ? 0 : version;
}

int cf_answer_version(int api, int version, const struct kw_slice *frame)
{
	if (frame->n < SIZE_FIELD)
		return version;
	return cf_answer_content_version(api, version, (struct kw_slice){frame->p + SIZE_FIELD, frame->n - SIZE_FIELD});
}

bool cf_answer_known(int api, int version)
{
	const struct kw_msg *msg = kw_response(api);

	return msg && version >= msg->versions.min && version <= msg->versions.max;
}

int cf_answer_map(struct kw_map *map, int api, int version, const struct kw_slice *frame)
{
	map->base = frame->p + SIZE_FIELD;
	return kw_map_response(map, api, version, frame->p + SIZE_FIELD, frame->n - SIZE_FIELD, NULL, NULL);
}

bool cf_decodes_as_response(int api, int version, const struct kw_slice *frame)
{
	struct kw_arena arena = {0};
	struct kw_map map = {.arena = &arena, .base = frame->p};
	size_t used = 0;
	bool decodes = cf_answer_known(api, version) &&
		       kw_map_response(&map, api, version, frame->p + SIZE_FIELD, frame->n - SIZE_FIELD, &used,
				       NULL) == 0 &&
		       used == frame->n - SIZE_FIELD;

	kw_arena_fini(&arena);
	return decodes;
}

int cf_answer_error(const struct kw_map *map, const struct kw_span *span)
{
	static const char name[] = "errorcode";
	size_t n = strlen(span->path);

	if (span->type != KW_INT16 || span->end - span->start != 2 || n < sizeof name - 1 ||
	    strcasecmp(span->path + n - (sizeof name - 1), name) != 0)
		return 0;
	return (int16_t)kw_rd16(map->base + span->start);
}
