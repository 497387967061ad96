#include "fakebroker/request/parse.h"

#include "fakebroker/base/mutants.h"
#include "fakebroker/cluster/log_line.h"
#include "fakebroker/request/acl_fields.h"
#include "fakebroker/request/mutant_fields.h"
#include "fakebroker/request/mutant_frames.h"
#include "fakebroker/request/recorder.h"
#include "fakebroker/request/respond.h"
#include "fakebroker/request/sasl.h"

/* These mutants skip a bad request instead of closing the connection. */
static enum fb_outcome ignored(enum fb_mutant mutant, enum fb_outcome outcome)
{
	return fb_mutant(mutant) ? FB_SILENT : outcome;
}

static void log_closing(const struct fb_request *req, const char *reason)
{
	fb_log_line(KASSAY_INFO, "node %d: closing connection %llu from %s: %s", req->node->id,
		    (unsigned long long)fb_conn_id(req->conn), fb_conn_address(req->conn), reason);
}

/* Puts the reason into the log and the recorder. */
__attribute__((format(printf, 2, 3))) static enum fb_outcome unparsed(struct fb_request *req, const char *fmt, ...)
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
		return ignored(FB_M_UNKNOWN_KEY_IGNORED,
			       unparsed(req, "API key %d (%s) is not supported by fakebroker", key,
					kw_api_name(key) ? kw_api_name(key) : "unknown"));
	if (!(req->api->listeners & (req->node->controller ? FB_ON_CONTROLLER : FB_ON_BROKER)))
		return ignored(FB_M_LISTENER_IGNORED,
			       unparsed(req, "%s requests are not accepted on a %s listener", kw_api_name(key),
					req->node->controller ? "controller" : "broker"));
	if (kw_decode(&kw_msg_RequestHeader, header_version(key, version), frame->p, frame->n, &req->arena, &header,
		      used, &err) < 0)
		return ignored(FB_M_BAD_HEADER_IGNORED,
			       unparsed(req, "cannot decode the request header of %s: %s", kw_api_name(key),
					kt_err_line(&err, line, sizeof line)));
	req->header = header;
	return fb_mutant_refuses_request_header(req, *used)
		       ? unparsed(req, "the request header is rejected by a deliberate "
				       "bug (--mutant)")
		       : FB_REPLY;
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
			return ignored(FB_M_VERSION_IGNORED, unparsed(req, "%s version %d is not supported",
								      kw_api_name(api->key), req->version));
		if (fb_mutant(FB_M_API_VERSIONS_CLOSES))
			return unparsed(req,
					"ApiVersions v%d is not supported, and a deliberate bug (--mutant) "
					"suppresses the error response",
					req->version);
		req->header_version_override = 0;
		return FB_REPLY;
	}
	if (kw_decode(kw_request(api->key), req->version, req->frame->p + at, req->frame->n - at, &req->arena, &body,
		      NULL, &err) < 0 &&
	    !fb_mutant_misses_body_fault(&err))
		return ignored(FB_M_BAD_BODY_IGNORED, unparsed(req, "%s v%d: %s", kw_api_name(api->key), req->version,
							       kt_err_line(&err, line, sizeof line)));
	if (!fb_mutant(FB_M_NAMES_AS_SENT) && kw_recode_strings(kw_request(api->key), body, &req->arena))
		return unparsed(req, "out of memory");
	if (req->cluster->authorizer && fb_acl_request_is_malformed(api->key, body))
		return unparsed(req, "%s has a type, operation or permission of 0 (unknown)", kw_api_name(api->key));
	req->body = fb_mutated() ? fb_mutate_fields(req, kw_request(api->key), req->version, body) : body;
	return fb_mutant_refuses_request_body(req, at)
		       ? unparsed(req, "the request body is rejected by a deliberate bug "
				       "(--mutant)")
		       : FB_REPLY;
}

enum fb_outcome fb_request_parse(struct fb_request *req)
{
	const char *why = "";
	size_t at = 0;
	enum fb_outcome outcome = parse_header(req, &at);

	if (outcome == FB_REPLY)
		outcome = parse_body(req, at);
	if (outcome == FB_REPLY && fb_sasl_gate(req, &why) != FB_REPLY)
		outcome = unparsed(req, "%s v%d: %s", kw_api_name(req->api->key), req->version, why);
	if (outcome != FB_REPLY && req->header && fb_mutant(FB_M_UNREADABLE_OBSERVED))
		fb_request_observe(req, false, 0);
	return outcome;
}
