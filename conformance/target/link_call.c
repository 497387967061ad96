/* The calls of link.h that behave as a client does: they choose a version, and retry. */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <sys/param.h>

#include "conformance/base/protocol.h"
#include "conformance/target/launcher.h"
#include "conformance/target/link.h"
#include "conformance/target/negotiate.h"
#include "conformance/target/resend.h"
#include "conformance/target/trail.h"

/* Requests that wait for a mutation quota side by side all wake up together, and the same one can lose every time. */
static void ask_in_turn(struct cf_link *link, const struct cf_port *port, json_t *body, json_t **response,
			struct kt_err *err)
{
	struct cf_limits *limits = link->limits;
	int64_t wait_ms = limits->quota_wait_ms * (cf_trail_is_patient(limits) ? 2 : 1), start;

	pthread_mutex_lock(&limits->quota_queue);
	start = kc_now_ms();
	while (cf_link_ask(link, kw_api_name(port->api), port->version, json_incref(body), response, err) == 0 &&
	       cf_is_over_quota(*response) && cf_quota_retry(limits, port->api, start, wait_ms))
		json_decref(*response);
	pthread_mutex_unlock(&limits->quota_queue);
}

static int ask_within_quota(struct cf_link *link, const struct cf_port *port, json_t *body, json_t **response,
			    struct kt_err *err)
{
	struct cf_limits *limits = cf_changes_topics(port->api) ? link->limits : NULL;

	if (!limits || !limits->has_quota) {
		cf_link_ask(link, kw_api_name(port->api), port->version, json_incref(body), response, err);
		if (!limits || !cf_is_over_quota(*response))
			return err->code;
		limits->has_quota = true;
		json_decref(*response);
	}
	ask_in_turn(link, port, body, response, err);
	return err->code;
}

static bool is_not_controller(int code)
{
	return code == KW_ERR_NOT_CONTROLLER;
}

static int call(struct cf_link *link, int api, int max, struct cf_retries retries, json_t *body, json_t **response,
		struct kt_err *err)
{
	int64_t deadline = retries.until ? retries.until : cf_resend_deadline(link->timeout);
	int ceiling = cf_limits_ceiling(link->limits, api);
	struct cf_versions versions = {0, INT16_MAX, max == CF_LATEST ? ceiling : MIN(max, ceiling)};
	struct cf_port port = {.api = api, .lossy = true};
	bool is_open = !cf_link_reopen_idle(link, err) && !cf_link_open(link, err);
	json_t *ported = is_open ? cf_negotiate(link->conn, &port, versions, body, err) : NULL;

	*response = NULL;
	while (ported && ask_within_quota(link, &port, ported, response, err) == 0 &&
	       !(link->limits && cf_changes_topics(api) && cf_is_over_quota(*response)) &&
	       !(retries.seeks_controller && cf_find_error(*response, is_not_controller)) &&
	       cf_retry_call(*response, deadline))
		json_decref(*response);
	if (*response)
		cf_port_response(&port, *response);
	json_decref(ported);
	json_decref(body);
	return err->code;
}

int cf_link_call(struct cf_link *link, int api, int max, json_t *body, json_t **response, struct kt_err *err)
{
	return call(link, api, max, (struct cf_retries){0}, body, response, err);
}

int cf_link_call_with(struct cf_link *link, int api, struct cf_retries retries, json_t *body, json_t **response,
		      struct kt_err *err)
{
	return call(link, api, CF_LATEST, retries, body, response, err);
}

static bool is_unanswered(struct cf_link *link, int api, int max, json_t *body)
{
	json_t *response = NULL;

	cf_link_close(link);
	int code = cf_link_call(link, api, max, json_incref(body), &response, &(struct kt_err){0});

	json_decref(response);
	cf_launcher_revive(link->launcher, link);
	return cf_is_unanswered(code);
}

/* A missing response is the version's fault only if the oldest version gets one, and this one again none. Otherwise the
 * broker wants a login, has crashed or is still starting. */
static void avoid_if_unanswered(struct cf_link *link, int api, json_t *body, const struct kt_err *err)
{
	struct kt_err ignored = {0};

	if (!link->limits->learns_versions || !cf_is_unanswered(err->code))
		return;
	cf_launcher_revive(link->launcher, link);
	if (is_unanswered(link, api, 0, body) || !link->conn)
		return;
	int version = cf_link_version(link, api, CF_LATEST, -1, &ignored);

	if (ignored.code || !is_unanswered(link, api, version, body))
		return;
	json_t *step =
		json_pack("{s:s, s:i, s:b, s:s}", "api", kw_api_name(api), "version", version, "unanswered", true,
			  "unreadable", "the broker sends no response, although it does in an older version");

	cf_link_close(link);
	cf_limits_avoid(link->limits, step);
	json_decref(step);
}

int cf_link_read_any(struct cf_link *link, int api, json_t *body, json_t **response, struct kt_err *err)
{
	int changes;

	do {
		changes = link->limits->ceiling_changes;
		kt_err_init(err);
		if (cf_link_call(link, api, CF_LATEST, json_incref(body), response, err))
			avoid_if_unanswered(link, api, body, err);
	} while (changes != link->limits->ceiling_changes);
	json_decref(body);
	return err->code;
}

void cf_link_cork(struct cf_link *link, bool is_corked)
{
	if (link->conn && (is_corked || link->is_corked))
		setsockopt(kc_fd(link->conn), IPPROTO_TCP, TCP_CORK, &(int){is_corked}, sizeof(int));
	link->is_corked = is_corked;
}
