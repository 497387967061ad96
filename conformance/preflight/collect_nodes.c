#include <stdlib.h>
#include <sys/param.h>

#include "conformance/base/protocol.h"
#include "conformance/preflight/collect.h"
#include "lib/client/login.h"
#include "lib/client/retry.h"
#include "lib/config/parse.h"
#include "lib/text/address.h"

enum {
	REQUEST_MS = 30000,
	RETRY_MS = 1000,
	CONTROLLER_CONNECT_MS = 3000, /* a controller's listener is often behind a firewall */
	BROKER_ENDPOINTS = 1,	      /* an endpointType of DescribeCluster */
	CONTROLLER_ENDPOINTS = 2,
	WITH_FENCED_BROKERS = 2, /* the first such version of DescribeCluster */
	WITH_FEATURES = 3,	 /* the first such version of ApiVersions */
	WITH_SYNONYMS = 1,	 /* the first such version of DescribeConfigs */
};

const void *cf_collect_call(struct cf_collector *collector, struct kc_request request, struct kt_err *err)
{
	request.max_version = kw_request(request.api)->versions.max;
	request.retry_until = kc_now_ms() + RETRY_MS;
	request.is_patient = true;
	return kc_cluster_call(collector->cluster, &request, kc_now_ms() + REQUEST_MS, &collector->responses, err);
}

bool cf_collect_knows(const struct cf_collector *collector, struct kw_str name)
{
	return fb_configdef_find(collector->oldest, FB_BROKER, name) ||
	       fb_configdef_find(collector->newest, FB_BROKER, name);
}

/* ---- one node ---- */

static struct cf_layer *layer_of(struct cf_snapshot *snapshot, struct cf_server *node, int source)
{
	switch (source) {
	case KW_SOURCE_DYNAMIC_BROKER:
		return &node->dynamic;
	case KW_SOURCE_DYNAMIC_DEFAULT:
		return &snapshot->cluster;
	case KW_SOURCE_STATIC:
		return &node->properties;
	default:
		return &node->defaults;
	}
}

/* A config's synonyms have its value in every layer, also where a stronger layer overrides it. */
static int store_configs(struct cf_snapshot *snapshot, struct cf_server *node,
			 const struct kw_DescribeConfigsResponse *response, struct kt_err *err)
{
	if (response->results.n != 1)
		return kt_fail(err, KT_EPEER, "DescribeConfigs returned %d results for one node", response->results.n);
	const struct kw_DescribeConfigsResponse_DescribeConfigsResult *result = response->results.v;

	if (result->errorCode)
		return kt_fail(err, KT_EPEER, "DescribeConfigs returned %s", kw_error_name(result->errorCode));
	for (int32_t i = 0; i < result->configs.n; i++) {
		const struct kw_DescribeConfigsResponse_DescribeConfigsResourceResult *config = &result->configs.v[i];

		for (int32_t k = 0; k < config->synonyms.n; k++)
			cf_snapshot_set(snapshot, layer_of(snapshot, node, config->synonyms.v[k].source),
					config->synonyms.v[k].name, config->synonyms.v[k].value);
	}
	node->is_known = true;
	return 0;
}

/* No response names the release. Up to 3.9, it is the default of inter.broker.protocol.version. Later releases are
 * recognized by the highest metadata.version that they support. */
static void store_features(struct cf_snapshot *snapshot, const struct cf_server *node, const struct kc_conn *conn)
{
	const struct kw_ApiVersionsResponse *versions = kc_api_versions(conn);
	const struct cf_setting *protocol = cf_layer_find(&node->defaults, "inter.broker.protocol.version");
	int version = protocol ? cf_kafka_version(protocol->value) : 0;

	for (int32_t i = 0; !version && i < versions->supportedFeatures.n; i++) {
		int16_t level = versions->supportedFeatures.v[i].maxVersion;

		if (fb_feature_find(versions->supportedFeatures.v[i].name) != FB_METADATA_VERSION)
			continue;
		while (level > 0 && !fb_level_name(level))
			level--;
		version = cf_kafka_version(fb_level_name(level));
	}
	if (version && (!snapshot->version || version < snapshot->version))
		snapshot->version = version;
	snapshot->newest_version = MAX(snapshot->newest_version, version);
	for (int32_t i = 0; i < versions->finalizedFeatures.n; i++) {
		int feature = fb_feature_find(versions->finalizedFeatures.v[i].name);

		if (feature >= 0)
			snapshot->features.v[feature] = versions->finalizedFeatures.v[i].maxVersionLevel;
	}
}

