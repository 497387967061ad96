#include "conformance/scan/scan.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "conformance/base/member.h"
#include "conformance/scan/aborted.h"
#include "conformance/scan/suspect.h"

/* scan cannot see the consumer's deserializer, so it infers the format from the records before the start: LOOKBACK
 * offsets in each of SAMPLED_PARTITIONS partitions, and in every partition that has a finding. The last RECENT offsets
 * outrank the others, because the topic may have changed its format. If many consumed records fail the checks, the
 * checks are probably stricter than the consumer, and no skip is advised. A consumer that drops many bad records
 * looks the same. */
enum {
	LOOKBACK = 1000,
	RECENT = 20,		  /* offsets before the start, which show the format that the consumer reads now */
	SKIPPED_BEFORE = 3,	  /* invalid records that a group may have got past, */
	FITTING_PER_SKIPPED = 10, /* or more, if there are this many good ones for each */
	FIELDS_LOOKBACK = 100,	  /* offsets before the start, which show the fields of JSON records */
	SAMPLED_PARTITIONS = 8,
	SAMPLED_BYTES = 1 << 20,
	TERMINAL_PROGRESS_MS = 200,
	LOG_PROGRESS_MS = 5000
};

enum purpose { SAMPLE, SAMPLE_FIELDS, LEARN, TRY_RECENT, TRY_CONSUMED, COLLECT, COUNT, CHECK, COUNT_AND_CHECK };

static const struct {
	bool reads_all; /* the whole span, with progress and totals */
	bool counts;	/* the formats of the records */
	bool reports;	/* its findings */
	bool tries;	/* the checks on records that the group has consumed */
} purposes[] = {
	[SAMPLE] = {0},
	[SAMPLE_FIELDS] = {0},
	[LEARN] = {0},
	[TRY_RECENT] = {.tries = true},
	[TRY_CONSUMED] = {.tries = true},
	[COLLECT] = {.reads_all = true},
	[COUNT] = {.reads_all = true, .counts = true},
	[CHECK] = {.reads_all = true, .reports = true},
	[COUNT_AND_CHECK] = {.reads_all = true, .counts = true, .reports = true},
};

struct pass {
	struct cf_reader reader;
	struct cf_scan *scan;
	enum purpose purpose;
	struct cf_inspector source; /* what an excerpt needs to know of its batches */
	struct cf_pass live, aborted;
	int64_t bytes;				  /* that were read */
	struct cf_original *origin, *origins_end; /* the records that are still wanted; NULL if all are */
};

struct scan_reporter {
	struct cf_reporter reporter;
	struct cf_scan *scan;
};

int cf_scan_open(struct cf_scan *scan, struct kt_err *err)
{
	int64_t *committed;
	int32_t n;

	if (cf_topic_describe(&scan->topic, kc_now_ms() + CF_RETRY_MS, err))
		return err->code;
	n = scan->topic.npartitions;
	if (scan->partition >= n)
		return kt_fail(err, KT_EUNKNOWN, "topic '%s' has no partition %d; its partitions are 0 to %d",
			       scan->topic.name, (int)scan->partition, (int)n - 1);
	scan->plan = (struct cf_read_plan){.leaders = scan->leaders,
					   .topic = &scan->topic,
					   .read_committed = scan->read_committed,
					   .reads = calloc((size_t)n + 1, sizeof *scan->plan.reads)};
	scan->spans = calloc((size_t)n + 1, sizeof *scan->spans);
	committed = calloc((size_t)n + 1, sizeof *committed);
	if (!scan->spans || !scan->plan.reads || !committed)
		kt_fail(err, KT_ENOMEM, "out of memory");
	else if (scan->group)
		cf_topic_committed(&scan->topic, scan->group, committed, err);
	for (int32_t i = 0; !err->code && i < n; i++) {
		scan->spans[i].start = scan->group ? committed[i] : scan->offset;
		scan->group_known |= scan->group && committed[i] >= 0;
	}
	free(committed);
	scan->progress_ms = kc_now_ms();
	return err->code;
}

void cf_scan_fini(struct cf_scan *scan)
{
	cf_dead_letters_fini(&scan->letters);
	cf_topic_fini(&scan->topic);
	free(scan->plan.reads);
	free(scan->spans);
}

/* ---- passes ---- */

