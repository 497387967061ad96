#include "conformance/run/verdict/known.h"

#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/result/row_view.h"

static bool same_text(json_t *a, json_t *b, const char *member)
{
	return strcmp(cf_text(a, member), cf_text(b, member)) == 0;
}

static bool same_number(json_t *a, json_t *b, const char *member)
{
	return cf_integer(a, member, -1) == cf_integer(b, member, -1);
}

/* Some verbs name the field of an error code and others do not, although the broker has done the same. */
static const char *symptom_field(json_t *difference)
{
	const char *field = cf_text(difference, "field");

	return strcmp(field, "errorCode") == 0 ? "" : field;
}

static enum cf_kind former_kind(json_t *difference)
{
	return cf_kind_find(cf_text(difference, "formerKind"));
}

/* Releases up to 0.6.0 failed a requirement of the level "should" only for wrong data. */
bool cf_was_tolerated(json_t *difference)
{
	return former_kind(difference) == CF_KIND_TOLERATED ||
	       (strcmp(cf_text(difference, "level"), "should") == 0 && !cf_kind_is_wrong_data(cf_row_kind(difference)));
}

/* Whether a finding of the ledger may be another view of a listed difference. A lost batch also shifts the later ones,
 * and a case that counts a record too many cannot tell why it is there. */
static bool follows_from(json_t *finding, json_t *other)
{
	enum cf_kind kind = cf_row_kind(finding);

	/* After a finding of its own, the ledger reports a loss only if the log lacks the offsets. */
	if (kind == CF_KIND_LOST && cf_flag(other, "ledger"))
		return false;
	switch (cf_row_kind(other)) {
	case CF_KIND_LOST:
	case CF_KIND_CHANGED:
	case CF_KIND_DUPLICATED:
	case CF_KIND_REORDERED:
	case CF_KIND_WRONG_CRC:
	case CF_KIND_CORRUPT_BATCH:
	case CF_KIND_STATE_LOST:
		return kind != CF_KIND_CHANGED || (kind == cf_row_kind(other) && !*cf_text(finding, "field"));
	case CF_KIND_INVALID_RECORDS:
	case CF_KIND_UNAUTHORIZED:
	case CF_KIND_ZOMBIE_WRITE:
		return kind != CF_KIND_CHANGED && kind != CF_KIND_LOST;
	default:
		return false;
	}
}

static bool is_former_stage(json_t *known, json_t *difference)
{
#define CF_X(former, current) {former, current},
	static const char *const stages[][2] = {CF_FORMER_STAGES(CF_X)};
#undef CF_X

	for (size_t i = 0; i < sizeof stages / sizeof *stages; i++)
		if (strcmp(cf_text(known, "field"), stages[i][0]) == 0 &&
		    strcmp(cf_text(difference, "field"), stages[i][1]) == 0)
			return true;
	return false;
}

bool cf_had_kind(json_t *difference, enum cf_kind kind)
{
	/* Before 0.7.0, a config that was lost without a restart had the kind wrong-state. */
	return kind == former_kind(difference) ||
	       (former_kind(difference) == CF_KIND_STATE_LOST && kind == CF_KIND_WRONG_STATE) ||
	       (cf_row_kind(difference) == CF_KIND_RETRY_OFFSET && kind == CF_KIND_LOST);
}

/* Release 0.8.0 gave some wrong fields the kind of their case. */
static bool is_renamed_value(json_t *known, json_t *difference)
{
	return cf_row_kind(difference) == CF_KIND_WRONG_VALUE && former_kind(difference) &&
	       former_kind(difference) == cf_row_kind(known) && same_text(known, difference, "api") &&
	       same_text(known, difference, "field") && same_text(known, difference, "variation") &&
	       (cf_kinds[cf_row_kind(known)].spans_apis || same_number(known, difference, "version"));
}

