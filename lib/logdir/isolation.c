/* Compares the transactions as Kafka sees them with the markers in the log, and reports the records that
 * read_committed consumers will wrongly receive, miss or wait for. */
#include <sys/stat.h>
#include <time.h>

#include "lib/logdir/steps.h"

enum { MINUTE_MS = 60 * 1000, MAX_TIMEOUT_MS = 15 * MINUTE_MS }; /* the default of transaction.max.timeout.ms */

static const struct kw_log_segment *segment_holding(const struct kw_partition *partition, int64_t offset)
{
	KW_FOR_SEGMENTS (segment, partition)
		if (!segment->removed && segment->true_base <= offset && offset < segment->scan.end)
			return segment;
	return NULL;
}

static void report_aborted(struct kw_partition *partition, const struct kw_transaction *written, int64_t listed_first)
{
	if (listed_first >= 0)
		kw_report_consequence(&partition->report, KW_EFFECT_COMMITTED_HIDDEN, listed_first, written->after,
				      "read_committed consumers can miss committed records of producer %" PRId64
				      " within %s",
				      written->producer_id, KW_OFFSETS(listed_first, written->after));
	else
		kw_report_consequence(&partition->report, KW_EFFECT_ABORTED_VISIBLE, written->first, written->last - 1,
				      "read_committed consumers will receive aborted records of producer %" PRId64
				      " within %s",
				      written->producer_id, KW_OFFSETS(written->first, written->last - 1));
}

/* Then the intact batches alone join two transactions into one. */
static bool spans_lost_marker(const struct kw_partition *partition, const struct kw_transaction *written)
{
	for (size_t i = 0; i < partition->nlost; i++)
		if (partition->lost[i].transaction.producer_id == written->producer_id &&
		    partition->lost[i].offset > written->first && partition->lost[i].offset < written->last)
			return true;
	return false;
}

/* An entry that no abort marker ends hides its producer's later transactions in the same Fetch response. */
static void report_unended(struct kw_partition *partition, const struct kw_log_segment *segment,
			   const struct kw_transaction *written, const struct kw_transaction *listed)
{
	const struct kw_transaction *producer = kw_transactions_of(&partition->written, listed->producer_id);
	int64_t last = segment->scan.end - 1;

	if (listed->first <= last && producer && producer->after > listed->first &&
	    (listed->producer_id != written->producer_id || listed->first > written->last))
		report_aborted(partition, &(struct kw_transaction){.producer_id = listed->producer_id, .after = last},
			       listed->first);
}

static void check_aborted(struct kw_partition *partition, const struct kw_transaction *written)
{
	const struct kw_transaction *listed = kw_transactions_aborted_at(&partition->served, written->last);
	bool is_listed = listed && listed->producer_id == written->producer_id && listed->first <= written->first;
	const struct kw_log_segment *segment = NULL;
	char path[PATH_MAX];

	if ((is_listed && listed->first > written->after && partition->report.nfindings == 0) ||
	    (listed && listed->producer_id == written->producer_id && spans_lost_marker(partition, written)))
		return;
	segment = segment_holding(partition, written->last);
	if (!segment || written->last < partition->start)
		return;
	/* Kafka lists the aborted transactions only up to the base offset of the next segment. */
	if (written->first >= kw_segment_limit(partition, segment) && !segment->recovered)
		report_aborted(partition, written, -1);
	/* A running broker writes the entry just after the marker. */
	if ((is_listed && listed->first > written->after) || written->last >= partition->end ||
	    !kw_segment_is_sound(segment) ||
	    (partition->shutdown == KW_SHUTDOWN_RUNNING && written->last + 1 == partition->end) ||
	    (segment->recovered && (!partition->snapshot || written->first < partition->start)))
		return;
	report_aborted(partition, written, is_listed ? listed->first : -1);
	if (listed && listed->first >= 0)
		report_unended(partition, segment, written, listed);
	if (!segment->recovered)
		kw_report_finding(
			&partition->report, KW_REMEDY_REBUILD_INDEXES, kw_segment_file(segment, ".txnindex", path),
			"the transaction index entry for the transaction of producer %" PRId64 " at %s is %s",
			written->producer_id, KW_OFFSETS(written->first, written->last), listed ? "wrong" : "missing");
	else if (!partition->report.nfindings)
		kw_report_finding(&partition->report, KW_REMEDY_REMOVE,
				  KW_OFFSET_NAME(partition->snapshot, ".snapshot"),
				  "the open transactions in this producer snapshot differ from those in the log");
}

