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

static bool has_name(const char *name, const struct kt_output *output)
{
	while (output->glob && fnmatch(output->glob, name, 0) != 0)
		output++;
	return output->glob != NULL;
}

static bool find_kept(char folder[PATH_MAX], const char *dir, const char *out)
{
	return snprintf(folder, PATH_MAX, "%s/" KT_PREVIOUS "%s", out, dir + strlen(out)) < PATH_MAX;
}

/* Workers that share the directory clear it at the same time, so the file may be gone already. */
static int clear_file(const char *dir, const char *name, const struct kt_output *outputs, const struct kt_clearing *how,
		      struct kt_err *err)
{
	char path[PATH_MAX], folder[PATH_MAX], kept[PATH_MAX];

	if (!join(path, dir, name))
		return 0;
	if (how->only_checks && has_name(name, outputs) && kt_input_at(how->inputs, path))
		return kt_fail(err, KT_EUSAGE, KT_OVERWRITES_INPUT, path);
	if (how->only_checks || !is_output(path, name, outputs) || kt_input_at(how->inputs, path))
		return 0;
	if (!how->out) {
		unlink(path);
		return 0;
	}
	if (!find_kept(folder, dir, how->out) || !join(kept, folder, name))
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

static bool has_output(const char *dir, const struct kt_output *outputs)
{
	DIR *listing = opendir(dir);
	char path[PATH_MAX];
	bool found = false;

	if (!listing)
		return false;
	for (const struct dirent *entry; !found && (entry = readdir(listing));)
		found = join(path, dir, entry->d_name) && is_output(path, entry->d_name, outputs);
	closedir(listing);
	return found;
}

static const struct kt_output result_files[] = {KT_OUTPUT_RESULTS, {0}};

static bool has_whole_result(const char *dir)
{
	char path[PATH_MAX];

	if (!has_output(dir, result_files) || !join(path, dir, "result.json"))
		return false;
	json_t *result = json_load_file(path, JSON_ALLOW_NUL, NULL);
	bool is_whole = !json_object_get(result, KT_FRAGMENT);

	json_decref(result);
	return is_whole;
}

struct kt_clearing kt_outdir_spare_kept(const char *dir, const struct kt_output *results, const struct kt_clearing *how)
{
	struct kt_clearing sparing = *how;
	char kept[PATH_MAX];

	if (how->out && find_kept(kept, dir, how->out) && has_output(kept, results ? results : result_files) &&
	    (results || !has_whole_result(dir)))
		sparing.out = NULL;
	return sparing;
}

/* ---- the running command ---- */

static struct {
	const struct kt_cli *cli; /* NULL if it has no --out, or has a whole result */
	struct kt_list inputs;
	char previous[PATH_MAX];
} command;

static void discard_previous(void)
{
	struct stat folder;

	if (lstat(command.previous, &folder) || !S_ISDIR(folder.st_mode))
		return;
	command.cli->clear_output(command.previous, &(struct kt_clearing){.inputs = &command.inputs},
				  &(struct kt_err){0});
	rmdir(command.previous);
}

int kt_outdir_set_aside(const struct kt_cli *cli, struct kt_list inputs, struct kt_err *err)
{
	const struct kt_clearing checking = {.inputs = &command.inputs, .only_checks = true};

	kt_list_fini(&command.inputs);
	command.inputs = inputs;
	if (!join(command.previous, *cli->out, KT_PREVIOUS) || cli->clear_output(*cli->out, &checking, err) ||
	    cli->clear_output(command.previous, &checking, err))
		return err->code;
	command.cli = cli;
	/* Two results are never mixed. */
	if (has_output(command.previous, result_files) && has_whole_result(*cli->out))
		discard_previous();
	if (cli->clear_output(*cli->out, &(struct kt_clearing){.inputs = &command.inputs, .out = *cli->out}, err))
		return err->code;
	/* An input may name a file that has only now got there. */
	return cli->clear_output(command.previous, &checking, err);
}

void kt_outdir_commit(const json_t *result)
{
	if (!command.cli || json_object_get(result, KT_FRAGMENT))
		return;
	discard_previous();
	command.cli = NULL;
}

void kt_outdir_end(void)
{
	struct kt_err note = {0};

	if (command.cli && kt_outdir_has_result(command.previous)) {
		kt_fail(&note, KT_EUSAGE, "the earlier results are in %s", command.previous);
		kt_complain(command.cli->program, &note);
	}
	command.cli = NULL;
	kt_list_fini(&command.inputs);
}

bool kt_outdir_has_result(const char *dir)
{
	char path[PATH_MAX];

	return join(path, dir, "result.json") && access(path, F_OK) == 0;
}
