/* FindCoordinator (10): that of a group or a transactional id is one of our brokers. There is no share coordinator,
 * which only brokers ask for. */
#include "fakebroker/cluster/on_demand.h"
#include "fakebroker/config/topicname.h"
#include "fakebroker/request/request.h"
#include "lib/wire/errors.h"

enum { GROUP = 0, TRANSACTION = 1, SHARE = 2, FIRST_BATCHED = 4 };

static const char *topic_of(int8_t type)
{
	return type == TRANSACTION ? FB_TRANSACTIONS_TOPIC : FB_OFFSETS_TOPIC;
}

static int16_t judge(int8_t type)
{
	if (type < GROUP || type > SHARE)
		return KW_ERR_INVALID_REQUEST;
	return type == SHARE ? KW_ERR_COORDINATOR_NOT_AVAILABLE : 0;
}

static const char *message_of(const struct fb_request *req, int8_t type, int16_t error)
{
	switch (error) {
	case 0:
		return req->version < FIRST_BATCHED ? "NONE" : "";
	case KW_ERR_COORDINATOR_NOT_AVAILABLE:
		return type == SHARE ? "This broker has no share coordinator."
				     : "The coordinator is not available.";
	default:
		return "This most likely occurs because of a request being malformed by the client library or the "
		       "message was sent to an incompatible broker. See the broker logs for more details.";
	}
}

static void find(struct fb_request *req, struct kw_str key, int8_t type,
		 struct kw_FindCoordinatorResponse_Coordinator *out)
{
	const struct fb_partition *partition = fb_coordinator_partition(req->cluster, topic_of(type), key);
	const struct fb_node *node = partition ? fb_cluster_node(req->cluster, partition->leader) : NULL;

	out->key = key;
	out->errorCode = judge(type);
	if (!out->errorCode && !node)
		out->errorCode = KW_ERR_COORDINATOR_NOT_AVAILABLE;
	out->errorMessage = kw_str(message_of(req, type, out->errorCode));
	out->nodeId = out->errorCode ? -1 : node->id;
	out->port = -1;
	if (!out->errorCode)
		fb_request_node_address(req, node, &out->host, &out->port);
}

static void answer_one(struct fb_request *req)
{
	const struct kw_FindCoordinatorRequest *body = req->body;
	struct kw_FindCoordinatorResponse *response = req->response;
	struct kw_FindCoordinatorResponse_Coordinator one;

	kw_set_defaults(&kw_FindCoordinatorResponse_Coordinator_struct, &one);
	find(req, body->key, body->keyType, &one);
	response->errorCode = one.errorCode;
	response->errorMessage = one.errorMessage;
	response->nodeId = one.nodeId;
	response->host = one.host;
	response->port = one.port;
}

static bool answer_all(struct fb_request *req)
{
	const struct kw_FindCoordinatorRequest *body = req->body;
	struct kw_FindCoordinatorResponse *response = req->response;

	if (!FB_RESPONSE_ARRAY(req, response->coordinators, kw_FindCoordinatorResponse_Coordinator_struct,
			       body->coordinatorKeys.n))
		return false;
	for (int32_t i = 0; i < body->coordinatorKeys.n; i++)
		find(req, body->coordinatorKeys.v[i], body->keyType, &response->coordinators.v[i]);
	return true;
}

enum fb_outcome fb_find_coordinator(struct fb_request *req)
{
	const struct kw_FindCoordinatorRequest *body = req->body;
	bool ok = true;

	if (body->keyType == GROUP || body->keyType == TRANSACTION)
		fb_topic_ensure(req->cluster, req->node, topic_of(body->keyType));
	pthread_rwlock_rdlock(&req->cluster->lock);
	if (req->version < FIRST_BATCHED)
		answer_one(req);
	else
		ok = answer_all(req);
	pthread_rwlock_unlock(&req->cluster->lock);
	return ok ? FB_REPLY : FB_CLOSE;
}
