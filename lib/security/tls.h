/* TLS 1.2 and 1.3 through OpenSSL, for clients and servers. */
#ifndef KASSAY_SECURITY_TLS_H
#define KASSAY_SECURITY_TLS_H

#include <openssl/types.h>

#include "lib/security/settings.h"
#include "lib/security/transport.h"

/* Load the stores and return a context that threads may share, or NULL with err. Without a truststore the system's
 * CAs are trusted. */
SSL_CTX *ks_tls_client_context(const struct ks_settings *settings, struct kt_err *err);
SSL_CTX *ks_tls_server_context(const struct ks_settings *settings, struct kt_err *err);
void ks_tls_context_free(SSL_CTX *context);

/* Turn a plain transport into a TLS one, whose handshake comes next. 0 or KT_ENOMEM. */
int ks_tls_connect(struct ks_transport *transport, SSL_CTX *context, const char *host, bool verify_host);
int ks_tls_accept(struct ks_transport *transport, SSL_CTX *context);

/* The cause of a read or write that failed with EPROTO; otherwise NULL. */
const char *ks_tls_failure(const struct ks_transport *transport);
/* True if the server asked this client for a certificate. In TLS 1.3 a rejection arrives only after the handshake. */
bool ks_tls_certificate_requested(const struct ks_transport *transport);
/* Writes the subject of the peer's certificate in RFC 2253 form. False if the peer sent none. */
bool ks_tls_peer_subject(const struct ks_transport *transport, char *subject, size_t size);

#endif
