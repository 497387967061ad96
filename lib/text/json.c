#include "lib/text/json.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/text/file.h"
#include "lib/text/path.h"
#include "lib/text/textfile.h"

enum { LARGEST = 64 << 20, DEEPEST = 512, RESULT_SCALE = 16 };

/* ---- documents ---- */

/* A parsed value takes up to 80 times the memory of its text, so values are counted first. */
static int check_limits(const struct kt_json *doc, size_t max_values, struct kt_err *err)
{
	size_t values = 0;
	bool quoted = false, opened = false;
	int depth = 0;

	for (size_t i = 0; i < doc->n; i++) {
		char c = doc->text[i];

		if (quoted) {
			i += c == '\\';
			quoted = c != '"';
		} else if (c == ']' || c == '}') {
			depth--;
			opened = false;
		} else if (c > ' ') {
			values += opened || c == ',';
			quoted = c == '"';
			opened = c == '[' || c == '{';
			depth += opened;
		}
		if (depth > DEEPEST)
			return kt_json_fail(doc, "", err, KT_ELIMIT, "nesting exceeds the depth limit of %d", DEEPEST);
		if (values > max_values)
			return kt_json_fail(doc, "", err, KT_ELIMIT,
					    "the JSON text exceeds the limit of %zu values", max_values);
	}
	return 0;
}

/* The parser quotes the token that it stopped at, which may be a password. Punctuation, keys and numbers stay. */
static void drop_quoted_value(json_error_t *at)
{
	char *near = strstr(at->text, " near '");

	if (near && strlen(near) > strlen(" near 'x'") && json_error_code(at) != json_error_duplicate_key &&
	    json_error_code(at) != json_error_numeric_overflow)
		*near = '\0';
}

/* What other notations allow and JSON does not, if the parser stopped at that; or NULL. */
static const char *usual_slip(const struct kt_json *doc, const json_error_t *at)
{
	const char *near = strstr(at->text, " near '");
	size_t before = at->position > 0 ? (size_t)at->position - 1 : 0;
	const char *after = doc->text + (at->position > 0 ? at->position : 0);

	if (!near || strlen(near) != strlen(" near 'x'"))
		return NULL;
	while (before > 0 && doc->text[--before] <= ' ')
		continue;
	switch (near[strlen(" near '")]) {
	case '}':
	case ']': return doc->text[before] == ',' ? "a trailing comma before a closing bracket" : NULL;
	case '/': return *after == '/' || *after == '*' ? "a comment" : NULL;
	case '#': return "a comment";
	case '\'': return "a string in single quotes";
	default: return NULL;
	}
}

/* Parses doc->text, which is in place. */
static int parse(struct kt_json *doc, size_t max_values, size_t flags, struct kt_err *err)
{
	struct kt_err why = {0};
	json_error_t at = {0};

	if (kt_text_normalize(&doc->text, &doc->n, &why) || kt_text_refuse_nul(doc->text, doc->n, &why))
		return kt_json_fail(doc, "", err, why.code, "%s", why.text);
	if (check_limits(doc, max_values, err))
		return KT_ELIMIT;
	errno = 0;
	doc->root = json_loadb(doc->text, doc->n, JSON_REJECT_DUPLICATES | flags, &at);
	if (doc->root)
		return 0;
	if (err && err->code == KT_OK) {
		err->line = at.line > 0 ? at.line : 0;
		snprintf(err->file, sizeof err->file, "%s", doc->name);
	}
	if (json_error_code(&at) == json_error_out_of_memory || errno == ENOMEM || !*at.text)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (json_error_code(&at) == json_error_invalid_utf8)
		return kt_fail(err, KT_ESYNTAX, "the text is not UTF-8 (column %d); save it as UTF-8", at.column);
	if (json_error_code(&at) == json_error_null_character || json_error_code(&at) == json_error_null_byte_in_key)
		return kt_fail(err, KT_ESYNTAX, "a string must not contain \\u0000 (column %d)", at.column);
	if (usual_slip(doc, &at))
		return kt_fail(err, KT_ESYNTAX, "JSON does not allow %s (column %d)", usual_slip(doc, &at), at.column);
	drop_quoted_value(&at);
	return kt_fail(err, KT_ESYNTAX, "%s (column %d)", at.text, at.column);
}

