#include "lib/client/curl.h"

#include <dlfcn.h>
#include <openssl/ssl.h>
#include <pthread.h>

#include "lib/security/keystore.h"

struct kc_curl kc_curl;

static char failure[300];

static void load(void)
{
	void *library = dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
	bool found = library != NULL;

#define KC_X(name) found = found && (*(void **)&kc_curl.name = dlsym(library, "curl_" #name));
	KC_CURL_FUNCTIONS(KC_X)
#undef KC_X
	if (!found)
		snprintf(failure, sizeof failure, "%s", dlerror());
	else if (kc_curl.global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		snprintf(failure, sizeof failure, "libcurl's initialization failed");
}

CURL *kc_curl_open(struct kt_err *err)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	CURL *curl;

	pthread_once(&once, load);
	if (*failure) {
		kt_fail(err, KT_ESYS, "cannot load libcurl: %s", failure);
		return NULL;
	}
	if (!(curl = kc_curl.easy_init())) {
		kt_fail(err, KT_ENOMEM, "out of memory");
		return NULL;
	}
	kc_curl.easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
	kc_curl.easy_setopt(curl, CURLOPT_PROXY, ""); /* direct, like the Kafka connections */
	kc_curl.easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
	if (ks_system_ca_file())
		kc_curl.easy_setopt(curl, CURLOPT_CAINFO, ks_system_ca_file());
	return curl;
}

/* libcurl reads no Java keystores, so its context borrows the stores that lib/security has loaded. */
static CURLcode share_stores(CURL *curl, void *context, void *loaded)
{
	X509 *certificate = SSL_CTX_get0_certificate(loaded);
	STACK_OF(X509) *chain = NULL;

	(void)curl;
	SSL_CTX_set1_verify_cert_store(context, SSL_CTX_get_cert_store(loaded));
	X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context),
				    X509_VERIFY_PARAM_get_flags(SSL_CTX_get0_param(loaded)));
	SSL_CTX_get0_chain_certs(loaded, &chain);
	if (certificate && !SSL_CTX_use_cert_and_key(context, certificate, SSL_CTX_get0_privatekey(loaded), chain, 1))
		return CURLE_SSL_CERTPROBLEM;
	return CURLE_OK;
}

bool kc_curl_use_stores(CURL *curl, SSL_CTX *context)
{
	/* share_stores() replaces curl's default trust store, which may not exist. */
	kc_curl.easy_setopt(curl, CURLOPT_CAINFO, NULL);
	kc_curl.easy_setopt(curl, CURLOPT_CAPATH, NULL);
	return kc_curl.easy_setopt(curl, CURLOPT_SSL_CTX_FUNCTION, share_stores) == CURLE_OK &&
	       kc_curl.easy_setopt(curl, CURLOPT_SSL_CTX_DATA, context) == CURLE_OK;
}
