#include "lib/config/hazards.h"

#include <strings.h>

#define OAUTH_PACKAGE "org.apache.kafka.common.security.oauthbearer."
#define REMOVED_PACKAGE OAUTH_PACKAGE "secured."
#define JWKS_URL "sasl.oauthbearer.jwks.endpoint.url"
#define SERVER_HANDLER "sasl.server.callback.handler.class"
#define LOGIN_HANDLER "sasl.login.callback.handler.class"

static bool begins_with(const struct fb_node_setting *setting, const char *prefix)
{
	return setting && setting->value && strncasecmp(setting->value, prefix, strlen(prefix)) == 0;
}

static bool is_set(const struct fb_node_setting *setting)
{
	return setting && (!setting->value || *setting->value);
}

/* ARGUMENT is a class that needs ZooKeeper, with which Kafka 3.9 still runs it. */
static void if_zookeeper_class(const struct fb_hazard_search *search)
{
	const struct fb_node_configs *node = search->node;
	const struct fb_node_setting *class = fb_node_find(node, search->hazard->config);
	bool may_have_zookeeper = node->is_partial || is_set(fb_node_find(node, "zookeeper.connect")) ||
				  is_set(fb_node_find(node, "authorizer.zookeeper.url"));

	if (class && fb_list_has(class->value, kw_str(search->hazard->argument)) &&
	    !(may_have_zookeeper && fb_configdefs_before(search->defs, "4.0")))
		search->found(search, &(struct fb_hazard_finding){.config = class->name, .setting = class});
}

static void if_removed_oauth_class(const struct fb_hazard_search *search)
{
	const struct fb_node_configs *node = search->node;

	for (const struct fb_node_setting *setting = node->settings; setting; setting = setting->next) {
		struct fb_hazard_finding finding = {setting->name, setting, setting->name, NULL};

		if (!begins_with(setting, REMOVED_PACKAGE) || !fb_node_reads(node, setting->name))
			continue;
		finding.set_value = fb_node_text(node, OAUTH_PACKAGE "%s", setting->value + strlen(REMOVED_PACKAGE));
		search->found(search, &finding);
	}
}

static const struct fb_node_setting *find_oauth(const struct fb_node_listener *listener, const char *name)
{
	return fb_listener_find(listener, "oauthbearer.", name);
}

/* Another vendor's handler has its own rules. */
static bool uses_kafka_handler(const struct fb_node_listener *listener, const char *config)
{
	const struct fb_node_setting *handler = find_oauth(listener, config);

	return fb_listener_has_mechanism(listener, kw_str("OAUTHBEARER")) &&
	       (begins_with(handler, OAUTH_PACKAGE "OAuthBearer") || begins_with(handler, REMOVED_PACKAGE));
}

static void if_oauth_url(const struct fb_hazard_search *search)
{
	static const struct {
		const char *handler, *url;
	} uses[] = {{SERVER_HANDLER, JWKS_URL}, {LOGIN_HANDLER, "sasl.oauthbearer.token.endpoint.url"}};

	FB_EACH_LISTENER (listener, search->node)
		for (size_t i = 0; i < sizeof uses / sizeof *uses; i++) {
			const struct fb_node_setting *url = find_oauth(&listener, uses[i].url);

			if (uses_kafka_handler(&listener, uses[i].handler) && is_set(url))
				search->found(search,
					      &(struct fb_hazard_finding){.config = uses[i].url, .setting = url});
		}
}

/* CONFIG is unset, and so is the waiver ARGUMENT. */
static void if_unverified_claim(const struct fb_hazard_search *search)
{
	const struct fb_hazard *hazard = search->hazard;

	FB_EACH_LISTENER (listener, search->node) {
		const struct fb_node_setting *waiver = find_oauth(&listener, hazard->argument);
		const struct fb_node_setting *validator = find_oauth(&listener, "sasl.oauthbearer.jwt.validator.class");
		struct fb_hazard_finding finding = {.config = hazard->config, .set_value = "true"};

		if (!uses_kafka_handler(&listener, SERVER_HANDLER) ||
		    (validator && validator->value && !begins_with(validator, OAUTH_PACKAGE)) ||
		    !is_set(find_oauth(&listener, JWKS_URL)) || is_set(find_oauth(&listener, hazard->config)) ||
		    (waiver && !begins_with(waiver, "false")))
			continue;
		finding.set_name = fb_listener_config(&listener, "", hazard->argument);
		search->found(search, &finding);
	}
}

const struct fb_hazard fb_hazards[FB_HAZARDS] = {
#define FB_HAZARD(symbol, id, ...) [FB_HAZARD_##symbol] = {__VA_ARGS__},
#include "lib/config/hazards.def"
#undef FB_HAZARD
};
