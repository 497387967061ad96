/* Decides at startup whether the broker enforces ACLs. */
#ifndef KASSAY_FAKEBROKER_CLI_AUTHORIZER_H
#define KASSAY_FAKEBROKER_CLI_AUTHORIZER_H

#include "fakebroker/cli/start.h"

/* Attaches the configured authorizer, unless only a --properties file asks for it: such a file is usually that of a
 * real broker, and without that broker's ACLs every client would be locked out. */
int fb_read_authorizer(struct fb_broker_process *process, struct kt_err *err);
/* Attaches it in any case. `acls` is the scenario's member, or NULL. A super user without a type, or an empty list
 * without an authorizer, is only a warning for a broker that serves, so that stored scenarios still start. */
int fb_attach_checked_authorizer(struct fb_cluster *cluster, const json_t *acls, bool serves, struct kt_err *err);

#endif
