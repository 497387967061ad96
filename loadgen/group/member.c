/* A member's loop. Each round keeps the membership, gets positions for new partitions, processes records for a moment
 * and commits them. Kills and freezes strike between processing and the commit, where they test the most. */
#include "loadgen/group/member.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "lib/client/wait.h"
#include "loadgen/group/copier.h"
#include "loadgen/workload/clock.h"

#define ROUND (50 * LG_MS)
#define AUDIT_INTERVAL LG_SECOND

/* ---- records ---- */

static void on_damaged(void *arg, int64_t offset, const char *why)
{
	const struct lg_owned *owned = arg;
	struct lg_history *history = &owned->member->group->history;

	lg_history_process(history, owned->partition, offset, 0, 0);
	lg_history_count(history, LG_G_CORRUPT, 1, owned->partition, "at offset %" PRId64 ": %s", offset, why);
}

static int on_record(void *arg, int64_t offset, const struct kw_batch *batch, const struct kw_record *record)
{
	struct lg_owned *owned = arg;
	struct lg_member *member = owned->member;
	struct lg_received received = lg_received_in(member->group->load->topic, owned->partition, batch, record);
	struct lg_stamp stamp = {0};
	enum lg_payload_state state = lg_load_check_record(member->group->load, &received, &stamp);

	if (state == LG_PAYLOAD_CORRUPT)
		on_damaged(owned, offset, "the consumed record differs from the produced record");
	if (state != LG_PAYLOAD_INTACT)
		return 0;
	if (member->records == member->group->spec->records ||
	    (member->copier && !lg_copier_add(member, owned->partition, offset, record))) {
		member->full = true;
		return LG_CURSOR_FULL;
	}
	member->records++;
	lg_history_process(&member->group->history, owned->partition, offset, owned->floor,
			   stamp.intended - member->group->load->wall_offset);
	return 0;
}

static void on_fetched(void *arg, int32_t partition, const struct kw_FetchResponse_PartitionData *data)
{
	struct lg_member *member = arg;
	int64_t position = member->fetcher->partitions[partition].cursor.position;
	const struct lg_load *load = member->group->load;
	/* The broker's own word is not enough, or it could withhold records unnoticed. */
	int64_t end = MAX(data->lastStableOffset >= 0 ? data->lastStableOffset : data->highWatermark,
			  lg_ledger_acked_end(load->ledger, partition, load->phase->transaction > 0));

	member->owned[partition].out_of_range = data->errorCode == KW_ERR_OFFSET_OUT_OF_RANGE;
	if (data->errorCode)
		lg_member_note_error(member, KW_API_Fetch, data->errorCode);
	else if (position >= end && !lg_member_is_ahead(member, partition))
		lg_history_idle(&member->group->history, partition, position, member->number);
}

/* Like auto.offset.reset=earliest, for records that retention removed. A position beyond the log stalls. */
static void skip_expired(struct lg_member *member)
{
	const struct lg_history *history = &member->group->history;
	struct lg_range *ranges = NULL;
	int32_t n = 0;

	for (int32_t p = 0; p < history->npartitions; p++) {
		struct lg_cursor *cursor = &member->fetcher->partitions[p].cursor;

		if (!member->owned[p].out_of_range)
			continue;
		member->owned[p].out_of_range = false;
		if (!ranges &&
		    lg_cluster_ranges(member->group->load->plan, history->topic, &ranges, &n, &(struct kt_err){0}))
			break;
		if (p < n)
			cursor->position = MAX(cursor->position, ranges[p].begin);
	}
	free(ranges);
}

/* ---- life ---- */

struct lg_member *lg_member_new(struct lg_consumer_group *group, int number, int slot)
{
	const struct lg_load *load = group->load;
	struct lg_member *member = calloc(1, sizeof *member);

	if (!member)
		return NULL;
	member->group = group;
	member->number = number;
	member->slot = slot;
	member->random = lg_mix(load->seed, group->role, (uint64_t)number);
	member->order = LG_NO_CHANGE;
	member->coordinator_node = LG_NODE_UNKNOWN;
	kw_arena_init(&member->arena, 256 << 20);
	member->owned = calloc((size_t)load->npartitions, sizeof *member->owned);
	member->fetcher = lg_fetcher_new(load->plan, load->phase->topic, load->npartitions, on_fetched, member);
	member->copier = group->role == LG_COPY ? lg_copier_new(member) : NULL;
	if (!member->owned || !member->fetcher || (group->role == LG_COPY && !member->copier)) {
		lg_member_free(member);
		return NULL;
	}
	for (int32_t p = 0; p < load->npartitions; p++) {
		member->owned[p] = (struct lg_owned){.member = member, .partition = p};
		member->fetcher->partitions[p].cursor =
			(struct lg_cursor){.arg = &member->owned[p], .record = on_record, .damaged = on_damaged};
	}
	return member;
}