static void show_progress(const struct pass *pass)
{
	static int terminal = -1;
	struct cf_scan *scan = pass->scan;
	int64_t now = kc_now_ms(), done = scan->offsets_done + pass->reader.position - pass->live.from;

	terminal = terminal < 0 ? isatty(STDERR_FILENO) : terminal;
	if (now - scan->progress_ms < (terminal ? TERMINAL_PROGRESS_MS : LOG_PROGRESS_MS))
		return;
	scan->progress_ms = now;
	fprintf(stderr, "%s%s: %.0f %% of %" PRId64 " offsets, at partition %d%s", terminal ? "\r\033[K" : "",
		pass->purpose == CHECK ? "second pass" : "scanning", 100.0 * (double)done / (double)scan->offsets,
		scan->offsets, (int)pass->reader.partition, terminal ? "\r" : "\n");
}

static void drop_origins_before(struct pass *pass, int64_t offset)
{
	while (pass->origin < pass->origins_end && pass->origin->offset < offset)
		pass->origin++;
}

static bool is_origin(void *arg, int64_t offset)
{
	struct pass *pass = arg;

	drop_origins_before(pass, offset);
	if (pass->origin < pass->origins_end && pass->origin->offset == offset) {
		pass->origin->was_read = true;
		return true;
	}
	/* Records that are not adjacent do not form a range. */
	cf_ranges_flush(&pass->scan->report->ranges);
	return false;
}

/* The originals are suspect, so they must not define the topic's format. */
static bool is_not_origin(void *arg, int64_t offset)
{
	struct pass *pass = arg;

	drop_origins_before(pass, offset);
	return pass->origin == pass->origins_end || pass->origin->offset != offset;
}

static void skip_to_next_origin(struct pass *pass, const struct kw_entry *entry)
{
	int64_t next = cf_offset_after(entry);

	/* A damaged batch stands for the original that led to it, and its last offset cannot be trusted. */
	if (kw_entry_check(entry, NULL)) {
		is_origin(pass, pass->reader.position);
		pass->live.records++;
		return;
	}

	drop_origins_before(pass, next);
	pass->reader.position = pass->origin < pass->origins_end ? pass->origin->offset : pass->reader.end;
	if (pass->reader.position > next)
		cf_ranges_flush(&pass->scan->report->ranges);
}

/* Like the position's stretch, this goes on to the first record that a consumer gets. */
static bool has_read_one_fetch(const struct pass *pass)
{
	return pass->scan->reads_one_fetch && purposes[pass->purpose].reads_all &&
	       pass->bytes > CF_DEFAULT_FETCH_BYTES && pass->live.records + pass->live.invalid > 0;
}

/* -1 if the scan has only one. */
static int32_t partition_to_name(const struct pass *pass)
{
	return pass->scan->partition < 0 && pass->scan->topic.npartitions > 1 ? pass->reader.partition : -1;
}

static bool on_batch(struct cf_reader *reader, const struct kw_entry *entry, bool aborted)
{
	struct pass *pass = (struct pass *)reader;
	struct cf_scan *scan = pass->scan;
	const struct cf_pass before = pass->live;
	int64_t aborted_before = pass->aborted.invalid;

	pass->live.next_offset = pass->aborted.next_offset = reader->next_offset;
	/* In other passes, the first records show whether this is a dead letter topic. */
	if (!aborted && (pass->purpose == COLLECT || scan->letters.records == 0))
		cf_dead_letters_add(&scan->letters, entry, pass->live.from, pass->live.to);
	if (pass->purpose == SAMPLE)
		cf_payloads_sample(scan->payloads, entry, &pass->source.origin, pass->live.from, pass->live.to);
	else if (pass->purpose == SAMPLE_FIELDS)
		cf_sample_add(&scan->excerpt->sample, &pass->source.origin, (struct kw_slice){entry->p, entry->size},
			      true);
	else if (pass->purpose != COLLECT)
		cf_payloads_pass(scan->payloads, entry, aborted ? &pass->aborted : &pass->live);
	bool has_aborted_poison = scan->checks_aborted && pass->aborted.invalid > aborted_before;

	if (purposes[pass->purpose].reports && scan->excerpt && (!aborted || has_aborted_poison))
		cf_excerpt_visitor(scan->excerpt, false)
			.entry(scan->excerpt, &pass->source, (struct kw_slice){entry->p, entry->size},
			       pass->live.invalid > before.invalid || has_aborted_poison);
	if (purposes[pass->purpose].reads_all)
		cf_damage_add_batch(&scan->totals.damage, partition_to_name(pass), entry, &before, &pass->live);
	if (pass->origin && pass->purpose != LEARN)
		skip_to_next_origin(pass, entry);
	if (purposes[pass->purpose].reads_all)
		show_progress(pass);
	pass->bytes += (int64_t)entry->size;
	/* Compaction leaves gaps, so a sample ends after a number of bytes and not of offsets. */
	if (pass->purpose == SAMPLE && pass->bytes > SAMPLED_BYTES)
		return false;
	if (has_read_one_fetch(pass) && cf_offset_after(entry) < reader->end) {
		scan->totals.is_limited = true;
		return false;
	}
	return !*scan->interrupted;
}

