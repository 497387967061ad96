/* librdkafka's configuration, as all of its clients here share it. */
#ifndef KASSAY_LOADGEN_RDCLIENT_H
#define KASSAY_LOADGEN_RDCLIENT_H

#include "lib/client/rdkafka.h"
#include "loadgen/workload/plan.h"

/* A client's opaque pointer is its plan: the token refresh needs the login. */

/* Kit defaults, then the plan's brokers, login and properties, then those of the phase (may be NULL). The log is
 * dropped unless `debug` is set. NULL and KT_EUSAGE when librdkafka rejects a property. */
rd_kafka_conf_t *lg_rd_conf(const struct lg_plan *plan, const struct lg_properties *phase, struct kt_err *err);
/* The same for a phase's producer, with a timeout and a size limit that suit the phase unless the user has set them. */
rd_kafka_conf_t *lg_rd_producer_conf(const struct lg_plan *plan, const struct lg_phase *phase, struct kt_err *err);
double lg_rd_number(const rd_kafka_conf_t *conf, const char *name);

/* Hands a copy of the record to librdkafka, for the partition in its stamp. If the result is 0, opaque comes back with
 * the delivery report. */
rd_kafka_resp_err_t lg_rd_produce(rd_kafka_t *rk, rd_kafka_topic_t *rkt, const struct lg_draft *draft, void *opaque);

#endif
