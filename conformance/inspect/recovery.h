/* The "log recovery" line of a segment. */
#ifndef KASSAY_CONFORMANCE_INSPECT_RECOVERY_H
#define KASSAY_CONFORMANCE_INSPECT_RECOVERY_H

#include "conformance/inspect/inspect.h"
#include "lib/logdir/rebuild.h"

struct cf_recovery {
	struct kw_rebuild rebuild; /* set by the caller; with a negative base offset, offsets are not checked */
	enum kw_rebuild_outcome outcome;
	size_t at, number; /* of the batch at which recovery stops */
	char why[240];	   /* empty until it stops */
	int64_t last_offset;
};

/* Passes the segment's next batches. */
void cf_recovery_add(struct cf_recovery *recovery, const struct kw_slice *bytes);
void cf_inspect_recovery(struct cf_inspector *inspector, const struct cf_recovery *recovery, size_t size);

#endif
