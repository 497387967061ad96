#include "fakebroker/proxy/forward.h"

#include <sys/param.h>

#include "fakebroker/proxy/retries.h"
#include "fakebroker/proxy/rewrite.h"
#include "fakebroker/proxy/topics.h"
#include "fakebroker/proxy/validate.h"
#include "fakebroker/request/results.h"
#include "fakebroker/rules/stages.h"
#include "lib/wire/fields.h"

enum { SIZE_FIELD = 4, METADATA_WITH_CREATE_FLAG = 4, REBALANCE_MS = 300000 };

static struct fb_link *link_of(const struct fb_request *req)
{
	return &req->session->relay->link;
}

static bool is_api(const struct fb_forward *fw, int key)
{
	return fw->payload == FB_DECODED && fw->req->api->key == key;
}

static enum fb_outcome fail(const struct fb_request *req, const char *message, const struct kt_err *err)
{
	char line[600];

	fb_log_repeated(KASSAY_WARN, "node %d: cannot forward the %s v%d %s: %s", req->node->id,
			kw_api_name(req->api->key), req->version, message, kt_err_line(err, line, sizeof line));
	return FB_CLOSE;
}

/* Puts a frame into an empty buffer, by reference. */
static void put_verbatim(struct kw_buf *buf, const struct fb_frame *frame)
{
	buf->by_ref = true;
	kw_put_u32(buf, (uint32_t)frame->n);
	kw_put_ref(buf, frame->p, frame->n);
}

static int put_request(struct kw_buf *buf, struct kw_RequestHeader header, int key, int version, const void *body,
		       struct kt_err *err)
{
	header.requestApiKey = (int16_t)key;
	header.requestApiVersion = (int16_t)version;
	kw_put_u32(buf, 0);
	if (kw_encode(&kw_msg_RequestHeader, kw_request_header_version(key, version), &header, buf, err) ||
	    kw_encode(kw_request(key), version, body, buf, err)) {
		kw_buf_fini(buf);
		return err->code;
	}
	kw_wr32(buf->p, (uint32_t)(buf->n - SIZE_FIELD));
	return 0;
}

/* ---- topic ids ---- */

static bool on_lookup(struct fb_flight *flight, struct fb_frame *frame)
{
	struct fb_forward *fw = (struct fb_forward *)flight;
	const void *metadata =
		frame ? fb_response_decode(KW_API_Metadata, FB_LOOKUP_VERSION, frame, &fw->req->arena, NULL) : NULL;

	if (metadata) {
		fb_topics_learn(fw->req->cluster, metadata);
		fw->stage = FB_RESOLVED;
	}
	fb_frame_unref(frame);
	return metadata != NULL;
}

/* A client knows ids that the proxy has not seen if, for example, the proxy was restarted. */
enum fb_outcome fb_forward_resolve(struct fb_request *req)
{
	struct fb_forward *fw = req->kept;
	struct kw_buf buf = {0};
	enum fb_outcome outcome;

	if (fw->stage != FB_RECEIVED)
		return fw->stage == FB_RESOLVING ? fb_link_block(link_of(req)) : FB_REPLY;
	if (!fw->lookup)
		fw->lookup = fb_topics_lookup(req);
	if (!fw->lookup)
		return FB_REPLY;
	outcome = fb_link_ready(link_of(req));
	if (outcome != FB_REPLY)
		return outcome;
	if (put_request(&buf, *req->header, KW_API_Metadata, FB_LOOKUP_VERSION, fw->lookup, &(struct kt_err){0}))
		return FB_CLOSE;
	fw->stage = FB_RESOLVING;
	fw->flight.landed = on_lookup;
	fb_link_send_take(link_of(req), &buf, req->frame, &fw->flight);
	return fb_link_block(link_of(req));
}

/* ---- responses ---- */

/* Adds the validators' results to those of the broker, if it was asked. */
static enum fb_outcome conclude(struct fb_forward *fw)
{
	if (fw->rejected) {
		fb_validate_add_results(fw->req, fw->rejected);
		fw->rewritten = true;
	}
	fb_request_list_traffic(fw->req);
	fb_retries_mark(fw->req);
	return fb_results_outcome(fw->req, fw->rejected ? KW_ERR_INVALID_RECORD : KW_ERR_NONE);
}

static enum fb_outcome read_response(struct fb_forward *fw)
{
	struct fb_request *req = fw->req;
	struct kt_err err;
	int rc;

	kt_err_init(&err);
	if (fw->response->n < sizeof(int32_t) || (int32_t)kw_rd32(fw->response->p) != req->header->correlationId) {
		kt_fail(&err, KT_ECORRUPT, "the response's correlation id does not match the request");
		return fail(req, "response", &err);
	}
	rc = fb_rewrite(req, fw->version, fw->response, &err);
	if (rc < 0 && fw->pipelined && !fb_rewrite_required(req->api->key))
		return FB_REPLY;
	if (rc < 0 || fb_passthrough_follow(&req->session->relay->sasl, req, &err))
		return fail(req, "response", &err);
	fw->rewritten = rc > 0;
	return conclude(fw);
}

static enum fb_outcome respond_pipelined(struct fb_forward *fw)
{
	struct fb_request *req = fw->req;
	struct kw_buf buf = {0};

	req->watched = fb_node_watched(req->node);
	if (fw->payload == FB_TOKEN)
		fb_passthrough_accepted(&req->session->relay->sasl, req->session,
					(struct kw_bytes){req->frame->p, (int32_t)req->frame->n}, fw->response->n > 0);
	if (fw->payload == FB_DECODED && read_response(fw) != FB_REPLY)
		return FB_CLOSE;
	if (fw->rewritten)
		return fb_respond(req);
	put_verbatim(&buf, fw->response);
	if (buf.failed) {
		kw_buf_fini(&buf);
		return FB_CLOSE;
	}
	fb_request_report(req, &buf, "replied");
	fb_conn_send_take(req->conn, &buf, req->frames, req->nframes);
	req->nframes = 0;
	return FB_REPLY;
}

