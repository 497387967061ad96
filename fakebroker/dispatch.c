/* The request path: decode, match a rule, call the backend, respond. rules/inject.c takes a matched request through the
 * last two stages, with the actions of its rule in between. */
#include <stdlib.h>

#include "fakebroker/cluster/log_line.h"
#include "fakebroker/request/mutant_fields.h"
#include "fakebroker/request/recorder.h"
#include "fakebroker/rules/inject.h"
#include "fakebroker/request/mutant_frames.h"
#include "fakebroker/base/mutants.h"
#include "fakebroker/request/respond.h"
#include "fakebroker/request/sasl.h"
#include "lib/wire/errors.h"

enum { ARENA_LIMIT = 1 << 28 };

static fb_handler *const handlers[] = {
#define X(key, name, min, max, adv, listeners, by, handler) [key] = handler,
#include "fakebroker/request/apis.def"
#undef X
};

/* ---- the request's life ---- */

static void request_free(struct fb_request *req)
{
	if (req->injection)
		fb_injection_end(req);
	for (size_t i = 0; i < req->nframes; i++)
		fb_frame_unref(req->frames[i]);
	free(req->frames);
	fb_frame_unref(req->frame);
	kw_arena_fini(&req->arena);
	free(req);
}

/* ---- parsing ---- */

/* What a mutant does in place of closing the connection: it goes on as if nothing had come. */
static enum fb_outcome ignored(enum fb_mutant mutant, enum fb_outcome outcome)
{
	return fb_mutant(mutant) ? FB_SILENT : outcome;
}

static void log_closing(const struct fb_request *req, const char *reason)
{
	fb_log_line(KASSAY_INFO, "node %d: closing connection %llu of %s: %s", req->node->id,
		    (unsigned long long)fb_conn_id(req->conn), fb_conn_address(req->conn), reason);
}

/* Puts the reason into the log and the recorder. */
static enum fb_outcome unparsed(struct fb_request *req, const char *fmt, ...)
{
	char reason[512];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(reason, sizeof reason, fmt, ap);
	va_end(ap);
	log_closing(req, reason);
	if (req->cluster->recorder)
		fb_recorder_add_unparsed(req->cluster->recorder, req->node, req->conn, req->frame, reason);
	return FB_CLOSE;
}

/* Kafka reads the header of a version beyond the newest as that of the newest. */
static int header_version(int key, int version)
{
	int newest = kw_request(key)->versions.max;

	if (version > newest && !fb_mutant(FB_M_API_VERSIONS_ANY_HEADER))
		version = newest;
	return kw_request_header_version(key, version);
}

/* Reads the header: FB_REPLY when it is good. */
static enum fb_outcome parse_header(struct fb_request *req, size_t *used)
{
	const struct fb_frame *frame = req->frame;
	struct kt_err err;
	char line[600];
	void *header;
	int key, version;

	kt_err_init(&err);
	if (frame->n < 8)
		return ignored(FB_M_SHORT_FRAME_IGNORED,
			       unparsed(req, "the frame of %zu bytes is too short for a request header", frame->n));
	key = (int16_t)kw_rd16(frame->p);
	version = (int16_t)kw_rd16(frame->p + 2);
	req->api = fb_api_find(key);
	req->version = version;
	if (!req->api)
		return ignored(FB_M_UNKNOWN_KEY_IGNORED, unparsed(req, "API key %d (%s) is not served", key,
								  kw_api_name(key) ? kw_api_name(key) : "unknown"));
	if (!(req->api->listeners & (req->node->controller ? FB_ON_CONTROLLER : FB_ON_BROKER)))
		return ignored(FB_M_LISTENER_IGNORED, unparsed(req, "%s is not for this listener", kw_api_name(key)));
	if (kw_decode(&kw_msg_RequestHeader, header_version(key, version), frame->p, frame->n, &req->arena, &header,
		      used, &err) < 0)
		return ignored(FB_M_BAD_HEADER_IGNORED, unparsed(req, "request header of %s: %s", kw_api_name(key),
								 kt_err_line(&err, line, sizeof line)));
	req->header = header;
	return fb_mutant_refuses_request_header(req, *used) ? unparsed(req, "a mutant refuses the header") : FB_REPLY;
}

/* An ApiVersions version that we do not have is answered in version 0, with the versions that we have; Kafka reads the
 * header of a version beyond its newest as a flexible one, so parse_header() has read it already or failed. */
static enum fb_outcome parse_body(struct fb_request *req, size_t at)
{
	const struct fb_api *api = req->api;
	struct fb_api_versions versions = fb_api_versions_of(req, api);
	struct kt_err err;
	char line[600];
	void *body;

