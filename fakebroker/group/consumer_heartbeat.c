/* ConsumerGroupHeartbeat: joining, fencing and leaving. */
#include "lib/config/parse.h"
#include "fakebroker/group/consumer.h"
#include "fakebroker/group/migration.h"
#include "fakebroker/group/subscription.h"

struct heartbeat {
	struct fb_group_call *call;
	const struct kw_ConsumerGroupHeartbeatRequest *request;
	struct kw_ConsumerGroupHeartbeatResponse *response;
	struct fb_group *group;
	struct fb_member *member;
	const struct fb_partition_set *owned; /* NULL: not reported */
};

static int16_t open_group(struct heartbeat *beat)
{
	struct kw_str id = beat->request->groupId;
	int32_t epoch = beat->request->memberEpoch;
	int16_t error = fb_group_open(beat->call, id, &beat->group);

	if (error || (beat->group && beat->group->type == FB_GROUP_CONSUMER))
		return error;
	if (beat->group && (epoch != FB_EPOCH_JOIN || beat->group->type == FB_GROUP_SHARE))
		return fb_group_reject(beat->call, KW_ERR_GROUP_ID_NOT_FOUND, "Group %.*s is not a consumer group.",
				       FB_STR(id));
	if (epoch != FB_EPOCH_JOIN)
		return fb_group_reject(beat->call, KW_ERR_GROUP_ID_NOT_FOUND, "%s %.*s not found.",
				       epoch < 0 ? "Group" : "Consumer group", FB_STR(id));
	if (!beat->group)
		beat->group = fb_group_new(beat->call->groups, id);
	return beat->group ? fb_migration_upgrade(beat->call, beat->group) : KW_ERR_UNKNOWN_SERVER_ERROR;
}

static int16_t identify(struct heartbeat *beat)
{
	struct kw_str id = beat->request->memberId, instance = beat->request->instanceId;
	int16_t error = fb_member_identify(beat->group, id, instance, &beat->member);

	if (!error)
		return 0;
	if (error == KW_ERR_FENCED_INSTANCE_ID)
		return fb_group_reject(
			beat->call, error, "Static member %.*s with instance id %.*s was fenced by member %.*s.",
			FB_STR(id), FB_STR(instance), FB_STR(fb_member_find_static(beat->group, instance)->id));
	if (instance.n >= 0)
		return fb_group_reject(beat->call, error, "Instance id %.*s is unknown.", FB_STR(instance));
	return fb_group_reject(beat->call, error, "Member %.*s is not a member of group %.*s.", FB_STR(id),
			       FB_STR(beat->group->id));
}

/* A static member that leaves temporarily keeps its partitions until its session expires. */
static void leave(struct heartbeat *beat)
{
	struct fb_member *member = beat->member;

	beat->response->memberId = beat->request->memberId;
	beat->response->memberEpoch = beat->request->memberEpoch;
	if (beat->request->memberEpoch == FB_EPOCH_LEAVE) {
		fb_consumer_remove(member);
		return;
	}
	member->epoch = FB_EPOCH_STATIC_LEAVE;
	fb_set_clear(&beat->call->groups->memory, &member->revoking);
	fb_timer_cancel(&beat->call->groups->timers, &member->revocation);
}

static int16_t admit(struct heartbeat *beat)
{
	struct kw_str instance = beat->request->instanceId;
	struct kw_str id =
		beat->request->memberId.n > 0 ? beat->request->memberId : fb_consumer_new_id(beat->call->arena);
	struct fb_member *old = fb_member_find_static(beat->group, instance);

	if (old && old->epoch != FB_EPOCH_STATIC_LEAVE && !fb_member_is_classic(old))
		return fb_group_reject(
			beat->call, KW_ERR_UNRELEASED_INSTANCE_ID,
			"Static member %.*s with instance id %.*s cannot join the group because the instance id "
			"is owned by %.*s member.",
			FB_STR(id), FB_STR(instance), FB_STR(old->id));
	if (fb_member_find(beat->group, id))
		return identify(beat);
	if (!old && fb_consumer_check_room(beat->call, beat->group))
		return KW_ERR_GROUP_MAX_SIZE_REACHED;
	beat->member = old ? fb_member_replace(old, id) : fb_member_new(beat->group, id, instance, false);
	return beat->member ? 0 : KW_ERR_UNKNOWN_SERVER_ERROR;
}

static int16_t check_epoch(const struct heartbeat *beat)
{
	const struct fb_member *member = beat->member;
	int32_t epoch = beat->request->memberEpoch;

	if (epoch == FB_EPOCH_JOIN || epoch == member->epoch)
		return 0;
	/* The response with the new epoch may have been lost. */
	if (epoch < member->epoch && epoch == member->previous_epoch && beat->owned &&
	    fb_set_common(beat->owned, &member->assigned) == beat->owned->n)
		return 0;
	return fb_group_reject(beat->call, KW_ERR_FENCED_MEMBER_EPOCH,
			       "The consumer group member has a %s member epoch (%d) than the one known by the group "
			       "coordinator (%d). The member must abandon all its partitions and rejoin.",
			       epoch > member->epoch ? "greater" : "smaller", epoch, member->epoch);
}

