/* What the broker reports about the topics of a case, taken before a restart and compared after it.
 *
 * A case may create, change and delete topics with any request, because nothing here needs to know how a state came
 * about. It must only wait until the broker shows its last change. */
#ifndef KASSAY_CONFORMANCE_SNAPSHOT_H
#define KASSAY_CONFORMANCE_SNAPSHOT_H

#include "conformance/run/actors/call.h"

/* Returns a new object: topic -> {"id", "configs", "partitions": [{"epoch", "start", "end"}]}. */
json_t *cf_snapshot_take(struct cf_call *call);
/* Waits until Metadata lists the same topics and partitions again, or a client would give up. Returns false if none of
 * the topics is left. */
bool cf_snapshot_await(struct cf_call *call, json_t *before);
/* Fails the step at the first difference. With `may_grow`, a log may be longer than it was. */
void cf_snapshot_compare(struct cf_call *call, json_t *before, json_t *after, bool may_grow);

#endif
