#include "conformance/preflight/upgrade.h"
#include "lib/text/secret.h"

void cf_add_to_set(struct cf_upgrade *upgrade, json_t *set, const char *text)
{
	if (json_object_set_new(set, text, json_true()) || upgrade->scratch.failed)
		upgrade->snapshot->arena.failed = true;
	kw_arena_reset(&upgrade->scratch);
}

void cf_found(struct cf_upgrade *upgrade, const char *config, const char *resource, const char *detail)
{
	struct cf_upgrade_finding **link = &upgrade->findings;

	while (*link && ((*link)->hazard != upgrade->hazard || strcmp((*link)->config, config) != 0))
		link = &(*link)->next;
	if (!*link && (*link = kw_alloc(&upgrade->snapshot->arena, sizeof **link)))
		**link = (struct cf_upgrade_finding){
			.hazard = upgrade->hazard,
			.config = config,
			.detail = detail ? cf_snapshot_text(upgrade->snapshot, "%s: %s", resource, detail) : NULL,
			.resources = json_object(),
			.clients = json_object(),
			.cautions = json_object(),
			.commands = json_object(),
			.changes_end = &(*link)->changes,
		};
	upgrade->finding = *link;
	if (*link)
		cf_add_to_set(upgrade, (*link)->resources, resource);
}

void cf_found_setting(struct cf_upgrade *upgrade, const struct cf_layer *layer, const char *name)
{
	const char *value = cf_layer_find(layer, name)->value;

	cf_found(upgrade, name, layer->resource,
		 value ? cf_scratch_text(upgrade, "%s=%s", name, KT_MASKED_CONFIG(name, value)) : NULL);
}

void cf_found_client(struct cf_upgrade *upgrade, const char *config, const struct cf_use *use, const char *detail)
{
	cf_found(upgrade, config, cf_scratch_text(upgrade, "client %s", *use->id ? use->id : "without an id"), detail);
	if (!upgrade->finding)
		return;
	json_t *client = json_pack("{ss ss? ss?}", "id", use->id, "address", *use->address ? use->address : NULL,
				   "principal", *use->principal ? use->principal : NULL);
	const char *key = kw_sprintf(&upgrade->scratch, "%s\n%s\n%s", use->id, use->address, use->principal);

	if (json_object_set_new(upgrade->finding->clients, key, client))
		upgrade->snapshot->arena.failed = true;
}

bool cf_is_explained(const struct cf_upgrade *upgrade, const char *config, const char *resource)
{
	CF_EACH (finding, upgrade->findings)
		if (finding->hazard != upgrade->hazard && strcmp(finding->config, config) == 0 &&
		    (!resource || json_object_get(finding->resources, resource)))
			return true;
	return false;
}

void cf_upgrade_fini(struct cf_upgrade *upgrade)
{
	CF_EACH (finding, upgrade->findings) {
		json_decref(finding->resources);
		json_decref(finding->clients);
		json_decref(finding->cautions);
		json_decref(finding->commands);
	}
	kw_arena_fini(&upgrade->scratch);
	cf_traffic_fini(&upgrade->traffic);
	fb_configdefs_free(upgrade->source);
	fb_configdefs_free(upgrade->target);
	fb_configdefs_free(upgrade->rules);
}