static void add_totals(const struct pass *pass, const struct kt_err *err)
{
	struct cf_scan *scan = pass->scan;
	const struct cf_reader *reader = &pass->reader;
	struct cf_scan_totals *totals = &scan->totals;

	if (pass->purpose != CHECK) {
		totals->records += pass->live.records;
		totals->aborted += pass->aborted.records;
	}
	totals->invalid += pass->live.invalid + reader->corrupt;
	if (reader->corrupt)
		cf_damage_add(&totals->damage, partition_to_name(pass), reader->position, -1);
	totals->incomplete |= reader->deleted > 0;
	totals->unchecked += pass->live.unchecked;
	cf_aborted_add_findings(scan, &pass->aborted);
	if (reader->corrupt && pass->live.reporter)
		pass->live.reporter->found(pass->live.reporter,
					   &(struct cf_finding){NULL, reader->partition, reader->position, -1, -1,
								"batch", err->text, false, KP_UNREADABLE});
	totals->incomplete |= err->code != 0;
	if (err->code)
		cf_scan_report_unread(scan->report, reader->partition, reader->position, err->text);
	if (reader->deleted)
		cf_scan_report_note(scan->report,
				    "%" PRId64 " offsets of partition %d were deleted from the log "
				    "during the scan and could not be checked",
				    reader->deleted, (int)reader->partition);
}

static void note_consumed(struct cf_reporter *reporter, const struct cf_finding *finding)
{
	struct cf_scan *scan = ((struct scan_reporter *)reporter)->scan;

	scan->consumed_unreadable |= !finding->unchecked && !cf_skips_doubt_of(&scan->report->skips, finding);
}

static struct cf_scan_tally *tally_of(struct cf_scan_span *span, enum purpose purpose)
{
	if (purpose == TRY_RECENT)
		return &span->recent;
	return purpose == TRY_CONSUMED ? &span->consumed : &span->scanned;
}

static void read_partition(struct cf_scan *scan, struct cf_planned_read *read, enum purpose purpose)
{
	int32_t partition = read->fetch.partition;
	int64_t from = read->fetch.at, to = read->end;
	struct pass pass = {
		.reader = {.plan = &scan->plan, .batch = on_batch},
		.scan = scan,
		.purpose = purpose,
		.source = {.role = KW_STORED, .partition = (uint32_t)partition, .origin.partition = partition},
	};
	struct cf_aborted_reporter aborted = cf_aborted_reporter(scan);
	struct scan_reporter consumed = {{.found = note_consumed}, scan};
	struct kt_err err = {0};

	snprintf(pass.source.origin.topic, sizeof pass.source.origin.topic, "%s", scan->topic.name);
	pass.live = pass.aborted = (struct cf_pass){
		.origin = &pass.source.origin, .from = from, .to = to, .checks_batches = purposes[purpose].reads_all};
	if (purpose == LEARN)
		pass.live.census = scan->baseline;
	if (purposes[purpose].counts)
		pass.live.census = scan->payloads->census;
	pass.live.contents = pass.aborted.contents = purposes[purpose].counts ? &scan->report->contents : NULL;
	if (purposes[purpose].tries)
		pass.live.reporter = &consumed.reporter;
	if (purposes[purpose].reports) {
		pass.live.reporter = &scan->report->reporter;
		pass.aborted.reporter = &aborted.reporter;
	}
	if ((purposes[purpose].reads_all || purpose == LEARN) && scan->origins) {
		pass.origin = scan->spans[partition].origins;
		pass.origins_end = scan->spans[partition].origins_end;
		pass.live.selects = purpose == LEARN ? is_not_origin : is_origin;
		pass.live.arg = &pass;
	}
	cf_reader_run(&pass.reader, read, &err);
	if (pass.live.reporter)
		*tally_of(&scan->spans[partition], purpose) =
			(struct cf_scan_tally){pass.live.fitting, pass.live.invalid, !err.code && !*scan->interrupted};
	if (!purposes[purpose].reads_all)
		return;
	add_totals(&pass, &err);
	scan->offsets_done += to - from;
	cf_scan_report_end_partition(scan->report);
}

