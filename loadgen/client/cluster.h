/* What a run must know and prepare before it loads a topic. */
#ifndef KASSAY_LOADGEN_CLUSTER_H
#define KASSAY_LOADGEN_CLUSTER_H

#include "lib/client/route.h"
#include "loadgen/workload/plan.h"

struct lg_range {
	int64_t begin, end;          /* log start offset, and the offset after the last record */
};

/* For the topics that loadgen names itself. */
static inline int lg_default_replication_factor(int brokers)
{
	enum { REPLICAS = 3 };

	return brokers < REPLICAS ? brokers : REPLICAS;
}

/* Sets the plan's login and brokers, for the calls below; KT_EUSAGE, KT_ENET when nobody listens there. */
int lg_cluster_open(struct lg_plan *plan, struct kt_err *err);
/* KT_EUSAGE if the topic has, or may have, others' records or groups. */
int lg_cluster_check_topic(struct kc_cluster *cluster, const char *topic, struct kt_err *err);
/* The same for every topic that the plan writes to, unless it shares them. */
int lg_cluster_check_topics(const struct lg_plan *plan, struct kt_err *err);
/* Creates the topic. One that exists is left as it is, and gives KT_EUSAGE if it lacks a setting that was given. */
int lg_cluster_create(const struct lg_plan *plan, const struct lg_topic *topic, struct kt_err *err);
/* Only sends that request. The topic may appear later. */
int lg_cluster_send_creation(struct kc_cluster *cluster, const struct lg_topic *topic, bool *existed,
			     struct kw_arena *arena, struct kt_err *err);
/* A topic that does not exist is no error. Retries until the deadline. */
int lg_cluster_delete_topics(struct kc_cluster *cluster, struct kw_str *topics, int32_t n, int64_t deadline,
			     struct kw_arena *arena, struct kt_err *err);
/* The ranges of all *n partitions, up to the last stable offset. The caller frees *ranges, also after a failure.
 * KT_EUNKNOWN when there is no such topic. */
int lg_cluster_ranges(const struct lg_plan *plan, const char *topic, struct lg_range **ranges, int32_t *n,
		      struct kt_err *err);
/* Sends a request that changes the cluster's metadata, and does not repeat it for a slow broker. NULL on failure. */
const void *lg_call_controller(struct kc_cluster *cluster, struct kc_request request, struct kw_arena *arena,
			       struct kt_err *err);

#endif