/* A Fetch rounds its end up to an offset index entry or the end of the segment, and its search for aborted transactions
 * stops at the first one whose last stable offset is not below that end. */
static bool can_hide(struct kw_partition *partition, const struct kw_transaction *earlier,
		     const struct kw_transaction *later)
{
	const struct kw_log_segment *segment = segment_holding(partition, later->first);

	if (!segment || !kw_segment_is_sound(segment) || segment->base > earlier->last ||
	    later->first < partition->start)
		return false;
	return kw_segment_limit(partition, segment) <= earlier->stable ||
	       kw_segment_index_position(partition, segment, earlier->stable) >
		       kw_segment_search(partition, segment, later->first).batch.at;
}

static void report_hidden(struct kw_partition *partition, const struct kw_transaction *earlier,
			  const struct kw_transaction *later)
{
	const struct kw_log_segment *segment = segment_holding(partition, earlier->last);
	int64_t last = (later->last < earlier->stable ? later->last : earlier->stable) - 1;
	char path[PATH_MAX];

	kw_report_consequence(&partition->report, KW_EFFECT_ABORTED_VISIBLE, later->first, last,
			      "read_committed consumers can receive aborted records of producer %" PRId64
			      " within %s, depending on their fetch size",
			      later->producer_id, KW_OFFSETS(later->first, last));
	for (size_t i = 0; i < partition->report.nconsequences && earlier->stable > earlier->last + 1; i++) {
		struct kw_consequence *it = &partition->report.consequences[i];

		if (it->effect == KW_EFFECT_ABORTED_VISIBLE && it->first == later->first && it->last == last)
			it->known_bug = "follower-transaction-index";
	}
	if (segment)
		kw_report_finding(&partition->report, KW_REMEDY_REBUILD_INDEXES,
				  kw_segment_file(segment, ".txnindex", path),
				  "the entry for the abort marker at offset %" PRId64 " has lastStableOffset %" PRId64
				  ", which is too high, so Kafka can overlook the aborted transaction that begins at "
				  "offset %" PRId64 "%s",
				  earlier->last, earlier->stable, later->first,
				  earlier->stable > earlier->last + 1
					  ? "; Kafka itself can write such an entry on a follower replica"
					  : "");
}

static void report_beyond_end(struct kw_partition *partition, const struct kw_transaction *entry)
{
	const struct kw_log_segment *segment = segment_holding(partition, entry->last);
	char path[PATH_MAX];

	if (!segment)
		return;
	if (kw_segment_limit(partition, segment) == INT64_MAX)
		kw_report_consequence(
			&partition->report, KW_EFFECT_ABORTED_VISIBLE, -1, -1,
			"if a transaction is aborted later, read_committed consumers can receive its records");
	kw_report_finding(&partition->report, KW_REMEDY_REBUILD_INDEXES, kw_segment_file(segment, ".txnindex", path),
			  "the entry for the abort marker at offset %" PRId64 " has lastStableOffset %" PRId64
			  ", which is beyond the log end offset",
			  entry->last, entry->stable);
}

/* A follower that appends several batches at once can record a last stable offset beyond the marker. That is a fault
 * only if it hides a later entry. */
