/* Follows a client's SASL exchange with the upstream broker, to tell bare tokens from requests and to learn the
 * principal. */
#ifndef KASSAY_FAKEBROKER_PROXY_PASSTHROUGH_H
#define KASSAY_FAKEBROKER_PROXY_PASSTHROUGH_H

#include "fakebroker/request/request.h"

struct fb_passthrough {
	enum fb_mechanism mechanism;
	int rounds;	 /* tokens that the broker has yet to accept */
	int bare_tokens; /* that the client has yet to send, after SaslHandshake v0 */
	bool oauth;	 /* the mechanism is OAUTHBEARER */
	bool accepted;
	char user[256]; /* empty if unknown */
};

/* True if the broker will reject this request because the client has not authenticated. */
bool fb_passthrough_premature(const struct fb_passthrough *sasl, const struct fb_request *req);
/* Call this with each decoded response. Fails if the rest of the exchange cannot be followed. */
int fb_passthrough_follow(struct fb_passthrough *sasl, struct fb_request *req, struct kt_err *err);
/* The broker has responded to this token without an error code, and with or without a challenge. */
void fb_passthrough_accepted(struct fb_passthrough *sasl, struct fb_session *session, struct kw_bytes token,
			     bool challenged);

#endif
