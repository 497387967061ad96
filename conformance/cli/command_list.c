/* list, show, requirements, lint: what the suite holds. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/cli/command.h"
#include "conformance/run/session/run.h"
#include "conformance/suite/globs.h"
#include "conformance/suite/lint.h"
#include "conformance/suite/mutants.h"
#include "conformance/run/result/result.h"
#include "lib/text/near.h"
#include "lib/text/table.h"
#include "lib/wire/edit.h"

static void complain(void *arg, const struct kt_err *err)
{
	kt_complain(arg, err);
}

int cf_load_cases_or_complain(struct cf_suite *suite, const struct cf_case_filter *filter, const char *program)
{
	struct kt_err err = {0};

	if (suite->cases || cf_suite_load_cases(suite, filter, complain, (void *)(uintptr_t)program, &err) == 0)
		return 0;
	if (!err.file[0])
		kt_complain(program, &err);
	return KT_EXIT_USAGE;
}

int cf_load_or_complain(struct cf_suite *suite, const char *data, const char *program)
{
	struct kt_err err = {0};

	if (cf_suite_open(suite, cf_verbs, data, &err) == 0)
		return cf_load_cases_or_complain(suite, NULL, program);
	kt_complain(program, &err);
	return KT_EXIT_USAGE;
}

/* ---- list ---- */

static struct {
	const char *data;
	struct kt_list only, skip;
	bool json, edits;
} list_given;

static const struct kt_opt list_options[] = {
	KT_LIST(0, "only", "GLOB", &list_given.only, "list only cases whose id matches this glob; may be repeated"),
	KT_LIST(0, "skip", "GLOB", &list_given.skip, "omit cases whose id matches this glob; may be repeated"),
	KT_FLAG(0, "edits", &list_given.edits,
		"instead of the cases, list the byte-level edits that a case can make to a request or record batch"),
	KT_FLAG(0, "json", &list_given.json, "print JSON"),
	CF_DATA_OPTION(&list_given.data),
	KT_END
};

static const struct kt_cli list_cli = {
	.program = "conformance list", .about = "Lists the test cases.",
	.options = list_options,
	.examples = "conformance list --only 'records.crc.*'",
	.exits = {[KT_EXIT_USAGE] = "invalid usage, an invalid file, or a glob that matches no case"},
};

static bool listed(const struct cf_instance *instance)
{
	return (list_given.only.n == 0 || cf_globs_fit(&list_given.only, instance)) &&
	       !cf_globs_fit(&list_given.skip, instance);
}

static void list_json(const struct cf_suite *suite)
{
	json_t *out = json_array();

	for (size_t i = 0; i < suite->ninstances; i++) {
		const struct cf_instance *instance = &suite->instances[i];

		if (listed(instance))
			json_array_append_new(out, json_pack("{s:s, s:s, s:s, s:o}", "id", instance->id, "title",
							     instance->cas->title, "level",
							     cf_level_words[cf_case_level(instance->cas)],
							     "file", cf_clean_json(instance->cas->file)));
	}
	json_dumpf(out, stdout, JSON_INDENT(1));
	putchar('\n');
	json_decref(out);
}

static void list_table(const struct cf_suite *suite)
{
	struct kt_table table;

	kt_table_init(&table, "case", "level", "origin", "title", NULL);
	for (size_t i = 0; i < suite->ninstances; i++) {
		const struct cf_instance *instance = &suite->instances[i];

		if (!listed(instance))
			continue;
		kt_table_add(&table, "%s", instance->id);
		kt_table_add(&table, "%s", cf_level_words[cf_case_level(instance->cas)]);
		kt_table_add(&table, "%s", cf_origin_words[cf_case_heaviest(instance->cas)->origin]);
		kt_table_add(&table, "%s", instance->cas->title);
	}
	kt_table_print(&table, stdout, kt_terminal_width(stdout));
	kt_table_fini(&table);
}

static void list_edits(void)
{
	const char *name, *members, *help;
	json_t *out = json_array();
	struct kt_table table;

	kt_table_init(&table, "edit", "parameters", "description", NULL);
	for (size_t i = 0; kw_edit_row(i, &name, &members, &help); i++) {
		kt_table_add(&table, "%s", name);
		kt_table_add(&table, "%s", members);
		kt_table_add(&table, "%s", help);
		json_array_append_new(out,
				      json_pack("{s:s, s:s, s:s}", "edit", name, "members", members, "help", help));
	}
	if (list_given.json)
		json_dumpf(out, stdout, JSON_INDENT(1));
	else
		kt_table_print(&table, stdout, kt_terminal_width(stdout));
	kt_table_fini(&table);
	json_decref(out);
}

