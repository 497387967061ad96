/* The requests of one transactional producer, in either protocol. Each call blocks, and retries as clients do.
 *
 * With KIP-890 (transaction.version 2), Produce adds its partition to the transaction, and EndTxn bumps the epoch.
 * Without it, a late copy of a repeated EndTxn could reach the next transaction. That is a known flaw of the protocol
 * and no bug of a broker, so the producer then takes a new epoch first. */
#ifndef KASSAY_LOADGEN_TXN_PRODUCER_H
#define KASSAY_LOADGEN_TXN_PRODUCER_H

#include "lib/client/route.h"
#include "loadgen/engine/parcel.h"

enum { LG_TRANSACTION_TIMEOUT_MS = 60000, LG_ID_SUFFIX_SIZE = 24 };

struct lg_txn_options {
	const struct lg_plan *plan;
	const char *topic;
	int32_t npartitions;
	int retry_ms, timeout_ms; /* how long a request is repeated, and how long it may take in all */
	/* As in struct kc_sticky, but not for CONCURRENT_TRANSACTIONS. */
	void (*on_retry)(void *arg, int api, int code, const struct kt_err *err);
	void *arg;
	struct lg_load *load; /* counts the throttles of its writes; may be NULL */
};

struct lg_txn_producer {
	char id[LG_TRANSACTIONAL_ID_SIZE + LG_ID_SUFFIX_SIZE];
	bool uses_kip890;
	bool is_ready; /* false: lg_txn_init() is due, which aborts an open transaction */
	int64_t producer_id;
	int16_t epoch;
	/* Of the last call */
	int api;
	int retries; /* because a node was unavailable */
	struct kt_err err;

	/* private */
	struct lg_txn_options options;
	struct kc_cluster *cluster, *lookups;
	struct kw_arena arena;
	struct kc_route failed_route; /* of the last request that failed */
	int32_t failed_node;
	int32_t coordinator; /* -1: unknown, as for a leader */
	struct lg_txn_partition {
		int32_t leader, sequence;
		bool is_added;
	} * partitions;
};

/* Does the cluster that the connection leads to offer KIP-890? */
bool lg_txn_has_kip890(const struct kc_conn *conn);

/* The caller then sets `id` and `uses_kip890`. A producer that is all zero may be closed too. */
int lg_txn_open(struct lg_txn_producer *producer, struct lg_txn_options options, struct kt_err *err);
void lg_txn_close(struct lg_txn_producer *producer);

/* These return a code of lg_code_name(). After an error, `err` describes it and the producer is not ready. */
int lg_txn_init(struct lg_txn_producer *producer);
/* Adds several partitions in one request. Otherwise, lg_txn_write() adds its own. Not for KIP-890. */
int lg_txn_add_partitions(struct lg_txn_producer *producer, int32_t *partitions, int32_t n);
/* Lets the transaction commit a group's offsets. Not for KIP-890. */
int lg_txn_add_group(struct lg_txn_producer *producer, const char *group);
/* Sets the producer's fields in the parcel's batch, and sends it. */
int lg_txn_write(struct lg_txn_producer *producer, struct lg_parcel *parcel, int64_t *offset);
/* Sends the last batch again, as if its response had been lost. */
int lg_txn_resend(struct lg_txn_producer *producer, const struct lg_parcel *parcel);
int lg_txn_end(struct lg_txn_producer *producer, bool commit);
/* Whether the last error came from a node that has lost its role. Asks for about a second. */
bool lg_txn_was_misrouted(const struct lg_txn_producer *producer);

#endif
