/* Conditions on one or two configs of a node. */
#include "conformance/preflight/conditions.h"
#include "lib/config/parse.h"
#include "lib/text/secret.h"

#define JMX_REPORTER "org.apache.kafka.common.metrics.JmxReporter"

static struct cf_resolved subject(const struct cf_upgrade *upgrade, const struct cf_server *node)
{
	return cf_node_resolve(upgrade->snapshot, node, upgrade->hazard->config);
}

static bool has(const struct cf_upgrade *upgrade, const struct cf_server *node, const char *name, const char *value)
{
	return fb_list_has(cf_node_resolve(upgrade->snapshot, node, name).value, kw_str(value));
}

static bool is_unset_on_broker(const struct cf_upgrade *upgrade, const struct cf_server *node)
{
	return node->is_broker && node->is_known && !subject(upgrade, node).layer;
}

struct node_search {
	struct cf_upgrade *upgrade;
	const struct cf_server *node;
};

static void found_in_node(const struct fb_hazard_search *search, const struct fb_hazard_finding *finding)
{
	const struct node_search *at = search->arg;
	struct cf_upgrade *upgrade = at->upgrade;
	const struct fb_node_setting *setting = finding->setting;
	bool is_url = search->hazard == &fb_hazards[FB_HAZARD_OAUTH_URL];
	const struct cf_layer *layer = setting && !is_url ? setting->origin : &at->node->properties;

	if (setting && !is_url)
		cf_found_setting(upgrade, layer, setting->name);
	else
		cf_found(upgrade, finding->config, layer->resource, NULL);
	/* The remedy needs the URLs of all nodes and listeners. */
	if (is_url && setting && setting->value && upgrade->finding)
		cf_add_to_set(upgrade, upgrade->finding->cautions,
			      cf_scratch_text(upgrade, "URL to allow: %s", KT_MASKED_URL(setting->value)));
	if (finding->set_name)
		cf_remedy_set(upgrade, layer, finding->set_name, finding->set_value);
}

void cf_if_node_hazard(struct cf_upgrade *upgrade)
{
	CF_EACH (node, upgrade->snapshot->nodes) {
		struct fb_node_configs configs = cf_node_configs(upgrade->snapshot, node);

		fb_hazard_search(&(struct fb_hazard_search){upgrade->hazard->of_node, &configs, upgrade->target,
							    found_in_node, &(struct node_search){upgrade, node}});
	}
}

void cf_if_value(struct cf_upgrade *upgrade)
{
	CF_EACH (node, upgrade->snapshot->nodes)
		if (has(upgrade, node, upgrade->hazard->config, upgrade->hazard->argument))
			cf_found_setting(upgrade, subject(upgrade, node).layer, upgrade->hazard->config);
}

void cf_if_unset(struct cf_upgrade *upgrade)
{
	CF_EACH (node, upgrade->snapshot->nodes)
		if (is_unset_on_broker(upgrade, node))
			cf_found(upgrade, upgrade->hazard->config, node->properties.resource, NULL);
}

/* Returns the list without its repeated entries, or NULL if it has none. */
static const char *without_repeats(struct cf_snapshot *snapshot, const char *list)
{
	size_t n = 0, kept = 0;
	const struct kw_str *entries = fb_split_list(kw_str(list), &snapshot->arena, &n);
	const char *unique = "";

	for (size_t i = 0; entries && i < n; i++)
		if (!fb_list_has(unique, entries[i]))
			unique = cf_snapshot_text(snapshot, "%s%s%.*s", unique, kept++ ? "," : "", FB_STR(entries[i]));
	return kept < n ? unique : NULL;
}

void cf_if_empty_or_repeating(struct cf_upgrade *upgrade)
{
	CF_EACH (node, upgrade->snapshot->nodes) {
		struct cf_resolved list = subject(upgrade, node);
		const char *unique = list.value ? without_repeats(upgrade->snapshot, list.value) : NULL;

		if (!node->is_broker || !list.value || (*list.value && !unique))
			continue;
		cf_found_setting(upgrade, list.layer, upgrade->hazard->config);
		cf_remedy_set(upgrade, list.layer, upgrade->hazard->config, unique);
	}
}

