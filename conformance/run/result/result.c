#include "conformance/run/result/result.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/base/attempts.h"
#include "conformance/base/protocol.h"
#include "conformance/suite/migrate.h"

enum cf_verdict cf_row_verdict(json_t *row)
{
	return cf_verdict_find(cf_text(row, "verdict"));
}

enum cf_kind cf_row_kind(json_t *row)
{
	return cf_kind_find(cf_text(row, "kind"));
}

void cf_row_set_kind(json_t *row, enum cf_kind kind)
{
	if (kind)
		json_object_set_new(row, "kind", json_string(cf_kinds[kind].code));
	else
		json_object_del(row, "kind");
}

void cf_row_settle_kind(json_t *row)
{
	static const enum cf_kind implied[CF_NVERDICTS + 1] = {
		[CF_PASS_LENIENT] = CF_KIND_TOLERATED, [CF_FAIL] = CF_KIND_TOLERATED, /* by --strict */
		[CF_XFAIL] = CF_KIND_TOLERATED, [CF_XPASS] = CF_KIND_UNEXPECTED_PASS,
		[CF_UNSUPPORTED] = CF_KIND_MISSING_CAPABILITY, [CF_DISABLED] = CF_KIND_SKIPPED,
		[CF_INCONCLUSIVE] = CF_KIND_NOT_REACHED, [CF_ERROR] = CF_KIND_KIT_ERROR,
	};

	if (!cf_row_kind(row) || cf_row_verdict(row) == CF_PASS)
		cf_row_set_kind(row, implied[cf_row_verdict(row)]);
}

bool cf_row_red(json_t *row)
{
	return cf_verdict_red(cf_row_verdict(row));
}

enum cf_verdict cf_row_outcome(json_t *row)
{
	const char *change = cf_text(row, "baseline");
	enum cf_verdict verdict = cf_row_verdict(row);

	if (strcmp(change, "known") == 0)
		return verdict == CF_FAIL ? CF_XFAIL : CF_DISABLED;
	if (strcmp(change, "untested") == 0)
		return CF_FAIL;
	return strcmp(change, "fixed") == 0 ? CF_PASS : verdict;
}

bool cf_row_has_passed_repeat(json_t *row)
{
	json_t *attempt;
	size_t i;

	json_array_foreach(json_object_get(row, "attempts"), i, attempt)
		if (cf_row_verdict(attempt) <= CF_PASS_LENIENT)
			return true;
	return false;
}

json_t *cf_row_retried_attempt(json_t *row)
{
	json_t *attempt, *last = NULL;
	size_t i;

	json_array_foreach(json_object_get(row, "attempts"), i, attempt)
		for (enum cf_obstacle obstacle = 0; obstacle < CF_NOBSTACLES; obstacle++)
			if (cf_obstacles[obstacle].repeats > 0 && obstacle != CF_OBSTACLE_FOREIGN_ID &&
			    strcmp(cf_text(attempt, "obstacle"), cf_obstacles[obstacle].code) == 0)
				last = attempt;
	return last;
}

json_t *cf_row_decisive_step(json_t *row)
{
	json_t *steps = json_object_get(row, "steps"), *step, *lenient = NULL, *failed = NULL;
	size_t i;

	json_array_foreach(steps, i, step) {
		enum cf_verdict verdict = cf_row_verdict(step);

		if (verdict == CF_PASS_LENIENT && !lenient)
			lenient = step;
		else if (verdict > CF_PASS_LENIENT && verdict < CF_NVERDICTS && !cf_flag(step, "outweighed"))
			failed = step;
	}
	return failed ? failed : lenient ? lenient : json_array_get(steps, json_array_size(steps) - 1);
}

const char *cf_row_api(json_t *row)
{
	json_t *step = cf_row_decisive_step(row);

	return *cf_text(step, "api") ? cf_text(step, "api") : cf_text(step, "verb");
}

bool cf_is_own_defect(json_t *row)
{
	return *cf_text(row, "ownDefect");
}

json_t *cf_row_defect(json_t *row)
{
	json_t *difference = json_object_get(row, "controlDifference");

	return difference ? difference : row;
}

enum cf_harm cf_row_harm(json_t *row)
{
	if (cf_row_verdict(row) != CF_FAIL)
		return CF_HARM_NONE;
	if (cf_row_is_crash(row))
		return CF_CRASHED;
	for (enum cf_harm harm = CF_CRASHED; harm < CF_HARM_NONE; harm++) /* `diff` knows the harm */
		if (strcmp(cf_text(row, "harm"), cf_harm_titles[harm]) == 0)
			return harm;
	return cf_kinds[cf_row_kind(cf_row_defect(row))].harm;
}

bool cf_step_is_closed(json_t *step)
{
	return strcmp(cf_text(step, "connection"), cf_fate_words[CF_CLOSED]) == 0;
}

