#include "lib/client/login.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/mman.h>

#include "lib/security/keystore.h"
#include "lib/text/jaas.h"

static const char *const protocols[2][2] = {{"PLAINTEXT", "SSL"}, {"SASL_PLAINTEXT", "SASL_SSL"}}; /* [sasl][tls] */

const char *kc_mechanism_name(enum kc_mechanism mechanism)
{
	static const char *const names[] = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"};

	return names[mechanism];
}

/* ---- properties ---- */

static int keep(char **at, const char *value, struct kt_err *err)
{
	char *copy = strdup(value);

	if (!copy)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	free(*at);
	*at = copy;
	return 1;
}

/* The part of an invalid value that a message may quote. The rest may be a second property, such as a password. */
static int first_word_length(const char *value)
{
	return (int)strcspn(value, " \t=,;");
}

static const char *ellipsis(const char *value)
{
	return value[first_word_length(value)] ? " ..." : "";
}

static int set_protocol(struct kc_login *login, const char *value, struct kt_err *err)
{
	bool sasl = strncasecmp(value, "SASL_", strlen("SASL_")) == 0;
	bool tls = strcasecmp(value, protocols[sasl][true]) == 0;

	if (strcasecmp(value, protocols[sasl][tls]) != 0)
		return kt_fail(err, KT_ERANGE,
			       "security.protocol must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL, not \"%.*s%s\"",
			       first_word_length(value), value, ellipsis(value));
	login->sasl = sasl;
	login->tls = tls;
	return 1;
}

static int set_mechanism(struct kc_login *login, const char *value, struct kt_err *err)
{
	for (enum kc_mechanism mechanism = KC_PLAIN; mechanism <= KC_OAUTHBEARER; mechanism++) {
		if (strcasecmp(value, kc_mechanism_name(mechanism)) == 0) {
			login->mechanism = mechanism;
			return 1;
		}
	}
	return kt_fail(err, KT_ERANGE,
		       "sasl.mechanism must be PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER, not \"%.*s%s\"",
		       first_word_length(value), value, ellipsis(value));
}

static int set_oauth(struct kc_login *login, const char *name, const char *value, struct kt_err *err)
{
	if (!login->oauth_settings)
		login->oauth_settings = json_object();
	if (json_object_set_new_nocheck(login->oauth_settings, name, json_string_nocheck(value)))
		return kt_fail(err, KT_ENOMEM, "out of memory");
	return 1;
}

/* The options of OAuthBearerLoginModule replace those of an earlier entry. */
static int set_oauth_options(struct kc_login *login, const struct kt_jaas *jaas, struct kt_err *err)
{
	json_t *options = json_object();
	int rc = set_oauth(login, KC_OAUTH_OPTIONS, "", err);

	for (size_t i = 0; i < jaas->n; i++)
		if (json_object_set_new_nocheck(options, jaas->v[i].name, json_string_nocheck(jaas->v[i].value)))
			rc = KT_ENOMEM;
	if (json_object_set_new(login->oauth_settings, KC_OAUTH_OPTIONS, options) || rc < 0)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	return 1;
}

static int set_user(struct kc_login *login, const char *value, struct kt_err *err)
{
	return keep(&login->user, value, err);
}

static int set_password(struct kc_login *login, const char *value, struct kt_err *err)
{
	return keep(&login->password, value, err);
}

static int set_jaas(struct kc_login *login, const char *value, struct kt_err *err)
{
	struct kt_jaas jaas;
	struct kt_err why = {0};
	const char *user, *password, *tokenauth;
	int rc = kt_jaas_parse(&jaas, value, strlen(value), &why);

	if (rc == 0 && strstr(jaas.module, "OAuthBearer")) {
		rc = set_oauth_options(login, &jaas, &why);
	} else if (rc == 0 && strstr(jaas.module, "Krb5")) {
		rc = kt_fail(&why, KT_ERANGE, "Kerberos is not supported");
	} else if (rc == 0) {
		login->scram_module = strstr(jaas.module, "Scram") != NULL;
		tokenauth = kt_jaas_find(&jaas, "tokenauth");
		login->delegation_token = tokenauth && strcasecmp(tokenauth, "true") == 0;
		user = kt_jaas_find(&jaas, "username");
		password = kt_jaas_find(&jaas, "password");
		if (!user || !password)
			rc = kt_fail(&why, KT_ERANGE, "the options 'username' and 'password' are required");
		else if ((rc = set_user(login, user, &why)) > 0)
			rc = set_password(login, password, &why);
	}
	kt_jaas_fini(&jaas);
	return rc < 0 ? kt_fail(err, rc, "sasl.jaas.config: %s", why.text) : rc;
}

