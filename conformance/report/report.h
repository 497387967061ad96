/* Renderings of result.json. */
#ifndef KASSAY_CONFORMANCE_REPORT_H
#define KASSAY_CONFORMANCE_REPORT_H

#include <stdio.h>

#include "conformance/run/result/result.h"

/* X(name, file in the output directory, function, help) */
#define CF_FORMATS(X)                                                                                         \
	X(tap, "result.tap", cf_write_tap, "Test Anything Protocol, version 13")                              \
	X(junit, "junit.xml", cf_write_junit, "JUnit XML, for build servers")                        \
	X(json, "result.json", cf_write_json, "the complete result, from which the other formats are " \
	  "derived")              \
	X(markdown, "summary.md", cf_write_markdown, "a summary for a CI job or a pull request")              \
	X(html, "report.html", cf_write_html, "one page with all cases, requirements, requests and responses")

/* Writes one result so that a terminal can show it; false on failure of out. JSON may be of anything. */
typedef bool cf_write_fn(FILE *out, json_t *result);

#define CF_X(name, file, fn, help) cf_write_fn fn;
CF_FORMATS(CF_X)
#undef CF_X

/* Writes a page up to <body>, with the reports' style sheet and then `style`. */
void cf_html_begin(FILE *out, const char *title, const char *style);
/* A page with a column for each result of an array. */
cf_write_fn cf_write_html_matrix;
/* Returns a result for that array whose evidence is serialized, which takes a tenth of the memory. NULL without
 * memory. */
json_t *cf_html_condense_take(json_t *result);

struct cf_format {
	const char *name, *file, *help;
	cf_write_fn *write;
};

/* Ends with a NULL name. */
extern const struct cf_format cf_formats[];
const struct cf_format *cf_format_find(const char *name);

/* ---- for people, on a terminal or in a log ---- */

/* One line: verdict, id, and why it is not a pass. */
void cf_text_row(FILE *out, json_t *row, bool color);
/* Failures by cause (the worst ones, or all), and changes since the baseline. A terminal gets causes only with `all`.
 * dir holds the result and its bug reports; it may be "". */
void cf_text_summary(FILE *out, json_t *result, const char *dir, bool all, bool color);
/* The last screen: the headline, the grades, the total, untested cases, and the causes to fix first. */
void cf_text_verdict(FILE *out, json_t *result, const char *dir, bool color);
/* The first table of a run that goes on. */
void cf_text_subjects_so_far(FILE *out, json_t *result, bool color);
/* Says that --rerun finds no case to run in a result, which was read from `file`. Returns the exit code. */
int cf_text_no_rerun(FILE *out, json_t *result, const char *file);

/* A member of a result on a page in another directory: the path from the page to the result's, with a final slash. */
#define CF_REPORT_BASE "reportBase"

#endif