int cf_command_list(int argc, char **argv)
{
	struct cf_suite suite;
	struct kt_err err = {0};
	int status;

	if (!kt_cli_begin(&list_cli, &argc, argv, &status))
		return status;
	if (list_given.edits) {
		list_edits();
		return KT_EXIT_OK;
	}
	status = cf_load_or_complain(&suite, list_given.data, list_cli.program);
	if (status == 0 && (cf_globs_check(&list_given.only, "--only", &suite, &err) ||
			    cf_globs_check(&list_given.skip, "--skip", &suite, &err))) {
		kt_complain(list_cli.program, &err);
		status = KT_EXIT_USAGE;
	}
	if (status == 0 && list_given.json)
		list_json(&suite);
	else if (status == 0)
		list_table(&suite);
	cf_suite_fini(&suite);
	kt_list_fini(&list_given.only);
	kt_list_fini(&list_given.skip);
	return status;
}

/* ---- show ---- */

static const char *show_data;

static const struct kt_opt show_options[] = {
	CF_DATA_OPTION(&show_data),
	KT_END
};

static const struct kt_cli show_cli = {
	.program = "conformance show", .args = "ID", .min_args = 1, .max_args = 1, .options = show_options,
	.about = "Prints a case's definition and the requirements that it tests.",
	.examples = "conformance show records.crc.mismatch",
	.exits = {[KT_EXIT_USAGE] = "invalid usage, an unknown case id, or an invalid file"},
};

/* Also by the id of an instance ("...@v9"). */
static const struct cf_case *find(const struct cf_suite *suite, const char *id)
{
	struct kt_near near;

	kt_near_init(&near, id);
	for (size_t i = 0; i < suite->ninstances; i++) {
		if (strcmp(suite->instances[i].id, id) == 0 || strcmp(suite->instances[i].cas->id, id) == 0)
			return suite->instances[i].cas;
		kt_near_offer(&near, suite->instances[i].cas->id);
	}
	fprintf(stderr, "conformance show: unknown case \"%s\"%s%s%s\n", id, near.best ? "; did you mean \"" : "",
		near.best ? near.best : "", near.best ? "\"?" : "");
	return NULL;
}

static void put_clean(const char *text, const char *after)
{
	kt_put_clean(stdout, text);
	fputs(after, stdout);
}

static void print_case(const struct cf_case *cas)
{
	put_clean(cas->id, "\n");
	put_clean(cas->title, "\n\n");
	for (size_t i = 0; i < cas->nrequirements; i++) {
		const struct cf_requirement *row = cas->requirements[i];

		put_clean(cf_level_words[row->level], "  ");
		put_clean(row->id, "\n    ");
		put_clean(row->text, "\n    ");
		put_clean(cf_origin_words[row->origin], ": ");
		put_clean(row->source, "\n");
	}
	for (size_t i = 0; i < cas->nneeds; i++) {
		put_clean("needs", "  ");
		put_clean(cas->needs[i], "\n");
	}
	putchar('\n');
	kt_put_clean(stdout, cas->file);
	putchar('\n');
	kt_put_clean_lines(kt_unwrapped(stdout), cas->doc.text);
}

int cf_command_show(int argc, char **argv)
{
	const struct cf_case *cas;
	struct cf_suite suite;
	int status;

	if (!kt_cli_begin(&show_cli, &argc, argv, &status))
		return status;
	status = cf_load_or_complain(&suite, show_data, show_cli.program);
	if (status == 0) {
		cas = find(&suite, argv[1]);
		if (cas)
			print_case(cas);
		else
			status = KT_EXIT_USAGE;
	}
	cf_suite_fini(&suite);
	return status;
}

/* ---- requirements ---- */

static struct {
	const char *data;
	bool json;
} requirements_given;

static const struct kt_opt requirements_options[] = {
	KT_FLAG(0, "json", &requirements_given.json, "print JSON"),
	CF_DATA_OPTION(&requirements_given.data),
	KT_END
};

static const struct kt_cli requirements_cli = {
	.program = "conformance requirements",
	.options = requirements_options,
	.about = "Lists each requirement with its level, origin and number of cases. The origin is \"proposal\" (the "
		 "text of a KIP), \"kafka\" (Apache Kafka's behaviour) or \"kit\" (kassay's own requirement, for "
		 "example where a KIP leaves the behaviour open). Statements that no case can test follow, with the "
		 "reason.",
	.exits = {[KT_EXIT_USAGE] = "invalid usage, or a file is invalid"},
};

