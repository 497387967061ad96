#include "conformance/target/trail.h"

#include <stdio.h>
#include <string.h>

#include "conformance/base/member.h"
#include "lib/text/base64.h"

static _Thread_local struct cf_trail *current;

void cf_trail_begin(struct cf_trail *trail, const struct cf_target *target)
{
	*trail = (struct cf_trail){.target = target};
	kw_buf_init(&trail->request, 0);
	current = trail;
}

void cf_trail_end(struct cf_trail *trail)
{
	kw_buf_fini(&trail->request);
	json_decref(trail->trailing_bytes);
	current = NULL;
}

const char *cf_trail_case(void)
{
	return current ? current->case_id : NULL;
}

void cf_trail_note_request(const void *frame, size_t size)
{
	if (!current || current->refused || current->peer_down || current->silent_port)
		return;
	current->sent_at = kc_now_ms();
	current->is_unlikely = current->cleaning_up;
	current->request.n = 0;
	kw_put(&current->request, frame, size);
}

static bool is_peer(const struct cf_target *target, const char *host, int port)
{
	json_t *peers = target->limits ? target->limits->peers : NULL, *peer;
	size_t i;

	json_array_foreach (peers, i, peer)
		if (port == cf_integer(peer, "port", 0) && strcmp(host, cf_text(peer, "host")) == 0)
			return true;
	return false;
}

void cf_trail_note_refusal(const char *host, int port)
{
	if (current && port == current->target->port && strcmp(host, current->target->host) == 0)
		current->refused = true;
	else if (current && is_peer(current->target, host, port))
		current->peer_down = true;
}

void cf_trail_note_wait(const struct cf_link *link, int code)
{
	bool is_closed = code == KT_ECLOSED || code == KT_ENET;

	if (!current)
		return;
	if (code != KT_OK && !current->silent_port) {
		snprintf(current->silent_host, sizeof current->silent_host, "%s", link->host);
		current->silent_port = link->port;
	} else if (code == KT_OK && link->port == current->silent_port && !current->cleaning_up &&
		   strcmp(link->host, current->silent_host) == 0) {
		current->silent_port = 0;
	}
	current->is_unlikely |= code == KT_OK && !current->silent_port;
	current->closed_late |= is_closed && current->cleaning_up;
	if (current->cleaning_up)
		return;
	current->timed_out |= code == KT_ETIMEOUT;
	current->was_closed |= is_closed;
	current->was_slow |= code == KT_OK && kc_now_ms() - link->sent_at > current->target->profile->timeout;
}

void cf_trail_note_error(int api, int error)
{
	if (current && !current->cleaning_up && error &&
	    (api == KW_API_CreateTopics || api == KW_API_CreatePartitions || error == KW_ERR_THROTTLING_QUOTA_EXCEEDED))
		current->topic_error = error;
}

void cf_trail_note_step(size_t number, const char *verb)
{
	if (current)
		snprintf(current->step, sizeof current->step, "step %zu %s: ", number, verb);
}

void cf_trail_note_trailing_bytes(int api, const char *description)
{
	if (!current || current->cleaning_up || json_object_get(current->trailing_bytes, kw_api_name(api)))
		return;
	if (!current->trailing_bytes)
		current->trailing_bytes = json_object();
	json_object_set_new(current->trailing_bytes, kw_api_name(api),
			    json_sprintf("%s%s", current->step, description));
}

void cf_trail_note_attempt(void)
{
	if (!current)
		return;
	current->cleaning_up = current->closed_late = current->timed_out = current->was_closed = false;
	current->topic_error = 0;
	current->step[0] = '\0';
}

void cf_trail_note_cleanup(void)
{
	if (current)
		current->cleaning_up = true;
}

json_t *cf_trail_request(const struct cf_trail *trail)
{
	const struct kw_buf *frame = &trail->request;
	const size_t prefix = sizeof(int32_t);
	struct cf_sent_request sent = {.api = -1};

	if (frame->n == 0)
		return NULL;
	json_t *step = json_pack("{s:[o], s:I, s:b}", "requestHex", kt_hex_json(frame->p, frame->n), "sentAt",
				 (json_int_t)trail->sent_at, "unlikely", trail->is_unlikely);

	if (frame->n > prefix)
		sent = cf_request_decode(frame->p + prefix, frame->n - prefix);
	if (kw_api_name(sent.api))
		json_object_update_new(step, json_pack("{s:s, s:i, s:O*}", "api", kw_api_name(sent.api), "version",
						       sent.version, "request", sent.body));
	json_decref(sent.body);
	return step;
}

void cf_trail_forget_refusals(void)
{
	if (current)
		current->refused = current->peer_down = false;
}
