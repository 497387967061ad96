/* kit.log.total.max.bytes: the memory limit of all partition logs together. */
#ifndef KASSAY_FAKEBROKER_CLUSTER_MEMORY_H
#define KASSAY_FAKEBROKER_CLUSTER_MEMORY_H

#include "fakebroker/cluster/cluster.h"

/* Sets cluster->log_limit, before anything is served. */
void fb_memory_configure(struct fb_cluster *cluster);
/* Over the limit, evicts the oldest batches of the largest logs and reports it. Under no lock. */
void fb_memory_enforce(struct fb_cluster *cluster);

#endif
