/* Configures librdkafka with the kit's security settings. A program that uses this links -lrdkafka. */
#ifndef KASSAY_CLIENT_RDKAFKA_H
#define KASSAY_CLIENT_RDKAFKA_H

#include <librdkafka/rdkafka.h>

#include "lib/client/login.h"

/* Sets a property of conf, an rd_kafka_conf_t; it is also a kc_property_fn. KT_EUSAGE with librdkafka's message. */
int kc_rd_set(void *conf, const char *name, const char *value, struct kt_err *err);

/* Makes a client get its OAUTHBEARER tokens from `refresh`, which calls kc_rd_supply_token(). */
void kc_rd_use_tokens(rd_kafka_conf_t *conf, void (*refresh)(rd_kafka_t *rk, const char *config, void *opaque));
void kc_rd_supply_token(rd_kafka_t *rk, struct kc_oauth *oauth);

/* Creates a client; it takes conf in any case. NULL and KT_EUSAGE on failure. */
rd_kafka_t *kc_rd_new(rd_kafka_type_t type, rd_kafka_conf_t *conf, struct kt_err *err);

#endif
