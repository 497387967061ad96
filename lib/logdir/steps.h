/* The stages of kw_partition_open(), in their order, and what they share. Each adds to partition->report. */
#ifndef KASSAY_LOGDIR_STEPS_H
#define KASSAY_LOGDIR_STEPS_H

#include <inttypes.h>

#include "lib/text/array.h"
#include "lib/logdir/partition.h"

void kw_step_list_files(struct kw_partition *partition);
void kw_step_scan_segments(struct kw_partition *partition);
void kw_step_check_owner(struct kw_partition *partition);
void kw_step_find_gaps(struct kw_partition *partition);
void kw_step_find_deleted(struct kw_partition *partition);
void kw_step_find_lost_markers(struct kw_partition *partition);
void kw_step_recover(struct kw_partition *partition);
void kw_step_load_producers(struct kw_partition *partition);
void kw_step_apply_retention(struct kw_partition *partition);
void kw_step_consume(struct kw_partition *partition);
void kw_step_check_transactions(struct kw_partition *partition);
/* For the metadata log, after recovery: checks what the controller replays, and fills in the broker's topics. */
void kw_replay_metadata(struct kw_broker *broker);
/* Keeps the .log.deleted files if they close the first gap after the latest snapshot, or names files that may. */
void kw_find_deleted_metadata(struct kw_partition *log);
/* Finds the node's other directories, and takes the topics from the one with the metadata log. */
void kw_node_find_peers(struct kw_broker *broker);
/* Checks meta.properties and the list of partitions against those directories and the metadata. */
void kw_node_check(struct kw_broker *broker);
/* Whether the directory is a metadata.log.dir that is not one of the log.dirs. */
bool kw_node_is_only_for_metadata(const struct kw_broker *broker);
bool kw_node_has_elsewhere(const struct kw_broker *broker, const char *partition);
bool kw_node_has_log_start_elsewhere(const struct kw_broker *broker, const char *partition);
/* Adds the consequence of a file that Kafka cannot parse at start-up. The peers must be known. */
void kw_node_report_unparsable(const struct kw_broker *broker, struct kw_report *report, const char *file,
			       enum kw_file_state state);
/* The same for any failure. Kafka can survive an I/O error if it has another log directory. */
void kw_node_report_failure(const struct kw_broker *broker, struct kw_report *report, bool is_io_error,
			    const char *why);
/* Sets broker->user and broker->group. */
void kw_access_find_user(struct kw_broker *broker);
void kw_check_topic_id(struct kw_partition *partition);
/* Reports each partition of the same topic whose files fit this partition's wrong log start offset. */
void kw_check_swapped_start(struct kw_partition *partition, int64_t start);
/* Whether broker->release accepts the stored feature levels and topic configs. */
void kw_check_release(struct kw_broker *broker);
void kw_check_missing_partitions(struct kw_broker *broker);
/* Whether the directory is older than the node's others or its metadata. */
void kw_check_age(struct kw_broker *broker);
/* For the only controller: whether its metadata log is older than one of the node's directories. */
void kw_check_metadata_age(struct kw_broker *broker, const struct kw_identity *identity);

/* For each intact batch in the log's order, and then once at the end. */
void kw_epochs_follow(struct kw_partition *partition, const struct kw_log_segment *segment,
		      const struct kw_stored *batch);
void kw_epochs_finish(struct kw_partition *partition);

/* For kw_dir_each(): a file that only this user cannot read must not be taken for a damaged one. */
int kw_require_readable(void *err, const char *path);
/* Whether a file from byte `from` on equals the beginning of another, until either of them ends. */
bool kw_files_agree(const char *path, size_t from, const char *other_path);
void kw_cursor_close(struct kw_cursor *cursor);
/* The position in the last offset index entry at or below an offset; 0 without one, or if the index is rebuilt. */
size_t kw_segment_index_position(struct kw_partition *partition, const struct kw_log_segment *segment, int64_t offset);
/* The content of an index, to be freed. p is NULL if the file does not exist. */
struct kw_slice kw_segment_read_index(const struct kw_log_segment *segment, enum kw_index index, struct kt_err *err);

/* Whether any of these offsets is in partition->missing, or is the base offset of an index without a segment. */
bool kw_partition_misses(const struct kw_partition *partition, int64_t first, int64_t last);
bool kw_partition_has_orphan(const struct kw_partition *partition, int64_t first, int64_t last);
/* Whether retention was deleting the offsets from `first` to before `end`. */
bool kw_is_being_deleted(struct kw_partition *partition, int64_t first, int64_t end);
/* Sets partition->compacted_to. */
void kw_find_compacted(struct kw_partition *partition);
/* Why compaction has not left the gap after a stopped broker's segment, as a clause to append; NULL if it may have. */
const char *kw_rule_out_compaction(struct kw_partition *partition, const struct kw_log_segment *segment,
				   struct kw_offsets gap);
int64_t kw_partition_config(const struct kw_partition *partition, const char *name, int64_t fallback);
/* Whether cleanup.policy is known to include "compact" or "delete". */
bool kw_partition_policy_has(const struct kw_partition *partition, const char *policy);

#define KW_SEGMENT_NAME(segment) basename((segment)->path)
#define KW_FOR_SEGMENTS(segment, partition)                                                   \
	for (struct kw_log_segment *segment = (partition)->segments,                          \
				   *end_ = segment ? segment + (partition)->nsegments : NULL; \
	     segment != end_; segment++)
#define KW_FOR_PEERS(peer, broker)                                                                                     \
	for (const struct kw_identity *peer = (broker)->peers.v; peer && peer < (broker)->peers.v + (broker)->peers.n; \
	     peer++)
#define KW_APPEND(err, items, n, cap, ...)                        \
	do {                                                      \
		if (KT_RESERVE(items, cap, (n) + 1))              \
			(items)[(n)++] = __VA_ARGS__;             \
		else                                              \
			kt_fail(err, KT_ENOMEM, "out of memory"); \
	} while (0)

#endif
