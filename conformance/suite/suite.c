/* Loads the cases of the data directory (case.h). */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/base/capability.h"
#include "conformance/base/member.h"
#include "conformance/suite/case.h"
#include "conformance/suite/outline.h"
#include "conformance/suite/table.h"

/* Takes the case. */
static int add_case(struct cf_suite *suite, struct cf_case *cas, struct kt_err *err)
{
	const char *other = json_string_value(json_object_get(suite->files, cas->id));
	struct cf_case **grown = other ? NULL : realloc(suite->cases, (suite->ncases + 1) * sizeof(struct cf_case *));

	if (other)
		kt_json_fail(cas->doc.text ? &cas->doc : NULL, "$.id", err, KT_EUSAGE,
			     "duplicate case id: %s also has the id \"%s\"", other, cas->id);
	if (!grown) {
		cf_case_free(cas);
		return other ? err->code : kt_fail(err, KT_ENOMEM, "out of memory");
	}
	suite->cases = grown;
	suite->cases[suite->ncases++] = cas;
	if (json_object_set_new(suite->files, cas->id, json_string_nocheck(cas->file)) ||
	    cf_case_instances(cas, &suite->instances, &suite->ninstances))
		return kt_fail(err, KT_ENOMEM, "out of memory");
	return 0;
}

/* Messages call a row "FILE#ID", and count the lines of the merged case. */
static int add_table(struct cf_suite *suite, const char *file, struct kt_err *err)
{
	struct kt_json doc;
	json_t *rows = kt_json_load(&doc, file, err) ? NULL : cf_table_rows(&doc, err);

	for (size_t i = 0; !err->code && i < json_array_size(rows); i++) {
		char *text = json_dumps(json_array_get(rows, i), JSON_INDENT(2)), name[PATH_MAX];
		struct cf_case *cas;

		snprintf(name, sizeof name, "%s#%s", file, cf_text(json_array_get(rows, i), "id"));
		if (!text)
			kt_fail(err, KT_ENOMEM, "out of memory");
		else if (cf_case_load_text(name, text, suite, &cas, err) == 0)
			add_case(suite, cas, err);
		free(text);
	}
	json_decref(rows);
	kt_json_fini(&doc);
	return err->code;
}

static int add_file(struct cf_suite *suite, const char *file, struct kt_err *err)
{
	struct cf_case *cas;

	if (cf_is_table(file))
		return add_table(suite, file, err);
	return cf_case_load(file, suite, &cas, err) ? err->code : add_case(suite, cas, err);
}

/* Adds the outlines of a file's cases. */
static int add_outlines(struct cf_suite *suite, const char *file, struct kt_err *err)
{
	struct kt_json doc;
	json_t *rows = NULL;

	if (cf_outline_load(&doc, file, err) == 0)
		rows = cf_is_table(file) ? cf_table_rows(&doc, err) : json_pack("[O]", doc.root);
	for (size_t i = 0; !err->code && i < json_array_size(rows); i++) {
		struct cf_case *cas;

		if (cf_case_read_outline(file, json_array_get(rows, i), suite, &cas, err) == 0)
			add_case(suite, cas, err);
	}
	json_decref(rows);
	kt_json_fini(&doc);
	return err->code;
}

/* Keeps the outlines of a file's cases, and returns true, unless one is needed or has an error. */
static bool keep_outlines(struct cf_suite *suite, const char *file, const struct cf_case_filter *filter)
{
	size_t ncases = suite->ncases, ninstances = suite->ninstances;
	bool is_enough = add_outlines(suite, file, &(struct kt_err){0}) == 0;

	for (size_t i = ninstances; is_enough && i < suite->ninstances; i++)
		is_enough = !filter->needs(filter->arg, &suite->instances[i]);
	if (is_enough)
		return true;
	suite->ninstances = ninstances;
	while (suite->ncases > ncases) {
		json_object_del(suite->files, suite->cases[--suite->ncases]->id);
		cf_case_free(suite->cases[suite->ncases]);
	}
	return false;
}

int cf_suite_load_cases(struct cf_suite *suite, const struct cf_case_filter *filter, cf_complain_fn *complain,
			void *arg, struct kt_err *err)
{
	char dir[PATH_MAX + 16];
	struct cf_files files;

	snprintf(dir, sizeof dir, "%s/cases", suite->data.dir);
	if (cf_files_find(&files, dir, err))
		goto out;
	for (size_t i = 0; i < files.n; i++) {
		struct kt_err one = {0};

		if ((filter && keep_outlines(suite, files.v[i], filter)) || add_file(suite, files.v[i], &one) == 0)
			continue;
		if (complain)
			complain(arg, &one);
		if (err->code == KT_OK)
			*err = one;
	}
out:
	cf_files_fini(&files);
	return err->code;
}

int cf_suite_open(struct cf_suite *suite, const struct cf_verb *const *verbs, const char *data_option,
		  struct kt_err *err)
{
	char dir[PATH_MAX + 16];

	memset(suite, 0, sizeof *suite);
	suite->verbs = verbs;
	suite->files = json_object();
	if (cf_data_find(&suite->data, data_option, err))
		return err->code;
	snprintf(dir, sizeof dir, "%s/requirements", suite->data.dir);
	return cf_register_load(&suite->reg, dir, err);
}

void cf_suite_fini(struct cf_suite *suite)
{
	for (size_t i = 0; i < suite->ncases; i++)
		cf_case_free(suite->cases[i]);
	free(suite->cases);
	free(suite->instances);
	json_decref(suite->files);
	cf_register_fini(&suite->reg);
	memset(suite, 0, sizeof *suite);
}

static bool needs_extension(const struct cf_case *cas)
{
	for (size_t i = 0; i < cas->nneeds; i++) {
		enum cf_capability need = cf_capability_find(cas->needs[i]);

		if (need == CF_CAN_CONTROL || need == CF_CAN_TOPIC_VALIDATORS || need == CF_CAN_DYNAMIC_OBSERVER)
			return true;
	}
	return false;
}

int cf_suite_count_cases(const struct cf_suite *suite, const struct cf_requirement *requirement, bool portable)
{
	int count = 0;

	for (size_t i = 0; i < suite->ncases; i++)
		for (size_t k = 0; k < suite->cases[i]->nrequirements; k++)
			count += suite->cases[i]->requirements[k] == requirement &&
				 !(portable && needs_extension(suite->cases[i]));
	return count;
}
