/* UnregisterBroker (64). */
#include "fakebroker/request/request.h"
#include "lib/wire/errors.h"

enum fb_outcome fb_unregister_broker(struct fb_request *req)
{
	const struct kw_UnregisterBrokerRequest *body = req->body;
	struct kw_UnregisterBrokerResponse *response = req->response;
	struct fb_broker *broker;

	pthread_rwlock_wrlock(&req->cluster->lock);
	broker = fb_cluster_broker(req->cluster, body->brokerId);
	if (broker && !broker->own) {
		fb_cluster_unregister(req->cluster, body->brokerId);
	} else if (!broker) {
		/* One of our own would register again at once. */
		response->errorCode = KW_ERR_BROKER_ID_NOT_REGISTERED;
		response->errorMessage = kw_str(fb_release_before(req->cluster->release, "4.0") ? "" :
						kw_sprintf(&req->arena, "Broker ID %d is not currently registered",
							   body->brokerId));
	}
	pthread_rwlock_unlock(&req->cluster->lock);
	return FB_REPLY;
}
