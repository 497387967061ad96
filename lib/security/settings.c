#include "lib/security/settings.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

static const struct {
	const char *name, *alias;
} names[] = {
#define X(symbol, name, alias) {name, alias},
	KS_SETTINGS(X)
#undef X
};

const char *ks_setting_name(enum ks_setting setting)
{
	return names[setting].name;
}

int ks_settings_set(struct ks_settings *settings, const char *name, const char *value, struct kt_err *err)
{
	for (int i = 0; i < KS_NSETTINGS; i++) {
		if (strcmp(name, names[i].name) == 0 || (names[i].alias && strcmp(name, names[i].alias) == 0)) {
			free(settings->value[i]);
			settings->value[i] = strdup(value);
			return settings->value[i] ? 1 : kt_fail(err, KT_ENOMEM, "out of memory");
		}
	}
	/* The type of a store is recognized from its content. */
	return strcmp(name, "ssl.keystore.type") == 0 || strcmp(name, "ssl.truststore.type") == 0;
}

const char *ks_settings_get(const struct ks_settings *settings, enum ks_setting setting)
{
	const char *value = settings->value[setting];

	return value && *value ? value : NULL;
}

bool ks_settings_equal(const struct ks_settings *settings, enum ks_setting setting, const char *value)
{
	return settings->value[setting] && strcasecmp(settings->value[setting], value) == 0;
}

bool ks_verifies_peer(const struct ks_settings *settings)
{
	return !ks_settings_equal(settings, KS_VERIFY_PEER, "false");
}

bool ks_verifies_host(const struct ks_settings *settings)
{
	return !ks_settings_equal(settings, KS_VERIFY_HOST, "") && !ks_settings_equal(settings, KS_VERIFY_HOST, "none");
}

void ks_settings_fini(struct ks_settings *settings)
{
	for (int i = 0; i < KS_NSETTINGS; i++)
		free(settings->value[i]);
	*settings = (struct ks_settings){0};
}
