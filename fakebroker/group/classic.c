/* State transitions and timers of classic groups. */
#include "fakebroker/group/classic.h"

#include "fakebroker/cluster/log_line.h"
#include "lib/config/parse.h"
#include "fakebroker/group/subscription.h"

static void enter_state(struct fb_group *group, enum fb_classic_state state)
{
	group->state = state;
	group->state_since = group->groups->now;
	if (state == FB_EMPTY)
		group->empty_since = group->groups->clock;
	fb_log_line(KASSAY_INFO, "group %.*s: state %s, generation %d, %d members", FB_STR(group->id),
		    fb_group_state_name(group), group->epoch, fb_group_size(group));
	fb_group_wake(group);
}

static void session_expired(void *arg)
{
	struct fb_member *member = arg;

	if (member->joining || member->syncing) {
		fb_classic_touch(member);
		return;
	}
	fb_log_line(KASSAY_INFO, "group %.*s: the session of member %.*s expired", FB_STR(member->group->id),
		    FB_STR(member->id));
	fb_classic_remove(member);
}

void fb_classic_touch(struct fb_member *member)
{
	fb_groups_after(member->group->groups, &member->session, member->session_ms, session_expired, member);
}

void fb_classic_remove(struct fb_member *member)
{
	struct fb_group *group = member->group;
	bool reserved = member->reserved;

	fb_member_free(member);
	if (!reserved || group->state == FB_PREPARING_REBALANCE)
		fb_classic_rebalance(group);
}

void fb_classic_leave(struct fb_member *member)
{
	struct fb_group *group = member->group;

	fb_member_free(member);
	if (group->state != FB_EMPTY)
		fb_classic_rebalance(group);
}

struct kw_str fb_classic_vote(const struct fb_group *group)
{
	const struct fb_member *first = group->members;
	bool eligible[FB_MAX_PROTOCOLS];
	int32_t votes[FB_MAX_PROTOCOLS] = {0}, winner = 0;

	for (int32_t i = 0; i < first->nprotocols; i++)
		eligible[i] = fb_group_supports(group, first->protocols[i].name);
	FB_HASH_EACH (member, group->members) {
		for (int32_t i = 0; i < member->nprotocols; i++) {
			const struct fb_join_protocol *choice = fb_member_protocol(first, member->protocols[i].name);

			if (choice && eligible[choice - first->protocols]) {
				votes[choice - first->protocols]++;
				break;
			}
		}
	}
	for (int32_t i = 1; i < first->nprotocols; i++)
		if (votes[i] > votes[winner])
			winner = i;
	return first->protocols[winner].name;
}

/* ---- the join phase ---- */

static void sync_phase_expired(void *arg)
{
	struct fb_group *group = arg;
	int32_t before = fb_group_size(group);

	FB_HASH_EACH (member, group->members)
		if (!member->synced)
			fb_member_free(member);
	if (fb_group_size(group) < before)
		fb_classic_rebalance(group);
}

/* The leader must be a member that rejoined. */
static bool elect_leader(struct fb_group *group)
{
	if (group->leader && group->leader->joining)
		return true;
	FB_HASH_EACH (member, group->members) {
		if (member->joining) {
			group->leader = member;
			return true;
		}
	}
	return false;
}

static void begin_generation(struct fb_group *group)
{
	group->epoch++;
	FB_HASH_EACH (member, group->members) {
		member->joining = member->synced = false;
		member->epoch = group->epoch;
		fb_classic_touch(member);
	}
	fb_groups_after(group->groups, &group->phase, fb_group_rebalance_timeout(group), sync_phase_expired, group);
	enter_state(group, group->members ? FB_COMPLETING_REBALANCE : FB_EMPTY);
}

/* Static members that did not rejoin stay until their sessions expire. */
static void end_join_phase(void *arg)
{
	struct fb_group *group = arg;

	group->delaying = false;
	FB_HASH_EACH (member, group->members)
		if (!member->joining && member->instance_id.n < 0)
			fb_member_free(member);
	/* Without memory the blocked joins must still end. */
	if (group->members && !fb_group_set_str(&group->groups->memory, &group->protocol, fb_classic_vote(group)))
		FB_HASH_EACH (member, group->members)
			fb_member_free(member);
	if (!group->members || elect_leader(group))
		begin_generation(group);
	else
		fb_groups_after(group->groups, &group->phase, fb_group_rebalance_timeout(group), end_join_phase, group);
}

/* Continues where the last call stopped, so that a whole rebalance takes linear time. */
static bool all_joined(struct fb_group *group)
{
	for (int pass = 0; pass < 2; pass++) {
		while (group->awaited && group->awaited->joining)
			group->awaited = group->awaited->hh.next;
		if (group->awaited)
			return false;
		group->awaited = pass == 0 ? group->members : NULL;
	}
	return true;
}

