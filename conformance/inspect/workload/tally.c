#include "conformance/inspect/workload/tally.h"

#include <stdlib.h>
#include <sys/param.h>

#include "conformance/inspect/workload/brokers.h"
#include "conformance/inspect/workload/topic_ids.h"
#include "conformance/pcap/traffic.h"
#include "lib/wire/batch.h"
#include "lib/wire/workload_limits.h"

#define METADATA_TOPIC "__cluster_metadata"
#define METADATA_TOPIC_ID "AAAAAAAAAAAAAAAAAAAAAQ"

/* A request while it is counted. The last three members are NULL for one between nodes. */
struct visit {
	struct cf_request_tally *tally;
	const struct cf_seen_request *request;
	struct cf_stint *stint;
	size_t batches, next_batch; /* of a Produce */
	struct cf_seen_client *client;
	struct cf_seen_connection *connection;
	double *sums; /* of the client in the stint */
};

/* ---- topics and partitions ---- */

typedef void partition_visitor(struct visit *visit, struct cf_seen_topic *topic, int index, json_t *partition);

static struct cf_seen_topic *get_topic(struct cf_request_tally *tally, json_t *object)
{
	const char *key = cf_topic_of(object, NULL);
	struct cf_seen_topic *topic = CF_TABLE_GET(&tally->topics, struct cf_seen_topic, "%s", key);

	topic->is_id = !topic->has_id && strcmp(key, cf_text(object, "topicId")) == 0;
	return topic;
}

static void each_partition(struct visit *visit, json_t *topics, const char *member, partition_visitor *visitor)
{
	json_t *object, *partition;
	size_t i, k;

	json_array_foreach (topics, i, object) {
		struct cf_seen_topic *topic = get_topic(visit->tally, object);

		json_array_foreach (json_object_get(object, member), k, partition) {
			int index = MIN(MAX(cf_partition_index(partition), 0), KW_WORKLOAD_PARTITIONS - 1);

			topic->partitions = MAX(topic->partitions, index + 1);
			visitor(visit, topic, index, partition);
		}
	}
}

static struct cf_seen_load *get_load(struct visit *visit, struct cf_seen_topic *topic, int index)
{
	struct cf_stint *stint = visit->stint;
	struct cf_seen_load *load = CF_TABLE_GET(&visit->tally->loads, struct cf_seen_load, "%p %p %d", (void *)stint,
						 (void *)topic, index);

	if (!load->stint) {
		*load = (struct cf_seen_load){.next = stint->loads, .stint = stint, .topic = topic, .partition = index};
		stint->loads = load;
	}
	return load;
}

static double size_of_records(json_t *partition)
{
	return (double)MIN(MAX(cf_integer(partition, CF_RECORDS_SIZE, 0), 0), INT32_MAX);
}

static void add_leader(struct visit *visit, struct cf_seen_topic *topic, int index, json_t *partition)
{
	struct cf_seen_partition *seen = cf_seen_partition(visit->tally, topic, index);

	seen->leader = (int)cf_integer(partition, "leaderId", -1);
	seen->has_leader = seen->leader >= 0;
	topic->replicas = (int)json_array_size(json_object_get(partition, "replicaNodes"));
}

static void add_metadata(struct visit *visit)
{
	struct cf_request_tally *tally = visit->tally;
	json_t *asked = json_object_get(visit->request->body, "topics"), *object;
	json_t *brokers = json_object_get(visit->request->response, "brokers");
	json_t *topics = json_object_get(visit->request->response, "topics");
	size_t i;

	visit->stint->metadata_of_all_topics +=
		visit->request->version == 0 ? json_array_size(asked) == 0 : !json_is_array(asked);
	tally->listed_brokers = MAX(tally->listed_brokers, json_array_size(brokers));
	json_array_foreach (brokers, i, object)
		*CF_TABLE_GET(&tally->advertised, int, "%s:%d", cf_text(object, "host"),
			      (int)cf_integer(object, "port", 0)) = (int)cf_integer(object, "nodeId", -1);
	each_partition(visit, topics, "partitions", add_leader);
	json_array_foreach (topics, i, object) {
		struct cf_seen_topic *name = get_topic(tally, object);
		struct cf_seen_topic *id =
			CF_TABLE_GET(&tally->topics, struct cf_seen_topic, "%s", cf_text(object, "topicId"));

		if (*cf_text(object, "topicId") && name != id && name->replicas > 0 && !name->named && !id->has_id) {
			id->named = name;
			name->has_id = true;
		}
	}
}

/* ---- producers ---- */

