/* Whether a target has other users, whom a run must spare. Errors are those of lib/client/others.h. */
#ifndef KASSAY_CONFORMANCE_TARGET_OTHERS_H
#define KASSAY_CONFORMANCE_TARGET_OTHERS_H

#include "conformance/target/target.h"
#include "lib/client/others.h"

/* Connects as the run does. The caller frees *cluster. */
int cf_target_open_cluster(const struct cf_target *target, struct kc_cluster **cluster, struct kt_err *err);
/* Looks for topics and groups that no run has created. */
int cf_target_find_others(const struct cf_target *target, struct kt_err *err);
/* Whether the run has started the broker, and it is no proxy for others' data. */
bool cf_target_is_own(const struct cf_target *target);

#endif
