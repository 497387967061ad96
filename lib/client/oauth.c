#include "lib/client/oauth.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "lib/client/client.h"
#include "lib/client/token_endpoint.h"
#include "lib/text/base64.h"
#include "lib/text/number.h"
#include "lib/text/textfile.h"
#include "lib/wire/arena.h"

#define PREFIX "sasl.oauthbearer."
#define URL PREFIX "token.endpoint.url"
#define HANDLER "sasl.login.callback.handler.class"
#define RETRIEVER PREFIX "jwt.retriever.class"
#define BACKOFF "sasl.login.retry.backoff.ms"
#define UNSECURED "unsecuredLogin"
#define UNSECURED_HEADER "eyJhbGciOiJub25lIn0" /* {"alg":"none"} */
#define LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

enum { TOKEN_MAX = 1 << 20, EXTENSIONS_MAX = 32, UNSECURED_LIFETIME_S = 3600, UNKNOWN_LIFETIME_MS = 60000 };
enum { RETRY_MS = 1000, DEFAULT_BACKOFF_MS = 100, DEFAULT_RETRY_LIMIT_MS = 10000 };

struct kc_oauth {
	json_t *settings, *options;
	struct kw_arena arena;
	const char *extensions[2 * EXTENSIONS_MAX];
	size_t nextensions; /* strings */

	/* The source is the file if there is one, else the endpoint if it has a URL, else an unsecured token. */
	const char *file;
	struct kc_token_endpoint endpoint;

	pthread_mutex_t lock; /* of the rest, which is the state of the endpoint's token */
	pthread_cond_t renewed;
	bool renewing;
	char *token;
	int64_t renew_at, expires_at;
	struct kt_err failure; /* of the last request */
};

/* ---- settings ---- */

