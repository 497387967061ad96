/* What a scan that has found nothing must still say. */
#include <time.h>

#include "conformance/scan/scan.h"
#include "lib/client/response.h"

/* A start in the future, or beyond the end of every partition, is a mistake and no sign of a quiet topic. */
static bool has_reached_start(const struct cf_scan *scan)
{
	for (int32_t i = 0; i < scan->topic.npartitions; i++)
		if (scan->offset <= scan->spans[i].high_watermark)
			return scan->time_ms / 1000 <= time(NULL);
	return false;
}

/* A scan that has checked nothing must not pass for a clean topic. */
void cf_scan_note_nothing_checked(struct cf_scan *scan, int64_t records)
{
	const struct cf_checks *checks = &scan->payloads->checks;
	bool has_start = scan->offset > 0 || scan->time_ms >= 0, applies = checks->n == 0;
	bool is_empty = records + scan->totals.invalid + scan->totals.unchecked == 0;
	bool lacks_keys = checks->n > 0 && records > 0 && scan->totals.invalid == 0 &&
			  kp_census_total(&scan->payloads->census[CF_KEYS]) == 0;

	for (size_t i = 0; i < checks->n; i++) {
		applies |= cf_check_concerns(&checks->v[i], scan->topic.name);
		lacks_keys &= checks->v[i].reads_only_keys;
	}
	if (is_empty && (kc_has_noted_defect(KW_API_ListOffsets) || kc_has_noted_defect(KW_API_Fetch))) {
		cf_scan_report_note(scan->report, "no record was found, but the broker's responses were malformed");
		scan->totals.incomplete = true;
	}
	if (lacks_keys)
		cf_scan_report_note(
			scan->report,
			"no record was checked, because the validators read only keys, and no record has one");
	else if (!applies)
		cf_scan_report_note(
			scan->report,
			"no record was checked, because the validators' option 'topics' excludes this topic");
	else if (is_empty && !scan->origins && !scan->totals.incomplete && !*scan->interrupted)
		cf_scan_report_note(scan->report, "no record was checked, because %s",
				    has_start		? "none is at or after the start given with --from (a number "
							  "is an offset, and a time without a zone is UTC)"
				    : scan->group_known ? "none is left to deliver to the group"
							: "there are none");
	if (is_empty && has_start && !has_reached_start(scan))
		scan->totals.incomplete = true;
	if (is_empty && !scan->allows_empty && !scan->totals.incomplete) {
		cf_scan_report_note(scan->report, "if the topic may be quiet, --allow-empty accepts that");
		scan->totals.incomplete = true;
	}
	scan->totals.incomplete |= !applies || lacks_keys;
}

/* Values that are all broken alike have no outliers. */
void cf_scan_note_unparsed(struct cf_scan *scan)
{
	const struct kp_census *values = &scan->payloads->census[CF_VALUES];

	if (kp_census_has_broken_json(values) && scan->totals.invalid + scan->totals.unchecked < values->broken_json) {
		cf_scan_report_note(scan->report, "%lld of %lld values begin like JSON, but do not parse; %s shows why",
				    (long long)values->broken_json, (long long)kp_census_total(values),
				    kp_census_is_tagged(values) ? "a scan with their schemas"
								: "--set record.validator.classes=JsonSyntax");
		scan->totals.incomplete = true;
	} else if (2 * values->untagged[KP_SHAPE_TEXT] > kp_census_total(values) &&
		   !kp_census_is_structured(&scan->payloads->baseline[CF_VALUES])) {
		cf_scan_report_note(scan->report, "most values are plain text; if they should be JSON, --set "
						  "record.validator.classes=JsonSyntax shows why they are not");
	}
}

static void note_hint(struct cf_scan *scan, const char *text)
{
	if (!*text)
		return;
	cf_scan_report_note(scan->report, "%s", text);
	scan->totals.has_hints = true;
}

void cf_scan_note_caveats(struct cf_scan *scan)
{
	char text[700];

	if (scan->consumed_plain && scan->payloads->census[CF_VALUES].tagged > 0) {
		cf_scan_report_note(scan->report,
				    "the values %s have no schema id, but later ones do; "
				    "unless %s deserializer has changed too, it cannot read them",
				    scan->group ? "that the group consumed last" : "just before the start",
				    scan->group ? "its" : "a consumer's");
		scan->totals.incomplete = true;
	}
	if (scan->totals.records > 0 && scan->totals.invalid == 0 &&
	    cf_checks_lack_headers(&scan->payloads->checks, scan->topic.name, text, sizeof text)) {
		cf_scan_report_note(scan->report, "%s", text);
		scan->totals.incomplete = true;
	}
	for (enum cf_caveat caveat = 0; caveat < CF_CAVEATS; caveat++) {
		if (cf_payloads_caveat(scan->payloads, scan->topic.name, caveat, text, sizeof text)) {
			cf_scan_report_note(scan->report, "%s", text);
			scan->totals.incomplete |= cf_caveat_is_doubt(caveat);
			scan->totals.has_hints |=
				caveat == CF_JSON_HAZARD || caveat == CF_MIXED_FORMATS || caveat == CF_MIXED_MESSAGES;
		}
	}
	for (enum cf_feature feature = 0; feature < CF_FEATURES && !scan->totals.invalid && !scan->origins; feature++)
		if (cf_unusual_describe(&scan->report->contents.unusual, scan->payloads->census, feature, text,
					sizeof text))
			note_hint(scan, text);
	note_hint(scan, scan->payloads->times.note);
	note_hint(scan, scan->payloads->times.batch_note);
	scan->totals.lacks_position = !scan->group && scan->offset < 0 && scan->time_ms < 0 && !scan->origins;
}
