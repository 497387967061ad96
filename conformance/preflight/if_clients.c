/* Conditions on the requests in --capture and --request-log. */
#include "conformance/preflight/conditions.h"
#include "kw_messages.h"

void cf_if_removed_api_version(struct cf_upgrade *upgrade)
{
	for (size_t i = 0; i < upgrade->traffic.n; i++) {
		const struct cf_use *use = &upgrade->traffic.uses[i];

		if (use->kind == CF_USES_API)
			cf_found_client(upgrade, kw_api_name(use->api), use,
					cf_scratch_text(upgrade, "it sends version %d, and the oldest one served is %d",
							use->version,
							fb_release_api_versions(upgrade->release, use->api).min));
	}
}

static bool accepts(struct cf_upgrade *upgrade, const struct fb_configdefs *defs, const struct cf_use *use,
		    const char **message)
{
	const struct fb_configdef *def = fb_configdef_find(defs, FB_TOPIC, kw_str(use->name));

	*message = "the config was removed";
	return def && fb_config_parse_check(def, kw_str(use->value), &upgrade->snapshot->arena, message);
}

void cf_if_client_sets_invalid_config(struct cf_upgrade *upgrade)
{
	for (size_t i = 0; i < upgrade->traffic.n; i++) {
		const struct cf_use *use = &upgrade->traffic.uses[i];
		const char *message;

		if (use->kind == CF_SETS_TOPIC_CONFIG && accepts(upgrade, upgrade->source, use, &message) &&
		    !accepts(upgrade, upgrade->target, use, &message))
			cf_found_client(upgrade, use->name, use, message);
	}
}
