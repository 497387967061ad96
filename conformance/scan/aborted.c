#include "conformance/scan/aborted.h"

#include <inttypes.h>

static void found(struct cf_reporter *reporter, const struct cf_finding *finding)
{
	struct cf_scan *scan = ((struct cf_aborted_reporter *)reporter)->scan;
	struct cf_finding listed = *finding;
	char reason[1400];

	if (!finding->unchecked && !*scan->first_aborted)
		snprintf(scan->first_aborted, sizeof scan->first_aborted, "partition %d, offset %" PRId64,
			 (int)finding->partition, finding->offset);
	if (!scan->checks_aborted)
		return;
	snprintf(reason, sizeof reason, "%s; its transaction was aborted", finding->reason);
	listed.reason = reason;
	cf_scan_report_list(scan->report, &listed);
}

static void passed(struct cf_reporter *reporter)
{
	struct cf_scan *scan = ((struct cf_aborted_reporter *)reporter)->scan;

	if (scan->checks_aborted)
		cf_ranges_flush(&scan->report->ranges);
}

struct cf_aborted_reporter cf_aborted_reporter(struct cf_scan *scan)
{
	return (struct cf_aborted_reporter){{found, passed}, scan};
}

void cf_aborted_add_findings(struct cf_scan *scan, const struct cf_pass *pass)
{
	scan->totals.aborted_invalid += pass->invalid;
	if (!scan->checks_aborted)
		return;
	scan->totals.counts_aborted |= pass->invalid > 0;
	scan->totals.invalid += pass->invalid;
	scan->totals.unchecked += pass->unchecked;
}

void cf_aborted_note(struct cf_scan *scan)
{
	const struct cf_scan_totals *totals = &scan->totals;

	if (totals->aborted)
		cf_scan_report_note(scan->report, "%" PRId64 " record%s of aborted transactions %s %s", totals->aborted,
				    totals->aborted == 1 ? "" : "s", totals->aborted == 1 ? "was" : "were",
				    scan->checks_aborted ? "checked too" : "skipped");
	if (totals->aborted_invalid)
		cf_scan_report_note(
			scan->report,
			"aborted transactions contain invalid records (%" PRId64 " in total, the first at "
			"%s). Java consumers read aborted records by default%s",
			totals->aborted_invalid, scan->first_aborted,
			!scan->checks_aborted ? ""
			: scan->group ? "; give the group's --isolation-level, to ignore them or to get a command "
					"that skips them"
				      : "; if yours do not, give --isolation-level read_committed");
}
