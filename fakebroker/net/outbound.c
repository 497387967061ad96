#include "fakebroker/net/outbound.h"

#include <stdlib.h>

#include "fakebroker/net/loop.h"

void fb_outbound_attach(struct fb_conn *sibling, struct ks_transport *transport, const struct fb_server_ops *ops,
			void *session)
{
	struct fb_conn *conn = calloc(1, sizeof *conn);

	if (!conn)
		return;
	conn->loop = sibling->loop;
	conn->ops = ops;
	conn->session = session;
	conn->transport = *transport;
	conn->out_tail = &conn->out;
	conn->max_frame = KW_BUF_MAX - sizeof conn->size;
	ks_transport_init(transport, -1);
	fb_conn_adopt(conn);
}

void fb_outbound_set_ops(struct fb_conn *conn, const struct fb_server_ops *ops)
{
	conn->ops = ops;
}

void fb_outbound_detach(struct fb_conn *conn, struct ks_transport *transport)
{
	*transport = conn->transport;
	ks_transport_init(&conn->transport, -1);
	fb_conn_close(conn);
}

struct event_base *fb_conn_base(const struct fb_conn *conn)
{
	return conn->loop->base;
}

size_t fb_conn_queued(const struct fb_conn *conn)
{
	return conn->queued;
}

size_t fb_conn_unsent(const struct fb_conn *conn)
{
	return conn->queued + conn->discarded;
}

bool fb_conn_was_reset(const struct fb_conn *conn)
{
	return conn->peer_reset;
}

bool fb_conn_peer_ended(const struct fb_conn *conn)
{
	return conn->peer_reset || !fb_conn_may_send(conn);
}

void fb_conn_owe(struct fb_conn *conn, bool owes)
{
	conn->owes = owes;
}

void fb_conn_flush_soon(struct fb_conn *conn)
{
	event_active(conn->writable, EV_WRITE, 0);
}

void fb_conn_close_soon(struct fb_conn *conn)
{
	conn->closing = true;
	conn->owes = false;
	fb_conn_flush_soon(conn);
}
