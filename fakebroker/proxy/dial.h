/* Connects and authenticates to an upstream broker. Name lookup and lib/client block, so each dial has a short-lived
 * thread. */
#ifndef KASSAY_FAKEBROKER_PROXY_DIAL_H
#define KASSAY_FAKEBROKER_PROXY_DIAL_H

#include "fakebroker/proxy/state.h"

/* Opens a connection, or takes *renew, if it is set, and renews its SASL session. The end of a dial calls
 * fb_server_wake() with `upstream` as the key. NULL if too many dials are running: try again after that wake-up. */
struct fb_dial *fb_dial_start(struct fb_upstream *upstream, struct kc_conn **renew);
bool fb_dial_done(struct fb_dial *dial);
/* The index of the address that a finished dial has connected to; 0 after a renewal. */
unsigned fb_dial_candidate(const struct fb_dial *dial);
/* Releases a dial. Returns its connection if it has succeeded; cancels it if it is still running. */
struct kc_conn *fb_dial_end(struct fb_dial *dial);
/* Waits for the threads of all dials, which must have been released. */
void fb_dials_join(struct fb_proxy *proxy);

#endif
