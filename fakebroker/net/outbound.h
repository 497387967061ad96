/* Outbound connections, and the calls by which one connection's handler acts on another of the same loop.
 *
 * An outbound connection frames and queues like an accepted one. It has its own handlers, is neither counted nor
 * captured, and keeps reading while its writes are blocked.
 */
#ifndef KASSAY_FAKEBROKER_NET_OUTBOUND_H
#define KASSAY_FAKEBROKER_NET_OUTBOUND_H

#include "fakebroker/net/server.h"

/* Moves a connected transport to the loop of `sibling`. ops->began() gets the connection. If that is not called, memory
 * ran out and the transport is untouched. */
void fb_outbound_attach(struct fb_conn *sibling, struct ks_transport *transport, const struct fb_server_ops *ops,
			void *session);
void fb_outbound_set_ops(struct fb_conn *conn, const struct fb_server_ops *ops);
/* Ends an idle outbound connection without closing its transport, which moves to *transport. */
void fb_outbound_detach(struct fb_conn *conn, struct ks_transport *transport);

struct event_base *fb_conn_base(const struct fb_conn *conn);
/* Bytes that wait for the socket. */
size_t fb_conn_queued(const struct fb_conn *conn);
/* Those, and the bytes that were dropped after a write error. */
size_t fb_conn_unsent(const struct fb_conn *conn);
bool fb_conn_was_reset(const struct fb_conn *conn);
/* False if this side is closing the connection, for example because the server stops. */
bool fb_conn_peer_ended(const struct fb_conn *conn);
/* While a connection owes responses, the end of its input and FB_CLOSE stop its reading but do not close it. */
void fb_conn_owe(struct fb_conn *conn, bool owes);
/* Writes the queue after the current callback. */
void fb_conn_flush_soon(struct fb_conn *conn);
/* Stops reading, and closes once the queue is written, but not before the current callback returns. */
void fb_conn_close_soon(struct fb_conn *conn);

#endif
