/* Sends a request to the broker that it is for, and again after a failure that may pass. */
#ifndef KASSAY_CLIENT_ROUTE_H
#define KASSAY_CLIENT_ROUTE_H

#include "kw_messages.h"
#include "lib/client/cluster.h"

enum kc_role {
	KC_ANY_BROKER,
	KC_BROKER,     /* with the id `index` */
	KC_CONTROLLER, /* the broker that Metadata names as such, or any if it names none */
	KC_LEADER,     /* of partition `index` of the topic `name` */
	KC_GROUP_COORDINATOR,
	KC_TRANSACTION_COORDINATOR,
};

struct kc_route {
	enum kc_role role;
	const char *name; /* of the topic, group or transaction */
	int32_t index;
};

/* Makes a request behave as a producer's does. It goes to the broker that had the role last time, waits there until the
 * role moves, and is repeated after any failure of a connection. */
struct kc_sticky {
	int32_t *node;		    /* that broker, or -1; afterwards, that of the last attempt */
	struct kc_cluster *watcher; /* a second client, which looks up the role while the request waits */
	/* Called before each repetition, with the Kafka error or else the failure of the last attempt. */
	void (*on_retry)(void *arg, int api, int code, const struct kt_err *err);
	void *arg;
};

/* Unless it is patient, the request must be safe to repeat, because a broker that is only slow may have applied it. */
struct kc_request {
	struct kc_route route;
	int api, min_version, max_version;
	const void *body;
	void (*adapt)(void *body, int version); /* sets the fields that depend on the version; may be NULL */
	int (*error_of)(
		const void *response); /* the code that decides about a retry; NULL for the first at any depth */
	bool (*ignores)(int code);     /* without error_of: the codes that do not count; may be NULL */
	/* Until then, a lost connection or a retriable error is followed by another attempt. With 0, only a silent
	 * broker is. */
	int64_t retry_until;
	bool is_patient;  /* once sent, it waits until the deadline and is not repeated for a slow broker */
	int also_retries; /* another error code to retry, or 0 */
	int *code;	  /* if not NULL, gets the Kafka error of the response or of the lookup */
	const struct kc_sticky *sticky; /* may be NULL */
};

/* Returns the last response, in the arena, whatever its error codes; or NULL. KT_EPEER if the lookup of the route
 * failed with a Kafka error. */
const void *kc_cluster_call(struct kc_cluster *cluster, const struct kc_request *request, int64_t deadline,
			    struct kw_arena *arena, struct kt_err *err);

/* The metadata of one topic, or with NULL of none. Updates the cluster's brokers, and does not create the topic. */
const struct kw_MetadataResponse *kc_cluster_metadata(struct kc_cluster *cluster, const char *topic, int64_t deadline,
						      struct kw_arena *arena, struct kt_err *err);
/* Asks which broker has a role now; the id is -1 for any. *code gets the Kafka error behind KT_EPEER. */
int kc_cluster_locate(struct kc_cluster *cluster, struct kc_route route, int64_t deadline, int32_t *id, int *code,
		      struct kt_err *err);

#endif
