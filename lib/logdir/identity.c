/* Source: Kafka's MetaProperties and MetaPropertiesEnsemble. */
#include "lib/logdir/identity.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/text/props.h"
#include "lib/wire/input/log_dir.h"
#include "lib/logdir/steps.h"
#include "lib/wire/message.h"

enum { RESERVED_DIRECTORY_IDS = 100 };

static const char *property(const struct kt_props *props, const char *name)
{
	const struct kt_prop *prop = kt_props_find(props, name);

	return prop ? prop->value : NULL;
}

static int64_t node_id_of(const char *text)
{
	bool is_number = text && *text && strlen(text) <= strlen("2147483647") && !text[strspn(text, "0123456789")];

	return is_number ? strtoll(text, NULL, 10) : -1;
}

static bool is_reserved(struct kw_uuid id)
{
	size_t last = sizeof id.b - 1;

	return memcmp(id.b, (struct kw_uuid){0}.b, last) == 0 && id.b[last] < RESERVED_DIRECTORY_IDS;
}

/* Returns why Kafka rejects the properties, or "". */
static const char *parse_properties(struct kw_identity *identity, const struct kt_props *props)
{
	const char *version = property(props, "version"), *directory = property(props, "directory.id");
	const char *cluster = property(props, "cluster.id");
	struct kw_uuid id;

	identity->uses_zookeeper =
		(!version || strcmp(version, "0") == 0) && node_id_of(property(props, "broker.id")) >= 0;
	identity->node_id = node_id_of(property(props, identity->uses_zookeeper ? "broker.id" : "node.id"));
	snprintf(identity->cluster_id, sizeof identity->cluster_id, "%s", cluster ? cluster : "");
	if (directory && kw_uuid_parse(directory, strlen(directory), &id))
		return "directory.id is not a valid UUID";
	if (directory && is_reserved(id))
		return "directory.id is one of the ids that Kafka reserves";
	if (directory)
		kw_uuid_text(id, identity->directory_id);
	if (identity->uses_zookeeper)
		return "";
	if (!version || strcmp(version, "1") != 0)
		return "the line \"version=1\" is missing";
	if (identity->node_id < 0)
		return "node.id is missing or not a number, or has a blank after it";
	return cluster ? "" : "cluster.id is missing";
}

const char *kw_properties_fault(const struct kt_props *props)
{
	return parse_properties(&(struct kw_identity){0}, props);
}

/* The directories with a suffix such as -delete or -future are not the partition itself. */
static int add_partition(void *arg, const char *path)
{
	struct kw_identity *identity = arg;
	const char *name = basename(path);
	char topic[NAME_MAX + 1];
	int32_t index;

	if (!kw_log_partition_parse(name, topic, &index) || !kw_is_dir(path))
		return 0;
	if (!fnmatch("*[0-9]", name, 0))
		json_object_set_new(identity->partitions, name, json_string(topic));
	else if (!fnmatch("*.*-future", name, 0))
		json_object_setn_new(identity->futures, name, (size_t)(strrchr(name, '.') - name), json_true());
	return 0;
}

static int64_t read_shutdown_epoch(const char *dir)
{
	const char *path = KW_PATH_IN(dir, KW_CLEAN_SHUTDOWN);
	json_t *file = kw_is_regular_file(path) ? json_load_file(path, 0, NULL) : NULL;
	json_int_t epoch = -1;

	json_unpack(file, "{s:I}", "brokerEpoch", &epoch);
	json_decref(file);
	return epoch;
}

void kw_identity_read(struct kw_identity *identity, const char *dir, struct kt_err *err)
{
	struct kt_props props = {0};
	struct kt_err why = {0};

	*identity = (struct kw_identity){.dir = dir,
					 .has_properties = access(KW_PATH_IN(dir, KW_META_PROPERTIES), F_OK) == 0,
					 .node_id = -1,
					 .shutdown_epoch = read_shutdown_epoch(dir),
					 .partitions = json_object(),
					 .futures = json_object()};
	kw_dir_each(dir, add_partition, identity, err);
	identity->has_metadata = kw_is_dir(KW_PATH_IN(dir, KW_METADATA_PARTITION));
	if (identity->has_properties)
		snprintf(identity->fault, sizeof identity->fault, "%.199s",
			 kw_read_properties(KW_PATH_IN(dir, KW_META_PROPERTIES), &props, &why)
				 ? why.text
				 : parse_properties(identity, &props));
	kt_props_fini(&props);
}

