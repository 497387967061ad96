/* Source: Kafka's MetaProperties and MetaPropertiesEnsemble. */
#include "lib/wire/logdir/identity.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/text/props.h"
#include "lib/wire/input/log_dir.h"
#include "lib/wire/logdir/steps.h"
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
		return "node.id is missing or not a number";
	return cluster ? "" : "cluster.id is missing";
}

/* The directories with a suffix such as -delete or -future are not the partition itself. */
static int add_partition(void *partitions, const char *path)
{
	const char *name = basename(path);
	char topic[NAME_MAX + 1];
	int32_t index;

	if (!fnmatch("*[0-9]", name, 0) && kw_log_partition_parse(name, topic, &index) && kw_is_dir(path))
		json_object_set_new(partitions, name, json_string(topic));
	return 0;
}

void kw_identity_read(struct kw_identity *identity, const char *dir, struct kt_err *err)
{
	struct kt_props props = {0};
	struct kt_err why = {0};

	*identity = (struct kw_identity){.dir = dir,
					 .has_properties = access(KW_PATH_IN(dir, KW_META_PROPERTIES), F_OK) == 0,
					 .node_id = -1,
					 .partitions = json_object()};
	kw_dir_each(dir, add_partition, identity->partitions, err);
	identity->has_metadata = kw_is_dir(KW_PATH_IN(dir, KW_METADATA_PARTITION));
	if (identity->has_properties)
		snprintf(identity->fault, sizeof identity->fault, "%.199s",
			 kw_read_properties(KW_PATH_IN(dir, KW_META_PROPERTIES), &props, &why)
				 ? why.text
				 : parse_properties(identity, &props));
	kt_props_fini(&props);
}

void kw_identity_fini(struct kw_identity *identity)
{
	json_decref(identity->partitions);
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

/* A .saved directory holds the files that a repair replaced. */
static int search_dir(void *arg, const char *path)
{
	const struct search *search = arg;
	char real[PATH_MAX];

	if (!kw_is_dir(path) || !realpath(path, real) || !fnmatch("*.saved", real, 0))
		return 0;
	if (kw_shutdown_of(path) != KW_SHUTDOWN_UNKNOWN || kw_is_dir(KW_PATH_IN(path, KW_METADATA_PARTITION)))
		json_object_set_new_nocheck(search->dirs, real, json_true());
	else if (search->depth > 0)
		kw_dir_each(path, search_dir, &(struct search){search->dirs, search->depth - 1}, NULL);
	return 0;
}

void kw_find_log_dirs(const char *path, int depth, json_t *dirs)
{
	search_dir(&(struct search){dirs, depth}, path);
}

/* A backup has the directory id of its original, and some of the same partitions. */
static bool has_copy(const struct kw_identity *it, const struct kw_identity *all, size_t n)
{
	const char *name;
	json_t *topic;

	for (const struct kw_identity *other = all; other < all + n; other++) {
		if (other == it || other->node_id != it->node_id || strcmp(other->directory_id, it->directory_id) != 0)
			continue;
		json_object_foreach (it->partitions, name, topic)
			if (json_object_get(other->partitions, name))
				return true;
	}
	return false;
}

/* Two directories with a metadata log each are rather two clusters that were formatted with the same ids. */
static bool is_peer(const struct kw_identity *self, const struct kw_identity *other, json_t *registered)
{
	if (kw_identity_is_in(other, registered) && (*self->directory_id || !other->has_metadata))
		return true;
	return self->node_id >= 0 && self->node_id == other->node_id &&
	       strcmp(self->cluster_id, other->cluster_id) == 0 && !(self->has_metadata && other->has_metadata);
}

/* Where backups are among the directories, it is unknown which of them Kafka will use, so none is a peer. */
struct kw_identity *kw_identity_peers(const struct kw_identity *self, json_t *dirs, json_t *registered, size_t *n,
				      struct kt_err *err)
{
	size_t size = json_object_size(dirs), count = 0;
	struct kw_identity *all = calloc(size + 1, sizeof *all), *peers = calloc(size + 1, sizeof *peers), *own = NULL;
	char real[PATH_MAX];
	const char *dir;
	json_t *unused;

	*n = 0;
	if (!all || !peers)
		kt_fail(err, KT_ENOMEM, "out of memory");
	json_object_foreach (all &&peers &&size > 1 && realpath(self->dir, real) ? dirs : NULL, dir, unused) {
		kw_identity_read(&all[count++], dir, NULL);
		own = strcmp(dir, real) == 0 ? &all[count - 1] : own;
	}
	for (size_t i = 0; own && i < count; i++) {
		if (&all[i] == own || !is_peer(self, &all[i], registered) || has_copy(&all[i], all, count) ||
		    has_copy(own, all, count))
			continue;
		json_incref(all[i].partitions);
		peers[(*n)++] = all[i];
	}
	for (size_t i = 0; i < count; i++)
		kw_identity_fini(&all[i]);
	free(all);
	return peers;
}
