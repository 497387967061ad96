#include "conformance/report/overview.h"

#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/result/workflows.h"
#include "conformance/report/proposals.h"
#include "conformance/report/rows.h"

const char *const cf_family_columns[] = {"pass", "lenient", "fail", "xfail", "inconclusive", "not tested", NULL};

const struct cf_section_info cf_sections[CF_NSECTIONS] = {
	{"applications", "Failures that break applications"},
	{"validation", "Data validation and integrity failures"},
	{"differences", "Other differences from Kafka"},
	{"unjudged", "Inconclusive cases, errors and unexpected passes"},
};

const char *cf_harm_label(enum cf_harm harm)
{
	return harm == CF_DIFFERENT ? "returned an unexpected error code or field value" : cf_harm_titles[harm];
}

static bool is(json_t *object, const char *name, const char *value)
{
	return strcmp(cf_text(object, name), value) == 0;
}

json_t *cf_causes_in(json_t *result, enum cf_section section)
{
	json_t *causes = json_array(), *cause;
	size_t i;

	json_array_foreach (json_object_get(result, section == CF_UNJUDGED ? "unjudged" : "causes"), i, cause)
		if (is(cause, "section", cf_sections[section].word))
			json_array_append(causes, cause);
	return causes;
}

bool cf_is_requirement(json_t *cause, const char *text)
{
	return *text && is(cause, "title", text);
}

size_t cf_harm_count(json_t *result, enum cf_harm harm)
{
	size_t count = 0, i;
	json_t *row;

	json_array_foreach (json_object_get(result, "cases"), i, row)
		count += cf_row_red(row) && cf_row_harm(row) == harm;
	return count;
}

const char *cf_counts_text(json_t *result, char text[CF_COUNTS_SIZE])
{
	size_t not_run = json_array_size(json_object_get(result, "notRun"));
	int counts[CF_NVERDICTS], used = 0;

	*text = '\0';
	cf_result_count(result, counts);
	for (enum cf_verdict verdict = 0; verdict < CF_NVERDICTS; verdict++)
		if (counts[verdict])
			used += snprintf(text + used, (size_t)(CF_COUNTS_SIZE - used), "%s%d %s", used ? ", " : "",
					 counts[verdict], cf_verdict_word(verdict));
	if (not_run)
		snprintf(text + used, (size_t)(CF_COUNTS_SIZE - used), "%s%zu not run", used ? ", " : "", not_run);
	return text;
}

json_t *cf_coverage_warning(json_t *result)
{
	json_t *workflows = json_object_get(result, "workflows"), *workflow;
	size_t untested = 0, partly = 0, i;

	json_array_foreach (workflows, i, workflow) {
		if (is(workflow, "status", CF_UNTESTED) &&
		    (*cf_text(workflow, "grade") || cf_is_partly_tested(workflow)))
			partly++;
		else
			untested += is(workflow, "status", CF_UNTESTED) || is(workflow, "status", CF_NOT_OFFERED);
	}
	if (2 * (untested + partly) <= json_array_size(workflows) || cf_is_selection(result) ||
	    cf_flag(result, "interrupted") || json_object_get(result, "policy"))
		return NULL;
	return json_sprintf("This run does not show that applications work: %zu workflows were not tested or are not "
			    "offered%s.",
			    untested, partly ? ", and others were tested only in part" : "");
}

json_t *cf_clients_line(json_t *result)
{
	json_t *releases = json_object(), *workflow, *witness, *release;
	char text[CF_COUNTS_SIZE] = "";
	const char *client;
	size_t i, k;

	json_array_foreach (json_object_get(result, "workflows"), i, workflow)
		json_array_foreach (json_object_get(workflow, "witnesses"), k, witness)
			if (*cf_text(witness, "release"))
				json_object_set(releases, cf_text(witness, "client"),
						json_object_get(witness, "release"));
	json_object_foreach (releases, client, release)
		snprintf(text + strlen(text), sizeof text - strlen(text), "%s%s %s", *text ? " and " : "", client,
			 json_string_value(release));
	bool has_java = json_object_get(releases, CF_JAVA) != NULL;

	json_decref(releases);
	return *text ? json_sprintf("Real clients: %s.%s", text, has_java ? "" : " Add Java with --java-client PATH.")
		     : NULL;
}

