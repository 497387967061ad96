/* The processes of a cluster that is measured: one for each broker of Kafka, or one for all nodes of a fakebroker.
 *
 * The Java agent opens no port. Its commands (Measurement.java) are config names, which DescribeConfigs runs. */
#ifndef KASSAY_LOADGEN_COST_BROKERS_H
#define KASSAY_LOADGEN_COST_BROKERS_H

#include "lib/client/cluster.h"
#include "loadgen/cost/gauges.h"
#include "loadgen/cost/threads.h"

#define LG_AGENT_STATUS "kit.agent.status"

/* The arrays are indexed by LG_A and LG_B. */
struct lg_broker {
	int32_t id;
	struct lg_process process;
	int64_t plugin_errors, other_requests; /* the agent's counts before the run */
	/* The rest belongs to meter.c. */
	struct lg_threads own[2]; /* that each variant has started */
	struct lg_threads compilers;
	struct lg_threads known;  /* all threads, once both variants exist */
	struct lg_threads older;  /* those from before either existed; their baseline is a window of A */
	int64_t began, used[2];	  /* CPU time at the start of the current slice, and in the variants' windows */
	double before[LG_GAUGES]; /* once B exists, but has had no request */
};

struct lg_brokers {
	struct kc_cluster *cluster;
	const char *bootstrap;
	const char *control; /* URL of the control API, if the cluster is a fakebroker */
	int nodes;	     /* of the cluster */
	int n;
	struct lg_broker *v;   /* in ascending order of id */
	bool may_hide_fenced;  /* the cluster cannot list a broker that is down */
	struct kt_err failure; /* the first report of CPU time that could not be read */
	struct kw_arena arena; /* of the last response */
};

#define LG_FOR_BROKERS(broker, brokers) \
	for (struct lg_broker * (broker) = (brokers)->v; (broker) < (brokers)->v + (brokers)->n; (broker)++)

/* Connects. Call lg_brokers_close() whatever the outcome. The arguments outlive it; control may be NULL. */
int lg_brokers_open(struct lg_brokers *brokers, const char *bootstrap, const struct kc_login *login,
		    const char *control, struct kt_err *err);
void lg_brokers_close(struct lg_brokers *brokers);
/* Adds every process of the cluster. KT_EUSAGE if a broker is fenced or cannot be reached. */
int lg_brokers_add_all(struct lg_brokers *brokers, struct kt_err *err);
/* Adds one node's process. It stays unidentified if it has neither the agent nor a control API that responds. */
int lg_brokers_add(struct lg_brokers *brokers, int32_t id, struct kt_err *err);
/* KT_EUSAGE if a client sends Produce or Fetch requests to a broker with the agent. May watch for a few seconds. */
int lg_brokers_check_unused(struct lg_brokers *brokers, struct kt_err *err);

/* Also empties brokers->arena. NULL after an error. */
struct kc_conn *lg_broker_conn(struct lg_brokers *brokers, const struct lg_broker *broker, struct kt_err *err);
/* Runs a command of the agent. Returns its result as a new reference; NULL without the agent, or after an error. */
json_t *lg_agent_call(struct lg_brokers *brokers, const struct lg_broker *broker, const char *command,
		      struct kt_err *err);

#endif
