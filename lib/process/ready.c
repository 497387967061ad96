#include "lib/process/ready.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* `key` is such as " pid=". */
static void copy_field(const char *line, const char *key, char value[KX_READY_SIZE])
{
	const char *found = strstr(line, key), *text = found ? found + strlen(key) : "";

	snprintf(value, KX_READY_SIZE, "%.*s", (int)strcspn(text, " \r"), text);
}

/* pread() leaves the position at which the launcher writes. */
bool kx_ready_find(int output, off_t *offset, struct kx_ready *ready)
{
	char line[KX_READY_SIZE], pid[KX_READY_SIZE];
	ssize_t n;

	while ((n = pread(output, line, sizeof line, *offset)) > 0) {
		char *end = memchr(line, '\n', (size_t)n);

		if (!end && n < KX_READY_SIZE)
			break;
		end = end ? end : line + sizeof line - 1;
		*end = '\0';
		*offset += end - line + 1;
		if (strncmp(line, KX_READY, strlen(KX_READY)) != 0)
			continue;
		copy_field(line, " bootstrap=", ready->bootstrap);
		copy_field(line, " dir=", ready->dir);
		copy_field(line, " control=", ready->control);
		copy_field(line, " pid=", pid);
		ready->pid = (pid_t)strtol(pid, NULL, 10);
		return true;
	}
	return false;
}
