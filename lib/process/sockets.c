#include "lib/process/sockets.h"

#include <glob.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum { MAX_SOCKETS = 4096, LINE_SIZE = 512, HEX = 16 };
/* The columns of /proc/net/tcp */
enum { LOCAL = 1, REMOTE = 2, STATE = 3, INODE = 9, COLUMNS };

struct sockets {
	struct {
		ino_t inode;
		long state; /* 0 unless it is TCP */
		uint16_t port, remote_port;
	} v[MAX_SOCKETS];
	size_t n;
	bool listens[UINT16_MAX + 1];
};

static void add_process(struct sockets *sockets, const char *dir)
{
	char pattern[LINE_SIZE];
	struct stat st;
	glob_t files;

	snprintf(pattern, sizeof pattern, "%s/fd/*", dir);
	glob(pattern, GLOB_NOSORT, NULL, &files);
	for (size_t i = 0; i < files.gl_pathc && sockets->n < MAX_SOCKETS; i++)
		if (stat(files.gl_pathv[i], &st) == 0 && S_ISSOCK(st.st_mode))
			sockets->v[sockets->n++].inode = st.st_ino;
	globfree(&files);
}

static uint16_t port_of(const char *address)
{
	return (uint16_t)strtoul(address + strcspn(address, ":") + 1, NULL, HEX);
}

static void read_table(struct sockets *sockets, const char *path)
{
	FILE *table = fopen(path, "re");
	char line[LINE_SIZE];

	while (table && fgets(line, sizeof line, table)) {
		char *columns[COLUMNS], *rest = line;

		for (int i = 0; i < COLUMNS; i++)
			columns[i] = strtok_r(rest, " ", &rest);
		for (size_t i = 0; columns[INODE] && i < sockets->n; i++) {
			if (sockets->v[i].inode != strtoull(columns[INODE], NULL, 10))
				continue;
			sockets->v[i].state = strtol(columns[STATE], NULL, HEX);
			sockets->v[i].port = port_of(columns[LOCAL]);
			sockets->v[i].remote_port = port_of(columns[REMOTE]);
			sockets->listens[sockets->v[i].port] |= sockets->v[i].state == TCP_LISTEN;
		}
	}
	if (table)
		fclose(table);
}

/* Both ends of an inner connection are among the sockets. */
static bool has_other_end(const struct sockets *sockets, size_t at)
{
	for (size_t i = 0; i < sockets->n; i++)
		if (sockets->v[i].port == sockets->v[at].remote_port &&
		    sockets->v[i].remote_port == sockets->v[at].port)
			return true;
	return false;
}

bool kx_is_self_contained(const struct kx_supervisor *supervisor, int port)
{
	struct sockets *sockets = calloc(1, sizeof *sockets);
	glob_t processes;

	if (!sockets)
		return false;
	glob("/proc/[1-9]*", GLOB_NOSORT, NULL, &processes);
	for (size_t i = 0; i < processes.gl_pathc; i++)
		if (kx_supervisor_owns(supervisor, (pid_t)strtol(processes.gl_pathv[i] + strlen("/proc/"), NULL, 10)))
			add_process(sockets, processes.gl_pathv[i]);
	globfree(&processes);
	read_table(sockets, "/proc/net/tcp");
	read_table(sockets, "/proc/net/tcp6");
	bool is_contained = sockets->n < MAX_SOCKETS && sockets->listens[(uint16_t)port];

	for (size_t i = 0; i < sockets->n && is_contained; i++)
		is_contained = sockets->v[i].state != TCP_ESTABLISHED || sockets->listens[sockets->v[i].port] ||
			       has_other_end(sockets, i);
	free(sockets);
	return is_contained;
}
