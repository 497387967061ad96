#include "loadgen/group/history.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "loadgen/measure/ledger.h"
#include "loadgen/workload/clock.h"

/* The longest wait for a session to expire, in stall limits. */
enum { STALL_LIMITS_MAX = 4 };

int lg_history_init(struct lg_history *history, const char *topic, const struct lg_range *before, int32_t npartitions,
		    struct kt_err *err)
{
	pthread_mutexattr_t recursive;

	*history = (struct lg_history){.topic = topic, .change = LG_NO_CHANGE, .errors = json_object()};
	pthread_mutexattr_init(&recursive);
	pthread_mutexattr_settype(&recursive, PTHREAD_MUTEX_RECURSIVE);
	pthread_mutex_init(&history->lock, &recursive);
	pthread_mutexattr_destroy(&recursive);
	history->partitions = calloc((size_t)npartitions, sizeof *history->partitions);
	if (!history->partitions)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	history->npartitions = npartitions;
	for (int32_t p = 0; p < npartitions; p++) {
		struct lg_partition_history *at = &history->partitions[p];

		at->processed.begin = at->position = at->committed = at->highest = at->attempted = before[p].end;
		at->reported = INT64_MIN;
		at->end = -1;
	}
	return kh_init_latency(&history->pause, err) ? KT_ENOMEM : kh_init_latency(&history->latency, err);
}

void lg_history_fini(struct lg_history *history)
{
	for (int32_t p = 0; p < history->npartitions; p++)
		free(history->partitions[p].processed.words);
	free(history->partitions);
	kh_fini(&history->pause);
	kh_fini(&history->latency);
	json_decref(history->errors);
	pthread_mutex_destroy(&history->lock);
}

static struct lg_partition_history *lock(struct lg_history *history, int32_t partition)
{
	pthread_mutex_lock(&history->lock);
	return &history->partitions[partition];
}

static void unlock(struct lg_history *history)
{
	pthread_mutex_unlock(&history->lock);
}

/* ---- counts ---- */

void lg_history_count(struct lg_history *history, enum lg_group_count count, int64_t n, int32_t partition,
		      const char *format, ...)
{
	char *example = history->examples[count];
	va_list arguments;

	lock(history, 0);
	history->counts[count] += n;
	if (n > 0 && !*example) {
		int used = partition < 0 ? 0
					 : snprintf(example, sizeof *history->examples, "%.250s-%d ", history->topic,
						    (int)partition);

		history->found_at[count] = lg_now();
		va_start(arguments, format);
		vsnprintf(example + used, sizeof *history->examples - (size_t)used, format, arguments);
		va_end(arguments);
	}
	unlock(history);
}

void lg_history_add(struct lg_history *history, enum lg_group_count count)
{
	lock(history, 0);
	history->counts[count]++;
	unlock(history);
}

void lg_history_error(struct lg_history *history, const char *operation, const char *error)
{
	char *key = history->last_error;

	lock(history, 0);
	snprintf(key, sizeof history->last_error, "%s: %s", operation, error);
	history->last_error_at = lg_now();
	json_object_set_new(history->errors, key,
			    json_integer(json_integer_value(json_object_get(history->errors, key)) + 1));
	unlock(history);
}

void lg_history_fail(struct lg_history *history, const struct kt_err *why)
{
	lock(history, 0);
	kt_fail(&history->failure, why->code, "%s", why->text);
	unlock(history);
}

/* ---- ownership ---- */

/* With KIP-848, the first member gets all partitions, and hands some over through heartbeats that are seconds apart.
 * So the start-up lasts until all partitions are spread evenly over the initial members, or until the members change.
 */
static bool has_started(const struct lg_history *history)
{
	int32_t sum = 0, fewest = INT32_MAX, most = 0;

	for (int member = 1; member <= history->initial_members; member++) {
		sum += history->held[member];
		fewest = MIN(fewest, history->held[member]);
		most = MAX(most, history->held[member]);
	}
	return sum == history->npartitions && most - fewest <= 1;
}

void lg_history_assign(struct lg_history *history, int32_t partition, const struct lg_claim *claim)
{
	struct lg_partition_history *at = lock(history, partition);
	int former = at->owner.member;

	if (claim->granted > at->owner.asked)
		at->owner = *claim;
	if (!at->measured_from || history->initial_members > 0)
		at->measured_from = claim->granted;
	if (history->initial_members > 0) {
		history->held[former]--;
		history->held[at->owner.member]++;
		if (has_started(history))
			history->initial_members = 0;
	}
	at->reassigned = at->begun;
	unlock(history);
}

bool lg_history_is_stale(struct lg_history *history, int32_t partition, const struct lg_claim *claim)
{
	const struct lg_partition_history *at = lock(history, partition);
	bool stale = at->owner.member != claim->member && at->owner.asked > claim->granted;

	unlock(history);
	return stale;
}

/* ---- offsets ---- */

static void serve(struct lg_history *history, struct lg_partition_history *at)
{
	struct lg_pauses *pauses = &history->pauses[history->change];
	int64_t now = lg_now();

	if (at->reassigned) {
		kh_record(&history->pause, now - at->served);
		pauses->longest = MAX(pauses->longest, now - at->served);
	}
	at->served = now;
	at->begun = true;
	at->reassigned = false;
}

int64_t lg_history_committed(struct lg_history *history, int32_t partition)
{
	int64_t committed = lock(history, partition)->committed;

	unlock(history);
	return committed;
}

static bool is_in_doubt(const struct lg_partition_history *at, int64_t offset)
{
	for (int64_t i = 0; i < MIN(at->doubts, LG_IN_DOUBT_MAX); i++)
		if (at->in_doubt[i] == offset)
			return true;
	return false;
}

