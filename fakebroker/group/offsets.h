/* Committed offsets, offsets of open transactions, and their expiry. */
#ifndef KASSAY_FAKEBROKER_GROUP_OFFSETS_H
#define KASSAY_FAKEBROKER_GROUP_OFFSETS_H

#include "fakebroker/group/state.h"

struct fb_offset_value {
	int64_t offset;
	int32_t leader_epoch;
	struct kw_str metadata;
	int64_t retention_ms; /* of OffsetCommit 2 to 4; -1 for offsets.retention.minutes */
	int64_t committed_at; /* set when it is stored, like the next field */
	uint64_t sequence;    /* orders commits; 0 while nothing is committed */
};

struct fb_offset {
	const struct fb_partition *partition; /* the key; entries are removed with their topic */
	struct fb_group *group;
	struct fb_offset_value value;
	struct fb_pending_offset *pending; /* not NULL: the offset is unstable */
	UT_hash_handle hh;
};

/* NULL if there is none. group and partition may be NULL. */
struct fb_offset *fb_offset_find(const struct fb_group *group, const struct fb_partition *partition);
/* With a producer_id other than -1 the offset stays pending until that producer's marker. False without memory. */
bool fb_offset_store(struct fb_group *group, const struct fb_partition *partition, const struct fb_offset_value *value,
		     int64_t producer_id);
/* Removes the committed offset and the pending ones. */
void fb_offset_remove(struct fb_offset *offset);
/* Orders group->offsets by topic name and partition. */
void fb_offsets_sort(struct fb_group *group);
/* Commits or drops a producer's pending offsets when a partition of __consumer_offsets gets its marker. */
void fb_offsets_end_transaction(struct fb_groups *groups, const struct fb_partition *partition,
				const struct fb_marker *marker);
/* Removes expired offsets (KIP-211). */
void fb_offsets_expire(struct fb_group *group, int64_t retention_ms);
/* Frees a group with its offsets. */
void fb_group_delete(struct fb_group *group);

#endif
