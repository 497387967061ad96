#include "loadgen/cost/process.h"

#include <errno.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "loadgen/client/control.h"
#include "loadgen/run/members.h"
#include "loadgen/workload/clock.h"

/* Some 70 years of one core. Sums of larger values could overflow. */
#define REPORTED_CPU_MAX (INT64_MAX / 4)

static const struct lg_reported_thread *find(const struct lg_cpu_report *report, pid_t tid)
{
	for (int i = 0; i < report->n; i++)
		if (report->v[i].tid == tid)
			return &report->v[i];
	return NULL;
}

/* Returns false if a time is out of range, or an id is repeated. */
static bool take_threads(struct lg_cpu_report *now, const struct lg_cpu_report *last, const json_t *threads)
{
	int64_t sum = 0;

	for (int i = 0; i < now->n; i++) {
		const json_t *json = json_array_get(threads, (size_t)i);
		struct lg_reported_thread *thread = &now->v[i];
		const struct lg_reported_thread *before;

		thread->tid = (pid_t)lg_integer(json, "id");
		thread->cpu = lg_integer(json, "cpuNs");
		snprintf(thread->name, sizeof thread->name, "%s", lg_string(json, "name"));
		if (thread->cpu < 0 || thread->cpu > REPORTED_CPU_MAX - sum || find(now, thread->tid) != thread)
			return false;
		sum += thread->cpu;
		before = find(last, thread->tid);
		/* A lower time is that of a new thread with the same id. */
		now->threads_cpu += thread->cpu - (before && before->cpu <= thread->cpu ? before->cpu : 0);
	}
	return sum > 0 && now->threads_cpu <= REPORTED_CPU_MAX;
}

int lg_process_take_report(struct lg_process *process, const json_t *json, struct kt_err *err)
{
	const json_t *threads = json_object_get(json, "threads");
	size_t n = json_array_size(threads);
	struct lg_cpu_report now = {
		.process_cpu = lg_integer(json, "cpuNs"), .threads_cpu = process->reported.threads_cpu, .n = (int)n};

	if (n == 0 || n > KX_TASKS_MAX)
		return kt_fail(err, KT_ECORRUPT, "its response lists %zu threads", n);
	now.v = calloc(n, sizeof *now.v);
	if (!now.v)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (now.process_cpu < 0 || now.process_cpu > REPORTED_CPU_MAX ||
	    !take_threads(&now, &process->reported, threads)) {
		free(now.v);
		return kt_fail(err, KT_ECORRUPT, "its response has an invalid time or thread id");
	}
	free(process->reported.v);
	process->reported = now;
	return 0;
}

void lg_process_fini(struct lg_process *process)
{
	free(process->reported.v);
}

int64_t lg_process_cpu(const struct lg_process *process)
{
	struct timespec time = {0};

	if (process->reports)
		return process->reported.threads_cpu;
	if (process->pid)
		clock_gettime(process->clock, &time);
	return (int64_t)time.tv_sec * LG_SECOND + time.tv_nsec;
}

int lg_process_threads(const struct lg_process *process, pid_t tids[KX_TASKS_MAX])
{
	if (!process->reports)
		return kx_list_tasks(process->pid, tids);
	for (int i = 0; i < process->reported.n; i++)
		tids[i] = process->reported.v[i].tid;
	return process->reported.n;
}

bool lg_thread_name(const struct lg_process *process, pid_t tid, char name[KX_TASK_NAME])
{
	const struct lg_reported_thread *thread = find(&process->reported, tid);

	if (thread)
		memcpy(name, thread->name, KX_TASK_NAME);
	return process->reports ? thread != NULL : kx_task_name(process->pid, tid, name);
}

bool lg_thread_cpu(const struct lg_process *process, pid_t tid, int64_t *ns)
{
	const struct lg_reported_thread *thread = find(&process->reported, tid);

	if (thread)
		*ns = thread->cpu;
	return process->reports ? thread != NULL : kx_task_cpu(process->pid, tid, ns);
}

/* A pid means something only where it was given. */
void lg_cost_take_process(json_t *status, struct lg_process *process)
{
	const char *text = json_string_value(json_object_get(status, "process"));
	pid_t pid = (pid_t)lg_integer(status, "pid");
	char here[KT_PROCESS_TEXT];

	*process = (struct lg_process){.has_status = status != NULL};
	snprintf(process->text, sizeof process->text, "%s", text ? text : "");
	if (text && kt_process_text(pid, here, NULL) == 0 && strcmp(text, here) == 0)
		process->pid = pid;
}

bool lg_process_is_gone(pid_t pid)
{
	return kill(pid, 0) != 0 && errno == ESRCH;
}

int lg_cost_process(const char *control, struct lg_process *process, struct kt_err *err)
{
	json_t *json = lg_control_call(control, "GET", "/v1/status", NULL, err);

	lg_cost_take_process(json, process);
	json_decref(json);
	return err->code;
}

/* A name in the kernel, which goes with whoever holds it. */
int lg_cost_claim(const char *control, const struct lg_process *process, int *fd, struct kt_err *err)
{
	struct sockaddr_un name = {.sun_family = AF_UNIX};
	const size_t room = sizeof name.sun_path - 1;
	int n = snprintf(name.sun_path + 1, room, "kassay-cost %s", *process->text ? process->text : control);
	size_t used = (size_t)n < room ? (size_t)n : room - 1;

	*fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (*fd < 0)
		return kt_fail(err, KT_ESYS,
			       "cannot check whether another `loadgen cost` is measuring this broker: "
			       "creating the lock socket failed: %s",
			       strerror(errno));
	if (bind(*fd, (struct sockaddr *)&name, (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + used)) == 0)
		return 0;
	if (errno == EADDRINUSE)
		kt_fail(err, KT_EPEER, "another `loadgen cost` is already measuring the broker at %s", control);
	else
		kt_fail(err, KT_ESYS,
			"cannot check whether another `loadgen cost` is measuring this broker: binding "
			"the lock socket failed: %s",
			strerror(errno));
	close(*fd);
	*fd = -1;
	return err->code;
}
