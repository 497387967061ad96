#include "loadgen/client/dial.h"

#include <stdatomic.h>
#include <stdio.h>
#include <sys/param.h>

#include "lib/text/address.h"
#include "lib/client/silence.h"
#include "lib/wire/errors.h"
#include "loadgen/workload/clock.h"

enum { API_METADATA = 3, FALLBACK_BROKERS = 16, AWAIT_SHARE_MS = 2000 };

static void warn_of_fallback(const struct kc_conn *conn)
{
	static atomic_flag has_warned = ATOMIC_FLAG_INIT;

	if (kc_versions_fallback(conn) >= 0 && !atomic_flag_test_and_set(&has_warned))
		fprintf(stderr, "loadgen: warning: " KC_VERSIONS_FALLBACK "\n", kc_versions_fallback_cause(conn),
			kc_versions_fallback(conn));
}

int lg_dial_host(const char *host, int port, const struct kc_login *login, int64_t deadline, struct kc_conn **out,
		 struct kt_err *err)
{
	return lg_dial_as(LG_CLIENT_ID, host, port, login, deadline, out, err);
}

int lg_dial_as(const char *client_id, const char *host, int port, const struct kc_login *login, int64_t deadline,
	       struct kc_conn **out, struct kt_err *err)
{
	int rc = kc_dial(host, port, client_id, login, deadline, out, err);

	if (rc == 0)
		warn_of_fallback(*out);
	return rc;
}

int lg_dial_route(const char *bootstrap, const struct kc_login *login, struct kc_route route, int64_t deadline,
		  struct lg_dialed_route *out, struct kt_err *err)
{
	struct kc_cluster *cluster;
	struct kc_conn *conn = NULL;
	int rc = kc_cluster_new(bootstrap, LG_CLIENT_ID, login, &cluster, err);

	*out = (struct lg_dialed_route){.node = -1};
	if (rc == 0)
		rc = kc_cluster_locate(cluster, route, deadline, &out->node, &out->code, err);
	if (rc == 0)
		rc = out->node < 0 ? kc_cluster_any(cluster, deadline, &conn, err)
				   : kc_cluster_node(cluster, out->node, deadline, &conn, err);
	if (rc == 0) {
		warn_of_fallback(conn);
		out->conn = kc_cluster_take(cluster, conn);
	}
	kc_cluster_free(cluster);
	return rc;
}

int lg_dial(const char *bootstrap, const struct kc_login *login, int64_t deadline, struct kc_conn **out,
	    struct kt_err *err)
{
	struct lg_dialed_route any;
	int rc = lg_dial_route(bootstrap, login, (struct kc_route){.role = KC_ANY_BROKER}, deadline, &any, err);

	*out = any.conn;
	return rc;
}

const struct kw_MetadataResponse *lg_look_up(const char *bootstrap, const struct kc_login *login, const char *topic,
					     int64_t deadline, struct kw_arena *arena, struct kt_err *err)
{
	const struct kw_MetadataResponse *metadata = NULL;
	struct kc_cluster *cluster;

	if (kc_cluster_new(bootstrap, LG_CLIENT_ID, login, &cluster, err) == 0)
		metadata = kc_cluster_metadata(cluster, topic, deadline, arena, err);
	kc_cluster_free(cluster);
	return metadata;
}

static const char *with_address(const char *list, const char *host, int port, struct kw_arena *arena)
{
	char address[KT_ADDRESS_MAX];

	kt_address(address, sizeof address, host, port);
	return list ? kw_sprintf(arena, "%s%s%s", list, *list ? "," : "", address) : NULL;
}

/* In the plain form that librdkafka reads too, without the bootstrap addresses that were silent. NULL when out of
 * memory. */
static const char *list_brokers(const char *bootstrap, const struct kw_MetadataResponse *metadata,
				struct kw_arena *arena)
{
	const char *list = "";
	char host[KT_HOST_MAX];
	int port;

	for (const char *at = bootstrap; at; at = kc_next_address(at))
		if (kc_parse_address(at, host, sizeof host, &port, NULL) == 0 &&
		    !kc_liveness_of(host, port).silent_at)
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
	const struct kw_MetadataResponse *metadata;
	struct kt_err why = {0};
	struct kw_arena arena;

	kw_arena_init(&arena, 16 << 20);
	metadata = lg_look_up(bootstrap, login, NULL, deadline, &arena, &why);
	if (metadata)
		*brokers = list_brokers(bootstrap, metadata, keep);
	kw_arena_fini(&arena);
	if (metadata || why.code == KT_EVERSION || why.code == KT_ECORRUPT || why.code == KT_ETRUNC)
		return 0;
	return kt_fail(err, why.code, "%s", why.text);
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
	int64_t began = kc_now_ms();
	struct kc_conn *conn;

	if (kc_liveness_of(node->host, node->port).silent_at)
		return;
	if (lg_dial_host(node->host, node->port, login, MIN(deadline, began + AWAIT_SHARE_MS), &conn, &ignored)) {
		if (ignored.code == KT_ETIMEOUT)
			kc_note_silent(node->host, node->port, began);
		return;
	}
	kw_arena_init(&arena, 16 << 20);
	while (kc_now_ms() < deadline && !lg_stopped() &&
	       lg_metadata(conn, topic, kc_now_ms() + AWAIT_SHARE_MS, &arena, &metadata, &ignored) == 0 &&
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

	if (kc_cluster_open(bootstrap, LG_CLIENT_ID, login, deadline, &cluster, &(struct kt_err){0}))
		return;
	for (size_t i = kc_cluster_nodes(cluster, &nodes); i-- > 0 && !lg_stopped();)
		await_on(&nodes[i], login, topic, deadline);
	kc_cluster_free(cluster);
}
