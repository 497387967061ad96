#include "conformance/inspect/recorded.h"

#include <inttypes.h>

#include "conformance/inspect/rejections.h"
#include "conformance/pcap/request.h"
#include "conformance/pcap/repeated.h"
#include "conformance/pcap/traffic.h"

enum { MS_US = 1000, REJECTIONS_SHOWN = 20 };

/* NULL if the set has no batch with a producer id. */
static struct cf_last_batch *last_batch_of(struct cf_recorded *recorded, const struct cf_record_set *set,
					   struct kw_batch *batch)
{
	if (kw_batch_parse(set->bytes.p, set->bytes.n, batch, NULL) || batch->magic != 2 || batch->producerId < 0)
		return NULL;
	return CF_TABLE_GET(&recorded->last_batches, struct cf_last_batch, "%" PRId64 " %s %d", batch->producerId,
			    set->topic, (int)set->partition);
}

static void note_batches(struct cf_recorded *recorded, const struct cf_message *request, json_t *rejected)
{
	struct cf_first_rejection *first = &recorded->first;

	for (const struct cf_record_set *set = request->sets; set < request->sets + request->nsets; set++) {
		json_t *result = cf_result_of(recorded->results, set->topic, set->partition);
		struct kw_batch batch;
		struct cf_last_batch *last = last_batch_of(recorded, set, &batch);

		if (result && result == rejected && first->records.n == 0) {
			snprintf(first->topic, sizeof first->topic, "%s", set->topic);
			kw_put(&first->records, set->bytes.p, set->bytes.n);
			first->before = last ? *last : (struct cf_last_batch){0};
		} else if (result && last && !cf_result_code(result)) {
			*last = (struct cf_last_batch){true, batch.producerEpoch,
						       (int64_t)batch.baseSequence + batch.count};
		}
	}
}

/* The summary names a rejected batch before any other rejection, and most of those cannot be exported. */
enum rank { NO_REJECTION, OF_CLUSTER, OF_REQUEST, OF_BATCH };

static enum rank rank_of(int api, int code)
{
	if (api == KW_API_Produce && cf_blames_content(code))
		return OF_BATCH;
	if (cf_is_fencing(code) || code == KW_ERR_OUT_OF_ORDER_SEQUENCE_NUMBER || code == KW_ERR_INVALID_CONFIG)
		return OF_REQUEST;
	return code ? OF_CLUSTER : NO_REJECTION;
}

/* A rejection by only one of several brokers points to that broker, or to the network before it. */
static void note_broker(struct cf_recorded *recorded, const struct cf_exchange *x, struct cf_rejection *rejection)
{
	char broker[CF_REJECTION_TEXT_SIZE];

	kw_endpoint_text(&x->conn->ends[!x->client], broker);
	if (!rejection->broker)
		rejection->broker = cf_table_text(&recorded->rejections, broker);
	rejection->has_other_brokers |= strcmp(rejection->broker, broker) != 0;
}

static struct cf_rejected_content rejected_content(const struct cf_message *request, json_t *results)
{
	struct cf_rejected_content content = {0};

	for (size_t i = 0; i < request->nsets; i++) {
		const struct cf_record_set *set = &request->sets[i];
		int code = cf_result_code(cf_result_of(results, set->topic, set->partition));
		struct kw_batch batch;

		if (code != KW_ERR_INVALID_RECORD && code != KW_ERR_CORRUPT_MESSAGE)
			continue;
		content.lacks_key |= cf_set_has_keyless(set->bytes);
		content.is_compressed |= kw_batch_parse(set->bytes.p, set->bytes.n, &batch, NULL) || batch.magic != 2 ||
					 batch.attributes & KW_A_CODEC;
	}
	return content;
}

/* Returns the first rejection of the highest rank, or NULL. */
static json_t *count_rejections(struct cf_recorded *recorded, const struct cf_exchange *x)
{
	json_t *result, *first = NULL;
	const char *key;

	json_object_foreach (recorded->results, key, result) {
		if (cf_is_routine(x->api, cf_result_code(result)))
			continue;
		note_broker(recorded, x,
			    cf_rejected_add(&recorded->rejections, x->number, x->api,
					    cf_client_id_of(x->request->bytes), result));
		if (rank_of(x->api, cf_result_code(result)) > rank_of(x->api, cf_result_code(first)))
			first = result;
	}
	return first;
}

