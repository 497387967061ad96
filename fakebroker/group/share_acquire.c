#include "fakebroker/group/share_acquire.h"

#include <sys/param.h>

#include "fakebroker/base/mutants.h"
#include "fakebroker/cluster/log_line.h"
#include "lib/config/parse.h"

enum { MIN_SUSPECT_DELIVERIES = 2, FIRST_RANGES = 8 };

struct acquisition {
	struct fb_share_partition *share;
	const struct fb_share_demand *demand;
	struct kw_arena *arena;
	const struct fb_entry *batches, *batches_end; /* those that fit the response */
	const struct fb_entry *cursor;		      /* of is_aborted_at() */
	int64_t last;				      /* the highest offset that may be acquired */
	int64_t budget;				      /* offsets that may still be acquired */
	bool any, out_of_memory;
	struct fb_share_acquired *out;
	int32_t capacity; /* of out->v */
};

/* ---- configuration ---- */

static struct kw_str group_text(const struct fb_group_call *call, struct kw_str id, const char *name)
{
	return fb_trim(
		fb_configs_get(call->groups->cluster->configs, FB_GROUP, id, call->node, name, call->arena, NULL));
}

struct fb_share_settings fb_share_settings(const struct fb_group_call *call, struct kw_str group_id)
{
	return (struct fb_share_settings){
		.lock_ms = fb_group_setting(call, group_id, "group.share.record.lock.duration.ms"),
		.delivery_limit = fb_group_setting(call, group_id, "group.share.delivery.count.limit"),
		.max_locks = fb_group_setting(call, group_id, "group.share.partition.max.record.locks"),
		.read_committed = kw_str_is(group_text(call, group_id, "share.isolation.level"), "read_committed"),
		.may_renew = fb_configs_bool(call->groups->cluster->configs, FB_GROUP, group_id, call->node,
					     "share.renew.acknowledge.enable", true),
	};
}

static int64_t reset_offset(const struct fb_group_call *call, const struct fb_share_partition *share)
{
	struct kw_str strategy = group_text(call, share->group->id, "share.auto.offset.reset");
	const struct fb_log *log = &share->partition->log;
	int64_t age_ms, offset = -1;

	if (kw_str_is(strategy, "earliest") || fb_mutant(FB_M_SHARE_ALWAYS_EARLIEST))
		return log->logStartOffset;
	if (fb_parse_by_duration(strategy, &age_ms))
		offset = fb_log_by_time(log, MAX(call->groups->clock - age_ms, 0)).offset;
	return offset < 0 ? log->logEndOffset : offset;
}

void fb_share_load(const struct fb_group_call *call, struct fb_share_partition *share)
{
	if (share->loaded_by == call->node)
		return;
	share->loaded_by = call->node;
	share->stored.leader_epoch = share->partition->leaderEpoch;
	if (share->start == FB_SHARE_UNSET)
		share->start = share->next = reset_offset(call, share);
	if (group_text(call, share->group->id, "errors.deadletterqueue.topic.name").n > 0)
		fb_log_repeated(KASSAY_WARN,
				"share group %.*s: dead letter topics are not emulated, so "
				"errors.deadletterqueue.topic.name has no effect",
				FB_STR(share->group->id));
}

/* ---- the log ---- */

static int64_t free_locks(const struct fb_share_partition *share)
{
	return share->settings.max_locks - (share->next - share->start);
}

/* The lowest offset that can be acquired, or FB_SHARE_UNSET while too many records are in flight. */
static int64_t fetch_offset(struct fb_share_partition *share)
{
	bool any_acquired = false;

	for (const struct fb_share_run *run = share->runs; run; run = run->next) {
		if (run->state == FB_RECORD_AVAILABLE)
			return run->first;
		any_acquired |= run->state == FB_RECORD_ACQUIRED;
	}
	/* If all were aborted, no acknowledgement will come to move the start offset. */
	if (!any_acquired && free_locks(share) <= 0)
		fb_share_advance(share);
	return free_locks(share) > 0 ? share->next : FB_SHARE_UNSET;
}

static int64_t readable_end(const struct fb_share_partition *share)
{
	const struct fb_partition *partition = share->partition;

	if (share->settings.read_committed && !fb_mutant(FB_M_SHARE_OPEN_DELIVERED))
		return fb_last_stable_offset(&partition->log, &partition->producers);
	return partition->log.logEndOffset;
}

int64_t fb_share_available(struct fb_share_partition *share, int64_t enough)
{
	const struct fb_log *log = &share->partition->log;
	int64_t from = fetch_offset(share), end = readable_end(share), bytes = 0;

	if (from == FB_SHARE_UNSET)
		return 0;
	if (from < log->logStartOffset)
		return enough;
	for (size_t i = fb_log_find(log, from); i < log->n && log->entries[i].baseOffset < end && bytes < enough; i++)
		bytes += log->entries[i].size;
	return bytes;
}

