#include "fakebroker/group/share.h"

#include <sys/param.h>

#include "fakebroker/base/mutants.h"
#include "lib/config/parse.h"
#include "fakebroker/group/consumer.h"
#include "fakebroker/group/share_partition.h"
#include "fakebroker/group/subscription.h"

bool fb_share_enabled(const struct fb_group_call *call)
{
	return call->groups->cluster->levels.v[FB_SHARE_VERSION] > 0;
}

int16_t fb_share_check_member_id(struct fb_group_call *call, struct kw_str id)
{
	if (id.n > 0 && id.n <= FB_SHARE_MEMBER_ID_MAX)
		return 0;
	return fb_group_reject(call, KW_ERR_INVALID_REQUEST, "Invalid member id in the request.");
}

static struct fb_group *new_group(struct fb_groups *groups, struct kw_str id)
{
	struct fb_group *group = fb_group_new(groups, id);

	if (!group)
		return NULL;
	group->type = FB_GROUP_SHARE;
	group->epoch = group->assignment_epoch = fb_release_before(groups->cluster->release, "4.3") ? 0 : 1;
	if (fb_group_set_str(&groups->memory, &group->protocol_type, kw_str("share")))
		return group;
	fb_group_free(group);
	return NULL;
}

int16_t fb_share_open(struct fb_group_call *call, struct kw_str id, bool create, struct fb_group **group)
{
	*group = NULL;
	if (!fb_share_enabled(call))
		return KW_ERR_UNSUPPORTED_VERSION;
	if (id.n == 0)
		return KW_ERR_INVALID_GROUP_ID;
	if (fb_group_open(call, id, group))
		return KW_ERR_NOT_COORDINATOR;
	if (*group && (*group)->type == FB_GROUP_SHARE)
		return 0;
	if (*group || !create)
		return fb_group_reject(call, KW_ERR_GROUP_ID_NOT_FOUND, "Group %.*s %s.", FB_STR(id),
				       *group ? "is not a share group" : "not found");
	*group = new_group(call->groups, id);
	return *group ? 0 : KW_ERR_UNKNOWN_SERVER_ERROR;
}

int16_t fb_share_open_empty(struct fb_group_call *call, struct kw_str id, bool create, struct fb_group **group)
{
	int16_t error = fb_share_open(call, id, create, group);

	if (error || fb_group_is_empty(*group) || fb_mutant(FB_M_SHARE_ACTIVE_GROUP_ALTERED))
		return error;
	return fb_group_reject(call, KW_ERR_NON_EMPTY_GROUP, "The group is not empty.");
}

/* ---- assignment ---- */

/* Partitions that are added to a topic start at 0, so that their first records are not skipped. */
static bool initialize_topic(struct fb_group *group, const struct fb_topic *topic)
{
	int64_t start = fb_share_has_topic(group, topic) ? 0 : FB_SHARE_UNSET;

	for (int32_t i = 0; i < topic->npartitions; i++)
		if (!fb_share_find(group, topic->partitions[i]) &&
		    !fb_share_initialize(group, topic->partitions[i], start))
			return false;
	return true;
}

/* A topic's subscribers get consecutive ranges, oldest member first. Each gets at least one partition, so they share
 * partitions if they outnumber them. Kafka's assignor also covers all partitions evenly, but chooses others. */
static void assign_topic(const struct fb_member *member, const struct fb_partition_id *last,
			 struct fb_partition_set *assignment)
{
	int32_t partitions = last->index + 1, subscribers = 1, rank = 0, first, end;

	FB_HASH_EACH (other, member->group->members) {
		if (other == member)
			rank = subscribers - 1;
		else
			subscribers += fb_set_find(&other->resolved, last) != NULL;
	}
	first = rank * partitions / subscribers;
	end = MAX((rank + 1) * partitions / subscribers, first + 1);
	for (int32_t index = first; index < end; index++)
		fb_set_add(assignment, last->topic, &index, 1);
}

/* Moves the member to the group's epoch. False without memory. */
static bool assign(const struct fb_group_call *call, struct fb_member *member, bool *reassigned)
{
	const struct fb_partition_set *topics = &member->resolved;
	struct fb_partition_set assignment;
	size_t total = 0;

	for (int32_t i = 0; i < topics->n; i++)
		total += (size_t)topics->v[i].index + 1;
	if (!fb_set_init(&assignment, total, call->arena))
		return false;
	for (int32_t i = 0; i < topics->n; i++) {
		if (!initialize_topic(member->group, fb_topic_find_id(call->groups->cluster, topics->v[i].topic)))
			return false;
		assign_topic(member, &topics->v[i], &assignment);
	}
	*reassigned = !fb_set_equal(&assignment, &member->assigned);
	member->previous_epoch = member->epoch;
	member->epoch = member->group->assignment_epoch = member->group->epoch;
	return fb_set_store(&call->groups->memory, &member->assigned, &assignment);
}

