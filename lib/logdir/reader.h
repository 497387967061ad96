/* Random access to a segment file, with the framing rules of Kafka's FileLogInputStream. */
#ifndef KASSAY_LOGDIR_READER_H
#define KASSAY_LOGDIR_READER_H

#include "lib/wire/set.h"

/* The header of a batch, or of a message of magic 0 or 1, as stored. Nothing in it is verified. */
struct kw_stored {
	size_t at, size;
	int64_t first, last; /* a message has only its last offset */
	int64_t max_timestamp, producer_id;
	int32_t count, attributes, leader_epoch;
	int16_t producer_epoch;
	int8_t magic;
	uint32_t crc;
};

/* For a framed batch in memory, which is at byte `at` of its segment. As in Kafka, any magic above 1 counts as 2. */
struct kw_stored kw_stored_parse(const uint8_t *p, size_t size, size_t at);
bool kw_stored_crc_matches(const struct kw_stored *batch, const uint8_t *p);

enum kw_framing {
	KW_FRAMED,
	KW_FRAME_END,	  /* the file ends here or inside this batch; Kafka stops without an error */
	KW_FRAME_CORRUPT, /* the length is below the minimum; Kafka throws CorruptRecordException */
};

struct kw_reader {
	const char *path;
	int fd;
	size_t size; /* may be lowered to emulate a truncation */
	struct kw_buf window;
	size_t window_at;
	size_t wasted;	    /* bytes whose CRC kw_reader_resync() has checked in vain */
	struct kt_err *err; /* unreadable bytes read as zeros and set this */
};

/* `path` must outlive the reader. kw_reader_close() must follow whatever the outcome. */
int kw_reader_open(struct kw_reader *reader, const char *path, struct kt_err *err);
void kw_reader_close(struct kw_reader *reader);

/* The n bytes at a position, padded with zeros and valid until the next call. NULL without memory. */
const uint8_t *kw_reader_bytes(struct kw_reader *reader, size_t at, size_t n);
enum kw_framing kw_reader_frame(struct kw_reader *reader, size_t at, struct kw_stored *batch);
bool kw_reader_crc_matches(struct kw_reader *reader, const struct kw_stored *batch);
/* Visits the records of a batch, as far as they can be parsed. */
void kw_reader_walk(struct kw_reader *reader, const struct kw_stored *batch, kw_item_fn *visit, void *arg);
/* The position of the first byte that is not zero, or the size. */
size_t kw_reader_skip_zeros(struct kw_reader *reader, size_t at);
/* The position of the next batch with a valid CRC and an offset from `low` to `high`, or the size. */
size_t kw_reader_resync(struct kw_reader *reader, size_t at, int64_t low, int64_t high);

#endif
