#include "lib/payload/folder.h"

#include <dirent.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/payload/json_schema.h"
#include "lib/text/array.h"
#include "lib/text/file.h"
#include "lib/text/json.h"
#include "lib/text/secret.h"
#include "lib/text/textfile.h"
#include "lib/wire/buf.h"

#define NO_BREAK_SPACE "\xc2\xa0"

enum { LIST_MAX = 64 << 20 };

struct reader {
	const struct kp_files *files;
	bool by_id;	       /* the schemas are a registry's, so one may only hold definitions for others */
	enum kp_format format; /* of the schema that is being read */
	char dirs[2]
		 [PATH_MAX]; /* searched for references: that of the schema and that of the list; "" or with a slash */
	struct kt_err problem; /* of the schema's text */
	struct kw_buf used;    /* the paths of the references that were read, each with its NUL */
};

static const struct {
	const char *extension;
	enum kp_format format;
	bool binary;
} extensions[] = {
	{".avsc", KP_AVRO, false},    {".json", KP_JSON, false},     {".proto", KP_PROTOBUF, false},
	{".desc", KP_PROTOBUF, true}, {".binpb", KP_PROTOBUF, true}, {".pb", KP_PROTOBUF, true},
};

/* ---- files ---- */

/* A registry's URL is easily given in place of a file, and its password must not be echoed as a file name. */
static int reject_url(const char *file, struct kt_err *err)
{
	if (!strstr(file, "://"))
		return 0;
	return kt_fail(
		err, KT_EUSAGE,
		"%s is a URL, not a file; give a registry with --schema-registry or the validator option 'registry'",
		KT_MASKED_URL(file));
}

static int allow(const struct kp_files *files, const char *file, struct kt_err *err)
{
	if (reject_url(file, err))
		return KT_EUSAGE;
	return files ? files->allow(file, err) : 0;
}

int kp_files_read(const struct kp_files *files, const char *file, size_t max, char **text, size_t *n,
		  struct kt_err *err)
{
	int rc = allow(files, file, err);

	return rc ? rc : kt_text_read(file, max, text, n, err);
}

bool kp_files_may_quote(const struct kp_files *files)
{
	return !files || files->may_quote();
}

char *kp_next_line(char **text)
{
	for (char *line; (line = strsep(text, "\n"));) {
		line[strcspn(line, "#")] = '\0';
		if (*(line = kt_trim(line)))
			return line;
	}
	return NULL;
}

static void directory_of(const char *file, char dir[PATH_MAX])
{
	const char *slash = strrchr(file, '/');

	snprintf(dir, PATH_MAX, "%.*s", slash ? (int)(slash - file) + 1 : 0, file);
}

/* ---- one schema ---- */

static int load_file(struct reader *reader, const char *dir, const char *name, char **text, size_t *n,
		     struct kt_err *err)
{
	char path[PATH_MAX];
	struct stat st;

	if (*name == '/' ||
	    snprintf(path, sizeof path, "%s%s%s", dir, name, reader->format == KP_AVRO ? ".avsc" : "") >= PATH_MAX ||
	    stat(path, &st) != 0 || !S_ISREG(st.st_mode))
		return KT_EABSENT;
	kw_put(&reader->used, path, strlen(path) + 1);
	return kp_files_read(reader->files, path, KP_SOURCE_MAX, text, n, err);
}

/* An import is relative to the root of a source tree, which is above the directory of the file's package. */
static int load_from_parents(struct reader *reader, const char *name, char **text, size_t *n, struct kt_err *err)
{
	static const char parents[] = "../../../../../../../../";
	char dir[PATH_MAX + sizeof parents];
	int rc = KT_EABSENT;

	for (size_t length = strlen("../"); rc == KT_EABSENT && length < sizeof parents; length += strlen("../")) {
		snprintf(dir, sizeof dir, "%s%.*s", reader->dirs[0], (int)length, parents);
		rc = load_file(reader, dir, name, text, n, err);
	}
	return rc;
}

