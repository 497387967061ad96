/* The causes to fix first, which every format shows alike. */
#ifndef KASSAY_CONFORMANCE_REPORT_PRIORITIES_H
#define KASSAY_CONFORMANCE_REPORT_PRIORITIES_H

#include <jansson.h>

enum { CF_PRIORITIES = 3 };

/* Returns a new array with the first CF_PRIORITIES of `causes` (causes.h) that no baseline knows. */
json_t *cf_priorities(json_t *causes);
/* Return new strings: the consequence and the number of cases; how to run the example again, or NULL. `dir` is the
 * run's output directory, or "" for a path within it. */
json_t *cf_priority_title(json_t *cause);
/* The line below the title: the summary, or the title of the example if that would repeat it. */
const char *cf_priority_detail(json_t *cause);
json_t *cf_priority_rerun(json_t *result, json_t *cause, const char *dir);

#endif
