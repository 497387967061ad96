/* Gives a lease (lib/client/lease/lease.h) the target's topics, through links that avoid what the target gets wrong. */
#ifndef KASSAY_CONFORMANCE_LEASE_H
#define KASSAY_CONFORMANCE_LEASE_H

#include "conformance/target/target.h"
#include "lib/client/lease/lease.h"

/* Call it after each probe. */
void cf_lease_locate(struct kc_lease *lease, struct cf_target *target);
/* Sets the intent, and creates the topic if others may use the target. Call it once the target knows how. */
void cf_lease_declare(struct kc_lease *lease, const struct cf_target *target, bool is_exclusive, bool publishes);
/* Does nothing if the lease was not taken. */
void cf_lease_release(struct kc_lease *lease, const struct cf_target *target);

#endif
