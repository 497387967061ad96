#include "lib/payload/registry_http.h"

#include <stdlib.h>

#include "lib/client/client.h"
#include "lib/client/curl.h"
#include "lib/client/login.h"
#include "lib/client/wait.h"
#include "lib/payload/registry_auth.h"
#include "lib/text/secret.h"
#include "lib/text/textfile.h"
#include "lib/wire/arena.h"
#include "lib/wire/buf.h"

#define BEARER "Authorization: Bearer "

enum { URLS_MAX = 8, RESPONSE_MAX = 16 << 20 };
enum { OK = 200, UNAUTHORIZED = 401, FORBIDDEN = 403, NOT_FOUND = 404 };
enum { REQUEST_TIMEOUT = 408, TOO_MANY = 429, SERVER_ERROR = 500 };
enum { NO_SUBJECT = 40401 };
enum { TRIES = 3, FIRST_PAUSE_MS = 100 };

struct server {
	const char *url;   /* without a final slash */
	const char *shown; /* the same without credentials */
};

struct kp_http {
	struct kw_arena arena;
	struct server servers[URLS_MAX];
	size_t n, current;
	bool gave_up; /* the last lookup failed despite its retries */
	struct kp_credentials credentials;
	struct curl_slist bearer; /* the header with the current token, which leads the others; its data may be NULL */
	struct curl_slist *headers;
	struct kc_login tls;
	bool has_tls_settings, skips_host_check;
	int timeout_ms;
	bool patient;
	int64_t deadline;
	bool overloaded;	/* the last response asks the client to come back, */
	int64_t retry_after_ms; /* after this time if it is not 0 */
	CURL *curl;		/* made by the first request */
};

/* ---- settings ---- */

static size_t scheme_length(const char *url)
{
	return strncmp(url, "https://", strlen("https://")) == 0 ? strlen("https://")
	       : strncmp(url, "http://", strlen("http://")) == 0 ? strlen("http://")
								 : 0;
}

/* An error quotes the whole list, because a comma in a password splits it in the wrong place. */
static int add_server(struct kp_http *http, char *url, const char *list, struct kt_err *err)
{
	size_t scheme = scheme_length(url), n = strlen(url);
	const char *at = strrchr(url, '@'), *host = at ? at + 1 : url + scheme;

	while (n > scheme && url[n - 1] == '/')
		url[--n] = '\0';
	if (!scheme || !*host || strpbrk(url, " ?#"))
		return kt_fail(err, KT_EUSAGE,
			       "the registry's URL must be http[s]://[USER:PASSWORD@]HOST[:PORT][/PATH] with special "
			       "characters percent-encoded, not '%.100s'",
			       KT_MASKED_URL(list));
	if (at && memchr(url + scheme, '/', (size_t)(at - url) - scheme))
		return kt_fail(err, KT_EUSAGE,
			       "the credentials in the registry's URL contain '/'; encode it as %%2F, "
			       "or use basic.auth.user.info");
	if (http->n == URLS_MAX)
		return kt_fail(err, KT_ELIMIT, "at most %d schema registry URLs can be given", URLS_MAX);
	http->servers[http->n++] = (struct server){url, kw_sprintf(&http->arena, "%s", KT_MASKED_URL(url))};
	return 0;
}

static void add_header(struct kp_http *http, const char *start, const char *value)
{
	char *line = kw_sprintf(&http->arena, "%s%.*s", start, (int)strcspn(value, "\r\n"), value);
	struct curl_slist *header = line ? kw_alloc(&http->arena, sizeof *header) : NULL;

	if (header) {
		*header = (struct curl_slist){line, http->headers};
		http->headers = header;
	}
}

static void apply_tls(struct kp_http *http, const struct kt_props *props, const struct kt_prop *prop,
		      struct kt_err *err)
{
	const char *key = prop->name + strlen(KP_REGISTRY_PREFIX),
		   *value = kp_property_value(props, prop, &http->arena, err);

	if (!value)
		return;
	http->has_tls_settings = true;
	if (strcmp(key, "ssl.endpoint.identification.algorithm") == 0)
		http->skips_host_check = !*value || strcasecmp(value, "none") == 0;
	kc_login_set(&http->tls, key, value, err);
}

static void apply(struct kp_http *http, const struct kt_props *props, int retry_ms, struct kt_err *err)
{
	for (size_t i = 0; i < props->n; i++)
		if (strncmp(props->v[i].name, KP_REGISTRY_PREFIX "ssl.", strlen(KP_REGISTRY_PREFIX "ssl.")) == 0)
			apply_tls(http, props, &props->v[i], err);
	kp_credentials_read(&http->credentials, props, retry_ms, &http->arena, err);
	if (http->credentials.logical_cluster)
		add_header(http, "target-sr-cluster: ", http->credentials.logical_cluster);
	if (http->credentials.identity_pool)
		add_header(http, "Confluent-Identity-Pool-Id: ", http->credentials.identity_pool);
}