/* Selects whole batches of one segment. False if there are none. */
static bool select_batches(struct acquisition *a, int64_t from)
{
	const struct fb_log *log = &a->share->partition->log;
	int64_t end = readable_end(a->share), bytes = 0;
	size_t first = fb_log_find(log, from);

	for (size_t i = first; i < log->n && log->entries[i].baseOffset < end; i++) {
		const struct fb_entry *batch = &log->entries[i];

		bytes += batch->size;
		if ((i > first && batch->rolled) ||
		    (bytes > a->demand->max_bytes && (i > first || !a->demand->min_one)))
			break;
		a->batches = a->cursor = &log->entries[first];
		a->batches_end = batch + 1;
		a->last = batch->lastOffset;
		if (a->last - a->demand->max_records >= MAX(a->share->next, a->batches->baseOffset))
			break;
	}
	return a->batches != NULL;
}

static bool is_aborted(const struct fb_txns *txns, const struct fb_entry *entry)
{
	struct kw_batch batch;
	size_t first, end;

	if (entry->opaque)
		return false;
	fb_entry_batch(entry, &batch);
	if ((batch.attributes & (KW_A_TRANSACTIONAL | KW_A_CONTROL)) != KW_A_TRANSACTIONAL)
		return false;
	end = fb_txns_aborted(txns, entry->baseOffset, entry->lastOffset + 1, &first);
	for (size_t i = first; i < end; i++)
		if (txns->aborted[i].producerId == batch.producerId &&
		    txns->aborted[i].firstOffset <= entry->lastOffset)
			return true;
	return false;
}

/* Must the record be hidden? Lowers *last so that the result holds up to it. Offsets must rise from call to call. */
static bool is_aborted_at(struct acquisition *a, int64_t offset, int64_t *last)
{
	const struct fb_txns *txns = &a->share->partition->txns;

	if (!a->share->settings.read_committed || txns->n == 0 || fb_mutant(FB_M_SHARE_ABORTED_DELIVERED))
		return false;
	while (a->cursor->lastOffset < offset)
		a->cursor++;
	if (offset < a->cursor->baseOffset) {
		*last = MIN(*last, a->cursor->baseOffset - 1);
		return false;
	}
	*last = MIN(*last, a->cursor->lastOffset);
	return is_aborted(txns, a->cursor);
}

/* Finishes the available records below an offset, which the log no longer has. False without memory. */
static bool drop_below(struct fb_share_partition *share, int64_t offset)
{
	for (struct fb_share_run *run = share->runs; run && run->first < offset; run = run->next) {
		if (!fb_share_split(run, offset - 1))
			return false;
		if (run->state == FB_RECORD_AVAILABLE)
			fb_share_finish(run);
	}
	return true;
}

static bool skip_to_log_start(struct fb_share_partition *share)
{
	int64_t start = share->partition->log.logStartOffset;

	if (fb_mutant(FB_M_SHARE_DELETED_STALLS))
		return true;
	if (!drop_below(share, start))
		return false;
	for (const struct fb_share_run *run = share->runs; run && run->first < start; run = run->next)
		if (run->state == FB_RECORD_FINISHED && run->first >= share->start)
			share->finished -= run->last - run->first + 1;
	share->start = start;
	share->next = MAX(share->next, start);
	return true;
}

/* ---- acquiring ---- */

/* Adds a run to the result. Neighbours from one unit with one delivery count form one range. */
static void report(struct acquisition *a, const struct fb_share_run *run)
{
	struct fb_share_acquired *out = a->out;
	struct kw_ShareFetchResponse_AcquiredRecords *tail = out->n > 0 ? &out->v[out->n - 1] : NULL;

	out->records += run->last - run->first + 1;
	if (tail && run->first > run->unit_first && tail->lastOffset + 1 == run->first &&
	    tail->deliveryCount == run->deliveries)
		tail->lastOffset = run->last;
	else
		out->v[out->n++] = (struct kw_ShareFetchResponse_AcquiredRecords){
			.firstOffset = run->first, .lastOffset = run->last, .deliveryCount = run->deliveries};
}

static bool reserve_range(struct acquisition *a)
{
	int32_t capacity = MAX(2 * a->capacity, FIRST_RANGES);
	void *ranges;

	if (a->out->n < a->capacity)
		return true;
	ranges = kw_alloc(a->arena, (size_t)capacity * sizeof *a->out->v);
	if (!ranges)
		return false;
	a->out->v = a->out->n > 0 ? memcpy(ranges, a->out->v, (size_t)a->out->n * sizeof *a->out->v) : ranges;
	a->capacity = capacity;
	return true;
}

/* Acquires the beginning of an available run, at most `limit` offsets, and returns their number. */
static int64_t take(struct acquisition *a, struct fb_share_run *run, int64_t limit)
{
	int64_t last = run->first + MIN(MIN(run->last, a->last) - run->first, limit - 1);
	bool aborted = is_aborted_at(a, run->first, &last);

	if (!reserve_range(a) || !fb_share_split(run, last)) {
		a->out_of_memory = true;
		return 0;
	}
	if (aborted) {
		fb_share_finish(run);
	} else {
		fb_share_lock(run, a->demand->member);
		report(a, run);
	}
	return last - run->first + 1;
}

