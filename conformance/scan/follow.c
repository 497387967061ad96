#include "conformance/scan/follow.h"

#include <inttypes.h>

static void note_missing(struct cf_scan *scan)
{
	const struct cf_original *first = NULL;
	int64_t missing = 0;

	for (size_t i = scan->norigins; i-- > 0;) {
		if (!scan->origins[i].was_read) {
			first = &scan->origins[i];
			missing++;
		}
	}
	scan->totals.records += missing;
	scan->totals.unchecked += missing;
	if (first && !*scan->interrupted)
		cf_scan_report_note(scan->report,
				    "cannot read %" PRId64
				    " of the original records (the first at partition %d, offset %" PRId64 "). "
				    "If they were deleted or are in another cluster, check the dead "
				    "letters' copies by scanning without --follow-origin, and with their schemas or a "
				    "validator such as JsonSyntax",
				    missing, (int)first->partition, first->offset);
}

/* Reads uncommitted records too, because the failed consumer may have. */
static void scan_origin_topic(struct cf_scan *letters, struct cf_original *origins, size_t n)
{
	struct cf_scan scan = {
		.topic = {.cluster = letters->topic.cluster, .name = origins->topic},
		.leaders = letters->leaders,
		.partition = -1,
		.offset = -1,
		.time_ms = -1,
		.payloads = letters->payloads,
		.report = letters->report,
		.excerpt = letters->excerpt && !letters->excerpt->found ? letters->excerpt : NULL,
		.interrupted = letters->interrupted,
		.origins = origins,
		.norigins = n,
	};
	struct kt_err err = {0};

	scan.report->origin_topic = origins->topic;
	cf_payloads_begin_topic(scan.payloads);
	if (scan.excerpt)
		cf_lead_in_fini(&scan.excerpt->lead_in);
	if (cf_scan_open(&scan, &err))
		cf_scan_report_note(scan.report, "%s", err.text);
	else
		cf_scan_run(&scan);
	note_missing(&scan);
	/* Masking an incident repeats the comparison with its topic's format. */
	if (scan.excerpt)
		memcpy(letters->baseline, scan.baseline, sizeof scan.baseline);
	if (scan.payloads->baseline)
		scan.payloads->baseline = letters->baseline;
	letters->totals.records += scan.totals.records;
	letters->totals.invalid += scan.totals.invalid;
	cf_damage_merge(&letters->totals.damage, &scan.totals.damage);
	letters->totals.unchecked += scan.totals.unchecked;
	letters->totals.incomplete |= scan.totals.incomplete;
	scan.report->origin_topic = NULL;
	cf_scan_fini(&scan);
}

static void note_letters(struct cf_scan *scan)
{
	const struct cf_dead_letters *letters = &scan->letters;
	struct cf_scan_totals *totals = &scan->totals;
	int64_t valid = totals->records - totals->invalid - totals->unchecked;

	if (scan->time_ms >= 0)
		cf_scan_report_note(scan->report,
				    "Kafka Connect and Kafka Streams give a dead letter its original's timestamp, so "
				    "--from with a time can omit recent failures on older records; to include them, "
				    "give an offset or an earlier time");
	if (*letters->failure)
		cf_scan_report_note(scan->report, "the first dead letter names this failure: %s", letters->failure);
	/* A consumer has failed on them, so it means little that they resemble their neighbours. */
	if (valid > 0 && scan->payloads->checks.n == 0) {
		totals->unchecked += valid;
		cf_scan_report_note(scan->report,
				    "%" PRId64 " of the original records cannot be checked without schemas", valid);
	} else if (valid > 0) {
		cf_scan_report_note(scan->report,
				    "%" PRId64
				    " of the original records passed the checks. Their consumer may have failed "
				    "after deserializing them, or may use another schema (see --reader-schema)",
				    valid);
	}
	if (letters->without_origin)
		cf_scan_report_note(scan->report,
				    "%" PRId64 " of %" PRId64
				    " dead letters had missing or invalid origin headers; Kafka Connect "
				    "writes them only with errors.deadletterqueue.context.headers.enable=true",
				    letters->without_origin, letters->records);
	if (letters->over_limit)
		cf_scan_report_note(
			scan->report,
			"only the first %d dead letters were followed; choose others with --from or --partition",
			CF_ORIGINS_MAX);
	totals->records += letters->without_origin + letters->over_limit;
	totals->unchecked += letters->without_origin + letters->over_limit;
}

void cf_scan_follow_origins(struct cf_scan *scan)
{
	struct cf_dead_letters *letters = &scan->letters;
	size_t end = 0;

	scan->report->follows_origins = true;
	cf_scan_collect_origins(scan);
	cf_dead_letters_sort(letters);
	for (size_t first = 0; first < letters->n && !*scan->interrupted; first = end) {
		while (end < letters->n && strcmp(letters->origins[end].topic, letters->origins[first].topic) == 0)
			end++;
		scan_origin_topic(scan, &letters->origins[first], end - first);
	}
	scan->totals.records += (int64_t)(letters->n - end);
	scan->totals.unchecked += (int64_t)(letters->n - end);
	scan->totals.incomplete |= *scan->interrupted != 0;
	note_letters(scan);
}
