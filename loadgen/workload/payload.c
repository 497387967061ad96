#include "loadgen/workload/payload.h"

#include <isa-l/crc.h>
#include <string.h>
#ifdef __SSSE3__
#include <nmmintrin.h>
#endif

#include "lib/wire/batch.h"
#include "lib/wire/buf.h"
#include "loadgen/workload/schedule.h"

enum {
	P_MAGIC = 0, P_VERSION = 4, P_RUN = 8, P_PRODUCER = 16, P_TOPIC = 20, P_PARTITION = 24, P_SEQUENCE = 32,
	P_INTENDED = 40, P_SEED = 48, P_LENGTH = 56, P_CRC = 60, P_FLAGS = 5, P_DIGEST = 28,
};

#define MAGIC kw_rd32((const uint8_t *)KC_STAMP_MAGIC)
#define VERSION 2

uint32_t lg_topic_id(const char *name)
{
	return crc32_gzip_refl(0, (const uint8_t *)name, strlen(name));
}

static uint32_t checksum(const uint8_t *p, size_t n)
{
	uint8_t stamp[LG_STAMP_SIZE] = {0};

	if (p[P_VERSION] == 1)
		return crc32_gzip_refl(crc32_gzip_refl(0, p, P_CRC), p + LG_STAMP_SIZE, n - LG_STAMP_SIZE);
	memcpy(stamp, p, P_CRC);
	return kw_crc32c(kw_crc32c(0, stamp, sizeof stamp), p + LG_STAMP_SIZE, n - LG_STAMP_SIZE);
}

/* Sixteen symbols from one random number, a nibble each. */
static inline void body_block(uint64_t *state, uint8_t out[16])
{
	static const char symbols[] = "0123456789 aeinr";
	uint64_t random = lg_random(state);
#ifdef __SSSE3__
	__m128i bytes = _mm_set_epi64x(0, (long long)random);
	__m128i nibbles = _mm_and_si128(_mm_unpacklo_epi8(bytes, _mm_srli_epi64(bytes, 4)), _mm_set1_epi8(15));

	_mm_storeu_si128((__m128i *)out, _mm_shuffle_epi8(_mm_loadu_si128((const __m128i *)symbols), nibbles));
#else
	for (int i = 0; i < 16; i++, random >>= 4)
		out[i] = (uint8_t)symbols[random & 15];
#endif
}

static inline void write_body(uint8_t *p, size_t n, uint64_t seed)
{
	uint8_t block[16];

	for (; n >= sizeof block; p += sizeof block, n -= sizeof block)
		body_block(&seed, p);
	if (n > 0) {
		body_block(&seed, block);
#pragma GCC unroll 4   /* copies of fixed sizes need no call */
		for (size_t piece = 8, at = 0; piece > 0; at += n & piece, piece /= 2)
			if (n & piece)
				memcpy(p + at, block + at, piece);
	}
}

static void write_stamp(uint8_t *p, size_t n, const struct lg_stamp *stamp)
{
	memset(p, 0, LG_STAMP_SIZE);
	kw_wr32(p + P_MAGIC, MAGIC);
	p[P_VERSION] = VERSION;
	p[P_FLAGS] = stamp->flags;
	kw_wr32(p + P_DIGEST, stamp->digest);
	kw_wr64(p + P_RUN, stamp->run);
	kw_wr32(p + P_PRODUCER, stamp->producer);
	kw_wr32(p + P_TOPIC, stamp->topic);
	kw_wr32(p + P_PARTITION, (uint32_t)stamp->partition);
	kw_wr64(p + P_SEQUENCE, (uint64_t)stamp->sequence);
	kw_wr64(p + P_INTENDED, (uint64_t)stamp->intended);
	kw_wr64(p + P_SEED, stamp->seed);
	kw_wr32(p + P_LENGTH, (uint32_t)n);
}

void lg_payload_write(uint8_t *p, size_t n, const struct lg_stamp *stamp)
{
	write_stamp(p, n, stamp);
	write_body(p + LG_STAMP_SIZE, n - LG_STAMP_SIZE, stamp->seed);
	kw_wr32(p + P_CRC, kw_crc32c(0, p, n));
}

