#include "conformance/suite/invariant.h"

#include <stdlib.h>
#include <string.h>

#include "conformance/base/match.h"
#include "conformance/base/reaction.h"
#include "conformance/suite/fetch_limits.h"
#include "lib/text/base64.h"
#include "lib/wire/record_time.h"
#include "lib/wire/set.h"

#define REQUIRE(condition, ...) ((condition) ? 0 : kt_fail(why, KT_EPEER, __VA_ARGS__))

enum { ANY_API = -1, BRIEF = 160 };

static bool succeeded(json_t *part)
{
	return cf_integer(part, "errorCode", 0) == KW_ERR_NONE;
}

static void require_subset(json_t *part, json_t *whole, const char *problem, struct kt_err *why)
{
	char text[BRIEF];
	json_t *element;
	size_t i;

	json_array_foreach (part, i, element)
		REQUIRE(cf_contains(whole, element), "%s %s", cf_brief(element, text, sizeof text), problem);
}

static void require_unique(json_t *parent, const char *path, struct kt_err *why)
{
	json_t *values = cf_collect(parent, path), *seen = json_object(), *value;
	char text[512];
	size_t i;

	json_array_foreach (values, i, value) {
		REQUIRE(!json_object_get(seen, cf_brief(value, text, sizeof text)), "%s has %s twice", path, text);
		json_object_set_new(seen, text, json_true());
	}
	json_decref(values);
	json_decref(seen);
}

/* ---- one result for each requested item ---- */

struct item_fields {
	const char *list, *name, *partitions;
};

