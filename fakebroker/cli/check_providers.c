#include "fakebroker/cli/check_providers.h"

#include <stdio.h>

#include "lib/config/plugins.h"
#include "lib/config/startup_rules.h"
#include "fakebroker/hooks/options.h"

#define PREFIX "config.providers."
#define PACKAGE "org.apache.kafka.common.config.provider."

static bool declares(const struct kt_props *props, struct kw_str provider)
{
	const struct kt_prop *providers = kt_props_find(props, "config.providers");
	char entry[256], class_config[300];

	if (!providers)
		return fb_startup_is_fragment(props);
	for (const char *list = providers->value; kv_list_next(&list, entry, sizeof entry) > 0;) {
		snprintf(class_config, sizeof class_config, PREFIX "%s.class", entry);
		if (kw_str_is(provider, entry))
			return kt_props_find(props, class_config) || fb_startup_is_fragment(props);
	}
	return false;
}

bool fb_given_is_provided(const struct fb_given *given, const struct fb_properties_files *files)
{
	const struct kt_props *props = NULL;

	for (size_t i = 0; i < files->n; i++)
		if (files->v[i].file == given->file)
			props = &files->v[i].props;
	for (const char *at = strstr(given->value, "${"); at; at = strstr(at + 2, "${")) {
		struct kw_str name = {at + 2, (int32_t)strcspn(at + 2, ":}")};

		if (name.s[name.n] == ':' && strchr(name.s, '}') && (!props || declares(props, name)))
			return true;
	}
	return false;
}

bool fb_is_provider_setting(struct kw_str name)
{
	return (size_t)name.n > strlen(PREFIX) && memcmp(name.s, PREFIX, strlen(PREFIX)) == 0;
}

static bool is_kafka_provider(struct kw_str name)
{
	return kw_str_is(name, PACKAGE "FileConfigProvider") || kw_str_is(name, PACKAGE "DirectoryConfigProvider") ||
	       kw_str_is(name, PACKAGE "EnvVarConfigProvider");
}

/* Every release has these. */
static bool is_kafka_class(struct kw_str name, struct kw_str value)
{
	static const char *const classes[][2] = {
		{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
		{"metric.reporters", "org.apache.kafka.common.metrics.JmxReporter"},
		{"replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector"},
	};

	for (size_t i = 0; i < sizeof classes / sizeof *classes; i++)
		if (kw_str_is(name, classes[i][0]) && kw_str_is(value, classes[i][1]))
			return true;
	return false;
}

bool fb_names_class(const struct fb_configdefs *defs, enum fb_scope scope, struct kw_str name, struct kw_str value,
		    bool hooks)
{
	const struct fb_configdef *def = fb_configdef_find(defs, scope, name);

	if (fb_is_provider_setting(name))
		return !is_kafka_provider(value);
	if (!def || value.n == 0 || kw_str_eq(value, kw_str(def->def)) || is_kafka_class(name, value))
		return false;
	if (def->origin == FB_FROM_KAFKA || (hooks && def->origin == FB_FROM_KIT))
		return fb_configdef_names_class(def);
	return def->type == FB_CLASS;
}
