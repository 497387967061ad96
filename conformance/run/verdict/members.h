/* Tells when a coordinator may remove a group member that a case has added. */
#ifndef KASSAY_CONFORMANCE_RUN_VERDICT_MEMBERS_H
#define KASSAY_CONFORMANCE_RUN_VERDICT_MEMBERS_H

#include "conformance/run/session/state.h"

void cf_members_note_response(struct cf_run *run, const struct cf_sent_request *request, json_t *response);
/* Whether the request names a member whose session or rebalance timeout may have passed. */
bool cf_member_may_have_expired(const struct cf_run *run, json_t *request);

#endif
