/* Compares a group's history with the cluster after the run. The members have ended, so nothing changes meanwhile. */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "loadgen/engine/scan.h"
#include "loadgen/group/copier.h"
#include "loadgen/measure/ranges.h"
#include "loadgen/workload/clock.h"

/* The copies of one partition of the source. */
struct copies {
	struct lg_offset_set offsets;
	int64_t highest;
};

/* Where a source record was last copied to. A duplicate follows its first copy closely, so the recent ones suffice. */
struct recent_copy {
	bool is_set;
	int32_t partition;
	int64_t source, offset;
};

enum { RECENT_COPIES = 1 << 16, PARTITION_STRIDE = 7919 };

struct check {
	struct recent_copy *recent;
	struct lg_consumer_group *group;
	struct lg_history *history;
	struct lg_scanner *scanner;
	struct copies *copies; /* NULL if the group does not copy */
	/* by partition of the topic that is being read */
	struct lg_scan *scans;
	struct reading *readings;
};

/* The argument of a scan's callbacks. */
struct reading {
	struct check *check;
	int32_t partition;
	int64_t found; /* its processed records that are in the log */
};

/* Reads the first n scans, which have their topics, offsets and callbacks. */
static void read_partitions(struct check *check, int32_t n)
{
	for (int32_t p = 0; p < n; p++) {
		check->readings[p] = (struct reading){.check = check, .partition = p};
		check->scans[p].partition = p;
		check->scans[p].committed = true;
		check->scans[p].cursor.arg = &check->readings[p];
	}
	lg_scanner_read(check->scanner, check->scans, (size_t)n);
}

static int check_complete(const struct lg_scan *scan, struct kt_err *err)
{
	if (!scan->failure.code)
		return 0;
	return kt_fail(err, scan->failure.code, "%s-%d cannot be read beyond offset %" PRId64 ": %s", scan->topic,
		       (int)scan->partition, scan->cursor.position, scan->failure.text);
}

/* ---- the copy ---- */

static void on_damaged_copy(void *arg, int64_t offset, const char *why)
{
	const struct reading *reading = arg;
	const struct check *check = reading->check;

	lg_history_count(check->history, LG_G_COPY_CORRUPT, 1, -1, "%s-%d at offset %" PRId64 ": %s",
			 check->group->spec->to, (int)reading->partition, offset, why);
}

static void count_copy(const struct reading *reading, int32_t partition, int64_t source, int64_t offset)
{
	struct check *check = reading->check;
	struct copies *copies = &check->copies[partition];
	struct recent_copy *recent =
		&check->recent[((uint64_t)source + (uint64_t)partition * PARTITION_STRIDE) % RECENT_COPIES];

	if (recent->is_set && recent->partition == partition && recent->source == source)
		lg_ranges_add(check->group->duplicated, reading->partition, recent->offset);
	*recent = (struct recent_copy){true, partition, source, offset};
	if (lg_offset_set_add(&copies->offsets, source)) {
		lg_history_count(check->history, LG_G_COPY_DUPLICATED, 1, partition,
				 "at offset %" PRId64 "; the duplicate is in %s-%d at offset %" PRId64, source,
				 check->group->spec->to, (int)reading->partition, offset);
		return;
	}
	lg_history_add(check->history, LG_G_COPIED);
	if (source < copies->highest)
		lg_history_count(check->history, LG_G_COPY_REORDERED, 1, partition, "at offset %" PRId64, source);
	else
		copies->highest = source;
}

static int on_copy(void *arg, int64_t offset, const struct kw_batch *batch, const struct kw_record *record)
{
	struct reading *reading = arg;
	const struct check *check = reading->check;
	const uint8_t *origin = lg_copy_source(record);
	struct kw_record original = *record;
	struct lg_received received = {.topic = check->group->load->topic, .record = &original};
	int64_t source;

	(void)batch;
	if (!origin || kw_rd64(origin + LG_COPY_TAG) != lg_consumer_group_tag(check->group))
		return 0;
	/* The source ends before the copy's header, which a proxy's may follow. */
	while (original.headers[--original.nheaders].value.p != origin)
		;
	received.partition = (int32_t)kw_rd32(origin + LG_COPY_PARTITION);
	source = (int64_t)kw_rd64(origin + LG_COPY_OFFSET);
	if (received.partition < 0 || received.partition >= check->history->npartitions ||
	    received.partition % check->group->ntarget != reading->partition ||
	    !lg_offset_set_has(&check->history->partitions[received.partition].processed, source)) {
		on_damaged_copy(reading, offset, "no group member wrote this record to this partition");
		return 0;
	}
	if (lg_load_check_record(check->group->load, &received, &(struct lg_stamp){0}) != LG_PAYLOAD_INTACT)
		on_damaged_copy(reading, offset, "the copy differs from the source record");
	count_copy(reading, received.partition, source, offset);
	return 0;
}

