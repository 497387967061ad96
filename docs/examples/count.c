/* An observer that counts the records that clients produce and fetch. */
#include <stdatomic.h>
#include <stdlib.h>
#include "kassay_observer.h"

static int create(const struct kassay_host *host, void **instance, struct kassay_text *why)
{
	(void)host, (void)why;
	*instance = calloc(1, sizeof(atomic_llong));
	return *instance ? 0 : -1;
}

static int record(void *instance, const struct kassay_exchange *exchange, struct kassay_text *why)
{
	(void)why;
	for (int32_t i = 0; i < exchange->partition_count; i++) {
		const struct kassay_partition *partition = exchange->partition(exchange, i);

		if (partition->direction != KASSAY_REPLICATED)
			atomic_fetch_add((atomic_llong *)instance, partition->records);
	}
	return 0;
}

static void collect(void *instance, struct kassay_sink *sink)
{
	sink->metric(sink, "count_total", "Records produced and fetched");
	sink->sample(sink, NULL, 0, atomic_load((atomic_llong *)instance));
}

static void destroy(void *instance, int64_t timeout_ms)
{
	(void)timeout_ms;
	free(instance);
}

static const struct kassay_observer_class count = {
	.struct_size = sizeof count,
	.name = "Count",
	.help = "counts records",
	.create = create,
	.record = record,
	.collect = collect,
	.close = destroy,
};
static const struct kassay_observer_class *const classes[] = {&count, NULL};
const struct kassay_observer_plugin kassay_observer = {KASSAY_OBSERVER_ABI, sizeof kassay_observer, classes};