static int sample_record(void *arg, int32_t index, const struct kw_record *record)
{
	struct cf_record_sample *sample = arg;

	(void)index;
	sample->has_key = record->key.n >= 0;
	sample->headers = record->nheaders;
	for (int32_t i = 0; record->headers && i < record->nheaders; i++)
		sample->header_bytes += MAX(record->headers[i].key.n, 0) + MAX(record->headers[i].value.n, 0);
	return 1;
}

/* A flow's first record stands for the keys and headers of all, so that only one batch is decompressed. */
static void add_records(struct cf_seen_flow *flow, struct kw_slice bytes)
{
	struct kw_batch batch;
	enum kw_walk why;

	if (bytes.n == 0 || kw_batch_parse(bytes.p, bytes.n, &batch, &(struct kt_err){0}) || batch.magic != 2 ||
	    (batch.attributes & KW_A_CODEC) > KW_ZSTD || batch.count <= 0)
		return;
	if (!flow->sample.is_taken)
		kw_batch_walk(&batch, NULL, sample_record, &flow->sample, &why, &(struct kt_err){0});
	flow->sample.is_taken = true;
	flow->sums[CF_COUNTED_RECORDS] += batch.count;
	flow->sums[CF_COUNTED_BYTES] += (double)bytes.n;
	flow->sums[CF_WITH_CODEC + (batch.attributes & KW_A_CODEC)]++;
	flow->sums[CF_WITHOUT_PRODUCER_ID] += batch.producerId < 0;
	flow->sums[CF_WITH_KEY] += flow->sample.has_key;
	flow->sums[CF_HEADERS] += flow->sample.headers;
	flow->sums[CF_HEADER_BYTES] += flow->sample.header_bytes;
}

static void count_batch(struct visit *visit, struct cf_seen_topic *topic, int index, json_t *partition)
{
	(void)topic, (void)index, (void)partition;
	visit->batches++;
}

static void add_batch(struct visit *visit, struct cf_seen_topic *topic, int index, json_t *partition)
{
	const struct cf_seen_request *request = visit->request;
	bool is_transactional = *cf_text(request->body, "transactionalId");
	struct cf_seen_flow *flow =
		CF_TABLE_GET(&visit->tally->flows, struct cf_seen_flow, "%p %p %p %d", (void *)visit->client,
			     (void *)visit->stint, (void *)topic, is_transactional);
	struct cf_seen_load *load = get_load(visit, topic, index);
	json_int_t acks = cf_integer(request->body, "acks", 1);
	double bytes = size_of_records(partition);

	if (!flow->client)
		*flow = (struct cf_seen_flow){.client = visit->client,
					      .stint = visit->stint,
					      .topic = topic,
					      .is_transactional = is_transactional};
	flow->sums[CF_REQUESTS] += 1.0 / (double)visit->batches;
	flow->sums[CF_BATCHES]++;
	flow->sums[CF_BYTES] += bytes;
	flow->sums[CF_WITH_ACKS_ALL] += acks < 0;
	if (request->sets)
		add_records(flow, request->sets[visit->next_batch++].bytes);
	load->written += bytes;
	load->is_led |= acks == 0;
	cf_seen_partition(visit->tally, topic, index)->current = (struct cf_seen_batch){.flow = flow, .bytes = bytes};
}

/* Without the records, the offset of the next batch shows how many they were. */
static void add_acknowledgement(struct visit *visit, struct cf_seen_topic *topic, int index, json_t *partition)
{
	struct cf_seen_partition *seen = cf_seen_partition(visit->tally, topic, index);
	const struct cf_seen_batch *last = &seen->acknowledged;
	int64_t offset = cf_integer(partition, "baseOffset", -1);

	if (cf_result_code(partition) || offset < 0)
		return;
	get_load(visit, topic, index)->is_led = true;
	cf_topic_ids_note(visit->tally, topic, index, offset);
	visit->tally->writes++;
	visit->tally->repeated_writes += last->flow && last->offset == offset && last->flow->stint != visit->stint;
	if (!visit->request->sets && last->flow && offset > last->offset &&
	    (double)(offset - last->offset) < last->bytes) {
		last->flow->sums[CF_COUNTED_RECORDS] += (double)(offset - last->offset);
		last->flow->sums[CF_COUNTED_BYTES] += last->bytes;
	}
	seen->acknowledged = seen->current;
	seen->acknowledged.offset = offset;
}

static void add_produce(struct visit *visit)
{
	const struct cf_seen_request *request = visit->request;
	json_t *topics = json_object_get(request->body, "topicData");

	each_partition(visit, topics, "partitionData", count_batch);
	each_partition(visit, topics, "partitionData", add_batch);
	each_partition(visit, json_object_get(request->response, "responses"), "partitionResponses",
		       add_acknowledgement);
	visit->sums[CF_TRANSACTIONAL_WRITES] += *cf_text(request->body, "transactionalId") != '\0';
	visit->tally->without_acks += cf_integer(request->body, "acks", 1) == 0;
	visit->tally->lacks_records |= !request->sets;
}

