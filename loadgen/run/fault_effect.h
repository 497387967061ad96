/* Finds out whether a fault command had an effect on its node.
 *
 * Writes do not show that, because a fault on a follower, a coordinator or the controller need not interrupt any. So a
 * connection to the node is opened before the fault, and probed with ApiVersions during it. A node that only its peers
 * cannot reach still responds, and a separate controller has no address for clients; for these, the evidence is that
 * the cluster no longer names the node for its role. A node that stalls for another reason passes for a faulted one. */
#ifndef KASSAY_LOADGEN_FAULT_EFFECT_H
#define KASSAY_LOADGEN_FAULT_EFFECT_H

#include "loadgen/run/fault_target.h"

/* Call it before the fault. NULL if the node cannot be reached; otherwise the caller frees the connection. */
struct kc_conn *lg_fault_probe_open(const struct lg_plan *plan, const struct kc_node *node);
/* Watches the node until it shows an effect, or until about `until`, a time of lg_now(). probe may be NULL. */
bool lg_fault_has_effect(const struct lg_run_phase *phase, const struct lg_fault *fault, int32_t node,
			 struct kc_conn *probe, int64_t until);

#endif
