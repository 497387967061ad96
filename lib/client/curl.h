/* libcurl, loaded on first use. Linking it and its 25 libraries would nearly double the time that fakebroker takes to
 * start, and most runs make no HTTP request. */
#ifndef KASSAY_CLIENT_CURL_H
#define KASSAY_CLIENT_CURL_H

#include <curl/curl.h>
#include <openssl/types.h>

#include "lib/text/err.h"
#include "lib/wire/buf.h"

/* clang-format off */
#define KC_CURL_FUNCTIONS(X) \
	X(global_init) X(free) X(easy_init) X(easy_cleanup) X(easy_setopt) X(easy_getinfo) X(easy_perform) \
	X(easy_escape) X(easy_strerror)
/* clang-format on */

/* Valid once kc_curl_open() has returned a handle: kc_curl.easy_perform() is curl_easy_perform(). */
extern struct kc_curl {
#define KC_X(name) __typeof__(curl_##name) *(name);
	KC_CURL_FUNCTIONS(KC_X)
#undef KC_X
} kc_curl;

/* A new handle for HTTP and HTTPS, without a proxy and without signals. NULL with KT_ESYS or KT_ENOMEM. */
CURL *kc_curl_open(struct kt_err *err);
/* Makes HTTPS use the truststore and keystore of a context that outlives the handle. False if libcurl lacks OpenSSL. */
bool kc_curl_use_stores(CURL *curl, SSL_CTX *context);

/* Zeroed at first, except for body.max. The body needs kw_buf_fini(). */
struct kc_http_response {
	CURLcode code; /* CURLE_WRITE_ERROR if the body exceeds its limit */
	long status;
	int64_t retry_after_ms; /* 0 without the header Retry-After */
	const char *redirect;	/* its target, until the handle's next use; or NULL */
	struct kw_buf body;
};

/* Sends the request that the handle is set up for. Does not follow a redirect, which would disclose the credentials. */
void kc_curl_request(CURL *curl, const char *url, int64_t timeout_ms, struct kc_http_response *response);
/* Makes the handle's requests end within a second when their thread is cancelled; see wait.h. */
void kc_curl_allow_cancelling(CURL *curl);

#endif