static int read_copies(struct check *check, struct kt_err *err)
{
	const struct lg_consumer_group *group = check->group;

	check->copies = calloc((size_t)check->history->npartitions, sizeof *check->copies);
	check->recent = calloc(RECENT_COPIES, sizeof *check->recent);
	check->group->duplicated = json_array();
	if (!check->copies || !check->recent)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int32_t p = 0; p < check->history->npartitions; p++)
		check->copies[p].offsets.begin = check->history->partitions[p].processed.begin;
	for (int32_t p = 0; p < group->ntarget; p++)
		check->scans[p] = (struct lg_scan){.topic = group->spec->to,
						   .from = group->target[p].end,
						   .cursor = {.record = on_copy, .damaged = on_damaged_copy}};
	read_partitions(check, group->ntarget);
	for (const struct lg_scan *scan = check->scans; scan < check->scans + group->ntarget; scan++)
		if (check_complete(scan, err) == 0 && scan->log_start > scan->from)
			kt_fail(err, KT_EABSENT,
				"the log start offset of %s-%d has advanced to %" PRId64 ", so retention may have "
				"deleted copied records before they were verified",
				scan->topic, (int)scan->partition, scan->log_start);
	return err->code;
}

/* ---- the source ---- */

/* The run's own final read reports the damage. */
static void on_damaged_source(void *arg, int64_t offset, const char *why)
{
	struct reading *reading = arg;

	(void)why;
	reading->found += lg_offset_set_has(&reading->check->history->partitions[reading->partition].processed, offset);
}

static int on_source(void *arg, int64_t offset, const struct kw_batch *batch, const struct kw_record *record)
{
	struct reading *reading = arg;
	const struct check *check = reading->check;
	int32_t p = reading->partition;
	const struct lg_partition_history *at = &check->history->partitions[p];
	struct lg_received received = lg_received_in(check->group->load->topic, p, batch, record);
	bool processed = lg_offset_set_has(&at->processed, offset);
	struct lg_stamp stamp;

	reading->found += processed;
	/* A group is right to skip an aborted record that the broker has exposed since. */
	if (lg_load_check_record(check->group->load, &received, &stamp) != LG_PAYLOAD_INTACT ||
	    lg_ledger_is_aborted(check->group->load->ledger, p, stamp.sequence))
		return 0;
	if (!processed)
		lg_history_count(check->history, offset < at->position ? LG_G_SKIPPED : LG_G_UNREAD, 1, p,
				 "at offset %" PRId64, offset);
	if (check->copies && offset < at->highest && !lg_offset_set_has(&check->copies[p].offsets, offset))
		lg_history_count(check->history, LG_G_COPY_MISSING, 1, p, "at offset %" PRId64, offset);
	return 0;
}

static int read_source(struct check *check, bool compacted, struct kt_err *err)
{
	struct lg_history *history = check->history;

	for (int32_t p = 0; p < history->npartitions; p++)
		check->scans[p] = (struct lg_scan){.topic = history->topic,
						   .from = history->partitions[p].processed.begin,
						   .cursor = {.record = on_source, .damaged = on_damaged_source}};
	read_partitions(check, history->npartitions);
	for (int32_t p = 0; p < history->npartitions; p++) {
		int64_t absent;

		if (check_complete(&check->scans[p], err) || compacted)
			continue;
		absent = lg_offset_set_count(&history->partitions[p].processed, check->scans[p].log_start) -
			 check->readings[p].found;
		if (absent > 0)
			lg_history_count(history, LG_G_NOT_IN_LOG, absent, p, "at an unknown offset");
	}
	return err->code;
}

/* ---- the group ---- */

static int read_offsets(struct lg_member *reader, struct kt_err *err)
{
	int64_t deadline = lg_now() + (int64_t)(reader->group->load->plan->verify_timeout * 1e9);

	while (!lg_member_read_offsets(reader, LG_READ_ALL)) {
		if (lg_now() > deadline || lg_stopped())
			return kt_fail(err, KT_ETIMEOUT, "cannot read the group's committed offsets: %s",
				       reader->group->history.last_error);
		kw_arena_reset(&reader->arena);
		lg_pause(50 * LG_MS);
	}
	return 0;
}

static void read_logs(struct check *check, bool compacted, struct kt_err *err)
{
	const struct lg_plan *plan = check->group->load->plan;
	size_t most = (size_t)MAX(check->history->npartitions, check->group->ntarget);

	check->scanner = lg_scanner_new(plan, (int64_t)(plan->verify_timeout * 1e9), err);
	check->scans = calloc(most, sizeof *check->scans);
	check->readings = calloc(most, sizeof *check->readings);
	if (!check->scanner || !check->scans || !check->readings)
		kt_fail(err, KT_ENOMEM, "out of memory");
	else if (check->group->role != LG_COPY || read_copies(check, err) == 0)
		read_source(check, compacted, err);
	free(check->readings);
	free(check->scans);
	lg_scanner_free(check->scanner);
}

int lg_consumer_group_check(struct lg_consumer_group *group, bool compacted, struct kt_err *err)
{
	struct check check = {.group = group, .history = &group->history};
	struct lg_member *reader = lg_member_new(group, 0, 0);
	struct kt_err of_offsets = {0};

	if (!reader)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	group->quit_at = 0;
	if (group->history.failure.code)
		kt_fail(&of_offsets, KT_EPEER, "%s", group->history.failure.text);
	else
		read_offsets(reader, &of_offsets);
	read_logs(&check, compacted, err);
	if (of_offsets.code)
		*err = of_offsets;
	group->checked = !err->code;
	for (int32_t p = 0; check.copies && p < group->history.npartitions; p++)
		free(check.copies[p].offsets.words);
	free(check.copies);
	free(check.recent);
	lg_member_free(reader);
	return err->code;
}
