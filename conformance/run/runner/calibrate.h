/* Adapts a run to the target's topic defaults.
 *
 * A scratch topic reveals the defaults without any cluster ACL. Each one that differs from the value that cases
 * assume is pinned on their topics. */
#ifndef KASSAY_CONFORMANCE_CALIBRATE_H
#define KASSAY_CONFORMANCE_CALIBRATE_H

#include "conformance/target/target.h"
#include "lib/text/opt.h"

/* Sets pins and keeps_topics, and adds the topic defaults to target->settings.
 * `profile` is the target's, and may get a replication factor. */
int cf_calibrate(struct cf_target *target, struct cf_profile *profile, struct kt_err *err);
/* Returns a new array with a failed row if the broker did not respond to CreateTopics, and one for each API whose
 * newest version set-up could not read, or that has ignored validateOnly. */
json_t *cf_calibration_rows(const struct cf_target *target, const struct kt_list *skip);

#endif
