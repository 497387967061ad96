#include "conformance/report/subjects.h"

#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/report/proposals.h"
#include "conformance/report/wording.h"
#include "conformance/run/result/cells.h"
#include "conformance/run/result/workflows.h"

/* A line with a KIP's number judges only that KIP. The kit's own rules and extensions have a line beside it, and so
 * do the failures that the broker also has without the hook. */
enum scope { ANY_ORIGIN, PROPOSAL_ONLY, KIT_ONLY, OWN_DEFECTS };

static const struct subject {
	const char *name;
	const char *family; /* that a user selects to test it */
	unsigned flag;	    /* of the families of its cases */
	enum scope scope;
	enum cf_kind kind; /* counts here in a case of any family */
	bool rejects;	   /* a pass needs a request that the broker rejected */
	const char *kip;
	const char *item; /* if only the handling of such an item can fail the subject */
} subjects[] = {
	{"invalid records", "records", CF_FAMILY_RECORDS, ANY_ORIGIN, CF_KIND_INVALID_RECORDS, true, NULL,
	 "invalid record"},
	{"illegal configs", "configs", CF_FAMILY_CONFIGS, ANY_ORIGIN, CF_KIND_INVALID_CONFIG, true, NULL,
	 "illegal config"},
	{"validators (KIP-729)", "validators", CF_FAMILY_VALIDATORS, PROPOSAL_ONLY, CF_NKINDS, true, "KIP-729", NULL},
	{"validators (kit rules)", "validators", CF_FAMILY_VALIDATORS, KIT_ONLY, CF_NKINDS, false, NULL, NULL},
	{"observers (KIP-388)", "observer", CF_FAMILY_OBSERVERS, PROPOSAL_ONLY, CF_NKINDS, false, "KIP-388", NULL},
	{"observers (kit rules)", "observer", CF_FAMILY_OBSERVERS, KIT_ONLY, CF_NKINDS, false, NULL, NULL},
	{"upgrade checks (KIP-1294)", "mvconfig", CF_FAMILY_UPGRADES, PROPOSAL_ONLY, CF_NKINDS, true, "KIP-1294", NULL},
	{"upgrade checks (kit rules)", "mvconfig", CF_FAMILY_UPGRADES, KIT_ONLY, CF_NKINDS, false, NULL, NULL},
	{CF_OWN_DEFECTS, "", 0, OWN_DEFECTS, CF_NKINDS, false, NULL, NULL},
};

bool cf_subject_is_kit_only(const char *name)
{
	for (size_t i = 0; i < sizeof subjects / sizeof *subjects; i++)
		if (strcmp(subjects[i].name, name) == 0)
			return subjects[i].scope == KIT_ONLY;
	return false;
}

/* A case has the origin of its first requirement. */
static enum scope scope_of(json_t *result, json_t *row)
{
	const char *id = json_string_value(cf_at(row, "requirements[0]"));
	json_t *requirement = id ? json_object_get(json_object_get(result, "requirements"), id) : NULL;

	return strcmp(cf_text(requirement, "origin"), "kit") == 0 ? KIT_ONLY : PROPOSAL_ONLY;
}

static const struct subject *subject_of_case(json_t *result, json_t *row)
{
	const struct subject *end = subjects + sizeof subjects / sizeof *subjects, *subject;
	unsigned flags = cf_row_family_flags(row);

	for (subject = subjects; subject < end && !*cf_text(row, "workflow"); subject++)
		if ((flags & subject->flag) &&
		    (subject->scope == ANY_ORIGIN || subject->scope == scope_of(result, row)))
			return subject;
	for (subject = subjects; subject < end && *cf_text(row, "workflow"); subject++)
		if (subject->kind == cf_row_kind(row))
			return subject;
	return NULL;
}

static const struct subject *subject_of(json_t *result, json_t *row)
{
	if (*cf_text(row, "lacksControl"))
		return NULL;
	return cf_is_own_defect(row) ? &subjects[sizeof subjects / sizeof *subjects - 1] : subject_of_case(result, row);
}

static bool fails_subject(const struct subject *subject, json_t *row)
{
	return !subject->item || !cf_fails_valid_request(row);
}

/* The worst failure of a subject, or NULL. */
static const struct cf_row *worst_row(const struct subject *subject, json_t *result, const struct cf_failures *all)
{
	const struct cf_row *worst = NULL;

	for (const struct cf_failure *failure = all->v; failure < all->v + all->n; failure++)
		if (subject_of(result, failure->row->json) == subject && fails_subject(subject, failure->row->json) &&
		    (!worst || cf_kinds[failure->row->own.kind].harm < cf_kinds[worst->own.kind].harm))
			worst = failure->row;
	return worst;
}

/* The rows of one subject. */
struct survey {
	struct cf_tally tally;
	struct cf_rule_counts rules;
	json_t *untested; /* the row that may tell why nothing was judged */
	json_t *lacks_control;
	json_t *untried; /* owned; see cf_untried_paths() */
	int hindered;	 /* the cases that have failed at a valid request, other than grids */
	bool has_rejection;
};

static struct survey survey_of(const struct subject *subject, const struct cf_result *result)
{
	struct survey survey = {0};
	json_t *rows = json_array();

