#include "lib/client/configs.h"

#include <stdio.h>

#include "lib/client/route.h"
#include "lib/client/silence.h"
#include "lib/wire/errors.h"

enum { TOPIC = 2, BROKER = 4, RESPONSE_MS = 30000, SHARE_MS = 2000 };

struct query {
	struct kc_route route;
	int8_t type;
	const char *resource, *name;
	int wait_ms;
	int code; /* of the response */
};

static const char *describe(struct kc_cluster *cluster, struct query *query, struct kw_arena *arena, struct kt_err *err)
{
	struct kw_str name = kw_str(query->name);
	struct kw_DescribeConfigsRequest_DescribeConfigsResource resource = {
		.resourceType = query->type, .resourceName = kw_str(query->resource), .configurationKeys = {&name, 1}};
	struct kw_DescribeConfigsRequest body = {.resources = {&resource, 1}};
	struct kc_request request = {.route = query->route,
				     .api = KW_API_DescribeConfigs,
				     .max_version = -1,
				     .body = &body,
				     .code = &query->code};
	const struct kw_DescribeConfigsResponse *response =
		kc_cluster_call(cluster, &request, kc_now_ms() + query->wait_ms, arena, err);

	if (query->code)
		kt_fail(err, KT_EPEER, "DescribeConfigs: %s (%d)", kw_error_name(query->code), query->code);
	for (int32_t i = 0; response && response->results.n == 1 && i < response->results.v->configs.n; i++) {
		struct kw_str value = response->results.v->configs.v[i].value;

		if (kw_str_eq(response->results.v->configs.v[i].name, name) && value.n >= 0)
			return kw_strndup(arena, value.s, (size_t)value.n);
	}
	return NULL;
}

const char *kc_topic_config(struct kc_cluster *cluster, const char *topic, const char *name, struct kw_arena *arena)
{
	struct query query = {.type = TOPIC, .resource = topic, .name = name, .wait_ms = RESPONSE_MS};

	return describe(cluster, &query, arena, &(struct kt_err){0});
}

/* Only a broker itself describes its configs, so the first one that can be reached is asked. */
const char *kc_control_url(struct kc_cluster *cluster, struct kw_arena *arena, int *code, struct kt_err *err)
{
	const struct kc_node *nodes;
	char id[16];
	struct query query = {.route.role = KC_BROKER, .type = BROKER, .resource = id, .name = KC_CONTROL_URL};
	struct kc_conn *conn;
	size_t i = 0;

	while (i + 1 < kc_cluster_nodes(cluster, &nodes) &&
	       (kc_liveness_of(nodes[i].host, nodes[i].port).silent_at ||
		kc_cluster_node(cluster, nodes[i].id, kc_now_ms() + SHARE_MS, &conn, &(struct kt_err){0})))
		i++;
	if (i >= kc_cluster_nodes(cluster, &nodes))
		return NULL;
	query.route.index = nodes[i].id;
	query.wait_ms = RESPONSE_MS;
	snprintf(id, sizeof id, "%d", (int)nodes[i].id);
	const char *url = describe(cluster, &query, arena, err);

	*code = query.code;
	return url && *url ? url : NULL;
}
