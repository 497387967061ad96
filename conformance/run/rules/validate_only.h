/* Trials of validateOnly. A value that would do harm if it were applied is sent only after one of them. */
#ifndef KASSAY_CONFORMANCE_RULES_VALIDATE_ONLY_H
#define KASSAY_CONFORMANCE_RULES_VALIDATE_ONLY_H

#include "conformance/run/rules/grid.h"

#define CF_UNPROVEN_VALIDATE_ONLY "the broker has not shown that it honors validateOnly"

/* Whether CreateTopics accepts a topic with the flag, and does not create it. */
bool cf_only_validates_creation(struct cf_grid *grid);
/* The same for a change of the case's `topic`, with AlterConfigs or IncrementalAlterConfigs. */
bool cf_only_validates_change(struct cf_grid *grid, int api, const char *topic);
/* Blocks a `send` step that validates an illegal topic name, unless the trial of CreateTopics succeeds. */
int cf_guard_topic_names(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err);

#endif
