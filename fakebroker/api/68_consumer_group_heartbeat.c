/* ConsumerGroupHeartbeat (68): validates the request's fields; group/ does the rest. */
#include "fakebroker/api/group.h"
#include "lib/config/parse.h"
#include "fakebroker/group/consumer.h"
#include "lib/text/regex.h"

enum { FIRST_WITH_CLIENT_MEMBER_ID = 1 };

static const char *check_join_fields(const struct kw_ConsumerGroupHeartbeatRequest *body)
{
	if (body->rebalanceTimeoutMs == -1)
		return "RebalanceTimeoutMs must be provided in first request.";
	if (body->topicPartitions.n != 0)
		return "TopicPartitions must be empty when (re-)joining.";
	if (body->subscribedTopicNames.n < 0 && body->subscribedTopicRegex.n < 0)
		return "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.";
	return NULL;
}

/* NULL, or the message of INVALID_REQUEST. */
static const char *check_fields(const struct kw_ConsumerGroupHeartbeatRequest *body, int version)
{
	if (fb_is_blank(body->memberId) &&
	    (version >= FIRST_WITH_CLIENT_MEMBER_ID || body->memberEpoch != FB_EPOCH_JOIN))
		return "MemberId can't be empty.";
	if (fb_is_blank(body->groupId))
		return "GroupId can't be empty.";
	if (fb_is_blank(body->instanceId))
		return "InstanceId can't be empty.";
	if (fb_is_blank(body->rackId))
		return "RackId can't be empty.";
	if (body->memberEpoch == FB_EPOCH_STATIC_LEAVE && body->instanceId.n < 0)
		return "InstanceId can't be null.";
	if (body->memberEpoch < FB_EPOCH_STATIC_LEAVE)
		return "MemberEpoch is invalid.";
	return body->memberEpoch == FB_EPOCH_JOIN ? check_join_fields(body) : NULL;
}

static int16_t check_regex(struct fb_group_call *call, struct kw_str pattern)
{
	struct kt_err err = {0};
	struct kt_regex *regex;

	if (kt_regex_compile(&regex, pattern.s, (size_t)pattern.n, KT_REGEX_WHOLE, &err) < 0)
		return fb_group_reject(call, KW_ERR_INVALID_REGULAR_EXPRESSION,
				       "SubscribedTopicRegex `%.*s` is not a valid regular expression: %s.",
				       FB_STR(pattern), err.text);
	kt_regex_free(regex);
	return 0;
}

static int16_t validate(struct fb_group_call *call, const struct kw_ConsumerGroupHeartbeatRequest *body)
{
	if (!fb_consumer_enabled(call))
		return KW_ERR_UNSUPPORTED_VERSION;
	call->message = check_fields(body, call->version);
	if (call->message)
		return KW_ERR_INVALID_REQUEST;
	if (body->serverAssignor.n >= 0 && fb_consumer_check_assignor(call, body->serverAssignor))
		return KW_ERR_UNSUPPORTED_ASSIGNOR;
	return body->subscribedTopicRegex.n > 0 ? check_regex(call, body->subscribedTopicRegex) : 0;
}

enum fb_outcome fb_consumer_group_heartbeat(struct fb_request *req)
{
	struct kw_ConsumerGroupHeartbeatResponse *response = req->response;
	struct fb_group_call call = fb_group_begin(req);
	int16_t error = validate(&call, req->body);

	response->errorCode = error ? error : fb_consumer_heartbeat(&call, req->body, response);
	response->errorMessage = kw_str(call.message);
	return fb_group_end(req);
}
