#include "fakebroker/rules/events.h"

#include <stdlib.h>

#include "fakebroker/cluster/create_topics.h"
#include "fakebroker/cluster/failover.h"
#include "fakebroker/cluster/metadata_records.h"
#include "fakebroker/cluster/update_features.h"
#include "fakebroker/group/groups.h"
#include "fakebroker/rules/rule.h"
#include "lib/config/level_json.h"
#include "lib/wire/errors.h"

/* Each event has one function, which reads its members and then acts if is_ready(). */
struct event {
	struct fb_cluster *cluster;
	struct kt_obj obj;
	bool applies;
	struct kt_err err; /* of acting */
	json_t *rejection; /* see fb_event_run() */
};

static bool is_ready(struct event *e)
{
	return kt_obj_done(&e->obj) == 0 && e->applies;
}

static struct kw_str read_text(struct event *e, const char *name)
{
	const char *text = NULL;

	kt_obj_need(&e->obj, name, NULL);
	kt_obj_str(&e->obj, name, &text);
	return kw_str(text);
}

static int read_partition(struct event *e)
{
	int index = 0;

	kt_obj_int(&e->obj, "partition", 0, INT32_MAX, &index);
	return index;
}

static int broker_count(const struct event *e)
{
	return (int)e->cluster->nnodes - 1;
}

static int read_node(struct event *e)
{
	int id = 0;

	kt_obj_need(&e->obj, "node", NULL);
	kt_obj_int(&e->obj, "node", 1, broker_count(e), &id);
	return id;
}

/* ---- partitions and groups ---- */

static void move_leader(struct event *e)
{
	struct kw_str topic = read_text(e, "topic");
	int index = read_partition(e), node = json_is_null(kt_obj_any(&e->obj, "node")) ? FB_NO_LEADER : read_node(e);

	if (is_ready(e))
		fb_move_leader(e->cluster, topic, index, node, &e->err);
}

static void move_coordinator(struct event *e)
{
	bool of_group = !kt_obj_any(&e->obj, "transactionalId");
	struct kw_str key = read_text(e, of_group ? "group" : "transactionalId");
	int node = read_node(e);

	if (is_ready(e))
		fb_move_coordinator(e->cluster, of_group ? FB_GROUP_COORDINATOR : FB_TRANSACTION_COORDINATOR, key, node,
				    &e->err);
}

static void set_isr(struct event *e)
{
	struct kw_str topic = read_text(e, "topic");
	int index = read_partition(e), ids[FB_MAX_NODES + 1];
	struct fb_ids isr = {ids, 0};
	struct kt_arr list;

	kt_obj_need(&e->obj, "isr", NULL);
	kt_obj_array(&e->obj, "isr", &list);
	while (isr.n <= FB_MAX_NODES && kt_arr_int(&list, 1, broker_count(e), &ids[isr.n]))
		isr.n++;
	if (is_ready(e))
		fb_set_isr(e->cluster, topic, index, &isr, &e->err);
}

static void elect_unclean(struct event *e)
{
	struct kw_str topic = read_text(e, "topic");
	int index = read_partition(e), node = read_node(e);
	int64_t offset = 0;

	kt_obj_need(&e->obj, "truncateTo", NULL);
	kt_obj_int64(&e->obj, "truncateTo", 0, INT64_MAX, &offset);
	if (is_ready(e))
		fb_elect_unclean(e->cluster, topic, index, node, offset, &e->err);
}

static void rebalance(struct event *e)
{
	struct kw_str group = read_text(e, "group");

	if (is_ready(e))
		fb_groups_rebalance(e->cluster, group, &e->err);
}

/* ---- topics ---- */

static void delete_topic(struct event *e)
{
	struct kw_str name = read_text(e, "topic");
	struct fb_topic *topic;

	if (!is_ready(e))
		return;
	pthread_rwlock_wrlock(&e->cluster->lock);
	topic = fb_topic_find(e->cluster, name);
	if (topic) {
		fb_write_topic_removal(e->cluster, topic);
		fb_topic_delete(e->cluster, topic);
	} else {
		kt_fail(&e->err, KT_EUNKNOWN, "topic %s does not exist", name.s);
	}
	fb_wrote(e->cluster);
	pthread_rwlock_unlock(&e->cluster->lock);
	fb_server_poke(e->cluster->server);
}

