/* What the files behind traffic.h share.
 *
 * A request comes from an arrival of the schedule, or follows from a client's state. A response only changes that state
 * and wakes the client, whose `act` functions then submit whatever is due. They may be called at any time. */
#ifndef KASSAY_LOADGEN_TRAFFIC_INTERNAL_H
#define KASSAY_LOADGEN_TRAFFIC_INTERNAL_H

#include "kw_messages.h"
#include "loadgen/traffic/traffic.h"
#include "loadgen/workload/clock.h"

#define LG_NEW(type, n) kw_new_array(&kw_##type##_struct, n, &traffic->scratch)
/* Java's retry.backoff.ms, and its pause while a transaction is ending. */
#define LG_RETRY_PAUSE (100 * LG_MS)
#define LG_SHORT_PAUSE (20 * LG_MS)
#define LG_RETRY_LIMIT (LG_REQUEST_TIMEOUT_MS * LG_MS)

/* How long a coordinator waits for the members in a rebalance. */
enum { LG_REBALANCE_MS = 30000 };
/* So many responses that withhold a partition's records show that this is no accident. */
enum { LG_FRUITLESS_PROOF = 3 };

enum lg_target {
	LG_TO_LEADER,  /* of the exchange's slot */
	LG_TO_FETCHER, /* the broker of the fetcher in its context */
	LG_TO_GROUP,   /* the coordinators of its client */
	LG_TO_TRANSACTION,
	LG_TO_ANY,
};

/* A kind of request. One API can have several. */
struct lg_request_type {
	enum lg_api api;
	enum lg_target target;
	/* Returns the request in traffic->scratch, or NULL when out of memory. */
	void *(*build)(struct lg_traffic *traffic, struct lg_exchange *exchange);
	/* Fails with KT_EPEER to end the sending, and with any other code for a malformed response. */
	int (*take)(struct lg_traffic *traffic, struct lg_exchange *exchange, const void *response, int64_t now,
		    struct kt_err *err);
	/* As in struct lg_feed_ops. May be NULL. */
	void (*fail)(struct lg_traffic *traffic, struct lg_exchange *exchange, const struct kt_err *cause);
};

/* ---- traffic.c ---- */

extern const struct lg_feed_ops lg_traffic_ops;
/* The oldest version of each API that a workload can use. */
extern const int16_t lg_oldest_versions[LG_APIS];
/* Applies the results of a lookup. */
void lg_traffic_publish_roles(struct lg_traffic *traffic);
/* The coordinator that gets the request, or NULL. */
struct lg_coordinator *lg_exchange_coordinator(const struct lg_exchange *exchange);
/* A request of the client, on its lane. It is an arrival if `source` is not NULL. */
struct lg_exchange lg_request_of(const struct lg_request_type *type, struct lg_client *client, struct lg_source *source,
				 int64_t intended);
/* Appends a part to a request that is being built. Returns false without memory. */
bool lg_exchange_add_part(struct lg_exchange *exchange, void *subject, int64_t offset);
/* The client acts after the current responses, or in a moment. */
void lg_client_wake(struct lg_traffic *traffic, struct lg_client *client);
void lg_client_wake_soon(struct lg_traffic *traffic, struct lg_client *client);
/* Halves a timeout that the broker has rejected. Returns false if it would be too short to last between windows. */
bool lg_traffic_shorten(int32_t *timeout_ms);

/* ---- clients.c, sources.c and connections.c ---- */

int lg_traffic_add_clients(struct lg_traffic *traffic, struct kt_err *err);
/* Creates the sources, for the APIs that this broker has. */
int lg_traffic_add_sources(struct lg_traffic *traffic, const struct kc_conn *broker, struct kt_err *err);
void lg_traffic_arrive(struct lg_feed *feed, int role, int64_t intended);
/* Gives a client that has ended a cycle the oldest deferred arrival. */
void lg_source_resume(struct lg_traffic *traffic, struct lg_client *client, int64_t now);
double lg_traffic_time(const struct lg_traffic *traffic, int64_t now);
int lg_traffic_add_lanes(struct lg_traffic *traffic, struct kt_err *err);
/* Begins to open the connections that the clients are going to need. */
void lg_traffic_reach(struct lg_traffic *traffic);

/* ---- stages.c ---- */

/* Connects the clients, and waits until they have their ids and groups. */
int lg_traffic_prepare(struct lg_traffic *traffic, struct kt_err *err);
/* Begins a stage, in which the workload's time runs at this rate. */
void lg_traffic_enter(struct lg_traffic *traffic, enum lg_traffic_stage stage, double rate);
/* Gives up all requests and batches that are pending. */
void lg_traffic_give_up(struct lg_traffic *traffic);

/* ---- responses.c ---- */

int lg_traffic_take(struct lg_feed *feed, struct lg_exchange *exchange, struct kw_slice frame, int64_t now,
		    struct kt_err *err);