static const struct {
	int api;
	struct item_fields request, response;
} item_lists[] = {
	{KW_API_Produce,
	 {"topicData", "name", "partitionData.index"},
	 {"responses", "name", "partitionResponses.index"}},
	{KW_API_Fetch,
	 {"topics", "topic", "partitions.partition"},
	 {"responses", "topic", "partitions.partitionIndex"}},
	{KW_API_ListOffsets,
	 {"topics", "name", "partitions.partitionIndex"},
	 {"topics", "name", "partitions.partitionIndex"}},
	{KW_API_DeleteRecords,
	 {"topics", "name", "partitions.partitionIndex"},
	 {"topics", "name", "partitions.partitionIndex"}},
	{KW_API_OffsetCommit,
	 {"topics", "name", "partitions.partitionIndex"},
	 {"topics", "name", "partitions.partitionIndex"}},
	{KW_API_CreateTopics, {"topics", "name", NULL}, {"topics", "name", NULL}},
	{KW_API_DescribeConfigs, {"resources", "resourceName", NULL}, {"results", "resourceName", NULL}},
	{KW_API_IncrementalAlterConfigs, {"resources", "resourceName", NULL}, {"responses", "resourceName", NULL}},
	{KW_API_AlterConfigs, {"resources", "resourceName", NULL}, {"responses", "resourceName", NULL}},
	{KW_API_CreatePartitions, {"topics", "name", NULL}, {"results", "name", NULL}},
	{KW_API_OffsetForLeaderEpoch,
	 {"topics", "topic", "partitions.partition"},
	 {"topics", "topic", "partitions.partition"}},
	{KW_API_DescribeProducers,
	 {"topics", "name", "partitionIndexes"},
	 {"topics", "name", "partitions.partitionIndex"}},
	{KW_API_OffsetDelete,
	 {"topics", "name", "partitions.partitionIndex"},
	 {"topics", "name", "partitions.partitionIndex"}},
	{KW_API_TxnOffsetCommit,
	 {"topics", "name", "partitions.partitionIndex"},
	 {"topics", "name", "partitions.partitionIndex"}},
	{KW_API_DescribeGroups, {"groups", NULL, NULL}, {"groups", "groupId", NULL}},
	{KW_API_ConsumerGroupDescribe, {"groupIds", NULL, NULL}, {"groups", "groupId", NULL}},
	{KW_API_DeleteGroups, {"groupsNames", NULL, NULL}, {"results", "groupId", NULL}},
	{KW_API_DescribeTransactions, {"transactionalIds", NULL, NULL}, {"transactionStates", "transactionalId", NULL}},
	{KW_API_DeleteTopics, {"topicNames", NULL, NULL}, {"responses", "name", NULL}},
	{KW_API_DeleteTopics, {"topics", "name", NULL}, {"responses", "name", NULL}},
	{KW_API_Metadata, {"topics", "name", NULL}, {"topics", "name", NULL}},
	{KW_API_FindCoordinator, {"coordinatorKeys", NULL, NULL}, {"coordinators", "key", NULL}},
	{KW_API_OffsetFetch, {"topics", "name", "partitionIndexes"}, {"topics", "name", "partitions.partitionIndex"}},
	{KW_API_OffsetFetch, {"groups", "groupId", NULL}, {"groups", "groupId", NULL}},
	{KW_API_AddPartitionsToTxn,
	 {"v3AndBelowTopics", "name", "partitions"},
	 {"resultsByTopicV3AndBelow", "name", "resultsByPartition.partitionIndex"}},
	{KW_API_AlterPartitionReassignments,
	 {"topics", "name", "partitions.partitionIndex"},
	 {"responses", "name", "partitions.partitionIndex"}},
	{KW_API_ElectLeaders,
	 {"topicPartitions", "topic", "partitions"},
	 {"replicaElectionResults", "topic", "partitionResult.partitionId"}},
	{KW_API_ShareGroupDescribe, {"groupIds", NULL, NULL}, {"groups", "groupId", NULL}},
	{KW_API_DescribeShareGroupOffsets, {"groups", "groupId", NULL}, {"groups", "groupId", NULL}},
	{KW_API_AlterShareGroupOffsets,
	 {"topics", "topicName", "partitions.partitionIndex"},
	 {"responses", "topicName", "partitions.partitionIndex"}},
	{KW_API_DeleteShareGroupOffsets, {"topics", "topicName", NULL}, {"responses", "topicName", NULL}},
	{KW_API_DescribeUserScramCredentials, {"users", "name", NULL}, {"results", "user", NULL}},
	{KW_API_AlterUserScramCredentials, {"deletions", "name", NULL}, {"results", "user", NULL}},
	{KW_API_AlterReplicaLogDirs,
	 {"dirs.topics", "name", "partitions"},
	 {"results", "topicName", "partitions.partitionIndex"}},
	{KW_API_WriteTxnMarkers,
	 {"markers.topics", "name", "partitionIndexes"},
	 {"markers.topics", "name", "partitions.partitionIndex"}},
	{KW_API_DescribeQuorum,
	 {"topics", "topicName", "partitions.partitionIndex"},
	 {"topics", "topicName", "partitions.partitionIndex"}},
};

/* The results of these APIs do not name their items, or not as the request did, so only their number is compared. */
static const struct {
	int api;
	const char *request, *response;
} counted_lists[] = {
	{KW_API_LeaveGroup, "members", "members"},
	{KW_API_CreateAcls, "creations", "results"},
	{KW_API_DeleteAcls, "filters", "filterResults"},
};

/* Without a field, the entry is itself the name. */
static json_t *name_of(json_t *entry, const char *field)
{
	return field ? json_object_get(entry, json_object_get(entry, field) ? field : "topicId") : entry;
}

/* Returns the names, or [name, partition] pairs, of a message. */
static json_t *items_of(json_t *message, const struct item_fields *fields)
{
	json_t *items = json_array(), *list = cf_collect(message, fields->list), *entry, *index;
	size_t i, k;

	json_array_foreach (list, i, entry) {
		json_t *name = name_of(entry, fields->name);
		json_t *partitions = fields->partitions ? cf_collect(entry, fields->partitions) : NULL;

		if (!partitions)
			json_array_append(items, name);
		json_array_foreach (partitions, k, index)
			json_array_append_new(items, json_pack("[O, O]", name, index));
		json_decref(partitions);
	}
	json_decref(list);
	return items;
}

