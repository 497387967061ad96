/* The text files of a log directory, accepted or rejected as by Kafka's CheckpointFile and PartitionMetadataFile. */
#ifndef KASSAY_LOGDIR_CHECKPOINT_H
#define KASSAY_LOGDIR_CHECKPOINT_H

#include <jansson.h>

#include "lib/text/props.h"
#include "lib/wire/buf.h"
#include "lib/wire/types.h"

enum kw_file_state {
	KW_ABSENT,
	KW_WELL_FORMED,
	KW_BAD_VALUE, /* an invalid or missing number or id; Kafka throws a RuntimeException */
	KW_MALFORMED, /* Kafka throws IOException, which takes the log directory offline */
};

/* A line of a checkpoint: "TOPIC PARTITION OFFSET" or "EPOCH START_OFFSET". */
struct kw_checkpoint_entry {
	const char *topic; /* NULL for a leader epoch; valid during the callback only */
	int64_t key, offset;
	size_t at, size; /* the line's position in the file */
};

struct kw_parsed_file {
	enum kw_file_state state;
	size_t at, size; /* the invalid line, or else the topic id; size is 0 if a line is missing */
};

typedef void kw_checkpoint_fn(void *arg, const struct kw_checkpoint_entry *entry);

/* These parse a file's content, and call `add` for each entry before the first invalid line. */
struct kw_parsed_file kw_parse_offset_checkpoint(struct kw_slice content, kw_checkpoint_fn *add, void *arg);
struct kw_parsed_file kw_parse_epoch_checkpoint(struct kw_slice content, kw_checkpoint_fn *add, void *arg);
struct kw_parsed_file kw_parse_topic_id(struct kw_slice content, char id[23]);

enum kw_checkpoint { KW_RECOVERY_POINT, KW_HIGH_WATERMARK, KW_LOG_START, KW_CLEANER_OFFSET, KW_CHECKPOINTS };
extern const char *const kw_checkpoint_files[KW_CHECKPOINTS];

struct kw_offset_checkpoint {
	enum kw_file_state state;
	bool is_empty;	 /* it has no bytes, which Kafka accepts */
	json_t *offsets; /* "orders-0": OFFSET for each line "orders 0 OFFSET"; none unless well formed */
};

/* The caller releases the offsets. */
struct kw_offset_checkpoint kw_read_offset_checkpoint(const char *path);

struct kw_epoch {
	int64_t epoch, start;
};

struct kw_epochs {
	struct kw_epoch *v;
	size_t n, cap;
};

static inline int64_t kw_epochs_start(const struct kw_epochs *epochs)
{
	return epochs->n ? epochs->v->start : -1;
}

/* Leaves no entries unless the file is well formed. The caller frees epochs->v. */
enum kw_file_state kw_read_epoch_checkpoint(const char *path, struct kw_epochs *epochs);
/* The topic id in partition.metadata. */
enum kw_file_state kw_read_topic_id(const char *path, char id[23]);

#define KW_QUORUM_STATE "quorum-state"
/* These return why Kafka rejects the file, or NULL. They set *sole_voter if it lists exactly one. */
const char *kw_parse_quorum_state(struct kw_slice content, int *sole_voter);
const char *kw_read_quorum_state(const char *path, int *sole_voter);

/* kt_props_load() for a file that may have NULs. */
int kw_read_properties(const char *path, struct kt_props *props, struct kt_err *err);

#endif
