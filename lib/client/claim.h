/* A statement about one piece of a cluster's state, and how a client reads that state from one broker. */
#ifndef KASSAY_CLIENT_CLAIM_H
#define KASSAY_CLIENT_CLAIM_H

#include "lib/client/route.h"

/* The value of a claim of each kind is given on the right. */
enum kc_state {
	KC_STATE_FINALIZED_LEVEL, /* of the feature `name`: a number, 0 for none */
	KC_STATE_SUPPORTED_LEVEL, /* the highest, likewise */
	KC_STATE_CONFIG,	  /* `key` of the resource `name`, as far as `source` sets it: a text, or NULL */
	KC_STATE_REPLICAS,	  /* of partition `index` of the topic `name`: kc_replicas_text() */
	KC_STATE_LEADER,	  /* of that partition: KC_PREFERRED_LEADER or KC_ANY_LEADER */
	KC_STATE_BROKER,	  /* with the id `index`: KC_RUNNING or KC_STOPPED */
};

#define KC_PREFERRED_LEADER "the preferred replica"
#define KC_ANY_LEADER "some replica"
#define KC_RUNNING "running"
#define KC_STOPPED "stopped"

/* ConfigSource of DescribeConfigs. */
enum kc_config_source { KC_SOURCE_TOPIC = 1, KC_SOURCE_BROKER, KC_SOURCE_BROKER_DEFAULT, KC_SOURCE_STATIC };

struct kc_claim {
	enum kc_state state;
	const char *name, *key;
	int32_t index;
	int8_t resource_type;
	enum kc_config_source source;
	const char *value;
	bool is_local; /* only the broker `index` has this state */
};

struct kc_reading {
	const char *value; /* NULL: not set */
	bool holds;	   /* the state is the claimed one, as far as it is visible */
	bool is_hidden;	   /* a config is set, but the broker withholds its value */
};

/* Reads the claim's state from one broker into the arena. Fails if the broker does not respond, denies the request or
 * does not offer it. */
int kc_claim_read(struct kc_cluster *cluster, const struct kc_claim *claim, int32_t broker, int64_t deadline,
		  struct kw_arena *arena, struct kc_reading *reading, struct kt_err *err);
/* True if the state also changes without any request, as leaders do. */
bool kc_claim_drifts(const struct kc_claim *claim);
/* The name of the state, such as "the leader of orders-0". This and the next return NULL when out of memory. */
const char *kc_claim_subject(const struct kc_claim *claim, struct kw_arena *arena);
const char *kc_replicas_text(const int32_t *replicas, int32_t n, struct kw_arena *arena);

#endif
