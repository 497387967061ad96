/* Groups cases by the cause of their verdict (see blame.h), and ranks the causes. */
#ifndef KASSAY_CONFORMANCE_CAUSES_H
#define KASSAY_CONFORMANCE_CAUSES_H

#include "conformance/run/result/result.h"

/* The sections of a report, worst first. CF_UNJUDGED has the unexpected verdicts that are not failures. */
enum cf_section { CF_APPLICATIONS, CF_VALIDATION, CF_DIFFERENCES, CF_UNJUDGED, CF_NSECTIONS };

const char *cf_section_title(enum cf_section section);

/* Returns a new array with the causes of one section, worst first. Each has "summary", "section", "harm", "cases"
 * (ids; the first is the example), "title" (the example's) and "workflows" (the names of those that it breaks). A
 * failure's cause also has the example's "kind", and the members of its impact (impact.h). "blocks" counts the
 * cases that it has kept from their subject. If the example's difference has not decided its case, "step" and "field"
 * say which one it is. "witness" has the error of a real client that it has stopped, unless that is the example. */
json_t *cf_causes_in(json_t *result, enum cf_section section);
/* The causes of all failures: new before known, then those that stop ordinary clients, wrong data, crashes and the
 * rest. */
json_t *cf_causes(json_t *result);
/* Appends text to key, and masks what varies within one cause: words with digits, quoted texts, and brackets. */
void cf_cause_generalize(const char *text, char *key, size_t size);
/* Returns a new line with the workflows, the grade and the consequence; NULL if the cause breaks no workflow. */
json_t *cf_cause_verdict(json_t *cause);

#endif
