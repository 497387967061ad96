/* Builds OpenSSL contexts from settings. */
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <string.h>

#include "lib/security/keystore.h"
#include "lib/security/tls.h"

static int fail_openssl(const char *operation, struct kt_err *err)
{
	const char *reason = ERR_reason_error_string(ERR_get_error());

	return kt_fail(err, KT_EUSAGE, "cannot %s: %s", operation, reason ? reason : "unknown OpenSSL error");
}

static bool trust(SSL_CTX *context, const struct ks_store *store)
{
	if (store->directory)
		return SSL_CTX_load_verify_dir(context, store->directory);
	if (!store->certificates)
		return ks_system_ca_file() ? SSL_CTX_load_verify_file(context, ks_system_ca_file())
					   : SSL_CTX_set_default_verify_paths(context);
	for (int i = 0; i < sk_X509_num(store->certificates); i++)
		if (!X509_STORE_add_cert(SSL_CTX_get_cert_store(context), sk_X509_value(store->certificates, i)))
			return false;
	/* As in Java, every certificate of a truststore is a trust anchor. */
	return X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
}

static int use_truststore(SSL_CTX *context, const struct ks_settings *settings, struct kt_err *err)
{
	struct ks_store store;
	int rc = ks_truststore_load(&store, settings, err);

	if (rc == 0 && !trust(context, &store))
		rc = fail_openssl("use the truststore", err);
	ks_store_fini(&store);
	return rc;
}

static int use_keystore(SSL_CTX *context, const struct ks_settings *settings, struct kt_err *err)
{
	struct ks_store store;
	int rc = ks_keystore_load(&store, settings, err);

	if (rc == 0 && store.key) {
		X509 *own = sk_X509_shift(store.certificates);

		if (!SSL_CTX_use_cert_and_key(context, own, store.key, store.certificates, 1))
			rc = fail_openssl("use the keystore", err);
		X509_free(own);
	}
	ks_store_fini(&store);
	return rc;
}

static int use_protocols(SSL_CTX *context, const struct ks_settings *settings, struct kt_err *err)
{
	const char *list = ks_settings_get(settings, KS_PROTOCOLS);
	bool v12 = !list || strstr(list, "TLSv1.2"), v13 = !list || strstr(list, "TLSv1.3");

	if (!v12 && !v13)
		return kt_fail(err, KT_EUSAGE, "ssl.enabled.protocols must include TLSv1.2 or TLSv1.3");
	SSL_CTX_set_min_proto_version(context, v12 ? TLS1_2_VERSION : TLS1_3_VERSION);
	SSL_CTX_set_max_proto_version(context, v13 ? TLS1_3_VERSION : TLS1_2_VERSION);
	return 0;
}

static SSL_CTX *context_new(const struct ks_settings *settings, int verify, struct kt_err *err)
{
	SSL_CTX *context = SSL_CTX_new(TLS_method());

	if (!context) {
		fail_openssl("initialize TLS", err);
		return NULL;
	}
	/* Frames carry their size, so truncation is noticed without close_notify, which many peers omit. */
	SSL_CTX_set_options(context, SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
	SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
					  SSL_MODE_RELEASE_BUFFERS);
	SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_num_tickets(context, 0);
	SSL_CTX_set_verify(context, verify, NULL);
	if (use_protocols(context, settings, err) || use_keystore(context, settings, err) ||
	    (verify != SSL_VERIFY_NONE && use_truststore(context, settings, err))) {
		SSL_CTX_free(context);
		return NULL;
	}
	return context;
}

SSL_CTX *ks_tls_client_context(const struct ks_settings *settings, struct kt_err *err)
{
	return context_new(settings, ks_verifies_peer(settings) ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, err);
}

/* Negative if ssl.client.auth is invalid. */
static int client_verification(const struct ks_settings *settings)
{
	if (ks_settings_equal(settings, KS_CLIENT_AUTH, "required"))
		return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
	if (ks_settings_equal(settings, KS_CLIENT_AUTH, "requested"))
		return SSL_VERIFY_PEER;
	if (!ks_settings_get(settings, KS_CLIENT_AUTH) || ks_settings_equal(settings, KS_CLIENT_AUTH, "none"))
		return SSL_VERIFY_NONE;
	return -1;
}

SSL_CTX *ks_tls_server_context(const struct ks_settings *settings, struct kt_err *err)
{
	int verify = client_verification(settings);
	SSL_CTX *context = NULL;

	if (!ks_settings_get(settings, KS_KEYSTORE) && !ks_settings_get(settings, KS_KEYSTORE_PEM))
		kt_fail(err, KT_EUSAGE, "TLS needs ssl.keystore.location or ssl.keystore.certificate.chain");
	else if (verify < 0)
		kt_fail(err, KT_EUSAGE, "ssl.client.auth must be required, requested or none");
	else
		context = context_new(settings, verify, err);
	if (!context || SSL_CTX_get0_privatekey(context))
		return context;
	kt_fail(err, KT_EUSAGE, "the keystore has no private key");
	SSL_CTX_free(context);
	return NULL;
}

void ks_tls_context_free(SSL_CTX *context)
{
	SSL_CTX_free(context);
}
