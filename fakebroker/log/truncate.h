/* Log truncation after an unclean leader election. */
#ifndef KASSAY_FAKEBROKER_LOG_TRUNCATE_H
#define KASSAY_FAKEBROKER_LOG_TRUNCATE_H

#include "fakebroker/log/txns.h"

/* Removes the batch that holds `offset` and all later ones, and rebuilds the producer state from the rest. As in Kafka,
 * a transaction whose marker is lost is open again. 0, or KT_ENOMEM and no change. */
int fb_truncate(struct fb_log *log, struct fb_producers *producers, struct fb_txns *txns, int64_t offset);

#endif
