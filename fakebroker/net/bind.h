/* Opens the listening sockets of one port, for the brokers and the control API. */
#ifndef KASSAY_FAKEBROKER_NET_BIND_H
#define KASSAY_FAKEBROKER_NET_BIND_H

#include <stdbool.h>

#include "lib/text/err.h"

enum { FB_MAX_BOUND = 2, FB_BACKLOG = 1024 };

struct fb_bound {
	int fds[FB_MAX_BOUND]; /* non-blocking and listening; the caller closes them */
	int n;
	int port;
};

/* Whether the host stands for both loopback addresses. */
bool fb_is_localhost(const char *host);
/* Listens on the first address of the host. "localhost" is 127.0.0.1 and, unless IPv6 is off, also ::1, since clients
 * try either. Port 0 picks one that is free on all of them. Returns 0, or KT_ENET with the address and the cause;
 * `purpose` follows the address in that message. */
int fb_bind(const char *host, int port, const char *purpose, struct fb_bound *bound, struct kt_err *err);

#endif
