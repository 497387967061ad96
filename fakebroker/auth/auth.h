/* A broker's listeners and their security, by Kafka's config names.
 *
 * A SASL listener accepts ApiVersions and SaslHandshake first, then the client's tokens: in SaslAuthenticate requests
 * after SaslHandshake 1, as bare frames after SaslHandshake 0. Any other request before that closes the connection. On
 * an SSL listener the principal is the subject of the client's certificate. All other clients are User:ANONYMOUS.
 */
#ifndef KASSAY_FAKEBROKER_AUTH_AUTH_H
#define KASSAY_FAKEBROKER_AUTH_AUTH_H

#include "fakebroker/config/values.h"
#include "lib/security/tls.h"
#include "lib/text/address.h"
#include "lib/text/jaas.h"

#define FB_ANONYMOUS "User:ANONYMOUS"

/* SecurityProtocol's ids, as brokers register them. */
enum fb_protocol { FB_PLAINTEXT, FB_SSL, FB_SASL_PLAINTEXT, FB_SASL_SSL };

extern const char *const fb_protocol_names[FB_SASL_SSL + 1];

/* The SCRAM mechanisms have the values of enum ks_scram_hash. */
enum fb_mechanism { FB_PLAIN, FB_SCRAM_SHA_256, FB_SCRAM_SHA_512, FB_NMECHANISMS };

extern const char *const fb_mechanism_names[FB_NMECHANISMS];
/* FB_NMECHANISMS if it is not served. */
enum fb_mechanism fb_mechanism_find(struct kw_str name);

enum { FB_MAX_LISTENERS = 8 };

/* An entry of advertised.listeners. An empty host stands for the node's, and port 0 for the bound one. */
struct fb_advertised {
	char host[KT_HOST_MAX];
	int port;
};

/* A broker's listener; read at the start and never changed, except for `advertised`. */
struct fb_auth {
	char name[64];               /* of the listener */
	int port;                    /* as configured, then as bound */
	bool names_loopback;         /* as the host of its entry */
	struct fb_advertised advertised; /* guarded by the cluster's lock */
	enum fb_protocol protocol;
	SSL_CTX *tls;                /* or NULL */
	bool needs_certificate;      /* ssl.client.auth=required */
	bool has_truststore;         /* otherwise the system's CAs are trusted */
	int32_t max_token;           /* sasl.server.max.receive.size */
	int64_t session_ms;          /* connections.max.reauth.ms; 0 = unlimited */
	bool enabled[FB_NMECHANISMS];
	struct kt_jaas jaas[FB_NMECHANISMS];   /* option user_NAME is NAME's password */
};

static inline bool fb_auth_has_sasl(const struct fb_auth *auth)
{
	return auth->protocol == FB_SASL_PLAINTEXT || auth->protocol == FB_SASL_SSL;
}

/* Reads entry `index` of a broker's `listeners`, not counting the controller's, and loads its stores. KT_EABSENT past
 * the last; other errors name the configuration. fb_auth_fini() may be called whatever the outcome. */
int fb_auth_init(struct fb_auth *auth, const struct fb_configs *configs, int32_t node, size_t index,
		 struct kt_err *err);
void fb_auth_fini(struct fb_auth *auth);

/* Judges a PLAIN token. NULL and *user, in arena, when it is good; otherwise Kafka's message, in arena or constant. */
const char *fb_auth_plain(const struct fb_auth *auth, const uint8_t *token, size_t n, struct kw_arena *arena,
			  const char **user);

/* ---- a connection ---- */

enum fb_auth_state {
	FB_AUTH_FIRST,               /* ApiVersions or SaslHandshake is expected */
	FB_AUTH_HANDSHAKE,           /* SaslHandshake is */
	FB_AUTH_TOKEN,               /* a bare token is, after SaslHandshake 0 */
	FB_AUTH_REQUEST,             /* SaslAuthenticate is, after SaslHandshake 1 */
	FB_AUTH_DONE,
};

#endif