/* The configs that CreateTopics, AlterConfigs or IncrementalAlterConfigs sets on a topic, or NULL. */
static json_t *configs_set_on(json_t *request, json_t *result)
{
	bool creates = json_object_get(request, "topics");
	const char *member = creates ? "name" : "resourceName", *topic = cf_text(json_object_get(result, "at"), member);
	json_t *configs = NULL, *resource, *config;
	size_t i, k;

	json_array_foreach (json_object_get(request, creates ? "topics" : "resources"), i, resource) {
		if (configs || strcmp(cf_text(resource, member), topic) != 0 ||
		    cf_integer(resource, "resourceType", CF_CONFIG_TOPIC) != CF_CONFIG_TOPIC)
			continue;
		configs = json_array();
		json_array_foreach (json_object_get(resource, "configs"), k, config)
			if (cf_integer(config, "configOperation", CF_CONFIG_SET) == CF_CONFIG_SET)
				json_array_append(configs, config);
	}
	return configs;
}

static void forget_first(struct cf_first_rejection *first)
{
	kw_buf_fini(&first->records);
	json_decref(first->configs);
}

static void keep_first(struct cf_recorded *recorded, const struct cf_exchange *x, const struct cf_message *request,
		       json_t *rejected)
{
	struct cf_first_rejection *first = &recorded->first;
	int code = cf_result_code(rejected);
	bool is_better = rank_of(x->api, code) > rank_of(first->api, first->code);

	if (is_better) {
		forget_first(first);
		*first = (struct cf_first_rejection){
			.code = code,
			.api = x->api,
			.version = x->version,
			.exchange = x->number,
			.time_ms = x->request->end.time_us / MS_US,
			.configs = code == KW_ERR_INVALID_CONFIG ? configs_set_on(request->body, rejected) : NULL};
	}
	note_batches(recorded, request, is_better ? rejected : NULL);
}

static void count_repeat(struct cf_repeats *repeats, const struct cf_exchange *exchange,
			 const struct cf_message *response)
{
	struct cf_repeats first = {1, exchange->number, exchange->api, ""};

	if (cf_find_repeated_topic(exchange, response, first.topic, sizeof first.topic) && repeats->count++ == 0)
		*repeats = first;
}

void cf_recorded_add(struct cf_recorded *recorded, const struct cf_exchange *exchange, bool is_selected)
{
	struct cf_message request = {0}, response;
	json_t *rejected = NULL;
	int64_t time_ms;

	json_decref(recorded->results);
	recorded->results = NULL;
	if (!exchange->request || exchange->token)
		return;
	time_ms = exchange->request->end.time_us / MS_US;
	cf_message_response(&response, exchange->api, exchange->response_version, cf_frame_content(exchange->response),
			    NULL);
	recorded->results = json_incref(response.results);
	if (exchange->api == KW_API_Produce ? recorded->keeps_first || cf_first_error(response.body)
					    : cf_results_have(response.results, KW_ERR_INVALID_CONFIG))
		cf_message_request(&request, cf_frame_content(exchange->request), NULL);
	recorded->rejected = rejected_content(&request, response.results);
	cf_seen_topics_add(&recorded->topics, &request, &response, time_ms);
	if (cf_traffic_of(exchange->api, exchange->version, NULL) != CF_TRAFFIC_REPLICATION) {
		cf_lasting_add(&recorded->lasting, exchange, response.results, is_selected);
		rejected = is_selected ? count_rejections(recorded, exchange) : NULL;
	}
	if (is_selected)
		count_repeat(&recorded->repeats, exchange, &response);
	if (recorded->keeps_first)
		keep_first(recorded, exchange, &request, rejected);
	cf_message_fini(&request);
	cf_message_fini(&response);
}

bool cf_recorded_accepts(const struct cf_recorded *recorded, struct kw_slice topic, bool is_id, int32_t partition)
{
	char name[CF_RESULT_KEY_SIZE];
	struct kw_uuid id;
	json_t *result;

	if (!recorded || topic.n == 0)
		return false;
	snprintf(name, sizeof name, "%.*s", (int)topic.n, (const char *)topic.p);
	if (is_id && topic.n == sizeof id.b) {
		memcpy(id.b, topic.p, sizeof id.b);
		kw_uuid_text(id, name);
	}
	result = cf_result_of(recorded->results, name, partition);
	return result && !cf_result_code(result);
}

const char *cf_recorded_message(const struct cf_recorded *recorded, int code)
{
	const char *key;
	json_t *result;

	json_object_foreach (recorded ? recorded->results : NULL, key, result)
		if (cf_result_code(result) == code)
			return cf_result_message(result);
	return "";
}

