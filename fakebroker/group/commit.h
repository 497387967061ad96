/* Validates and applies OffsetCommit and TxnOffsetCommit requests. */
#ifndef KASSAY_FAKEBROKER_GROUP_COMMIT_H
#define KASSAY_FAKEBROKER_GROUP_COMMIT_H

#include "fakebroker/group/offsets.h"

struct fb_commit_item {
	const struct fb_partition *partition;
	struct fb_offset_value value;
	int16_t *error; /* in the response */
	struct fb_commit_item *prev, *next;
};

struct fb_commit {
	struct kw_str group_id, member_id, instance_id;
	int32_t epoch;	       /* generation or member epoch; negative outside group management */
	int64_t producer_id;   /* -1 outside a transaction */
	bool has_epoch_errors; /* the request's version knows GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH */
	struct fb_commit_item *items;
};

/* Adds a partition that exists. Without memory the arena is marked as failed. */
void fb_commit_add(struct fb_commit *commit, struct fb_commit_item item, struct kw_arena *arena);
/* Both set the error of every item. */
void fb_commit_apply(const struct fb_group_call *call, const struct fb_commit *commit);
void fb_commit_reject(const struct fb_commit *commit, int16_t error);

#endif