static struct kw_ShareGroupHeartbeatResponse_Assignment *export_assignment(const struct fb_member *member,
									   struct kw_arena *arena)
{
	int32_t n;
	const struct fb_topic_run *runs = fb_set_runs(&member->assigned, arena, &n);
	struct kw_ShareGroupHeartbeatResponse_Assignment *out = kw_alloc(arena, sizeof *out);
	struct kw_ShareGroupHeartbeatResponse_TopicPartitions *topics = kw_alloc(arena, (size_t)n * sizeof *topics);

	if (arena->failed)
		return NULL;
	for (int32_t i = 0; i < n; i++)
		topics[i] = (struct kw_ShareGroupHeartbeatResponse_TopicPartitions){
			.topicId = runs[i].topic, .partitions = {runs[i].indexes, runs[i].n}};
	*out = (struct kw_ShareGroupHeartbeatResponse_Assignment){.topicPartitions = {topics, n}};
	return out;
}

/* ---- heartbeats ---- */

static int16_t check_epoch(struct fb_group_call *call, const struct fb_member *member, int32_t epoch)
{
	if (epoch <= FB_EPOCH_JOIN || epoch == member->epoch || epoch == member->previous_epoch)
		return 0;
	return fb_group_reject(call, KW_ERR_FENCED_MEMBER_EPOCH,
			       "The share group member has a %s member epoch (%d) than the one known by the group "
			       "coordinator (%d). The member must abandon all its partitions and rejoin.",
			       epoch > member->epoch ? "greater" : "smaller", epoch, member->epoch);
}

static int16_t admit(struct fb_group_call *call, struct fb_group *group,
		     const struct kw_ShareGroupHeartbeatRequest *request, struct fb_member **member)
{
	int limit = (int)fb_group_config(call, "group.share.max.size", 0);

	*member = fb_member_find(group, request->memberId);
	if (*member)
		return check_epoch(call, *member, request->memberEpoch);
	if (request->memberEpoch != FB_EPOCH_LEAVE && fb_group_size(group) >= limit)
		return fb_group_reject(call, KW_ERR_GROUP_MAX_SIZE_REACHED,
				       "The share group has reached its maximum capacity of %d members.", limit);
	if (request->memberEpoch != FB_EPOCH_JOIN)
		return fb_group_reject(call, KW_ERR_UNKNOWN_MEMBER_ID, "Member %.*s is not a member of group %.*s.",
				       FB_STR(request->memberId), FB_STR(group->id));
	*member = fb_member_new(group, request->memberId, KW_NULL_STR, false);
	return *member ? 0 : KW_ERR_UNKNOWN_SERVER_ERROR;
}

/* Null fields are unchanged since the last heartbeat. False without memory. */
static bool update_member(const struct fb_group_call *call, struct fb_member *member,
			  const struct kw_ShareGroupHeartbeatRequest *request)
{
	bool changed = false;

	if (request->subscribedTopicNames.n >= 0 &&
	    !fb_member_set_topics(member, request->subscribedTopicNames.v, request->subscribedTopicNames.n, &changed))
		return false;
	if ((changed && !fb_member_resolve(member, &changed)) || !fb_group_resolve_all(member->group, &changed))
		return false;
	member->group->epoch += changed;
	member->session_ms = fb_group_setting(call, request->groupId, "group.share.session.timeout.ms");
	if (!fb_mutant(FB_M_SHARE_MEMBER_NEVER_EXPIRES))
		fb_consumer_touch(member);
	return fb_member_set_client(member, call) &&
	       (request->rackId.n < 0 || fb_group_set_str(&call->groups->memory, &member->rack, request->rackId));
}

int16_t fb_share_heartbeat(struct fb_group_call *call, const struct kw_ShareGroupHeartbeatRequest *request,
			   struct kw_ShareGroupHeartbeatResponse *response)
{
	struct fb_group *group;
	struct fb_member *member;
	bool reassigned = false;
	int16_t error = fb_share_open(call, request->groupId, request->memberEpoch == FB_EPOCH_JOIN, &group);

	if (!error)
		error = admit(call, group, request, &member);
	if (error)
		return error;
	response->memberId = request->memberId;
	if (request->memberEpoch == FB_EPOCH_LEAVE) {
		response->memberEpoch = FB_EPOCH_LEAVE;
		fb_consumer_remove(member);
		return 0;
	}
	if (!update_member(call, member, request) ||
	    (member->epoch != group->epoch && !assign(call, member, &reassigned))) {
		fb_consumer_remove(member);
		return KW_ERR_UNKNOWN_SERVER_ERROR;
	}
	response->memberEpoch = member->epoch;
	response->heartbeatIntervalMs = fb_group_setting(call, group->id, "group.share.heartbeat.interval.ms");
	if (reassigned || (request->subscribedTopicNames.n >= 0 && !fb_mutant(FB_M_SHARE_ASSIGNMENT_SENT_ONCE)))
		response->assignment = export_assignment(member, call->arena);
	return 0;
}
