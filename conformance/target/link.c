#include "conformance/target/link.h"

#include <errno.h>
#include <stdio.h>
#include <poll.h>
#include <string.h>

#include "conformance/target/defects.h"
#include "conformance/target/resend.h"
#include "conformance/target/trail.h"
#include "lib/client/cluster.h"
#include "lib/client/wait.h"
#include "lib/text/base64.h"
#include "lib/wire/edit.h"


enum { API_VERSIONS = 18, PIECE_GAP_MS = 5, CORRELATION_AT = 8 /* in a frame with its size */ };
enum { THROTTLE_MAX_MS = 30000, CLOSE_WAIT_MS = 200, IDLE_MS = 2000 };

/* ---- whose fault ---- */

/* What is wrong with an answer is the target's fault, whatever it is; the words say which answer it was. version -1:
 * that is not known. */
static int blame(int api, int version, struct kt_err *err)
{
	char line[800], number[16] = "";

	switch (err->code) {
	case KT_OK:
	case KT_ENOMEM:
	case KT_ENET:
	case KT_ECLOSED:
	case KT_ETIMEOUT:
	case KT_EPEER:
		return err->code;
	}
	if (version >= 0)
		snprintf(number, sizeof number, " %d", version);
	kt_err_line(err, line, sizeof line);
	kt_err_init(err);
	return kt_fail(err, KT_ECORRUPT, "the response to %s%s cannot be read: %s", kw_api_name(api), number, line);
}

/* ---- opening ---- */

static void wait_out_throttle(const struct cf_link *link)
{
	int64_t left;

	while ((left = link->throttled_until - kc_now_ms()) > 0)
		poll(NULL, 0, (int)left);
}

/* Renews a SASL session that is about to expire, unless a request is in flight. */
static int renew_session(struct cf_link *link, struct kt_err *err)
{
	if (link->due.n > 0 || link->due.rest.n > 0 || !kc_reauth_due(link->conn))
		return 0;
	if (kc_log_in(link->conn, kc_now_ms() + link->timeout, err) == KT_ETIMEOUT)
		cf_trail_note_wait(link, err->code);
	return err->code;
}

/* A broker that is at its limit closes a new connection. Like a client, the link tries again until one is free. */
static int dial(struct cf_link *link, int64_t deadline, struct kt_err *err)
{
	const struct cf_limits *limits = link->limits;
	int newest = link->is_cautious ? KC_LIBRDKAFKA_API_VERSIONS : cf_limits_ceiling(limits, API_VERSIONS);

	while (kc_dial_up_to(newest, link->host, link->port, CF_CLIENT_ID, link->login, deadline, &link->conn, err)) {
		link->was_refused = errno == ECONNREFUSED;
		if (link->was_refused || !limits || !limits->max_connections ||
		    (err->code != KT_ECLOSED && err->code != KT_ENET))
			break;
		kt_err_init(err);
		if (!cf_retry_until(deadline - link->timeout / 2))
			return kt_fail(err, KT_ECLOSED, "%s:%d closed a new connection; its %s is %d", link->host,
				       link->port, limits->connection_setting, limits->max_connections);
	}
	return err->code;
}

int cf_link_open(struct cf_link *link, struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + link->timeout;

	if (link->conn && kc_fate(link->conn) == KC_OPEN)
		return renew_session(link, err);
	cf_link_close(link);
	link->sent_at = kc_now_ms();
	if (dial(link, deadline, err)) {
		if (link->was_refused)
			cf_trail_note_refusal(link->host, link->port);
		blame(API_VERSIONS, -1, err);
	}
	cf_trail_note_wait(link, err->code);
	return err->code;
}

int cf_link_reopen_idle(struct cf_link *link, struct kt_err *err)
{
	int64_t now = kc_now_ms();

	if (!link->conn || !link->sent_at || link->due.n > 0 || link->due.rest.n > 0 ||
	    now - link->sent_at < IDLE_MS || kc_wait_close(link->conn, now) == KC_OPEN)
		return 0;
	return cf_link_open(link, err);
}

