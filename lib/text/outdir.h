/* Keeps an earlier run's output from being lost, or taken for a new one. A command first moves it to DIR/previous, and
 * deletes it there once it has a whole result of its own. A result that is not whole says so, and never replaces one
 * there. A file is recognized by its name and by a mark in its content, so that other files of the same name stay. A
 * command refuses to run if it would replace one of its inputs. */
#ifndef KASSAY_TEXT_OUTDIR_H
#define KASSAY_TEXT_OUTDIR_H

#include <jansson.h>

#include "lib/text/opt.h"

struct kt_output {
	const char *glob; /* of the file's name; NULL ends a table */
	const char *mark; /* text that the program always writes into it; NULL if the name is enough */
};

/* loadgen and conformance use these two names, and each replaces the other's file. */
/* clang-format off */
#define KT_OUTPUT_PAGES {"report.html", "<title>loadgen "}, {"report.html", "<title>kassay conformance"}
#define KT_RESULT_MARK "\n \"kassay\": \""
#define KT_OUTPUT_RESULTS {"result.json", "\"program\": \"loadgen "}, {"result.json", KT_RESULT_MARK}
/* clang-format on */

#define KT_PREVIOUS "previous"
/* The member of a result.json that is true if it is not whole, and otherwise absent. */
#define KT_FRAGMENT "fragment"
#define KT_OVERWRITES_INPUT \
	"--out would overwrite %s, which is an input file; copy it elsewhere, or choose another directory"

struct kt_clearing {
	/* The words that may name a file to read: the arguments, the values of unknown options, and those of options
	 * other than --out that take a FILE, PATH, DIR or *.json. */
	const struct kt_list *inputs;
	const char *out;  /* whose subfolder KT_PREVIOUS gets the files; NULL to delete them */
	bool only_checks; /* that no input has the name of an output */
};

/* Moves or deletes the files of `dir` that the table describes. `dir` begins with how->out, if that is set. A symbolic
 * link is the user's, so it and its target stay. A missing directory is no error. Returns 0, KT_EFILE or KT_EUSAGE. */
int kt_outdir_clear(const char *dir, const struct kt_output *outputs, const struct kt_clearing *how,
		    struct kt_err *err);
/* Returns how to clear the directory of one result: by deleting its files, if they are no whole result and an earlier
 * one is kept. `results` describes the files that show a kept one, for a command without a result.json; else NULL. */
struct kt_clearing kt_outdir_spare_kept(const char *dir, const struct kt_output *results,
					const struct kt_clearing *how);

/* Before a command with cli->clear_output. Takes `inputs`. */
int kt_outdir_set_aside(const struct kt_cli *cli, struct kt_list inputs, struct kt_err *err);
/* A command calls this once it has written its result, which is NULL if it has no result.json. Unless that is a
 * fragment, deletes the earlier one. */
void kt_outdir_commit(const json_t *result);
/* After every command. Tells the user where the earlier result is, if it remains. */
void kt_outdir_end(void);

/* Whether the directory has a result.json. */
bool kt_outdir_has_result(const char *dir);

/* Whether both paths lead to one existing file or directory. */
bool kt_same_file(const char *a, const char *b);

/* The entry of `inputs` that leads to `path`, or NULL. */
const char *kt_input_at(const struct kt_list *inputs, const char *path);

#endif
