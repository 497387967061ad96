/* A workload file: the topics, producers and consumer groups that `--workload` emulates. All rates are per second. */
#ifndef KASSAY_LOADGEN_WORKLOAD_H
#define KASSAY_LOADGEN_WORKLOAD_H

#include "lib/text/json.h"
#include "lib/wire/workload_limits.h"
#include "loadgen/workload/record.h"

/* The APIs of a workload. The rare ones split its rate `other`. */
enum lg_api {
	LG_PRODUCE,
	LG_FETCH,
	LG_COMMIT,
	LG_HEARTBEAT,
	LG_GROUP_HEARTBEAT,
	LG_METADATA,
	LG_FIRST_RARE,
	LG_API_VERSIONS = LG_FIRST_RARE,
	LG_LIST_OFFSETS,
	LG_INIT_PRODUCER_ID,
	LG_DESCRIBE_CONFIGS,
	/* from here on, only members of groups send them */
	LG_FIND_COORDINATOR,
	LG_OFFSET_FETCH,
	/* and from here on, only with the classic protocol */
	LG_JOIN_GROUP,
	LG_SYNC_GROUP,
	LG_LEAVE_GROUP,
	LG_DESCRIBE_GROUPS,
	LG_END_OF_RARE,
	LG_ADD_PARTITIONS = LG_END_OF_RARE,
	LG_ADD_OFFSETS,
	LG_TXN_COMMIT,
	LG_END_TXN,
	LG_APIS
};

extern const int lg_api_keys[LG_APIS];

enum { LG_CLASS_NAME_SIZE = 48 };

/* A set of classes of topics, with a bit for each. */
typedef uint64_t lg_topic_set;

struct lg_topic_class {
	char name[LG_CLASS_NAME_SIZE];
	int count, partitions;
	int replication_factor;	    /* 0: the default */
	const char *cleanup_policy; /* NULL: the broker's */
	double *weights;	    /* of each partition in the writes; NULL: all 1 */
};

struct lg_producer_class {
	char name[LG_CLASS_NAME_SIZE];
	lg_topic_set pool;
	int clients;
	int topics_each;	/* of a client; 0: as many as are needed to write to all */
	int topics, partitions; /* of a request; the latter per topic */
	int records, size, codec, acks;
	int bytes;	       /* of a batch after compression, which then decides `size`; or 0 */
	struct lg_shape shape; /* only its keys and headers */
	bool is_idempotent;
	int transaction;  /* its Produce requests; 0: there are no transactions */
	bool has_offsets; /* each transaction commits an offset, for which each client has a group of its own */
	double rate;	  /* of Produce requests */
};

struct lg_consumer_class {
	char name[LG_CLASS_NAME_SIZE];
	lg_topic_set pool;
	int groups, members; /* the latter per group */
	int topics_each;     /* of a group */
	bool is_classic, reads, reads_committed, has_sessions;
	int max_wait_ms, min_bytes;
	double fetch_interval; /* least seconds between a member's fetches, at the workload's own rate */
	double delay;	       /* seconds before the groups read */
	double commit_rate, heartbeat_rate, rebalance_rate;
};

struct lg_workload_totals {
	int clients, topics, partitions, groups;
};

struct lg_workload {
	const char *name; /* NULL: there is no workload */
	int connections;  /* the limit; 0: the default */
	double rate;	  /* the requests that the rates below amount to; at least lg_workload_scheduled() */
	bool is_relative; /* the rates are only weights, so the command gives the rate */
	int ntopics, nproducers, nconsumers; /* classes */
	struct lg_topic_class topics[KW_WORKLOAD_CLASSES];
	struct lg_producer_class producers[KW_WORKLOAD_CLASSES + 1]; /* with the transactions of an old file */
	struct lg_consumer_class consumers[KW_WORKLOAD_CLASSES + 1]; /* with the clients that only rebalance */
	int reconnect_every;					     /* requests; 0: never */
	double metadata_rate, all_topics_rate;
	double other_rate, rare_rates[LG_APIS]; /* of all rare APIs together, or of each */
	struct lg_workload_totals totals, file; /* of this worker, and of all */
	bool is_shared;				/* all workers use the same topics */
	struct kt_json json;
};

/* source is "mixed", "churn" or a file name. Errors name file, line and member. Call lg_workload_fini() after a failure
 * too. */
int lg_workload_load(struct lg_workload *workload, const char *source, struct kt_err *err);
int lg_workload_parse(struct lg_workload *workload, const char *name, const char *text, size_t n, struct kt_err *err);
bool lg_workload_is_built_in(const char *source);
void lg_workload_fini(struct lg_workload *workload);

/* Reads a rate such as "2000", or "2x" for a multiple of the workload's own, which it gives as a negative number. */
int lg_rate_parse(const char *text, double least, double most, double *rate, struct kt_err *err);
/* Turns such a multiple into a rate. `workload` may be NULL. */
int lg_rate_resolve(const struct lg_workload *workload, double *rate, struct kt_err *err);

/* The sum of the rates. A transaction counts with its Produce requests, and a rebalance once. */
double lg_workload_scheduled(const struct lg_workload *workload);
struct lg_workload_totals lg_workload_count(const struct lg_workload *workload);
/* The number of topics in the set. */
int lg_pool_size(const struct lg_workload *workload, lg_topic_set pool);
/* Reduces the workload to the part of one of several workers (workload_split.c). */
int lg_workload_split(struct lg_workload *workload, int worker, int workers, struct kt_err *err);

static inline bool lg_pool_has(lg_topic_set pool, int topic_class)
{
	return pool >> topic_class & 1;
}

/* Reads the members records, size, codec and acks. */
void lg_read_batch_members(struct kt_obj *obj, int *records, int *size, int *codec, int *acks);

#endif
