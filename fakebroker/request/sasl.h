/* What of SASL goes on before a request is handled. */
#ifndef KASSAY_FAKEBROKER_SASL_H
#define KASSAY_FAKEBROKER_SASL_H

#include "fakebroker/request/request.h"

/* Is the frame at hand a bare token? Then fb_sasl_token() answers it. */
bool fb_sasl_wants_token(const struct fb_request *req);
/* Handles the frame as a token: the server's token answers a good one, the connection ends after a bad one. */
enum fb_outcome fb_sasl_token(struct fb_request *req);
/* Handles the next token, while one is expected. Returns NULL and the server's token in *reply, or Kafka's error
 * message. After the mechanism's last token the session's state is FB_AUTH_DONE. */
const char *fb_sasl_log_in(struct fb_request *req, const uint8_t *token, size_t n, struct kw_str *reply);

/* True if the listener has no SASL, or the client has a session that has not expired. */
bool fb_sasl_authenticated(const struct fb_request *req);
/* May this parsed request be handled now? FB_REPLY: yes, unless req->response is set: that is the answer then.
 * FB_CLOSE: the connection ends without an answer, for the reason in *why. */
enum fb_outcome fb_sasl_gate(struct fb_request *req, const char **why);

#endif
