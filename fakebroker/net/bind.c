#include "fakebroker/net/bind.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/text/address.h"

/* The kernel picks a port that is free on 127.0.0.1, but it may be taken on ::1. */
enum { EPHEMERAL_ATTEMPTS = 100 };

bool fb_is_localhost(const char *host)
{
	return strcasecmp(host, "localhost") == 0;
}

/* Adds a socket, and replaces a port of 0 by the one that it got. Returns 0 or an errno value. */
static int add_socket(struct fb_bound *bound, const struct sockaddr *address, socklen_t size)
{
	int fd = socket(address->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), on = 1, cause;
	union {
		struct sockaddr any;
		struct sockaddr_in v4;
		struct sockaddr_in6 v6;
	} local = {0};
	socklen_t local_size = sizeof local;

	if (fd < 0)
		return errno;
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
	setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
	if (bind(fd, address, size) == 0 && listen(fd, FB_BACKLOG) == 0 &&
	    getsockname(fd, &local.any, &local_size) == 0) {
		bound->fds[bound->n++] = fd;
		bound->port = ntohs(address->sa_family == AF_INET6 ? local.v6.sin6_port : local.v4.sin_port);
		return 0;
	}
	cause = errno;
	close(fd);
	return cause;
}

/* Returns 0, or an errno value and the address that it is about. Only a conflict on ::1 is an error: a client of
 * "localhost" could then reach the other process. */
static int bind_loopbacks(int port, struct fb_bound *bound, const char **failed)
{
	const struct sockaddr_in v4 = {
		.sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
	int cause = add_socket(bound, (const struct sockaddr *)&v4, sizeof v4);

	*failed = cause ? "127.0.0.1" : "::1";
	if (cause)
		return cause;
	v6.sin6_port = htons((uint16_t)bound->port);
	cause = add_socket(bound, (const struct sockaddr *)&v6, sizeof v6);
	if (cause != EADDRINUSE && cause != EMFILE && cause != ENFILE)
		return 0;
	close(bound->fds[--bound->n]);
	return cause;
}

int fb_bind(const char *host, int port, const char *purpose, struct fb_bound *bound, struct kt_err *err)
{
	const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
	char text[KT_ADDRESS_MAX];
	struct addrinfo *found;
	int cause = EADDRINUSE;

	*bound = (struct fb_bound){0};
	if (fb_is_localhost(host)) {
		for (int i = 0; i < (port ? 1 : EPHEMERAL_ATTEMPTS) && cause == EADDRINUSE; i++)
			cause = bind_loopbacks(port, bound, &host);
	} else {
		snprintf(text, sizeof text, "%d", port);
		cause = getaddrinfo(*host ? host : NULL, text, &hints, &found);
		if (cause)
			return kt_fail(err, KT_ENET, "cannot listen on %s%s: %s",
				       kt_address(text, sizeof text, host, port), purpose, gai_strerror(cause));
		cause = add_socket(bound, found->ai_addr, found->ai_addrlen);
		freeaddrinfo(found);
	}
	if (cause)
		return kt_fail(err, KT_ENET, "cannot listen on %s%s: %s", kt_address(text, sizeof text, host, port),
			       purpose, strerror(cause));
	return 0;
}