/* A topic that is requested by its id is returned with its name too, and Kafka changes a name that is not UTF-8. */
static bool names_are_echoed(json_t *request, const struct item_fields *fields)
{
	json_t *list = cf_collect(request, fields->list), *entry;
	bool are_echoed = true;
	size_t i;

	json_array_foreach (list, i, entry) {
		json_t *name = name_of(entry, fields->name), *id = json_object_get(entry, "topicId");

		if (!json_is_string(name) || (id && id != name && strcmp(cf_text(entry, "topicId"), KW_ZERO_UUID) != 0))
			are_echoed = false;
	}
	json_decref(list);
	return are_echoed;
}

/* A null list stands for all items, and in two APIs an empty one does. A nested list is never null. Upserted SCRAM
 * users share their list of results with the deleted ones. */
static bool names_its_items(const struct cf_sent_request *request, const struct item_fields *fields)
{
	json_t *list = json_object_get(request->body, fields->list);

	if (!names_are_echoed(request->body, fields))
		return false;
	if (request->api == KW_API_Metadata || request->api == KW_API_DescribeUserScramCredentials)
		return json_array_size(list) > 0;
	if (json_array_size(json_object_get(request->body, "upsertions")) > 0)
		return false;
	return json_is_array(list) || strchr(fields->list, '.');
}

static void check_counts(const struct cf_sent_request *request, json_t *response, struct kt_err *why)
{
	for (size_t i = 0; i < sizeof counted_lists / sizeof *counted_lists; i++) {
		size_t requested = json_array_size(json_object_get(request->body, counted_lists[i].request));
		size_t returned = json_array_size(json_object_get(response, counted_lists[i].response));

		REQUIRE(counted_lists[i].api != request->api || requested == returned,
			"the request has %zu %s, but the response has results for %zu", requested,
			counted_lists[i].request, returned);
	}
}

static void check_complete(const struct cf_sent_request *request, json_t *response, struct kt_err *why)
{
	/* Incremental and throttled fetches omit partitions. */
	if (!succeeded(response) || cf_integer(request->body, "sessionEpoch", 0) > 0 ||
	    (request->api == KW_API_Fetch && cf_integer(response, "throttleTimeMs", 0) > 0))
		return;
	check_counts(request, response, why);
	for (size_t i = 0; i < sizeof item_lists / sizeof *item_lists; i++) {
		json_t *requested, *returned;

		if (item_lists[i].api != request->api || !names_its_items(request, &item_lists[i].request))
			continue;
		requested = items_of(request->body, &item_lists[i].request);
		returned = items_of(response, &item_lists[i].response);
		require_subset(requested, returned, "was requested but has no result", why);
		require_subset(returned, requested, "has a result but was not requested", why);
		json_decref(requested);
		json_decref(returned);
	}
}

/* ---- fields ---- */

static void check_throttle(const struct cf_sent_request *request, json_t *response, struct kt_err *why)
{
	json_int_t throttle = cf_integer(response, "throttleTimeMs", 0);

	(void)request;
	REQUIRE(throttle >= 0, "throttleTimeMs is %lld", throttle);
}

static void check_produce(const struct cf_sent_request *request, json_t *partition, struct kt_err *why)
{
	json_int_t offset = cf_integer(partition, "baseOffset", 0);

	(void)request;
	if (!succeeded(partition))
		return;
	REQUIRE(offset >= 0, "the Produce response reports success, but has the negative baseOffset %lld", offset);
	REQUIRE(json_array_size(json_object_get(partition, "recordErrors")) == 0,
		"the Produce response reports success, but has recordErrors");
}

static void check_watermarks(const struct cf_sent_request *request, json_t *partition, struct kt_err *why)
{
	json_int_t high = cf_integer(partition, "highWatermark", 0), start = cf_integer(partition, "logStartOffset", 0);
	json_int_t stable = cf_integer(partition, "lastStableOffset", high);

	(void)request;
	/* Kafka's stable offset can lag behind a log start that DeleteRecords has just moved. It can also be ahead of
	 * the high watermark, which Kafka reads first. */
	REQUIRE(!succeeded(partition) || (start >= 0 && start <= high && stable >= 0),
		"logStartOffset %lld, lastStableOffset %lld and highWatermark %lld are "
		"not in ascending order, or one is negative",
		start, stable, high);
}

