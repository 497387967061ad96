/* A command's sign of life on a cluster. By it, `conformance cleanup` tells the leftovers of a dead command from the
 * names of a live one, and runs that would disturb each other take turns (turn.h).
 *
 * On its machine, a command locks a file in $XDG_STATE_HOME/kassay/runs, so its death is known there at once. The last
 * whole JSON line of that file describes the lease. For other machines it keeps a topic on the cluster, whose name has
 * the same terms and says when it expires, and replaces that topic every few minutes. The file and an expired topic
 * stay if the command may have left something behind. A command without either sign is not known to be dead, and holds
 * nobody up. */
#ifndef KASSAY_CLIENT_LEASE_H
#define KASSAY_CLIENT_LEASE_H

#include <jansson.h>
#include <limits.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>

#include "lib/client/lease/run_name.h"
#include "lib/text/err.h"

#define KC_LEASE_FOLDER "runs"
/* The first numbers of the commands that have started this one, and its own, in hex and separated by blanks. */
#define KC_LEASE_VARIABLE "KASSAY_RUNS"

enum { KC_LEASE_MINUTES = 15 };

struct kc_lease_terms {
	int64_t start;	   /* in seconds since 1970; it orders the leases of a cluster */
	bool is_exclusive; /* the command changes cluster-wide state, or stops a broker */
};

/* A program's way to the topics of a cluster. Any one thread at a time may call these. */
struct kc_lease_ops {
	/* Returns whether the topic exists, or may come to exist. */
	bool (*create)(void *arg, const char *topic);
	int (*delete)(void *arg, const char *topic, struct kt_err *err);
	/* Returns a new array of the names of all topics, or NULL. */
	json_t *(*list)(void *arg);
};

struct kc_lease_topics {
	const struct kc_lease_ops *ops; /* NULL if the topics are of no interest */
	void *arg;
	const char *prefix, *template; /* of the lease's own topic; the template may be NULL */
	int lag_ms;		       /* within which a listing shows a change */
};

/* All zero is one that was not taken. */
struct kc_lease {
	const char *program;
	struct kc_lease_terms terms;
	bool is_settled; /* it is known to be younger than every lease that may have overlooked it */
	json_t *cluster; /* {"id", "addresses"}; the id is "" until it is known */
	struct kc_lease_topics topics;
	char path[PATH_MAX];
	FILE *file;			/* or NULL */
	char topic[KC_TOPIC_NAME_SIZE]; /* or "" */
	int64_t renewed;		/* in seconds since 1970 */
	bool has_renewer;
	pthread_t renewer;
	sem_t ended;
};

/* Tells the commands that this process will start whose children they are. Call it before any thread starts. */
void kc_lease_name_parent(void);

/* Takes a shared lease on the cluster at these addresses, and contacts nobody. `program` is kept. */
void kc_lease_take(struct kc_lease *lease, const char *program, const char *bootstrap);
/* Adds what has been learned of the cluster. `addresses`, an array of "HOST:PORT", is taken. */
void kc_lease_locate(struct kc_lease *lease, const char *cluster_id, json_t *addresses, struct kc_lease_topics topics);
/* Sets the intent; an exclusive lease stays so. With `publishes`, also creates the topic, if the cluster lets it. */
void kc_lease_declare(struct kc_lease *lease, bool is_exclusive, bool publishes);
/* Gives the lease a later start. */
void kc_lease_postpone(struct kc_lease *lease, int64_t start);
/* Replaces the topic if that is due. */
void kc_lease_renew(struct kc_lease *lease);
/* Leaves that to a thread. From now on, the lease may only be released. */
void kc_lease_keep(struct kc_lease *lease);
/* With `has_leftovers`, it stays as a dead one. `err` gets a failure to delete its topic. */
int kc_lease_release(struct kc_lease *lease, bool has_leftovers, struct kt_err *err);

/* Whether the topic is a lease. If so, reads its terms, and whether it has expired. */
bool kc_lease_read_topic(const char *topic, uint32_t *first, struct kc_lease_terms *terms, bool *has_expired);
/* Returns the last listing, new or NULL, once it has the lease's topic or lacks it, or else after the lag. */
json_t *kc_lease_list_until(const struct kc_lease *lease, bool has_topic);

#endif
