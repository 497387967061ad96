/* Predicts what Kafka 4.4 does with a partition directory. Nothing is written.
 *
 * kw_partition_open() runs the stages in steps.h: it finds the damage in the files, follows Kafka's start-up (recovery,
 * log end offset, producer state, first retention check), and then follows a consumer through the result. Afterwards
 * the segments describe the log that Kafka serves, and kw_partition_locate() tells where a Fetch begins.
 */
#ifndef KASSAY_LOGDIR_PARTITION_H
#define KASSAY_LOGDIR_PARTITION_H

#include "lib/wire/index_file.h"
#include "lib/logdir/broker.h"
#include "lib/logdir/scan.h"
#include "lib/logdir/transactions.h"

struct kw_log_segment {
	char *path;
	int64_t base;
	size_t file_size, size; /* size leaves out what is preallocated or still being written */
	struct kw_scan scan;
	int64_t true_base; /* differs from base if the file holds another segment's batches */
	bool has_index;
	bool index_is_wrong;
	size_t index_step;  /* the smallest distance between the positions in a correct offset index; 0 if unknown */
	int64_t index_end;  /* the offset after the highest one in its indexes */
	int64_t index_time; /* the last entry of the time index, which Kafka takes for the largest timestamp */
	size_t kept;	    /* bytes that remain after start-up */
	bool recovered;	    /* start-up checks its batches and rebuilds its indexes */
	bool removed;	    /* by recovery or retention */
};

/* Offsets at which Fetch returns an error. */
struct kw_unreadable {
	int64_t first, last;
	int16_t error;
};

enum kw_outcome { KW_OUTCOME_UNKNOWN, KW_OUTCOME_COMMITTED, KW_OUTCOME_ABORTED };

/* A transaction that was open where offsets are lost. With an unknown outcome, its marker may not be among them. */
struct kw_lost_marker {
	struct kw_transaction transaction; /* up to the gap */
	enum kw_outcome outcome;
	int64_t offset, timestamp;
	int32_t leader_epoch;
	const struct kw_log_segment *segment; /* in which it belongs, at byte `at` */
	size_t at;
};

/* A batch whose partitionLeaderEpoch is not the one in leader-epoch-checkpoint. */
struct kw_wrong_epoch {
	const struct kw_log_segment *segment;
	size_t at;
	struct kw_offsets offsets;
	int32_t stored, expected;
};

/* A longer run of such batches is not damage to single fields. */
enum { KW_SUSPECTS_MAX = 8 };

/* The state of kw_epochs_follow(). */
struct kw_epoch_check {
	size_t entry; /* of leader-epoch-checkpoint, for the last batch */
	int32_t last_agreed;
	struct kw_wrong_epoch suspects[KW_SUSPECTS_MAX];
	size_t nsuspects; /* since the last batch that agreed; may exceed the array */
};

struct kw_cursor {
	const struct kw_log_segment *segment;
	struct kw_reader reader;
	struct kw_slice index;
	size_t from, resume; /* the last search began at `from` and passed the batches before `resume` */
	int64_t target;
};

