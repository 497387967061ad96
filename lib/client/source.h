/* Connections from a chosen local address. */
#ifndef KASSAY_CLIENT_SOURCE_H
#define KASSAY_CLIENT_SOURCE_H

#include <netinet/in.h>

#include "lib/client/client.h"

/* Like kc_connect(), which lets the system choose the source, as NULL does. */
int kc_connect_from(const struct sockaddr_in *source, const char *host, int port, const char *client_id,
		    int64_t deadline, struct kc_conn **out, struct kt_err *err);

#endif
