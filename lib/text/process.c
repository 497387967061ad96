#include "lib/text/process.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/stat.h>

/* The first line of a file of /proc. */
static int read_line(const char *file, char *line, size_t size, struct kt_err *err)
{
	FILE *f = fopen(file, "r");
	int rc = f && fgets(line, (int)size, f) ? 0 : kt_fail(err, KT_ESYS, "%s cannot be read", file);

	if (f)
		fclose(f);
	line[rc ? 0 : strcspn(line, "\n")] = '\0';
	return rc;
}

#define SIX " %*s %*s %*s %*s %*s %*s"

/* starttime, the 22nd field. The second one, the program's name in brackets, may have blanks and brackets. */
static int read_start(pid_t pid, unsigned long long *start, struct kt_err *err)
{
	char file[40], line[1024];
	const char *behind;
	int rc;

	snprintf(file, sizeof file, "/proc/%d/stat", (int)pid);
	rc = read_line(file, line, sizeof line, err);
	if (rc)
		return rc;
	behind = strrchr(line, ')');
	if (!behind || sscanf(behind, ") %*c" SIX SIX SIX " %llu", start) != 1)
		return kt_fail(err, KT_ESYS, "%s does not contain the process's start time", file);
	return 0;
}

int kt_process_text(pid_t pid, char text[KT_PROCESS_TEXT], struct kt_err *err)
{
	char boot[40];
	unsigned long long start;
	struct stat namespace;
	int rc = read_line("/proc/sys/kernel/random/boot_id", boot, sizeof boot, err);

	text[0] = '\0';
	if (rc == 0 && stat("/proc/self/ns/pid", &namespace) != 0)
		rc = kt_fail(err, KT_ESYS, "/proc/self/ns/pid cannot be read");
	if (rc == 0)
		rc = read_start(pid, &start, err);
	if (rc == 0)
		snprintf(text, KT_PROCESS_TEXT, "%s %llu %d %llu", boot, (unsigned long long)namespace.st_ino, (int)pid,
			 start);
	return rc;
}

/* The last number of NSpid, which lists the process's pids from the caller's namespace inward. */
static long innermost_pid(pid_t pid)
{
	char file[40], line[512];
	long inner = pid;
	FILE *f;

	snprintf(file, sizeof file, "/proc/%d/status", (int)pid);
	f = fopen(file, "r");
	while (f && fgets(line, sizeof line, f))
		if (strncmp(line, "NSpid:\t", strlen("NSpid:\t")) == 0)
			inner = strtol(strrchr(line, '\t'), NULL, 10);
	if (f)
		fclose(f);
	return inner;
}

bool kt_process_is(pid_t pid, const char *text)
{
	char boot[40], file[40], expected[KT_PROCESS_TEXT];
	unsigned long long start, inode = strtoull(text + strcspn(text, " "), NULL, 10);
	struct stat namespace;

	if (read_line("/proc/sys/kernel/random/boot_id", boot, sizeof boot, NULL) || read_start(pid, &start, NULL))
		return false;
	/* The namespace of another user's process is hidden, and then it is not compared. */
	snprintf(file, sizeof file, "/proc/%d/ns/pid", (int)pid);
	if (stat(file, &namespace) == 0)
		inode = namespace.st_ino;
	snprintf(expected, sizeof expected, "%s %llu %ld %llu", boot, inode, innermost_pid(pid), start);
	return strcmp(expected, text) == 0;
}

const char *kt_program_to_run(void)
{
	/* A bundle's launcher may run the dynamic loader as the executable. It then passes its own path as argv[0]. */
	return getauxval(AT_BASE) == 0 ? program_invocation_name : "/proc/self/exe";
}

bool kt_program_path(const char *relative, char path[PATH_MAX])
{
	char *name;

	if (!realpath(kt_program_to_run(), path))
		return false;
	name = strrchr(path, '/') + 1;
	size_t room = PATH_MAX - (size_t)(name - path);

	return !relative || (size_t)snprintf(name, room, "%s", relative) < room;
}
