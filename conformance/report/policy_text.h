/* The findings of a run with --policy: wrong verdicts, stored samples and routes. */
#ifndef KASSAY_CONFORMANCE_POLICY_TEXT_H
#define KASSAY_CONFORMANCE_POLICY_TEXT_H

#include <jansson.h>
#include <stdio.h>

/* `policy` is that member of a result. They print nothing if it is NULL. */
void cf_text_policy(FILE *out, json_t *policy);
void cf_html_policy(FILE *out, json_t *policy);
void cf_markdown_policy(FILE *out, json_t *policy);
/* The headline's clause for the failures of the kind CF_KIND_INVALID_CONFIG. `policy` may be NULL. */
const char *cf_open_routes_text(json_t *policy);

#endif
