/* Streams ranges of partitions as a consumer sees them.
 *
 * Partitions are read one after another, so that findings come in order. The first fetch of one also asks all leaders
 * for the beginnings of the next ones, up to a few megabytes. Small partitions thus need no request of their own.
 */
#ifndef KASSAY_CONFORMANCE_SCAN_READER_H
#define KASSAY_CONFORMANCE_SCAN_READER_H

#include "conformance/scan/queries.h"
#include "lib/wire/set.h"

struct cf_planned_read {
	struct cf_query fetch; /* has the partition and the first offset */
	int64_t end;	       /* the first offset that is not wanted */
};

/* What one pass reads: at most one range of each partition, in the order of the partitions. */
struct cf_read_plan {
	struct cf_leaders *leaders;
	struct cf_topic *topic;
	bool read_committed;
	bool is_sparse; /* readers skip most of their ranges */
	struct cf_planned_read *reads;
	int32_t n;
	int64_t held; /* bytes that have been fetched and not yet read */
};

struct cf_reader {
	struct cf_read_plan *plan;
	/* Gets each batch, including markers. `aborted` is set only with read_committed. It may move `position` ahead,
	 * and returns false to stop the reader. */
	bool (*batch)(struct cf_reader *self, const struct kw_entry *entry, bool aborted);
	/* Set by cf_reader_run(). */
	int32_t partition;
	int64_t position, end; /* the next offset, and the first one that is not wanted */
	int64_t damaged;       /* 1 + the offset of the last damaged batch; 0 at first */
	int64_t next_offset;   /* during the callback: as in struct cf_pass */
	int64_t deleted;       /* offsets that retention removed while they were being read */
	bool corrupt;	       /* the error is in the log at `position`, and not in the connection */
};

/* Reads one of the plan's ranges until its end, an error, or a stop. */
int cf_reader_run(struct cf_reader *reader, struct cf_planned_read *read, struct kt_err *err);
/* Removes the ranges, and frees what was fetched for them. */
void cf_read_plan_clear(struct cf_read_plan *plan);
/* The offset after a batch or message. */
int64_t cf_offset_after(const struct kw_entry *entry);

#endif
