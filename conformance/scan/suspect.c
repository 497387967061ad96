#include "conformance/scan/suspect.h"

#include <inttypes.h>
#include <sys/param.h>

#include "conformance/scan/position.h"
#include "conformance/scan/traits.h"
#include "lib/payload/decode.h"
#include "lib/text/secret.h"

/* A stuck partition falls behind the others, so those with the most records left are compared. */
enum { PARTITIONS_MAX = 8, LOOKBACK = 100, PREDECESSORS_MIN = 2 };
enum { HEADERS_SHOWN = 20, NAME_SHOWN = 100, DATA_SHOWN = 400, LINE_SIZE = 4096 };
enum { BASIC_NAMES_MAX = 4 };

struct suspect {
	struct cf_reader reader;
	struct cf_scan *scan;
	struct cf_partition_name origin;
	const struct kw_entry *batch; /* that is being read */
	int64_t start, offset; /* it is the first record from the start on, since that may be a marker or a gap */
	struct cf_traits traits, predecessors;
};

static void read_around(struct cf_scan *scan, struct cf_reader *reader, int32_t partition)
{
	const struct cf_scan_span *span = &scan->spans[partition];
	struct kt_err err = {0};

	reader->plan = &scan->plan;
	scan->plan.reads[scan->plan.n++] = (struct cf_planned_read){
		{.partition = partition, .at = MAX(span->first, span->start - LOOKBACK)}, span->end};
	if (cf_reader_run(reader, scan->plan.reads, &err))
		cf_scan_report_note(scan->report,
				    "cannot read the records around offset %" PRId64 " of partition %d: %s",
				    span->start, (int)partition, err.text);
	cf_read_plan_clear(&scan->plan);
}

/* ---- showing the record ---- */

/* Scans run on a schedule and write to logs, so valid records are private. Of a record that the user has selected by
 * partition and offset when nothing is invalid, a few names are shown. */
static bool is_selected(const struct suspect *suspect)
{
	const struct cf_scan *scan = suspect->scan;

	return scan->offset > 0 && suspect->offset == scan->offset && scan->totals.invalid == 0 &&
	       (scan->partition >= 0 || scan->topic.npartitions == 1);
}

/* `label` is such as "the key ". Takes `decoded`, which is shown if the data is no text. */
static void show_data(const struct suspect *suspect, const char *label, struct kw_bytes data, json_t *decoded)
{
	bool is_text = data.n > 0 && kp_is_text(data.p, (size_t)data.n);
	char *json = is_text ? NULL : json_dumps(decoded, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15)), line[LINE_SIZE];

	if (is_text)
		snprintf(line, sizeof line, "%s%.*s", label, MIN(data.n, LINE_SIZE / 2), (const char *)data.p);
	else
		snprintf(line, sizeof line, "%s%s", label, json ? json : "null");
	kt_mask_quote(line, sizeof line);
	if (strlen(line) > DATA_SHOWN)
		snprintf(line + DATA_SHOWN, sizeof line - DATA_SHOWN, "... (%d bytes)", (int)data.n);
	cf_scan_report_note(suspect->scan->report, "the record at offset %" PRId64 " has %s", suspect->offset, line);
	free(json);
	json_decref(decoded);
}

static void show_record(const struct suspect *suspect, const struct cf_record *record)
{
	const struct kw_item *item = record->item;
	const struct cf_scan *scan = suspect->scan;
	char time[CF_TIME_SIZE], label[sizeof "the header =" + NAME_SHOWN];

	if (!scan->shows_records)
		return;
	cf_scan_report_note(scan->report,
			    "in partition %d, the first record to read is at offset %" PRId64
			    ", with the timestamp %s and %d header%s, in a batch of %zu bytes",
			    (int)suspect->origin.partition, item->offset, cf_timestamp_text(item->timestamp, time),
			    (int)item->nheaders, item->nheaders == 1 ? "" : "s", suspect->batch->size);
	show_data(suspect, "the key ", item->key, cf_payloads_decode(scan->payloads, record, true));
	show_data(suspect, "the value ", item->value, cf_payloads_decode(scan->payloads, record, false));
	for (int32_t i = 0; i < MIN(item->nheaders, HEADERS_SHOWN); i++) {
		const struct kw_header *header = &item->headers[i];

		snprintf(label, sizeof label, "the header %.*s=", MIN(header->key.n, NAME_SHOWN), header->key.s);
		show_data(suspect, label, header->value,
			  header->value.n < 0 ? NULL : kp_decode_untyped(header->value.p, (size_t)header->value.n));
	}
}

