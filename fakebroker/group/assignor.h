/* The server-side assignors of KIP-848. They keep Kafka's guarantees, not its exact choice of partitions.
 *
 *   range    splits each topic into consecutive ranges, so equal subscriptions are co-partitioned
 *   uniform  balances partition counts over all topics and moves few partitions
 */
#ifndef KASSAY_FAKEBROKER_GROUP_ASSIGNOR_H
#define KASSAY_FAKEBROKER_GROUP_ASSIGNOR_H

#include "fakebroker/group/partition_set.h"

struct fb_assignee {
	struct fb_partition_set topics; /* the last partition of each subscribed topic */
	struct fb_partition_set previous;
	struct fb_partition_set result; /* output, in the arena */
};

enum fb_assignor { FB_ASSIGN_UNIFORM, FB_ASSIGN_RANGE, FB_NASSIGNORS };

/* Gives every partition of every subscribed topic to one of its subscribers. n > 0. False without memory. */
bool fb_assign(enum fb_assignor assignor, struct fb_assignee *members, int32_t n, struct kw_arena *arena);

#endif