int64_t lg_history_read_offset(struct lg_history *history, int32_t partition, int64_t offset, int64_t *floor,
			       bool resume)
{
	struct lg_partition_history *at = lock(history, partition);
	int64_t begin = at->processed.begin, position = MIN(MAX(offset, begin), LG_OFFSET_MAX);
	bool late = is_in_doubt(at, offset), back = position < *floor;

	if (late) {
		*floor = MIN(*floor, position);
	} else if (back && offset != at->reported) {
		at->reported = offset;
		lg_history_count(history, LG_G_WENT_BACK, 1, partition, "from %" PRId64 " to %" PRId64, *floor, offset);
	} else if ((position > at->attempted || (offset >= 0 && offset < begin)) && offset != at->reported) {
		at->reported = offset;
		lg_history_count(history, LG_G_NEVER_COMMITTED, 1, partition, "at offset %" PRId64, offset);
	}
	if (resume) {
		at->committed = back ? position : MAX(at->committed, position);
		at->highest = MAX(at->highest, position);
		at->attempted = MAX(at->attempted, position);
		at->position = MAX(at->position, position);
	}
	unlock(history);
	return position;
}

void lg_history_process(struct lg_history *history, int32_t partition, int64_t offset, int64_t floor, int64_t due)
{
	struct lg_partition_history *at = lock(history, partition);
	int seen = lg_offset_set_add(&at->processed, offset);

	if (seen < 0)
		kt_fail(&history->failure, KT_ENOMEM, "out of memory for tracking offset %" PRId64, offset);
	else if (seen && offset < floor)
		lg_history_count(history, LG_G_REPROCESSED_COMMITTED, 1, partition, "at offset %" PRId64, offset);
	else
		history->counts[seen ? LG_G_REPROCESSED : LG_G_PROCESSED]++;
	if (!seen && due > at->measured_from)
		kh_record(&history->latency, lg_now() - due);
	at->position = MAX(at->position, offset + 1);
	unlock(history);
}

void lg_history_commit(struct lg_history *history, int32_t partition, int64_t offset, enum lg_commit_state state)
{
	struct lg_partition_history *at = lock(history, partition);

	at->attempted = MAX(at->attempted, offset);
	at->position = MAX(at->position, offset);
	if (state == LG_COMMIT_IN_DOUBT && !is_in_doubt(at, offset))
		at->in_doubt[at->doubts++ % LG_IN_DOUBT_MAX] = offset;
	if (state == LG_COMMIT_ACKED) {
		if (offset > at->highest)
			serve(history, at);
		at->committed = MAX(at->committed, offset);
		at->highest = MAX(at->highest, offset);
	}
	unlock(history);
}

void lg_history_idle(struct lg_history *history, int32_t partition, int64_t position, int member)
{
	struct lg_partition_history *at = lock(history, partition);

	if (at->owner.member == member && position >= at->end)
		serve(history, at);
	unlock(history);
}

/* ---- progress ---- */

void lg_history_change(struct lg_history *history, enum lg_change change)
{
	lock(history, 0);
	history->change = change;
	if (change != LG_NO_CHANGE)
		history->initial_members = 0;
	history->pauses[change].changes += change != LG_NO_CHANGE;
	for (int32_t p = 0; p < history->npartitions && change == LG_NO_CHANGE; p++)
		history->partitions[p].served = lg_now();
	unlock(history);
}

void lg_history_await(struct lg_history *history, int member, int64_t renewal)
{
	lock(history, 0);
	history->renewal = renewal;
	for (struct lg_partition_history *at = history->partitions; at < history->partitions + history->npartitions;
	     at++)
		at->awaits_expiry = renewal && (member == LG_ALL_MEMBERS || member == at->owner.member);
	history->sessions_began = 0;
	unlock(history);
}

void lg_history_new_coordinator(struct lg_history *history)
{
	lock(history, 0);
	if (history->renewal)
		history->sessions_began = lg_now();
	unlock(history);
}

int64_t lg_history_stall_limit(struct lg_history *history, int64_t since, int64_t max_stall)
{
	int64_t renewed;

	lock(history, 0);
	renewed = history->sessions_began ? history->sessions_began - since + history->renewal : 0;
	unlock(history);
	return MIN(MAX(max_stall, renewed), STALL_LIMITS_MAX * max_stall);
}

void lg_history_set_end(struct lg_history *history, int32_t partition, int64_t end)
{
	lock(history, partition)->end = end;
	unlock(history);
}

struct lg_progress lg_history_progress(struct lg_history *history, int64_t max_stall)
{
	struct lg_progress progress = {.served = INT64_MAX, .finished = true};
	int64_t now = lg_now();

	lock(history, 0);
	for (int32_t p = 0; p < history->npartitions; p++) {
		struct lg_partition_history *at = &history->partitions[p];
		int64_t limit = at->awaits_expiry ? lg_history_stall_limit(history, at->served, max_stall) : max_stall;
		bool done = at->end >= 0 && at->committed >= at->end, stalled = now - at->served > limit;
		const char *error = history->last_error_at >= at->served ? history->last_error : "";

		if (stalled && !at->stalled)
			lg_history_count(history, LG_G_STALLED, 1, p,
					 "made no progress for over %g s at offset %" PRId64 "%s%s",
					 (double)limit / 1e9, at->committed,
					 *error ? "; the group's last error was " : "", error);
		at->stalled |= stalled;
		progress.served = MIN(progress.served, at->begun ? at->served : 0);
		progress.finished &= at->end >= 0 && (done || stalled);
	}
	progress.stalled = history->counts[LG_G_STALLED] + history->counts[LG_G_UNSETTLED] > 0;
	progress.failed = history->failure.code != 0;
	unlock(history);
	return progress;
}