void lg_traffic_fail(struct lg_feed *feed, struct lg_exchange *exchange, const struct kt_err *cause);
/* Counts a request that has been encoded. */
int lg_traffic_count(struct lg_traffic *traffic, const struct lg_exchange *exchange, size_t bytes, struct kt_err *err);
/* Returns whether the code denies a role: that of the slot's leader or, with -1, of the coordinator. */
bool lg_traffic_follow_role(struct lg_traffic *traffic, const struct lg_exchange *exchange, int32_t slot, int code);
/* Handles an error as the stage demands. A load counts it. */
int lg_traffic_complain(struct lg_traffic *traffic, struct lg_exchange *exchange, int32_t slot, int code,
			struct kw_str message, struct kt_err *err);

/* ---- producers.c, retries.c, batches.c and transactions.c ---- */

lg_starter lg_start_produce, lg_start_transaction;
extern const struct lg_request_type lg_produce_type, lg_retry_type;
/* Chooses the partition of an arrival. */
struct lg_stream *lg_producer_choose(struct lg_traffic *traffic, struct lg_client *client);
/* A partition whose last write failed a moment ago, and whose producer is idle; or NULL. */
struct lg_stream *lg_source_take_failed(struct lg_traffic *traffic, struct lg_source *source);
/* Fills `streams` for a request to the broker, beginning with `first`, and returns their number. */
int32_t lg_producer_gather(struct lg_traffic *traffic, struct lg_stream *first, int32_t node,
			   struct lg_stream **streams);
/* Sends a Produce with new batches, of which the first is the stream's, or one with its oldest retry. */
void lg_stream_submit(struct lg_traffic *traffic, const struct lg_request_type *type, struct lg_stream *stream,
		      int64_t intended);
/* Whether a new batch for this broker must wait for earlier ones. */
bool lg_stream_is_blocked(const struct lg_stream *stream, int32_t node);
int lg_produce_take(struct lg_traffic *traffic, struct lg_exchange *exchange, const void *body, int64_t now,
		    struct kt_err *err);
void lg_produce_fail(struct lg_traffic *traffic, struct lg_exchange *exchange, const struct kt_err *cause);
struct lg_exchange_queue *lg_producer_hold(const struct lg_exchange *exchange);
/* Sends retries, and releases the requests that have waited for them. */
void lg_producer_act(struct lg_traffic *traffic, struct lg_client *client, int64_t now);
void lg_producer_give_up(struct lg_traffic *traffic, struct lg_producer *producer);

/* Prepares a source for the batches of a measurement. */
int lg_batches_prepare(struct lg_traffic *traffic, struct lg_source *source, struct kt_err *err);
/* Prepares it for those of a load instead. */
void lg_batches_stamp(struct lg_source *source);
/* Appends the batch to traffic->batches. */
int lg_batch_put(struct lg_traffic *traffic, const struct lg_batch *batch, struct kt_err *err);

/* Sends the request of the producer's step. */
void lg_transaction_act(struct lg_traffic *traffic, struct lg_client *client, int64_t now);
/* Notes a new batch of the open transaction. Returns false without memory. */
bool lg_transaction_add(struct lg_traffic *traffic, const struct lg_batch *batch);
/* Makes the producer abort its open transaction, if it has one. */
void lg_transaction_abort(struct lg_traffic *traffic, struct lg_client *client);

/* ---- members.c, classic.c, heartbeats.c and commits.c ---- */

lg_starter lg_start_heartbeat, lg_start_rebalance, lg_start_commit, lg_start_offset_fetch;
extern const struct lg_request_type lg_join_type, lg_sync_type, lg_heartbeat_type, lg_group_heartbeat_type;
/* In a stable group, a follower's JoinGroup and any member's SyncGroup get their response at once. */
void *lg_build_join(struct lg_traffic *traffic, struct lg_exchange *exchange);
void *lg_build_sync(struct lg_traffic *traffic, struct lg_exchange *exchange);
/* Joins the group, and keeps the membership. */
void lg_consumer_act(struct lg_traffic *traffic, struct lg_consumer *member, int64_t now);
/* Updates is_settled after a change of a member. */
void lg_group_review(struct lg_traffic *traffic, struct lg_group *group, int64_t now);
int lg_consumer_set_id(struct lg_consumer *member, struct kw_str id, struct kt_err *err);
/* A member gets partitions by lg_consumer_revoke(), lg_consumer_claim() for each of their topics, and
 * lg_consumer_list(). */
void lg_consumer_revoke(struct lg_consumer *member);
int lg_consumer_claim(struct lg_consumer *member, int32_t nth_topic, const int32_t *partitions, int32_t n,
		      struct kt_err *err);
void lg_consumer_list(struct lg_consumer *member);
/* Handles the error of a request to the group's coordinator. The member joins again if the code demands it. */
int lg_consumer_complain(struct lg_traffic *traffic, struct lg_exchange *exchange, int code, struct kt_err *err);
/* The position of a topic among the group's, or -1. The search begins at `from`. */
int32_t lg_group_find_topic(const struct lg_traffic *traffic, const struct lg_group *group, struct kw_str name,
			    const struct kw_uuid *id, int32_t from);
/* The names of the group's topics in traffic->scratch; NULL without memory. */
struct kw_str *lg_group_topic_names(struct lg_traffic *traffic, const struct lg_group *group);
int lg_traffic_delete_groups(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err);

