/* Proxy mode: a backend that forwards requests to an upstream cluster.
 *
 * The local fb_cluster remains the home of rules, hooks and their configuration. Its nodes mirror the upstream brokers
 * (brokers.c), and its topics hold only a name, an id and validators (topics.c). Each client connection has one
 * upstream connection (link.c), through which relay.c pipelines its requests.
 */
#ifndef KASSAY_FAKEBROKER_PROXY_PROXY_H
#define KASSAY_FAKEBROKER_PROXY_PROXY_H

#include "fakebroker/cluster/cluster.h"

/* The strings outlive the proxy. */
struct fb_proxy_opts {
	const char *bootstrap;	    /* HOST:PORT,... */
	const char *command_config; /* or NULL */
	const char *host;	    /* to listen on */
	int port;		    /* of the bootstrap listener, which the brokers' ports follow; 0 = any */
	atomic_int timeout_ms;	    /* tests lower it after connecting */
	bool audit;
};

/* Sets cluster->proxy of a new cluster with FB_MAX_NODES brokers. The first node becomes the bootstrap node and the
 * others vacant. */
int fb_proxy_attach(struct fb_cluster *cluster, const struct fb_proxy_opts *opts, struct kt_err *err);
/* Replaces the local backend's handlers. */
void fb_proxy_take_over(struct fb_server_ops *ops);
/* Contacts the upstream cluster and opens listeners for its brokers. Blocks. KT_ECLOSED if it is unreachable or rejects
 * the login. */
int fb_proxy_discover(struct fb_proxy *proxy, struct kt_err *err);
/* Call the first between fb_server_stop() and fb_server_free(), the second before fb_cluster_free(). NULL is allowed.
 */
void fb_proxy_stop(struct fb_proxy *proxy);
void fb_proxy_free(struct fb_proxy *proxy);

/* True if the proxy authenticates upstream, by SASL or a client certificate. */
bool fb_proxy_has_credentials(const struct fb_proxy *proxy);

/* For the control API, under no lock. */
int fb_proxy_add_topic(struct fb_proxy *proxy, struct kw_str name, struct kt_err *err);
void fb_proxy_choose_observer(struct fb_proxy *proxy, const json_t *choice);
void fb_proxy_amend_status(struct fb_proxy *proxy, json_t *status);

#endif