static void create_topic(struct event *e)
{
	struct kw_CreateTopicsRequest_CreatableTopic topic = {.name = read_text(e, "topic"), .numPartitions = -1};
	struct kw_CreateTopicsResponse response = {0};
	struct kw_arena arena;
	struct fb_creation creation = {.cluster = e->cluster, .node = fb_cluster_node(e->cluster, 1), .arena = &arena};
	int replicas = -1;

	kt_obj_int(&e->obj, "partitions", 1, INT32_MAX, &topic.numPartitions);
	kt_obj_int(&e->obj, "replicationFactor", 1, broker_count(e), &replicas);
	if (!is_ready(e))
		return;
	topic.replicationFactor = (int16_t)replicas;
	kw_arena_init(&arena, 0);
	pthread_rwlock_wrlock(&e->cluster->lock);
	if (!fb_topics_create(&creation, &(struct kw_CreateTopicsRequest){.topics = {&topic, 1}}, &response))
		kt_fail(&e->err, KT_ENOMEM, "out of memory");
	else if (response.topics.v->errorCode)
		kt_fail(&e->err, KT_ERANGE, "cannot create topic %s: %s", topic.name.s,
			kw_error_name(response.topics.v->errorCode));
	pthread_rwlock_unlock(&e->cluster->lock);
	kw_arena_fini(&arena);
}

/* ---- configs ---- */

static void read_config(struct kt_obj *obj, struct fb_node_changes *out)
{
	struct kt_obj config;
	const char *name;

	*out = (struct fb_node_changes){0};
	if (!kt_obj_object(obj, "config", &config))
		return;
	out->changes = calloc(json_object_size(config.json) + 1, sizeof *out->changes);
	if (!out->changes)
		kt_obj_fail(obj, NULL, KT_ENOMEM, "out of memory");
	while (out->changes && kt_obj_each(&config, &name)) {
		const char *value = NULL;

		if (!*name)
			kt_obj_fail(&config, name, KT_ERANGE, "a configuration name must not be empty");
		if (!json_is_null(json_object_get(config.json, name)))
			kt_obj_config(&config, name, &value);
		out->changes[out->n++] = (struct fb_static_change){kw_str(name), kw_str(value)};
	}
}

static void store_configs(struct event *e, enum fb_scope scope, struct kw_str resource,
			  const struct fb_node_changes *config)
{
	struct fb_change *changes = calloc(config->n + 1, sizeof *changes);

	for (size_t i = 0; changes && i < config->n; i++)
		changes[i] =
			(struct fb_change){(int8_t)scope, resource, config->changes[i].name, config->changes[i].value};
	pthread_rwlock_wrlock(&e->cluster->lock);
	if (!changes)
		kt_fail(&e->err, KT_ENOMEM, "out of memory");
	else if (scope == FB_TOPIC && !fb_topic_find(e->cluster, resource))
		kt_fail(&e->err, KT_EUNKNOWN, "topic %s does not exist", resource.s);
	else
		fb_cluster_configure(e->cluster, changes, config->n, &e->err);
	fb_wrote(e->cluster);
	pthread_rwlock_unlock(&e->cluster->lock);
	free(changes);
}

static void seed_configs(struct event *e)
{
	enum fb_scope scope = kt_obj_any(&e->obj, "topic")   ? FB_TOPIC
			      : kt_obj_any(&e->obj, "group") ? FB_GROUP
							     : FB_BROKER;
	struct fb_node_changes config;
	struct kw_str resource;
	char id[12] = "";

	if (scope == FB_BROKER && kt_obj_any(&e->obj, "node"))
		snprintf(id, sizeof id, "%d", read_node(e));
	resource = scope == FB_BROKER ? kw_str(id) : read_text(e, scope == FB_TOPIC ? "topic" : "group");
	kt_obj_need(&e->obj, "config", NULL);
	read_config(&e->obj, &config);
	for (size_t i = 0; scope == FB_TOPIC && i < config.n; i++)
		if (!fb_configdef_find(e->cluster->defs, scope, config.changes[i].name))
			kt_obj_fail(&e->obj, "config", KT_EUNKNOWN, "unknown topic config %s",
				    config.changes[i].name.s);
	if (is_ready(e))
		store_configs(e, scope, resource, &config);
	free(config.changes);
}

/* ---- brokers ---- */

static void cap_api_versions(struct event *e)
{
	int key, node = kt_obj_any(&e->obj, "node") ? read_node(e) : 0, max = -1;

	kt_obj_need(&e->obj, "api", "max", NULL);
	key = fb_api_read(&e->obj, e->cluster);
	if (fb_api_find(key) && !json_is_null(kt_obj_any(&e->obj, "max")))
		kt_obj_int(&e->obj, "max", fb_api_versions_in(e->cluster->release, fb_api_find(key)).min, INT8_MAX,
			   &max);
	if (!is_ready(e))
		return;
	for (size_t i = 0; i < e->cluster->nnodes; i++)
		if (!node || e->cluster->nodes[i].id == node)
			e->cluster->nodes[i].version_limit[key] = (uint8_t)(max + 1);
}

