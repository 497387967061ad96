/* Access checks of the control API: Host, Origin and the bearer token. */
#ifndef KASSAY_FAKEBROKER_CONTROL_GUARD_H
#define KASSAY_FAKEBROKER_CONTROL_GUARD_H

#include "fakebroker/control/endpoints.h"
#include "fakebroker/hooks/paths.h"

struct evhttp_request;

/* The strings outlive the control API. */
struct fb_guard {
	const char *host;	/* listen address */
	const char *advertised; /* the host in the control URL */
	const char *token;	/* or NULL */
};

/* False, with a 401 or 403 in answer, if the request must not be served. */
bool fb_guard_admits(const struct fb_guard *guard, bool on_loopback, struct evhttp_request *http,
		     struct fb_answer *answer);
/* Which paths the client may name. */
enum fb_trust fb_guard_trust(struct evhttp_request *http);

#endif
