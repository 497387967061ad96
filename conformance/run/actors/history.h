/* The history of a case: its actors, and every record that the broker acknowledged to them.
 *
 * The verbs of this folder behave as clients do. Each sends as many requests as its job takes (call.h), retries what
 * clients retry, and checks every response against the history. A case only says who does what, in which order. */
#ifndef KASSAY_CONFORMANCE_HISTORY_H
#define KASSAY_CONFORMANCE_HISTORY_H

#include "conformance/run/actors/partition.h"
#include "conformance/run/session/state.h"

enum { CF_ACTORS = 32, CF_ID_SIZE = 256 };

enum cf_txn_state { CF_TXN_OPEN, CF_TXN_COMMITTED, CF_TXN_ABORTED };

struct cf_transaction {
	enum cf_txn_state state;
	json_int_t ended_at; /* on the history's clock */
	int64_t expires_at;  /* kc_now_ms() from which the broker may abort it */
	struct cf_partitions added;
	struct cf_transaction *next;
};

/* In a record of a topic with LogAppendTime, until a Fetch has shown its "timestamp": that of the Produce response. */
#define CF_CLAIMED_TIME "claimedTime"

/* An acknowledged record. */
struct cf_entry {
	json_int_t offset;
	json_t *record;				  /* the pattern for what a consumer must receive */
	const struct cf_transaction *transaction; /* or NULL */
	json_int_t batch_end;			  /* the offset after its batch */
};

/* An acknowledged offset commit. */
struct cf_commit {
	char group[CF_ID_SIZE];
	json_t *value;				  /* the fields that OffsetFetch must return */
	const struct cf_transaction *transaction; /* or NULL */
	json_int_t at;				  /* on the history's clock */
};

/* One consumer's place in one partition. */
struct cf_cursor {
	json_int_t position;
	json_int_t session_offset; /* the position that its fetch session knows */
	json_int_t fetched_from;   /* the position before the last response */
	int turns_missed;	   /* responses of that session in a row without this partition */
	bool has_fetched;	   /* the following are known */
	json_int_t end;		   /* the high watermark or last stable offset */
	json_int_t leader_epoch;
	json_int_t batch_epoch; /* of the last batch before the position, or -1 */
};

/* All that is known of one partition. */
struct cf_log {
	const struct cf_partition *partition;
	json_int_t start;	  /* the log start offset */
	struct cf_entry *entries; /* by offset */
	size_t n, capacity;
	struct cf_commit *commits; /* oldest first */
	size_t ncommits, commits_capacity;
	struct cf_cursor cursors[CF_ACTORS]; /* by the actor's index */
	json_int_t sequences[CF_ACTORS];     /* the next one of each producer */
	struct cf_log *next;
};

/* A fetch session with one broker. */
struct cf_fetch_session {
	json_int_t leader, id, epoch; /* id 0: there is none */
	struct cf_partitions partitions;
};

/* A broker remembers the last five batches of a producer, and clients have as many requests in flight. */
enum { CF_PRODUCER_WINDOW = 5 };

/* The batches of one Produce request. */
struct cf_batches {
	struct cf_batch {
		const struct cf_partition *partition;
		json_t *encoded; /* in the form of lib/wire/batch.h */
		json_t *records; /* as a consumer must receive them */
		bool is_acknowledged;
		json_int_t offset; /* -1 until then */
	} * v;
	size_t n;
};

struct cf_producer {
	json_int_t id; /* -1 until `init` */
	int epoch;
	char transactional_id[CF_ID_SIZE];	      /* or "" */
	struct cf_transaction *transaction;	      /* the open one, or NULL */
	struct cf_batches recent[CF_PRODUCER_WINDOW]; /* the last Produce requests, oldest first */
	size_t nrecent;
	int timeout_ms; /* of its transactions */
};

enum cf_protocol { CF_EAGER, CF_COOPERATIVE, CF_CONSUMER };
enum cf_phase { CF_GONE, CF_MUST_JOIN, CF_JOINING, CF_MUST_SYNC, CF_SYNCING, CF_STABLE };

enum cf_departure { CF_STAYS = -1, CF_LEAVES, CF_DIES, CF_SHUTS_DOWN, CF_RESTARTS };

/* A member's entry in `join`, as docs/reference/cases.md describes it. What it omits is NULL, false or -1. */
struct cf_member_settings {
	json_t *source;		    /* the entry, which owns the following */
	json_t *topics, *assignors; /* arrays of names */
	const char *pattern, *instance_id, *user_data;
	bool short_session, lossy, omit_idle;
	int slow_ms, sync_ms;
	enum cf_departure before_sync;
};

