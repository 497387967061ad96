/* Conditions on SASL listeners. */
#include <strings.h>

#include "conformance/preflight/conditions.h"
#include "lib/config/parse.h"

static bool begins_with(const char *text, const char *prefix)
{
	return text && strncasecmp(text, prefix, strlen(prefix)) == 0;
}

void cf_if_sasl_mechanism(struct cf_upgrade *upgrade)
{
	size_t n = 0;
	const struct kw_str *mechanisms =
		fb_split_list(kw_str(upgrade->hazard->argument), &upgrade->snapshot->arena, &n);

	CF_EACH (node, upgrade->snapshot->nodes) {
		struct fb_node_configs configs = cf_node_configs(upgrade->snapshot, node);

		FB_EACH_LISTENER (listener, &configs)
			for (size_t i = 0; mechanisms && i < n; i++)
				if (node->is_broker && fb_listener_has_mechanism(&listener, mechanisms[i]))
					cf_found(upgrade, upgrade->hazard->config, node->properties.resource, NULL);
	}
}

/* ---- clients whose SCRAM login will fail ---- */

enum scram_use { NO_SCRAM, MAYBE_SCRAM, ONLY_SCRAM };

/* A request log names only the client's listener, which may offer several mechanisms. */
static enum scram_use scram_use_of(struct cf_upgrade *upgrade, const struct cf_use *use)
{
	bool has_scram = false, has_other = false;

	if (use->kind != CF_USES_SASL_LISTENER)
		return use->kind == CF_LOGS_IN && begins_with(use->name, "SCRAM-") ? ONLY_SCRAM : NO_SCRAM;
	CF_EACH (node, upgrade->snapshot->nodes) {
		struct fb_node_configs configs = cf_node_configs(upgrade->snapshot, node);
		struct fb_node_listener listener = fb_listener_in(&configs, use->name);
		const struct fb_node_setting *enabled = fb_listener_find(&listener, "", "sasl.enabled.mechanisms");

		for (const char *at = enabled ? enabled->value : NULL; node->is_broker && at; at = strchr(at, ',')) {
			at += strspn(at, ", \t");
			has_scram |= begins_with(at, "SCRAM-");
			has_other |= *at && !begins_with(at, "SCRAM-");
		}
	}
	if (!has_scram)
		return NO_SCRAM;
	return has_other ? MAYBE_SCRAM : ONLY_SCRAM;
}

static void find_old_librdkafka(struct cf_upgrade *upgrade, enum scram_use wanted)
{
	for (size_t i = 0; i < upgrade->traffic.n; i++) {
		const struct cf_use *use = &upgrade->traffic.uses[i];

		if (scram_use_of(upgrade, use) == wanted)
			cf_found_client(upgrade, upgrade->hazard->config, use,
					cf_scratch_text(upgrade, "it uses librdkafka %s", use->value));
	}
}

void cf_if_scram_login_fails(struct cf_upgrade *upgrade)
{
	find_old_librdkafka(upgrade, ONLY_SCRAM);
}

void cf_if_scram_login_may_fail(struct cf_upgrade *upgrade)
{
	find_old_librdkafka(upgrade, MAYBE_SCRAM);
}
