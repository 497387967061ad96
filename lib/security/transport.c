/* The plain transport. */
#include "lib/security/transport.h"

#include <sys/socket.h>

static int plain_handshake(struct ks_transport *transport, struct kt_err *err)
{
	(void)transport;
	(void)err;
	return 0;
}

static ssize_t plain_readv(struct ks_transport *transport, const struct iovec *iov, size_t niov)
{
	return readv(transport->fd, iov, (int)niov);
}

static ssize_t plain_writev(struct ks_transport *transport, const struct iovec *iov, size_t niov)
{
	const struct msghdr message = {.msg_iov = (struct iovec *)iov, .msg_iovlen = niov};

	if (niov == 1)
		return send(transport->fd, iov->iov_base, iov->iov_len, MSG_NOSIGNAL);
	return sendmsg(transport->fd, &message, MSG_NOSIGNAL);
}

static bool plain_pending(const struct ks_transport *transport)
{
	(void)transport;
	return false;
}

static void do_nothing(struct ks_transport *transport)
{
	(void)transport;
}

void ks_transport_init(struct ks_transport *transport, int fd)
{
	static const struct ks_transport_ops ops = {plain_handshake, plain_readv, plain_writev,
						    plain_pending,   do_nothing,  do_nothing};

	*transport = (struct ks_transport){.ops = &ops, .fd = fd};
}
