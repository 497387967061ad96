/* Whether a target has other users, whom a run must spare. ACLs can hide their topics and groups without an error, so
 * a cluster is shared unless the kit knows better. */
#ifndef KASSAY_CONFORMANCE_TARGET_OTHERS_H
#define KASSAY_CONFORMANCE_TARGET_OTHERS_H

#include "conformance/target/target.h"
#include "lib/client/others.h"

/* Connects as the run does. The caller frees *cluster. */
int cf_target_open_cluster(const struct cf_target *target, struct kc_cluster **cluster, struct kt_err *err);
/* Whether the run has started the broker, and its processes connect only to each other. */
bool cf_target_is_own(const struct cf_target *target);
/* Whether such a broker also keeps its data in the empty directory that the run has made for it. */
bool cf_target_is_new(const struct cf_target *target);
/* False for a broker of the run's own, for a fakebroker that is no proxy, and with --cluster-wide. */
bool cf_target_is_shared(const struct cf_target *target);

#endif
