#include "conformance/report/grades.h"

#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/report/blame.h"
#include "conformance/report/impact.h"
#include "conformance/report/proposals.h"
#include "conformance/run/result/cells.h"
#include "conformance/run/result/witnesses.h"
#include "conformance/run/result/workflows.h"
#include "conformance/suite/invariant.h"

struct tally {
	int passed, judged, inconclusive, denied;
	int stopped; /* those of the inconclusive cases that a known fault has kept from their subject */
	bool is_core_denied;
	const struct cf_failure *worst;
};

static void count_row(struct tally *tally, json_t *row, bool failed)
{
	enum cf_verdict verdict = cf_row_verdict(row);

	tally->judged += cf_verdict_judged(verdict);
	tally->passed += cf_verdict_judged(verdict) && !failed;
	tally->denied += cf_flag(row, "denied");
	tally->is_core_denied |= cf_flag(row, "core") && (cf_flag(row, "denied") || cf_flag(row, "mayBeDenied"));
	tally->inconclusive += verdict == CF_INCONCLUSIVE || verdict == CF_ERROR;
	tally->stopped += cf_row_is_blocked(row);
}

static void store(json_t *entry, const struct tally *tally)
{
	json_object_update_new(entry, json_pack("{s:i, s:i, s:i}", "passed", tally->passed, "judged", tally->judged,
						"inconclusive", tally->inconclusive));
	if (tally->denied)
		json_object_set_new(entry, "denied", json_integer(tally->denied));
	if (!tally->worst)
		return;
	json_object_set_new(entry, "problem", cf_impact_phrase(tally->worst->impact));
	json_object_set(entry, "example", json_object_get(tally->worst->row, "id"));
	if (cf_kind_is_gap(cf_row_kind(tally->worst->row)))
		json_object_set(entry, "lacks", json_object_get(tally->worst->row, "lacks"));
}

/* ---- workflows ---- */

struct grading {
	json_t *result;
	struct cf_failures all;
	const struct cf_failure *lockout; /* the best example of a client that cannot connect, or NULL */
	json_t *locked_out;		  /* the names of such clients */
};

/* Whether an impact applies to a client that can connect. */
static bool is_met(const struct grading *grading, json_t *impact)
{
	json_t *names = json_object_get(impact, "clients");

	for (size_t i = 0; i < json_array_size(names); i++)
		if (!cf_contains(grading->locked_out, json_array_get(names, i)))
			return true;
	return json_array_size(names) == 0;
}

/* Whether another difference of the same case is blamed on the case's own workflow. */
static bool has_blamed_difference(const struct cf_failures *all, const struct cf_failure *failure)
{
	for (const struct cf_failure *other = all->v; other < all->v + all->n; other++)
		if (other->blamed == failure->own &&
		    json_object_get(other->row, "id") == json_object_get(failure->row, "id"))
			return true;
	return false;
}

/* A case that another workflow's bug has stopped counts as inconclusive, and as passed if it ran to its end anyway. */
static void count_failures(struct tally *tally, const struct cf_workflow *workflow, const struct grading *grading,
			   const struct cf_failure **obstacle)
{
	const struct cf_failures *all = &grading->all;
	int own = 0, foreign = 0;

	for (const struct cf_failure *failure = all->v; failure < all->v + all->n; failure++) {
		bool is_further = cf_flag(failure->row, CF_FURTHER) || /* its case is counted with another difference */
				  cf_kind_is_gap(cf_row_kind(failure->row));

		if (failure->blamed == workflow) {
			*(failure->own == workflow ? &own : &foreign) += !is_further || failure->own != workflow;
			if (is_met(grading, failure->impact) && cf_failure_precedes(failure, tally->worst))
				tally->worst = failure;
		} else if (failure->own == workflow && !is_further && cf_flag(failure->row, "completed") &&
			   !has_blamed_difference(all, failure)) {
			count_row(tally, failure->row, false);
		} else if (failure->own == workflow && !is_further && has_blamed_difference(all, failure)) {
			own++;
		} else if (failure->own == workflow && !is_further) {
			tally->inconclusive++;
			tally->stopped++;
			if (cf_failure_precedes(failure, *obstacle))
				*obstacle = failure;
		}
	}
	tally->judged += own ? own : foreign;
}

