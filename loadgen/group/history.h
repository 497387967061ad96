/* The history of a consumer group: which member owned each partition, which records were processed, and which offsets
 * were committed. Members report each step, and the history counts those that a correct broker rules out. All
 * functions lock. Times are ns of lg_now(). */
#ifndef KASSAY_LOADGEN_HISTORY_H
#define KASSAY_LOADGEN_HISTORY_H

#include <jansson.h>
#include <pthread.h>

#include "lib/hist/hist.h"
#include "loadgen/client/cluster.h"
#include "loadgen/group/offset_set.h"
#include "loadgen/workload/group_spec.h"

/* X(symbol, name in results, unit, text of a violation or NULL) */
/* clang-format off */
#define LG_GROUP_COUNTS(X) \
	X(LG_G_PROCESSED, "processed", "record", NULL) \
	X(LG_G_REPROCESSED, "reprocessed", "record", NULL) \
	X(LG_G_UNREAD, "unread", "record", NULL) \
	X(LG_G_COMMITS, "commits", "commit", NULL) \
	X(LG_G_ABORTS, "aborts", "transaction", NULL) \
	X(LG_G_COPIED, "copied", "record", NULL) \
	X(LG_G_SKIPPED, "skipped", "record", "skipped") \
	X(LG_G_REPROCESSED_COMMITTED, "reprocessedAfterCommit", "record", "processed again after the commit") \
	X(LG_G_NOT_IN_LOG, "processedButNotInLog", "record", "processed, but aborted or not in the log") \
	X(LG_G_CORRUPT, "corrupt", "record", "corrupt") \
	X(LG_G_WENT_BACK, "offsetsWentBack", "committed offset", "went back") \
	X(LG_G_NEVER_COMMITTED, "offsetsNeverCommitted", "offset", "returned by OffsetFetch but never committed") \
	X(LG_G_UNFENCED, "staleCommitsAccepted", "commit", "accepted from a member that had lost the partition") \
	X(LG_G_STALLED, "stalledPartitions", "partition", "stalled") \
	X(LG_G_UNSETTLED, "stalledRebalances", "rebalance", "stalled") \
	X(LG_G_COPY_MISSING, "copiesMissing", "record", "missing from the copy") \
	X(LG_G_COPY_DUPLICATED, "copiesDuplicated", "record", "duplicated in the copy") \
	X(LG_G_COPY_REORDERED, "copiesReordered", "record", "out of order in the copy") \
	X(LG_G_COPY_CORRUPT, "copiesCorrupt", "record", "corrupt in the copy")

enum lg_group_count {
#define LG_X(symbol, name, unit, violation) symbol,
	LG_GROUP_COUNTS(LG_X)
#undef LG_X
	LG_G_COUNTS,
};
/* clang-format on */

/* A frozen member sends nothing until another has one of its partitions, and then goes on as if nothing happened. */
enum lg_change { LG_JOIN, LG_LEAVE, LG_KILL, LG_FREEZE, LG_NO_CHANGE };
enum { LG_IN_DOUBT_MAX = 8 };
enum { LG_NO_MEMBER = 0, LG_ALL_MEMBERS = -1 };

/* How a member got a partition. */
struct lg_claim {
	int member;
	int64_t asked, granted; /* when it sent the request and had the assignment */
};

struct lg_partition_history {
	struct lg_offset_set processed;
	int64_t position;	    /* the highest of any member */
	int64_t committed, highest; /* the offset that the broker must have; the highest that it has ever been */
	int64_t attempted;	    /* the highest offset that a member tried to commit */
	int64_t in_doubt[LG_IN_DOUBT_MAX], doubts; /* commits without a response, which may be applied late */
	int64_t reported;			   /* the last wrong offset that was counted */
	int64_t end;				   /* of the phase's records; -1 while it runs */
	struct lg_claim owner;
	int64_t measured_from; /* its last assignment during the start-up; 0 until the first */
	int64_t served;	       /* the last progress, or the last time that there was nothing to do */
	bool begun, reassigned, stalled;
	bool awaits_expiry;
};

