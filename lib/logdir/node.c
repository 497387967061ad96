/* Checks a log directory against its node: the other log directories, and the node's entries in the cluster metadata.
 * Source: Kafka's MetaPropertiesEnsemble, LogManager and ReplicationControlManager. */
#include <stdlib.h>

#include "lib/logdir/steps.h"

/* The node that used this directory according to the metadata, or else the one that meta.properties names. */
static int64_t true_node_id(const struct kw_broker *broker)
{
	int64_t node = broker->identity.node_id;
	json_t *registration;
	const char *id;

	json_object_foreach (broker->image.registrations, id, registration) {
		if (json_integer_value(json_object_get(registration, "epoch")) == broker->identity.shutdown_epoch)
			return strtoll(id, NULL, 10);
		if (kw_identity_is_in(&broker->identity, json_object_get(registration, "dirs")) ||
		    (node < 0 && json_object_size(broker->image.registrations) == 1))
			node = strtoll(id, NULL, 10);
	}
	return node;
}

static json_t *registered_dirs(const struct kw_broker *broker)
{
	char id[24];

	snprintf(id, sizeof id, "%" PRId64, true_node_id(broker));
	return json_object_get(json_object_get(broker->image.registrations, id), "dirs");
}

/* The metadata log is in only one of a node's directories. */
static void borrow_metadata(struct kw_broker *broker, const char *dir)
{
	struct kw_broker source = {.now = broker->now, .log_dirs = broker->log_dirs};

	if (kw_broker_open(&source, dir, broker->report.err) == 0) {
		struct kw_image empty = broker->image;

		broker->image = source.image;
		source.image = empty;
	}
	kw_broker_fini(&source);
}

void kw_node_find_peers(struct kw_broker *broker)
{
	json_t *ids = json_array();

	json_array_extend(ids, registered_dirs(broker));
	if (*broker->sole_voter_dir && broker->sole_voter == true_node_id(broker))
		json_array_append_new(ids, json_string(broker->sole_voter_dir));
	kw_peers_find(&broker->peers, broker->dir, broker->log_dirs, ids, broker->report.err);
	json_decref(ids);
	KW_FOR_PEERS (peer, broker) {
		broker->identity.uses_zookeeper |= peer->uses_zookeeper && !broker->identity.has_properties;
		if (broker->identity.node_id < 0)
			broker->identity.node_id = peer->node_id;
		if (peer->has_metadata && broker->image.state == KW_IMAGE_ABSENT)
			borrow_metadata(broker, peer->dir);
	}
}

bool kw_node_has_elsewhere(const struct kw_broker *broker, const char *partition)
{
	KW_FOR_PEERS (peer, broker)
		if (json_object_get(peer->partitions, partition))
			return true;
	return false;
}

bool kw_node_has_log_start_elsewhere(const struct kw_broker *broker, const char *partition)
{
	KW_FOR_PEERS (peer, broker)
		if (json_object_get(peer->checkpoints[KW_LOG_START].offsets, partition))
			return true;
	return false;
}

static bool has_malformed_checkpoint(const struct kw_identity *identity)
{
	for (enum kw_checkpoint which = 0; which < KW_CHECKPOINTS; which++)
		if (identity->checkpoints[which].state == KW_MALFORMED)
			return true;
	return false;
}

/* Kafka exits if it loses its last log directory, or the one with the metadata log. */
void kw_node_report_failure(const struct kw_broker *broker, struct kw_report *report, bool is_io_error, const char *why)
{
	bool survives = false;

	KW_FOR_PEERS (peer, broker)
		survives |=
			!broker->identity.has_metadata && kw_identity_has_data(peer) && !has_malformed_checkpoint(peer);
	if (survives && is_io_error)
		kw_report_consequence(report, KW_EFFECT_OFFLINE, -1, -1,
				      "Kafka will take the whole log directory offline: %s", why);
	else
		kw_report_no_start(report, "%s", why);
}

void kw_node_report_unparsable(const struct kw_broker *broker, struct kw_report *report, const char *file,
			       enum kw_file_state state)
{
	char why[PATH_MAX];

	snprintf(why, sizeof why, "it cannot parse %s", file);
	kw_node_report_failure(broker, report, state == KW_MALFORMED, why);
}

/* A combined node's directory looks the same until its first start succeeds, so other evidence is needed. */
bool kw_node_is_only_for_metadata(const struct kw_broker *broker)
{
	if (!broker->metadata || broker->was_used || kw_identity_has_data(&broker->identity) ||
	    kw_identity_is_in(&broker->identity, registered_dirs(broker)))
		return false;
	/* A damaged image has no registrations. Its directory is reported anyway. */
	return broker->peers.n || json_object_size(broker->image.registrations) ||
	       broker->image.state >= KW_IMAGE_DAMAGED;
}

/* ---- the other directories ---- */

static void report_conflict(struct kw_broker *broker, const struct kw_identity *peer, const char *what)
{
	kw_report_no_start(&broker->report, "the %s files of its log directories conflict", KW_META_PROPERTIES);
	kw_report_finding(&broker->report, KW_REMEDY_IDENTITY, KW_META_PROPERTIES,
			  "this directory and %s belong to one node, but have %s", peer->dir, what);
}