json_t *cf_unchecked_line(json_t *result)
{
	size_t not_run = json_array_size(json_object_get(result, "notRun")), unchecked = not_run, selected = not_run;
	size_t counts[CF_NVERDICTS + 1] = {0}, i;
	char text[CF_COUNTS_SIZE] = "";
	json_t *row;

	json_array_foreach (json_object_get(result, "cases"), i, row) {
		selected += cf_row_is_selected(row);
		counts[cf_row_verdict(row)] += cf_row_is_selected(row);
	}
	if (not_run)
		snprintf(text, sizeof text, "%zu not run", not_run);
	for (enum cf_verdict verdict = 0; verdict < CF_NVERDICTS; verdict++) {
		size_t used = strlen(text);

		if (cf_verdict_judged(verdict) || counts[verdict] == 0)
			continue;
		unchecked += counts[verdict];
		snprintf(text + used, sizeof text - used, "%s%zu %s", used ? ", " : "", counts[verdict],
			 cf_verdict_word(verdict));
	}
	return unchecked ? json_sprintf("Not checked: %zu of %zu selected cases (%s).", unchecked, selected, text)
			 : NULL;
}

const struct cf_listed_change cf_changes[] = {
	{"new", "New failures"}, {"untested", "No longer tested"}, {"fixed", "Fixed"}, {0}};

json_t *cf_changed_rows(json_t *result, const struct cf_listed_change *change)
{
	json_t *rows = json_array(), *row;
	size_t i;

	json_array_foreach (json_object_get(result, "cases"), i, row)
		if (is(row, "baseline", change->word))
			json_array_append(rows, row);
	return rows;
}

json_t *cf_baseline_line(json_t *result)
{
	json_t *baseline = json_object_get(result, "baseline");
	size_t unsteady = json_array_size(json_object_get(baseline, "unsteady"));
	char suffix[CF_COUNTS_SIZE] = "";

	if (!baseline)
		return NULL;
	if (unsteady > 0)
		snprintf(suffix, sizeof suffix, " (%zu with a flaky symptom)", unsteady);
	return json_sprintf("Compared with %s: %zu newly failing, %zu no longer tested, %zu fixed, %zu known to fail%s",
			    cf_text(baseline, "file"), json_array_size(json_object_get(baseline, "new")),
			    json_array_size(json_object_get(baseline, "untested")),
			    json_array_size(json_object_get(baseline, "fixed")),
			    json_array_size(json_object_get(baseline, "known")), suffix);
}

static void increment(json_t *object, const char *name)
{
	json_object_set_new(object, name, json_integer(cf_integer(object, name, 0) + 1));
}

static const char *column_of(enum cf_verdict verdict)
{
	static const char *const columns[CF_NVERDICTS + 1] = {
		[CF_PASS] = "pass",	      [CF_PASS_LENIENT] = "lenient",
		[CF_FAIL] = "fail",	      [CF_XPASS] = "fail",
		[CF_XFAIL] = "xfail",	      [CF_UNSUPPORTED] = "not tested",
		[CF_DISABLED] = "not tested", [CF_INCONCLUSIVE] = "inconclusive",
		[CF_ERROR] = "inconclusive",
	};

	return columns[verdict];
}

json_t *cf_count_by_family(json_t *result)
{
	json_t *families = json_object(), *row;
	size_t i;

	json_array_foreach (json_object_get(result, "cases"), i, row) {
		const char *family = cf_text(row, "family");

		if (!json_object_get(families, family))
			json_object_set_new(families, family, json_object());
		increment(json_object_get(families, family), column_of(cf_row_verdict(row)));
	}
	return families;
}

/* Returns a new object: requirement -> its worst verdict. A failure counts only against requirements with the same
 * origin as the case's first, so that a difference from the kit is never reported as a violation of a proposal. */
static json_t *worst_verdicts(json_t *result)
{
	static const int rank[CF_NVERDICTS + 1] = {
		[CF_PASS] = 1,	[CF_PASS_LENIENT] = 2, [CF_INCONCLUSIVE] = 3, [CF_ERROR] = 3,
		[CF_XFAIL] = 4, [CF_XPASS] = 5,	       [CF_FAIL] = 5};
	json_t *worst = json_object(), *requirements = json_object_get(result, "requirements"), *row, *item;
	size_t i, k;

	json_array_foreach (json_object_get(result, "cases"), i, row) {
		enum cf_verdict verdict = cf_is_own_defect(row) ? CF_INCONCLUSIVE : cf_row_verdict(row);
		const char *origin = "";

		json_array_foreach (json_object_get(row, "requirements"), k, item) {
			const char *id = json_string_value(item);
			json_t *requirement = json_object_get(requirements, id);

			if (k == 0)
				origin = cf_text(requirement, "origin");
			if ((verdict <= CF_PASS_LENIENT || is(requirement, "origin", origin)) &&
			    rank[verdict] > rank[cf_integer(worst, id, CF_UNSUPPORTED)])
				json_object_set_new(worst, id, json_integer(verdict));
		}
	}
	return worst;
}

