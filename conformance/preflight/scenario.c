#include <sys/param.h>

#include "conformance/preflight/conditions.h"
#include "conformance/preflight/report.h"

/* The limits of a fakebroker. */
enum { BROKERS_MAX = 100, PARTITIONS_MAX = 10000 };

static bool is_topic_default(const struct cf_upgrade *upgrade, const char *name)
{
	for (const struct fb_configdef *def = NULL; (def = fb_configdef_next(upgrade->target, FB_TOPIC, def));)
		if (def->synonym && strcmp(def->synonym, name) == 0)
			return true;
	return false;
}

/* Free text may hold a secret, a path or an address, so a broker config must be a number, a flag or a topic default. */
static bool is_portable(const struct cf_upgrade *upgrade, const struct fb_configdef *def)
{
	static const char *const local[] = {
		"node.id",
		"broker.id",
		"controller.",
		"remote.",
		"sasl.",
		"ssl.",
		"max.connection",
		"offsets.topic.segment.",
		"transaction.state.log.segment.",
	};

	for (size_t i = 0; i < sizeof local / sizeof *local; i++)
		if (strncmp(def->name, local[i], strlen(local[i])) == 0)
			return false;
	if (def->origin != FB_FROM_KAFKA || def->sensitive || def->type == FB_CLASS)
		return false;
	return def->scope == FB_TOPIC || (def->type != FB_STRING && def->type != FB_LIST) ||
	       is_topic_default(upgrade, def->name);
}

/* An invalid value is replaced as its remedy would replace it. */
static void add_configs(const struct cf_upgrade *upgrade, const struct cf_layer *layer, json_t *configs)
{
	CF_EACH (setting, layer->settings) {
		const struct fb_configdef *def =
			fb_configdef_find(upgrade->target, cf_layer_scope(layer), kw_str(setting->name));

		if (!def || !setting->value || strcmp(def->name, setting->name) != 0 || !is_portable(upgrade, def))
			continue;
		const char *value = cf_valid_value(upgrade->snapshot, def, setting->value);

		if (value)
			json_object_set_new(configs, def->name, json_string(value));
	}
}

static json_t *broker_json(const struct cf_upgrade *upgrade, const struct cf_server *node, int id)
{
	const char *rack = cf_node_resolve(upgrade->snapshot, node, "broker.rack").value;
	json_t *configs = json_object();

	add_configs(upgrade, &node->properties, configs);
	add_configs(upgrade, &upgrade->snapshot->cluster, configs);
	add_configs(upgrade, &node->dynamic, configs);
	return json_pack("{si so* so}", "id", id, "rack", json_string(rack), "config", configs);
}

static json_t *topic_json(const struct cf_upgrade *upgrade, const struct cf_known_topic *topic, int brokers)
{
	json_t *configs = json_object();

	add_configs(upgrade, &topic->configs, configs);
	return json_pack("{ss si si so}", "name", topic->configs.entity, "partitions",
			 MIN(topic->partitions, PARTITIONS_MAX), "replicationFactor", MIN(topic->replicas, brokers),
			 "config", configs);
}

json_t *cf_preflight_scenario(const struct cf_upgrade *upgrade)
{
	json_t *nodes = json_array(), *topics = json_array();
	int brokers = 0;

	CF_EACH (node, upgrade->snapshot->nodes)
		if (node->is_broker && brokers < BROKERS_MAX)
			json_array_append_new(nodes, broker_json(upgrade, node, ++brokers));
	CF_EACH (topic, upgrade->snapshot->topics)
		if (topic->is_read && !topic->is_internal && topic->replicas > 0)
			json_array_append_new(topics, topic_json(upgrade, topic, brokers));
	/* From 4.1 on, the controller's min.insync.replicas overrides the brokers'. */
	json_t *min_isr = json_object_get(json_object_get(json_array_get(nodes, 0), "config"), "min.insync.replicas");

	return json_pack("{ss s{sO*} so so}", "$schema", CF_SCENARIO_MARK, "config", "min.insync.replicas", min_isr,
			 "nodes", nodes, "topics", topics);
}
