/* /v1/requests: the history of requests, and the requests that rules hold now. */
#include <event2/http.h>

#include "fakebroker/control/endpoints.h"
#include "fakebroker/rules/holds.h"

static bool read_api(const struct fb_ask *ask, struct fb_record_filter *filter, struct fb_answer *answer)
{
	const char *name = evhttp_find_header(ask->params, "api");

	if (!name)
		return true;
	filter->api = kw_api_key(name);
	if (filter->api < 0)
		fb_answer_error(answer, HTTP_BADREQUEST, "api: Kafka has no API \"%s\"", name);
	return filter->api >= 0;
}

static bool read_filter(const struct fb_ask *ask, struct fb_record_filter *filter, struct fb_answer *answer)
{
	int64_t after = 0, limit = FB_DEFAULT_LIMIT, node = -1, bytes = 0, whole = 0;

	if (!fb_query_int(ask, "after", 0, INT64_MAX, &after, answer) ||
	    !fb_query_int(ask, "limit", 1, FB_RECORDED_REQUESTS, &limit, answer) ||
	    !fb_query_int(ask, "node", fb_least_node_id(ask->cluster), INT32_MAX, &node, answer) ||
	    !fb_query_int(ask, "bytes", 0, 1, &bytes, answer) || !fb_query_int(ask, "whole", 0, 1, &whole, answer))
		return false;
	*filter = (struct fb_record_filter){.after = (uint64_t)after,
					    .api = -1,
					    .node = (int)node,
					    .limit = (size_t)limit,
					    .newest = !evhttp_find_header(ask->params, "after"),
					    .bytes = bytes != 0,
					    .whole = whole != 0,
					    .cluster = ask->cluster};
	return read_api(ask, filter, answer);
}

static bool check_rule(const struct fb_ask *ask, const char *name, bool held, struct fb_answer *answer)
{
	json_t *rule = name ? fb_rules_get(ask->cluster->rules, name) : NULL;

	if (name && !held)
		fb_answer_error(answer, HTTP_BADREQUEST, "the parameter \"rule\" can be used only with held=1");
	else if (name && !rule)
		fb_answer_error(answer, HTTP_NOTFOUND, "there is no fault injection rule \"%s\"", name);
	json_decref(rule);
	return !answer->json;
}

void fb_get_requests(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	const char *topic = evhttp_find_header(ask->params, "topic"), *rule = evhttp_find_header(ask->params, "rule");
	struct fb_record_filter filter;
	struct fb_wanted_topic want;
	int64_t held = 0;

	(void)rest;
	if (!read_filter(ask, &filter, answer) || !fb_query_int(ask, "held", 0, 1, &held, answer) ||
	    !fb_query_int(ask, "timeoutMs", 0, FB_MAX_WAIT_MS, &answer->timeout_ms, answer) ||
	    !check_rule(ask, rule, held, answer))
		return;
	if (topic) {
		want = fb_want_topic(ask->cluster, topic);
		filter.topic = &want;
	}
	filter.whole |= held != 0;
	answer->json = held ? fb_holds_json(fb_rules_holds(ask->cluster->rules), rule, &filter)
			    : fb_recorder_json(ask->cluster->recorder, &filter);
	if (answer->json)
		answer->repeat = answer->timeout_ms > 0 && json_array_size(answer->json) == 0;
	else
		fb_answer_error(answer, HTTP_INTERNAL, "out of memory");
}

void fb_put_requests(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct kt_err err = {0};
	struct kt_obj obj;
	bool whole = false;

	(void)rest;
	if (!fb_open_body(ask, &obj, &err, answer))
		return;
	kt_obj_need(&obj, "wholeResponses", NULL);
	kt_obj_bool(&obj, "wholeResponses", &whole);
	if (kt_obj_done(&obj))
		fb_answer_err(answer, &err);
	else
		answer->json =
			json_pack("{s:I}", "lastId", (json_int_t)fb_recorder_keep_whole(ask->cluster->recorder, whole));
}

void fb_delete_requests(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	(void)rest;
	fb_recorder_clear(ask->cluster->recorder);
	answer->json = json_object();
}