int kc_login_set(struct kc_login *login, const char *name, const char *value, struct kt_err *err)
{
	static const struct {
		const char *name;
		int (*set)(struct kc_login *login, const char *value, struct kt_err *err);
	} properties[] = {
		{"security.protocol", set_protocol}, {"sasl.mechanism", set_mechanism},
		{"sasl.mechanisms", set_mechanism},  {"sasl.username", set_user},
		{"sasl.password", set_password},     {"sasl.jaas.config", set_jaas},
	};

	json_object_del(login->problems, name);
	if (strcmp(name, "ssl.keystore.type") == 0 && strcasecmp(value, "PKCS11") == 0)
		return kt_fail(err, KT_ERANGE, "ssl.keystore.type PKCS11 is not supported; the key must be in a file");
	if (kc_oauth_is_property(name))
		return set_oauth(login, name, value, err);
	for (size_t i = 0; i < sizeof properties / sizeof *properties; i++)
		if (strcmp(properties[i].name, name) == 0)
			return properties[i].set(login, value, err);
	return ks_settings_set(&login->ssl, name, value, err);
}

bool kc_login_lacks_root(const struct kc_login *login)
{
	struct ks_store trusted = {0};
	bool lacks = login->tls && ks_truststore_load(&trusted, &login->ssl, NULL) == 0 && trusted.certificates;

	for (int i = 0; lacks && i < sk_X509_num(trusted.certificates); i++)
		lacks = X509_self_signed(sk_X509_value(trusted.certificates, i), 0) <= 0;
	ks_store_fini(&trusted);
	return lacks;
}

const struct kc_login *kc_login_for_controller(const struct kc_login *login)
{
	return login && login->controller ? login->controller : login;
}

/* ---- checking ---- */

/* An unsupported mechanism is the cause of other problems, so it comes first. */
static int check_problems(const struct kc_login *login, struct kt_err *err)
{
	json_t *problem = json_object_get(login->problems, "sasl.mechanism");
	const char *name;

	if (problem && login->sasl)
		return kt_fail(err, KT_EUSAGE, "%s", json_string_value(problem));
	json_object_foreach (login->problems, name, problem)
		if (strstr(name, "ssl.") ? login->tls : login->sasl)
			return kt_fail(err, KT_EUSAGE, "%s", json_string_value(problem));
	return 0;
}

static int check_sasl(struct kc_login *login, struct kt_err *err)
{
	char *token = NULL;
	int rc = 0;

	if (login->mechanism == KC_OAUTHBEARER)
		rc = (login->oauth = kc_oauth_new(login->oauth_settings, err)) ?
			kc_oauth_token(login->oauth, &token, err) : KT_EUSAGE;
	else if (login->scram_module && login->mechanism == KC_PLAIN)   /* PLAIN would reveal the password */
		rc = kt_fail(err, KT_EUSAGE, "sasl.jaas.config uses ScramLoginModule, but sasl.mechanism is PLAIN or "
			     "not set; set it to SCRAM-SHA-256 or SCRAM-SHA-512");
	else if (!login->user || !login->password)
		rc = kt_fail(err, KT_EUSAGE, "security.protocol=%s needs a user name and a password, in "
			     "sasl.jaas.config or in sasl.username and sasl.password",
			     login->tls ? "sasl_ssl" : "sasl_plaintext");
	free(token);
	return rc;
}

