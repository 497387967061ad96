/* The names in a broker's log directory. Source: Kafka's LogFileUtils, LocalLog and Snapshots. */
#ifndef KASSAY_WIRE_INPUT_LOG_DIR_H
#define KASSAY_WIRE_INPUT_LOG_DIR_H

#include <limits.h>
#include <stdint.h>

#include "lib/text/err.h"

enum kw_log_file {
	KW_FILE_OTHER,
	KW_FILE_SEGMENT,
	KW_FILE_METADATA_SNAPSHOT,
	KW_FILE_OFFSET_INDEX,
	KW_FILE_TIME_INDEX,
	KW_FILE_TXN_INDEX,
	KW_FILE_PRODUCER_SNAPSHOT,
	KW_FILE_LEADER_EPOCHS,
	KW_FILE_PARTITION_METADATA,
	KW_FILE_OFFSET_CHECKPOINT,
	KW_FILE_PROPERTIES,
	KW_FILE_JSON, /* may be empty */
};

struct kw_log_name {
	enum kw_log_file type;
	int64_t base_offset; /* -1 if the name has none */
	const char *state;   /* the end of the path, such as ".deleted" or ".swap"; "" for a live file */
};

struct kw_log_name kw_log_name_parse(const char *path);

/* The absolute path of a partition directory. Kafka knows one that is a symbolic link by the link's name and place, so
 * such a link is kept. */
bool kw_log_partition_path(const char *dir, char out[PATH_MAX]);
/* The same for the directory of a file. */
bool kw_log_partition_above(const char *file, char out[PATH_MAX]);
/* Reads topic and partition from the directory of a file: "orders-0" or "orders-0.ID-delete". */
bool kw_log_partition_of(const char *file, char topic[NAME_MAX + 1], int32_t *partition);
/* The same from the name of the directory itself. */
bool kw_log_partition_parse(const char *dir, char topic[NAME_MAX + 1], int32_t *partition);
/* Whether the file belongs to a closed segment. */
bool kw_has_later_segment(const char *file);

/* A crash can leave zeros too, but hardly up to a size that somebody would configure as segment.bytes. */
static inline bool kw_is_preallocated_size(size_t size)
{
	return size % (1 << 20) == 0 || size % 1000000 == 0;
}

/* Calls visit for each entry of a directory, in the order of names. Stops at a non-zero result and returns it. */
typedef int kw_path_fn(void *arg, const char *path);
int kw_dir_each(const char *dir, kw_path_fn *visit, void *arg, struct kt_err *err);
/* The same for the live segments of a partition directory. KT_ETYPE if it has none. visit may be NULL. */
int kw_dir_each_segment(const char *dir, kw_path_fn *visit, void *arg, struct kt_err *err);
bool kw_is_dir(const char *path);

#endif