static bool on_response(struct fb_flight *flight, struct fb_frame *frame)
{
	struct fb_forward *fw = (struct fb_forward *)flight;
	bool received = frame && fb_request_keep_take(fw->req, &frame, 1) == 0;

	if (received) {
		fw->response = frame;
		fw->stage = FB_RETURNED;
	} else if (fw->payload == FB_DECODED) {
		fb_request_list_traffic(fw->req);
		fb_retries_mark(fw->req);
	}
	if (!fw->pipelined)
		return received;
	return fb_request_finish(fw->req, received ? respond_pipelined(fw) : FB_CLOSE) == FB_REPLY;
}

/* ---- requests ---- */

/* A rule that fails topics forbids their creation, which takes a newer version. */
static void prepare_old_metadata(struct fb_forward *fw, struct kw_MetadataRequest *body)
{
	if (body->allowAutoTopicCreation)
		return;
	if (fw->version == 0 && body->topics.n == 0)
		body->topics.n = -1; /* all topics */
	fw->version = METADATA_WITH_CREATE_FLAG;
}

static void prepare(struct fb_forward *fw)
{
	struct fb_request *req = fw->req;

	fw->outgoing = req->body;
	fw->version = req->version;
	fw->stage = FB_VALIDATED;
	if (is_api(fw, KW_API_Produce)) {
		if (fb_request_wants_produce(req)) {
			fb_request_list_traffic(req);
			fb_request_observe_produce(req);
		}
		fw->outgoing = fb_validate_produce(req, &fw->rejected);
	} else if (is_api(fw, KW_API_Fetch) && req->immediate) {
		((struct kw_FetchRequest *)req->body)->maxWaitMs = 0;
		req->edited = true;
	} else if (is_api(fw, KW_API_Metadata) && req->version < METADATA_WITH_CREATE_FLAG) {
		prepare_old_metadata(fw, (struct kw_MetadataRequest *)req->body);
	}
}

/* Produce has a timeout too, but a broker that needs it is slow. */
static int32_t allowed_wait_ms(const struct fb_forward *fw)
{
	bool fetch = is_api(fw, KW_API_Fetch) || is_api(fw, KW_API_ShareFetch);
	const struct kw_field *field;

	if (!fw->outgoing || is_api(fw, KW_API_Produce))
		return 0;
	if (is_api(fw, KW_API_JoinGroup) || is_api(fw, KW_API_SyncGroup))
		return REBALANCE_MS;
	field = kw_field_find(kw_request(fw->req->api->key)->root, fetch ? "maxWaitMs" : "timeoutMs");
	return field ? MAX(0, *(const int32_t *)kw_field_at(field, fw->outgoing)) : 0;
}

static enum fb_outcome send_request(struct fb_forward *fw)
{
	struct fb_request *req = fw->req;
	bool silent = is_api(fw, KW_API_Produce) && ((const struct kw_ProduceRequest *)req->body)->acks == 0;
	struct kw_buf buf = {0};
	struct kt_err err;

	kt_err_init(&err);
	if (fw->outgoing == fw->as_received && !req->edited)
		put_verbatim(&buf, req->frame);
	else if (put_request(&buf, *req->header, req->api->key, fw->version, fw->outgoing, &err))
		return fail(req, "request", &err);
	if (buf.failed || req->arena.failed) {
		kw_buf_fini(&buf);
		return FB_CLOSE;
	}
	fw->flight = (struct fb_flight){
		.landed = on_response, .wait_ms = allowed_wait_ms(fw), .probe = is_api(fw, KW_API_ApiVersions)};
	fb_link_send_take(link_of(req), &buf, req->frame, silent ? NULL : &fw->flight);
	if (silent) {
		fb_results_add(req, fw->outgoing, KW_ERR_NONE, NULL); /* for all that a proxy knows */
		return conclude(fw);
	}
	fw->stage = FB_SENT;
	/* The response to SaslHandshake decides whether the next frame is a request. */
	fw->pipelined = !req->injection && !is_api(fw, KW_API_SaslHandshake);
	return fw->pipelined ? FB_WAIT : fb_link_block(link_of(req));
}

/* The upstream broker cannot be asked, so only the proxy's own checks run. */
static enum fb_outcome dry_run(struct fb_request *req)
{
	struct fb_rejected *rejected = NULL;

	fb_validate_produce(req, &rejected);
	fb_validate_add_results(req, rejected);
	return FB_REPLY;
}

enum fb_outcome fb_forward(struct fb_request *req)
{
	struct fb_forward *fw = req->kept;
	struct fb_link *link = link_of(req);
	enum fb_outcome outcome;

	if (req->dry_run)
		return dry_run(req);
	if (fw->stage == FB_RETURNED)
		return read_response(fw);
	if (fw->stage == FB_SENT)
		return fb_link_block(link);
	if (fw->stage < FB_VALIDATED && is_api(fw, KW_API_Produce) && fb_validate_awaits_schemas(req))
		return link->lost ? FB_CLOSE : FB_WAIT;
	if (fw->stage < FB_VALIDATED)
		prepare(fw);
	if (fw->rejected && !fw->outgoing)
		return link->flights || link->lost ? fb_link_block(link) : conclude(fw);
	outcome = fb_link_ready(link);
	return outcome == FB_REPLY ? send_request(fw) : outcome;
}
