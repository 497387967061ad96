#include "conformance/report/assess.h"

#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/report/headline.h"
#include "conformance/report/overview.h"
#include "conformance/report/rows.h"
#include "conformance/report/subjects.h"
#include "conformance/report/validation.h"
#include "conformance/report/wording.h"
#include "conformance/run/result/consumers.h"
#include "conformance/suite/migrate.h"

/* ---- workflows ---- */

/* Takes the phrase. */
static void set_problem(json_t *entry, json_t *phrase, const struct cf_failure *example)
{
	json_object_update_new(entry, json_pack("{s:o, s:s}", "problem", phrase, "example", example->row->id));
}

static json_t *phrase_of(const struct cf_failure *failure)
{
	json_t *impact = cf_impact_json(failure->row, failure->event, &failure->impact.clients);
	json_t *phrase = cf_impact_phrase(impact);

	json_decref(impact);
	return phrase;
}

/* The only writer of a workflow's grade. */
static void write_grade(const struct cf_judgement *grade)
{
	static const char *const optional[] = {"denied",      "problem",      "example",  "lacks",
					       "brokenBases", "otherClients", "lockedOut"};
	const struct cf_failure *worst = grade->worst, *obstacle = grade->obstacle;
	json_t *entry = grade->coverage->json;

	for (size_t i = 0; i < sizeof optional / sizeof *optional; i++)
		json_object_del(entry, optional[i]);
	json_object_update_new(entry,
			       json_pack("{s:s, s:s, s:s?}", "status", grade->status, "reason", grade->reason, "grade",
					 cf_rating_words[grade->is_locked_out ? CF_FAILS : grade->rating]));
	if (grade->is_locked_out)
		json_object_set_new(entry, "otherClients",
				    json_pack("{s:s?}", "grade", cf_rating_words[grade->rating]));
	cf_tally_write(entry, &grade->tally);
	json_object_set_new(entry, "differences", json_integer(grade->differences));
	if (grade->rating == CF_UNRATED && grade->coverage->is_selected &&
	    (grade->done_tasks > 0 || grade->coverage->omitted_tasks > 0))
		json_object_set_new(entry, "partial", json_true());
	if (worst) {
		json_t *phrase = phrase_of(worst);
		bool is_by_core = worst->impact.rank != CF_RANK_WRONG_DATA && !worst->impact.is_inferred &&
				  !cf_shows_crash(worst->row) && cf_is_judged_by_core(grade->coverage);

		set_problem(entry,
			    json_sprintf("%s%s", json_string_value(phrase), is_by_core ? "; no real client ran" : ""),
			    worst);
		json_decref(phrase);
		if (cf_kind_is_gap(worst->row->own.kind))
			json_object_set_new(entry, "lacks", json_string(worst->row->step_api));
	} else if (grade->rating == CF_UNRATED && obstacle) {
		json_t *phrase = phrase_of(obstacle);

		set_problem(entry,
			    json_sprintf("%s stopped by %s%s: %s", grade->open_task ? "a task is" : "its cases are",
					 obstacle->blamed ? "a bug of " : "another bug",
					 obstacle->blamed ? obstacle->blamed->name : "", json_string_value(phrase)),
			    obstacle);
		json_decref(phrase);
	}
}

/* A cause lowers only the workflow that is to blame, but applications of those that build on it are affected too. */
static void name_broken_bases(const struct cf_judgement *grade, const struct cf_grades *grades)
{
	json_t *entry = grade->coverage->json;

	if (grade->rating == CF_UNRATED && !cf_is_partly_tested(entry))
		return;
	for (const struct cf_judgement *base = grades->v; base < grades->v + grades->n; base++) {
		const char *name = base->coverage->workflow->name, *remark = cf_line_of(entry).remark;
		const char *joint = json_object_get(entry, "brokenBases") ? ", and on"
				    : *remark				  ? "; builds on"
									  : "builds on";

		if (base->rating > CF_UNSAFE || !cf_workflow_builds_on(grade->coverage->workflow->name, name))
			continue;
		json_object_set_new(entry, "problem",
				    json_sprintf("%s%s %s, which %s", remark, joint, name,
						 base->rating == CF_FAILS ? "fails" : "is unsafe"));
		json_array_append_new(cf_array_member(entry, "brokenBases"), json_string(name));
	}
}

