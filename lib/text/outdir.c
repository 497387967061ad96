#include "lib/text/outdir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

bool kt_same_file(const char *a, const char *b)
{
	struct stat first, second;

	return stat(a, &first) == 0 && stat(b, &second) == 0 && first.st_dev == second.st_dev &&
	       first.st_ino == second.st_ino;
}

const char *kt_input_at(const struct kt_list *inputs, const char *path)
{
	for (size_t i = 0; i < inputs->n; i++)
		if (kt_same_file(inputs->v[i], path))
			return inputs->v[i];
	return NULL;
}

static bool contains(const char *path, size_t size, const char *mark)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	void *bytes = fd < 0 ? MAP_FAILED : mmap(NULL, size, PROT_READ, MAP_PRIVATE, fd, 0);
	bool found = bytes != MAP_FAILED && memmem(bytes, size, mark, strlen(mark));

	if (bytes != MAP_FAILED)
		munmap(bytes, size);
	if (fd >= 0)
		close(fd);
	return found;
}

static bool is_output(const char *path, const char *name, const struct kt_output *output)
{
	struct stat file;

	for (; output->glob; output++)
		if (fnmatch(output->glob, name, 0) == 0 && lstat(path, &file) == 0 && S_ISREG(file.st_mode) &&
		    (!output->mark || contains(path, (size_t)file.st_size, output->mark)))
			return true;
	return false;
}

int kt_outdir_clear(const char *dir, const struct kt_output *outputs, const struct kt_list *inputs, struct kt_err *err)
{
	DIR *listing = opendir(dir);
	int rc = 0;

	if (!listing)
		return 0;
	for (const struct dirent *entry; (entry = readdir(listing));) {
		char path[PATH_MAX];

		if (snprintf(path, sizeof path, "%s/%s", dir, entry->d_name) >= (int)sizeof path ||
		    !is_output(path, entry->d_name, outputs) || kt_input_at(inputs, path))
			continue;
		/* Workers that share the directory clear it at the same time. */
		if (unlink(path) && errno != ENOENT)
			rc = kt_fail(err, KT_EFILE, "cannot remove %s, left by a previous run: %s", path,
				     strerror(errno));
	}
	closedir(listing);
	return rc;
}
