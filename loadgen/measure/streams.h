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
};

/* Returns false when out of memory. */
bool lg_streams_see(struct lg_streams *streams, const struct lg_stamp *stamp);
void lg_streams_fini(struct lg_streams *streams);

#endif
