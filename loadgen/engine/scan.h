/* Reads one partition to its end with Fetch requests of our own, following its leader.
 *
 * The final verification uses this instead of librdkafka, which cannot get past a damaged batch. */
#ifndef KASSAY_LOADGEN_SCAN_H
#define KASSAY_LOADGEN_SCAN_H

#include "lib/client/cluster.h"
#include "loadgen/engine/cursor.h"
#include "loadgen/workload/plan.h"

struct lg_scan {
	const struct lg_plan *plan;
	const char *topic;
	int32_t partition;
	int64_t from;	      /* reading starts here, or at the log start if this is outside the log */
	int64_t until;	      /* if not 0, the scan may end at this offset */
	int64_t expected_end; /* the high watermark gets `grace` ns to reach this */
	int64_t grace;
	int64_t patience;	 /* ns without progress after which the scan fails */
	bool committed;		 /* read_committed: skip the transactions that the broker lists as aborted */
	bool follow;		 /* also read what is appended during the scan */
	struct lg_cursor cursor; /* the caller sets the callbacks */

	/* Results, with those in the cursor */
	int64_t log_start;
	bool missing; /* the cluster no longer has the partition; preset it to skip the wait for that verdict */
};

/* *cluster is opened on demand and reused by later scans; the caller frees it. */
int lg_scan(struct lg_scan *scan, struct kc_cluster **cluster, struct kt_err *err);

#endif
