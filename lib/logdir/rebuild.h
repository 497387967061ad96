/* The checks that Kafka's LogSegment.recover makes while it rebuilds a segment's indexes. The caller passes the batches
 * in order, and stops at the first one with a wrong length or CRC, where Kafka truncates the segment. */
#ifndef KASSAY_LOGDIR_REBUILD_H
#define KASSAY_LOGDIR_REBUILD_H

#include "lib/wire/index_file.h"
#include "lib/logdir/reader.h"

enum { KW_DEFAULT_INDEX_INTERVAL = 4096 };

enum kw_rebuild_outcome {
	KW_REBUILT,
	KW_REBUILD_OVERFLOW,	   /* an offset is below the base offset, or more than 2^31 above it */
	KW_REBUILD_INVALID_OFFSET, /* an index would not ascend */
};

/* The indexes, reduced to what can make their rebuilding fail. */
struct kw_rebuild {
	int64_t base;
	size_t interval, indexed_at;
	int64_t indexed_offset;
	struct kw_index_entry latest, indexed_time;
};

struct kw_rebuild kw_rebuild_begin(int64_t base_offset, size_t index_interval);
enum kw_rebuild_outcome kw_rebuild_add(struct kw_rebuild *rebuild, const struct kw_stored *batch);
enum kw_rebuild_outcome kw_rebuild_end(struct kw_rebuild *rebuild);
/* After an overflow, Kafka splits the segment if its last offset is too high. Otherwise it does not start. */
bool kw_rebuild_splits(int64_t base_offset, int64_t last_offset);

#endif
