/* What is wrong with a partition or with a broker's own files, and what Kafka does about it. */
#ifndef KASSAY_LOGDIR_REPORT_H
#define KASSAY_LOGDIR_REPORT_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "lib/text/err.h"

/* X(symbol, name in JSON), worst first. */
#define KW_EFFECTS(X)                                     \
	X(KW_EFFECT_NO_START, "no-start")                 \
	X(KW_EFFECT_OFFLINE, "offline")                   \
	X(KW_EFFECT_STRAY, "stray")                       \
	X(KW_EFFECT_TRUNCATE, "truncate")                 \
	X(KW_EFFECT_DELETE, "delete")                     \
	X(KW_EFFECT_FAIL, "fail")                         \
	X(KW_EFFECT_STALL, "stall")                       \
	X(KW_EFFECT_SKIP, "skip")                         \
	X(KW_EFFECT_DISORDER, "disorder")                 \
	X(KW_EFFECT_LOST, "lost")                         \
	X(KW_EFFECT_ABORTED_VISIBLE, "aborted-visible")   \
	X(KW_EFFECT_COMMITTED_HIDDEN, "committed-hidden") \
	X(KW_EFFECT_OPEN_TRANSACTION, "open-transaction") \
	X(KW_EFFECT_DELETED_VISIBLE, "deleted-visible")   \
	X(KW_EFFECT_INVALID_RECORDS, "invalid-records")   \
	X(KW_EFFECT_EARLY_DELETE, "early-delete")         \
	X(KW_EFFECT_SEEK, "seek")                         \
	X(KW_EFFECT_NONE, "none")

enum kw_effect {
#define KW_X(symbol, name) symbol,
	KW_EFFECTS(KW_X)
#undef KW_X
};

/* In the order in which a finding is taken for the root cause. */
enum kw_remedy {
	KW_REMEDY_CHOWN,	   /* the broker's user cannot open a file */
	KW_REMEDY_RESTORE,	   /* only a replica or a backup has what is missing */
	KW_REMEDY_MOUNT,	   /* a log directory is empty */
	KW_REMEDY_RENAME_DIR,	   /* a misnamed directory may be a missing partition */
	KW_REMEDY_DELETED_TOPIC,   /* the partition belongs to another topic of the same name */
	KW_REMEDY_OTHER_PARTITION, /* the directory may have been swapped */
	KW_REMEDY_LOG_START,	   /* the broker's log start offsets are wrong */
	KW_REMEDY_COMPARE,	   /* two files have different records at the same offsets */
	KW_REMEDY_FIND_OFFSET,	   /* one of two batches has a wrong base offset */
	KW_REMEDY_RENAME,	   /* a segment under another one's name */
	KW_REMEDY_EXCISE,	   /* remove the damaged ranges of a segment */
	KW_REMEDY_EPOCH,	   /* correct the leader epoch of a batch */
	KW_REMEDY_CUT_METADATA,	   /* the metadata log cannot be replayed beyond a gap */
	KW_REMEDY_UNDELETE,	   /* a .log.deleted file has missing offsets */
	KW_REMEDY_RESTORE_NAME,	   /* a renamed or compressed file may have them */
	KW_REMEDY_ACCEPT_LOSS,	   /* data is missing, and the remaining files are usable */
	KW_REMEDY_REPLICATE,	   /* the records are intact, but their offsets cannot be corrected */
	KW_REMEDY_TOPIC_ID,	   /* write partition.metadata */
	KW_REMEDY_UNKNOWN_TOPIC,   /* the partition is foreign, or the metadata is outdated */
	KW_REMEDY_PROPERTIES,	   /* write meta.properties */
	KW_REMEDY_IDENTITY,	   /* one of two conflicting meta.properties files is wrong */
	KW_REMEDY_DUPLICATE,	   /* a partition is in two log directories */
	KW_REMEDY_REMOVE,	   /* Kafka recreates the file or does not need it */
	KW_REMEDY_MIGRATE,	   /* a ZooKeeper broker's directory, and a release without ZooKeeper */
	KW_REMEDY_OLD_METADATA,	   /* Kafka has started with another cluster's metadata, or none */
	KW_REMEDY_NEWER_RELEASE,   /* a feature level is too high for the release */
	KW_REMEDY_RAISE_LEVEL,	   /* metadata.version is too low for it */
	KW_REMEDY_SNAPSHOT,	   /* an earlier level is, and no snapshot covers its record */
	KW_REMEDY_ALTER_CONFIG,	   /* the release rejects a stored value */
	KW_REMEDY_REBUILD_INDEXES, /* of the segment that the file belongs to */
	KW_REMEDY_REPLAY,	   /* the producer state, from the oldest open transaction on */
	KW_REMEDY_ABORT,	   /* a hanging transaction */
	KW_REMEDY_DELETE_AGAIN,	   /* the log start offset is forgotten */
	KW_REMEDY_DISCARD,	   /* like KW_REMEDY_REMOVE, but only if there is no other cause */
	KW_REMEDY_SKIP_RECORDS,
	KW_REMEDY_NONE,
};

struct kw_consequence {
	enum kw_effect effect;
	int64_t first, last; /* offsets; -1 if none applies */
	char text[300];
	const char *known_bug; /* the stable name of the bug in Kafka that causes it, or NULL */
};

struct kw_finding {
	enum kw_remedy remedy;
	char file[NAME_MAX + 1];
	char text[400];
};

/* Each list is sorted, worst or most basic first. */
struct kw_report {
	struct kw_consequence *consequences;
	struct kw_finding *findings;
	size_t nconsequences, nfindings, consequences_cap, findings_cap;
	char note[900]; /* something to know that is not a fault; "" if nothing */
	struct kt_err *err;
};

void kw_report_consequence(struct kw_report *report, enum kw_effect effect, int64_t first, int64_t last,
			   const char *format, ...) __attribute__((format(printf, 5, 6)));
/* Only the last component of `file` is kept. */
void kw_report_finding(struct kw_report *report, enum kw_remedy remedy, const char *file, const char *format, ...)
	__attribute__((format(printf, 4, 5)));
/* Adds the consequence "Kafka will not start: ...", unless it is there. */
void kw_report_no_start(struct kw_report *report, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Adds to the note. */
void kw_report_note(struct kw_report *report, const char *format, ...) __attribute__((format(printf, 2, 3)));
bool kw_report_has(const struct kw_report *report, enum kw_effect effect);
bool kw_report_has_remedy(const struct kw_report *report, enum kw_remedy remedy);
bool kw_report_mentions(const struct kw_report *report, const char *file);
void kw_report_fini(struct kw_report *report);

#endif
