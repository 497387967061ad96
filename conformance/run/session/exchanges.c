#include "conformance/run/session/exchanges.h"

#include <string.h>

#include "conformance/base/member.h"

enum { CORRELATION_AT = 4 }; /* after the API key and version */

void cf_exchanges_begin(struct cf_run *run)
{
	json_decref(run->observing.exchanges);
	run->observing.exchanges = json_array();
}

void cf_exchanges_note_request(struct cf_run *run, const struct cf_link *link)
{
	const struct cf_sent_request *request = &link->request;

	if (!run->observing.exchanges || !request->body || link->port != run->target->port ||
	    strcmp(link->host, run->target->host) != 0)
		return;
	json_array_append_new(run->observing.exchanges,
			      json_pack("{s:s, s:i, s:i, s:i, s:O}", "api", kw_api_name(request->api), "apiKey",
					request->api, "apiVersion", request->version, "correlationId",
					(int32_t)kw_rd32(link->frame.p + CORRELATION_AT), "request", request->body));
}

void cf_exchanges_note_response(struct cf_run *run, const struct cf_link *link, json_t *response)
{
	json_t *exchange;
	size_t i;

	json_array_foreach (run->observing.exchanges, i, exchange)
		if (link->request.api == KW_API_Fetch && json_object_get(exchange, "request") == link->request.body)
			json_object_set_new(exchange, "response", json_deep_copy(response));
}
