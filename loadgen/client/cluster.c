#include "loadgen/client/cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/client/login.h"
#include "lib/client/others.h"
#include "lib/client/retry.h"
#include "lib/config/parse.h"
#include "lib/wire/errors.h"
#include "loadgen/workload/clock.h"
#include "loadgen/client/dial.h"
#include "loadgen/client/rdclient.h"
#include "loadgen/client/admin.h"

#define CALL_MS 10000
#define RETRY_MS 100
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

int lg_cluster_check_topic(struct kc_cluster *cluster, const char *topic, struct kt_err *err)
{
	struct kt_err why = {0};

	if (kc_find_others(cluster, topic, &why) == 0)
		return 0;
	return kt_fail(err, why.code, "nothing was written to topic %s: %s%s", topic, why.text,
		       why.code == KT_EUSAGE ? "; use a topic of your own, or give --shared-topic" : "");
}

int lg_cluster_check_topics(const struct lg_plan *plan, struct kt_err *err)
{
	json_t *topics = json_object(), *unused;
	struct kc_cluster *cluster = NULL;
	const char *topic;

	for (int i = 0; i < plan->nphases && !plan->shares_topics; i++) {
		const struct lg_group_spec *copy = &plan->phases[i].groups[LG_COPY];

		if (!plan->phases[i].workload)
			json_object_set_new_nocheck(topics, plan->phases[i].topic, json_null());
		if (copy->members > 0)
			json_object_set_new_nocheck(topics, copy->to, json_null());
	}
	json_object_foreach(topics, topic, unused)
		if ((!cluster &&
		     kc_cluster_open(lg_plan_brokers(plan), LG_CLIENT_ID, &plan->login, soon(), &cluster, err)) ||
		    lg_cluster_check_topic(cluster, topic, err))
			break;
	kc_cluster_free(cluster);
	json_decref(topics);
	return err->code;
}

/* NULL unless the topic exists and has partitions. */
static const struct kw_MetadataResponse_MetadataResponseTopic *describe(struct kc_cluster *cluster, const char *topic,
									struct kw_arena *arena, struct kt_err *err)
{
	const struct kw_MetadataResponse *metadata = kc_cluster_metadata(cluster, topic, soon(), arena, err);
	int code;

	if (!metadata)
		return NULL;
	code = metadata->topics.n == 1 ? metadata->topics.v->errorCode : KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
	if (code == KW_ERR_NONE && metadata->topics.v->partitions.n > 0)
		return metadata->topics.v;
	kt_fail(err, kc_topic_failure(code), "cannot get the metadata of topic %s: %s (%s)", topic,
		code == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION ? "the topic does not exist" :
			code ? "the broker returned an error" : "the broker returned no partitions",
		kw_error_name(code));
	return NULL;
}

/* A broker answers CreateTopics before every broker's metadata shows the topic. */
static int await_topic(const struct lg_plan *plan, struct kc_cluster *cluster, const char *topic,
		       struct kw_arena *arena, struct kt_err *err)
{
	int64_t deadline = lg_now() + NEW_TOPIC_MS * LG_MS;

	lg_await_topic(lg_plan_brokers(plan), &plan->login, topic, soon());
	for (;; lg_pause(20 * LG_MS)) {
		struct kt_err why = {0};

		kw_arena_reset(arena);
		if (describe(cluster, topic, arena, &why))
			return 0;
		if (lg_now() >= deadline || lg_stopped())
			return kt_fail(err, why.code, "%s", why.text);
	}
}

/* With ZooKeeper only the controller serves these requests. Otherwise Metadata names any broker as the controller, even
 * one that is down, so the controller is asked only if another broker refuses. */
const void *lg_call_controller(struct kc_cluster *cluster, struct kc_request request, struct kw_arena *arena,
			       struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + LG_ADMIN_MS;
	const void *response;
	int code;

	request.is_patient = true;
	request.code = &code;
	response = kc_cluster_call(cluster, &request, deadline, arena, err);
	request.route.role = KC_CONTROLLER;
	return code == KW_ERR_NOT_CONTROLLER ? kc_cluster_call(cluster, &request, deadline, arena, err) : response;
}

/* The topic gets the broker's defaults, as if it had existed. */
static int auto_create_topic(struct kc_conn *conn, const char *name, struct kw_arena *arena, struct kt_err *err)
{
	struct kw_MetadataRequest_MetadataRequestTopic topic = {.name = kw_str(name)};
	struct kw_MetadataRequest request = {.topics = {&topic, 1}, .allowAutoTopicCreation = true};

	fprintf(stderr, "loadgen: note: the broker does not support CreateTopics, so topic %s must exist or be "
			"created automatically\n", name);
	lg_call(conn, KW_API_Metadata, -1, &request, arena, err);
	return err->code;
}

