#include "lib/payload/samples.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/text/file.h"
#include "lib/text/textfile.h"

#define AS_BINARY "give a directory with one file per value, or use loadgen's payload format \"binary\""

const char *const kp_sample_formats[] = {"lines", "binary", NULL};

static int too_large(const char *path, const struct kw_arena *arena, struct kt_err *err)
{
	return kt_fail(err, KT_ELIMIT,
		       "%s: the values exceed the limit of %zu MiB for all files together, or memory ran out", path,
		       arena->limit >> 20);
}

static int load_binary(struct kw_bytes *sample, const char *path, struct kw_arena *arena, struct kt_err *err)
{
	uint8_t *copy;
	char *bytes;
	size_t n;

	if (kt_file_read(path, KP_SAMPLES_MAX, &bytes, &n, err))
		return err->code;
	copy = kw_alloc(arena, n + 1);
	if (copy)
		memcpy(copy, bytes, n);
	free(bytes);
	*sample = (struct kw_bytes){copy, (int32_t)n};
	return copy ? 0 : too_large(path, arena, err);
}

static void warn(const char *path, const char *text)
{
	fprintf(stderr, "%s: warning: ", program_invocation_short_name);
	kt_put_clean(stderr, path);
	fprintf(stderr, " %s\n", text);
}

static int is_sample(const struct dirent *entry)
{
	static const char *const leftovers[] = {"*~", "#*#", "*.bak", "*.orig", "*.swp", "Thumbs.db", "desktop.ini"};

	for (size_t i = 0; entry->d_name[0] != '.' && i < sizeof leftovers / sizeof *leftovers; i++) {
		if (fnmatch(leftovers[i], entry->d_name, FNM_CASEFOLD) == 0) {
			warn(entry->d_name, "is not sent: its name looks like a backup or system file");
			return false;
		}
	}
	return entry->d_name[0] != '.';
}

