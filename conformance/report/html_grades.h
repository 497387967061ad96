/* The page's two tables of grades, with the real clients' tasks under each workflow. */
#ifndef KASSAY_CONFORMANCE_HTML_GRADES_H
#define KASSAY_CONFORMANCE_HTML_GRADES_H

#include <jansson.h>
#include <stdio.h>

/* The arguments are those of cf_html_summary(). */
void cf_html_grades(FILE *out, json_t *results, json_t *indexes);

#endif
