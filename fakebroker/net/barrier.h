/* A barrier: has the server handled all that its clients had sent at some moment? */
#ifndef KASSAY_FAKEBROKER_NET_BARRIER_H
#define KASSAY_FAKEBROKER_NET_BARRIER_H

#include "fakebroker/net/server.h"

/* Sets a barrier in place of the previous one. With `hurries`, it also cuts short the sleeps of each connection that
 * has not passed, and one wait of each request that is due. From one thread, which is no loop. server may be NULL. */
void fb_barrier_set(struct fb_server *server, bool hurries);
bool fb_barrier_passed(const struct fb_server *server);

/* Had the present request arrived when a barrier that hurries was set? A blocked connection passes the barrier without
 * having handled such requests. */
bool fb_conn_request_is_due(const struct fb_conn *conn);

/* After fb_conn_wait() or fb_conn_sleep(): this wait ends by itself and soon, so a barrier waits for it. */
void fb_conn_wait_is_brief(struct fb_conn *conn);

#endif