int cf_link_bootstrap(struct cf_link *link, const char *list, struct kt_err *err)
{
	while (!kc_parse_address(list, link->host, sizeof link->host, &link->port, err) && cf_link_open(link, err)) {
		list = kc_next_address(list);
		if (!list || (err->code != KT_ENET && err->code != KT_ETIMEOUT && err->code != KT_ECLOSED))
			break;
		kt_err_init(err);
	}
	return err->code;
}

void cf_link_close(struct cf_link *link)
{
	kc_free(link->conn);
	link->conn = NULL;
	cf_due_fini(&link->due);
	link->unasked = false;
	json_decref(link->request.body);
	link->request = (struct cf_sent_request){.api = -1};
}

int cf_link_version(struct cf_link *link, int api, int version, int max, struct kt_err *err)
{
	int low, high;

	if (version == CF_LATEST) {
		version = kc_version(link->conn, api, max < 0 ? cf_limits_ceiling(link->limits, api) : max);
		if (version < 0)
			version = kc_version(link->conn, api, max);
		if (version < 0)
			kt_fail(err, KT_EABSENT,
				"the target supports no version of %s that kassay implements", kw_api_name(api));
		return version;
	}
	if (!kc_advertised(link->conn, api, &low, &high))
		return kt_fail(err, KT_EABSENT, "the target does not list %s in ApiVersions", kw_api_name(api));
	if (version < low || version > high)
		return kt_fail(err, KT_EABSENT,
			       "the target lists %s versions %d to %d, not %d", kw_api_name(api), low, high, version);
	return version;
}

/* ---- evidence ---- */

/* Frames that went the same way in one step are noted one behind the other. evidence may be NULL. */
static void note_bytes(json_t *evidence, const char *way, const uint8_t *p, size_t n)
{
	json_t *list = json_object_get(evidence, way);

	if (!evidence)
		return;
	if (!list) {
		list = json_array();
		json_object_set_new(evidence, way, list);
	}
	json_array_append_new(list, kt_hex_json(p, n));
}

/* ---- requests ---- */

static int inspect_frame(void *arg, const uint8_t *frame, size_t size, struct kt_err *err)
{
	struct cf_link *link = arg;

	json_decref(link->request.body);
	link->request = cf_request_decode(frame, size);
	link->request.sent_at = kc_now_ms();
	link->frame = (struct kw_slice){frame, size};
	if (link->watcher->before_send(link->watcher->arg, link, err))
		link->unasked = true; /* Part of the frame may be out already, so the connection is unusable. */
	return err->code;
}

/* Every byte of a case passes through here, after all edits. */
static int put(struct cf_link *link, const void *p, size_t n, bool is_watched, struct kt_err *err)
{
	link->due.inspect = is_watched && link->watcher ? inspect_frame : NULL;
	link->due.arg = link;
	wait_out_throttle(link);
	if (renew_session(link, err) || cf_due_sent(&link->due, p, n, err))
		return err->code;
	link->quiet_ms = kc_now_ms() - link->sent_at;
	link->sent_at += link->quiet_ms;
	return kc_write(link->conn, p, n, link->sent_at + link->timeout, err);
}

int cf_link_send(struct cf_link *link, const void *p, size_t n, json_t *evidence, struct kt_err *err)
{
	note_bytes(evidence, "requestHex", p, n);
	cf_trail_note_request(p, n);
	return put(link, p, n, true, err);
}

int cf_link_send_unwatched(struct cf_link *link, const void *p, size_t n, struct kt_err *err)
{
	cf_trail_note_request(p, n);
	return put(link, p, n, false, err);
}

/* Pieces go out one by one, with a little time between them so that they arrive as such. */
static int send_pieces(struct cf_link *link, const struct kw_buf *frame, const struct kw_editing *how,
		       struct kt_err *err)
{
	size_t at = 0;