static bool read_owned(struct heartbeat *beat, struct fb_partition_set *owned)
{
	const struct kw_ConsumerGroupHeartbeatRequest_TopicPartitions *topics = beat->request->topicPartitions.v;
	int32_t ntopics = beat->request->topicPartitions.n;
	size_t total = 0;

	for (int32_t i = 0; i < ntopics; i++)
		total += (size_t)topics[i].partitions.n;
	if (!fb_set_init(owned, total, beat->call->arena))
		return false;
	for (int32_t i = 0; i < ntopics; i++)
		fb_set_add(owned, topics[i].topicId, topics[i].partitions.v, topics[i].partitions.n);
	fb_set_sort(owned);
	beat->owned = ntopics >= 0 ? owned : NULL;
	return true;
}

/* Null fields are unchanged since the last heartbeat. */
static bool update_field(const struct heartbeat *beat, struct kw_str *field, struct kw_str value)
{
	return value.n < 0 || fb_group_set_str(&beat->call->groups->memory, field, value);
}

static bool update_member(const struct heartbeat *beat, bool *changed)
{
	const struct kw_ConsumerGroupHeartbeatRequest *request = beat->request;
	struct fb_member *member = beat->member;

	member->nprotocols = 0;
	member->session_ms = fb_group_setting(beat->call, beat->group->id, "group.consumer.session.timeout.ms");
	if (request->rebalanceTimeoutMs != -1)
		member->rebalance_ms = request->rebalanceTimeoutMs;
	*changed = (request->subscribedTopicRegex.n >= 0 && !kw_str_eq(request->subscribedTopicRegex, member->regex)) ||
		   (request->serverAssignor.n >= 0 && !kw_str_eq(request->serverAssignor, member->assignor));
	if (request->subscribedTopicNames.n >= 0 &&
	    !fb_member_set_topics(member, request->subscribedTopicNames.v, request->subscribedTopicNames.n, changed))
		return false;
	if (beat->call->groups->cluster->authorizer && !update_field(beat, &member->principal, beat->call->principal))
		return false;
	return update_field(beat, &member->regex, request->subscribedTopicRegex) &&
	       update_field(beat, &member->assignor, request->serverAssignor) &&
	       update_field(beat, &member->rack, request->rackId) && fb_member_set_client(member, beat->call);
}

static struct kw_ConsumerGroupHeartbeatResponse_Assignment *export_assignment(const struct heartbeat *beat)
{
	struct kw_arena *arena = beat->call->arena;
	int32_t n;
	const struct fb_topic_run *runs = fb_set_runs(&beat->member->assigned, arena, &n);
	struct kw_ConsumerGroupHeartbeatResponse_Assignment *assignment = kw_alloc(arena, sizeof *assignment);
	struct kw_ConsumerGroupHeartbeatResponse_TopicPartitions *topics = kw_alloc(arena, (size_t)n * sizeof *topics);

	if (arena->failed)
		return NULL;
	for (int32_t i = 0; i < n; i++) {
		topics[i].topicId = runs[i].topic;
		topics[i].partitions.v = runs[i].indexes;
		topics[i].partitions.n = runs[i].n;
	}
	assignment->topicPartitions.v = topics;
	assignment->topicPartitions.n = n;
	return assignment;
}

/* Clients send all fields when they join and after an error, and then need the assignment again. */
static bool is_full_request(const struct kw_ConsumerGroupHeartbeatRequest *request)
{
	return request->rebalanceTimeoutMs != -1 && request->topicPartitions.n >= 0 &&
	       (request->subscribedTopicNames.n >= 0 || request->subscribedTopicRegex.n >= 0);
}

static int16_t advance(struct heartbeat *beat)
{
	bool changed, reassigned;

	if (!update_member(beat, &changed) ||
	    !fb_consumer_advance(beat->call, beat->member, changed, beat->owned, &reassigned)) {
		fb_consumer_remove(beat->member);
		return KW_ERR_UNKNOWN_SERVER_ERROR;
	}
	beat->response->memberId = kw_str_dup(beat->call->arena, beat->member->id);
	beat->response->memberEpoch = beat->member->epoch;
	beat->response->heartbeatIntervalMs =
		fb_group_setting(beat->call, beat->group->id, "group.consumer.heartbeat.interval.ms");
	if (reassigned || is_full_request(beat->request))
		beat->response->assignment = export_assignment(beat);
	return 0;
}

int16_t fb_consumer_heartbeat(struct fb_group_call *call, const struct kw_ConsumerGroupHeartbeatRequest *request,
			      struct kw_ConsumerGroupHeartbeatResponse *response)
{
	struct heartbeat beat = {.call = call, .request = request, .response = response};
	struct fb_partition_set owned;
	int16_t error = read_owned(&beat, &owned) ? open_group(&beat) : KW_ERR_UNKNOWN_SERVER_ERROR;

	if (!error)
		error = request->memberEpoch == FB_EPOCH_JOIN ? admit(&beat) : identify(&beat);
	if (error)
		return error;
	if (request->memberEpoch < 0) {
		leave(&beat);
		return 0;
	}
	error = check_epoch(&beat);
	return error ? error : advance(&beat);
}
