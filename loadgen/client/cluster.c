#include "loadgen/client/cluster.h"

#include <stdlib.h>
#include <string.h>

#include "lib/client/login.h"
#include "lib/wire/errors.h"
#include "loadgen/workload/clock.h"
#include "loadgen/client/dial.h"
#include "loadgen/client/rdclient.h"
#include "loadgen/client/routes.h"
#include "loadgen/client/admin.h"

#define CALL_MS 10000
#define NEW_TOPIC_MS 60000
#define LIST_MAX 3 /* version of ListOffsets; later ones add nothing that is needed here */

static int64_t soon(void)
{
	return kc_now_ms() + CALL_MS;
}

/* Moves the security properties into the login, from which both our connections and librdkafka get them. */
static int take_login(struct lg_plan *plan, struct kt_err *err)
{
	struct lg_properties *properties = &plan->properties;
	int rc = plan->command_config ? kc_login_load(&plan->login, plan->command_config, err) : 0, kept = 0;

	plan->login.how = LG_LOGIN_HINT;
	for (int i = 0; i < properties->n && rc >= 0; i++) {
		rc = kc_login_set(&plan->login, properties->v[i].name, properties->v[i].value, err);
		if (rc == 0)
			properties->v[kept++] = properties->v[i];
	}
	properties->n = kept;
	return rc < 0 ? rc : kc_login_check(&plan->login, err);
}

/* A misspelt property is an error even if no client will use it. */
static int check_properties(const struct lg_plan *plan, struct kt_err *err)
{
	struct lg_plan plain = {.bootstrap = plan->bootstrap, .properties = plan->properties};
	rd_kafka_conf_t *conf = lg_rd_conf(&plain, NULL, err);

	if (conf)
		rd_kafka_conf_destroy(conf);
	return conf ? 0 : KT_EUSAGE;
}

int lg_cluster_open(struct lg_plan *plan, struct kt_err *err)
{
	int rc = take_login(plan, err);

	if (rc == 0 && plan->properties.n > 0)
		rc = check_properties(plan, err);
	return rc ? rc : lg_reach(plan->bootstrap, &plan->login, soon(), &plan->arena, &plan->brokers, err);
}

/* ---- topics ---- */

static int count_partitions(const struct lg_plan *plan, const char *topic, int32_t *n, struct kt_err *err)
{
	struct kw_MetadataResponse *metadata;
	struct kw_arena arena;
	struct kc_conn *conn;

	*n = 0;
	kw_arena_init(&arena, 64 << 20);
	if (lg_dial(lg_plan_brokers(plan), &plan->login, soon(), &conn, err) == 0 &&
	    lg_metadata(conn, topic, soon(), &arena, &metadata, err) == 0) {
		int code = metadata->topics.n == 1 ? metadata->topics.v->errorCode : KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;

		if (code == KW_ERR_NONE && metadata->topics.v->partitions.n > 0)
			*n = metadata->topics.v->partitions.n;
		else
			kt_fail(err, KT_EUNKNOWN, "cannot get the metadata of topic %s: %s (%s)", topic,
				code == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION ? "the topic does not exist" :
					code ? "the broker returned an error" : "the broker returned no partitions",
				kw_error_name(code));
	}
	kc_free(conn);
	kw_arena_fini(&arena);
	return err->code;
}

/* A broker answers CreateTopics before every broker's metadata shows the topic. */
static int await_topic(const struct lg_plan *plan, const char *topic, struct kt_err *err)
{
	int64_t deadline = lg_now() + NEW_TOPIC_MS * LG_MS;

	lg_await_topic(lg_plan_brokers(plan), &plan->login, topic, soon());
	for (;; lg_pause(20 * LG_MS)) {
		struct kt_err why = {0};
		int32_t n;

		if (count_partitions(plan, topic, &n, &why) == 0)
			return 0;
		if (lg_now() >= deadline || lg_stopped())
			return kt_fail(err, why.code, "%s", why.text);
	}
}

