/* A table makes many cases from shared parts. It is a file cases/FAMILY.table.json:
 *
 *	{"parts": {"written": {"topics": {"topic": {}}, "steps": [...]}, ...},
 *	 "cases": {"FAMILY.name": ["written", {"title": "...", "steps": [...]}], ...}}
 *
 * A row lists names of parts, and parts of its own. They are merged in order: arrays are concatenated, objects merged,
 * and titles joined by a space. Any other value replaces the earlier one. */
#ifndef KASSAY_CONFORMANCE_TABLE_H
#define KASSAY_CONFORMANCE_TABLE_H

#include "lib/text/json.h"

#define CF_TABLE_SUFFIX ".table.json"

bool cf_is_table(const char *file);
/* Returns a new array with the document of each case, or NULL. */
json_t *cf_table_rows(struct kt_json *doc, struct kt_err *err);

#endif
