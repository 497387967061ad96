/* Shared by ShareFetch and ShareAcknowledge, which both carry acknowledgements. */
#ifndef KASSAY_FAKEBROKER_API_SHARE_H
#define KASSAY_FAKEBROKER_API_SHARE_H

#include "fakebroker/api/group.h"
#include "fakebroker/group/share_acquire.h"

struct fb_share_request {
	struct fb_request *req;
	struct fb_group_call call;
	struct kw_str group_id, member_id;
	bool renews; /* IsRenewAck */
	struct fb_share_settings settings;
};

/* Checks the feature and the ids, and reads the settings. After fb_group_begin(), like the next function. */
int16_t fb_share_request_check(struct fb_share_request *request);
/* Validates and applies one partition's acknowledgements. Sets or clears request->call.message. */
int16_t fb_share_request_acknowledge(struct fb_share_request *request, struct kw_uuid topic, int32_t index,
				     const struct fb_share_ack *acks, int32_t n);

/* Replaces the body of a ShareFetch by one that names every partition of its session. Rules and the authorizer can
 * then remove partitions as from any request; those stay in the session, but are not read. It must precede the
 * handler, under no lock. False without memory. */
bool fb_share_fetch_expand(struct fb_request *req);

#endif
