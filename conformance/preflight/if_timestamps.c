/* The limits on record timestamps. Kafka 3.6 added one limit for each direction, and 4.0 removed the older config that
 * covered both. In between, the older config stands in wherever a newer one is unlimited: first on the broker, and then
 * again on the topic. So the conditions compare the limits in effect before and after the upgrade, not the settings. */
#include <inttypes.h>

#include "conformance/preflight/conditions.h"

#define UNLIMITED INT64_MAX
#define SPLIT_VERSION CF_KAFKA(3, 6, 0)

struct names {
	const char *topic, *broker;
};

static const struct names before = {"message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms"};
static const struct names after = {"message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms"};
static const struct names difference = {"message.timestamp.difference.max.ms",
					"log.message.timestamp.difference.max.ms"};
static const struct names type = {"message.timestamp.type", "log.message.timestamp.type"};

/* The logs of a topic on one broker. A NULL topic stands for all that set no timestamp config. */
struct logs {
	struct cf_upgrade *upgrade;
	const struct cf_known_topic *topic;
	const struct cf_server *node;
};

struct change {
	const struct names *limit;
	int64_t old_ms, new_ms;
	const struct cf_layer *origin; /* sets the old limit; NULL for the default */
	const struct cf_layer *fix;    /* where the old limit must be set to stay in effect */
};

static const char *name_in(const struct cf_layer *layer, const struct names *names)
{
	return layer->place == CF_IN_TOPIC ? names->topic : names->broker;
}

static struct cf_resolved resolve(const struct logs *logs, const struct names *names)
{
	return cf_topic_resolve(logs->upgrade->snapshot, logs->topic, logs->node, names->topic, names->broker);
}

static bool is_limited(struct cf_resolved limit)
{
	return cf_value_number(limit.value, UNLIMITED) != UNLIMITED;
}

static struct cf_resolved old_limit(const struct logs *logs, const struct names *names)
{
	struct cf_resolved limit = resolve(logs, names);

	if (logs->upgrade->snapshot->version < SPLIT_VERSION)
		return resolve(logs, &difference);
	if (!is_limited(limit) && !(limit.layer && limit.layer->place == CF_IN_TOPIC))
		limit = cf_node_resolve(logs->upgrade->snapshot, logs->node, difference.broker);
	return is_limited(limit) ? limit : resolve(logs, &difference);
}

/* A value for the cluster is one command, but would override the limits in other brokers' files. */
static const struct cf_layer *default_layer(const struct logs *logs, const struct names *limit)
{
	const struct cf_snapshot *snapshot = logs->upgrade->snapshot;

	CF_EACH (node, snapshot->nodes)
		if (snapshot->version < SPLIT_VERSION || cf_layer_find(&node->properties, limit->broker) ||
		    cf_layer_find(&node->properties, difference.broker))
			return &logs->node->properties;
	return &snapshot->cluster;
}

static struct change change_of(const struct logs *logs, const struct names *limit)
{
	const struct fb_configdef *def = fb_configdef_find(logs->upgrade->target, FB_TOPIC, kw_str(limit->topic));
	struct cf_resolved old = old_limit(logs, limit), next = resolve(logs, limit);
	struct change change = {.limit = limit, .old_ms = cf_value_number(old.value, UNLIMITED), .origin = old.layer};

	/* A hidden value is reported as not checked. */
	change.new_ms = cf_value_number(next.layer ? next.value : def->def, change.old_ms);
	change.fix = old.layer ? old.layer : default_layer(logs, limit);
	if (next.layer && next.layer->place > change.fix->place)
		change.fix = next.layer;
	return change;
}

static void keep_limit(const struct logs *logs, const struct change *change)
{
	struct cf_upgrade *upgrade = logs->upgrade;
	const char *name = name_in(change->fix, change->limit);
	char value[sizeof "-9223372036854775808"];

	snprintf(value, sizeof value, "%" PRId64, change->old_ms);
	if (upgrade->snapshot->version >= SPLIT_VERSION)
		cf_remedy_set(upgrade, change->fix, name, value);
	else if (change->fix->place != CF_IN_TOPIC)
		cf_remedy_set(upgrade, &logs->node->properties, name, value);
	else
		cf_remedy_set_later(upgrade, CF_AFTER_3_9, change->fix, name, value);
}

bool cf_lacks_successors(const struct cf_upgrade *upgrade, const char *name)
{
	return upgrade->snapshot->version < SPLIT_VERSION && strcmp(name, difference.topic) == 0;
}

static bool validates_timestamps(const struct logs *logs)
{
	return logs->node->is_broker && logs->node->is_known &&
	       !fb_list_has(resolve(logs, &type).value, kw_str("LogAppendTime"));
}