/* Kafka takes a response's watermarks before it reads the log, so a batch may lie beyond them. */
static void check_record_set(struct kw_set *set, struct kt_err *why)
{
	struct kt_err err = {0};
	struct kw_entry entry;
	struct kw_batch batch;
	json_int_t next = 0;

	while (kw_set_next(set, &entry, &err) > 0 && kw_entry_check(&entry, &err) == 0) {
		json_int_t offset = entry.offset;

		REQUIRE(offset >= next, "the batch at offset %lld is out of order: its offset should be at least %lld",
			offset, next);
		next = entry.magic == 2 && kw_batch_parse(entry.p, entry.size, &batch, NULL) == 0
			       ? kw_next_offset(&batch)
			       : kw_wrap_add(offset, 1);
	}
	REQUIRE(err.code != KT_ECORRUPT, "a batch is corrupt: %s", err.text);
}

static void check_batches(const struct cf_sent_request *request, json_t *partition, struct kt_err *why)
{
	const char *base64 = cf_text(partition, "records");
	size_t length = strlen(base64);
	uint8_t *bytes = malloc(length + 1);
	long size = bytes ? kt_base64_decode(base64, length, bytes) : 0;

	(void)request;
	if (size > 0)
		check_record_set(&(struct kw_set){.p = bytes, .n = (size_t)size}, why);
	free(bytes);
}

static void check_offset(const struct cf_sent_request *request, json_t *partition, struct kt_err *why)
{
	json_int_t offset = cf_integer(partition, "offset", 0), timestamp = cf_integer(partition, "timestamp", -1);

	(void)request;
	REQUIRE(!succeeded(partition) || offset >= 0 || (offset == -1 && timestamp == -1),
		"the lookup succeeded, but returned the invalid pair of offset "
		"%lld and timestamp %lld",
		offset, timestamp);
}

static void check_brokers(const struct cf_sent_request *request, json_t *response, struct kt_err *why)
{
	json_t *ids = cf_collect(response, "brokers.nodeId");
	json_int_t controller = cf_integer(response, "controllerId", -1);

	(void)request;
	require_unique(response, "brokers.nodeId", why);
	REQUIRE(controller == -1 || cf_contains(ids, json_object_get(response, "controllerId")),
		"controllerId %lld is not among the brokers in the response", controller);
	json_decref(ids);
}

static void check_partitions(const struct cf_sent_request *request, json_t *topic, struct kt_err *why)
{
	json_t *partitions = json_object_get(topic, "partitions"), *partition;
	size_t i;

	(void)request;
	require_unique(topic, "partitions.partitionIndex", why);
	json_array_foreach (partitions, i, partition) {
		json_int_t index = cf_integer(partition, "partitionIndex", 0);
		json_t *replicas = json_object_get(partition, "replicaNodes");

		REQUIRE((size_t)index < json_array_size(partitions),
			"the partition indexes are not consecutive: %lld "
			"is out of range",
			index);
		REQUIRE(!succeeded(partition) || cf_contains(replicas, json_object_get(partition, "leaderId")),
			"the leader of partition %lld is not in its replica list", index);
		require_subset(json_object_get(partition, "isrNodes"), replicas, "is in the ISR but not a replica",
			       why);
	}
}

static void check_configs(const struct cf_sent_request *request, json_t *result, struct kt_err *why)
{
	json_t *config;
	size_t i;

	(void)request;
	require_unique(result, "configs.name", why);
	json_array_foreach (json_object_get(result, "configs"), i, config)
		REQUIRE(!cf_flag(config, "isSensitive") || !*cf_text(config, "value"),
			"the value of the sensitive config %s is disclosed", cf_text(config, "name"));
}

