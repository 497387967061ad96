/* Reads the state that only a partition's leader or a coordinator has. */
#include "lib/client/effects/readers.h"

#include <stdlib.h>

#include "lib/wire/constants.h"
#include "lib/wire/errors.h"
#include "lib/wire/fields.h"

enum { CONSUMER_REPLICA_ID = -1, SEQUENCE_MASK = INT32_MAX };

static void report_field(const struct kc_query *query, const struct kw_struct *schema, const void *value)
{
	const char *field = query->claim->field;

	kc_query_report(query, field ? kc_field_text(schema, value, field, query->arena) : KC_PRESENT);
}

/* ---- logs ---- */

void kc_read_log_start(struct kc_query *query)
{
	struct kw_ListOffsetsRequest_ListOffsetsPartition partition;
	struct kw_ListOffsetsRequest_ListOffsetsTopic topic = {.name = kw_str(query->claim->name),
							       .partitions = {&partition, 1}};
	struct kw_ListOffsetsRequest body = {.replicaId = CONSUMER_REPLICA_ID, .topics = {&topic, 1}};

	kw_set_defaults(&kw_ListOffsetsRequest_ListOffsetsPartition_struct, &partition);
	partition.partitionIndex = query->claim->index;
	partition.timestamp = KW_EARLIEST_TIMESTAMP;
	const struct kw_ListOffsetsResponse *response = kc_query_ask(query, &body);

	if (!response || !kc_query_has_one(query, response->topics.n) ||
	    !kc_query_has_one(query, response->topics.v->partitions.n) ||
	    !kc_query_check(query, response->topics.v->partitions.v->errorCode, KW_ERR_NONE))
		return;
	long long start = response->topics.v->partitions.v->offset;

	query->reading->value = kw_sprintf(query->arena, "%lld", start);
	query->reading->holds = start >= strtoll(query->claim->value, NULL, 10);
}

/* A retried batch is followed by later ones, whose sequence may have wrapped around. The end of a transaction raises
 * the epoch. */
static void report_producer(const struct kc_query *query,
			    const struct kw_DescribeProducersResponse_ProducerState *state)
{
	char *slash;
	long epoch = strtol(query->claim->value, &slash, 10);
	int64_t ahead = (state->lastSequence - strtoll(slash + 1, NULL, 10)) & SEQUENCE_MASK;

	query->reading->value = kw_sprintf(query->arena, "%d/%d", (int)state->producerEpoch, (int)state->lastSequence);
	query->reading->holds = state->producerEpoch == epoch && state->lastSequence >= 0 && ahead < SEQUENCE_MASK / 2;
	query->reading->is_obsolete = state->producerEpoch > epoch;
}

void kc_read_producer(struct kc_query *query)
{
	int32_t index = query->claim->index;
	struct kw_DescribeProducersRequest_TopicRequest topic = {.name = kw_str(query->claim->name),
								 .partitionIndexes = {&index, 1}};
	const struct kw_DescribeProducersResponse *response =
		kc_query_ask(query, &(struct kw_DescribeProducersRequest){.topics = {&topic, 1}});

	if (!response || !kc_query_has_one(query, response->topics.n) ||
	    !kc_query_has_one(query, response->topics.v->partitions.n))
		return;
	const struct kw_DescribeProducersResponse_PartitionResponse *partition = response->topics.v->partitions.v;

	kc_query_check(query, partition->errorCode, KW_ERR_NONE);
	for (int32_t i = 0; i < partition->activeProducers.n; i++)
		if (partition->activeProducers.v[i].producerId == strtoll(query->claim->key, NULL, 10))
			report_producer(query, &partition->activeProducers.v[i]);
}

/* ---- offsets ---- */

static bool is_claimed_partition(const struct kc_claim *claim, struct kw_str topic, int32_t index)
{
	return !claim->key || (kw_str_is(topic, claim->key) && (claim->index < 0 || index == claim->index));
}