struct cf_member {
	struct cf_member_settings settings; /* zero if the actor never joined */
	enum cf_protocol protocol;
	enum cf_phase phase;
	char group[CF_ID_SIZE], id[CF_ID_SIZE];
	int generation; /* or member epoch */
	int session_ms, rebalance_ms;
	int new_epochs; /* KIP-848: in this step */
	int losses;	/* responses that it will still lose in this step */
	bool leads;
	bool is_in_doubt;     /* KIP-848: a restart has met its rebalance, and no heartbeat has succeeded since */
	bool must_rejoin;     /* its subscription changed during a rebalance */
	bool has_pattern;     /* KIP-848: the coordinator knows a regular expression of this member */
	bool is_up_to_date;   /* it has sent a heartbeat since the group last changed */
	bool must_send_all;   /* KIP-848: the next heartbeat is a full one */
	bool must_subscribe;  /* KIP-848: the next heartbeat carries the subscription */
	bool must_send_owned; /* KIP-848: the next heartbeat carries the owned partitions */
	bool is_reconciling;  /* KIP-848: it has yet to acknowledge `assigned` */
	struct cf_partitions owned, assigned;
	json_t *metadata;   /* assignor -> the subscription in its last JoinGroup */
	json_t *assignment; /* the bytes of its last SyncGroup response */
	json_t *sync;	    /* the body of its next SyncGroup */
	struct cf_request request;
	struct cf_link *link; /* to the coordinator; NULL if that must be looked up */
	int64_t due_at, contact_at;
	int64_t notified_at; /* when it learnt of a change that it has yet to react to, or 0 */
	int last_api, last_error;
};

struct cf_actor {
	char name[CF_ACTOR_SIZE];
	size_t index;
	struct cf_producer producer;
	struct cf_fetch_session *sessions;
	size_t nsessions, sessions_capacity;
	struct cf_member member;
	struct cf_share_member *share; /* NULL unless it is in a share group */
};

struct cf_call;

/* A client that reads while the requests of other actors are in flight; see racer.c. */
struct cf_racer {
	void (*read_during)(struct cf_call *call, const struct cf_request *request);
	void (*end_step)(struct cf_call *call);
	void (*free)(struct cf_racer *racer);
};

struct cf_history {
	struct cf_actor actors[CF_ACTORS];
	size_t nactors;
	struct kw_arena arena; /* for partitions and their sets */
	struct cf_partition *partitions;
	struct cf_log *logs;
	struct cf_transaction *transactions;
	struct cf_share_group *share_groups;
	struct cf_racer *racer; /* or NULL */
	bool out_of_memory;	/* the history is incomplete, and the spares replace new objects */
	struct cf_partition spare_partition;
	struct cf_log spare;
	json_int_t clock;     /* orders commits and the ends of transactions */
	json_int_t written;   /* the number of records so far; makes each one unique */
	int bounces;	      /* so far, in a case that kills the broker */
	bool has_kept_config; /* everyConfig has set a value that a restart could lose */
	bool has_settled;     /* some group has settled */
	int64_t slow_join_ms; /* how long that took, if it needed more than the usual time */
	int64_t start_ms;     /* the timestamp of the first record */
	size_t extra_lanes;   /* connections for guesses, beside the actor's own (prefetch.h) */
};

/* Creates the actor, and the history, on first use. NULL with KT_ELIMIT or KT_ENOMEM. */
struct cf_actor *cf_actor_find(struct cf_run *run, const char *name, struct kt_err *err);
void cf_history_free(struct cf_history *history);
/* Forgets a deleted partition. */
void cf_history_forget(struct cf_history *history, const struct cf_partition *partition);

/* Forgets all but the last `keep` of a producer's recent requests. */
void cf_producer_forget(struct cf_producer *producer, size_t keep);
/* Makes an actor's next fetches begin new sessions. */
void cf_sessions_reset(struct cf_actor *actor);
/* Ends all connections of the case, with their fetch sessions and pending requests. */
void cf_run_disconnect_all(struct cf_run *run);
/* What is outside transactions counts as committed. */
enum cf_txn_state cf_state_of(const struct cf_transaction *transaction);

/* Creates the log on first use; never NULL. */
struct cf_log *cf_log_of(struct cf_history *history, const struct cf_partition *partition);
/* Inserts an entry before entries[index], and keeps a reference to its record. */
void cf_log_insert(struct cf_history *history, struct cf_log *log, size_t index, struct cf_entry entry);
/* The offset of entries[index]; -1 if there is no such entry. */
json_int_t cf_log_offset(const struct cf_log *log, size_t index);
/* The offset after the first `count` entries. */
json_int_t cf_log_end(const struct cf_log *log, size_t count);
/* The offset at a percentage of the records between the log start and the first open transaction. */
json_int_t cf_log_percentile(const struct cf_log *log, json_int_t percent);
/* The index of the first entry at or after an offset. */
size_t cf_log_search(const struct cf_log *log, json_int_t offset);
/* The number of entries before the first open transaction. */
size_t cf_log_stable(const struct cf_log *log);

#endif
