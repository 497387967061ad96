/* The traffic of a workload on a cluster: its topics, groups and clients, and a feed of their requests.
 *
 * In a load, each record has a stamp and an entry in the ledger, and errors are counted. In a measurement, batches are
 * encoded once, and any error but that of a moved role ends the window. */
#ifndef KASSAY_LOADGEN_TRAFFIC_H
#define KASSAY_LOADGEN_TRAFFIC_H

#include "lib/client/lease/run_name.h"
#include "loadgen/measure/load.h"
#include "loadgen/traffic/health.h"
#include "loadgen/client/roles.h"
#include "loadgen/client/sender.h"

struct lg_traffic_spec {
	const struct lg_workload *workload;
	const char *bootstrap;
	const struct kc_login *login;
	const char *name;	      /* with which the names of topics and groups begin */
	const char *client_id;	      /* with which all client ids begin; it is read for each request */
	const struct lg_shape *shape; /* keys, headers and payloads */
	struct lg_properties configs; /* of the topics; only read while they are created */
	bool places_replicas;	      /* in turn on the brokers, so that two traffics load them alike */
};

struct lg_offset_range {
	int64_t low, high;
};

/* A partition that a consumer reads. */
struct lg_assigned {
	int32_t topic, partition;
	int64_t position;
	struct lg_offset_range series, committed; /* see commits.c; the group must have an offset of the latter */
	int64_t asked;				  /* the highest offset in its Fetch requests */
	int64_t bytes;				  /* that had been acknowledged when it last sent a Fetch */
};

struct lg_client {
	char suffix[32]; /* of its client id */
	int32_t first_topic, ntopics;
	/* consumers only */
	struct lg_group *group;
	struct kw_str member; /* allocated */
	bool is_follower;     /* it is not the leader of its group */
	int32_t generation, nassigned;
	struct lg_assigned *assigned; /* ordered by topic */
	int fetches;		      /* in flight */
	bool has_beaten;	      /* it has sent a Heartbeat since the last keep-alive round */
	int unanswered_commits;
	bool has_committed;
	/* clients with a cycle only */
	int step;
	bool is_waiting; /* for the response to that step */
	struct lg_transactor *transactor;
};

/* The state of a client's transactions. */
struct lg_transactor {
	const char *id;
	struct lg_coordinator *coordinator;
	int64_t producer_id;
	int16_t epoch;
	uint32_t sequence;
	bool must_abort;	 /* a step has failed, so InitProducerId comes next */
	struct lg_records wrote; /* in the open transaction, by slot */
};

enum lg_group_state { LG_GROUP_UNFORMED, LG_GROUP_FORMING, LG_GROUP_STABLE };

struct lg_group {
	const char *id;
	struct lg_coordinator *coordinator;
	enum lg_group_state state;
	struct lg_client *members;
	int nmembers;
	struct lg_health commits, heartbeats;
};

struct lg_traffic;

/* Returns a request in traffic->scratch, or NULL when out of memory. */
typedef void *lg_builder(struct lg_traffic *traffic, struct lg_exchange *exchange);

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
	struct lg_shape shape;
	int32_t records;       /* of a batch */
	struct kw_buf batches; /* of a measurement, sent in turn */
	size_t cursor;
	const struct lg_cycle_step *cycle; /* or NULL */
	bool asks_all_topics;		   /* in Metadata */
	int turn;			   /* the client whose cycle continues first */
};

/* Partitions whose last write has failed, oldest first. */
struct lg_failed_slots {
	struct lg_failed_slot {
		int32_t next; /* in the list */
		int64_t at;   /* 0: it is not in the list */
	} * v;		      /* by slot */
	int32_t first, last, n;
};