static bool covers(json_t *known, json_t *difference, enum cf_known_from source)
{
	enum cf_kind kind = cf_row_kind(difference), known_kind = cf_row_kind(known);
	bool spans_apis = cf_kinds[kind].spans_apis;
	bool is_alike = kind == known_kind && same_text(known, difference, "variation") &&
			(spans_apis || same_text(known, difference, "api"));
	bool is_same = is_alike && same_text(known, difference, "field") &&
		       (spans_apis || same_number(known, difference, "version"));

	switch (source) {
	case CF_FROM_BASELINE:
		return is_same || (is_alike && is_former_stage(known, difference)) ||
		       is_renamed_value(known, difference) ||
		       (kind == CF_KIND_RETRY_OFFSET && cf_had_kind(difference, known_kind));
	case CF_FROM_EARLIER_STEPS:
		return !cf_flag(known, CF_UNCONFIRMED) &&
		       (is_same || (cf_flag(difference, "ledger") && follows_from(difference, known)));
	case CF_FROM_OTHER_CASES:
		return is_alike &&
		       (strcmp(symptom_field(known), symptom_field(difference)) == 0 ||
			is_former_stage(known, difference)) &&
		       cf_integer(known, "errorCode", 0) == cf_integer(difference, "errorCode", 0);
	case CF_FROM_PROFILE:
		return kind == known_kind || !cf_kind_is_wrong_data(kind);
	case CF_FROM_EARLIER_RELEASE:
		/* The first releases stored no kind. A former kind counts only at a step that the release has run. */
		return !known_kind || kind == known_kind ||
		       !(cf_kind_is_wrong_data(kind) || kind == CF_KIND_INVALID_CONFIG) ||
		       (known_kind == former_kind(difference) &&
			cf_integer(difference, "step", 0) <= cf_integer(known, "step", INT32_MAX));
	}
	return false;
}

bool cf_is_known(json_t *difference, json_t *known, enum cf_known_from source)
{
	json_t *other;
	size_t i;

	json_array_foreach (known, i, other)
		if (covers(other, difference, source))
			return true;
	return source == CF_FROM_EARLIER_RELEASE && cf_was_tolerated(difference);
}

json_t *cf_symptom_of(json_t *difference)
{
	return json_pack("{s:s, s:O*, s:O*, s:O*, s:O*}", "kind", cf_text(difference, "kind"), "api",
			 json_object_get(difference, "api"), "field", json_object_get(difference, "field"), "variation",
			 json_object_get(difference, "variation"), "errorCode",
			 json_object_get(difference, "errorCode"));
}

/* Returns the identity, borrowed. */
static json_t *add_identity(json_t *list, json_t *difference, json_t *version)
{
	json_t *identity = cf_symptom_of(difference);

	json_object_set(identity, "version", version);
	json_object_set(identity, "step", json_object_get(difference, "step"));
	json_object_set(identity, "formerKind", json_object_get(difference, "formerKind"));
	return json_array_append_new(list, identity) == 0 ? identity : NULL;
}

json_t *cf_row_identities(json_t *row)
{
	json_t *list = json_array(), *difference, *version;
	size_t i, k;

	json_array_foreach (json_object_get(row, "differences"), i, difference) {
		if (!json_object_get(difference, "versions"))
			add_identity(list, difference, json_object_get(difference, "version"));
		json_array_foreach (json_object_get(difference, "versions"), k, version)
			add_identity(list, difference, version);
	}
	json_array_foreach (strcmp(cf_text(row, "level"), "should") == 0 ? list : NULL, i, difference)
		json_object_set(difference, "level", json_object_get(row, "level"));
	if (cf_row_difference(row))
		return list;
	json_t *own = add_identity(list, row, NULL);

	/* Timing decides which request is blamed for a crash, and which one is the first to break an invariant. */
	json_object_del(own, "api");
	if (!cf_flag(row, "crashed") && !json_object_get(row, "foundIn"))
		json_object_set(own, "api", json_object_get(cf_row_decisive_step(row), "api"));
	/* Otherwise all responses of an API that --strict rejects would have one symptom. */
	if (cf_row_kind(row) == CF_KIND_TOLERATED)
		json_object_set(own, "errorCode", cf_at(cf_row_decisive_step(row), "got.errorCode"));
	return list;
}