	for (const struct cf_row *row = result->rows; row < result->rows + result->nrows; row++) {
		if (subject_of(result->json, row->json) == subject) {
			cf_tally_add(&survey.tally, row, cf_verdict_failed(row->verdict));
			json_array_append(rows, row->json);
			survey.has_rejection |=
				cf_verdict_judged(row->verdict) && cf_integer(row->json, "rejections", 0) > 0;
			survey.hindered +=
				cf_verdict_failed(row->verdict) && !row->is_grid && !fails_subject(subject, row->json);
			survey.untested = survey.untested ? survey.untested : row->json;
		} else if (subject_of_case(result->json, row->json) == subject) {
			if (!survey.lacks_control)
				survey.lacks_control = json_object_get(row->json, "lacksControl");
			survey.tally.inconclusive++;
			survey.untested = row->json;
		}
	}
	survey.rules = cf_count_rules(rows);
	survey.untried = cf_untried_paths(rows);
	json_decref(rows);
	return survey;
}

/* The subject's worst accepted batch, if it harms a consumer; else NULL. */
static const struct cf_row *worst_stopper(const struct subject *subject, json_t *result, const struct cf_causes *causes)
{
	for (const struct cf_cause *cause = causes->v; cause < causes->v + causes->n; cause++)
		if (cause->example->row->consumer_harm && subject_of(result, cause->example->row->json) == subject)
			return cause->example->row;
	return NULL;
}

/* Returns a new phrase for a subject that has not failed, if valid requests have; else NULL. */
static json_t *limits_of(const struct subject *subject, const struct survey *survey)
{
	if (!subject->item)
		return NULL;
	if (survey->untried)
		return json_sprintf("no %s was accepted; %s", subject->item, json_string_value(survey->untried));
	if (survey->hindered)
		return json_sprintf("no %s was accepted; %d %s at a valid request", subject->item, survey->hindered,
				    survey->hindered == 1 ? "case fails" : "cases fail");
	return NULL;
}

static json_t *subject_entry(const struct subject *subject, const struct cf_result *result,
			     const struct cf_failures *all, const struct cf_causes *causes)
{
	json_t *entry = json_pack("{s:s, s:s}", "name", subject->name, "family", subject->family);
	const struct cf_row *worst = worst_row(subject, result->json, all);
	const struct cf_row *stopper = worst_stopper(subject, result->json, causes);
	struct survey survey = survey_of(subject, result);
	const struct cf_tally *tally = &survey.tally;
	bool has_evidence = !subject->rejects || survey.has_rejection;
	bool passes = has_evidence && !survey.lacks_control &&
		      tally->judged - survey.hindered > tally->inconclusive + tally->denied + survey.hindered;
	json_t *limits = worst ? NULL : limits_of(subject, &survey);

	cf_tally_write(entry, tally);
	if (stopper)
		survey.rules.example = NULL;
	if (stopper && !survey.rules.has_crash)
		json_object_update_new(entry, json_pack("{s:o, s:s}", "problem", cf_batch_phrase(stopper->json),
							"example", stopper->id));
	else if (worst)
		json_object_update_new(entry, json_pack("{s:o, s:s}", "problem",
							worst->own.kind ? cf_row_consequence(worst->json)
									: json_string(worst->own.reason),
							"example", worst->id));
	else if (limits)
		json_object_update_new(entry, json_pack("{s:O, s:O}", "reason", limits, "notTried", limits));
	else if (survey.lacks_control)
		json_object_set(entry, "reason", survey.lacks_control);
	else if (tally->judged == 0 && !cf_is_own_defect(survey.untested))
		json_object_set_new(
			entry, "reason",
			json_string(survey.untested ? cf_row_why_untested(survey.untested) : "no case was selected"));
	else if (!has_evidence && tally->judged > 0)
		json_object_set_new(entry, "reason", json_string("no case that ran required a rejection"));
	json_object_set_new(entry, "status", json_string(worst ? "fail" : passes ? "pass" : CF_UNTESTED));
	cf_describe_rules(entry, &survey.rules);
	json_object_set_new(entry, "selected", json_boolean(survey.untested != NULL));
	if (subject->kip)
		cf_describe_coverage(entry, subject->kip, result->json);
	if (worst && subject->scope == OWN_DEFECTS)
		json_object_set_new(entry, "problem", json_sprintf("%s: %s", worst->id, worst->own_defect));
	json_decref(limits);
	json_decref(survey.untried);
	return entry;
}

json_t *cf_subjects_judge(const struct cf_result *result, const struct cf_failures *failures,
			  const struct cf_causes *causes)
{
	json_t *entries = json_array();

	for (size_t i = 0; i < sizeof subjects / sizeof *subjects; i++) {
		json_t *entry = subject_entry(&subjects[i], result, failures, causes);

		if (subjects[i].kip || (subjects[i].scope == ANY_ORIGIN && !cf_is_about_proposals(result->json)) ||
		    cf_integer(entry, "judged", 0) > 0)
			json_array_append(entries, entry);
		json_decref(entry);
	}
	return entries;
}

void cf_tally_write(json_t *entry, const struct cf_tally *tally)
{
	json_object_update_new(entry, json_pack("{s:i, s:i, s:i, s:o*}", "passed", tally->passed, "judged",
						tally->judged, "inconclusive", tally->inconclusive, "denied",
						tally->denied ? json_integer(tally->denied) : NULL));
}
