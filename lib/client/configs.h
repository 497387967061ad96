/* Reads single configs. The values lie in the arena. */
#ifndef KASSAY_CLIENT_CONFIGS_H
#define KASSAY_CLIENT_CONFIGS_H

#include "lib/client/cluster.h"

/* The broker config that only a fakebroker has, and that a proxy hides. */
#define KC_CONTROL_URL "kit.control.url"

/* NULL if the topic has no such config, or it cannot be read. */
const char *kc_topic_config(struct kc_cluster *cluster, const char *topic, const char *name, struct kw_arena *arena);

/* The URL of a fakebroker's control API; NULL for another cluster, or with err. *code gets the Kafka error behind
 * KT_EPEER. */
const char *kc_control_url(struct kc_cluster *cluster, struct kw_arena *arena, int *code, struct kt_err *err);

#endif