uint64_t lg_payload_seed(uint64_t seed, int32_t partition, int64_t sequence)
{
	return lg_mix(seed, (uint64_t)partition, (uint64_t)sequence);
}

#if defined(__SSSE3__) && defined(__x86_64__)
/* For short payloads, a call into ISA-L costs more than their CRC. */
static __attribute__((target("sse4.2"))) uint32_t crc_sse42(const uint8_t *p, size_t n)
{
	uint64_t crc = UINT32_MAX, word;

#pragma GCC unroll 4
	for (; n >= sizeof word; p += sizeof word, n -= sizeof word) {
		memcpy(&word, p, sizeof word);
		crc = _mm_crc32_u64(crc, word);
	}
	while (n-- > 0)
		crc = _mm_crc32_u8((uint32_t)crc, *p++);
	return ~(uint32_t)crc;
}

static uint32_t crc_of(const uint8_t *p, size_t n)
{
	return n <= 256 && __builtin_cpu_supports("sse4.2") ? crc_sse42(p, n) : kw_crc32c(0, p, n);
}
#else
static uint32_t crc_of(const uint8_t *p, size_t n)
{
	return kw_crc32c(0, p, n);
}
#endif

void lg_payload_write_series(uint8_t *base, const size_t *at, int32_t count, size_t n, const struct lg_stamp *stamp,
			     uint64_t seed)
{
	const struct lg_stamp first = *stamp;
	uint8_t common[LG_STAMP_SIZE];

	write_stamp(common, n, stamp);
	for (int32_t i = 0; i < count; i++) {
		uint64_t own = lg_mix(seed, (uint64_t)first.partition, (uint64_t)(first.sequence + i));
		uint8_t *p = memcpy(base + at[i], common, sizeof common);

		kw_wr64(p + P_SEQUENCE, (uint64_t)(first.sequence + i));
		kw_wr64(p + P_SEED, own);
		write_body(p + LG_STAMP_SIZE, n - LG_STAMP_SIZE, own);
	}
	for (int32_t i = 0; i < count; i++)
		kw_wr32(base + at[i] + P_CRC, crc_of(base + at[i], n));
}

/* Where the body differs from what its seed yields; n if nowhere. */
static size_t first_wrong(const uint8_t *p, size_t n, uint64_t seed)
{
	uint8_t block[16];

	for (size_t at = LG_STAMP_SIZE; at < n; at += sizeof block) {
		body_block(&seed, block);
		for (size_t i = 0; i < sizeof block && at + i < n; i++)
			if (p[at + i] != block[i])
				return at + i;
	}
	return n;
}

enum lg_payload_state lg_payload_read(const uint8_t *p, size_t n, struct lg_stamp *stamp, size_t *wrong)
{
	if (n < P_VERSION + 1 || kw_rd32(p + P_MAGIC) != MAGIC || p[P_VERSION] < 1 || p[P_VERSION] > VERSION)
		return LG_PAYLOAD_FOREIGN;
	*wrong = n;
	memset(stamp, 0, sizeof *stamp);
	if (n < LG_STAMP_SIZE)
		return LG_PAYLOAD_CORRUPT;
	stamp->flags = p[P_FLAGS];
	stamp->digest = kw_rd32(p + P_DIGEST);
	stamp->run = kw_rd64(p + P_RUN);
	stamp->producer = kw_rd32(p + P_PRODUCER);
	stamp->topic = kw_rd32(p + P_TOPIC);
	stamp->partition = (int32_t)kw_rd32(p + P_PARTITION);
	stamp->sequence = (int64_t)kw_rd64(p + P_SEQUENCE);
	stamp->intended = (int64_t)kw_rd64(p + P_INTENDED);
	stamp->seed = kw_rd64(p + P_SEED);
	if (kw_rd32(p + P_LENGTH) == n && kw_rd32(p + P_CRC) == checksum(p, n))
		return LG_PAYLOAD_INTACT;
	*wrong = first_wrong(p, n, stamp->seed);
	if (*wrong == n && kw_rd32(p + P_LENGTH) == n)
		*wrong = P_VERSION + 1;        /* the body fits its seed: it is the stamp */
	return LG_PAYLOAD_CORRUPT;
}
