/* The timeline: changes of features and configurations while the load runs, each with the outcome that it must have. */
#ifndef KASSAY_LOADGEN_STEPS_H
#define KASSAY_LOADGEN_STEPS_H

#include <stdio.h>

#include "lib/client/effects.h"
#include "loadgen/workload/plan.h"

enum { LG_WATCHED_BROKERS = 256 };

struct lg_step_result {
	bool done;                 /* the broker was asked */
	bool ok;                   /* and its answer and its effect are the expected ones */
	double at;                 /* seconds after the start */
	double took;               /* seconds from request to answer */
	int error;                 /* Kafka's code */
	int exit_code;             /* of a command */
	char message[2048];        /* the broker's, "" if null */
	char why[480];             /* "" if ok, else what is not as expected, or why there was no answer */
	struct kc_evidence evidence;
	bool has_wrong_effect;     /* although the answer is the expected one */
	/* of a command */
	bool watched_brokers;
	int ndisturbed;
	int32_t disturbed[LG_WATCHED_BROKERS];
	/* of a fault */
	bool has_node, recovered;
	int node;                  /* that it was aimed at */
	double recovery;           /* seconds from its start until writes resumed; 0 if they never stopped */
	bool inapplicable;         /* the scenario asks for what the run does not have, so the broker is not to blame */
	bool had_no_effect;        /* implies inapplicable */
	bool outlasted_load;       /* so the recovery is unknown; with "untilStepsDone", also of other steps */
	bool omitted;              /* it was drawn, and the load had no time left for it */
};

/* Seconds of load that are reported before and after each step. */
enum { LG_STEP_MARGIN = 3 };

struct lg_run;
struct lg_steps;

/* Fails, before any load, if the cluster cannot run a step. Each outcome will be told in one line to out, unless out is
 * NULL. lg_steps_free() may be called whatever the outcome. */
int lg_steps_new(const struct lg_plan *plan, FILE *out, struct lg_steps **steps, struct kt_err *err);
/* Executes the steps in a thread of its own. start is a time of lg_now(); *end gets the time at which the load around
 * the last step has been observed. */
int lg_steps_start(struct lg_steps *steps, const struct lg_run *run, int64_t start, _Atomic int64_t *end,
		   struct kt_err *err);
/* Waits for the last step, or until the user stops the program. */
void lg_steps_join(struct lg_steps *steps);
void lg_steps_free(struct lg_steps *steps);
/* After the join. */
const struct lg_step_result *lg_steps_result(const struct lg_steps *steps, int i);

/* "upgrade metadata.version to 28", "set retention.ms=1000 on topic orders". */
const char *lg_step_text(const struct lg_step *step, char *buf, size_t size);
/* Of a step that is done: "INVALID_CONFIG (40)", "exit code 1". */
const char *lg_step_outcome(const struct lg_step *step, const struct lg_step_result *result, char *buf, size_t size);
/* Marks a step as done, with the broker's error code and message. */
void lg_step_take_response(struct lg_step_result *result, int16_t error, struct kw_str message);
/* Compares an answer with the expectation; fills ok and why of result, whose error and message are set. */
void lg_step_judge(const struct lg_step *step, struct lg_step_result *result);

#endif
