/* Whether a run tests the addresses that the user meant. Like a client, it uses the bootstrap address only to find the
 * brokers. So it goes past a proxy that leaves their addresses as they are. */
#ifndef KASSAY_CONFORMANCE_TARGET_ADDRESSES_H
#define KASSAY_CONFORMANCE_TARGET_ADDRESSES_H

#include "conformance/target/target.h"

/* Sets the target's `given`, is_bootstrap_advertised, is_served_by_command and is_bypassed for this bootstrap address.
 */
void cf_target_compare_addresses(struct cf_target *target, const char *host, int port);
/* Whether the target is a fakebroker that advertises the tested address itself. A proxy rewrites that address. */
bool cf_target_is_plain_fakebroker(const struct cf_target *target);
/* Returns a new array with each broker's "HOST:PORT". */
json_t *cf_target_addresses(const struct cf_target *target);
/* Fails with KT_EPEER if a response gives a broker another address than the bootstrap address gave it at the probe, and
 * gives it now. */
int cf_target_check_addresses(const struct cf_target *target, int api, int version, json_t *response,
			      struct kt_err *why);

#endif