/* A record that crashes its consumer would take all records that are delivered with it to the delivery limit. As in
 * Kafka, a unit that has used half of its attempts is therefore delivered by itself, in parts that halve with each
 * further attempt, and a last attempt has a single record. This returns the number of halvings. */
static int halvings(const struct fb_share_run *run)
{
	int threshold = MAX(MIN_SUSPECT_DELIVERIES, (run->share->settings.delivery_limit + 1) / 2);

	return run->state == FB_RECORD_AVAILABLE ? MAX(run->deliveries - threshold + 1, 0) : 0;
}

static bool is_last_attempt(const struct fb_share_run *run)
{
	return run->deliveries >= MIN_SUSPECT_DELIVERIES && run->deliveries == run->share->settings.delivery_limit - 1;
}

static bool has_suspects(const struct fb_share_run *run, int64_t last)
{
	for (; run && run->first <= last; run = run->next)
		if (halvings(run) > 0)
			return true;
	return false;
}

/* Acquires the available records of the unit that begins with `run`. */
static void take_unit(struct acquisition *a, struct fb_share_run *run)
{
	int64_t last = MIN(run->unit_last, a->last), size = run->unit_last - run->unit_first + 1;
	int64_t limit = a->demand->strict ? a->budget : size, taken = 0;
	bool suspect = has_suspects(run, last), halved = false;

	if (suspect && a->any)
		limit = 0;
	for (; run && run->first <= last && taken < limit && !a->out_of_memory; run = run->next) {
		if (run->state != FB_RECORD_AVAILABLE)
			continue;
		if (is_last_attempt(run)) {
			limit = 1;
		} else if (!halved && halvings(run) > 0) {
			int64_t part = MAX(size >> halvings(run), 1);

			limit = part > taken ? MIN(limit, part) : limit;
			halved = true;
		}
		if (taken < limit)
			taken += take(a, run, limit - taken);
	}
	a->any |= taken > 0;
	a->budget = suspect || a->out_of_memory ? 0 : a->budget - taken;
}

static void redeliver(struct acquisition *a)
{
	for (struct fb_share_run *run = a->share->runs; run && run->first <= a->last && a->budget > 0; run = run->next)
		if (run->state == FB_RECORD_AVAILABLE)
			take_unit(a, run);
}

static void take_new_unit(struct acquisition *a, int64_t first, int64_t last)
{
	struct fb_share_run *run = a->out_of_memory ? NULL : fb_share_append(a->share, first, last);

	if (run)
		take_unit(a, run);
	else
		a->out_of_memory = true;
}

/* Brings new offsets into flight, up to the end of the batch in which the budget runs out. */
static void deliver_new(struct acquisition *a)
{
	int64_t first = MAX(a->share->next, a->batches->baseOffset), last = MIN(a->last, first + a->budget - 1);

	if (last < first)
		return;
	for (const struct fb_entry *batch = a->batches; batch < a->batches_end && batch->baseOffset <= last; batch++) {
		last = MIN(MAX(last, batch->lastOffset), a->last);
		if (!a->demand->strict && batch->baseOffset >= first + MAX(a->demand->batch_size, 1)) {
			take_new_unit(a, first, batch->baseOffset - 1);
			first = batch->baseOffset;
		}
	}
	take_new_unit(a, first, last);
}

int16_t fb_share_acquire(const struct fb_group_call *call, struct fb_share_partition *share,
			 const struct fb_share_demand *demand, struct fb_share_acquired *out)
{
	struct acquisition a = {.share = share, .demand = demand, .arena = call->arena, .out = out};
	int64_t from = fetch_offset(share);
	const struct fb_unreadable *damage = fb_log_unreadable(&share->partition->log, from);

	*out = (struct fb_share_acquired){0};
	if (from == FB_SHARE_UNSET)
		return 0;
	/* As in Kafka, the fetch that finds records deleted returns nothing. */
	if (from < share->partition->log.logStartOffset)
		return skip_to_log_start(share) ? 0 : KW_ERR_UNKNOWN_SERVER_ERROR;
	if (damage && damage->error)
		return damage->error;
	if (demand->max_records <= 0 || !select_batches(&a, damage ? damage->instead : from))
		return 0;
	if (fb_mutant(FB_M_SHARE_COMPACTED_STALLS) && from < a.batches->baseOffset)
		return 0;
	if (!drop_below(share, a.batches->baseOffset))
		return KW_ERR_UNKNOWN_SERVER_ERROR;
	a.budget = free_locks(share) > 0 ? MIN(demand->max_records, free_locks(share)) : demand->max_records;
	redeliver(&a);
	if (a.budget > 0 && free_locks(share) > 0)
		deliver_new(&a);
	return a.out_of_memory && out->n == 0 ? KW_ERR_UNKNOWN_SERVER_ERROR : 0;
}