/* ---- comparing it ---- */

static int add_record(void *arg, int32_t index, const struct kw_item *item)
{
	struct suspect *suspect = arg;
	bool is_suspect = item->offset >= suspect->start;
	struct cf_record record;

	(void)index;
	if (item->offset < suspect->start - LOOKBACK)
		return 0;
	cf_record_init(&record, item, &suspect->origin);
	cf_traits_add(is_suspect ? &suspect->traits : &suspect->predecessors, suspect->scan->payloads, &record,
		      suspect->batch);
	if (is_suspect) {
		suspect->offset = item->offset;
		show_record(suspect, &record);
	}
	return is_suspect;
}

/* A consumer that has reached an unreadable batch stops there, and the scan has reported that. */
static bool add_batch(struct cf_reader *reader, const struct kw_entry *entry, bool aborted)
{
	struct suspect *suspect = (struct suspect *)reader;
	int rc = kw_entry_check(entry, NULL);
	enum kw_walk why;

	suspect->batch = entry;
	if (rc == 0 && !aborted && !(entry->magic == 2 && kw_rd16(entry->p + KW_B_ATTRIBUTES) & KW_A_CONTROL))
		rc = kw_entry_walk(entry, NULL, add_record, suspect, &why, NULL);
	return suspect->traits.records == 0 && (rc == 0 || cf_offset_after(entry) <= suspect->start);
}

/* Many names that differ suggest that they are data. */
static enum cf_naming naming_of(const struct suspect *suspect)
{
	int names = 0;

	if (suspect->scan->shows_records)
		return CF_ALL_NAMES;
	for (enum cf_part part = 0; part < CF_PARTS; part++)
		names += cf_traits_compare(&suspect->traits, &suspect->predecessors, part, CF_NO_NAMES).basic_names;
	return is_selected(suspect) && names <= BASIC_NAMES_MAX ? CF_BASIC_NAMES : CF_NO_NAMES;
}

/* Returns whether the key, the value or a header differs. Times and batches often do so without harm. */
static bool report_differences(const struct suspect *suspect)
{
	struct cf_scan *scan = suspect->scan;
	enum cf_naming naming = naming_of(suspect);
	bool differs = false, data_differs = false;

	if (suspect->traits.records == 0 || suspect->predecessors.records < PREDECESSORS_MIN)
		return false;
	for (enum cf_part part = 0; part < CF_PARTS; part++) {
		struct cf_contrast contrast = cf_traits_compare(&suspect->traits, &suspect->predecessors, part, naming);

		if (!*contrast.text)
			continue;
		if (!differs && !scan->shows_records)
			cf_scan_report_note(scan->report,
					    "in partition %d, the first record to read is at offset %" PRId64,
					    (int)suspect->origin.partition, suspect->offset);
		cf_scan_report_note(scan->report, "unlike the %" PRId64 " records before it, that record %s%s%s",
				    suspect->predecessors.records, contrast.text,
				    contrast.hides_names ? " (--show-records adds the names)" : "",
				    contrast.of_type ? ". Deserializers choose a type by such a header, so only the "
						       "consumer can show whether it reads the record"
						     : "");
		scan->totals.incomplete |= contrast.of_type && scan->totals.invalid == 0;
		if (!*scan->totals.difference)
			snprintf(scan->totals.difference, sizeof scan->totals.difference,
				 "the record at offset %" PRId64 " of partition %d %.170s", suspect->offset,
				 (int)suspect->origin.partition, contrast.text);
		kt_clean(scan->totals.difference);
		differs = true;
		data_differs |= part != CF_PART_TIMESTAMP && part != CF_PART_BATCH;
	}
	scan->totals.unusual += differs;
	if (suspect->traits.is_partial || suspect->predecessors.is_partial)
		cf_scan_report_note(scan->report, "not all members of these records could be compared");
	else if (!differs && scan->shows_records)
		cf_scan_report_note(scan->report,
				    "that record has the same structure as the %" PRId64
				    " records before it; its content can still stop a consumer",
				    suspect->predecessors.records);
	return data_differs;
}

