/* A byte stream over a non-blocking socket, either plain or TLS (tls.h).
 *
 * Operations follow the socket calls: -1 with errno on failure, EAGAIN when they would block, 0 from readv at the end
 * of the stream. None raises SIGPIPE. The socket stays the caller's.
 */
#ifndef KASSAY_SECURITY_TRANSPORT_H
#define KASSAY_SECURITY_TRANSPORT_H

#include <sys/uio.h>

#include "lib/text/err.h"

struct ks_transport {
	const struct ks_transport_ops *ops;
	struct ks_tls *tls; /* NULL on a plain socket */
	int fd;
};

struct ks_transport_ops {
	/* 0 when complete, POLLIN or POLLOUT to be called again after that event, KT_ECLOSED or KT_EPEER. */
	int (*handshake)(struct ks_transport *transport, struct kt_err *err);
	ssize_t (*readv)(struct ks_transport *transport, const struct iovec *iov, size_t niov);
	/* After EAGAIN, the next call must start with the same bytes, and offer at least as many. */
	ssize_t (*writev)(struct ks_transport *transport, const struct iovec *iov, size_t niov);
	/* True if readv has buffered bytes, for which the socket will not become readable. */
	bool (*pending)(const struct ks_transport *transport);
	/* Tells the peer's transport that no more bytes follow. Call it before shutdown() or an orderly close(). */
	void (*finish)(struct ks_transport *transport);
	void (*fini)(struct ks_transport *transport);
};

void ks_transport_init(struct ks_transport *transport, int fd);

#endif
