#include "fakebroker/control/cpu.h"

#include <time.h>
#include <unistd.h>

#include "lib/process/tasks.h"

static json_int_t read_clock(clockid_t clock)
{
	const json_int_t second = 1000000000;
	struct timespec time = {0};

	clock_gettime(clock, &time);
	return time.tv_sec * second + time.tv_nsec;
}

void fb_get_cpu(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	pid_t tids[KX_TASKS_MAX], pid = getpid(), self = gettid();
	int n = kx_list_tasks(pid, tids);
	json_t *threads = json_array();
	char name[KX_TASK_NAME];
	int64_t cpu;

	(void)ask;
	(void)rest;
	for (int i = 0; i < n; i++)
		if (tids[i] != self && kx_task_name(pid, tids[i], name) && kx_task_cpu(pid, tids[i], &cpu))
			json_array_append_new(threads, json_pack("{s:i, s:s, s:I}", "id", (int)tids[i], "name", name,
								 "cpuNs", (json_int_t)cpu));
	answer->json = json_pack("{s:I, s:o}", "cpuNs",
				 read_clock(CLOCK_PROCESS_CPUTIME_ID) - read_clock(CLOCK_THREAD_CPUTIME_ID), "threads",
				 threads);
}
