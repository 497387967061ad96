#include "lib/logdir/rebuild.h"

struct kw_rebuild kw_rebuild_begin(int64_t base_offset, size_t index_interval)
{
	return (struct kw_rebuild){.base = base_offset,
				   .interval = index_interval,
				   .indexed_offset = -1,
				   .latest.timestamp = KW_NO_TIMESTAMP,
				   .indexed_time.timestamp = KW_NO_TIMESTAMP};
}

bool kw_rebuild_splits(int64_t base_offset, int64_t last_offset)
{
	return last_offset >= base_offset && last_offset - base_offset > INT32_MAX;
}

static enum kw_rebuild_outcome index_time(struct kw_rebuild *rebuild)
{
	if (rebuild->latest.offset < rebuild->indexed_time.offset)
		return KW_REBUILD_INVALID_OFFSET;
	if (rebuild->latest.timestamp > rebuild->indexed_time.timestamp)
		rebuild->indexed_time = rebuild->latest;
	return KW_REBUILT;
}

enum kw_rebuild_outcome kw_rebuild_add(struct kw_rebuild *rebuild, const struct kw_stored *batch)
{
	if (batch->last < rebuild->base || kw_rebuild_splits(rebuild->base, batch->last))
		return KW_REBUILD_OVERFLOW;
	if (batch->max_timestamp > rebuild->latest.timestamp)
		rebuild->latest = (struct kw_index_entry){.offset = batch->last, .timestamp = batch->max_timestamp};
	if (batch->at - rebuild->indexed_at <= rebuild->interval)
		return KW_REBUILT;
	if (batch->last <= rebuild->indexed_offset)
		return KW_REBUILD_INVALID_OFFSET;
	rebuild->indexed_at = batch->at;
	rebuild->indexed_offset = batch->last;
	return index_time(rebuild);
}

enum kw_rebuild_outcome kw_rebuild_end(struct kw_rebuild *rebuild)
{
	return index_time(rebuild);
}