static bool has_timestamp_config(const struct cf_layer *layer)
{
	return cf_layer_find(layer, name_in(layer, &before)) || cf_layer_find(layer, name_in(layer, &after)) ||
	       cf_layer_find(layer, name_in(layer, &difference)) || cf_layer_find(layer, name_in(layer, &type));
}

static void check_broker(struct logs logs, void (*check)(const struct logs *logs))
{
	if (validates_timestamps(&logs))
		check(&logs);
	CF_EACH (topic, logs.upgrade->snapshot->topics) {
		logs.topic = topic;
		if (has_timestamp_config(&topic->configs) && validates_timestamps(&logs))
			check(&logs);
	}
}

/* If remedies go to the cluster, one broker stands for all that have no timestamp config of their own. */
static void check_all(struct cf_upgrade *upgrade, void (*check)(const struct logs *logs))
{
	bool has_checked_plain = false;

	CF_EACH (node, upgrade->snapshot->nodes) {
		struct logs logs = {.upgrade = upgrade, .node = node};
		bool is_plain = node->is_broker && node->is_known && !has_timestamp_config(&node->properties) &&
				!has_timestamp_config(&node->dynamic) &&
				default_layer(&logs, &after)->place == CF_IN_CLUSTER;

		if (!is_plain || !has_checked_plain)
			check_broker(logs, check);
		has_checked_plain |= is_plain;
	}
}

static void check_lost(const struct logs *logs)
{
	struct change past = change_of(logs, &before), future = change_of(logs, &after);
	const struct change *lost = past.new_ms > past.old_ms ? &past : &future;

	if (lost->new_ms <= lost->old_ms)
		return;
	cf_found_setting(logs->upgrade, lost->origin, name_in(lost->origin, &difference));
	if (past.new_ms != past.old_ms)
		keep_limit(logs, &past);
	/* Also where it equals the new default, which the operator may raise. */
	if (future.new_ms != future.old_ms || !resolve(logs, &after).layer)
		keep_limit(logs, &future);
}

void cf_if_timestamp_limit_lost(struct cf_upgrade *upgrade)
{
	check_all(upgrade, check_lost);
}

static void check_added(const struct logs *logs)
{
	struct change future = change_of(logs, &after);

	if (future.new_ms >= future.old_ms || resolve(logs, &after).layer)
		return;
	cf_found(logs->upgrade, after.topic, future.fix->resource, NULL);
	keep_limit(logs, &future);
}

void cf_if_timestamp_limit_added(struct cf_upgrade *upgrade)
{
	check_all(upgrade, check_added);
}

/* From 3.6 on, a broker's limit overrides a topic's older config. */
static void check_exemption(const struct logs *logs)
{
	struct cf_resolved own = resolve(logs, &difference);
	struct cf_resolved broker = cf_node_resolve(logs->upgrade->snapshot, logs->node, difference.broker);

	if (cf_value_number(own.value, 0) <= cf_value_number(broker.value, UNLIMITED))
		return;
	cf_found_setting(logs->upgrade, own.layer, difference.topic);
	cf_remedy_set_later(logs->upgrade, CF_AFTER_3_9, own.layer, before.topic, own.value);
	cf_remedy_set_later(logs->upgrade, CF_AFTER_3_9, own.layer, after.topic, own.value);
}

void cf_if_timestamp_exemption(struct cf_upgrade *upgrade)
{
	check_all(upgrade, check_exemption);
}

static void check_producer(struct cf_upgrade *upgrade, const struct cf_use *use)
{
	enum { MINUTE_MS = 60000 };
	const struct cf_known_topic *topic = cf_snapshot_find_topic(upgrade->snapshot, use->name);

	CF_EACH (node, upgrade->snapshot->nodes) {
		struct logs logs = {upgrade, topic, node};
		struct change future = change_of(&logs, &after);

		if (!validates_timestamps(&logs) || use->ahead_ms <= future.new_ms || use->ahead_ms > future.old_ms)
			continue;
		cf_found_client(upgrade, after.topic, use,
				cf_snapshot_text(upgrade->snapshot, "a record for %s was %" PRId64 " minutes ahead",
						 use->name, use->ahead_ms / MINUTE_MS));
		keep_limit(&logs, &future);
	}
}

void cf_if_client_stamps_ahead(struct cf_upgrade *upgrade)
{
	for (size_t i = 0; i < upgrade->traffic.n; i++)
		if (upgrade->traffic.uses[i].kind == CF_STAMPS_AHEAD)
			check_producer(upgrade, &upgrade->traffic.uses[i]);
}
