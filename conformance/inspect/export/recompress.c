/* Masked records compress far better than real ones, and a batch that shrinks no longer exceeds a client's limit. So a
 * prefix of them is stored uncompressed, in the blocks that each codec has for incompressible data, and only the rest
 * is compressed. Every decoder reads such blocks, which is not true of padding such as skippable frames. */
#include "conformance/inspect/export/recompress.h"

#include <sys/param.h>
#include <zlib.h>

enum { BLOCK_MAX = 32 << 10, GZIP_TRAILER = 8, SNAPPY_LITERAL = 61 << 2, SNAPPY_LITERAL_SIZE = 3, ROUNDS = 4 };
#define LZ4_STORED 0x80000000U

/* Of the streams that kw_compress_as() writes; snappy's are those of the xerial framing. */
static const struct {
	size_t header, block_overhead;
} layouts[] = {[KW_GZIP] = {10, 5}, [KW_SNAPPY] = {16, 8}, [KW_LZ4] = {7, 4}, [KW_ZSTD] = {6, 3}};

struct stream {
	int codec;
	bool is_raw_snappy;
	struct kw_slice plain;
	size_t stored, blocks; /* the bytes of the prefix, and how many blocks share them */
	struct kw_buf rest;    /* a whole stream of the other bytes */
};

static void put_little_endian(struct kw_buf *out, size_t value, int size)
{
	for (int i = 0; i < size; i++)
		kw_put_u8(out, (uint8_t)(value >> 8 * i));
}

static size_t uvarint_size(size_t value)
{
	return value < 0x80 ? 1 : 1 + uvarint_size(value >> 7);
}

static void put_block(const struct stream *stream, const uint8_t *p, size_t n, struct kw_buf *out)
{
	if (stream->codec == KW_GZIP) {
		kw_put_u8(out, 0);
		put_little_endian(out, n, 2);
		put_little_endian(out, ~n, 2);
	} else if (stream->codec == KW_LZ4) {
		put_little_endian(out, n | LZ4_STORED, 4);
	} else if (stream->codec == KW_ZSTD) {
		put_little_endian(out, n << 3, 3); /* the low bits say: raw, and not the last */
	} else {
		if (!stream->is_raw_snappy) {
			kw_put_u32(out, (uint32_t)(uvarint_size(n) + SNAPPY_LITERAL_SIZE + n));
			kw_put_uvarint(out, (uint32_t)n);
		}
		kw_put_u8(out, SNAPPY_LITERAL);
		put_little_endian(out, n - 1, 2);
	}
	kw_put(out, p, n);
}

/* Inserts the stored blocks after the header of the rest. */
static void put_stream(const struct stream *stream, struct kw_buf *out)
{
	const struct kw_slice *plain = &stream->plain;
	size_t header = stream->is_raw_snappy ? uvarint_size(plain->n - stream->stored) : layouts[stream->codec].header;
	size_t trailer = stream->codec == KW_GZIP ? GZIP_TRAILER : 0;

	if (stream->is_raw_snappy)
		kw_put_uvarint(out, (uint32_t)plain->n);
	else
		kw_put(out, stream->rest.p, header);
	for (size_t at = 0, left = stream->blocks, n; left > 0; at += n, left--) {
		n = (stream->stored - at) / left;
		put_block(stream, plain->p + at, n, out);
	}
	kw_put(out, stream->rest.p + header, stream->rest.n - header - trailer);
	if (trailer) {
		put_little_endian(out, crc32(0, plain->p, (uInt)plain->n), 4);
		put_little_endian(out, plain->n, 4);
	}
}

/* The rest shrinks as the prefix grows, so a few rounds approach the size from below. Smaller blocks, which have more
 * headers, then make up what is missing. */
void cf_compress_to_size(int codec, const struct kw_deflate_opts *form, struct kw_slice plain, size_t size,
			 struct kw_buf *out)
{
	struct stream stream = {
		.codec = codec, .is_raw_snappy = codec == KW_SNAPPY && form->snappy_raw, .plain = plain};
	size_t start = out->n, overhead = stream.is_raw_snappy ? SNAPPY_LITERAL_SIZE : layouts[codec].block_overhead;

	for (int round = 1;; round++) {
		size_t missing;

		kw_buf_clear(&stream.rest);
		if (kw_compress_as(codec, form, plain.p + stream.stored, plain.n - stream.stored, &stream.rest, NULL)) {
			out->failed = KT_ENOMEM;
			break;
		}
		stream.blocks = howmany(stream.stored, BLOCK_MAX);
		out->n = start;
		put_stream(&stream, out);
		if (out->n - start >= size || out->failed)
			break;
		missing = size - (out->n - start);
		if (stream.stored > 0 && (round >= ROUNDS || stream.stored == plain.n - 1)) {
			stream.blocks = MIN(stream.blocks + howmany(missing, overhead), stream.stored);
			out->n = start;
			put_stream(&stream, out);
			break;
		}
		if (plain.n == 1)
			break;
		/* The new bytes bring the headers of their blocks. */
		missing -= MIN(missing - 1, overhead * (howmany(stream.stored + missing, BLOCK_MAX) - stream.blocks));
		stream.stored = MIN(stream.stored + missing, plain.n - 1);
	}
	kw_buf_fini(&stream.rest);
}
