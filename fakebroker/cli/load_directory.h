/* Serves a partition directory as Kafka would after starting on it, damage included. */
#ifndef KASSAY_FAKEBROKER_CLI_LOAD_DIRECTORY_H
#define KASSAY_FAKEBROKER_CLI_LOAD_DIRECTORY_H

#include "fakebroker/cluster/cluster.h"
#include "lib/logdir/partition.h"

/* Appends the bytes that Kafka keeps of a segment, so that each offset is found where Kafka finds it. */
int fb_load_segment(struct fb_log *log, struct kw_partition *source, const struct kw_log_segment *segment);
/* Takes over the log's bounds and, if there is damage, Kafka's view of the transactions. */
int fb_load_state(struct fb_partition *partition, const struct kw_partition *source);

#endif
