#include "fakebroker/group/commit.h"

#include "fakebroker/group/classic.h"

void fb_commit_add(struct fb_commit *commit, struct fb_commit_item item, struct kw_arena *arena)
{
	struct fb_commit_item *copy = kw_alloc(arena, sizeof *copy);

	if (!copy)
		return;
	*copy = item;
	DL_APPEND(commit->items, copy);
}

void fb_commit_reject(const struct fb_commit *commit, int16_t error)
{
	for (const struct fb_commit_item *item = commit->items; item; item = item->next)
		*item->error = error;
}

static bool is_transactional(const struct fb_commit *commit)
{
	return commit->producer_id != -1;
}

static int16_t check_classic(const struct fb_group *group, const struct fb_commit *commit)
{
	struct fb_member *member;
	int16_t error = fb_member_identify(group, commit->member_id, commit->instance_id, &member);

	if (error)
		return error;
	if (commit->epoch != group->epoch)
		return KW_ERR_ILLEGAL_GENERATION;
	if (is_transactional(commit))
		return 0;
	if (group->state == FB_COMPLETING_REBALANCE)
		return KW_ERR_REBALANCE_IN_PROGRESS;
	fb_classic_touch(member);
	return 0;
}

/* KIP-1251: an earlier epoch is accepted for partitions that the member has owned ever since. */
static bool owned_since(const struct fb_member *member, const struct fb_commit *commit)
{
	if (commit->epoch > member->epoch || fb_release_before(member->group->groups->cluster->release, "4.3"))
		return false;
	for (const struct fb_commit_item *item = commit->items; item; item = item->next) {
		const struct fb_partition_id id = {.topic = item->partition->topic->id,
						   .index = item->partition->index};
		const struct fb_partition_id *owned = fb_set_find(&member->assigned, &id);

		if (!owned)
			owned = fb_set_find(&member->revoking, &id);
		if (!owned || commit->epoch < owned->since)
			return false;
	}
	return true;
}

static int16_t check_consumer(const struct fb_group *group, const struct fb_commit *commit)
{
	const struct fb_member *member = fb_member_find(group, commit->member_id);

	if (!member)
		return KW_ERR_UNKNOWN_MEMBER_ID;
	if (!is_transactional(commit) && !fb_member_is_classic(member) && !commit->has_epoch_errors)
		return KW_ERR_UNSUPPORTED_VERSION;
	if (commit->epoch == member->epoch || owned_since(member, commit))
		return 0;
	return fb_member_is_classic(member) || !commit->has_epoch_errors ? KW_ERR_ILLEGAL_GENERATION
									 : KW_ERR_STALE_MEMBER_EPOCH;
}

static int16_t check_committer(const struct fb_group *group, const struct fb_commit *commit)
{
	if (group && group->type == FB_GROUP_SHARE)
		return KW_ERR_GROUP_ID_NOT_FOUND;
	if (commit->epoch < 0 && (!group || fb_group_is_empty(group)))
		return 0;
	if (!group)
		return commit->has_epoch_errors ? KW_ERR_GROUP_ID_NOT_FOUND : KW_ERR_ILLEGAL_GENERATION;
	/* Producers from before KIP-447 do not name the member. */
	if (is_transactional(commit) && commit->epoch < 0 && commit->member_id.n == 0 && commit->instance_id.n < 0)
		return 0;
	return group->type == FB_GROUP_CLASSIC ? check_classic(group, commit) : check_consumer(group, commit);
}

/* Kafka applies the limit to String.length(), which counts UTF-16 units. */
static int64_t utf16_length(struct kw_str s)
{
	int64_t n = 0;

	for (int32_t i = 0; i < s.n; i++)
		n += (((uint8_t)s.s[i] & 0xc0) != 0x80) + ((uint8_t)s.s[i] >= 0xf0);
	return n;
}

/* Rejects oversized metadata. Kafka writes the other offsets as one batch, which must fit into its topic. */
static int16_t check_sizes(const struct fb_group_call *call, const struct fb_commit *commit)
{
	enum { RECORD_OVERHEAD = 59 };
	const struct fb_partition *offsets = fb_group_partition(call->groups->cluster, commit->group_id);
	int64_t limit = fb_group_config(call, "offset.metadata.max.bytes", 0), size = KW_B_RECORDS;

	for (const struct fb_commit_item *item = commit->items; item; item = item->next) {
		if (utf16_length(item->value.metadata) > limit)
			*item->error = KW_ERR_OFFSET_METADATA_TOO_LARGE;
		else
			size += RECORD_OVERHEAD + commit->group_id.n + kw_str(item->partition->topic->name).n +
				item->value.metadata.n;
	}
	return size > fb_partition_settings(offsets)->conf.maxMessageBytes ? KW_ERR_UNKNOWN_SERVER_ERROR : 0;
}

void fb_commit_apply(const struct fb_group_call *call, const struct fb_commit *commit)
{
	struct fb_group *group;
	int16_t error = fb_group_open(call, commit->group_id, &group);

	if (!error)
		error = check_committer(group, commit);
	if (!error)
		error = check_sizes(call, commit);
	if (error) {
		fb_commit_reject(commit, error);
		return;
	}
	for (const struct fb_commit_item *item = commit->items; item; item = item->next) {
		if (!group)
			group = fb_group_new(call->groups, commit->group_id);
		if (*item->error)
			continue;
		if (!group || !fb_offset_store(group, item->partition, &item->value, commit->producer_id))
			*item->error = KW_ERR_UNKNOWN_SERVER_ERROR;
	}
}
