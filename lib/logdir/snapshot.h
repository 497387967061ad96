/* Producer snapshots (OFFSET.snapshot) and metadata snapshots (OFFSET-EPOCH.checkpoint). */
#ifndef KASSAY_LOGDIR_SNAPSHOT_H
#define KASSAY_LOGDIR_SNAPSHOT_H

#include "kw_messages.h"
#include "lib/wire/set.h"

#define KW_NO_SNAPSHOT_FOOTER "the metadata snapshot ends without its footer record"

struct kw_producer_file {
	const struct kw_ProducerSnapshot *snapshot; /* NULL if it cannot be decoded */
	size_t end;				    /* of its last entry */
	struct kt_err fault;			    /* why Kafka discards the file; its code is 0 otherwise */
	size_t fault_at, fault_size;
};

/* The snapshot is in the arena, and does not refer to the bytes. */
struct kw_producer_file kw_producer_file_parse(struct kw_slice bytes, struct kw_arena *arena);

/* Whether the last of these batches is the footer of a metadata snapshot. */
bool kw_ends_with_snapshot_footer(struct kw_slice batches);

#endif
