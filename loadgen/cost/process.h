/* Identifies the process of a broker, reads its threads, and keeps other measurements away from it. */
#ifndef KASSAY_LOADGEN_PROCESS_H
#define KASSAY_LOADGEN_PROCESS_H

#include <jansson.h>
#include <stdbool.h>
#include <sys/types.h>
#include <time.h>

#include "lib/process/tasks.h"
#include "lib/text/process.h"

/* The last response to GET /v1/cpu, or to the agent's kit.agent.cpu. Times are in ns. */
struct lg_cpu_report {
	int64_t process_cpu; /* from a JVM, only in steps of 10 ms */
	int64_t threads_cpu; /* of all threads that any report has listed */
	int n;
	struct lg_reported_thread {
		pid_t tid;
		int64_t cpu;
		char name[KX_TASK_NAME];
	} * v;
};

/* What GET /v1/status or the agent tells of a broker's process. */
struct lg_process {
	pid_t pid;		    /* 0: not known here, as of another machine or pid namespace */
	char text[KT_PROCESS_TEXT]; /* tells it from all others; "" if it does not say */
	bool has_status;	    /* it is a fakebroker, or has the agent */
	clockid_t clock;	    /* of its CPU time, if it has a pid */
	bool reports;		    /* its CPU time comes from `reported` */
	struct lg_cpu_report reported;
};

/* Replaces the last report. KT_ECORRUPT if `json` is none; the last one stays then. */
int lg_process_take_report(struct lg_process *process, const json_t *json, struct kt_err *err);
void lg_process_fini(struct lg_process *process);
/* In ns; 0 if it is unknown. */
int64_t lg_process_cpu(const struct lg_process *process);
/* Like those of lib/process/tasks.h, but from the last report if the process reports. */
int lg_process_threads(const struct lg_process *process, pid_t tids[KX_TASKS_MAX]);
bool lg_thread_name(const struct lg_process *process, pid_t tid, char name[KX_TASK_NAME]);
bool lg_thread_cpu(const struct lg_process *process, pid_t tid, int64_t *ns);

void lg_cost_take_process(json_t *status, struct lg_process *process);
/* Whether the process has ended and been reaped, so that its CPU time can no longer be read. */
bool lg_process_is_gone(pid_t pid);
int lg_cost_process(const char *control, struct lg_process *process, struct kt_err *err);
/* Takes that fakebroker for this process alone, until *fd is closed or this process ends: what a second measurement
 * finds in force would be what the first one just switched to. Only those on this machine are kept away. KT_EPEER when
 * another one has it, KT_ESYS; *fd is -1 then. */
int lg_cost_claim(const char *control, const struct lg_process *process, int *fd, struct kt_err *err);

#endif