/* ---- consumers and followers ---- */

static struct cf_seen_reading *get_reading(struct visit *visit, struct cf_seen_topic *topic)
{
	struct cf_seen_reading *reading = CF_TABLE_GET(&visit->tally->readings, struct cf_seen_reading, "%p %p %p",
						       (void *)visit->client, (void *)visit->stint, (void *)topic);

	reading->client = visit->client;
	reading->stint = visit->stint;
	reading->topic = topic;
	return reading;
}

/* Takes a partition of a Fetch or OffsetCommit request. */
static void add_position(struct visit *visit, struct cf_seen_topic *topic, int index, json_t *partition)
{
	cf_topic_ids_note(visit->tally, topic, index,
			  cf_integer(partition, "fetchOffset", cf_integer(partition, "committedOffset", -1)));
	if (visit->client)
		get_reading(visit, topic);
}

static void add_commit(struct visit *visit, struct cf_seen_topic *topic, int index, json_t *partition)
{
	struct cf_seen_commit *commit = CF_TABLE_GET(&visit->tally->commits, struct cf_seen_commit, "%p %d %s",
						     (void *)topic, index, cf_text(visit->request->body, "groupId"));
	int64_t offset = cf_integer(partition, "committedOffset", -1);

	*commit = (struct cf_seen_commit){topic, index, offset,
					  commit->has_advanced || (commit->topic && offset > commit->offset)};
	add_position(visit, topic, index, partition);
}

/* A consumer that names its rack may read from a follower. */
static void add_fetched(struct visit *visit, struct cf_seen_topic *topic, int index, json_t *partition)
{
	if (cf_result_code(partition))
		return;
	struct cf_seen_load *load = get_load(visit, topic, index);

	load->is_led |= !visit->client || !*cf_text(visit->request->body, "rackId");
	if (!visit->client)
		return;
	struct cf_seen_reading *reading = get_reading(visit, topic);
	bool *is_known =
		CF_TABLE_GET(&visit->tally->readers, bool, "%p %p", (void *)visit->connection, (void *)reading);

	reading->connections += !*is_known;
	*is_known = true;
	reading->bytes += size_of_records(partition);
	load->read += size_of_records(partition);
}

static void add_fetched_partitions(struct visit *visit)
{
	each_partition(visit, json_object_get(visit->request->body, "topics"), "partitions", add_position);
	each_partition(visit, json_object_get(visit->request->response, "responses"), "partitions", add_fetched);
}

/* A broker may deny a session, so only one that is in use counts. */
static void add_fetch(struct visit *visit)
{
	json_t *body = visit->request->body;

	add_fetched_partitions(visit);
	visit->connection->fetches = true;
	visit->sums[CF_FETCHES]++;
	visit->sums[CF_WAIT_MS] += (double)MAX(0, cf_integer(body, "maxWaitMs", 0));
	visit->sums[CF_MIN_BYTES] += (double)MAX(0, cf_integer(body, "minBytes", 0));
	visit->sums[CF_READ_COMMITTED] += cf_integer(body, "isolationLevel", 0) == 1;
	visit->sums[CF_IN_SESSION] +=
		cf_integer(body, "sessionId", 0) != 0 || cf_integer(visit->request->response, "sessionId", 0) != 0;
}

/* The followers of the metadata log include controllers. */
static void add_follower(struct visit *visit)
{
	json_t *body = visit->request->body;
	const char *topic = cf_topic_of(json_array_get(json_object_get(body, "topics"), 0), NULL);
	int node =
		(int)cf_integer(body, "replicaId", cf_integer(json_object_get(body, "replicaState"), "replicaId", 0));

	if (strcmp(topic, METADATA_TOPIC) == 0 || strcmp(topic, METADATA_TOPIC_ID) == 0)
		return;
	*CF_TABLE_GET(&visit->tally->followers, struct cf_seen_follower, "%p %d", (void *)visit->stint, node) =
		(struct cf_seen_follower){visit->stint, node};
	visit->stint->is_broker = true;
	add_fetched_partitions(visit);
}

/* A Fetch names no group, so only its client shows where it belongs. */
static void add_group_request(struct visit *visit, enum cf_client_sum sum)
{
	const char *group = cf_text(visit->request->body, "groupId");
	struct cf_seen_client *client = visit->client;

	if (!client->group)
		client->group = cf_table_text(&visit->tally->clients, group);
	client->has_several_groups |= strcmp(client->group, group) != 0;
	visit->sums[sum]++;
}

/* ---- all requests ---- */

