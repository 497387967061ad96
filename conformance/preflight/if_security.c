/* Conditions on SASL listeners. A listener's config can have the prefix of the listener, and also of the mechanism. */
#include <ctype.h>
#include <strings.h>

#include "conformance/preflight/conditions.h"
#include "lib/config/parse.h"
#include "lib/text/secret.h"

#define OAUTH_PACKAGE "org.apache.kafka.common.security.oauthbearer."
#define REMOVED_PACKAGE OAUTH_PACKAGE "secured."
#define JWKS_URL "sasl.oauthbearer.jwks.endpoint.url"
#define SERVER_HANDLER "sasl.server.callback.handler.class"
#define LOGIN_HANDLER "sasl.login.callback.handler.class"

struct listener {
	struct cf_upgrade *upgrade;
	const struct cf_server *node;
	const char *name; /* in lower case */
};

static bool begins_with(const char *text, const char *prefix)
{
	return text && strncasecmp(text, prefix, strlen(prefix)) == 0;
}

static const char *prefixed(const struct listener *listener, const char *mechanism, const char *name)
{
	return cf_snapshot_text(listener->upgrade->snapshot, "listener.name.%s.%s%s", listener->name, mechanism, name);
}

/* `mechanism` is "" or has a final dot. */
static struct cf_resolved resolve(const struct listener *listener, const char *mechanism, const char *name)
{
	const char *names[] = {prefixed(listener, mechanism, name), prefixed(listener, "", name), name};
	struct cf_resolved found = {0};

	for (size_t i = 0; !found.layer && i < sizeof names / sizeof *names; i++)
		found = cf_node_resolve(listener->upgrade->snapshot, listener->node, names[i]);
	return found;
}

static struct cf_resolved resolve_oauth(const struct listener *listener, const char *name)
{
	return resolve(listener, "oauthbearer.", name);
}

static bool is_set(struct cf_resolved config)
{
	return config.layer && (!config.value || *config.value);
}

static bool has_mechanism(const struct listener *listener, struct kw_str mechanism)
{
	struct cf_snapshot *snapshot = listener->upgrade->snapshot;
	const char *map = cf_node_resolve(snapshot, listener->node, "listener.security.protocol.map").value;
	const char *enabled = resolve(listener, "", "sasl.enabled.mechanisms").value;
	bool is_sasl = begins_with(listener->name, "SASL_");

	if (map)
		is_sasl = cf_value_lists(map, kw_str(cf_snapshot_text(snapshot, "%s:SASL_SSL", listener->name))) ||
			  cf_value_lists(map, kw_str(cf_snapshot_text(snapshot, "%s:SASL_PLAINTEXT", listener->name)));
	return is_sasl && cf_value_lists(enabled ? enabled : "GSSAPI", mechanism);
}

static const char *lower_case(struct cf_snapshot *snapshot, const char *text, size_t n)
{
	char *copy = kw_strndup(&snapshot->arena, text, n);

	for (char *c = copy; c && *c; c++)
		*c = (char)tolower((unsigned char)*c);
	return copy ? copy : "";
}

static void check_listeners(struct cf_upgrade *upgrade, void (*check)(const struct listener *listener))
{
	struct cf_snapshot *snapshot = upgrade->snapshot;

	CF_EACH (node, snapshot->nodes)
		for (const char *at = cf_node_resolve(snapshot, node, "listeners").value; at; at = strchr(at, ',')) {
			at += strspn(at, ", \t");
			check(&(struct listener){upgrade, node, lower_case(snapshot, at, strcspn(at, ":,"))});
		}
}

/* Another vendor's handler has its own rules. */
static bool uses_kafka_handler(const struct listener *listener, const char *config)
{
	const char *handler = resolve_oauth(listener, config).value;

	return has_mechanism(listener, kw_str("OAUTHBEARER")) &&
	       (begins_with(handler, OAUTH_PACKAGE "OAuthBearer") || begins_with(handler, REMOVED_PACKAGE));
}

static void check_mechanisms(const struct listener *listener)
{
	struct cf_upgrade *upgrade = listener->upgrade;
	size_t n = 0;
	const struct kw_str *mechanisms =
		fb_split_list(kw_str(upgrade->hazard->argument), &upgrade->snapshot->arena, &n);

	for (size_t i = 0; mechanisms && i < n; i++)
		if (listener->node->is_broker && has_mechanism(listener, mechanisms[i]))
			cf_found(upgrade, upgrade->hazard->config, listener->node->properties.resource, NULL);
}

void cf_if_sasl_mechanism(struct cf_upgrade *upgrade)
{
	check_listeners(upgrade, check_mechanisms);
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
		struct listener listener = {upgrade, node, lower_case(upgrade->snapshot, use->name, strlen(use->name))};

		for (const char *at = resolve(&listener, "", "sasl.enabled.mechanisms").value; node->is_broker && at;
		     at = strchr(at, ',')) {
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

/* ---- OAuth ---- */

static void check_url(const struct listener *listener, const char *handler, const char *url)
{
	struct cf_upgrade *upgrade = listener->upgrade;
	struct cf_resolved set = resolve_oauth(listener, url);

	if (!uses_kafka_handler(listener, handler) || !is_set(set))
		return;
	cf_found(upgrade, url, listener->node->properties.resource, NULL);
	if (set.value && upgrade->finding)
		cf_add_to_set(upgrade, upgrade->finding->cautions,
			      cf_scratch_text(upgrade, "URL to allow: %s", KT_MASKED_URL(set.value)));
}

static void check_urls(const struct listener *listener)
{
	check_url(listener, SERVER_HANDLER, JWKS_URL);
	check_url(listener, LOGIN_HANDLER, "sasl.oauthbearer.token.endpoint.url");
}

void cf_if_oauth_url(struct cf_upgrade *upgrade)
{
	check_listeners(upgrade, check_urls);
}

static void check_claim(const struct listener *listener)
{
	struct cf_upgrade *upgrade = listener->upgrade;
	const struct cf_hazard *hazard = upgrade->hazard;
	struct cf_resolved waiver = resolve_oauth(listener, hazard->argument);
	const char *validator = resolve_oauth(listener, "sasl.oauthbearer.jwt.validator.class").value;

	if (!uses_kafka_handler(listener, SERVER_HANDLER) || (validator && !begins_with(validator, OAUTH_PACKAGE)) ||
	    !is_set(resolve_oauth(listener, JWKS_URL)) || is_set(resolve_oauth(listener, hazard->config)) ||
	    (waiver.layer && !begins_with(waiver.value, "false")))
		return;
	cf_found(upgrade, hazard->config, listener->node->properties.resource, NULL);
	cf_remedy_set(upgrade, &listener->node->properties, prefixed(listener, "", hazard->argument), "true");
}

void cf_if_unverified_claim(struct cf_upgrade *upgrade)
{
	check_listeners(upgrade, check_claim);
}

void cf_if_removed_oauth_class(struct cf_upgrade *upgrade)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;

	CF_EACH (layer, &snapshot->cluster)
		CF_EACH (setting, layer->settings) {
			if (!begins_with(setting->value, REMOVED_PACKAGE) ||
			    !cf_layer_is_used(snapshot, layer, setting->name))
				continue;
			cf_found(upgrade, setting->name, layer->resource, setting->value);
			cf_remedy_set(upgrade, layer, setting->name,
				      cf_snapshot_text(snapshot, OAUTH_PACKAGE "%s",
						       setting->value + strlen(REMOVED_PACKAGE)));
		}
}
