/* A JSON array of rules; those that are taken are held against requests and told again. */
#include "fakebroker/fuzz/checked_start.h"
#include "fakebroker/net/loop.h"
#include "fakebroker/request/respond.h"
#include "fakebroker/rules/override.h"
#include "lib/text/fuzz/fuzz.h"
#include "lib/text/json.h"

FUZZ_TARGET

static struct kw_ProduceRequest_PartitionProduceData partitions[] = {{.index = 0}, {.index = 1}};
static struct kw_ProduceRequest_TopicProduceData topic = {.name = {"t", 1}, .partitionData = {partitions, 2}};
static struct kw_ProduceRequest produce = {.topicData = {&topic, 1}};
static struct kw_MetadataRequest metadata;
static struct kw_RequestHeader header = {.clientId = {"client-7", 8}}, nameless = {.clientId = {NULL, -1}};

static void apply(struct fb_request *req, const struct fb_rule *rule)
{
	const struct fb_action *error = &rule->actions[FB_ACT_error];
	struct kw_buf frame = {0};

	FUZZ_CHECK(error->given == (error->error != 0));
	FUZZ_CHECK(rule->actions[FB_ACT_delay].ms >= 0 && rule->actions[FB_ACT_delay].ms <= 86400000);
	req->response = kw_new(kw_response(req->api->key), &req->arena);
	fb_override_results(req, rule, error->error);
	FUZZ_CHECK(fb_response_encode(req, &frame));
	for (const struct fb_field *field = rule->actions[FB_ACT_set].fields; field; field = field->next)
		fb_field_set(field, req, fb_rule_admits, rule);
	kw_encode(kw_response(req->api->key), req->version, req->response, &frame, NULL);
	kw_buf_fini(&frame);
}

static void match(struct fb_rules *rules, struct fb_cluster *cluster, int key, const void *body,
		  struct kw_RequestHeader *head)
{
	struct fb_conn conn = {.id = 1};
	struct fb_session session = {.principal = {FB_ANONYMOUS, sizeof FB_ANONYMOUS - 1}};
	struct fb_request req = {.cluster = cluster, .node = cluster->nodes, .conn = &conn, .session = &session,
				 .api = fb_api_find(key), .version = 9, .header = head, .body = body,
				 .header_version_override = -1};
	struct fb_hit hit = {0};

	kw_arena_init(&req.arena, 0);
	fb_rules_match(rules, &req, &hit);
	if (hit.rule) {
		apply(&req, hit.rule);
		fb_rule_unref(hit.rule);
	}
	kw_arena_fini(&req.arena);
}

static void put_all(struct fb_rules *rules, json_t *json)
{
	size_t i;
	json_t *rule;

	json_array_foreach(json, i, rule) {
		const char *name = json_string_value(json_object_get(rule, "name"));
		struct kt_err err = {0};
		struct kt_obj obj;
		int code;

		kt_obj_open(&obj, NULL, rule, "$", &err);
		code = fb_rules_put(rules, NULL, &obj);

		FUZZ_CHECK(code == err.code && (code == 0 || err.text[0]));
		if (code == 0 && name && *name) {
			json_t *told = fb_rules_get(rules, name);

			FUZZ_CHECK(told);
			json_decref(told);
		}
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	static struct fb_broker_process process;
	struct kt_err err = {0};
	struct fb_rules *rules;
	json_t *json = json_loadb((const char *)p, n, JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, NULL), *told;
	char text[64];

	FUZZ_CHECK(process.cluster || checked_start(&process, NULL, &err) == 0);
	rules = fb_rules_new(process.cluster, 1);
	FUZZ_CHECK(rules);
	put_all(rules, json);
	for (int i = 0; i < 3; i++) {
		match(rules, process.cluster, 0, &produce, &header);
		match(rules, process.cluster, 3, &metadata, &nameless);
	}
	told = fb_rules_json(rules);
	FUZZ_CHECK(json_is_array(told) && json_array_size(told) <= json_array_size(json));
	json_decref(told);
	fb_rules_unmet(rules, text, sizeof text);
	FUZZ_CHECK(memchr(text, '\0', sizeof text));
	json_decref(json);
	fb_rules_free(rules);
	return 0;
}
