#include "fakebroker/hooks/paths.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fakebroker/hooks/outputs.h"
#include "lib/config/parse.h"
#include "lib/text/file.h"

#define NOT_NEW "exists, and a client may name only a new output file"

enum use { LOAD = 1, READ = 2, WRITE = 4, REQUEST = 8 };

/* A file, a directory with everything below it, or the URL of a schema registry. */
struct grant {
	struct grant *next;
	int uses;
	char path[];
};

static struct grant *grants;
static bool sealed;
static bool has_credentials; /* a registry's config file was named at startup */

/* ---- paths ---- */

/* Resolves links. The last component may be missing, but not a dangling link. */
static bool resolve(const char *path, char resolved[PATH_MAX])
{
	char copy[PATH_MAX], parent[PATH_MAX];
	const char *slash = strrchr(path, '/');
	struct stat st;

	if (realpath(path, resolved))
		return true;
	if (errno != ENOENT || lstat(path, &st) == 0)
		return false;
	snprintf(copy, sizeof copy, "%s", path);
	return realpath(dirname(copy), parent) &&
	       snprintf(resolved, PATH_MAX, "%s/%s", parent[1] ? parent : "", slash ? slash + 1 : path) < PATH_MAX;
}

static int add_grant(struct kw_str path, int uses, struct kt_err *err)
{
	struct grant *added = calloc(1, sizeof *added + (size_t)path.n + 1);

	if (!added)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	added->next = grants;
	added->uses = uses;
	memcpy(added->path, path.s, (size_t)path.n);
	grants = added;
	return 0;
}

static int grant(const char *path, int uses, struct kt_err *err)
{
	char resolved[PATH_MAX];

	return sealed || !resolve(path, resolved) ? 0 : add_grant(kw_str(resolved), uses, err);
}

/* Reading a pipe or a device would block the broker. */
static bool may_block(const char *path, enum use use)
{
	struct stat st;

	return use != WRITE && stat(path, &st) == 0 && !S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode);
}

static bool is_granted(const char *path, enum use use)
{
	char resolved[PATH_MAX];

	if (!resolve(path, resolved) || may_block(resolved, use))
		return false;
	for (const struct grant *g = grants; g; g = g->next) {
		size_t n = g->path[1] ? strlen(g->path) : 0;

		if ((g->uses & (int)use) && strncmp(resolved, g->path, n) == 0 && (!resolved[n] || resolved[n] == '/'))
			return true;
	}
	return false;
}

static bool is_ours(const struct stat *st)
{
	return st->st_uid == 0 || st->st_uid == geteuid();
}

/* Its owner could point such a link elsewhere after the check. */
static bool has_foreign_link(const char *path)
{
	char copy[PATH_MAX];
	struct stat st;

	snprintf(copy, sizeof copy, "%s", path);
	for (char *at = copy; strcmp(at, "/") != 0 && strcmp(at, ".") != 0 && strcmp(at, "//") != 0; at = dirname(at))
		if (lstat(at, &st) == 0 && S_ISLNK(st.st_mode) && !is_ours(&st))
			return true;
	return false;
}

/* Why a loopback peer may not name the path, or NULL. */
static const char *local_objection(const char *path, enum use use)
{
	struct stat st;

	if (has_foreign_link(path))
		return "contains a symbolic link that another user owns";
	if (lstat(path, &st) != 0)
		return use == LOAD ? "does not exist" : NULL;
	if (use == WRITE && strcmp(path, "/dev/null") == 0)
		return NULL;
	if (stat(path, &st) != 0 || !(S_ISREG(st.st_mode) || (use == READ && S_ISDIR(st.st_mode))))
		return "is not a regular file";
	if (use == WRITE)
		return fb_outputs_has(path) ? NULL : NOT_NEW;
	if (!is_ours(&st))
		return "belongs to another user";
	if ((st.st_mode & S_IWOTH) || ((st.st_mode & S_IWGRP) && st.st_gid != getegid()))
		return "is writable by other users";
	return NULL;
}

