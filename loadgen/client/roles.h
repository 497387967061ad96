/* The leaders of a feed's partitions, and the coordinators of its groups and transactional ids. After a change, a
 * background thread looks them up again, and lg_roles_tick() applies its results. */
#ifndef KASSAY_LOADGEN_ROLES_H
#define KASSAY_LOADGEN_ROLES_H

#include "lib/client/route.h"
#include "loadgen/client/task.h"

struct lg_coordinator {
	struct kc_route route;
	int32_t node;	 /* -1: unknown */
	bool is_doubted; /* the next lookup asks for it */

	/* the lookup's own */
	bool is_wanted;
	int32_t found;
};

struct lg_roles {
	const struct kw_str *topics;
	int32_t ntopics, npartitions; /* the latter of all topics */
	const int32_t *first_slots;   /* of each topic, and then npartitions; NULL for one topic */
	struct kw_uuid *topic_ids;
	int32_t *leaders; /* by slot, which numbers the partitions through all topics; -1: unknown */
	int32_t *epochs;  /* the highest leader epochs that were seen, by slot; -1: none */
	struct lg_coordinator *coordinators;
	int ncoordinators;
	struct kc_node *brokers; /* ordered by id */
	int nbrokers;
	uint64_t fingerprint;	   /* of the roles, when all of them were last known */
	bool is_stale, is_looking; /* a lookup is needed; one is running */
	int64_t look_at;	   /* when the next one may start */
	/* of the last lookup, until the next one starts */
	const struct kw_MetadataResponse *metadata;
	struct kt_err failure;

	/* private */
	const char *bootstrap; /* NULL if the cluster stays open between lookups */
	const struct kc_login *login;
	bool is_rejected; /* the lookup failed for good */
	struct lg_task task;
	struct kc_cluster *cluster;
	struct kw_arena arena;
};

/* Finds the brokers. The caller has set the topics, which need not exist yet.
 * lg_roles_fini() may be called whatever the outcome. */
int lg_roles_open(struct lg_roles *roles, const char *bootstrap, const struct kc_login *login, int most_coordinators,
		  struct kt_err *err);
/* The same for leaders alone, without connecting yet. Each lookup opens a connection of its own. */
int lg_roles_init(struct lg_roles *roles, const char *bootstrap, const struct kc_login *login, struct kt_err *err);
void lg_roles_fini(struct lg_roles *roles);
struct lg_coordinator *lg_roles_add(struct lg_roles *roles, enum kc_role role, const char *name);

/* Looks up the leaders, and the coordinators in doubt, until all are known or the deadline has passed. */
int lg_roles_await(struct lg_roles *roles, int64_t deadline, struct kt_err *err);
/* Starts a lookup if one is needed. Returns true if one has ended, and its results now apply. */
bool lg_roles_tick(struct lg_roles *roles, int64_t now);

/* Follows the error code in a broker's response. `holder` is an entry of `leaders`, a coordinator's node, or NULL.
 * Returns whether the code denies that role, which is then unknown until the next lookup, unless it has moved already.
 */
bool lg_roles_heed(struct lg_roles *roles, int32_t *holder, int32_t node, int code);
/* The broker's roles may have moved. */
void lg_roles_suspect(struct lg_roles *roles, int32_t node);

/* The Metadata request for the topics, in the arena; NULL without memory. */
struct kw_MetadataRequest *lg_roles_request(const struct lg_roles *roles, struct kw_arena *arena);

#endif