static void check_stable_offsets(struct kw_partition *partition)
{
	/* Of the previous segment with entries, and of the current one. */
	const struct kw_transaction *highest[2] = {0};
	int64_t limit = INT64_MIN;

	for (size_t i = 0; i < partition->served.naborted; i++) {
		const struct kw_transaction *entry = &partition->served.aborted[i];
		const struct kw_transaction *written = kw_transactions_aborted_at(&partition->written, entry->last);

		if (entry->last >= limit) {
			const struct kw_log_segment *segment = segment_holding(partition, entry->last);

			limit = segment ? kw_segment_limit(partition, segment) : limit;
			highest[0] = highest[1];
			highest[1] = NULL;
		}
		for (size_t k = 0; k < 2 && written && written->first == entry->first; k++)
			if (highest[k] && entry->first < highest[k]->stable && can_hide(partition, highest[k], entry))
				report_hidden(partition, highest[k], entry);
		if (entry->stable > partition->end && partition->shutdown != KW_SHUTDOWN_RUNNING &&
		    !partition->report.nfindings)
			report_beyond_end(partition, entry);
		if (!highest[1] || entry->stable > highest[1]->stable)
			highest[1] = entry;
	}
}

static bool is_served_as_aborted(const struct kw_transactions *served, const struct kw_transaction *it)
{
	for (size_t i = kw_transactions_aborted_from(served, it->first); i < served->naborted; i++)
		if (served->aborted[i].producer_id == it->producer_id)
			return served->aborted[i].first <= it->first;
	return false;
}

static void check_lost(struct kw_partition *partition, const struct kw_lost_marker *marker)
{
	const struct kw_transaction *it = &marker->transaction, *open = kw_transactions_oldest(&partition->served);
	bool is_hidden = is_served_as_aborted(&partition->served, it);

	if (it->last < partition->start || it->first >= partition->end || !segment_holding(partition, it->first))
		return;
	if (open && open->first <= it->first) {
		if (open->producer_id == it->producer_id && marker->outcome != KW_OUTCOME_UNKNOWN)
			kw_report_consequence(&partition->report, KW_EFFECT_OPEN_TRANSACTION, open->first, open->first,
					      "read_committed consumers will stall at offset %" PRId64
					      ", because a transaction marker is lost",
					      open->first);
	} else if (marker->outcome == (is_hidden ? KW_OUTCOME_COMMITTED : KW_OUTCOME_ABORTED)) {
		report_aborted(partition,
			       &(struct kw_transaction){.producer_id = it->producer_id,
							.first = it->first,
							.last = it->last + 1,
							.after = it->last},
			       is_hidden ? it->first : -1);
	}
}

static const char *time_text(int64_t ms, char out[32])
{
	struct tm tm;

	if (!gmtime_r(&(time_t){ms / 1000}, &tm) || !strftime(out, 32, "%FT%TZ", &tm))
		*out = '\0';
	return out;
}

/* A lower bound: the partition's own clock, or the time for which a running broker has not written to the segment. */
static int64_t age_of(const struct kw_partition *partition, int64_t offset, int64_t since)
{
	const struct kw_log_segment *holder = segment_holding(partition, offset);
	int64_t age = 0;
	struct stat st;
	int64_t latest = partition->written.marker_time;

	/* On a running broker, open transactions are normal and event times must not make them look old. */
	KW_FOR_SEGMENTS (segment, partition)
		if (partition->shutdown != KW_SHUTDOWN_RUNNING && segment->scan.max_timestamp > latest)
			latest = segment->scan.max_timestamp;
	if (since >= 0 && latest > since)
		age = latest - since;
	if (partition->shutdown == KW_SHUTDOWN_RUNNING && holder && stat(holder->path, &st) == 0 &&
	    partition->broker->now - st.st_mtime * 1000 > age)
		age = partition->broker->now - st.st_mtime * 1000;
	return age;
}

