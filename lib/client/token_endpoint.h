/* The client credentials grant of OAuth 2.0 (RFC 6749, section 4.4). */
#ifndef KASSAY_CLIENT_TOKEN_ENDPOINT_H
#define KASSAY_CLIENT_TOKEN_ENDPOINT_H

#include <stdint.h>

#include "lib/security/tls.h"

struct kc_token_endpoint {
	const char *url, *client_id, *client_secret;
	const char *scope; /* or NULL */
	bool urlencode;	   /* the id, the secret and the scope; as in Java, they are otherwise sent as they are */
	SSL_CTX *stores;   /* NULL for the system's CAs */
	bool verify_host;
	int64_t backoff_ms; /* the first pause between attempts, which then doubles */
	int64_t retry_ms;   /* no attempt begins later than this after the first */
};

/* Requests a token, which the caller frees, and retries after transient failures. *lifetime_ms is 0 if the
 * response does not state it. Errors: KT_ENET, KT_EPEER, KT_ESYS, KT_ENOMEM; none quotes the secret. */
int kc_token_request(const struct kc_token_endpoint *endpoint, char **token, int64_t *lifetime_ms, struct kt_err *err);

#endif
