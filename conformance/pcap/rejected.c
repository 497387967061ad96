#include "conformance/pcap/rejected.h"

#include "conformance/base/vars.h"

/* Client ids can be unique to each connection. Beyond this many entries, they are no longer told apart. */
enum { ENTRIES_MAX = 10000, CLIENT_SIZE = 200 };

const char *cf_result_message(json_t *result)
{
	json_t *at = json_object_get(result, "at");
	const char *of_record = cf_text(cf_at(at, "recordErrors[0]"), "batchIndexErrorMessage");

	return *of_record ? of_record : cf_text(at, "errorMessage");
}

struct cf_rejection *cf_rejected_add(struct cf_table *rejections, uint64_t exchange, int api, struct kw_str client,
				     json_t *result)
{
	const char *topic = cf_text(result, "topic");
	struct cf_rejection *rejection;
	char id[CLIENT_SIZE] = "(others)";

	if (rejections->n < ENTRIES_MAX)
		snprintf(id, sizeof id, "%.*s", client.n > 0 ? client.n : 0, client.n > 0 ? client.s : "");
	rejection =
		CF_TABLE_GET(rejections, struct cf_rejection, "%d %d %s %s", api, cf_result_code(result), topic, id);
	if (rejection->requests == 0)
		*rejection = (struct cf_rejection){.api = api,
						   .code = cf_result_code(result),
						   .client = cf_table_text(rejections, id),
						   .topic = cf_table_text(rejections, topic),
						   .message = cf_table_text(rejections, cf_result_message(result)),
						   .first = exchange};
	rejection->requests += rejection->last != exchange;
	rejection->last = exchange;
	return rejection;
}

const char *cf_rejection_text(const struct cf_rejection *rejection, json_t *names, char text[CF_REJECTION_TEXT_SIZE])
{
	const char *topic = *cf_text(names, rejection->topic) ? cf_text(names, rejection->topic) : rejection->topic;
	bool names_api = rejection->api != KW_API_Produce;

	snprintf(text, CF_REJECTION_TEXT_SIZE, "%s%s%s for %s%s%s%.250s", kw_error_name(rejection->code),
		 names_api ? " in " : "", names_api ? kw_api_name(rejection->api) : "",
		 *rejection->client ? "client " : "a client without an id", rejection->client,
		 *topic ? " on topic " : "", topic);
	kt_clean(text);
	return text;
}
