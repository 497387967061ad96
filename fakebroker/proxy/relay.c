/* The proxy's handlers for client connections: the counterpart of dispatch.c.
 *
 * Requests are pipelined to the broker. One that a rule acts on, or that the proxy responds to itself, first waits for
 * all earlier responses and blocks later requests. This keeps responses in order and gives rules the same effect as on
 * the fake.
 */
#include "fakebroker/net/barrier.h"
#include "fakebroker/proxy/forward.h"
#include "fakebroker/proxy/rewrite.h"
#include "fakebroker/request/recorder.h"
#include "fakebroker/request/sasl.h"
#include "fakebroker/rules/stages.h"

/* ---- decoding ---- */

/* As on the fake, an ApiVersions request of an unknown version has a header but no body. */
static int decode(struct fb_request *req, struct kt_err *err)
{
	const struct fb_frame *frame = req->frame;
	void *header, *body;
	int key, version;
	size_t at;

	if (frame->n < 2 * sizeof(int16_t))
		return kt_fail(err, KT_ETRUNC, "the frame is too short for a request header");
	key = (int16_t)kw_rd16(frame->p);
	version = req->version = (int16_t)kw_rd16(frame->p + 2);
	req->api = fb_api_known(key);
	if (!req->api)
		return kt_fail(err, KT_EVERSION, "API key %d is unknown", key);
	if (kw_decode(&kw_msg_RequestHeader,
		      kw_request_header_version(key, version < req->api->max ? version : req->api->max), frame->p,
		      frame->n, &req->arena, &header, &at, err))
		return err->code;
	req->header = header;
	if (key == KW_API_ApiVersions && (version < req->api->min || version > req->api->max)) {
		req->header_version_override = 0;
		return 0;
	}
	if (kw_decode(kw_request(key), version, frame->p + at, frame->n - at, &req->arena, &body, NULL, err))
		return err->code;
	req->body = body;
	return kw_recode_strings(kw_request(key), body, &req->arena) ? kt_fail(err, KT_ENOMEM, "out of memory") : 0;
}

static bool reject(struct fb_request *req, const char *reason)
{
	fb_log_line(KASSAY_INFO, "node %d: closing connection %llu from %s: %s", req->node->id,
		    (unsigned long long)fb_conn_id(req->conn), fb_conn_address(req->conn), reason);
	fb_recorder_add_unparsed(req->cluster->recorder, req->node, req->conn, req->frame, reason);
	return false;
}

/* An undecodable request passes, unless it could evade authentication, validators or the rewriting of addresses. */
static bool admit_opaque(struct fb_request *req, const struct kt_err *err)
{
	char line[600], reason[700];

	snprintf(reason, sizeof reason, "%s v%d: %s", req->api ? kw_api_name(req->api->key) : "request", req->version,
		 kt_err_line(err, line, sizeof line));
	if (!fb_sasl_authenticated(req) || (req->api && fb_rewrite_required(req->api->key)))
		return reject(req, reason);
	fb_log_repeated(KASSAY_WARN,
			"a request cannot be decoded, so it is forwarded without applying fault rules or "
			"observers: %s",
			reason);
	fb_recorder_add_opaque(req->cluster->recorder, req, reason);
	return true;
}

/* Classifies the frame. False if the connection must close. */
static bool admit(struct fb_request *req)
{
	struct fb_passthrough *sasl = &req->session->relay->sasl;
	struct fb_forward *fw = req->kept = kw_alloc(&req->arena, sizeof *fw);
	const char *why = "out of memory";
	struct kt_err err;

	if (!fw)
		return false;
	kt_err_init(&err);
	*fw = (struct fb_forward){.req = req};
	fw->payload = sasl->bare_tokens > 0 ? FB_TOKEN : decode(req, &err) ? FB_OPAQUE : FB_DECODED;
	fw->as_received = req->body;
	req->reported = fw->payload != FB_DECODED;
	if (fw->payload == FB_TOKEN) {
		sasl->bare_tokens--;
		return true;
	}
	if (fw->payload == FB_OPAQUE)
		return admit_opaque(req, &err);
	if (fb_sasl_gate(req, &why) != FB_REPLY)
		return reject(req, why);
	req->id = atomic_fetch_add(&req->node->requests, 1) + 1;
	return true;
}

/* ---- the request path ---- */

/* SASL passes through unless the proxy takes part in it on either side. */
static fb_handler *backend_of(const struct fb_request *req)
{
	bool local_sasl = fb_auth_has_sasl(req->session->auth) || req->cluster->proxy->login.sasl;

	if (local_sasl && req->api->key == KW_API_SaslHandshake)
		return fb_sasl_handshake;
	if (local_sasl && req->api->key == KW_API_SaslAuthenticate)
		return fb_sasl_authenticate;
	return fb_forward;
}

