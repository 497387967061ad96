/* What the files behind traffic.h share. */
#ifndef KASSAY_LOADGEN_TRAFFIC_INTERNAL_H
#define KASSAY_LOADGEN_TRAFFIC_INTERNAL_H

#include "kw_messages.h"
#include "loadgen/traffic/traffic.h"

#define LG_NEW(type, n) kw_new_array(&kw_##type##_struct, n, &traffic->scratch)

/* ---- traffic.c ---- */

extern const struct lg_feed_ops lg_traffic_ops;
/* The oldest version of each API that a workload can use. */
extern const int16_t lg_oldest_versions[LG_APIS];
/* Copies the brokers to the feed, after a lookup. */
void lg_traffic_publish_roles(struct lg_traffic *traffic);
/* The coordinator that gets the request, or NULL. */
struct lg_coordinator *lg_exchange_coordinator(const struct lg_exchange *exchange);

/* ---- clients.c ---- */

/* Creates the clients and the sources of their requests, for the APIs that this broker has. */
int lg_traffic_add_clients(struct lg_traffic *traffic, const struct kc_conn *broker, struct kt_err *err);

/* ---- requests.c and rare.c ---- */

lg_builder lg_build_produce, lg_build_fetch, lg_build_commit, lg_build_heartbeat, lg_build_metadata, lg_build_rare;

/* ---- responses.c ---- */

int lg_traffic_take(struct lg_feed *feed, struct lg_exchange *exchange, struct kw_slice frame, int64_t now,
		    struct kt_err *err);
void lg_traffic_fail(struct lg_feed *feed, struct lg_exchange *exchange, const struct kt_err *cause);

/* ---- batches.c ---- */

/* Prepares a source for the batches of a measurement. */
int lg_batches_prepare(struct lg_traffic *traffic, struct lg_source *source, const struct lg_producer_class *class,
		       struct kt_err *err);
/* Appends the batch to traffic->batches. In a load, it opens the records' entries in the ledger. */
int lg_batch_put(struct lg_traffic *traffic, const struct lg_exchange *exchange, struct lg_sent_batch *batch,
		 struct kt_err *err);
/* These settle a load's records: by the response, or without one. */
int lg_batch_settle(struct lg_traffic *traffic, const struct lg_exchange *exchange, const struct lg_sent_batch *batch,
		    const struct kw_ProduceResponse_PartitionProduceResponse *response, int64_t now,
		    struct kt_err *err);
void lg_batches_give_up(struct lg_traffic *traffic, const struct lg_exchange *exchange, bool was_backlogged);
/* Checks the records that a load's consumer has fetched against their stamps. */
int lg_batches_check(struct lg_traffic *traffic, int32_t slot, const struct kw_FetchResponse_PartitionData *data,
		     struct kt_err *err);
/* A partition whose write failed a moment ago, or -1. */
int32_t lg_failed_slot_take(struct lg_failed_slots *failed, int64_t now);

/* ---- groups.c ---- */

/* Makes all groups stable, with every consumer as a member. */
int lg_traffic_join(struct lg_traffic *traffic, struct kt_err *err);
/* The coordinator no longer accepts the group's members, so lg_groups_tick() will form it again. */
void lg_group_dissolve(struct lg_traffic *traffic, struct lg_group *group);
/* A member that must send a Heartbeat now to keep its session, or NULL. */
struct lg_client *lg_groups_idle_member(struct lg_traffic *traffic);
/* Returns true if groups have become stable. */
bool lg_groups_tick(struct lg_traffic *traffic, int64_t now);
/* Ends the work in the background. */
void lg_groups_stop(struct lg_traffic *traffic);
int lg_traffic_delete_groups(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err);

/* A client's place in a generation of its group. */
struct lg_seat {
	struct kw_str member;
	int32_t generation;
};

/* These return NULL when out of memory. In a stable group, a follower's JoinGroup and any member's SyncGroup get their
 * response at once. */
struct kw_JoinGroupRequest *lg_member_join_request(const struct lg_traffic *traffic, const struct lg_client *client,
						   struct lg_seat seat, int32_t session_ms, struct kw_arena *arena);
struct kw_SyncGroupRequest *lg_member_sync_request(const struct lg_client *client, struct lg_seat seat,
						   struct kw_arena *arena);
/* The client's partitions in the consumer protocol. */
struct kw_bytes lg_member_assignment(const struct lg_traffic *traffic, const struct lg_client *client,
				     struct kw_arena *arena, struct kt_err *err);
/* Halves a timeout that the broker has rejected. Returns false if it would be too short to last between windows. */
bool lg_traffic_shorten(int32_t *timeout_ms);

/* ---- commits.c ---- */

void lg_commit_begin(struct lg_client *client);
void lg_commit_end(struct lg_client *client, bool has_failed);

/* ---- cycles.c ---- */

extern const struct lg_cycle_step lg_rebalance_cycle[];
const struct lg_cycle_step *lg_transaction_cycle(const struct lg_traffic *traffic);
/* NULL if all of the source's clients wait for a response. */
struct lg_client *lg_cycle_idle_client(const struct lg_source *source);
struct lg_cycle_step lg_cycle_step(const struct lg_source *source, const struct lg_client *client);
/* Moves the client to its next step. */
void lg_cycle_advance(const struct lg_exchange *exchange, const void *response);
/* Makes the client start over, after an error or without a response. */
void lg_cycle_break(struct lg_traffic *traffic, const struct lg_exchange *exchange);
int lg_traffic_init_transactions(struct lg_traffic *traffic, struct kt_err *err);

static inline struct lg_traffic *lg_traffic_of(struct lg_feed *feed)
{
	return (struct lg_traffic *)feed;
}

/* The index of a client's nth topic. */
static inline int32_t lg_client_topic(const struct lg_traffic *traffic, const struct lg_client *client, int32_t nth)
{
	return (client->first_topic + nth) % traffic->workload->topics;
}

static inline int32_t lg_assigned_slot(const struct lg_traffic *traffic, const struct lg_assigned *assigned)
{
	return assigned->topic * traffic->workload->partitions + assigned->partition;
}

static inline struct lg_seat lg_client_seat(const struct lg_client *client)
{
	return (struct lg_seat){client->member, client->generation};
}

#endif
