#include "lib/text/opt_help.h"

#include <string.h>

#include "lib/text/wrap.h"

enum {
	WIDTH = 100,       /* of a line */
	BRIEF_WIDTH = 80,  /* of a line of -h */
	WIDEST_LEFT = 32,  /* left column; a wider entry has its help on the next line */
	BRIEF_LEFT = 22,
	PARAGRAPH_SIZE = 2048,
};

const struct kt_opt kt_opt_own[] = {
	KT_FLAG('h', "help", NULL, "print this help; -h prints only the main options"),
	KT_FLAG(0, "version", NULL, "print the version"),
	KT_END
};

struct page {
	FILE *out;
	bool is_brief;
};

static size_t first_sentence(const char *text)
{
	const char *end = strstr(text, ". ");
	size_t line = strcspn(text, "\n");

	return end && end < text + line ? (size_t)(end - text) + 1 : line;
}

/* Prints `left`, and text from that column on. */
static void print_text(struct page page, const char *left, int column, const char *text)
{
	int width = kt_text_width(page.out, page.is_brief ? BRIEF_WIDTH : WIDTH);
	char line[PARAGRAPH_SIZE];

	do {
		size_t n = page.is_brief ? first_sentence(text) : strcspn(text, "\n");

		snprintf(line, sizeof line, "%-*s%.*s", column, left, (int)n, text);
		kt_wrap_line(page.out, line, strlen(line), width, column);
		text += n;
		left = "";
	} while (!page.is_brief && *text++);
}

/* One row of a list: what it is, and its help in a second column. */
static void print_row(struct page page, const char *name, int column, const char *help)
{
	char left[256];

	if (snprintf(left, sizeof left, "  %s", name) + 2 > column) {
		fprintf(page.out, "%s\n", left);
		*left = '\0';
	}
	print_text(page, left, column, help);
}

/* "-p, --port P" */
static int left_of(const struct kt_opt *opt, char *buf, size_t size)
{
	char letter[] = {'-', opt->letter, ',', ' ', '\0'};
	const char *arg = kt_opt_resolve(opt)->arg;

	return snprintf(buf, size, "%s--%s%s%s", opt->letter ? letter : "    ", opt->name, arg ? " " : "",
			arg ? arg : "");
}

static int column_of(const struct kt_opt *opt)
{
	char left[256];
	int widest = 0, n;

	for (; opt->type != KT_OPT_END; opt++) {
		n = opt->type == KT_OPT_GROUP ? 0 : left_of(opt, left, sizeof left);
		if (n > widest && n <= WIDEST_LEFT)
			widest = n;
	}
	return widest + 4;
}

static void print_options(struct page page, const struct kt_opt *opt, int column)
{
	char left[256], same[100];

	for (; opt->type != KT_OPT_END; opt++) {
		if (opt->type == KT_OPT_GROUP) {
			fprintf(page.out, "\n%s:\n", opt->name);
		} else {
			left_of(opt, left, sizeof left);
			snprintf(same, sizeof same, "same as --%s", kt_opt_resolve(opt)->name);
			print_row(page, left, column, opt->type == KT_OPT_ALIAS ? same : opt->help);
		}
	}
}

static void print_commands(struct page page, const struct kt_cli *cli)
{
	const struct kt_command *command;
	int widest = 0;

	for (command = cli->commands; command->name; command++) {
		if (command->run && (int)strlen(command->name) > widest)
			widest = (int)strlen(command->name);
	}
	if (cli->commands->run)
		fprintf(page.out, "\nCommands (see %s COMMAND --help):\n", cli->program);
	for (command = cli->commands; command->name; command++) {
		if (command->run)
			print_row(page, command->name, widest + 4, command->help);
		else
			fprintf(page.out, "\n%s:\n", command->name);
	}
}

void kt_opt_print_commands(const struct kt_cli *cli, FILE *out)
{
	print_commands((struct page){out, true}, cli);
}

static void print_examples(struct page page, const char *lines)
{
	fputs("\nExamples:\n", page.out);
	while (*lines && !(page.is_brief && *lines == '\n')) {
		size_t n = strcspn(lines, "\n");

		if (n > 0)
			fprintf(page.out, "  %.*s\n", (int)n, lines);
		lines += n + (lines[n] == '\n');
	}
}

/* Some have the same meaning everywhere, unless it is more. */
static void print_exits(struct page page, const char *const *exits)
{
	static const char *const common[KT_EXITS] = {
		[KT_EXIT_OK] = "success", [KT_EXIT_USAGE] = "invalid usage",
		[KT_EXIT_ENGINE] = "out of memory, or the output cannot be written",
	};
	char code[16];

	fputs("\nExit codes:\n", page.out);
	for (int i = 0; i < KT_EXITS; i++) {
		const char *means = exits[i] ? exits[i] : common[i];

		snprintf(code, sizeof code, "%d", i);
		if (means)
			print_row(page, code, 5, means);
	}
}

static bool is_common(const struct kt_cli *cli, const struct kt_opt *opt)
{
	const char *names = cli->common;

	if (opt->type == KT_OPT_GROUP || opt->type == KT_OPT_ALIAS)
		return false;
	for (size_t n; names && *names; names += n + strspn(names + n, " ")) {
		n = strcspn(names, " ");
		if (n == strlen(opt->name) && strncmp(names, opt->name, n) == 0)
			return true;
	}
	return !names;
}

static void print_common_options(struct page page, const struct kt_cli *cli)
{
	const char *title = "\nOptions:\n";
	char left[256];

	for (const struct kt_opt *opt = cli->options; opt && opt->type != KT_OPT_END; opt++) {
		if (!is_common(cli, opt))
			continue;
		fputs(title, page.out);
		title = "";
		left_of(opt, left, sizeof left);
		print_row(page, left + strspn(left, " "), BRIEF_LEFT + 4, opt->help);
	}
}

void kt_opt_print_help(const struct kt_cli *cli, bool is_brief, FILE *out)
{
	int own = column_of(kt_opt_own), column = cli->options ? column_of(cli->options) : 0;
	struct page page = {out, is_brief};

	fprintf(out, "Usage: %s [OPTION]...%s%s\n\n", cli->program, cli->args ? " " : "", cli->args ? cli->args : "");
	print_text(page, "", 0, cli->about);
	if (cli->examples)
		print_examples(page, cli->examples);
	if (cli->commands)
		print_commands(page, cli);
	if (is_brief) {
		print_common_options(page, cli);
		fprintf(out, "\nFor %s and the exit codes: %s --help\n", cli->common ? "all options" : "details",
			cli->program);
		return;
	}
	if (cli->options && cli->options->type != KT_OPT_GROUP)
		fputs("\nOptions:\n", out);
	if (cli->options)
		print_options(page, cli->options, column > own ? column : own);
	fputs("\nHelp:\n", out);
	print_options(page, kt_opt_own, column > own ? column : own);
	print_exits(page, cli->exits);
}