	for (size_t i = 0; i <= how->ncuts; i++) {
		size_t end = i < how->ncuts ? how->cuts[i] : frame->n;

		if (i > 0)
			kc_wait_close(link->conn, kc_now_ms() + PIECE_GAP_MS);
		if (put(link, frame->p + at, end - at, true, err))
			return err->code;
		at = end;
	}
	if (how->half_close)
		kc_shutdown_write(link->conn);
	return 0;
}

int cf_link_send_edited(struct cf_link *link, struct kw_buf *frame, json_t *edits, json_t *evidence, bool *bad_edits,
			struct kt_err *err)
{
	struct kw_editing how = {0};

	*bad_edits = edits && kw_edit_frame(edits, frame, &how, err) != 0;
	if (*bad_edits)
		return err->code;
	if (link->watcher && link->watcher->adapt && frame->n > sizeof(int32_t))
		link->watcher->adapt(link->watcher->arg, frame->p + sizeof(int32_t), frame->n - sizeof(int32_t));
	note_bytes(evidence, "requestHex", frame->p, frame->n);
	cf_trail_note_request(frame->p, frame->n);
	return send_pieces(link, frame, &how, err);
}

static int read_tags(json_t *json, struct kw_tags *tags, struct kw_arena *arena, struct kt_err *err)
{
	json_t *entry;
	size_t i;

	tags->v = kw_alloc(arena, json_array_size(json) * sizeof *tags->v);
	if (!tags->v)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	json_array_foreach(json, i, entry) {
		const char *s = json_string_value(json_object_get(entry, "hex"));
		size_t n = s ? strlen(s) : 0;
		uint8_t *p = kw_alloc(arena, n / 2 + 1);
		long size = p && s ? kt_hex_decode(s, n, p) : -1;

		if (size < 0 || !json_is_integer(json_object_get(entry, "tag")))
			return kt_fail(err, KT_ETYPE,
				       "each element of \"tags\" must have \"tag\" (an integer) and \"hex\" (a string "
				       "of hex digit pairs)");
		tags->v[i].tag = (uint32_t)json_integer_value(json_object_get(entry, "tag"));
		tags->v[i].data = (struct kw_bytes){p, (int32_t)size};
		tags->n++;
	}
	return 0;
}

static void encode_registration(struct cf_link *link, const struct kw_BrokerRegistrationRequest *request,
				struct kw_buf *frame, struct kt_err *err)
{
	struct kw_BrokerRegistrationRequest bare = *request;

	bare.staticConfigs.n = 0;
	if (kc_encode(link->conn, KW_API_BrokerRegistration, CF_STATIC_CONFIGS_VERSION, &bare, frame, NULL, err))
		return;
	cf_registration_layout_append(link->layout, request, frame);
	if (frame->failed)
		kw_buf_fail(frame, err, "the static configs are too large for a BrokerRegistration request");
}

int cf_link_encode(struct cf_link *link, int api, int version, json_t *body, json_t *tags, struct kw_buf *frame,
		   struct kt_err *err)
{
	const struct kw_msg *msg = kw_request(api);
	struct kw_arena arena;
	void *request;

	if (cf_trail_admit(link->limits, api, version, body, err))
		return err->code;
	kw_arena_init(&arena, 0);
	if (kw_from_json(msg, version, body, &arena, &request, err))
		goto out;
	if (tags && read_tags(tags, (struct kw_tags *)(void *)((char *)request + msg->root->tags_offset), &arena, err))
		goto out;
	if (!link->layout || api != KW_API_BrokerRegistration || version != CF_STATIC_CONFIGS_VERSION)
		kc_encode(link->conn, api, version, request, frame, NULL, err);
	else if (tags)
		kt_fail(err, KT_EUSAGE,
			"a BrokerRegistration v%d step cannot use \"tags\" when the profile sets \"staticConfigs\"",
			version);
	else
		encode_registration(link, request, frame, err);
out:
	kw_arena_fini(&arena);
	/* Whatever is wrong with the body is wrong with the case. */
	if (err->code && err->code != KT_ENOMEM)
		err->code = KT_EUSAGE;
	return err->code;
}

/* ---- answers ---- */

