#include "loadgen/cost/threads.h"

#include <dirent.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { LINE = 100 };

static bool read_line(pid_t pid, pid_t tid, const char *file, char line[LINE])
{
	char path[100];
	bool read;
	FILE *in;

	snprintf(path, sizeof path, "/proc/%d/task/%d/%s", (int)pid, (int)tid, file);
	in = fopen(path, "r");
	if (!in)
		return false;
	read = fgets(line, LINE, in);
	fclose(in);
	return read;
}

static DIR *open_tasks(pid_t pid)
{
	char path[100];

	snprintf(path, sizeof path, "/proc/%d/task", (int)pid);
	return opendir(path);
}

void lg_threads_list(struct lg_threads *threads, pid_t pid)
{
	DIR *tasks = open_tasks(pid);
	const struct dirent *entry;

	threads->pid = pid;
	threads->n = 0;
	if (!tasks)
		return;
	while (threads->n < LG_THREADS_MAX && (entry = readdir(tasks)))
		if (entry->d_name[0] != '.')
			threads->v[threads->n++] = (struct lg_thread){.tid = (pid_t)strtol(entry->d_name, NULL, 10),
								      .baseline = INT64_MAX};
	closedir(tasks);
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
					       "transaction-log"};

	for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
		if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0)
			return true;
	return false;
}

void lg_threads_keep_new(struct lg_threads *threads)
{
	struct lg_threads before = *threads;
	char name[LINE];
	int kept = 0;

	lg_threads_list(threads, threads->pid);
	for (int i = 0; i < threads->n; i++) {
		pid_t tid = threads->v[i].tid;

		if (!contains(&before, tid) && read_line(threads->pid, tid, "comm", name) && !is_runtime_thread(name))
			threads->v[kept++] = threads->v[i];
	}
	threads->n = kept;
}

int lg_threads_count(pid_t pid)
{
	DIR *tasks = open_tasks(pid);
	const struct dirent *entry;
	char name[LINE];
	int n = 0;

	if (!tasks)
		return 0;
	while ((entry = readdir(tasks)))
		n += read_line(pid, (pid_t)strtol(entry->d_name, NULL, 10), "comm", name) && !is_runtime_thread(name);
	closedir(tasks);
	return n;
}

void lg_threads_add_compilers(struct lg_threads *threads, pid_t pid)
{
	struct lg_threads all;
	char name[LINE];

	lg_threads_list(&all, pid);
	threads->pid = pid;
	for (int i = 0; i < threads->n; i++)
		threads->v[i].has_ended = !contains(&all, threads->v[i].tid);
	for (int i = 0; i < all.n && threads->n < LG_THREADS_MAX; i++)
		if (!contains(threads, all.v[i].tid) && read_line(pid, all.v[i].tid, "comm", name) &&
		    strstr(name, " CompilerThre"))
			threads->v[threads->n++] = all.v[i];
}

/* Returns the increase. */
static int64_t update_cpu(pid_t pid, struct lg_thread *thread)
{
	int64_t before = thread->cpu;
	char line[LINE];

	if (!thread->has_ended && read_line(pid, thread->tid, "schedstat", line))
		thread->cpu = strtoll(line, NULL, 10);
	return thread->cpu - before;
}

int64_t lg_threads_cpu(struct lg_threads *threads)
{
	int64_t sum = 0;

	for (int i = 0; i < threads->n; i++) {
		update_cpu(threads->pid, &threads->v[i]);
		sum += threads->v[i].cpu;
	}
	return sum;
}

void lg_threads_lower_baseline(struct lg_threads *threads)
{
	for (struct lg_thread *thread = threads->v; thread < threads->v + threads->n; thread++) {
		int64_t used = update_cpu(threads->pid, thread);

		if (used < thread->baseline)
			thread->baseline = used;
	}
}

int64_t lg_threads_above_baseline(struct lg_threads *threads, double factor, char busiest[LG_THREAD_NAME])
{
	int64_t sum = 0, most = 0;
	char name[LINE];

	for (struct lg_thread *thread = threads->v; thread < threads->v + threads->n; thread++) {
		int64_t used = update_cpu(threads->pid, thread);

		if ((double)used <= factor * (double)thread->baseline ||
		    !read_line(threads->pid, thread->tid, "comm", name) || is_runtime_thread(name))
			continue;
		sum += used;
		if (used > most) {
			most = used;
			snprintf(busiest, LG_THREAD_NAME, "%.*s", (int)strcspn(name, "\n"), name);
		}
	}
	return sum;
}