void kc_read_offset(struct kc_query *query)
{
	struct kw_OffsetFetchRequest body = {.groupId = kw_str(query->claim->name), .topics.n = -1};
	const struct kw_OffsetFetchResponse *response = kc_query_ask(query, &body);

	if (!response || !kc_query_check(query, response->errorCode, KW_ERR_GROUP_ID_NOT_FOUND))
		return;
	for (int32_t t = 0; t < response->topics.n; t++) {
		const struct kw_OffsetFetchResponse_OffsetFetchResponseTopic *topic = &response->topics.v[t];

		for (int32_t p = 0; p < topic->partitions.n; p++) {
			struct kw_OffsetFetchResponse_OffsetFetchResponsePartition partition = topic->partitions.v[p];

			if (partition.metadata.n < 0)
				partition.metadata = kw_str("");
			if (is_claimed_partition(query->claim, topic->name, partition.partitionIndex) &&
			    kc_query_check(query, partition.errorCode, KW_ERR_NONE) && partition.committedOffset >= 0)
				report_field(query, &kw_OffsetFetchResponse_OffsetFetchResponsePartition_struct,
					     &partition);
		}
	}
}

void kc_read_pending_offset(struct kc_query *query)
{
	int32_t index = query->claim->index;
	struct kw_OffsetFetchRequest_OffsetFetchRequestTopic topic = {.name = kw_str(query->claim->key),
								      .partitionIndexes = {&index, 1}};
	struct kw_OffsetFetchRequest body = {
		.groupId = kw_str(query->claim->name), .topics = {&topic, 1}, .requireStable = true};
	const struct kw_OffsetFetchResponse *response = kc_query_ask(query, &body);

	if (!response || !kc_query_check(query, response->errorCode, KW_ERR_NONE) ||
	    !kc_query_has_one(query, response->topics.n) || !kc_query_has_one(query, response->topics.v->partitions.n))
		return;
	if (response->topics.v->partitions.v->errorCode == KW_ERR_UNSTABLE_OFFSET_COMMIT)
		kc_query_report(query, KC_PRESENT);
	else
		kc_query_check(query, response->topics.v->partitions.v->errorCode, KW_ERR_NONE);
}

void kc_read_share_offset(struct kc_query *query)
{
	struct kw_DescribeShareGroupOffsetsRequest_DescribeShareGroupOffsetsRequestGroup group = {
		.groupId = kw_str(query->claim->name), .topics.n = -1};
	const struct kw_DescribeShareGroupOffsetsResponse *response =
		kc_query_ask(query, &(struct kw_DescribeShareGroupOffsetsRequest){.groups = {&group, 1}});

	if (!response || !kc_query_has_one(query, response->groups.n) ||
	    !kc_query_check(query, response->groups.v->errorCode, KW_ERR_GROUP_ID_NOT_FOUND))
		return;
	for (int32_t t = 0; t < response->groups.v->topics.n; t++) {
		const struct kw_DescribeShareGroupOffsetsResponse_DescribeShareGroupOffsetsResponseTopic *topic =
			&response->groups.v->topics.v[t];

		for (int32_t p = 0; p < topic->partitions.n; p++)
			if (is_claimed_partition(query->claim, topic->topicName,
						 topic->partitions.v[p].partitionIndex) &&
			    kc_query_check(query, topic->partitions.v[p].errorCode, KW_ERR_NONE) &&
			    topic->partitions.v[p].startOffset >= 0)
				kc_query_report(query, kw_sprintf(query->arena, "%lld",
								  (long long)topic->partitions.v[p].startOffset));
	}
}

/* ---- members ---- */

/* Only the claim that a member exists is refuted by its absence. */
static void report_member(const struct kc_query *query, const struct kw_struct *schema, const void *members, int32_t n)
{
	const struct kw_field *id = kw_field_find(schema, "memberId");
	const char *field = query->claim->field;

	query->reading->is_obsolete = field != NULL;
	for (int32_t i = 0; i < n; i++) {
		const char *member = (const char *)members + (size_t)i * schema->size;

		if (!kw_str_is(*(const struct kw_str *)kw_field_at(id, member), query->claim->key))
			continue;
		query->reading->is_obsolete = field && !kw_field_find(schema, field);
		report_field(query, schema, member);
	}
}