/* The Java client maps an unknown source or type to UNKNOWN, but throws an exception for a negative one. */
static void check_config_source(const struct cf_sent_request *request, json_t *config, struct kt_err *why)
{
	(void)request;
	REQUIRE(cf_integer(config, "configSource", 0) >= 0, "the config %s has the negative configSource %lld",
		cf_text(config, "name"), cf_integer(config, "configSource", 0));
	REQUIRE(cf_integer(config, "configType", 0) >= 0, "the config %s has the negative configType %lld",
		cf_text(config, "name"), cf_integer(config, "configType", 0));
}

/* The Java client looks its group up by id, and throws an exception if the response lacks it. */
static void check_fetched_groups(const struct cf_sent_request *request, json_t *response, struct kt_err *why)
{
	static const struct item_fields groups = {"groups", "groupId", NULL};
	json_t *requested = items_of(request->body, &groups), *returned = items_of(response, &groups);

	if (names_its_items(request, &groups) && json_array_size(requested) == 1)
		require_subset(requested, returned, "is the requested group, but the response has no such groupId",
			       why);
	json_decref(requested);
	json_decref(returned);
}

/* The leader assigns partitions to the members that it gets. */
static void check_leader(const struct cf_sent_request *request, json_t *response, struct kt_err *why)
{
	json_t *ids = cf_collect(response, "members.memberId"), *own = json_object_get(response, "memberId");
	bool leads = !cf_first_error(response) && json_string_length(own) > 0 &&
		     json_equal(own, json_object_get(response, "leader"));
	bool is_listed = cf_contains(ids, own);

	(void)request;
	json_decref(ids);
	REQUIRE(!leads || is_listed, "the leader %s is not among the members that it gets", json_string_value(own));
}

/* The kit retries after such a code, so that the case can go on. A real client does not. */
static void check_error_code(const struct cf_sent_request *request, json_t *part, struct kt_err *why)
{
	int error = (int)cf_integer(part, "errorCode", 0);
	const char *client = cf_client_ended_by(request->api, error);

	REQUIRE(!client, "the %s client fails on the error %s (%d), which it retries only in other APIs", client,
		kw_error_name(error), error);
}