/* librdkafka sends intermediate certificates only from a PEM file. This one never reaches a disk. */
static int write_identity(struct kc_login *login, struct kt_err *err)
{
	struct ks_store store;
	int rc = ks_keystore_load(&store, &login->ssl, err);

	if (rc == 0 && !store.key && ks_settings_get(&login->ssl, KS_KEYSTORE))
		fputs("warning: the keystore has no private key, so no client certificate is sent\n", stderr);
	if (rc == 0 && store.key) {
		char *pem = ks_store_pem(&store);

		login->identity = fdopen(memfd_create("keystore", MFD_CLOEXEC), "w");
		if (!pem || !login->identity || fputs(pem, login->identity) < 0 || fflush(login->identity))
			rc = kt_fail(err, KT_ESYS, "cannot copy the keystore to an in-memory file: %s",
				     strerror(errno));
		free(pem);
	}
	ks_store_fini(&store);
	return rc;
}

static void unload_stores(struct kc_login *login)
{
	ks_tls_context_free(login->context);
	if (login->identity)
		fclose(login->identity);
	kc_oauth_free(login->oauth);
	login->oauth = NULL;
	login->context = NULL;
	login->identity = NULL;
}

int kc_login_check(struct kc_login *login, struct kt_err *err)
{
	int rc = check_problems(login, err);

	unload_stores(login);
	if (rc == 0 && login->sasl)
		rc = check_sasl(login, err);
	if (rc == 0 && login->tls) {
		login->context = ks_tls_client_context(&login->ssl, err);
		rc = login->context ? write_identity(login, err) : KT_EUSAGE;
	}
	return rc == 0 && login->controller ? kc_login_check(login->controller, err) : rc;
}

void kc_login_fini(struct kc_login *login)
{
	if (login->controller)
		kc_login_fini(login->controller);
	unload_stores(login);
	ks_settings_fini(&login->ssl);
	free(login->controller);
	json_decref(login->oauth_settings);
	json_decref(login->problems);
	free(login->user);
	free(login->password);
	memset(login, 0, sizeof *login);
}

/* ---- librdkafka's properties ---- */

static int export_properties(const struct kc_login *login, const char *ca_directory, const char *ca_pem,
			     kc_property_fn *set, void *arg, struct kt_err *err)
{
	char identity[32];
	const char *const properties[][2] = {
		{"security.protocol", protocols[login->sasl][login->tls]},
		{"sasl.mechanism", login->sasl ? kc_mechanism_name(login->mechanism) : NULL},
		{"sasl.username", login->sasl ? login->user : NULL},
		{"sasl.password", login->sasl ? login->password : NULL},
		{"ssl.ca.location", ca_directory || ca_pem || !login->tls ? ca_directory : ks_system_ca_file()},
		{"ssl.ca.pem", ca_pem},
		{"ssl.certificate.location", login->identity ? identity : NULL},
		{"ssl.key.location", login->identity ? identity : NULL},
		{"ssl.endpoint.identification.algorithm", ks_verifies_host(&login->ssl) ? "https" : "none"},
		{"enable.ssl.certificate.verification", ks_verifies_peer(&login->ssl) ? "true" : "false"},
	};
	int rc = 0;

	if (login->identity)
		snprintf(identity, sizeof identity, "/proc/self/fd/%d", fileno(login->identity));
	for (size_t i = 0; rc == 0 && i < sizeof properties / sizeof *properties; i++)
		if (properties[i][1])
			rc = set(arg, properties[i][0], properties[i][1], err);
	return rc;
}

int kc_login_export(const struct kc_login *login, kc_property_fn *set, void *arg, struct kt_err *err)
{
	struct ks_store trusted = {0};
	char *pem = NULL;
	int rc = login->tls ? ks_truststore_load(&trusted, &login->ssl, err) : 0;

	if (rc == 0 && login->delegation_token)
		rc = kt_fail(err, KT_EUSAGE, "librdkafka does not support delegation tokens");
	if (rc == 0 && trusted.certificates && !(pem = ks_store_pem(&trusted)))
		rc = kt_fail(err, KT_ENOMEM, "out of memory");
	if (rc == 0)
		rc = export_properties(login, trusted.directory, pem, set, arg, err);
	free(pem);
	ks_store_fini(&trusted);
	return rc;
}
