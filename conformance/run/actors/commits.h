/* The offset commits that the broker has acknowledged, and what a group's offsets must be as a result. */
#ifndef KASSAY_CONFORMANCE_COMMITS_H
#define KASSAY_CONFORMANCE_COMMITS_H

#include "conformance/run/actors/history.h"

/* value is {"offset", "metadata"} and maybe "leaderEpoch", and is taken. transaction may be NULL. */
void cf_commits_add(struct cf_history *history, const char *group, const struct cf_partition *partition, json_t *value,
		    const struct cf_transaction *transaction);
/* Whether an open transaction has an offset for the partition. */
bool cf_commits_pending(struct cf_history *history, const char *group, const struct cf_partition *partition);
/* Returns NULL if `offsets`, the subject of `committed`, has the right entry for the partition. Otherwise returns the
 * member that differs, and fills why. */
const char *cf_commits_compare(struct cf_history *history, const char *group, const struct cf_partition *partition,
			       json_t *offsets, char *why, size_t size);

#endif