struct lg_history {
	pthread_mutex_t lock;
	const char *topic;
	int32_t npartitions;
	struct lg_partition_history *partitions;
	int initial_members;			/* set by the caller; 0 once the start-up is over */
	int32_t held[LG_GROUP_MEMBERS_MAX + 1]; /* during the start-up: the partitions of each, by its number */
	int64_t counts[LG_G_COUNTS];
	char examples[LG_G_COUNTS][400]; /* the first of each violation */
	int64_t found_at[LG_G_COUNTS];	 /* of that example, ns of lg_now() */
	enum lg_change change;		 /* the last one */
	int64_t renewal;	/* the time that each new coordinator gets to expire a silent member's session */
	int64_t sessions_began; /* when the coordinator last changed during that wait */
	struct lg_pauses {
		int64_t changes, longest;
	} pauses[LG_NO_CHANGE + 1];
	struct kh_hist pause;	/* from the last progress before a partition's reassignment to the first after it */
	struct kh_hist latency; /* see lg_history_process() */
	json_t *errors;		/* {"API: ERROR": count} */
	char last_error[200];
	int64_t last_error_at;
	struct kt_err failure; /* why the group cannot be run at all */
};

/* The group starts at the ends of the ranges. lg_history_fini() may be called whatever the outcome. */
int lg_history_init(struct lg_history *history, const char *topic, const struct lg_range *before, int32_t npartitions,
		    struct kt_err *err);
void lg_history_fini(struct lg_history *history);

/* Adds to a count. The first violation of its kind is described by the partition (-1: none) and the text. */
void lg_history_count(struct lg_history *history, enum lg_group_count count, int64_t n, int32_t partition,
		      const char *format, ...) __attribute__((format(printf, 5, 6)));
void lg_history_add(struct lg_history *history, enum lg_group_count count);
void lg_history_error(struct lg_history *history, const char *operation, const char *error);
void lg_history_fail(struct lg_history *history, const struct kt_err *why);

void lg_history_assign(struct lg_history *history, int32_t partition, const struct lg_claim *claim);
/* True if another member got the partition by a request that was sent after this claim was granted. */
bool lg_history_is_stale(struct lg_history *history, int32_t partition, const struct lg_claim *claim);

/* The offset that an OffsetFetch must at least return if it is sent now. */
int64_t lg_history_committed(struct lg_history *history, int32_t partition);
/* Checks an offset from OffsetFetch, which must be at least `floor`. With `resume`, a member continues there. Returns
 * the position that it stands for. */
int64_t lg_history_read_offset(struct lg_history *history, int32_t partition, int64_t offset, int64_t *floor,
			       bool resume);
/* `floor` is that of the member's last lg_history_read_offset() with `resume`. The latency runs from when the record
 * was `due` (0: unknown) until its first delivery. Records that waited for the group's start-up have none. */
void lg_history_process(struct lg_history *history, int32_t partition, int64_t offset, int64_t floor, int64_t due);

enum lg_commit_state { LG_COMMIT_SENT, LG_COMMIT_IN_DOUBT, LG_COMMIT_ACKED };
void lg_history_commit(struct lg_history *history, int32_t partition, int64_t offset, enum lg_commit_state state);
/* The member has read and committed all that the broker offers. */
void lg_history_idle(struct lg_history *history, int32_t partition, int64_t position, int member);

/* Starts the clocks of all partitions, or records a change of members. */
void lg_history_change(struct lg_history *history, enum lg_change change);
/* Makes a member's partitions wait for a session to expire. LG_NO_MEMBER and a renewal of 0 end the wait. */
void lg_history_await(struct lg_history *history, int member, int64_t renewal);
/* The coordinator has moved or restarted, which starts all sessions again. */
void lg_history_new_coordinator(struct lg_history *history);
/* How long a wait that began at `since` may last: `max_stall`, or longer after a new coordinator, up to a total that a
 * flapping coordinator cannot extend. */
int64_t lg_history_stall_limit(struct lg_history *history, int64_t since, int64_t max_stall);
void lg_history_set_end(struct lg_history *history, int32_t partition, int64_t end);

struct lg_progress {
	int64_t served; /* every partition has been served since then */
	bool finished;	/* each is committed to its end or stalled */
	bool stalled, failed;
};

/* Also counts the partitions that have not been served for `max_stall`. */
struct lg_progress lg_history_progress(struct lg_history *history, int64_t max_stall);

#endif