void kw_identity_read_checkpoints(struct kw_identity *identity)
{
	for (enum kw_checkpoint which = 0; which < KW_CHECKPOINTS; which++)
		identity->checkpoints[which] =
			kw_read_offset_checkpoint(KW_PATH_IN(identity->dir, kw_checkpoint_files[which]));
}

void kw_identity_fini(struct kw_identity *identity)
{
	json_decref(identity->partitions);
	json_decref(identity->futures);
	for (enum kw_checkpoint which = 0; which < KW_CHECKPOINTS; which++)
		json_decref(identity->checkpoints[which].offsets);
}

bool kw_identity_has_data(const struct kw_identity *identity)
{
	return json_object_size(identity->partitions) > (size_t)identity->has_metadata;
}

bool kw_identity_is_in(const struct kw_identity *identity, json_t *ids)
{
	json_t *id;
	size_t i;

	json_array_foreach (ids, i, id)
		if (strcmp(json_string_value(id), identity->directory_id) == 0)
			return true;
	return false;
}

/* ---- the directories of one node ---- */

struct search {
	json_t *dirs;
	int depth;
};

static int is_content(void *arg, const char *path)
{
	(void)arg;
	return strcmp(basename(path), "lost+found") != 0 && strcmp(basename(path), ".lock") != 0;
}

/* A .saved directory holds the files that a repair replaced. */
static int search_dir(void *arg, const char *path)
{
	const struct search *search = arg;
	char real[PATH_MAX];

	if (!kw_is_dir(path) || !realpath(path, real) || !fnmatch("*.saved", real, 0))
		return 0;
	if (kw_shutdown_of(path) != KW_SHUTDOWN_UNKNOWN || kw_is_dir(KW_PATH_IN(path, KW_METADATA_PARTITION)))
		json_object_set_new_nocheck(search->dirs, real, json_true());
	else if (is_content(NULL, path) && kw_dir_each(path, is_content, NULL, NULL) == 0)
		json_object_set_new_nocheck(search->dirs, real, json_false());
	else if (search->depth > 0)
		kw_dir_each(path, search_dir, &(struct search){search->dirs, search->depth - 1}, NULL);
	return 0;
}

void kw_find_log_dirs(const char *path, int depth, json_t *dirs)
{
	search_dir(&(struct search){dirs, depth}, path);
}

static size_t count_shared(const struct kw_identity *a, const struct kw_identity *b)
{
	const char *name;
	json_t *topic;
	size_t n = 0;

	json_object_foreach (a->partitions, name, topic)
		n += json_object_get(b->partitions, name) != NULL;
	return n;
}

/* All log directories that are inspected. */
struct candidates {
	struct kw_identity *v;
	size_t n;
};

/* A backup has the ids of its original, and some of its partitions. Without directory ids, it must have most. */
static bool has_backup(const struct candidates *all, const struct kw_identity *it)
{
	size_t most = *it->directory_id ? 0 : json_object_size(it->partitions) / 2;

	for (const struct kw_identity *other = all->v; other < all->v + all->n; other++)
		if (other != it && other->node_id == it->node_id &&
		    strcmp(other->directory_id, it->directory_id) == 0 && count_shared(it, other) > most)
			return true;
	return false;
}

static bool has_same_ids(const struct kw_identity *a, const struct kw_identity *b)
{
	return a->node_id >= 0 && a->node_id == b->node_id && strcmp(a->cluster_id, b->cluster_id) == 0;
}

