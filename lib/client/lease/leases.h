/* The leases of other commands, as the files of this machine and the topics of a cluster show them. */
#ifndef KASSAY_CLIENT_LEASES_H
#define KASSAY_CLIENT_LEASES_H

#include "lib/client/lease/lease.h"

struct kc_other_lease {
	uint32_t first; /* run number of its process */
	struct kc_lease_terms terms;
	bool is_alive, is_on_cluster;
	bool was_met;							    /* by kc_leases_show_death() */
	char *path;							    /* of its file, or NULL */
	char holder[KC_TOPIC_NAME_SIZE + sizeof "the run with the lease "]; /* for people */
};

struct kc_leases {
	struct kc_other_lease *v;
	size_t n;
};

/* `cluster` is that of a lease, and `topics` has the names of its topics. Each may be NULL. */
struct kc_leases kc_leases_find(json_t *cluster, json_t *topics);
void kc_leases_fini(struct kc_leases *leases);

/* Whether the command that has used this run number is known to be dead. */
bool kc_leases_show_death(struct kc_leases *leases, uint32_t number);
/* Removes one file of each dead command that kc_leases_show_death() has met. Another is for its other cluster. */
void kc_leases_forget(const struct kc_leases *leases);

#endif
