#include "loadgen/cost/threads.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

void lg_threads_list(struct lg_threads *threads, const struct lg_process *process)
{
	pid_t tids[KX_TASKS_MAX];

	threads->process = process;
	threads->n = lg_process_threads(process, tids);
	for (int i = 0; i < threads->n; i++)
		threads->v[i] = (struct lg_thread){.tid = tids[i], .baseline = INT64_MAX};
}

static bool contains(const struct lg_threads *threads, pid_t tid)
{
	for (int i = 0; i < threads->n; i++)
		if (threads->v[i].tid == tid)
			return true;
	return false;
}

/* These start on demand, work at intervals that are longer than a window, or share the requests unevenly. */
static bool is_runtime_thread(const char *name)
{
	static const char *const prefixes[] = {"C1 Compiler",	  "C2 Compiler",     "GC Thread",
					       "VM Thread",	  "Sweeper",	     "G1 ",
					       "Service Thread",  "kafka-scheduler", "executor-",
					       "kafka-log-clean", "metrics-meter-t", "quorum-controll",
					       "SensorExpiryThr", "raft-scheduler",  "data-plane-kafk",
					       "group-coordinat", "TxnMarkerSender", "AddPartitionsTo",
					       "transaction-log", "ReplicaFetcherT"};

	for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
		if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0)
			return true;
	return false;
}

void lg_threads_keep_new(struct lg_threads *threads)
{
	struct lg_threads before = *threads;
	char name[LG_THREAD_NAME];
	int kept = 0;

	lg_threads_list(threads, threads->process);
	for (int i = 0; i < threads->n; i++) {
		pid_t tid = threads->v[i].tid;

		if (!contains(&before, tid) && lg_thread_name(threads->process, tid, name) && !is_runtime_thread(name))
			threads->v[kept++] = threads->v[i];
	}
	threads->n = kept;
}

int lg_threads_count(pid_t pid)
{
	pid_t tids[KX_TASKS_MAX];
	char name[LG_THREAD_NAME];
	int n = 0;

	for (int i = kx_list_tasks(pid, tids); i-- > 0;)
		n += kx_task_name(pid, tids[i], name) && !is_runtime_thread(name);
	return n;
}

void lg_threads_add_compilers(struct lg_threads *threads, const struct lg_process *process)
{
	struct lg_threads all;
	char name[LG_THREAD_NAME];

	lg_threads_list(&all, process);
	threads->process = process;
	for (int i = 0; i < threads->n; i++)
		threads->v[i].has_ended = !contains(&all, threads->v[i].tid);
	for (int i = 0; i < all.n && threads->n < LG_THREADS_MAX; i++)
		if (!contains(threads, all.v[i].tid) && lg_thread_name(process, all.v[i].tid, name) &&
		    strstr(name, " CompilerThre"))
			threads->v[threads->n++] = all.v[i];
}

/* Returns the increase. */
static int64_t update_cpu(const struct lg_process *process, struct lg_thread *thread)
{
	int64_t before = thread->cpu;

	if (!thread->has_ended)
		lg_thread_cpu(process, thread->tid, &thread->cpu);
	return thread->cpu - before;
}

int64_t lg_threads_cpu(struct lg_threads *threads)
{
	int64_t sum = 0;

	for (int i = 0; i < threads->n; i++) {
		update_cpu(threads->process, &threads->v[i]);
		sum += threads->v[i].cpu;
	}
	return sum;
}

void lg_threads_lower_baseline(struct lg_threads *threads)
{
	for (struct lg_thread *thread = threads->v; thread < threads->v + threads->n; thread++) {
		int64_t used = update_cpu(threads->process, thread);

		if (used < thread->baseline)
			thread->baseline = used;
	}
}

int64_t lg_threads_above_baseline(struct lg_threads *threads, double factor, char busiest[LG_THREAD_NAME])
{
	int64_t sum = 0, most = 0;
	char name[LG_THREAD_NAME];

	for (struct lg_thread *thread = threads->v; thread < threads->v + threads->n; thread++) {
		int64_t used = update_cpu(threads->process, thread);

		if ((double)used <= factor * (double)thread->baseline ||
		    !lg_thread_name(threads->process, thread->tid, name) || is_runtime_thread(name))
			continue;
		sum += used;
		if (used > most) {
			most = used;
			memcpy(busiest, name, LG_THREAD_NAME);
		}
	}
	return sum;
}