/* Several metadata logs with the same ids are rather several clusters that were formatted alike. */
static bool has_unique_ids(const struct candidates *all, const struct kw_identity *it)
{
	size_t logs = 0;

	for (size_t i = 0; i < all->n; i++)
		logs += all->v[i].has_metadata && has_same_ids(&all->v[i], it);
	return logs <= 1;
}

/* A directory that lost its ids belongs to the only node, unless it repeats another directory's partitions. */
static void adopt(const struct candidates *all, struct kw_identity *orphan)
{
	const struct kw_identity *node = NULL;

	for (const struct kw_identity *other = all->v; other < all->v + all->n; other++) {
		if (other == orphan)
			continue;
		if (count_shared(orphan, other) || (node && other->node_id >= 0 && !has_same_ids(node, other)))
			return;
		node = other->node_id >= 0 ? other : node;
	}
	if (node) {
		orphan->node_id = node->node_id;
		memcpy(orphan->cluster_id, node->cluster_id, sizeof orphan->cluster_id);
	}
}

static void add_peer(struct kw_peers *peers, const struct kw_identity *identity)
{
	json_incref(identity->partitions);
	json_incref(identity->futures);
	peers->v[peers->n] = *identity;
	kw_identity_read_checkpoints(&peers->v[peers->n++]);
}

/* Where a directory has a backup, it is unknown which of the two Kafka will use, so neither is a peer. */
static void select_peers(const struct candidates *all, const struct kw_identity *own, json_t *registered,
			 struct kw_peers *peers)
{
	bool is_ambiguous = has_backup(all, own), is_unique = has_unique_ids(all, own);

	for (const struct kw_identity *other = all->v; other < all->v + all->n; other++) {
		bool is_registered =
			kw_identity_is_in(other, registered) && (*own->directory_id || !other->has_metadata);

		if (other == own || !(is_registered || (is_unique && has_same_ids(own, other))))
			continue;
		if (is_ambiguous || has_backup(all, other))
			peers->skips_backup = true;
		else
			add_peer(peers, other);
	}
}

/* For /data/disk1/kafka, these are /data/disk2 and /data/disk2/kafka. */
static bool lies_beside(const char *path, const char *log_dir)
{
	size_t n = (size_t)(basename(path) - path);

	if (n > 1 && strcmp(basename(path), basename(log_dir)) == 0)
		n = (size_t)((const char *)memrchr(path, '/', n - 1) - path) + 1;
	return strncmp(path, log_dir, n) == 0;
}

void kw_peers_find(struct kw_peers *peers, const char *dir, json_t *dirs, json_t *registered, struct kt_err *err)
{
	size_t size = json_object_size(dirs);
	struct candidates all = {0};
	struct kw_identity *own = NULL;
	char real[PATH_MAX];
	const char *path;
	json_t *is_log_dir;

	*peers = (struct kw_peers){0};
	if (size < 2 || !realpath(dir, real))
		return;
	all.v = calloc(size, sizeof *all.v);
	peers->v = calloc(size, sizeof *peers->v);
	if (!all.v || !peers->v) {
		kt_fail(err, KT_ENOMEM, "out of memory");
		free(all.v);
		return;
	}
	json_object_foreach (dirs, path, is_log_dir) {
		if (!json_is_true(is_log_dir)) {
			peers->empty_dir = lies_beside(path, real) ? path : peers->empty_dir;
			continue;
		}
		own = strcmp(path, real) == 0 ? &all.v[all.n] : own;
		kw_identity_read(&all.v[all.n++], path, NULL);
	}
	for (size_t i = 0; i < all.n; i++)
		if (all.v[i].node_id < 0)
			adopt(&all, &all.v[i]);
	if (own)
		select_peers(&all, own, registered, peers);
	for (size_t i = 0; i < all.n; i++)
		kw_identity_fini(&all.v[i]);
	free(all.v);
}

void kw_peers_fini(struct kw_peers *peers)
{
	for (size_t i = 0; i < peers->n; i++)
		kw_identity_fini(&peers->v[i]);
	free(peers->v);
}
