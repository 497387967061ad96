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

#include "lib/text/file.h"

static bool join(char path[PATH_MAX], const char *dir, const char *name)
{
	return snprintf(path, PATH_MAX, "%s/%s", dir, name) < PATH_MAX;
}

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

/* Workers that share the directory clear it at the same time, so the file may be gone already. */
static int clear_file(const char *dir, const char *name, const struct kt_output *outputs, const struct kt_clearing *how,
		      struct kt_err *err)
{
	char path[PATH_MAX], folder[PATH_MAX], kept[PATH_MAX];

	if (!join(path, dir, name) || !is_output(path, name, outputs) || kt_input_at(how->inputs, path))
		return 0;
	if (!how->out) {
		unlink(path);
		return 0;
	}
	if (snprintf(folder, sizeof folder, "%s/" KT_PREVIOUS "%s", how->out, dir + strlen(how->out)) >= PATH_MAX ||
	    !join(kept, folder, name))
		return kt_fail(err, KT_EFILE, "cannot keep %s, left by a previous run: the path is too long", path);
	if (access(kept, F_OK) == 0 && (!is_output(kept, name, outputs) || kt_input_at(how->inputs, kept)))
		return kt_fail(err, KT_EFILE, "cannot keep %s, left by a previous run: it would replace %s", path,
			       kept);
	if (kt_file_make_dir(folder, err) == 0 && rename(path, kept) && errno != ENOENT)
		kt_fail(err, kt_write_failure(), "cannot move %s, left by a previous run, to %s: %s", path, folder,
			strerror(errno));
	return err->code;
}

int kt_outdir_clear(const char *dir, const struct kt_output *outputs, const struct kt_clearing *how, struct kt_err *err)
{
	DIR *listing = opendir(dir);

	if (!listing)
		return 0;
	for (const struct dirent *entry; !err->code && (entry = readdir(listing));)
		clear_file(dir, entry->d_name, outputs, how, err);
	closedir(listing);
	return err->code;
}

int kt_outdir_set_aside(const struct kt_cli *cli, const struct kt_list *inputs, struct kt_err *err)
{
	char previous[PATH_MAX];

	/* A run that was killed or aborted has left a newer result, which must not be mixed with the kept one. */
	if (kt_outdir_has_result(*cli->out) && join(previous, *cli->out, KT_PREVIOUS) && kt_outdir_has_result(previous))
		kt_outdir_discard(cli, inputs);
	return cli->clear_output(*cli->out, &(struct kt_clearing){inputs, *cli->out}, err);
}

void kt_outdir_discard(const struct kt_cli *cli, const struct kt_list *inputs)
{
	char previous[PATH_MAX];
	struct stat folder;

	if (!join(previous, *cli->out, KT_PREVIOUS) || lstat(previous, &folder) || !S_ISDIR(folder.st_mode))
		return;
	cli->clear_output(previous, &(struct kt_clearing){.inputs = inputs}, &(struct kt_err){0});
	rmdir(previous);
}

void kt_outdir_mention_previous(const struct kt_cli *cli)
{
	char previous[PATH_MAX];
	struct kt_err note = {0};

	if (!join(previous, *cli->out, KT_PREVIOUS) || !kt_outdir_has_result(previous))
		return;
	kt_fail(&note, KT_EUSAGE, "the earlier results are in %s", previous);
	kt_complain(cli->program, &note);
}

bool kt_outdir_has_result(const char *dir)
{
	char path[PATH_MAX];

	return join(path, dir, "result.json") && access(path, F_OK) == 0;
}
