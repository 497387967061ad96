/* Chooses the records that a ShareFetch delivers. The caller holds the partition's lock and then the groups' lock. */
#ifndef KASSAY_FAKEBROKER_GROUP_SHARE_ACQUIRE_H
#define KASSAY_FAKEBROKER_GROUP_SHARE_ACQUIRE_H

#include "fakebroker/group/share_partition.h"

struct fb_share_demand {
	struct kw_str member;
	int64_t max_records, max_bytes;
	int32_t batch_size;
	bool strict;  /* max_records holds even within a batch (KIP-1206) */
	bool min_one; /* the first batch may exceed max_bytes */
};

struct fb_share_acquired {
	struct kw_ShareFetchResponse_AcquiredRecords *v; /* ascending, in the call's arena */
	int32_t n;
	int64_t records;
};

/* The group need not exist. */
struct fb_share_settings fb_share_settings(const struct fb_group_call *call, struct kw_str group_id);
/* Makes the state ready for the next two functions. Applies share.auto.offset.reset if there is no start offset. */
void fb_share_load(const struct fb_group_call *call, struct fb_share_partition *share);
/* The bytes that a fetch could read now, counted up to `enough`. */
int64_t fb_share_available(struct fb_share_partition *share, int64_t enough);
/* Without memory it acquires fewer records, and returns an error if that leaves none. */
int16_t fb_share_acquire(const struct fb_group_call *call, struct fb_share_partition *share,
			 const struct fb_share_demand *demand, struct fb_share_acquired *out);

#endif
