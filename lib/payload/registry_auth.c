#include "lib/payload/registry_auth.h"

#include <stdlib.h>

#include "lib/client/login.h"
#include "lib/client/providers.h"
#include "lib/text/textfile.h"

struct reader {
	const struct kt_props *props;
	struct kw_arena *arena;
	struct kc_login login; /* collects SASL and OAuth settings */
	struct kt_err *err;
};

/* The registry's names for Kafka's OAuth properties. */
static const struct {
	const char *name, *sasl_name;
	bool is_required;
} oauth_properties[] = {
	{"bearer.auth.issuer.endpoint.url", "sasl.oauthbearer.token.endpoint.url", true},
	{"bearer.auth.client.id", "sasl.oauthbearer.client.credentials.client.id", true},
	{"bearer.auth.client.secret", "sasl.oauthbearer.client.credentials.client.secret", true},
	{"bearer.auth.scope", "sasl.oauthbearer.scope", false},
};

const char *kp_property_value(const struct kt_props *props, const struct kt_prop *prop, struct kw_arena *arena,
			      struct kt_err *err)
{
	char *resolved = NULL, *value = NULL;

	if (kc_property_resolve(props, prop->name, prop->value, &resolved, err) == 0)
		value = kw_strndup(arena, resolved, strlen(resolved));
	free(resolved);
	return value ? kt_trim(value) : NULL;
}

static bool starts_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* The last value with or without the prefix. As in Confluent's clients, an empty one is not set. */
static const char *get(const struct reader *reader, const char *name)
{
	for (size_t i = reader->props->n; i-- > 0;) {
		const struct kt_prop *prop = &reader->props->v[i];
		size_t prefix = starts_with(prop->name, KP_REGISTRY_PREFIX) ? strlen(KP_REGISTRY_PREFIX) : 0;
		const char *value;

		if (strcmp(prop->name + prefix, name) != 0)
			continue;
		value = kp_property_value(reader->props, prop, reader->arena, reader->err);
		if (value && *value)
			return value;
	}
	return NULL;
}

static void inherit_sasl(struct reader *reader)
{
	for (size_t i = 0; i < reader->props->n; i++) {
		const struct kt_prop *prop = &reader->props->v[i];
		const char *value;

		if ((starts_with(prop->name, "sasl.") || kc_oauth_is_property(prop->name)) &&
		    (value = kp_property_value(reader->props, prop, reader->arena, reader->err)))
			kc_login_set(&reader->login, prop->name, value, reader->err);
	}
}

static void read_basic(struct reader *reader, struct kp_credentials *credentials)
{
	const char *source = get(reader, "basic.auth.credentials.source");
	const struct kc_login *login = &reader->login;

	if (!source || strcasecmp(source, "USER_INFO") == 0 || strcasecmp(source, "URL") == 0) {
		credentials->user_info = get(reader, "basic.auth.user.info");
	} else if (strcasecmp(source, "SASL_INHERIT") == 0) {
		inherit_sasl(reader);
		if (login->user && login->password)
			credentials->user_info = kw_sprintf(reader->arena, "%s:%s", login->user, login->password);
		else
			kt_fail(reader->err, KT_EUSAGE,
				"basic.auth.credentials.source=SASL_INHERIT needs a username and a password in "
				"sasl.jaas.config");
	} else {
		kt_fail(reader->err, KT_EUSAGE, "basic.auth.credentials.source must be USER_INFO, URL or SASL_INHERIT");
	}
}

/* The registry's TLS properties, as the JAAS options that configure a token endpoint. */
static json_t *tls_options(const struct reader *reader)
{
	json_t *options = json_object();

	for (const struct kt_prop *prop = reader->props->v; prop < reader->props->v + reader->props->n; prop++)
		if (starts_with(prop->name, KP_REGISTRY_PREFIX "ssl."))
			json_object_set_new(
				options, prop->name + strlen(KP_REGISTRY_PREFIX),
				json_string(kp_property_value(reader->props, prop, reader->arena, reader->err)));
	return options;
}

static struct kc_oauth *read_oauth(struct reader *reader, bool inherits, int retry_ms)
{
	if (inherits)
		inherit_sasl(reader);
	for (size_t i = 0; i < sizeof oauth_properties / sizeof *oauth_properties; i++) {
		const char *value = get(reader, oauth_properties[i].name);

		if (value)
			kc_login_set(&reader->login, oauth_properties[i].sasl_name, value, reader->err);
		else if (!inherits && oauth_properties[i].is_required)
			kt_fail(reader->err, KT_EUSAGE, "bearer.auth.credentials.source=OAUTHBEARER needs %s",
				oauth_properties[i].name);
	}
	if (!inherits)
		json_object_set_new(reader->login.oauth_settings, KC_OAUTH_OPTIONS, tls_options(reader));
	json_object_set_new(reader->login.oauth_settings, KC_OAUTH_RETRY_LIMIT, json_sprintf("%d", retry_ms));
	return reader->err->code ? NULL : kc_oauth_new(reader->login.oauth_settings, reader->err);
}

int kp_credentials_read(struct kp_credentials *credentials, const struct kt_props *props, int retry_ms,
			struct kw_arena *arena, struct kt_err *err)
{
	struct reader reader = {.props = props, .arena = arena, .err = err};
	const char *source = get(&reader, "bearer.auth.credentials.source");

	read_basic(&reader, credentials);
	credentials->logical_cluster = get(&reader, "bearer.auth.logical.cluster");
	credentials->identity_pool = get(&reader, "bearer.auth.identity.pool.id");
	if (!source || strcasecmp(source, "STATIC_TOKEN") == 0)
		credentials->token = get(&reader, "bearer.auth.token");
	else if (strcasecmp(source, "OAUTHBEARER") == 0)
		credentials->oauth = read_oauth(&reader, false, retry_ms);
	else if (strcasecmp(source, "SASL_OAUTHBEARER_INHERIT") == 0)
		credentials->oauth = read_oauth(&reader, true, retry_ms);
	else
		kt_fail(err, KT_EUSAGE,
			"bearer.auth.credentials.source must be STATIC_TOKEN, OAUTHBEARER or SASL_OAUTHBEARER_INHERIT");
	kc_login_fini(&reader.login);
	return err->code;
}