struct kp_http *kp_http_new(const char *urls, const struct kt_props *props, int timeout_ms, bool patient,
			    struct kt_err *err)
{
	struct kp_http *http = calloc(1, sizeof *http);
	char *list = http ? kw_strndup(&http->arena, urls, strlen(urls)) : NULL;

	while (list && !err->code)
		add_server(http, kt_trim(strsep(&list, ",")), urls, err);
	if (http && props && !err->code)
		apply(http, props, patient ? timeout_ms : 0, err);
	if (http && !err->code) {
		http->timeout_ms = timeout_ms;
		http->patient = patient;
		add_header(http, "Accept: ", "application/vnd.schemaregistry.v1+json, application/json");
		http->tls.tls = http->has_tls_settings;
		kc_login_check(&http->tls, err);
	}
	if (!http || http->arena.failed)
		kt_fail(err, KT_ENOMEM, "out of memory");
	if (err->code)
		kp_http_free(http);
	return err->code ? NULL : http;
}

void kp_http_free(struct kp_http *http)
{
	if (!http)
		return;
	if (http->curl)
		kc_curl.easy_cleanup(http->curl);
	kc_login_fini(&http->tls);
	kc_oauth_free(http->credentials.oauth);
	free(http->bearer.data);
	kw_arena_fini(&http->arena);
	free(http);
}

/* ---- requests ---- */

/* A failure to get a token counts as an outage. */
static int authorize(struct kp_http *http, struct kt_err *err)
{
	const char *token = http->credentials.token;
	struct kt_err why = {0};
	char *fetched = NULL, *line;
	int size;

	if (http->credentials.oauth && kc_oauth_token(http->credentials.oauth, &fetched, &why))
		return kt_fail(err, KT_ENET, "%s", why.text);
	token = fetched ? fetched : token;
	if (!token)
		return 0;
	size = asprintf(&line, BEARER "%.*s", (int)strcspn(token, "\r\n"), token);
	free(fetched);
	if (size < 0)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	free(http->bearer.data);
	http->bearer = (struct curl_slist){line, http->headers};
	kc_curl.easy_setopt(http->curl, CURLOPT_HTTPHEADER, &http->bearer);
	return 0;
}

static int prepare(struct kp_http *http, struct kt_err *err)
{
	CURL *curl;

	if (!(curl = kc_curl_open(err)))
		return KT_ESYS;
	if (http->tls.context && !kc_curl_use_stores(curl, http->tls.context)) {
		kc_curl.easy_cleanup(curl);
		return kt_fail(err, KT_ENET,
			       "the schema.registry.ssl.* settings need a libcurl that is built with OpenSSL");
	}
	kc_curl.easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, http->skips_host_check ? 0L : 2L);
	kc_curl.easy_setopt(curl, CURLOPT_HTTPHEADER, http->headers);
	kc_curl.easy_setopt(curl, CURLOPT_USERPWD, http->credentials.user_info);
	kc_curl_allow_cancelling(curl);
	http->curl = curl;
	return 0;
}

static bool is_outage(long status)
{
	return status == REQUEST_TIMEOUT || status == TOO_MANY || status > SERVER_ERROR;
}

/* Returns the code, with a text that names the server. */
static int interpret(const struct kp_http *http, const struct server *server, const char *path, long status,
		     const json_t *json, struct kt_err *err)
{
	json_int_t code = json_integer_value(json_object_get(json, "error_code"));
	const char *message =
		kt_mask_echo(json_string_value(json_object_get(json, "message")),
			     http->bearer.data ? http->bearer.data + strlen(BEARER) : http->credentials.user_info);

	if (status == OK)
		return json ? 0 : kt_fail(err, KT_EPEER, "the response from %s is not JSON", server->shown);
	if (status == UNAUTHORIZED || status == FORBIDDEN)
		return kt_fail(err, status == UNAUTHORIZED ? KT_ENET : KT_EPEER,
			       "%s denies access (HTTP %ld); check %s", server->shown, status,
			       http->credentials.oauth ? "the OAuth client's scope and permissions"
						       : "basic.auth.user.info or bearer.auth.token");
	/* A lookup by id that ends up at a subject's route says nothing about the id. */
	if (status == NOT_FOUND &&
	    (code / 100 != NOT_FOUND || (code == NO_SUBJECT && strncmp(path, "/schemas/", strlen("/schemas/")) == 0)))
		return kt_fail(err, KT_EUNKNOWN,
			       "%s returned HTTP 404 and does not look like a schema registry; check the URL's path",
			       server->shown);
	return kt_fail(err,
		       status == NOT_FOUND ? KT_EABSENT
		       : is_outage(status) ? KT_ENET
					   : KT_EPEER,
		       "%s responds with HTTP %ld%s%.100s", server->shown, status, message ? ": " : "",
		       message ? message : "");
}

