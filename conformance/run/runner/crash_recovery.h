/* Brings a lost broker back, and finds the case that has crashed it. */
#ifndef KASSAY_CONFORMANCE_RUNNER_CRASH_RECOVERY_H
#define KASSAY_CONFORMANCE_RUNNER_CRASH_RECOVERY_H

#include "conformance/run/runner/scheduler_state.h"

/* Notes that the unit's attempt has just found a broker lost or down. */
void cf_recovery_note_suspect(struct cf_scheduler *sched, size_t unit);
/* Notes the result of CF_DO_PING. */
void cf_recovery_note_ping(struct cf_scheduler *sched, bool is_alive);
/* Notes the result of CF_DO_REVIVE. */
void cf_recovery_note_revival(struct cf_scheduler *sched, bool is_back);
/* Takes the next step of the recovery, and returns false if the broker is up. No attempt may be running. */
bool cf_recovery_step(struct cf_scheduler *sched);
/* How long the latest suspect runs before the next one begins too. */
int64_t cf_recovery_gap_ms(const struct cf_scheduler *sched);

/* health_check.c uses the following for hangs too. */

/* Whether attempt `a` is likelier than `b` to have caused an outage. */
bool cf_is_likelier(const struct cf_attempt_result *a, const struct cf_attempt_result *b);
/* Notes that the broker has been revived or restarted. */
void cf_begin_broker_epoch(struct cf_scheduler *sched);
/* Ends a unit as the cause of an outage that has cost `ms`. */
void cf_blame_outage(struct cf_scheduler *sched, size_t unit, enum cf_blame blame, int64_t ms);
/* Charges an outage that no case explains to its finding, and makes the run more careful. */
void cf_note_unexplained(struct cf_scheduler *sched, size_t finding, int64_t ms);

#endif
