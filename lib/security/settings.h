/* TLS settings, by the property names of Kafka and librdkafka. */
#ifndef KASSAY_SECURITY_SETTINGS_H
#define KASSAY_SECURITY_SETTINGS_H

#include "lib/text/err.h"

/* X(symbol, name, librdkafka's name if it differs) */
#define KS_SETTINGS(X)                                                              \
	X(KS_TRUSTSTORE, "ssl.truststore.location", "ssl.ca.location")              \
	X(KS_TRUSTSTORE_PEM, "ssl.truststore.certificates", "ssl.ca.pem")           \
	X(KS_TRUSTSTORE_PASSWORD, "ssl.truststore.password", NULL)                  \
	X(KS_KEYSTORE, "ssl.keystore.location", "ssl.certificate.location")         \
	X(KS_KEYSTORE_PEM, "ssl.keystore.certificate.chain", "ssl.certificate.pem") \
	X(KS_KEYSTORE_PASSWORD, "ssl.keystore.password", NULL)                      \
	X(KS_KEY, "ssl.key.location", NULL)                                         \
	X(KS_KEY_PEM, "ssl.keystore.key", "ssl.key.pem")                            \
	X(KS_KEY_PASSWORD, "ssl.key.password", NULL)                                \
	X(KS_PROTOCOLS, "ssl.enabled.protocols", NULL)                              \
	X(KS_VERIFY_HOST, "ssl.endpoint.identification.algorithm", NULL)            \
	X(KS_VERIFY_PEER, "enable.ssl.certificate.verification", NULL)              \
	X(KS_CLIENT_AUTH, "ssl.client.auth", NULL)

enum ks_setting {
#define X(symbol, name, alias) symbol,
	KS_SETTINGS(X)
#undef X
		KS_NSETTINGS
};

/* Values are owned, and NULL until set. */
struct ks_settings {
	char *value[KS_NSETTINGS];
};

const char *ks_setting_name(enum ks_setting setting);
/* Returns 1 if name is a TLS setting, 0 if it is not, or KT_ENOMEM. */
int ks_settings_set(struct ks_settings *settings, const char *name, const char *value, struct kt_err *err);
/* NULL if the setting is unset or empty. */
const char *ks_settings_get(const struct ks_settings *settings, enum ks_setting setting);
/* Compares without regard to case; false if unset. */
bool ks_settings_equal(const struct ks_settings *settings, enum ks_setting setting, const char *value);
/* Whether a client verifies the server's certificate, and its host name. Both default to true. */
bool ks_verifies_peer(const struct ks_settings *settings);
bool ks_verifies_host(const struct ks_settings *settings);
void ks_settings_fini(struct ks_settings *settings);

#endif
