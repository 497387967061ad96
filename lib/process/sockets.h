/* The sockets of a supervised command, from /proc. */
#ifndef KASSAY_PROCESS_SOCKETS_H
#define KASSAY_PROCESS_SOCKETS_H

#include "lib/process/supervisor.h"

/* Whether the command's own processes listen on this port, and have connected only to each other. That is false for a
 * proxy that has served a request, and for a container, whose processes are not the command's. */
bool kx_is_self_contained(const struct kx_supervisor *supervisor, int port);
/* Whether one of its processes has the other end of this connection, on which a response has come. */
bool kx_has_accepted(const struct kx_supervisor *supervisor, int fd);

#endif
