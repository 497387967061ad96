/* What steps can see of the running load. */
#ifndef KASSAY_LOADGEN_STEP_LOAD_H
#define KASSAY_LOADGEN_STEP_LOAD_H

#include "loadgen/run/run.h"

/* The first phase whose load has not ended, or NULL. */
struct lg_run_phase *lg_running_phase(const struct lg_run *run);
/* Whether a load that was to last until the steps are done has ended, or only waits for its pending records. */
bool lg_load_ended_before_steps(const struct lg_run *run);
/* Waits until the last phase's load has ended, the run is stopped or the deadline has passed. */
void lg_await_load_end(const struct lg_run *run, int64_t deadline);
/* Whether every partition of the running phase has acknowledged a write that began after `since`. */
bool lg_writes_flow(const struct lg_run *run, int64_t since);
/* The end of the last period of unavailability so far, or 0. */
int64_t lg_last_outage_end(const struct lg_run *run);
/* The step "awaitMemberChanges". */
void lg_step_await_changes(const struct lg_run *run, const struct lg_step *step, struct lg_step_result *result,
			   struct kt_err *err);

#endif