static void plan_read(struct cf_scan *scan, int32_t partition, int64_t from, int64_t to)
{
	if (from < to)
		scan->plan.reads[scan->plan.n++] = (struct cf_planned_read){{.partition = partition, .at = from}, to};
}

static void read_planned(struct cf_scan *scan, enum purpose purpose)
{
	scan->plan.is_sparse = scan->origins && purposes[purpose].reads_all;
	for (int32_t i = 0; i < scan->plan.n && !*scan->interrupted; i++)
		read_partition(scan, &scan->plan.reads[i], purpose);
	cf_read_plan_clear(&scan->plan);
}

static void read_all(struct cf_scan *scan, enum purpose purpose)
{
	scan->offsets_done = 0;
	for (int32_t i = 0; i < scan->topic.npartitions; i++)
		plan_read(scan, i, scan->spans[i].start, scan->spans[i].end);
	read_planned(scan, purpose);
}

/* Reads `back` offsets before the start, or with 0 the first records after it, of a few partitions and of
 * all that are known to have invalid records. */
static void look_around(struct cf_scan *scan, enum purpose purpose, int64_t back)
{
	for (int32_t i = 0; i < scan->topic.npartitions; i++) {
		const struct cf_scan_span *span = &scan->spans[i];
		int64_t start = MIN(span->start, span->end);

		if (scan->plan.n >= SAMPLED_PARTITIONS && span->scanned.invalid == 0)
			continue;
		if (!span->committed && !span->origins && purpose != SAMPLE && purpose != SAMPLE_FIELDS &&
		    (purpose != LEARN || scan->group))
			continue;
		if (back)
			plan_read(scan, i, start - MIN(start - span->first, back), start);
		else if (span->origins)
			plan_read(scan, i, start, start + MIN(span->high_watermark - start, LOOKBACK));
		else
			plan_read(scan, i, start, span->end);
	}
	read_planned(scan, purpose);
}

/* The records before the start outrank the others, because a consumer has read them. */
static void sample_recent(struct cf_scan *scan, struct cf_key_format *format)
{
	bool was_consumed = scan->group_known || scan->offset > 0;

	look_around(scan, SAMPLE, RECENT);
	for (int which = CF_VALUES; which <= CF_KEYS; which++)
		format->ids[which].is_format_settled =
			format->ids[which].resolved >= (was_consumed ? 1 : CF_FORMAT_MAJORITY);
	scan->consumed_plain =
		was_consumed && format->ids[CF_VALUES].tagged == 0 && format->ids[CF_VALUES].untagged > 0;
	cf_key_format_restart(format);
}

/* A producer may have changed its serializer at the start, in either direction. */
static void sample_keys(struct cf_scan *scan)
{
	struct cf_key_format *format = cf_key_format_of(&scan->payloads->key_formats, scan->topic.name, true);

	if (!format)
		return;
	sample_recent(scan, format);
	look_around(scan, SAMPLE, LOOKBACK);
	if (cf_key_format_has_schemas(format))
		return;
	cf_key_format_restart(format);
	look_around(scan, SAMPLE, 0);
}

static void note_format_change(struct cf_scan *scan)
{
	const struct kp_group *first, *later = kp_census_change(&scan->payloads->census[CF_VALUES], &first);

	scan->totals.incomplete |= later != NULL;
	if (later)
		cf_scan_report_note(scan->report,
				    "the earliest values %s%s, but most values are %s (first seen at partition %d, "
				    "offset %" PRId64 "). The scan assumes that the most common format is correct; "
				    "if the earlier format is correct, the later records are invalid instead",
				    first->tagged ? "have a schema id" : "are ",
				    first->tagged ? "" : kp_shape_names[first->shape], kp_shape_names[later->shape],
				    (int)later->partition, later->offset);
}

