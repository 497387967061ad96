#include "lib/wire/verdict/portability.h"

#include <stdio.h>

#include "lib/text/utf8.h"
#include "lib/wire/compress/codec.h"
#include "lib/wire/varint.h"

enum { WORD = sizeof(uint32_t) };
enum { LZ4_FLAGS_AT = 4, LZ4_HEADER = 7, LZ4_CONTENT_CHECKSUM = 4, LZ4_CONTENT_SIZE = 8, LZ4_BLOCK_CHECKSUM = 16 };

static const uint8_t *skip_varint(const uint8_t *p)
{
	while (*p > INT8_MAX)
		p++;
	return p + 1;
}

/* The lower of the lengths that the record declares for its key and its value. Java takes any negative one for null. */
static int32_t lowest_length(const struct kw_item *item, const uint8_t *bytes)
{
	const uint8_t *timestamp = skip_varint(bytes) + sizeof item->attributes, *end = bytes + item->size;
	const uint8_t *p = skip_varint(skip_varint(timestamp));
	int32_t key = 0, value = 0;

	p += kw_get_varint(p, end, &key);
	if (item->value.n < 0)
		kw_get_varint(p + (key > 0 ? key : 0), end, &value);
	return key < value ? key : value;
}

bool kw_record_is_unportable(const struct kw_item *item, int32_t index, const uint8_t *bytes, struct kw_fault *fault)
{
	int32_t length = item->key.n < 0 || item->value.n < 0 ? lowest_length(item, bytes) : 0;

	if (length < -1) {
		fault->harm = KW_HARM_STOPS_LIBRDKAFKA;
		snprintf(fault->text, sizeof fault->text,
			 "record %d has a key or value of length %d, but null must be -1", index, length);
		return true;
	}
	if (item->attributes < 0) {
		fault->harm = KW_HARM_STOPS_KAFKA_PYTHON; /* which reads them as a varint */
		snprintf(fault->text, sizeof fault->text, "record %d has the top bit of its unused attributes set",
			 index);
		return true;
	}
	for (int32_t i = 0; i < item->nheaders; i++) {
		struct kw_str name = item->headers[i].key;

		if (kt_utf8_valid((const uint8_t *)name.s, (size_t)name.n) == (size_t)name.n)
			continue;
		fault->harm = KW_HARM_STOPS_KAFKA_PYTHON;
		snprintf(fault->text, sizeof fault->text, "record %d has a header whose name is not UTF-8", index);
		return true;
	}
	return false;
}

/* A gzip member ends with the size of its data. Readers ignore zeros after it. */
static bool is_one_gzip_member(const uint8_t *p, size_t n, size_t inflated)
{
	while (n > WORD && kw_little32(p + n - WORD) != inflated && p[n - 1] == 0)
		n--;
	return kw_little32(p + n - WORD) == inflated;
}

static bool is_one_lz4_frame(const uint8_t *p, size_t n)
{
	int flags = p[LZ4_FLAGS_AT];
	size_t at = LZ4_HEADER + (flags & LZ4_CONTENT_SIZE ? sizeof(uint64_t) : 0);

	for (size_t block; at + WORD <= n && (block = kw_little32(p + at) & INT32_MAX) > 0;)
		at += WORD + block + (flags & LZ4_BLOCK_CHECKSUM ? WORD : 0);
	return at + WORD + (flags & LZ4_CONTENT_CHECKSUM ? WORD : 0) >= n;
}

bool kw_stream_is_unportable(const struct kw_batch *batch, size_t inflated, struct kw_fault *fault)
{
	const uint8_t *p = batch->p + KW_B_RECORDS;
	size_t n = batch->size - KW_B_RECORDS;
	int codec = batch->attributes & KW_A_CODEC;

	if (codec == KW_GZIP ? is_one_gzip_member(p, n, inflated) : codec != KW_LZ4 || is_one_lz4_frame(p, n))
		return false;
	fault->harm = codec == KW_LZ4 ? KW_HARM_STOPS_LIBRDKAFKA : KW_HARM_STOPS_SOME;
	snprintf(fault->text, sizeof fault->text, "more bytes follow the end of the first %s stream",
		 kw_codec_name(codec));
	return true;
}
