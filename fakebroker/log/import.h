/* Adds batches that another broker wrote, together with the transaction state that follows from them. */
#ifndef KASSAY_FAKEBROKER_LOG_IMPORT_H
#define KASSAY_FAKEBROKER_LOG_IMPORT_H

#include "fakebroker/log/txns.h"

/* Appends a record set byte for byte, even if its offsets do not rise. 0 or KT_ENOMEM. */
int fb_import_set(struct fb_log *log, struct kw_slice records);
/* Opens and ends the transactions of the log's last n entries. 0 or KT_ENOMEM. */
int fb_import_transactions(const struct fb_log *log, size_t n, struct fb_producers *producers, struct fb_txns *txns);

#endif
