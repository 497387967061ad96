#include "fakebroker/proxy/passthrough.h"

#include "fakebroker/hooks/utf8.h"
#include "fakebroker/proxy/state.h"
#include "lib/security/scram.h"
#include "lib/wire/errors.h"

static bool is_scram(const struct fb_passthrough *sasl)
{
	return sasl->mechanism == FB_SCRAM_SHA_256 || sasl->mechanism == FB_SCRAM_SHA_512;
}

/* The first token names the user: "authzid NUL user NUL password" in PLAIN. */
static void read_user(struct fb_passthrough *sasl, struct kw_bytes token)
{
	const char *user = "";
	char text[2048] = "";
	struct ks_scram scram;

	if (token.n <= 0 || (size_t)token.n > sizeof text - 2)
		return;
	memcpy(text, token.p, (size_t)token.n);
	if (sasl->mechanism == FB_PLAIN)
		user = text + strlen(text) + 1;
	else if (is_scram(sasl) && ks_scram_init(&scram, (enum ks_scram_hash)sasl->mechanism, NULL) == 0 &&
		 ks_scram_server_user(&scram, text, NULL) == 0)
		user = scram.user;
	if (strlen(user) < sizeof sasl->user && kt_utf8_valid((const uint8_t *)user, strlen(user)) == strlen(user))
		memcpy(sasl->user, user, strlen(user) + 1);
}

void fb_passthrough_accepted(struct fb_passthrough *sasl, struct fb_session *session, struct kw_bytes token,
			     bool challenged)
{
	/* OAUTHBEARER rejects a token with a challenge instead of an error code (RFC 7628). */
	if (sasl->rounds == 0 || (challenged && sasl->oauth))
		return;
	if (!sasl->user[0])
		read_user(sasl, token);
	sasl->accepted = --sasl->rounds == 0;
	if (sasl->accepted && sasl->user[0])
		fb_session_log_in(session, sasl->user);
}

static int begin(struct fb_passthrough *sasl, const struct fb_request *req, struct kt_err *err)
{
	const struct kw_SaslHandshakeRequest *body = req->body;

	*sasl = (struct fb_passthrough){.mechanism = fb_mechanism_find(body->mechanism)};
	sasl->oauth = kw_str_is(body->mechanism, "OAUTHBEARER");
	sasl->rounds = is_scram(sasl) ? 2 : 1;
	if (req->version > 0)
		return 0;
	if (sasl->mechanism == FB_NMECHANISMS && !sasl->oauth)
		return kt_fail(err, KT_EVERSION,
			       "the client must use SaslHandshake v1 for its SASL mechanism; with v0, the proxy "
			       "supports only PLAIN, SCRAM and OAUTHBEARER");
	sasl->bare_tokens = sasl->rounds;
	return 0;
}

bool fb_passthrough_premature(const struct fb_passthrough *sasl, const struct fb_request *req)
{
	int key = req->api->key;

	return req->cluster->proxy->clients_need_sasl && !sasl->accepted && key != KW_API_ApiVersions &&
	       key != KW_API_SaslHandshake && key != KW_API_SaslAuthenticate;
}

int fb_passthrough_follow(struct fb_passthrough *sasl, struct fb_request *req, struct kt_err *err)
{
	/* The close at startup had another cause. */
	if (req->api->key == KW_API_Metadata && !sasl->accepted &&
	    ((const struct kw_MetadataResponse *)req->response)->brokers.n > 0)
		req->cluster->proxy->clients_need_sasl = false;
	if (req->api->key == KW_API_SaslHandshake) {
		const struct kw_SaslHandshakeResponse *response = req->response;

		return response->errorCode == KW_ERR_NONE ? begin(sasl, req, err) : 0;
	}
	if (req->api->key == KW_API_SaslAuthenticate) {
		const struct kw_SaslAuthenticateResponse *response = req->response;
		const struct kw_SaslAuthenticateRequest *body = req->body;

		if (response->errorCode == KW_ERR_NONE)
			fb_passthrough_accepted(sasl, req->session, body->authBytes, response->authBytes.n > 0);
	}
	return 0;
}
