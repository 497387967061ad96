/* The differences between two views of a response (view.h), and the expectation that shows one of them in a case. */
#ifndef KASSAY_CONFORMANCE_DIFF_COMPARE_H
#define KASSAY_CONFORMANCE_DIFF_COMPARE_H

#include <jansson.h>
#include <stdbool.h>

/* Returns a new array of {"cause", "summary", "harm", "diverges"}. The cause is the same for all differences in one
 * field of one API, or with one pair of error codes. `diverges` means that the brokers' states differ afterwards, if
 * the request changes state. */
json_t *cf_compare(const char *api, json_t *a, json_t *b);

/* The `expect` of a step, which the reference meets. With a cause, the other broker fails it for that cause alone.
 * Otherwise both meet it; it then has the error codes or, if `whole`, everything on which they agree. */
json_t *cf_expectation(const char *api, json_t *a, json_t *b, const char *cause, bool whole);

#endif