static void write_lockout(json_t *entry, const struct cf_grades *grades)
{
	json_t *clients = cf_names_json(&grades->locked_out);
	const char *problem = cf_text(entry, "problem");
	char names[CF_CLIENTS_SIZE];

	json_object_update_new(json_object_get(entry, "otherClients"),
			       json_pack("{s:O*, s:O*}", "problem", json_object_get(entry, "problem"), "example",
					 json_object_get(entry, "example")));
	set_problem(entry,
		    json_sprintf("%s cannot connect; for others: %s%s%s", cf_clients_text(clients, names),
				 cf_word_for_others(entry), *problem ? ": " : "", problem),
		    grades->lockout);
	json_object_set_new(entry, "lockedOut", clients);
}

/* ---- causes ---- */

/* The same cause as the result has stored it, or NULL. */
static json_t *stored_cause(json_t *result, json_t *cause)
{
	static const char *const identity[] = {"cases", "step", "kind", "field"};
	json_t *stored;
	size_t i;

	json_array_foreach (json_object_get(result, "causes"), i, stored) {
		bool is_same = true;

		for (size_t k = 0; k < sizeof identity / sizeof *identity; k++) {
			json_t *old = json_object_get(stored, identity[k]), *own = json_object_get(cause, identity[k]);

			is_same &= old == own || json_equal(old, own);
		}
		if (is_same)
			return stored;
	}
	return NULL;
}

/* Only the run knows which bug reports it has written. An earlier format also keeps the grades of its causes. */
static void keep_stored(json_t *cause, json_t *result)
{
	json_t *stored = stored_cause(result, cause);

	json_object_set(cause, "report", json_object_get(stored, "report"));
	if (!cf_flag(result, CF_STORED_GRADES))
		return;
	stored = NULL;
	for (size_t i = 0; !stored && i < json_array_size(json_object_get(result, "causes")); i++) {
		json_t *other = json_array_get(json_object_get(result, "causes"), i);

		if (cf_row_kind(other) == cf_row_kind(cause) &&
		    cf_contains(json_object_get(other, "cases"), cf_at(cause, "cases[0]")))
			stored = other;
	}
	struct cf_names workflows = cf_names_read(json_object_get(stored, "workflows"));

	json_object_update_new(cause, json_pack("{s:s?, s:o}", "grade",
						cf_rating_words[cf_rating_find(cf_text(stored, "grade"))], "workflows",
						cf_names_json(&workflows)));
}

/* Says how to see the example again. */
static void add_rerun(json_t *cause, json_t *row)
{
	const char *id = cf_text(row, *cf_text(row, "foundIn") ? "foundIn" : "id"), *end = strstr(id, CF_AT_END);

	if (json_object_get(row, "finding"))
		json_object_set(cause, "replay", cf_at(row, "finding.replay"));
	else if (json_object_get(row, "foundIn") || json_object_get(row, "case"))
		json_object_set_new(cause, "only", json_stringn(id, end ? (size_t)(end - id) : strlen(id)));
	else if (cf_row_is_of(row, CF_FAMILY_SETUP))
		json_object_set_new(cause, "only", json_string(CF_SANITY_CASE));
}

/* The errors are those of the example, as far as it stops the same clients. */
static void add_consumers(json_t *json, const struct cf_cause *cause)
{
	json_t *example = cause->example->row->json, *phrase = cf_batch_phrase(example);

	cf_consumers_merge(json, cf_row_worst_batch(example));
	for (const struct cf_row_list *batch = cause->batches; batch; batch = batch->next)
		cf_consumers_merge(json, cf_row_consumers(batch->row->json));
	json_object_set_new(json, "summary", phrase);
	if (cf_missing_stage(cause->example->row))
		json_object_set_new(json, "rules", cf_cause_rules(cause));
}

/* The policy's own table lists each sample with its value. */
static void count_samples(json_t *json, const struct cf_row *row)
{
	size_t count = json_array_size(cf_at(cf_row_decisive_step(row->json), "got.wrong"));

	if (count > 0 && (row->family_flags & CF_FAMILY_POLICY))
		json_object_set_new(
			json, "summary",
			json_sprintf("%zu %s a wrong verdict", count, count == 1 ? "sample has" : "samples have"));
}

