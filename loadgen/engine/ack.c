#include "loadgen/engine/ack.h"

#include <string.h>

#include "lib/wire/buf.h"
#include "lib/wire/errors.h"

enum { LOG_START_VERSION = 5, FLEXIBLE_VERSION = 9 };
enum { CORRELATION_SIZE = 4, COMPACT_ONE = 2 /* the length of a compact array of one */ };
/* Positions after the start of a PartitionProduceResponse. */
enum { ERROR_CODE_AT = 4, BASE_OFFSET_AT = 6, LOG_START_AT = 22, LOG_START_END = 30 };

/* The position of the topic's name, if the header has no tagged fields and all varints are minimal. */
static size_t name_at(int version, struct kw_str name)
{
	if (version < FLEXIBLE_VERSION)
		return CORRELATION_SIZE + sizeof(int32_t) + sizeof(int16_t); /* topic count, name length */
	return CORRELATION_SIZE + 2 + (name.n < INT8_MAX ? 1 : 2);	     /* tag count, topic count, name length */
}

void lg_ack_learn(struct lg_ack_template *template, int version, const uint8_t *p, size_t n,
		  const struct kw_ProduceResponse *decoded)
{
	struct kw_str name = decoded->responses.v[0].name;
	size_t name_end = name_at(version, name) + (size_t)name.n;
	size_t fields_at = name_end + (version < FLEXIBLE_VERSION ? sizeof(int32_t) : 1); /* partition count */

	if (decoded->throttleTimeMs != 0 || n > sizeof template->frame || name.n == 0 ||
	    memcmp(p + name_at(version, name), name.s, (size_t)name.n) != 0 ||
	    (version >= FLEXIBLE_VERSION && p[name_end] != COMPACT_ONE))
		return;
	memcpy(template->frame, p, n);
	template->size = n;
	template->fields_at = fields_at;
	template->fields_end = fields_at + (version >= LOG_START_VERSION ? LOG_START_END : LOG_START_AT);
}

static bool is_same(const struct lg_ack_template *template, const uint8_t *p, size_t from, size_t to)
{
	return memcmp(p + from, template->frame + from, to - from) == 0;
}

bool lg_ack_match(const struct lg_ack_template *template, const uint8_t *p, size_t n, struct lg_ack *ack)
{
	const uint8_t *fields;

	if (n == 0 || n != template->size || !is_same(template, p, CORRELATION_SIZE, template->fields_at) ||
	    !is_same(template, p, template->fields_end, n))
		return false;
	fields = p + template->fields_at;
	ack->correlation = (int32_t)kw_rd32(p);
	ack->partition = (int32_t)kw_rd32(fields);
	ack->base_offset = (int64_t)kw_rd64(fields + BASE_OFFSET_AT);
	return kw_rd16(fields + ERROR_CODE_AT) == KW_ERR_NONE;
}