/* Tries the whole name, then ever shorter ends of it: a $ref may be a URL, and an Avro name has a namespace. */
static int load_reference(void *arg, const char *name, char **text, size_t *n, struct kt_err *err)
{
	struct reader *reader = arg;
	char separator = reader->format == KP_AVRO ? '.' : '/';
	int rc = KT_EABSENT;

	for (const char *end = name; end && rc == KT_EABSENT; end = strchr(end, separator), end += end != NULL) {
		for (size_t i = 0; i < 2 && rc == KT_EABSENT; i++)
			rc = load_file(reader, reader->dirs[i], end, text, n, err);
		if (rc == KT_EABSENT && end == name && reader->format == KP_PROTOBUF && strchr(name, '/'))
			rc = load_from_parents(reader, name, text, n, err);
	}
	return rc;
}

static int read_sources(struct reader *reader, const char *file, struct kp_sources *sources, struct kt_err *err)
{
	const char *dot = strrchr(file, '.');
	bool binary = false;
	char *text;
	size_t n;

	for (size_t i = 0; dot && reader->format == KP_FORMATS && i < sizeof extensions / sizeof *extensions; i++) {
		if (strcasecmp(dot, extensions[i].extension) == 0) {
			reader->format = extensions[i].format;
			binary = extensions[i].binary;
		}
	}
	if (reject_url(file, err))
		return KT_EUSAGE;
	if (reader->format == KP_FORMATS)
		return kt_fail(err, KT_EUSAGE, "%s: the file name must end with .avsc, .json, .proto or .desc", file);
	if (allow(reader->files, file, err) ||
	    (binary ? kt_file_read : kt_text_read)(file, KP_SOURCE_MAX, &text, &n, err))
		return err->code;
	if (binary)
		kp_proto_add_descriptors(sources, text, n, &reader->problem);
	else
		kp_sources_add(sources, "", text, n, &reader->problem);
	free(text);
	return 0;
}

static struct kp_schema *read_schema(struct reader *reader, const char *file, enum kp_format format, struct kt_err *err)
{
	struct kp_sources sources = {.load = load_reference, .arg = reader};
	struct kp_schema *schema;
	char line[800];

	reader->format = format;
	kt_err_init(&reader->problem);
	directory_of(file, reader->dirs[0]);
	if (read_sources(reader, file, &sources, err))
		return NULL;
	schema = kp_schema_new(reader->format, &sources, &reader->problem);
	if (schema && schema->json && kp_json_schema_check_intent(schema->json, reader->by_id, &reader->problem)) {
		kp_schema_free(schema);
		schema = NULL;
	}
	if (!schema)
		kt_fail(err, reader->problem.code, "%s: cannot load the %s: %s", file,
			reader->format == KP_AVRO   ? "Avro schema"
			: reader->format == KP_JSON ? "JSON Schema"
						    : "Protobuf schema",
			kp_files_may_quote(reader->files)
				? kt_err_line(&reader->problem, line, sizeof line)
				: "to see the cause, run fakebroker --check with the same validator options");
	return schema;
}

struct kp_schema *kp_schema_read(const char *file, enum kp_format format, const struct kp_files *files,
				 struct kt_err *err)
{
	struct reader reader = {.files = files};
	struct kp_schema *schema;

	directory_of(file, reader.dirs[1]);
	schema = read_schema(&reader, file, format, err);
	kw_buf_fini(&reader.used);
	/* In a folder a blank file declares an id as JSON. Here it is a failed export, which would accept any JSON. */
	if (schema && !schema->sources.first->text[strspn(schema->sources.first->text, " \t\r\n")]) {
		kt_fail(err, KT_ESYNTAX, "%s: cannot load the schema: the file is empty", file);
		kp_schema_free(schema);
		return NULL;
	}
	return schema;
}

/* Takes the schema, which is NULL after an error. */
static int add_entry(struct kp_folder *folder, const struct kp_id *id, struct kp_schema *schema, struct kt_err *err)
{
	if (!schema || !KT_RESERVE(folder->v, folder->capacity, folder->n + 1)) {
		kp_schema_free(schema);
		kt_fail(err, KT_ENOMEM, "out of memory");
		return err->code;
	}
	folder->v[folder->n++] = (struct kp_folder_entry){*id, schema};
	return 0;
}

