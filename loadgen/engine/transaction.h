/* The transactions of the rdkafka engine. Each call retries for a limited time. */
#ifndef KASSAY_LOADGEN_TRANSACTION_H
#define KASSAY_LOADGEN_TRANSACTION_H

#include <librdkafka/rdkafka.h>

#include "loadgen/measure/load.h"

int lg_transactions_init(rd_kafka_t *rk, struct kt_err *err);
int lg_transaction_begin(rd_kafka_t *rk, struct kt_err *err);
/* Commits or aborts, and applies the outcome to the ledger. All records must have had their delivery reports. After a
 * failure the producer is unusable. */
int lg_transaction_end(rd_kafka_t *rk, struct lg_load *load, bool commit, struct kt_err *err);

#endif