static const char *group_name(const char *id, const char *origin, char *name, size_t size)
{
	snprintf(name, size, "%.*s: %s", (int)strcspn(id, "."), id, origin);
	return name;
}

json_t *cf_count_by_origin(json_t *result)
{
	json_t *requirements = json_object_get(result, "requirements"), *requirement;
	json_t *groups = json_object(), *worst = worst_verdicts(result);
	const char *id;
	char name[100];

	json_object_foreach (requirements, id, requirement) {
		if (!is(requirement, "origin", "proposal") || !json_object_get(worst, id))
			continue;
		json_object_set_new(groups, group_name(id, "proposal", name, sizeof name), json_object());
		json_object_set_new(groups, group_name(id, "kit", name, sizeof name), json_object());
	}
	json_object_foreach (requirements, id, requirement)
		increment(json_object_get(groups, group_name(id, cf_text(requirement, "origin"), name, sizeof name)),
			  column_of((enum cf_verdict)cf_integer(worst, id, CF_UNSUPPORTED)));
	json_decref(worst);
	return groups;
}

static void insert_by_count(json_t *list, json_t *entry)
{
	size_t at = 0;

	while (cf_integer(json_array_get(list, at), "count", -1) >= cf_integer(entry, "count", 0))
		at++;
	json_array_insert(list, at, entry);
}

/* The missing versions of one API are one reason. */
static void count_reason(json_t *reasons, const char *verdict, json_t *row)
{
	json_t *text = cf_row_kind(row) == CF_KIND_MISSING_VERSION
			       ? json_sprintf("the broker does not list every version of %s", cf_text(row, "lacks"))
			       : json_string(row ? cf_row_why_untested(row) : "the run stopped early");
	const char *reason = text ? json_string_value(text) : "";

	if (!json_object_get(reasons, reason))
		json_object_set_new(reasons, reason,
				    json_pack("{s:s, s:s, s:s}", "verdict", verdict, "reason", reason, "kind",
					      cf_text(row, "kind")));
	increment(json_object_get(reasons, reason), "count");
	json_decref(text);
}

json_t *cf_untested(json_t *result)
{
	json_t *reasons = json_object(), *list = json_array(), *row;
	const char *reason;
	size_t i;

	json_array_foreach (json_object_get(result, "cases"), i, row)
		if (cf_row_verdict(row) == CF_UNSUPPORTED || cf_row_verdict(row) == CF_DISABLED)
			count_reason(reasons, cf_text(row, "verdict"), row);
	for (i = 0; i < json_array_size(json_object_get(result, "notRun")); i++)
		count_reason(reasons, "not run", NULL);
	json_object_foreach (reasons, reason, row)
		insert_by_count(list, row);
	json_decref(reasons);
	return list;
}

/* Returns the text of the row's remark of this name, or NULL. A change that was not reverted has one of its own. */
static json_t *remark_of(json_t *row, const char *name)
{
	if (strcmp(name, "resentAfter") == 0 && cf_row_retried_attempt(row))
		return json_object_get(cf_row_retried_attempt(row), "reason");
	if (cf_flag(row, "unrestored") && (strcmp(name, "leftBehind") == 0 || strcmp(name, "unrestored") == 0))
		return strcmp(name, "unrestored") == 0 ? json_object_get(row, "leftBehind") : NULL;
	return json_object_get(row, name);
}

/* Summarizes the rows that have a remark by their number and the first one's text. */
static void add_remark(json_t *remarks, json_t *result, const char *name, const char *title)
{
	json_t *first = NULL, *row;
	size_t count = 0, i;

	json_array_foreach (json_object_get(result, "cases"), i, row)
		if (json_is_string(remark_of(row, name)) && count++ == 0)
			first = row;
	const char *id = cf_text(first, "id"), *text = json_string_value(remark_of(first, name));

	if (count == 1)
		json_array_append_new(remarks, json_sprintf("%s %s: %s", title, id, text));
	else if (count > 1)
		json_array_append_new(remarks, json_sprintf("%s %s and %zu more: %s", title, id, count - 1, text));
}

/* Names each bug once, with its first case. */
static void add_known_bugs(json_t *remarks, json_t *result)
{
	json_t *named = json_object(), *row;
	size_t i;

	json_array_foreach (json_object_get(result, "cases"), i, row) {
		const char *bug = cf_text(row, *cf_text(row, "fixedBug") ? "fixedBug" : "knownBug");

		if (!*bug || json_object_get(named, bug))
			continue;
		json_object_set_new(named, bug, json_true());
		json_array_append_new(remarks, json_sprintf("KNOWN BUG, not counted as a failure, in case %s: %s",
							    cf_text(row, "id"), bug));
	}
	json_decref(named);
}