/* ---- a directory ---- */

static bool looks_like_schema(const char *name)
{
	static const char *const known[] = {".avsc",  ".avdl", ".avpr",	  ".avro", ".json",
					    ".proto", ".xsd",  ".thrift", ".desc", ".binpb"};
	const char *dot = strrchr(name, '.');

	for (size_t i = 0; dot && i < sizeof known / sizeof *known; i++)
		if (strcasecmp(dot, known[i]) == 0)
			return true;
	return !name[strspn(name, "0123456789")];
}

/* Some editors save 1.json as 1.json.txt. */
static bool has_extra_extension(const char *name)
{
	const char *dot = strrchr(name, '.');
	char stem[NAME_MAX + 1];

	snprintf(stem, sizeof stem, "%.*s", dot ? (int)(dot - name) : 0, name);
	return dot && strcasecmp(dot, ".txt") == 0 && looks_like_schema(stem);
}

/* Skips hidden files and editors' backups. */
static const char *next_name(DIR *dir)
{
	for (struct dirent *entry; (entry = readdir(dir));) {
		const char *dot = strrchr(entry->d_name, '.');

		if (*entry->d_name != '.' && !(dot && strchr(dot, '~')))
			return entry->d_name;
	}
	return NULL;
}

static bool holds_schemas(const char *path)
{
	DIR *dir = opendir(path);
	bool found = false;

	for (const char *name; dir && !found && (name = next_name(dir));)
		found = looks_like_schema(name);
	if (dir)
		closedir(dir);
	return found;
}

/* Whether a reference was read from this file, or from below this directory. */
static bool is_used(const struct reader *reader, const char *path)
{
	size_t n = strlen(path);

	for (size_t at = 0; at < reader->used.n; at += strlen((char *)reader->used.p + at) + 1) {
		const char *used = (const char *)reader->used.p + at;

		if (strncmp(used, path, n) == 0 && (!used[n] || used[n] == '/'))
			return true;
	}
	return false;
}

/* The first pass reads the schemas with an ID, and the second finds those that were left out. */
static int read_entry(struct kp_folder *folder, struct reader *reader, const char *name, bool second,
		      struct kt_err *err)
{
	const char *dot = strrchr(name, '.');
	char path[PATH_MAX], stem[KP_ID_TEXT_SIZE];
	struct kp_id id;
	struct stat st;

	if (snprintf(path, sizeof path, "%s%s", reader->dirs[1], name) >= (int)sizeof path)
		return kt_fail(err, KT_ELIMIT, "%s: the path of a file in this folder is too long", reader->dirs[1]);
	snprintf(stem, sizeof stem, "%.*s", dot ? (int)(dot - name) : 0, name);
	if (stat(path, &st) == 0 && S_ISDIR(st.st_mode)) {
		if (second && holds_schemas(path) && !is_used(reader, path))
			return kt_fail(err, KT_EUSAGE,
				       "the subfolder %s contains schemas that no other schema refers to; "
				       "move them to the parent folder, or remove them",
				       path);
	} else if (kp_id_parse(stem, &id)) {
		return second ? 0 : add_entry(folder, &id, read_schema(reader, path, KP_FORMATS, err), err);
	} else if (second && (looks_like_schema(name) || has_extra_extension(name)) && !is_used(reader, path)) {
		return kt_fail(err, KT_EUSAGE,
			       "%s is not named after a schema id (ID.avsc, ID.json or ID.proto), "
			       "and no other schema refers to it",
			       path);
	}
	return 0;
}

static void read_directory(struct kp_folder *folder, struct reader *reader, const char *path, DIR *dir,
			   struct kt_err *err)
{
	snprintf(reader->dirs[1], PATH_MAX, "%s%s", path, path[strlen(path) - 1] == '/' ? "" : "/");
	for (int pass = 0; pass < 2; pass++, rewinddir(dir))
		for (const char *name; !err->code && (name = next_name(dir));)
			read_entry(folder, reader, name, pass, err);
}

