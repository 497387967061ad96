/* Checks the cluster metadata as a controller loads it: the latest snapshot, then the log after it. */
#include <stdlib.h>

#include "kw_messages.h"
#include "lib/wire/compress.h"
#include "lib/wire/control.h"
#include "lib/wire/input/log_dir.h"
#include "lib/logdir/image.h"
#include "lib/logdir/snapshot.h"
#include "lib/logdir/steps.h"

enum { OFFSET_DIGITS = 20, EPOCH_DIGITS = 10 };

struct replay {
	struct kw_replay records;
	struct kw_broker *broker;
	struct kw_partition *log;
	char snapshot[PATH_MAX];
	bool is_misnamed; /* the snapshot holds the state of another offset */
	int64_t fallback; /* the end offset of the last rightly named snapshot before it, or 0 */
	bool is_log_intact;
};

/* ---- the snapshot ---- */

static int read_header_time(void *arg, int32_t index, const struct kw_item *item)
{
	struct kw_arena arena = {.limit = KW_INFLATE_MAX};
	int type, version;
	void *header;

	(void)index;
	if (kw_control_read_key(item->key, NULL, &type, NULL) == 0 && type == KW_CONTROL_SNAPSHOT_HEADER &&
	    kw_control_read_value(type, item->value, &arena, &version, &header, NULL) == 0)
		*(int64_t *)arg = ((struct kw_SnapshotHeaderRecord *)header)->lastContainedLogTimestamp;
	kw_arena_fini(&arena);
	return 1;
}

/* The header of a snapshot has the timestamp of its last log batch. A snapshot from the leader may lie beyond the
 * log's end, but cannot be older than that end. */
static bool contradicts_log(struct kw_partition *log, int64_t end, int64_t header_time)
{
	int64_t last = (end < log->end ? end : log->end) - 1;
	struct kw_location at = kw_partition_locate(log, last);

	if (!at.segment || at.batch.first > last || header_time <= 0 || at.batch.max_timestamp <= 0)
		return false;
	if (end > log->end)
		return header_time < at.batch.max_timestamp;
	return header_time != at.batch.max_timestamp;
}

/* Kafka takes a snapshot's offset and epoch from its name alone. Its header batch has the true epoch. */
static bool is_misnamed(const struct replay *replay, const char *path, int64_t end, int64_t epoch)
{
	struct kw_partition *log = replay->log;
	int64_t header_time = -1;
	struct kw_stored header = {0};
	struct kw_reader reader;

	if (kw_reader_open(&reader, path, log->err) == 0 && kw_reader_frame(&reader, 0, &header) == KW_FRAMED &&
	    kw_reader_crc_matches(&reader, &header))
		kw_reader_walk(&reader, &header, read_header_time, &header_time);
	kw_reader_close(&reader);
	if (end == 0 || header_time < 0)
		return false;
	return header.leader_epoch != epoch || (replay->is_log_intact && contradicts_log(log, end, header_time));
}

static void report_misnamed(const struct replay *replay, enum kw_remedy remedy)
{
	kw_report_finding(&replay->log->report, remedy, replay->snapshot,
			  "the offset or epoch in the file name does not match the metadata snapshot's contents");
}

static int find_snapshot(void *arg, const char *path)
{
	struct replay *replay = arg;
	const char *name = basename(path);

	if (strspn(name, "0123456789") == OFFSET_DIGITS && name[OFFSET_DIGITS] == '-' &&
	    strspn(name + OFFSET_DIGITS + 1, "0123456789") == EPOCH_DIGITS &&
	    strcmp(name + OFFSET_DIGITS + 1 + EPOCH_DIGITS, ".checkpoint") == 0) {
		if (replay->is_misnamed)
			report_misnamed(replay, KW_REMEDY_REMOVE);
		else
			replay->fallback = replay->broker->snapshot;
		replay->broker->snapshot = strtoll(name, NULL, 10);
		replay->is_misnamed = is_misnamed(replay, path, replay->broker->snapshot,
						  strtoll(name + OFFSET_DIGITS + 1, NULL, 10));
		snprintf(replay->snapshot, sizeof replay->snapshot, "%s", path);
	}
	return 0;
}

static enum kw_remedy snapshot_remedy(const struct replay *replay)
{
	return replay->fallback >= replay->log->start ? KW_REMEDY_REMOVE : KW_REMEDY_RESTORE;
}

