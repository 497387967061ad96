/* One result, which is a column of the page. */
#ifndef KASSAY_CONFORMANCE_HTML_COLUMN_H
#define KASSAY_CONFORMANCE_HTML_COLUMN_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

struct cf_column {
	json_t *result;
	json_t *index; /* case id -> index of its row */
	size_t number;
	bool is_compared; /* with other results */
};

/* `indexes` has the index of each of `results`. */
struct cf_column cf_column_at(json_t *results, json_t *indexes, size_t number);
const char *cf_target_name(json_t *result);
/* Writes a button that opens the evidence of a case. False if the result has no such case. */
bool cf_html_link(FILE *out, const struct cf_column *column, json_t *id, const char *text);

#endif
