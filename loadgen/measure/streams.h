/* Duplicates and gaps in sequence numbers, for reading a topic without the ledger of the run that wrote it. */
#ifndef KASSAY_LOADGEN_STREAMS_H
#define KASSAY_LOADGEN_STREAMS_H

#include <stdbool.h>

#include "loadgen/workload/payload.h"

/* All zero is empty. */
struct lg_streams {
	void *tree;
	int64_t duplicated;
	int64_t skipped; /* sequence numbers that are absent between the lowest and the highest of a producer */
	int64_t aborted; /* further absent ones, which aborted transactions explain */
};

/* The offsets between which a producer's absent records were written, if at all. */
struct lg_gap_range {
	uint32_t topic; /* lg_topic_id() */
	int32_t partition;
	int64_t first, last;
};

/* These three return false when out of memory. The offset is in the partition that the stamp names. */
bool lg_streams_see(struct lg_streams *streams, const struct lg_stamp *stamp, int64_t offset);
/* Counts the record as aborted if it is among the skipped ones. */
bool lg_streams_see_aborted(struct lg_streams *streams, const struct lg_stamp *stamp);
/* One range for each stream with skipped records. The caller frees them. */
bool lg_streams_gap_ranges(const struct lg_streams *streams, struct lg_gap_range **ranges, size_t *n);
void lg_streams_fini(struct lg_streams *streams);

#endif
