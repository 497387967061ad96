#include "conformance/cli/own_cases.h"

#include <fts.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/inspect/input.h"
#include "lib/text/array.h"

bool cf_is_case_document(json_t *document)
{
	return json_object_get(document, "requirements") ||
	       (json_object_get(document, "steps") && !json_object_get(document, "source"));
}

static int by_name(const FTSENT **a, const FTSENT **b)
{
	return strcmp((*a)->fts_name, (*b)->fts_name);
}

/* Returns a new array of paths. An unreadable entry is among them, so that loading it gives the error. `skipped` may be
 * NULL, and gets the other files that are not hidden. */
static json_t *find_files(const char *folder, json_t *skipped)
{
	FTS *tree = fts_open((char *[]){(char *)folder, NULL}, FTS_LOGICAL | FTS_NOCHDIR, by_name);
	json_t *files = json_array();

	for (FTSENT *entry; tree && (entry = fts_read(tree));) {
		if (entry->fts_level > 0 && *entry->fts_name == '.')
			fts_set(tree, entry, FTS_SKIP);
		else if (entry->fts_info != FTS_D && entry->fts_info != FTS_DP)
			json_array_append_new(entry->fts_info == FTS_DNR || cf_is_named_json(entry->fts_name) ? files
													      : skipped,
					      json_string_nocheck(entry->fts_path));
	}
	if (tree)
		fts_close(tree);
	return files;
}

bool cf_is_case_folder(const char *path)
{
	json_t *files = kw_is_dir(path) && !cf_is_failure_folder(path) ? find_files(path, NULL) : NULL;
	bool has_cases = json_array_size(files) > 0;

	json_decref(files);
	return has_cases;
}

static int load_file(struct cf_own_cases *cases, const char *file, const struct cf_suite *suite, struct kt_err *err)
{
	struct cf_case *cas = NULL;

	if (!KT_RESERVE(cases->v, cases->cap, cases->n + 1))
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (cf_case_load_foreign(file, suite, &cas, err)) {
		cf_case_free(cas);
		return err->code;
	}
	for (size_t i = 0; i < cases->n; i++)
		if (strcmp(cases->v[i]->id, cas->id) == 0)
			kt_fail(err, KT_EUSAGE, "%s: an earlier case also has the id %s", file, cas->id);
	cases->v[cases->n++] = cas;
	return err->code;
}

int cf_own_cases_load(struct cf_own_cases *cases, char *const *paths, size_t n, const struct cf_suite *suite,
		      struct kt_err *err)
{
	for (size_t i = 0; i < n && !err->code; i++) {
		json_t *skipped = json_array();
		json_t *files = kw_is_dir(paths[i]) ? find_files(paths[i], skipped)
						    : json_pack("[o]", json_string_nocheck(paths[i]));

		if (json_array_size(files) == 0)
			kt_fail(err, KT_EUSAGE, "%s has no case: no file's name ends with .json", paths[i]);
		for (size_t k = 0; k < json_array_size(files) && !err->code; k++)
			load_file(cases, json_string_value(json_array_get(files, k)), suite, err);
		for (size_t k = 0; k < json_array_size(skipped) && !err->code; k++) {
			fputs("conformance: note: skipped ", stderr);
			kt_put_clean(stderr, json_string_value(json_array_get(skipped, k)));
			fputs(", because its name does not end with .json\n", stderr);
		}
		json_decref(skipped);
		json_decref(files);
	}
	return err->code;
}

void cf_own_cases_fini(struct cf_own_cases *cases)
{
	for (size_t i = 0; i < cases->n; i++)
		cf_case_free(cases->v[i]);
	free((void *)cases->v);
}
