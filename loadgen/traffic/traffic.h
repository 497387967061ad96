/* The traffic of a workload on a cluster: its topics, its clients, and the sender of their requests.
 *
 * In a load, each record has a stamp and an entry in the ledger, and errors are counted. In a measurement, batches are
 * encoded once, and any error but that of a moved role ends the window. */
#ifndef KASSAY_LOADGEN_TRAFFIC_H
#define KASSAY_LOADGEN_TRAFFIC_H

#include "lib/client/lease/run_name.h"
#include "loadgen/client/roles.h"
#include "loadgen/client/sender.h"
#include "loadgen/measure/load.h"
#include "loadgen/traffic/clients.h"

struct lg_traffic_spec {
	const struct lg_workload *workload;
	const char *bootstrap;
	const struct kc_login *login;
	const char *name;	      /* with which the names of topics and groups begin */
	const char *client_id;	      /* with which all client ids begin; it is read for each request */
	const struct lg_shape *shape; /* keys, headers and payloads of all producers */
	struct lg_properties configs; /* of the topics; only read while they are created */
	bool places_replicas;	      /* in turn on the brokers, so that two traffics load them alike */
	bool is_load;		      /* lg_traffic_verify() follows */
	int in_flight;		      /* on each connection; 0: the default */
	struct lg_worker worker;
	uint64_t meeting; /* if the workers share the topics: a number that they all know, and that names them */
};

struct lg_traffic_topic {
	const struct lg_topic_class *class;
	int32_t first_slot;
};

/* A partition. The offsets follow from this process's acknowledgements. */
struct lg_slot {
	int32_t topic, partition;
	int64_t end, replicated_end; /* after all records that the leader must have; after those with acks=all */
	int64_t stable_end;	     /* the latter, when no transaction was last open */
	int open_transactions;
	int32_t leader, epoch; /* as of the last lookup that found one */
	bool is_failing;       /* one of its streams is in a source's list `failed` */
};

struct lg_broker_stats {
	int32_t node;
	int64_t requests, failed, bytes_in, bytes_out;
	struct kh_hist latency;
};

/* Requests and errors count only while it is running or draining. */
enum lg_traffic_stage {
	LG_PREPARING, /* the clients get their ids, and join their groups */
	LG_RUNNING,
	LG_DRAINING, /* the schedule has ended: transactions end, and the consumers catch up */
	LG_CLOSING,  /* transactions are aborted, sessions closed, and commits read back */
	LG_CLOSED,
};

/* The workload's own time, in seconds. It advances with the schedule, so it runs faster at a higher rate. */
struct lg_pace {
	double at_arrival; /* the last one */
	int64_t intended;  /* of that arrival, in ns of lg_now() */
	double speed;	   /* between arrivals; 0 at full speed */
};

struct lg_client_list {
	struct lg_client *first, *last;
};

struct lg_traffic {
	struct lg_feed feed;
	struct lg_traffic_spec spec;
	const struct lg_workload *workload;
	struct lg_sender *sender;
	enum lg_traffic_stage stage;
	char prefix[KC_TOPIC_NAME_SIZE];       /* of group ids and transactional ids */
	char topic_prefix[KC_TOPIC_NAME_SIZE]; /* the same, unless workers share the topics */
	struct kw_str *names;		       /* of the topics: TOPIC_PREFIX-0, TOPIC_PREFIX-1, ... */
	struct lg_traffic_topic *topics;
	int replication_factor; /* the highest */
	int connections;	/* that were open after the set-up */
	struct lg_roles roles;
	struct lg_group *groups;
	struct lg_source *sources;
	int nsources;
	struct lg_readers readers[KW_WORKLOAD_CLASSES + 1]; /* by class of consumers */
	struct lg_load *load;				    /* NULL in a measurement */
	bool got_invalid_record;			    /* the broker rejected a record that should be valid */
	bool throttled;					    /* a quota applied to a response */
	struct lg_health health[LG_APIS], transactions;
	struct kh_hist by_api[LG_APIS]; /* response times in a load */
	struct lg_broker_stats *brokers;
	size_t nbrokers, broker_capacity;
	int64_t stored;	       /* bytes produced since the last trim */
	int64_t abandoned;     /* requests other than Produce that were pending when the load gave up */
	struct kt_err trouble; /* the last error that was not counted */

