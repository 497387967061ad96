/* The state of a workload's clients. Times are ns of lg_now(). */
#ifndef KASSAY_LOADGEN_TRAFFIC_CLIENTS_H
#define KASSAY_LOADGEN_TRAFFIC_CLIENTS_H

#include "lib/hist/hist.h"
#include "loadgen/client/feed.h"
#include "loadgen/measure/ledger.h"
#include "loadgen/measure/outages.h"
#include "loadgen/traffic/health.h"

struct lg_traffic;

/* A client produces, is a member of a group, or both. */
struct lg_client {
	char suffix[32]; /* of its client id */
	int32_t *topics, ntopics;
	int32_t lane; /* of all requests but a member's Fetch, JoinGroup and SyncGroup */
	struct lg_producer *producer;
	struct lg_consumer *consumer;
	struct lg_source *cycles; /* of its transactions or rebalances, or NULL */
	bool is_ready, is_pausing;
	struct lg_client *next_ready, *next_pausing;
};

/* ---- producers ---- */

/* A batch, from its first request until its outcome is known. */
struct lg_batch {
	struct lg_batch *next;
	struct lg_stream *stream;
	int64_t sequence; /* of its first record in the ledger */
	int32_t records;
	uint32_t base_sequence; /* of an idempotent producer */
	int64_t intended, sent; /* of its first request */
	bool was_blocked;	/* as in struct lg_exchange */
	bool is_in_doubt;	/* an attempt has failed, but may have been stored */
};

/* A producer's writes to one partition. All zero is one that has not been used. */
struct lg_stream {
	struct lg_client *client;
	int32_t slot, nth; /* the latter is the position of its topic among the client's */
	int64_t failed_at;
	struct lg_stream *next_failed;

	/* of an idempotent producer */
	uint32_t identity; /* the producer's, for which the next three hold */
	int16_t epoch;
	uint32_t sequence; /* of the next record */
	bool has_ack;
	bool has_hole;			/* a batch has failed for good */
	bool is_troubled, is_resending; /* it is in the producer's list; a request for a retry is pending */
	int in_flight;			/* batches */
	int32_t node;			/* that has them */
	struct lg_batch *retries;	/* in the order of their records */
	int64_t retry_at;
	int64_t acked_sequence, acked_offset; /* of the last acknowledged batch */
	struct lg_exchange_queue held;	      /* requests that would overtake a retry */
	struct lg_stream *next_troubled;
	int64_t transaction; /* the last one to which it was added */
};

/* A producer's next request. A step of a transaction that succeeds leads to the next one in this list. */
enum lg_producer_step {
	LG_INITIALIZING, /* which also aborts a transaction */
	LG_ADDING_PARTITIONS,
	LG_ADDED_PARTITIONS,
	LG_WRITING, /* until the batches of one Produce are settled */
	LG_ADDING_OFFSETS,
	LG_COMMITTING_OFFSETS,
	LG_COMMITTING,
	LG_IDLE,
};

struct lg_producer {
	struct lg_source *source;
	struct lg_stream *streams; /* by topic and partition */
	int32_t *first_streams;	   /* of each topic, and then their number */
	struct lg_stream *troubled;
	enum lg_producer_step step;
	bool is_pending; /* the step's request */
	int64_t step_began, retry_at;
	int64_t id;
	int16_t epoch;
	uint32_t identity; /* counts the changes of id and epoch */

	/* with transactions */
	const char *transactional_id;
	struct lg_coordinator *coordinator;
	int64_t transaction;	    /* the number of the open one, from 1 */
	int requests;		    /* Produce requests that it has begun */
	int64_t intended;	    /* of the last one */
	struct lg_stream **planned; /* for that request */
	int32_t nplanned;
	int unsettled; /* batches */
	bool has_failed, has_sent_commit;
	struct lg_transaction_records wrote; /* by slot */
};

/* ---- consumers ---- */

struct lg_offset_range {
	int64_t low, high;
};

/* A group's progress in one partition. It stays with the group, so a new owner continues where the last one was. */
struct lg_reading {
	int32_t slot;
	struct lg_consumer *owner; /* or NULL */
	int64_t position;
	int64_t reported_end; /* the highest offset up to which a broker has said that it can be read */
	bool is_fetching;
	bool is_out_of_range, is_resetting; /* the position; ListOffsets is pending for it */
	int64_t retry_at;
	struct lg_fetch_session *session; /* that last had it in a request */
	uint32_t session_request;	  /* the number of that request */
	bool is_listed;			  /* in it, and not only in the session */
	int64_t session_offset;		  /* this and the next: as that request gave them */
	int32_t session_epoch;
	int64_t progressed_at, stalled_since; /* the latter is 0 unless records are waiting for it */
	int fruitless;			      /* responses since its last progress that withheld records */
	int32_t withheld_by;		      /* the broker that sent them */
	int64_t withheld_at;		      /* the first of them */

