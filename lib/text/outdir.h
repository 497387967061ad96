/* Keeps an earlier run's output from being lost, or taken for a new one. A command first moves it to DIR/previous, and
 * deletes it there once it has a result of its own. A file is recognized by its name and by a mark in its content, so
 * that other files of the same name stay. */
#ifndef KASSAY_TEXT_OUTDIR_H
#define KASSAY_TEXT_OUTDIR_H

#include "lib/text/opt.h"

struct kt_output {
	const char *glob; /* of the file's name; NULL ends a table */
	const char *mark; /* text that the program always writes into it; NULL if the name is enough */
};

/* loadgen and conformance use these two names, and each replaces the other's file. */
/* clang-format off */
#define KT_OUTPUT_PAGES {"report.html", "<title>loadgen "}, {"report.html", "<title>kassay conformance"}
#define KT_OUTPUT_RESULTS {"result.json", "\"program\": \"loadgen "}, {"result.json", "\n \"kassay\": \""}
/* clang-format on */

#define KT_PREVIOUS "previous"

struct kt_clearing {
	/* The words that may name a file to read: the arguments, the values of unknown options, and those of options
	 * other than --out that take a FILE, PATH, DIR or *.json. Such files stay. */
	const struct kt_list *inputs;
	const char *out; /* whose subfolder KT_PREVIOUS gets the files; NULL to delete them */
};

/* Moves or deletes the files of `dir` that the table describes. `dir` begins with how->out, if that is set. A symbolic
 * link is the user's, so it and its target stay. A missing directory is no error. Returns 0 or KT_EFILE. */
int kt_outdir_clear(const char *dir, const struct kt_output *outputs, const struct kt_clearing *how,
		    struct kt_err *err);

/* The two calls of cli->clear_output. */
int kt_outdir_set_aside(const struct kt_cli *cli, const struct kt_list *inputs, struct kt_err *err);
void kt_outdir_discard(const struct kt_cli *cli, const struct kt_list *inputs);
/* Tells the user where the earlier results are, if the command has ended without new ones. */
void kt_outdir_mention_previous(const struct kt_cli *cli);

/* Whether the directory has a result.json. */
bool kt_outdir_has_result(const char *dir);

/* Whether both paths lead to one existing file or directory. */
bool kt_same_file(const char *a, const char *b);

/* The entry of `inputs` that leads to `path`, or NULL. */
const char *kt_input_at(const struct kt_list *inputs, const char *path);

#endif
