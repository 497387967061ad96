/* The stages of a request that both backends share: the local one (dispatch.c) and the proxy (proxy/relay.c).
 * They are inline so that each backend is called directly. */
#ifndef KASSAY_FAKEBROKER_RULES_STAGES_H
#define KASSAY_FAKEBROKER_RULES_STAGES_H

#include <stdlib.h>

#include "fakebroker/cluster/log_line.h"
#include "fakebroker/request/respond.h"
#include "fakebroker/rules/inject.h"
#include "lib/wire/errors.h"

enum { FB_REQUEST_ARENA_LIMIT = 1 << 28 };

/* Takes the frame's reference. NULL without memory. */
static inline struct fb_request *fb_request_new_take(struct fb_cluster *cluster, struct fb_conn *conn,
						     struct fb_frame *frame)
{
	struct fb_request *req = malloc(sizeof *req + FB_FEW_PARTITIONS * sizeof *req->few);

	if (!req) {
		fb_frame_unref(frame);
		return NULL;
	}
	*req = (struct fb_request){
		.cluster = cluster,
		.conn = conn,
		.session = fb_conn_session(conn),
		.node = fb_conn_tag(conn),
		.frame = frame,
		.header_version_override = -1,
		.received_ns = fb_conn_received_ns(conn),
		.started_ns = fb_conn_turned_ns(conn),
	};
	kw_arena_init(&req->arena, FB_REQUEST_ARENA_LIMIT);
	return req;
}

static inline void fb_request_free(struct fb_request *req)
{
	if (req->injection)
		fb_injection_end(req);
	for (size_t i = 0; i < req->nframes; i++)
		fb_frame_unref(req->frames[i]);
	free(req->frames);
	json_decref(req->applied);
	fb_frame_unref(req->frame);
	kw_arena_fini(&req->arena);
	free(req);
}

/* Creates the empty response and finds the rule that acts on the request, if any. False without memory. */
static inline bool fb_request_match(struct fb_request *req)
{
	struct fb_hit hit = {0};

	if (req->decided)
		return true;
	req->response = kw_new(kw_response(req->api->key), &req->arena);
	if (req->response && req->cluster->rules)
		fb_rules_match(req->cluster->rules, req, &hit);
	if (!req->response || (hit.rule && !fb_injection_begin_take(req, &hit))) {
		fb_log_repeated(KASSAY_WARN, "out of memory: closing a connection");
		return false;
	}
	if (hit.ends_session) {
		fb_request_fail(req, KW_ERR_FETCH_SESSION_ID_NOT_FOUND, NULL);
		req->decided = true;
	}
	return true;
}

/* Runs the request until it waits or ends. The backend fills req->response. */
static inline enum fb_outcome fb_request_advance(struct fb_request *req, fb_handler *backend)
{
	enum fb_outcome outcome;

	if (req->injection)
		return fb_injection_run(req, backend);
	outcome = req->decided ? FB_REPLY : backend(req);
	return outcome == FB_REPLY ? fb_respond(req) : outcome;
}

/* Frees the request, unless it waits. */
static inline enum fb_outcome fb_request_finish(struct fb_request *req, enum fb_outcome outcome)
{
	if (outcome == FB_WAIT)
		return FB_WAIT;
	if (outcome != FB_REPLY)
		fb_request_report(req, NULL, outcome == FB_SILENT ? "silent" : "closed");
	fb_request_free(req);
	return outcome;
}

#endif
