/* The findings of `run --policy` as text. */
#ifndef KASSAY_CONFORMANCE_POLICY_TEXT_H
#define KASSAY_CONFORMANCE_POLICY_TEXT_H

#include <jansson.h>
#include <stdio.h>

/* policy is that member of a result, or NULL. */
void cf_text_policy(FILE *out, json_t *policy);

#endif
