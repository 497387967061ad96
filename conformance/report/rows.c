#include "conformance/report/rows.h"

#include <fnmatch.h>
#include <string.h>

#include "conformance/report/proposals.h"
#include "conformance/report/subjects.h"
#include "conformance/run/result/witnesses.h"
#include "conformance/run/result/workflows.h"

#define STOPPED_EARLY "the run stopped early"

const char *cf_word_for_others(json_t *entry)
{
	json_t *others = json_object_get(entry, "otherClients");

	if (!others)
		return cf_line_of(entry).word;
	return *cf_text(others, "grade") ? cf_text(others, "grade") : CF_UNTESTED;
}

bool cf_is_partly_tested(json_t *entry)
{
	return cf_flag(entry, "partial") && cf_integer(entry, "passed", 0) > 0 &&
	       strcmp(cf_word_for_others(entry), CF_UNTESTED) == 0;
}

/* Whether the run has no case for an entry of either table, and does not require it. */
static bool is_unselected(json_t *entry)
{
	return json_array_size(json_object_get(entry, "cases")) == 0 && !cf_flag(entry, "selected") &&
	       !cf_flag(entry, "required") && !*cf_text(entry, "grade");
}

bool cf_task_was_offered(json_t *task)
{
	return cf_witness_state_find(cf_text(task, "task")) != CF_WITNESS_UNSUPPORTED;
}

/* The oldest results do not say which real clients ran. */
static bool lacks_client(json_t *workflow)
{
	json_t *tasks = json_object_get(workflow, "witnesses"), *task;
	size_t i;

	json_array_foreach (tasks, i, task)
		if (cf_task_was_offered(task))
			return false;
	return tasks != NULL;
}

struct cf_line cf_line_of(json_t *entry)
{
	const char *status = cf_text(entry, "status"), *problem = cf_text(entry, "problem");
	json_t *others = json_object_get(entry, "otherClients");
	struct cf_line line = {.word = cf_text(entry, "grade"), .remark = cf_text(entry, "reason")};
	json_int_t inconclusive = cf_integer(entry, "inconclusive", 0),
		   differences = cf_integer(entry, "differences", 0);

	if (!*line.word)
		line.word = json_object_get(entry, "grade") ? CF_UNTESTED : status;
	if (*problem && strcmp(status, CF_NOT_OFFERED) != 0)
		line.remark = problem;
	if (!*line.remark && strcmp(cf_text(others ? others : entry, "grade"), CF_WORKS) == 0 && lacks_client(entry))
		line.remark = "by raw requests; no real client ran";
	if (strcmp(status, CF_NOT_OFFERED) == 0)
		return (struct cf_line){
			.word = CF_NOT_OFFERED, .remark = line.remark, .is_bad = cf_workflow_unmet(entry)};
	line.inconclusive = inconclusive;
	if (differences > 0)
		snprintf(line.differences, sizeof line.differences, ", %lld %s", differences,
			 differences == 1 ? "difference" : "differences");
	if (cf_integer(entry, "judged", 0) > 0 || inconclusive > 0)
		snprintf(line.passed, sizeof line.passed, "%lld/%lld", cf_integer(entry, "passed", 0),
			 cf_integer(entry, "judged", 0));
	snprintf(line.counts, sizeof line.counts, inconclusive ? "%s, %lld inconclusive" : "%s", line.passed,
		 inconclusive);
	line.denied = cf_integer(entry, "denied", 0);
	if (line.denied)
		snprintf(line.counts + strlen(line.counts), sizeof line.counts - strlen(line.counts), "%s%lld denied",
			 *line.counts ? ", " : "", line.denied);
	line.is_bad =
		cf_rating_find(line.word) <= CF_UNSAFE || strcmp(line.word, "fail") == 0 || cf_workflow_unmet(entry);
	return line;
}

bool cf_is_selection(json_t *result)
{
	return json_array_size(json_object_get(result, "only")) > 0 || *cf_text(result, "origin") ||
	       cf_flag(result, "rerun");
}