static void show_rejection(struct cf_tree *tree, const struct cf_rejection *it, json_t *names)
{
	const char *topic = *cf_text(names, it->topic) ? cf_text(names, it->topic) : it->topic;
	char name[CF_REJECTION_TEXT_SIZE], text[2 * CF_REJECTION_TEXT_SIZE];

	snprintf(text, sizeof text, "%s (%" PRIu64 " request%s exchange %" PRIu64 "%s%s%s)%s%.300s",
		 cf_rejection_text(it, names, name), it->requests, it->requests == 1 ? ", in" : "s, first in",
		 it->first, it->broker ? ", by " : "", it->broker ? it->broker : "",
		 it->has_other_brokers ? " and other brokers" : "", *it->message ? ": " : "", it->message);
	kt_clean(text);
	cf_tree_leaf(tree, &(struct cf_place){.none = true}, "rejection",
		     json_pack("{s:s, s:s, s:o?, s:s, s:I, s:I, s:s*}", "error", kw_error_name(it->code), "api",
			       kw_api_name(it->api), "client", json_string(it->client), "topic", topic, "requests",
			       (json_int_t)it->requests, "exchange", (json_int_t)it->first, "broker",
			       it->has_other_brokers ? NULL : it->broker),
		     text, false);
}

static void count_lasting(struct cf_inspector *inspector)
{
	struct cf_recorded *recorded = inspector->recorded;
	size_t known = recorded->rejections.n;
	char outcome[sizeof inspector->rejection];

	cf_lasting_report(&recorded->lasting, &recorded->rejections);
	for (size_t i = known; i < recorded->rejections.n; i++) {
		const struct cf_rejection *it = recorded->rejections.v[i].value;

		snprintf(outcome, sizeof outcome, "%s in exchange %" PRIu64, kw_error_name(it->code), it->first);
		cf_inspect_rejection(inspector, it->api, outcome);
		if (!recorded->first.code)
			recorded->first =
				(struct cf_first_rejection){.code = it->code, .api = it->api, .exchange = it->first};
	}
}

static void note_repeats(struct cf_inspector *inspector)
{
	const struct cf_repeats *repeats = &inspector->recorded->repeats;
	const char *name = json_string_value(json_object_get(inspector->recorded->topics.names, repeats->topic));
	size_t n = strlen(inspector->note);
	char text[sizeof inspector->note / 2];

	if (repeats->count == 0)
		return;
	snprintf(text, sizeof text,
		 "%" PRIu64 " response(s) list a topic more often than the request, and some clients keep only its "
		 "last entry (first: %s in exchange %" PRIu64 ", topic %.200s)",
		 repeats->count, kw_api_name(repeats->api), repeats->exchange, name ? name : repeats->topic);
	kt_clean(text);
	snprintf(inspector->note + n, sizeof inspector->note - n, "%s%s", n ? "; " : "", text);
	if (inspector->tree.json)
		cf_tree_note(&inspector->tree, "repeatedTopic", "%s", text);
}

void cf_recorded_show(struct cf_inspector *inspector)
{
	const struct cf_recorded *recorded = inspector->recorded;
	size_t n;

	count_lasting(inspector);
	note_repeats(inspector);
	n = recorded->rejections.n;
	for (size_t i = 0; i < n && (i < REJECTIONS_SHOWN || inspector->tree.json); i++)
		show_rejection(&inspector->tree, recorded->rejections.v[i].value, recorded->topics.names);
	if (n > REJECTIONS_SHOWN && !inspector->tree.json)
		cf_tree_note(&inspector->tree, "rejection", "%zu more; --json lists them", n - REJECTIONS_SHOWN);
	if (cf_rejected_lack_name(&recorded->rejections, recorded->topics.names) && !inspector->tree.json)
		cf_tree_note(&inspector->tree, "note", CF_TOPIC_ID_HINT);
	/* Without a rejection to explain, the question is what the configs would do to this traffic. */
	if (inspector->spared && !inspector->faults) {
		inspector->faults = inspector->spared;
		snprintf(inspector->first, sizeof inspector->first,
			 "a batch that the recorded broker accepted, but that the given --topic-config would reject");
	}
}

void cf_recorded_fini(struct cf_recorded *recorded)
{
	forget_first(&recorded->first);
	cf_lasting_fini(&recorded->lasting);
	cf_seen_topics_fini(&recorded->topics);
	cf_table_fini(&recorded->rejections);
	cf_table_fini(&recorded->last_batches);
	json_decref(recorded->results);
}
