#include "loadgen/workload/samples.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/text/file.h"
#include "lib/text/textfile.h"

const char *const lg_sample_formats[] = {"lines", "binary", NULL};

static int too_large(const char *path, struct kt_err *err)
{
	return kt_fail(err, KT_ELIMIT, "%s: the samples do not fit in memory", path);
}

static int load_binary(struct kw_bytes *sample, const char *path, struct kw_arena *arena, struct kt_err *err)
{
	uint8_t *copy;
	char *bytes;
	size_t n;

	if (kt_file_read(path, LG_SAMPLES_MAX, &bytes, &n, err))
		return err->code;
	copy = kw_alloc(arena, n + 1);
	if (copy)
		memcpy(copy, bytes, n);
	free(bytes);
	*sample = (struct kw_bytes){copy, (int32_t)n};
	return copy ? 0 : too_large(path, err);
}

static int is_visible(const struct dirent *entry)
{
	return entry->d_name[0] != '.';
}

static int load_directory(struct lg_samples *samples, const char *path, struct kw_arena *arena, struct kt_err *err)
{
	struct dirent **entries;
	int n = scandir(path, &entries, is_visible, alphasort), rc = 0;

	if (n < 0)
		return kt_fail(err, KT_EFILE, "%s: %s", path, strerror(errno));
	samples->v = kw_alloc(arena, (size_t)n * sizeof *samples->v);
	for (int i = 0; i < n; i++) {
		const char *file = kw_sprintf(arena, "%s/%s", path, entries[i]->d_name);

		if (rc == 0)
			rc = file && samples->v ? load_binary(&samples->v[samples->n++], file, arena, err)
						: too_large(path, err);
		free(entries[i]);
	}
	free(entries);
	return rc;
}

/* Counts the non-blank lines, and stores them unless lines is NULL. */
static size_t split_lines(const char *text, struct kw_bytes *lines)
{
	size_t count = 0;

	while (*text) {
		size_t length = strcspn(text, "\n");

		if (strspn(text, " \t") < length) {
			if (lines)
				lines[count] = (struct kw_bytes){(const uint8_t *)text, (int32_t)length};
			count++;
		}
		text += length + (text[length] != '\0');
	}
	return count;
}

static int load_lines(struct lg_samples *samples, const char *path, struct kw_arena *arena, struct kt_err *err)
{
	char *text, *copy;
	size_t n;

	if (kt_text_read(path, LG_SAMPLES_MAX, &text, &n, err))
		return err->code;
	copy = kw_strndup(arena, text, n);
	free(text);
	if (copy && strlen(copy) != n)
		return kt_fail(err, KT_ESYNTAX, "%s is not text; use the payload format \"binary\", or a directory",
			       path);
	samples->v = copy ? kw_alloc(arena, split_lines(copy, NULL) * sizeof *samples->v) : NULL;
	if (!samples->v)
		return too_large(path, err);
	samples->n = split_lines(copy, samples->v);
	return 0;
}

int lg_samples_load(struct lg_samples *samples, const char *path, enum lg_sample_format format, struct kw_arena *arena,
		    struct kt_err *err)
{
	struct stat status;
	int rc;

	*samples = (struct lg_samples){0};
	if (stat(path, &status) == 0 && S_ISDIR(status.st_mode)) {
		rc = load_directory(samples, path, arena, err);
	} else if (format == LG_SAMPLE_BINARY) {
		*samples = (struct lg_samples){1, kw_alloc(arena, sizeof *samples->v)};
		rc = samples->v ? load_binary(samples->v, path, arena, err) : too_large(path, err);
	} else {
		rc = load_lines(samples, path, arena, err);
	}
	return rc == 0 && samples->n == 0 ? kt_fail(err, KT_EUSAGE, "%s is empty", path) : rc;
}