static void end_sync_phase(struct fb_group *group, enum fb_classic_state next)
{
	FB_HASH_EACH (member, group->members) {
		if (member->syncing)
			fb_classic_touch(member);
		member->syncing = false;
		if (group->state == FB_COMPLETING_REBALANCE && next != FB_STABLE)
			fb_group_set_str(&group->groups->memory, &member->assignment, kw_str(""));
	}
	enter_state(group, next);
}

void fb_classic_rebalance(struct fb_group *group)
{
	/* Kafka ends an empty group's first join phase on a timer, even of 0 ms, and so ignores reserved ids. */
	bool awaits_reserved = group->reserved && group->state != FB_EMPTY;

	if (group->state != FB_PREPARING_REBALANCE) {
		end_sync_phase(group, FB_PREPARING_REBALANCE);
		fb_groups_after(group->groups, &group->phase, fb_group_rebalance_timeout(group), end_join_phase, group);
	}
	if (!group->delaying && !awaits_reserved && all_joined(group))
		end_join_phase(group);
}

void fb_classic_delay(struct fb_member *member, int64_t delay_ms)
{
	struct fb_group *group = member->group;
	int64_t left;

	if (!group->delaying)
		enter_state(group, FB_PREPARING_REBALANCE);
	if (!group->delaying || member->rebalance_ms > group->delay_limit)
		group->delay_limit = member->rebalance_ms;
	group->delaying = true;
	left = group->state_since + group->delay_limit - group->groups->now;
	fb_groups_after(group->groups, &group->phase, delay_ms < left ? delay_ms : left, end_join_phase, group);
}

/* ---- Heartbeat and SyncGroup ---- */

int16_t fb_classic_heartbeat(struct fb_member *member)
{
	fb_classic_touch(member);
	return member->group->state == FB_PREPARING_REBALANCE ? KW_ERR_REBALANCE_IN_PROGRESS : 0;
}

/* Kafka writes subscriptions and assignments as one record, which must fit into a batch. */
static bool fits_one_record(const struct fb_group *group)
{
	int64_t size = 0;

	FB_HASH_EACH (member, group->members)
		size += (int64_t)member->id.n + member->assignment.n +
			fb_member_protocol(member, group->protocol)->metadata.n;
	return size <=
	       fb_partition_settings(fb_group_partition(group->groups->cluster, group->id))->conf.maxMessageBytes;
}

static bool store_assignments(struct fb_group *group, const struct kw_SyncGroupRequest *request)
{
	struct fb_group_memory *memory = &group->groups->memory;

	FB_HASH_EACH (member, group->members) {
		fb_group_release(memory, member->assignment.s);
		member->assignment = (struct kw_str){0};
	}
	for (int32_t i = 0; i < request->assignments.n; i++) {
		struct fb_member *member = fb_member_find(group, request->assignments.v[i].memberId);

		if (member && !fb_group_set_str(memory, &member->assignment,
						fb_bytes_as_str(request->assignments.v[i].assignment)))
			return false;
	}
	return fits_one_record(group);
}

int16_t fb_classic_sync_result(const struct fb_group_call *call, const struct fb_member *member,
			       struct kw_SyncGroupResponse *response)
{
	const struct fb_group *group = member->group;

	if (member->syncing)
		return FB_GROUP_BLOCKED;
	if (group->type != FB_GROUP_CLASSIC || group->assignment_epoch != group->epoch)
		return KW_ERR_REBALANCE_IN_PROGRESS;
	response->protocolType = kw_str_dup(call->arena, group->protocol_type);
	response->protocolName = kw_str_dup(call->arena, group->protocol);
	response->assignment = fb_str_as_bytes(kw_str_dup(call->arena, member->assignment));
	return 0;
}

int16_t fb_classic_sync(const struct fb_group_call *call, struct fb_member *member,
			const struct kw_SyncGroupRequest *request, struct kw_SyncGroupResponse *response)
{
	struct fb_group *group = member->group;

	if (group->state == FB_PREPARING_REBALANCE)
		return KW_ERR_REBALANCE_IN_PROGRESS;
	member->synced = true;
	member->syncing = group->state == FB_COMPLETING_REBALANCE;
	if (member->syncing && member == group->leader) {
		if (!store_assignments(group, request)) {
			fb_classic_rebalance(group);
			return KW_ERR_UNKNOWN_SERVER_ERROR;
		}
		group->assignment_epoch = group->epoch;
		end_sync_phase(group, FB_STABLE);
	}
	return fb_classic_sync_result(call, member, response);
}
