/* From what a case found to what it means for this target and this run. */
#include <fnmatch.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/run/verdict/policy.h"
#include "conformance/base/vars.h"
#include "conformance/run/result/row_view.h"
#include "conformance/run/verdict/known.h"
#include "conformance/target/defects.h"

#define ONLY_ALLOWED "--strict rejects a response that is only tolerated: "
#define FORMER_ONLY_ALLOWED "only allowed, and --strict asks for the right answer: "

static void set(json_t *row, enum cf_verdict verdict, const char *reason)
{
	json_object_set_new(row, "verdict", json_string(cf_verdict_word(verdict)));
	json_object_set_new(row, "reason", cf_clean_json(reason));
}

/* Is it ever red? What may be so, and what is only observed, is not: neither the worst answer nor a better one. */
static bool can_be_red(json_t *row)
{
	return strcmp(cf_text(row, "level"), "must") == 0 || strcmp(cf_text(row, "level"), "should") == 0;
}

/* Why a pass-lenient is none for who is strict. */
static const char *only_allowed(json_t *row, char *buf, size_t size)
{
	snprintf(buf, size, ONLY_ALLOWED "%s", cf_text(row, "alternative"));
	if (*cf_text(row, "reason") && strcmp(cf_text(row, "reason"), cf_text(row, "alternative")) != 0)
		snprintf(buf + strlen(buf), size - strlen(buf), " (%s)", cf_text(row, "reason"));
	return buf;
}

/* A failure that weighs less than one. */
static void lighten(json_t *row, enum cf_verdict verdict)
{
	char reason[1600];

	snprintf(reason, sizeof reason, "%s: %s", cf_text(row, "level"), cf_text(row, "reason"));
	set(row, verdict, reason);
}

/* How much does it matter? Wrong data and crashes fail at any level. Else the level of the requirement comes first,
 * then whether the user is strict. Only a harmless failure is lenient (acceptance.h). */
static void weigh(json_t *row, bool strict)
{
	enum cf_verdict verdict = cf_row_verdict(row);
	char reason[1200];

	if (verdict == CF_FAIL && (cf_kind_is_wrong_data(cf_row_kind(row)) || cf_row_kind(row) == CF_KIND_CRASHED))
		return;
	if (!can_be_red(row)) {
		if (verdict == CF_FAIL)
			lighten(row, CF_PASS);
	} else if (strict) {
		if (verdict == CF_PASS_LENIENT)
			set(row, CF_FAIL, only_allowed(row, reason, sizeof reason));
	} else if (verdict == CF_FAIL && cf_flag(row, "harmless")) {
		lighten(row, CF_PASS_LENIENT);
	}
}

static bool names(const char *glob, json_t *row)
{
	return fnmatch(glob, cf_text(row, "id"), 0) == 0 || fnmatch(glob, cf_text(row, "case"), 0) == 0;
}

static bool has_evidence(json_t *row, const struct cf_expected_failure *failure)
{
	return !failure->evidence || cf_flag(json_object_get(cf_row_decisive_step(row), "got"), failure->evidence);
}

const struct cf_expected_failure *cf_policy_failure(json_t *row, const struct cf_profile *profile)
{
	const struct cf_expected_failure *first = NULL;

	for (size_t i = 0; i < profile->nfailures; i++) {
		const struct cf_expected_failure *failure = &profile->failures[i];

		if (!names(failure->glob, row) || !has_evidence(row, failure))
			continue;
		/* The user's entries come first. In a release, a case may fail one way with ZooKeeper and another with
		 * KRaft. */
		if (!failure->is_adopted || (cf_row_verdict(row) == CF_FAIL && cf_policy_is_failure(row, failure)))
			return failure;
		first = first ? first : failure;
	}
	return first;
}

/* Stored profiles quote reasons as earlier releases worded them. `former` replaces the rest of the reason. */
static const struct {
	const char *current, *former;
} rewordings[] = {
	{"expected a response, but", "expected an answer, got none"},
	{"expected no response, got one", "expected no answer, got one"},
	{ONLY_ALLOWED, FORMER_ONLY_ALLOWED},
};

/* What follows these texts in a stored message has changed: names of alternatives, and lengths, which were those of
 * base64 text. It is not compared. */