	/* private */
	struct kc_cluster *cluster; /* for the set-up and the clean-up */
	struct lg_slot *slots;
	struct lg_load_slot *load_slots;
	struct lg_client *clients;
	struct lg_client **lane_clients; /* the first client of each lane */
	int32_t nlanes;
	int most_connections;
	bool shares_connections;
	struct lg_client_list ready, pausing; /* clients that have something to do: now; at resume_at */
	int64_t resume_at, review_at;
	struct lg_pace pace;
	double credit;			    /* requests of the workload's rate that the load has yet to count */
	int unsettled;			    /* batches that wait for a retry */
	bool has_kip890;		    /* transactions add their partitions and groups implicitly */
	uint64_t phases[LG_ROLES], random;  /* each role goes through the same sequence of sources */
	int64_t requests, reconnects;	    /* since the last reconnect; so far */
	int32_t session_ms, transaction_ms; /* timeouts that the broker accepts */
	struct kt_err denial;		    /* of a role in a measurement, until a lookup shows that it has moved */
	uint64_t denied_fingerprint;
	bool has_topics, has_groups;
	struct lg_batch *spare_batches;
	struct lg_window window; /* of the stages that have no schedule */
	struct kw_arena arena, scratch;
	struct kw_buf area, batches, value; /* for encoding records */
};

/* Creates the topics, connects the clients and forms the groups. Sets *out also after a failure, so that they can be
 * deleted. */
int lg_traffic_open(const struct lg_traffic_spec *spec, struct lg_traffic **out, struct kt_err *err);
/* Makes it a verified load. The ledger has a partition for each slot. */
int lg_traffic_verify(struct lg_traffic *traffic, struct lg_load *load, struct kt_err *err);
/* Looks up all leaders and coordinators again. */
int lg_traffic_refresh(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err);
/* Sends one window of a measurement. */
int lg_traffic_measure(struct lg_traffic *traffic, struct lg_window *window, struct kt_err *err);
/* Closes the connections until lg_traffic_catch_up(). */
void lg_traffic_disconnect(struct lg_traffic *traffic);
/* After an idle time, finds the roles, connects, and joins again where need be. It waits only briefly for a broker. */
int lg_traffic_catch_up(struct lg_traffic *traffic, struct kt_err *err);
/* Gives up what is pending, and goes through the stage LG_CLOSING, at most until the deadline. With `checks_commits`,
 * wrong offsets count in the load, and it fails if they cannot be read. */
int lg_traffic_close(struct lg_traffic *traffic, bool checks_commits, int64_t deadline, struct kt_err *err);
/* A group whose members do not yet agree on their partitions, or NULL. */
const struct lg_group *lg_traffic_unsettled_group(const struct lg_traffic *traffic);
/* Deletes the records if they have at least this many bytes. The consumers skip them. */
int lg_traffic_trim(struct lg_traffic *traffic, int64_t bytes, struct kt_err *err);
/* Deletes the topics and groups. Waits until the deadline for a broker that restarts. */
int lg_traffic_clear(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err);
void lg_traffic_free(struct lg_traffic *traffic);

/* NULL if it has got no request. */
struct lg_broker_stats *lg_traffic_broker(const struct lg_traffic *traffic, int32_t node);
/* The API's part of the workload's rate, from 0 to 1, without the requests that follow the data. */
double lg_traffic_share(const struct lg_traffic *traffic, enum lg_api api);
/* The rate of a source in a load that has ended: what the schedule asked for, and what the brokers served. */
struct lg_source_rate {
	double asked, reached;
	bool is_missed;
};
struct lg_source_rate lg_source_rate(const struct lg_traffic *traffic, const struct lg_source *source);

#endif
