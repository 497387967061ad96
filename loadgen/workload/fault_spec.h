/* Faults aimed at a role, as a scenario describes them. run/step_fault.c injects them. */
#ifndef KASSAY_LOADGEN_FAULT_SPEC_H
#define KASSAY_LOADGEN_FAULT_SPEC_H

#include "lib/text/json.h"

enum lg_fault_kind { LG_FAULT_KILL, LG_FAULT_PAUSE, LG_FAULT_ISOLATE, LG_FAULT_KINDS };

enum lg_fault_target {
	LG_TARGET_LEADER,
	LG_TARGET_FOLLOWER,
	LG_TARGET_GROUP_COORDINATOR,
	LG_TARGET_TRANSACTION_COORDINATOR,
	LG_TARGET_CONTROLLER,
	LG_FAULT_TARGETS,
};

/* Both end with NULL. */
extern const char *const lg_fault_kind_names[], *const lg_fault_target_names[];

struct lg_fault {
	int kind, target;
	int partition;	   /* of a leader or follower; if drawn, modulo the number of partitions */
	bool prefers_copy; /* the coordinator of the copying group, if the phase has both groups */
	double seconds, recovery_timeout;
	double latest; /* if drawn: it is omitted unless it can begin by this second of the run; otherwise 0 */
};

/* Argument lists that end with NULL. Both are NULL if the scenario gives no commands. */
struct lg_fault_commands {
	const char **start, **end;
};

struct lg_plan;

/* Reads the member "fault" of a step. The plan has its phases. */
void lg_fault_read(const struct lg_plan *plan, struct kt_obj *step, struct lg_fault *fault);
/* Reads "faultCommands", and appends the steps that "randomFaults" draws. The plan has its phases and steps. */
void lg_faults_read(struct lg_plan *plan, struct kt_obj *root);
/* Reads a program and its arguments into the plan's arena. NULL on failure. */
const char **lg_argv_read(struct lg_plan *plan, struct kt_obj *obj, const char *member);

#endif
