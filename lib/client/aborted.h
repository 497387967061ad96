/* The filter of a read_committed consumer. A Fetch response lists the aborted transactions that overlap it, and its
 * batches must be passed in order. */
#ifndef KASSAY_CLIENT_ABORTED_H
#define KASSAY_CLIENT_ABORTED_H

#include "kw_messages.h"
#include "lib/wire/batch.h"

/* Whether a batch or marker belongs to a listed transaction that has not ended. */
bool kc_is_aborted(const struct kw_FetchResponse_PartitionData *data, const struct kw_batch *batch);
/* Ends the marker's transaction, by changing its entry in the response's list. */
void kc_end_aborted(const struct kw_FetchResponse_PartitionData *data, const struct kw_batch *marker);

#endif
