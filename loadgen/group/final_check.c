/* Compares a group's history with the cluster after the run. The members have ended, so nothing changes meanwhile. */
#include <inttypes.h>
#include <stdlib.h>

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
	struct kc_cluster *cluster;
	struct copies *copies; /* NULL if the group does not copy */
	int32_t partition;     /* that is being read */
	int64_t found;	       /* its processed records that are in the log */
};

static int scan_partition(struct check *check, struct lg_scan *scan, struct kt_err *err)
{
	struct kt_err why = {0};

	scan->plan = check->group->load->plan;
	scan->partition = check->partition;
	scan->patience = (int64_t)(scan->plan->verify_timeout * 1e9);
	scan->committed = true;
	scan->cursor.arg = check;
	if (lg_scan(scan, &check->cluster, &why) == 0)
		return 0;
	return kt_fail(err, why.code, "%s-%d cannot be read beyond offset %" PRId64 ": %s", scan->topic,
		       (int)scan->partition, scan->cursor.position, why.text);
}

/* ---- the copy ---- */

static void on_damaged_copy(void *arg, int64_t offset, const char *why)
{
	const struct check *check = arg;

	lg_history_count(check->history, LG_G_COPY_CORRUPT, 1, -1, "%s-%d at offset %" PRId64 ": %s",
			 check->group->spec->to, (int)check->partition, offset, why);
}

static void count_copy(struct check *check, int32_t partition, int64_t source, int64_t offset)
{
	struct copies *copies = &check->copies[partition];
	struct recent_copy *recent =
		&check->recent[((uint64_t)source + (uint64_t)partition * PARTITION_STRIDE) % RECENT_COPIES];

	if (recent->is_set && recent->partition == partition && recent->source == source)
		lg_ranges_add(check->group->duplicated, check->partition, recent->offset);
	*recent = (struct recent_copy){true, partition, source, offset};
	if (lg_offset_set_add(&copies->offsets, source)) {
		lg_history_count(check->history, LG_G_COPY_DUPLICATED, 1, partition,
				 "at offset %" PRId64 "; the duplicate is in %s-%d at offset %" PRId64, source,
				 check->group->spec->to, (int)check->partition, offset);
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
	struct check *check = arg;
	const struct kw_header *header = record->nheaders > 0 ? &record->headers[record->nheaders - 1] : NULL;
	struct kw_record original = *record;
	struct lg_received received = {.topic = check->group->load->topic, .record = &original};
	int64_t source;

	(void)batch;
	if (!header || !kw_str_is(header->key, LG_COPY_HEADER) || header->value.n != LG_COPY_SIZE ||
	    kw_rd64(header->value.p + LG_COPY_TAG) != lg_consumer_group_tag(check->group))
		return 0;
	original.nheaders--;
	received.partition = (int32_t)kw_rd32(header->value.p + LG_COPY_PARTITION);
	source = (int64_t)kw_rd64(header->value.p + LG_COPY_OFFSET);
	if (received.partition < 0 || received.partition >= check->history->npartitions ||
	    received.partition % check->group->ntarget != check->partition ||
	    !lg_offset_set_has(&check->history->partitions[received.partition].processed, source)) {
		on_damaged_copy(check, offset, "no group member wrote this record to this partition");
		return 0;
	}
	if (lg_load_check_record(check->group->load, &received, &(struct lg_stamp){0}) != LG_PAYLOAD_INTACT)
		on_damaged_copy(check, offset, "the copy differs from the source record");
	count_copy(check, received.partition, source, offset);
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
	for (check->partition = 0; check->partition < group->ntarget && !err->code; check->partition++) {
		struct lg_scan scan = {.topic = group->spec->to,
				       .from = group->target[check->partition].end,
				       .cursor = {.record = on_copy, .damaged = on_damaged_copy}};

		if (scan_partition(check, &scan, err) == 0 && scan.log_start > scan.from)
			kt_fail(err, KT_EABSENT,
				"the log start offset of %s-%d has advanced to %" PRId64 ", so retention may have "
				"deleted copied records before they were verified",
				scan.topic, (int)scan.partition, scan.log_start);
	}
	return err->code;
}

/* ---- the source ---- */

/* The run's own final read reports the damage. */
static void on_damaged_source(void *arg, int64_t offset, const char *why)
{
	struct check *check = arg;

	(void)why;
	check->found += lg_offset_set_has(&check->history->partitions[check->partition].processed, offset);
}

static int on_source(void *arg, int64_t offset, const struct kw_batch *batch, const struct kw_record *record)
{
	struct check *check = arg;
	int32_t p = check->partition;
	const struct lg_partition_history *at = &check->history->partitions[p];
	struct lg_received received = lg_received_in(check->group->load->topic, p, batch, record);
	bool processed = lg_offset_set_has(&at->processed, offset);
	struct lg_stamp stamp;

	check->found += processed;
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
	for (check->partition = 0; check->partition < check->history->npartitions && !err->code; check->partition++) {
		const struct lg_offset_set *processed = &check->history->partitions[check->partition].processed;
		struct lg_scan scan = {.topic = check->history->topic,
				       .from = processed->begin,
				       .cursor = {.record = on_source, .damaged = on_damaged_source}};
		int64_t absent;

		check->found = 0;
		if (scan_partition(check, &scan, err) || compacted)
			continue;
		absent = lg_offset_set_count(processed, scan.log_start) - check->found;
		if (absent > 0)
			lg_history_count(check->history, LG_G_NOT_IN_LOG, absent, check->partition,
					 "at an unknown offset");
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
	if (group->role != LG_COPY || read_copies(&check, err) == 0)
		read_source(&check, compacted, err);
	if (of_offsets.code)
		*err = of_offsets;
	group->checked = !err->code;
	for (int32_t p = 0; check.copies && p < group->history.npartitions; p++)
		free(check.copies[p].offsets.words);
	free(check.copies);
	free(check.recent);
	kc_cluster_free(check.cluster);
	lg_member_free(reader);
	return err->code;
}
