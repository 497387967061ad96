#include "fakebroker/hooks/validators/schema_folder.h"

#include <ctype.h>
#include <dirent.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "fakebroker/hooks/options.h"
#include "fakebroker/hooks/paths.h"
#include "fakebroker/hooks/validators/json_text.h"
#include "lib/text/array.h"
#include "lib/text/number.h"

enum { MAX_LIST = 1 << 20 };   /* bytes of a file that lists numbers or schemas */

__attribute__((format(printf, 2, 3)))
static int tell(struct kassay_text *why, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(why->text, why->size, fmt, ap);
	va_end(ap);
	return -1;
}

static int tell_err(struct kassay_text *why, const struct kt_err *err)
{
	char line[1024];

	return tell(why, "%s", kt_err_line(err, line, sizeof line));
}

/* Replaces the error about an entry, which quotes it, if a client may see the error. */
static int hide_line(const char *file, size_t number, struct kassay_text *why)
{
	return fb_paths_may_quote() ? -1 : tell(why, "%s: entry %zu is invalid (fakebroker --check shows the cause)",
						file, number);
}

static bool read_id(const char *text, uint32_t *id)
{
	int64_t v;

	if (kt_parse_int(text, 0, UINT32_MAX, &v, NULL) < 0)
		return false;
	*id = (uint32_t)v;
	return true;
}

/* The next line of a file, without comment and the blanks around it; empty ones are skipped. NULL at the end. */
static char *next_line(char **text)
{
	char *line, *end;

	while ((line = strsep(text, "\n"))) {
		line[strcspn(line, "#")] = '\0';
		line += strspn(line, " \t\r");
		end = line + strlen(line);
		while (end > line && strchr(" \t\r", end[-1]))
			*--end = '\0';
		if (*line)
			return line;
	}
	return NULL;
}

/* ---- numbers ---- */

static int add_id(struct fb_schema_ids *ids, const char *text, struct kassay_text *why)
{
	uint32_t id;

	if (!read_id(text, &id))
		return tell(why, "'%s' is no number of a schema", text);
	if (!KT_RESERVE(ids->v, ids->capacity, ids->n + 1))
		return tell(why, "out of memory");
	ids->v[ids->n++] = id;
	return 0;
}

int fb_schema_ids_list(struct fb_schema_ids *ids, const char *list, struct kassay_text *why)
{
	char entry[32];
	int rc;

	while ((rc = fb_list_next(&list, entry, sizeof entry)) > 0)
		if (add_id(ids, entry, why) < 0)
			return -1;
	return rc == 0 ? 0 : tell(why, "a number is too long");
}

int fb_schema_ids_file(struct fb_schema_ids *ids, const char *file, struct kassay_text *why)
{
	char *text, *at, *line;
	struct kt_err err = {0};
	int rc = 0;
	size_t n, before = ids->n;

	if (fb_paths_read(file, MAX_LIST, &text, &n, &err) < 0)
		return tell_err(why, &err);
	for (at = text; rc == 0 && (line = next_line(&at));)
		rc = add_id(ids, line, why) ? hide_line(file, ids->n - before + 1, why) : 0;
	free(text);
	return rc;
}