/* Nobody need have consumed the records before --from, so they count only if they have a format that others can lack.
 */
static bool has_baseline(const struct cf_scan *scan)
{
	const struct kp_census *values = &scan->baseline[CF_VALUES];

	return scan->origins || (scan->group ? kp_census_total(values) > 0 : kp_census_is_structured(values));
}

static void compare_formats(struct cf_scan *scan)
{
	struct cf_payloads *payloads = scan->payloads;

	look_around(scan, LEARN, LOOKBACK);
	if (scan->origins && kp_census_total(&scan->baseline[CF_VALUES]) == 0)
		look_around(scan, LEARN, 0);
	if (has_baseline(scan)) {
		payloads->baseline = scan->baseline;
		scan->report->skips.trusts_format[CF_VALUES] = kp_census_is_structured(&scan->baseline[CF_VALUES]);
		/* Consumers often read JSON keys as strings. */
		scan->report->skips.trusts_format[CF_KEYS] = kp_census_is_tagged(&scan->baseline[CF_KEYS]);
		read_all(scan, COUNT_AND_CHECK);
	} else {
		read_all(scan, COUNT);
		note_format_change(scan);
		payloads->baseline = payloads->census;
		if (!*scan->interrupted &&
		    (scan->totals.invalid || scan->totals.unchecked || (scan->checks_aborted && scan->totals.aborted) ||
		     kp_census_has_outliers(&payloads->census[CF_VALUES]) ||
		     kp_census_has_outliers(&payloads->census[CF_KEYS]))) {
			scan->totals.invalid = scan->totals.unchecked = scan->totals.aborted_invalid = 0;
			scan->totals.damage = (struct cf_scan_damage){0};
			read_all(scan, CHECK);
		}
	}
	cf_scan_report_note(scan->report,
			    "no schemas were given, so records were only compared with the most common format in the "
			    "topic; to validate them, use --schema-registry, --schemas or --schema");
	cf_scan_note_unparsed(scan);
}

/* The wrong schema, registry or framing makes good records look like poison, and then usually many of them. The records
 * that the group has just consumed show that best, although a few of them may be poison that it was moved past. Without
 * any, the scanned ones have to do. */
static const char *doubt_of_partition(const void *arg, int32_t partition)
{
	const struct cf_scan_span *span = &((const struct cf_scan *)arg)->spans[partition];
	const struct cf_scan_tally *consumed = &span->consumed;
	bool many_fail =
		consumed->invalid > consumed->fitting ||
		(consumed->invalid > SKIPPED_BEFORE && consumed->invalid * FITTING_PER_SKIPPED > consumed->fitting);
	/* After a migration, older records fail although the checks are those of the present consumer. */
	bool fits_now = span->recent.invalid == 0 && span->recent.fitting >= RECENT;

	if (span->committed && span->start > span->first && !consumed->is_complete)
		return "the records that the group has just consumed could not be read, so it is unknown whether "
		       "they fail the same checks";
	if (many_fail && !fits_now)
		return "many records that the group has just consumed fail the same checks, so "
		       "the consumer probably uses another schema, registry or framing";
	if (consumed->fitting == 0 && span->scanned.invalid > span->scanned.fitting)
		return "most records fail the checks, so the schema, the registry's "
		       "URL or the framing is probably not the consumer's";
	return NULL;
}

