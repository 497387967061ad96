/* A workload file: the topics, producers and consumer groups that `--workload` emulates. */
#ifndef KASSAY_LOADGEN_WORKLOAD_H
#define KASSAY_LOADGEN_WORKLOAD_H

#include "lib/text/json.h"
#include "lib/wire/workload_limits.h"

/* The APIs of a workload. The rare ones split its `other` share. */
enum lg_api {
	LG_PRODUCE,
	LG_FETCH,
	LG_COMMIT,
	LG_HEARTBEAT,
	LG_METADATA,
	LG_FIRST_RARE,
	LG_API_VERSIONS = LG_FIRST_RARE,
	LG_LIST_OFFSETS,
	LG_INIT_PRODUCER_ID,
	LG_DESCRIBE_CONFIGS,
	/* from here on, only consumers send them */
	LG_FIND_COORDINATOR,
	LG_JOIN_GROUP,
	LG_SYNC_GROUP,
	LG_LEAVE_GROUP,
	LG_OFFSET_FETCH,
	LG_DESCRIBE_GROUPS,
	LG_END_OF_RARE,
	LG_ADD_PARTITIONS = LG_END_OF_RARE,
	LG_ADD_OFFSETS,
	LG_TXN_COMMIT,
	LG_END_TXN,
	LG_APIS
};

extern const int lg_api_keys[LG_APIS];

/* Clients that behave alike. A share is a weight in the total number of requests. */
struct lg_producer_class {
	int clients;
	int topics, partitions; /* of a request; the latter per topic */
	int records, size, codec, acks;
	int bytes; /* of a batch after compression, which then decides `size`; or 0 */
	double share;
};

struct lg_consumer_class {
	int groups, members; /* the latter per group */
	int topics;	     /* that a group subscribes to */
	double shares[LG_APIS];
};

/* Clients that repeat a cycle of requests. Each has a group of its own. */
struct lg_cycle_class {
	int clients;
	double share;
};

struct lg_workload {
	const char *name; /* NULL: there is no workload */
	int topics, partitions;
	int connections, replication_factor; /* 0: the default */
	double rate;			     /* requests per second; 0: not given */
	int nproducers, nconsumers;
	struct lg_producer_class producers[KW_WORKLOAD_CLASSES];
	struct lg_consumer_class consumers[KW_WORKLOAD_CLASSES];
	struct lg_cycle_class transactions, rebalances;
	struct lg_producer_class transactional_writes;
	bool transactions_have_offsets;
	int reconnect_every; /* requests; 0: never */
	double metadata_share, all_topics_share;
	double other_share, rare_shares[LG_APIS]; /* of all rare APIs together, or of each */
	int clients, groups;			  /* totals */
	struct kt_json json;
};

/* source is "mixed", "churn" or a file name. Errors name file, line and member. Call lg_workload_fini() after a failure
 * too. */
int lg_workload_load(struct lg_workload *workload, const char *source, struct kt_err *err);
int lg_workload_parse(struct lg_workload *workload, const char *name, const char *text, size_t n, struct kt_err *err);
bool lg_workload_is_built_in(const char *source);
void lg_workload_fini(struct lg_workload *workload);

/* Reads the members records, size, codec and acks. */
void lg_read_batch_members(struct kt_obj *obj, int *records, int *size, int *codec, int *acks);

#endif
