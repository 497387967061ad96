/* A long run's result is mostly its timelines, which take about a kilobyte of memory for each second once they are
 * parsed. The merge keeps them as columns of numbers while the next result is read. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/text/array.h"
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

static json_t *condense_timeline(const json_t *timeline)
{
	static const char *const names[] = {"seconds", "acked", "rejected", "errors", "responses", "failures",
					    "lag",     "p50",	"p99",	    "p99.9",  "max"};
	json_t *columns = json_pack("{s:f}", "at", lg_number(json_array_get(timeline, 0), "at"));

	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		if (json_object_set_new(columns, names[i], column_of(timeline, names[i]))) {
			json_decref(columns);
			return NULL;
		}
	}
	return columns;
}

int lg_merge_condense(json_t *result, struct kt_err *err)
{
	json_t *phase;
	size_t i;

	json_array_foreach (json_object_get(result, "phases"), i, phase)
		if (json_is_object(phase) &&
		    json_object_set_new(phase, "timeline", condense_timeline(json_object_get(phase, "timeline"))))
			return kt_fail(err, KT_ENOMEM, "out of memory");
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

/* Appends an empty result; NULL without memory. */
static struct kt_json *add_result(struct lg_results *results, struct kt_err *err)
{
	if (KT_RESERVE(results->v, results->capacity, results->n + 1))
		return memset(&results->v[results->n++], 0, sizeof *results->v);
	kt_fail(err, KT_ENOMEM, "out of memory");
	return NULL;
}

struct kt_json *lg_results_load(struct lg_results *results, const char *given, struct kt_err *err)
{
	struct kt_json *result = add_result(results, err);
	char path[sizeof result->name];
	struct stat status;
	bool is_directory = stat(given, &status) == 0 && S_ISDIR(status.st_mode);

	if (snprintf(path, sizeof path, "%s%s", given, is_directory ? "/result.json" : "") >= (int)sizeof path) {
		kt_fail(err, KT_EUSAGE, "cannot read a result, because its path is too long: %s", given);
	} else if (result && kt_json_load(result, path, err) == KT_ELIMIT) {
		kt_err_init(err);
		load_large(result, path, err);
	}
	return err->code ? NULL : result;
}

void lg_results_fini(struct lg_results *results)
{
	while (results->n > 0)
		kt_json_fini(&results->v[--results->n]);
	free(results->v);
}

/* A log collector may also append to the line, as a terminal does a carriage return. */
static int read_line(struct lg_results *results, const char *text, size_t n, size_t number, struct kt_err *err)
{
	struct kt_json *result = add_result(results, err);
	json_error_t why;

	if (!result)
		return err->code;
	snprintf(result->name, sizeof result->name, "line %zu of the standard input", number);
	result->root = json_loadb(text, n, JSON_REJECT_DUPLICATES | JSON_DISABLE_EOF_CHECK, &why);
	if (!result->root)
		return kt_fail(err, KT_ESYNTAX,
			       "the result in %s is corrupt, cut off or mixed with other output (column %d)",
			       result->name, why.column);
	return lg_merge_condense(result->root, err);
}

int lg_merge_read_log(struct lg_results *results, FILE *log, struct kt_err *err)
{
	static const char start[] = "{\"program\":\"loadgen ";
	size_t capacity = 0, number = 0, before = results->n;
	char *line = NULL;

	for (ssize_t n; !err->code && (n = getline(&line, &capacity, log)) >= 0;) {
		const char *text = memmem(line, (size_t)n, start, strlen(start));

		number++;
		if (text)
			read_line(results, text, (size_t)(line + n - text), number, err);
	}
	if (!err->code && !feof(log))
		kt_fail(err, KT_EFILE, "cannot read the standard input: %s", strerror(errno));
	free(line);
	if (results->n == before)
		kt_fail(err, KT_EUSAGE,
			"the standard input has no result: run the workers with --json, and pass their whole logs");
	return err->code;
}