/* Returns whether the key, the value or a header of the partition's first record differs from those before it. */
static bool compare_first(struct cf_scan *scan, int32_t partition)
{
	const struct cf_scan_span *span = &scan->spans[partition];
	struct suspect suspect = {
		.reader.batch = add_batch, .scan = scan, .origin.partition = partition, .start = span->start};
	bool differs;

	if (span->start >= span->end || scan->time_ms >= 0)
		return false;
	snprintf(suspect.origin.topic, sizeof suspect.origin.topic, "%s", scan->topic.name);
	read_around(scan, &suspect.reader, partition);
	differs = report_differences(&suspect);
	cf_traits_fini(&suspect.traits);
	cf_traits_fini(&suspect.predecessors);
	return differs;
}

/* ---- all partitions ---- */

/* Where a consumer stands in one partition. */
struct candidate {
	int32_t partition;
	struct cf_stretch stretch;
	bool differs; /* its first record, or its position is before the log */
};

static bool is_waiting(const struct cf_scan *scan, const struct cf_scan_span *span)
{
	bool has_one_partition = scan->partition >= 0 || scan->topic.npartitions == 1;

	return !span->was_compared && span->start < span->high_watermark &&
	       (span->committed || span->missed || scan->offset >= 0 || (scan->time_ms >= 0 && has_one_partition));
}

static int64_t lag_of(const struct cf_scan_span *span)
{
	return span->high_watermark - span->start;
}

/* -1 if none is left. */
static int32_t next_partition(const struct cf_scan *scan)
{
	int32_t best = -1;

	for (int32_t i = 0; i < scan->topic.npartitions; i++) {
		const struct cf_scan_span *span = &scan->spans[i];

		if (is_waiting(scan, span) && (best < 0 || lag_of(span) > lag_of(&scan->spans[best])))
			best = i;
	}
	return best;
}

/* An invalid record makes the better incident, unless the user has pointed at an unusual one before it. */
static bool outranks_excerpt(const struct cf_scan *scan, const struct candidate *candidate)
{
	const struct cf_excerpt *excerpt = scan->excerpt;
	const struct cf_kept_batch *first = cf_stretch_first_delivery(&candidate->stretch);

	if (!excerpt->found)
		return true;
	return candidate->differs && !scan->group && excerpt->origin.partition == candidate->partition && first &&
	       excerpt->stretch.n > 0 && excerpt->stretch.v[excerpt->stretch.focus].first > first->next_record;
}

/* Takes the candidate's stretch. */
static void save(struct cf_scan *scan, const struct candidate *candidate)
{
	const struct cf_scan_span *span = &scan->spans[candidate->partition];
	struct cf_excerpt *excerpt = scan->excerpt;

	cf_excerpt_fini(excerpt);
	*excerpt = (struct cf_excerpt){.offset = span->start - span->missed,
				       .payloads = scan->payloads,
				       .stretch = candidate->stretch,
				       .found = true,
				       .role = KW_STORED,
				       .version = -1,
				       .origin.partition = candidate->partition};
	snprintf(excerpt->origin.topic, sizeof excerpt->origin.topic, "%s", scan->topic.name);
}

void cf_scan_compare_first(struct cf_scan *scan)
{
	struct candidate best = {0};
	int candidates = 0;

	for (int n = 0; n < PARTITIONS_MAX && !*scan->interrupted; n++) {
		struct candidate candidate = {.partition = next_partition(scan)};

		if (candidate.partition < 0)
			break;
		scan->spans[candidate.partition].was_compared = true;
		candidate.stretch = cf_scan_describe_position(scan, candidate.partition);
		candidate.differs = compare_first(scan, candidate.partition) || scan->spans[candidate.partition].missed;
		candidates += candidate.stretch.n > 0;
		if (candidate.stretch.n > 0 && (best.stretch.n == 0 || (candidate.differs && !best.differs))) {
			cf_stretch_fini(&best.stretch);
			best = candidate;
		} else {
			cf_stretch_fini(&candidate.stretch);
		}
	}
	if (next_partition(scan) >= 0 && !*scan->interrupted)
		cf_scan_report_note(scan->report,
				    "the position is described only for the %d partitions with the most records left; "
				    "choose another with --partition",
				    PARTITIONS_MAX);
	if (!scan->excerpt || best.stretch.n == 0 || !outranks_excerpt(scan, &best)) {
		cf_stretch_fini(&best.stretch);
		return;
	}
	if (candidates > 1)
		cf_scan_report_note(scan->report,
				    "an incident has one partition, and the choice of partition %d is a guess; if the "
				    "consumer stops in another, add --partition",
				    (int)best.partition);
	save(scan, &best);
}