/* Kafka checks the right to create a topic before it looks for the topic. Metadata before version 4 cannot be asked,
 * because it would create the topic with the broker's defaults. */
static bool is_known(struct kc_cluster *cluster, const char *name, struct kw_arena *arena)
{
	enum { NO_CREATION_VERSION = 4 };
	struct kc_conn *conn;

	return kc_cluster_any(cluster, soon(), &conn, &(struct kt_err){0}) == 0 &&
	       kc_version(conn, KW_API_Metadata, -1) >= NO_CREATION_VERSION &&
	       describe(cluster, name, arena, &(struct kt_err){0});
}

int lg_cluster_send_creation(struct kc_cluster *cluster, const struct lg_topic *topic, bool *existed,
			     struct kw_arena *arena, struct kt_err *err)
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
	response = lg_call_controller(
		cluster, (struct kc_request){.api = KW_API_CreateTopics, .max_version = -1, .body = &request}, arena,
		err);
	if (!response)
		return err->code;
	if (response->topics.n != 1)
		return kt_fail(err, KT_ECORRUPT, "CreateTopics returned %d topics instead of one",
			       (int)response->topics.n);
	code = response->topics.v->errorCode;
	*existed = code == KW_ERR_TOPIC_ALREADY_EXISTS;
	/* After a timeout the creation goes on. */
	if (code == KW_ERR_NONE || code == KW_ERR_TOPIC_ALREADY_EXISTS || code == KW_ERR_REQUEST_TIMED_OUT)
		return 0;
	kw_error_text(code, response->topics.v->errorMessage, why, sizeof why);
	lg_hide_secrets(why, sizeof why, &topic->configs);
	return kt_fail(err, KT_EPEER, "cannot create topic %s: %s", topic->name, why);
}

static int create_topic(struct kc_cluster *cluster, const struct lg_topic *topic, bool *existed, struct kw_arena *arena,
			struct kt_err *err)
{
	struct kc_conn *conn;

	*existed = is_known(cluster, topic->name, arena);
	if (*existed)
		return 0;
	if (kc_cluster_any(cluster, soon(), &conn, &(struct kt_err){0}) == 0 &&
	    kc_version(conn, KW_API_CreateTopics, -1) < 0) {
		*existed = true;
		return auto_create_topic(conn, topic->name, arena, err);
	}
	return lg_cluster_send_creation(cluster, topic, existed, arena, err);
}

static bool is_gone(int code)
{
	return code == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
}

int lg_cluster_delete_topics(struct kc_cluster *cluster, struct kw_str *topics, int32_t n, int64_t deadline,
			     struct kw_arena *arena, struct kt_err *err)
{
	enum { LAST_VERSION_WITH_NAMES = 5 };
	struct kw_DeleteTopicsRequest body = {.topicNames = {topics, n}, .timeoutMs = LG_ADMIN_MS};
	struct kc_request request = {.api = KW_API_DeleteTopics,
				     .max_version = LAST_VERSION_WITH_NAMES,
				     .body = &body,
				     .ignores = is_gone,
				     .retry_until = deadline};
	const void *response = lg_call_controller(cluster, request, arena, err);
	int code = response ? kc_first_error_but(request.api, response, is_gone) : KW_ERR_NONE;

	return code ? lg_rejected("DeleteTopics", code, KW_NULL_STR, err) : err->code;
}

#define DIFFERS "topic %s exists, and loadgen does not change it: "
#define DIFFERS_HINT "; use another topic, or omit that setting"

/* Config values are not printed, because they may be secrets. */
static int check_configs(const struct lg_plan *plan, const struct lg_topic *topic, struct kw_arena *arena,
			 struct kt_err *err)
{
	struct lg_properties configs = {0};
	struct kc_conn *conn = NULL;
	struct kt_err why = {0};