	kt_err_init(&err);
	if (req->version < versions.min || req->version > versions.max) {
		if (api->key != KW_API_ApiVersions)
			return ignored(FB_M_VERSION_IGNORED, unparsed(req, "%s has no version %d here",
								      kw_api_name(api->key), req->version));
		if (fb_mutant(FB_M_API_VERSIONS_CLOSES))
			return unparsed(req, "a mutant closes");
		req->header_version_override = 0;
		return FB_REPLY;
	}
	if (kw_decode(kw_request(api->key), req->version, req->frame->p + at, req->frame->n - at, &req->arena, &body,
		      NULL, &err) < 0 && !fb_mutant_misses_body_fault(&err))
		return ignored(FB_M_BAD_BODY_IGNORED, unparsed(req, "%s v%d: %s", kw_api_name(api->key), req->version,
							       kt_err_line(&err, line, sizeof line)));
	if (!fb_mutant(FB_M_NAMES_AS_SENT) && kw_recode_strings(kw_request(api->key), body, &req->arena))
		return unparsed(req, "out of memory");
	req->body = fb_mutated() ? fb_mutate_fields(kw_request(api->key), req->version, body, &req->arena) : body;
	return fb_mutant_refuses_request_body(req, at) ? unparsed(req, "a mutant refuses the body") : FB_REPLY;
}

static enum fb_outcome parse(struct fb_request *req)
{
	const char *why = "";
	size_t at = 0;
	enum fb_outcome outcome = parse_header(req, &at);

	if (outcome == FB_REPLY)
		outcome = parse_body(req, at);
	if (outcome == FB_REPLY && fb_sasl_gate(req, &why) != FB_REPLY)
		outcome = unparsed(req, "%s v%d: %s", kw_api_name(req->api->key), req->version, why);
	return outcome;
}

/* ---- answering ---- */

/* The local backend: fills req->response from the cluster in memory. */
static enum fb_outcome call_handler(struct fb_request *req)
{
	return req->muted ? FB_CLOSE : fb_request_lead(req, handlers[req->api->key]);
}

/* Runs the request until it waits or ends. */
static enum fb_outcome advance(struct fb_request *req)
{
	enum fb_outcome outcome;

	if (req->injection)
		return fb_injection_run(req, call_handler);
	outcome = call_handler(req);
	return outcome == FB_REPLY ? fb_respond(req) : outcome;
}

static enum fb_outcome begin(struct fb_request *req)
{
	struct fb_hit hit = {0};

	req->response = kw_new(kw_response(req->api->key), &req->arena);
	if (req->response && req->cluster->rules)
		fb_rules_match(req->cluster->rules, req, &hit);
	if (!req->response || (hit.rule && !fb_injection_begin_take(req, &hit))) {
		fb_log_repeated(KASSAY_WARN, "out of memory: closing a connection");
		return FB_CLOSE;
	}
	if (!hit.ends_session)
		return advance(req);
	fb_request_fail(req, KW_ERR_FETCH_SESSION_ID_NOT_FOUND, NULL);
	return fb_respond(req);
}

/* Frees the request, unless it waits. */
static enum fb_outcome finish(struct fb_request *req, enum fb_outcome outcome)
{
	if (outcome == FB_WAIT)
		return FB_WAIT;
	if (outcome != FB_REPLY)
		fb_request_report(req, NULL, outcome == FB_SILENT ? "silent" : "closed");
	request_free(req);
	return outcome;
}

enum fb_outcome fb_dispatch(void *arg, struct fb_conn *conn, struct fb_frame *frame, void **state)
{
	struct fb_request *req = malloc(sizeof *req + FB_FEW_PARTITIONS * sizeof *req->few);
	enum fb_outcome outcome;

	if (!req) {
		fb_frame_unref(frame);
		return FB_CLOSE;
	}
	*req = (struct fb_request){
		.cluster = arg, .conn = conn, .session = fb_conn_session(conn), .node = fb_conn_tag(conn),
		.frame = frame, .header_version_override = -1, .started_ns = fb_conn_turned_ns(conn),
	};
	kw_arena_init(&req->arena, ARENA_LIMIT);
	if (fb_sasl_wants_token(req)) {
		outcome = fb_sasl_token(req);
		request_free(req);
		return outcome;
	}
	req->watched = fb_node_watched(req->node);
	outcome = parse(req);
	if (outcome != FB_REPLY && req->header && fb_mutant(FB_M_UNREADABLE_OBSERVED))
		fb_request_observe(req, false, 0);
	if (outcome != FB_REPLY) {
		request_free(req);
		return outcome;
	}
	req->id = atomic_fetch_add(&req->node->requests, 1) + 1;
	*state = req;
	return finish(req, req->response ? fb_respond(req) : begin(req));
}

enum fb_outcome fb_dispatch_again(void *arg, struct fb_conn *conn, void *state, bool expired)
{
	struct fb_request *req = state;

	(void)arg;
	(void)conn;
	req->watched = fb_node_watched(req->node);
	req->expired = expired;
	return finish(req, advance(req));
}

/* It waited, and the connection is gone. At the end of the broker nobody is shown what it no longer does. */
void fb_dispatch_drop(void *arg, void *state, bool ending)
{
	struct fb_request *req = state;

	(void)arg;
	if (ending) {
		request_free(req);
		return;
	}
	req->watched = fb_node_watched(req->node);
	finish(req, FB_CLOSE);
}
