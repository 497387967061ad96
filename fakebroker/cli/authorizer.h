/* Decides at startup whether the broker enforces ACLs. */
#ifndef KASSAY_FAKEBROKER_CLI_AUTHORIZER_H
#define KASSAY_FAKEBROKER_CLI_AUTHORIZER_H

#include "fakebroker/cli/start.h"

/* Attaches the configured authorizer, unless only a --properties file asks for it: such a file is usually that of a
 * real broker, and without that broker's ACLs every client would be locked out. */
int fb_read_authorizer(struct fb_broker_process *process, struct kt_err *err);

#endif
