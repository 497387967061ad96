#include "conformance/run/runner/baseline_file.h"

#include <stdlib.h>
#include <string.h>

#include "conformance/suite/migrate.h"

/* As cf_case_heaviest(): of the first requirement that has the row's level. NULL for a row that is not a case. */
static json_t *origin_of(json_t *result, json_t *row)
{
	json_t *id;
	size_t i;

	json_array_foreach (json_object_get(row, "requirements"), i, id) {
		json_t *requirement = json_object_get(json_object_get(result, "requirements"), json_string_value(id));

		if (json_equal(json_object_get(requirement, "level"), json_object_get(row, "level")))
			return json_object_get(requirement, "origin");
	}
	return NULL;
}

static json_t *short_form(json_t *result)
{
	json_t *cases = json_object(), *row;
	size_t i;

	json_array_foreach (json_object_get(result, "cases"), i, row) {
		json_t *entry = cf_entry_json(row, cf_has_failed(row) || cf_row_verdict(row) == CF_INCONCLUSIVE);

		if (!json_object_get(row, "foundIn"))
			json_object_set(entry, "origin", origin_of(result, row));
		json_object_set_new(cases, cf_text(row, "id"), entry);
	}
	return json_pack("{s:i, s:O*, s:O*, s:I, s:s*, s:o}", CF_BASELINE_MARK, CF_BASELINE_FORMAT,
			 "bootstrapAdvertised",
			 json_object_get(json_object_get(result, "target"), "bootstrapAdvertised"), "behindProxy",
			 json_object_get(json_object_get(result, "target"), "behindProxy"), "notRun",
			 (json_int_t)json_array_size(json_object_get(result, "notRun")), "incomplete",
			 cf_result_incomplete(result), "cases", cases);
}

json_t *cf_baseline_read(struct cf_baseline *baseline, json_t *file)
{
	struct cf_store *store = &baseline->store;
	json_t *json =
		cf_store_keep(store, json_object_get(file, CF_BASELINE_MARK) ? json_incref(file) : short_form(file));
	json_t *cases = json_object_get(json, "cases"), *entry;
	const char *id;

	baseline->runs = (int)cf_integer(json, "runs", 1);
	baseline->was_behind_proxy = cf_flag(json, "behindProxy");
	baseline->was_bootstrap_advertised = cf_flag(json, "bootstrapAdvertised");
	baseline->unsteady = cf_differences_read(store, json_object_get(json, "unsteady"), &baseline->nunsteady);
	baseline->entries = CF_NEW(store, struct cf_baseline_entry, json_object_size(cases));
	json_object_foreach (cases, id, entry)
		baseline->entries[baseline->nentries++] = cf_entry_read(store, id, entry);
	json_object_set_new(json, CF_BASELINE_MARK, json_integer(cf_migrate_baseline(baseline, file)));
	return json;
}

static int compare_ids(const void *left, const void *right)
{
	return strcmp(*(const char *const *)left, *(const char *const *)right);
}

static void put_member(FILE *out, const char *before, const char *name, json_t *value)
{
	json_t *key = json_string(name);

	fputs(before, out);
	json_dumpf(key, out, JSON_ENCODE_ANY);
	fputc(':', out);
	json_dumpf(value, out, JSON_ENCODE_ANY | JSON_COMPACT);
	json_decref(key);
}

/* One line per case, sorted by id, so that a commit shows which verdicts changed. */
bool cf_baseline_write(FILE *out, json_t *baseline)
{
	json_t *cases = json_object_get(baseline, "cases"), *value;
	const char **ids = calloc(json_object_size(cases) + 1, sizeof *ids), *name;
	bool has_memory = baseline && ids;
	size_t n = 0;

	if (has_memory) {
		json_object_foreach (cases, name, value)
			ids[n++] = name;
		qsort((void *)ids, n, sizeof *ids, compare_ids);
		fputc('{', out);
		json_object_foreach (baseline, name, value) {
			if (value != cases) {
				put_member(out, "", name, value);
				fputc(',', out);
			}
		}
		fputs("\"cases\":{", out);
		for (size_t i = 0; i < n; i++)
			put_member(out, i ? ",\n" : "\n", ids[i], json_object_get(cases, ids[i]));
		fputs("\n}}\n", out);
	}
	free((void *)ids);
	return has_memory && ferror(out) == 0;
}

static int check_condensed(struct kt_json *doc, struct kt_err *err)
{
	json_t *cases = json_object_get(doc->root, "cases"), *entry;
	int format, runs;
	struct kt_obj root;
	const char *id;

	kt_obj_root(&root, doc, err);
	kt_obj_int(&root, CF_BASELINE_MARK, 1, CF_MIXED_BASELINE_FORMAT, &format);
	kt_obj_int(&root, "runs", 1, INT32_MAX, &runs);
	if (json_object_size(cases) == 0)
		return kt_obj_fail(&root, "cases", KT_ETYPE, "must be an object with a member for each case");
	json_object_foreach (cases, id, entry)
		if (cf_row_verdict(entry) == CF_NVERDICTS || !json_is_integer(json_object_get(entry, "steps")))
			return kt_obj_fail(&root, "cases", KT_ETYPE,
					   "case %.120s must have a known \"verdict\" and a number of \"steps\"", id);
	cf_migrate_file(doc->root);
	return err->code;
}

json_t *cf_baseline_load(struct cf_baseline *baseline, const char *file, struct kt_err *warning, struct kt_err *err)
{
	json_t *json = NULL;
	struct kt_json doc;

	if (kt_json_load_with_nul(&doc, file, err) == 0 &&
	    (json_object_get(doc.root, CF_BASELINE_MARK) ? check_condensed : cf_result_check)(&doc, err) == 0)
		json = cf_baseline_read(baseline, doc.root);
	kt_json_fini(&doc);
	if (cf_integer(json, "notRun", 0) > 0)
		kt_fail(warning, KT_EUSAGE,
			"warning: the baseline %s is incomplete: %lld of its cases did not run, so they have no "
			"earlier result. If they fail now, they count as new failures",
			file, cf_integer(json, "notRun", 0));
	else if (*cf_text(json, "incomplete"))
		kt_fail(warning, KT_EUSAGE, "warning: the baseline %s is incomplete. %s", file,
			cf_text(json, "incomplete"));
	else if (cf_integer(json, CF_BASELINE_MARK, CF_BASELINE_FORMAT) < CF_BASELINE_FORMAT)
		kt_fail(warning, KT_EUSAGE,
			"warning: the baseline %s is of an earlier release, which distinguished fewer failures; "
			"save the baseline again, or merge it with a new result",
			file);
	return json;
}
