/* Sequences of group operations of both protocols, with arbitrary subscription and assignment bytes and a memory limit.
 * No partition may get two owners through reconciliation, and all memory must be returned. */
#include "fakebroker/fuzz/checked_start.h"
#include "fakebroker/cluster/on_demand.h"
#include "fakebroker/config/topicname.h"
#include "fakebroker/group/classic.h"
#include "fakebroker/group/consumer.h"
#include "fakebroker/group/groups.h"
#include "fakebroker/group/migration.h"

FUZZ_TARGET

enum { JOIN, SYNC, HEARTBEAT, CONSUMER_JOIN, CONSUMER_LEAVE, REMOVE, ADVANCE_CLOCK, NOPERATIONS };
enum { STATIC = 1, NEW_MEMBER = 2, RAW_BYTES = 4, VARIANT = 8, FLAG_BITS = 4, LONGEST_INPUT = 4096 };

struct step {
	struct fb_group_call call;
	struct fb_group *group;
	struct fb_member *member; /* or NULL */
	unsigned flags;
	struct kw_bytes raw;
};

static struct kw_str topic = {"t", 1};

static void join(struct step *step)
{
	static const uint8_t subscription[] = {0, 0, 0, 0, 0, 1, 0, 1, 't', 0, 0, 0, 0};
	struct kw_JoinGroupRequest_JoinGroupRequestProtocol protocol = {
		.name = kw_str(step->flags & VARIANT ? "range" : "sticky"),
		.metadata = step->flags & RAW_BYTES ? step->raw : (struct kw_bytes){subscription, sizeof subscription},
	};
	struct kw_JoinGroupRequest request = {
		.sessionTimeoutMs = 30000,
		.rebalanceTimeoutMs = 10000,
		.memberId = kw_str_dup(step->call.arena,
				       step->member && !(step->flags & NEW_MEMBER) ? step->member->id : kw_str("")),
		.groupInstanceId = kw_str(step->flags & STATIC ? "i" : NULL),
		.protocolType = kw_str(FB_CONSUMER_PROTOCOL),
		.protocols = {&protocol, 1},
	};
	struct kw_JoinGroupResponse response = {.memberId = request.memberId};

	if (step->group->type == FB_GROUP_CONSUMER && !step->group->members)
		fb_migration_reset(step->group);
	if (step->group->type == FB_GROUP_CONSUMER)
		fb_migration_join(&step->call, step->group, &request, &response);
	else
		fb_classic_join(&step->call, step->group, &request, &response);
}

static void sync_member(struct step *step)
{
	struct kw_SyncGroupRequest_SyncGroupRequestAssignment assignment = {.memberId = step->member->id,
									    .assignment = step->raw};
	struct kw_SyncGroupRequest request = {.assignments = {&assignment, (step->flags & RAW_BYTES) != 0}};
	struct kw_SyncGroupResponse response = {0};

	if (step->group->type == FB_GROUP_CONSUMER)
		fb_migration_sync(&step->call, step->member, &request, &response);
	else
		fb_classic_sync(&step->call, step->member, &request, &response);
}

static void consumer_heartbeat(struct step *step, int32_t epoch)
{
	struct kw_ConsumerGroupHeartbeatRequest request = {
		.groupId = step->group->id,
		.memberId = kw_str_dup(step->call.arena,
				       step->member && !(step->flags & NEW_MEMBER) ? step->member->id : kw_str("")),
		.memberEpoch = epoch,
		.instanceId = kw_str(step->flags & STATIC ? "i" : NULL),
		.rebalanceTimeoutMs = 10000,
		.subscribedTopicNames = {&topic, 1},
		.topicPartitions.n = step->flags & VARIANT ? 0 : -1,
	};

	fb_consumer_heartbeat(&step->call, &request, &(struct kw_ConsumerGroupHeartbeatResponse){0});
}

static void apply(struct step *step, int operation)
{
	struct fb_cluster *cluster = step->call.groups->cluster;

	if (operation == JOIN)
		join(step);
	else if (operation == CONSUMER_JOIN)
		consumer_heartbeat(step, FB_EPOCH_JOIN);
	else if (operation == CONSUMER_LEAVE)
		consumer_heartbeat(step, step->flags & STATIC ? FB_EPOCH_STATIC_LEAVE : FB_EPOCH_LEAVE);
	else if (operation == ADVANCE_CLOCK || !step->member)
		fb_clock_set(cluster->clock, fb_cluster_now(cluster) + 50 * (int64_t)step->flags, true);
	else if (operation == REMOVE)
		(step->group->type == FB_GROUP_CLASSIC ? fb_classic_remove : fb_consumer_remove)(step->member);
	else if (operation == SYNC && fb_member_is_classic(step->member))
		sync_member(step);
	else
		consumer_heartbeat(step, step->member->epoch);
}

static void check_members(const struct fb_group *group)
{
	FB_HASH_EACH (member, group->members) {
		FUZZ_CHECK(member->session.link);
		FUZZ_CHECK(!(member->joining || member->syncing) || group->phase.link);
		FB_HASH_EACH (other, group->members)
			FUZZ_CHECK(group->type == FB_GROUP_CLASSIC || other == member ||
				   fb_set_common(&member->assigned, &other->assigned) +
						   fb_set_common(&member->assigned, &other->revoking) ==
					   0);
	}
}

static void run_step(struct fb_groups *groups, const uint8_t *p, size_t n)
{
	struct kw_arena arena = {0};
	struct step step = {
		.call = {.groups = groups,
			 .arena = &arena,
			 .node = 1,
			 .version = p[0] % 5,
			 .client_id = topic,
			 .address = ""},
		.flags = p[1],
		.raw = {p + 2, (int32_t)(n < 40 ? n : 40) - 2},
	};

	fb_groups_lock(groups);
	step.group = groups->table ? groups->table : fb_group_new(groups, kw_str("g"));
	step.member = step.group->members;
	for (int i = 0; step.member && i < (p[1] >> FLAG_BITS) % fb_group_size(step.group); i++)
		step.member = step.member->hh.next;
	apply(&step, p[0] % NOPERATIONS);
	check_members(step.group);
	fb_groups_unlock(groups);
	kw_arena_fini(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	static struct fb_broker_process process;
	struct fb_topic *created;

	if (!process.cluster) {
		FUZZ_CHECK(checked_start(&process, NULL, &(struct kt_err){0}) == 0);
		FUZZ_CHECK(fb_topic_create(process.cluster, topic, 5, 1, NULL, &created, NULL) == 0);
		fb_topic_ensure(process.cluster, process.cluster->nodes, FB_OFFSETS_TOPIC);
	}
	if (n == 0 || n > LONGEST_INPUT)
		return 0;
	process.cluster->groups->memory.limit = 2700 + 24 * (size_t)p[0];
	for (size_t i = 1; i + 1 < n; i += 2)
		run_step(process.cluster->groups, p + i, n - i);
	fb_groups_clear(process.cluster);
	FUZZ_CHECK(process.cluster->groups->memory.used == 0);
	return 0;
}
