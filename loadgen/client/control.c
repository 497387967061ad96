#include "loadgen/client/control.h"

#include <stdlib.h>

#include "lib/client/cluster.h"
#include "lib/client/http.h"
#include "lib/client/silence.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/dial.h"

enum { HTTP_OK = 200, SHARE_MS = 2000 };

#define CONTROL_URL "kit.control.url"

/* Only a broker itself describes its configs. */
static void describe_any_broker(struct kc_cluster *cluster, struct kw_arena *arena, struct lg_properties *configs,
				struct kt_err *err)
{
	const struct kc_node *nodes;
	size_t n = kc_cluster_nodes(cluster, &nodes);
	struct kt_err why = {0};

	for (size_t i = 0; i < n; i++) {
		bool is_last = i + 1 == n;
		struct kc_conn *conn;
		char id[16];

		kt_err_init(&why);
		snprintf(id, sizeof id, "%d", (int)nodes[i].id);
		if (!is_last && kc_liveness_of(nodes[i].host, nodes[i].port).silent_at)
			continue;
		if (kc_cluster_node(cluster, nodes[i].id, kc_now_ms() + (is_last ? LG_ADMIN_MS : SHARE_MS), &conn,
				    &why))
			continue;
		lg_configs_describe(conn, (struct lg_resource){LG_RESOURCE_BROKER, id}, CONTROL_URL,
				    LG_CONFIG_EFFECTIVE, arena, configs, &why);
		break;
	}
	if (why.code)
		kt_fail(err, why.code, "%s", why.text);
}

int lg_control_find(const char *bootstrap, const struct kc_login *login, struct kw_arena *arena, const char **url,
		    struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + LG_ADMIN_MS;
	struct lg_properties configs = {0};
	struct kc_cluster *cluster;

	if (kc_cluster_open(bootstrap, LG_CLIENT_ID, login, deadline, &cluster, err))
		return err->code;
	describe_any_broker(cluster, arena, &configs, err);
	*url = lg_config_value(&configs, CONTROL_URL);
	if (!*url || !**url)
		kt_fail(err, KT_EVERSION,
			"the broker does not offer fakebroker's HTTP control API: its "
			"DescribeConfigs response does not list " CONTROL_URL);
	else
		kc_control_verify(*url, kc_cluster_id(cluster), err);
	kc_cluster_free(cluster);
	return err->code;
}

json_t *lg_control_call(const char *control, const char *method, const char *path, const json_t *body,
			struct kt_err *err)
{
	char url[800], *request = body ? json_dumps(body, 0) : NULL, *response = NULL;
	json_t *json = NULL;
	const char *why;
	int status = 0;

	snprintf(url, sizeof url, "%s%s", control, path);
	if (kc_http(method, url, request, LG_ADMIN_MS, &status, &response, err) == 0)
		json = json_loads(response, 0, NULL);
	free(request);
	free(response);
	if (json && status == HTTP_OK)
		return json;
	why = json_string_value(json_object_get(json, "error"));
	kt_fail(err, KT_EPEER, "the control API returned HTTP status %d for %s %s: %s", status, method, path,
		why ? why : "no reason given");
	json_decref(json);
	return NULL;
}