struct lg_traffic {
	struct lg_feed feed;
	struct lg_traffic_spec spec;
	const struct lg_workload *workload;
	char prefix[KC_TOPIC_NAME_SIZE]; /* of topic names and group ids */
	struct kw_str *topics;		 /* PREFIX-0, PREFIX-1, ... */
	int replication_factor;
	struct lg_roles roles;
	struct lg_load *load;	 /* NULL in a measurement; see lg_traffic_verify() */
	bool got_invalid_record; /* the broker rejected a record that should be valid */
	bool throttled;		 /* a quota applied to a response */
	struct lg_health health[LG_APIS], transactions;
	bool has_delivered;	       /* a consumer has got a record */
	int64_t withheld;	       /* partitions without records in a Fetch response, although they had some */
	int64_t abandoned;	       /* requests other than Produce that were pending when the load gave up */
	struct kt_err forming_failure; /* the last one in the background */

	/* private */
	struct kc_cluster *cluster; /* for the set-up and the clean-up */
	int64_t *ends, *bytes;	    /* acknowledged end offsets and bytes, by slot */
	uint32_t *topic_checksums;  /* lg_topic_id() */
	struct lg_failed_slots failed;
	struct lg_client *clients;
	struct lg_group *groups;
	struct lg_forming *forming;  /* of groups in the background, or NULL */
	int64_t form_at;	     /* when to start that; 0: all groups are stable or forming */
	int64_t keep_alive_at;	     /* when the next round of keep-alive heartbeats begins */
	int kept_alive;		     /* clients that the current round has passed */
	struct lg_source keep_alive; /* the source of those heartbeats */
	struct lg_source sources[KW_WORKLOAD_CLASSES * LG_FIRST_RARE + LG_APIS + 1];
	int nsources;
	bool has_kip890;		   /* transactions add their partitions and groups implicitly */
	uint64_t phases[LG_ROLES], random; /* each role goes through the same sequence of APIs */
	int64_t stored;			   /* bytes produced since the last trim */
	int64_t requests[LG_ROLES], reconnects;
	int32_t session_ms, transaction_ms; /* timeouts that the broker accepts */
	struct kt_err denial;		    /* of a role in a measurement, until a lookup shows that it has moved */
	uint64_t denied_fingerprint;
	bool has_topics, has_groups;
	struct kw_arena arena, scratch;
	struct kw_buf area, batches, value; /* for encoding records */
};

/* Creates the topics and groups. Sets *out also after a failure, so that they can be deleted. */
int lg_traffic_open(const struct lg_traffic_spec *spec, struct lg_traffic **out, struct kt_err *err);
/* Makes it a verified load. The ledger has a partition for each slot. */
void lg_traffic_verify(struct lg_traffic *traffic, struct lg_load *load);
/* Looks up all leaders and coordinators again. */
int lg_traffic_refresh(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err);
/* Forms all groups again if they have been idle for so long that their sessions may expire. */
int lg_traffic_revive_groups(struct lg_traffic *traffic, struct kt_err *err);
/* A group that is not stable, or NULL. */
const struct lg_group *lg_traffic_unstable_group(const struct lg_traffic *traffic);
/* Counts wrong offsets in the load. Fails if the offsets cannot be read. */
int lg_traffic_check_commits(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err);
/* Deletes the records if they have at least this many bytes. Nothing may be in flight. */
int lg_traffic_trim(struct lg_traffic *traffic, int64_t bytes, struct kt_err *err);
/* Aborts the open transactions. One that cannot be aborted by the deadline is left to its timeout. */
void lg_traffic_abort_transactions(struct lg_traffic *traffic, int64_t deadline);
/* Deletes the topics and groups. Waits until the deadline for a broker that restarts. */
int lg_traffic_clear(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err);
void lg_traffic_free(struct lg_traffic *traffic);

/* The API's part of all requests, from 0 to 1. */
double lg_traffic_share(const struct lg_traffic *traffic, enum lg_api api);

static inline bool lg_traffic_sends(const struct lg_traffic *traffic, enum lg_api api)
{
	return lg_traffic_share(traffic, api) > 0;
}

#endif
