/* Follows partitions of one topic as a read_committed consumer does, without librdkafka: one waiting Fetch request per
 * leader. It reconnects and follows leader changes by itself. One thread. */
#ifndef KASSAY_LOADGEN_FETCHER_H
#define KASSAY_LOADGEN_FETCHER_H

#include "loadgen/client/routes.h"
#include "loadgen/engine/cursor.h"
#include "loadgen/workload/plan.h"

/* The caller may change `active`, `max_bytes` and the cursor between polls. */
struct lg_fetched {
	struct lg_cursor cursor;
	bool active;
	int32_t max_bytes; /* of a request; 0: the default */
	int32_t lane;	   /* private: of the request in flight, or -1 */
	int64_t asked;	   /* private: its offset */
};

/* Called after a response's records were read, and for a partition's error code. */
typedef void lg_fetched_fn(void *arg, int32_t partition, const struct kw_FetchResponse_PartitionData *data);

struct lg_fetcher {
	struct lg_fetched *partitions;
	struct kt_err trouble; /* the last failure of a connection or request */
	int64_t throttled;     /* responses */

	/* private */
	lg_fetched_fn *fetched;
	void *arg;
	struct lg_routes routes;
	struct lg_fetch_slot {
		int64_t sent, retry_at; /* ns of lg_now(); sent is 0 unless a request is in flight */
		int32_t correlation;
	} slots[LG_LANES_MAX];
	int32_t first; /* partition of the next request: they take turns */
	struct kw_arena arena;
	struct kw_buf out;
};

/* All partitions start inactive. Returns NULL when out of memory. */
struct lg_fetcher *lg_fetcher_new(const struct lg_plan *plan, const char *topic, int32_t npartitions,
				  lg_fetched_fn *fetched, void *arg);
void lg_fetcher_free(struct lg_fetcher *fetcher);
/* Sends the requests that are due, waits for responses at most until the time (ns of lg_now()), and reads them. */
void lg_fetchers_poll(struct lg_fetcher *const *fetchers, size_t n, int64_t until);

#endif
