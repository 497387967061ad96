/* The findings in aborted transactions. Only consumers with read_uncommitted get such records, but that is Java's
 * default, so they count unless the user has asked for read_committed. They get no command to skip them, because the
 * broker does not know a group's isolation level. */
#ifndef KASSAY_CONFORMANCE_SCAN_ABORTED_H
#define KASSAY_CONFORMANCE_SCAN_ABORTED_H

#include "conformance/scan/scan.h"

struct cf_aborted_reporter {
	struct cf_reporter reporter;
	struct cf_scan *scan;
};

struct cf_aborted_reporter cf_aborted_reporter(struct cf_scan *scan);
/* Adds the results of a pass over one partition's aborted batches. */
void cf_aborted_add_findings(struct cf_scan *scan, const struct cf_pass *pass);
void cf_aborted_note(struct cf_scan *scan);

#endif
