/* The output of scan, as text or as one JSON document. Findings are written as they come, so memory stays bounded. */
#ifndef KASSAY_CONFORMANCE_SCAN_REPORT_H
#define KASSAY_CONFORMANCE_SCAN_REPORT_H

#include "conformance/inspect/ranges.h"
#include "conformance/scan/skip.h"

struct cf_scan_totals {
	int64_t records, invalid, unchecked;
	int64_t aborted, aborted_invalid;
	bool incomplete;
};

struct cf_scan_report {
	struct cf_ranges ranges;
	struct cf_reporter reporter; /* takes the findings */
	const char *topic;
	struct cf_skips skips;
	bool json;
	int64_t listed, shown, hidden;
	json_t *range_list, *unchecked_list, *notes;
};

void cf_scan_report_begin(struct cf_scan_report *report, const struct cf_payloads *payloads, const char *topic,
			  struct cf_scan_group group, bool json);
void cf_scan_report_end_partition(struct cf_scan_report *report);
void cf_scan_report_note(struct cf_scan_report *report, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Writes the rest and frees the report. incident names the file that was written, or is NULL. */
void cf_scan_report_end(struct cf_scan_report *report, const struct cf_scan_totals *totals, const char *incident);

#endif
