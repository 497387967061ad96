/* Differences that are known and have a reason: conformance/diff/produce.json.
 *
 *   {"known": [{"id", "reason", "when": pattern of {"request", "a", "b"} in the language of cases}]}
 */
#ifndef KASSAY_CONFORMANCE_DIFF_KNOWN_H
#define KASSAY_CONFORMANCE_DIFF_KNOWN_H

#include <stdio.h>

#include "lib/text/json.h"

struct cf_known {
	struct kt_json doc;
	bool needs_logs;   /* a pattern looks at what was stored */
	size_t n;
	struct cf_known_row {
		const char *id, *reason;
		json_t *when;
		int met;
	} *rows;
};

/* dir is the suite's directory; without the file nothing is known. */
int cf_known_load(struct cf_known *known, const char *dir, struct kt_err *err);
void cf_known_free(struct cf_known *known);

/* Returns "a" or "b" of a pattern as a new object: the view of a mutation's Produce in the log of a pair. Its
 * "partitions" have the results and, if the logs were read, the "endOffset" and what was "appended". */
json_t *cf_known_outcome(json_t *log, json_t *mutation, const char *side);
/* The row that the difference is one of, counted; or NULL. */
const struct cf_known_row *cf_known_find(struct cf_known *known, json_t *request, json_t *a, json_t *b);
/* ", 3 known (id)" for each row that was met. */
void cf_known_print(const struct cf_known *known, FILE *out);

#endif
