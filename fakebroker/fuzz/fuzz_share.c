/* Sequences of deliveries in a share group, with holes in the log and a memory limit. No record may be acquired twice
 * at a time or after it was accepted, the group must be able to finish, and all memory must be returned. */
#include "fakebroker/fuzz/checked_start.h"
#include "fakebroker/group/groups.h"
#include "fakebroker/group/share_acquire.h"

FUZZ_TARGET

enum { APPEND, ACQUIRE, ACKNOWLEDGE, RELEASE, EXPIRE, TRIM, UNLOAD, NOPERATIONS };
enum { STEP_SIZE = 4, LONGEST_INPUT = 1024, OFFSETS = 4096, LOCK_MS = 100, MAX_RANGE = 8 };

static struct fb_share_partition *share;
static bool accepted[OFFSETS];

static void append(int hole, int records)
{
	struct fb_log *log = &share->partition->log;
	uint8_t header[KW_B_RECORDS] = {0};

	log->logEndOffset += hole;
	kw_wr64(header, (uint64_t)log->logEndOffset);
	kw_wr32(header + KW_B_LAST_OFFSET_DELTA, (uint32_t)records - 1);
	FUZZ_CHECK(fb_log_append(log, header, NULL, header, 1, 0, -1) == 0);
}

static int64_t count_acquired(void)
{
	int64_t n = 0;

	for (const struct fb_share_run *run = share->runs; run; run = run->next)
		n += run->state == FB_RECORD_ACQUIRED ? run->last - run->first + 1 : 0;
	return n;
}

static void acquire(const struct fb_group_call *call, const struct fb_share_demand *demand)
{
	int64_t before = count_acquired(), previous = -1;
	struct fb_share_acquired acquired;

	fb_share_acquire(call, share, demand, &acquired);
	FUZZ_CHECK(count_acquired() == before + acquired.records);
	FUZZ_CHECK(!demand->strict || acquired.records <= demand->max_records);
	for (int32_t i = 0; i < acquired.n; i++) {
		FUZZ_CHECK(acquired.v[i].firstOffset > previous);
		FUZZ_CHECK(acquired.v[i].firstOffset >= share->partition->log.logStartOffset);
		FUZZ_CHECK(acquired.v[i].deliveryCount <= share->settings.delivery_limit);
		previous = acquired.v[i].lastOffset;
		for (int64_t offset = acquired.v[i].firstOffset; offset <= previous; offset++)
			FUZZ_CHECK(!accepted[offset]);
	}
}

static void acknowledge(struct fb_group_call *call, struct kw_str member, const uint8_t *p)
{
	int8_t types[MAX_RANGE];
	int32_t n = 1 + p[2] % MAX_RANGE;
	int64_t first = share->start + p[1] % (2 * MAX_RANGE) - (share->start > 0);
	const struct fb_share_ack ack = {first, first + n - 1, types, p[2] > INT8_MAX ? n : 1};

	for (int32_t i = 0; i < n; i++)
		types[i] = (int8_t)((p[3] >> (ack.ntypes > 1 ? i : 0)) % (FB_ACK_RENEW + 1));
	if (fb_share_apply_acks(call, share, member, &ack, 1) == 0)
		for (int32_t i = 0; i < n; i++)
			accepted[first + i] |= types[i] == FB_ACK_ACCEPT;
}

static void apply(struct fb_group_call *call, const uint8_t *p)
{
	struct kw_str member = kw_str(p[0] > INT8_MAX ? "a" : "b");
	struct fb_log *log = &share->partition->log;
	int operation = p[0] % NOPERATIONS;

	if (operation == APPEND)
		append(p[1] % 4 == 0 ? p[2] % MAX_RANGE : 0, 1 + p[3] % MAX_RANGE);
	else if (operation == ACQUIRE)
		acquire(call, &(struct fb_share_demand){member, p[1] % 16, p[2], p[3] % 8, p[3] > INT8_MAX, true});
	else if (operation == ACKNOWLEDGE)
		acknowledge(call, member, p);
	else if (operation == RELEASE)
		fb_share_release(share, member);
	else if (operation == EXPIRE)
		fb_timers_run(&call->groups->timers, call->groups->now + LOCK_MS);
	else if (operation == TRIM)
		fb_log_trim(log, p[1] % (log->logEndOffset + 1));
	else
		fb_share_unload(share);
}

static void check_runs(void)
{
	int64_t finished = 0, previous = -1;

	for (const struct fb_share_run *run = share->runs; run; previous = run->last, run = run->next) {
		FUZZ_CHECK(previous < run->first && run->first <= run->last && run->last < share->next);
		FUZZ_CHECK((run->lock.link != NULL) == (run->state == FB_RECORD_ACQUIRED));
		if (run->first < share->start)
			FUZZ_CHECK(run->last < share->start && run->state != FB_RECORD_AVAILABLE);
		else if (run->state == FB_RECORD_FINISHED)
			finished += run->last - run->first + 1;
	}
	FUZZ_CHECK(finished == share->finished);
}

/* A consumer that never acknowledges takes every record to the delivery limit. */
static void drain(const struct fb_group_call *call)
{
	append(0, 1);
	for (int rounds = 0; share->start < share->partition->log.logEndOffset; rounds++) {
		FUZZ_CHECK(rounds < OFFSETS * share->settings.delivery_limit);
		acquire(call,
			&(struct fb_share_demand){.member = kw_str("a"), .max_records = OFFSETS, .min_one = true});
		fb_timers_run(&call->groups->timers, call->groups->now + LOCK_MS);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	static struct fb_broker_process process;
	static struct fb_topic *topic;
	struct kw_arena arena = {0};
	struct fb_group_call call = {.arena = &arena, .node = 1};
	struct fb_group *group;

	if (!process.cluster) {
		FUZZ_CHECK(checked_start(&process, NULL, &(struct kt_err){0}) == 0);
		FUZZ_CHECK(fb_topic_create(process.cluster, kw_str("t"), 1, 1, NULL, &topic, NULL) == 0);
		fb_clock_set(process.cluster->clock, fb_cluster_now(process.cluster), true);
	}
	if (n == 0 || n > LONGEST_INPUT)
		return 0;
	memset(accepted, 0, sizeof accepted);
	call.groups = process.cluster->groups;
	group = fb_group_new(call.groups, kw_str("g"));
	FUZZ_CHECK(group && fb_share_initialize(group, topic->partitions[0], 0));
	share = group->shares;
	share->settings = (struct fb_share_settings){LOCK_MS, 2 + p[0] % 5, .max_locks = 20, .may_renew = true};
	call.groups->memory.limit = call.groups->memory.used + 16 * (size_t)p[0];
	for (size_t i = 1; i + STEP_SIZE <= n; i += STEP_SIZE) {
		apply(&call, p + i);
		check_runs();
	}
	call.groups->memory.limit = SIZE_MAX;
	drain(&call);
	fb_groups_clear(process.cluster);
	FUZZ_CHECK(call.groups->memory.used == 0);
	fb_log_fini(&topic->partitions[0]->log);
	fb_log_init(&topic->partitions[0]->log, 0);
	kw_arena_fini(&arena);
	return 0;
}
