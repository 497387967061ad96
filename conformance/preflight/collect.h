/* Fills a snapshot from a running cluster and from its nodes' files. Sends only requests that describe. */
#ifndef KASSAY_CONFORMANCE_PREFLIGHT_COLLECT_H
#define KASSAY_CONFORMANCE_PREFLIGHT_COLLECT_H

#include "conformance/preflight/snapshot.h"
#include "lib/client/route.h"

#define CF_PREFLIGHT_CLIENT_ID "kassay-preflight"

struct cf_collector {
	struct cf_snapshot *snapshot;
	struct kc_cluster *cluster;
	const struct kc_login *login;
	const struct fb_configdefs *oldest, *newest; /* Kafka's definitions, to recognize its config names */
	struct kw_arena responses;
	const struct kw_DescribeClusterResponse *controllers; /* the registered ones; in `responses`, or NULL */
};

/* Sends a request with a client's patience. Returns the response, which lasts until `responses` is reset, or NULL. */
const void *cf_collect_call(struct cf_collector *collector, struct kc_request request, struct kt_err *err);
/* Whether some release of Kafka defines this broker config. */
bool cf_collect_knows(const struct cf_collector *collector, struct kw_str name);

/* The steps, in their order. A node or topic that cannot be read is recorded in the snapshot, and is no error. */

/* KT_EUSAGE if the brokers are not Apache Kafka. */
int cf_collect_brokers(struct cf_collector *collector, struct kt_err *err);
/* Fails only if the cluster does not list its topics. */
int cf_collect_topics(struct cf_collector *collector, struct kt_err *err);
void cf_collect_retired_brokers(struct cf_collector *collector);
void cf_collect_controllers(struct cf_collector *collector);
/* Adds the argument of --properties, "[ID:]FILE". Its values replace those of the running node. */
int cf_collect_properties(struct cf_collector *collector, const char *argument, struct kt_err *err);

/* collect_quorum.c */

/* NULL unless the cluster describes exactly one quorum, without an error. */
const struct kw_DescribeQuorumResponse *cf_collect_describe_quorum(struct cf_collector *collector);
/* Finds the voters that follow the metadata log, from a first description on. That is NULL if the request has failed.
 */
void cf_collect_voters(struct cf_collector *collector, const struct kw_DescribeQuorumResponse_PartitionData *first);

#endif
