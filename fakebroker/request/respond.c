#include "fakebroker/request/respond.h"

#include "fakebroker/base/mutants.h"
#include "fakebroker/cluster/log_line.h"
#include "fakebroker/request/mutant_fields.h"
#include "fakebroker/request/recorder.h"

enum { SLOW_NS = 15000000 };

bool fb_response_encode(struct fb_request *req, struct kw_buf *frame)
{
	struct kw_ResponseHeader header = {.correlationId = req->header->correlationId};
	int key = req->api->key, version = fb_response_version(req);
	struct kt_err err;
	char line[600];

	if (fb_mutated())
		req->response = fb_mutate_fields(req, kw_response(req->api->key), version, req->response);
	if (fb_mutant(FB_M_CORRELATION_UNSIGNED))
		header.correlationId &= INT32_MAX;
	kt_err_init(&err);
	kw_put_u32(frame, 0);
	if (kw_encode(&kw_msg_ResponseHeader, kw_response_header_version(key, version), &header, frame, &err) ||
	    kw_encode(kw_response(key), version, req->response, frame, &err)) {
		fb_log_repeated(KASSAY_ERROR, "node %d: the response to %s v%d cannot be encoded: %s", req->node->id,
				kw_api_name(key), req->version, kt_err_line(&err, line, sizeof line));
		return false;
	}
	kw_wr32(frame->p, (uint32_t)(kw_buf_len(frame) - 4));
	return true;
}

void fb_request_report(struct fb_request *req, const struct kw_buf *frame, const char *fate)
{
	if (req->reported)
		return;
	req->reported = true;
	req->response_frame = frame;
	fb_request_observe(req, frame != NULL, frame ? kw_buf_len(frame) : 0);
	if (req->cluster->recorder)
		fb_recorder_add(req->cluster->recorder, req, frame, fate);
	req->response_frame = NULL;
}

/* For mutants: a second copy of the response, which is not reported. */
static void send_duplicate(struct fb_request *req)
{
	struct kw_buf frame = {0};

	if (fb_response_encode(req, &frame))
		fb_conn_send_take(req->conn, &frame, NULL, 0);
	kw_buf_fini(&frame);
}

bool fb_response_report(struct fb_request *req, const struct kw_buf *frame)
{
	int64_t started = fb_mutant(FB_M_SLOW_CLOSES) ? fb_now_ns() : 0;

	if (req->twice && !req->reported)
		send_duplicate(req);
	fb_request_report(req, frame, "replied");
	return !started || fb_now_ns() - started <= SLOW_NS;
}

enum fb_outcome fb_respond(struct fb_request *req)
{
	struct kw_buf frame;

	kw_buf_init(&frame, 0);
	frame.by_ref = true;
	if (!fb_response_encode(req, &frame) || !fb_response_report(req, &frame)) {
		kw_buf_fini(&frame);
		return FB_CLOSE;
	}
	fb_conn_send_take(req->conn, &frame, req->frames, req->nframes);
	req->nframes = 0;
	return req->last ? FB_CLOSE : FB_REPLY;
}