static const void *call_node(struct cf_collector *collector, struct kc_conn *conn, int api, int min_version,
			     const void *request, struct kt_err *err)
{
	int version = kc_version(conn, api, -1);
	void *response = NULL;

	if (version < min_version) {
		kt_fail(err, KT_EABSENT, "the node does not offer %s version %d", kw_api_name(api), min_version);
		return NULL;
	}
	if (kc_call(conn, api, version, request, kc_now_ms() + REQUEST_MS, &collector->responses, &response, err))
		return NULL;
	return response;
}

static int read_node(struct cf_collector *collector, struct cf_server *node, struct kc_conn *conn, struct kt_err *err)
{
	struct kw_DescribeConfigsRequest_DescribeConfigsResource resource = {.resourceType = CF_CONFIG_BROKER,
									     .resourceName =
										     kw_str(node->dynamic.entity),
									     .configurationKeys.n = -1};
	struct kw_DescribeConfigsRequest request = {.resources = {&resource, 1}, .includeSynonyms = true};
	const void *response = call_node(collector, conn, KW_API_DescribeConfigs, WITH_SYNONYMS, &request, err);

	if (response)
		store_configs(collector->snapshot, node, response, err);
	store_features(collector->snapshot, node, conn);
	return err->code;
}

/* ---- brokers ---- */

/* No response names the vendor either. Apache Kafka reports about 200 built-in defaults, and an old release has few
 * that 3.9 lacks. A reimplementation reports far fewer, and a fork adds many of its own, or its own APIs. A fork that
 * adds neither is taken for Kafka. */
static bool is_apache_kafka(const struct cf_collector *collector, const struct cf_server *node,
			    const struct kc_conn *conn, const struct kt_err *failure)
{
	enum { KAFKA_DEFAULTS_MIN = 100, FOREIGN_DEFAULTS_MAX = 25, FIRST_VENDOR_API = 500 };
	const struct kw_ApiVersionsResponse *versions = kc_api_versions(conn);
	int known = 0, foreign = 0;

	for (int32_t i = 0; i < versions->apiKeys.n; i++)
		if (versions->apiKeys.v[i].apiKey >= FIRST_VENDOR_API)
			return false;
	if (failure->code)
		return failure->code != KT_EABSENT;
	CF_EACH (setting, node->defaults.settings) {
		if (cf_collect_knows(collector, kw_str(setting->name)))
			known++;
		else
			foreign++;
	}
	return known >= KAFKA_DEFAULTS_MIN && foreign <= FOREIGN_DEFAULTS_MAX;
}

static int read_broker(struct cf_collector *collector, struct cf_server *node, struct kt_err *err)
{
	struct cf_snapshot *snapshot = collector->snapshot;
	struct kt_err failure = {0};
	struct kc_conn *conn;

	if (kc_cluster_node(collector->cluster, node->id, kc_now_ms() + REQUEST_MS, &conn, &failure) == 0) {
		read_node(collector, node, conn, &failure);
		if (!is_apache_kafka(collector, node, conn, &failure))
			return kt_fail(err, KT_EUSAGE,
				       "broker %d is not Apache Kafka 2.8 or later, judging by its configs and APIs. "
				       "preflight knows only Apache Kafka's releases; use the vendor's upgrade notes",
				       node->id);
		if (kc_negotiated_with(conn) < WITH_FEATURES)
			return kt_fail(err, KT_EPEER,
				       "cannot read the feature levels of broker %d, because it responds only to "
				       "ApiVersions v%d. If a proxy is in between, connect to the brokers directly",
				       node->id, kc_negotiated_with(conn));
		if (failure.code)
			kc_cluster_drop(collector->cluster, conn);
	}
	if (failure.code)
		node->failure = cf_snapshot_text(snapshot, "%s", failure.text);
	const char *roles = cf_node_resolve(snapshot, node, "process.roles").value;

	node->is_controller = fb_list_has(roles, kw_str("controller"));
	if (cf_layer_find(&node->properties, "zookeeper.connect") && !fb_list_has(roles, kw_str("broker")))
		snapshot->uses_zookeeper = true;
	kw_arena_reset(&collector->responses);
	return 0;
}

