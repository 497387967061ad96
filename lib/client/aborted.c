#include "lib/client/aborted.h"

static bool contains(const struct kw_FetchResponse_AbortedTransaction *aborted, const struct kw_batch *batch)
{
	return (batch->attributes & KW_A_TRANSACTIONAL) && aborted->producerId == batch->producerId &&
	       aborted->firstOffset <= batch->baseOffset;
}

bool kc_is_aborted(const struct kw_FetchResponse_PartitionData *data, const struct kw_batch *batch)
{
	for (int32_t i = 0; i < data->abortedTransactions.n; i++)
		if (contains(&data->abortedTransactions.v[i], batch))
			return true;
	return false;
}

void kc_end_aborted(const struct kw_FetchResponse_PartitionData *data, const struct kw_batch *marker)
{
	for (int32_t i = 0; i < data->abortedTransactions.n; i++)
		if (contains(&data->abortedTransactions.v[i], marker))
			data->abortedTransactions.v[i].firstOffset = INT64_MAX;
}
