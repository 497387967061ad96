#include "conformance/base/difference.h"

#include <string.h>

/* Some verbs name the field of an error code and others do not, although the broker has done the same. */
static const char *symptom_field(const struct cf_difference *difference)
{
	return strcmp(difference->field, "errorCode") == 0 ? "" : difference->field;
}

/* Whether a finding of the ledger may be another view of a listed difference. A lost batch also shifts the later ones,
 * and a case that counts a record too many cannot tell why it is there. */
static bool follows_from(const struct cf_difference *finding, const struct cf_difference *other)
{
	enum cf_kind kind = finding->kind;

	/* After a finding of its own, the ledger reports a loss only if the log lacks the offsets. */
	if (kind == CF_KIND_LOST && other->is_by_ledger)
		return false;
	switch (other->kind) {
	case CF_KIND_LOST:
	case CF_KIND_CHANGED:
	case CF_KIND_DUPLICATED:
	case CF_KIND_REORDERED:
	case CF_KIND_WRONG_CRC:
	case CF_KIND_CORRUPT_BATCH:
	case CF_KIND_STATE_LOST:
		return kind != CF_KIND_CHANGED || (kind == other->kind && !*finding->field);
	case CF_KIND_INVALID_RECORDS:
	case CF_KIND_UNAUTHORIZED:
	case CF_KIND_ZOMBIE_WRITE:
		return kind != CF_KIND_CHANGED && kind != CF_KIND_LOST;
	default:
		return false;
	}
}

bool cf_is_like(const struct cf_difference *difference, const struct cf_difference *known, enum cf_likeness likeness)
{
	bool spans_apis = cf_kinds[difference->kind].spans_apis;
	bool is_alike = difference->kind == known->kind && strcmp(difference->variation, known->variation) == 0 &&
			(spans_apis || strcmp(difference->api, known->api) == 0);
	bool is_same = is_alike && strcmp(difference->field, known->field) == 0 &&
		       (spans_apis || difference->version == known->version);

	if (likeness == CF_SAME_SYMPTOM)
		return is_alike && strcmp(symptom_field(difference), symptom_field(known)) == 0 &&
		       difference->error == known->error;
	if (likeness == CF_SAME_DAMAGE)
		return !known->is_unconfirmed &&
		       (is_same || (difference->is_by_ledger && follows_from(difference, known)));
	return is_same;
}

bool cf_has_text(const char *const *texts, const char *text)
{
	while (*texts && strcmp(*texts, text) != 0)
		texts++;
	return *texts != NULL;
}

bool cf_pattern_fits(const struct cf_pattern *pattern, const struct cf_difference *difference)
{
	return (!pattern->kinds || pattern->kinds & CF_KIND_BIT(difference->kind)) &&
	       (!pattern->step || pattern->step == difference->step) &&
	       (!pattern->field || strcmp(pattern->field, difference->field) == 0) &&
	       (!pattern->message || strncmp(difference->reason, pattern->message, strlen(pattern->message)) == 0);
}
