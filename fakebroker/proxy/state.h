/* Inside proxy/: the state that all connections share. */
#ifndef KASSAY_FAKEBROKER_PROXY_STATE_H
#define KASSAY_FAKEBROKER_PROXY_STATE_H

#include "fakebroker/proxy/proxy.h"
#include "fakebroker/proxy/rejections.h"
#include "lib/client/login.h"
#include "lib/text/address.h"

#define FB_PROXY_CLIENT_ID "kassay-proxy"

enum { FB_BOOTSTRAP_ID = -1 };

/* The upstream side of a node. */
struct fb_upstream {
	struct fb_proxy *proxy;
	struct fb_node *node;
	char address[KT_ADDRESS_MAX]; /* as last advertised; empty for the bootstrap node */
	bool listed;		      /* in the last Metadata response */
	int dials;		      /* running */
	atomic_uint preferred;	      /* the bootstrap node tries its candidates from this index on */
	atomic_int backlogs;	      /* connections that are stalled, or that write acks=0 data of a departed client */
	atomic_llong slow_until;      /* by kc_now_ms(): until then, slowness belongs to the episode that was logged */
	atomic_bool failing;	      /* a failure was logged, and no response has come since */
};

struct fb_proxy {
	struct fb_cluster *cluster;
	struct fb_proxy_opts opts;
	struct kc_login login;
	atomic_bool clients_need_sasl;		    /* the cluster requires SASL, and the proxy has no login */
	pthread_mutex_t lock;			    /* guards what follows; taken before the cluster's lock */
	struct fb_upstream upstreams[FB_MAX_NODES]; /* parallel to cluster->nodes */
	size_t nupstreams;
	bool started;
	struct fb_rejections rejections;
	struct fb_sender *senders; /* retries.h */
	struct fb_dial *dials;	   /* whose threads are not joined yet */
};

static inline struct fb_upstream *fb_upstream_of(struct fb_proxy *proxy, const struct fb_node *node)
{
	return &proxy->upstreams[node - proxy->cluster->nodes];
}

#endif