static bool has_topic_id(const struct kw_identity *identity, const char *partition)
{
	return kw_is_regular_file(KW_PATH_IN(KW_PATH_IN(identity->dir, partition), "partition.metadata"));
}

static void check_peer(struct kw_broker *broker, const struct kw_identity *peer)
{
	const struct kw_identity *self = &broker->identity;
	bool are_valid = self->has_properties && peer->has_properties && !*self->fault && !*peer->fault;
	const char *name;
	json_t *topic;

	if (are_valid && self->node_id != peer->node_id)
		report_conflict(broker, peer, "different values of node.id");
	else if (are_valid && strcmp(self->cluster_id, peer->cluster_id) != 0)
		report_conflict(broker, peer, "different values of cluster.id");
	else if (are_valid && *self->directory_id && strcmp(self->directory_id, peer->directory_id) == 0)
		report_conflict(broker, peer, "the same directory.id");
	json_object_foreach (self->partitions, name, topic) {
		if (!json_object_get(peer->partitions, name))
			continue;
		if (self->uses_zookeeper || (has_topic_id(self, name) && has_topic_id(peer, name)))
			kw_report_no_start(&broker->report, "a partition is in two of its log directories");
		else
			kw_report_consequence(
				&broker->report, KW_EFFECT_STRAY, -1, -1,
				"each copy of %s that has no topic id will be renamed as a stray partition", name);
		kw_report_finding(&broker->report, KW_REMEDY_DUPLICATE, name, "this partition is also in %s",
				  peer->dir);
	}
}

/* ---- meta.properties and the metadata ---- */

static bool is_claimed(const struct kw_broker *broker, const char *directory_id)
{
	KW_FOR_PEERS (peer, broker)
		if (strcmp(peer->directory_id, directory_id) == 0)
			return true;
	return false;
}

/* Counts the registered directory ids that no peer has. Sets *id to one of them, if possible not this directory's. */
static size_t count_unclaimed(const struct kw_broker *broker, json_t *registered, const char **id)
{
	size_t i, n = 0;
	json_t *it;

	json_array_foreach (registered, i, it) {
		if (is_claimed(broker, json_string_value(it)))
			continue;
		if (!n || strcmp(json_string_value(it), broker->identity.directory_id) != 0)
			*id = json_string_value(it);
		n++;
	}
	return n;
}

static void report_directory_id(struct kw_broker *broker, const char *owner)
{
	if (*broker->identity.directory_id)
		kw_report_finding(&broker->report, KW_REMEDY_PROPERTIES, KW_META_PROPERTIES,
				  "directory.id matches no directory that the cluster metadata lists for this %s",
				  owner);
	else
		kw_report_finding(&broker->report, KW_REMEDY_PROPERTIES, KW_META_PROPERTIES,
				  "directory.id is missing, so Kafka will generate a new one");
}

/* The controller takes replicas in an unregistered directory for offline, and elects no leader when they are moved.
 * A directory that Kafka has not used yet is a new one, whatever was moved into it. */
static void check_registration(struct kw_broker *broker, const char *unclaimed)
{
	const struct kw_identity *self = &broker->identity;

	if (kw_identity_has_data(self) && broker->was_used) {
		broker->serves_nothing = true;
		kw_report_consequence(
			&broker->report, KW_EFFECT_OFFLINE, -1, -1,
			"Kafka will start, but this directory's partitions will stay offline until a second restart");
		report_directory_id(broker, "broker");
	} else if (!json_object_size(self->partitions)) {
		kw_report_consequence(&broker->report, KW_EFFECT_LOST, -1, -1,
				      "Kafka will start without the partitions of one of its log directories");
		kw_report_finding(&broker->report, KW_REMEDY_ACCEPT_LOSS, KW_META_PROPERTIES,
				  "this log directory is new, and no inspected directory has directory.id %s, which "
				  "the cluster metadata lists for this broker; a disk may have been replaced, or "
				  "may not be mounted",
				  unclaimed);
	}
}

/* Without meta.properties, a directory may be a partial copy, unless other files show that it is whole. */
static const char *fault_of_properties(const struct kw_broker *broker)
{
	bool is_whole = broker->peers.n || (broker->was_used && (broker->shutdown == KW_SHUTDOWN_CLEAN ||
								 (broker->metadata && broker->metadata->nsegments)));

	/* A broker that uses ZooKeeper writes the file itself. */
	if (!broker->identity.has_properties && is_whole && !broker->identity.uses_zookeeper)
		return "the file is missing";
	return broker->identity.fault;
}