static void requirements_json(const struct cf_suite *suite)
{
	json_t *out = json_array();

	for (size_t i = 0; i < suite->reg.n; i++) {
		const struct cf_requirement *row = &suite->reg.v[i];

		json_array_append_new(out,
				      json_pack("{s:s, s:s, s:s, s:s, s:s, s:i, s:s*}", "id", row->id, "level",
						cf_level_words[row->level], "origin", cf_origin_words[row->origin],
						"source", row->source, "text", row->text, "cases",
						cf_suite_count_cases(suite, row, false), "untested", row->untested));
	}
	json_dumpf(out, stdout, JSON_INDENT(1));
	putchar('\n');
	json_decref(out);
}

static void requirements_table(const struct cf_suite *suite)
{
	struct kt_table table;

	kt_table_init(&table, "requirement", "level", "origin", "cases", "text", NULL);
	for (size_t i = 0; i < suite->reg.n; i++) {
		const struct cf_requirement *row = &suite->reg.v[i];

		kt_table_add(&table, "%s", row->id);
		kt_table_add(&table, "%s", cf_level_words[row->level]);
		kt_table_add(&table, "%s", cf_origin_words[row->origin]);
		kt_table_add(&table, "%d", cf_suite_count_cases(suite, row, false));
		kt_table_add(&table, "%s", row->text);
	}
	kt_table_print(&table, stdout, kt_terminal_width(stdout));
	kt_table_fini(&table);
}

static void list_untested(const struct cf_register *reg)
{
	const char *title = "\nNot tested:\n";

	for (const struct cf_requirement *row = reg->v; row < reg->v + reg->n; row++) {
		if (!row->untested)
			continue;
		printf("%s  ", title);
		put_clean(row->id, ": ");
		put_clean(row->untested, "\n");
		title = "";
	}
}

int cf_command_requirements(int argc, char **argv)
{
	struct cf_suite suite;
	int status;

	if (!kt_cli_begin(&requirements_cli, &argc, argv, &status))
		return status;
	status = cf_load_or_complain(&suite, requirements_given.data, requirements_cli.program);
	if (status == 0 && requirements_given.json)
		requirements_json(&suite);
	else if (status == 0)
		requirements_table(&suite);
	if (status == 0 && !requirements_given.json)
		list_untested(&suite.reg);
	cf_suite_fini(&suite);
	return status;
}

/* ---- lint ---- */

static const char *lint_data;

static const struct kt_opt lint_options[] = {
	CF_DATA_OPTION(&lint_data),
	KT_END
};

static const struct kt_cli lint_cli = {
	.program = "conformance lint", .options = lint_options,
	.about = "Validates the case and requirement files. No target is needed.",
	.exits = {[KT_EXIT_OK] = "all files are valid", [KT_EXIT_VERDICT] = "a file is invalid",
		  [KT_EXIT_USAGE] = "no cases were found"},
};

static void finding(void *arg, const char *where, const char *text)
{
	(void)arg;
	put_clean(where, ": ");
	put_clean(text, "\n");
}

static size_t lint_mutants(const struct cf_suite *suite)
{
	struct cf_mutant_book book;
	struct kt_err err = {0};
	char dir[PATH_MAX];
	size_t found = 1;

	cf_path(dir, sizeof dir, "%s/mutants", suite->data.dir);
	if (cf_mutant_book_load(&book, dir, &err) == 0)
		found = cf_mutant_book_lint(&book, suite, finding, NULL);
	else
		finding(NULL, err.file, err.text);
	cf_mutant_book_fini(&book);
	return found;
}

int cf_command_lint(int argc, char **argv)
{
	struct cf_suite suite;
	size_t found;
	int status;

	if (!kt_cli_begin(&lint_cli, &argc, argv, &status))
		return status;
	if (cf_load_or_complain(&suite, lint_data, lint_cli.program)) {
		status = suite.data.dir[0] ? KT_EXIT_VERDICT : KT_EXIT_USAGE;
		cf_suite_fini(&suite);
		return status;
	}
	found = cf_lint(&suite, finding, NULL);
	found += lint_mutants(&suite);
	printf("%zu cases (%zu if each API version of a case counts separately), %zu requirements: "
	       "%zu problems found\n", suite.ncases, suite.ninstances, suite.reg.n, found);
	cf_suite_fini(&suite);
	return found ? KT_EXIT_VERDICT : KT_EXIT_OK;
}
