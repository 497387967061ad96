/* Finds the transactions whose marker was among the lost offsets.
 *
 * When Kafka rebuilds a transaction index, such a transaction takes the outcome of its producer's next one. A repair
 * must therefore write the marker again. An entry in a transaction index proves an abort. A commit is inferred only if
 * the transaction is known to have ended, and the index that would list an abort is known to be complete. */
#include <stdlib.h>

#include "lib/wire/input/log_dir.h"
#include "lib/logdir/steps.h"

struct search {
	struct kw_partition *partition;
	struct kw_transactions listed; /* aborted: from the transaction indexes; producers: from the latest snapshot */
	int64_t snapshot;	       /* its offset; 0 if there is none */
	bool lists_all;		       /* the indexes have every abort whose marker is intact */
	const struct kw_log_segment **order; /* by their offsets, whatever their names */
	size_t n, current, holder;	     /* in `order`: the segment being read, and that of `previous` */
	struct kw_stored previous;
	struct kw_transactions seen;
	struct kw_lost_marker *pending; /* not aborted, and perhaps committed in a gap; one for each producer */
	size_t npending, pending_cap;
};

/* ---- evidence ---- */

static int read_listed(void *arg, const char *path)
{
	struct search *search = arg;
	struct kw_log_name name = kw_log_name_parse(path);

	if (name.type == KW_FILE_TXN_INDEX && !*name.state && name.base_offset >= 0)
		kw_transactions_read_index(&search->listed, path, search->partition->err);
	return search->partition->err->code;
}

static bool has_all_aborted(const struct kw_transactions *list, const struct kw_transactions *wanted)
{
	for (size_t i = 0; i < wanted->naborted; i++) {
		const struct kw_transaction *found = kw_transactions_aborted_at(list, wanted->aborted[i].last);

		if (!found || found->producer_id != wanted->aborted[i].producer_id)
			return false;
	}
	return true;
}

/* The entry of the producer's first abort at or after an offset, or NULL. */
static const struct kw_transaction *next_abort(const struct search *search, int64_t producer_id, int64_t offset)
{
	for (size_t i = kw_transactions_aborted_from(&search->listed, offset); i < search->listed.naborted; i++)
		if (search->listed.aborted[i].producer_id == producer_id)
			return &search->listed.aborted[i];
	return NULL;
}

/* Where the producer's transaction began that is open in the latest snapshot, or -1. */
static int64_t open_in_snapshot(struct search *search, int64_t producer_id)
{
	const struct kw_transaction *open = kw_transactions_of(&search->listed, producer_id);

	return open ? open->first : -1;
}

static bool is_damaged_at(const struct kw_log_segment *segment, int64_t offset)
{
	for (size_t i = 0; i < segment->scan.ndamage; i++)
		if (segment->scan.damage[i].first == offset)
			return true;
	return false;
}

static bool follows_damage(const struct search *search, struct kw_offsets gap)
{
	for (size_t i = search->holder; i <= search->current; i++)
		if (is_damaged_at(search->order[i], gap.first))
			return true;
	return false;
}

/* A segment may have been removed with its indexes, and a crash may have lost the latest entries. */
static bool index_covers(const struct search *search, struct kw_offsets gap)
{
	const struct kw_partition *partition = search->partition;
	bool is_there = follows_damage(search, gap) || kw_partition_has_orphan(partition, gap.first, gap.last);
	bool is_flushed = partition->shutdown != KW_SHUTDOWN_UNCLEAN ||
			  gap.last < kw_broker_checkpoint(partition->broker, KW_RECOVERY_POINT, partition->name) ||
			  kw_transactions_aborted_from(&search->listed, gap.last) < search->listed.naborted;

	for (size_t i = search->holder; i < search->n && search->order[i]->true_base <= gap.first; i++)
		is_there |= search->order[i]->index_end > gap.first;
	return search->lists_all && is_there && is_flushed;
}

/* ---- markers ---- */

static void add_lost(struct search *search, const struct kw_lost_marker *marker)
{
	struct kw_partition *partition = search->partition;

	KW_APPEND(partition->err, partition->lost, partition->nlost, partition->lost_cap, *marker);
}

/* The marker follows the last intact batch, unless a later segment begins at or below its offset. */
static void place(const struct search *search, struct kw_lost_marker *marker)
{
	marker->segment = search->order[search->holder];
	marker->at = search->previous.at + search->previous.size;
	for (size_t i = search->holder + 1; i < search->n && search->order[i]->true_base <= marker->offset; i++) {
		if (search->order[i]->true_base > search->previous.last) {
			marker->segment = search->order[i];
			marker->at = 0;
		}
	}
}

