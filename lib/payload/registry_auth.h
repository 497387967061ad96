/* The credentials for a schema registry, from Confluent's client properties. */
#ifndef KASSAY_PAYLOAD_REGISTRY_AUTH_H
#define KASSAY_PAYLOAD_REGISTRY_AUTH_H

#include "lib/client/oauth.h"
#include "lib/text/props.h"
#include "lib/wire/arena.h"

/* A property of the registry may have this prefix. TLS properties need it, since those without it are the brokers'. */
#define KP_REGISTRY_PREFIX "schema.registry."

/* Each member may be NULL. */
struct kp_credentials {
	const char *user_info; /* USER:PASSWORD */
	const char *token;
	struct kc_oauth *oauth;			     /* supplies tokens instead; the caller frees it */
	const char *logical_cluster, *identity_pool; /* of Confluent Cloud */
};

/* The strings are in the arena. No token is requested yet; a failed request will be retried for retry_ms. */
int kp_credentials_read(struct kp_credentials *credentials, const struct kt_props *props, int retry_ms,
			struct kw_arena *arena, struct kt_err *err);
/* A property's value, with config providers applied and without surrounding blanks. NULL on error. */
const char *kp_property_value(const struct kt_props *props, const struct kt_prop *prop, struct kw_arena *arena,
			      struct kt_err *err);

#endif
