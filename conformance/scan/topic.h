/* Reads a topic of a live cluster. It joins no group, commits nothing and creates no topic.
 *
 * Every call follows leaders and retries. Errors are those of lib/client.
 */
#ifndef KASSAY_CONFORMANCE_SCAN_TOPIC_H
#define KASSAY_CONFORMANCE_SCAN_TOPIC_H

#include "kw_messages.h"
#include "lib/client/cluster.h"

/* Timestamps for cf_topic_offset(). */
enum { CF_LOG_END = -1, CF_LOG_START = -2 };

struct cf_topic {
	struct kc_cluster *cluster;
	const char *name;
	bool read_committed;
	int retry_ms; /* for each call */
	/* Zeroed at first. */
	struct kw_uuid id; /* set by cf_topic_partitions(); stays zero on a broker without topic ids */
	struct kc_conn *leader;
	int32_t leader_of;
};

/* KT_EABSENT if there is no such topic. */
int cf_topic_partitions(struct cf_topic *topic, int32_t *n, struct kt_err *err);
/* The first offset at or after a time in ms; -1 if there is none. */
int cf_topic_offset(struct cf_topic *topic, int32_t partition, int64_t timestamp, int64_t *offset, struct kt_err *err);
/* A group's committed offset for each of n partitions; -1 where it has none. */
int cf_topic_committed(struct cf_topic *topic, const char *group, int32_t n, int64_t *offsets, struct kt_err *err);
/* About a megabyte, in the arena. KT_ERANGE if the offset is out of range. */
int cf_topic_fetch(struct cf_topic *topic, int32_t partition, int64_t offset, struct kw_arena *arena,
		   const struct kw_FetchResponse_PartitionData **data, struct kt_err *err);

#endif
