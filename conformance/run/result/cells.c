#include "conformance/run/result/cells.h"

#include <stdio.h>
#include <string.h>

#include "conformance/base/difference.h"
#include "conformance/run/result/consumers.h"
#include "conformance/run/result/row_view.h"

const char *const cf_cell_words[CF_CELL_STATES] = {"not implemented", "not tried",  "enforced",
						   "not tested",      "too strict", "not enforced"};

static bool has_state(json_t *cell, enum cf_cell_state state)
{
	return strcmp(cf_text(cell, "state"), cf_cell_words[state]) == 0;
}

static size_t count_failed_cells(json_t *row)
{
	json_t *got = json_object_get(cf_row_decisive_step(row), "got");

	return *cf_text(got, "missingCheck") ? json_array_size(json_object_get(got, "wrongKinds")) : 0;
}

/* `rules` maps the case and the name of each rule to {state, stops, clusterWide}. */
static void add_cells(json_t *rules, json_t *row)
{
	json_t *cells = cf_collect(row, "steps.got.cells"), *cell;
	char key[400];
	size_t i;

	json_array_foreach (cells, i, cell) {
		if (has_state(cell, CF_NOT_TRIED) && json_object_get(cell, "result"))
			continue; /* the path's valid request, which is no rule */
		snprintf(key, sizeof key, "%s %s", cf_text(row, "case"), cf_text(cell, "rule"));
		json_t *rule = cf_object_member(rules, key);

		for (json_int_t state = cf_integer(rule, "state", 0); state < CF_CELL_STATES; state++)
			if (has_state(cell, (enum cf_cell_state)state))
				json_object_set_new(rule, "state", json_integer(state));
		if (cf_consumers_stopped(cell))
			json_object_set_new(rule, "stops", json_true());
		if (cf_row_verdict(row) == CF_DISABLED && !json_object_get(row, "withheld"))
			json_object_set_new(rule, "clusterWide", json_true());
	}
	json_decref(cells);
}

struct cf_rule_counts cf_count_rules(json_t *rows)
{
	struct cf_rule_counts counts = {0};
	json_t *rules = json_object(), *row, *rule;
	const char *key;
	size_t i;

	json_array_foreach (rows, i, row) {
		add_cells(rules, row);
		if (cf_row_verdict(row) == CF_FAIL && count_failed_cells(row) > count_failed_cells(counts.example))
			counts.example = row;
		counts.has_crash |= cf_row_is_crash(row);
	}
	json_object_foreach (rules, key, rule) {
		json_int_t state = cf_integer(rule, "state", 0);

		if (cf_flag(rule, "clusterWide") && state == CF_NOT_TESTED)
			counts.cluster_wide++;
		else
			counts.by_state[state == CF_NOT_TRIED ? CF_NOT_TESTED : state]++;
		counts.stopping += cf_flag(rule, "stops");
	}
	json_decref(rules);
	return counts;
}

bool cf_fails_valid_request(json_t *row)
{
	json_t *got = json_object_get(cf_row_decisive_step(row), "got"), *cell;
	enum cf_kind kind = cf_row_kind(row);
	size_t i;

	if (kind == CF_KIND_NO_RESPONSE)
		return cf_flag(got, CF_ENDED_AT_VALID);
	if (kind != CF_KIND_REJECTED)
		return cf_kinds[kind].harm == CF_LOST_DATA || kind == CF_KIND_CONSUMER_STALLS;
	json_array_foreach (json_object_get(got, "cells"), i, cell)
		if (has_state(cell, CF_TOO_STRICT))
			return false;
	return true;
}

/* The paths of batches begin with the kind of producer, which stands for them if none of them has been tried. */
static json_t *untried_name(json_t *cells, const char *path)
{
	size_t n = strcspn(path, " "), i;
	json_t *cell;

	json_array_foreach (cells, i, cell)
		if (json_object_get(cell, "result") && !has_state(cell, CF_NOT_TRIED) &&
		    strncmp(cf_text(cell, "path"), path, n + 1) == 0)
			return json_string(path);
	return json_stringn(path, n);
}

