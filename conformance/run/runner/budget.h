/* Limits the time that one fault can cost a run. */
#ifndef KASSAY_CONFORMANCE_BUDGET_H
#define KASSAY_CONFORMANCE_BUDGET_H

#include "conformance/run/runner/scheduler_state.h"

/* The time that one cause of stalls or crashes may cost, beyond its confirmation. */
enum { CF_BUDGET_MS = 30000 };

/* Charges the time since the last event to the running attempts. */
void cf_budget_tick(struct cf_scheduler *sched, int64_t now);
/* Charges the unit's last attempt to its cause, if it has stalled. */
void cf_budget_note_attempt(struct cf_scheduler *sched, size_t unit);
/* Notes that a unit has ended. If it has failed by a stall, it confirms its cause; otherwise it counts as
 * unaffected. */
void cf_budget_note_end(struct cf_scheduler *sched, size_t unit);

/* The cause to which an attempt is charged. */
struct cf_cost *cf_cause_of(struct cf_scheduler *sched, const struct cf_attempt_result *result);
/* Adds to a cause the time that a unit has cost. */
void cf_cause_charge(const struct cf_scheduler *sched, struct cf_cost *cause, const struct cf_unit *unit, double ms);
/* Lets the unit confirm the cause, if that is unconfirmed and the unit's verdict is a failure. */
void cf_cause_confirm(struct cf_scheduler *sched, struct cf_cost *cause, size_t unit);
/* Whether the cause of an unconfirmed unit has cost so much that its confirmation should not wait. */
bool cf_is_costly(const struct cf_scheduler *sched, const struct cf_unit *unit);

/* The time that unexplained outages may have cost by now, before the cases on rules, or the other cases, are
 * stopped. */
int cf_outage_budget_ms(const struct cf_scheduler *sched, bool for_rules);

/* How likely a confirmed cause is to stall the unit; 0 if none can. */
int cf_exposure(const struct cf_scheduler *sched, const struct cf_unit *unit);
/* The unit that has confirmed a cause which has spent its budget and may stall this unit; or CF_NO_UNIT. */
size_t cf_exhausted_cause(const struct cf_scheduler *sched, const struct cf_unit *unit);
/* Whether an attempt was unsuccessful after a wait, or at an obstacle that only a wait can confirm. */
bool cf_has_stalled(const struct cf_attempt_result *result);

#endif