	struct lg_offset_range committed; /* from the last acknowledged commit to the last one sent */
	struct lg_offset_range in_doubt;  /* of commits without a response, which may take effect at any later time */
	int32_t committed_at;		  /* the broker that acknowledged the last one */
	bool has_wrong_commit;
};

/* A member's fetches from one broker. */
struct lg_fetch_session {
	struct lg_fetch_session *next;
	int32_t node;
	bool is_pending, was_full; /* the latter: its last response may have left out partitions for lack of room */
	int32_t session_id, session_epoch; /* the latter is that of the next request */
	int32_t session_size;		   /* in partitions */
	uint32_t requests;
	int64_t sent_at, throttled_until;
};

enum lg_membership { LG_MUST_JOIN, LG_MUST_SYNC, LG_MEMBER };

struct lg_consumer {
	struct lg_client *client;
	struct lg_group *group;
	int32_t fetch_lane, join_lane;
	struct kw_str id;   /* allocated */
	int32_t generation; /* or its epoch */
	enum lg_membership state;
	bool is_pending;	   /* a JoinGroup, SyncGroup or ConsumerGroupHeartbeat */
	bool is_beating;	   /* a Heartbeat outside the schedule is pending */
	bool is_leader, is_listed; /* the latter: in the leader's JoinGroup response */
	bool has_joined;	   /* and has not yet closed the connection for that */
	bool must_beat;
	bool must_resend, must_acknowledge; /* all members of a ConsumerGroupHeartbeat; its partitions */
	bool must_read_offsets, is_reading_offsets;
	int64_t read_offsets_at;
	int wrong_reads;			  /* of its offsets, in a row */
	struct lg_exchange_queue held_commits;	  /* until it has read its offsets */
	int64_t retry_at, beat_at, beat_interval; /* beat_at is the time of the last heartbeat */
	struct lg_health commits, heartbeats;

	struct lg_reading **assigned; /* ordered by topic */
	int32_t nassigned;
	struct lg_fetch_session *fetchers;
	bool may_fetch;	 /* the least time between fetches has passed */
	double fetch_at; /* when it does, in the workload's time */
	struct lg_consumer *next_paced;
};

/* What the groups of one class have in common. */
struct lg_readers {
	int64_t records, bytes;
	int64_t lag, max_lag, last_lag; /* in records: now, at most, and when the writing ended */
	struct kh_hist end_to_end;
	struct lg_outages *outages;
	struct lg_consumer *first_paced, *last_paced; /* members that wait for fetch_at, soonest first */
};

struct lg_group {
	const char *id;
	const struct lg_consumer_class *class;
	struct lg_readers *readers; /* NULL for the group of a transactional producer */
	struct lg_coordinator *coordinator;
	struct lg_consumer *members;
	int nmembers;
	const int32_t *topics;
	int32_t ntopics;
	struct lg_reading *readings; /* by topic and partition */
	int32_t *first_readings;     /* of each topic, and then their number */
	bool is_settled;
	int32_t last_coordinator; /* that a lookup has found */
	int64_t joined_at;	  /* when a member last joined */
};

/* ---- the schedule ---- */

enum { LG_DEFERRED_MAX = 1024 };

/* Sends the client's part of an arrival. Returns false if the client cannot do that now. */
typedef bool lg_starter(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client,
			int64_t intended);

/* One of a workload's rates. Its clients take turns. */
struct lg_source {
	const char *name; /* of its class, or of its member in the file */
	enum lg_api api;
	lg_starter *start;
	double rate, until; /* the latter is the sum of the rates up to this one, as a part of the workload's */
	struct lg_client **clients;
	int nclients, turn;
	bool asks_all_topics; /* in Metadata */
	int64_t *deferred;    /* a ring of arrivals for which all clients were in a cycle; NULL without cycles */
	int first_deferred, ndeferred;
	int64_t arrivals, served, served_at;
	int64_t quickest; /* ns from an arrival to its response */

	/* of producers */
	const struct lg_producer_class *class;
	struct lg_shape shape;
	int32_t records, size; /* of a batch; of a value */
	struct kw_buf batches; /* of a measurement, sent in turn */
	size_t cursor;
	struct lg_stream *first_failed, *last_failed; /* whose last write has failed, oldest first */
	int64_t acked;				      /* records */
	struct kh_hist latency;
};

#endif
