/* A read-only client of a schema registry, with a cache. Any thread may use it.
 *
 * A caller either does a lookup itself, or gets KP_PENDING and asks again while a thread of the client's does
 * it. What was found is cached for good, so it works while the registry is down. What was not found is asked again
 * after a while, and such lookups are rate limited, so unknown ids cannot flood the registry.
 */
#ifndef KASSAY_PAYLOAD_REGISTRY_H
#define KASSAY_PAYLOAD_REGISTRY_H

#include "lib/payload/folder.h"

enum kp_verdict {
	KP_VALID,
	KP_INVALID,
	KP_UNCHECKED, /* the registry is unavailable, or its schema cannot be loaded */
	KP_PENDING,   /* a lookup is under way */
};

/* Confluent's subject name strategies. */
enum kp_strategy { KP_ANY_STRATEGY, KP_TOPIC_NAME, KP_RECORD_NAME, KP_TOPIC_RECORD_NAME, KP_NO_SUBJECT };
extern const char *const kp_strategy_names[];

enum {
	KP_REGISTRY_TIMEOUT_MS =
		5000,	     /* the default, for one lookup with its references; for each request if the client waits */
	KP_MISS_MS = 2000,   /* how long a client that does not wait remembers a miss or an outage */
	KP_MISS_BURST = 100, /* lookups that may miss at once, */
	KP_MISSES_PER_SECOND = 10, /* and from then on */
};

struct kp_registry_options {
	const char *urls;
	const char *config_file; /* Confluent's client properties; may be NULL */
	const struct kp_files *files;
	int timeout_ms;
	bool waits; /* for a reader of stored records: lookups block, and a miss is final */
};

struct kp_registry;

/* Does not connect. Equal options share one client and its cache. NULL on error. */
struct kp_registry *kp_registry_open(const struct kp_registry_options *options, struct kt_err *err);
/* Does not block. The schemas are gone after the last close. */
void kp_registry_close(struct kp_registry *registry);

/* Whether a lookup that was started by that time of kc_now_ms() is still pending. */
bool kp_registry_is_busy(struct kp_registry *registry, int64_t queued_by);

/* KP_INVALID means that the registry has no such schema. why is written for KP_UNCHECKED. An id can mean another
 * schema for another topic, because ids are numbered per context. topic may be NULL. */
enum kp_verdict kp_registry_schema(struct kp_registry *registry, const struct kp_id *id, const char *topic, bool is_key,
				   const struct kp_schema **schema, char *why, size_t size);

struct kp_subject {
	enum kp_strategy strategy;
	const char *topic;
	bool is_key;
	const char *record; /* kp_type_name() of the schema */
};

/* Whether a schema that kp_registry_schema() has found is registered for the subject. why is written for KP_UNCHECKED
 * and KP_INVALID. */
enum kp_verdict kp_registry_subject(struct kp_registry *registry, const struct kp_id *id,
				    const struct kp_schema *schema, const struct kp_subject *subject, char *why,
				    size_t size);

#endif
