#include "conformance/suite/gaps.h"

#include <string.h>

#include "conformance/base/clients.h"
#include "conformance/base/kind.h"
#include "conformance/base/member.h"
#include "conformance/base/protocol.h"
#include "conformance/base/verdict.h"
#include "conformance/base/workflow.h"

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

struct listing {
	json_t *apis;
	const struct cf_workflow *workflow;
	const char *found_in; /* a case of it that has a verdict */
	json_t *rows;	      /* of its gaps, by API */
};

static json_int_t version_at(json_t *apis, const char *api, size_t end)
{
	json_t *version = json_array_get(json_object_get(apis, api), end);

	return version ? json_integer_value(version) : -1;
}

/* The tables have the worse gap of an API first. */
static void add_take(struct listing *listing, const char *api, enum cf_rating rating, json_t *symptom, json_t *clients)
{
	const char *name = listing->workflow->name;
	enum cf_kind kind = rating == CF_FAILS ? CF_KIND_MISSING_API : CF_KIND_MISSING_FEATURE;
	json_t *row = json_pack("{s:o, s:s, s:s, s:s, s:s, s:s, s:s, s:O, s:O, s:o, s:s, s:i, s:[{s:s, s:s, s:o}]}",
				"id", json_sprintf(CF_GAP_PREFIX "%s.%s", name, api), "family", "setup", "title",
				"The broker lists the API versions that clients need", "level", "must", "workflow",
				name, "kind", cf_kinds[kind].code, "lacks", api, "reason", symptom, "symptom", symptom,
				"clients", clients, "alternative", "", "ms", 0, "steps", "verb", "versions", "api", api,
				"reason", symptom);

	json_object_set_new(row, "foundIn", json_string(listing->found_in));
	json_object_update_missing_new(listing->rows, json_pack("{s:o}", api, row));
}

static void check_oldest(struct listing *listing, const char *api, enum cf_rating rating)
{
	json_int_t oldest = version_at(listing->apis, api, 0);
	json_t *clients = json_array();

	for (unsigned k = 0; k < CF_KNOWN_CLIENTS; k++)
		if (cf_client_version(k, kw_api_key(api), 0) >= 0 && cf_client_version(k, kw_api_key(api), 0) < oldest)
			json_array_append_new(clients, json_string(cf_client_names[k]));
	if (json_array_size(clients) > 0)
		add_take(listing, api, rating,
			 json_sprintf("the broker requires %s v%lld, which the client cannot send", api, oldest),
			 json_incref(clients));
	json_decref(clients);
}

static void find_gaps(struct listing *listing)
{
	const char *name = listing->workflow->name;

	for (const char *const *api = listing->workflow->apis; *api; api++)
		check_oldest(listing, *api, CF_FAILS);
	for (const struct extra *it = extras; it < extras + sizeof extras / sizeof *extras; it++) {
		if (strcmp(it->workflow, name) != 0)
			continue;
		if (version_at(listing->apis, it->api, 1) >= 0)
			check_oldest(listing, it->api, it->rating);
		else
			add_take(listing, it->api, it->rating, json_sprintf("without %s, %s", it->api, it->consequence),
				 json_pack("[s*]", it->client));
	}
	for (const struct feature *it = features; it < features + sizeof features / sizeof *features; it++) {
		json_int_t newest = version_at(listing->apis, it->api, 1);

		if (strcmp(it->workflow, name) == 0 && newest >= 0 && newest < it->since)
			add_take(listing, it->api, it->rating,
				 json_sprintf("without %s v%d, %s", it->api, it->since, it->consequence),
				 json_pack("[s*]", it->client));
	}
}

/* Returns NULL if the workflow is not offered, or has none. */
static const char *judged_case(const struct cf_workflow *workflow, json_t *rows, json_t *apis)
{
	json_t *row;
	size_t i;

	for (const char *const *api = workflow->apis; *api; api++)
		if (version_at(apis, *api, 1) < 0)
			return NULL;
	json_array_foreach (rows, i, row)
		if (strcmp(cf_text(row, "workflow"), workflow->name) == 0 && !json_object_get(row, "foundIn") &&
		    cf_verdict_judged(cf_verdict_find(cf_text(row, "verdict"))))
			return cf_text(row, "id");
	return NULL;
}

json_t *cf_gap_rows(json_t *rows, json_t *apis)
{
	json_t *gaps = json_array(), *row;
	const char *api;

	for (const struct cf_workflow *workflow = cf_workflows; workflow->name; workflow++) {
		struct listing listing = {apis, workflow, judged_case(workflow, rows, apis), json_object()};

		if (listing.found_in)
			find_gaps(&listing);
		json_object_foreach (listing.rows, api, row)
			json_array_append(gaps, row);
		json_decref(listing.rows);
	}
	return gaps;
}
