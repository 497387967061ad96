#include "loadgen/cost/brokers.h"

#include <stdlib.h>
#include <string.h>

#include "loadgen/client/admin.h"
#include "loadgen/client/dial.h"
#include "loadgen/run/members.h"
#include "loadgen/workload/clock.h"

/* A broker counts as unused after so long without a client's Produce or Fetch. A consumer polls twice a second. */
enum { UNUSED_MS = 5000, WATCH_EVERY_MS = 100 };
enum { FIRST_VERSION_WITH_FENCED = 2 };

static int64_t soon(void)
{
	return kc_now_ms() + LG_ADMIN_MS;
}

int lg_brokers_open(struct lg_brokers *brokers, const char *bootstrap, const struct kc_login *login,
		    const char *control, struct kt_err *err)
{
	const struct kc_node *nodes;

	*brokers = (struct lg_brokers){.bootstrap = bootstrap, .control = control};
	kw_arena_init(&brokers->arena, 0);
	if (kc_cluster_open(bootstrap, LG_CLIENT_ID, login, soon(), &brokers->cluster, err))
		return err->code;
	brokers->nodes = (int)kc_cluster_nodes(brokers->cluster, &nodes);
	if (brokers->nodes == 0)
		return kt_fail(err, KT_EPEER, "the Metadata response of %s lists no broker", bootstrap);
	brokers->v = calloc((size_t)brokers->nodes, sizeof *brokers->v);
	return brokers->v ? 0 : kt_fail(err, KT_ENOMEM, "out of memory");
}

void lg_brokers_close(struct lg_brokers *brokers)
{
	LG_FOR_BROKERS (broker, brokers)
		lg_process_fini(&broker->process);
	free(brokers->v);
	kc_cluster_free(brokers->cluster);
	kw_arena_fini(&brokers->arena);
}

struct kc_conn *lg_broker_conn(struct lg_brokers *brokers, const struct lg_broker *broker, struct kt_err *err)
{
	struct kc_conn *conn = NULL;

	kw_arena_reset(&brokers->arena);
	return kc_cluster_node(brokers->cluster, broker->id, soon(), &conn, err) ? NULL : conn;
}

/* The resource without a name has few configs. Describing all of a broker's would cost it as much as a slice does. */
json_t *lg_agent_call(struct lg_brokers *brokers, const struct lg_broker *broker, const char *command,
		      struct kt_err *err)
{
	struct kc_conn *conn = lg_broker_conn(brokers, broker, err);
	struct lg_properties parts = {0};
	struct kw_buf text = {0};
	json_t *result;

	if (conn)
		lg_configs_describe(conn, (struct lg_resource){LG_RESOURCE_BROKER, ""}, command, LG_CONFIG_EFFECTIVE,
				    &brokers->arena, &parts, err);
	for (int i = 0; i < parts.n; i++)
		if (strcmp(parts.v[i].name, command) == 0)
			kw_put(&text, parts.v[i].value, strlen(parts.v[i].value));
	result = json_loadb((const char *)text.p, text.n, 0, NULL);
	kw_buf_fini(&text);
	return result;
}

int lg_brokers_add(struct lg_brokers *brokers, int32_t id, struct kt_err *err)
{
	struct lg_broker *broker = &brokers->v[brokers->n++];
	json_t *status;

	broker->id = id;
	if (brokers->control)
		return lg_cost_process(brokers->control, &broker->process, err);
	if (!lg_broker_conn(brokers, broker, err))
		return err->code;
	status = lg_agent_call(brokers, broker, LG_AGENT_STATUS, &(struct kt_err){0});
	lg_cost_take_process(status, &broker->process);
	broker->plugin_errors = lg_integer(json_object_get(status, "pluginErrors"), "count");
	json_decref(status);
	return 0;
}

/* Metadata leaves out a broker that is down. */
static int check_none_fenced(struct lg_brokers *brokers, struct kt_err *err)
{
	const struct kw_DescribeClusterRequest request = {.endpointType = 1, .includeFencedBrokers = true};
	const struct kw_DescribeClusterResponse *response;
	struct kc_conn *conn = lg_broker_conn(brokers, brokers->v, err);

	brokers->may_hide_fenced = conn && kc_version(conn, KW_API_DescribeCluster, -1) < FIRST_VERSION_WITH_FENCED;
	if (!conn || brokers->may_hide_fenced)
		return err->code;
	response = lg_call(conn, KW_API_DescribeCluster, -1, &request, &brokers->arena, err);
	for (int32_t i = 0; response && i < response->brokers.n; i++)
		if (response->brokers.v[i].isFenced)
			return kt_fail(err, KT_EUSAGE,
				       "cannot measure every broker: broker %d is fenced; start it, or unregister it",
				       (int)response->brokers.v[i].brokerId);
	return err->code;
}

/* The lowest id above `last`, or -1. The list is read again, because each call on the cluster may replace it. */
static int32_t next_id(const struct lg_brokers *brokers, int32_t last)
{
	const struct kc_node *nodes;
	int32_t next = -1;

	for (size_t i = kc_cluster_nodes(brokers->cluster, &nodes); i-- > 0;)
		if (nodes[i].id > last && (next < 0 || nodes[i].id < next))
			next = nodes[i].id;
	return next;
}

int lg_brokers_add_all(struct lg_brokers *brokers, struct kt_err *err)
{
	struct kt_err why = {0};

	if (brokers->control)
		return lg_brokers_add(brokers, next_id(brokers, -1), err);
	for (int32_t id = -1; brokers->n < brokers->nodes && (id = next_id(brokers, id)) >= 0;)
		if (lg_brokers_add(brokers, id, &why))
			return kt_fail(err, brokers->nodes > 1 ? KT_EUSAGE : why.code,
				       "cannot measure every broker: broker %d cannot be reached: %s", (int)id,
				       why.text);
	if (brokers->n < brokers->nodes)
		return kt_fail(err, KT_EPEER, "the cluster's list of brokers has changed, or has an invalid id");
	return check_none_fenced(brokers, err);
}

/* Waits until the broker's last Produce or Fetch is old enough. A new one ends the wait with an error. */
static int watch(struct lg_brokers *brokers, struct lg_broker *broker, struct kt_err *err)
{
	json_int_t first = -1, idle_ms = 0;

	for (int64_t end = kc_now_ms() + UNUSED_MS; !err->code && idle_ms < UNUSED_MS && kc_now_ms() < end;) {
		json_t *status = lg_agent_call(brokers, broker, LG_AGENT_STATUS, err);
		const json_t *last = json_object_get(status, "lastDataRequest");

		idle_ms = json_is_object(last) && json_object_size(last) > 0 ? lg_integer(last, "ageMs") : UNUSED_MS;
		if (first >= 0 && lg_integer(last, "atNs") != first)
			kt_fail(err, KT_EUSAGE,
				"cannot measure a cluster that is in use: client \"%.100s\" sends %.20s requests to "
				"broker %d, and a switch of the plugin would reach it too; stop the other clients",
				lg_string(last, "clientId"), lg_string(last, "api"), (int)broker->id);
		first = lg_integer(last, "atNs");
		broker->other_requests = lg_integer(status, "otherDataRequests");
		json_decref(status);
		if (!err->code && idle_ms < UNUSED_MS)
			lg_pause(WATCH_EVERY_MS * LG_MS);
	}
	return err->code;
}

int lg_brokers_check_unused(struct lg_brokers *brokers, struct kt_err *err)
{
	LG_FOR_BROKERS (broker, brokers)
		if (!brokers->control && broker->process.has_status && watch(brokers, broker, err))
			break;
	return err->code;
}
