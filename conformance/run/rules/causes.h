/* Words the problems of a grid as causes, each of which names its values. */
#ifndef KASSAY_CONFORMANCE_RULES_CAUSES_H
#define KASSAY_CONFORMANCE_RULES_CAUSES_H

#include "conformance/run/rules/grid.h"

/* Adds a rule's first wrong value to the entry of a problem. */
void cf_cause_add_value(json_t *problem, const struct cf_rule *rule, const char *path, const char *value);
/* Makes the worst cause the result of the call, and lists all causes in `subject`. */
void cf_causes_fail_call(const struct cf_problems *problems, struct cf_call *call, json_t *subject);

#endif
