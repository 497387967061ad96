/* Lets runs that would disturb each other take turns. Two leases conflict if either is exclusive, and the younger one
 * waits for the older.
 *
 * A lease's start alone cannot decide that: the other run may have looked before this lease could be seen, and clocks
 * differ. So after each change of its lease, a run looks at the others, and moves its start behind every younger one
 * that conflicts. Once it finds none, whoever comes later sees it. This is Lamport's bakery algorithm. It relies on a
 * broker's listing to have every topic that was created before the lease's own. */
#ifndef KASSAY_CLIENT_TURN_H
#define KASSAY_CLIENT_TURN_H

#include <stdatomic.h>

#include "lib/client/lease/lease.h"

/* Longer than the lease of a run that has died on another machine lasts. */
enum { KC_TURN_MINUTES = 20 };

struct kc_turn {
	int64_t wait_ms; /* the limit */
	const atomic_int *stop;
	void (*on_wait)(const char *program, const char *text); /* gets "waiting for ..." once for each lease */
	/* Results: */
	bool has_waited; /* another run has had its turn, or may have had it */
	int64_t waited_ms;
};

/* Returns once no older lease conflicts. KT_ETIMEOUT at the limit, or if `stop` is set during a wait. */
int kc_turn_await(struct kc_lease *lease, struct kc_turn *turn, struct kt_err *err);
/* KT_EUSAGE if another command has an exclusive lease, or had one when these topics were listed. */
int kc_turn_check_free(const struct kc_lease *lease, json_t *topics, struct kt_err *err);

#endif