static int get_from(struct kp_http *http, const struct server *server, const char *path, int64_t timeout, json_t **json,
		    struct kt_err *err)
{
	struct kc_http_response response = {.code = CURLE_OUT_OF_MEMORY, .body.max = RESPONSE_MAX};
	CURLcode code;
	char *url;
	int rc;

	if (asprintf(&url, "%s%s", server->url, path) >= 0) {
		kc_curl_request(http->curl, url, timeout, &response);
		free(url);
	}
	code = response.code;
	/* HTTP 500 may be permanent for many ids, which must not each take the whole time limit. */
	http->overloaded = is_outage(response.status) || (response.status == SERVER_ERROR && !http->gave_up);
	http->retry_after_ms = response.retry_after_ms;
	*json = response.body.n ? json_loadb((const char *)response.body.p, response.body.n, JSON_ALLOW_NUL, NULL)
				: NULL;
	kw_buf_fini(&response.body);
	if (code == CURLE_OK)
		rc = interpret(http, server, path, response.status, *json, err);
	else if (code == CURLE_WRITE_ERROR)
		rc = kt_fail(err, KT_EPEER, "the response from %s exceeds the limit of %d MiB", server->shown,
			     RESPONSE_MAX >> 20);
	else
		rc = kt_fail(err, KT_ENET, "the request to %s failed: %s%s", server->shown, kc_curl.easy_strerror(code),
			     code == CURLE_OPERATION_TIMEDOUT
				     ? "; the validator option registry.timeout.ms sets the limit"
				     : "");
	if (rc) {
		json_decref(*json);
		*json = NULL;
	}
	return rc;
}

static void put_path(struct kw_buf *out, const char *format, const char *const *args)
{
	for (; *format; format++) {
		char *escaped = *format == '%' ? kc_curl.easy_escape(NULL, *args++, 0) : NULL;

		kw_put(out, escaped ? escaped : format, escaped ? strlen(escaped) : 1);
		format += *format == '%';
		kc_curl.free(escaped);
	}
	kw_put_u8(out, '\0');
}

static bool may_pass(int rc)
{
	return rc == KT_ENET || rc == KT_EPEER;
}

static int get_from_any(struct kp_http *http, const char *path, json_t **json, struct kt_err *err)
{
	int rc = KT_ENET;

	for (size_t left = http->n; may_pass(rc) && left > 0; left--) {
		kt_err_init(err);
		rc = get_from(http, &http->servers[http->current], path, (http->deadline - kc_now_ms()) / (int64_t)left,
			      json, err);
		http->current = (http->current + may_pass(rc)) % http->n;
	}
	return rc;
}

/* An overloaded registry is asked until the deadline, with growing pauses. Other failures rarely pass that soon. */
static int get_patiently(struct kp_http *http, const char *path, json_t **json, struct kt_err *err)
{
	kp_http_begin(http);
	for (int64_t tries = 1, backoff = FIRST_PAUSE_MS;; tries++, backoff *= 2) {
		int rc = get_from_any(http, path, json, err);
		int64_t pause = http->retry_after_ms > backoff ? http->retry_after_ms : backoff;

		if (may_pass(rc) && http->retry_after_ms && kc_now_ms() + pause >= http->deadline)
			snprintf(err->text + strlen(err->text), sizeof err->text - strlen(err->text),
				 "; its Retry-After of %lld ms exceeds what is left of registry.timeout.ms",
				 (long long)http->retry_after_ms);
		if (!may_pass(rc) || (tries >= TRIES && !http->overloaded) || kc_now_ms() + pause >= http->deadline ||
		    kc_thread_is_cancelled())
			return rc;
		kc_wait(-1, 0, kc_now_ms() + pause);
	}
}

void kp_http_begin(struct kp_http *http)
{
	http->deadline = kc_now_ms() + http->timeout_ms;
}

int kp_http_get(struct kp_http *http, const char *format, const char *first, const char *second, json_t **json,
		struct kt_err *err)
{
	struct kw_buf path = {0};
	struct kt_err why = {0};
	int rc = http->curl ? 0 : prepare(http, err);

	*json = NULL;
	if (rc || (rc = authorize(http, err)))
		return rc;
	put_path(&path, format, (const char *[]){first, second});
	rc = path.failed ? kt_fail(&why, KT_ENOMEM, "out of memory")
			 : (http->patient ? get_patiently : get_from_any)(http, (char *)path.p, json, &why);
	http->gave_up = may_pass(rc);
	kw_buf_fini(&path);
	return rc ? kt_fail(err, rc, "%s", why.text) : 0;
}