static int load(struct kt_json *doc, const char *file, size_t flags, size_t scale, struct kt_err *err)
{
	int rc;

	*doc = (struct kt_json){0};
	snprintf(doc->name, sizeof doc->name, "%s", file);
	rc = kt_file_read(file, scale * LARGEST, &doc->text, &doc->n, err);
	return rc < 0 ? rc : parse(doc, scale * KT_JSON_VALUES, flags, err);
}

int kt_json_load(struct kt_json *doc, const char *file, struct kt_err *err)
{
	return load(doc, file, 0, 1, err);
}

int kt_json_load_with_nul(struct kt_json *doc, const char *file, struct kt_err *err)
{
	return load(doc, file, JSON_ALLOW_NUL, RESULT_SCALE, err);
}

int kt_json_parse(struct kt_json *doc, const char *name, const char *text, size_t n, struct kt_err *err)
{
	return kt_json_parse_within(doc, name, text, n, KT_JSON_VALUES, err);
}

int kt_json_parse_within(struct kt_json *doc, const char *name, const char *text, size_t n, size_t max_values,
			 struct kt_err *err)
{
	*doc = (struct kt_json){0};
	snprintf(doc->name, sizeof doc->name, "%s", name);
	if (n > LARGEST)
		return kt_json_fail(doc, "", err, KT_ELIMIT, "larger than the limit of %d bytes", LARGEST);
	doc->text = malloc(n + 1);
	if (!doc->text)
		return kt_json_fail(doc, "", err, KT_ENOMEM, "out of memory");
	memcpy(doc->text, text, n);
	doc->text[n] = '\0';
	doc->n = n;
	return parse(doc, max_values, 0, err);
}

void kt_json_fini(struct kt_json *doc)
{
	json_decref(doc->root);
	free(doc->text);
	*doc = (struct kt_json){0};
}

static bool is_special(const char *file)
{
	struct stat st;

	return lstat(file, &st) == 0 && !S_ISREG(st.st_mode);
}

static bool write_line(const char *file, const json_t *json, size_t flags, mode_t mode)
{
	int fd = open(file, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);
	struct stat st;

	/* An existing file, as behind a link, would keep its mode. */
	if (fd >= 0 && mode != DEFFILEMODE && fstat(fd, &st) == 0 && S_ISREG(st.st_mode))
		fchmod(fd, st.st_mode & mode);
	FILE *out = fd < 0 ? NULL : fdopen(fd, "w");
	bool written = out && json_dumpf(json, out, flags) == 0 && putc('\n', out) != EOF;

	return out && fclose(out) == 0 && written;
}

json_t *kt_json_last_line(FILE *file)
{
	json_t *last = NULL;

	for (json_t *line; (line = json_loadf(file, JSON_DISABLE_EOF_CHECK, NULL)); last = line)
		json_decref(last);
	return last;
}

bool kt_json_has_string(const json_t *array, const char *text)
{
	const json_t *element;
	size_t i;

	json_array_foreach (array, i, element)
		if (json_is_string(element) && strcmp(json_string_value(element), text) == 0)
			return true;
	return false;
}

int kt_json_write(const char *file, const json_t *json, size_t flags, struct kt_err *err)
{
	return kt_json_write_mode(file, json, flags, DEFFILEMODE, err);
}

int kt_json_write_mode(const char *file, const json_t *json, size_t flags, mode_t mode, struct kt_err *err)
{
	char part[PATH_MAX];
	bool direct = is_special(file), written;

	if (!json)
		return kt_fail(err, KT_EFILE, "%s cannot be written: the content is not valid UTF-8", file);
	if (!direct && snprintf(part, sizeof part, "%s.part", file) >= (int)sizeof part)
		return kt_fail(err, KT_EFILE, "%s cannot be written: the name is too long", file);
	errno = 0;
	written = write_line(direct ? file : part, json, flags, mode);
	if (written && (direct || rename(part, file) == 0))
		return 0;
	kt_fail(err, kt_write_failure(), "%s cannot be written: %s", file, errno ? strerror(errno) : "not UTF-8");
	if (!direct)
		unlink(part);
	return KT_EFILE;
}

