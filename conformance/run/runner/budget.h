/* Limits the time that one fault can cost a run. */
#ifndef KASSAY_CONFORMANCE_BUDGET_H
#define KASSAY_CONFORMANCE_BUDGET_H

#include "conformance/run/runner/facts.h"

/* What a cause may cost, beyond its confirmation. */
enum { CF_BUDGET_MS = 30000 };

/* Charges the time since the last fact to the running attempts. */
void cf_budget_tick(struct cf_facts *facts, int64_t now);
/* For a task whose attempt has just ended. */
void cf_budget_note_attempt(struct cf_facts *facts, size_t task);
/* For a task that has ended. If it has failed by a stall, it confirms its cause; otherwise it counts as spared. */
void cf_budget_note_end(struct cf_facts *facts, size_t task);

/* The cause under which an ending is counted. */
struct cf_cost *cf_cause_of(struct cf_facts *facts, const struct cf_ending *ending);
/* Adds to a cause the time that a task has cost. */
void cf_cause_charge(const struct cf_facts *facts, struct cf_cost *cause, const struct cf_task *task, double ms);
/* Makes a task the example of a cause that has none, if its verdict is a failure. */
void cf_cause_confirm(struct cf_facts *facts, struct cf_cost *cause, size_t task);
/* Whether the cause of an unconfirmed task has cost so much that its confirmation should not wait. */
bool cf_is_costly(const struct cf_facts *facts, const struct cf_task *task);

/* What the outages that no case explains may have cost by now, before the cases on rules, or the others, are stopped.
 */
int cf_outage_budget_ms(const struct cf_facts *facts, bool for_rules);

/* 0 if no confirmed cause can stall the task; higher the likelier that is. */
int cf_exposure(const struct cf_facts *facts, const struct cf_task *task);
/* The example of a cause that has spent its budget and may stall the task, or CF_NO_TASK. */
size_t cf_spent_cause(const struct cf_facts *facts, const struct cf_task *task);
/* Whether an attempt has gone wrong after a wait, or at an obstacle that only a wait can confirm. */
bool cf_has_waited_in_vain(const struct cf_ending *ending);

#endif
