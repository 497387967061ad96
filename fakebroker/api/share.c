#include "fakebroker/api/share.h"

#include "fakebroker/group/share.h"

int16_t fb_share_request_check(struct fb_share_request *request)
{
	if (!fb_share_enabled(&request->call))
		return KW_ERR_UNSUPPORTED_VERSION;
	if (request->group_id.n < 0)
		return fb_group_reject(&request->call, KW_ERR_INVALID_REQUEST, "Invalid group id in the request.");
	request->settings = fb_share_settings(&request->call, request->group_id);
	return fb_share_check_member_id(&request->call, request->member_id);
}

static bool is_well_formed(const struct fb_share_ack *ack, int64_t previous_last, bool renews)
{
	if (ack->first > ack->last || ack->first < previous_last || ack->ntypes == 0)
		return false;
	if (ack->ntypes > 1 && ack->last - (ack->ntypes - 1) != ack->first)
		return false;
	for (int32_t i = 0; i < ack->ntypes; i++)
		if (ack->types[i] < FB_ACK_GAP || ack->types[i] > (renews ? FB_ACK_RENEW : FB_ACK_REJECT))
			return false;
	return true;
}

int16_t fb_share_request_acknowledge(struct fb_share_request *request, struct kw_uuid topic, int32_t index,
				     const struct fb_share_ack *acks, int32_t n)
{
	struct fb_group_call *call = &request->call;
	const struct fb_partition *partition;
	struct fb_share_partition *share;
	int16_t error = fb_group_resolve(request->req, &topic, KW_NULL_STR, index, &partition);

	call->message = NULL;
	if (error == KW_ERR_UNKNOWN_TOPIC_ID)
		return error;
	for (int32_t i = 0; i < n; i++)
		if (!is_well_formed(&acks[i], i > 0 ? acks[i - 1].last : -1, request->renews))
			return KW_ERR_INVALID_REQUEST;
	if (error || n == 0)
		return error;
	share = fb_share_find(fb_group_find(call->groups, request->group_id), partition);
	/* Kafka returns this on a former leader too, not NOT_LEADER_OR_FOLLOWER. */
	if (!share || share->loaded_by != call->node)
		return KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
	share->settings = request->settings;
	return fb_share_apply_acks(call, share, request->member_id, acks, n);
}
