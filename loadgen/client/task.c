#include "loadgen/client/task.h"

#include "lib/client/wait.h"
#include "loadgen/workload/clock.h"

#define POLL_INTERVAL (LG_MS / 5)

static bool is_cancelled(const void *task)
{
	return ((const struct lg_task *)task)->cancelled;
}

static void *run_thread(void *arg)
{
	struct lg_task *task = arg;

	kc_cancel_waits_if(is_cancelled, task);
	task->run(task->arg);
	task->done = true;
	return NULL;
}

void lg_task_start(struct lg_task *task, void (*run)(void *arg), void *arg, struct kt_err *err)
{
	*task = (struct lg_task){.run = run, .arg = arg, .began = lg_now()};
	task->has_thread = pthread_create(&task->thread, NULL, run_thread, task) == 0;
	if (task->has_thread)
		return;
	kt_fail(err, KT_ESYS, "cannot start a thread for a connection to a broker");
	task->done = true;
}

static void join(struct lg_task *task)
{
	if (task->has_thread)
		pthread_join(task->thread, NULL);
	task->has_thread = false;
}

bool lg_task_is_done(struct lg_task *task, int64_t wait)
{
	for (int64_t end = lg_now() + wait; !task->done; lg_pause(POLL_INTERVAL))
		if (lg_now() >= end)
			return false;
	join(task);
	return true;
}

void lg_task_cancel(struct lg_task *task)
{
	task->cancelled = true;
}

void lg_task_end(struct lg_task *task)
{
	lg_task_cancel(task);
	join(task);
}
