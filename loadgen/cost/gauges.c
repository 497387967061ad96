#include "loadgen/cost/gauges.h"

#include <dirent.h>
#include <linux/magic.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "loadgen/cost/threads.h"

enum { PATH = 64, KIB = 1024 };

const struct lg_gauge_info lg_gauges[LG_GAUGES] = {
	[LG_HEAP] = {"heap", "heap", 2, 256 << 10},
	[LG_RESIDENT] = {"resident", "resident memory", 10, 1 << 20},
	[LG_THREADS] = {"threads", "threads", 0, 2},
	[LG_DESCRIPTORS] = {"fileDescriptors", "file descriptors", 0, 2},
	[LG_MAPPINGS] = {"mappings", "memory mappings", 0, 16},
	[LG_TIMERS] = {"timers", "POSIX timers", 0, 2},
};

static const char *proc_path(char path[PATH], pid_t pid, const char *file)
{
	snprintf(path, PATH, "/proc/%d/%s", (int)pid, file);
	return path;
}

/* The sum of the numbers that follow the prefixes at the start of a line. The last prefix is NULL. */
static double sum_fields(const char *path, const char *const *prefixes)
{
	FILE *in = fopen(path, "r");
	char line[256];
	double sum = 0;

	if (!in)
		return 0;
	while (fgets(line, sizeof line, in))
		for (const char *const *prefix = prefixes; *prefix; prefix++)
			if (strncmp(line, *prefix, strlen(*prefix)) == 0)
				sum += strtod(line + strlen(*prefix), NULL);
	fclose(in);
	return sum;
}

static double count_lines(const char *path, const char *prefix)
{
	FILE *in = fopen(path, "r");
	char *line = NULL;
	size_t size = 0;
	double n = 0;

	if (!in)
		return 0;
	while (getline(&line, &size, in) > 0)
		n += strncmp(line, prefix, strlen(prefix)) == 0;
	free(line);
	fclose(in);
	return n;
}

static double memory_file_bytes(pid_t pid)
{
	char folder[PATH], path[PATH + sizeof(struct dirent)];
	DIR *dir = opendir(proc_path(folder, pid, "fd"));
	const struct dirent *entry;
	struct statfs system;
	struct stat info;
	double bytes = 0;

	if (!dir)
		return 0;
	while ((entry = readdir(dir))) {
		snprintf(path, sizeof path, "%s/%s", folder, entry->d_name);
		if (stat(path, &info) == 0 && S_ISREG(info.st_mode) && info.st_nlink == 0 &&
		    statfs(path, &system) == 0 && system.f_type == TMPFS_MAGIC)
			bytes += (double)info.st_blocks * S_BLKSIZE;
	}
	closedir(dir);
	return bytes;
}

/* An in-memory file that is mapped is also shared memory, so only the larger of the two counts. */
static double resident_bytes(pid_t pid)
{
	char path[PATH];

	proc_path(path, pid, "status");
	return KIB * sum_fields(path, (const char *const[]){"RssAnon:", "VmSwap:", NULL}) +
	       fmax(KIB * sum_fields(path, (const char *const[]){"RssShmem:", NULL}), memory_file_bytes(pid));
}

/* Since Linux 6.2, the size of /proc/PID/fd is the number of its entries. */
static double count_descriptors(const char *path)
{
	const struct dirent *entry;
	struct stat info;
	double n = 0;
	DIR *dir;

	if (stat(path, &info) == 0 && info.st_size > 0)
		return (double)info.st_size;
	dir = opendir(path);
	if (!dir)
		return 0;
	while ((entry = readdir(dir)))
		n += entry->d_name[0] != '.';
	closedir(dir);
	return n;
}

double lg_gauge_read(pid_t pid, enum lg_gauge gauge)
{
	char path[PATH];

	switch (gauge) {
	case LG_RESIDENT:
		return resident_bytes(pid);
	case LG_THREADS:
		return lg_threads_count(pid);
	case LG_DESCRIPTORS:
		return count_descriptors(proc_path(path, pid, "fd"));
	case LG_MAPPINGS:
		return count_lines(proc_path(path, pid, "maps"), "");
	case LG_TIMERS:
		return count_lines(proc_path(path, pid, "timers"), "ID:");
	default:
		return 0;
	}
}

double lg_mapped_bytes(pid_t pid, bool writable)
{
	char path[PATH];

	return memory_file_bytes(pid) + KIB * sum_fields(proc_path(path, pid, "status"),
							 (const char *const[]){writable ? "VmData:" : "VmSize:", NULL});
}

double lg_gauge_headroom(pid_t pid, enum lg_gauge gauge)
{
	char path[PATH];
	double limit;

	if (gauge == LG_RESIDENT) {
		limit = KIB * sum_fields("/proc/meminfo", (const char *const[]){"MemAvailable:", NULL});
		return limit > 0 ? limit : NAN;
	}
	limit = sum_fields(proc_path(path, pid, "limits"), (const char *const[]){"Max open files", NULL});
	return limit > 0 ? limit - lg_gauge_read(pid, gauge) : NAN;
}

bool lg_lacks_sockets(pid_t pid)
{
	char path[PATH];
	DIR *dir = opendir(proc_path(path, pid, "fd"));
	const struct dirent *entry;
	bool found = false;
	struct stat info;

	if (!dir)
		return false;
	while (!found && (entry = readdir(dir)))
		found = strtol(entry->d_name, NULL, 10) > STDERR_FILENO &&
			fstatat(dirfd(dir), entry->d_name, &info, 0) == 0 && S_ISSOCK(info.st_mode);
	closedir(dir);
	return !found;
}
