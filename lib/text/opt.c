#include "lib/text/opt.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/text/file.h"
#include "lib/text/near.h"
#include "lib/text/number.h"
#include "lib/text/opt_help.h"
#include "lib/text/outdir.h"
#include "lib/text/wrap.h"

enum { ROWS_MAX = 128 };

int kt_list_add(struct kt_list *list, const char *s)
{
	const char **v = realloc(list->v, (list->n + 1) * sizeof *v);

	if (!v)
		return KT_ENOMEM;
	list->v = v;
	list->v[list->n++] = s;
	return 0;
}

void kt_list_fini(struct kt_list *list)
{
	free(list->v);
	*list = (struct kt_list){0};
}

static _Atomic bool environment_has_failed;

void kt_complain(const char *program, const struct kt_err *err)
{
	char line[1280];

	if (err->code == KT_ENOMEM || err->code == KT_ESYS || err->code == KT_ENET || err->code == KT_EPEER)
		environment_has_failed = true;
	fflush(stdout);
	fprintf(stderr, "%s: %s\n", program, kt_err_line(err, line, sizeof line));
}

/* ---- finding rows ---- */

static const struct kt_opt *by_name(const struct kt_opt *table, const char *name, size_t n)
{
	for (; table->type != KT_OPT_END; table++) {
		if (table->type != KT_OPT_GROUP && strlen(table->name) == n && memcmp(table->name, name, n) == 0)
			return kt_opt_resolve(table);
	}
	return NULL;
}

static const struct kt_opt *by_letter(const struct kt_opt *table, char letter)
{
	for (; table->type != KT_OPT_END; table++) {
		if (table->letter && table->letter == letter)
			return kt_opt_resolve(table);
	}
	return NULL;
}

/* A table has at most ROWS_MAX rows, and no two share a name or letter. */
static bool is_sound(const struct kt_opt *opt)
{
	for (int row = 0; opt->type != KT_OPT_END; opt++, row++) {
		size_t n = strlen(opt->name);

		if (row == ROWS_MAX)
			return false;
		if (opt->type == KT_OPT_GROUP)
			continue;
		if (by_name(opt + 1, opt->name, n) || by_name(kt_opt_own, opt->name, n))
			return false;
		if (opt->letter && (by_letter(opt + 1, opt->letter) || by_letter(kt_opt_own, opt->letter)))
			return false;
	}
	return true;
}

static int unknown(const struct kt_opt *table, const char *name, struct kt_err *err)
{
	const struct kt_opt *own = kt_opt_own, *opt;
	struct kt_near near;

	kt_near_init(&near, name);
	for (opt = table; opt->type != KT_OPT_END; opt++) {
		if (opt->type != KT_OPT_GROUP)
			kt_near_offer(&near, opt->name);
	}
	for (; own->type != KT_OPT_END; own++)
		kt_near_offer(&near, own->name);
	opt = near.best ? by_name(table, near.best, strlen(near.best)) : NULL;
	if (near.best && !(opt && opt->is_risky))
		return kt_fail(err, KT_EUSAGE, "unknown option --%s; did you mean --%s?", name, near.best);
	return kt_fail(err, KT_EUSAGE, "unknown option --%s", name);
}

/* ---- values ---- */

static int store_int(const struct kt_opt *opt, const char *value, struct kt_err *err)
{
	int64_t v;
	int rc = kt_parse_int(value, opt->min, opt->max, &v, err);

	if (rc == 0 && opt->type == KT_OPT_INT)
		*opt->to.num = (int)v;
	else if (rc == 0)
		*opt->to.num64 = v;
	return rc;
}

static int store(const struct kt_opt *opt, const char *value, struct kt_err *err)
{
	switch (opt->type) {
	case KT_OPT_FLAG:
		*opt->to.flag = true;
		return 0;
	case KT_OPT_STR:
		*opt->to.str = value;
		return 0;
	case KT_OPT_INT:
	case KT_OPT_INT64:
		return store_int(opt, value, err);
	case KT_OPT_REAL:
		return kt_parse_real(value, opt->low, opt->high, opt->to.real, err);
	case KT_OPT_CHOICE:
		return kt_choose(value, opt->names, opt->to.num, err);
	case KT_OPT_LIST:
		if (kt_list_add(opt->to.list, value) < 0)
			return kt_fail(err, KT_ENOMEM, "out of memory");
		return 0;
	case KT_OPT_CALL:
		return opt->call(opt->to.any, value, err);
	case KT_OPT_END:
	case KT_OPT_GROUP:
	case KT_OPT_ALIAS:
		break;   /* never found by name or letter */
	}
	return 0;
}