/* ---- a list ---- */

static int read_line(struct kp_folder *folder, struct reader *reader, const char *list, char *line, struct kt_err *err)
{
	char path[PATH_MAX], *file = line;
	struct kp_id id;

	strsep(&file, "=");
	if (!file || !kp_id_parse(kt_trim(line), &id))
		return kt_fail(err, KT_ESYNTAX,
			       "%s: the line that begins with '%s' must be 'ID = FILE', where ID is a number or a GUID",
			       list, line);
	file = kt_trim(file);
	if (!*file || *file == '"' || *file == '\'' || strncmp(file, NO_BREAK_SPACE, strlen(NO_BREAK_SPACE)) == 0)
		return kt_fail(err, KT_ESYNTAX, "%s: the line for schema id %s %s", list, kt_trim(line),
			       !*file			  ? "has no file name"
			       : *file == *NO_BREAK_SPACE ? "has a no-break space before the file name"
							  : "has quotes around the file name; remove them");
	if (snprintf(path, sizeof path, "%s%s", *file == '/' ? "" : reader->dirs[1], file) >= (int)sizeof path)
		return kt_fail(err, KT_ELIMIT, "%s: a schema path listed in this file is too long", list);
	return add_entry(folder, &id, read_schema(reader, path, KP_FORMATS, err), err);
}

/* ---- an incident ---- */

static void read_source(struct kt_obj *obj, const char *name, struct kp_sources *sources)
{
	const char *text;

	kt_obj_need(obj, "schema", NULL);
	if (kt_obj_str(obj, "schema", &text))
		kp_sources_add(sources, name, text, strlen(text), obj->err);
}

static void read_carried(struct kp_folder *folder, struct kt_obj *obj)
{
	const char *text = NULL, *message = NULL, *name;
	struct kp_sources sources = {.registered = true};
	struct kp_schema *schema;
	struct kt_obj reference;
	struct kt_arr references;
	int format = KP_AVRO;
	bool is_reader = false;
	struct kp_id id;

	if (kt_obj_config(obj, "id", &text) && !kp_id_parse(text, &id))
		kt_obj_fail(obj, "id", KT_ERANGE, "must be a number or a GUID");
	kt_obj_enum(obj, "schemaType", kp_schema_types, &format);
	kt_obj_str(obj, "message", &message);
	kt_obj_bool(obj, "strict", &folder->strict);
	kt_obj_bool(obj, "reader", &is_reader);
	read_source(obj, "", &sources);
	kt_obj_array(obj, "references", &references);
	while (kt_arr_object(&references, &reference)) {
		kt_obj_need(&reference, "name", NULL);
		if (kt_obj_str(&reference, "name", &name))
			read_source(&reference, name, &sources);
		kt_obj_done(&reference);
	}
	if (is_reader && (text || folder->reader || format != KP_AVRO))
		kt_obj_fail(obj, "reader", KT_EUSAGE,
			    "may be set for only one schema, which must be Avro and have no id");
	if (!text && !is_reader && folder->untagged)
		kt_obj_fail(obj, NULL, KT_EUSAGE,
			    "'id' is missing here and in an earlier schema, but only one schema may omit it");
	kt_obj_done(obj);
	schema = kp_schema_new((enum kp_format)format, &sources, obj->err);
	if (schema && text) {
		add_entry(folder, &id, schema, obj->err);
	} else if (schema && is_reader) {
		folder->reader = schema;
	} else if (schema) {
		folder->untagged = schema;
		folder->message = message ? kw_strndup(&schema->sources.arena, message, strlen(message)) : NULL;
	}
}

bool kp_folder_read_carried(struct kp_folder *folder, const struct kt_json *incident, struct kt_err *err)
{
	struct kt_obj root, schema;
	struct kt_arr schemas;

	kt_obj_root(&root, incident, err);
	if (!kt_obj_array(&root, "schemas", &schemas))
		return false;
	while (kt_arr_object(&schemas, &schema))
		read_carried(folder, &schema);
	return true;
}