void fb_node_changes_read(struct kt_obj *obj, struct fb_node_changes *out)
{
	const char *name;

	read_config(obj, out);
	if (!kt_obj_str(obj, "release", &name))
		return;
	out->release = fb_release_find(name);
	if (!out->release)
		kt_obj_fail(obj, "release", KT_EUNKNOWN,
			    "Kafka release %s cannot be emulated; see fakebroker --list releases", name);
}

static struct fb_node *read_broker_or_controller(struct event *e)
{
	bool is_controller = json_integer_value(kt_obj_any(&e->obj, "node")) == FB_CONTROLLER_ID;

	return fb_cluster_node(e->cluster, is_controller ? FB_CONTROLLER_ID : read_node(e));
}

static void stop_node(struct event *e)
{
	struct fb_node *node = read_broker_or_controller(e);
	bool held;

	if (is_ready(e))
		fb_node_stop(e->cluster, node, &held, &e->err);
}

static void start(struct event *e, bool stops_first)
{
	struct fb_node *node = read_broker_or_controller(e);
	struct fb_node_changes changes;
	bool held;

	fb_node_changes_read(&e->obj, &changes);
	for (size_t i = 0; i < changes.n && !e->err.code; i++)
		fb_static_check_change(e->cluster, &changes.changes[i], &e->err);
	if (is_ready(e) && !e->err.code && (!stops_first || fb_node_stop(e->cluster, node, &held, &e->err) == 0))
		fb_node_start(e->cluster, node, &changes, &e->err);
	free(changes.changes);
}

static void start_node(struct event *e)
{
	start(e, false);
}

static void restart_node(struct event *e)
{
	start(e, true);
}

/* ---- features ---- */

static void apply_feature(struct event *e, const struct fb_features_change *change)
{
	struct fb_upgrade_answer answer = {.errorCode = KW_ERR_NOT_CONTROLLER,
					   .errorMessage = "The cluster has no active controller."};
	struct kw_arena arena;

	kw_arena_init(&arena, 0);
	if (!fb_controller_away(e->cluster))
		answer = fb_cluster_update_features(e->cluster, change, &arena);
	if (answer.errorCode) {
		const char *name = kw_error_name(answer.errorCode);
		const char *message = answer.errorMessage ? answer.errorMessage : "";

		kt_fail(&e->err, KT_ERANGE, "%s: %s", name, message);
		json_object_set_new(e->rejection, "code", json_string(name));
		json_object_set_new(e->rejection, "errorCode", json_integer(answer.errorCode));
		json_object_set_new(e->rejection, "errorMessage", json_string(message));
	}
	kw_arena_fini(&arena);
}

/* The controller would reject this too, but a test could take that for the rejection that it expects of a rule. */
static bool check_not_lower(struct event *e, const struct fb_feature_update *update)
{
	int feature = fb_feature_find(update->feature);
	int16_t level = 0;

	if (feature < 0 || update->upgradeType != FB_UPGRADE)
		return true;
	pthread_rwlock_rdlock(&e->cluster->lock);
	level = e->cluster->levels.v[feature];
	pthread_rwlock_unlock(&e->cluster->lock);
	if (update->maxVersionLevel < level)
		kt_fail(&e->err, KT_EUSAGE,
			"cannot upgrade %s to level %d, because it is already at level %d; start at a lower level%s, "
			"or use the event \"downgrade\"",
			fb_feature_name((enum fb_feature)feature), update->maxVersionLevel, level,
			feature == FB_METADATA_VERSION ? " with --metadata-version" : "");
	return !e->err.code;
}

static void update_feature(struct event *e, enum fb_upgrade_type default_type)
{
	static const char *const types[] = {"upgrade", "safe", "unsafe", NULL}; /* from FB_UPGRADE on */
	struct fb_feature_update update = {.upgradeType = (int8_t)default_type};
	struct fb_features_change change = {.updates = &update, .n = 1, .has_one_error = true};
	const char *feature = "metadata.version";
	int type;

	kt_obj_str(&e->obj, "feature", &feature);
	update.feature = kw_str(feature);
	update.maxVersionLevel = fb_level_read(&e->obj, feature);
	if (kt_obj_enum(&e->obj, "type", types, &type))
		update.upgradeType = (int8_t)(FB_UPGRADE + type);
	kt_obj_bool(&e->obj, "validateOnly", &change.validate_only);
	if (is_ready(e) && check_not_lower(e, &update))
		apply_feature(e, &change);
}

