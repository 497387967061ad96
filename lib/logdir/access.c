/* Finds files that the broker's OS user may not open, as a command run as root or a new image leaves them.
 *
 * The files do not say which user runs the broker, so the log directory's owner is assumed, with the directory's group.
 * Kubernetes leaves a volume to root and makes it writable for a group; there the user is the one who last wrote a
 * checkpoint. Nothing is checked for root. A directory that is itself read-only is taken for a copy, in which only the
 * owners count. */
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "lib/wire/input/log_dir.h"
#include "lib/logdir/steps.h"

enum { GROUP_SHIFT = 3, OWNER_SHIFT = 6, PERMISSIONS = 0777 };

struct check {
	const struct kw_broker *broker;
	struct kw_report *report;
	int64_t active; /* the base offset of the last segment */
};

void kw_access_find_user(struct kw_broker *broker)
{
	struct stat dir, checkpoint;

	if (!broker->checks_access || broker->shutdown == KW_SHUTDOWN_UNKNOWN ||
	    broker->shutdown == KW_SHUTDOWN_RUNNING || stat(broker->dir, &dir))
		return;
	broker->user = dir.st_uid;
	broker->group = dir.st_gid;
	broker->is_read_only = !(dir.st_mode & S_IWUSR);
	if (dir.st_uid != 0 || stat(KW_PATH_IN(broker->dir, kw_checkpoint_files[KW_RECOVERY_POINT]), &checkpoint))
		return;
	if (dir.st_mode & (S_IWGRP | S_IWOTH))
		broker->user = checkpoint.st_uid;
	else if (checkpoint.st_uid != 0)
		kw_report_note(
			&broker->report,
			"only root can write this directory, but user %u wrote its checkpoints; unless this is a "
			"copy, Kafka cannot start as that user",
			checkpoint.st_uid);
}

/* `wanted` has R_OK, W_OK and X_OK, whose values are those of a mode's bits. An ACL may allow more than the mode. */
static bool allows(const struct kw_broker *broker, const char *path, const struct stat *st, unsigned wanted)
{
	unsigned shift = 0;

	if (st->st_uid == broker->user && broker->is_read_only)
		return true;
	if (st->st_uid == broker->user)
		shift = OWNER_SHIFT;
	else if (getxattr(path, "system.posix_acl_access", NULL, 0) > 0)
		return true;
	else if (st->st_gid == broker->group)
		shift = GROUP_SHIFT;
	return ((st->st_mode >> shift) & wanted) == wanted;
}

static void require(const struct check *check, const char *path, unsigned wanted, bool is_opened_at_start)
{
	const struct kw_broker *broker = check->broker;
	const char *verb = wanted & W_OK ? "write" : "read";
	struct stat st;

	if (stat(path, &st) || allows(broker, path, &st, wanted))
		return;
	if (!is_opened_at_start)
		kw_report_consequence(
			check->report, KW_EFFECT_OFFLINE, -1, -1,
			"Kafka will start, but when it first needs %s, it will take the whole log directory "
			"offline, and exit if it has no other",
			basename(path));
	else if (!kw_report_has(check->report, KW_EFFECT_NO_START))
		kw_node_report_failure(broker, check->report, strcmp(basename(path), ".lock") != 0,
				       "its OS user has no access to some files");
	kw_report_finding(check->report, KW_REMEDY_CHOWN, path,
			  "user %u, who is assumed to run the broker, cannot %s this %s; it belongs to user %u and "
			  "group %u, and has mode %03o",
			  broker->user, verb, S_ISDIR(st.st_mode) ? "directory" : "file", st.st_uid, st.st_gid,
			  st.st_mode & PERMISSIONS);
}

static int find_active(void *arg, const char *path)
{
	struct kw_log_name name = kw_log_name_parse(path);
	struct check *check = arg;

	if (name.type == KW_FILE_SEGMENT && !*name.state && name.base_offset > check->active)
		check->active = name.base_offset;
	return 0;
}

/* Kafka opens segments and indexes for writing, a closed segment's offset and time indexes only on demand. It replaces
 * its other files by writing NAME.tmp and renaming that, and makes metadata snapshots read-only itself. */
static int check_file(void *arg, const char *path)
{
	const struct check *check = arg;
	struct kw_log_name name = kw_log_name_parse(path);
	bool is_lazy = name.type == KW_FILE_OFFSET_INDEX || name.type == KW_FILE_TIME_INDEX;

	if (strcmp(name.state, ".tmp") == 0 &&
	    (name.type == KW_FILE_OFFSET_CHECKPOINT || name.type == KW_FILE_LEADER_EPOCHS))
		require(check, path, W_OK, false);
	if (*name.state || !kw_is_regular_file(path))
		return 0;
	if (is_lazy || name.type == KW_FILE_SEGMENT || name.type == KW_FILE_TXN_INDEX ||
	    strcmp(basename(path), ".lock") == 0)
		require(check, path, R_OK | W_OK, !is_lazy || name.base_offset == check->active);
	else if (name.type)
		require(check, path, R_OK, true);
	return 0;
}

void kw_access_check(const struct kw_broker *broker, const char *dir, struct kw_report *report)
{
	struct check check = {broker, report, -1};

	if (broker->user == 0)
		return;
	require(&check, dir, R_OK | W_OK | X_OK, true);
	kw_dir_each(dir, find_active, &check, NULL);
	kw_dir_each(dir, check_file, &check, NULL);
}