/* The fault that has blocked a case is an obstacle. It is the workflow's own if no client can do without that API. */
static void note_blocker(struct tally *tally, json_t *row, const struct grading *grading,
			 const struct cf_failure **obstacle)
{
	const struct cf_failures *all = &grading->all;
	const char *workflow = cf_text(row, "workflow");

	for (const struct cf_failure *failure = all->v; failure < all->v + all->n; failure++) {
		if (!json_equal(json_object_get(failure->row, "id"), json_object_get(row, CF_BLOCKED_BY)) ||
		    cf_flag(failure->row, CF_FURTHER))
			continue;
		bool is_own = cf_flag(row, "core") && failure->rating == CF_FAILS &&
			      json_object_get(failure->row, CF_BROKEN_API) &&
			      !json_object_get(failure->row, CF_WORKS_UP_TO) &&
			      cf_workflow_sends(cf_workflow_find(workflow), cf_row_broken_api(failure->row)) &&
			      !cf_is_refuted(failure->row, grading->result, workflow);
		const struct cf_failure **slot = is_own ? &tally->worst : obstacle;

		if (cf_failure_precedes(failure, *slot))
			*slot = failure;
	}
}

/* An invariant is broken in the responses of many cases, but has one row. It lowers each workflow that sends its API.
 */
static void note_invariants(struct tally *tally, const struct cf_workflow *workflow, const struct grading *grading)
{
	const struct cf_failures *all = &grading->all;

	for (const struct cf_failure *failure = all->v; tally->judged > 0 && failure < all->v + all->n; failure++)
		if (strcmp(cf_text(failure->row, "family"), CF_INVARIANTS) == 0 && failure->rating == CF_FAILS &&
		    cf_workflow_sends(workflow, cf_row_api(failure->row)) && is_met(grading, failure->impact) &&
		    !cf_is_refuted(failure->row, grading->result, workflow->name) &&
		    cf_failure_precedes(failure, tally->worst))
			tally->worst = failure;
}

/* One failure proves a lower grade. `works` needs a witness that has done its task, and then the cases that another
 * fault has stopped say nothing. Without a witness, the core cases stand in for it. A few passes among many
 * inconclusive cases prove nothing, and no number of them does if a core case was omitted or denied. */
static bool is_shown_to_work(json_t *entry, const struct tally *tally)
{
	json_t *witnesses = json_object_get(entry, "witnesses");

	if (tally->is_core_denied || cf_integer(entry, "coreOmitted", 0) > 0)
		return false;
	if (json_array_size(witnesses) == 0)
		return tally->passed > 0 && tally->inconclusive <= tally->passed && !cf_flag(entry, "partial");
	return cf_witnesses_count(witnesses, CF_TASK_DONE) > 0 && tally->inconclusive - tally->stopped <= tally->passed;
}

/* For the clients that can connect. */
static void grade(json_t *entry, const struct grading *grading)
{
	const struct cf_workflow *workflow = cf_workflow_find(cf_text(entry, "name"));
	const struct cf_failure *obstacle = NULL;
	struct tally tally = {0};
	static const char *const derived[] = {"denied",	     "problem",	     "example",	 "lacks",
					      "brokenBases", "otherClients", "lockedOut"};
	enum cf_rating rating;
	json_t *row;
	size_t i;

	for (i = 0; i < sizeof derived / sizeof *derived; i++)
		json_object_del(entry, derived[i]);
	json_array_foreach (json_object_get(grading->result, "cases"), i, row) {
		if (strcmp(cf_text(row, "workflow"), workflow->name) != 0 || cf_row_breaks_workflow(row))
			continue;
		count_row(&tally, row, false);
		if (cf_row_is_blocked(row))
			note_blocker(&tally, row, grading, &obstacle);
	}
	count_failures(&tally, workflow, grading, &obstacle);
	note_invariants(&tally, workflow, grading);
	rating = tally.worst ? tally.worst->rating : CF_TOLERABLE;
	if (strcmp(cf_text(entry, "status"), CF_NOT_OFFERED) == 0 ||
	    (rating == CF_TOLERABLE && !is_shown_to_work(entry, &tally)))
		rating = CF_UNRATED;
	json_object_set_new(entry, "grade", rating == CF_UNRATED ? json_null() : json_string(cf_rating_words[rating]));
	store(entry, &tally);
	if (rating == CF_UNRATED && obstacle && !tally.worst) {
		json_t *phrase = cf_impact_phrase(obstacle->impact);

		json_object_set_new(entry, "problem",
				    json_sprintf("its cases are stopped by %s%s: %s",
						 obstacle->blamed ? "a bug of " : "another bug",
						 obstacle->blamed ? obstacle->blamed->name : "",
						 json_string_value(phrase)));
		json_object_set(entry, "example", json_object_get(obstacle->row, "id"));
		json_decref(phrase);
	}
}

