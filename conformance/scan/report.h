/* The output of scan, as text or as one JSON document. Findings are written as they come, so memory stays bounded. */
#ifndef KASSAY_CONFORMANCE_SCAN_REPORT_H
#define KASSAY_CONFORMANCE_SCAN_REPORT_H

#include "conformance/inspect/payloads/ranges.h"
#include "conformance/scan/damage.h"
#include "conformance/scan/skip.h"

struct cf_scan_totals {
	int64_t records, invalid, unchecked;
	struct cf_scan_damage damage;
	int64_t aborted, aborted_invalid;
	bool counts_aborted;  /* `invalid` includes aborted records */
	int64_t unusual;      /* first records that differ from those before them */
	char difference[240]; /* of the first of them, as in "offset 7 of partition 0 has ..." */
	bool has_hints;	      /* a note names valid data that may cause a failure */
	bool is_outside;      /* the consumer's position in some partition is not in the log */
	bool is_limited;      /* on request, later records were not read */
	bool lacks_position;  /* neither a group nor a start was given */
	bool incomplete;
};

struct cf_scan_report {
	struct cf_ranges ranges;
	struct cf_reporter reporter; /* takes the findings */
	const char *topic;
	bool follows_origins;
	const char *origin_topic; /* that is being read, or NULL */
	struct cf_skips skips;
	struct cf_contents contents;
	bool json;
	char saved[80]; /* what an incident has */
	int64_t listed, shown, hidden;
	json_t *range_list, *unchecked_list, *notes;
	json_t *unread; /* {CAUSE: {PARTITION: OFFSET}} */
};

void cf_scan_report_begin(struct cf_scan_report *report, const struct cf_payloads *payloads, const char *topic,
			  struct cf_scan_group group, bool json);
/* Like the reporter, but no command skips this finding. */
void cf_scan_report_list(struct cf_scan_report *report, const struct cf_finding *finding);
void cf_scan_report_end_partition(struct cf_scan_report *report);
/* A partition could not be read from that offset. cf_scan_report_end_topic() makes one note for each cause. */
void cf_scan_report_unread(struct cf_scan_report *report, int32_t partition, int64_t offset, const char *cause);
void cf_scan_report_end_topic(struct cf_scan_report *report);
void cf_scan_report_note(struct cf_scan_report *report, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Writes the rest and frees the report. incident names the file that was written, or is NULL. */
void cf_scan_report_end(struct cf_scan_report *report, const struct cf_scan_totals *totals, const char *incident);

#endif
