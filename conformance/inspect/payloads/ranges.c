#include "conformance/inspect/payloads/ranges.h"

#include <ctype.h>
#include <inttypes.h>

#include "conformance/inspect/tree.h"

enum { MS = 1000, FORMATS_PRINTED = 20 };

/* ---- folding ---- */

/* Sizes, indexes and byte offsets vary within one cause. A schema id, which follows "schema" or "id", does not. */
static uint32_t cause_of(const struct cf_finding *finding)
{
	uint32_t hash = kw_crc32c(finding->unchecked, finding->part, strlen(finding->part));
	const char *text = finding->reason;

	for (const char *p = text; *p;) {
		size_t n = strcspn(p, "0123456789"), digits = strspn(p + n, "0123456789");
		bool is_id = (n >= 7 && memcmp(p + n - 7, "schema ", 7) == 0) ||
			     (n >= 3 && memcmp(p + n - 3, "id ", 3) == 0);
		bool in_name = n > 0 && (isalpha((unsigned char)p[n - 1]) || p[n - 1] == '_');

		hash = kw_crc32c(hash, p, n + (is_id || in_name ? digits : 0));
		p += n + digits;
	}
	return hash;
}

static void end_range(struct cf_ranges *ranges, size_t i)
{
	struct cf_range *range = &ranges->open[i];

	range->first.reason = range->reason;
	ranges->ended(ranges, range);
	json_decref(range->key);
	json_decref(range->decoded);
	memmove(range, range + 1, (--ranges->nopen - i) * sizeof *range);
}

void cf_ranges_flush(struct cf_ranges *ranges)
{
	while (ranges->nopen > 0)
		end_range(ranges, 0);
}

static void begin_range(struct cf_ranges *ranges, const struct cf_finding *finding, uint32_t cause)
{
	struct cf_range *range;

	if (ranges->nopen == CF_RANGES_OPEN)
		end_range(ranges, 0);
	range = &ranges->open[ranges->nopen++];
	*range = (struct cf_range){.first = *finding, .last_offset = finding->offset, .count = 1, .cause = cause};
	range->first.record = NULL;
	snprintf(range->reason, sizeof range->reason, "%s", finding->reason);
	if (!finding->record || finding->unchecked || ranges->begun++ >= CF_RANGES_DECODED)
		return;
	range->key = cf_payloads_decode(ranges->payloads, finding->record, true);
	if (strcmp(finding->part, "key") != 0)
		range->decoded = cf_payloads_decode(ranges->payloads, finding->record, false);
}

static void found(struct cf_reporter *reporter, const struct cf_finding *finding)
{
	struct cf_ranges *ranges = (struct cf_ranges *)reporter;
	uint32_t cause = cause_of(finding);

	if (finding->offset != ranges->current) {
		ranges->previous = ranges->current;
		ranges->current = finding->offset;
	}
	for (size_t i = 0; i < ranges->nopen;) {
		struct cf_range *range = &ranges->open[i];
		bool adjacent = range->last_offset == ranges->previous;

		if (adjacent && range->cause == cause) {
			range->last_offset = finding->offset;
			range->count++;
			range->several_producers |= range->first.producer_id != finding->producer_id;
			return;
		}
		if (adjacent || range->last_offset == ranges->current)
			i++;
		else
			end_range(ranges, i);
	}
	begin_range(ranges, finding, cause);
}

static void passed(struct cf_reporter *reporter)
{
	cf_ranges_flush((struct cf_ranges *)reporter);
}

void cf_ranges_init(struct cf_ranges *ranges, const struct cf_payloads *payloads,
		    void (*ended)(struct cf_ranges *self, const struct cf_range *range))
{
	ranges->reporter = (struct cf_reporter){found, passed};
	ranges->payloads = payloads;
	ranges->ended = ended;
	ranges->nopen = 0;
	ranges->begun = 0;
	ranges->current = ranges->previous = -1;
}

/* ---- words ---- */

const char *cf_range_offsets(const struct cf_range *range, char *out, size_t size)
{
	if (range->count == 1)
		snprintf(out, size, "offset %" PRId64, range->first.offset);
	else
		snprintf(out, size, "offsets %" PRId64 " to %" PRId64 " (%" PRId64 " %s)", range->first.offset,
			 range->last_offset, range->count,
			 strcmp(range->first.part, "batch") == 0 ? "batches" : "records");
	return out;
}