bool cf_is_partly_tested(json_t *entry)
{
	return cf_flag(entry, "partial") && cf_integer(entry, "passed", 0) > 0 &&
	       strcmp(cf_word_for_others(entry), CF_UNTESTED) == 0;
}

bool cf_is_unselected(json_t *entry)
{
	return json_array_size(json_object_get(entry, "cases")) == 0 && !cf_flag(entry, "selected") &&
	       !cf_flag(entry, "required") && !*cf_text(entry, "grade");
}

/* A cause lowers only the workflow that is to blame, but applications of those that build on it are affected too. */
static void name_broken_bases(json_t *entry, json_t *entries)
{
	enum cf_rating own = cf_rating_find(cf_text(entry, "grade"));
	json_t *base;
	size_t i;

	json_array_foreach (own == CF_UNRATED && !cf_is_partly_tested(entry) ? NULL : entries, i, base) {
		const char *name = cf_text(base, "name"), *remark = cf_line_of(entry).remark;
		const char *joint = json_object_get(entry, "brokenBases") ? ", and on"
				    : *remark				  ? "; builds on"
									  : "builds on";
		enum cf_rating rating = cf_rating_find(cf_text(base, "grade"));

		if (rating > CF_UNSAFE || !cf_workflow_builds_on(cf_text(entry, "name"), name))
			continue;
		json_object_set_new(entry, "problem",
				    json_sprintf("%s%s %s, which %s", remark, joint, name,
						 rating == CF_FAILS ? "fails" : "is unsafe"));
		json_array_append_new(cf_array_member(entry, "brokenBases"), json_string(name));
	}
}

const char *cf_clients_text(json_t *names, char text[CF_CLIENTS_SIZE])
{
	json_t *name;
	size_t i, used = 0;

	snprintf(text, CF_CLIENTS_SIZE, "clients");
	json_array_foreach (names, i, name) {
		const char *joint = i + 1 < json_array_size(names) ? ", " : " and ";

		snprintf(text + used, CF_CLIENTS_SIZE - used, "%s%s", i ? joint : "", cf_locked_out_name(name));
		used = strlen(text);
	}
	return text;
}

const char *cf_word_for_others(json_t *entry)
{
	json_t *others = json_object_get(entry, "otherClients");

	if (!others)
		return cf_line_of(entry).word;
	return *cf_text(others, "grade") ? cf_text(others, "grade") : CF_UNTESTED;
}

/* Connecting is part of every workflow. */
static void apply_lockout(json_t *entry, const struct grading *grading)
{
	const char *problem = cf_text(entry, "problem");
	char names[CF_CLIENTS_SIZE];

	if (!grading->lockout || cf_integer(entry, "judged", 0) + cf_integer(entry, "inconclusive", 0) == 0 ||
	    strcmp(cf_text(entry, "status"), CF_NOT_OFFERED) == 0)
		return;
	json_object_set_new(entry, "otherClients",
			    json_pack("{s:O, s:O*, s:O*}", "grade", json_object_get(entry, "grade"), "problem",
				      json_object_get(entry, "problem"), "example", json_object_get(entry, "example")));
	json_object_set_new(entry, "problem",
			    json_sprintf("%s cannot connect; for others: %s%s%s",
					 cf_clients_text(grading->locked_out, names), cf_word_for_others(entry),
					 *problem ? ": " : "", problem));
	json_object_set_new(entry, "grade", json_string(cf_rating_words[CF_FAILS]));
	json_object_set(entry, "example", json_object_get(grading->lockout->row, "id"));
	json_object_set(entry, "lockedOut", grading->locked_out);
}

static void note_lockout(struct grading *grading, const struct cf_failure *failure)
{
	json_t *name;
	size_t i;

	if (cf_failure_precedes(failure, grading->lockout))
		grading->lockout = failure;
	json_array_foreach (json_object_get(failure->impact, "clients"), i, name)
		cf_append_unique(grading->locked_out, json_incref(name));
}