json_t *cf_untried_paths(json_t *rows)
{
	json_t *cells = cf_collect(rows, "steps.got.cells"), *paths = json_array(), *names = json_array(), *each;
	size_t i;

	json_array_foreach (cells, i, each)
		if (has_state(each, CF_NOT_TRIED))
			cf_append_unique(paths, json_string(cf_text(each, "path")));
	json_array_foreach (paths, i, each)
		cf_append_unique(names, untried_name(cells, json_string_value(each)));
	const char *first = json_string_value(json_array_get(names, 0));
	const char *second = json_string_value(json_array_get(names, 1));
	json_t *phrase = NULL;

	if (json_array_size(names) > 2)
		phrase = json_sprintf("the %s path and %zu others could not be tried", first,
				      json_array_size(names) - 1);
	else if (second)
		phrase = json_sprintf("the %s and %s paths could not be tried", first, second);
	else if (first)
		phrase = json_sprintf("the %s path could not be tried", first);
	json_decref(cells);
	json_decref(paths);
	json_decref(names);
	return phrase;
}

void cf_describe_rules(json_t *entry, const struct cf_rule_counts *counts)
{
	char text[200] = "";

	for (int state = 0; state <= CF_CELL_STATES; state++) {
		int count = state < CF_CELL_STATES ? counts->by_state[state] : counts->cluster_wide;
		size_t used = strlen(text);

		if (count > 0)
			snprintf(text + used, sizeof text - used, "%s%d %s", used ? ", " : "", count,
				 state < CF_CELL_STATES ? cf_cell_words[state] : "need --cluster-wide");
		used = strlen(text);
		if (state == CF_NOT_ENFORCED && counts->stopping)
			snprintf(text + used, sizeof text - used, " (%d %s a consumer)", counts->stopping,
				 counts->stopping == 1 ? "stops" : "stop");
	}
	int tested =
		counts->by_state[CF_ENFORCED] + counts->by_state[CF_TOO_STRICT] + counts->by_state[CF_NOT_ENFORCED];

	json_object_update_new(entry, json_pack("{s:i, s:i, s:i}", "rules",
						tested + counts->by_state[CF_NOT_TESTED] + counts->cluster_wide,
						"testedRules", tested, "clusterWideRules", counts->cluster_wide));
	if (counts->example && !counts->has_crash) {
		json_object_set(entry, "problem", json_object_get(cf_row_decisive_step(counts->example), "reason"));
		json_object_set(entry, "example", json_object_get(counts->example, "id"));
	}
	const char *member = json_object_get(entry, "problem") ? "problem" : "reason", *before = cf_text(entry, member);

	if (*text)
		json_object_set_new(entry, member, json_sprintf("%s%srules: %s", before, *before ? "; " : "", text));
}

void cf_name_new_cells(json_t *row, const char *const *known)
{
	enum { NAMED = 2 };
	json_t *step = cf_row_decisive_step(row), *got = json_object_get(step, "got"), *cell;
	char text[400] = "beyond its known failures, the broker now fails";
	size_t count = 0, i;

	if (!json_object_get(got, "cells"))
		return;
	json_array_foreach (json_object_get(got, "wrongKinds"), i, cell)
		if (json_is_string(cell) && !cf_has_text(known, json_string_value(cell)) && count++ < NAMED)
			snprintf(text + strlen(text), sizeof text - strlen(text), "%s %s", count > 1 ? "," : ":",
				 json_string_value(cell));
	if (count > NAMED)
		snprintf(text + strlen(text), sizeof text - strlen(text), " and %zu more", count - NAMED);
	json_object_set_new(step, "reason", cf_clean_json(text));
	json_object_set_new(row, "reason", cf_clean_json(text));
	json_object_del(got, CF_FINDINGS);
}