static int load_directory(struct kp_samples *samples, const char *path, struct kw_arena *arena, struct kt_err *err)
{
	struct dirent **entries;
	int n = scandir(path, &entries, is_sample, alphasort), rc = 0;

	if (n < 0)
		return kt_fail(err, KT_EFILE, "%s: %s", path, strerror(errno));
	samples->v = kw_alloc(arena, (size_t)n * sizeof *samples->v);
	samples->files = kw_alloc(arena, (size_t)n * sizeof *samples->files);
	for (int i = 0; i < n; i++) {
		const char *file = kw_sprintf(arena, "%s/%s", path, entries[i]->d_name);

		if (!file || !samples->v || !samples->files)
			rc = too_large(path, arena, err);
		else if (rc == 0)
			rc = load_binary(&samples->v[samples->n++], samples->files[i] = file, arena, err);
		if (rc == 0 && samples->v[samples->n - 1].n == 0)
			warn(file, "is empty, and is sent as an empty value");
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

/* Such a line is usually an accident, but among invalid values it may be meant. */
static void warn_of_blanks(const char *path, const char *text)
{
	char warning[200];

	for (size_t line = 1; *text; line++) {
		size_t length = strcspn(text, "\n");

		if (length > 0 && strspn(text, " \t") == length) {
			snprintf(warning, sizeof warning,
				 "has only white space in line %zu. Such lines are skipped; to send one, give a "
				 "directory with one file per value",
				 line);
			warn(path, warning);
			return;
		}
		text += length + (text[length] != '\0');
	}
}

static bool begins_with_json(const char *text, size_t n)
{
	json_t *json = json_loadb(text, n, JSON_DISABLE_EOF_CHECK | JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, NULL);

	json_decref(json);
	return json != NULL;
}

/* The first line is only a declaration or a start tag, or an end tag begins a later line. */
static bool is_formatted_xml(const char *text, const struct kw_bytes *first)
{
	const char *line = (const char *)first->p;
	bool open = !memchr(line + 1, '<', (size_t)first->n - 1) && !memmem(line, (size_t)first->n, "/>", 2);

	return *line == '<' && (open || strstr(text, "\n</")) && strstr(line + first->n, "</");
}

static bool is_indented(const struct kw_bytes *line)
{
	return line->p[0] == ' ' || line->p[0] == '\t';
}

static void warn_of_document(const char *path, const char *text, size_t n, const struct kp_samples *lines)
{
#define BY_LINE                                                                                                \
	", but each line is sent as a record; to send the file as one value, give a directory that holds it, " \
	"or use loadgen's --payload-format binary"
	bool indented = false;

	for (size_t i = 1; i < lines->n; i++)
		indented |= is_indented(&lines->v[i]) && !is_indented(lines->v);
	if (!begins_with_json((const char *)lines->v->p, (size_t)lines->v->n) && begins_with_json(text, n))
		warn(path, "holds formatted JSON" BY_LINE ". `jq -c` puts each value on one line");
	else if (is_formatted_xml(text, lines->v))
		warn(path, "holds formatted XML" BY_LINE);
	else if (indented)
		warn(path, "has indented lines, like a formatted document" BY_LINE);
#undef BY_LINE
}

static bool has_control_byte(const char *text)
{
	for (; *text; text++)
		if ((unsigned char)*text < ' ' && *text != '\t' && *text != '\n')
			return true;
	return false;
}

/* Lines may have control bytes on purpose, as FIX messages and invalid samples do. But such a file ends with a
 * newline or is UTF-8 that begins with text or a colour code, whereas a binary value has its newline bytes anywhere,
 * and would be cut there. */
static bool is_binary(const char *text, size_t n)
{
	bool begins_with_text = (unsigned char)*text >= ' ' || strncmp(text, "\033[", 2) == 0;

	return has_control_byte(text) && strchr(text, '\n') && text[n - 1] != '\n' &&
	       (!begins_with_text || !kt_is_utf8(text));
}

static int load_lines(struct kp_samples *samples, const char *path, struct kw_arena *arena, struct kt_err *err)
{
	char *text, *copy;
	size_t n;

	if (kt_file_read(path, KP_SAMPLES_MAX, &text, &n, err))
		return err->code;
	samples->was_converted = kt_text_encoding(text, n) || strncmp(text, KT_UTF8_MARK, strlen(KT_UTF8_MARK)) == 0;
	if (kt_text_normalize(&text, &n, err)) {
		snprintf(err->file, sizeof err->file, "%s", path);
		free(text);
		return err->code;
	}
	samples->n = split_lines(text, NULL);
	copy = kw_strndup(arena, text, n);
	free(text);
	if (copy && (strlen(copy) != n || is_binary(copy, n)))
		return kt_fail(err, KT_ESYNTAX, "%s is not text; " AS_BINARY, path);
	if (copy && has_control_byte(copy))
		warn(path, "has control bytes, but is read as lines of text. If it is binary, " AS_BINARY);
	samples->v = copy ? kw_alloc(arena, samples->n * sizeof *samples->v) : NULL;
	if (!samples->v)
		return too_large(path, arena, err);
	samples->text = copy;
	split_lines(copy, samples->v);
	warn_of_blanks(path, copy);
	if (samples->n > 1)
		warn_of_document(path, copy, n, samples);
	return 0;
}

int kp_samples_load(struct kp_samples *samples, const char *path, enum kp_sample_format format, struct kw_arena *arena,
		    struct kt_err *err)
{
	struct stat status;
	int rc;

	*samples = (struct kp_samples){0};
	if (stat(path, &status) == 0 && S_ISDIR(status.st_mode)) {
		rc = load_directory(samples, path, arena, err);
	} else if (format == KP_SAMPLE_BINARY) {
		*samples = (struct kp_samples){.n = 1, .v = kw_alloc(arena, sizeof *samples->v)};
		rc = samples->v ? load_binary(samples->v, path, arena, err) : too_large(path, arena, err);
	} else {
		rc = load_lines(samples, path, arena, err);
	}
	samples->path = kw_sprintf(arena, "%s", path);
	if (!samples->path)
		return too_large(path, arena, err);
	return rc == 0 && samples->n == 0 ? kt_fail(err, KT_EUSAGE, "%s is empty", path) : rc;
}

void kp_samples_warn_if_converted(const struct kp_samples *samples)
{
	if (samples->was_converted)
		warn(samples->path, "is sent as UTF-8 without a byte order mark. If its mark or encoding is what makes "
				    "it invalid, give a directory with one file per value");
}

const char *kp_sample_origin(const struct kp_samples *samples, size_t i, char *text, size_t size)
{
	const char *at = samples->text, *sample = (const char *)samples->v[i].p;
	size_t line = 1;

	if (!at) {
		snprintf(text, size, "%s", samples->files ? samples->files[i] : samples->path);
		return text;
	}
	for (; (at = memchr(at, '\n', (size_t)(sample - at))); at++)
		line++;
	snprintf(text, size, "%s:%zu", samples->path, line);
	return text;
}

const char *kp_samples_text(const struct kp_samples *samples, char *text, size_t size)
{
	int32_t least = INT32_MAX, most = 0;

	for (size_t i = 0; i < samples->n; i++) {
		least = samples->v[i].n < least ? samples->v[i].n : least;
		most = samples->v[i].n > most ? samples->v[i].n : most;
	}
	if (least < most)
		snprintf(text, size, "%zu values of %d to %d bytes", samples->n, least, most);
	else
		snprintf(text, size, "%zu value%s of %d bytes", samples->n, samples->n == 1 ? "" : "s", most);
	return text;
}
