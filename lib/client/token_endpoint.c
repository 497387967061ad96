#include "lib/client/token_endpoint.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "lib/client/client.h"
#include "lib/client/curl.h"
#include "lib/client/wait.h"
#include "lib/text/base64.h"
#include "lib/text/secret.h"
#include "lib/wire/buf.h"

enum { RESPONSE_MAX = 1 << 20, TIMEOUT_MS = 10000, LIFETIME_MAX_S = 86400 };
enum { OK = 200, CREATED = 201, TOO_MANY = 429, SERVER_ERROR = 500 };

static bool set_text(CURL *curl, CURLoption option, const char *prefix, const char *text, bool urlencode)
{
	char *escaped = urlencode ? kc_curl.easy_escape(curl, text, 0) : NULL, *whole;
	bool ok = (escaped || !urlencode) && asprintf(&whole, "%s%s", prefix, escaped ? escaped : text) >= 0;

	if (ok) {
		ok = kc_curl.easy_setopt(curl, option, whole) == CURLE_OK;
		free(whole);
	}
	kc_curl.free(escaped);
	return ok;
}

static int prepare(CURL *curl, const struct kc_token_endpoint *endpoint, struct kt_err *err)
{
	static const struct curl_slist headers = {"Accept: application/json", NULL};
	const char *form = endpoint->scope ? "grant_type=client_credentials&scope=" : "grant_type=client_credentials";

	if (endpoint->stores && !kc_curl_use_stores(curl, endpoint->stores))
		return kt_fail(err, KT_ESYS,
			       "cannot use the truststore for the OAuth token endpoint: the installed libcurl is "
			       "not built with OpenSSL");
	kc_curl.easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, endpoint->verify_host ? 2L : 0L);
	kc_curl.easy_setopt(curl, CURLOPT_HTTPHEADER, &headers);
	if (set_text(curl, CURLOPT_USERNAME, "", endpoint->client_id, endpoint->urlencode) &&
	    set_text(curl, CURLOPT_PASSWORD, "", endpoint->client_secret, endpoint->urlencode) &&
	    set_text(curl, CURLOPT_COPYPOSTFIELDS, form, endpoint->scope ? endpoint->scope : "", endpoint->urlencode))
		return 0;
	return kt_fail(err, KT_ENOMEM, "out of memory");
}

static bool is_transient(const struct kc_http_response *response)
{
	return response->code == CURLE_COULDNT_CONNECT || response->code == CURLE_GOT_NOTHING ||
	       response->code == CURLE_RECV_ERROR || response->status == TOO_MANY || response->status >= SERVER_ERROR;
}

static void perform(CURL *curl, const struct kc_token_endpoint *endpoint, struct kc_http_response *response)
{
	int64_t since = kc_now_ms(), until = since + endpoint->retry_ms;

	for (int64_t backoff = MAX(endpoint->backoff_ms, 1);; backoff *= 2) {
		int64_t now;

		kc_curl_request(curl, endpoint->url, TIMEOUT_MS, response);
		now = kc_now_ms();
		if (!is_transient(response) || now + response->retry_after_ms >= until || kc_wait_is_cancelled(since))
			return;
		kc_wait(-1, 0, MIN(now + MAX(backoff, response->retry_after_ms), until));
	}
}

/* The seconds until the "exp" claim of a JWT; 0 for another token. */
static double seconds_left(const char *token)
{
	const char *dot = strchr(token, '.');
	size_t n = dot ? strcspn(dot + 1, ".") : 0;
	uint8_t *payload = n ? malloc(n + 3) : NULL;
	long size = payload ? kt_base64_decode(dot + 1, n, payload) : 0;
	json_t *claims = size > 0 ? json_loadb((const char *)payload, (size_t)size, 0, NULL) : NULL;
	double expiry = json_number_value(json_object_get(claims, "exp"));

	json_decref(claims);
	free(payload);
	return expiry > 0 ? expiry - (double)time(NULL) : 0;
}

static int64_t lifetime_of(const json_t *json, const char *token)
{
	double claimed = seconds_left(token), stated = json_number_value(json_object_get(json, "expires_in"));
	double seconds = claimed > 0 && (stated <= 0 || claimed < stated) ? claimed : stated;

	return seconds <= 0 ? 0 : (int64_t)(1000 * (seconds < LIFETIME_MAX_S ? seconds : LIFETIME_MAX_S));
}

static const char *text_of(const json_t *json, const char *name)
{
	const char *text = json_string_value(json_object_get(json, name));

	return text ? text : "";
}

static int fail(const struct kc_token_endpoint *endpoint, const struct kc_http_response *response, const json_t *json,
		struct kt_err *err)
{
	const char *shown = KT_MASKED_URL(endpoint->url);
	const char *error = kt_mask_echo(text_of(json, "error"), endpoint->client_secret);
	const char *description = kt_mask_echo(text_of(json, "error_description"), endpoint->client_secret);

	if (response->code == CURLE_WRITE_ERROR)
		return kt_fail(err, KT_EPEER,
			       "cannot get an OAuth token from %s: the response exceeds the limit of %d MiB", shown,
			       RESPONSE_MAX >> 20);
	if (response->code != CURLE_OK)
		return kt_fail(err, KT_ENET, "cannot get an OAuth token from %s: %s%s", shown,
			       kc_curl.easy_strerror(response->code),
			       response->code == CURLE_PEER_FAILED_VERIFICATION
				       ? "; set the token endpoint's truststore with the option "
					 "ssl.truststore.location in sasl.jaas.config, or for a "
					 "schema registry with schema.registry.ssl.truststore.location"
				       : "");
	if (response->status == OK || response->status == CREATED)
		return kt_fail(err, KT_EPEER, "cannot get an OAuth token from %s: the response has no access_token",
			       shown);
	return kt_fail(err, KT_EPEER, "cannot get an OAuth token from %s: HTTP %ld%s%.50s%s%.200s", shown,
		       response->status, *error ? ", " : "", error, *description ? ": " : "", description);
}

int kc_token_request(const struct kc_token_endpoint *endpoint, char **token, int64_t *lifetime_ms, struct kt_err *err)
{
	struct kc_http_response response = {.body.max = RESPONSE_MAX};
	CURL *curl = kc_curl_open(err);
	int rc = curl ? prepare(curl, endpoint, err) : KT_ESYS;

	if (rc == 0)
		perform(curl, endpoint, &response);
	if (rc == 0 && response.redirect)
		rc = kt_fail(err, KT_EPEER,
			     "cannot get an OAuth token from %s: HTTP %ld redirects to %.200s; if you trust that URL, "
			     "configure it instead",
			     KT_MASKED_URL(endpoint->url), response.status, KT_MASKED_URL(response.redirect));
	if (curl)
		kc_curl.easy_cleanup(curl);
	if (rc) {
		kw_buf_fini(&response.body);
		return rc;
	}
	json_t *json = response.body.n ? json_loadb((const char *)response.body.p, response.body.n, 0, NULL) : NULL;
	const char *text = text_of(json, *text_of(json, "access_token") ? "access_token" : "id_token");

	if (response.code != CURLE_OK || (response.status != OK && response.status != CREATED) || !*text)
		rc = fail(endpoint, &response, json, err);
	else if (!(*token = strdup(text)))
		rc = kt_fail(err, KT_ENOMEM, "out of memory");
	*lifetime_ms = lifetime_of(json, text);
	json_decref(json);
	kw_buf_fini(&response.body);
	return rc;
}
