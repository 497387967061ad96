/* Asks the leaders of many partitions at once, with one request for each leader. */
#ifndef KASSAY_CONFORMANCE_SCAN_LEADERS_H
#define KASSAY_CONFORMANCE_SCAN_LEADERS_H

#include <signal.h>
#include <stdatomic.h>

#include "conformance/scan/topic.h"

#define CF_SCAN_CLIENT_ID "kassay-conformance"

/* The connections to a cluster's brokers. */
struct cf_leaders {
	const struct kc_login *login;
	atomic_int *interrupted;
	/* Zeroed at first. */
	struct cf_leader *first;
	struct kw_arena arena; /* also holds the texts of failures */
	_Atomic bool cancelled;
};

/* One partition's part of a request. Zeroed at first, except for the first two members. */
struct cf_query {
	int32_t partition;
	int64_t at; /* the timestamp of ListOffsets, or the offset of Fetch */
	bool is_settled;
	int code;				     /* Kafka's */
	const char *failure;			     /* NULL on success */
	int64_t offset;				     /* the result of ListOffsets */
	struct kw_FetchResponse_PartitionData *data; /* from Fetch, for free(); may be NULL */
};

/* The queries for one leader, in the order of their partitions. */
struct cf_query_set {
	const char *topic;
	bool read_committed;
	struct cf_query **queries;
	int32_t n;
	int32_t max_bytes; /* of a Fetch response */
};

struct cf_query_api {
	int key, min_version, max_version;
	int isolation_version; /* the first with read_committed */
	/* Returns the request's body, or NULL without memory. */
	const void *(*build)(const struct cf_query_set *set, struct kw_arena *arena);
	/* Sets the code and the result of the queries that the response names. Returns the code of any others. */
	int (*read)(const struct cf_query_set *set, const void *response);
};

/* The query of a partition if it has no response yet; otherwise NULL. */
struct cf_query *cf_query_set_find(const struct cf_query_set *set, int32_t partition);

/* Sends one request, and sets the queries' codes and results. Fails only if there is no response. */
int cf_query_set_send(const struct cf_query_set *set, const struct cf_query_api *api, struct kc_cluster *cluster,
		      struct kc_route route, struct kt_err *err);

/* Settles all queries of `all`, whose bytes the leaders share. Follows leaders and retries for CF_RETRY_MS. */
void cf_leaders_ask(struct cf_leaders *leaders, struct cf_topic *topic, const struct cf_query_api *api,
		    const struct cf_query_set *all);
void cf_leaders_fini(struct cf_leaders *leaders);

#endif