/* Only a partition's own records can justify its command. Those of other partitions can only comment it out. */
static void verify_skips(struct cf_scan *scan)
{
	struct cf_skips *skips = &scan->report->skips;
	int64_t passed_over = 0;
	json_t *command;
	size_t at;

	if (json_array_size(skips->commands) + json_array_size(skips->withheld) == 0)
		return;
	look_around(scan, TRY_RECENT, RECENT);
	look_around(scan, TRY_CONSUMED, LOOKBACK);
	if (scan->group_ahead)
		cf_skips_withhold(skips, "the group has committed an offset beyond the end of the log, so a command "
					 "would move it back; check the cluster and the group's name");
	cf_skips_withhold_if(skips, doubt_of_partition, scan);
	skips->is_doubtful = scan->consumed_unreadable;
	json_array_foreach (skips->commands, at, command)
		skips->is_doubtful |= scan->spans[cf_integer(command, "partition", 0)].consumed.invalid > 0;
	for (int32_t i = 0; i < scan->topic.npartitions; i++)
		passed_over += scan->spans[i].consumed.invalid;
	if (passed_over > 0)
		cf_scan_report_note(scan->report,
				    "the group is already past %" PRId64 " of the records that fail the checks. Unless "
				    "someone skipped those or changed the consumer since, it can read such records, so "
				    "do not skip more",
				    passed_over);
}

/* Records are fetched by the topic's name, so they may have come from its successor. */
static void check_topic_id(struct cf_scan *scan)
{
	struct kt_err err = {0};

	if (*scan->interrupted || (scan->totals.incomplete && json_array_size(scan->report->skips.commands) == 0))
		return;
	if (cf_topic_describe(&scan->topic, kc_now_ms() + CF_RETRY_MS, &err) == 0 && !scan->topic.was_replaced)
		return;
	scan->totals.incomplete = true;
	cf_scan_report_note(scan->report, "the topic may have been replaced during the scan: %s",
			    err.code ? err.text : "it has another topic id now");
	cf_skips_withhold(&scan->report->skips, "the topic may have been replaced during the scan");
}

static void finish(struct cf_scan *scan)
{
	if (isatty(STDERR_FILENO))
		fputs("\r\033[K", stderr);
	cf_scan_report_end_topic(scan->report);
	if (*scan->interrupted)
		cf_scan_report_note(scan->report, "the scan was interrupted");
	scan->totals.incomplete |= *scan->interrupted != 0;
}

void cf_scan_collect_origins(struct cf_scan *scan)
{
	cf_scan_find_spans(scan);
	read_all(scan, COLLECT);
	if (scan->letters.records == 0)
		cf_scan_note_nothing_checked(scan, 0);
	finish(scan);
}

/* The excerpt has seen only what was scanned. */
static void complete_excerpt(struct cf_scan *scan)
{
	struct cf_excerpt *excerpt = scan->excerpt;
	const struct cf_scan_span *span = &scan->spans[excerpt->origin.partition];

	excerpt->source = (struct cf_source){.first = span->first,
					     .last = span->high_watermark - 1,
					     .has_others = scan->topic.npartitions > 1,
					     .has_aborted = excerpt->stretch.position < 0 && scan->totals.aborted > 0};
	if (excerpt->is_invalid)
		look_around(scan, SAMPLE_FIELDS, FIELDS_LOOKBACK);
}

void cf_scan_run(struct cf_scan *scan)
{
	struct cf_payloads *payloads = scan->payloads;
	struct cf_scan_totals *totals = &scan->totals;
	const struct kp_catalog *catalog = payloads->checks.catalog;

	payloads->census[CF_VALUES].has_schemas = catalog && !catalog->untagged.schema;
	cf_scan_find_spans(scan);
	if (scan->group && !scan->group_known) {
		cf_scan_report_note(scan->report,
				    "group '%s' has no committed offsets for this topic, so no command to skip "
				    "invalid records is shown; check the group name",
				    scan->group);
		scan->report->skips.group.name = NULL;
	}
	if (catalog && !catalog->untagged.schema)
		sample_keys(scan);
	payloads->census[CF_KEYS].has_schemas =
		payloads->census[CF_VALUES].has_schemas && cf_payloads_checks_keys(payloads, scan->topic.name);
	if (payloads->checks.n > 0)
		read_all(scan, COUNT_AND_CHECK);
	else
		compare_formats(scan);
	verify_skips(scan);
	check_topic_id(scan);
	cf_scan_note_nothing_checked(scan, totals->records);
	cf_aborted_note(scan);
	cf_scan_note_caveats(scan);
	if (scan->letters.n > 0 && !scan->origins)
		cf_scan_report_note(scan->report,
				    "this looks like a dead letter topic; --follow-origin checks the original records");
	cf_scan_compare_first(scan);
	if (scan->excerpt && scan->excerpt->found)
		complete_excerpt(scan);
	finish(scan);
}