int kt_json_vfail(const struct kt_json *doc, const char *path, struct kt_err *err, int code, const char *fmt,
		  va_list ap)
{
	if (err && err->code == KT_OK) {
		if (doc) {
			snprintf(err->file, sizeof err->file, "%s", doc->name);
			err->line = kt_json_line(doc, path);
		}
		snprintf(err->path, sizeof err->path, "%s", path);
		kt_clean(err->path);
	}
	return kt_vfail(err, code, fmt, ap);
}

int kt_json_fail(const struct kt_json *doc, const char *path, struct kt_err *err, int code, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	kt_json_vfail(doc, path, err, code, fmt, ap);
	va_end(ap);
	return code;
}

/* ---- lines ----
 * A second walk over the text, which is known to be well formed, along one path. */

struct scan {
	const char *p, *end;
	int line;
};

static void next(struct scan *scan)
{
	if (*scan->p++ == '\n')
		scan->line++;
}

static void skip_space(struct scan *scan)
{
	while (scan->p < scan->end && strchr(" \t\r\n", *scan->p))
		next(scan);
}

/* From one quote to behind the other. */
static void skip_string(struct scan *scan)
{
	for (scan->p++; scan->p < scan->end && *scan->p != '"'; scan->p++) {
		if (*scan->p == '\\')
			scan->p++;
	}
	scan->p++;
}

static void skip_value(struct scan *scan)
{
	size_t depth = 0;

	while (scan->p < scan->end) {
		if (depth == 0 && strchr(",]} \t\r\n", *scan->p))
			return;
		if (*scan->p == '"') {
			skip_string(scan);
		} else {
			depth += strchr("[{", *scan->p) != NULL;
			depth -= strchr("]}", *scan->p) != NULL;
			next(scan);
		}
	}
}

/* One step of a path: the name of a member, or an index. */
struct step {
	json_t *name;
	unsigned long index;
};

/* Takes the first step off *path. False at its end or where it is cut off. */
static bool take_step(struct kt_path *path, struct step *step)
{
	struct kt_path_step token;

	*step = (struct step){0};
	if (kt_path_next(path, &token, NULL) <= 0)
		return false;
	step->index = (unsigned long)token.index;
	if (token.kind == KT_PATH_NAME)
		step->name = json_stringn(token.name, token.name_length);
	else if (token.kind == KT_PATH_QUOTED)
		step->name = json_loadb(token.name, token.name_length, JSON_DECODE_ANY, NULL);
	return step->name || token.kind == KT_PATH_INDEX;
}

/* Is the member at scan, whose name is a JSON string, the one that step means? */
static bool is_named(const struct scan *scan, const struct step *step)
{
	struct scan behind = *scan;
	json_t *name;
	bool same;

	skip_string(&behind);
	name = json_loadb(scan->p, (size_t)(behind.p - scan->p), JSON_DECODE_ANY, NULL);
	same = json_equal(name, step->name);
	json_decref(name);
	return same;
}

/* From the name of a member to its value. */
static void skip_name(struct scan *scan)
{
	skip_string(scan);
	skip_space(scan);
	next(scan);
	skip_space(scan);
}

/* Moves scan from the start of an object or array to the value that step names. *line gets the line where the member or
 * element starts. */
static bool enter(struct scan *scan, const struct step *step, int *line)
{
	bool object = *scan->p == '{', found;

	if (!strchr("[{", *scan->p) || object != (step->name != NULL))
		return false;
	for (unsigned long i = 0; !strchr("]}", *scan->p); i++) {
		next(scan);
		skip_space(scan);
		if (strchr("]}", *scan->p))
			return false;
		found = object ? is_named(scan, step) : i == step->index;
		if (found)
			*line = scan->line;
		if (object)
			skip_name(scan);
		if (found)
			return true;
		skip_value(scan);
		skip_space(scan);
	}
	return false;
}

int kt_json_line(const struct kt_json *doc, const char *path)
{
	struct scan scan = {.p = doc->text, .line = 1};
	struct kt_path steps = kt_path_open(path + (*path == '$'), KT_PATH_INDEX | KT_PATH_QUOTED);
	struct step step;
	bool entered = true;
	int line;

	if (!doc->root)
		return 0;
	scan.end = doc->text + doc->n;
	skip_space(&scan);
	line = scan.line;
	while (entered && take_step(&steps, &step)) {
		entered = enter(&scan, &step, &line);
		json_decref(step.name);
	}
	return line;
}
