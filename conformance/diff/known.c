#include "conformance/diff/known.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "conformance/base/data.h"
#include "conformance/base/match.h"
#include "conformance/base/member.h"
#include "conformance/base/vars.h"

static bool mentions_logs(json_t *pattern)
{
	bool found = json_object_get(pattern, "appended") || json_object_get(pattern, "endOffset");
	const char *name;
	json_t *item;
	size_t i;

	json_object_foreach(pattern, name, item)
		found |= mentions_logs(item);
	json_array_foreach(pattern, i, item)
		found |= mentions_logs(item);
	return found;
}

static int read_rows(struct cf_known *known, struct kt_err *err)
{
	struct kt_obj root, obj;
	struct kt_arr arr;

	kt_obj_root(&root, &known->doc, err);
	kt_obj_array(&root, "known", &arr);
	known->rows = calloc(arr.n ? arr.n : 1, sizeof *known->rows);
	if (!known->rows)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	while (kt_arr_object(&arr, &obj)) {
		struct cf_known_row *row = &known->rows[known->n++];

		kt_obj_need(&obj, "id", "reason", "when", NULL);
		kt_obj_str(&obj, "id", &row->id);
		kt_obj_str(&obj, "reason", &row->reason);
		row->when = kt_obj_any(&obj, "when");
		known->needs_logs |= mentions_logs(row->when);
		if (err->code == KT_OK && cf_pattern_check(row->when, true, err))
			kt_obj_place(&obj, "when");
		if (kt_obj_done(&obj))
			break;
	}
	return kt_obj_done(&root);
}

int cf_known_load(struct cf_known *known, const char *dir, struct kt_err *err)
{
	char path[PATH_MAX];

	memset(known, 0, sizeof *known);
	if (!cf_path(path, sizeof path, "%s/diff/produce.json", dir) || access(path, F_OK) != 0)
		return 0;
	return kt_json_load(&known->doc, path, err) ? err->code : read_rows(known, err);
}

void cf_known_free(struct cf_known *known)
{
	free(known->rows);
	kt_json_fini(&known->doc);
}

static json_t *partition_outcome(json_t *produced, json_t *fetched, size_t nth, json_t *asked)
{
	json_t *result = json_array_get(cf_at(produced, "body.responses[0].partitionResponses"), nth);
	json_t *stored = cf_at(fetched, "body.responses[0].partitions[0]");
	json_t *time = json_object_get(result, "logAppendTimeMs");
	json_t *outcome = json_pack("{s:O, s:s, s:O*, s:O*}", "index", json_object_get(asked, "index"),
				    "logAppendTime", !time || json_integer_value(time) == -1 ? "none" : "set",
				    "endOffset", json_object_get(stored, "highWatermark"),
				    "appended", json_object_get(stored, "appended"));

	json_object_update(outcome, result);
	return outcome;
}

json_t *cf_known_outcome(json_t *log, json_t *mutation, const char *side)
{
	json_t *views = json_array(), *outcome, *item;
	size_t i;

	/* The Produce, and then a Fetch for each of its partitions. */
	json_array_foreach(log, i, item)
		if (json_object_get(item, "mutation") == mutation)
			json_array_append(views, json_object_get(item, side));
	outcome = json_copy(json_array_get(views, 0));
	json_array_foreach(json_object_get(mutation, "partitions"), i, item)
		json_array_append_new(cf_array_member(outcome, "partitions"),
				      partition_outcome(outcome, json_array_get(views, i + 1), i, item));
	json_decref(views);
	return outcome;
}

const struct cf_known_row *cf_known_find(struct cf_known *known, json_t *request, json_t *a, json_t *b)
{
	json_t *difference = json_pack("{s:O, s:O, s:O}", "request", request, "a", a, "b", b);
	const struct cf_known_row *found = NULL;

	for (size_t i = 0; i < known->n && !found; i++)
		if (cf_match(known->rows[i].when, difference, NULL)) {
			known->rows[i].met++;
			found = &known->rows[i];
		}
	json_decref(difference);
	return found;
}

void cf_known_print(const struct cf_known *known, FILE *out)
{
	for (size_t i = 0; i < known->n; i++)
		if (known->rows[i].met)
			fprintf(out, ", %d known (%s)", known->rows[i].met, known->rows[i].id);
}