void cf_workflows_grade(json_t *result)
{
	struct grading grading = {.result = result, .all = cf_failures_blame(result), .locked_out = json_array()};
	json_t *entry;
	size_t i;

	for (i = 0; i < grading.all.n; i++)
		if (cf_failure_locks_out(&grading.all.v[i]))
			note_lockout(&grading, &grading.all.v[i]);
	json_array_foreach (json_object_get(result, "workflows"), i, entry)
		grade(entry, &grading);
	json_array_foreach (json_object_get(result, "workflows"), i, entry)
		name_broken_bases(entry, json_object_get(result, "workflows"));
	json_array_foreach (json_object_get(result, "workflows"), i, entry)
		apply_lockout(entry, &grading);
	json_decref(grading.locked_out);
	cf_failures_fini(&grading.all);
}

/* Results of earlier releases have only a status. */
struct cf_line cf_line_of(json_t *entry)
{
	const char *status = cf_text(entry, "status"), *problem = cf_text(entry, "problem");
	struct cf_line line = {.word = cf_text(entry, "grade"), .remark = cf_text(entry, "reason")};
	bool is_broken = strcmp(status, CF_BROKEN) == 0;
	json_int_t inconclusive = cf_integer(entry, "inconclusive", 0);

	if (!*line.word)
		line.word = json_object_get(entry, "grade") ? CF_UNTESTED : status;
	if (*problem && strcmp(status, CF_NOT_OFFERED) != 0)
		line.remark = problem;
	else if (is_broken && json_object_get(entry, "grade") && !cf_workflow_unmet(entry))
		line.remark = "";
	if (!*line.remark && strcmp(line.word, CF_WORKS) == 0 && json_object_get(entry, "witnesses") &&
	    json_array_size(json_object_get(entry, "witnesses")) == 0)
		line.remark = "by its core cases; no real client ran";
	if (strcmp(status, CF_NOT_OFFERED) == 0)
		return (struct cf_line){
			.word = CF_NOT_OFFERED, .remark = line.remark, .is_bad = cf_workflow_unmet(entry)};
	line.inconclusive = inconclusive;
	if (cf_integer(entry, "judged", 0) > 0 || inconclusive > 0)
		snprintf(line.passed, sizeof line.passed, "%lld/%lld", cf_integer(entry, "passed", 0),
			 cf_integer(entry, "judged", 0));
	snprintf(line.counts, sizeof line.counts, inconclusive ? "%s, %lld inconclusive" : "%s", line.passed,
		 inconclusive);
	line.denied = cf_integer(entry, "denied", 0);
	if (line.denied)
		snprintf(line.counts + strlen(line.counts), sizeof line.counts - strlen(line.counts), "%s%lld denied",
			 *line.counts ? ", " : "", line.denied);
	line.is_bad = cf_rating_find(line.word) <= CF_UNSAFE || strcmp(line.word, CF_BROKEN) == 0 ||
		      strcmp(line.word, "fail") == 0 || cf_workflow_unmet(entry);
	return line;
}

/* ---- validation ---- */

/* A line with a KIP's number judges only that KIP. The kit's own rules and extensions have a line beside it, and so
 * do the failures that the broker also has without the hook. */
enum scope { ANY_ORIGIN, PROPOSAL_ONLY, KIT_ONLY, OWN_DEFECTS };