	if (lg_dial(lg_plan_brokers(plan), &plan->login, soon(), &conn, err) == 0 &&
	    lg_configs_describe(conn, (struct lg_resource){LG_RESOURCE_TOPIC, topic->name}, NULL, LG_CONFIG_EFFECTIVE,
				arena, &configs, &why))
		kt_fail(err, why.code == KT_EPEER || why.code == KT_EVERSION ? KT_EUSAGE : why.code,
			DIFFERS "its configs cannot be read (%s)" DIFFERS_HINT, topic->name, why.text);
	kc_free(conn);
	for (int i = 0; i < topic->configs.n && !err->code; i++) {
		const char *name = topic->configs.v[i].name, *value = lg_config_value(&configs, name);

		if (!value || !fb_same_topic_value(name, value, topic->configs.v[i].value))
			kt_fail(err, KT_EUSAGE, DIFFERS "it has %s value for %s" DIFFERS_HINT, topic->name,
				value ? "another" : "no", name);
	}
	return err->code;
}

/* A load on a topic without the settings that the user has given would not be the test that was asked for. */
static int check_settings(const struct lg_plan *plan, struct kc_cluster *cluster, const struct lg_topic *topic,
			  struct kw_arena *arena, struct kt_err *err)
{
	const struct kw_MetadataResponse_MetadataResponseTopic *actual = describe(cluster, topic->name, arena, err);

	if (!actual)
		return err->code;
	if (topic->has_partitions && actual->partitions.n != topic->partitions)
		return kt_fail(err, KT_EUSAGE, DIFFERS "its number of partitions is %d, not %d" DIFFERS_HINT,
			       topic->name, (int)actual->partitions.n, topic->partitions);
	for (int32_t i = 0; topic->has_replication_factor && i < actual->partitions.n; i++)
		if (actual->partitions.v[i].replicaNodes.n != topic->replication_factor)
			return kt_fail(err, KT_EUSAGE, DIFFERS "its replication factor is %d, not %d" DIFFERS_HINT,
				       topic->name, (int)actual->partitions.v[i].replicaNodes.n,
				       topic->replication_factor);
	return topic->configs.n > 0 ? check_configs(plan, topic, arena, err) : 0;
}

int lg_cluster_create(const struct lg_plan *plan, const struct lg_topic *topic, struct kt_err *err)
{
	struct kc_cluster *cluster;
	struct kw_arena arena;
	bool existed = false;

	kw_arena_init(&arena, 64 << 20);
	if (kc_cluster_new(lg_plan_brokers(plan), LG_CLIENT_ID, &plan->login, &cluster, err) == 0 &&
	    create_topic(cluster, topic, &existed, &arena, err) == 0 &&
	    await_topic(plan, cluster, topic->name, &arena, err) == 0 && existed)
		check_settings(plan, cluster, topic, &arena, err);
	kc_cluster_free(cluster);
	kw_arena_fini(&arena);
	return err->code;
}

/* ---- offsets ---- */

struct listing {
	struct kc_cluster *cluster;
	const char *name;
	const struct kw_MetadataResponse_MetadataResponseTopic *topic;
	struct kw_arena arena;
	int64_t deadline;
	struct lg_range *ranges; /* -1: not listed yet */
	int32_t n;
	int code;		 /* the last Kafka error */
};

static void ask_for_stable_offsets(void *body, int version)
{
	((struct kw_ListOffsetsRequest *)body)->isolationLevel = (int8_t)(version >= 2);
}

/* Asks the leader of a partition where all its partitions begin or end. */
static int list_offsets(struct listing *listing, const struct kw_MetadataResponse_MetadataResponsePartition *first,
			int64_t which, struct kt_err *err)
{
	int32_t n = listing->topic->partitions.n;
	struct kw_ListOffsetsRequest_ListOffsetsTopic topic = {.name = kw_str(listing->name)};
	struct kw_ListOffsetsRequest body = {.replicaId = -1, .topics = {&topic, 1}};
	struct kc_request request = {.route = {KC_LEADER, listing->name, first->partitionIndex},
				     .api = KW_API_ListOffsets, .min_version = 1, .max_version = LIST_MAX,
				     .body = &body, .adapt = ask_for_stable_offsets, .code = &listing->code};
	const struct kw_ListOffsetsResponse *response;

	topic.partitions.v = kw_new_array(&kw_ListOffsetsRequest_ListOffsetsPartition_struct, n, &listing->arena);
	if (!topic.partitions.v)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int32_t i = 0; i < n; i++) {
		if (listing->topic->partitions.v[i].leaderId != first->leaderId)
			continue;
		topic.partitions.v[topic.partitions.n].partitionIndex = listing->topic->partitions.v[i].partitionIndex;
		topic.partitions.v[topic.partitions.n++].timestamp = which;
	}
	response = kc_cluster_call(listing->cluster, &request, listing->deadline, &listing->arena, err);
	for (int32_t i = 0; response && response->topics.n == 1 && i < response->topics.v->partitions.n; i++) {
		const struct kw_ListOffsetsResponse_ListOffsetsPartitionResponse *one =
			&response->topics.v->partitions.v[i];
		int32_t p = one->partitionIndex;

		if (!one->errorCode && p >= 0 && p < listing->n)
			*(which == KW_EARLIEST_TIMESTAMP ? &listing->ranges[p].begin : &listing->ranges[p].end) =
				one->offset;
	}
	return err->code;
}