/* A transaction hangs once it is older than a coordinator lets it become. */
static void check_open(struct kw_partition *partition, const struct kw_transaction *open)
{
	const struct kw_transaction *written = kw_transactions_of(&partition->written, open->producer_id);
	struct kw_report *report = &partition->report;
	bool has_ended = written && written->after > open->first && written->first != open->first &&
			 partition->snapshot && partition->shutdown != KW_SHUTDOWN_RUNNING;
	int64_t since = written && written->first == open->first ? written->since : open->since;
	int64_t age = age_of(partition, open->first, since);
	char name[NAME_MAX];

	if (kw_report_has(report, KW_EFFECT_OPEN_TRANSACTION))
		return;
	if (!has_ended && age <= MAX_TIMEOUT_MS) {
		if (partition->shutdown != KW_SHUTDOWN_RUNNING && !*report->note)
			snprintf(report->note, sizeof report->note,
				 "read_committed consumers wait at offset %" PRId64 " until a transaction of "
				 "producer %" PRId64 " ends; it has been open since %s",
				 open->first, open->producer_id, time_text(since, name));
		return;
	}
	kw_report_consequence(report, KW_EFFECT_OPEN_TRANSACTION, open->first, open->first,
			      "read_committed consumers will stall at offset %" PRId64
			      ": a transaction of producer %" PRId64 " has been open since %s (at least %" PRId64
			      " minutes)",
			      open->first, open->producer_id, time_text(since, name), age / MINUTE_MS);
	if (!has_ended)
		kw_report_finding(report, KW_REMEDY_ABORT, partition->name,
				  "no commit or abort marker ends the transaction that producer %" PRId64 " began at "
				  "offset %" PRId64,
				  open->producer_id, open->first);
	else if (!report->nfindings)
		kw_report_finding(report, KW_REMEDY_REMOVE, KW_OFFSET_NAME(partition->snapshot, ".snapshot"),
				  "this producer snapshot lists a transaction as open, although the log has its commit "
				  "or abort marker");
}

/* Kafka does not read the log to correct a producer snapshot, nor to replace missing ones after a clean shutdown. */
static void check_forgotten(struct kw_partition *partition, const struct kw_transaction *written)
{
	const struct kw_transaction *served = kw_transactions_oldest(&partition->served);

	if ((served && served->first <= written->first) || written->first < partition->start ||
	    written->last >= partition->end || partition->nlost || partition->report.nfindings ||
	    partition->shutdown == KW_SHUTDOWN_RUNNING)
		return;
	kw_report_consequence(&partition->report, KW_EFFECT_ABORTED_VISIBLE, written->first, written->last,
			      "read_committed consumers will receive uncommitted records of producer %" PRId64
			      " within %s",
			      written->producer_id, KW_OFFSETS(written->first, written->last));
	if (partition->snapshot)
		kw_report_finding(&partition->report, KW_REMEDY_REPLAY,
				  KW_OFFSET_NAME(partition->snapshot, ".snapshot"),
				  "this producer snapshot omits a transaction that is open in the log");
	else
		kw_report_finding(&partition->report, KW_REMEDY_REPLAY, partition->name,
				  "the producer snapshots are missing, and a transaction is open in the log");
}

void kw_step_check_transactions(struct kw_partition *partition)
{
	struct kw_transactions *served = &partition->served;
	const struct kw_transaction *open = kw_transactions_oldest(served);

	kw_transactions_sort(served);
	for (size_t i = 0; i < partition->nlost; i++)
		check_lost(partition, &partition->lost[i]);
	for (size_t i = 0; i < partition->written.naborted; i++)
		check_aborted(partition, &partition->written.aborted[i]);
	if (open)
		check_open(partition, open);
	if ((open = kw_transactions_oldest(&partition->written)))
		check_forgotten(partition, open);
	if (!kw_report_has(&partition->report, KW_EFFECT_ABORTED_VISIBLE))
		check_stable_offsets(partition);
}
