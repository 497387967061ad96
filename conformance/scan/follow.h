/* --follow-origin: reads a dead letter topic, and then scans the records that it points to, topic by topic. */
#ifndef KASSAY_CONFORMANCE_SCAN_FOLLOW_H
#define KASSAY_CONFORMANCE_SCAN_FOLLOW_H

#include "conformance/scan/scan.h"

/* Takes the place of cf_scan_run(). The totals count the original records. */
void cf_scan_follow_origins(struct cf_scan *scan);

#endif
