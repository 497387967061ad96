#include "lib/wire/input/log_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DIGITS "0123456789"

enum { OFFSET_DIGITS = 20 };

static const struct {
	const char *pattern;
	enum kw_log_file type;
} types[] = {
	{"*.log", KW_FILE_SEGMENT},
	{"*.checkpoint", KW_FILE_METADATA_SNAPSHOT},
	{"*.index", KW_FILE_OFFSET_INDEX},
	{"*.timeindex", KW_FILE_TIME_INDEX},
	{"*.txnindex", KW_FILE_TXN_INDEX},
	{"*.snapshot", KW_FILE_PRODUCER_SNAPSHOT},
	{"leader-epoch-checkpoint", KW_FILE_LEADER_EPOCHS},
	{"partition.metadata", KW_FILE_PARTITION_METADATA},
	{"*-offset-checkpoint", KW_FILE_OFFSET_CHECKPOINT},
	{"meta.properties", KW_FILE_PROPERTIES},
	{"quorum-state", KW_FILE_JSON},
	{".kafka_cleanshutdown", KW_FILE_JSON},
	{".lock", KW_FILE_JSON},
};

static bool drop_state(char *name)
{
	static const char *const states[] = {".deleted", ".cleaned", ".swap", ".part", ".tmp"};
	char *dot = strrchr(name, '.');

	for (size_t i = 0; dot && i < sizeof states / sizeof *states; i++) {
		if (strcmp(dot, states[i]) == 0) {
			*dot = '\0';
			return true;
		}
	}
	return false;
}

struct kw_log_name kw_log_name_parse(const char *path)
{
	struct kw_log_name parsed = {.base_offset = -1};
	char name[NAME_MAX + 1];
	size_t digits;

	snprintf(name, sizeof name, "%s", basename(path));
	while (drop_state(name))
		;
	parsed.state = basename(path) + strlen(name);
	for (size_t i = 0; i < sizeof types / sizeof *types && !parsed.type; i++)
		if (fnmatch(types[i].pattern, name, 0) == 0)
			parsed.type = types[i].type;
	digits = strspn(name, DIGITS);
	/* A metadata snapshot is named by its end offset. Kafka does not open a copy such as OFFSET.bak.log. */
	if (digits == OFFSET_DIGITS && parsed.type != KW_FILE_METADATA_SNAPSHOT &&
	    (parsed.type != KW_FILE_SEGMENT || strchr(name, '.') == strrchr(name, '.')))
		parsed.base_offset = strtoll(name, NULL, 10);
	/* The cache of tiered storage names an index OFFSET_SEGMENTID. */
	if (digits > 0 && name[digits] == '_' && parsed.type >= KW_FILE_OFFSET_INDEX &&
	    parsed.type <= KW_FILE_TXN_INDEX)
		parsed.base_offset = strtoll(name, NULL, 10);
	return parsed;
}

bool kw_log_partition_parse(const char *dir, char topic[NAME_MAX + 1], int32_t *partition)
{
	char name[NAME_MAX + 1], *dash;

	snprintf(name, sizeof name, "%s", basename(dir));
	if (!fnmatch("*.*-delete", name, 0) || !fnmatch("*.*-future", name, 0) || !fnmatch("*.*-stray", name, 0))
		*strrchr(name, '.') = '\0';
	dash = strrchr(name, '-');
	if (!dash || dash == name || !dash[1] || dash[1 + strspn(dash + 1, DIGITS)])
		return false;
	*partition = (int32_t)strtol(dash + 1, NULL, 10);
	snprintf(topic, NAME_MAX + 1, "%.*s", (int)(dash - name), name);
	return true;
}

bool kw_log_partition_path(const char *dir, char out[PATH_MAX])
{
	char given[PATH_MAX], parent[PATH_MAX], link[2 * PATH_MAX], topic[NAME_MAX + 1];
	size_t n = strlen(dir);
	const char *name;
	int32_t partition;

	while (n > 1 && (dir[n - 1] == '/' || (dir[n - 1] == '.' && dir[n - 2] == '/')))
		n--;
	snprintf(given, sizeof given, "%.*s", (int)n, dir);
	name = basename(given);
	snprintf(link, sizeof link, "%.*s.", (int)(name - given), given);
	if (!realpath(dir, out) || !realpath(link, parent))
		return false;
	snprintf(link, sizeof link, "%s/meta.properties", parent);
	if (kw_log_partition_parse(name, topic, &partition) &&
	    (access(link, F_OK) == 0 || !kw_log_partition_parse(out, topic, &partition)))
		return snprintf(out, PATH_MAX, "%s/%s", parent, name) < PATH_MAX;
	return true;
}

bool kw_log_partition_above(const char *file, char out[PATH_MAX])
{
	char dir[PATH_MAX];
	struct stat st;

	if (lstat(file, &st) || (S_ISLNK(st.st_mode) ? !realpath(file, dir) : strlen(file) + 2 > sizeof dir))
		return false;
	if (!S_ISLNK(st.st_mode))
		snprintf(dir, sizeof dir, "%s", file);
	memcpy(basename(dir), ".", sizeof ".");
	return kw_log_partition_path(dir, out);
}

bool kw_log_partition_of(const char *file, char topic[NAME_MAX + 1], int32_t *partition)
{
	char path[PATH_MAX];

	if (!kw_log_partition_above(file, path))
		return false;
	return kw_log_partition_parse(path, topic, partition);
}

bool kw_is_dir(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

static int is_child(const struct dirent *entry)
{
	return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

static int is_live_segment(const struct dirent *entry)
{
	struct kw_log_name name = kw_log_name_parse(entry->d_name);

	return name.type == KW_FILE_SEGMENT && name.base_offset >= 0 && !*name.state;
}

static int each(const char *dir, int (*filter)(const struct dirent *), kw_path_fn *visit, void *arg, struct kt_err *err)
{
	struct dirent **entries;
	int n = scandir(dir, &entries, filter, alphasort), code = 0;
	char path[PATH_MAX + NAME_MAX + 2];

	if (n < 0)
		return kt_fail(err, KT_EFILE, "cannot list %s: %s", dir, strerror(errno));
	for (int i = 0; i < n; i++) {
		snprintf(path, sizeof path, "%s%s%s", dir, dir[strlen(dir) - 1] == '/' ? "" : "/", entries[i]->d_name);
		if (!code && visit)
			code = visit(arg, path);
		free(entries[i]);
	}
	free(entries);
	if (n == 0 && filter == is_live_segment)
		return kt_fail(err, KT_ETYPE,
			       "the directory has no log segments; give a partition directory, such as orders-0");
	return code;
}

int kw_dir_each(const char *dir, kw_path_fn *visit, void *arg, struct kt_err *err)
{
	return each(dir, is_child, visit, arg, err);
}

/* Unsorted, because this is asked for every segment and the first hit suffices. */
bool kw_has_later_segment(const char *file)
{
	int64_t base_offset = kw_log_name_parse(file).base_offset;
	const struct dirent *entry;
	char path[PATH_MAX];
	bool found = false;
	DIR *dir;

	snprintf(path, sizeof path, "%.*s.", (int)(basename(file) - file), file);
	dir = base_offset >= 0 ? opendir(path) : NULL;
	while (dir && !found && (entry = readdir(dir)))
		found = strtoll(entry->d_name, NULL, 10) > base_offset && is_live_segment(entry);
	if (dir)
		closedir(dir);
	return found;
}

int kw_dir_each_segment(const char *dir, kw_path_fn *visit, void *arg, struct kt_err *err)
{
	return each(dir, is_live_segment, visit, arg, err);
}
