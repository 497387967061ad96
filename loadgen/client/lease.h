/* The lease (lib/client/lease/lease.h) of a load or a measurement. It never waits for its turn, but younger runs of
 * conformance may wait for it. */
#ifndef KASSAY_LOADGEN_LEASE_H
#define KASSAY_LOADGEN_LEASE_H

#include "lib/client/lease/lease.h"
#include "loadgen/workload/plan.h"

#define LG_CLEANUP_HINT "`conformance cleanup` removes what is left"

struct lg_lease_spec {
	const char *program, *bootstrap;
	const struct kc_login *login;
	bool is_exclusive;
	/* Of the lease's topic, which is created like the others. Without a base, there are none. */
	const char *base;	/* see kc_load_prefix() */
	int replication_factor; /* 0: lg_default_replication_factor() */
	struct lg_properties configs;
};

/* All zero is one that was not taken. */
struct lg_lease {
	struct kc_lease lease;
	struct lg_lease_spec spec;
	char prefix[KC_TOPIC_NAME_SIZE];
	bool has_leftovers; /* the command has kept topics or groups, or could not delete them */
};

/* Call it before the first write. The lease must not move. A cluster that rejects its topic is no failure. KT_EUSAGE if
 * another command is changing the cluster; the lease is taken all the same. */
int lg_lease_take(struct lg_lease *lease, struct lg_lease_spec spec, struct kt_err *err);
void lg_lease_release(struct lg_lease *lease);

#endif
