#include "fakebroker/group/share_partition.h"

#include <sys/param.h>

#include "fakebroker/base/mutants.h"

/* ---- runs ---- */

static struct fb_groups *groups_of(const struct fb_share_partition *share)
{
	return share->group->groups;
}

static void free_run(struct fb_share_partition *share, struct fb_share_run *run)
{
	if (run->state == FB_RECORD_FINISHED && run->first >= share->start)
		share->finished -= run->last - run->first + 1;
	fb_timer_cancel(&groups_of(share)->timers, &run->lock);
	DL_DELETE(share->runs, run);
	fb_group_release(&groups_of(share)->memory, run);
}

struct fb_share_run *fb_share_append(struct fb_share_partition *share, int64_t first, int64_t last)
{
	struct fb_share_run *run = fb_group_alloc(&groups_of(share)->memory, sizeof *run);

	if (!run)
		return NULL;
	*run = (struct fb_share_run){
		.share = share, .first = first, .last = last, .unit_first = first, .unit_last = last};
	if (!share->runs)
		share->start = first;
	share->next = last + 1;
	DL_APPEND(share->runs, run);
	return run;
}

bool fb_share_split(struct fb_share_run *run, int64_t last)
{
	struct fb_groups *groups = groups_of(run->share);
	struct fb_share_run *rest;

	if (last < run->first || last >= run->last)
		return true;
	rest = fb_group_alloc(&groups->memory, sizeof *rest);
	if (!rest)
		return false;
	*rest = *run;
	rest->first = last + 1;
	rest->lock = (struct fb_timer){0};
	run->last = last;
	if (run->lock.link)
		fb_timer_set(&groups->timers, &rest->lock, run->lock.due, run->lock.fire, rest);
	DL_APPEND_ELEM(run->share->runs, run, rest);
	return true;
}

static void end_lock(struct fb_share_run *run, enum fb_record_state state)
{
	fb_timer_cancel(&groups_of(run->share)->timers, &run->lock);
	run->state = state;
}

void fb_share_finish(struct fb_share_run *run)
{
	end_lock(run, FB_RECORD_FINISHED);
	if (run->first >= run->share->start)
		run->share->finished += run->last - run->first + 1;
}

static void release_run(struct fb_share_run *run)
{
	bool exhausted = run->deliveries >= run->share->settings.delivery_limit && !fb_mutant(FB_M_SHARE_LIMIT_IGNORED);

	if (exhausted || run->first < run->share->start)
		fb_share_finish(run);
	else
		end_lock(run, FB_RECORD_AVAILABLE);
}

void fb_share_advance(struct fb_share_partition *share)
{
	while (share->runs && share->runs->state == FB_RECORD_FINISHED)
		free_run(share, share->runs);
	share->start = MAX(share->start, share->runs ? share->runs->first : share->next);
}

/* After deliveries have ended. Waiting fetches may now find released records, or room for new ones. */
static void store(struct fb_share_partition *share)
{
	share->stored.start = share->start;
	share->stored.finished = share->finished;
	fb_share_advance(share);
	fb_server_wake(groups_of(share)->cluster->server, share->partition);
}

/* ---- locks ---- */

static void lock_expired(void *arg)
{
	struct fb_share_run *run = arg;

	release_run(run);
	store(run->share);
}

static void start_timer(struct fb_share_run *run)
{
	int32_t ms = run->share->settings.lock_ms;

	if (fb_mutant(FB_M_SHARE_LOCK_EXPIRES_EARLY))
		ms /= 100;
	if (!fb_mutant(FB_M_SHARE_LOCK_NEVER_EXPIRES))
		fb_groups_after(groups_of(run->share), &run->lock, ms, lock_expired, run);
}

void fb_share_lock(struct fb_share_run *run, struct kw_str member)
{
	run->state = FB_RECORD_ACQUIRED;
	run->deliveries++;
	run->owner_length = member.n;
	memcpy(run->owner, member.s, (size_t)member.n);
	start_timer(run);
}

static bool is_held_by(const struct fb_share_run *run, struct kw_str member)
{
	return run->state == FB_RECORD_ACQUIRED && kw_str_eq((struct kw_str){run->owner, run->owner_length}, member);
}

void fb_share_release(struct fb_share_partition *share, struct kw_str member)
{
	bool any = false;

	for (struct fb_share_run *run = share->runs; run; run = run->next) {
		if (is_held_by(run, member)) {
			release_run(run);
			any = true;
		}
	}
	if (any)
		store(share);
}

/* ---- acknowledgements ---- */

static enum fb_ack_type type_at(const struct fb_share_ack *ack, int64_t offset)
{
	return (enum fb_ack_type)ack->types[ack->ntypes == 1 ? 0 : offset - ack->first];
}

/* The last offset up to which the run's records have the type of its first. */
static int64_t last_of_same_type(const struct fb_share_ack *ack, const struct fb_share_run *run)
{
	int64_t last = MIN(ack->last, run->last);

	for (int64_t offset = run->first; ack->ntypes > 1 && offset < last; offset++)
		if (type_at(ack, offset + 1) != type_at(ack, offset))
			return offset;
	return last;
}

static bool covers(const struct fb_share_ack *ack, const struct fb_share_run *run)
{
	return run->first >= MAX(ack->first, run->share->start);
}

static int16_t check_bounds(struct fb_group_call *call, const struct fb_share_partition *share,
			    const struct fb_share_ack *ack)
{
	if (!share->runs)
		return fb_group_reject(call, KW_ERR_INVALID_RECORD_STATE,
				       "Batch record not found. The request batch offsets are not found in the cache.");
	if (ack->last >= share->next)
		return fb_group_reject(call, KW_ERR_INVALID_REQUEST,
				       "Batch record not found. The %s offset in request is past acquired records.",
				       ack->first >= share->next ? "first" : "last");
	return 0;
}

