/* Compares the record at which a consumer has stopped with the records before it, which the consumer has read. */
#ifndef KASSAY_CONFORMANCE_SCAN_SUSPECT_H
#define KASSAY_CONFORMANCE_SCAN_SUSPECT_H

#include "conformance/scan/scan.h"

/* If the scan starts at an offset or at a group's offsets, notes the first record of each partition and what sets it
 * apart. The scan is incomplete if that is a header by which deserializers choose a type. It may give the excerpt such
 * a record. */
void cf_scan_compare_first(struct cf_scan *scan);

#endif