/* Reads the member's committed offsets if it must. */
void lg_commits_act(struct lg_traffic *traffic, struct lg_consumer *member, int64_t now);
/* After a lookup: the members read their offsets from a new coordinator, before they commit again. */
void lg_commits_note_coordinator(struct lg_traffic *traffic, struct lg_group *group);
struct lg_exchange_queue *lg_commit_hold(const struct lg_exchange *exchange);
void lg_commit_acknowledge(struct lg_reading *reading, int64_t offset, int32_t node);

/* ---- fetches.c and readings.c ---- */

/* Sends the member's fetches, or closes their sessions. */
void lg_fetches_act(struct lg_traffic *traffic, struct lg_consumer *member, int64_t now);
/* Wakes the members whose least time between fetches has passed. Returns when to call it again. */
int64_t lg_fetches_pace(struct lg_traffic *traffic, int64_t now);
/* Makes the member wait until this point of the workload's time. */
void lg_consumer_pace(struct lg_consumer *member, double fetch_at);
int32_t lg_fetch_route(const struct lg_traffic *traffic, const struct lg_exchange *exchange);

/* Whether the group fetches in this stage, and at this time. */
bool lg_group_is_reading(const struct lg_traffic *traffic, const struct lg_group *group, int64_t now);
/* The offset up to which the group can certainly read. */
int64_t lg_reading_visible_end(const struct lg_traffic *traffic, const struct lg_group *group,
			       const struct lg_reading *reading);
/* Advances over the fetched records. A load verifies them. */
int lg_reading_take(struct lg_traffic *traffic, const struct lg_group *group, struct lg_reading *reading,
		    const struct kw_FetchResponse_PartitionData *data, int64_t now, struct kt_err *err);
/* Counts n responses of this broker that have withheld the partition's records. */
void lg_reading_withhold(struct lg_reading *reading, int32_t node, int n, int64_t now);
/* Advances over records that the broker no longer has. */
int lg_reading_skip(struct lg_traffic *traffic, const struct lg_group *group, struct lg_reading *reading,
		    int64_t position, struct kt_err *err);
/* Updates the lag of a load, and notes which partitions have records waiting. */
void lg_readings_review(struct lg_traffic *traffic, int64_t now);
/* Whether the consumers need more time, in a drain that began at `since`. */
bool lg_readings_are_pending(struct lg_traffic *traffic, int64_t since, int64_t now);
/* Ends the outages, and counts the partitions that have starved in the load. */
void lg_readings_conclude(struct lg_traffic *traffic, int64_t since, int64_t now);

/* ---- rare.c and sharing.c ---- */

lg_starter lg_start_metadata, lg_start_rare;
void *lg_build_list_offsets(struct lg_traffic *traffic, int32_t slot, int64_t timestamp);
/* Deletes the topics that the workers share if all the others are done with them. */
int lg_traffic_leave_topics(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err);

static inline struct lg_traffic *lg_traffic_of(struct lg_feed *feed)
{
	return (struct lg_traffic *)feed;
}

static inline bool lg_traffic_counts(const struct lg_traffic *traffic)
{
	return traffic->load && (traffic->stage == LG_RUNNING || traffic->stage == LG_DRAINING);
}

/* A random number below n. */
static inline int32_t lg_traffic_draw(struct lg_traffic *traffic, int32_t n)
{
	return (int32_t)((lg_random(&traffic->random) >> 32) * (uint64_t)n >> 32);
}

static inline int32_t lg_group_readings(const struct lg_group *group)
{
	return group->first_readings[group->ntopics];
}

/* NULL if the group has no such partition. */
static inline struct lg_reading *lg_group_reading(const struct lg_group *group, int32_t nth_topic, int32_t partition)
{
	const int32_t *firsts = group->first_readings;

	if (nth_topic < 0 || partition < 0 || partition >= firsts[nth_topic + 1] - firsts[nth_topic])
		return NULL;
	return &group->readings[firsts[nth_topic] + partition];
}

/* The offset after the last record that is known, whether or not it can be read yet. */
static inline int64_t lg_reading_end(const struct lg_traffic *traffic, const struct lg_reading *reading)
{
	int64_t acked = traffic->slots[reading->slot].end;

	return acked > reading->reported_end ? acked : reading->reported_end;
}

static inline int32_t lg_reading_topic(const struct lg_traffic *traffic, const struct lg_reading *reading)
{
	return traffic->slots[reading->slot].topic;
}

/* Whether the nth of the member's partitions is the first of its topic. */
static inline bool lg_consumer_begins_topic(const struct lg_traffic *traffic, const struct lg_consumer *member,
					    int32_t nth)
{
	return nth == 0 ||
	       lg_reading_topic(traffic, member->assigned[nth]) != lg_reading_topic(traffic, member->assigned[nth - 1]);
}

/* Whether the class's fetches keep going by themselves, so that nobody can wait for their end. */
static inline bool lg_fetches_follow_data(const struct lg_consumer_class *class)
{
	return class->max_wait_ms > 0 || class->fetch_interval == 0;
}

#endif
