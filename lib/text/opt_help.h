/* The help text of a command line, for opt.c. */
#ifndef KASSAY_TEXT_OPT_HELP_H
#define KASSAY_TEXT_OPT_HELP_H

#include "lib/text/opt.h"

/* The options that every program has. */
extern const struct kt_opt kt_opt_own[];

/* The option that an alias stands for; any other row itself. */
static inline const struct kt_opt *kt_opt_resolve(const struct kt_opt *opt)
{
	while (opt->type == KT_OPT_ALIAS)
		opt--;
	return opt;
}

/* The brief help is that of -h. */
void kt_opt_print_help(const struct kt_cli *cli, bool is_brief, FILE *out);
void kt_opt_print_commands(const struct kt_cli *cli, FILE *out);
/* Prints the words that may follow the option `previous`, which may be NULL, as lines of WORD:DESCRIPTION. */
void kt_opt_print_completions(const struct kt_cli *cli, const struct kt_opt *previous, FILE *out);

#endif
