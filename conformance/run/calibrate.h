/* Adapts a run to the target's topic defaults.
 *
 * A scratch topic reveals the defaults without any cluster ACL. Each one that differs from the value that cases
 * assume is pinned on their topics. */
#ifndef KASSAY_CONFORMANCE_CALIBRATE_H
#define KASSAY_CONFORMANCE_CALIBRATE_H

#include "conformance/target/target.h"

/* Sets target->pins and target->keeps_topics, and adds the topic defaults to target->settings. Failures are left for
 * the sanity case to report. */
void cf_calibrate(struct cf_target *target);

#endif
