#include "lib/process/workspace.h"

#include <dirent.h>
#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/text/outdir.h"

/* The ports lie below those of outgoing connections, one of which could otherwise take the port during a restart. The
 * next few are free too, because launchers count up from the port for further brokers. */
enum { FIRST_PORT = 10000, PORT_COUNT = 10000, ADJACENT_PORTS = 8, PORT_TRIES = 100 };
enum { PORT_ENTRY, DIR_ENTRY, OWN_ENTRIES };
enum { OPEN_DIRECTORIES = 16 };

static bool is_free(int port)
{
	struct sockaddr_in address = {
		.sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return false;
	bool is_bound = bind(fd, (struct sockaddr *)&address, sizeof address) == 0;

	close(fd);
	return is_bound;
}

/* The ports are free until the broker has started, and during each restart. An abstract socket with the first one in
 * its name keeps other runs away from them, and vanishes with the process. Returns it, or -1. */
static int reserve(int port)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), n = 0;

	if (fd < 0)
		return -1;
	snprintf(address.sun_path + 1, sizeof address.sun_path - 1, "kassay-ports-%d", port);
	if (bind(fd, (struct sockaddr *)&address, sizeof address) == 0)
		while (n < ADJACENT_PORTS && is_free(port + n))
			n++;
	if (n == ADJACENT_PORTS)
		return fd;
	close(fd);
	return -1;
}

static bool find_port(struct kx_workspace *workspace)
{
	unsigned random;

	for (int i = 0; i < PORT_TRIES && getrandom(&random, sizeof random, 0) == sizeof random; i++) {
		int port = FIRST_PORT + (int)(random % (PORT_COUNT / ADJACENT_PORTS)) * ADJACENT_PORTS;

		workspace->reservation = reserve(port);
		if (workspace->reservation >= 0) {
			workspace->port = port;
			return true;
		}
	}
	return false;
}

static bool has_prefix(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool make_environment(struct kx_workspace *workspace)
{
	char entry[2 * PATH_MAX];
	size_t n = 0;

	while (environ[n])
		n++;
	char **entries = workspace->environment = (char **)calloc(OWN_ENTRIES + n + 1, sizeof *entries);

	if (!entries)
		return false;
	snprintf(entry, sizeof entry, KX_PORT_VARIABLE "=%d", workspace->port);
	entries[PORT_ENTRY] = strdup(entry);
	snprintf(entry, sizeof entry, KX_DIR_VARIABLE "=%s/broker", workspace->root);
	entries[DIR_ENTRY] = strdup(entry);
	for (size_t i = 0, next = OWN_ENTRIES; i < n; i++)
		if (!has_prefix(environ[i], KX_PORT_VARIABLE "=") && !has_prefix(environ[i], KX_DIR_VARIABLE "="))
			entries[next++] = environ[i];
	return entries[PORT_ENTRY] && entries[DIR_ENTRY];
}

static const char *broker_dir(const struct kx_workspace *workspace)
{
	return workspace->environment[DIR_ENTRY] + strlen(KX_DIR_VARIABLE "=");
}

int kx_workspace_create(struct kx_workspace *workspace, struct kt_err *err)
{
	const char *variable = getenv("TMPDIR"), *parent = variable && *variable ? variable : "/tmp";
	char root[PATH_MAX];

	*workspace = (struct kx_workspace){0};
	if (!find_port(workspace))
		return kt_fail(err, KT_ESYS, "cannot find a free port for the broker");
	snprintf(root, sizeof root, "%s/kassay-broker.XXXXXX", parent);
	if (!mkdtemp(root))
		return kt_fail(err, KT_ESYS, "cannot create the broker's directory in %s: %s", parent, strerror(errno));
	workspace->root = realpath(root, NULL);
	if (!workspace->root || !make_environment(workspace))
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (mkdir(broker_dir(workspace), S_IRWXU))
		return kt_fail(err, KT_ESYS, "cannot create %s: %s", broker_dir(workspace), strerror(errno));
	return 0;
}

bool kx_workspace_is_dir(const struct kx_workspace *workspace, const char *path)
{
	return workspace->root && kt_same_file(broker_dir(workspace), path);
}

bool kx_workspace_has_data(const struct kx_workspace *workspace)
{
	DIR *dir = opendir(broker_dir(workspace));
	const struct dirent *entry;
	bool has_data = false;

	if (!dir)
		return false;
	while (!has_data && (entry = readdir(dir)))
		has_data = strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
	closedir(dir);
	return has_data;
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *position)
{
	(void)status, (void)type, (void)position;
	remove(path);
	return 0;
}

void kx_workspace_remove(struct kx_workspace *workspace)
{
	if (workspace->port)
		close(workspace->reservation);
	if (workspace->root)
		nftw(workspace->root, remove_entry, OPEN_DIRECTORIES, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
	for (int i = 0; workspace->environment && i < OWN_ENTRIES; i++)
		free(workspace->environment[i]);
	free((void *)workspace->environment);
	free(workspace->root);
	*workspace = (struct kx_workspace){0};
}
