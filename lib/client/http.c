#include "lib/client/http.h"

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/client/curl.h"
#include "lib/client/client.h"
#include "lib/text/secret.h"

#define SCHEME "http://"

enum { ANSWER_MAX = 16 << 20, UNAUTHORIZED = 401, VERIFY_MS = 10000 };

int kc_http_server(const char *given, char *url, size_t size, struct kt_err *err)
{
	const char *scheme = strncmp(given, "https:", strlen("https:")) == 0 ? "https://" : SCHEME;
	bool has_scheme = strncmp(given, scheme, strlen(scheme)) == 0;
	const char *address = has_scheme ? given + strlen(scheme) : given;
	const char *shown = KT_MASKED_URL(given);
	size_t n = strlen(address);
	char host[256], text[300];
	int port;

	if (n > 0 && address[n - 1] == '/')
		n--;
	snprintf(text, sizeof text, "%.*s", (int)n, address);
	if (n >= sizeof text || strpbrk(text, "/, @?") || kc_parse_address(text, host, sizeof host, &port, NULL) < 0)
		return kt_fail(err, KT_EUSAGE, "\"%.200s\" is not a URL of the form " SCHEME "host:port", shown);
	if (!has_scheme)
		return kt_fail(err, KT_EUSAGE, "\"%.200s\" is not a URL of the form "
			       SCHEME "host:port; did you mean \""
			       SCHEME "%s\"?", given, text);
	if ((size_t)snprintf(url, size, "%s%s", scheme, text) >= size)
		return kt_fail(err, KT_EUSAGE, "the URL \"%.200s\" is too long", given);
	return 0;
}

static const char *given_token;

void kc_http_set_token(const char *token)
{
	given_token = token;
}

static int fail_transfer(CURL *curl, CURLcode code, const char *url, struct kt_err *err)
{
	const char *shown = KT_MASKED_URL(url), *scheme_end = strstr(shown, "://");
	const char *host = scheme_end ? scheme_end + 3 : shown;
	int n = (int)strcspn(host, "/");
	long system_error = 0;

	switch (code) {
	case CURLE_COULDNT_CONNECT:
		kc_curl.easy_getinfo(curl, CURLINFO_OS_ERRNO, &system_error);
		return kt_fail(err, KT_ENET, "cannot connect to %.*s: %s", n, host, strerror((int)system_error));
	case CURLE_OPERATION_TIMEDOUT:
		return kt_fail(err, KT_ETIMEOUT, "timed out waiting for an HTTP response from %.*s", n, host);
	case CURLE_WRITE_ERROR:
		return kt_fail(err, KT_ELIMIT, "the HTTP response from %.*s exceeds the limit of %d bytes",
			       n, host, ANSWER_MAX);
	case CURLE_URL_MALFORMAT:
		return kt_fail(err, KT_EUSAGE, "\"%s\" is not a URL of the form http://host:port/path", shown);
	default:
		return kt_fail(err, KT_ENET, "HTTP request to %.*s failed: %s", n, host, kc_curl.easy_strerror(code));
	}
}

static int transfer(CURL *curl, const char *url, int timeout, struct kc_http_response *response, struct kt_err *err)
{
	const char *token = given_token ? given_token : getenv(KC_TOKEN_VARIABLE);

	if (token && *token) {
		kc_curl.easy_setopt(curl, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
		kc_curl.easy_setopt(curl, CURLOPT_XOAUTH2_BEARER, token);
	}
	kc_curl_request(curl, url, timeout, response);
	if (response->code != CURLE_OK)
		return fail_transfer(curl, response->code, url, err);
	if (response->status == UNAUTHORIZED)
		return kt_fail(err, KT_EUSAGE, "the token for the control API is %s: set --control-token or "
			       KC_TOKEN_VARIABLE,
			       token && *token ? "wrong" : "missing");
	return 0;
}

int kc_http(const char *method, const char *url, const char *body, int timeout, int *status, char **answer,
	    struct kt_err *err)
{
	struct curl_slist no_expect = {"Expect:", NULL}, headers = {"Content-Type: application/json", &no_expect};
	struct kc_http_response response = {.body.max = ANSWER_MAX};
	CURL *curl;
	int rc;

	*answer = NULL;
	curl = kc_curl_open(err);
	if (!curl)
		return KT_ESYS;
	kc_curl.easy_setopt(curl, CURLOPT_CUSTOMREQUEST, method);
	kc_curl.easy_setopt(curl, CURLOPT_POSTFIELDS, body ? body : "");
	kc_curl.easy_setopt(curl, CURLOPT_HTTPHEADER, &headers);
	rc = transfer(curl, url, timeout, &response, err);
	kc_curl.easy_cleanup(curl);
	if (response.code == CURLE_OK)
		*status = (int)response.status;
	if (rc == 0 && !(*answer = calloc(1, response.body.n + 1)))
		rc = kt_fail(err, KT_ENOMEM, "out of memory");
	if (*answer && response.body.n > 0)
		memcpy(*answer, response.body.p, response.body.n);
	kw_buf_fini(&response.body);
	return rc;
}

int kc_control_verify(const char *url, const char *cluster_id, struct kt_err *err)
{
	struct kt_err why = {0};
	char path[400], *body;
	int status = 0;

	snprintf(path, sizeof path, "%s/v1/status", url);
	if (kc_http("GET", path, NULL, VERIFY_MS, &status, &body, &why) && status == UNAUTHORIZED)
		return kt_fail(err, KT_EUSAGE, "%s", why.text);
	if (why.code)
		return kt_fail(err, KT_EABSENT, "the control API is unreachable: %s", why.text);
	json_t *json = json_loads(body, 0, NULL);
	const char *found = json_string_value(json_object_get(json, "clusterId"));
	bool same = found && (!*cluster_id || strcmp(found, cluster_id) == 0); /* Metadata 0 and 1 have no id */

	json_decref(json);
	free(body);
	return same ? 0 : kt_fail(err, KT_EABSENT, "%s is not the control API of this cluster: it reports a different "
						   "cluster id, or no cluster id", url);
}
