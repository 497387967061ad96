/* Maps upstream brokers to local nodes. A broker keeps its node and ports for the life of the process. Call these under
 * no lock. */
#ifndef KASSAY_FAKEBROKER_PROXY_BROKERS_H
#define KASSAY_FAKEBROKER_PROXY_BROKERS_H

#include "fakebroker/proxy/state.h"

/* Records a broker's address and returns its node, opening listeners if the broker is new. NULL on failure, and without
 * an error for the placeholder address of an error response. */
const struct fb_node *fb_brokers_learn(struct fb_proxy *proxy, int32_t id, struct kw_str host, int port,
				       struct kt_err *err);
/* The same for a complete list, which also shows the brokers that have left. */
int fb_brokers_learn_all(struct fb_proxy *proxy, const struct kw_MetadataResponse *metadata, struct kw_arena *arena,
			 struct kt_err *err);

/* The addresses to try: a broker's own, or for the bootstrap node those of --upstream and then every broker's. The
 * index wraps. */
unsigned fb_upstream_candidates(struct fb_upstream *upstream);
int fb_upstream_candidate(struct fb_upstream *upstream, unsigned index, char host[KT_HOST_MAX], int *port,
			  struct kt_err *err);
/* An outage is logged once, however many connections it affects. */
void fb_upstream_failed(struct fb_upstream *upstream, const char *reason);
/* After either of these, new connections skip the candidate. */
void fb_upstream_hung_up(struct fb_upstream *upstream, unsigned candidate);
void fb_upstream_slow(struct fb_upstream *upstream, unsigned candidate);
void fb_upstream_responded(struct fb_upstream *upstream);

#endif
