/* Follows partitions of one topic as a read_committed consumer does, without librdkafka: one waiting Fetch request per
 * leader. It is a feed of the sender, which reconnects and follows leader changes. One thread. */
#ifndef KASSAY_LOADGEN_FETCHER_H
#define KASSAY_LOADGEN_FETCHER_H

#include "loadgen/client/topic_feed.h"
#include "loadgen/engine/cursor.h"
#include "loadgen/workload/plan.h"

/* The caller may change `active`, `max_bytes` and the cursor between polls. */
struct lg_fetched {
	struct lg_cursor cursor;
	bool active;
	int32_t max_bytes; /* of a request; 0: the default */
	int32_t node;	   /* private: the broker of the request in flight, or -1 */
	int64_t asked;	   /* private: its offset */
};

/* Called after a response's records were read, and for a partition's error code. */
typedef void lg_fetched_fn(void *arg, int32_t partition, const struct kw_FetchResponse_PartitionData *data);

struct lg_fetcher {
	struct lg_topic_feed base; /* private */
	struct lg_fetched *partitions;
	struct kt_err trouble; /* the last failure of a connection or request */
	int64_t throttled;     /* responses */

	/* private */
	lg_fetched_fn *fetched;
	void *arg;
	struct lg_fetch_broker {
		int32_t node;
		int64_t ready_at; /* for its next request, in ns of lg_now(); INT64_MAX while one is in flight */
	} * brokers;		  /* that have had a request */
	size_t nbrokers, capacity;
	int32_t offered; /* a partition of the request that is being offered */
	int32_t first;	 /* partition of the next request: they take turns */
	struct kw_arena arena;
};

/* All partitions start inactive. Returns NULL when out of memory. */
struct lg_fetcher *lg_fetcher_new(const struct lg_plan *plan, const char *topic, int32_t npartitions,
				  lg_fetched_fn *fetched, void *arg);
void lg_fetcher_free(struct lg_fetcher *fetcher);
/* Sends the requests that are due, waits for responses at most until the time (ns of lg_now()), and reads them.
 * A fetcher must always be polled together with the same others. */
void lg_fetchers_poll(struct lg_fetcher *const *fetchers, size_t n, int64_t until);

#endif