static int by_number(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

void fb_schema_ids_sort(struct fb_schema_ids *ids)
{
	if (ids->n)
		qsort(ids->v, ids->n, sizeof *ids->v, by_number);
}

bool fb_schema_ids_have(const struct fb_schema_ids *ids, uint32_t id)
{
	return ids->n && bsearch(&id, ids->v, ids->n, sizeof *ids->v, by_number);
}

/* ---- schemas ---- */

bool fb_guid_parse(const char *text, uint8_t guid[FB_GUID_SIZE])
{
	for (size_t i = 0; i < FB_GUID_SIZE; i++, text += 2) {
		text += *text == '-';
		if (!isxdigit((unsigned char)text[0]) || !isxdigit((unsigned char)text[1]))
			return false;
		guid[i] = (uint8_t)strtoul((char[]){text[0], text[1], '\0'}, NULL, 16);
	}
	return *text == '\0';
}

static bool read_key(const char *text, struct fb_numbered_schema *schema)
{
	*schema = (struct fb_numbered_schema){0};
	if (read_id(text, &schema->key.id)) {
		snprintf(schema->name, sizeof schema->name, "%u", (unsigned)schema->key.id);
		return true;
	}
	schema->key.is_guid = true;
	snprintf(schema->name, sizeof schema->name, "%s", text);
	return fb_guid_parse(text, schema->key.guid);
}

/* A JSON Schema is not applied, but its file must exist, and be JSON or empty. */
static int check_json_file(const char *file, struct kassay_text *why)
{
	struct kt_err err = {0};
	json_error_t error;
	json_t *json;
	char *text;
	size_t n;
	int rc;

	if (fb_paths_read(file, FB_AVRO_SCHEMA_MAX, &text, &n, &err) < 0)
		return tell_err(why, &err);
	json = fb_json_load(text, n, JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL, &error);
	rc = json || strspn(text, " \t\r\n") == n ? 0 : tell(why, "%s is not JSON", file);
	json_decref(json);
	free(text);
	return rc;
}

static int add_schema(struct fb_schema_folder *folder, struct fb_numbered_schema schema, const char *file,
		      struct kassay_text *why)
{
	const char *dot = strrchr(file, '.');
	bool avro = dot && strcmp(dot, ".avsc") == 0;

	if (!avro && (!dot || strcmp(dot, ".json") != 0))
		return tell(why, "schema %s: %s is neither .avsc (Avro) nor .json (JSON)", schema.name, file);
	if ((avro ? fb_avro_read(file, &schema.avro, why) : check_json_file(file, why)) < 0)
		return -1;
	if (!KT_RESERVE(folder->v, folder->capacity, folder->n + 1)) {
		fb_avro_free(schema.avro);
		return tell(why, "out of memory");
	}
	folder->v[folder->n++] = schema;
	folder->has_guids |= schema.key.is_guid;
	return 0;
}

static bool looks_like_schema(const char *name, const char *extension)
{
	static const char *const known[] = {".avsc", ".avdl", ".avpr", ".avro", ".json", ".proto", ".xsd", ".thrift"};

	for (size_t i = 0; extension && i < sizeof known / sizeof *known; i++)
		if (strcasecmp(extension, known[i]) == 0)
			return true;
	return !name[strspn(name, "0123456789")];
}

static bool holds_schemas(const char *path)
{
	DIR *dir = opendir(path);
	bool found = false;

	for (struct dirent *entry; dir && !found && (entry = readdir(dir));)
		found = *entry->d_name != '.' && looks_like_schema(entry->d_name, strrchr(entry->d_name, '.'));
	if (dir)
		closedir(dir);
	return found;
}

/* Hidden files, editors' backups and files that are clearly no schemas, such as a README, are ignored. */
static int add_file(struct fb_schema_folder *folder, const char *dir, const char *name, struct kassay_text *why)
{
	const char *dot = strrchr(name, '.');
	struct fb_numbered_schema schema;
	char path[PATH_MAX], digits[sizeof schema.name];
	struct stat status;

	if (*name == '.' || (dot && strchr(dot, '~')))
		return 0;
	if (snprintf(path, sizeof path, "%s/%s", dir, name) >= (int)sizeof path)
		return tell(why, "%s: the path is too long", dir);
	if (stat(path, &status) == 0 && S_ISDIR(status.st_mode))
		return holds_schemas(path) ? tell(why, "%s has schemas, but subfolders are not read", path) : 0;
	snprintf(digits, sizeof digits, "%.*s", dot ? (int)(dot - name) : 0, name);
	if (!read_key(digits, &schema))
		return looks_like_schema(name, dot) ? tell(why, "%s/%s is not named ID.avsc or ID.json", dir, name) : 0;
	return add_schema(folder, schema, path, why);
}

static int read_dir(struct fb_schema_folder *folder, const char *path, DIR *dir, struct kassay_text *why)
{
	struct dirent *entry;
	int rc = 0;

	while (rc == 0 && (entry = readdir(dir)))
		rc = add_file(folder, path, entry->d_name, why);
	return rc;
}

/* A line "ID = FILE" of the file `list`. */
static int add_line(struct fb_schema_folder *folder, const char *list, char *line, struct kassay_text *why)
{
	const char *slash = strrchr(list, '/');
	int dir = slash ? (int)(slash - list) + 1 : 0;
	char path[PATH_MAX], *file = line;
	struct fb_numbered_schema schema;

	strsep(&file, "=");
	line[strcspn(line, " \t")] = '\0';
	if (!file || !read_key(line, &schema))
		return tell(why, "%s: a line 'ID = FILE' is expected, not '%s'", list, line);
	file += strspn(file, " \t");
	if (snprintf(path, sizeof path, "%.*s%s", *file == '/' ? 0 : dir, list, file) >= (int)sizeof path)
		return tell(why, "%s: a path is too long", list);
	return add_schema(folder, schema, path, why);
}

static int read_list(struct fb_schema_folder *folder, const char *list, struct kassay_text *why)
{
	char *text, *at, *line;
	struct kt_err err = {0};
	int rc = 0;
	size_t n;

	if (fb_paths_read(list, MAX_LIST, &text, &n, &err) < 0)
		return tell_err(why, &err);
	for (at = text; rc == 0 && (line = next_line(&at));)
		rc = add_line(folder, list, line, why) ? hide_line(list, folder->n + 1, why) : 0;
	free(text);
	return rc;
}

static int by_id(const void *a, const void *b)
{
	const struct fb_numbered_schema *x = a, *y = b;

	if (x->key.is_guid != y->key.is_guid)
		return x->key.is_guid - y->key.is_guid;
	return x->key.is_guid ? memcmp(x->key.guid, y->key.guid, FB_GUID_SIZE) : by_number(&x->key.id, &y->key.id);
}

int fb_schema_folder_read(struct fb_schema_folder *folder, const char *path, struct kassay_text *why)
{
	DIR *dir = opendir(path);
	int rc = dir ? read_dir(folder, path, dir, why) : read_list(folder, path, why);

	if (dir)
		closedir(dir);
	if (rc < 0)
		return -1;
	if (folder->n == 0)
		return tell(why, "%s has no schema", path);
	qsort(folder->v, folder->n, sizeof *folder->v, by_id);
	for (size_t i = 1; i < folder->n; i++)
		if (by_id(&folder->v[i], &folder->v[i - 1]) == 0)
			return tell(why, "%s has schema %s twice", path, folder->v[i].name);
	return 0;
}

void fb_schema_folder_fini(struct fb_schema_folder *folder)
{
	while (folder->n > 0)
		fb_avro_free(folder->v[--folder->n].avro);
	free(folder->v);
	*folder = (struct fb_schema_folder){0};
}

const struct fb_numbered_schema *fb_schema_folder_find(const struct fb_schema_folder *folder,
						       const struct fb_schema_key *key)
{
	struct fb_numbered_schema wanted = {.key = *key};

	return bsearch(&wanted, folder->v, folder->n, sizeof *folder->v, by_id);
}
