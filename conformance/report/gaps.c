#include "conformance/report/gaps.h"

#include <string.h>

#include "conformance/report/impact.h"

/* APIs that a workflow uses, although a broker offers it without them. */
static const struct extra {
	const char *workflow, *api;
	enum cf_rating rating;
	const char *client; /* NULL for all */
	const char *consequence;
} extras[] = {
	{"produce", "InitProducerId", CF_FAILS, "Java", "a producer needs enable.idempotence=false"},
	{"consume", "FindCoordinator", CF_FAILS, "librdkafka", "a consumer with a group.id gets an error"},
	{"consumer-group", "LeaveGroup", CF_LIMITED, NULL,
	 "a closed consumer keeps its partitions until its session expires"},
	{"topic-admin", "CreatePartitions", CF_LIMITED, NULL, "partitions cannot be added"},
	{"topic-admin", "DeleteRecords", CF_LIMITED, NULL, "records cannot be deleted"},
	{"group-admin", "DeleteGroups", CF_LIMITED, NULL, "groups cannot be deleted"},
	{"group-admin", "OffsetDelete", CF_LIMITED, NULL, "committed offsets cannot be deleted"},
};

#define STATIC_MEMBERS "static members (group.instance.id) cannot "
#define TOO_OLD "the client of Kafka 4 has no common version"

/* What a client can do only from some version of an API on. The grade is `fails` where that is ordinary use. */
static const struct feature {
	const char *workflow, *api;
	int since;
	enum cf_rating rating;
	const char *client; /* NULL for all */
	const char *consequence;
} features[] = {
	{"produce", "Produce", 3, CF_FAILS, "Java", TOO_OLD},
	{"produce", "Produce", 7, CF_LIMITED, NULL, "producers cannot use zstd"},
	{"idempotent-produce", "Produce", 3, CF_FAILS, NULL, "batches have no producer id"},
	{"consume", "Fetch", 4, CF_FAILS, "Java", TOO_OLD},
	{"consume", "Fetch", 10, CF_LIMITED, NULL, "consumers cannot read zstd"},
	{"consume", "Metadata", 4, CF_LIMITED, NULL, "consumers cannot turn off allow.auto.create.topics"},
	{"seek", "ListOffsets", 1, CF_FAILS, "Java", TOO_OLD},
	{"consumer-group", "JoinGroup", 5, CF_LIMITED, NULL, STATIC_MEMBERS "join"},
	{"consumer-group", "SyncGroup", 3, CF_LIMITED, NULL, STATIC_MEMBERS "get an assignment"},
	{"consumer-group", "Heartbeat", 3, CF_LIMITED, NULL, STATIC_MEMBERS "send heartbeats"},
	{"consumer-group-848", "ConsumerGroupHeartbeat", 1, CF_LIMITED, NULL,
	 "members cannot subscribe to a regular expression"},
	{"committed-offsets", "OffsetCommit", 2, CF_FAILS, "Java", TOO_OLD},
	{"committed-offsets", "OffsetFetch", 1, CF_FAILS, "Java", TOO_OLD},
	{"committed-offsets", "OffsetCommit", 7, CF_LIMITED, "Java", STATIC_MEMBERS "commit"},
	{"transactions", "FindCoordinator", 1, CF_FAILS, NULL, "producers cannot find their transaction coordinator"},
	{"transactions", "Produce", 3, CF_FAILS, NULL, "batches cannot be transactional"},
	{"transactions", "Fetch", 4, CF_FAILS, NULL, "consumers cannot use read_committed"},
	{"transactions", "ListOffsets", 2, CF_FAILS, "Java", "read_committed consumers cannot look up an offset"},
	{"exactly-once", "TxnOffsetCommit", 3, CF_FAILS, "Java", "a member cannot send its offsets to a transaction"},
	{"exactly-once", "OffsetFetch", 7, CF_LIMITED, NULL,
	 "a new owner does not wait for offsets in an open transaction"},
	{"share-group", "ShareFetch", 1, CF_FAILS, "Java", TOO_OLD},
	{"topic-admin", "CreateTopics", 2, CF_FAILS, "Java", TOO_OLD},
	{"topic-admin", "DeleteTopics", 1, CF_FAILS, "Java", TOO_OLD},
	{"topic-admin", "CreateTopics", 4, CF_LIMITED, NULL,
	 "a topic cannot take the default number of partitions or replicas"},
	{"config-admin", "DescribeConfigs", 1, CF_FAILS, "Java", TOO_OLD},
	{"routing", "Metadata", 1, CF_FAILS, "Java", TOO_OLD},
	{"group-admin", "OffsetFetch", 2, CF_FAILS, NULL, "the offsets of a group cannot be listed"},
	{"group-admin", "LeaveGroup", 3, CF_LIMITED, NULL, STATIC_MEMBERS "be removed"},
	{"group-admin", "ListGroups", 4, CF_LIMITED, NULL, "groups cannot be listed by state"},
};

static void add_take(json_t *gaps, const char *api, enum cf_rating rating, json_t *consequence, json_t *clients)
{
	json_array_append_new(gaps, json_pack("{s:s, s:s, s:o, s:o}", "lacks", api, "grade", cf_rating_words[rating],
					      "consequence", consequence, "clients", clients));
}

static void check_versions(json_t *gaps, const char *api, enum cf_rating rating, json_t *apis)
{
	json_int_t oldest = json_integer_value(json_array_get(json_object_get(apis, api), 0));
	json_t *clients = cf_clients_before(api, oldest);

	if (json_array_size(clients) > 0)
		add_take(gaps, api, rating,
			 json_sprintf("the broker requires %s v%lld, which the client cannot send", api, oldest),
			 json_incref(clients));
	json_decref(clients);
}

static void check_features(json_t *gaps, const struct cf_workflow *workflow, json_t *apis)
{
	for (const struct feature *it = features; it < features + sizeof features / sizeof *features; it++) {
		json_t *newest = json_array_get(json_object_get(apis, it->api), 1);

		if (strcmp(it->workflow, workflow->name) == 0 && newest && json_integer_value(newest) >= 0 &&
		    json_integer_value(newest) < it->since)
			add_take(gaps, it->api, it->rating,
				 json_sprintf("without %s v%d, %s", it->api, it->since, it->consequence),
				 json_pack("[s*]", it->client));
	}
}

json_t *cf_gaps_of(const struct cf_workflow *workflow, json_t *apis)
{
	json_t *gaps = json_array();

	for (const char *const *api = workflow->apis; *api; api++)
		check_versions(gaps, *api, CF_FAILS, apis);
	for (const struct extra *extra = extras; extra < extras + sizeof extras / sizeof *extras; extra++) {
		json_t *newest = json_array_get(json_object_get(apis, extra->api), 1);

		if (strcmp(extra->workflow, workflow->name) != 0)
			continue;
		if (newest && json_integer_value(newest) >= 0)
			check_versions(gaps, extra->api, extra->rating, apis);
		else
			add_take(gaps, extra->api, extra->rating,
				 json_sprintf("without %s, %s", extra->api, extra->consequence),
				 json_pack("[s*]", extra->client));
	}
	check_features(gaps, workflow, apis);
	return gaps;
}
