/* Says what a consumer finds at its position, and what is legal but unusual there. */
#ifndef KASSAY_CONFORMANCE_INSPECT_DESCRIPTION_H
#define KASSAY_CONFORMANCE_INSPECT_DESCRIPTION_H

#include "conformance/inspect/position/stretch.h"

/* A new array of lines: one for the position, and one for each unusual property. The stretch is finished, and has a
 * position and a batch. `partition` is -1 if it is unknown. */
json_t *cf_describe_position(const struct cf_stretch *stretch, int32_t partition);

#endif