static void upgrade(struct event *e)
{
	update_feature(e, FB_UPGRADE);
}

static void downgrade(struct event *e)
{
	update_feature(e, FB_SAFE_DOWNGRADE);
}

/* ---- the table ---- */

static const struct kind {
	const char *name;
	void (*handle)(struct event *e);
	const char *example, *help;
} kinds[] = {
	{"moveLeader", move_leader, "{\"topic\": \"t\", \"partition\": 0, \"node\": 2}",
	 "Elect a partition leader with a new leader epoch; set node to null to take the partition offline"},
	{"moveCoordinator", move_coordinator, "{\"group\": \"g\", \"node\": 2}",
	 "Move the coordinator of a group or transactionalId"},
	{"setIsr", set_isr, "{\"topic\": \"t\", \"partition\": 0, \"isr\": [2]}",
	 "Shrink or expand a partition's ISR; removed replicas rejoin it when any broker starts"},
	{"uncleanElection", elect_unclean, "{\"topic\": \"t\", \"partition\": 0, \"node\": 1, \"truncateTo\": 0}",
	 "Force an unclean leader election that discards the batch at offset truncateTo and all later batches"},
	{"rebalance", rebalance, "{\"group\": \"g\"}", "Force a non-empty group to rebalance"},
	{"deleteTopic", delete_topic, "{\"topic\": \"t\"}",
	 "Delete a topic with its records, configs and committed offsets"},
	{"createTopic", create_topic, "{\"topic\": \"u\", \"partitions\": 3, \"replicationFactor\": 1}",
	 "Create an empty topic with a new topic id"},
	{"capApiVersions", cap_api_versions, "{\"api\": \"Produce\", \"max\": 7}",
	 "Limit an API's highest advertised version on one node or all nodes; set max to null to remove the limit"},
	{"seedConfigs", seed_configs, "{\"topic\": \"t\", \"config\": {\"segment.bytes\": 1024}}",
	 "Set configs of a topic, group, node or all brokers without validation"},
	{"stopNode", stop_node, "{\"node\": 2}", "Stop a broker, or the controller (node 1000)"},
	{"startNode", start_node, "{\"node\": 2, \"config\": {\"num.partitions\": 3}}",
	 "Start a node, optionally with changed static configs or as a different Kafka release"},
	{"restartNode", restart_node, "{\"node\": 2, \"release\": \"4.1\"}",
	 "Restart a node, optionally with changed static configs or as a different Kafka release"},
	{"upgrade", upgrade, "{\"level\": \"4.4\"}",
	 "Raise metadata.version, or another feature, as UpdateFeatures does; a config rule can stop it"},
	{"downgrade", downgrade, "{\"level\": 28, \"type\": \"safe\", \"validateOnly\": true}",
	 "Lower metadata.version, or another feature, in the same way"},
};

enum { NKINDS = sizeof kinds / sizeof *kinds };

static int handle(struct fb_cluster *cluster, struct kt_obj *event, bool applies, json_t *rejection)
{
	struct event e = {.cluster = cluster, .applies = applies, .rejection = rejection};
	const struct kind *kind = NULL;
	int given = 0;

	for (size_t i = 0; i < NKINDS; i++) {
		if (kt_obj_any(event, kinds[i].name)) {
			kind = &kinds[i];
			given++;
		}
	}
	if (kt_obj_done(event))
		return event->err->code;
	if (given != 1)
		return kt_obj_fail(event, NULL, KT_ERANGE,
				   "the object must have exactly one key that names an event; see fakebroker --list "
				   "events");
	if (cluster->proxy)
		return kt_obj_fail(event, kind->name, KT_EUSAGE, FB_NOT_IN_PROXY);
	if (kt_obj_object(event, kind->name, &e.obj))
		kind->handle(&e);
	if (e.err.code)
		kt_obj_fail(event, kind->name, e.err.code, "%s", e.err.text);
	return event->err->code;
}

int fb_event_check(struct fb_cluster *cluster, struct kt_obj *event)
{
	return handle(cluster, event, false, NULL);
}

int fb_event_run(struct fb_cluster *cluster, struct kt_obj *event, json_t *rejection)
{
	return handle(cluster, event, true, rejection);
}

json_t *fb_events_json(void)
{
	json_t *list = json_array();

	for (const struct kind *kind = kinds; kind < kinds + NKINDS; kind++)
		json_array_append_new(list, json_pack("{s:s, s:s, s:s}", "name", kind->name, "example", kind->example,
						      "help", kind->help));
	return list;
}