bool cf_result_red(json_t *result)
{
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(result, "cases"), i, row)
		if (cf_row_red(row))
			return true;
	return false;
}

bool cf_result_again(json_t *result)
{
	return cf_result_red(result) || json_array_size(json_object_get(result, "notRun")) > 0;
}

/* ---- rows ---- */

json_t *cf_row_new(const char *id, const char *title, enum cf_kind kind, const char *reason)
{
	json_t *row = json_pack("{s:s, s:s%, s:s, s:s, s:o, s:s, s:i, s:[]}", "id", id, "family", id, strcspn(id, "."),
				"title", title, "level", "must", "reason", cf_clean_json(reason), "alternative", "",
				"ms", 0, "steps");

	cf_row_set_kind(row, kind);
	return row;
}

json_t *cf_failed_step(const char *verb, const char *reason, json_t *exchange)
{
	json_t *step = json_pack("{s:s, s:s, s:o}", "verb", verb, "verdict", "fail", "reason", cf_clean_json(reason));

	json_object_update_missing(step, exchange);
	return step;
}

void cf_row_describe(json_t *row, const struct cf_instance *instance)
{
	const struct cf_case *cas = instance->cas;
	const char *cases = strstr(cas->file, "/cases/");
	json_t *requirements = json_array();

	for (size_t i = 0; i < cas->nrequirements; i++)
		json_array_append_new(requirements, json_string(cas->requirements[i]->id));
	json_object_set_new(row, "case", json_string(cas->id));
	json_object_set_new(row, "family", json_string(cas->family));
	json_object_set_new(row, "title", json_string(cas->title));
	json_object_set_new(row, "file", cf_clean_json(cases ? cases + 1 : cas->file));
	json_object_set_new(row, "level", json_string(cf_level_words[cf_case_level(cas)]));
	json_object_set_new(row, "requirements", requirements);
	if (cas->workflow)
		json_object_set_new(row, "workflow", json_string(cas->workflow->name));
	if (cas->core)
		json_object_set_new(row, "core", json_true());
	if (cas->task)
		json_object_update_new(row, json_pack("{s:s, s:s}", "task", cas->task, "client", cf_case_client(cas)));
	if (instance->version >= 0) {
		json_object_set_new(row, "api", json_string(kw_api_name(cas->api)));
		json_object_set_new(row, "version", json_integer(instance->version));
	}
	if (cas->note)
		json_object_set_new(row, "note", json_string(cas->note));
}

static void trim_list(json_t *step, const char *name, size_t max)
{
	json_t *list = json_object_get(step, name), *hex;
	size_t i;

	json_array_foreach(list, i, hex) {
		size_t n = json_string_length(hex);
		char more[64];

		if (n <= max * 2)
			continue;
		snprintf(more, sizeof more, "... %zu bytes in total", n / 2);
		json_array_set_new(list, i, json_sprintf("%.*s%s", (int)max * 2, json_string_value(hex), more));
	}
}

void cf_row_trim(json_t *row, size_t max)
{
	static const char *const lists[] = {"steps", "cleanup"};
	json_t *step;
	size_t i;

	for (size_t k = 0; k < sizeof lists / sizeof *lists; k++)
		json_array_foreach(json_object_get(row, lists[k]), i, step) {
			trim_list(step, "requestHex", max);
			trim_list(step, "responseHex", max);
		}
}

/* ---- the whole ---- */

void cf_result_count(json_t *result, int counts[CF_NVERDICTS])
{
	json_t *row;
	size_t i;

	memset(counts, 0, CF_NVERDICTS * sizeof *counts);
	json_array_foreach(json_object_get(result, "cases"), i, row)
		if (cf_row_verdict(row) < CF_NVERDICTS)
			counts[cf_row_verdict(row)]++;
}

unsigned cf_row_family_flags(json_t *row)
{
	json_t *first = json_array_get(json_object_get(row, "requirements"), 0);

	return cf_family_flags_of(cf_text(row, "family"), json_string_value(first));
}

bool cf_row_is_selected(json_t *row)
{
	return !cf_row_is_of(row, CF_FAMILY_BASICS | CF_FAMILY_CLAIMS | CF_FAMILY_SETUP) &&
	       !json_object_get(row, "foundIn");
}

bool cf_rows_show_degradation(json_t *rows)
{
	bool was_well = false;
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row) {
		if (!cf_is_opening_case(cf_text(row, "case")) || json_object_get(row, "foundIn"))
			continue;
		if (strstr(cf_text(row, "id"), CF_AT_END))
			return was_well && cf_row_verdict(row) > CF_PASS_LENIENT && cf_row_verdict(row) != CF_DISABLED;
		was_well = cf_row_verdict(row) <= CF_PASS_LENIENT;
	}
	return false;
}

