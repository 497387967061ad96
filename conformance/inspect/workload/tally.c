#include "conformance/inspect/workload/tally.h"

#include <sys/param.h>

#include "conformance/pcap/message.h"
#include "conformance/pcap/traffic.h"

enum { US_PER_SECOND = 1000000, PAUSE_US = 30 * US_PER_SECOND, PARTITIONS_MAX = 1 << 20 };

/* The last batch of a partition whose number of records is still unknown. */
struct last_batch {
	struct cf_writes *writes;
	int64_t offset, bytes;
};

/* ---- topics ---- */

static struct cf_seen_topic *get_topic(struct cf_request_tally *tally, json_t *object)
{
	const char *key = cf_topic_of(object, NULL);
	struct cf_seen_topic *topic = CF_TABLE_GET(&tally->topics, struct cf_seen_topic, "%s", key);

	topic->is_id = strcmp(key, cf_text(object, "topicId")) == 0;
	return topic;
}

static void count_partitions(struct cf_seen_topic *topic, json_t *partitions)
{
	json_t *partition;
	size_t i;

	json_array_foreach (partitions, i, partition)
		topic->partitions = MAX(topic->partitions, MIN(cf_partition_index(partition), PARTITIONS_MAX) + 1);
}

static void use_topics(struct cf_request_tally *tally, json_t *topics, const char *partitions)
{
	json_t *object;
	size_t i;

	json_array_foreach (topics, i, object) {
		struct cf_seen_topic *topic = get_topic(tally, object);

		topic->is_used = true;
		count_partitions(topic, json_object_get(object, partitions));
	}
}

static void add_metadata(struct cf_request_tally *tally, const struct cf_seen_request *request)
{
	json_t *asked = json_object_get(request->body, "topics"), *object;
	size_t i;

	tally->metadata_of_all_topics += request->version == 0 ? json_array_size(asked) == 0 : !json_is_array(asked);
	tally->listed_brokers =
		MAX(tally->listed_brokers, json_array_size(json_object_get(request->metadata, "brokers")));
	json_array_foreach (json_object_get(request->metadata, "topics"), i, object) {
		json_t *partitions = json_object_get(object, "partitions");

		if (json_array_size(partitions) == 0 || !*cf_text(object, "name"))
			continue;
		struct cf_seen_topic *topic = get_topic(tally, object);

		count_partitions(topic, partitions);
		topic->replicas = json_array_size(json_object_get(json_array_get(partitions, 0), "replicaNodes"));
		if (*cf_text(object, "topicId"))
			CF_TABLE_GET(&tally->topics, struct cf_seen_topic, "%s", cf_text(object, "topicId"))->named =
				topic;
	}
}

/* ---- producers ---- */

/* Without the records, the offset of the next batch shows how many they were. */
static void count_records(struct cf_request_tally *tally, struct cf_writes *writes, const struct cf_seen_batch *batch)
{
	if (batch->records > 0) {
		writes->counted_records += batch->records;
		writes->counted_bytes += (double)batch->bytes;
		return;
	}
	struct last_batch *last =
		CF_TABLE_GET(&tally->partitions, struct last_batch, "%s %d", batch->topic, (int)batch->partition);

	if (last->writes && last->offset >= 0 && batch->offset > last->offset &&
	    batch->offset - last->offset < last->bytes) {
		last->writes->counted_records += (double)(batch->offset - last->offset);
		last->writes->counted_bytes += (double)last->bytes;
	}
	*last = (struct last_batch){writes, batch->offset, batch->bytes};
}

static void add_produce(struct cf_request_tally *tally, struct cf_seen_client *client,
			const struct cf_seen_request *request)
{
	struct cf_writes *writes = *cf_text(request->body, "transactionalId") ? &client->transactional : &client->plain;
	json_t *topics = json_object_get(request->body, "topicData");
	json_int_t acks = cf_integer(request->body, "acks", 1);

	use_topics(tally, topics, "partitionData");
	tally->without_acks += acks == 0;
	writes->requests++;
	writes->with_acks_all += acks < 0;
	writes->topics += (double)json_array_size(topics);
	for (const struct cf_seen_batch *batch = request->batches; batch < request->batches + request->nbatches;
	     batch++) {
		writes->batches++;
		writes->bytes += (double)batch->bytes;
		writes->with_codec[batch->codec]++;
		count_records(tally, writes, batch);
	}
}

/* ---- consumers ---- */

static void add_fetch(struct cf_request_tally *tally, struct cf_seen_client *client, json_t *body)
{
	json_t *topics = json_object_get(body, "topics");

	use_topics(tally, topics, "partitions");
	client->fetches++;
	client->fetched_topics = MAX(client->fetched_topics, json_array_size(topics));
}