static void check_properties(struct kw_broker *broker, json_t *registered)
{
	const struct kw_identity *self = &broker->identity;
	const char *fault = fault_of_properties(broker), *unclaimed = NULL;
	bool is_voter = broker->metadata && *broker->sole_voter_dir && broker->sole_voter == true_node_id(broker) &&
			!is_claimed(broker, broker->sole_voter_dir);

	if (count_unclaimed(broker, registered, &unclaimed) == 1 && kw_identity_has_data(self))
		snprintf(broker->directory_id, sizeof broker->directory_id, "%s", unclaimed);
	if (is_voter)
		snprintf(broker->directory_id, sizeof broker->directory_id, "%s", broker->sole_voter_dir);
	if (*fault) {
		kw_report_no_start(&broker->report, "it finds no usable %s", KW_META_PROPERTIES);
		kw_report_finding(&broker->report, KW_REMEDY_PROPERTIES, KW_META_PROPERTIES, "%s", fault);
	} else if (!self->has_properties || self->uses_zookeeper || broker->shutdown == KW_SHUTDOWN_RUNNING) {
		return;
	} else if (self->node_id != true_node_id(broker)) {
		kw_report_no_start(&broker->report, "%s has the id of another node", KW_META_PROPERTIES);
		kw_report_finding(&broker->report, KW_REMEDY_PROPERTIES, KW_META_PROPERTIES,
				  "node.id is %" PRId64 ", but this directory was used by node %" PRId64, self->node_id,
				  true_node_id(broker));
	} else if (is_voter && strcmp(self->directory_id, broker->sole_voter_dir) != 0) {
		kw_report_no_start(&broker->report,
				   "the only controller's directory.id is not in the quorum's voter set");
		report_directory_id(broker, "controller");
	} else if (unclaimed && !kw_identity_is_in(self, registered)) {
		check_registration(broker, unclaimed);
	}
}

/* Returns a registered directory id that no inspected directory has, or NULL. */
static const char *absent_directory(const struct kw_broker *broker, json_t *registered)
{
	const char *id = NULL;

	return count_unclaimed(broker, registered, &id) && strcmp(id, broker->identity.directory_id) != 0 ? id : NULL;
}

static bool lacks_metadata(const struct kw_broker *broker)
{
	return broker->identity.node_id >= 0 && !broker->identity.uses_zookeeper &&
	       broker->image.state == KW_IMAGE_ABSENT;
}

/* An absent directory may just not have been passed, unless an empty one stands in its place. */
static void check_empty_dir(struct kw_broker *broker, const char *absent)
{
	const char *empty = broker->peers.empty_dir;

	if (!empty || broker->peers.skips_backup || broker->report.nfindings ||
	    broker->shutdown == KW_SHUTDOWN_RUNNING || !(broker->metadata ? absent != NULL : lacks_metadata(broker)))
		return;
	kw_report_consequence(&broker->report, KW_EFFECT_NO_START, -1, -1,
			      "Kafka will not start if log.dirs or metadata.log.dir points into %s, which is empty",
			      empty);
	kw_report_finding(
		&broker->report, KW_REMEDY_MOUNT, empty, "this directory is empty, and no inspected directory has %s%s",
		absent ? "the broker's registered directory.id " : "the node's metadata log", absent ? absent : "");
}

static void note_unchecked(struct kw_broker *broker, const char *absent)
{
	if (broker->peers.skips_backup)
		kw_report_note(&broker->report,
			       "this node's log directories were not all cross-checked, because two of the inspected "
			       "directories are copies of each other; pass only the directories that Kafka will use");
	else if (broker->identity.uses_zookeeper && broker->image.state == KW_IMAGE_ABSENT)
		kw_report_note(&broker->report,
			       "this broker uses ZooKeeper, so topic ids and topic configurations were not checked; "
			       "the predictions assume that the broker recovers its logs as Kafka 4.4 does");
	else if (lacks_metadata(broker))
		kw_report_note(&broker->report,
			       "%s was not found, so the cluster metadata and the topic ids were not checked; pass the "
			       "node's metadata.log.dir and all its log.dirs together. If it is in none of them, the "
			       "metadata log is lost",
			       KW_METADATA_PARTITION);
	else if (absent && !broker->report.nfindings)
		kw_report_note(&broker->report,
			       "no inspected directory has the directory.id %s that this broker registered; pass all "
			       "its log.dirs together. If none of them has that id, a log directory is lost",
			       absent);
}

void kw_node_check(struct kw_broker *broker)
{
	json_t *registered = registered_dirs(broker);
	const char *absent = absent_directory(broker, registered);

	KW_FOR_PEERS (peer, broker)
		check_peer(broker, peer);
	if (broker->identity.node_id == true_node_id(broker))
		kw_check_age(broker);
	check_properties(broker, registered);
	check_empty_dir(broker, absent);
	note_unchecked(broker, absent);
	/* Any other node fetches the metadata that it lacks from the controllers. */
	if (!broker->metadata || broker->sole_voter < 0 || broker->sole_voter != broker->identity.node_id ||
	    broker->shutdown == KW_SHUTDOWN_RUNNING || kw_node_has_elsewhere(broker, KW_METADATA_PARTITION))
		return;
	kw_check_metadata_age(broker, &broker->identity);
	KW_FOR_PEERS (peer, broker)
		kw_check_metadata_age(broker, peer);
	if (broker->image.state == KW_IMAGE_INTACT)
		broker->image.state = KW_IMAGE_COMPLETE;
}
