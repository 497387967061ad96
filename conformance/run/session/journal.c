#include "conformance/run/session/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "conformance/run/session/restore_points.h"
#include "lib/text/file.h"

static bool journal_path(const struct cf_session *session, char path[PATH_MAX])
{
	struct kt_err err = {0};
	char dir[PATH_MAX];

	return kt_state_dir(dir, "undo") && kt_file_make_dir(dir, &err) == 0 &&
	       cf_path(path, PATH_MAX, "%s/%s.json", dir, cf_text(session->vars, "run"));
}

/* The journal holds the values to restore, which may be URLs with passwords. */
static FILE *create_private(const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, S_IRUSR | S_IWUSR);
	FILE *file = fd < 0 ? NULL : fdopen(fd, "w");

	if (!file && fd >= 0)
		close(fd);
	return file;
}

static bool append(struct cf_undo *undo, json_t *entry)
{
	char path[PATH_MAX];

	if (!undo->journal && journal_path(undo->session, path))
		undo->journal = create_private(path);
	/* A reader stops at a line that was cut short, so none may follow it. */
	return undo->journal && !ferror(undo->journal) && flock(fileno(undo->journal), LOCK_EX) == 0 &&
	       json_dumpf(entry, undo->journal, JSON_COMPACT) == 0 && fputc('\n', undo->journal) != EOF &&
	       fflush(undo->journal) == 0;
}

static double seconds_now(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

double cf_journal_time(json_t *entry)
{
	return json_number_value(json_object_get(entry, "time"));
}

/* The file has the points for configs and for the level in a short form. */
static void store_point(json_t *entry, json_t *point)
{
	json_t *value = json_object_get(point, "value");

	if (cf_is_point_for(point, CF_CONFIG_CHANGE))
		json_object_set(cf_object_member(json_object_get(entry, "configs"), cf_text(point, "broker")),
				cf_text(point, "path"), value);
	else if (cf_is_point_for(point, CF_LEVEL_CHANGE))
		json_object_set(entry, "level", value);
	else
		json_array_append(cf_array_member(entry, "restorePoints"), point);
}

void cf_journal_load(struct cf_undo *undo, json_t *entry)
{
	const char *resource, *name;
	json_t *saved, *value;

	json_array_extend(undo->brokers, json_object_get(entry, "brokers"));
	json_object_foreach (json_object_get(entry, "configs"), resource, saved) {
		json_object_foreach (saved, name, value)
			json_array_append_new(undo->restore_points, cf_config_point(resource, name, value));
	}
	json_array_extend(undo->restore_points, json_object_get(entry, "restorePoints"));
	if (cf_integer(entry, "level", -1) >= 0)
		json_array_append_new(undo->restore_points,
				      cf_level_point(undo->session->target, (int)cf_integer(entry, "level", -1)));
	undo->level_updates = 1; /* the journal is written before a request, and so lacks its result */
}

bool cf_journal_keep(struct cf_undo *undo, json_t *point)
{
	json_array_append_new(undo->restore_points, point);
	if (cf_journal_save(undo, NULL))
		return true;
	json_array_remove(undo->restore_points, json_array_size(undo->restore_points) - 1);
	return false;
}

bool cf_journal_save(struct cf_undo *undo, json_t *pending)
{
	const struct cf_target *target = undo->session->target;
	json_t *entry, *point;
	size_t i;

	if (!target->journaled || undo->has_begun)
		return true;
	entry = json_pack("{s:s, s:s, s:i, s:o, s:{}, s:i}", "clusterId", target->cluster_id, "host", target->host,
			  "port", target->port, "brokers", json_copy(undo->brokers), "configs", "level", -1);
	json_object_set_new(entry, "prefix", json_string(target->profile->topicPrefix));
	json_object_set_new(entry, "time", json_real(seconds_now()));
	json_array_foreach (undo->restore_points, i, point)
		store_point(entry, point);
	if (undo->must_restart)
		json_object_set_new(entry, "restarted", json_integer(target->broker_id));
	if (pending)
		cf_append_unique(json_object_get(entry, "brokers"), json_incref(pending));
	errno = ENOENT; /* if there is no home directory */
	bool may_change = append(undo, entry) || target->is_own;

	if (!may_change)
		cf_meet(undo->session, CF_OBSTACLE_NO_JOURNAL,
			"the cluster was not changed, because the journal for undoing that cannot be written (%s); set "
			"XDG_STATE_HOME to a writable directory",
			strerror(errno));
	json_decref(entry);
	return may_change;
}

void cf_journal_close(struct cf_undo *undo, bool undone)
{
	char path[PATH_MAX];

	if (!undo->journal)
		return;
	if (undone && journal_path(undo->session, path))
		unlink(path);
	fclose(undo->journal);
	undo->journal = NULL;
}

static json_t *read_abandoned(const char *path)
{
	FILE *file = fopen(path, "re");

	if (!file)
		return NULL;
	json_t *last = flock(fileno(file), LOCK_SH | LOCK_NB) == 0 ? kt_json_last_line(file) : NULL;

	fclose(file);
	return last;
}

/* Cluster ids get copied between installations, so a broker address must match too. */
static bool is_of_cluster(json_t *entry, const struct cf_target *target)
{
	json_t *broker;
	size_t i;

	json_array_foreach (json_object_get(target->metadata, "brokers"), i, broker)
		if (strcmp(cf_text(broker, "host"), cf_text(entry, "host")) == 0 &&
		    cf_integer(broker, "port", 0) == cf_integer(entry, "port", -1))
			return strcmp(cf_text(entry, "clusterId"), target->cluster_id) == 0;
	return false;
}

json_t *cf_journal_find(const struct cf_target *target)
{
	json_t *found = json_array();
	struct cf_files files = {0};
	struct kt_err ignored = {0};
	char dir[PATH_MAX];

	if (kt_state_dir(dir, "undo"))
		cf_files_find(&files, dir, &ignored);
	for (size_t i = 0; i < files.n; i++) {
		json_t *entry = read_abandoned(files.v[i]);
		size_t at = 0;

		while (at < json_array_size(found) &&
		       cf_journal_time(json_array_get(found, at)) > cf_journal_time(entry))
			at++;
		json_object_set_new(entry, "file", json_string_nocheck(files.v[i]));
		if (is_of_cluster(entry, target) && strcmp(cf_text(entry, "prefix"), target->profile->topicPrefix) == 0)
			json_array_insert(found, at, entry);
		json_decref(entry);
	}
	cf_files_fini(&files);
	return found;
}
