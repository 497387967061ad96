/* SaslAuthenticate (36): the client says who it is. */
#include "fakebroker/request/sasl.h"
#include "lib/wire/errors.h"

/* NULL on success, for which Kafka answers with an empty message. */
static const char *authenticate(struct fb_request *req, int16_t *code)
{
	const struct kw_SaslAuthenticateRequest *body = req->body;
	const struct fb_session *session = req->session;
	struct kw_SaslAuthenticateResponse *response = req->response;
	const char *message;
	struct kw_str reply;

	/* Whoever fails before the login is done is gone. */
	req->last = session->state != FB_AUTH_DONE;
	*code = KW_ERR_ILLEGAL_SASL_STATE;
	if (session->state == FB_AUTH_DONE)
		return "SaslAuthenticate request received after successful authentication";
	message = fb_sasl_log_in(req, body->authBytes.p, (size_t)body->authBytes.n, &reply);
	if (!message)
		response->authBytes = (struct kw_bytes){(const uint8_t *)reply.s, reply.n};
	if (!message && session->state == FB_AUTH_DONE)
		response->sessionLifetimeMs = session->auth->session_ms;
	*code = message ? KW_ERR_SASL_AUTHENTICATION_FAILED : 0;
	req->last = message != NULL;
	return message;
}

enum fb_outcome fb_sasl_authenticate(struct fb_request *req)
{
	struct kw_SaslAuthenticateResponse *response = req->response;
	const char *message = authenticate(req, &response->errorCode);

	response->errorMessage = kw_str(message ? message : "");
	return FB_REPLY;
}
