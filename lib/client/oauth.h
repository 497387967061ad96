/* OAUTHBEARER tokens: from a file, from a token endpoint by client credentials (KIP-768), or unsecured (KIP-255). */
#ifndef KASSAY_CLIENT_OAUTH_H
#define KASSAY_CLIENT_OAUTH_H

#include <jansson.h>

#include "lib/text/err.h"

/* The member of the settings that holds the options of OAuthBearerLoginModule, as an object. */
#define KC_OAUTH_OPTIONS "options"

#define KC_OAUTH_RETRY_LIMIT "sasl.login.retry.backoff.max.ms"

struct kc_oauth;

/* True for a property of Java or librdkafka that belongs into the settings. */
bool kc_oauth_is_property(const char *name);

/* settings is an object of properties, or NULL. Nothing is requested yet. NULL with KT_EUSAGE or KT_ENOMEM. */
struct kc_oauth *kc_oauth_new(const json_t *settings, struct kt_err *err);
void kc_oauth_free(struct kc_oauth *oauth);

/* The current token, which the caller frees. An endpoint's token is reused for half its lifetime, and a file is read
 * each time. Threads may share oauth. */
int kc_oauth_token(struct kc_oauth *oauth, char **token, struct kt_err *err);
/* The SASL extensions (KIP-342), as *n strings in which names and values alternate. */
const char **kc_oauth_extensions(struct kc_oauth *oauth, size_t *n);

#endif