const struct cf_invariant cf_invariants[] = {
	{"invariants.complete", "A response has results for exactly the requested items", ANY_API, "",
	 .check = check_complete, .kind = CF_KIND_FATAL_VALUE},
	{"invariants.throttle", "Throttle time is not negative", ANY_API, "", .check = check_throttle},
	/* run/verdict/watch.c checks this one. */
	{"invariants.addresses", "A broker has the same address in every response", ANY_API, "", .field = "port"},
	{"invariants.produce", "A successful write has an offset and no record errors", KW_API_Produce,
	 "responses.partitionResponses", .check = check_produce},
	{"invariants.watermarks", "Fetch returns no negative offset, and no log start beyond the high watermark",
	 KW_API_Fetch, "responses.partitions", .check = check_watermarks},
	{"invariants.batches", "Fetched batches have valid CRCs and increasing offsets", KW_API_Fetch,
	 "responses.partitions", .check = check_batches, .kind = CF_KIND_CORRUPT_BATCH},
	{"invariants.fetch-limits", "Only a single batch may exceed the partitionMaxBytes or maxBytes of a Fetch",
	 KW_API_Fetch, "", .check_fetch = cf_check_fetch_limits, .field = "records"},
	{"invariants.fetch-wait",
	 "A Fetch that finds less than minBytes up to the end of its partitions waits for more", KW_API_Fetch, "",
	 .check_fetch = cf_check_fetch_wait, .kind = CF_KIND_WRONG_TIMING, .field = "elapsedMs"},
	/* run/verdict/read_back.c checks this one. */
	{"invariants.fetch-at-once", "A Fetch that does not wait returns the records that are there", KW_API_Fetch, "",
	 .field = "records"},
	/* run/rules/readers.c checks this one. */
	{"invariants.large-records", "A consumer that reads small records also reads large ones", KW_API_Fetch, "",
	 .field = "records"},
	{"invariants.offsets", "ListOffsets returns an offset, or -1 for both offset and timestamp", KW_API_ListOffsets,
	 "topics.partitions", .check = check_offset, .field = "offset"},
	{"invariants.brokers", "Broker ids in Metadata are unique and include the controller id", KW_API_Metadata, "",
	 .check = check_brokers},
	{"invariants.partitions",
	 "Partitions are numbered from 0, and the leader and ISR members "
	 "are among the replicas",
	 KW_API_Metadata, "topics", .check = check_partitions},
	{"invariants.configs", "Config names are unique and sensitive values are hidden", KW_API_DescribeConfigs,
	 "results", .check = check_configs},
	{"invariants.created-configs", "The configs in a CreateTopics response have a valid source",
	 KW_API_CreateTopics, "topics.configs", check_config_source, CF_KIND_FATAL_VALUE, "configSource", "topic-admin",
	 NULL},
	{"invariants.described-configs", "The configs in a DescribeConfigs response have a valid source and type",
	 KW_API_DescribeConfigs, "results.configs", check_config_source, CF_KIND_FATAL_VALUE, "configSource",
	 "config-admin", NULL},
	{"invariants.fetched-groups", "An OffsetFetch response names the requested group", KW_API_OffsetFetch, "",
	 check_fetched_groups, CF_KIND_FATAL_VALUE, "groupId", "committed-offsets", NULL},
	{"invariants.leader", "The leader's JoinGroup response lists the members, including the leader",
	 KW_API_JoinGroup, "", .check = check_leader, .field = "members"},
	{"invariants.errors.Produce", "Produce returns no retriable code on which librdkafka fails", KW_API_Produce,
	 "responses.partitionResponses", check_error_code, CF_KIND_FATAL_VALUE, "errorCode", "produce", NULL},
	{"invariants.errors.Fetch", "Fetch returns no retriable code on which Java fails", KW_API_Fetch,
	 "responses.partitions", check_error_code, CF_KIND_FATAL_VALUE, "errorCode", "consume", NULL},
	{"invariants.errors.JoinGroup", "JoinGroup returns no retriable code on which Java fails", KW_API_JoinGroup, "",
	 check_error_code, CF_KIND_FATAL_VALUE, "errorCode", "consumer-group", NULL},
	{"invariants.errors.SyncGroup", "SyncGroup returns no retriable code on which Java fails", KW_API_SyncGroup, "",
	 check_error_code, CF_KIND_FATAL_VALUE, "errorCode", "consumer-group", NULL},
	{"invariants.errors.ConsumerGroupHeartbeat",
	 "ConsumerGroupHeartbeat returns no retriable code on which Java fails", KW_API_ConsumerGroupHeartbeat, "",
	 check_error_code, CF_KIND_FATAL_VALUE, "errorCode", "consumer-group-848", NULL},
	{"invariants.errors.OffsetCommit", "OffsetCommit returns no retriable code on which Java fails",
	 KW_API_OffsetCommit, "topics.partitions", check_error_code, CF_KIND_FATAL_VALUE, "errorCode",
	 "committed-offsets", NULL},
	{"invariants.errors.EndTxn", "EndTxn returns no retriable code on which librdkafka fails", KW_API_EndTxn, "",
	 check_error_code, CF_KIND_FATAL_VALUE, "errorCode", "transactions", NULL},
	{"invariants.errors.TxnOffsetCommit", "TxnOffsetCommit returns no retriable code on which librdkafka fails",
	 KW_API_TxnOffsetCommit, "topics.partitions", check_error_code, CF_KIND_FATAL_VALUE, "errorCode",
	 "exactly-once", NULL},
	{0},
};

int cf_invariant_check(const struct cf_invariant *invariant, const struct cf_sent_request *request, json_t *response,
		       struct kt_err *why)
{
	json_t *parts, *part;
	size_t i;

	if (!invariant->check || (invariant->api != ANY_API && invariant->api != request->api))
		return 0;
	parts = cf_collect(response, invariant->path);
	json_array_foreach (parts, i, part)
		invariant->check(request, part, why);
	json_decref(parts);
	return why->code;
}
