#include "conformance/report/grades.h"

#include <stdarg.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/report/blame.h"
#include "conformance/report/gaps.h"
#include "conformance/report/impact.h"
#include "conformance/report/policy_text.h"
#include "conformance/run/result/cells.h"
#include "conformance/run/result/workflows.h"

struct tally {
	int passed, judged, inconclusive, denied;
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
		bool is_further = cf_flag(failure->row, CF_FURTHER); /* its case is counted with another difference */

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
			if (cf_failure_precedes(failure, *obstacle))
				*obstacle = failure;
		}
	}
	tally->judged += own ? own : foreign;
}

/* For the clients that can connect. */
static void grade(json_t *entry, const struct grading *grading)
{
	const struct cf_workflow *workflow = cf_workflow_find(cf_text(entry, "name"));
	const struct cf_failure *obstacle = NULL;
	struct tally tally = {0};
	enum cf_rating rating;
	json_t *row;
	size_t i;

	json_array_foreach (json_object_get(grading->result, "cases"), i, row)
		if (strcmp(cf_text(row, "workflow"), workflow->name) == 0 && !cf_row_breaks_workflow(row))
			count_row(&tally, row, false);
	count_failures(&tally, workflow, grading, &obstacle);
	rating = tally.worst ? tally.worst->rating : CF_TOLERABLE;
	/* One failure proves a lower grade. A few passes among many inconclusive cases do not prove `works`, and no
	 * number of them does if the cluster denies what every application needs. */
	if (strcmp(cf_text(entry, "status"), CF_NOT_OFFERED) == 0 ||
	    (rating == CF_TOLERABLE &&
	     (tally.passed == 0 || tally.inconclusive > tally.passed || tally.is_core_denied)))
		rating = CF_UNRATED;
	json_object_set_new(entry, "grade", rating == CF_UNRATED ? json_null() : json_string(cf_rating_words[rating]));
	store(entry, &tally);
	if (rating == CF_UNRATED && obstacle && !tally.worst) {
		json_t *phrase = cf_impact_phrase(obstacle->impact);

		json_object_set_new(
			entry, "problem",
			json_sprintf("its cases are stopped by another bug: %s", json_string_value(phrase)));
		json_object_set(entry, "example", json_object_get(obstacle->row, "id"));
		json_decref(phrase);
	}
}

static void apply_gaps(json_t *entry, const struct grading *grading)
{
	json_t *gaps = cf_gaps_of(cf_workflow_find(cf_text(entry, "name")), cf_at(grading->result, "target.apis")),
	       *gap;
	size_t i;

	json_array_foreach (gaps, i, gap) {
		enum cf_rating rating = cf_rating_find(cf_text(entry, "grade"));

		if (rating == CF_UNRATED || rating <= cf_rating_find(cf_text(gap, "grade")) || !is_met(grading, gap))
			continue;
		json_object_del(entry, "example");
		json_object_update_new(entry, json_pack("{s:s, s:o, s:s}", "grade", cf_text(gap, "grade"), "problem",
							cf_impact_phrase(gap), "lacks", cf_text(gap, "lacks")));
	}
	json_decref(gaps);
}

