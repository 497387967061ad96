/* Runs a blocking call of the Kafka client on a thread of its own, so that a silent broker cannot stall the load. */
#ifndef KASSAY_LOADGEN_CLIENT_TASK_H
#define KASSAY_LOADGEN_CLIENT_TASK_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "lib/text/err.h"

struct lg_task {
	void (*run)(void *arg);
	void *arg;
	int64_t began; /* ns of lg_now() */
	pthread_t thread;
	bool has_thread;
	atomic_bool done, cancelled;
};

/* If no thread can be started, the task is done without having run, and err says so. */
void lg_task_start(struct lg_task *task, void (*run)(void *arg), void *arg, struct kt_err *err);
/* Waits at most `wait` ns. Once it returns true, the task's results may be read. */
bool lg_task_is_done(struct lg_task *task, int64_t wait);
/* Ends the task's waits soon. Returns at once. */
void lg_task_cancel(struct lg_task *task);
/* Cancels the task, and returns when it is done. */
void lg_task_end(struct lg_task *task);

#endif