/* Kafka ignores the offsets in a snapshot, so it applies repeated batches again. */
static void check_snapshot_repeats(struct replay *replay, struct kw_reader *reader, const struct kw_scan *scan)
{
	const char *conflict = NULL;
	struct kw_stored batch;

	for (size_t i = 0; i < scan->ndamage; i++)
		for (size_t at = scan->damage[i].at;
		     !conflict && at < scan->damage[i].end && kw_reader_frame(reader, at, &batch) == KW_FRAMED &&
		     kw_reader_crc_matches(reader, &batch);
		     at += batch.size)
			if (scan->damage[i].kind == KW_DAMAGE_ORDER)
				conflict = kw_replay_repeat(&replay->records, reader, &batch);
			else
				kw_replay_batch(&replay->records, reader, &batch);
	if (conflict)
		kw_report_no_start(&replay->log->report, "the latest metadata snapshot %s twice", conflict);
}

static void replay_snapshot(struct replay *replay)
{
	struct kw_report *report = &replay->log->report;
	struct kw_scan scan = {.limit = INT64_MAX, .visit = kw_replay_batch, .arg = &replay->records};
	struct kw_reader reader;
	char text[300] = KW_NO_SNAPSHOT_FOOTER;
	bool is_cut = true;

	if (kw_reader_open(&reader, replay->snapshot, replay->log->err) == 0)
		kw_scan_run(&scan, &reader);
	if (scan.ndamage) {
		kw_damage_text(scan.damage, INT64_MAX, text, sizeof text);
		is_cut = scan.damage->kind == KW_DAMAGE_TORN && scan.damage->end - scan.damage->at > KW_E_MAGIC;
	}
	if (scan.ndamage || replay->records.control_type != KW_CONTROL_SNAPSHOT_FOOTER) {
		kw_report_finding(report, snapshot_remedy(replay), replay->snapshot, "%s", text);
		if (is_cut && scan.batches)
			kw_report_consequence(report, KW_EFFECT_LOST, -1, -1,
					      "Kafka will load only a part of the cluster metadata");
		else if (!scan.ndamage ||
			 (scan.damage->kind != KW_DAMAGE_ORDER && scan.damage->kind != KW_DAMAGE_OFFSET))
			kw_report_no_start(report, "it cannot read the latest metadata snapshot");
		else
			check_snapshot_repeats(replay, &reader, &scan);
	} else if (replay->is_misnamed) {
		report_misnamed(replay, snapshot_remedy(replay));
		kw_report_consequence(report, KW_EFFECT_LOST, -1, -1,
				      "Kafka will load a misnamed snapshot, and can lose cluster metadata changes");
	}
	kw_scan_fini(&scan);
	kw_reader_close(&reader);
}

/* ---- the log ---- */

static void note_gap(struct kw_partition *log, const struct kw_log_segment *segment, size_t at)
{
	if (log->cut_segment)
		return;
	log->cut_segment = segment;
	log->cut_at = at;
}

/* A batch with a damaged base offset is neither a repetition nor the end of a gap. */
static void correct_offsets(const struct kw_scan *scan, struct kw_stored *batch)
{
	for (size_t i = 0; i < scan->ndamage; i++) {
		if (scan->damage[i].kind != KW_DAMAGE_OFFSET || scan->damage[i].at != batch->at)
			continue;
		batch->last = scan->damage[i].first + (batch->last - batch->first);
		batch->first = scan->damage[i].first;
	}
}

/* Once Kafka has found the next offset in a segment, it applies every later batch, whatever its offset. */
static void replay_log(struct replay *replay)
{
	struct kw_partition *log = replay->log;
	int64_t next = replay->broker->snapshot;
	const char *conflict = NULL;
	struct kw_stored batch;

	KW_FOR_SEGMENTS (segment, log) {
		struct kw_reader *reader;
		bool is_reading = false;

		if (segment->removed || kw_segment_limit(log, segment) <= next)
			continue;
		if (segment->size == 0 && segment->base > next)
			note_gap(log, segment, 0);
		reader = kw_segment_reader(log, segment);
		for (size_t at = 0; !replay->records.failure && kw_reader_frame(reader, at, &batch) == KW_FRAMED;
		     at += batch.size) {
			correct_offsets(&segment->scan, &batch);
			if (batch.first > next)
				note_gap(log, segment, at);
			if (batch.last >= next) {
				kw_replay_batch(&replay->records, reader, &batch);
				next = batch.last + 1;
				is_reading = true;
			} else if (is_reading && !conflict) {
				conflict = kw_replay_repeat(&replay->records, reader, &batch);
			}
		}
	}
	if (conflict)
		kw_report_no_start(&log->report, "the metadata log %s twice", conflict);
}