static bool is_listed(const struct listing *listing, int32_t p)
{
	return p < 0 || p >= listing->n || (listing->ranges[p].begin >= 0 && listing->ranges[p].end >= 0);
}

/* Names the leader's address, since a wrong advertised listener is the usual cause. */
static int list_partition(struct listing *listing, const struct kw_MetadataResponse_MetadataResponsePartition *one,
			  struct kt_err *err)
{
	const struct kc_node *leader;
	struct kt_err why = {0};
	int p = one->partitionIndex;

	if (list_offsets(listing, one, KW_EARLIEST_TIMESTAMP, &why) == 0 && !listing->code)
		list_offsets(listing, one, KW_LATEST_TIMESTAMP, &why);
	if (is_listed(listing, p))
		return 0;
	leader = kc_cluster_find(listing->cluster, one->leaderId);
	if (listing->code && !leader)
		return kt_fail(err, KT_EPEER, "partition %d: %s", p, kw_error_name(listing->code));
	if (!leader || (why.code && !listing->code && why.code != KT_ENET && why.code != KT_ECLOSED))
		return kt_fail(err, why.code ? why.code : KT_EPEER, "partition %d: %s", p, why.text);
	return kt_fail(err, KT_EPEER, "the leader of partition %d (broker %d, advertised at %s:%d) %s%s", p,
		       (int)leader->id, leader->host, leader->port,
		       why.code && !listing->code ? "cannot be reached" : "returned ",
		       why.code && !listing->code ? "" : kw_error_name(listing->code));
}

static int list_ranges(struct listing *listing, struct kt_err *err)
{
	listing->code = KW_ERR_NONE;
	kw_arena_reset(&listing->arena);
	listing->topic = describe(listing->cluster, listing->name, &listing->arena, err);
	for (int32_t i = 0; !err->code && i < listing->topic->partitions.n; i++)
		if (!is_listed(listing, listing->topic->partitions.v[i].partitionIndex))
			list_partition(listing, &listing->topic->partitions.v[i], err);
	for (int32_t p = 0; !err->code && p < listing->n; p++)
		if (!is_listed(listing, p))
			kt_fail(err, KT_EPEER, "the Metadata response does not list partition %d", (int)p);
	return err->code;
}

/* The leader of a new partition may not know yet that it is one. */
static int list_with_retries(struct listing *listing, struct kt_err *err)
{
	struct kt_err why = {0};

	for (int32_t p = 0; p < listing->n; p++)
		listing->ranges[p] = (struct lg_range){-1, -1};
	while (list_ranges(listing, &why) && why.code != KT_EVERSION && kc_now_ms() + RETRY_MS < listing->deadline &&
	       !lg_stopped() &&
	       (!listing->code || lg_allowed_has(&(struct lg_allowed){.retriable = true}, listing->code))) {
		kt_err_init(&why);
		lg_pause(RETRY_MS / 2 * LG_MS);
	}
	return why.code ? kt_fail(err, KT_EPEER, "cannot get the offsets of topic %s: %s", listing->name, why.text) : 0;
}

int lg_cluster_ranges(const struct lg_plan *plan, const char *topic, struct lg_range **ranges, int32_t *n,
		      struct kt_err *err)
{
	struct listing listing = {.name = topic, .deadline = soon()};

	kw_arena_init(&listing.arena, 512 << 20);
	if (kc_cluster_new(lg_plan_brokers(plan), LG_CLIENT_ID, &plan->login, &listing.cluster, err) == 0 &&
	    (listing.topic = describe(listing.cluster, topic, &listing.arena, err))) {
		listing.n = listing.topic->partitions.n;
		listing.ranges = calloc((size_t)listing.n, sizeof *listing.ranges);
		if (listing.ranges)
			list_with_retries(&listing, err);
		else
			kt_fail(err, KT_ENOMEM, "out of memory for %d partitions", (int)listing.n);
	}
	*ranges = listing.ranges;
	*n = listing.n;
	kc_cluster_free(listing.cluster);
	kw_arena_fini(&listing.arena);
	return err->code;
}
