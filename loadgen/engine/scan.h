/* Reads partitions to their ends with Fetch requests of our own, from all their leaders side by side.
 *
 * The final verification uses this instead of librdkafka, which cannot get past a damaged batch. */
#ifndef KASSAY_LOADGEN_SCAN_H
#define KASSAY_LOADGEN_SCAN_H

#include "loadgen/engine/cursor.h"
#include "loadgen/workload/plan.h"

/* The reading of one partition. */
struct lg_scan {
	const char *topic;
	int32_t partition;
	int64_t from;	      /* reading starts here, or at the log start if this is outside the log */
	int64_t until;	      /* if not 0, the scan may end at this offset */
	int64_t expected_end; /* the high watermark gets `grace` ns to reach this */
	int64_t grace;
	bool committed;		  /* read_committed: skip the transactions that the broker lists as aborted */
	bool follow;		  /* also read what is appended during the scan */
	struct lg_cursor cursor;  /* the caller sets the callbacks, which all run on its thread */
	void (*ended)(void *arg); /* called with the cursor's argument once the results are final; may be NULL */

	/* Results, with those in the cursor */
	int64_t log_start;
	bool missing;	       /* the cluster no longer has the partition */
	struct kt_err failure; /* why the end was not reached */
};

/* Keeps its connections from one read to the next. */
struct lg_scanner;

/* A scan fails after `patience` ns without progress. Connects to nothing yet. NULL after a failure. */
struct lg_scanner *lg_scanner_new(const struct lg_plan *plan, int64_t patience, struct kt_err *err);
void lg_scanner_free(struct lg_scanner *scanner);
/* Returns when each scan has reached its end or failed. No two may be of the same partition. */
void lg_scanner_read(struct lg_scanner *scanner, struct lg_scan *scans, size_t n);

#endif