static void end_transaction(struct search *search, struct kw_lost_marker *marker, enum kw_outcome outcome)
{
	struct kw_transaction *open = kw_transactions_of(&search->seen, marker->transaction.producer_id);

	marker->outcome = outcome;
	add_lost(search, marker);
	if (open) {
		open->first = -1;
		open->after = marker->offset;
	}
}

static struct kw_lost_marker *find_pending(const struct search *search, int64_t producer_id)
{
	for (size_t i = 0; i < search->npending; i++)
		if (search->pending[i].transaction.producer_id == producer_id)
			return &search->pending[i];
	return NULL;
}

static void drop_pending(struct search *search, struct kw_lost_marker *pending)
{
	if (pending)
		*pending = search->pending[--search->npending];
}

/* Where a commit marker was is unknown, so each gets the first offset of the gap that no other marker has. */
static void add_pending(struct search *search, struct kw_lost_marker *marker, struct kw_offsets gap)
{
	for (size_t i = 0; i < search->npending; i++)
		if (search->pending[i].offset >= marker->offset)
			marker->offset = search->pending[i].offset + 1;
	while (kw_transactions_aborted_at(&search->listed, marker->offset))
		marker->offset++;
	place(search, marker);
	if (marker->offset > gap.last || !index_covers(search, gap))
		add_lost(search, marker);
	else
		KW_APPEND(search->partition->err, search->pending, search->npending, search->pending_cap, *marker);
}

static void interrupt(struct search *search, const struct kw_transaction *open, struct kw_offsets gap, bool is_loss)
{
	const struct kw_transaction *entry = next_abort(search, open->producer_id, gap.first);
	bool is_aborted = entry && entry->first > open->after && entry->first <= open->first;
	bool stays_open = search->snapshot > gap.last && open_in_snapshot(search, open->producer_id) == open->first;
	struct kw_lost_marker marker = {.transaction = *open,
					.offset = gap.first,
					.leader_epoch = search->previous.leader_epoch,
					.timestamp = search->previous.max_timestamp};

	if (is_aborted || is_loss)
		drop_pending(search, find_pending(search, open->producer_id));
	if (is_aborted && entry->last <= gap.last && entry->last - gap.first < INT32_MAX) {
		marker.offset = entry->last;
		place(search, &marker);
		end_transaction(search, &marker, KW_OUTCOME_ABORTED);
	} else if (!is_aborted && !stays_open && is_loss) {
		add_pending(search, &marker, gap);
	}
}

static void pass_gap(struct search *search, struct kw_offsets gap, bool is_loss)
{
	for (size_t i = 0; i < search->seen.nproducers; i++)
		if (search->seen.producers[i].first >= 0)
			interrupt(search, &search->seen.producers[i], gap, is_loss);
}

/* A transaction has ended if another one of its producer is known to have begun. */
static void settle(struct search *search, struct kw_lost_marker *pending, const struct kw_stored *batch)
{
	const struct kw_transaction *entry = next_abort(search, batch->producer_id, pending->transaction.last);
	int64_t begun = entry ? entry->first : open_in_snapshot(search, batch->producer_id);
	bool has_ended = begun > pending->transaction.last && begun <= batch->first;

	if (has_ended)
		end_transaction(search, pending, KW_OUTCOME_COMMITTED);
	if (has_ended || batch->attributes & KW_A_CONTROL)
		drop_pending(search, pending);
}

static void follow(struct search *search, struct kw_reader *reader, const struct kw_stored *batch)
{
	struct kw_offsets gap = {search->previous.last + 1, batch->first - 1};
	struct kw_lost_marker *pending;

	if (batch->first < gap.first)
		return;
	if (gap.first <= gap.last)
		pass_gap(search, gap,
			 follows_damage(search, gap) || kw_partition_misses(search->partition, gap.first, gap.last));
	if ((pending = find_pending(search, batch->producer_id)))
		settle(search, pending, batch);
	kw_transactions_follow(&search->seen, reader, batch);
	search->previous = *batch;
	search->holder = search->current;
}

/* A batch with a wrong base offset is not lost: the repair corrects it. */
static void follow_corrected(struct search *search, struct kw_reader *reader, size_t end)
{
	const struct kw_scan *scan = &search->order[search->current]->scan;
	struct kw_stored batch;

	for (size_t i = 0; i < scan->ndamage; i++) {
		const struct kw_damage *damage = &scan->damage[i];

		if (damage->kind != KW_DAMAGE_OFFSET || damage->end != end ||
		    kw_reader_frame(reader, damage->at, &batch) != KW_FRAMED)
			continue;
		batch.first = damage->first;
		batch.last = (damage->next < 0 ? scan->limit : damage->next) - 1;
		follow(search, reader, &batch);
	}
}