/* The controller keys its state by offset, and resigns when an offset is lower than the one before. */
static void check_order(struct kw_partition *log)
{
	struct kw_stored batch;

	KW_FOR_SEGMENTS (segment, log)
		for (const struct kw_damage *damage = segment->scan.damage;
		     damage && damage < segment->scan.damage + segment->scan.ndamage; damage++)
			if (!segment->removed && damage->kind == KW_DAMAGE_OFFSET && damage->end < segment->kept &&
			    damage->first >= log->broker->snapshot &&
			    kw_reader_frame(kw_segment_reader(log, segment), damage->at, &batch) == KW_FRAMED &&
			    batch.first > damage->first)
				kw_report_no_start(&log->report,
						   "the metadata log is out of order: offset %" PRId64
						   " is followed by offset %" PRId64,
						   batch.last, damage->next);
}

/* Cutting the log is the last resort. */
static bool may_recover_gap(const struct kw_partition *log)
{
	return kw_report_has_remedy(&log->report, KW_REMEDY_UNDELETE) ||
	       kw_report_has_remedy(&log->report, KW_REMEDY_RESTORE_NAME);
}

/* A cut is useless if the snapshot only has the bootstrap records. */
static void report_missing_head(struct kw_partition *log)
{
	kw_report_no_start(&log->report, "the metadata before offset %" PRId64 " is missing", log->start);
	if (!may_recover_gap(log))
		kw_report_finding(&log->report, log->broker->snapshot > 0 ? KW_REMEDY_CUT_METADATA : KW_REMEDY_RESTORE,
				  log->segments->path, "no metadata snapshot covers the offsets before this segment");
}

static void report_failure(const struct replay *replay)
{
	struct kw_partition *log = replay->log;

	kw_report_no_start(&log->report, "the metadata record at offset %" PRId64 " refers to %s that does not exist",
			   replay->records.failed_at, replay->records.failure);
	if (may_recover_gap(log))
		return;
	if (log->cut_segment && log->nmissing)
		kw_report_finding(&log->report, KW_REMEDY_CUT_METADATA, log->cut_segment->path,
				  "%s %s missing from the metadata log, which is never compacted",
				  KW_OFFSETS(log->missing->first, log->missing->last),
				  log->missing->first == log->missing->last ? "is" : "are");
	else if (!log->report.nfindings && replay->broker->snapshot)
		kw_report_finding(
			&log->report, snapshot_remedy(replay), replay->snapshot,
			"the metadata snapshot does not contain the complete cluster state at offset %" PRId64,
			replay->broker->snapshot);
	else if (!log->report.nfindings)
		kw_report_finding(&log->report, KW_REMEDY_RESTORE, log->name,
				  "the metadata records contradict each other");
}

static void check_quorum_state(struct kw_broker *broker)
{
	struct kw_partition *log = broker->metadata;
	const char *fault = kw_read_quorum_state(KW_PATH_IN(log->dir, KW_QUORUM_STATE), &broker->sole_voter);

	if (!fault)
		return;
	kw_report_no_start(&log->report, "it cannot parse %s", KW_QUORUM_STATE);
	kw_report_finding(&log->report, KW_REMEDY_REMOVE, KW_QUORUM_STATE, "%s", fault);
}

void kw_replay_metadata(struct kw_broker *broker)
{
	struct kw_partition *log = broker->metadata;
	struct replay replay = {.records = {.broker = broker, .names = json_object()}, .broker = broker, .log = log};

	replay.is_log_intact = !log->report.nfindings;
	check_quorum_state(broker);
	kw_dir_each(log->dir, find_snapshot, &replay, log->err);
	kw_find_deleted_metadata(log);
	if (log->start > broker->snapshot && broker->shutdown != KW_SHUTDOWN_UNKNOWN)
		report_missing_head(log);
	replay.records.is_unsure = log->start > broker->snapshot;
	if (*replay.snapshot)
		replay_snapshot(&replay);
	replay_log(&replay);
	if (replay.records.failure)
		report_failure(&replay);
	check_order(log);
	for (size_t i = 0; i < log->nmissing && !log->report.nconsequences; i++)
		if (log->missing[i].last >= broker->snapshot)
			kw_report_consequence(&log->report, KW_EFFECT_LOST, log->missing[i].first, log->missing[i].last,
					      "Kafka will start without the metadata changes at %s",
					      KW_OFFSETS(log->missing[i].first, log->missing[i].last));
	if (replay.records.is_unsure || log->report.nconsequences) {
		bool has_loss = kw_report_has(&log->report, KW_EFFECT_TRUNCATE) ||
				kw_report_has(&log->report, KW_EFFECT_LOST) || log->nmissing;

		broker->image.state = has_loss && broker->sole_voter >= 0 ? KW_IMAGE_LOST : KW_IMAGE_DAMAGED;
		json_object_clear(broker->image.registrations);
		*broker->sole_voter_dir = '\0';
	}
	json_decref(replay.records.names);
}
