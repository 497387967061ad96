/* Checks what the authorization cases assume about the principal of --unprivileged-config.
 *
 * It asks for a topic and a group that do not exist, so the trial ACLs are harmless even for the wrong user. */
#ifndef KASSAY_CONFORMANCE_UNPRIVILEGED_H
#define KASSAY_CONFORMANCE_UNPRIVILEGED_H

#include "conformance/target/target.h"

/* Withdraws the capability `unprivileged` if the broker is configured to allow everyone, and `grant-acls` if ACLs
 * might go to another user or cannot be deleted. Returns the reason, which the target owns, or NULL. */
const char *cf_unprivileged_check(struct cf_target *target);
/* Whether the principal is "User:" and the login's user name. */
bool cf_is_principal_of(const struct kc_login *login, const char *principal);

#endif
