#include "lib/process/tree.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PARENT_FIELD "\nPPid:"

enum { STATUS_HEAD_SIZE = 512, ENTRIES_SIZE = 4096 };

pid_t kx_parent_of(pid_t pid)
{
	char path[32], status[STATUS_HEAD_SIZE] = "";

	snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return 0;
	const char *field = read(fd, status, sizeof status - 1) > 0 ? strstr(status, PARENT_FIELD) : NULL;

	close(fd);
	return field ? (pid_t)strtol(field + strlen(PARENT_FIELD), NULL, 10) : 0;
}

/* /proc/PID/task/TID/children needs a kernel option. */
size_t kx_list_children(pid_t parent, pid_t *children, size_t max)
{
	_Alignas(struct dirent64) char entries[ENTRIES_SIZE];
	int processes = open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	size_t n = 0;
	ssize_t size;

	if (processes < 0)
		return 0;
	while ((size = getdents64(processes, entries, sizeof entries)) > 0) {
		for (ssize_t at = 0; at < size && n < max;) {
			const struct dirent64 *entry = (const struct dirent64 *)(entries + at);
			pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

			if (pid > 0 && kx_parent_of(pid) == parent)
				children[n++] = pid;
			at += entry->d_reclen;
		}
	}
	close(processes);
	return n;
}
