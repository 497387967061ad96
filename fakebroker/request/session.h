/* What is kept for a connection, from its first byte to its end: who the client is. */
#ifndef KASSAY_FAKEBROKER_SESSION_H
#define KASSAY_FAKEBROKER_SESSION_H

#include "fakebroker/auth/auth.h"
#include "fakebroker/hooks/kassay_observer.h"
#include "fakebroker/net/server.h"

struct fb_cluster;
struct fb_node;

struct fb_session {
	const struct fb_auth *auth;  /* the listener */
	enum fb_auth_state state;
	enum fb_mechanism mechanism; /* chosen by SaslHandshake */
	struct ks_scram *scram;      /* between the two tokens of SCRAM, else NULL */
	int64_t logged_in_ns;        /* by fb_now_ns() */
	/* As observers are shown them. The principal, "User:alice", has a NUL behind, and changes with a login. */
	struct kassay_str listener, address, principal;
	char *user;                  /* the principal of one that has logged in, else NULL */
	struct fb_relay *relay;      /* in proxy mode, else NULL */
	char *share_group;           /* of the last share session that the connection opened, else NULL */
	char *software_name, *software_version; /* of the client, from ApiVersions; else NULL */
};

/* fb_server_ops.began, .secured and .ended. A connection has its session in fb_conn_session(). */
bool fb_session_began(void *arg, struct fb_conn *conn);
bool fb_session_secured(struct fb_conn *conn, const struct ks_transport *transport, const struct kt_err *err);
void fb_session_ended(void *arg, struct fb_conn *conn);

/* connections.max.idle.ms of a broker. Takes the cluster's lock. */
int64_t fb_session_max_idle(struct fb_cluster *cluster, struct fb_node *node);

/* The client is known from now on. Returns 0 or KT_ENOMEM. */
int fb_session_log_in(struct fb_session *session, const char *user);
/* False without memory. */
bool fb_session_set_software(struct fb_session *session, struct kw_str name, struct kw_str version);
/* False without memory. */
bool fb_session_set_share_group(struct fb_session *session, struct kw_str id);

#endif
