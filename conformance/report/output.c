#include "conformance/report/output.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conformance/run/evidence.h"

static bool write_to(const char *path, cf_write_fn *write, json_t *document)
{
	FILE *file = fopen(path, "w");
	bool written = file && write(file, document);

	return file && fclose(file) == 0 && written;
}

int cf_output_write(const char *dir, const char *name, cf_write_fn *write, json_t *document, struct kt_err *err)
{
	char path[PATH_MAX], part[PATH_MAX];
	struct stat status;
	bool direct;

	cf_path(path, sizeof path, "%s/%s", dir, name);
	cf_path(part, sizeof part, "%s.part", path);
	/* Renaming would replace a link or a pipe. */
	direct = lstat(path, &status) == 0 && !S_ISREG(status.st_mode);
	errno = 0;
	if (write_to(direct ? path : part, write, document) && (direct || rename(part, path) == 0))
		return 0;
	kt_fail(err, KT_EFILE, "%s cannot be written: %s", path, errno ? strerror(errno) : "not UTF-8");
	if (!direct)
		unlink(part);
	return KT_EFILE;
}

static bool is_input(const struct stat *file, const char *const *inputs, size_t ninputs)
{
	struct stat input;

	for (size_t i = 0; i < ninputs; i++)
		if (inputs[i] && stat(inputs[i], &input) == 0 && input.st_dev == file->st_dev &&
		    input.st_ino == file->st_ino)
			return true;
	return false;
}

int cf_output_clear(const char *dir, const char *const *inputs, size_t ninputs, struct kt_err *err)
{
	for (const struct cf_format *format = cf_formats; format->name; format++) {
		char path[PATH_MAX];
		struct stat file, entry;

		cf_path(path, sizeof path, "%s/%s", dir, format->file);
		if (stat(path, &file) || !S_ISREG(file.st_mode) || is_input(&file, inputs, ninputs))
			continue;
		/* A link stays, because the report is written through it. */
		if (lstat(path, &entry) || (S_ISLNK(entry.st_mode) ? truncate(path, 0) : unlink(path)))
			return kt_fail(err, KT_EFILE, "cannot remove the earlier %s: %s", path, strerror(errno));
	}
	return cf_evidence_clear(dir, err);
}

bool cf_output_holds(const char *dir, const char *file)
{
	char path[PATH_MAX];
	struct stat result;

	cf_path(path, sizeof path, "%s/%s", dir, cf_format_find("json")->file);
	return stat(path, &result) == 0 && is_input(&result, &file, 1);
}
