#include "conformance/run/session/request.h"

#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>

#include "conformance/base/vars.h"
#include "conformance/run/session/topics.h"
#include "lib/client/retry.h"
#include "lib/wire/fields.h"

struct cf_versions cf_versions_below(const struct cf_session *session, int below_version, int api, json_t *spec)
{
	const struct cf_instance *instance = session->instance;
	struct cf_versions versions = CF_ANY_VERSION;

	if (json_is_integer(spec)) {
		versions.min = versions.max = (int)json_integer_value(spec);
		return versions;
	}
	versions.min = (int)cf_integer(spec, "min", versions.min);
	versions.max = (int)cf_integer(spec, "max", versions.max);
	if (below_version)
		versions.preferred = below_version - 1;
	if (instance->version < 0 || json_is_string(spec))
		return versions;
	if (instance->cas->api == api && instance->version >= versions.min && instance->version <= versions.max)
		versions.min = versions.max = instance->version;
	else if (instance->cas->lockstep)
		versions.preferred = instance->version;
	return versions;
}

struct cf_versions cf_step_versions(const struct cf_session *session, int api, json_t *spec)
{
	return cf_versions_below(session, session->current->options.below_version, api, spec);
}

/* A topic that a step created may have no known id yet. Metadata is asked only if no version can do without. */
static json_t *negotiate(struct cf_session *session, struct cf_request *request, struct cf_versions versions,
			 json_t *body, struct kt_err *err)
{
	json_t *ported = cf_negotiate(request->link->conn, &request->port, versions, body, NULL), *names, *name;
	size_t i;

	if (ported)
		return ported;
	names = kw_json_entities(kw_request(request->port.api), body, KW_ENTITY_TOPIC);
	json_array_foreach (names, i, name)
		if (cf_contains(session->topics, name) && !json_object_get(session->topic_ids, json_string_value(name)))
			cf_topic_learn_id(session, json_string_value(name));
	json_decref(names);
	return cf_negotiate(request->link->conn, &request->port, versions, body, err);
}

static void transmit(struct cf_request *request, json_t *body, json_t *extras, struct kt_err *err)
{
	int api = request->port.api, version = request->port.version;
	struct kt_err why = {0};
	bool bad_edits = false;
	struct kw_buf frame;

	request->evidence = json_pack("{s:s, s:i, s:O}", "api", kw_api_name(api), "version", version, "request", body);
	kw_buf_init(&frame, 0);
	if (cf_link_encode(request->link, api, version, body, json_object_get(extras, "tags"), &frame, err) == 0)
		cf_link_send_edited(request->link, &frame, json_object_get(extras, "edits"), request->evidence,
				    &bad_edits, &why);
	/* No response can come to a request that the guard has blocked. */
	if (bad_edits || why.code == KT_EUSAGE) {
		why.code = why.code == KT_ENOMEM ? KT_ENOMEM : KT_EUSAGE;
		*err = why;
	}
	kw_buf_fini(&frame);
}

int cf_request_send(struct cf_session *session, struct cf_request *request, struct cf_versions versions, json_t *body,
		    json_t *extras, struct kt_err *err)
{
	struct cf_port *port = &request->port;
	json_t *ported;

	request->session = json_object_get(extras, "edits") || json_object_get(extras, "tags") ? NULL : session;
	port->topic_ids = session->topic_ids;
	versions.preferred = MIN(versions.preferred, cf_limits_ceiling(request->link->limits, port->api));
	if (request->verbatim) {
		port->version = cf_link_version(request->link, port->api, versions.min, -1, err);
		ported = err->code ? NULL : json_incref(body);
	} else {
		ported = negotiate(session, request, versions, body, err);
	}
	json_decref(body);
	request->evidence = NULL;
	if (ported)
		transmit(request, ported, extras, err);
	json_decref(ported);
	return err->code;
}

