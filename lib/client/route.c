/* A hung broker accepts connections and never responds, and it must not use up a deadline while the cluster has moved
 * on. An attempt therefore gets a share of the time, and then the route is looked up again. The share doubles with each
 * timeout, so a broker that is only slow is served in the end. */
#include "lib/client/route.h"

#include <sys/param.h>

#include "lib/client/retry.h"
#include "lib/client/silence.h"
#include "lib/client/wait.h"
#include "lib/wire/errors.h"

/* Any broker can stand in for a silent one at once, but a role takes seconds to move. */
enum { ROLE_SHARE_MS = 2000, DOUBLINGS_MAX = 10, BACKOFF_MS = 50 };
/* CONCURRENT_TRANSACTIONS lasts only until the previous transaction's markers are written. */
enum { MARKERS_BACKOFF_MS = 20 };
enum { WATCH_EVERY_MS = 500, WATCH_LOOKUP_MS = 1000 };
enum { METADATA_MIN = 1, METADATA_FORBIDS_CREATION = 4, FIND_MAX = 3, KEY_GROUP = 0, KEY_TRANSACTION = 1 };

static void adapt_metadata(void *body, int version)
{
	((struct kw_MetadataRequest *)body)->allowAutoTopicCreation = version < METADATA_FORBIDS_CREATION;
}

const struct kw_MetadataResponse *kc_cluster_metadata(struct kc_cluster *cluster, const char *topic, int64_t deadline,
						      struct kw_arena *arena, struct kt_err *err)
{
	struct kw_MetadataRequest_MetadataRequestTopic wanted = {.name = kw_str(topic)};
	struct kw_MetadataRequest body = {.topics = {&wanted, topic ? 1 : 0}};
	struct kc_request request = {.api = KW_API_Metadata,
				     .min_version = METADATA_MIN,
				     .max_version = -1,
				     .body = &body,
				     .adapt = adapt_metadata};
	const struct kw_MetadataResponse *response = kc_cluster_call(cluster, &request, deadline, arena, err);

	return response && kc_cluster_set_brokers(cluster, response, err) == 0 ? response : NULL;
}

/* ---- lookups ---- */

/* Returns a Kafka error code. */
static int leader_of(const struct kw_MetadataResponse *response, int32_t partition, int32_t *id)
{
	const struct kw_MetadataResponse_MetadataResponseTopic *topic = response->topics.v;

	if (response->topics.n < 1)
		return KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
	if (topic->errorCode)
		return topic->errorCode;
	for (int32_t i = 0; i < topic->partitions.n; i++) {
		if (topic->partitions.v[i].partitionIndex != partition)
			continue;
		*id = topic->partitions.v[i].leaderId;
		return *id < 0 ? KW_ERR_LEADER_NOT_AVAILABLE : KW_ERR_NONE;
	}
	return KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
}

static void locate_by_metadata(struct kc_cluster *cluster, struct kc_route route, int64_t deadline,
			       struct kw_arena *arena, int32_t *id, int *code, struct kt_err *err)
{
	const struct kw_MetadataResponse *response =
		kc_cluster_metadata(cluster, route.role == KC_LEADER ? route.name : NULL, deadline, arena, err);

	if (!response)
		return;
	if (route.role == KC_CONTROLLER) {
		*id = kc_cluster_find(cluster, response->controllerId) ? response->controllerId : -1;
		return;
	}
	*code = leader_of(response, route.index, id);
	if (*code)
		kt_fail(err, KT_EPEER, "cannot find the leader of partition %s-%d: %s (%d)", route.name,
			(int)route.index, kw_error_name(*code), *code);
}

static void locate_coordinator(struct kc_cluster *cluster, struct kc_route route, int64_t deadline,
			       struct kw_arena *arena, int32_t *id, int *code, struct kt_err *err)
{
	bool is_group = route.role == KC_GROUP_COORDINATOR;
	struct kw_FindCoordinatorRequest body = {.key = kw_str(route.name),
						 .keyType = is_group ? KEY_GROUP : KEY_TRANSACTION};
	struct kc_request request = {
		.api = KW_API_FindCoordinator, .min_version = is_group ? 0 : 1, .max_version = FIND_MAX, .body = &body};
	const struct kw_FindCoordinatorResponse *response = kc_cluster_call(cluster, &request, deadline, arena, err);

