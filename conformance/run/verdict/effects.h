/* Reads back the effect of every request of a case that changes state, by the table in lib/client/effects.c.
 *
 * After a success the new state must show, and after a rejection or a validation the old one. The reads come at the end
 * of each step. Where a request may be rejected or denied, the state is also read just before it is sent. A change that
 * is rejected and yet applied may take time to show, so such state is read again when the case ends; one that arrives
 * even later is missed.
 *
 * A contradiction is a violation, as that of an invariant (suite/invariant.h): one failure of the run for each API,
 * unless only cases that fail anyway have seen it. A broker whose DescribeConfigs returns only defaults would otherwise
 * fail every case that configures a topic. Only the first contradiction is waited for with a client's patience. */
#ifndef KASSAY_CONFORMANCE_VERDICT_EFFECTS_H
#define KASSAY_CONFORMANCE_VERDICT_EFFECTS_H

#include "conformance/run/session/state.h"
#include "conformance/run/verdict/judge.h"

/* The other functions do nothing for a run that has not begun with this one. */
void cf_effects_begin(struct cf_run *run);
/* Notes link->request, which is about to be sent. */
void cf_effects_note_request(struct cf_run *run, const struct cf_link *link);
void cf_effects_note_response(struct cf_run *run, const struct cf_link *link, int32_t correlation, int api,
			      json_t *response);
/* After the set-up, for which `step` is NULL, and after each step. Unless the step has passed, the broker may have
 * accepted an invalid request, which has no defined effect. */
void cf_effects_read(struct cf_run *run, const struct cf_step *step, bool has_passed);
/* Returns the row's "effects" as a new object; NULL if the run has not begun. If a change of the cluster's state may be
 * another client's, it sets run->shared_change for the next attempt, and makes a pass in *j inconclusive. */
json_t *cf_effects_end(struct cf_run *run, struct cf_judgement *j);

#endif
