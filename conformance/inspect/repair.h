/* The least destructive repair for what a report has found, as advice and as shell commands. */
#ifndef KASSAY_CONFORMANCE_INSPECT_REPAIR_H
#define KASSAY_CONFORMANCE_INSPECT_REPAIR_H

#include "lib/logdir/partition.h"

/* {"text", "commands": []}, or NULL without findings. partition is NULL for the broker's own files. The commands
 * delete nothing: each file that they replace is first moved to a directory beside the broker's. */
json_t *cf_repair_json(const struct kw_broker *broker, const struct kw_partition *partition);

#endif