/* With ZooKeeper only the controller creates topics. If it cannot be reached, any broker is asked. */
static int dial_controller(const struct lg_plan *plan, struct kw_arena *arena, struct kc_conn **conn,
			   struct kt_err *err)
{
	struct kw_MetadataResponse *metadata;
	struct kc_conn *controller;

	if (lg_dial(lg_plan_brokers(plan), &plan->login, soon(), conn, err) ||
	    lg_metadata(*conn, NULL, soon(), arena, &metadata, err))
		return err->code;
	if (lg_dial_node(lg_plan_brokers(plan), metadata->controllerId, &plan->login, soon(), &controller,
			 &(struct kt_err){0}) == 0) {
		kc_free(*conn);
		*conn = controller;
	}
	return 0;
}

static int create_topic(struct kc_conn *conn, const struct lg_topic *topic, struct kw_arena *arena, struct kt_err *err)
{
	struct kw_CreateTopicsRequest_CreatableTopicConfig *configs =
		kw_new_array(&kw_CreateTopicsRequest_CreatableTopicConfig_struct, topic->configs.n, arena);
	struct kw_CreateTopicsRequest_CreatableTopic wanted = {.name = kw_str(topic->name),
							       .numPartitions = topic->partitions,
							       .replicationFactor = (int16_t)topic->replication_factor,
							       .configs = {configs, topic->configs.n}};
	struct kw_CreateTopicsRequest request = {.topics = {&wanted, 1}, .timeoutMs = CALL_MS};
	const struct kw_CreateTopicsResponse *response;
	char why[400];
	int code;

	if (!configs && topic->configs.n > 0)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int i = 0; i < topic->configs.n; i++) {
		configs[i].name = kw_str(topic->configs.v[i].name);
		configs[i].value = kw_str(topic->configs.v[i].value);
	}
	response = lg_call(conn, KW_API_CreateTopics, -1, &request, arena, err);
	if (!response)
		return err->code;
	if (response->topics.n != 1)
		return kt_fail(err, KT_ECORRUPT, "CreateTopics returned %d topics instead of one",
			       (int)response->topics.n);
	code = response->topics.v->errorCode;
	/* After a timeout the creation goes on. */
	if (code == KW_ERR_NONE || code == KW_ERR_TOPIC_ALREADY_EXISTS || code == KW_ERR_REQUEST_TIMED_OUT)
		return 0;
	kw_error_text(code, response->topics.v->errorMessage, why, sizeof why);
	lg_hide_secrets(why, sizeof why, &topic->configs);
	return kt_fail(err, KT_EPEER, "cannot create topic %s: %s", topic->name, why);
}

int lg_cluster_create(const struct lg_plan *plan, const struct lg_topic *topic, struct kt_err *err)
{
	struct kc_conn *conn = NULL;
	struct kw_arena arena;

	kw_arena_init(&arena, 16 << 20);
	if (dial_controller(plan, &arena, &conn, err) == 0 && create_topic(conn, topic, &arena, err) == 0)
		await_topic(plan, topic->name, err);
	kc_free(conn);
	kw_arena_fini(&arena);
	return err->code;
}

/* ---- offsets ---- */

struct listing {
	struct lg_routes routes;
	struct lg_range *ranges; /* -1: not listed yet */
	int code;		 /* the last Kafka error */
};