static void visit_batch(void *arg, struct kw_reader *reader, const struct kw_stored *batch)
{
	struct search *search = arg;

	if (batch->first > search->previous.last + 1)
		follow_corrected(search, reader, batch->at);
	follow(search, reader, batch);
}

static void read_segment(struct search *search, const struct kw_log_segment *segment)
{
	struct kw_scan scan = {
		.base = segment->scan.base, .limit = segment->scan.limit, .visit = visit_batch, .arg = search};
	struct kw_reader reader;

	if (kw_reader_open(&reader, segment->path, search->partition->err) == 0) {
		reader.size = segment->size;
		kw_scan_run(&scan, &reader);
		follow_corrected(search, &reader, segment->size);
	}
	kw_reader_close(&reader);
	kw_scan_fini(&scan);
}

static void pass_end(struct search *search)
{
	struct kw_offsets tail = {search->previous.last + 1, search->partition->written_end - 1};
	const struct kw_transactions *listed = &search->listed;
	bool is_loss = tail.first <= tail.last;

	if (listed->naborted && listed->aborted[listed->naborted - 1].last > tail.last)
		tail.last = listed->aborted[listed->naborted - 1].last;
	if (tail.first <= tail.last)
		pass_gap(search, tail, is_loss);
	for (size_t i = 0; i < search->npending; i++) {
		struct kw_lost_marker *pending = &search->pending[i];
		bool has_ended =
			search->snapshot > pending->offset &&
			open_in_snapshot(search, pending->transaction.producer_id) != pending->transaction.first;

		pending->outcome = has_ended ? KW_OUTCOME_COMMITTED : KW_OUTCOME_UNKNOWN;
		add_lost(search, pending);
	}
}

/* ---- the step ---- */

static int compare_segments(const void *a, const void *b)
{
	const struct kw_log_segment *x = *(const struct kw_log_segment *const *)a;
	const struct kw_log_segment *y = *(const struct kw_log_segment *const *)b;

	if (x->true_base != y->true_base)
		return x->true_base > y->true_base ? 1 : -1;
	return (x->base != x->true_base) - (y->base != y->true_base);
}

static int compare_markers(const void *a, const void *b)
{
	const struct kw_lost_marker *x = a, *y = b;

	return (x->offset > y->offset) - (x->offset < y->offset);
}

static void read_segments(struct search *search)
{
	struct kw_partition *partition = search->partition;
	const size_t size = sizeof(const struct kw_log_segment *);

	search->order = calloc(partition->nsegments + partition->ndeleted, size);
	if (!search->order) {
		kt_fail(partition->err, KT_ENOMEM, "out of memory");
		return;
	}
	KW_FOR_SEGMENTS (segment, partition)
		search->order[search->n++] = segment;
	for (size_t i = 0; i < partition->ndeleted; i++)
		search->order[search->n++] = &partition->deleted[i];
	qsort(search->order, search->n, size, compare_segments);
	for (size_t i = 0; i < search->n && !partition->err->code; i++)
		read_segment(search, search->order[search->current = i]);
	pass_end(search);
	free(search->order);
}

static void report(struct kw_partition *partition, const struct kw_lost_marker *marker)
{
	const struct kw_transaction *it = &marker->transaction;

	if (marker->outcome != KW_OUTCOME_UNKNOWN)
		kw_report_finding(&partition->report, KW_REMEDY_ACCEPT_LOSS, marker->segment->path,
				  "the %s marker for the transaction of producer %" PRId64 " at %s is lost",
				  marker->outcome == KW_OUTCOME_ABORTED ? "abort" : "commit", it->producer_id,
				  KW_OFFSETS(it->first, it->last));
}

void kw_step_find_lost_markers(struct kw_partition *partition)
{
	struct search search = {.partition = partition, .previous.last = -1};

	if (!partition->written.nproducers || partition->shutdown == KW_SHUTDOWN_RUNNING)
		return;
	kw_dir_each(partition->dir, read_listed, &search, partition->err);
	kw_transactions_sort(&search.listed);
	kw_transactions_sort(&partition->written);
	if (partition->report.nfindings || !has_all_aborted(&partition->written, &search.listed)) {
		search.lists_all = has_all_aborted(&search.listed, &partition->written);
		for (size_t i = partition->nsnapshots; i-- > 0 && !search.snapshot;)
			if (kw_transactions_read_snapshot(&search.listed, partition->dir, partition->snapshots[i],
							  NULL))
				search.snapshot = partition->snapshots[i];
		read_segments(&search);
	}
	if (partition->nlost)
		qsort(partition->lost, partition->nlost, sizeof *partition->lost, compare_markers);
	for (size_t i = 0; i < partition->nlost; i++)
		report(partition, &partition->lost[i]);
	kw_transactions_fini(&search.listed);
	kw_transactions_fini(&search.seen);
	free(search.pending);
}
