/* Finds the node that a fault is aimed at. */
#ifndef KASSAY_LOADGEN_FAULT_TARGET_H
#define KASSAY_LOADGEN_FAULT_TARGET_H

#include "lib/client/cluster.h"
#include "loadgen/run/run.h"

/* Asks who has the role in this phase now, and waits a while for an election. The host is empty if it is unknown. */
int lg_fault_target(const struct lg_run_phase *phase, const struct lg_fault *fault, struct kc_node *node,
		    struct kt_err *err);
/* Whether the node is in the ISR of all partitions of the topic of which it is a replica. */
bool lg_node_is_in_sync(const struct lg_plan *plan, const char *topic, int32_t node);
/* The node that has the role now, or -1 if the cluster names none by the deadline, in ms of kc_now_ms(). */
int32_t lg_fault_role_holder(const struct lg_run_phase *phase, const struct lg_fault *fault, int64_t deadline);

#endif
