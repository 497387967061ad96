#include "loadgen/workload/record.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "loadgen/workload/schedule.h"

int32_t lg_spread(const struct lg_shape *shape, int32_t npartitions)
{
	return shape->key_mode == LG_KEY_COUNT && shape->keys < npartitions ? (int32_t)shape->keys : npartitions;
}

bool lg_shape_uniform(const struct lg_shape *shape)
{
	return shape->key_mode == LG_KEY_NONE && shape->nheaders == 0 && shape->values.n == 0 &&
	       shape->size_min == shape->size_max;
}

int32_t lg_shape_size(const struct lg_shape *shape, uint64_t seed)
{
	uint64_t range = (uint64_t)(shape->size_max - shape->size_min) + 1;

	return shape->size_min + (range > 1 ? (int32_t)(lg_mix(seed, 1, 0) % range) : 0);
}

/* A key of the partition: keys k with k % npartitions == partition are its own. */
static uint64_t key_of(const struct lg_shape *shape, const struct lg_stamp *stamp, int32_t npartitions)
{
	uint64_t step = (uint64_t)npartitions, first = (uint64_t)stamp->partition % step;
	uint64_t own = ((uint64_t)shape->keys - first + step - 1) / step;

	return first + step * (lg_mix(stamp->seed, 2, 0) % own);
}

void lg_draft_key(struct lg_draft *draft, const struct lg_shape *shape, int32_t npartitions)
{
	const struct lg_stamp *stamp = &draft->stamp;
	int n = 0;

	switch (shape->key_mode) {
	case LG_KEY_NONE:
		draft->key = (struct kw_bytes){NULL, -1};
		return;
	case LG_KEY_SEQUENCE:
		n = snprintf(draft->key_text, sizeof draft->key_text, "%" PRIu32 "-%" PRIx32 "-%" PRId64,
			     stamp->producer, (uint32_t)stamp->partition, stamp->sequence);
		break;
	case LG_KEY_COUNT:
		if (shape->own_keys.n > 0) {
			draft->key = shape->own_keys.v[key_of(shape, stamp, npartitions)];
			return;
		}
		n = snprintf(draft->key_text, sizeof draft->key_text, "key-%08" PRIu64,
			     key_of(shape, stamp, npartitions));
		break;
	}
	draft->key = (struct kw_bytes){(const uint8_t *)draft->key_text, n};
}

/* The length is part of the digest, so that null differs from empty. */
static uint32_t digest_field(uint32_t crc, const void *p, int32_t n)
{
	crc = crc * 31 + (uint32_t)(n + 1);
	return n > 0 ? kw_crc32c(crc, p, (size_t)n) : crc;
}

static uint32_t digest_of(struct kw_bytes key, const struct kw_header *headers, int32_t nheaders,
			  const struct kw_bytes *value)
{
	uint32_t crc = digest_field(0, key.p, key.n);

	for (int32_t i = 0; i < nheaders; i++) {
		if (value && kw_str_is(headers[i].key, LG_STAMP_HEADER))
			continue;
		crc = digest_field(crc, headers[i].key.s, headers[i].key.n);
		crc = digest_field(crc, headers[i].value.p, headers[i].value.n);
	}
	return value ? digest_field(crc, value->p, value->n) : crc;
}

void lg_draft_seal(struct lg_draft *draft)
{
	struct lg_stamp *stamp = &draft->stamp;

	stamp->flags = LG_STAMP_DIGEST | (draft->timestamp == stamp->intended / 1000000 ? LG_STAMP_TIMESTAMP : 0);
	stamp->digest = digest_of(draft->key, draft->headers, draft->nheaders, draft->generated ? NULL : &draft->value);
	if (draft->generated) {
		lg_payload_write(draft->generated, (size_t)draft->value.n, stamp);
		return;
	}
	lg_payload_write(draft->stamp_bytes, sizeof draft->stamp_bytes, stamp);
	if (draft->nheaders == 0 || draft->headers[draft->nheaders - 1].value.p != draft->stamp_bytes)
		draft->headers[draft->nheaders++] =
			(struct kw_header){kw_str(LG_STAMP_HEADER), {draft->stamp_bytes, sizeof draft->stamp_bytes}};
}

void lg_draft_make(struct lg_draft *draft, const struct lg_shape *shape, const struct lg_stamp *stamp,
		   int32_t npartitions, uint8_t *value)
{
	const struct kp_samples *own = &shape->values;

	draft->stamp = *stamp;
	draft->timestamp = stamp->intended / 1000000;
	lg_draft_key(draft, shape, npartitions);
	draft->generated = own->n > 0 ? NULL : value;
	if (own->n > 0)
		draft->value = own->v[(size_t)(stamp->sequence * npartitions + stamp->partition) % own->n];
	else
		draft->value = (struct kw_bytes){value, lg_shape_size(shape, stamp->seed)};
	draft->nheaders = shape->nheaders;
	for (int32_t i = 0; i < shape->nheaders; i++) {
		struct kw_str text = kw_str(shape->headers[i].value);

		draft->headers[i].key = kw_str(shape->headers[i].name);
		draft->headers[i].value = (struct kw_bytes){(const uint8_t *)text.s, text.n};
	}
	lg_draft_seal(draft);
}

void lg_draft_stamp_header(struct lg_draft *draft)
{
	draft->generated = NULL;
	lg_draft_seal(draft);
}

