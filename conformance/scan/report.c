#include "conformance/scan/report.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdlib.h>
#include <unistd.h>

enum { RANGES_PRINTED = CF_RANGES_DECODED, RANGES_LISTED = 1000, NOTES_MAX = 1000, DECODED_PRINTED = 600 };
enum { UNREAD_NAMED = 20, PARTITION_TEXT_SIZE = sizeof ", -2147483648" };

static struct cf_scan_report *report_of(struct cf_reporter *reporter)
{
	return (struct cf_scan_report *)(void *)((char *)reporter - offsetof(struct cf_scan_report, reporter));
}

static const char *plural(int64_t n)
{
	return n == 1 ? "" : "s";
}

/* ---- findings ---- */

static void print_decoded(const char *label, const json_t *json)
{
	char *text = json ? json_dumps(json, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15)) : NULL;

	if (!text)
		return;
	if (strlen(text) > DECODED_PRINTED + strlen("..."))
		memcpy(text + kt_utf8_valid((const uint8_t *)text, DECODED_PRINTED), "...", sizeof "...");
	printf("  %-6s ", label);
	kt_put_clean(stdout, text);
	putchar('\n');
	free(text);
}

static void print_range(const struct cf_scan_report *report, const struct cf_range *range)
{
	char offsets[100], source[140];

	if (isatty(STDERR_FILENO))
		fputs("\r\033[K", stderr);
	printf("%s-%d %s: %s %s, %s\n  %s\n", report->origin_topic ? report->origin_topic : report->topic,
	       (int)range->first.partition, cf_range_offsets(range, offsets, sizeof offsets),
	       range->first.unchecked ? "unchecked" : "invalid", range->first.part,
	       cf_range_source(range, source, sizeof source), range->reason);
	print_decoded("key:", range->key);
	print_decoded("value:", range->decoded);
	fflush(stdout);
}

static json_t *with_topic(const struct cf_scan_report *report, json_t *json)
{
	if (report->origin_topic)
		json_object_set_new(json, "topic", json_string(report->origin_topic));
	return json;
}

static void range_ended(struct cf_ranges *ranges, const struct cf_range *range)
{
	struct cf_scan_report *report = (struct cf_scan_report *)ranges;
	json_t *list = range->first.unchecked ? report->unchecked_list : report->range_list;

	if (report->json && json_array_size(list) < RANGES_LISTED)
		json_array_append_new(list, with_topic(report, cf_range_json(range)));
	else if (!report->json && report->shown++ < RANGES_PRINTED)
		print_range(report, range);
	else
		report->hidden++;
}

void cf_scan_report_list(struct cf_scan_report *report, const struct cf_finding *finding)
{
	json_t *json = report->json && !finding->unchecked ? with_topic(report, cf_finding_json(finding)) : NULL;

	if (json) {
		fputs(report->listed++ ? ",\n" : "\n", stdout);
		json_dumpf(json, stdout, 0);
		json_decref(json);
	}
	report->ranges.reporter.found(&report->ranges.reporter, finding);
}

static void found(struct cf_reporter *reporter, const struct cf_finding *finding)
{
	cf_skips_found(&report_of(reporter)->skips, finding);
	cf_scan_report_list(report_of(reporter), finding);
}

static void passed(struct cf_reporter *reporter)
{
	struct cf_scan_report *report = report_of(reporter);

	cf_ranges_flush(&report->ranges);
	cf_skips_passed(&report->skips);
}

void cf_scan_report_begin(struct cf_scan_report *report, const struct cf_payloads *payloads, const char *topic,
			  struct cf_scan_group group, bool json)
{
	*report = (struct cf_scan_report){.reporter = {found, passed},
					  .topic = topic,
					  .skips = {.group = group, .topic = topic, .payloads = payloads},
					  .json = json,
					  .saved = "the first invalid record, with its batch,",
					  .range_list = json_array(),
					  .unchecked_list = json_array(),
					  .unread = json_object(),
					  .notes = json_array()};
	cf_ranges_init(&report->ranges, payloads, range_ended);
	if (json)
		fputs("{\"invalid\": [", stdout);
}

void cf_scan_report_end_partition(struct cf_scan_report *report)
{
	cf_ranges_flush(&report->ranges);
	cf_skips_end_partition(&report->skips);
}

void cf_scan_report_note(struct cf_scan_report *report, const char *format, ...)
{
	char text[800];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof text, format, ap);
	va_end(ap);
	kt_clean(text);
	if (json_array_size(report->notes) < NOTES_MAX)
		json_array_append_new(report->notes, report->origin_topic
							     ? json_sprintf("%s: %s", report->origin_topic, text)
							     : json_string(text));
}

void cf_scan_report_unread(struct cf_scan_report *report, int32_t partition, int64_t offset, const char *cause)
{
	char name[PARTITION_TEXT_SIZE];

	snprintf(name, sizeof name, "%d", (int)partition);
	if (!json_object_get(report->unread, cause))
		json_object_set_new_nocheck(report->unread, cause, json_object());
	json_object_set_new(json_object_get(report->unread, cause), name, json_integer(offset > 0 ? offset : 0));
}

static void note_unread(struct cf_scan_report *report, const char *cause, json_t *offsets)
{
	char list[UNREAD_NAMED * PARTITION_TEXT_SIZE] = "";
	size_t count = 0, at = 0;
	const char *partition;
	json_t *offset;

	json_object_foreach (offsets, partition, offset)
		if (count++ < UNREAD_NAMED)
			at += (size_t)snprintf(list + at, sizeof list - at, "%s%s", at ? ", " : "", partition);
	if (count == 1)
		cf_scan_report_note(report, "cannot read partition %s from offset %lld: %s", list,
				    json_integer_value(json_object_get(offsets, list)), cause);
	else
		cf_scan_report_note(report, "cannot read %zu partitions (%s%s): %s", count, list,
				    count > UNREAD_NAMED ? ", ..." : "", cause);
}

