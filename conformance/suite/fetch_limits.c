#include "conformance/suite/fetch_limits.h"

#include <sys/param.h>

/* A broker's timer may be coarse, so only a response in the first half of a longer wait is early. */
enum { SHORTEST_WAIT_MS = 20, EARLY_DIVISOR = 2 };

/* A batch that is larger than a limit must be returned, or the consumer would stall. So a limit counts as exceeded only
 * by two or more whole batches. */
static void require_within(json_int_t batches, json_int_t bytes, const char *field, json_int_t limit,
			   struct kt_err *why)
{
	if (batches > 1 && limit >= 0 && bytes > limit)
		kt_fail(why, KT_EPEER, "%lld whole batches with %lld bytes were returned, but %s is %lld", batches,
			bytes, field, limit);
}

void cf_check_fetch_limits(const struct cf_fetch *fetch, struct kt_err *why)
{
	json_int_t batches = 0, bytes = 0;

	for (size_t i = 0; i < fetch->n; i++) {
		const struct cf_fetch_partition *partition = &fetch->partitions[i];

		require_within(partition->batches, partition->bytes, "partitionMaxBytes", partition->max_bytes, why);
		batches += partition->batches;
		bytes += partition->bytes;
	}
	require_within(batches, bytes, "maxBytes", fetch->max_bytes, why);
}

/* Kafka responds at once if a partition has an error or a redirection, if its offset is beyond the readable end, or if
 * that end is in a later segment. A client cannot see segments, so a partition must have been read to its end. That end
 * may advance while Kafka responds, so an earlier response must have shown that the offset was not beyond it. */
static bool must_wait(const struct cf_fetch *fetch, const struct cf_fetch_partition *partition)
{
	json_int_t end = cf_fetch_end(fetch, partition);

	if (end < 0 || partition->offset < 0 || partition->offset > partition->earlier_end)
		return false;
	if (partition->batches > 0)
		return partition->next_offset == end && !fetch->may_roll;
	return partition->offset == end;
}

/* The elapsed time includes every delay of the client and the network, so load can only hide an early response. */
void cf_check_fetch_wait(const struct cf_fetch *fetch, struct kt_err *why)
{
	json_int_t bytes = 0;

	if (fetch->max_wait_ms < SHORTEST_WAIT_MS || fetch->elapsed_ms >= fetch->max_wait_ms / EARLY_DIVISOR)
		return;
	if (!fetch->is_consumer || fetch->is_throttled || !fetch->is_whole || fetch->n == 0)
		return;
	for (size_t i = 0; i < fetch->n; i++) {
		if (!must_wait(fetch, &fetch->partitions[i]))
			return;
		bytes += fetch->partitions[i].bytes;
	}
	if (bytes < MIN(fetch->min_bytes, fetch->max_bytes))
		kt_fail(why, KT_EPEER,
			"the response came too early: it has %lld bytes after at most %lld ms, but "
			"minBytes is %lld and maxWaitMs is %lld",
			bytes, (long long)fetch->elapsed_ms, fetch->min_bytes, fetch->max_wait_ms);
}
