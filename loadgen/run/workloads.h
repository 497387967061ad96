/* The phases of a run that send a workload: their set-up, their clean-up and their part of the result. */
#ifndef KASSAY_LOADGEN_RUN_WORKLOADS_H
#define KASSAY_LOADGEN_RUN_WORKLOADS_H

#include "loadgen/run/run.h"
#include "loadgen/traffic/traffic.h"

struct lg_run_workload {
	struct lg_traffic *traffic;
	struct lg_workload_totals own; /* this worker's; worker 0 counts the topics that all share */
	bool is_kept;		       /* its topics and groups, after a failed verification */
};

/* Creates the topics and groups of a phase, and its load. Appends the topics to the run's. */
int lg_workload_prepare(struct lg_run *run, struct lg_phase *phase, struct kt_err *err);
/* Makes the run inconclusive if a part of the workload had stopped working by the end. */
int lg_workload_send(struct lg_run *run, struct lg_run_phase *phase, struct kt_err *err);
/* Finds the leaders that have changed since the phases ended. Call it before the final read. */
void lg_workloads_look_up(struct lg_run *run);
/* Deletes the topics and groups of all phases whose verification has not failed. */
void lg_workloads_clear(struct lg_run *run);
void lg_run_workload_free(struct lg_run_workload *workload);

/* The member "workload" of a phase's result (workload_result.c). */
json_t *lg_workload_json(const struct lg_run_phase *phase);

#endif