static int check_path(enum fb_trust trust, struct kw_str name, struct kw_str given, enum use use, struct kt_err *err)
{
	const char *objection;
	char path[PATH_MAX];

	if (snprintf(path, sizeof path, "%.*s", given.n, given.s) >= (int)sizeof path)
		return kt_fail(err, KT_EFILE, "%.*s: the path is too long", name.n, name.s);
	if (!*path)
		return 0;
	if (trust == FB_TRUST_STARTUP)
		return grant(path, (int)use, err);
	if (is_granted(path, use))
		return 0;
	objection = trust == FB_TRUST_LOCAL ? local_objection(path, use)
					    : "is outside the paths that this client "
					      "may use";
	if (!objection)
		return 0;
	return kt_fail(err, KT_EFILE, "%.*s: %.250s %s%s", name.n, name.s, path, objection,
		       strcmp(objection, "does not exist") == 0
			       ? ""
			       : " (to allow the path, start fakebroker with --allow-path)");
}

/* ---- configs ---- */

static bool has_prefix(struct kw_str s, const char *prefix)
{
	return s.n >= (int32_t)strlen(prefix) && memcmp(s.s, prefix, strlen(prefix)) == 0;
}

static bool has_control(struct kw_str s)
{
	for (int32_t i = 0; i < s.n; i++)
		if ((unsigned char)s.s[i] < ' ' && s.s[i] != '\t')
			return true;
	return false;
}

/* By its last word. This covers the built-in classes, and plugins that name their options alike. */
static bool is_path_option(struct kw_str name, bool *is_list)
{
	const char *word = (const char *)memrchr(name.s, '.', (size_t)name.n) + 1;
	const struct kw_str last = {word, (int32_t)(name.s + name.n - word)};

	*is_list = kw_str_is(last, "files") || kw_str_is(name, "record.validator.AvroSchema.schemas");
	return *is_list || kw_str_is(last, "file") || kw_str_is(last, "dir") || kw_str_is(last, "schemas");
}

/* In a list of classes, only FILE#NAME entries have a path. */
static int check_list(enum fb_trust trust, struct kw_str name, struct kw_str list, enum use use, struct kt_err *err)
{
	int rc = 0;

	for (int32_t start = 0, end; rc == 0 && start < list.n; start = end + 1) {
		const char *comma = memchr(list.s + start, ',', (size_t)(list.n - start)), *hash;
		struct kw_str entry;

		end = comma ? (int32_t)(comma - list.s) : list.n;
		entry = fb_trim((struct kw_str){list.s + start, end - start});
		hash = memrchr(entry.s, '#', (size_t)entry.n);
		if (use == LOAD)
			entry.n = hash ? (int32_t)(hash - entry.s) : 0;
		rc = check_path(trust, name, entry, use, err);
	}
	return rc;
}

/* Another URL would make the broker send requests, and the registry's credentials, wherever a client likes. */
static int check_url(enum fb_trust trust, struct kw_str name, struct kw_str url, struct kt_err *err)
{
	if (trust == FB_TRUST_STARTUP)
		return sealed ? 0 : add_grant(url, REQUEST, err);
	if (trust != FB_TRUST_NONE && !has_credentials)
		return 0;
	for (const struct grant *g = grants; g; g = g->next)
		if (g->uses == REQUEST && kw_str_is(url, g->path))
			return 0;
	return kt_fail(err, KT_EFILE,
		       "%.*s: this client may not set a new schema registry URL; use a URL that was configured when "
		       "fakebroker started",
		       name.n, name.s);
}

