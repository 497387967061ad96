/* The traffic of a workload on one broker.
 *
 * Its topics are temporary copies of the measurement's topic, with the same leader, replicas and configs, and its
 * groups have that leader as their coordinator. traffic_setup.c creates and deletes them, traffic_groups.c joins the
 * groups, and traffic.c encodes the requests and checks the responses. Any connection can carry any client's request.
 */
#ifndef KASSAY_LOADGEN_TRAFFIC_H
#define KASSAY_LOADGEN_TRAFFIC_H

#include "kw_messages.h"
#include "loadgen/cost/sender.h"

/* A partition that a consumer reads. */
struct lg_assigned {
	int32_t topic, partition;
	int64_t position;
};

struct lg_client {
	char suffix[32]; /* of its client id */
	int32_t first_topic, ntopics;
	/* consumers only */
	const char *group;
	struct kw_str member;
	bool is_follower; /* it is not the leader of its group */
	int32_t generation, nassigned;
	struct lg_assigned *assigned; /* ordered by topic */
	/* clients with a cycle only */
	int step;
	bool is_waiting; /* for the response to that step */
	const char *transactional_id;
	int64_t producer_id;
	int16_t producer_epoch;
	uint32_t sequence;
};

struct lg_group {
	const char *id; /* NULL until its coordinator is known */
	struct lg_client *members;
	int nmembers;
};

struct lg_source;

/* Returns a request in traffic->scratch, or NULL when out of memory. */
typedef void *lg_builder(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client);

struct lg_cycle_step {
	enum lg_api api;
	lg_builder *build; /* NULL ends the cycle */
};

/* Requests of one API, or of one cycle, from one class of clients. */
struct lg_source {
	enum lg_api api;
	double until; /* the sum of the shares up to this source's, from 0 to 1 */
	struct lg_client *clients;
	int nclients;
	const struct lg_producer_class *class;
	struct kw_buf batches; /* sent in turn */
	size_t cursor;
	const struct lg_cycle_step *cycle; /* or NULL */
	bool asks_all_topics;		   /* in Metadata */
	int turn;			   /* the client whose cycle continues first */
};

/* A request in flight. */
struct lg_sent {
	struct lg_source *source;
	struct lg_client *client;
	enum lg_api api;
	bool ends_connection; /* the connection is to be replaced after it */
};

struct lg_traffic {
	const struct lg_workload *workload;
	struct lg_blocks *blocks;
	char prefix[224];      /* of topic names and group ids */
	struct kw_str *topics; /* PREFIX-0, PREFIX-1, ... */
	int64_t *ends;	       /* acknowledged end offsets, by topic and partition */
	struct lg_client *clients;
	struct lg_group *groups;
	struct lg_source sources[LG_CLASSES_MAX * LG_FIRST_RARE + LG_APIS + 1];
	int nsources;
	int versions[LG_APIS];
	uint64_t phases[LG_ROLES], random; /* each role goes through the same sequence of APIs */
	int64_t stored;			   /* bytes produced since the last trim */
	int64_t requests[LG_ROLES], reconnects;
	int32_t session_ms, transaction_ms; /* timeouts that the broker accepts */
	bool has_topics;
	struct kw_arena arena, scratch;
};

/* Creates topics and groups and sets blocks->traffic, also after a failure, so that they can be deleted. */
int lg_traffic_open(struct lg_blocks *blocks, const struct lg_workload *workload, struct kt_err *err);
/* Deletes the records if they have at least this many bytes. Nothing may be in flight. */
int lg_traffic_trim(struct lg_traffic *traffic, int64_t bytes, struct kt_err *err);
/* Deletes the topics and groups. Waits until the deadline for a broker that restarts. */
int lg_traffic_clear(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err);
void lg_traffic_free(struct lg_traffic *traffic);

bool lg_traffic_sends(const struct lg_traffic *traffic, enum lg_api api);

/* Appends the next request to blocks->out, and fills *sent. */
int lg_traffic_put(struct lg_traffic *traffic, int role, int32_t correlation, struct lg_sent *sent, struct kt_err *err);
/* Checks a response. KT_EPEER if it has an error code. */
int lg_traffic_take(struct lg_traffic *traffic, const struct lg_sent *sent, const uint8_t *p, size_t n,
		    int32_t expected, struct kt_err *err);

/* Gives one of the clients a new client id, and opens a connection with it. */
int lg_traffic_dial(struct lg_traffic *traffic, struct kc_conn **conn, struct kt_err *err);

/* These return a request in traffic->scratch, or NULL when out of memory. In a stable group, a follower's
 * JoinGroup and any member's SyncGroup get their response at once. */
lg_builder lg_traffic_build_produce, lg_traffic_build_rare;
struct kw_JoinGroupRequest *lg_traffic_join_request(struct lg_traffic *traffic, const struct lg_client *client);
struct kw_SyncGroupRequest *lg_traffic_sync_request(struct lg_traffic *traffic, const struct lg_client *client);

/* The client's partitions in the consumer protocol, in traffic->scratch. */
struct kw_bytes lg_traffic_assignment(struct lg_traffic *traffic, const struct lg_client *client, struct kt_err *err);

/* Waits a moment and returns true if a request with this error code should be sent again. */
bool lg_traffic_should_retry(int code, int64_t deadline);
/* Halves a timeout that the broker has rejected. Returns false if it would be too short to last between windows. */
bool lg_traffic_shorten(int32_t *timeout_ms);

/* FindCoordinator's key types. */
enum lg_id_type { LG_GROUP_ID, LG_TRANSACTIONAL_ID };
/* Tries ids, numbered from *serial on, until the measured broker is the coordinator of one. */
int lg_traffic_find_id(struct lg_traffic *traffic, enum lg_id_type type, int *serial, const char **found,
		       struct kt_err *err);

/* Makes all groups stable, with every consumer as a member. */
int lg_traffic_join(struct lg_traffic *traffic, struct kt_err *err);
int lg_traffic_delete_groups(struct lg_traffic *traffic, struct kt_err *err);

/* traffic_cycles.c */
extern const struct lg_cycle_step lg_transaction_cycle[], lg_rebalance_cycle[];
/* NULL if all of the source's clients wait for a response. */
struct lg_client *lg_cycle_idle_client(const struct lg_source *source);
/* Returns the response's error code. Without an error, the client moves to its next step. */
int lg_cycle_advance(const struct lg_sent *sent, const void *response);
int lg_traffic_init_transactions(struct lg_traffic *traffic, struct kt_err *err);
/* A transaction that cannot be aborted is left to its timeout. */
void lg_traffic_abort_transactions(struct lg_traffic *traffic);

/* The index of a client's nth topic. */
static inline int32_t lg_client_topic(const struct lg_traffic *traffic, const struct lg_client *client, int32_t nth)
{
	return (client->first_topic + nth) % traffic->workload->topics;
}

static inline bool lg_starts_topic(const struct lg_client *client, int32_t i)
{
	return i == 0 || client->assigned[i].topic != client->assigned[i - 1].topic;
}

static inline int64_t *lg_traffic_end(const struct lg_traffic *traffic, int32_t topic, int32_t partition)
{
	return &traffic->ends[(size_t)topic * (size_t)traffic->workload->partitions + (size_t)partition];
}

#endif