/* Counts the records that the ledgers have not compared, and names the case with the most. */
static void add_uncompared(json_t *remarks, json_t *result)
{
	double acknowledged = 0, uncompared = 0, most = 0;
	json_t *example = NULL, *row;
	size_t i;

	json_array_foreach (json_object_get(result, "cases"), i, row) {
		json_t *ledger = json_object_get(row, "ledger");
		double own = (double)cf_integer(ledger, "acknowledged", 0),
		       gap = own - (double)cf_integer(ledger, "compared", 0);

		acknowledged += own;
		uncompared += gap;
		if (gap > most) {
			most = gap;
			example = row;
		}
	}
	if (example)
		json_array_append_new(
			remarks, json_sprintf("%.0f of %.0f acknowledged records could not be verified; in case %s, %s",
					      uncompared, acknowledged, cf_text(example, "id"),
					      cf_text(json_object_get(example, "ledger"), "why")));
}

/* The same for the effects of requests. */
static void add_unread(json_t *remarks, json_t *result)
{
	double all = 0, unread = 0, most = 0;
	json_t *example = NULL, *row;
	size_t i;

	json_array_foreach (json_object_get(result, "cases"), i, row) {
		json_t *effects = json_object_get(row, "effects");
		double own = (double)cf_integer(effects, "unread", 0),
		       met = (double)cf_integer(effects, "overwritten", 0);

		all += own + (double)cf_integer(effects, "read", 0);
		unread += own;
		if (own - met > most) {
			most = own - met;
			example = row;
		}
	}
	if (unread > 0)
		json_array_append_new(remarks, json_sprintf("%.0f of %.0f changes could not be verified%s%s%s%s",
							    unread, all, example ? "; in case " : "",
							    cf_text(example, "id"), example ? ", " : "",
							    cf_text(json_object_get(example, "effects"), "why")));
}

static void add_details(json_t *remarks, json_t *result)
{
	add_remark(remarks, result, "notAged", "kassay had to restart case");
	add_remark(remarks, result, "resentAfter", "because of a transient problem, kassay reran case");
	add_remark(remarks, result, "unconfirmed",
		   "a timeout, closed connection or denial did not recur when kassay repeated case");
	add_remark(remarks, result, "idsReplaced", "kassay replaced the made-up ids of case");
	if (!json_object_get(result, "policy") && !cf_is_selection(result) &&
	    cf_at(result, "target.apis.StreamsGroupHeartbeat"))
		json_array_append_new(remarks,
				      json_string("not covered: the suite has no cases for streams groups (KIP-1071)"));
}

static void add_leftovers(json_t *remarks, json_t *result)
{
	add_remark(remarks, result, "leftBehind", "could not delete the test resources of case");
	add_remark(remarks, result, "unrestored", "CLUSTER CHANGE NOT REVERTED after case");
}

void cf_print_leftovers(FILE *out, const char *program, json_t *row)
{
	json_t *remarks = json_array(), *result = json_pack("{s:[O*]}", "cases", row), *remark;
	size_t i;

	add_leftovers(remarks, result);
	json_array_foreach (remarks, i, remark)
		fprintf(out, "%s: %s\n", program, json_string_value(remark));
	json_decref(result);
	json_decref(remarks);
}

static void add_warnings(json_t *remarks, json_t *result)
{
	json_t *target = json_object_get(result, "target");

	if (*cf_text(target, "releaseProfile"))
		json_array_append_new(remarks, json_sprintf("the broker was detected as an older Kafka release, so "
							    "its known differences from Kafka 4.4, listed in %s and "
							    "the profiles of later releases, are "
							    "not counted as failures",
							    cf_text(target, "releaseProfile")));
	add_known_bugs(remarks, result);
	add_remark(remarks, result, "withheld", "for safety, kassay skipped requests of case");
	add_remark(remarks, result, "notReadBack", "could not read back the records of case");
	add_leftovers(remarks, result);
	if (cf_flag(target, "keepsTopics"))
		json_array_append_new(remarks, json_string("all test topics remain on the broker, because it does not "
							   "allow deleting topics"));
}

json_t *cf_remarks(json_t *result, unsigned kinds)
{
	json_t *remarks = json_array();

	if (kinds & CF_WARNINGS)
		add_warnings(remarks, result);
	if (kinds & CF_DETAILS)
		add_details(remarks, result);
	if (kinds & CF_BOOKKEEPING) {
		add_uncompared(remarks, result);
		add_unread(remarks, result);
	}
	return remarks;
}