int fb_paths_check(enum fb_trust trust, struct kw_str name, struct kw_str value, struct kt_err *err)
{
	enum use use = has_prefix(name, "observer.") ? WRITE : READ;
	bool is_list = true;

	if (value.n <= 0 || (use == READ && !has_prefix(name, "record.validator.")))
		return 0;
	if (kw_str_is(name, "record.validator.PayloadSchema.registry"))
		return check_url(trust, name, value, err);
	if (kw_str_is(name, "record.validator.PayloadSchema.registry.config.file") && !has_credentials) {
		if (trust != FB_TRUST_STARTUP)
			return kt_fail(err, KT_EFILE,
				       "%.*s: a client may set this option only if it was set when fakebroker started",
				       name.n, name.s);
		if (!sealed)
			has_credentials = true;
	}
	if (kw_str_is(name, "record.validator.classes") || kw_str_is(name, "observer.class.name"))
		use = LOAD;
	else if (!is_path_option(name, &is_list))
		return 0;
	if (memchr(value.s, '\0', (size_t)value.n))
		return kt_fail(err, KT_EFILE, "%.*s: the value contains a NUL byte", name.n, name.s);
	/* Hooks trim less than the check does, and would open another path than the one checked. */
	if (trust != FB_TRUST_STARTUP &&
	    (is_list ? has_control(value) && (use != LOAD || memchr(value.s, '#', (size_t)value.n))
		     : fb_trim(value).n != value.n))
		return kt_fail(err, KT_EFILE, "%.*s: remove %s", name.n, name.s,
			       is_list ? "line breaks and other control characters from the value"
				       : "the white space around the path");
	if (is_list)
		return check_list(trust, name, value, use, err);
	return check_path(trust, name, fb_trim(value), use, err);
}

/* A number or boolean becomes a config's text, and so may become a file name. */
static int check_scalar(enum fb_trust trust, const char *name, const json_t *value, struct kt_err *err)
{
	char text[64];
	size_t n;

	if (json_is_string(value) || json_is_null(value))
		return fb_paths_check(trust, kw_str(name), kw_str(json_string_value(value)), err);
	n = json_dumpb(value, text, sizeof text, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));
	return fb_paths_check(trust, kw_str(name), (struct kw_str){text, (int32_t)n}, err);
}

static int check_members(enum fb_trust trust, json_t *json, const char *prefix, struct kt_err *err)
{
	const char *key;
	json_t *value;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < json_array_size(json); i++)
		rc = check_members(trust, json_array_get(json, i), "", err);
	json_object_foreach (json, key, value) {
		char name[512];

		snprintf(name, sizeof name, "%s%s", prefix, strcmp(key, "classes") == 0 ? "observer.class.name" : key);
		if (json_is_object(value) || json_is_array(value))
			rc = check_members(trust, value, strcmp(key, "options") == 0 ? "observer." : "", err);
		else
			rc = check_scalar(trust, name, value, err);
		if (rc)
			break;
	}
	return rc;
}

int fb_paths_check_json(enum fb_trust trust, json_t *json, struct kt_err *err)
{
	return check_members(trust, json, "", err);
}

static int allow_read(const char *file, struct kt_err *err)
{
	return check_path(sealed ? FB_TRUST_LOCAL : FB_TRUST_STARTUP, kw_str("schema file"), kw_str(file), READ, err);
}

static bool may_quote(void)
{
	return !sealed;
}

const struct kp_files fb_paths_policy = {allow_read, may_quote};

/* A file that was new when a client named it may have been created by somebody else since. */
int fb_paths_open_output(const char *file, struct kt_err *err)
{
	struct stat st;

	fb_outputs_create(file);
	if (sealed && stat(file, &st) == 0 && S_ISREG(st.st_mode) && !fb_outputs_has(file) && !is_granted(file, WRITE))
		return kt_fail(err, KT_EFILE, "%s " NOT_NEW, file);
	return kt_file_append(file, err);
}

/* ---- startup ---- */

int fb_paths_allow_tree(const char *directory, struct kt_err *err)
{
	if (access(directory, F_OK) != 0)
		return kt_fail(err, KT_EFILE, "--allow-path %s: %s", directory, strerror(errno));
	return grant(directory, LOAD | READ | WRITE, err);
}

int fb_paths_allow_plugin(const char *file, struct kt_err *err)
{
	return grant(file, LOAD, err);
}

void fb_paths_seal(void)
{
	sealed = true;
}

void fb_paths_reset(void)
{
	while (grants) {
		struct grant *next = grants->next;

		free(grants);
		grants = next;
	}
	fb_outputs_reset();
	sealed = false;
}