const char *cf_range_source(const struct cf_range *range, char *out, size_t size)
{
	char time[48] = "no timestamp", producer[40] = "no producer id";

	if (range->first.timestamp >= 0)
		cf_time_text(range->first.timestamp, MS, time, sizeof time);
	if (range->first.producer_id >= 0)
		snprintf(producer, sizeof producer, "producer %" PRId64, range->first.producer_id);
	snprintf(out, size, "%s, %s%s", time, producer, range->several_producers ? " and others" : "");
	return out;
}

json_t *cf_finding_json(const struct cf_finding *finding)
{
	return json_pack("{s:i, s:I, s:s, s:s, s:I, s:I}", "partition", finding->partition, "offset",
			 (json_int_t)finding->offset, "part", finding->part, "reason", finding->reason, "timestamp",
			 (json_int_t)finding->timestamp, "producerId", (json_int_t)finding->producer_id);
}

json_t *cf_range_json(const struct cf_range *range)
{
	json_t *json = cf_finding_json(&range->first);

	json_object_update_new(json, json_pack("{s:I, s:I, s:O*, s:O*}", "lastOffset", (json_int_t)range->last_offset,
					       "count", (json_int_t)range->count, "key", range->key, "decoded",
					       range->decoded));
	return json;
}

/* ---- formats ---- */

static const char *const framing_keys[KP_FRAMINGS] = {NULL, "glue", "apicurio"};
static const char *const id_names[KP_FRAMINGS] = {"schema id", "AWS Glue schema version", "Apicurio schema id"};

static const char *format_of(const struct kp_census *census, const struct kp_group *group)
{
	if (*group->schema)
		return group->schema;
	return group->tagged && census->has_schemas ? "unknown schema" : kp_shape_names[group->shape];
}

static bool is_shown(const struct kp_census *census, int which)
{
	return which == CF_VALUES || kp_census_total(&census[which]) > 0;
}

json_t *cf_formats_json(const struct kp_census *census)
{
	json_t *list = json_array();
	char id[KP_ID_TEXT_SIZE];

	for (int which = CF_VALUES; which <= CF_KEYS && is_shown(census, which); which++) {
		const char *part = which == CF_KEYS ? "key" : "value";

		for (const struct kp_group *group = census[which].groups;
		     group < census[which].groups + census[which].n; group++)
			json_array_append_new(
				list, json_pack("{s:s, s:s, s:o*, s:o*, s:s*, s:I, s:i, s:I}", "part", part, "format",
						format_of(&census[which], group), "schemaId",
						!group->tagged	    ? NULL
						: group->id.is_guid ? json_string(kp_id_text(&group->id, id))
								    : json_integer(group->id.number),
						"inHeader", group->in_header ? json_true() : NULL, "framing",
						framing_keys[group->framing], "count", (json_int_t)group->count,
						"partition", group->partition, "offset", (json_int_t)group->offset));
		if (census[which].ungrouped)
			json_array_append_new(list,
					      json_pack("{s:s, s:s, s:I}", "part", part, "format", "other schema ids",
							"count", (json_int_t)census[which].ungrouped));
	}
	return list;
}

static void print_group(FILE *out, const struct kp_census *census, const struct kp_group *group)
{
	char id[KP_ID_TEXT_SIZE];

	fprintf(out, "  %12" PRId64 "  ", group->count);
	if (group->tagged)
		fprintf(out, "%s %s%s: ", id_names[group->framing], kp_id_text(&group->id, id),
			group->in_header ? " in a header" : "");
	fprintf(out, "%s (first at ", format_of(census, group));
	if (group->partition >= 0)
		fprintf(out, "partition %d, ", (int)group->partition);
	fprintf(out, "offset %" PRId64 ")\n", group->offset);
}

void cf_formats_print(FILE *out, const struct kp_census *census)
{
	for (int which = CF_VALUES; which <= CF_KEYS && is_shown(census, which) && census[which].n > 0; which++) {
		int64_t others = census[which].ungrouped;

		fprintf(out, "%s:\n", which == CF_KEYS ? "Keys" : "Values");
		for (size_t i = 0; i < census[which].n; i++)
			if (i < FORMATS_PRINTED || !census[which].groups[i].tagged)
				print_group(out, &census[which], &census[which].groups[i]);
			else
				others += census[which].groups[i].count;
		if (others)
			fprintf(out, "  %12" PRId64 "  with other schema ids\n", others);
	}
}
