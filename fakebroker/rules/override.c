/* Two APIs need the backend even when all targets fail: Metadata must still list the brokers, and an incremental Fetch
 * does not name its partitions. Neither changes any data, so their results are overwritten afterwards. The
 * requests of a share session need it too, because the client counts them in its session epoch. */
#include "fakebroker/rules/override.h"

#include "fakebroker/request/results.h"
#include "lib/wire/errors.h"

enum { RECORD_ERRORS_MAX = 1000, SHORT_HEARTBEAT_MS = 500 };

typedef struct kw_ProduceResponse_PartitionProduceResponse produce_result;

/* A topic that fails must not be created. */
static const void *metadata_remainder(struct fb_request *req, const struct fb_rule *rule)
{
	const void *others = rule->selectors ? fb_targets_filter(req, fb_rule_selects, rule, false) : NULL;
	struct kw_MetadataRequest *copy = kw_alloc(&req->arena, sizeof *copy);

	if (rule->partition != FB_ANY)
		return req->body;
	if (others)
		return others;
	if (copy) {
		*copy = *(const struct kw_MetadataRequest *)req->body;
		copy->allowAutoTopicCreation = false;
	}
	return copy;
}

static void *duplicate(struct fb_request *req, const void *p, size_t size)
{
	void *copy = kw_alloc(&req->arena, size);

	return copy && size > 0 ? memcpy(copy, p, size) : copy;
}

/* A ShareFetch that still adds the selected partitions to the session, but lacks their acknowledgements and fetches
 * nothing. */
static const void *idle_share_fetch(struct fb_request *req, const struct fb_rule *rule)
{
	struct kw_ShareFetchRequest *copy = duplicate(req, req->body, sizeof *copy);

	if (!copy)
		return NULL;
	copy->maxRecords = 0;
	copy->topics.v = duplicate(req, copy->topics.v, (size_t)copy->topics.n * sizeof *copy->topics.v);
	for (int32_t t = 0; copy->topics.v && t < copy->topics.n; t++) {
		struct kw_ShareFetchRequest_FetchTopic *topic = &copy->topics.v[t];
		struct fb_target target = {FB_ROLE_GROUP | FB_ROLE_TOPIC_ID | FB_ROLE_PARTITION, .group = copy->groupId,
					   .topic_id = topic->topicId};

		topic->partitions.v =
			duplicate(req, topic->partitions.v, (size_t)topic->partitions.n * sizeof *topic->partitions.v);
		for (int32_t p = 0; topic->partitions.v && p < topic->partitions.n; p++) {
			target.partition = topic->partitions.v[p].partitionIndex;
			if (!rule->selectors || fb_rule_selects(req, &target, rule))
				topic->partitions.v[p].acknowledgementBatches.n = 0;
		}
	}
	return req->arena.failed ? NULL : copy;
}

static const void *share_remainder(struct fb_request *req, const struct fb_rule *rule)
{
	const void *others;

	if (req->api->key == KW_API_ShareFetch && (req->cluster->proxy || rule->actions[FB_ACT_ack].given))
		return idle_share_fetch(req, rule);
	others = rule->selectors ? fb_targets_filter(req, fb_rule_selects, rule, false) : NULL;
	return others ? others : fb_targets_none(req);
}

const void *fb_override_remainder(struct fb_request *req, const struct fb_rule *rule)
{
	if (req->api->key == KW_API_Metadata)
		return metadata_remainder(req, rule);
	if ((req->api->key == KW_API_ShareFetch || req->api->key == KW_API_ShareAcknowledge) &&
	    ((rule->selectors & (FB_ROLE_TOPIC | FB_ROLE_PARTITION)) || rule->actions[FB_ACT_ack].given))
		return share_remainder(req, rule);
	req->immediate = req->api->key == KW_API_Fetch;
	if (rule->selectors)
		return fb_targets_filter(req, fb_rule_selects, rule, false);
	return req->immediate ? req->body : NULL;
}

static bool fail_metadata(struct fb_request *req, const struct fb_rule *rule, const struct kw_MetadataRequest *selected,
			  int16_t error)
{
	struct kw_MetadataResponse *response = req->response;
	bool changed = false;

	if (rule->selectors == FB_ROLE_TOPIC && selected && selected->topics.n > 0) {
		fb_results_add(req, selected, error, NULL);
		return true;
	}
	for (int32_t t = 0; t < response->topics.n; t++) {
		struct kw_MetadataResponse_MetadataResponseTopic *topic = &response->topics.v[t];
		const struct fb_target target = {FB_ROLE_TOPIC, .topic = topic->name};

		if (rule->selectors && !fb_rule_admits(req, &target, rule))
			continue;
		if (rule->partition == FB_ANY) {
			topic->errorCode = error;
			topic->partitions.n = 0;
			changed = true;
		}
		for (int32_t p = 0; p < topic->partitions.n; p++) {
			if (topic->partitions.v[p].partitionIndex != rule->partition)
				continue;
			fb_result_fail(&kw_MetadataResponse_MetadataResponsePartition_struct, &topic->partitions.v[p],
				       req->version, error, NULL);
			changed = true;
		}
	}
	return changed;
}