	if (!response)
		return;
	*code = response->errorCode;
	*id = response->nodeId;
	if (*code)
		kt_fail(err, KT_EPEER, "cannot find the coordinator of %s %s: %s (%d)",
			is_group ? "group" : "transactional id", route.name, kw_error_name(*code), *code);
	else
		kc_cluster_set_broker(cluster, response->nodeId, response->host, response->port, err);
}

int kc_cluster_locate(struct kc_cluster *cluster, struct kc_route route, int64_t deadline, int32_t *id, int *code,
		      struct kt_err *err)
{
	struct kt_err why = {0};
	struct kw_arena arena;

	*id = route.role == KC_BROKER ? route.index : -1;
	*code = KW_ERR_NONE;
	kw_arena_init(&arena, 0);
	if (route.role == KC_CONTROLLER || route.role == KC_LEADER)
		locate_by_metadata(cluster, route, deadline, &arena, id, code, &why);
	else if (route.role == KC_GROUP_COORDINATOR || route.role == KC_TRANSACTION_COORDINATOR)
		locate_coordinator(cluster, route, deadline, &arena, id, code, &why);
	kw_arena_fini(&arena);
	return why.code ? kt_fail(err, why.code, "%s", why.text) : 0;
}

enum kt_code kc_topic_failure(int code)
{
	return code == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION || code == KW_ERR_INVALID_TOPIC_EXCEPTION ? KT_EUNKNOWN
												   : KT_EPEER;
}

int kc_cluster_leader(struct kc_cluster *cluster, const char *topic, int32_t partition, int64_t appears,
		      int64_t deadline, struct kc_conn **conn, struct kt_err *err)
{
	for (int64_t since = kc_now_ms();; kc_wait(-1, 0, kc_now_ms() + BACKOFF_MS)) {
		struct kc_route route = {KC_LEADER, topic, partition};
		struct kt_err why = {0};
		int32_t id;
		int code;

		if (kc_cluster_locate(cluster, route, deadline, &id, &code, &why) == 0)
			return kc_cluster_node(cluster, id, deadline, conn, err);
		if ((code != KW_ERR_UNKNOWN_TOPIC_OR_PARTITION && code != KW_ERR_LEADER_NOT_AVAILABLE) ||
		    kc_now_ms() + BACKOFF_MS >= appears || kc_wait_is_cancelled(since))
			return kt_fail(err, code ? kc_topic_failure(code) : why.code, "%s", why.text);
	}
}

/* ---- calls ---- */

struct call {
	struct kc_cluster *cluster;
	const struct kc_request *request;
	int64_t deadline;
	struct kw_arena *arena;
	int timeouts;
	/* Of the last attempt. */
	void *response;
	int code;
	bool used_share; /* it timed out before the deadline */
	struct kt_err err;
};

static int64_t share_deadline(const struct call *call, int64_t share_ms)
{
	int64_t end = kc_now_ms() + (share_ms << MIN(call->timeouts, DOUBLINGS_MAX));

	return kc_cluster_has_several(call->cluster) ? MIN(end, call->deadline) : call->deadline;
}

static int exchange(struct call *call, struct kc_conn *conn, int64_t deadline)
{
	const struct kc_request *request = call->request;
	int version = kc_version(conn, request->api, request->max_version), rc;
	int64_t since = kc_now_ms();

	if (version < 0)
		return kt_fail(&call->err, KT_EVERSION, "the broker does not support %s", kw_api_name(request->api));
	if (version < request->min_version)
		return kt_fail(&call->err, KT_EVERSION, "the broker does not support %s version %d or later",
			       kw_api_name(request->api), request->min_version);
	if (request->adapt)
		request->adapt((void *)request->body, version);
	rc = kc_call(conn, request->api, version, request->body, deadline, call->arena, &call->response, &call->err);
	if (rc == 0)
		call->code = request->error_of ? request->error_of(call->response)
					       : kc_first_error_but(request->api, call->response, request->ignores);
	kc_cluster_note_call(call->cluster, conn, rc, since);
	return rc;
}

