/* The log where a consumer stands. */
#ifndef KASSAY_CONFORMANCE_SCAN_POSITION_H
#define KASSAY_CONFORMANCE_SCAN_POSITION_H

#include "conformance/scan/scan.h"

/* Reads the stretch at the start of the partition's span, and describes it in notes. It is empty if that fails. */
struct cf_stretch cf_scan_describe_position(struct cf_scan *scan, int32_t partition);

#endif