struct kw_partition {
	const struct kw_broker *broker;
	char dir[PATH_MAX], name[NAME_MAX + 1], topic[NAME_MAX + 1];
	char topic_id[23]; /* according to the metadata; "" if unknown */
	bool is_metadata, is_future;
	bool is_discarded;	   /* Kafka loads the directory, but does not serve it */
	bool is_deleted;	   /* discarded, and not as stray */
	enum kw_shutdown shutdown; /* guessed from the indexes if the broker's is unknown */
	struct kw_log_segment *segments;
	int64_t *snapshots; /* the offsets of the producer snapshots */
	int64_t *orphans;   /* the base offsets of indexes without a segment */
	size_t nsegments, nsnapshots, norphans, segments_cap, snapshots_cap, orphans_cap;
	int64_t snapshot; /* the one that Kafka loads; 0 if none */
	struct kw_epochs epochs;
	struct kw_epoch_check epoch_check;
	struct kw_wrong_epoch *wrong_epochs; /* by position */
	size_t nwrong_epochs, wrong_epochs_cap;
	int64_t compacted_to;  /* gaps below this offset are normal */
	int64_t written_end;   /* the highest log end offset that any file shows */
	int64_t start, end;    /* log start and end offset after start-up */
	int64_t safe_start;    /* for KW_REMEDY_LOG_START: a log start offset that makes Kafka delete no segment */
	bool is_being_cleaned; /* it has .cleaned or .swap files */
	bool was_compacted;    /* under an earlier cleanup.policy, and perhaps on another replica */
	bool has_null_key;     /* so it is not compacted */
	struct kw_transactions written; /* according to the intact batches */
	struct kw_transactions served;	/* according to Kafka, which trusts snapshots and indexes */
	struct kw_offsets *missing;	/* gaps that compaction does not explain */
	struct kw_unreadable *unreadable;
	size_t nmissing, nunreadable, missing_cap, unreadable_cap;
	struct kw_log_segment *deleted; /* the .log.deleted files that hold missing offsets */
	struct kw_lost_marker *lost;	/* by offset */
	size_t ndeleted, nlost, deleted_cap, lost_cap;
	const struct kw_log_segment *cut_segment; /* for KW_REMEDY_CUT_METADATA: where the first gap ends */
	size_t cut_at;
	struct kw_cursor cursor;
	struct kw_report report;
	struct kt_err *err;
};

/* kw_partition_fini() must follow whatever the outcome. err must not be NULL and must outlive the partition. */
int kw_partition_open(struct kw_partition *partition, const struct kw_broker *broker, const char *dir,
		      struct kt_err *err);
void kw_partition_fini(struct kw_partition *partition);

struct kw_location {
	int16_t error;
	const struct kw_log_segment *segment; /* NULL if Fetch returns an error or no records */
	struct kw_stored batch;
	int64_t same_until; /* of kw_segment_search(): the result is the same up to this offset */
};

struct kw_location kw_partition_locate(struct kw_partition *partition, int64_t offset);
/* The reader of a segment's kept bytes; valid until another segment is used. */
struct kw_reader *kw_segment_reader(struct kw_partition *partition, const struct kw_log_segment *segment);
/* Kafka's LogSegment.translateOffset: the first batch at or after an offset, searched from the offset index. */
struct kw_location kw_segment_search(struct kw_partition *partition, const struct kw_log_segment *segment,
				     int64_t offset);
/* The base offset of the next segment that remains, or INT64_MAX. */
int64_t kw_segment_limit(const struct kw_partition *partition, const struct kw_log_segment *segment);
/* The path of the segment's file with another suffix, such as ".index". Returns out. */
const char *kw_segment_file(const struct kw_log_segment *segment, const char *suffix, char out[PATH_MAX]);

/* The name of the file with an offset and a suffix. Returns out. */
const char *kw_offset_name(int64_t offset, const char *suffix, char out[NAME_MAX]);
#define KW_OFFSET_NAME(offset, suffix) kw_offset_name(offset, suffix, (char[NAME_MAX]){0})
/* Whether a directory's name ends with -delete or -stray. */
bool kw_is_discarded(const char *dir);
bool kw_is_regular_file(const char *path);
/* The path of a file in a directory. Returns out. */
const char *kw_path_in(const char *dir, const char *name, char out[PATH_MAX]);
#define KW_PATH_IN(dir, name) kw_path_in(dir, name, (char[PATH_MAX]){0})

static inline bool kw_segment_is_sound(const struct kw_log_segment *segment)
{
	return !segment->scan.ndamage && !segment->scan.overlap_at && segment->true_base == segment->base &&
	       (segment->recovered || !segment->index_is_wrong);
}

#endif