static enum fb_outcome advance(struct fb_request *req, struct fb_link *link)
{
	struct fb_forward *fw = req->kept;
	fb_handler *backend = backend_of(req);

	/* Rules and validators are for authenticated clients. Metadata passes, to confirm that the broker wants SASL.
	 */
	if (fw->stage == FB_RECEIVED && !req->decided && fb_passthrough_premature(&req->session->relay->sasl, req)) {
		if (link->flights)
			return fb_link_block(link);
		if (req->api->key != KW_API_Metadata)
			return FB_CLOSE;
		fw->stage = FB_STARTED;
	}
	if (fw->stage < FB_MATCHED) {
		enum fb_outcome outcome = req->decided ? FB_REPLY : fb_forward_resolve(req);

		if (outcome != FB_REPLY)
			return outcome;
		if (!fb_request_match(req))
			return FB_CLOSE;
		fw->stage = FB_MATCHED;
	}
	if (fw->stage == FB_MATCHED) {
		if (link->lost || (link->flights && (req->injection || req->decided || backend != fb_forward)))
			return fb_link_block(link);
		fw->stage = FB_STARTED;
	}
	return fb_request_advance(req, backend);
}

static enum fb_outcome on_retry(void *arg, struct fb_conn *conn, void *state, bool expired)
{
	struct fb_request *req = state;
	struct fb_forward *fw = req->kept;
	struct fb_link *link = &req->session->relay->link;
	enum fb_outcome outcome;

	(void)arg;
	(void)expired;
	link->blocked = false;
	req->watched = fb_node_watched(req->node);
	outcome = fw->payload == FB_DECODED ? advance(req, link) : fb_forward(req);
	if (outcome == FB_WAIT && link->blocked && fw->payload == FB_DECODED && req->api->key == KW_API_Produce)
		fb_conn_wait_is_brief(conn); /* for the upstream broker */
	outcome = fw->pipelined ? FB_SILENT : fb_request_finish(req, outcome);
	link->busy = outcome == FB_WAIT;
	link->blocked &= link->busy;
	return link->lost && !link->busy ? FB_CLOSE : outcome;
}

static enum fb_outcome on_request(void *arg, struct fb_conn *conn, struct fb_frame *frame, void **state)
{
	struct fb_request *req = fb_request_new_take(arg, conn, frame);
	enum fb_outcome outcome = FB_CLOSE;

	if (!req)
		return FB_CLOSE;
	if (fb_sasl_wants_token(req)) {
		outcome = fb_sasl_token(req);
	} else if (admit(req)) {
		*state = req;
		return on_retry(arg, conn, req, false);
	}
	fb_request_free(req);
	return outcome;
}

/* ---- connections ---- */

static struct fb_relay *relay_of(const struct fb_conn *conn)
{
	const struct fb_session *session = fb_conn_session(conn);

	return session ? session->relay : NULL;
}

static void on_drop(void *arg, void *state, bool ending)
{
	struct fb_request *req = state;
	struct fb_link *link = &req->session->relay->link;

	(void)arg;
	link->blocked = false;
	fb_link_close(link);
	req->reported |= ending;
	fb_request_finish(req, FB_CLOSE);
}

static void on_wrote(struct fb_conn *conn)
{
	fb_link_client_wrote(&relay_of(conn)->link);
}

static bool on_began(void *arg, struct fb_conn *conn)
{
	struct fb_cluster *cluster = arg;
	struct fb_node *node = fb_conn_tag(conn);
	struct fb_session *session;
	bool vacant;

	pthread_rwlock_rdlock(&cluster->lock); /* another loop may still be opening the node's listeners */
	vacant = node->vacant;
	pthread_rwlock_unlock(&cluster->lock);
	if (vacant || !fb_session_began(arg, conn))
		return false;
	session = fb_conn_session(conn);
	session->relay = calloc(1, sizeof *session->relay);
	return session->relay && fb_link_init(&session->relay->link, fb_upstream_of(cluster->proxy, node), conn);
}

static void on_ended(void *arg, struct fb_conn *conn)
{
	struct fb_relay *relay = relay_of(conn);

	if (relay)
		fb_link_fini(&relay->link);
	free(relay);
	fb_session_ended(arg, conn);
}

void fb_proxy_take_over(struct fb_server_ops *ops)
{
	ops->handle = on_request;
	ops->again = on_retry;
	ops->drop = on_drop;
	ops->wrote = on_wrote;
	ops->began = on_began;
	ops->ended = on_ended;
	ops->tick = NULL;
}
