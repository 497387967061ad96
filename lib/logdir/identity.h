/* What a log directory says about itself, and which other directories belong to the same node. */
#ifndef KASSAY_LOGDIR_IDENTITY_H
#define KASSAY_LOGDIR_IDENTITY_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "lib/text/err.h"
#include "lib/text/props.h"
#include "lib/logdir/checkpoint.h"

#define KW_METADATA_PARTITION "__cluster_metadata-0"
#define KW_CLEAN_SHUTDOWN ".kafka_cleanshutdown"
#define KW_META_PROPERTIES "meta.properties"

struct kw_identity {
	const char *dir;
	bool has_properties, uses_zookeeper, has_metadata;
	char fault[200];		       /* why Kafka rejects meta.properties; "" if it does not */
	int64_t node_id;		       /* -1 if unknown */
	int64_t shutdown_epoch;		       /* the broker epoch of a clean shutdown; -1 if unknown */
	char cluster_id[64], directory_id[23]; /* "" if unknown */
	json_t *partitions;		       /* topic names by directory name, the metadata log included */
	json_t *futures;		       /* the names of the partitions that are being moved here, as keys */
	struct kw_offset_checkpoint checkpoints[KW_CHECKPOINTS];
};

/* Why Kafka rejects the content of meta.properties, or "". */
const char *kw_properties_fault(const struct kt_props *props);

/* `dir` must outlive the identity. */
void kw_identity_read(struct kw_identity *identity, const char *dir, struct kt_err *err);
void kw_identity_read_checkpoints(struct kw_identity *identity);
void kw_identity_fini(struct kw_identity *identity);
bool kw_identity_has_data(const struct kw_identity *identity);
/* Whether a JSON array of directory ids has this directory's. */
bool kw_identity_is_in(const struct kw_identity *identity, json_t *ids);

/* Adds the real paths of directories at most `depth` levels below `path` to the keys of `dirs`: with true for a log
 * directory, and with false for an empty one. */
void kw_find_log_dirs(const char *path, int depth, json_t *dirs);

/* The other log directories of a node. */
struct kw_peers {
	struct kw_identity *v;
	size_t n;
	const char *empty_dir; /* a candidate that may be a mount point without its disk; NULL if none */
	bool skips_backup; /* a directory is left out, because a copy of it or of this one is among the candidates */
};

/* Selects the peers of `dir` from the keys of `dirs`. `registered` has its node's directory ids, and may be NULL. */
void kw_peers_find(struct kw_peers *peers, const char *dir, json_t *dirs, json_t *registered, struct kt_err *err);
void kw_peers_fini(struct kw_peers *peers);

#endif