/* Says so if nothing was tested; else NULL. */
static const char *untested(json_t *result)
{
	size_t judged = 0, selected = 0, tested = 0;
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(result, "cases"), i, row) {
		judged += cf_verdict_judged(cf_row_verdict(row)) && !cf_row_is_of(row, CF_FAMILY_CLAIMS);
		selected += cf_row_is_selected(row);
		tested += cf_row_is_selected(row) && cf_verdict_judged(cf_row_verdict(row));
	}
	if (judged && selected && !tested)
		return "None of the selected cases could be tested.";
	return judged ? NULL : "No case could be tested.";
}

bool cf_result_is_whole(json_t *result)
{
	return !cf_flag(result, "interrupted") && !cf_flag(result, CF_RUN_ABORTED) && !cf_flag(result, "rerun") &&
	       !untested(result);
}

const char *cf_result_incomplete(json_t *result)
{
	json_t *row;
	size_t i;

	if (cf_flag(result, "interrupted"))
		return *cf_text(result, "note") ? cf_text(result, "note") : "The run was interrupted.";
	json_array_foreach(json_object_get(result, "cases"), i, row)
		if (json_object_get(row, "unrestored"))
			return CF_UNRESTORED;
	if (untested(result))
		return untested(result);
	row = json_array_get(json_object_get(result, "cases"), 0);
	return cf_is_opening_case(cf_text(row, "id")) && cf_row_verdict(row) == CF_UNSUPPORTED &&
			       !cf_flag(row, CF_WAS_UNTESTED)
		       ? "The basic check (create a topic, produce, fetch) could not run."
		       : NULL;
}

static json_t *families_json(const struct cf_register *reg)
{
	json_t *out = json_array();

	for (size_t i = 0; i < reg->nfamilies; i++)
		json_array_append_new(out, json_pack("{s:s, s:s, s:s}", "family", reg->families[i].name, "title",
						     reg->families[i].title, "about", reg->families[i].about));
	return out;
}

static json_t *requirements_json(const struct cf_register *reg)
{
	json_t *out = json_object();

	for (size_t i = 0; i < reg->n; i++)
		json_object_set_new(out, reg->v[i].id,
				    json_pack("{s:s, s:s, s:s, s:s}", "level", cf_level_words[reg->v[i].level],
					      "origin", cf_origin_words[reg->v[i].origin], "source", reg->v[i].source,
					      "text", reg->v[i].text));
	return out;
}

bool cf_workflow_unmet(json_t *workflow)
{
	return cf_flag(workflow, "required") && strcmp(cf_text(workflow, "status"), CF_WORKS) != 0;
}

void cf_result_finish(json_t *result, const struct cf_register *reg)
{
	int counts[CF_NVERDICTS];
	json_t *object = json_object();

	cf_result_count(result, counts);
	for (int v = 0; v < CF_NVERDICTS; v++)
		json_object_set_new(object, cf_verdict_word((enum cf_verdict)v), json_integer(counts[v]));
	json_object_set_new(result, "counts", object);
	json_object_set_new(result, "families", families_json(reg));
	json_object_set_new(result, "requirements", requirements_json(reg));
	json_object_set_new(result, "kassay", json_string(KASSAY_VERSION));
	json_object_set_new(result, "format", json_integer(CF_RESULT_FORMAT));
}

/* ---- files ---- */

static int check_row(struct kt_obj *row)
{
	const char *text;

	kt_obj_need(row, "id", "family", "title", "verdict", "reason", "steps", NULL);
	if (kt_obj_str(row, "verdict", &text) && cf_verdict_find(text) == CF_NVERDICTS)
		return kt_obj_fail(row, "verdict", KT_EUNKNOWN, "unknown verdict \"%s\"", text);
	return row->err->code;
}

int cf_result_check(struct kt_json *doc, struct kt_err *err)
{
	struct kt_obj obj, row;
	struct kt_arr rows;
	int format;

	kt_obj_root(&obj, doc, err);
	kt_obj_need(&obj, "format", "target", "cases", "families", "requirements", NULL);
	kt_obj_int(&obj, "format", 1, CF_RESULT_FORMAT, &format);
	kt_obj_array(&obj, "cases", &rows);
	while (kt_arr_object(&rows, &row))
		if (check_row(&row))
			break;
	if (err->code == KT_OK)
		cf_migrate_file(doc->root);
	return err->code;
}

/* Takes doc. */
static json_t *checked(struct kt_json *doc, struct kt_err *err)
{
	json_t *result = NULL;

	if (err->code == KT_OK && cf_result_check(doc, err) == 0)
		result = json_incref(doc->root);
	kt_json_fini(doc);
	return result;
}

json_t *cf_result_load(const char *file, struct kt_err *err)
{
	struct kt_json doc;

	kt_json_load_with_nul(&doc, file, err);
	return checked(&doc, err);
}

json_t *cf_result_parse(const char *text, size_t n, struct kt_err *err)
{
	struct kt_json doc;

	kt_json_parse(&doc, "result.json", text, n, err);
	return checked(&doc, err);
}
