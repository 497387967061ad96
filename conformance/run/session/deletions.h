/* Deletes the topics of several cases with one request.
 *
 * Kafka rewrites its checkpoint files for each deletion, and creates no topic meanwhile. That is a third of the time of
 * quick cases. A batch keeps topics a little longer, so it is only for a broker that the run has started, which has no
 * other users. The final sweep takes whatever a batch has not deleted. */
#ifndef KASSAY_CONFORMANCE_DELETIONS_H
#define KASSAY_CONFORMANCE_DELETIONS_H

#include "conformance/target/target.h"

/* Adds a topic to the batch, and sends that if it is full. */
void cf_deletions_add(const struct cf_target *target, const char *topic);
/* Sends the batch now, unless it is empty or deletions are postponed. Returns false if that got no response. */
bool cf_deletions_flush(const struct cf_target *target);

#endif
