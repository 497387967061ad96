/* What a workload file can hold. `conformance inspect` writes such files, and loadgen reads them. */
#ifndef KASSAY_WIRE_WORKLOAD_LIMITS_H
#define KASSAY_WIRE_WORKLOAD_LIMITS_H

enum {
	KW_WORKLOAD_TOPICS = 5000,
	KW_WORKLOAD_PARTITIONS = 20000, /* of all topics */
	KW_WORKLOAD_CONNECTIONS = 10000,
	KW_WORKLOAD_RATE = 100000000,
	KW_WORKLOAD_CLASSES = 50,     /* of topics, of producers and of consumers */
	KW_WORKLOAD_CLIENTS = 100000, /* of a class of producers */
	KW_WORKLOAD_GROUPS = 5000,    /* with one for each client that rebalances, or commits in transactions */
	KW_WORKLOAD_MEMBERS = 100,    /* of a group */
	KW_WORKLOAD_RECORDS = 10000,  /* of a batch */
	KW_WORKLOAD_VALUE_BYTES = 1 << 20,
	KW_WORKLOAD_REQUEST_BYTES = 32 << 20,
};

#endif