/* The next frame, which is noted, and its correlation id. */
static int read_frame(struct cf_link *link, json_t *evidence, struct kw_slice *frame, int32_t *got, struct kt_err *err)
{
	/* A coordinator may hold a JoinGroup for up to its rebalance timeout. */
	int64_t held = link->request.api == KW_API_JoinGroup ? cf_integer(link->request.body, "rebalanceTimeoutMs", 0)
							     : 0;
	int64_t deadline = cf_trail_wait_start(link->sent_at) + link->timeout + (held > 0 ? held : 0);
	int notice_ms = cf_trail_notice_ms() < link->timeout ? cf_trail_notice_ms() : 0;

	if (kc_read_frame(link->conn, notice_ms ? kc_now_ms() + notice_ms : deadline, &frame->p, &frame->n, err) ==
	    KT_ETIMEOUT && notice_ms && !kc_thread_is_cancelled()) {
		cf_trail_note_waiting();
		kt_err_init(err);
		kc_read_frame(link->conn, deadline, &frame->p, &frame->n, err);
	}
	cf_trail_note_wait(link, err->code);
	if (err->code)
		return err->code;
	note_bytes(evidence, "responseHex", frame->p, frame->n);
	if (frame->n < sizeof *got) {
		link->unasked = true;
		return kt_fail(err, KT_ECORRUPT, "%zu bytes are too few for a correlation id, which needs 4 bytes",
			       frame->n);
	}
	*got = (int32_t)kw_rd32(frame->p);
	return 0;
}

int cf_link_receive_any(struct cf_link *link, json_t *evidence, int32_t *correlation, struct kt_err *err)
{
	struct kw_slice frame;

	if (read_frame(link, evidence, &frame, correlation, err) == 0 && !cf_due_settle(&link->due, *correlation))
		link->unasked = true;
	return err->code;
}

int cf_link_receive_frame(struct cf_link *link, json_t *evidence, struct kw_slice *frame, struct kt_err *err)
{
	bool due = link->due.n > 0;
	int32_t sent = due ? link->due.ids[0] : 0, got = 0;

	if (read_frame(link, evidence, frame, &got, err))
		return err->code;
	if (!cf_due_settle(&link->due, got))
		link->unasked = true;
	if (!due)
		return kt_fail(err, KT_ECORRUPT, "correlation id %d, but no request is waiting for a response",
			       (int)got);
	if (got != sent)
		return kt_fail(err, KT_ECORRUPT, "correlation id %d instead of %d", (int)got, (int)sent);
	return 0;
}

static bool is_obstacle(int code)
{
	return code != KW_ERR_NONE && code != KW_ERR_TOPIC_ALREADY_EXISTS;
}

static void note_response(struct cf_link *link, int32_t correlation, int api, int version, json_t *response)
{
	json_int_t throttle = cf_integer(response, "throttleTimeMs", 0);
	int error = cf_first_error(response);

	cf_trail_note_response(api, version, error);
	if (!error)
		cf_note_served(link->limits, api, version);
	link->throttled_until = kc_now_ms() + (throttle < THROTTLE_MAX_MS ? throttle : THROTTLE_MAX_MS);
	if (cf_changes_topics(api) && cf_find_error(response, is_obstacle))
		cf_trail_note_error(api, cf_find_error(response, is_obstacle));
	else if (cf_changes_topics(api))
		cf_quota_passed(link->limits, api);
	if (link->watcher && link->watcher->on_any_response)
		link->watcher->on_any_response(link->watcher->arg, link, correlation, api, version, response);
	if (link->watcher && link->watcher->on_response && link->due.n == 0 && link->request.api == api &&
	    link->request.version == version)
		link->watcher->on_response(link->watcher->arg, link, response);
}

/* A broker rejects a version of ApiVersions in the layout of v0 (KIP-511). */
static int response_version(int api, int version, struct kw_slice frame)
{
	bool has_code = api == KW_API_ApiVersions && frame.n >= sizeof(int32_t) + sizeof(int16_t);

	return has_code && kw_rd16(frame.p + sizeof(int32_t)) == KW_ERR_UNSUPPORTED_VERSION ? 0 : version;
}