/* ---- the walk over argv ---- */

struct walk {
	const struct kt_cli *cli;
	const struct kt_opt *options;
	char **argv;
	int argc, at;      /* at: next to look at */
	int kept;          /* arguments moved to the front of argv */
	FILE *out;
	bool shown;
	int rc;            /* the first error */
	struct kt_list inputs;
	struct kt_err *err;
	struct given {
		struct kt_list settings;
		const char *value;
		bool warned;
	} given[ROWS_MAX]; /* by row of options */
};

/* The values are not printed, because they may be secrets. */
static int check_repetition(struct walk *walk, const struct kt_opt *opt, const char *value)
{
	struct given *given = &walk->given[opt - walk->options];
	bool differs = given->value && strcmp(given->value, value) != 0;

	if (differs && !walk->cli->last_value_counts)
		return kt_fail(walk->err, KT_EUSAGE, "--%s takes one value, but is given twice with different values",
			       opt->name);
	if (differs && !given->warned)
		fprintf(stderr, "%s: warning: --%s is given more than once; only its last value is used\n",
			walk->cli->program, opt->name);
	given->warned |= differs;
	given->value = value;
	return 0;
}

/* The same for each name of an option that collects NAME=VALUE. */
static int check_setting(struct walk *walk, const struct kt_opt *opt, const char *value)
{
	struct kt_list *earlier = &walk->given[opt - walk->options].settings;
	size_t length = strcspn(value, "=");

	if (strncmp(opt->arg, "NAME", 4) != 0 || !strchr(opt->arg, '=') || walk->cli->last_value_counts)
		return 0;
	for (size_t i = 0; i < earlier->n; i++)
		if (strncmp(earlier->v[i], value, length + 1) == 0 && strcmp(earlier->v[i], value) != 0)
			return kt_fail(walk->err, KT_EUSAGE, "--%s sets %.*s twice, to different values", opt->name,
				       (int)length, value);
	return kt_list_add(earlier, value) < 0 ? kt_fail(walk->err, KT_ENOMEM, "out of memory") : 0;
}

static int note_input(struct walk *walk, const char *word)
{
	if (walk->cli->clear_output && kt_list_add(&walk->inputs, word) < 0)
		return kt_fail(walk->err, KT_ENOMEM, "out of memory");
	return 0;
}

static bool takes_input(const struct kt_opt *opt)
{
	static const char *const kinds[] = {"FILE", "PATH", "DIR", ".json"};

	for (size_t i = 0; opt->arg && i < sizeof kinds / sizeof *kinds; i++)
		if (strstr(opt->arg, kinds[i]))
			return strcmp(opt->name, "out") != 0;
	return false;
}

/* JSON, XML and bytes must reach a terminal unchanged, as under `docker run -t`. A command with --format
 * unwraps stdout itself, because the data may go to a file. */
static bool asks_for_data(const struct kt_opt *opt, const char *value)
{
	return value ? strcmp(value, "-") == 0 : strcmp(opt->name, "json") == 0;
}

/* Applies one option. joined is the value in the same word, or NULL. name is how the user wrote it ("--port", "-p"). */
static int apply(struct walk *walk, const struct kt_opt *opt, const char *name, const char *joined)
{
	const char *value = joined, *next = walk->at < walk->argc ? walk->argv[walk->at] : NULL;
	struct kt_err err = {0};

	if (opt->type == KT_OPT_FLAG && joined)
		return kt_fail(walk->err, KT_EUSAGE, "%s takes no value", name);
	if (opt->type != KT_OPT_FLAG && !joined) {
		if (!next || strncmp(next, "--", 2) == 0)
			return kt_fail(walk->err, KT_EUSAGE, "%s needs a value: %s %s", name, name, opt->arg);
		value = next;
		walk->at++;
	}
	if (asks_for_data(opt, value))
		stdout = kt_unwrapped(stdout);
	if (takes_input(opt) && note_input(walk, value) < 0)
		return KT_ENOMEM;
	if (value && (opt->collects ? check_setting(walk, opt, value) : check_repetition(walk, opt, value)) < 0)
		return KT_EUSAGE;
	if (store(opt, value, &err) == 0)
		return 0;
	if (walk->err && walk->err->code == KT_OK) {
		*walk->err = err;
		if (!err.file[0] && !err.path[0])
			snprintf(walk->err->path, sizeof walk->err->path, "%s", name);
	}
	return err.code;
}