void cf_scan_report_end_topic(struct cf_scan_report *report)
{
	const char *cause;
	json_t *offsets;

	json_object_foreach (report->unread, cause, offsets)
		note_unread(report, cause, offsets);
	json_object_clear(report->unread);
}

/* ---- the end ---- */

static json_t *list_or_empty(json_t *list)
{
	return list ? json_incref(list) : json_array();
}

static void end_json(const struct cf_scan_report *report, const struct cf_scan_totals *totals, const char *incident)
{
	const struct cf_times *times = &report->ranges.payloads->times;
	json_t *rest = json_pack(
		"{s:s, s:I, s:I, s:I, s:I, s:b, s:O, s:O, s:o, s:o, s:o, s:O, s:o*}", "topic", report->topic, "records",
		(json_int_t)totals->records, "invalidRecords", (json_int_t)totals->invalid, "uncheckedRecords",
		(json_int_t)totals->unchecked, "abortedRecords", (json_int_t)totals->aborted, "complete",
		!totals->incomplete && !totals->unchecked, "ranges", report->range_list, "unchecked",
		report->unchecked_list, "formats", cf_formats_json(report->ranges.payloads->census), "skip",
		list_or_empty(report->skips.commands), "skipWithheld", list_or_empty(report->skips.withheld), "notes",
		report->notes, "incident", incident ? json_string(incident) : NULL);

	json_object_set_new(rest, "validRecords", json_integer(totals->damage.valid));
	json_object_set_new(rest, "corruptBatches", json_integer(totals->damage.batches));
	json_object_set_new(rest, "unusualRecords", json_integer(totals->unusual));
	json_object_set_new(rest, "contents", cf_contents_json(&report->contents));
	if (times->has_range)
		json_object_set_new(rest, "timestamps",
				    json_pack("{s:I, s:I}", "earliest", (json_int_t)times->earliest, "latest",
					      (json_int_t)times->latest));
	fputs(report->listed ? "\n], " : "], ", stdout);
	json_dumpf(rest, stdout, JSON_EMBED | JSON_REAL_PRECISION(15));
	puts("}");
	json_decref(rest);
}

static void print_counts(const struct cf_scan_report *report, const struct cf_scan_totals *totals)
{
	const struct cf_scan_damage *damage = &totals->damage;
	int64_t batches = damage->batches + damage->readable;
	int64_t records = batches ? damage->valid : totals->records + (totals->counts_aborted ? totals->aborted : 0);

	printf("%s: %" PRId64 " %s%srecord%s", report->topic, records, batches ? "valid " : "",
	       report->follows_origins ? "original " : "", plural(records));
	if (batches == 0 || totals->invalid > batches)
		printf(", %" PRId64 " invalid", totals->invalid - batches);
	if (totals->unchecked)
		printf(", %" PRId64 " unchecked", totals->unchecked);
	if (damage->readable)
		printf("; %" PRId64 " %s a finding", damage->readable,
		       damage->readable == 1 ? "intact batch has" : "intact batches have");
	if (damage->batches == 1)
		printf("; 1 corrupt batch (%s)", damage->first);
	else if (damage->batches > 1)
		printf("; %" PRId64 " corrupt batches (the first: %s)", damage->batches, damage->first);
}

static void end_text(const struct cf_scan_report *report, const struct cf_scan_totals *totals, const char *incident)
{
	const struct cf_times *times = &report->ranges.payloads->times;
	char earliest[CF_TIME_SIZE], latest[CF_TIME_SIZE];
	json_t *note;
	size_t i;

	if (report->hidden)
		printf("%" PRId64 " more offset range%s not shown; --json lists every invalid record.\n",
		       report->hidden, report->hidden == 1 ? " is" : "s are");
	if (report->shown)
		putchar('\n');
	cf_formats_print(stdout, report->ranges.payloads->census);
	cf_contents_print(stdout, &report->contents);
	if (times->has_range)
		printf("Timestamps: %s to %s\n", cf_timestamp_text(times->earliest, earliest),
		       cf_timestamp_text(times->latest, latest));
	json_array_foreach (report->notes, i, note)
		printf("Note: %s\n", json_string_value(note));
	if (totals->lacks_position && totals->records > 0 && !totals->invalid && !totals->has_hints &&
	    !totals->incomplete)
		puts("Valid records can stop a consumer too. "
		     "To describe the log at its position, add --group or --from.");
	cf_skips_print(&report->skips);
	if (incident)
		printf("Wrote %s to %s.\n", report->saved, incident);
	print_counts(report, totals);
	if (totals->is_limited)
		fputs(" in the first fetch", stdout);
	if (totals->is_outside && !totals->invalid)
		fputs(", but the position is outside the log; see the notes", stdout);
	else if (totals->unusual && !totals->invalid)
		printf(", but %" PRId64 " unusual at the start: %s", totals->unusual, totals->difference);
	else if (totals->has_hints && !totals->invalid)
		fputs(", but some are unusual; see the notes", stdout);
	puts(totals->incomplete || totals->unchecked ? "; the scan is incomplete" : "");
}

void cf_scan_report_end(struct cf_scan_report *report, const struct cf_scan_totals *totals, const char *incident)
{
	(report->json ? end_json : end_text)(report, totals, incident);
	json_decref(report->range_list);
	json_decref(report->unchecked_list);
	cf_contents_fini(&report->contents);
	cf_skips_fini(&report->skips);
	json_decref(report->notes);
	json_decref(report->unread);
}
