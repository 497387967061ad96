/* The tokenizer of the one path language that cases, rules, edits, observers and error messages share.
 *
 *   path     = [["."] name] {"." name | "[" selector "]"}
 *   name     = one or more characters other than ".", "[" and "]"
 *   selector = index | "*" | "" | name "=" text | JSON string
 *
 * Each user states which kinds of selector it supports, and the others are syntax errors. */
#ifndef KASSAY_TEXT_PATH_H
#define KASSAY_TEXT_PATH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/text/err.h"

/* The kinds are also bits of a set of supported selectors. */
enum kt_path_kind {
	KT_PATH_NAME = 0,   /* .topics */
	KT_PATH_INDEX = 1,  /* [0] */
	KT_PATH_ALL = 2,    /* [*] or [] */
	KT_PATH_WHERE = 4,  /* [name=orders] */
	KT_PATH_QUOTED = 8, /* ["log.dirs"] */
};

/* Texts point into the path and are not terminated. */
struct kt_path_step {
	enum kt_path_kind kind;
	const char *name; /* of NAME and WHERE; of QUOTED with its quotes and escapes */
	size_t name_length;
	const char *value; /* of WHERE */
	size_t value_length;
	int32_t index;
};

/* A cursor in a path. */
struct kt_path {
	const char *text;
	const char *rest; /* after the last step that was read */
	unsigned selectors;
};

static inline struct kt_path kt_path_open(const char *text, unsigned selectors)
{
	return (struct kt_path){text, text, selectors};
}

/* Reads the next step. Returns 1, 0 at the end of the path, or KT_ESYNTAX, after which the cursor has not moved. */
int kt_path_next(struct kt_path *path, struct kt_path_step *step, struct kt_err *err);
/* Returns 0 if the whole text is a path with only these selectors, or else KT_ESYNTAX. */
int kt_path_check(const char *text, unsigned selectors, struct kt_err *err);

#endif