static const struct subject {
	const char *name, *families[2];
	enum scope scope;
	enum cf_kind kind; /* counts here in a case of any family */
	bool rejects;	   /* a pass needs a request that the broker rejected */
	const char *kip;
} subjects[] = {
	{"invalid records", {"records", ""}, ANY_ORIGIN, CF_KIND_INVALID_RECORDS, true, NULL},
	{"illegal configs", {"configs", ""}, ANY_ORIGIN, CF_KIND_INVALID_CONFIG, true, NULL},
	{"validators (KIP-729)", {"validators", ""}, PROPOSAL_ONLY, CF_NKINDS, true, "KIP-729"},
	{"validators (kit rules)", {"validators", ""}, KIT_ONLY, CF_NKINDS, false, NULL},
	{"observers (KIP-388)", {"observer", ""}, PROPOSAL_ONLY, CF_NKINDS, false, "KIP-388"},
	{"observers (kit rules)", {"observer", ""}, KIT_ONLY, CF_NKINDS, false, NULL},
	{"upgrade checks (KIP-1294)", {"mvconfig", "config"}, PROPOSAL_ONLY, CF_NKINDS, true, "KIP-1294"},
	{"upgrade checks (kit rules)", {"mvconfig", "config"}, KIT_ONLY, CF_NKINDS, false, NULL},
	{CF_OWN_DEFECTS, {"", ""}, OWN_DEFECTS, CF_NKINDS, false, NULL},
};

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
	const char *family = cf_text(row, "family");

	for (subject = subjects; subject < end && *family && !*cf_text(row, "workflow"); subject++)
		if ((strcmp(family, subject->families[0]) == 0 || strcmp(family, subject->families[1]) == 0) &&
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

/* A row that passes counts its rules, and one that fails names the values that the broker has accepted. */
static void add_rules(json_t *entry, const struct subject *subject, json_t *result)
{
	struct cf_rule_counts counts = {0};
	json_t *row;
	size_t i;

	json_array_foreach (json_object_get(result, "cases"), i, row)
		if (subject_of(result, row) == subject)
			cf_count_rules(row, &counts);
	cf_describe_rules(entry, &counts);
}

static json_t *validation_row(const struct subject *subject, json_t *result, const struct cf_failures *all)
{
	json_t *entry = json_pack("{s:s, s:s}", "name", subject->name, "family", subject->families[0]);
	json_t *row, *untested = NULL;
	const struct cf_failure *worst = NULL;
	bool has_evidence = !subject->rejects;
	json_t *lacks_control = NULL;
	struct tally tally = {0};
	size_t i;

	json_array_foreach (json_object_get(result, "cases"), i, row) {
		if (subject_of_case(result, row) == subject && subject_of(result, row) != subject) {
			lacks_control = lacks_control ? lacks_control : json_object_get(row, "lacksControl");
			tally.inconclusive++;
			untested = row;
		}
		if (subject_of(result, row) != subject)
			continue;
		count_row(&tally, row, cf_row_verdict(row) == CF_FAIL || cf_row_verdict(row) == CF_XFAIL);
		has_evidence |= cf_verdict_judged(cf_row_verdict(row)) && cf_integer(row, "rejections", 0) > 0;
		untested = untested ? untested : row;
	}
	for (const struct cf_failure *failure = all->v; failure < all->v + all->n; failure++)
		if (subject_of(result, failure->row) == subject &&
		    (!worst || cf_kinds[cf_row_kind(failure->row)].harm < cf_kinds[cf_row_kind(worst->row)].harm))
			worst = failure;
	store(entry, &tally);
	if (worst)
		json_object_update_new(entry, json_pack("{s:O, s:O}", "problem",
							*cf_text(worst->impact, "consequence")
								? json_object_get(worst->impact, "consequence")
								: json_object_get(worst->row, "reason"),
							"example", json_object_get(worst->row, "id")));
	else if (lacks_control)
		json_object_set(entry, "reason", lacks_control);
	else if (tally.judged == 0 && !cf_is_own_defect(untested))
		json_object_set_new(entry, "reason",
				    json_string(untested ? cf_row_why_untested(untested) : "no case was selected"));
	else if (!has_evidence && tally.judged > 0)
		json_object_set_new(entry, "reason", json_string("no case that ran required a rejection"));
	json_object_set_new(
		entry, "status",
		json_string(worst ? "fail"
			    : has_evidence && !lacks_control && tally.judged > tally.inconclusive + tally.denied
				    ? "pass"
				    : CF_UNTESTED));
	add_rules(entry, subject, result);
	json_object_set_new(entry, "selected", json_boolean(untested != NULL));
	if (subject->kip)
		cf_describe_coverage(entry, subject->kip, result);
	if (worst && subject->scope == OWN_DEFECTS)
		json_object_set_new(
			entry, "problem",
			json_sprintf("%s: %s", cf_text(worst->row, "id"), cf_text(worst->row, "ownDefect")));
	return entry;
}

json_t *cf_validation_rows(json_t *result)
{
	struct cf_failures all = cf_failures_blame(result);
	json_t *entries = json_array();

	for (size_t i = 0; i < sizeof subjects / sizeof *subjects; i++) {
		json_t *entry = validation_row(&subjects[i], result, &all);

		if (subjects[i].kip || (subjects[i].scope == ANY_ORIGIN && !cf_is_about_proposals(result)) ||
		    cf_integer(entry, "judged", 0) > 0)
			json_array_append(entries, entry);
		json_decref(entry);
	}
	cf_failures_fini(&all);
	return entries;
}
