/* The recent Fetch exchanges of a case. An incremental request and its response have only what has changed, so each
 * exchange is completed from the previous one of its session. */
#ifndef KASSAY_CONFORMANCE_SUITE_FETCHES_H
#define KASSAY_CONFORMANCE_SUITE_FETCHES_H

#include "conformance/base/protocol.h"

enum { CF_RECENT_FETCHES = 16, CF_FETCH_NAME_SIZE = 272 };

/* Offsets and limits are -1 if they are unknown. */
struct cf_fetch_partition {
	char topic[CF_FETCH_NAME_SIZE]; /* its name or id */
	json_int_t index, offset, max_bytes;
	json_int_t high_watermark, stable_offset; /* unknown after an error or a redirection */
	json_int_t earlier_end;			  /* of what this request may read, by the broker's earlier responses */
	json_int_t batches, bytes, next_offset;	  /* of the whole batches that were returned */
};

struct cf_fetch {
	char broker[CF_FETCH_NAME_SIZE];
	int64_t elapsed_ms; /* from before the request was sent until after the response was read */
	bool may_roll;	    /* a log may have begun a new segment */

	json_int_t session, epoch, min_bytes, max_bytes, max_wait_ms;
	bool is_consumer, reads_committed, is_throttled;
	bool is_whole; /* all its partitions are known */
	struct cf_fetch_partition *partitions;
	size_t n, capacity;
};

/* Zero is an empty list. */
struct cf_fetches {
	struct cf_fetch recent[CF_RECENT_FETCHES]; /* newest first */
};

/* The caller sets the first group of members of `fetch`. Returns the exchange, which is valid until the next call, or
 * NULL if the request was rejected as a whole or is older than version 4, where conversion changes the sizes. */
const struct cf_fetch *cf_fetches_add(struct cf_fetches *fetches, struct cf_fetch fetch,
				      const struct cf_sent_request *request, json_t *response);
void cf_fetches_clear(struct cf_fetches *fetches);

/* The offset up to which the request may read the partition, or -1. */
static inline json_int_t cf_fetch_end(const struct cf_fetch *fetch, const struct cf_fetch_partition *partition)
{
	return fetch->reads_committed ? partition->stable_offset : partition->high_watermark;
}

#endif
