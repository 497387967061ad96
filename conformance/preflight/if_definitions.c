/* Conditions that follow from the config definitions of the two releases, and so need no edit for a new release. */
#include <inttypes.h>

#include "conformance/preflight/conditions.h"
#include "lib/config/parse.h"
#include "lib/config/startup_rules.h"

static bool is_valid(struct cf_snapshot *snapshot, const struct fb_configdef *def, struct kw_str value)
{
	const char *message;

	return fb_config_parse_check(def, value, &snapshot->arena, &message);
}

static const char *without_repeats(struct cf_snapshot *snapshot, const struct fb_configdef *def, const char *list)
{
	if (!list || !fb_has_repeats(def, kw_str(list), &snapshot->arena))
		return list;
	return kw_str_dup(&snapshot->arena, fb_canonical(def, kw_str(list), &snapshot->arena)).s;
}

static const char *valid_entries(struct cf_snapshot *snapshot, const struct fb_configdef *def, const char *list)
{
	size_t n = 0, kept = 0;
	struct kw_str *entries = fb_split_list(kw_str(list), &snapshot->arena, &n);

	for (size_t i = 0; entries && i < n; i++)
		if (entries[i].n > 0 && is_valid(snapshot, def, entries[i]))
			entries[kept++] = entries[i];
	return kept ? kw_str_dup(&snapshot->arena, fb_join(entries, kept, ",", &snapshot->arena)).s : NULL;
}

const char *cf_valid_value(struct cf_snapshot *snapshot, const struct fb_configdef *def, const char *value)
{
	const struct fb_validator *range = &def->validator;
	int64_t number = cf_value_number(value, 0);

	if (is_valid(snapshot, def, kw_str(value)))
		return without_repeats(snapshot, def, value);
	if (def->type == FB_LIST)
		return without_repeats(snapshot, def, valid_entries(snapshot, def, value));
	/* Zero and negative numbers mean "automatic" or "off", so the nearest bound would not be close in meaning. */
	if (range->kind != FB_V_RANGE || number <= 0)
		return def->def;
	if (range->has_min && number < range->lmin)
		return cf_snapshot_text(snapshot, "%" PRId64, range->lmin);
	return range->has_max ? cf_snapshot_text(snapshot, "%" PRId64, range->lmax) : def->def;
}

/* ---- invalid values ---- */

static const struct fb_configdef *find(const struct fb_configdefs *defs, const struct cf_layer *layer, const char *name)
{
	const struct fb_configdef *def = fb_configdef_find(defs, cf_layer_scope(layer), kw_str(name));

	return def && def->origin == FB_FROM_KAFKA ? def : NULL;
}

/* Checks a setting against a definition, which may be that of another config. */
static void check_value(struct cf_upgrade *upgrade, const struct cf_layer *layer, const struct cf_setting *setting,
			const struct fb_configdef *def)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;
	const struct fb_configdef *old = find(upgrade->source, layer, setting->name);
	bool is_dynamic = layer->place == CF_IN_CLUSTER || layer->place == CF_IN_BROKER;
	const char *message, *valid;

	/* Whether a class exists depends on the jars of the node. */
	if (!setting->value || def->sensitive || def->type == FB_CLASS)
		return;
	if (is_dynamic && fb_rejects_dynamic_repeats(upgrade->target, def, kw_str(setting->value), &snapshot->arena))
		message = "a dynamic list must not repeat an entry";
	else if (fb_config_parse_check(def, kw_str(setting->value), &snapshot->arena, &message))
		return;
	/* A typing error in a file: a guess could shorten retention, and the text may have swallowed a secret's line.
	 */
	if (old ? !is_valid(snapshot, old, kw_str(setting->value)) : strchr(setting->value, '=') != NULL) {
		cf_found(upgrade, setting->name, layer->resource,
			 "the value is malformed; `fakebroker --check --properties FILE` says why");
		return;
	}
	cf_found(upgrade, setting->name, layer->resource, message);
	valid = layer->node ? cf_inherited_pool_size(upgrade, layer->node, setting->name) : NULL;
	if (!valid)
		valid = cf_valid_value(snapshot, def, setting->value);
	/* Deleting a list that has entries could change where the node listens or stores its data. */
	if (valid || !setting->value[strspn(setting->value, ", ")])
		cf_remedy_set(upgrade, layer, setting->name, valid);
}

/* Ignoring an invalid dynamic value is harmless if every broker overrides it, or falls back to the same list. */
static bool is_redundant(struct cf_snapshot *snapshot, const struct cf_layer *layer, const struct cf_setting *setting,
			 const struct fb_configdef *def)
{
	const char *valid = setting->value ? cf_valid_value(snapshot, def, setting->value) : NULL;

	CF_EACH (node, snapshot->nodes) {
		const struct cf_setting *weaker = layer->node ? cf_layer_find(&snapshot->cluster, setting->name) : NULL;

		if (!node->is_broker || cf_node_resolve(snapshot, node, setting->name).layer != layer)
			continue;
		if (!weaker)
			weaker = cf_layer_find(&node->properties, setting->name);
		if (def->type != FB_LIST ||
		    !kw_str_eq(kw_str(weaker ? weaker->value : def->def), kw_str(valid ? valid : "")))
			return false;
	}
	return true;
}