/* A glob selects a whole family if it matches an id that no case has. */
static bool selects_family(json_t *result, const char *family)
{
	json_t *globs = json_object_get(result, "only"), *glob;
	char id[100];
	size_t i;

	snprintf(id, sizeof id, "%s.-", family);
	json_array_foreach (globs, i, glob)
		if (json_is_string(glob) && fnmatch(json_string_value(glob), id, 0) == 0)
			return true;
	return json_array_size(globs) == 0;
}

/* A KIP and the kit's rules for it each have one origin. The other subjects have cases of several. */
static bool selects_subject(json_t *result, json_t *entry)
{
	bool has_one_origin = *cf_text(entry, "kip") || cf_subject_is_kit_only(cf_text(entry, "name"));

	return !cf_flag(result, "rerun") && (has_one_origin || !*cf_text(result, "origin")) &&
	       selects_family(result, cf_text(entry, "family"));
}

static bool has_unrun_case(json_t *result, const char *family)
{
	json_t *id;
	size_t i;

	json_array_foreach (json_object_get(result, "notRun"), i, id)
		if (json_is_string(id) && strncmp(json_string_value(id), family, strlen(family)) == 0)
			return true;
	return false;
}

/* The cases of a workflow, or else of a family, that the user has turned off. Destructive ones do not count, because
 * they test whether the broker survives. */
static json_int_t count_disabled(json_t *result, const char *workflow, const char *family)
{
	json_int_t count = 0;
	json_t *row;
	size_t i;

	json_array_foreach (json_object_get(result, "cases"), i, row)
		count += cf_row_verdict(row) == CF_DISABLED && strcmp(cf_text(row, "workflow"), workflow) == 0 &&
			 (*workflow || cf_row_is_of(row, cf_family_flags(family) & CF_FAMILY_SUBJECTS)) &&
			 !cf_flag(row, CF_NEEDS_DESTRUCTIVE);
	return count;
}

/* The cases of a row of either table that could have had a verdict, but have none. */
static json_int_t count_open(json_t *result, json_t *entry, const char *workflow)
{
	return cf_integer(entry, "inconclusive", 0) + cf_integer(entry, "denied", 0) +
	       count_disabled(result, workflow, cf_text(entry, "family"));
}

/* Returns a new phrase with the part of a passing subject that was tested, or NULL if that is all of it. */
static json_t *tested_part(json_t *result, json_t *entry)
{
	json_int_t rules = cf_integer(entry, "rules", 0), tested_rules = cf_integer(entry, "testedRules", 0);
	json_int_t requirements = cf_integer(entry, "requirements", 0), tested = cf_integer(entry, "tested", 0);
	json_int_t judged = cf_integer(entry, "judged", 0), open = count_open(result, entry, "");
	const char *family = cf_text(entry, "family"), *cases = judged == 1 ? "case" : "cases";

	if (has_unrun_case(result, family))
		return json_sprintf("%lld %s; " STOPPED_EARLY, judged, cases);
	if (tested_rules < rules)
		return json_sprintf("%lld of %lld rules%s", tested_rules, rules,
				    cf_integer(entry, "clusterWideRules", 0) ? "; add --cluster-wide" : "");
	if (tested < requirements)
		return json_sprintf("%lld of %lld requirements", tested, requirements);
	if (!selects_subject(result, entry))
		return json_sprintf("%lld selected %s", judged, cases);
	return open ? json_sprintf("%lld of %lld cases", judged, judged + open) : NULL;
}

/* Most brokers have none of the proposals, and only a selection asks about them. */
static bool is_absent_proposal(json_t *result, json_t *entry)
{
	return *cf_text(entry, "kip") && !cf_is_selection(result) && cf_integer(entry, "judged", 0) == 0 &&
	       cf_integer(entry, "inconclusive", 0) == 0;
}

