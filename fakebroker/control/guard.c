#include "fakebroker/control/guard.h"

#include <event2/http.h>
#include <openssl/crypto.h>
#include <strings.h>

#include "lib/text/address.h"

enum { UNAUTHORIZED = 401, FORBIDDEN = 403 };

/* authority is HOST or HOST:PORT. The port is not compared, since a tunnel changes it. */
static bool is_own_host(const struct fb_guard *guard, const char *authority)
{
	bool bracketed = *authority == '[';
	char host[KT_HOST_MAX];

	authority += bracketed;
	snprintf(host, sizeof host, "%.*s", (int)strcspn(authority, bracketed ? "]" : ":"), authority);
	return kt_is_loopback(host) || strcasecmp(host, guard->host) == 0 || strcasecmp(host, guard->advertised) == 0;
}

static bool is_own_origin(const struct fb_guard *guard, const char *origin, const char *authority)
{
	const size_t n = strlen("http://");

	return authority && is_own_host(guard, authority) && strncmp(origin, "http://", n) == 0 &&
	       strcasecmp(origin + n, authority) == 0;
}

static bool has_token(const char *authorization, const char *token)
{
	const size_t n = strlen("Bearer ");

	return authorization && strncasecmp(authorization, "Bearer ", n) == 0 &&
	       strlen(authorization + n) == strlen(token) &&
	       CRYPTO_memcmp(authorization + n, token, strlen(token)) == 0;
}

bool fb_guard_admits(const struct fb_guard *guard, bool on_loopback, struct evhttp_request *http,
		     struct fb_answer *answer)
{
	const struct evkeyvalq *headers = evhttp_request_get_input_headers(http);
	const char *authority = evhttp_find_header(headers, "Host"), *origin = evhttp_find_header(headers, "Origin");

	if (origin && !is_own_origin(guard, origin, authority)) {
		fb_answer_error(answer, FORBIDDEN, "the control API rejects cross-origin requests (Origin header)");
	} else if (on_loopback && authority && !is_own_host(guard, authority)) {
		fb_answer_error(answer, FORBIDDEN,
				"the control API rejects the request: its Host header is neither "
				"a loopback address nor the value of --control-host");
	} else if (guard->token && !has_token(evhttp_find_header(headers, "Authorization"), guard->token)) {
		evhttp_add_header(evhttp_request_get_output_headers(http), "WWW-Authenticate", "Bearer");
		fb_answer_error(
			answer, UNAUTHORIZED,
			"the control API token is missing or wrong; send the value of --control-token in the header "
			"\"Authorization: Bearer TOKEN\"");
	} else {
		return true;
	}
	return false;
}

enum fb_trust fb_guard_trust(struct evhttp_request *http)
{
	ev_uint16_t port;
	char *address;

	evhttp_connection_get_peer(evhttp_request_get_connection(http), &address, &port);
	return kt_is_loopback(address) ? FB_TRUST_LOCAL : FB_TRUST_NONE;
}