/* -h, --help and --version. */
static int show(struct walk *walk, const struct kt_opt *own, bool is_brief)
{
	const char *program = walk->cli->program;

	if (walk->rc < 0)
		return 0;
	if (own->letter == 'h')
		kt_opt_print_help(walk->cli, is_brief, walk->out);
	else
		fprintf(walk->out, "%.*s %s\n", (int)strcspn(program, " "), program, KASSAY_VERSION);
	walk->shown = true;
	return 0;
}

static int complete(struct walk *walk, const char *previous)
{
	const struct kt_opt *opt = NULL;

	if (strncmp(previous, "--", 2) == 0)
		opt = by_name(walk->options, previous + 2, strlen(previous + 2));
	else if (previous[0] == '-' && strlen(previous) == 2)
		opt = by_letter(walk->options, previous[1]);
	kt_opt_print_completions(walk->cli, opt, walk->out);
	walk->shown = true;
	return 0;
}

static int long_option(struct walk *walk, const char *word)
{
	size_t n = strcspn(word + 2, "=");
	const char *joined = word[2 + n] ? word + 2 + n + 1 : NULL;
	const struct kt_opt *opt = by_name(walk->options, word + 2, n), *own = by_name(kt_opt_own, word + 2, n);
	char name[128];

	snprintf(name, sizeof name, "%.*s", (int)(n + 2 < sizeof name ? n + 2 : sizeof name - 1), word);
	if (joined && strcmp(name, "--complete-after") == 0)
		return complete(walk, joined);
	if (own && joined)
		return kt_fail(walk->err, KT_EUSAGE, "%s takes no value", name);
	if (own)
		return show(walk, own, false);
	if (!opt && joined && note_input(walk, joined) < 0)
		return KT_ENOMEM;
	return opt ? apply(walk, opt, name, joined) : unknown(walk->options, name + 2, walk->err);
}

/* One letter, or several of which all but the last are flags. */
static int short_options(struct walk *walk, const char *word)
{
	for (const char *p = word + 1; *p && !walk->shown; p++) {
		const struct kt_opt *opt = by_letter(walk->options, *p), *own = by_letter(kt_opt_own, *p);
		const char *joined = NULL;
		char name[] = {'-', *p, '\0'};
		int rc;

		if (!opt && !own)
			return kt_fail(walk->err, KT_EUSAGE, "unknown option %s", name);
		if (opt && opt->type != KT_OPT_FLAG && p[1])
			joined = p + 1;
		rc = own ? show(walk, own, true) : apply(walk, opt, name, joined);
		if (rc < 0 || joined)
			return rc;
	}
	return 0;
}

static int count_arguments(const struct walk *walk)
{
	const struct kt_cli *cli = walk->cli;
	int n = walk->kept - 1;

	if (cli->commands)
		return 0;
	if (n < cli->min_args)
		return kt_fail(walk->err, KT_EUSAGE, "an argument is missing; usage: %s %s", cli->program, cli->args);
	if (cli->max_args >= 0 && n > cli->max_args)
		return kt_fail(walk->err, KT_EUSAGE, "unexpected argument \"%s\"", walk->argv[1 + cli->max_args]);
	return 0;
}

/* With clear_output it goes on after an error, because --out may come later. */
static void read_words(struct walk *walk)
{
	bool options_end = false;

	while (walk->at < walk->argc && !walk->shown && (walk->rc == 0 || walk->cli->clear_output)) {
		char *word = walk->argv[walk->at++];
		int rc = 0;

		if (!options_end && strcmp(word, "--") == 0) {
			options_end = true;
		} else if (!options_end && word[0] == '-' && word[1]) {
			rc = word[1] == '-' ? long_option(walk, word) : short_options(walk, word);
		} else {
			options_end |= walk->cli->commands != NULL;
			walk->argv[walk->kept++] = word;
			rc = note_input(walk, word);
		}
		if (walk->rc == 0 || rc == KT_ENOMEM)
			walk->rc = rc;
	}
}