/* A cause lowers only the workflow that is to blame, but applications of those that build on it are affected too. */
static void name_broken_bases(json_t *entry, json_t *entries)
{
	enum cf_rating own = cf_rating_find(cf_text(entry, "grade"));
	json_t *base;
	size_t i;

	json_array_foreach (own == CF_UNRATED ? NULL : entries, i, base) {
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

	if (!grading->lockout || cf_integer(entry, "judged", 0) == 0 ||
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
	json_array_foreach (json_object_get(result, "workflows"), i, entry) {
		grade(entry, &grading);
		apply_gaps(entry, &grading);
	}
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

/* A line with a KIP's number judges only that KIP. The kit's own rules and extensions have a line beside it. */
enum scope { ANY_ORIGIN, PROPOSAL_ONLY, KIT_ONLY };

static const struct subject {
	const char *name, *families[2];
	enum scope scope;
	enum cf_kind kind; /* counts here in a case of any family */
	bool rejects;	   /* a pass needs a request that the broker rejected */
} subjects[] = {
	{"invalid records", {"records", ""}, ANY_ORIGIN, CF_KIND_INVALID_RECORDS, true},
	{"illegal configs", {"configs", ""}, ANY_ORIGIN, CF_KIND_INVALID_CONFIG, true},
	{"validators (KIP-729)", {"validators", ""}, PROPOSAL_ONLY, CF_NKINDS, true},
	{"validators (kit rules)", {"validators", ""}, KIT_ONLY, CF_NKINDS, false},
	{"observers (KIP-388)", {"observer", ""}, PROPOSAL_ONLY, CF_NKINDS, false},
	{"observers (kit rules)", {"observer", ""}, KIT_ONLY, CF_NKINDS, false},
	{"upgrade checks (KIP-1294)", {"mvconfig", "config"}, PROPOSAL_ONLY, CF_NKINDS, true},
	{"upgrade checks (kit rules)", {"mvconfig", "config"}, KIT_ONLY, CF_NKINDS, false},
};

/* A case has the origin of its first requirement. */
static enum scope scope_of(json_t *result, json_t *row)
{
	const char *id = json_string_value(cf_at(row, "requirements[0]"));
	json_t *requirement = id ? json_object_get(json_object_get(result, "requirements"), id) : NULL;

	return strcmp(cf_text(requirement, "origin"), "kit") == 0 ? KIT_ONLY : PROPOSAL_ONLY;
}

static const struct subject *subject_of(json_t *result, json_t *row)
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
	json_t *entry = json_pack("{s:s}", "name", subject->name), *row, *untested = NULL;
	const struct cf_failure *worst = NULL;
	bool has_evidence = !subject->rejects;
	struct tally tally = {0};
	size_t i;

	json_array_foreach (json_object_get(result, "cases"), i, row) {
		if (subject_of(result, row) != subject)
			continue;
		count_row(&tally, row, cf_row_verdict(row) == CF_FAIL || cf_row_verdict(row) == CF_XFAIL);
		/* Earlier releases did not count rejections. */
		has_evidence |= cf_verdict_judged(cf_row_verdict(row)) && cf_integer(row, "rejections", 1) > 0;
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
	else if (tally.judged == 0)
		json_object_set_new(entry, "reason",
				    json_string(untested ? cf_row_why_untested(untested) : "no case was selected"));
	else if (!has_evidence)
		json_object_set_new(entry, "reason", json_string("no case that ran required a rejection"));
	json_object_set_new(entry, "status",
			    json_string(worst ? "fail"
					: has_evidence && tally.judged > tally.inconclusive + tally.denied
						? "pass"
						: CF_UNTESTED));
	add_rules(entry, subject, result);
	json_object_set_new(entry, "selected", json_boolean(untested != NULL));
	return entry;
}

json_t *cf_validation_rows(json_t *result)
{
	struct cf_failures all = cf_failures_blame(result);
	json_t *entries = json_array();

	for (size_t i = 0; i < sizeof subjects / sizeof *subjects; i++) {
		json_t *entry = validation_row(&subjects[i], result, &all);

		if (subjects[i].scope != KIT_ONLY || cf_integer(entry, "judged", 0) > 0)
			json_array_append(entries, entry);
		json_decref(entry);
	}
	cf_failures_fini(&all);
	return entries;
}

/* ---- the headline ---- */

struct headline {
	char text[800];
	int clauses;
};

static __attribute__((format(printf, 2, 3))) void add(struct headline *headline, const char *format, ...)
{
	size_t used = strlen(headline->text);
	va_list ap;

	snprintf(headline->text + used, sizeof headline->text - used, "%s", headline->clauses++ ? "; " : ": ");
	used = strlen(headline->text);
	va_start(ap, format);
	vsnprintf(headline->text + used, sizeof headline->text - used, format, ap);
	va_end(ap);
}

static void add_count(struct headline *headline, size_t count, const char *one, const char *several)
{
	if (count > 0)
		add(headline, "%zu %s", count, count == 1 ? one : several);
}

/* Continues the last clause. */
static void append_count(struct headline *headline, size_t count, const char *one, const char *several)
{
	size_t used = strlen(headline->text);

	if (count > 0)
		snprintf(headline->text + used, sizeof headline->text - used, ", %zu %s", count,
			 count == 1 ? one : several);
}

static void add_kind(struct headline *headline, json_t *result, enum cf_kind kind, const char *text)
{
	size_t count = 0, i;
	json_t *row;

	json_array_foreach (json_object_get(result, "cases"), i, row)
		count += cf_row_verdict(row) == CF_FAIL && cf_row_kind(row) == kind;
	if (count > 0)
		add(headline, "%s (%zu %s)", text, count, count == 1 ? "case" : "cases");
}

static size_t count_workflows(json_t *result, const char *word)
{
	size_t count = 0, i;
	json_t *entry;

	json_array_foreach (json_object_get(result, "workflows"), i, entry)
		count += strcmp(cf_word_for_others(entry), word) == 0;
	return count;
}

/* Returns a member of the first workflow that has it, or NULL. */
static json_t *find_member(json_t *result, const char *name)
{
	json_t *entry;
	size_t i;

	json_array_foreach (json_object_get(result, "workflows"), i, entry)
		if (json_object_get(entry, name))
			return json_object_get(entry, name);
	return NULL;
}

static void add_gates(struct headline *headline, json_t *result)
{
	json_t *baseline = json_object_get(result, "baseline"), *entry;
	size_t i;

	add_count(headline, json_array_size(json_object_get(baseline, "new")), "new failure", "new failures");
	add_count(headline, json_array_size(json_object_get(baseline, "untested")), "case is no longer tested",
		  "cases are no longer tested");
	if (baseline && cf_integer(result, "exit", 0) == KT_EXIT_OK)
		add(headline, "no new failures");
	json_array_foreach (json_object_get(result, "workflows"), i, entry)
		if (cf_workflow_unmet(entry))
			add(headline, "the required workflow %.40s is %.20s", cf_text(entry, "name"),
			    cf_text(entry, "status"));
}

static void add_verdicts(struct headline *headline, json_t *result)
{
	int counts[CF_NVERDICTS], before = headline->clauses;
	char names[CF_CLIENTS_SIZE];

	cf_result_count(result, counts);
	add_kind(headline, result, CF_KIND_CRASHED, "the broker crashes");
	if (find_member(result, "lockedOut"))
		add(headline, "%s cannot connect", cf_clients_text(find_member(result, "lockedOut"), names));
	add_kind(headline, result, CF_KIND_INVALID_RECORDS, "accepts invalid records");
	add_kind(headline, result, CF_KIND_INVALID_CONFIG, cf_open_routes_text(json_object_get(result, "policy")));
	if (headline->clauses == before)
		add_count(headline, (size_t)counts[CF_FAIL], "case fails", "cases fail");
	if (counts[CF_FAIL] == 0) {
		add_count(headline, (size_t)counts[CF_XPASS], "case passes unexpectedly", "cases pass unexpectedly");
		add_count(headline, (size_t)counts[CF_INCONCLUSIVE], "case is inconclusive", "cases are inconclusive");
	}
	add_count(headline, (size_t)counts[CF_ERROR], "case could not be run", "cases could not be run");
	if (cf_integer(result, "exit", 0) == KT_EXIT_OK && !json_object_get(result, "baseline")) {
		add_count(headline, (size_t)counts[CF_PASS] + (size_t)counts[CF_PASS_LENIENT], "case passes",
			  "cases pass");
		append_count(headline, (size_t)counts[CF_PASS_LENIENT], "only leniently", "only leniently");
	}
	add_count(headline, (size_t)counts[CF_XFAIL], "expected failure", "expected failures");
	if (counts[CF_FAIL] == 0 && find_member(result, "lacks"))
		add(headline, "lacks API versions that clients need");
}

static void add_workflows(struct headline *headline, json_t *result)
{
	size_t working = count_workflows(result, CF_WORKS), graded = count_workflows(result, CF_BROKEN), partly = 0, i;
	const char *clients = find_member(result, "lockedOut") ? "with other clients " : "";
	json_t *entry;

	for (enum cf_rating rating = CF_FAILS; rating < CF_UNRATED; rating++)
		graded += count_workflows(result, cf_rating_words[rating]);
	json_array_foreach (json_object_get(result, "workflows"), i, entry)
		partly += strcmp(cf_word_for_others(entry), CF_WORKS) == 0 &&
			  strcmp(cf_text(entry, "status"), CF_UNTESTED) == 0;
	if (graded == 0)
		add(headline, "no workflow was tested");
	else if (partly == graded)
		add(headline, "%s%zu %s partly tested", clients, partly,
		    partly == 1 ? "workflow was" : "workflows were");
	else
		add(headline, "%s%zu of %zu workflows work", clients, working, graded);
	append_count(headline, partly < graded ? partly : 0, "of them only partly tested",
		     "of them only partly tested");
	append_count(headline, count_workflows(result, cf_rating_words[CF_LIMITED]), "is limited", "are limited");
	append_count(headline, count_workflows(result, cf_rating_words[CF_UNSAFE]), "is unsafe", "are unsafe");
	append_count(headline, count_workflows(result, cf_rating_words[CF_FAILS]), "fails", "fail");
	add_count(headline, count_workflows(result, CF_NOT_OFFERED), "more is not offered", "more are not offered");
}

/* Grades go by the worst cause, so this tells apart brokers on which most workflows have a problem. */
static void add_workflow_cases(struct headline *headline, json_t *result)
{
	struct tally tally = {0};
	json_t *row;
	size_t i;

	json_array_foreach (json_object_get(result, "cases"), i, row)
		if (*cf_text(row, "workflow"))
			count_row(&tally, row, cf_row_breaks_workflow(row));
	if (tally.passed < tally.judged)
		add(headline, "%d of %d workflow cases pass", tally.passed, tally.judged);
}

static void add_denials(struct headline *headline, json_t *result)
{
	size_t count = 0, i;
	json_t *row;

	json_array_foreach (json_object_get(result, "cases"), i, row)
		count += cf_flag(row, "denied");
	add_count(headline, count, "case could not run under the cluster's limits",
		  "cases could not run under the cluster's limits");
}

/* Results of earlier releases list no attempts. */
static bool passed_when_repeated(json_t *row)
{
	bool has_met_obstacle = json_object_get(row, "unconfirmed") != NULL;
	json_t *attempt;
	size_t i;

	json_array_foreach (json_object_get(row, "attempts"), i, attempt)
		has_met_obstacle |=
			json_object_get(row, "retriedAfter") && cf_row_verdict(attempt) != cf_row_verdict(row);
	return has_met_obstacle && cf_row_verdict(row) <= CF_PASS_LENIENT;
}

/* The broker may have a fault that strikes too rarely to recur in a repeat. */
static void add_repeats(struct headline *headline, json_t *result)
{
	size_t count = 0, i;
	json_t *row;

	json_array_foreach (json_object_get(result, "cases"), i, row)
		count += passed_when_repeated(row);
	add_count(headline, count, "case passed only when repeated", "cases passed only when repeated");
}

json_t *cf_headline(json_t *result)
{
	json_int_t code = cf_integer(result, "exit", 0);
	struct headline headline = {0};

	snprintf(headline.text, sizeof headline.text, "%s",
		 code == KT_EXIT_OK	      ? "PASS"
		 : code == KT_EXIT_VERDICT    ? "FAIL"
		 : code == KT_EXIT_INCOMPLETE ? "INCOMPLETE"
					      : "ERROR");
	if (*cf_text(json_object_get(result, "policy"), "warning"))
		add(&headline, "%s", cf_text(json_object_get(result, "policy"), "warning"));
	if (cf_flag(result, "interrupted"))
		add(&headline, "the run stopped early");
	else if (cf_result_incomplete(result))
		add(&headline, "%.*s", (int)strlen(cf_result_incomplete(result)) - 1, cf_result_incomplete(result));
	if (cf_rows_show_degradation(json_object_get(result, "cases")))
		add(&headline, "the broker degraded during the run");
	add_gates(&headline, result);
	add_verdicts(&headline, result);
	add_repeats(&headline, result);
	add_denials(&headline, result);
	if (json_object_get(result, "workflows") && !json_object_get(result, "policy"))
		add_workflows(&headline, result);
	add_workflow_cases(&headline, result);
	return cf_clean_json(headline.text);
}