int cf_collect_brokers(struct cf_collector *collector, struct kt_err *err)
{
	const struct kc_node *brokers;
	size_t n = kc_cluster_nodes(collector->cluster, &brokers);

	if (n == 0)
		return kt_fail(err, KT_EPEER, "the cluster lists no broker");
	if (kc_cluster_id(collector->cluster))
		collector->snapshot->cluster_id =
			cf_snapshot_text(collector->snapshot, "%s", kc_cluster_id(collector->cluster));
	for (size_t i = 0; i < n; i++)
		cf_snapshot_add_node(collector->snapshot, brokers[i].id, true);
	CF_EACH (node, collector->snapshot->nodes)
		if (read_broker(collector, node, err))
			return err->code;
	return 0;
}

static void add_retired(struct cf_snapshot *snapshot, int32_t id, bool is_controller)
{
	struct cf_retired_node **end = &snapshot->retired;

	while (*end)
		end = &(*end)->next;
	*end = kw_alloc(&snapshot->arena, sizeof **end);
	if (*end)
		**end = (struct cf_retired_node){.id = id, .is_controller = is_controller};
}

/* Every broker that is online or has a replica is a node of the snapshot by now. */
void cf_collect_retired_brokers(struct cf_collector *collector)
{
	struct cf_snapshot *snapshot = collector->snapshot;
	struct kw_DescribeClusterRequest all = {.endpointType = BROKER_ENDPOINTS, .includeFencedBrokers = true};
	struct kc_request request = {.api = KW_API_DescribeCluster, .min_version = WITH_FENCED_BROKERS, .body = &all};

	if (snapshot->newest_version < CF_KAFKA(4, 0, 0))
		return;
	const struct kw_DescribeClusterResponse *response = cf_collect_call(collector, request, &(struct kt_err){0});

	snapshot->lists_fenced_brokers = response && !response->errorCode;
	for (int32_t i = 0; snapshot->lists_fenced_brokers && i < response->brokers.n; i++) {
		const struct kw_DescribeClusterResponse_DescribeClusterBroker *broker = &response->brokers.v[i];
		const struct cf_server *node = cf_snapshot_find_node(snapshot, broker->brokerId);

		if (broker->isFenced && !(node && node->is_broker))
			add_retired(snapshot, broker->brokerId, false);
	}
}

/* ---- controllers ---- */

/* An address such as localhost:9093 may lead to another cluster from here. A controller reveals its cluster id and
 * the registered controllers only to a principal with Alter; for others, the node id in DescribeConfigs is the only
 * check. */
static int describe_cluster(struct cf_collector *collector, struct kc_conn *conn, struct kt_err *err)
{
	struct kw_DescribeClusterRequest request = {.endpointType = CONTROLLER_ENDPOINTS};
	const struct kw_DescribeClusterResponse *response =
		call_node(collector, conn, KW_API_DescribeCluster, 1, &request, err);

	if (!response)
		return err->code;
	if (response->errorCode)
		return 0;
	if (!kw_str_is(response->clusterId, kc_cluster_id(collector->cluster)))
		return kt_fail(err, KT_EPEER, "its address leads to another cluster");
	collector->controllers = response;
	return 0;
}

static void read_controller(struct cf_collector *collector, int32_t id, const char *host, int port)
{
	struct cf_server *node = cf_snapshot_add_node(collector->snapshot, id, false);
	struct kt_err failure = {0};
	struct kc_conn *conn;

	if (!node || node->was_dialed || (node->is_broker && (collector->controllers || !node->leads_quorum)))
		return;
	node->was_dialed = true;
	/* A node with both roles has been read as a broker, and is asked only for the registered controllers. */
	if (kc_dial(host, port, CF_PREFLIGHT_CLIENT_ID, kc_login_for_controller(collector->login),
		    kc_now_ms() + CONTROLLER_CONNECT_MS, &conn, &failure) == 0 &&
	    describe_cluster(collector, conn, &failure) == 0 && !node->is_broker)
		read_node(collector, node, conn, &failure);
	if (failure.code && !node->is_broker)
		node->failure = cf_snapshot_text(collector->snapshot, "%s", failure.text);
	kc_free(conn);
}