int kt_cli_parse(const struct kt_cli *cli, int *argc, char **argv, FILE *out, struct kt_err *err)
{
	static const struct kt_opt none[] = {KT_END};
	struct walk walk = {.cli = cli, .options = cli->options ? cli->options : none, .argv = argv, .argc = *argc,
			    .at = 1, .kept = 1, .out = out, .err = err};
	int rc;

	assert(is_sound(walk.options));
	read_words(&walk);
	for (size_t row = 0; row < ROWS_MAX; row++)
		kt_list_fini(&walk.given[row].settings);
	rc = walk.shown ? KT_CLI_SHOWN : walk.rc ? walk.rc : count_arguments(&walk);
	/* Without memory the list of inputs may be incomplete. */
	if (cli->clear_output && *cli->out && **cli->out && !walk.shown && rc != KT_ENOMEM) {
		struct kt_err why = {0};

		if (kt_outdir_set_aside(cli, walk.inputs, &why) < 0 && rc == 0)
			rc = kt_fail(err, why.code, "%s", why.text);
	} else {
		kt_list_fini(&walk.inputs);
	}
	if (rc == 0)
		*argc = walk.kept;
	return rc;
}

int kt_exit_of(const struct kt_err *err)
{
	switch (err->code) {
	case KT_OK:
		return KT_EXIT_OK;
	case KT_EUSAGE:
	case KT_EFILE:
	case KT_ESYNTAX:
	case KT_EUNKNOWN:
	case KT_ETYPE:
	case KT_ERANGE:
		return KT_EXIT_USAGE;
	default:
		return KT_EXIT_ENGINE;
	}
}

int kt_finish_stdout(const char *program, int status)
{
	struct kt_err err = {0};

	if (status == KT_EXIT_USAGE && environment_has_failed)
		status = KT_EXIT_ENGINE;
	if (fflush(stdout) == 0 && !ferror(stdout))
		return status;
	if (errno == EPIPE)   /* who reads has enough */
		return status;
	kt_fail(&err, KT_EFILE, "the output cannot be written: %s", strerror(errno));
	kt_complain(program, &err);
	return KT_EXIT_ENGINE;
}

bool kt_cli_begin(const struct kt_cli *cli, int *argc, char **argv, int *status)
{
	struct kt_err err = {0};
	int rc = kt_file_hold_std(&err);

	if (rc < 0) {
		kt_complain(cli->program, &err);
		*status = KT_EXIT_ENGINE;
		return false;
	}
	kt_wrap_terminal();
	rc = kt_cli_parse(cli, argc, argv, stdout, &err);
	if (rc < 0)
		kt_complain(cli->program, &err);
	*status = rc < 0 ? KT_EXIT_USAGE : rc > 0 ? kt_finish_stdout(cli->program, KT_EXIT_OK) : KT_EXIT_OK;
	return rc == 0;
}

/* ---- commands ---- */

static const struct kt_command *find_command(const struct kt_command *table, const char *name, struct kt_err *err)
{
	struct kt_near near;

	kt_near_init(&near, name);
	for (; table->name; table++) {
		if (!table->run)
			continue;
		if (strcmp(table->name, name) == 0)
			return table;
		kt_near_offer(&near, table->name);
	}
	if (near.best)
		kt_fail(err, KT_EUSAGE, "unknown command %s; did you mean %s?", name, near.best);
	else
		kt_fail(err, KT_EUSAGE, "unknown command %s; --help lists the commands", name);
	return NULL;
}

int kt_cli_run(const struct kt_cli *cli, int argc, char **argv)
{
	const struct kt_command *command;
	struct kt_err err = {0};
	int status;

	if (!kt_cli_begin(cli, &argc, argv, &status))
		return status;
	if (argc == 1) {
		fprintf(stderr, "%s: a command is missing\n", cli->program);
		kt_opt_print_commands(cli, stderr);
		return KT_EXIT_USAGE;
	}
	if (strcmp(argv[1], "help") == 0) {
		char help[] = "--help", *words[] = {argv[0], help, help, NULL};

		if (argc > 2)
			words[1] = argv[2];
		return kt_cli_run(cli, 3, words);
	}
	command = find_command(cli->commands, argv[1], &err);
	if (!command) {
		kt_complain(cli->program, &err);
		return KT_EXIT_USAGE;
	}
	status = command->run(argc - 1, argv + 1);
	kt_outdir_end();
	return kt_finish_stdout(cli->program, status);
}
