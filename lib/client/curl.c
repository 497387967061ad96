#include "lib/client/curl.h"

#include <dlfcn.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <sys/param.h>

#include "lib/client/wait.h"
#include "lib/security/keystore.h"

enum { MS_PER_S = 1000 };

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

static size_t on_data(char *p, size_t size, size_t n, void *body)
{
	kw_put(body, p, size * n);
	return ((struct kw_buf *)body)->failed ? 0 : size * n;
}

static int on_progress(void *arg, curl_off_t to_receive, curl_off_t received, curl_off_t to_send, curl_off_t sent)
{
	(void)arg;
	(void)to_receive;
	(void)received;
	(void)to_send;
	(void)sent;
	return kc_thread_is_cancelled();
}

void kc_curl_request(CURL *curl, const char *url, int64_t timeout_ms, struct kc_http_response *response)
{
	curl_off_t retry_after = 0;

	kw_buf_clear(&response->body);
	kc_curl.easy_setopt(curl, CURLOPT_URL, url);
	kc_curl.easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)MAX(timeout_ms, 1));
	kc_curl.easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_data);
	kc_curl.easy_setopt(curl, CURLOPT_WRITEDATA, &response->body);
	response->code = kc_curl.easy_perform(curl);
	kc_curl.easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &response->status);
	kc_curl.easy_getinfo(curl, CURLINFO_REDIRECT_URL, &response->redirect);
	kc_curl.easy_getinfo(curl, CURLINFO_RETRY_AFTER, &retry_after);
	response->retry_after_ms = MIN(retry_after, INT32_MAX) * MS_PER_S;
}

void kc_curl_allow_cancelling(CURL *curl)
{
	kc_curl.easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, on_progress);
	kc_curl.easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
}