bool cf_request_is_ready(const struct cf_request *request)
{
	struct kc_conn *conn = request->link->conn;

	return !conn || kc_wait_close(conn, kc_now_ms()) != KC_OPEN || kc_has_frame(conn);
}

bool cf_request_is_held(const struct cf_request *request, json_t *args)
{
	enum { POLL_MS = 5 };
	int64_t deadline = kc_now_ms() + cf_integer(args, "waitMs", 0);

	while (json_object_get(args, "waitMs") && !cf_request_is_ready(request)) {
		if (kc_now_ms() >= deadline)
			return true;
		poll(NULL, 0, POLL_MS);
	}
	return false;
}

void cf_request_skip(const struct cf_request *request, struct cf_outcome *out)
{
	cf_outcome_fini(out);
	out->evidence = json_deep_copy(request->evidence);
}

int cf_run_take_answer(struct cf_link *link, int api, int version, struct cf_outcome *out, struct kt_err *err)
{
	struct kt_err why = {0};
	int32_t correlation;
	int code = api < 0 ? cf_link_receive_any(link, out->evidence, &correlation, &why)
			   : cf_link_receive(link, api, version, out->evidence, &out->body, &why);

	switch (code) {
	case KT_OK:
		break;
	case KT_ECLOSED:
	case KT_ENET:
	case KT_ETIMEOUT:
		out->idle_ms = code == KT_ETIMEOUT ? 0 : MAX(link->quiet_ms, kc_now_ms() - link->sent_at);
		out->session_ended = cf_link_session_ended(link);
		return 0;
	case KT_ENOMEM:
		*err = why;
		return why.code;
	default:
		json_object_set_new(out->evidence, "unreadable", json_string(why.text));
	}
	out->answered = true;
	out->elapsed_ms = kc_now_ms() - link->sent_at;
	if (out->body)
		json_object_set(out->evidence, "response", out->body);
	out->subject = json_incref(out->body);
	return 0;
}

/* For cf_retry_struck_request(). */
static void note_exchange(const struct cf_request *request, const struct cf_outcome *out)
{
	struct cf_session *session = request->session;

	if (session && cf_find_error(out->body, kc_is_retriable)) {
		json_decref(session->struck_exchange);
		session->struck_exchange = json_copy(out->evidence);
		session->current->routing.struck = request->link;
	} else if (session) {
		json_object_set_new(session->served, kw_api_name(request->port.api), json_true());
	}
}

int cf_request_receive(struct cf_request *request, struct cf_outcome *out, struct kt_err *err)
{
	json_t *portable;

	cf_outcome_fini(out);
	out->evidence = request->evidence;
	request->evidence = NULL;
	if (err->code || !request->link->conn ||
	    cf_run_take_answer(request->link, request->port.api, request->port.version, out, err) || !out->body)
		return err->code;
	note_exchange(request, out);
	if (request->verbatim)
		return 0;
	portable = json_deep_copy(out->body);
	cf_port_response(&request->port, portable);
	json_decref(out->body);
	json_decref(out->subject);
	out->body = portable;
	out->subject = json_incref(portable);
	return 0;
}

void cf_request_fini(struct cf_request *request)
{
	json_decref(request->evidence);
	*request = (struct cf_request){0};
}

int cf_session_ask(struct cf_session *session, struct cf_link *link, int api, json_t *args, json_t *body,
		   struct cf_outcome *out, struct kt_err *err)
{
	struct cf_request request = {.link = link, .port.api = api};

	cf_request_send(session, &request, cf_step_versions(session, api, json_object_get(args, "version")), body, NULL,
			err);
	return cf_request_receive(&request, out, err);
}

void cf_outcome_select(struct cf_outcome *out, const char *format, ...)
{
	char path[600];
	va_list ap;

	va_start(ap, format);
	vsnprintf(path, sizeof path, format, ap);
	va_end(ap);
	json_decref(out->subject);
	out->subject = json_incref(cf_at(out->body, path));
	json_decref(out->at);
	out->at = json_string(path);
}
