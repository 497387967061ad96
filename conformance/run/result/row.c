#include "conformance/run/result/row.h"

#include <fnmatch.h>
#include <string.h>

#include "conformance/run/result/entry.h"
#include "conformance/run/result/row_view.h"

static enum cf_level read_level(json_t *json)
{
	for (enum cf_level level = CF_MUST; level <= CF_OBSERVE; level++)
		if (strcmp(cf_text(json, "level"), cf_level_words[level]) == 0)
			return level;
	return CF_MUST;
}

static const char **read_flags(struct cf_store *store, json_t *object)
{
	const char **flags = CF_NEW(store, const char *, json_object_size(object) + 1), *name;
	size_t count = 0;
	json_t *value;

	json_object_foreach (object, name, value)
		if (json_is_true(value))
			flags[count++] = name;
	return flags;
}

static void read_steps(struct cf_row *row, json_t *json)
{
	json_t *decisive = cf_row_decisive_step(json), *item;
	size_t i;

	json_array_foreach (json_object_get(json, "steps"), i, item) {
		if (item == decisive)
			row->own.step = (int)i + 1;
		row->is_up_to_chance |=
			json_object_get(item, "drawn") ||
			(strcmp(cf_text(item, "verb"), "bounce") == 0 && fnmatch("*@kill", row->id, 0) == 0);
	}
}

static struct cf_row read_view(struct cf_store *store, json_t *json)
{
	struct cf_row row = {.json = json,
			     .id = cf_text(json, "id"),
			     .case_id = cf_text(json, "case"),
			     .family = cf_text(json, "family"),
			     .alternative = cf_text(json, "alternative"),
			     .verdict = cf_row_verdict(json),
			     .level = read_level(json),
			     .own = cf_difference_read(json),
			     .evidence = read_flags(store, json_object_get(cf_row_decisive_step(json), "got")),
			     .has_passed_repeat = cf_row_has_passed_repeat(json),
			     .is_harmless = cf_flag(json, "harmless"),
			     .is_cut_off = cf_flag(json, CF_CUT_OFF_FLAG),
			     .is_withheld = json_object_get(json, "withheld") != NULL};

	row.own.is_by_ledger = cf_row_is_by_ledger(json);
	read_steps(&row, json);
	return row;
}

struct cf_row *cf_row_read(struct cf_store *store, json_t *json)
{
	struct cf_row *row = CF_NEW(store, struct cf_row, 1);

	*row = read_view(store, cf_store_keep(store, json_incref(json)));
	json_t *entry = cf_entry_json(json, row->verdict != CF_PASS);
	json_t *views = cf_verdict_failed(row->verdict) ? cf_store_keep(store, cf_row_views(json)) : NULL;

	row->entry = cf_entry_read(store, row->id, entry);
	json_decref(entry);
	row->views = CF_NEW(store, struct cf_row, json_array_size(views));
	for (; row->nviews < json_array_size(views); row->nviews++)
		row->views[row->nviews] = read_view(store, json_array_get(views, row->nviews));
	return row;
}
