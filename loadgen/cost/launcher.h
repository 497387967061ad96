/* A broker that loadgen starts with the user's launcher: a command that prints the kit's ready line. */
#ifndef KASSAY_LOADGEN_COST_LAUNCHER_H
#define KASSAY_LOADGEN_COST_LAUNCHER_H

#include "loadgen/cost/cost.h"
#include "lib/process/ready.h"
#include "lib/process/supervisor.h"

/* Starts as all zero. */
struct lg_launched {
	struct kx_supervisor supervisor;
	bool is_first; /* of its side; the caller sets it */
	bool is_fakebroker;
	FILE *output;
	struct kx_workspace workspace;
	struct kx_ready ready;
	pid_t pid; /* of the broker itself */
};

/* Starts broker LG_A, or LG_B with the changes, and waits until it is ready. A failure also prints the end of the
 * launcher's output. lg_launched_stop() is to be called whatever the outcome. */
int lg_launch(struct lg_launched *broker, const struct lg_cost_spec *spec, int which, struct kt_err *err);
/* After an error: prints the end of the launcher's output if this broker's plugin failed, or if it has exited. An exit
 * becomes the error. */
void lg_launched_explain(struct lg_launched *broker, int which, struct kt_err *err);
void lg_launched_stop(struct lg_launched *broker);

#endif
