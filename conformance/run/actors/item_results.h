/* The results that a response has for its items, such as partitions or groups, in a form that can be compared between
 * requests and between versions. */
#ifndef KASSAY_CONFORMANCE_ITEM_RESULTS_H
#define KASSAY_CONFORMANCE_ITEM_RESULTS_H

#include <jansson.h>
#include <stdbool.h>

enum { CF_ITEM_TEXT_SIZE = 700 };

struct cf_item_difference {
	char first[CF_ITEM_TEXT_SIZE], second[CF_ITEM_TEXT_SIZE]; /* such as "NONE", "no result" or "offset 4" */
};

/* Returns a new object: the name of an item -> the array of its results. A result has the error code and, if the API
 * only reads, the other values. */
json_t *cf_item_results(int api, json_t *response);

/* Adds the results of another response, which are taken. Two requests for one item may have selected different values,
 * such as configs, so such an item keeps only its error code. */
void cf_item_results_merge(json_t *results, json_t *others);

/* Compares two arrays of results, of which either may be NULL. A field that only one of them has is no difference. */
bool cf_item_results_differ(json_t *first, json_t *second, struct cf_item_difference *difference);

#endif
