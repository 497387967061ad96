#include "loadgen/client/dial.h"

#include <stdio.h>

#include "lib/text/address.h"
#include "lib/client/cluster.h"
#include "lib/wire/errors.h"
#include "loadgen/workload/clock.h"

enum { API_METADATA = 3, FALLBACK_BROKERS = 16 };

int lg_dial_host(const char *host, int port, const struct kc_login *login, int64_t deadline, struct kc_conn **out,
		 struct kt_err *err)
{
	int rc = kc_connect(host, port, "kassay-loadgen", deadline, out, err);

	if (rc)
		return rc;
	kc_use_login(*out, login);
	rc = kc_negotiate(*out, deadline, err);
	if (rc) {
		kc_free(*out);
		*out = NULL;
	}
	return rc;
}

/* One address after the other, until one answers. */
int lg_dial(const char *bootstrap, const struct kc_login *login, int64_t deadline, struct kc_conn **out,
	    struct kt_err *err)
{
	struct kt_err last = {0};
	int rc = KT_EUSAGE;

	*out = NULL;
	for (const char *at = bootstrap; at; at = kc_next_address(at)) {
		char host[256];
		int port;

		last = (struct kt_err){0};
		rc = kc_parse_address(at, host, sizeof host, &port, &last);
		if (rc == 0)
			rc = lg_dial_host(host, port, login, deadline, out, &last);
		if (rc == 0)
			return 0;
	}
	if (err && err->code == 0)
		*err = last;
	return rc;
}

static const char *with_address(const char *list, const char *host, int port, struct kw_arena *arena)
{
	char address[KT_ADDRESS_MAX];

	kt_address(address, sizeof address, host, port);
	return list ? kw_sprintf(arena, "%s%s%s", list, *list ? "," : "", address) : NULL;
}

/* In the plain form that librdkafka reads too. NULL when out of memory. */
static const char *list_brokers(const char *bootstrap, const struct kw_MetadataResponse *metadata,
				struct kw_arena *arena)
{
	const char *list = "";
	char host[KT_HOST_MAX];
	int port;

	for (const char *at = bootstrap; at; at = kc_next_address(at))
		if (kc_parse_address(at, host, sizeof host, &port, NULL) == 0)
			list = with_address(list, host, port, arena);
	for (int32_t i = 0; i < metadata->brokers.n && i < FALLBACK_BROKERS; i++) {
		snprintf(host, sizeof host, "%.*s", metadata->brokers.v[i].host.n, metadata->brokers.v[i].host.s);
		list = with_address(list, host, metadata->brokers.v[i].port, arena);
	}
	return list;
}

int lg_reach(const char *bootstrap, const struct kc_login *login, int64_t deadline, struct kw_arena *keep,
	     const char **brokers, struct kt_err *err)
{
	struct kw_MetadataResponse *metadata;
	struct kw_arena arena;
	struct kc_conn *conn;
	int rc = lg_dial(bootstrap, login, deadline, &conn, err);

	kw_arena_init(&arena, 16 << 20);
	if (rc == 0)
		rc = lg_metadata(conn, NULL, deadline, &arena, &metadata, err);
	if (rc == 0)
		*brokers = list_brokers(bootstrap, metadata, keep);
	kw_arena_fini(&arena);
	kc_free(conn);
	if (rc != KT_EVERSION && rc != KT_ECORRUPT && rc != KT_ETRUNC)
		return rc;
	if (err)
		*err = (struct kt_err){0};
	return 0;
}

int lg_metadata(struct kc_conn *conn, const char *topic, int64_t deadline, struct kw_arena *arena,
		struct kw_MetadataResponse **out, struct kt_err *err)
{
	struct kw_MetadataRequest *request = kw_new(kw_request(API_METADATA), arena);
	struct kw_MetadataRequest_MetadataRequestTopic *wanted;
	int version = kc_version(conn, API_METADATA, 9);
	void *response;
	int rc;

	wanted = kw_new_array(&kw_MetadataRequest_MetadataRequestTopic_struct, 1, arena);
	if (!request || !wanted)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (version < 1)
		return kt_fail(err, KT_EVERSION, "the broker does not support Metadata version 1 or later, which "
			       "loadgen needs");
	wanted->name = kw_str(topic);
	request->topics.v = wanted;
	request->topics.n = topic ? 1 : 0;
	request->allowAutoTopicCreation = version < 4;   /* earlier versions cannot turn it off */
	rc = kc_call(conn, API_METADATA, version, request, deadline, arena, &response, err);
	*out = rc == 0 ? response : NULL;
	return rc;
}

static void await_on(const struct kc_node *node, const struct kc_login *login, const char *topic, int64_t deadline)
{
	struct kw_MetadataResponse *metadata;
	struct kt_err ignored = {0};
	struct kw_arena arena;
	struct kc_conn *conn;

	if (lg_dial_host(node->host, node->port, login, deadline, &conn, &ignored))
		return;
	kw_arena_init(&arena, 16 << 20);
	while (kc_now_ms() < deadline && lg_metadata(conn, topic, deadline, &arena, &metadata, &ignored) == 0 &&
	       metadata->topics.n == 1 && metadata->topics.v->errorCode == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION) {
		kw_arena_reset(&arena);
		lg_pause(20 * LG_MS);
	}
	kw_arena_fini(&arena);
	kc_free(conn);
}

void lg_await_topic(const char *bootstrap, const struct kc_login *login, const char *topic, int64_t deadline)
{
	const struct kc_node *nodes;
	struct kc_cluster *cluster;

	if (kc_cluster_open(bootstrap, "kassay-loadgen", login, deadline, &cluster, &(struct kt_err){0}))
		return;
	for (size_t i = kc_cluster_nodes(cluster, &nodes); i-- > 0 && !lg_stopped();)
		await_on(&nodes[i], login, topic, deadline);
	kc_cluster_free(cluster);
}

int lg_dial_node(const char *bootstrap, int32_t node, const struct kc_login *login, int64_t deadline,
		 struct kc_conn **out, struct kt_err *err)
{
	struct kw_MetadataResponse *metadata;
	struct kc_conn *conn;
	struct kw_arena arena;
	int rc = lg_dial(bootstrap, login, deadline, &conn, err);

	*out = NULL;
	if (rc)
		return rc;
	kw_arena_init(&arena, 16 << 20);
	rc = lg_metadata(conn, NULL, deadline, &arena, &metadata, err);
	kc_free(conn);
	for (int32_t i = 0; rc == 0 && i < metadata->brokers.n; i++) {
		struct kw_MetadataResponse_MetadataResponseBroker *broker = &metadata->brokers.v[i];
		char host[256];

		if (broker->nodeId != node)
			continue;
		snprintf(host, sizeof host, "%.*s", broker->host.n, broker->host.s);
		rc = lg_dial_host(host, broker->port, login, deadline, out, err);
		break;
	}
	if (rc == 0 && !*out)
		rc = kt_fail(err, KT_ENET, "the cluster's metadata lists no broker with id %d", (int)node);
	kw_arena_fini(&arena);
	return rc;
}
