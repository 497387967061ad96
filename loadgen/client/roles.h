/* The leaders of a workload's partitions, and the coordinators of its groups and transactional ids. After a change, a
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
	int32_t ntopics, npartitions; /* the latter of each topic */
	struct kw_uuid *topic_ids;
	int32_t *leaders; /* by slot: topic * npartitions + partition; -1: unknown */
	struct lg_coordinator *coordinators;
	int ncoordinators;
	struct kc_node *brokers; /* ordered by id */
	int nbrokers;
	uint64_t fingerprint;	   /* of the roles, when all of them were last known */
	bool is_stale, is_looking; /* a lookup is needed; one is running */

	/* private */
	bool is_rejected; /* the lookup failed for good */
	int64_t look_at;
	struct lg_task task;
	struct kc_cluster *cluster;
	struct kw_arena arena;
	const struct kw_MetadataResponse *metadata;
	struct kt_err failure;
};

/* Finds the brokers. The caller has set the topics, which need not exist yet.
 * lg_roles_fini() may be called whatever the outcome. */
int lg_roles_open(struct lg_roles *roles, const char *bootstrap, const struct kc_login *login, int most_coordinators,
		  struct kt_err *err);
void lg_roles_fini(struct lg_roles *roles);
struct lg_coordinator *lg_roles_add(struct lg_roles *roles, enum kc_role role, const char *name);

/* Looks up the leaders, and the coordinators in doubt, until all are known or the deadline has passed. */
int lg_roles_await(struct lg_roles *roles, int64_t deadline, struct kt_err *err);
/* Starts a lookup if one is needed. Returns true if one has ended, and its results now apply. */
bool lg_roles_tick(struct lg_roles *roles, int64_t now);

/* The broker has denied having the role, which is unknown until the next lookup. */
void lg_roles_forget_leader(struct lg_roles *roles, int32_t slot);
void lg_roles_forget_coordinator(struct lg_roles *roles, struct lg_coordinator *coordinator);
/* The broker's roles may have moved. */
void lg_roles_suspect(struct lg_roles *roles, int32_t node);

/* The Metadata request for the workload's topics, in the arena; NULL without memory. */
struct kw_MetadataRequest *lg_roles_request(const struct lg_roles *roles, struct kw_arena *arena);

#endif
