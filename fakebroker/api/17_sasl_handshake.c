/* SaslHandshake (17): the mechanism by which the client will say who it is. */
#include "fakebroker/request/sasl.h"
#include "lib/wire/errors.h"

static int16_t shake(struct fb_request *req, struct kw_SaslHandshakeResponse *response)
{
	const struct kw_SaslHandshakeRequest *body = req->body;
	struct fb_session *session = req->session;
	enum fb_mechanism mechanism = fb_mechanism_find(body->mechanism);

	/* Whoever fails before the login is done is gone. */
	req->last = session->state != FB_AUTH_DONE;
	if (session->state == FB_AUTH_DONE && !session->auth->session_ms)
		return KW_ERR_ILLEGAL_SASL_STATE;
	response->mechanisms.v = kw_alloc(&req->arena, FB_NMECHANISMS * sizeof *response->mechanisms.v);
	if (!response->mechanisms.v)
		return KW_ERR_UNKNOWN_SERVER_ERROR;
	for (int i = 0; i < FB_NMECHANISMS; i++)
		if (session->auth->enabled[i])
			response->mechanisms.v[response->mechanisms.n++] = kw_str(fb_mechanism_names[i]);
	if (mechanism == FB_NMECHANISMS || !session->auth->enabled[mechanism])
		return KW_ERR_UNSUPPORTED_SASL_MECHANISM;
	req->last = false;
	session->mechanism = mechanism;
	session->state = req->version == 0 ? FB_AUTH_TOKEN : FB_AUTH_REQUEST;
	return 0;
}

enum fb_outcome fb_sasl_handshake(struct fb_request *req)
{
	struct kw_SaslHandshakeResponse *response = req->response;

	response->errorCode = shake(req, response);
	return FB_REPLY;
}
