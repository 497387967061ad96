#include "lib/process/sockets.h"

#include <glob.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

enum { MAX_SOCKETS = 4096, LINE_SIZE = 512, HEX = 16 };
/* The columns of /proc/net/tcp and /proc/net/udp */
enum { LOCAL = 1, REMOTE = 2, STATE = 3, INODE = 9, COLUMNS };

struct sockets {
	struct {
		ino_t inode;
		long state; /* 0 unless it is TCP or UDP */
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

static bool has_inode(const struct sockets *sockets, ino_t inode)
{
	for (size_t i = 0; i < sockets->n; i++)
		if (sockets->v[i].inode == inode)
			return true;
	return false;
}

/* Returns the inode of the other end of a Unix stream socket; 0 if it has none, or is no such socket; -1 if the kernel
 * does not tell. /proc has no such column. */
static long find_unix_peer(int diag, ino_t inode)
{
	struct {
		struct nlmsghdr header;
		struct unix_diag_req body;
	} request = {{.nlmsg_len = sizeof request, .nlmsg_type = SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST},
		     {.sdiag_family = AF_UNIX,
		      .udiag_ino = (uint32_t)inode,
		      .udiag_show = UDIAG_SHOW_PEER,
		      .udiag_cookie = {~0U, ~0U}}};
	struct {
		struct nlmsghdr header;
		struct unix_diag_msg body;
		struct rtattr attribute;
		uint32_t peer;
	} response = {0};

	if (send(diag, &request, sizeof request, 0) < 0 || recv(diag, &response, sizeof response, 0) < 0 ||
	    response.header.nlmsg_type != SOCK_DIAG_BY_FAMILY)
		return -1;
	return response.body.udiag_type != SOCK_DGRAM && response.attribute.rta_type == UNIX_DIAG_PEER ? response.peer
												       : 0;
}

/* The sockets of this process do not count: it supervises the command, which may inherit its standard streams. */
static bool has_outer_unix_peer(const struct sockets *sockets)
{
	enum { UNIX_INODE = 6 }; /* the column of /proc/net/unix */
	int diag = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
	struct sockets *own = calloc(1, sizeof *own);
	FILE *table = fopen("/proc/net/unix", "re");
	bool has_outer = !own;
	char line[LINE_SIZE];

	if (own)
		add_process(own, "/proc/self");
	while (!has_outer && table && fgets(line, sizeof line, table)) {
		char *column = NULL, *rest = line;

		for (int i = 0; i <= UNIX_INODE; i++)
			column = strtok_r(rest, " ", &rest);
		ino_t inode = column ? strtoull(column, NULL, 10) : 0;
		long peer = has_inode(sockets, inode) && !has_inode(own, inode) ? find_unix_peer(diag, inode) : 0;

		has_outer = peer < 0 || (peer > 0 && !has_inode(sockets, (ino_t)peer) && !has_inode(own, (ino_t)peer));
	}
	if (table)
		fclose(table);
	if (diag >= 0)
		close(diag);
	free(own);
	return has_outer;
}

/* Returns NULL without memory. */
static struct sockets *read_sockets(const struct kx_supervisor *supervisor)
{
	struct sockets *sockets = calloc(1, sizeof *sockets);
	glob_t processes;

	if (!sockets)
		return NULL;
	glob("/proc/[1-9]*", GLOB_NOSORT, NULL, &processes);
	for (size_t i = 0; i < processes.gl_pathc; i++)
		if (kx_supervisor_owns(supervisor, (pid_t)strtol(processes.gl_pathv[i] + strlen("/proc/"), NULL, 10)))
			add_process(sockets, processes.gl_pathv[i]);
	globfree(&processes);
	read_table(sockets, "/proc/net/tcp");
	read_table(sockets, "/proc/net/tcp6");
	read_table(sockets, "/proc/net/udp");
	read_table(sockets, "/proc/net/udp6");
	return sockets;
}

/* The port has the same place in the addresses of IPv4 and IPv6. */
bool kx_has_accepted(const struct kx_supervisor *supervisor, int fd)
{
	struct sockaddr_in6 own = {0}, peer = {0};
	bool has_ports = getsockname(fd, (struct sockaddr *)&own, &(socklen_t){sizeof own}) == 0 &&
			 getpeername(fd, (struct sockaddr *)&peer, &(socklen_t){sizeof peer}) == 0;
	struct sockets *sockets = has_ports ? read_sockets(supervisor) : NULL;
	bool has_accepted = false;

	for (size_t i = 0; sockets && i < sockets->n; i++)
		has_accepted |= sockets->v[i].port == ntohs(peer.sin6_port) &&
				sockets->v[i].remote_port == ntohs(own.sin6_port);
	free(sockets);
	return has_accepted;
}

bool kx_is_self_contained(const struct kx_supervisor *supervisor, int port)
{
	struct sockets *sockets = read_sockets(supervisor);

	if (!sockets)
		return false;
	bool is_contained =
		sockets->n < MAX_SOCKETS && sockets->listens[(uint16_t)port] && !has_outer_unix_peer(sockets);

	for (size_t i = 0; i < sockets->n && is_contained; i++)
		is_contained = sockets->v[i].state != TCP_ESTABLISHED || sockets->listens[sockets->v[i].port] ||
			       has_other_end(sockets, i);
	free(sockets);
	return is_contained;
}
