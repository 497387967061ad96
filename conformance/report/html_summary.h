/* The top of the HTML page: workflows, failures by cause, and the facts about each target. */
#ifndef KASSAY_CONFORMANCE_HTML_SUMMARY_H
#define KASSAY_CONFORMANCE_HTML_SUMMARY_H

#include <jansson.h>
#include <stdio.h>

/* results is an array. indexes has an object for each of them: case id -> index of its row. */
void cf_html_summary(FILE *out, json_t *results, json_t *indexes);

#endif
