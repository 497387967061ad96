/* KIP-1294's check on a Kafka that lacks it: the user's rules, at the metadata.version of the new release. */
#include <inttypes.h>

#include "conformance/preflight/conditions.h"
#include "lib/config/mvrules.h"
#include "lib/config/parse.h"
#include "lib/config/synonyms.h"

static void check_value(struct cf_upgrade *upgrade, const struct fb_configdef *def, const struct cf_layer *layer,
			const char *name, const char *value)
{
	const char *message;

	if (!fb_mv_check(def, upgrade->release->level, kw_str(value), &upgrade->snapshot->arena, &message))
		cf_found(upgrade, name, layer->resource, def->sensitive ? NULL : message);
}

static bool has_user_rule(const struct cf_upgrade *upgrade, const struct fb_configdef *def)
{
	const struct fb_configdef *own = def ? fb_configdef_find(upgrade->target, def->scope, kw_str(def->name)) : NULL;

	return def && !(own && own->nmv) && fb_mv_rule_at(def, upgrade->release->level);
}

static void check_settings(struct cf_upgrade *upgrade)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;

	CF_EACH (layer, &snapshot->cluster)
		CF_EACH (setting, layer->settings) {
			const struct fb_configdef *def =
				fb_configdef_find(upgrade->rules, cf_layer_scope(layer), kw_str(setting->name));

			if (!has_user_rule(upgrade, def))
				continue;
			if (setting->value)
				check_value(upgrade, def, layer, setting->name, setting->value);
			else
				cf_snapshot_miss(snapshot,
						 cf_snapshot_text(snapshot, "the config rule for %s on %s",
								  setting->name, layer->resource),
						 "Kafka hides the value; --properties shows a static one");
		}
}

/* Checks what a topic without its own value gets from a broker. */
static void check_inherited(struct cf_upgrade *upgrade, const struct fb_configdef *def, const struct cf_server *node)
{
	struct fb_names names = {0};

	if (def->synonym)
		fb_broker_names(kw_str(def->synonym), &names);
	for (size_t i = 0; i < names.n; i++) {
		struct cf_resolved set = cf_node_resolve(upgrade->snapshot, node, names.name[i].s);
		int64_t number = cf_value_number(set.value, 0);

		if (!set.value)
			continue;
		if (names.factor[i] > 1 && number <= INT32_MAX)
			set.value = cf_snapshot_text(upgrade->snapshot, "%" PRId64,
						     number < 0 ? -1 : number * names.factor[i]);
		check_value(upgrade, def, set.layer, names.name[i].s, set.value);
		return;
	}
	if (def->def)
		check_value(upgrade, def, &node->properties, def->synonym ? def->synonym : def->name, def->def);
}

static void check_defaults(struct cf_upgrade *upgrade, const struct fb_configdef *def)
{
	CF_EACH (node, upgrade->snapshot->nodes) {
		if (!node->is_broker || !node->is_known)
			continue;
		if (def->scope == FB_TOPIC)
			check_inherited(upgrade, def, node);
		else if (def->def && !cf_node_resolve(upgrade->snapshot, node, def->name).layer)
			check_value(upgrade, def, &node->properties, def->name, def->def);
	}
}

void cf_if_user_rule_fails(struct cf_upgrade *upgrade)
{
	static const enum fb_scope scopes[] = {FB_BROKER, FB_TOPIC, FB_GROUP, FB_CLIENT_METRICS};
	struct cf_snapshot *snapshot = upgrade->snapshot;
	int rules = 0;

	if (!upgrade->rules)
		return;
	check_settings(upgrade);
	for (size_t i = 0; i < sizeof scopes / sizeof *scopes; i++)
		for (const struct fb_configdef *def = NULL;
		     (def = fb_configdef_next(upgrade->rules, scopes[i], def));) {
			if (!has_user_rule(upgrade, def))
				continue;
			rules++;
			if (def->scope == FB_BROKER || def->scope == FB_TOPIC)
				check_defaults(upgrade, def);
			else
				cf_snapshot_miss(snapshot,
						 cf_snapshot_text(snapshot, "the config rule for %s", def->name),
						 "preflight reads only the configs of nodes and topics");
		}
	if (rules == 0)
		cf_snapshot_skip(
			snapshot, "the config rules of --rules",
			cf_snapshot_text(snapshot, "none applies at %s", fb_level_name(upgrade->release->level)));
}
