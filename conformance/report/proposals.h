/* What the reports say of the three proposals. */
#ifndef KASSAY_CONFORMANCE_REPORT_PROPOSALS_H
#define KASSAY_CONFORMANCE_REPORT_PROPOSALS_H

#include "conformance/run/result/result.h"

#define CF_OWN_DEFECTS "the broker's own defects"

/* Whether the run had --origin proposal. */
bool cf_is_about_proposals(json_t *result);
/* Whether a control has shown that the broker fails this case without the hook too. */
bool cf_is_own_defect(json_t *row);
/* The failure that names the row's defect: the difference of a control with other steps, or else the row. Borrowed. */
json_t *cf_row_defect(json_t *row);
/* Adds "kip", "requirements" and "tested" to the line of a KIP such as "KIP-729", and the two counts to its remark. */
void cf_describe_coverage(json_t *entry, const char *kip, json_t *result);

#endif
