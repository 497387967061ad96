/* The kit's own reads of offsets, configs and metadata, for set-up, undo and verdicts. Unlike the requests of a step,
 * they choose their version and retry as a client does (cf_link_call()). */
#ifndef KASSAY_CONFORMANCE_SESSION_READS_H
#define KASSAY_CONFORMANCE_SESSION_READS_H

#include "conformance/run/session/session.h"

/* The log start offset of a partition that the link's broker leads; -1 if it cannot be read. */
int64_t cf_read_start_offset(struct cf_link *link, const char *topic, int partition);
/* Asks once, in this version of ListOffsets, for the end offsets of a topic's first partitions. Returns the first
 * error code among them, or 0. */
int cf_read_partition_error(struct cf_link *link, int version, const char *topic, int partitions, struct kt_err *err);

/* The summary of a topic in Metadata. */
struct cf_topic_summary {
	bool is_listed;	     /* the response has an entry for the topic */
	int error;	     /* of that entry */
	int partitions;	     /* their number */
	int partition_error; /* the first error code among them, or 0 */
};

struct cf_topic_summary cf_read_topic(struct cf_link *link, const char *topic, bool may_create, struct kt_err *err);
/* Returns a new Metadata response for one topic, from the session's lookup link; NULL with err. */
json_t *cf_topic_metadata(struct cf_session *session, const char *topic, struct kt_err *err);

/* Returns a new DescribeConfigs response with all configs of a resource; NULL with err. */
json_t *cf_read_configs(struct cf_link *link, enum cf_config_resource type, const char *resource, struct kt_err *err);
json_t *cf_read_configs_with(struct cf_link *link, struct cf_retries retries, enum cf_config_resource type,
			     const char *resource, struct kt_err *err);
/* Returns a new DescribeConfigs response with one config of the tested broker; NULL with err. */
json_t *cf_read_broker_config(const struct cf_target *target, const char *name, struct kt_err *err);

#endif