void kc_read_consumer_member(struct kc_query *query)
{
	struct kw_str id = kw_str(query->claim->name);
	const struct kw_ConsumerGroupDescribeResponse *response =
		kc_query_ask(query, &(struct kw_ConsumerGroupDescribeRequest){.groupIds = {&id, 1}});

	if (!response || !kc_query_has_one(query, response->groups.n))
		return;
	kc_query_check(query, response->groups.v->errorCode, KW_ERR_GROUP_ID_NOT_FOUND);
	report_member(query, &kw_ConsumerGroupDescribeResponse_Member_struct, response->groups.v->members.v,
		      response->groups.v->members.n);
}

void kc_read_share_member(struct kc_query *query)
{
	struct kw_str id = kw_str(query->claim->name);
	const struct kw_ShareGroupDescribeResponse *response =
		kc_query_ask(query, &(struct kw_ShareGroupDescribeRequest){.groupIds = {&id, 1}});

	if (!response || !kc_query_has_one(query, response->groups.n))
		return;
	kc_query_check(query, response->groups.v->errorCode, KW_ERR_GROUP_ID_NOT_FOUND);
	report_member(query, &kw_ShareGroupDescribeResponse_Member_struct, response->groups.v->members.v,
		      response->groups.v->members.n);
}

/* DescribeGroups does not know a consumer group, which a classic member can join too. */
void kc_read_classic_member(struct kc_query *query)
{
	struct kw_str id = kw_str(query->claim->name);
	const struct kw_DescribeGroupsResponse *response =
		kc_query_ask(query, &(struct kw_DescribeGroupsRequest){.groups = {&id, 1}});

	if (!response || !kc_query_has_one(query, response->groups.n))
		return;
	const struct kw_DescribeGroupsResponse_DescribedGroup *group = response->groups.v;
	bool is_known = kc_query_check(query, group->errorCode, KW_ERR_GROUP_ID_NOT_FOUND) &&
			!kw_str_is(group->groupState, "Dead");

	report_member(query, &kw_DescribeGroupsResponse_DescribedGroupMember_struct, group->members.v,
		      group->members.n);
	if (is_known || query->err->code)
		return;
	query->request = (struct kc_request){.api = KW_API_ConsumerGroupDescribe, .max_version = -1};
	kc_read_consumer_member(query);
	if (query->err->code == KT_EVERSION || query->err->code == KT_EPEER) /* it has no consumer groups */
		kt_err_init(query->err);
}

/* ---- transactions ---- */

/* A transaction that is being completed has ended. */
void kc_read_transaction(struct kc_query *query)
{
	const struct kc_claim *claim = query->claim;
	struct kw_str id = kw_str(claim->name);
	const struct kw_DescribeTransactionsResponse *response =
		kc_query_ask(query, &(struct kw_DescribeTransactionsRequest){.transactionalIds = {&id, 1}});

	if (!response || !kc_query_has_one(query, response->transactionStates.n) ||
	    !kc_query_check(query, response->transactionStates.v->errorCode, KW_ERR_TRANSACTIONAL_ID_NOT_FOUND))
		return;
	struct kw_DescribeTransactionsResponse_TransactionState state = *response->transactionStates.v;

	if (kw_str_is(state.transactionState, "PrepareCommit"))
		state.transactionState = kw_str("CompleteCommit");
	else if (kw_str_is(state.transactionState, "PrepareAbort"))
		state.transactionState = kw_str("CompleteAbort");
	if (claim->field)
		report_field(query, &kw_DescribeTransactionsResponse_TransactionState_struct, &state);
	for (int32_t t = 0; !claim->field && t < state.topics.n; t++)
		for (int32_t p = 0; p < state.topics.v[t].partitions.n; p++)
			if (is_claimed_partition(claim, state.topics.v[t].topic, state.topics.v[t].partitions.v[p]))
				kc_query_report(query, KC_PRESENT);
}
