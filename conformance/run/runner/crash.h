/* Describes a crash of the target, and brings the target back. crash_recovery.c decides which case is to blame. */
#ifndef KASSAY_CONFORMANCE_CRASH_H
#define KASSAY_CONFORMANCE_CRASH_H

#include <signal.h>
#include <stdatomic.h>

#include "conformance/run/runner/attempt_result.h"
#include "conformance/target/trail.h"

/* Returns the request that a crash during a row follows: the real client's own if its task has not ended well, and else
 * `suite_request`, which is taken. */
json_t *cf_row_last_request(json_t *row, json_t *suite_request);

/* How much speaks against a request as the cause of a crash; 0 for nothing. `request` is one of cf_trail_request(),
 * or NULL. */
unsigned cf_request_unlikelihood(json_t *request);
bool cf_row_lost_connection(json_t *row);
enum cf_restart_fault cf_row_restart_fault(json_t *row);

/* Gives the row of a crash its kind, its reason, and the request as a further step. `when` follows "during". */
void cf_row_describe_crash(json_t *row, json_t *request, const char *when, bool is_guess);
/* Writes the note with which a run stops after the case of `row` has crashed the broker. */
void cf_note_culprit(json_t *row, json_t *request, char *note, size_t size);
/* Writes the note for a crash of unknown cause. Each suspect is {"id", "request"}. */
void cf_note_suspects(json_t *suspects, char *note, size_t size);

/* Returns the row "setup.target", new, if the target was lost while the trail was recorded; otherwise NULL. */
json_t *cf_setup_crash(const struct cf_trail *trail, char *note, size_t size);

/* Restarts the broker if that is possible and allowed, and waits until the target responds. It gives up after the
 * profile's recoveryMs, or once *stop is set. */
int cf_recover(const struct cf_target *target, const atomic_int *stop, struct kt_err *err);

/* Whether the run can and may restart a broker that hangs, but still responds to a handshake. */
bool cf_can_restart_hung(const struct cf_target *target);
int cf_restart_hung(const struct cf_target *target, struct kt_err *err);
/* Call it after a crash. Fails with KT_ELIMIT if the run must stop, because the cluster is shared. */
int cf_may_risk_crash(const struct cf_target *target, struct kt_err *err);

/* Notes the cluster's other brokers that are up. cf_recover() then waits for them too. */
void cf_watch_peers(const struct cf_target *target);
/* Waits for the watched brokers that are down, as long as cf_recover() does. Fails with KT_ETIMEOUT. */
int cf_await_peers(const struct cf_target *target, const atomic_int *stop, struct kt_err *err);
/* Whether a case was unsuccessful, and a watched broker that it used refuses connections. `trail` is the calling
 * thread's. */
bool cf_lost_peer(json_t *row, const struct cf_trail *trail);

#endif