static const struct {
	const char *former, *current;
} outdated[] = {
	{FORMER_ONLY_ALLOWED, ONLY_ALLOWED},
	{"sent a frame size of", "sent an invalid frame size of"},
	{"announced a frame of", "announced a response frame of"},
	{"a successful write has", "the Produce response reports success, but has"},
	{"are not in order", "are not in ascending order"},
	{"begins before offset", "is out of order"},
	{"ListOffsets: offset ", "ListOffsets: the lookup succeeded"},
	{"Metadata: partition ", "Metadata: the partition indexes"},
	{"is not a replica", "is not in its replica list"},
	{"cases, first ", "cases, first "},
	{"crc says ", "the stored crc is "},
	{"records.length", "records.bytes"},
	/* A tolerated error message used to hide a difference in these fields. */
	{"errorMessage", "recordErrors"},
	{"errorMessage", "activeProducers"},
	{": 1 bytes", ": 1 byte"},
	{"the answer to ", "the response to "},
	{"on: no answer", "on: no response"},
	{"the answer does not tell", "the Fetch response omits"},
	{"further requests with", "more Fetch requests"},
	{"the target does not answer", "the broker no longer responds"},
	{"and no request awaits", "but no request is waiting"},
	{"\"only the metadata is new\"", "\"new\""},
#define CF_X(former, current) {"failed to " former, "failed to " current},
	CF_FORMER_STAGES(CF_X)
#undef CF_X
};

