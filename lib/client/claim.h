/* A statement about one piece of a cluster's state, and how a client reads that state from one broker. */
#ifndef KASSAY_CLIENT_CLAIM_H
#define KASSAY_CLIENT_CLAIM_H

#include "lib/client/route.h"
#include "lib/wire/constants.h"

/* The value of a claim of each kind is given on the right. NULL always means that there is no such thing. */
enum kc_state {
	KC_STATE_FINALIZED_LEVEL, /* of the feature `name`: a number, 0 for none */
	KC_STATE_SUPPORTED_LEVEL, /* the highest, likewise */
	KC_STATE_CONFIG,	  /* `key` of the resource `name`, as far as `source` sets it: a text */
	KC_STATE_PARTITIONS,	  /* of the topic `name`: their number, or KC_PRESENT */
	KC_STATE_REPLICAS,	  /* of partition `index` of the topic `name`: kc_replicas_text() */
	KC_STATE_LEADER,	  /* of that partition: KC_PREFERRED_LEADER or KC_ANY_LEADER */
	KC_STATE_BROKER,	  /* with the id `index`: KC_RUNNING or KC_STOPPED */
	KC_STATE_QUOTA,		  /* `key` of the entity in `item`, which `name` describes: a number */
	KC_STATE_ACL,		  /* any that the filter in `item` matches, which `name` describes: KC_PRESENT */
	KC_STATE_LOG_START,	  /* of partition `index` of the topic `name`: at least this number */
	KC_STATE_PRODUCER,	  /* `key` in that partition: "EPOCH/SEQUENCE", or a later sequence */
	KC_STATE_OFFSETS,	  /* any of the group `name`: KC_PRESENT */
	KC_STATE_OFFSET,	  /* of the group `name` for partition `index` of the topic `key`: its `field` */
	KC_STATE_PENDING_OFFSET,  /* the same in a transaction: KC_PRESENT */
	KC_STATE_SHARE_OFFSET,	  /* the same of a share group, for any partition if `index` is negative: a number */
	KC_STATE_CLASSIC_MEMBER,  /* `key` of the group `name`: its `field`, or without one KC_PRESENT */
	KC_STATE_CONSUMER_MEMBER, /* likewise */
	KC_STATE_SHARE_MEMBER,	  /* likewise */
	KC_STATE_TRANSACTION,	  /* with the id `name`: its `field` */
	KC_STATE_TRANSACTION_PARTITION, /* `index` of the topic `key` in that transaction: KC_PRESENT */
};

#define KC_PRESENT "present"
#define KC_PREFERRED_LEADER "the preferred replica"
#define KC_ANY_LEADER "some replica"
#define KC_RUNNING "running"
#define KC_STOPPED "stopped"

/* How a config's value relates to that of a claim. */
enum kc_relation { KC_EQUALS, KC_INCLUDES, KC_EXCLUDES };

struct kc_claim {
	enum kc_state state;
	const char *name, *key;
	int32_t index;
	const char *field; /* of the response that reports the state */
	int min_version;   /* of that response, if the field needs one */
	int8_t resource_type;
	enum kw_config_source source;
	enum kc_relation relation;
	const char *value;
	const void *item;	 /* a part of a request */
	const char *transaction; /* whose end also ends this state, or NULL */
	bool is_local;		 /* only the broker `index` has this state */
};

struct kc_reading {
	const char *value; /* NULL: not set */
	bool holds;	   /* the state is the claimed one, as far as it is visible */
	bool is_hidden;	   /* a config is set, but the broker withholds its value */
	bool is_under_way; /* it does not hold yet, but the broker shows that it is working on it */
	bool is_obsolete;  /* the state has moved on, and no longer shows whether the claim held */
};

/* The way to one broker. */
struct kc_channel {
	/* Returns the response, which outlives the reading; or NULL with err. The request has no route. */
	const void *(*call)(void *arg, const struct kc_request *request, struct kt_err *err);
	void *arg;
};

/* Reads the claim's state into the arena. Fails if the broker does not respond, denies the request or does not offer
 * it. Claims about one resource mostly lead to the same request, so a channel can save round trips with a cache. */
int kc_claim_read(struct kc_channel channel, const struct kc_claim *claim, struct kw_arena *arena,
		  struct kc_reading *reading, struct kt_err *err);
/* True if the state also changes without any request, as leaders do. */
bool kc_claim_drifts(const struct kc_claim *claim);
/* True if every broker learns the state, some time after it has changed. Only a leader or coordinator has any other. */
bool kc_claim_propagates(const struct kc_claim *claim);
/* Whether two readings show that a request with this claim has changed the state. */
bool kc_claim_has_changed(const struct kc_claim *claim, const struct kc_reading *before,
			  const struct kc_reading *after);
bool kc_claim_has_same_subject(const struct kc_claim *a, const struct kc_claim *b);
/* The name of the state, such as "the leader of orders-0". This and the next return NULL when out of memory. */
const char *kc_claim_subject(const struct kc_claim *claim, struct kw_arena *arena);
/* "SUBJECT as ACTUAL, not as WANTED", without secrets. */
const char *kc_claim_contrast(const struct kc_claim *claim, const char *actual, const char *wanted,
			      struct kw_arena *arena);
const char *kc_replicas_text(const int32_t *replicas, int32_t n, struct kw_arena *arena);

#endif