/* Returns NULL unless the cluster describes its quorum. */
static const struct kw_DescribeQuorumResponse_PartitionData *read_quorum(struct cf_collector *collector)
{
	struct cf_snapshot *snapshot = collector->snapshot;
	const struct kw_DescribeQuorumResponse *response = cf_collect_describe_quorum(collector);

	if (!response)
		return NULL;
	const struct kw_DescribeQuorumResponse_PartitionData *quorum = response->topics.v->partitions.v;

	for (int32_t i = 0; i < quorum->currentVoters.n; i++) {
		struct cf_server *voter = cf_snapshot_add_node(snapshot, quorum->currentVoters.v[i].replicaId, false);

		if (voter)
			voter->leads_quorum = voter->id == quorum->leaderId;
		/* Only the voters of a dynamic quorum have directory ids. Kafka 3.9 misreports kraft.version. */
		snapshot->has_static_quorum =
			kw_uuid_eq(quorum->currentVoters.v[i].replicaDirectoryId, (struct kw_uuid){{0}});
	}
	for (int32_t i = 0; i < response->nodes.n; i++) {
		const struct kw_DescribeQuorumResponse_Node *node = &response->nodes.v[i];

		if (node->listeners.n > 0)
			read_controller(collector, node->nodeId,
					cf_snapshot_text(snapshot, "%.*s", FB_STR(node->listeners.v->host)),
					node->listeners.v->port);
	}
	return quorum;
}

/* ID@HOST:PORT,... */
static void read_voters(struct cf_collector *collector, const char *voters)
{
	for (; voters; voters = kc_next_address(voters)) {
		char host[KT_HOST_MAX], *at;
		int32_t id = (int32_t)strtol(voters, &at, 10);
		int port;

		if (*at == '@' && kc_parse_address(at + 1, host, sizeof host, &port, &(struct kt_err){0}) == 0)
			read_controller(collector, id, host, port);
	}
}

static bool is_observer(const struct kw_DescribeQuorumResponse_PartitionData *quorum, int32_t id)
{
	for (int32_t i = 0; i < quorum->observers.n; i++)
		if (quorum->observers.v[i].replicaId == id)
			return true;
	return false;
}

/* A controller stays registered when it leaves the quorum, also if its id lives on as a broker's. One that runs without
 * a vote is an observer, and counts only if it responds where it is registered. */
static void read_registered(struct cf_collector *collector,
			    const struct kw_DescribeQuorumResponse_PartitionData *quorum)
{
	struct cf_snapshot *snapshot = collector->snapshot;
	const struct kw_DescribeClusterResponse *registered = collector->controllers;

	snapshot->lists_registered_controllers = registered != NULL;
	for (int32_t i = 0; registered && i < registered->brokers.n; i++) {
		const struct kw_DescribeClusterResponse_DescribeClusterBroker *it = &registered->brokers.v[i];
		const struct cf_server *node = cf_snapshot_find_node(snapshot, it->brokerId);
		bool observes = !node && is_observer(quorum, it->brokerId);

		if (observes)
			read_controller(collector, it->brokerId, cf_snapshot_text(snapshot, "%.*s", FB_STR(it->host)),
					it->port);
		node = cf_snapshot_find_node(snapshot, it->brokerId);
		if (!node || !node->is_controller || (observes && !node->is_known))
			add_retired(snapshot, it->brokerId, true);
	}
}

void cf_collect_controllers(struct cf_collector *collector)
{
	struct cf_snapshot *snapshot = collector->snapshot;
	const char *voters = NULL;

	if (snapshot->uses_zookeeper)
		return;
	CF_EACH (node, snapshot->nodes)
		if (!voters || !*voters)
			voters = cf_node_resolve(snapshot, node, "controller.quorum.voters").value;
	snapshot->voters = voters && *voters ? voters : NULL;
	snapshot->has_static_quorum = snapshot->voters && !snapshot->features.v[FB_KRAFT_VERSION];
	const struct kw_DescribeQuorumResponse_PartitionData *quorum = read_quorum(collector);

	if (!quorum && !snapshot->has_static_quorum)
		cf_snapshot_miss(snapshot, "the list of controllers",
				 "DescribeQuorum failed; it needs Describe on the cluster");
	if (snapshot->has_static_quorum)
		read_voters(collector, voters);
	if (quorum)
		read_registered(collector, quorum);
	if (quorum || snapshot->has_static_quorum)
		cf_collect_voters(collector, quorum);
}