json_t *cf_shown_subjects(json_t *result)
{
	json_t *entries = json_deep_copy(json_object_get(result, "subjects")), *shown = json_array(), *entry;
	size_t i;

	json_array_foreach (entries, i, entry) {
		json_t *part = strcmp(cf_text(entry, "status"), "pass") == 0 ? tested_part(result, entry) : NULL;

		if (part && json_object_get(entry, "notTried")) {
			json_t *both = json_sprintf("%s; %s", json_string_value(part), cf_text(entry, "notTried"));

			json_decref(part);
			part = both;
		}
		if (part)
			json_object_update_new(entry,
					       json_pack("{s:s, s:o}", "status", CF_PARTLY_TESTED, "reason", part));
		bool is_unreached = is_unselected(entry) && has_unrun_case(result, cf_text(entry, "family"));

		if (is_unreached)
			json_object_set_new(entry, "reason", json_string(STOPPED_EARLY));
		if (is_unreached || !(is_unselected(entry) || is_absent_proposal(result, entry)))
			json_array_append(shown, entry);
	}
	json_decref(entries);
	return shown;
}

/* The families of records and configs have cases of workflows, too, but whoever selects all of one asks about its
 * subject. */
static bool asks_for_its_workflow(json_t *result, json_t *row)
{
	const char *family = cf_text(row, "family");
	bool is_subject = cf_row_is_of(row, CF_FAMILY_RULES);

	return *cf_text(row, "workflow") && cf_row_is_selected(row) && !(is_subject && selects_family(result, family));
}

/* The sanity cases, which every run has, count for their workflows unless the selection is about something else. */
static bool asks_for_workflow(json_t *result, const char *name)
{
	bool has_selected = false, asks_for_any = false, has_sanity = false;
	json_t *row;
	size_t i;

	json_array_foreach (json_object_get(result, "cases"), i, row) {
		bool is_own = strcmp(cf_text(row, "workflow"), name) == 0, asks = asks_for_its_workflow(result, row);

		if (is_own && (asks || !cf_is_selection(result)))
			return true;
		has_selected |= cf_row_is_selected(row);
		asks_for_any |= asks;
		has_sanity |= is_own && !cf_row_is_selected(row);
	}
	return has_sanity && (asks_for_any || !has_selected);
}

static json_t *shown_workflow(json_t *result, json_t *entry)
{
	bool works = strcmp(cf_text(entry, "grade"), CF_WORKS) == 0;
	json_int_t judged = cf_integer(entry, "judged", 0), open = count_open(result, entry, cf_text(entry, "name"));
	const char *remark = cf_line_of(entry).remark;
	json_t *copy = json_copy(entry), *part = NULL;

	/* Where real clients have done every task, a case that a fault or a setting has stopped leaves no doubt. */
	if (!lacks_client(entry))
		open -= cf_integer(entry, "inconclusive", 0) + cf_integer(entry, "denied", 0);
	if (json_object_get(entry, "otherClients") || !(works || cf_is_partly_tested(entry)))
		return copy;
	if (cf_flag(result, "interrupted"))
		part = json_string(STOPPED_EARLY);
	else if (!works || strcmp(cf_text(entry, "status"), CF_UNTESTED) == 0)
		part = json_string(remark);
	else if (open > 0)
		part = json_sprintf("%lld of %lld cases%s%s", judged, judged + open, *remark ? "; " : "", remark);
	if (part)
		json_object_update_new(copy, json_pack("{s:s, s:o}", "grade", CF_PARTLY_TESTED, "problem", part));
	return copy;
}

static json_t *unreached_workflow(json_t *entry)
{
	json_t *copy = json_copy(entry);

	if (strcmp(cf_text(entry, "status"), CF_UNTESTED) == 0)
		json_object_set_new(copy, "reason", json_string(STOPPED_EARLY));
	return copy;
}

json_t *cf_shown_workflows(json_t *result)
{
	json_t *shown = json_array(), *entry;
	size_t i;

	if (json_object_get(result, "policy") || cf_is_about_proposals(result))
		return shown;
	json_array_foreach (json_object_get(result, "workflows"), i, entry) {
		bool is_lowered = cf_rating_find(cf_text(entry, "grade")) < CF_TOLERABLE;

		if (is_lowered || cf_flag(entry, "required") || asks_for_workflow(result, cf_text(entry, "name")))
			json_array_append_new(shown, shown_workflow(result, entry));
		else if (cf_flag(result, "interrupted") && !cf_is_selection(result))
			json_array_append_new(shown, unreached_workflow(entry));
	}
	return shown;
}
