/* Compares the record at which a consumer has stopped with the records before it, which the consumer has read. */
#ifndef KASSAY_CONFORMANCE_SCAN_SUSPECT_H
#define KASSAY_CONFORMANCE_SCAN_SUSPECT_H

#include "conformance/scan/scan.h"

/* If the scan starts at a consumer's position, describes that in each partition, and notes what sets the first record
 * apart. The scan is incomplete if that is a header by which deserializers choose a type. It may give the excerpt the
 * stretch at one of the positions. */
void cf_scan_compare_first(struct cf_scan *scan);

#endif
