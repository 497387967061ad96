/* The first sentence of a report. */
#ifndef KASSAY_CONFORMANCE_REPORT_HEADLINE_H
#define KASSAY_CONFORMANCE_REPORT_HEADLINE_H

#include "conformance/report/grades.h"

/* Returns a new sentence that begins with the meaning of the exit code. The rest of the result must be assessed. */
json_t *cf_headline(json_t *result, const struct cf_grades *grades);

#endif
