/* The thread that serves a librdkafka producer's events and settles its records. */
#ifndef KASSAY_LOADGEN_DELIVERIES_H
#define KASSAY_LOADGEN_DELIVERIES_H

#include <librdkafka/rdkafka.h>

#include "loadgen/measure/load.h"

enum { LG_DELIVERY_MAX = 128 };

/* Records that were handed to librdkafka together. The opaque pointer of record i is &index[i], and index[i] is i, so
 * that a record needs no allocation of its own. */
struct lg_delivery {
	struct lg_span span;
	const struct lg_illegal *illegal;
	size_t invalid_turn; /* the load's invalid_sent before its first record */
	bool may_mix;	     /* its batch may have both legal and illegal records */
	atomic_int unsettled;
	uint8_t index[];
};

/* NULL when out of memory. span->n is at most LG_DELIVERY_MAX. */
struct lg_delivery *lg_delivery_new(const struct lg_span *span, const struct lg_illegal *illegal, bool may_mix);
/* Marks n records as settled. The last one frees the delivery. */
void lg_delivery_release(struct lg_delivery *delivery, int n);
/* The fate of a record whose error is not the rejection that was due. */
enum lg_fate lg_fate_of_error(const rd_kafka_message_t *message);

struct lg_deliveries {
	struct lg_load *load;
	rd_kafka_t *rk;
	rd_kafka_queue_t *queue;
	pthread_t thread;
	atomic_bool done, out_of_memory;
	_Atomic int64_t reported_at, transmitted; /* of the last statistics: ns of lg_now(), and records written */
};

/* Enables the events that the thread serves. */
void lg_deliveries_configure(rd_kafka_conf_t *conf);
int lg_deliveries_start(struct lg_deliveries *deliveries, struct lg_load *load, rd_kafka_t *rk, struct kt_err *err);
/* How often records were written to a broker. Waits for fresh statistics; -1 if none come. */
int64_t lg_deliveries_transmitted(struct lg_deliveries *deliveries);
/* Serves the remaining events and ends the thread. KT_ENOMEM if the ledger is incomplete. */
int lg_deliveries_stop(struct lg_deliveries *deliveries, struct kt_err *err);

#endif
