/* The delivery state of one partition in one share group (KIP-932).
 *
 *   Available --fetch--> Acquired --accept, reject, gap--> Finished
 *       ^                    |
 *       +--------------------+ release, lock expiry, end of the session; Finished at the delivery limit
 *
 * The offsets from `start` up to `next` are in flight. They are kept as a list of runs, each with one state, so memory
 * follows the number of distinct outcomes, not of records. A run is split when only a part of it changes. Offsets that
 * compaction removed before their first delivery may have no run.
 *
 * Kafka's leader holds this state in memory, and writes it to a coordinator whenever a delivery ends. Two effects of
 * that are visible, and are emulated: the admin API reports the start offset from before the last write, and a new
 * leader knows nothing of deliveries that had not ended.
 */
#ifndef KASSAY_FAKEBROKER_GROUP_SHARE_PARTITION_H
#define KASSAY_FAKEBROKER_GROUP_SHARE_PARTITION_H

#include "fakebroker/group/state.h"

enum { FB_SHARE_MEMBER_ID_MAX = 36, FB_SHARE_UNSET = -1 };
enum fb_record_state { FB_RECORD_AVAILABLE, FB_RECORD_ACQUIRED, FB_RECORD_FINISHED };
enum fb_ack_type { FB_ACK_GAP, FB_ACK_ACCEPT, FB_ACK_RELEASE, FB_ACK_REJECT, FB_ACK_RENEW };

struct fb_share_settings {
	int32_t lock_ms, delivery_limit, max_locks;
	bool read_committed, may_renew;
};

struct fb_share_run {
	struct fb_share_partition *share;
	int64_t first, last;
	int64_t unit_first, unit_last; /* the range that was first acquired with it; it is redelivered together */
	enum fb_record_state state;
	int16_t deliveries;
	char owner[FB_SHARE_MEMBER_ID_MAX]; /* while acquired, like the next two */
	int32_t owner_length;
	struct fb_timer lock;
	struct fb_share_run *prev, *next;
};

struct fb_share_partition {
	struct fb_partition *partition; /* the key; entries are removed with their topic */
	struct fb_group *group;
	struct fb_share_settings settings; /* as of the last request */
	int32_t loaded_by;		   /* the leader that serves it; FB_NO_LEADER until a fetch */
	int64_t start, next;		   /* FB_SHARE_UNSET until share.auto.offset.reset is applied */
	int64_t finished;		   /* records at or above `start` */
	struct fb_share_run *runs;	   /* ascending; acquired ones may remain below `start` */
	struct {
		int64_t start, finished;
		int32_t leader_epoch;
	} stored;
	UT_hash_handle hh;
};

/* A range of offsets with one type for all, or one for each. */
struct fb_share_ack {
	int64_t first, last;
	const int8_t *types;
	int32_t ntypes;
};

/* NULL if there is none. group and partition may be NULL. */
struct fb_share_partition *fb_share_find(const struct fb_group *group, const struct fb_partition *partition);
bool fb_share_has_topic(const struct fb_group *group, const struct fb_topic *topic);
/* Creates the state, or replaces it. start may be FB_SHARE_UNSET. False without memory. */
bool fb_share_initialize(struct fb_group *group, struct fb_partition *partition, int64_t start);
/* Removes the state of a topic's partitions or, if topic is NULL, of all. */
void fb_share_remove(struct fb_group *group, const struct fb_topic *topic);
/* Forgets what Kafka does not store: the locks, the delivery attempts that they stand for and, if no delivery has ended
 * yet, the start offset that share.auto.offset.reset gave. */
void fb_share_unload(struct fb_share_partition *share);

/* Applies well-formed acknowledgements: all, or none if it returns an error. */
int16_t fb_share_apply_acks(struct fb_group_call *call, struct fb_share_partition *share, struct kw_str member,
			    const struct fb_share_ack *acks, int32_t n);
/* Releases the records that a member holds. */
void fb_share_release(struct fb_share_partition *share, struct kw_str member);

/* ---- for share_acquire.c ---- */

/* Adds an available run at the end. NULL without memory. */
struct fb_share_run *fb_share_append(struct fb_share_partition *share, int64_t first, int64_t last);
/* Makes the run end at `last`, if that lies within it. False without memory. */
bool fb_share_split(struct fb_share_run *run, int64_t last);
/* Acquires the run for a member. */
void fb_share_lock(struct fb_share_run *run, struct kw_str member);
void fb_share_finish(struct fb_share_run *run);
/* Moves the start offset over finished records. */
void fb_share_advance(struct fb_share_partition *share);

#endif