static bool has_effect(struct cf_snapshot *snapshot, const struct cf_layer *layer, const struct cf_setting *setting,
		       const struct fb_configdef *def)
{
	if (!cf_layer_is_used(snapshot, layer, setting->name))
		return false;
	if (layer->place == CF_IN_PROPERTIES)
		return !fb_startup_ignores(kw_str(setting->name));
	return layer->place == CF_IN_TOPIC || !is_redundant(snapshot, layer, setting, def);
}

static void check_layers(struct cf_upgrade *upgrade, enum cf_precedence place)
{
	CF_EACH (layer, &upgrade->snapshot->cluster) {
		if (layer->place != place)
			continue;
		CF_EACH (setting, layer->settings) {
			const struct fb_configdef *def = find(upgrade->target, layer, setting->name);

			if (def && has_effect(upgrade->snapshot, layer, setting, def))
				check_value(upgrade, layer, setting, def);
		}
	}
}

void cf_if_invalid_static(struct cf_upgrade *upgrade)
{
	check_layers(upgrade, CF_IN_PROPERTIES);
}

void cf_if_invalid_dynamic(struct cf_upgrade *upgrade)
{
	check_layers(upgrade, CF_IN_CLUSTER);
	check_layers(upgrade, CF_IN_BROKER);
}

static bool is_inherited(const struct cf_snapshot *snapshot, const char *name)
{
	CF_EACH (node, snapshot->nodes)
		if (node->is_broker && !cf_layer_find(&node->dynamic, name))
			return true;
	return false;
}

void cf_if_invalid_overridden_default(struct cf_upgrade *upgrade)
{
	const struct cf_layer *cluster = &upgrade->snapshot->cluster;

	CF_EACH (setting, cluster->settings) {
		const struct fb_configdef *def = find(upgrade->target, cluster, setting->name);

		if (def && !is_inherited(upgrade->snapshot, setting->name))
			check_value(upgrade, cluster, setting, def);
	}
}

void cf_if_invalid_topic_config(struct cf_upgrade *upgrade)
{
	check_layers(upgrade, CF_IN_TOPIC);
}

/* Once the topic exists, it has its own segment.bytes, and the broker config has no further effect. */
void cf_if_invalid_segment_size(struct cf_upgrade *upgrade)
{
	const struct fb_configdef *def = fb_configdef_find(upgrade->target, FB_TOPIC, kw_str("segment.bytes"));

	if (cf_snapshot_find_topic(upgrade->snapshot, upgrade->hazard->argument))
		return;
	CF_EACH (node, upgrade->snapshot->nodes) {
		const struct cf_setting *setting = cf_layer_find(&node->properties, upgrade->hazard->config);

		if (node->is_broker && setting)
			check_value(upgrade, &node->properties, setting, def);
	}
}

/* ---- rules across several configs ---- */

struct startup {
	struct cf_upgrade *upgrade;
	const struct cf_server *node;
	struct cf_setting trial; /* replaces the setting of that name, unless the name is NULL */
	int broken;		 /* rules that fail */
};

/* A broker in ZooKeeper mode gets these configs with its migration, so they are unknown instead of missing. */
static bool comes_with_kraft(const struct cf_server *node, const char *name)
{
	const struct cf_setting *roles = cf_layer_find(&node->properties, "process.roles");

	return (!roles || (roles->value && !*roles->value)) &&
	       fb_list_has("process.roles,node.id,controller.listener.names,controller.quorum.voters", kw_str(name));
}

static bool look_up(void *arg, const char *name, struct kw_str *value)
{
	const struct startup *startup = arg;
	const struct cf_setting *setting = cf_layer_find(&startup->node->properties, name);
	const struct fb_configdef *def = find(startup->upgrade->target, &startup->node->properties, name);

	*value = KW_NULL_STR;
	if (comes_with_kraft(startup->node, name))
		return true;
	if (!setting)
		return false;
	*value = kw_str(setting->value);
	if (startup->trial.name && strcmp(startup->trial.name, name) == 0)
		*value = kw_str(startup->trial.value);
	/* An invalid value has its own finding. */
	if (def && !is_valid(startup->upgrade->snapshot, def, *value))
		*value = KW_NULL_STR;
	return true;
}

static void check_startup(struct startup *startup, int (*reject)(void *arg, const char *name, const char *message))
{
	struct cf_snapshot *snapshot = startup->upgrade->snapshot;

	fb_startup_check(&(struct fb_startup_config){
		.defs = startup->upgrade->target,
		.scope = FB_BROKER,
		.arena = &snapshot->arena,
		.fragment = !startup->node->is_known,
		.lookup = look_up,
		.reject = reject,
		.arg = startup,
	});
}