static void read_incident(struct kp_folder *folder, const char *file, const char *text, size_t n, struct kt_err *err)
{
	struct kt_json doc;

	if (kt_json_parse(&doc, file, text, n, err) == 0 && !kp_folder_read_carried(folder, &doc, err))
		kt_fail(err, KT_EUSAGE,
			"%s is not a folder of schemas, a file of 'ID = FILE' lines, or an "
			"incident file with schemas",
			file);
	kt_json_fini(&doc);
}

json_t *kp_folder_entry_json(const struct kp_id *id, const struct kp_type *type)
{
	const struct kp_source *source = type->schema->sources.first;
	json_t *references = source->next ? json_array() : NULL;
	char text[KP_ID_TEXT_SIZE];

	for (const struct kp_source *reference = source->next; reference; reference = reference->next)
		json_array_append_new(references,
				      json_pack("{s:s, s:s}", "name", reference->name, "schema", reference->text));
	return json_pack("{s:o*, s:s, s:s*, s:o*, s:s, s:o*}", "id",
			 !id	       ? NULL
			 : id->is_guid ? json_string(kp_id_text(id, text))
				       : json_integer(id->number),
			 "schemaType", kp_schema_types[type->schema->format], "message",
			 !id && type->message ? type->message->name : NULL, "strict", type->strict ? json_true() : NULL,
			 "schema", source->text, "references", references);
}

/* ---- all three ---- */

static void read_file(struct kp_folder *folder, struct reader *reader, const char *file, struct kt_err *err)
{
	struct kt_err hidden = {0}, *why = kp_files_may_quote(reader->files) ? err : &hidden;
	char *text, *at, *line;
	size_t n;

	if (kp_files_read(reader->files, file, LIST_MAX, &text, &n, err))
		return;
	directory_of(file, reader->dirs[1]);
	if (text[strspn(text, " \t\n")] == '{')
		read_incident(folder, file, text, n, why);
	else
		for (at = text; !why->code && (line = kp_next_line(&at));)
			read_line(folder, reader, file, line, why);
	if (hidden.code)
		kt_fail(err, hidden.code,
			"%s: entry %zu is invalid; to see the cause, run fakebroker --check with the same "
			"validator options",
			file, folder->n + 1);
	free(text);
}

int kp_folder_read(struct kp_folder *folder, const char *path, const struct kp_files *files, struct kt_err *err)
{
	struct reader reader = {.files = files, .by_id = true};
	DIR *dir = opendir(path);
	char text[KP_ID_TEXT_SIZE];

	if (dir) {
		read_directory(folder, &reader, path, dir, err);
		closedir(dir);
	} else {
		read_file(folder, &reader, path, err);
	}
	kw_buf_fini(&reader.used);
	if (err->code || folder->n == 0)
		return err->code || folder->untagged ? err->code
						     : kt_fail(err, KT_EUSAGE, "%s contains no schema", path);
	qsort(folder->v, folder->n, sizeof *folder->v, kp_id_compare);
	for (size_t i = 1; i < folder->n; i++)
		if (kp_id_compare(&folder->v[i], &folder->v[i - 1]) == 0)
			return kt_fail(err, KT_EUSAGE, "%s defines the schema id %s twice", path,
				       kp_id_text(&folder->v[i].id, text));
	return 0;
}

void kp_folder_fini(struct kp_folder *folder)
{
	while (folder->n > 0)
		kp_schema_free(folder->v[--folder->n].schema);
	kp_schema_free(folder->untagged);
	kp_schema_free(folder->reader);
	free(folder->v);
	*folder = (struct kp_folder){0};
}

const struct kp_schema *kp_folder_find(const struct kp_folder *folder, const struct kp_id *id)
{
	const struct kp_folder_entry *entry =
		folder->n ? bsearch(id, folder->v, folder->n, sizeof *folder->v, kp_id_compare) : NULL;

	return entry ? entry->schema : NULL;
}
