/* A topic of a live cluster. Nothing here joins a group, commits an offset or creates a topic. */
#ifndef KASSAY_CONFORMANCE_SCAN_TOPIC_H
#define KASSAY_CONFORMANCE_SCAN_TOPIC_H

#include "lib/client/route.h"

/* The time limit of one attempt, and of a request with its retries. */
enum { CF_ATTEMPT_MS = 10000, CF_RETRY_MS = 20000 };

struct cf_topic_partition {
	int32_t leader;	     /* -1 if there is none */
	const char *failure; /* why it has been given up, or NULL */
};

struct cf_topic {
	struct kc_cluster *cluster;
	const char *name;
	/* Zeroed at first, and set by cf_topic_describe(). */
	struct kw_uuid id;  /* stays zero on a broker without topic ids */
	int64_t refresh_at; /* when to look for the successors of leaders that were given up; 0 if there are none */
	bool was_replaced;  /* a later description had another id */
	struct cf_topic_partition *partitions;
	int32_t npartitions; /* in the first description */
};

/* Finds the partitions, or updates their leaders. Retries until that time. KT_EUNKNOWN if there is no such topic. */
int cf_topic_describe(struct cf_topic *topic, int64_t retry_until, struct kt_err *err);
/* A group's committed offset for each partition; -1 where it has none. */
int cf_topic_committed(struct cf_topic *topic, const char *group, int64_t *offsets, struct kt_err *err);
void cf_topic_fini(struct cf_topic *topic);

#endif