static void note_defect(const struct cf_link *link, int api, int version, const struct kc_response *response,
			json_t *body, json_t *evidence)
{
	json_t *step = json_pack("{s:s, s:i, s:O}", "api", kw_api_name(api), "version", version, "response", body);
	char line[800];

	kc_note_defect(api, version, response);
	kt_err_line(&response->why, line, sizeof line);
	json_object_set_new(step, "defect",
			    json_sprintf("the response to %s %d " CF_MALFORMED ": %s", kw_api_name(api), version,
					 line));
	json_object_set(evidence, "defect", json_object_get(step, "defect"));
	json_object_update_missing(step, evidence);
	cf_defect_note(link->limits, api, response->defect, step);
	json_decref(step);
}

static int receive(struct cf_link *link, int api, int version, bool is_step, json_t *evidence, json_t **body,
		   struct kt_err *err)
{
	struct kc_response response;
	struct kw_arena arena;
	struct kw_slice frame;

	*body = NULL;
	if (cf_link_receive_frame(link, evidence, &frame, err))
		return blame(api, version, err);
	version = response_version(api, version, frame);
	kw_arena_init(&arena, 0);
	if (kc_read_response(api, version, frame, &arena, &response) ||
	    (response.defect && !cf_defect_is_tolerated(link->limits, api, response.defect, is_step)))
		*err = response.why;
	else
		*body = kw_to_json(kw_response(api), version, response.body, err);
	kw_arena_fini(&arena);
	if (*body && response.defect)
		note_defect(link, api, version, &response, *body, evidence);
	if (*body)
		note_response(link, (int32_t)kw_rd32(frame.p), api, version, *body);
	return blame(api, version, err);
}

int cf_link_receive(struct cf_link *link, int api, int version, json_t *evidence, json_t **body, struct kt_err *err)
{
	return receive(link, api, version, true, evidence, body, err);
}

/* ---- questions of the kit's own ---- */

/* What was asked and came back is kept where the answer cannot be read. */
static void keep_evidence(const struct cf_link *link, json_t *evidence, const struct kt_err *err)
{
	if (err->code != KT_ECORRUPT)
		return;
	json_object_set_new(evidence, "unreadable", json_string(err->text));
	cf_limits_avoid(link->limits, evidence);
	json_object_clear(link->evidence);
	json_object_update(link->evidence, evidence);
}

int cf_link_exchange(struct cf_link *link, int api, int version, json_t *body, json_t **response, struct kt_err *err)
{
	json_t *evidence = json_pack("{s:s, s:i, s:O}", "api", kw_api_name(api), "version", version, "request", body);
	struct kw_buf frame;

	kw_buf_init(&frame, 0);
	*response = NULL;
	if (err->code || cf_link_encode(link, api, version, body, NULL, &frame, err) ||
	    cf_link_send(link, frame.p, frame.n, evidence, err) ||
	    receive(link, api, version, false, evidence, response, err)) {
		kc_explain_close(link->conn, err);
		keep_evidence(link, evidence, err);
		cf_link_close(link);
	}
	kw_buf_fini(&frame);
	json_decref(evidence);
	return err->code;
}

int cf_link_ask(struct cf_link *link, const char *api, int version, json_t *body, json_t **answer, struct kt_err *err)
{
	int key = kw_api_key(api);

	*answer = NULL;
	/* The late response to an earlier request would be taken for this one's. */
	if (link->due.n > 0)
		cf_link_close(link);
	if (cf_link_open(link, err) == 0)
		cf_link_exchange(link, key, cf_link_version(link, key, version, -1, err), body, answer, err);
	json_decref(body);
	return err->code;
}

int cf_error_code(json_t *answer)
{
	return (int)json_integer_value(json_object_get(answer, "errorCode"));
}

const char *cf_error_text(json_t *answer, char *buf, size_t size)
{
	return kw_error_text(cf_error_code(answer), kw_str(json_string_value(json_object_get(answer, "errorMessage"))),
			     buf, size);
}

