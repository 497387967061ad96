/* The offsets of the records behind a finding, as a JSON array of {"partition", "offset", "records"}. */
#ifndef KASSAY_LOADGEN_MEASURE_RANGES_H
#define KASSAY_LOADGEN_MEASURE_RANGES_H

#include <jansson.h>
#include <stdint.h>

enum { LG_RANGES_MAX = 1000 };

/* Extends the last range, or adds one unless there are LG_RANGES_MAX. */
void lg_ranges_add(json_t *ranges, int32_t partition, int64_t offset);

#endif
