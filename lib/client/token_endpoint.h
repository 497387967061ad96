/* The client credentials grant of OAuth 2.0 (RFC 6749, section 4.4). */
#ifndef KASSAY_CLIENT_TOKEN_ENDPOINT_H
#define KASSAY_CLIENT_TOKEN_ENDPOINT_H

#include <stdint.h>

#include "lib/security/tls.h"

struct kc_token_endpoint {
	const char *url, *client_id, *client_secret;
	const char *scope; /* or NULL */
	bool urlencode;	   /* the id and secret, before they are put into the Authorization header */
	SSL_CTX *stores;   /* NULL for the system's CAs */
	bool verify_host;
};

/* Requests a token, which the caller frees, and retries briefly after transient failures. *lifetime_ms is 0 if the
 * response does not state it. Errors: KT_ENET, KT_EPEER, KT_ESYS, KT_ENOMEM; none quotes the secret. */
int kc_token_request(const struct kc_token_endpoint *endpoint, char **token, int64_t *lifetime_ms, struct kt_err *err);

#endif
