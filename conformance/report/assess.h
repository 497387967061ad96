/* Turns the rows of a result into what its reports say. The formats only print that.
 *
 *	file -> migrate -> struct cf_result -> assess -> reports, exit code */
#ifndef KASSAY_CONFORMANCE_REPORT_ASSESS_H
#define KASSAY_CONFORMANCE_REPORT_ASSESS_H

#include <jansson.h>

/* Gives a result, which may be NULL, its "causes", "unjudged", "subjects", "exit" and "headline", and judges its
 * "workflows"; docs/reference/result-files.md describes them. Returns the result. */
json_t *cf_assess(json_t *result);

#endif