static void fail_fetch(struct fb_request *req, int16_t error)
{
	struct kw_FetchResponse *response = req->response;

	if (response->errorCode)
		response->errorCode = error;
	for (int32_t t = 0; t < response->responses.n; t++)
		for (int32_t p = 0; p < response->responses.v[t].partitions.n; p++)
			fb_result_fail(&kw_FetchResponse_PartitionData_struct,
				       &response->responses.v[t].partitions.v[p], req->version, error, NULL);
}

static void add_record_errors(struct fb_request *req, const struct fb_rule *rule, const struct kw_records *records,
			      produce_result *result)
{
	int32_t indexes[RECORD_ERRORS_MAX], n = fb_rule_find_records(rule, records, indexes, RECORD_ERRORS_MAX);

	result->errorMessage = kw_str(kw_sprintf(&req->arena, "Rejected by fault rule %.100s", rule->name));
	if (!FB_RESPONSE_ARRAY(req, result->recordErrors, kw_ProduceResponse_BatchIndexAndErrorMessage_struct, n))
		return;
	for (int32_t i = 0; i < n; i++) {
		result->recordErrors.v[i].batchIndex = indexes[i];
		result->recordErrors.v[i].batchIndexErrorMessage = result->errorMessage;
	}
}

/* A false acknowledgement names the offset that the batch would have got. A proxy does not know it. */
static void add_offsets(struct fb_cluster *cluster, const struct kw_ProduceRequest_TopicProduceData *data,
			produce_result *result)
{
	struct fb_partition *partition;
	struct fb_topic *topic;

	pthread_rwlock_rdlock(&cluster->lock);
	topic = data->name.n > 0 ? fb_topic_find(cluster, data->name) : fb_topic_find_id(cluster, data->topicId);
	partition = topic && !cluster->proxy ? fb_topic_partition(topic, result->index) : NULL;
	if (partition) {
		pthread_mutex_lock(&partition->lock);
		result->baseOffset = partition->log.logEndOffset;
		result->logStartOffset = partition->log.logStartOffset;
		pthread_mutex_unlock(&partition->lock);
	}
	pthread_rwlock_unlock(&cluster->lock);
}

static void detail_produce(struct fb_request *req, const struct fb_rule *rule, const struct kw_ProduceRequest *selected)
{
	for (int32_t t = 0; t < selected->topicData.n; t++) {
		const struct kw_ProduceRequest_TopicProduceData *topic = &selected->topicData.v[t];

		for (int32_t p = 0; p < topic->partitionData.n; p++) {
			produce_result *result = fb_produce_result(req, topic, topic->partitionData.v[p].index);

			if (result && result->errorCode == KW_ERR_NONE)
				add_offsets(req->cluster, topic, result);
			else if (result && (rule->selectors & FB_ROLE_RECORDS))
				add_record_errors(req, rule, &topic->partitionData.v[p].records, result);
		}
	}
}

/* The member keeps its epoch and its assignment. One that joins gets the first epoch. A proxy does not know the group's
 * interval, so this one is short enough for any session. */
static void confirm_share_heartbeat(const struct kw_ShareGroupHeartbeatRequest *body,
				    struct kw_ShareGroupHeartbeatResponse *response)
{
	response->memberId = body->memberId;
	response->memberEpoch = body->memberEpoch == 0 ? 1 : body->memberEpoch;
	response->heartbeatIntervalMs = SHORT_HEARTBEAT_MS;
}

bool fb_override_results(struct fb_request *req, const struct fb_rule *rule, int16_t error)
{
	const void *selected = rule->selectors ? fb_targets_filter(req, fb_rule_selects, rule, true) : req->body;
	bool by_topic = rule->selectors & (FB_ROLE_TOPIC | FB_ROLE_PARTITION | FB_ROLE_RECORDS);
	bool whole = !rule->selectors || (!by_topic && !fb_targets_filter(req, fb_rule_selects, rule, false));
	int key = req->api->key;

	if (key == KW_API_Metadata)
		return fail_metadata(req, rule, selected, error);
	if (key == KW_API_Fetch && whole)
		fail_fetch(req, error);
	else if (error && whole)
		fb_request_fail(req, error, key == KW_API_SaslAuthenticate ? kw_error_name(error) : NULL);
	else if (selected)
		fb_results_add(req, selected, error, NULL);
	if (key == KW_API_Produce && selected)
		detail_produce(req, rule, selected);
	if (key == KW_API_ShareGroupHeartbeat && selected && !error)
		confirm_share_heartbeat(selected, req->response);
	fb_request_list_traffic(req);
	return selected != NULL;
}
