#include "conformance/report/headline.h"

#include <stdarg.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/vars.h"
#include "conformance/report/policy_text.h"
#include "conformance/report/priorities.h"
#include "conformance/report/proposals.h"
#include "conformance/report/rows.h"
#include "conformance/report/wording.h"
#include "conformance/run/result/cells.h"
#include "conformance/run/result/workflows.h"

enum { TWO_LINES = 2 * 120, LONGEST_CAUSE = 110 };

struct headline {
	char text[2000];
	int clauses;
	size_t essential; /* the length of the part that is never cut */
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

static size_t count_workflows(json_t *workflows, const char *word)
{
	size_t count = 0, i;
	json_t *entry;

	json_array_foreach (workflows, i, entry)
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

/* A cause's consequence goes on after a semicolon with details, which "Fix first" has. */
static size_t summary_length(json_t *cause)
{
	return strcspn(cf_text(cause, "consequence"), ";");
}

static bool repeats_one_of(json_t *cause, json_t *const *named, size_t n)
{
	size_t length = summary_length(cause);

	for (size_t i = 0; i < n; i++)
		if (summary_length(named[i]) == length &&
		    strncmp(cf_text(named[i], "consequence"), cf_text(cause, "consequence"), length) == 0)
			return true;
	return false;
}

static void add_cause(struct headline *headline, json_t *cause)
{
	const char *text = cf_text(cause, "consequence"), *when = cf_text(cause, "when");
	size_t length = summary_length(cause);
	char names[CF_CLIENTS_SIZE];

	if (cf_rank_find(cf_text(cause, "rank")) == CF_RANK_NO_CONNECTION)
		add(headline, "%s cannot connect", cf_clients_text(json_object_get(cause, "clients"), names));
	else
		add(headline, "%.*s%s%s%s", (int)MIN(length, LONGEST_CAUSE), text, length > LONGEST_CAUSE ? "..." : "",
		    *when ? ", " : "", when);
}

/* Names the first causes that no baseline knows, and counts the harmful ones behind them. A difference is named only
 * if nothing is worse. */
static void add_causes(struct headline *headline, json_t *result)
{
	size_t nnamed = 0, unnamed[CF_RANK_DIFFERENCE + 1] = {0}, crashes = 0, i;
	json_t *named[CF_PRIORITIES], *cause;

	json_array_foreach (json_object_get(result, "causes"), i, cause) {
		enum cf_rank rank = cf_rank_find(cf_text(cause, "rank"));

		if (!*cf_text(cause, "consequence") || strcmp(cf_text(cause, "baseline"), "known") == 0 ||
		    (json_object_get(result, "policy") && cf_kinds[cf_row_kind(cause)].harm == CF_ACCEPTED_INVALID))
			continue;
		if (nnamed < CF_PRIORITIES && !repeats_one_of(cause, named, nnamed) &&
		    (nnamed == 0 || rank < CF_RANK_DIFFERENCE)) {
			add_cause(headline, cause);
			named[nnamed++] = cause;
		} else if (cf_row_kind(cause) == CF_KIND_CRASHED) {
			crashes++;
		} else {
			unnamed[rank]++;
		}
	}
	add_count(headline, unnamed[CF_RANK_NO_CONNECTION] + unnamed[CF_RANK_ORDINARY_TASK],
		  "more cause stops ordinary tasks", "more causes stop ordinary tasks");
	add_count(headline, crashes + unnamed[CF_RANK_CRASH], "more cause crashes the broker",
		  "more causes crash the broker");
	add_count(headline, unnamed[CF_RANK_WRONG_DATA], "more cause gives wrong data", "more causes give wrong data");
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

/* The row that makes a workflow fail or unsafe, or NULL. */
static const struct cf_row *breaking_row(const struct cf_grades *grades, const struct cf_judgement *grade)
{
	return grade->is_locked_out ? grades->lockout->row : grade->rating <= CF_UNSAFE ? grade->worst->row : NULL;
}

enum excuse { NO_EXCUSE, KAFKA_BUG, PROFILE, BASELINE, EXCUSES };

static enum excuse excuse_of(const struct cf_row *row)
{
	return !row ? NO_EXCUSE : row->is_kafka_bug ? KAFKA_BUG : row->verdict == CF_XFAIL ? PROFILE : BASELINE;
}

/* Names what keeps the broken workflows from failing the run. Each kind of excuse has one clause. */
static void add_excuses(struct headline *headline, const struct cf_grades *grades)
{
	static const char *const words[EXCUSES] = {[KAFKA_BUG] = "a known bug of Kafka",
						   [PROFILE] = "expected by the profile",
						   [BASELINE] = "known to the baseline"};
	const struct cf_judgement *end = grades->v + grades->n;
	size_t unnamed[EXCUSES] = {0};

	for (const struct cf_judgement *grade = grades->v; grade < end; grade++)
		unnamed[excuse_of(breaking_row(grades, grade))]++;
	for (const struct cf_judgement *grade = grades->v; grade < end; grade++) {
		const struct cf_row *row = breaking_row(grades, grade);
		enum excuse excuse = excuse_of(row);

		if (!row || unnamed[excuse] == 0)
			continue;
		add(headline, "%s %s (%s: %.60s)", grade->coverage->workflow->name,
		    grade->rating == CF_UNSAFE && !grade->is_locked_out ? "is unsafe" : "fails", words[excuse],
		    row->id);
		append_count(headline, unnamed[excuse] - 1, "more broken workflow has that excuse",
			     "more broken workflows have that excuse");
		unnamed[excuse] = 0;
	}
}

static void add_missing_acls(struct headline *headline, const struct cf_grades *grades)
{
	size_t count = 0;

	for (const struct cf_judgement *grade = grades->v; grade < grades->v + grades->n; grade++)
		count += grade->outcome == CF_INCONCLUSIVE;
	add_count(headline, count, "workflow is untested for lack of an ACL",
		  "workflows are untested for lack of ACLs");
}

static void add_verdicts(struct headline *headline, json_t *result)
{
	int counts[CF_NVERDICTS];

	cf_result_count(result, counts);
	add_causes(headline, result);
	int before = headline->clauses;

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
}

static void add_workflows(struct headline *headline, json_t *result)
{
	json_t *shown = cf_shown_workflows(result);
	size_t graded = 0, partly = count_workflows(shown, CF_PARTLY_TESTED);
	const char *clients = find_member(result, "lockedOut") ? "with other clients " : "";

	for (size_t i = 0; i < json_array_size(shown); i++) /* for the clients that can connect */
		partly += cf_is_partly_tested(json_array_get(shown, i));
	for (enum cf_rating rating = CF_FAILS; rating < CF_UNRATED; rating++)
		graded += count_workflows(shown, cf_rating_words[rating]);
	if (graded > 0)
		add(headline, "%s%zu of %zu workflows work", clients, count_workflows(shown, CF_WORKS), graded);
	else if (partly > 0)
		add(headline, "%s%zu %s partly tested", clients, partly,
		    partly == 1 ? "workflow was" : "workflows were");
	else if (json_array_size(shown) > 0)
		add(headline, "no workflow was tested");
	append_count(headline, count_workflows(shown, cf_rating_words[CF_LIMITED]), "is limited", "are limited");
	append_count(headline, count_workflows(shown, cf_rating_words[CF_UNSAFE]), "is unsafe", "are unsafe");
	append_count(headline, count_workflows(shown, cf_rating_words[CF_FAILS]), "fails", "fail");
	add_count(headline, graded ? partly : 0, "more was partly tested", "more were partly tested");
	headline->essential = strlen(headline->text);
	add_count(headline, count_workflows(shown, CF_NOT_OFFERED), "more is not offered", "more are not offered");
	json_decref(shown);
}

static void add_proposals(struct headline *headline, json_t *subjects)
{
	json_t *entry;
	size_t i;

	json_array_foreach (subjects, i, entry) {
		const char *status = cf_text(entry, "status"), *kip = cf_text(entry, "kip");

		if (strcmp(cf_text(entry, "name"), CF_OWN_DEFECTS) == 0)
			add(headline, "the broker has defects of its own");
		else if (*kip && strcmp(status, CF_PARTLY_TESTED) == 0)
			add(headline, "%s was partly tested (%s)", kip, cf_text(entry, "reason"));
		else if (*kip && strcmp(status, "pass") == 0)
			add(headline, "%s passes (all %lld requirements tested)", kip, cf_integer(entry, "tested", 0));
		else if (*kip)
			add(headline, "%s %s", kip, strcmp(status, "fail") == 0 ? "fails" : "is untested");
	}
}

/* A pass of all cases says little about the rules that they could not test. */
static void add_untested_rules(struct headline *headline, json_t *result)
{
	struct cf_rule_counts counts = cf_count_rules(json_object_get(result, "cases"));

	add_count(headline, (size_t)counts.by_state[CF_NOT_TESTED] + (size_t)counts.cluster_wide, "rule was not tested",
		  "rules were not tested");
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

static bool passed_when_repeated(json_t *row)
{
	json_t *attempt = cf_row_retried_attempt(row);

	return cf_row_verdict(row) <= CF_PASS_LENIENT &&
	       (json_object_get(row, "unconfirmed") || (attempt && cf_row_verdict(attempt) != cf_row_verdict(row)));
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

json_t *cf_headline(json_t *result, const struct cf_grades *grades)
{
	json_int_t code = cf_integer(result, "exit", 0);
	json_t *subjects = cf_shown_subjects(result);
	struct headline headline = {0};

	snprintf(headline.text, sizeof headline.text, "%s",
		 code == KT_EXIT_OK	      ? "PASS"
		 : code == KT_EXIT_VERDICT    ? "FAIL"
		 : code == KT_EXIT_INCOMPLETE ? "INCOMPLETE"
					      : "ERROR");
	if (*cf_text(json_object_get(result, "policy"), "warning"))
		add(&headline, "%s", cf_text(json_object_get(result, "policy"), "warning"));
	if (cf_flag(result, "interrupted"))
		add(&headline,
		    json_object_get(result, "timeLimit") ? "the run reached its time limit" : "the run stopped early");
	else if (cf_result_incomplete(result))
		add(&headline, "%.*s", (int)strlen(cf_result_incomplete(result)) - 1, cf_result_incomplete(result));
	if (cf_rows_show_degradation(json_object_get(result, "cases")))
		add(&headline, "the broker degraded during the run");
	if (cf_is_about_proposals(result))
		add_proposals(&headline, subjects);
	add_gates(&headline, result);
	add_missing_acls(&headline, grades);
	if (code == KT_EXIT_OK)
		add_excuses(&headline, grades);
	add_verdicts(&headline, result);
	add_workflows(&headline, result);
	add_repeats(&headline, result);
	add_denials(&headline, result);
	if (code == KT_EXIT_OK)
		add_untested_rules(&headline, result);
	json_decref(subjects);
	/* The last clauses name no harm, and the tables repeat them. */
	while (strlen(headline.text) > MAX(TWO_LINES, headline.essential))
		*strrchr(headline.text, ';') = '\0';
	return cf_clean_json(headline.text);
}