static void attempt(struct call *call)
{
	struct kc_conn *conn = NULL;
	int64_t deadline;
	int32_t id;

	if (kc_cluster_locate(call->cluster, call->request->route, call->deadline, &id, &call->code, &call->err))
		return;
	if (id < 0) {
		if (kc_cluster_any(call->cluster, call->deadline, &conn, &call->err))
			return;
		deadline = share_deadline(call, call->request->route.role == KC_ANY_BROKER
							? kc_cluster_patience_ms(call->cluster, conn)
							: ROLE_SHARE_MS);
	} else {
		deadline = share_deadline(call, ROLE_SHARE_MS);
		kc_cluster_node(call->cluster, id, deadline, &conn, &call->err);
	}
	if (conn && call->request->is_patient)
		deadline = call->deadline;
	if (conn && exchange(call, conn, deadline))
		call->response = NULL;
	call->used_share = call->err.code == KT_ETIMEOUT && kc_now_ms() >= deadline;
	call->timeouts += call->used_share;
}

struct role_watch {
	const struct kc_request *request;
	struct kc_canceller outer;
	int64_t look_up_at;
	bool has_moved;
};

/* A timeout would either repeat the request for a slow broker, or notice a failover late, and both overstate an outage.
 * So the wait ends as soon as another broker has the role. */
static bool wait_is_futile(const void *arg)
{
	struct role_watch *watch = (struct role_watch *)arg;
	const struct kc_sticky *sticky = watch->request->sticky;
	int32_t id;
	int code;

	if (watch->has_moved || (watch->outer.cancelled && watch->outer.cancelled(watch->outer.arg)))
		return true;
	if (kc_now_ms() < watch->look_up_at)
		return false;
	watch->look_up_at = INT64_MAX; /* the lookup's own waits call this function too */
	if (kc_cluster_locate(sticky->watcher, watch->request->route, kc_now_ms() + WATCH_LOOKUP_MS, &id, &code,
			      NULL) == 0)
		watch->has_moved = id != *sticky->node;
	watch->look_up_at = kc_now_ms() + WATCH_EVERY_MS;
	return watch->has_moved;
}

static void attempt_sticky(struct call *call)
{
	struct role_watch watch = {.request = call->request, .look_up_at = kc_now_ms() + WATCH_EVERY_MS};
	int32_t *node = call->request->sticky->node;
	struct kc_conn *conn = NULL;

	if (*node >= 0 || kc_cluster_locate(call->cluster, call->request->route, call->deadline, node, &call->code,
					    &call->err) == 0) {
		watch.outer = kc_cancel_waits_if(wait_is_futile, &watch);
		if (kc_cluster_node(call->cluster, *node, share_deadline(call, ROLE_SHARE_MS), &conn, &call->err))
			call->timeouts += call->err.code == KT_ETIMEOUT;
		else if (exchange(call, conn, call->deadline))
			call->response = NULL;
		kc_cancel_waits_if(watch.outer.cancelled, watch.outer.arg);
	}
}

static bool may_pass(const struct call *call)
{
	if (call->code)
		return kc_is_retriable(call->code) || call->code == call->request->also_retries;
	if (call->response)
		return false;
	return call->request->sticky ? call->err.code != KT_EVERSION : kc_is_connection_error(call->err.code);
}

const void *kc_cluster_call(struct kc_cluster *cluster, const struct kc_request *request, int64_t deadline,
			    struct kw_arena *arena, struct kt_err *err)
{
	struct call call = {.cluster = cluster, .request = request, .deadline = deadline, .arena = arena};
	int64_t since = kc_now_ms(), retry_until = MIN(request->retry_until, deadline);

	for (;;) {
		call.response = NULL;
		call.code = KW_ERR_NONE;
		call.used_share = false;
		kt_err_init(&call.err);
		if (request->sticky)
			attempt_sticky(&call);
		else
			attempt(&call);
		if (kc_now_ms() >= deadline || kc_wait_is_cancelled(since))
			break;
		if (call.used_share)
			continue;
		if (!may_pass(&call) || kc_now_ms() + BACKOFF_MS >= retry_until)
			break;
		if (request->sticky && call.code != KW_ERR_CONCURRENT_TRANSACTIONS)
			*request->sticky->node = -1;
		if (request->sticky)
			request->sticky->on_retry(request->sticky->arg, request->api, call.code, &call.err);
		kc_wait(-1, 0,
			kc_now_ms() + (call.code == KW_ERR_CONCURRENT_TRANSACTIONS ? MARKERS_BACKOFF_MS : BACKOFF_MS));
	}
	if (request->code)
		*request->code = call.code;
	if (!call.response && err && !err->code)
		*err = call.err;
	return call.response;
}