/* The last header with the name; NULL if there is none. */
static const struct kw_header *find_header(const struct kw_header *headers, int32_t n, struct kw_str name)
{
	while (n-- > 0)
		if (headers[n].key.n == name.n &&
		    (name.n <= 0 || memcmp(headers[n].key.s, name.s, (size_t)name.n) == 0))
			return &headers[n];
	return NULL;
}

const uint8_t *lg_copy_source(const struct kw_record *record)
{
	const struct kw_header *header = find_header(record->headers, record->nheaders, kw_str(LG_COPY_HEADER));

	return header && header->value.n == LG_COPY_SIZE ? header->value.p : NULL;
}

/* Consecutive headers of a record. */
struct header_range {
	int32_t first, n;
};

static bool is_outside(struct header_range range, int32_t i)
{
	return i < range.first || i >= range.first + range.n;
}

/* Finds the headers that were sent: the longest range that gives the stamp's digest. False if there is none, or if a
 * header outside it has the name of one inside, which changes the value that an application gets for that name. */
static bool find_sent_headers(const struct kw_record *record, const struct lg_stamp *stamp, struct header_range *sent)
{
	const struct kw_header *headers = record->headers;
	const struct kw_bytes *value =
		find_header(headers, record->nheaders, kw_str(LG_STAMP_HEADER)) ? &record->value : NULL;

	*sent = (struct header_range){0, record->nheaders};
	if (!(stamp->flags & LG_STAMP_DIGEST))
		return true;
	while (stamp->digest != digest_of(record->key, sent->n > 0 ? headers + sent->first : NULL, sent->n, value)) {
		if (sent->n == 0 || record->nheaders - sent->n > LG_ADDED_HEADERS_MAX)
			return false;
		if (++sent->first + sent->n > record->nheaders)
			*sent = (struct header_range){0, sent->n - 1};
	}
	for (int32_t i = 0; i < record->nheaders; i++)
		if (is_outside(*sent, i) && find_header(headers + sent->first, sent->n, headers[i].key))
			return false;
	return true;
}

void lg_record_each_added_header(const struct kw_record *record, const struct lg_stamp *stamp,
				 void (*visit)(void *arg, struct kw_str name), void *arg)
{
	struct header_range sent;

	if (record->nheaders == 0 || !find_sent_headers(record, stamp, &sent))
		return;
	for (int32_t i = 0; i < record->nheaders; i++) {
		struct kw_str name = record->headers[i].key;

		if (is_outside(sent, i) && !kw_str_is(name, LG_STAMP_HEADER) && !kw_str_is(name, LG_COPY_HEADER) &&
		    !find_header(record->headers, i, name))
			visit(arg, name);
	}
}

int64_t lg_source_offset(const struct kw_record *record, int64_t offset)
{
	const uint8_t *source = lg_copy_source(record);

	return source ? (int64_t)kw_rd64(source + LG_COPY_OFFSET) : offset;
}

/* How a record contradicts its intact stamp; NULL if it does not. A copy has another topic and timestamp. One that a
 * mirror has made does not name its source, and may be in any partition. */
static const char *contradiction(const struct lg_received *received, const struct lg_stamp *stamp, bool in_header,
				 bool is_mirrored)
{
	const struct kw_record *record = received->record;
	const uint8_t *source = lg_copy_source(record);

	if (source ? stamp->partition != (int32_t)kw_rd32(source + LG_COPY_PARTITION)
		   : !is_mirrored && (stamp->topic != received->topic || stamp->partition != received->partition))
		return "the record was found in a different partition than it was sent to";
	if (!find_sent_headers(record, stamp, &(struct header_range){0}))
		return in_header ? "the key, value or headers differ from what was sent" :
				   "the key or headers differ from what was sent";
	if ((stamp->flags & LG_STAMP_TIMESTAMP) && received->has_create_time && !source && !is_mirrored &&
	    received->timestamp != stamp->intended / 1000000)
		return "the timestamp differs from what was sent";
	return NULL;
}

enum lg_payload_state lg_record_check(const struct lg_received *received, uint64_t run, struct lg_stamp *stamp,
				      char damage[LG_DAMAGE_TEXT])
{
	const struct kw_record *record = received->record;
	const struct kw_bytes *bytes = &record->value;
	enum lg_payload_state state;
	const char *why;
	size_t wrong;

	if (run && lg_copy_source(record))
		return LG_PAYLOAD_FOREIGN;
	for (int32_t i = 0; i < record->nheaders; i++)
		if (kw_str_is(record->headers[i].key, LG_STAMP_HEADER))
			bytes = &record->headers[i].value;
	state = lg_payload_read(bytes->p, bytes->n < 0 ? 0 : (size_t)bytes->n, stamp, &wrong);
	if (state == LG_PAYLOAD_CORRUPT)
		snprintf(damage, LG_DAMAGE_TEXT,
			 "the %s differs from what was sent, starting at byte %zu of %d",
			 bytes == &record->value ? "value" : "header \"" LG_STAMP_HEADER "\"", wrong, (int)bytes->n);
	if (state != LG_PAYLOAD_INTACT)
		return state;
	if (run && stamp->run != run)
		return LG_PAYLOAD_FOREIGN;
	why = contradiction(received, stamp, bytes != &record->value, !run && stamp->topic != received->topic);
	if (why)
		snprintf(damage, LG_DAMAGE_TEXT, "%s", why);
	return why ? LG_PAYLOAD_CORRUPT : LG_PAYLOAD_INTACT;
}