static void add_by_api(struct visit *visit)
{
	switch (visit->request->api) {
	case KW_API_Produce:
		add_produce(visit);
		break;
	case KW_API_Fetch:
		add_fetch(visit);
		break;
	case KW_API_Heartbeat:
		visit->sums[CF_CLASSIC_HEARTBEATS]++;
		add_group_request(visit, CF_HEARTBEATS);
		break;
	case KW_API_ConsumerGroupHeartbeat:
	case KW_API_StreamsGroupHeartbeat:
		add_group_request(visit, CF_HEARTBEATS);
		break;
	case KW_API_OffsetCommit:
		add_group_request(visit, CF_COMMITS);
		each_partition(visit, json_object_get(visit->request->body, "topics"), "partitions", add_commit);
		break;
	case KW_API_EndTxn:
		visit->sums[CF_TRANSACTIONS]++;
		break;
	case KW_API_TxnOffsetCommit:
		visit->sums[CF_TRANSACTIONAL_COMMITS]++;
		break;
	case KW_API_Metadata:
		add_metadata(visit);
		break;
	default:
		break;
	}
}

static void find_client(struct visit *visit)
{
	struct cf_request_tally *tally = visit->tally;
	const struct cf_seen_request *request = visit->request;
	struct kw_str address = request->client_address, host = cf_without_port(address);
	struct cf_seen_client *client = CF_TABLE_GET(&tally->clients, struct cf_seen_client, "%.*s %.*s", host.n,
						     host.s, request->client_id.n, request->client_id.s);
	struct cf_seen_activity *activity = CF_TABLE_GET(&tally->activities, struct cf_seen_activity, "%p %p",
							 (void *)client, (void *)visit->stint);
	struct cf_seen_connection *connection = CF_TABLE_GET(&tally->connections, struct cf_seen_connection, "%s %.*s",
							     visit->stint->address, address.n, address.s);

	activity->client = visit->client = client;
	activity->stint = connection->stint = visit->stint;
	visit->sums = activity->sums;
	visit->connection = connection;
	if (!connection->client)
		connection->first_ms = tally->clock_ms;
	connection->client = client;
	connection->first_ms = MIN(connection->first_ms, tally->clock_ms);
	connection->last_ms = MAX(connection->last_ms, tally->clock_ms);
}

void cf_request_tally_add(struct cf_request_tally *tally, const struct cf_seen_request *request)
{
	enum cf_traffic traffic = cf_traffic_of(request->api, request->version, request->body);
	struct visit visit = {.tally = tally, .request = request};

	if (request->broker.n == 0 ||
	    (traffic != CF_TRAFFIC_REPLICATION &&
	     (!json_is_object(request->body) || !kw_request(request->api) || request->api >= CF_TALLIED_APIS))) {
		tally->unreadable++;
		return;
	}
	visit.stint = cf_stint_of(tally, request);
	if (traffic == CF_TRAFFIC_REPLICATION) {
		tally->between_nodes++;
		if (request->api == KW_API_Fetch)
			add_follower(&visit);
		return;
	}
	find_client(&visit);
	visit.connection->does_work |= traffic == CF_TRAFFIC_CLIENT;
	visit.stint->is_broker |= traffic == CF_TRAFFIC_CLIENT || request->api == KW_API_Metadata;
	visit.stint->apis[request->api]++;
	tally->requests++;
	add_by_api(&visit);
}

void cf_request_tally_finish(struct cf_request_tally *tally)
{
	cf_topic_ids_resolve(tally);
	for (size_t i = 0; i < tally->topics.n; i++) {
		struct cf_seen_topic *topic = tally->topics.v[i].value, *same = cf_same_topic(topic);

		same->partitions = MAX(same->partitions, topic->partitions);
	}
	cf_brokers_identify(tally);
	for (size_t i = 0; i < tally->activities.n; i++) {
		const struct cf_seen_activity *activity = tally->activities.v[i].value;

		for (int sum = 0; sum < CF_CLIENT_SUMS; sum++)
			activity->client->rates[sum] += activity->sums[sum] * activity->stint->weight;
	}
}

void cf_request_tally_fini(struct cf_request_tally *tally)
{
	struct cf_table *tables[] = {&tally->stints,	  &tally->topics,     &tally->partitions,     &tally->loads,
				     &tally->clients,	  &tally->activities, &tally->flows,	      &tally->readings,
				     &tally->connections, &tally->followers,  &tally->current_stints, &tally->readers,
				     &tally->advertised,  &tally->matches,    &tally->brokers,	      &tally->commits};

	for (size_t i = 0; i < sizeof tables / sizeof *tables; i++)
		cf_table_fini(tables[i]);
	free(tally->recent_offsets);
}
