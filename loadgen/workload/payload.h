/* What a record of the load generator carries, so that whoever reads it can tell whose it is, where it belongs and
 * whether a byte changed.
 *
 * Layout, big-endian:
 *
 *	 0  magic "ksLG"           4        32  sequence              8
 *	 4  version, 2             1        40  intended time         8   ns since 1970
 *	 5  flags, then zero       3        48  seed of the body      8
 *	 8  run id                 8        56  length of all         4
 *	16  producer               4        60  CRC-32C of all, with this field as zero
 *	20  CRC-32 of topic name   4        64  body
 *	24  partition              4
 *	28  digest                 4
 *
 * The body is text of sixteen symbols, drawn by splitmix64 from the seed: it compresses to a little more than half, as
 * real data does rather than as zeros or random bytes do.
 *
 * Version 1 is still read. It has no flags, and its checksum is the CRC-32 (zlib) of [0, 60) and of the body.
 */
#ifndef KASSAY_LOADGEN_PAYLOAD_H
#define KASSAY_LOADGEN_PAYLOAD_H

#include <stddef.h>
#include <stdint.h>

#include "lib/client/others.h"

#define LG_STAMP_SIZE 64
/* Record header that carries a stamp (64 bytes, no body) when the value cannot. */
#define LG_STAMP_HEADER KC_STAMP_HEADER
/* Header of a record that a run copied to another topic; see loadgen/group/copier.h. */
#define LG_COPY_HEADER KC_COPY_HEADER
/* Its value, big-endian: the group's tag, and the partition and offset of the source. */
enum { LG_COPY_TAG = 0, LG_COPY_PARTITION = 8, LG_COPY_OFFSET = 12, LG_COPY_SIZE = 20 };

/* Flags: the parts of the record that the stamp vouches for, besides its own bytes. */
enum {
	LG_STAMP_DIGEST = 1,    /* digest covers the key, the headers and a value that is not the stamp's body */
	LG_STAMP_TIMESTAMP = 2, /* the record's CreateTime is the intended time */
};

struct lg_stamp {
	uint64_t run;
	uint32_t producer;      /* number of the phase; the worker's index is in the upper 16 bits */
	uint32_t topic;         /* lg_topic_id() */
	int32_t partition;
	int64_t sequence;       /* per producer and partition, from 0 without gaps */
	int64_t intended;       /* ns since 1970 */
	uint64_t seed;
	uint8_t flags;
	uint32_t digest;
};

uint32_t lg_topic_id(const char *name);

/* Writes stamp and body over exactly n bytes, at least LG_STAMP_SIZE. */
void lg_payload_write(uint8_t *p, size_t n, const struct lg_stamp *stamp);
/* Writes `count` payloads of n bytes, at base + at[i]. They have the sequence numbers from the stamp's on, and the
 * seeds that lg_payload_seed() derives from `seed`. */
void lg_payload_write_series(uint8_t *base, const size_t *at, int32_t count, size_t n, const struct lg_stamp *stamp,
			     uint64_t seed);
uint64_t lg_payload_seed(uint64_t seed, int32_t partition, int64_t sequence);

enum lg_payload_state {
	LG_PAYLOAD_INTACT,
	LG_PAYLOAD_FOREIGN,     /* not the load generator's; stamp is not set */
	LG_PAYLOAD_CORRUPT,     /* the load generator's, but changed; stamp is as read and not to be trusted */
};

/* Judges n bytes at p, which may be NULL with n = 0. If corrupt, *wrong gets the offset of the first wrong byte as far
 * as can be told: of the body, else of the part that does not fit. */
enum lg_payload_state lg_payload_read(const uint8_t *p, size_t n, struct lg_stamp *stamp, size_t *wrong);

#endif
