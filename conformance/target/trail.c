#include "conformance/target/trail.h"

#include <string.h>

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
	current = NULL;
}

void cf_trail_note_request(const void *frame, size_t size)
{
	if (!current || current->refused)
		return;
	current->request.n = 0;
	kw_put(&current->request, frame, size);
}

void cf_trail_note_refusal(const char *host, int port)
{
	if (current && port == current->target->port && strcmp(host, current->target->host) == 0)
		current->refused = true;
}

json_t *cf_trail_request(const struct cf_trail *trail)
{
	const struct kw_buf *frame = &trail->request;
	const size_t prefix = sizeof(int32_t);
	struct cf_sent_request sent = {.api = -1};

	if (frame->n == 0)
		return NULL;
	json_t *step = json_pack("{s:[o]}", "requestHex", kt_hex_json(frame->p, frame->n));

	if (frame->n > prefix)
		sent = cf_request_decode(frame->p + prefix, frame->n - prefix);
	if (kw_api_name(sent.api))
		json_object_update_new(step, json_pack("{s:s, s:i, s:O*}", "api", kw_api_name(sent.api), "version",
						       sent.version, "request", sent.body));
	json_decref(sent.body);
	return step;
}