/* ---- fate ---- */

/* The probe has a correlation id that no other request has. False if it cannot be sent. */
static bool send_probe(struct cf_link *link, int api, int32_t *correlation)
{
	json_t *body = api == KW_API_Metadata ? json_pack("{s:[]}", "topics") : json_object();
	struct kt_err err = {0};
	int version = api == KW_API_Metadata ? cf_link_version(link, api, CF_LATEST, -1, &err) : 0;
	struct kw_buf frame;
	bool sent = false;

	kw_buf_init(&frame, 0);
	if (cf_link_encode(link, api, version, body, NULL, &frame, &err) == 0) {
		*correlation = (int32_t)kw_rd32(frame.p + CORRELATION_AT);
		while (cf_due_has(&link->due, *correlation))
			*correlation = (int32_t)((uint32_t)*correlation + 1);
		kw_wr32(frame.p + CORRELATION_AT, (uint32_t)*correlation);
		sent = put(link, frame.p, frame.n, true, &err) == 0;
	}
	kw_buf_fini(&frame);
	json_decref(body);
	return sent;
}

/* Reads up to the answer to the probe, or with NULL what there is. Answers that are due may still come before it; every
 * other frame is one too many, and one behind it as well. */
static enum cf_fate await(struct cf_link *link, const int32_t *probe, json_t *evidence)
{
	/* A request that has had a client's patience in vain does not get it twice, nor any on a faulty broker. */
	bool has_waited = probe && link->limits && (cf_trail_is_patient(link->limits) || link->limits->has_failure) &&
			  link->due.n > 1 && link->quiet_ms >= link->timeout;
	int64_t deadline = kc_now_ms() + (has_waited ? link->timeout / CF_CLIENT_PATIENCE : link->timeout);
	struct kt_err err = {0};
	bool answered = false;
	const uint8_t *p;
	size_t n;

	while (kc_read_frame(link->conn, deadline, &p, &n, &err) == 0) {
		int32_t got = n < sizeof got ? 0 : (int32_t)kw_rd32(p);

		if (probe && !answered && n >= sizeof got && got == *probe) {
			if (!kc_has_frame(link->conn))
				return CF_KEPT;
			answered = true;
			continue;
		}
		note_bytes(evidence, "responseHex", p, n);
		if (answered || n < sizeof got || !cf_due_settle(&link->due, got))
			return CF_UNASKED;
	}
	return kc_fate(link->conn) == KC_OPEN ? CF_SILENT : CF_CLOSED;
}

static enum cf_fate find_fate(struct cf_link *link, int api, json_t *evidence)
{
	int32_t probe;

	if (link->unasked)
		return CF_UNASKED;
	if (!link->conn)
		return CF_CLOSED;
	if (link->before_login && kc_wait_close(link->conn, kc_now_ms() + CLOSE_WAIT_MS) == KC_OPEN)
		return link->due.n ? CF_SILENT : CF_KEPT;
	/* What came before the end can no longer be read once the peer has refused the probe. */
	if (kc_wait_close(link->conn, kc_now_ms()) == KC_OPEN && send_probe(link, api, &probe))
		return await(link, &probe, evidence);
	return await(link, NULL, evidence) == CF_UNASKED ? CF_UNASKED : CF_CLOSED;
}

enum cf_fate cf_link_ping(struct cf_link *link, int api, json_t *evidence)
{
	bool was_due = link->conn && kc_reauth_due(link->conn); /* the ping's attempt to renew resets this */
	enum cf_fate fate = find_fate(link, api, evidence);

	cf_trail_note_wait(link, fate == CF_SILENT ? KT_ETIMEOUT : fate == CF_CLOSED ? KT_ECLOSED : KT_OK);
	if (fate == CF_CLOSED && (was_due || cf_link_session_ended(link)))
		fate = CF_EXPIRED;
	if (fate == CF_KEPT)
		cf_due_fini(&link->due);
	else
		cf_link_close(link);
	return fate;
}