void cf_if_renamed(struct cf_upgrade *upgrade)
{
	const struct cf_hazard *hazard = upgrade->hazard;

	CF_EACH (node, upgrade->snapshot->nodes) {
		struct cf_resolved old = subject(upgrade, node);

		if (!old.layer || (old.value && !*old.value) ||
		    cf_node_resolve(upgrade->snapshot, node, hazard->argument).layer)
			continue;
		cf_found(upgrade, hazard->config, old.layer->resource,
			 cf_snapshot_text(upgrade->snapshot, "%s is not set%s", hazard->argument,
					  old.value ? ""
						    : "; if the hidden value is empty, show that with --properties"));
		if (old.layer == &node->properties)
			cf_remedy_rename(upgrade, node, hazard->config, hazard->argument);
	}
}

void cf_if_jmx_reporter_missing(struct cf_upgrade *upgrade)
{
	const char *name = upgrade->hazard->config;

	CF_EACH (node, upgrade->snapshot->nodes) {
		struct cf_resolved list = subject(upgrade, node);

		if (!list.value || has(upgrade, node, name, JMX_REPORTER) ||
		    has(upgrade, node, "auto.include.jmx.reporter", "false"))
			continue;
		cf_found_setting(upgrade, list.layer, name);
		cf_remedy_set(
			upgrade, list.layer, name,
			cf_snapshot_text(upgrade->snapshot, JMX_REPORTER "%s%s", *list.value ? "," : "", list.value));
	}
}

void cf_if_commit_acks_changed(struct cf_upgrade *upgrade)
{
	enum { ACKS_ALL = -1 };

	CF_EACH (node, upgrade->snapshot->nodes) {
		struct cf_resolved acks = subject(upgrade, node);

		if (!node->is_broker || cf_value_number(acks.value, ACKS_ALL) == ACKS_ALL)
			continue;
		cf_found_setting(upgrade, acks.layer, upgrade->hazard->config);
		cf_remedy_set(upgrade, acks.layer, upgrade->hazard->config, NULL);
	}
}

static int64_t new_default(const struct cf_upgrade *upgrade)
{
	return cf_value_number(fb_configdef_find(upgrade->target, FB_BROKER, kw_str(upgrade->hazard->config))->def, 0);
}

const char *cf_inherited_pool_size(const struct cf_upgrade *upgrade, const struct cf_server *node, const char *name)
{
	enum { INHERITED = -1 };

	if (!fb_list_has("remote.log.manager.copier.thread.pool.size,remote.log.manager.expiration.thread.pool.size",
			 kw_str(name)) ||
	    cf_value_number(cf_node_resolve(upgrade->snapshot, node, name).value, INHERITED) != INHERITED)
		return NULL;
	return cf_node_resolve(upgrade->snapshot, node, "remote.log.manager.thread.pool.size").value;
}

void cf_if_pool_size_inherited(struct cf_upgrade *upgrade)
{
	CF_EACH (node, upgrade->snapshot->nodes) {
		const char *size = cf_inherited_pool_size(upgrade, node, upgrade->hazard->config);

		if (!is_unset_on_broker(upgrade, node) ||
		    !has(upgrade, node, "remote.log.storage.system.enable", "true") || !size ||
		    cf_value_number(size, 0) == new_default(upgrade))
			continue;
		cf_found(upgrade, upgrade->hazard->config, node->properties.resource, NULL);
		cf_remedy_set(upgrade, &node->properties, upgrade->hazard->config, size);
	}
}

void cf_if_controller_default_differs(struct cf_upgrade *upgrade)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;
	const char *name = upgrade->hazard->config, *next = NULL;
	int now = (int)new_default(upgrade);

	CF_EACH (node, snapshot->nodes)
		if (node->is_controller && cf_value_number(subject(upgrade, node).value, now) != now)
			next = subject(upgrade, node).value;
	CF_EACH (node, snapshot->nodes) {
		if (!next || !is_unset_on_broker(upgrade, node) ||
		    has(upgrade, node, "auto.create.topics.enable", "false"))
			continue;
		cf_found(upgrade, name, node->properties.resource,
			 cf_snapshot_text(snapshot, "%d becomes %s", now, next));
		cf_remedy_set(upgrade, &node->properties, name, cf_snapshot_text(snapshot, "%d", now));
	}
}

void cf_if_byte_order_mark(struct cf_upgrade *upgrade)
{
	CF_EACH (node, upgrade->snapshot->nodes) {
		if (!node->marked_name)
			continue;
		cf_found(upgrade, node->marked_name, node->properties.resource, NULL);
		cf_remedy_edit(upgrade, node, "1s/^\\xef\\xbb\\xbf//");
	}
}
