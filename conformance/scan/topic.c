#include "conformance/scan/topic.h"

#include <stdlib.h>
#include <sys/param.h>

#include "lib/wire/errors.h"

enum { METADATA_FORBIDS_CREATION = 4 };
enum { OFFSET_FETCH_MAX = 7 }; /* a later version takes a list of groups */

/* An old version of Metadata may create a topic that it names, so it asks for all topics. */
static void adapt_metadata(void *body, int version)
{
	struct kw_MetadataRequest *request = body;

	request->allowAutoTopicCreation = version < METADATA_FORBIDS_CREATION;
	request->topics.n = request->allowAutoTopicCreation ? -1 : 1;
}

static int metadata_error(const void *response)
{
	const struct kw_MetadataResponse *metadata = response;

	return metadata->topics.n == 1 ? metadata->topics.v->errorCode : KW_ERR_NONE;
}

static const struct kw_MetadataResponse_MetadataResponseTopic *find_topic(const struct kw_MetadataResponse *metadata,
									  const char *name)
{
	for (int32_t i = 0; metadata && i < metadata->topics.n; i++)
		if (kw_str_is(metadata->topics.v[i].name, name))
			return &metadata->topics.v[i];
	return NULL;
}

static void set_leaders(struct cf_topic *topic, const struct kw_MetadataResponse_MetadataResponseTopic *described,
			struct kt_err *err)
{
	if (!topic->partitions) {
		topic->partitions = calloc((size_t)MAX(described->partitions.n, 1), sizeof *topic->partitions);
		if (!topic->partitions) {
			kt_fail(err, KT_ENOMEM, "out of memory");
			return;
		}
		topic->npartitions = MAX(described->partitions.n, 0);
		topic->id = described->topicId;
	}
	topic->was_replaced |= memcmp(&topic->id, &described->topicId, sizeof topic->id) != 0;
	for (int32_t i = 0; i < topic->npartitions; i++)
		topic->partitions[i].leader = -1;
	for (int32_t i = 0; i < described->partitions.n; i++) {
		int32_t index = described->partitions.v[i].partitionIndex, leader = described->partitions.v[i].leaderId;

		if (index >= 0 && index < topic->npartitions && kc_cluster_find(topic->cluster, leader))
			topic->partitions[index] = (struct cf_topic_partition){.leader = leader};
	}
}

int cf_topic_describe(struct cf_topic *topic, int64_t retry_until, struct kt_err *err)
{
	struct kw_MetadataRequest_MetadataRequestTopic named = {.name = kw_str(topic->name)};
	struct kw_MetadataRequest body = {.topics = {&named, 1}};
	int code;
	struct kc_request request = {.api = KW_API_Metadata,
				     .min_version = 1,
				     .max_version = -1,
				     .body = &body,
				     .adapt = adapt_metadata,
				     .error_of = metadata_error,
				     .retry_until = retry_until,
				     .code = &code};
	struct kw_arena arena = {0};
	struct kt_err why = {0};
	const struct kw_MetadataResponse *response =
		kc_cluster_call(topic->cluster, &request, MAX(retry_until, kc_now_ms() + CF_ATTEMPT_MS), &arena, &why);
	const struct kw_MetadataResponse_MetadataResponseTopic *described = find_topic(response, topic->name);

	if (described)
		code = described->errorCode;
	else if (response)
		code = body.topics.n < 0 ? KW_ERR_UNKNOWN_TOPIC_OR_PARTITION : KW_ERR_UNKNOWN_SERVER_ERROR;
	if (code)
		kt_fail(&why, KT_EPEER, "Metadata failed with %s", kw_error_name(code));
	else if (described && kc_cluster_set_brokers(topic->cluster, response, &why) == 0)
		set_leaders(topic, described, &why);
	kw_arena_fini(&arena);
	if (kc_topic_failure(code) == KT_EUNKNOWN)
		return kt_fail(err, KT_EUNKNOWN, "the cluster has no topic '%s'%s", topic->name,
			       described ? "" : " that you may describe");
	return why.code ? kt_fail(err, why.code, "cannot describe topic '%s': %s", topic->name, why.text) : 0;
}

int cf_topic_committed(struct cf_topic *topic, const char *group, int64_t *offsets, struct kt_err *err)
{
	struct kw_arena arena = {0};
	int32_t n = topic->npartitions, *indexes = kw_alloc(&arena, (size_t)n * sizeof *indexes);
	struct kw_OffsetFetchRequest_OffsetFetchRequestTopic named = {.name = kw_str(topic->name),
								      .partitionIndexes = {indexes, n}};
	struct kw_OffsetFetchRequest body = {.groupId = kw_str(group), .topics = {&named, 1}};
	int code;
	struct kc_request request = {.route = {KC_GROUP_COORDINATOR, group, 0},
				     .api = KW_API_OffsetFetch,
				     .min_version = 1,
				     .max_version = OFFSET_FETCH_MAX,
				     .body = &body,
				     .retry_until = kc_now_ms() + CF_RETRY_MS,
				     .code = &code};
	const struct kw_OffsetFetchResponse *response;
	struct kt_err why = {0};

	if (!indexes)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int32_t i = 0; i < n; i++) {
		indexes[i] = i;
		offsets[i] = -1;
	}
	response = kc_cluster_call(topic->cluster, &request, request.retry_until, &arena, &why);
	if (code)
		kt_fail(&why, KT_EPEER, "OffsetFetch failed with %s", kw_error_name(code));
	for (int32_t i = 0; !why.code && response->topics.n > 0 && i < response->topics.v->partitions.n; i++) {
		const struct kw_OffsetFetchResponse_OffsetFetchResponsePartition *found =
			&response->topics.v->partitions.v[i];

		if (found->partitionIndex >= 0 && found->partitionIndex < n)
			offsets[found->partitionIndex] = found->committedOffset;
	}
	kw_arena_fini(&arena);
	if (!why.code || code == KW_ERR_GROUP_ID_NOT_FOUND)
		return 0;
	return kt_fail(err, why.code, "cannot fetch the offsets of group '%s': %s", group, why.text);
}

void cf_topic_fini(struct cf_topic *topic)
{
	free(topic->partitions);
}
