/* The candidates for the shells' completion scripts in fixtures/packages/completion. */
#include <string.h>

#include "lib/text/opt_help.h"

static void print_candidate(FILE *out, const char *prefix, const char *word, const char *help)
{
	fprintf(out, "%s%s:%.*s\n", prefix, word, (int)strcspn(help, ";\n"), help);
}

static void print_options(FILE *out, const struct kt_opt *opt)
{
	for (; opt && opt->type != KT_OPT_END; opt++)
		if (opt->type != KT_OPT_GROUP)
			print_candidate(out, "--", opt->name, kt_opt_resolve(opt)->help);
}

void kt_opt_print_completions(const struct kt_cli *cli, const struct kt_opt *previous, FILE *out)
{
	if (previous && previous->type != KT_OPT_FLAG) {
		for (const char *const *name = previous->names; name && *name; name++)
			print_candidate(out, "", *name, "");
		return;
	}
	for (const struct kt_command *command = cli->commands; command && command->name; command++)
		if (command->run)
			print_candidate(out, "", command->name, command->help);
	print_options(out, cli->options);
	print_options(out, kt_opt_own);
}
