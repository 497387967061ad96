/* One record about to be sent, in the form that both engines take. */
#ifndef KASSAY_LOADGEN_RECORD_H
#define KASSAY_LOADGEN_RECORD_H

#include "lib/wire/batch.h"
#include "loadgen/workload/payload.h"
#include "lib/payload/samples.h"

enum lg_key_mode {
	LG_KEY_NONE,        /* null */
	LG_KEY_SEQUENCE,    /* every record its own */
	LG_KEY_COUNT,       /* one of `keys` keys, each always in the same partition */
};

enum { LG_HEADERS_MAX = 16, LG_RECORD_MAX = 64 << 20 };
/* A record with more headers that loadgen has not sent is corrupt. */
enum { LG_ADDED_HEADERS_MAX = 32 };

struct lg_header_spec {
	const char *name, *value;
};

/* What the legal records of a phase look like. */
struct lg_shape {
	int32_t size_min, size_max;           /* bytes of the value, LG_STAMP_SIZE..LG_RECORD_MAX; drawn evenly */
	enum lg_key_mode key_mode;
	int64_t keys;                         /* LG_KEY_COUNT: how many, at least 1 */
	int32_t nheaders;
	struct lg_header_spec headers[LG_HEADERS_MAX];
	struct kp_samples values;             /* if any: sent in turn instead of generated values */
	struct kp_samples invalid;            /* values of the illegal kind "invalid-payload" */
	struct kp_samples own_keys;           /* if any: the keys of LG_KEY_COUNT */
};

struct lg_draft {
	struct kw_bytes key, value;           /* point to key_text and to the caller's memory */
	int32_t nheaders;
	struct kw_header headers[LG_HEADERS_MAX + 1];
	int64_t timestamp;                    /* ms since 1970 */
	struct lg_stamp stamp;
	char key_text[48];
	uint8_t stamp_bytes[LG_STAMP_SIZE];
	uint8_t *generated;                   /* the value if it holds the stamp; NULL if a header does */
	struct kw_bytes invalid;              /* the value that "invalid-payload" substitutes */
};

/* How many of npartitions partitions get records: fewer than all when there are fewer keys. */
int32_t lg_spread(const struct lg_shape *shape, int32_t npartitions);
/* True if records differ in nothing but the bytes of their generated values. */
bool lg_shape_uniform(const struct lg_shape *shape);
/* The value size that a record of this seed has. */
int32_t lg_shape_size(const struct lg_shape *shape, uint64_t seed);
/* Fills draft with a legal record. stamp->seed decides size and key; value must have room for size_max bytes and live
 * as long as draft, like shape. npartitions is what the key is to be spread over. */
void lg_draft_make(struct lg_draft *draft, const struct lg_shape *shape, const struct lg_stamp *stamp,
		   int32_t npartitions, uint8_t *value);
/* Moves the stamp from the value to a header, for a record whose value is about to be taken away. */
void lg_draft_stamp_header(struct lg_draft *draft);
/* Rewrites the stamp after a change to the draft. */
void lg_draft_seal(struct lg_draft *draft);
/* Sets only the key, from draft->stamp. */
void lg_draft_key(struct lg_draft *draft, const struct lg_shape *shape, int32_t npartitions);

/* A record as a consumer received it. */
struct lg_received {
	uint32_t topic;                       /* lg_topic_id() */
	int32_t partition;
	const struct kw_record *record;       /* key, value and headers */
	bool has_create_time;
	int64_t timestamp;
};

static inline struct lg_received lg_received_in(uint32_t topic, int32_t partition, const struct kw_batch *batch,
						const struct kw_record *record)
{
	return (struct lg_received){topic, partition, record, !(batch->attributes & KW_A_LOG_APPEND_TIME),
				    (int64_t)((uint64_t)batch->baseTimestamp + (uint64_t)record->timestampDelta)};
}

enum { LG_DAMAGE_TEXT = 100 };
/* The damage of a foreign record in a topic that nobody else writes to. */
#define LG_NOT_SENT_TEXT "the record is none that loadgen has sent"

/* Checks a record against its own stamp. If it is corrupt, damage describes how. With a non-zero run, an intact stamp
 * of another run makes the record foreign, and so is a copy. Otherwise a copy is checked as its source would be,
 * and any record of another topic counts as one. A proxy may add headers of other names, before or after those that
 * were sent. */
enum lg_payload_state lg_record_check(const struct lg_received *received, uint64_t run, struct lg_stamp *stamp,
				      char damage[LG_DAMAGE_TEXT]);
/* Calls `visit` once for each name of a header that was added to an intact record. */
void lg_record_each_added_header(const struct kw_record *record, const struct lg_stamp *stamp,
				 void (*visit)(void *arg, struct kw_str name), void *arg);
/* The value of a copy's LG_COPY_HEADER; NULL for another record. */
const uint8_t *lg_copy_source(const struct kw_record *record);
/* The offset of a copy's source; for any other record, its own `offset`. */
int64_t lg_source_offset(const struct kw_record *record, int64_t offset);

#endif
