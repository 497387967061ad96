/* A broker's log directory, as far as it decides how Kafka loads the partitions in it. */
#ifndef KASSAY_LOGDIR_BROKER_H
#define KASSAY_LOGDIR_BROKER_H

#include <sys/types.h>

#include "lib/text/opt.h"
#include "lib/logdir/identity.h"
#include "lib/logdir/report.h"

enum kw_lock_state { KW_LOCK_FREE, KW_LOCK_HELD, KW_LOCK_UNKNOWN };

/* Tests the .lock file of a log directory, which a running broker holds. */
enum kw_lock_state kw_lock_state_of(const char *dir);

enum kw_shutdown {
	KW_SHUTDOWN_UNKNOWN, /* the directory has none of a broker's own files */
	KW_SHUTDOWN_CLEAN,
	KW_SHUTDOWN_UNCLEAN,
	KW_SHUTDOWN_RUNNING, /* a process holds .lock */
};

/* How far the topics of a metadata image can be trusted. */
enum kw_image_state {
	KW_IMAGE_ABSENT,   /* no metadata log was found */
	KW_IMAGE_COMPLETE, /* no other controller can supply a topic that it lacks */
	KW_IMAGE_INTACT,   /* another controller may have newer metadata */
	KW_IMAGE_DAMAGED,  /* its topic ids may be outdated */
	KW_IMAGE_LOST,	   /* damaged, and no other controller has the missing metadata */
};

/* The cluster metadata as Kafka will load it. */
struct kw_image {
	enum kw_image_state state;
	/* By name: {"id", "configs", "wasCompacted", "replicas"}; {} if deleted. "replicas" has this node's, by
	 * partition index:
	 * {"position" in the list of replicas, "isOnly": no record lists other replicas, "dir", "inSyncAt": when it
	 * first was in the ISR or the ELR}.
	 */
	json_t *topics;
	json_t *broker_defaults; /* dynamic configuration */
	json_t *registrations;	 /* by broker id: {"epoch", "dirs"}; empty if a later one may be missing */
	int64_t served_epoch;	 /* the last broker epoch in which this node was unfenced; 0 if unknown */
	int64_t time;		 /* of the last batch, in ms since the epoch */
	int version;		 /* the feature level of metadata.version; 0 if unknown */
	json_t *features;	 /* by name: the levels of the replayed records, in order */
};

static inline bool kw_image_is_reliable(const struct kw_image *image)
{
	return image->state == KW_IMAGE_COMPLETE || image->state == KW_IMAGE_INTACT;
}

struct kw_broker {
	/* Set by the caller. */
	int64_t now;			 /* ms since the epoch */
	const struct kt_list *overrides; /* NAME=VALUE for every topic; may be NULL */
	json_t *log_dirs;    /* from kw_find_log_dirs(): where to look for the node's other directories; may be NULL */
	const char *release; /* the Kafka that is to load the metadata, such as "4.4"; NULL: any */
	bool checks_access;  /* the files' owners and modes count */

	char dir[PATH_MAX];
	uid_t user; /* who runs the broker; 0 if that is root or unknown */
	gid_t group;
	bool is_read_only;
	struct kw_identity identity;
	struct kw_peers peers;
	enum kw_shutdown shutdown;
	bool was_used;		       /* it has a recovery point checkpoint */
	struct kw_partition *metadata; /* NULL if the metadata log is not in this directory */
	struct kw_image image;	       /* from the metadata log in this directory or in a peer */
	char directory_id[23];	       /* of this directory according to the metadata; "" if unknown */
	bool serves_nothing;	       /* it starts, but cannot open any partition */
	int32_t sole_voter;	       /* the id of the only controller; -1 if unknown or not alone */
	char sole_voter_dir[23];       /* its directory id in a dynamic quorum; "" otherwise */
	int64_t snapshot;	       /* the end offset of the metadata snapshot that Kafka loads */
	bool is_release_checked;       /* the image was compared with `release` */
	bool has_strays;	       /* with records */
	struct kw_report report;       /* of the broker's own files */
};

/* Reads the broker's own files and its metadata log, if there are any. kw_broker_fini() must follow. */
int kw_broker_open(struct kw_broker *broker, const char *dir, struct kt_err *err);
void kw_broker_fini(struct kw_broker *broker);

/* Reports the log directory or one of its partition directories, and the files in it, if broker->user lacks access. */
void kw_access_check(const struct kw_broker *broker, const char *dir, struct kw_report *report);

/* The directory above a partition directory. Returns `dir`. */
const char *kw_broker_dir_of(const char *partition_dir, char dir[PATH_MAX]);
enum kw_shutdown kw_shutdown_of(const char *dir);
/* -1 without an entry. */
int64_t kw_broker_checkpoint(const struct kw_broker *broker, enum kw_checkpoint which, const char *partition);
/* NULL if the metadata has no such topic. */
const char *kw_broker_topic_id(const struct kw_broker *broker, const char *topic);
/* NULL if no existing topic has the id. */
const char *kw_broker_topic_with_id(const struct kw_broker *broker, const char *id);
/* What the metadata says about this broker's replica of a partition; NULL if it has none. The partition is that of
 * `topic` with the index in the directory name `partition`. */
json_t *kw_broker_replica(const struct kw_broker *broker, const char *topic, const char *partition);
/* The value from the overrides, the topic or the dynamic broker defaults; NULL if none has it. */
const char *kw_broker_topic_config(const struct kw_broker *broker, const char *topic, const char *name);

/* The metadata.version with which a directory was formatted; 0 if unknown. */
int kw_bootstrap_level(const char *dir);

#endif