static json_t *cause_json(const struct cf_cause *cause, const struct cf_grades *grades, json_t *result)
{
	const struct cf_row *row = cause->example->row;
	struct cf_names workflows = cause->workflows;
	json_t *cases = json_array();

	for (size_t i = 0; i < cause->ncases; i++)
		json_array_append_new(cases, json_string(cause->cases[i]));
	for (size_t i = 0; cf_failure_locks_out(cause->example) && i < grades->n; i++)
		if (grades->v[i].is_locked_out)
			cf_names_add(&workflows, grades->v[i].coverage->workflow->name);
	json_t *json = json_pack("{s:o, s:o, s:s, s:o, s:s, s:s}", "summary", cf_row_summary(row->json), "cases", cases,
				 "harm", cf_harm_titles[row->harm], "workflows", cf_names_json(&workflows), "title",
				 cf_text(row->json, "title"), "section", cf_sections[cf_cause_section(cause)].word);

	if (*cf_text(row->json, "baseline"))
		json_object_set_new(json, "baseline", json_string(cause->is_new ? "new" : "known"));
	if (cause->witness && cause->witness != row)
		json_object_set_new(json, "witness",
				    json_sprintf("%s: %s failed to %s", cause->witness->id, cause->witness->client.name,
						 cf_text(cf_row_client_report(cause->witness->json), "failure")));
	if (cause->blocks)
		json_object_set_new(json, "blocks", json_integer(cause->blocks));
	if (*row->own_defect)
		json_object_set_new(json, "ownDefect", json_true());
	add_rerun(json, row->json);
	if (row->is_further)
		json_object_update_new(json, json_pack("{s:i, s:s}", "step", row->nsteps, "field", row->own.field));
	if (row->verdict == CF_FAIL && row->own.kind) {
		json_object_update_new(json,
				       json_pack("{s:s, s:s, s:s?}", "kind", cf_kinds[row->own.kind].code, "rank",
						 cf_rank_words[cause->rank], "grade", cf_rating_words[cause->rating]));
		json_object_update_new(json, cf_impact_json(row, cause->event, &cause->clients));
		keep_stored(json, result);
	}
	add_consumers(json, cause);
	count_samples(json, row);
	return json;
}

/* ---- the whole ---- */

/* Each row and each workflow counts as a verdict. */
static int exit_code(const struct cf_result *result, const struct cf_grades *grades)
{
	int outcomes[CF_NVERDICTS + 1] = {0};

	if (cf_flag(result->json, CF_RUN_ABORTED))
		return KT_EXIT_ENGINE;
	for (size_t i = 0; i < result->nrows; i++)
		outcomes[result->rows[i].outcome]++;
	for (size_t i = 0; i < grades->n; i++)
		outcomes[grades->v[i].outcome]++;
	outcomes[CF_INCONCLUSIVE] += cf_result_incomplete(result->json) != NULL;
	return cf_exit_code(outcomes);
}

json_t *cf_assess(json_t *json)
{
	struct cf_result result = cf_result_read(json);
	bool has_stored_grades = cf_flag(json, CF_STORED_GRADES);

	if (has_stored_grades)
		result.nworkflows = 0;
	const struct cf_failures failures = cf_failures_blame(&result);
	const struct cf_causes causes = cf_causes_rank(&result, &failures);
	const struct cf_grades grades = cf_grades_give(&result, &failures);
	json_t *failed = json_array(), *unjudged = json_array();

	for (const struct cf_judgement *grade = grades.v; grade < grades.v + grades.n; grade++) {
		write_grade(grade);
		name_broken_bases(grade, &grades);
		if (grade->is_locked_out)
			write_lockout(grade->coverage->json, &grades);
	}
	for (const struct cf_cause *cause = causes.v; cause < causes.v + causes.n; cause++)
		json_array_append_new(cf_cause_section(cause) == CF_UNJUDGED ? unjudged : failed,
				      cause_json(cause, &grades, json));
	json_object_set_new(json, "causes", failed);
	json_object_set_new(json, "unjudged", unjudged);
	json_object_set_new(json, "subjects", cf_subjects_judge(&result, &failures, &causes));
	if (!has_stored_grades || !json_object_get(json, "exit"))
		json_object_set_new(json, "exit", json_integer(exit_code(&result, &grades)));
	if (!has_stored_grades || !*cf_text(json, "headline"))
		json_object_set_new(json, "headline", cf_headline(json, &grades));
	cf_store_fini(&result.store);
	return json;
}
