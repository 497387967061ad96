/* The TLS handshake at the start of a connection. */
#include <poll.h>

#include "fakebroker/net/loop.h"

bool fb_conn_start_tls(struct fb_conn *conn, SSL_CTX *context)
{
	conn->handshaking = ks_tls_accept(&conn->transport, context) == 0;
	return conn->handshaking;
}

bool fb_conn_handshake(struct fb_conn *conn)
{
	const struct fb_server_ops *ops = &conn->loop->server->ops;
	struct kt_err err = {0};
	int rc = conn->transport.ops->handshake(&conn->transport, &err);

	if (rc > 0) {
		event_del(conn->readable);
		event_add(rc == POLLIN ? conn->readable : conn->writable, NULL);
		return false;
	}
	conn->handshaking = false;
	if (ops->secured(conn, &conn->transport, &err))
		return true;
	fb_conn_close(conn);
	return false;
}