static int count_rule(void *arg, const char *name, const char *message)
{
	(void)name;
	(void)message;
	((struct startup *)arg)->broken++;
	return 0;
}

static bool breaks_fewer_rules(const struct startup *startup, const char *name, int64_t value)
{
	struct startup changed = {.upgrade = startup->upgrade, .node = startup->node, .trial.name = name};

	changed.trial.value = cf_snapshot_text(startup->upgrade->snapshot, "%" PRId64, value);
	check_startup(&changed, count_rule);
	return changed.broken < startup->broken;
}

/* If a number's default satisfies the rule, bisection finds the closest value that does. Addresses, names and the
 * configs that can also be dynamic, such as retention, are left to the operator. */
static int report_rule(void *arg, const char *name, const char *message)
{
	const struct startup *startup = arg;
	struct cf_upgrade *upgrade = startup->upgrade;
	const struct cf_layer *layer = &startup->node->properties;
	const struct fb_configdef *def = find(upgrade->source, layer, name);
	const struct cf_setting *setting = cf_layer_find(layer, name);

	cf_found(upgrade, name, layer->resource, message);
	if (!def || !setting || def->dynamic != FB_READ_ONLY)
		return 0;
	int64_t good = cf_value_number(def->def, 0), bad = cf_value_number(setting->value, 0);

	if (good <= 0 || bad <= 0 || !breaks_fewer_rules(startup, name, good))
		return 0;
	/* The closest legal heartbeat interval would leave no time before the session expires. */
	if (strstr(name, "heartbeat.interval"))
		bad = good;
	for (int64_t middle; (middle = good + (bad - good) / 2) != good;) {
		if (breaks_fewer_rules(startup, name, middle))
			good = middle;
		else
			bad = middle;
	}
	cf_remedy_set(upgrade, layer, name, cf_snapshot_text(upgrade->snapshot, "%" PRId64, good));
	return 0;
}

void cf_if_startup_rule_fails(struct cf_upgrade *upgrade)
{
	CF_EACH (node, upgrade->snapshot->nodes) {
		struct startup startup = {.upgrade = upgrade, .node = node};

		check_startup(&startup, count_rule);
		check_startup(&startup, report_rule);
	}
}

/* ---- removed configs and changed defaults ---- */

static void find_removed_topic_configs(struct cf_upgrade *upgrade, bool skip_explained)
{
	CF_EACH (topic, upgrade->snapshot->topics)
		CF_EACH (setting, topic->configs.settings) {
			if (fb_configdef_find(upgrade->target, FB_TOPIC, kw_str(setting->name)) ||
			    (skip_explained && cf_is_explained(upgrade, setting->name, topic->configs.resource)))
				continue;
			cf_found_setting(upgrade, &topic->configs, setting->name);
			if (cf_lacks_successors(upgrade, setting->name))
				cf_remedy_set_later(upgrade, CF_AFTER_3_9, &topic->configs, setting->name, NULL);
			else
				cf_remedy_set(upgrade, &topic->configs, setting->name, NULL);
		}
}

void cf_if_removed_topic_config(struct cf_upgrade *upgrade)
{
	find_removed_topic_configs(upgrade, false);
}

void cf_if_dropped_topic_config(struct cf_upgrade *upgrade)
{
	find_removed_topic_configs(upgrade, true);
}

void cf_if_removed_broker_config(struct cf_upgrade *upgrade)
{
	CF_EACH (layer, &upgrade->snapshot->cluster)
		CF_EACH (setting, layer->settings)
			if (layer->place != CF_IN_TOPIC && find(upgrade->source, layer, setting->name) &&
			    !find(upgrade->target, layer, setting->name) &&
			    !cf_is_explained(upgrade, setting->name, layer->resource))
				cf_found(upgrade, setting->name, layer->resource, NULL);
}

void cf_if_default_changes(struct cf_upgrade *upgrade)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;
	const struct fb_configdef *def = NULL;

	while ((def = fb_configdef_next(upgrade->target, FB_BROKER, def))) {
		const struct fb_configdef *old = fb_configdef_find(upgrade->source, FB_BROKER, kw_str(def->name));
		bool is_log_config = strncmp(def->name, "log.", strlen("log.")) == 0;

		if (!old || !old->def || !def->def || strcmp(old->def, def->def) == 0 || def->internal ||
		    cf_is_explained(upgrade, is_log_config ? def->name + strlen("log.") : def->name, NULL))
			continue;
		CF_EACH (node, snapshot->nodes)
			if (node->is_known && !cf_node_resolve(snapshot, node, def->name).layer)
				cf_found(upgrade, def->name, node->properties.resource,
					 cf_snapshot_text(snapshot, "\"%s\" becomes \"%s\"", old->def, def->def));
	}
}
