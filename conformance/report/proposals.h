/* What the reports say of the three proposals. */
#ifndef KASSAY_CONFORMANCE_REPORT_PROPOSALS_H
#define KASSAY_CONFORMANCE_REPORT_PROPOSALS_H

#include "conformance/run/result/result.h"

#define CF_OWN_DEFECTS "the broker's own defects"

/* Whether the run had --origin proposal. */
bool cf_is_about_proposals(json_t *result);
/* Adds "kip", "requirements" and "tested" to the line of a KIP such as "KIP-729", and the two counts to its remark. */
void cf_describe_coverage(json_t *entry, const char *kip, json_t *result);

#endif