/* Asks one leader where its partitions begin or end. */
static int list_offsets(struct listing *listing, int lane, int64_t which, struct kt_err *err)
{
	struct lg_routes *routes = &listing->routes;
	struct kw_ListOffsetsRequest_ListOffsetsTopic topic = {.name = kw_str(routes->topic)};
	struct kw_ListOffsetsRequest request = {.replicaId = -1, .topics = {&topic, 1}};
	const struct kw_ListOffsetsResponse *response;

	kw_arena_reset(&routes->arena);
	request.isolationLevel = (int8_t)(routes->lanes[lane].version >= 2);
	topic.partitions.v =
		kw_new_array(&kw_ListOffsetsRequest_ListOffsetsPartition_struct, routes->npartitions, &routes->arena);
	if (!topic.partitions.v)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int32_t p = 0; p < routes->npartitions; p++) {
		if (routes->leaders[p] != lane)
			continue;
		topic.partitions.v[topic.partitions.n].partitionIndex = p;
		topic.partitions.v[topic.partitions.n++].timestamp = which;
	}
	response = lg_call(routes->lanes[lane].conn, KW_API_ListOffsets, LIST_MAX, &request, &routes->arena, err);
	for (int32_t i = 0; response && response->topics.n == 1 && i < response->topics.v->partitions.n; i++) {
		const struct kw_ListOffsetsResponse_ListOffsetsPartitionResponse *one =
			&response->topics.v->partitions.v[i];
		int32_t p = one->partitionIndex;

		if (one->errorCode)
			listing->code = one->errorCode;
		else if (p >= 0 && p < routes->npartitions)
			*(which == LG_EARLIEST ? &listing->ranges[p].begin : &listing->ranges[p].end) = one->offset;
	}
	return err->code;
}

/* Names the leader's address, since a wrong advertised listener is the usual cause. */
static int fail_partition(const struct listing *listing, int32_t p, struct kt_err *err)
{
	const struct lg_routes *routes = &listing->routes;
	const struct lg_lane *lane = routes->leaders[p] < 0 ? NULL : &routes->lanes[routes->leaders[p]];

	if (!lane)
		return kt_fail(err, KT_EPEER, "partition %d: %s", (int)p, kw_error_name(listing->code));
	return kt_fail(err, KT_EPEER, "the leader of partition %d (broker %d, advertised at %s:%d) %s%s", (int)p,
		       (int)lane->node, lane->host, lane->port, lane->conn ? "returned " : "cannot be reached",
		       lane->conn ? kw_error_name(listing->code) : "");
}

static int list_ranges(struct listing *listing, const struct lg_plan *plan, const char *topic, int32_t n,
		       struct kt_err *err)
{
	struct lg_routes *routes = &listing->routes;

	listing->code = KW_ERR_LEADER_NOT_AVAILABLE;
	for (int32_t p = 0; p < n; p++)
		listing->ranges[p] = (struct lg_range){-1, -1};
	lg_routes_open(routes, lg_plan_brokers(plan), &plan->login, topic, n, KW_API_ListOffsets, 1, LIST_MAX, err);
	for (int lane = 0; lane < routes->nlanes && !err->code; lane++)
		if (routes->lanes[lane].conn && list_offsets(listing, lane, LG_EARLIEST, err) == 0)
			list_offsets(listing, lane, LG_LATEST, err);
	for (int32_t p = 0; p < n && !err->code; p++)
		if (listing->ranges[p].begin < 0 || listing->ranges[p].end < 0)
			fail_partition(listing, p, err);
	lg_routes_fini(routes);
	return err->code;
}

int lg_cluster_ranges(const struct lg_plan *plan, const char *topic, struct lg_range **ranges, int32_t *n,
		      struct kt_err *err)
{
	int64_t deadline = soon();
	struct listing *listing;
	struct kt_err why = {0};

	*ranges = NULL;
	if (count_partitions(plan, topic, n, err))
		return err->code;
	*ranges = calloc((size_t)*n, sizeof **ranges);
	listing = *ranges ? calloc(1, sizeof *listing) : NULL;
	if (!listing)
		return kt_fail(err, KT_ENOMEM, "out of memory for %d partitions", (int)*n);
	listing->ranges = *ranges;
	/* the leader of a new partition may not know yet that it is one */
	while (list_ranges(listing, plan, topic, *n, &why) && why.code != KT_EVERSION && kc_now_ms() < deadline &&
	       !lg_stopped() && lg_allowed_has(&(struct lg_allowed){.retriable = true}, listing->code)) {
		kt_err_init(&why);
		lg_pause(50 * LG_MS);
	}
	free(listing);
	return why.code ? kt_fail(err, KT_EPEER, "cannot get the offsets of topic %s: %s", topic, why.text) : 0;
}
