/* The threads that an observer or validator started in the broker's process.
 *
 * Both variants stay alive, so these threads also run during the other variant's windows. Their CPU time is read
 * separately, and charged to their owner. */
#ifndef KASSAY_LOADGEN_THREADS_H
#define KASSAY_LOADGEN_THREADS_H

#include <stdbool.h>
#include <stdint.h>

#include "loadgen/cost/process.h"

enum { LG_THREADS_MAX = KX_TASKS_MAX, LG_THREAD_NAME = KX_TASK_NAME };

/* All zero is empty. */
struct lg_threads {
	const struct lg_process *process;
	int n;
	struct lg_thread {
		pid_t tid;
		bool has_ended;
		int64_t cpu;	  /* the last reading, which stays when the thread ends */
		int64_t baseline; /* see lg_threads_lower_baseline() */
	} v[LG_THREADS_MAX];
};

/* Lists all threads of the process. */
void lg_threads_list(struct lg_threads *threads, const struct lg_process *process);
/* Replaces a list by the threads that have started since, except for those of the JVM and of Kafka itself. */
void lg_threads_keep_new(struct lg_threads *threads);
/* The number of threads, except for those that the JVM and Kafka start on demand. */
int lg_threads_count(pid_t pid);
/* Adds the JIT compiler threads of a JVM. Those that have ended stay, because their CPU time stays in the process's. */
void lg_threads_add_compilers(struct lg_threads *threads, const struct lg_process *process);
/* Their CPU time so far, in ns. */
int64_t lg_threads_cpu(struct lg_threads *threads);
/* Takes the CPU time of each thread since lg_threads_cpu() as its baseline, unless it has a lower one. */
void lg_threads_lower_baseline(struct lg_threads *threads);
/* The CPU time since lg_threads_cpu() of the threads that used more than `factor` times their baseline, except for
 * those that the JVM and Kafka run on demand. `busiest` gets the name of one of them. */
int64_t lg_threads_above_baseline(struct lg_threads *threads, double factor, char busiest[LG_THREAD_NAME]);

#endif
