/* The outline of a case is its document without the steps, which make up most of its text. A run needs only the
 * outlines of the cases that it does not select: to check globs, and to tell how much of a workflow it has covered. */
#ifndef KASSAY_CONFORMANCE_SUITE_OUTLINE_H
#define KASSAY_CONFORMANCE_SUITE_OUTLINE_H

#include "lib/text/json.h"

/* Like kt_json_load() for a case or a table, but each "steps" and "cleanup" is empty. Their text is skipped unchecked,
 * so the lines in an error are not those of the file. */
int cf_outline_load(struct kt_json *doc, const char *file, struct kt_err *err);

#endif
