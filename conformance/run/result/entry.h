/* What a baseline keeps of a row (base/difference.h), as JSON and as a struct.
 *
 *	{"verdict", "steps", "lastStep", "stoppedAtVersion", "origin", "kind", "samples", "brokenApi", "blocked",
 *	 "sometimesUntested", "differences": [{"kind", "api", "version", "field", "variation", "errorCode", "step"}]} */
#ifndef KASSAY_CONFORMANCE_RESULT_ENTRY_H
#define KASSAY_CONFORMANCE_RESULT_ENTRY_H

#include "conformance/base/difference.h"
#include "conformance/run/result/result.h"

/* These point into the JSON value. */
struct cf_difference cf_difference_read(json_t *difference);
struct cf_difference *cf_differences_read(struct cf_store *store, json_t *array, size_t *count);
struct cf_baseline_entry cf_entry_read(struct cf_store *store, const char *id, json_t *entry);

/* Whether the difference is like one of the array `known`, which may be NULL. */
bool cf_is_known(json_t *difference, json_t *known, enum cf_likeness likeness);
/* Returns a new object with only the members that make up a difference's symptom. */
json_t *cf_symptom_of(json_t *difference);
/* Returns a new array with each identity that a row shows. A failure that is not among the row's differences, such as a
 * crash, is included. */
json_t *cf_row_identities(json_t *row);
/* Returns a new entry, which shares its texts with the row. */
json_t *cf_entry_json(json_t *row, bool with_differences);

#endif
