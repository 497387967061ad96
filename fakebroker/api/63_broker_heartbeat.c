/* BrokerHeartbeat (63): fencing, unfencing and controlled shutdown of foreign brokers. */
#include "fakebroker/request/request.h"
#include "lib/wire/errors.h"

enum fb_outcome fb_broker_heartbeat(struct fb_request *req)
{
	const struct kw_BrokerHeartbeatRequest *body = req->body;
	struct kw_BrokerHeartbeatResponse *response = req->response;
	struct fb_broker *broker;

	response->isFenced = true;
	pthread_rwlock_wrlock(&req->cluster->lock);
	broker = fb_cluster_broker(req->cluster, body->brokerId);
	if (broker && broker->epoch == body->brokerEpoch)
		fb_broker_beat(req->cluster, broker, body, response);
	else
		response->errorCode = KW_ERR_STALE_BROKER_EPOCH;
	pthread_rwlock_unlock(&req->cluster->lock);
	return FB_REPLY;
}