static int16_t reject_unacquired(struct fb_group_call *call)
{
	return fb_group_reject(call, KW_ERR_INVALID_RECORD_STATE,
			       "The offset cannot be acknowledged. The offset is not acquired.");
}

/* Checks a run, and splits it so that the acknowledgement applies to all of it in one way, or not at all. */
static int16_t prepare_run(struct fb_group_call *call, struct fb_share_run *run, struct kw_str member,
			   const struct fb_share_ack *ack)
{
	if (!covers(ack, run))
		return fb_share_split(run, ack->first - 1) ? 0 : KW_ERR_UNKNOWN_SERVER_ERROR;
	if (run->state != FB_RECORD_ACQUIRED)
		return reject_unacquired(call);
	if (!is_held_by(run, member) && !fb_mutant(FB_M_SHARE_OWNER_UNCHECKED))
		return fb_group_reject(call, KW_ERR_INVALID_RECORD_STATE, "Member is not the owner of offset");
	if (type_at(ack, run->first) == FB_ACK_RENEW && !run->share->settings.may_renew)
		return fb_group_reject(call, KW_ERR_INVALID_RECORD_STATE,
				       "Renewing acquisition locks is not enabled for the group.");
	return fb_share_split(run, last_of_same_type(ack, run)) ? 0 : KW_ERR_UNKNOWN_SERVER_ERROR;
}

static int16_t prepare(struct fb_group_call *call, struct fb_share_partition *share, struct kw_str member,
		       const struct fb_share_ack *acks, int32_t n)
{
	struct fb_share_run *run = share->runs;
	int16_t error = 0;

	for (int32_t i = 0; i < n && !error; i++) {
		if (acks[i].last < share->start)
			continue;
		error = check_bounds(call, share, &acks[i]);
		if (!error && i > 0 && acks[i].first == acks[i - 1].last && acks[i].first >= share->start)
			error = reject_unacquired(call);
		for (; !error && run && run->first <= acks[i].last; run = run->next)
			error = prepare_run(call, run, member, &acks[i]);
	}
	return error;
}

/* True if the delivery has ended. */
static bool apply(struct fb_share_run *run, enum fb_ack_type type)
{
	if (type == FB_ACK_RENEW) {
		if (!fb_mutant(FB_M_SHARE_RENEW_IGNORED))
			start_timer(run);
		return false;
	}
	if (type == FB_ACK_RELEASE)
		release_run(run);
	else
		fb_share_finish(run);
	return true;
}

int16_t fb_share_apply_acks(struct fb_group_call *call, struct fb_share_partition *share, struct kw_str member,
			    const struct fb_share_ack *acks, int32_t n)
{
	int16_t error = prepare(call, share, member, acks, n);
	struct fb_share_run *run = share->runs;
	bool ended = false;

	if (error)
		return error;
	for (int32_t i = 0; i < n; i++)
		for (; run && run->first <= acks[i].last; run = run->next)
			if (covers(&acks[i], run))
				ended |= apply(run, type_at(&acks[i], run->first));
	if (ended)
		store(share);
	return 0;
}

/* ---- the table of a group ---- */

struct fb_share_partition *fb_share_find(const struct fb_group *group, const struct fb_partition *partition)
{
	struct fb_share_partition *share = NULL;

	if (group)
		HASH_FIND_PTR(group->shares, &partition, share);
	return share;
}

bool fb_share_has_topic(const struct fb_group *group, const struct fb_topic *topic)
{
	for (int32_t i = 0; i < topic->npartitions; i++)
		if (fb_share_find(group, topic->partitions[i]))
			return true;
	return false;
}

static void restart_at(struct fb_share_partition *share, int64_t start)
{
	while (share->runs)
		free_run(share, share->runs);
	share->loaded_by = FB_NO_LEADER;
	share->start = share->next = share->stored.start = start;
	share->stored.finished = 0;
}

static struct fb_share_partition *add(struct fb_group *group, struct fb_partition *partition)
{
	struct fb_share_partition *share = fb_group_alloc(&group->groups->memory, sizeof *share);

	if (!share)
		return NULL;
	share->partition = partition;
	share->group = group;
	HASH_ADD_PTR(group->shares, partition, share);
	if (FB_HASH_ADDED(share))
		return share;
	fb_group_release(&group->groups->memory, share);
	return NULL;
}

bool fb_share_initialize(struct fb_group *group, struct fb_partition *partition, int64_t start)
{
	struct fb_share_partition *share = fb_share_find(group, partition);

	if (!share)
		share = add(group, partition);
	if (!share)
		return false;
	restart_at(share, start);
	group->had_shares = true;
	share->stored.leader_epoch = 0;
	return true;
}

void fb_share_remove(struct fb_group *group, const struct fb_topic *topic)
{
	FB_HASH_EACH (share, group->shares) {
		if (topic && share->partition->topic != topic)
			continue;
		restart_at(share, FB_SHARE_UNSET);
		HASH_DEL(group->shares, share);
		fb_group_release(&group->groups->memory, share);
	}
}

void fb_share_unload(struct fb_share_partition *share)
{
	if (fb_mutant(FB_M_SHARE_MOVE_FORGETS))
		restart_at(share, 0);
	if (share->stored.start == FB_SHARE_UNSET)
		restart_at(share, FB_SHARE_UNSET);
	for (struct fb_share_run *run = share->runs; run; run = run->next) {
		if (run->state == FB_RECORD_ACQUIRED) {
			run->deliveries--;
			release_run(run);
		}
	}
	fb_share_advance(share);
	share->loaded_by = FB_NO_LEADER;
}
