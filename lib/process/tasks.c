#include "lib/process/tasks.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { PATH = 100, LINE = 100 };

int kx_list_tasks(pid_t pid, pid_t tids[KX_TASKS_MAX])
{
	const struct dirent *entry;
	char path[PATH];
	DIR *tasks;
	int n = 0;

	snprintf(path, sizeof path, "/proc/%d/task", (int)pid);
	tasks = opendir(path);
	if (!tasks)
		return 0;
	while (n < KX_TASKS_MAX && (entry = readdir(tasks)))
		if (entry->d_name[0] != '.')
			tids[n++] = (pid_t)strtol(entry->d_name, NULL, 10);
	closedir(tasks);
	return n;
}

static bool read_line(pid_t pid, pid_t tid, const char *file, char *line, int size)
{
	char path[PATH];
	bool read;
	FILE *in;

	snprintf(path, sizeof path, "/proc/%d/task/%d/%s", (int)pid, (int)tid, file);
	in = fopen(path, "re");
	if (!in)
		return false;
	read = fgets(line, size, in);
	fclose(in);
	return read;
}

bool kx_task_name(pid_t pid, pid_t tid, char name[KX_TASK_NAME])
{
	if (!read_line(pid, tid, "comm", name, KX_TASK_NAME))
		return false;
	name[strcspn(name, "\n")] = '\0';
	for (; *name; name++)
		if (*name < ' ' || *name > '~')
			*name = '?';
	return true;
}

bool kx_task_cpu(pid_t pid, pid_t tid, int64_t *ns)
{
	char line[LINE];

	if (!read_line(pid, tid, "schedstat", line, LINE))
		return false;
	*ns = strtoll(line, NULL, 10);
	return true;
}