/* What follows the prefix, or NULL. */
static const char *after(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

bool kc_oauth_is_property(const char *name)
{
	static const char *const names[] = {
		"token.endpoint.url",
		"client.credentials.client.id",
		"client.credentials.client.secret",
		"client.id",
		"client.secret",
		"scope",
		"extensions",
		"header.urlencode",
		"jwt.retriever.class",
		"grant.type",
		/* These need no action. */
		"method",
		"scope.claim.name",
		"sub.claim.name",
		"jwt.validator.class",
		"assertion.file",
	};
	const char *rest = after(name, PREFIX);

	for (size_t i = 0; rest && i < sizeof names / sizeof *names; i++)
		if (strcmp(rest, names[i]) == 0)
			return true;
	return strcmp(name, HANDLER) == 0 || strcmp(name, BACKOFF) == 0 || strcmp(name, KC_OAUTH_RETRY_LIMIT) == 0 ||
	       strcmp(name, "https.ca.location") == 0;
}

static const char *text_of(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text && *text ? text : NULL;
}

/* Java's property, else librdkafka's, else the JAAS option. */
static const char *first_of(const struct kc_oauth *oauth, const char *java, const char *rdkafka, const char *option)
{
	const char *text = text_of(oauth->settings, java);

	text = text ? text : text_of(oauth->settings, rdkafka);
	return text ? text : text_of(oauth->options, option);
}

static int add_extension(struct kc_oauth *oauth, const char *name, const char *value, struct kt_err *err)
{
	if (!*name || name[strspn(name, LETTERS)] || strcmp(name, "auth") == 0 || !value || strchr(value, '\1'))
		return kt_fail(err, KT_EUSAGE,
			       "SASL extension number %zu is invalid: it must have a value, and its name must "
			       "contain only letters and must not be \"auth\"",
			       oauth->nextensions / 2 + 1);
	if (oauth->nextensions == sizeof oauth->extensions / sizeof *oauth->extensions)
		return kt_fail(err, KT_EUSAGE, "at most %d SASL extensions are supported", EXTENSIONS_MAX);
	oauth->extensions[oauth->nextensions++] = name;
	oauth->extensions[oauth->nextensions++] = value;
	return 0;
}

static int read_extensions(struct kc_oauth *oauth, struct kt_err *err)
{
	const char *list = text_of(oauth->settings, PREFIX "extensions"), *option, *name;
	char *rest = list ? kw_strndup(&oauth->arena, list, strlen(list)) : NULL;
	json_t *value;
	int rc = 0;

	while (rc == 0 && rest) {
		char *pair = strsep(&rest, ",");

		name = kt_trim(strsep(&pair, "="));
		rc = add_extension(oauth, name, pair ? kt_trim(pair) : NULL, err);
	}
	json_object_foreach (oauth->options, option, value)
		if (rc == 0 && ((name = after(option, "extension_")) || (name = after(option, UNSECURED "Extension_"))))
			rc = add_extension(oauth, name, json_string_value(value), err);
	return rc;
}

/* As in Java, the endpoint's TLS settings are JAAS options; the properties of the same names are the brokers'. */
static int read_stores(struct kc_oauth *oauth, struct kt_err *err)
{
	const char *ca = text_of(oauth->settings, "https.ca.location"), *name;
	struct ks_settings ssl = {0};
	int found = ca ? ks_settings_set(&ssl, ks_setting_name(KS_TRUSTSTORE), ca, err) : 0;
	json_t *value;

	json_object_foreach (oauth->options, name, value)
		found |= ks_settings_set(&ssl, name, json_string_value(value), err);
	oauth->endpoint.verify_host = ks_verifies_host(&ssl);
	if (found > 0)
		oauth->endpoint.stores = ks_tls_client_context(&ssl, err);
	ks_settings_fini(&ssl);
	return found == 0 || oauth->endpoint.stores ? 0 : KT_EUSAGE;
}

static int read_ms(const struct kc_oauth *oauth, const char *name, int64_t *ms, struct kt_err *err)
{
	const char *text = text_of(oauth->settings, name);

	if (text && kt_parse_int(text, 0, INT32_MAX, ms, NULL))
		return kt_fail(err, KT_EUSAGE, "%s must be a number from 0 to %d", name, INT32_MAX);
	return 0;
}

static int read_endpoint(struct kc_oauth *oauth, const char *url, struct kt_err *err)
{
	const char *urlencode = text_of(oauth->settings, PREFIX "header.urlencode");
	const char *grant = text_of(oauth->settings, PREFIX "grant.type");
	const char *retriever = text_of(oauth->settings, RETRIEVER);
	struct kc_token_endpoint *endpoint = &oauth->endpoint;

	*endpoint = (struct kc_token_endpoint){
		.url = url,
		.client_id = first_of(oauth, PREFIX "client.credentials.client.id", PREFIX "client.id", "clientId"),
		.client_secret = first_of(oauth, PREFIX "client.credentials.client.secret", PREFIX "client.secret",
					  "clientSecret"),
		.scope = first_of(oauth, PREFIX "scope", PREFIX "scope", "scope"),
		.urlencode = urlencode && strcasecmp(urlencode, "true") == 0,
		.backoff_ms = DEFAULT_BACKOFF_MS,
		.retry_ms = DEFAULT_RETRY_LIMIT_MS,
	};
	if (read_ms(oauth, BACKOFF, &endpoint->backoff_ms, err) ||
	    read_ms(oauth, KC_OAUTH_RETRY_LIMIT, &endpoint->retry_ms, err))
		return KT_EUSAGE;
	if (strncasecmp(url, "https://", strlen("https://")) != 0 &&
	    strncasecmp(url, "http://", strlen("http://")) != 0)
		return kt_fail(err, KT_EUSAGE, URL " must be an https:, http: or file: URL");
	if (retriever && !strstr(retriever, ".ClientCredentialsJwtRetriever") &&
	    !strstr(retriever, ".DefaultJwtRetriever"))
		return kt_fail(err, KT_EUSAGE,
			       RETRIEVER " %s is not supported; put a token into a file, and set " URL "=file:PATH",
			       retriever);
	if (grant && strcmp(grant, "client_credentials") != 0)
		return kt_fail(err, KT_EUSAGE, PREFIX "grant.type must be client_credentials");
	if (!endpoint->client_id || !endpoint->client_secret)
		return kt_fail(err, KT_EUSAGE,
			       "the token endpoint needs clientId and clientSecret in sasl.jaas.config; "
			       "client assertions are not supported");
	return strncasecmp(url, "https", strlen("https")) == 0 ? read_stores(oauth, err) : 0;
}

static int choose_source(struct kc_oauth *oauth, struct kt_err *err)
{
	const char *url = text_of(oauth->settings, URL), *handler = text_of(oauth->settings, HANDLER), *name;
	json_t *value;

	if (url && (oauth->file = after(url, "file:"))) {
		oauth->file += after(oauth->file, "//") ? 2 : 0;
		return 0;
	}
	/* The credentials of another handler may be meant for another grant. */
	if (handler && !after(handler, "org.apache.kafka."))
		return kt_fail(err, KT_EUSAGE,
			       HANDLER " %s is not supported; put a token into a file, and set " URL "=file:PATH",
			       handler);
	if (url)
		return read_endpoint(oauth, url, err);
	json_object_foreach (oauth->options, name, value)
		if (after(name, UNSECURED "StringClaim_"))
			return 0;
	return kt_fail(err, KT_EUSAGE,
		       "OAUTHBEARER needs " URL ": the URL of a token endpoint, or file:PATH for a file with a token");
}

struct kc_oauth *kc_oauth_new(const json_t *settings, struct kt_err *err)
{
	struct kc_oauth *oauth = calloc(1, sizeof *oauth);

	if (!oauth) {
		kt_fail(err, KT_ENOMEM, "out of memory");
		return NULL;
	}
	pthread_mutex_init(&oauth->lock, NULL);
	pthread_cond_init(&oauth->renewed, NULL);
	oauth->settings = json_deep_copy(settings);
	oauth->options = json_object_get(oauth->settings, KC_OAUTH_OPTIONS);
	if (choose_source(oauth, err) == 0 && read_extensions(oauth, err) == 0)
		return oauth;
	kc_oauth_free(oauth);
	return NULL;
}

void kc_oauth_free(struct kc_oauth *oauth)
{
	if (!oauth)
		return;
	ks_tls_context_free(oauth->endpoint.stores);
	pthread_mutex_destroy(&oauth->lock);
	pthread_cond_destroy(&oauth->renewed);
	kw_arena_fini(&oauth->arena);
	json_decref(oauth->settings);
	free(oauth->token);
	free(oauth);
}

const char **kc_oauth_extensions(struct kc_oauth *oauth, size_t *n)
{
	*n = oauth->nextensions;
	return oauth->extensions;
}

/* ---- tokens ---- */

/* The first character is the separator. */
static json_t *list_claim(const char *text)
{
	const char separator[] = {*text, '\0'};
	json_t *list = json_array();

	for (size_t n; *text; text += n) {
		n = strcspn(++text, separator);
		json_array_append_new(list, json_stringn(text, n));
	}
	return list;
}

static int unsecured_token(const struct kc_oauth *oauth, char **token, struct kt_err *err)
{
	const char *lifetime = text_of(oauth->options, UNSECURED "LifetimeSeconds"), *option, *name;
	double now = (double)time(NULL), seconds = lifetime ? strtod(lifetime, NULL) : UNSECURED_LIFETIME_S;
	json_t *claims = json_pack("{s:f, s:f}", "iat", now, "exp", now + seconds), *value;

	json_object_foreach (oauth->options, option, value) {
		if ((name = after(option, UNSECURED "StringClaim_")))
			json_object_set_new(claims, name, json_copy(value));
		else if ((name = after(option, UNSECURED "NumberClaim_")))
			json_object_set_new(claims, name, json_real(strtod(json_string_value(value), NULL)));
		else if ((name = after(option, UNSECURED "ListClaim_")))
			json_object_set_new(claims, name, list_claim(json_string_value(value)));
	}
	char *payload = json_dumps(claims, JSON_COMPACT);
	size_t n = payload ? kt_base64_len(strlen(payload), true) : 0;

	*token = payload ? malloc(sizeof UNSECURED_HEADER + n + sizeof ".") : NULL;
	if (*token) {
		char *encoded = stpcpy(*token, UNSECURED_HEADER ".");

		kt_base64_encode((const uint8_t *)payload, strlen(payload), true, encoded);
		memcpy(encoded + n, ".", sizeof ".");
	}
	free(payload);
	json_decref(claims);
	return *token ? 0
		      : kt_fail(err, KT_EUSAGE,
				"cannot create an unsecured OAUTHBEARER token from the options in "
				"sasl.jaas.config");
}

/* Releases the lock during the request. */
static void renew(struct kc_oauth *oauth)
{
	int64_t asked = kc_now_ms(), lifetime_ms = 0;
	struct kt_err why = {0};
	char *fresh = NULL;

	oauth->renewing = true;
	pthread_mutex_unlock(&oauth->lock);
	kc_token_request(&oauth->endpoint, &fresh, &lifetime_ms, &why);
	pthread_mutex_lock(&oauth->lock);
	oauth->renewing = false;
	oauth->failure = why;
	oauth->renew_at = kc_now_ms() + RETRY_MS;
	if (fresh) {
		free(oauth->token);
		oauth->token = fresh;
		oauth->expires_at = asked + (lifetime_ms ? lifetime_ms : UNKNOWN_LIFETIME_MS);
		oauth->renew_at = (asked + oauth->expires_at) / 2;
	}
	pthread_cond_broadcast(&oauth->renewed);
}

/* One thread renews the token. Until it expires, the others use it, also if the renewal fails. */
static int endpoint_token(struct kc_oauth *oauth, char **token, struct kt_err *err)
{
	int rc = 0;

	pthread_mutex_lock(&oauth->lock);
	if (!oauth->renewing && kc_now_ms() >= oauth->renew_at)
		renew(oauth);
	while (oauth->renewing && kc_now_ms() >= oauth->expires_at)
		pthread_cond_wait(&oauth->renewed, &oauth->lock);
	if (oauth->failure.code && kc_now_ms() >= oauth->expires_at)
		rc = kt_fail(err, oauth->failure.code, "%s", oauth->failure.text);
	else if (!(*token = strdup(oauth->token)))
		rc = kt_fail(err, KT_ENOMEM, "out of memory");
	pthread_mutex_unlock(&oauth->lock);
	return rc;
}

int kc_oauth_token(struct kc_oauth *oauth, char **token, struct kt_err *err)
{
	size_t n;
	int rc = oauth->file	       ? kt_text_read(oauth->file, TOKEN_MAX, token, &n, err)
		 : oauth->endpoint.url ? endpoint_token(oauth, token, err)
				       : unsecured_token(oauth, token, err);

	if (rc)
		return rc;
	const char *trimmed = kt_trim(*token);

	memmove(*token, trimmed, strlen(trimmed) + 1);
	if (**token && !strpbrk(*token, " \n\"\1"))
		return 0;
	free(*token);
	*token = NULL;
	return kt_fail(err, KT_EUSAGE, "%s must contain a bearer token and nothing else",
		       oauth->file ? oauth->file : "the token endpoint's access_token");
}
