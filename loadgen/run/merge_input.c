/* A long run's result is mostly its timelines, which take about a kilobyte of memory for each second once they are
 * parsed. The merge needs three numbers of each second, so only those are kept while the next result is read. */
#include <errno.h>
#include <string.h>

#include "loadgen/run/members.h"
#include "loadgen/run/merge.h"

static json_t *column_of(const json_t *timeline, const char *name)
{
	json_t *column = json_array(), *entry;
	size_t i;

	json_array_foreach (timeline, i, entry) {
		json_t *value = json_object_get(entry, name);

		if (json_array_append(column, value ? value : json_null())) {
			json_decref(column);
			return NULL;
		}
	}
	return column;
}

int lg_merge_condense(json_t *result, struct kt_err *err)
{
	json_t *phase;
	size_t i;

	json_array_foreach (json_object_get(result, "phases"), i, phase) {
		const json_t *timeline = json_object_get(phase, "timeline");

		if (json_is_object(phase) &&
		    json_object_set_new(phase, "timeline",
					json_pack("{s:f, s:o, s:o, s:o, s:o}", "at",
						  lg_number(json_array_get(timeline, 0), "at"), "seconds",
						  column_of(timeline, "seconds"), "acked", column_of(timeline, "acked"),
						  "rejected", column_of(timeline, "rejected"), "errors",
						  column_of(timeline, "errors"))))
			return kt_fail(err, KT_ENOMEM, "out of memory");
	}
	return 0;
}

/* A long run or a topic of many partitions exceeds the limits for files that people write. */
static int load_large(struct kt_json *result, const char *path, struct kt_err *err)
{
	json_error_t why;

	kt_json_fini(result);
	snprintf(result->name, sizeof result->name, "%s", path);
	errno = 0;
	result->root = json_load_file(path, JSON_REJECT_DUPLICATES, &why);
	if (result->root)
		return 0;
	if (json_error_code(&why) == json_error_out_of_memory || errno == ENOMEM)
		return kt_fail(err, KT_ENOMEM, "out of memory for reading %s", path);
	return kt_fail(err, KT_ESYNTAX, "%s:%d: the result is corrupt or incomplete (column %d)", path, why.line,
		       why.column);
}

int lg_merge_load(struct kt_json *result, const char *path, struct kt_err *err)
{
	int rc = kt_json_load(result, path, err);

	if (rc == KT_ELIMIT) {
		kt_err_init(err);
		rc = load_large(result, path, err);
	}
	return rc ? rc : lg_merge_condense(result->root, err);
}
