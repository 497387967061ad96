#include "fakebroker/request/sasl.h"

#include "fakebroker/auth/credentials.h"
#include "fakebroker/cluster/log_line.h"
#include "lib/wire/errors.h"
#include "lib/wire/fields.h"

enum { SASL_HANDSHAKE = 17, API_VERSIONS = 18, SASL_AUTHENTICATE = 36 };

/* ---- tokens ---- */

static bool scram_first(struct fb_request *req, const char *token)
{
	enum ks_scram_hash hash = (enum ks_scram_hash)req->session->mechanism;
	struct ks_scram *scram = req->session->scram = malloc(sizeof *scram);
	const struct ks_scram_credential *credential;

	if (!scram || ks_scram_init(scram, hash, NULL) || ks_scram_server_user(scram, token, NULL))
		return false;
	pthread_rwlock_rdlock(&req->cluster->lock);
	credential = fb_scram_find(req->cluster->scram_users, kw_str(scram->user), hash);
	if (credential)
		scram->credential = *credential;
	pthread_rwlock_unlock(&req->cluster->lock);
	return scram->credential.iterations && ks_scram_server_first(scram, NULL) == 0;
}

/* Sets *user after the second token. */
static const char *scram_step(struct fb_request *req, const uint8_t *token, size_t n, struct kw_str *reply,
			      const char **user)
{
#define INVALID "Authentication failed during authentication due to invalid credentials with SASL mechanism "
	struct fb_session *session = req->session;
	const char *text = kw_strndup(&req->arena, (const char *)token, n);
	bool first = !session->scram;

	if (!text || !(first ? scram_first(req, text) : ks_scram_server_final(session->scram, text, NULL) == 0))
		return session->mechanism == FB_SCRAM_SHA_256 ? INVALID "SCRAM-SHA-256" : INVALID "SCRAM-SHA-512";
	*reply = kw_str_dup(&req->arena, kw_str(session->scram->out));
	if (!first) {
		*user = kw_sprintf(&req->arena, "%s", session->scram->user);
		free(session->scram);
		session->scram = NULL;
	}
	return req->arena.failed ? "out of memory" : NULL;
}

static const char *accept_user(struct fb_request *req, const char *user)
{
	if (req->session->user && strcmp(req->session->user + strlen("User:"), user) != 0)
		return "Cannot change principals during re-authentication";
	fb_conn_set_max_frame(req->conn, INT32_MAX);
	return fb_session_log_in(req->session, user) < 0 ? "out of memory" : NULL;
}

const char *fb_sasl_log_in(struct fb_request *req, const uint8_t *token, size_t n, struct kw_str *reply)
{
	const char *user = NULL, *message;

	*reply = kw_str("");
	message = req->session->mechanism == FB_PLAIN ? fb_auth_plain(req->session->auth, token, n, &req->arena, &user)
						      : scram_step(req, token, n, reply, &user);
	if (!message && user)
		message = accept_user(req, user);
	if (message)
		fb_log_line(KASSAY_INFO, "node %d: connection %llu from %s: %s", req->node->id,
			    (unsigned long long)fb_conn_id(req->conn), fb_conn_address(req->conn), message);
	return message;
}

bool fb_sasl_wants_token(const struct fb_request *req)
{
	return req->session->state == FB_AUTH_TOKEN;
}

enum fb_outcome fb_sasl_token(struct fb_request *req)
{
	struct kw_str reply;
	struct kw_buf buf;

	if (fb_sasl_log_in(req, req->frame->p, req->frame->n, &reply))
		return FB_CLOSE;
	kw_buf_init(&buf, 0);
	kw_put_u32(&buf, (uint32_t)reply.n);
	kw_put(&buf, reply.s, (size_t)reply.n);
	fb_conn_send_take(req->conn, &buf, NULL, 0);
	return FB_REPLY;
}

/* ---- order ---- */

/* Kafka answers with the error at the top of an otherwise empty response, and closes. */
static enum fb_outcome refuse(struct fb_request *req)
{
	const struct kw_field *error = kw_field_find(kw_response(req->api->key)->root, "errorCode");

	req->response = kw_new(kw_response(req->api->key), &req->arena);
	if (!req->response)
		return FB_CLOSE;
	if (error)
		*(int16_t *)kw_field_at(error, req->response) = KW_ERR_ILLEGAL_SASL_STATE;
	req->decided = req->last = true;
	return FB_REPLY;
}

static bool has_expired(const struct fb_request *req)
{
	int64_t lifetime = req->session->auth->session_ms;

	return lifetime && (req->started_ns - req->session->logged_in_ns) / 1000000 > lifetime;
}

bool fb_sasl_authenticated(const struct fb_request *req)
{
	return req->session->state == FB_AUTH_DONE && !has_expired(req);
}

enum fb_outcome fb_sasl_gate(struct fb_request *req, const char **why)
{
	enum fb_auth_state state = req->session->state;
	int key = req->api->key;

	if (state == FB_AUTH_DONE && has_expired(req) && key != SASL_HANDSHAKE) {
		*why = "the SASL session has expired: the client did not re-authenticate within "
		       "connections.max.reauth.ms";
		return FB_CLOSE;
	}
	if (state == FB_AUTH_DONE)
		return FB_REPLY;
	if (state == FB_AUTH_REQUEST)
		return key == SASL_AUTHENTICATE ? FB_REPLY : refuse(req);
	if (key == SASL_HANDSHAKE || (key == API_VERSIONS && state == FB_AUTH_FIRST))
		return FB_REPLY;
	*why = "the request arrived before authentication; this listener requires SASL";
	return FB_CLOSE;
}