void lg_member_free(struct lg_member *member)
{
	if (!member)
		return;
	if (member->fetcher)
		member->group->throttled += member->fetcher->throttled;
	lg_copier_free(member->copier);
	lg_fetcher_free(member->fetcher);
	kc_free(member->coordinator);
	kw_arena_fini(&member->arena);
	free(member->owned);
	free(member);
}

bool lg_member_assign(struct lg_member *member, const bool *assigned, int64_t asked)
{
	bool changed = false;

	for (int32_t p = 0; p < member->group->history.npartitions; p++) {
		struct lg_owned *owned = &member->owned[p];

		if (owned->assigned == assigned[p])
			continue;
		changed = true;
		owned->assigned = assigned[p];
		member->fetcher->partitions[p].active = false;
		owned->claim = (struct lg_claim){member->number, asked, lg_now()};
		if (assigned[p])
			lg_history_assign(&member->group->history, p, &owned->claim);
	}
	return changed;
}

void lg_member_reset(struct lg_member *member)
{
	member->joined = false;
	for (int32_t p = 0; p < member->group->history.npartitions; p++)
		member->owned[p].assigned = member->fetcher->partitions[p].active = false;
}

/* True while the member has partitions and no other member has taken one over. */
static bool is_undisputed(struct lg_member *member)
{
	bool owns = false;

	for (int32_t p = 0; p < member->group->history.npartitions; p++) {
		if (member->owned[p].assigned &&
		    lg_history_is_stale(&member->group->history, p, &member->owned[p].claim))
			return false;
		owns |= member->owned[p].assigned;
	}
	return owns;
}

bool lg_member_survives(struct lg_member *member)
{
	member->killed |= member->order == LG_KILL && !member->group->quit_at; /* it would get no successor */
	if (member->order == LG_FREEZE) {
		while (is_undisputed(member) && !member->group->quit_at)
			lg_pause(10 * LG_MS);
		member->order = LG_NO_CHANGE;
	}
	return !member->killed;
}

/* ---- rounds ---- */

static void read_records(struct lg_member *member)
{
	struct kt_err *trouble = &member->fetcher->trouble;

	member->records = 0;
	member->full = false;
	for (int64_t until = lg_now() + ROUND; !member->full && lg_now() < until;)
		lg_fetchers_poll(&member->fetcher, 1, until);
	if (trouble->code && trouble->code != KT_EPEER)
		lg_history_error(&member->group->history, "Fetch", "no valid response from the leader");
	kt_err_init(trouble);
	skip_expired(member);
}

static bool has_work(const struct lg_member *member)
{
	for (int32_t p = 0; p < member->group->history.npartitions; p++)
		if (lg_member_is_ahead(member, p))
			return true;
	return false;
}

static void run_round(struct lg_member *member)
{
	kw_arena_reset(&member->arena);
	lg_member_keep_membership(member);
	if (member->copier && !lg_copier_prepare(member)) {
		lg_pause(ROUND);
		return;
	}
	lg_member_read_offsets(member, LG_READ_TO_RESUME);
	read_records(member);
	/* Before the commit, which would cover up a lost one. */
	if (lg_now() >= member->audit_at && lg_member_read_offsets(member, LG_READ_OWN))
		member->audit_at = lg_now() + AUDIT_INTERVAL;
	if (member->copier && (member->records > 0 || has_work(member)))
		lg_copier_flush(member);
	else if (lg_member_survives(member))
		lg_member_commit(member);
}

static bool must_end(const void *member)
{
	return lg_member_must_end(member);
}

void *lg_member_run(void *arg)
{
	struct lg_member *member = arg;

	kc_cancel_waits_if(must_end, member);
	while (!member->killed && member->order != LG_LEAVE && !member->group->quit_at)
		run_round(member);
	if (!member->killed) {
		/* No transaction may stay open, its own or a killed predecessor's. */
		while (member->copier && !lg_copier_prepare(member) && !lg_member_must_end(member))
			lg_pause(ROUND);
		lg_member_leave(member);
	}
	member->ended = true;
	return NULL;
}