/* A Fetch names no group, so only its client shows where it belongs. */
static struct cf_seen_group *get_group(struct cf_request_tally *tally, struct cf_seen_client *client,
				       const struct cf_seen_request *request)
{
	const char *id = cf_text(request->body, "groupId"), *member = cf_text(request->body, "memberId");
	struct cf_seen_group *group = CF_TABLE_GET(&tally->groups, struct cf_seen_group, "%s", id);
	struct cf_seen_link *link =
		CF_TABLE_GET(&tally->links, struct cf_seen_link, "%p %p", (void *)client, (void *)group);
	bool *is_known = CF_TABLE_GET(&tally->members, bool, "%p %s", (void *)group, member);

	client->groups += !link->client;
	*link = (struct cf_seen_link){client, group};
	group->members += *member && !*is_known;
	*is_known = true;
	return group;
}

static void add_commit(struct cf_request_tally *tally, struct cf_seen_group *group, json_t *body)
{
	json_t *topics = json_object_get(body, "topics");

	use_topics(tally, topics, "partitions");
	group->commits++;
	group->topics = MAX(group->topics, json_array_size(topics));
}

/* ---- all requests ---- */

int cf_tallied_as(int api)
{
	switch (api) {
	case KW_API_ShareFetch:
		return KW_API_Fetch;
	case KW_API_ConsumerGroupHeartbeat:
	case KW_API_ShareGroupHeartbeat:
	case KW_API_StreamsGroupHeartbeat:
		return KW_API_Heartbeat;
	default:
		return api;
	}
}

/* A client is known by its host and its client id. */
static struct cf_seen_client *get_client(struct cf_request_tally *tally, const struct cf_seen_request *request)
{
	struct kw_str host = cf_without_port(request->client_address);

	return CF_TABLE_GET(&tally->clients, struct cf_seen_client, "%.*s %.*s", host.n, host.s, request->client_id.n,
			    request->client_id.s);
}

static void add_by_api(struct cf_request_tally *tally, const struct cf_seen_request *request)
{
	struct cf_seen_client *client = get_client(tally, request);

	switch (cf_tallied_as(request->api)) {
	case KW_API_Produce:
		add_produce(tally, client, request);
		break;
	case KW_API_Fetch:
		add_fetch(tally, client, request->body);
		break;
	case KW_API_Heartbeat:
		get_group(tally, client, request)->heartbeats++;
		break;
	case KW_API_OffsetCommit:
		add_commit(tally, get_group(tally, client, request), request->body);
		break;
	case KW_API_Metadata:
		add_metadata(tally, request);
		break;
	default:
		break;
	}
}

/* Brokers and clients send something every few seconds, so in a longer pause nothing was recorded. */
static void add_time(struct cf_request_tally *tally, int64_t time_us)
{
	int64_t step = time_us - tally->file.last_us;

	if (time_us < 0)
		return;
	if (tally->file.has_time && step > 0 && step <= PAUSE_US)
		tally->file.active_us += step;
	if (!tally->file.has_time || step > 0 || step < -PAUSE_US)
		tally->file.last_us = time_us;
	tally->file.has_time = true;
}

void cf_request_tally_add(struct cf_request_tally *tally, const struct cf_seen_request *request)
{
	enum cf_traffic traffic = cf_traffic_of(request->api, request->version, request->body);

	add_time(tally, request->time_us);
	if (traffic == CF_TRAFFIC_REPLICATION) {
		tally->between_nodes++;
		return;
	}
	if (!json_is_object(request->body) || !kw_request(request->api) || request->api >= CF_TALLIED_APIS) {
		tally->unreadable++;
		return;
	}
	struct cf_seen_broker *broker =
		CF_TABLE_GET(&tally->brokers, struct cf_seen_broker, "%.*s", request->broker.n, request->broker.s);
	struct cf_seen_connection *connection =
		CF_TABLE_GET(&tally->connections, struct cf_seen_connection, "%p %.*s", (void *)broker,
			     request->client_address.n, request->client_address.s);

	if (!connection->broker)
		*connection = (struct cf_seen_connection){.broker = broker, .first = broker->requests};
	connection->last = ++broker->requests;
	connection->does_work |= traffic == CF_TRAFFIC_CLIENT;
	broker->is_in_file = true;
	tally->requests++;
	tally->apis[request->api]++;
	add_by_api(tally, request);
}

void cf_request_tally_end_file(struct cf_request_tally *tally)
{
	for (size_t i = 0; i < tally->brokers.n; i++) {
		struct cf_seen_broker *broker = tally->brokers.v[i].value;

		if (!broker->is_in_file)
			continue;
		tally->lacks_times |= !tally->file.has_time;
		broker->seconds += (double)tally->file.active_us / US_PER_SECOND;
		broker->is_in_file = false;
	}
	memset(&tally->file, 0, sizeof tally->file);
}

void cf_request_tally_fini(struct cf_request_tally *tally)
{
	struct cf_table *tables[] = {&tally->clients, &tally->groups,	   &tally->links,   &tally->topics,
				     &tally->brokers, &tally->connections, &tally->members, &tally->partitions};

	for (size_t i = 0; i < sizeof tables / sizeof *tables; i++)
		cf_table_fini(tables[i]);
}
