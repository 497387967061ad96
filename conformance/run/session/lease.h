/* A run's signs of life, by which `conformance cleanup` tells the leftovers of a dead run from the names of a live one.
 *
 * On its machine, a run locks a file in $XDG_STATE_HOME/kassay/runs, so its death is known there at once. For other
 * machines it keeps a topic on the cluster, whose name says when it expires, and replaces that topic every few minutes.
 * The file and an expired topic stay if the run may have left something behind. A run without either sign is not known
 * to be dead. */
#ifndef KASSAY_CONFORMANCE_LEASE_H
#define KASSAY_CONFORMANCE_LEASE_H

#include <limits.h>
#include <pthread.h>
#include <semaphore.h>

#include "conformance/target/target.h"

enum { CF_LEASE_MINUTES = 15 };

/* All zero is one that was not taken. */
struct cf_lease {
	const struct cf_target *target;
	char path[PATH_MAX];
	FILE *file;    /* or NULL */
	json_t *topic; /* its name, or NULL */
	bool is_renewed;
	pthread_t renewer;
	sem_t ended;
};

/* Call it before the first write. */
void cf_lease_take(struct cf_lease *lease, const struct cf_target *target);
/* Creates the topic. Call it once the target knows how. */
void cf_lease_publish(struct cf_lease *lease);
void cf_lease_release(struct cf_lease *lease);

bool cf_is_lease(const struct cf_target *target, const char *topic);
/* Returns a new array of the leases on this machine and among `topics`. */
json_t *cf_leases_find(const struct cf_target *target, json_t *topics);
/* Whether the run that has created this topic, group or transactional id is known to be dead. */
bool cf_leases_show_death(json_t *leases, const struct cf_target *target, const char *name);
/* Removes the files of the dead runs that cf_leases_show_death() has met. */
void cf_leases_forget(json_t *leases);

#endif
