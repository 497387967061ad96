/* The summary of a log directory: for each partition what Kafka will do, the root cause, and the repair. */
#ifndef KASSAY_CONFORMANCE_INSPECT_VERDICT_H
#define KASSAY_CONFORMANCE_INSPECT_VERDICT_H

#include "lib/logdir/partition.h"

/* The caller sets broker.now and broker.overrides, and opens the broker. */
struct cf_verdict {
	struct kw_broker broker;
	json_t *partitions;
	json_t *file_faults; /* by file name: the first fault of each file that was inspected since the last partition
			      */
	bool is_incomplete;  /* a file or directory could not be read */
	bool needs_metadata; /* the user asked about a release, which the stored metadata decides */
	struct kt_err err;
};

/* Adds a partition directory, and folds file_faults into its findings. */
int cf_verdict_add_partition(struct cf_verdict *verdict, const char *dir, struct kt_err *err);
/* {"starts", "metadataLevel", "release", "complete", "shutdown", "broker", "partitions"}. Without `whole`, the broker's
 * own files count only if they stop it.
 */
json_t *cf_verdict_json(struct cf_verdict *verdict, bool whole);
/* The number of partitions that have findings, plus 1 if the broker's own files have any. */
size_t cf_verdict_count_damaged(json_t *json);
void cf_verdict_print(FILE *out, json_t *json);
void cf_verdict_fini(struct cf_verdict *verdict);

/* Retention, compaction or the deletion of a topic can remove a path after its directory was listed. */
bool cf_has_vanished(const struct cf_verdict *verdict, const char *path);

#endif