static bool has_prefix(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool begins_with(const char *reason, const struct cf_expected_failure *failure)
{
	const char *message = failure->message;
	char text[1400];

	for (size_t i = 0; i < sizeof rewordings / sizeof *rewordings; i++) {
		const char *at = strstr(reason, rewordings[i].current);

		if (!at)
			continue;
		snprintf(text, sizeof text, "%.*s%s", (int)(at - reason), reason, rewordings[i].former);
		if (has_prefix(text, message))
			return true;
	}
	for (size_t i = 0; i < sizeof outdated / sizeof *outdated; i++) {
		const char *at = strstr(message, outdated[i].former);

		if (!at)
			continue;
		snprintf(text, sizeof text, "%.*s%s", (int)(at - message), message, outdated[i].current);
		if (has_prefix(reason, text))
			return true;
	}
	return has_prefix(reason, message);
}

/* Earlier releases required the word "rejected" in a validator's error message. A case that a stored profile expects
 * to fail for lack of it may now pass, or reach a wrong value in a later step. */
static bool expects_other_wording(const struct cf_expected_failure *failure)
{
	return strstr(failure->message, "errorMessage: expected a text like \"rejected\"") ||
	       strstr(failure->message, "is reported, but without an error message");
}

/* The number of the step that a reason names, or 0. */
static long step_of(const char *reason)
{
	return has_prefix(reason, "step ") ? strtol(reason + strlen("step "), NULL, 10) : 0;
}

/* An earlier release may have given the same failure another kind. */
static bool expects_former_kind(json_t *row, const struct cf_expected_failure *failure)
{
	return failure->kind && cf_had_kind(row, failure->kind);
}

/* Releases up to 0.6.0 ended a case at the first bytes after a response, which they called unreadable. `description`
 * is today's text for those bytes. */
static bool quotes_trailing_bytes(const char *description, const struct cf_expected_failure *failure)
{
	const char *at = strstr(description, CF_MALFORMED);
	char former[1400];

	if (!at || (failure->kind && failure->kind != CF_KIND_UNREADABLE))
		return false;
	snprintf(former, sizeof former, "%.*scannot be read%s", (int)(at - description), description,
		 at + strlen(CF_MALFORMED));
	return begins_with(former, failure);
}

/* Whether the case has met such bytes, and the profile expects it to fail there. The case now goes on, so it may pass,
 * or reach a failure that the profile cannot name. */
static bool expects_trailing_bytes(json_t *row, const struct cf_expected_failure *failure)
{
	json_t *description;
	const char *api;

	json_object_foreach(failure ? json_object_get(row, "trailingBytes") : NULL, api, description)
		if (quotes_trailing_bytes(json_string_value(description), failure))
			return true;
	return false;
}

static bool fits(json_t *row, const struct cf_expected_failure *failure)
{
	if (cf_row_kind(row) == CF_KIND_TRAILING_BYTES && quotes_trailing_bytes(cf_text(row, "reason"), failure))
		return true;
	if (expects_trailing_bytes(row, failure) && !cf_kind_is_wrong_data(cf_row_kind(row)))
		return true;
	if (expects_other_wording(failure) && step_of(failure->message))
		return cf_row_kind(row) == CF_KIND_WRONG_VALUE &&
		       step_of(cf_text(row, "reason")) >= step_of(failure->message);
	return (!failure->kind || failure->kind == cf_row_kind(row) || expects_former_kind(row, failure)) &&
	       begins_with(cf_text(row, "reason"), failure);
}

/* One difference that fits excuses the others, except for wrong data of another kind. */
bool cf_policy_is_failure(json_t *row, const struct cf_expected_failure *failure)
{
	json_t *views = cf_row_views(row), *named = json_array(), *view;
	bool is_excused = true;
	size_t i;

	if (cf_at(cf_row_decisive_step(row), "got." CF_FINDINGS) && fits(row, failure))
		json_array_append(named, row);
	json_array_foreach(views, i, view)
		if (json_array_size(named) == 0 && fits(view, failure))
			json_array_append(named, view);
	json_array_foreach(views, i, view)
		is_excused &= cf_is_known(view, named, CF_FROM_PROFILE);
	json_decref(named);
	json_decref(views);
	return is_excused;
}

static void __attribute__((format(printf, 3, 4))) say(json_t *row, enum cf_verdict verdict, const char *fmt, ...)
{
	char text[1400];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	kt_clean(text);
	set(row, verdict, text);
}

/* Is a lenient answer what is expected to fail? Then it is, when the user is strict, and passes for others. */
static bool expects_lenient(json_t *row, const struct cf_expected_failure *failure, bool strict)
{
	char reason[1200];

	only_allowed(row, reason, sizeof reason);
	bool is_named = (!failure->kind || failure->kind == CF_KIND_TOLERATED) && begins_with(reason, failure);

	if (!(can_be_red(row) && is_named) && !expects_trailing_bytes(row, failure))
		return false;
	if (strict)
		say(row, CF_XFAIL, "%s (%s)", reason, failure->why);
	return true;
}

/* What was found is compared with what is expected, not what it weighs: a profile serves all who use it, strict or not.
 * True when that settles the verdict. */
static bool expect_failure(json_t *row, const struct cf_expected_failure *failure, bool strict)
{
	enum cf_verdict verdict = cf_row_verdict(row);

	if (verdict == CF_FAIL && cf_policy_is_failure(row, failure)) {
		say(row, CF_XFAIL, "%s (%s)", cf_text(row, "reason"), failure->why);
		if (expects_former_kind(row, failure))
			json_object_set_new(row, "outdatedKind",
					    json_sprintf("change \"%s\" to \"%s\"", cf_kinds[failure->kind].code,
							 cf_text(row, "kind")));
		if (failure->fixed_in)
			json_object_set_new(row, "fixedBug",
					    json_sprintf("%s; fixed in Kafka %s", failure->why, failure->fixed_in));
		if (failure->known_bug)
			json_object_set_new(row, "knownBug", json_string(failure->why));
		return true;
	}
	if (verdict == CF_FAIL && failure->kind && failure->kind != cf_row_kind(row))
		say(row, CF_FAIL, "%s; the profile expects a failure of the kind \"%s\", not \"%s\"",
		    cf_text(row, "reason"), cf_kinds[failure->kind].code, cf_text(row, "kind"));
	else if (verdict == CF_FAIL)
		say(row, CF_FAIL, "%s; the profile expects \"%s\" as the failure reason", cf_text(row, "reason"),
		    failure->message);
	if (verdict == CF_PASS_LENIENT && expects_lenient(row, failure, strict))
		return true;
	if (verdict == CF_PASS || verdict == CF_PASS_LENIENT)
		say(row, CF_XPASS, "the case passed, but the profile expects it to fail (%s)", failure->why);
	return verdict != CF_FAIL;
}

/* The row may share its list with another copy of itself. */
static void count_tolerated(json_t *row)
{
	json_t *all = json_array();

	json_array_extend(all, json_object_get(row, "differences"));
	json_array_extend(all, json_object_get(row, "tolerated"));
	json_object_set_new(row, "differences", all);
	json_object_del(row, "tolerated");
}

void cf_policy(json_t *row, const struct cf_profile *profile, bool strict)
{
	const struct cf_expected_failure *failure = cf_policy_failure(row, profile);

	if (failure && (failure->is_adopted || failure->known_bug) && cf_row_verdict(row) != CF_FAIL)
		failure = NULL;
	if (failure && expects_other_wording(failure) && cf_row_verdict(row) == CF_PASS)
		failure = NULL;
	if (expects_trailing_bytes(row, failure) && cf_row_verdict(row) == CF_PASS)
		failure = NULL;
	if (!failure || !expect_failure(row, failure, strict))
		weigh(row, strict);
	if (strict && cf_row_verdict(row) == CF_FAIL && json_object_get(row, "tolerated"))
		count_tolerated(row);
	cf_row_settle_kind(row);
}

void cf_policy_trailing_bytes(json_t *row, json_t *cases, const struct cf_profile *profile)
{
	const char *api = cf_text(cf_row_decisive_step(row), "api"), *why = NULL;
	json_t *other;
	size_t i;

	if (cf_row_verdict(row) != CF_FAIL || cf_row_kind(row) != CF_KIND_TRAILING_BYTES)
		return;
	json_array_foreach(cases, i, other) {
		if (!json_object_get(json_object_get(other, "trailingBytes"), api))
			continue;
		const struct cf_expected_failure *failure = cf_policy_failure(other, profile);

		if (expects_trailing_bytes(other, failure))
			why = failure->why;
		else if (!failure && strcmp(cf_text(other, "level"), "must") == 0)
			return;
	}
	if (why)
		say(row, CF_XFAIL, "%s (%s)", cf_text(row, "reason"), why);
}
