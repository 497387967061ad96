/* The sender's connections to one broker. Nothing here blocks, except the renewal of a SASL session. */
#ifndef KASSAY_LOADGEN_PEER_H
#define KASSAY_LOADGEN_PEER_H

#include "lib/client/login.h"
#include "loadgen/client/feed.h"

/* One connection. The events of epoll point to it. */
struct lg_link {
	struct lg_peer *peer;
	struct kc_conn *conn; /* NULL: closed */
	struct lg_exchange_queue in_flight;
	struct kw_buf unsent; /* bytes for which the socket had no room */
	int64_t heard_at;     /* of the last response, or of the request that ended an idle time */
	int64_t opened_at, throttled_until;
	uint32_t correlation;
	bool is_ending; /* it is replaced once its responses have arrived */
	bool is_listed; /* among the links that take turns */
	struct lg_link *next;
	char client_id[LG_CLIENT_ID_SIZE]; /* with which it is opened */
};

/* What all peers share. */
struct lg_pool {
	struct kt_err renewal_failure; /* of a SASL session, until the sender has reported it */
	const struct kc_login *login;
	int epoll;
	int depth;	       /* requests in flight on one link */
	const int16_t *oldest; /* these two as in struct lg_sender_spec */
	bool dials_on_demand;
	struct lg_sender *sender;
	struct lg_dialer *retired; /* see lg_dialer_retire() */
};

struct lg_peer {
	struct lg_pool *pool;
	struct kc_node node;
	int16_t newest[LG_APIS];	  /* versions, as of the last connection that was opened */
	struct lg_exchange_queue waiting; /* for room on a link */
	struct kw_buf out;		  /* frames for the link whose turn it is */
	struct lg_exchange *writing;	  /* the first of their requests */
	bool is_down, is_silent;	  /* the last attempt to connect failed; its responses are overdue */
	bool is_wanted;			  /* the next attempt to connect needs no waiting request */
	bool is_back;			  /* it has just served a new connection, while it ignored an earlier one */
	int64_t heard_at;		  /* of the last response on any link */
	int64_t throttled_until;	  /* on any link */

	struct lg_link *first, *last; /* the links that may have room, in turn */
	struct lg_dialer *dialer, *probe;
	struct lg_link *dialing;
	int64_t dial_at;  /* when the dialer started, or when the next one may */
	int64_t probe_at; /* when the next probe may start */
	int nlinks, nopen;
	struct lg_link links[];
};

/* All links start closed. NULL without memory. */
struct lg_peer *lg_peer_new(struct lg_pool *pool, const struct kc_node *node, int nlinks);
/* Nothing may be waiting or in flight. */
void lg_peer_free(struct lg_peer *peer);
/* Updates the broker's address, and cancels the attempts to connect to another one. */
void lg_peer_relocate(struct lg_peer *peer, const struct kc_node *node);
/* Opens all links, and waits for that. */
int lg_peer_connect(struct lg_peer *peer, struct kt_err *err);
/* Opens closed links in the background, one at a time. Call it often. It reports each failed attempt. */
int lg_peer_redial(struct lg_peer *peer, int64_t now, struct kt_err *err);
/* Whether it is opening a link, or is going to. */
bool lg_peer_is_connecting(const struct lg_peer *peer);
/* Tries new connections beside a link that has been silent for this many ns. Call it often; 0 ends the probes. */
void lg_peer_probe(struct lg_peer *peer, int64_t now, int64_t silence);

/* Whether requests wait for the broker itself, and not only behind earlier ones. */
static inline bool lg_peer_is_blocked(const struct lg_peer *peer)
{
	return peer->is_down || (peer->nopen == 0 && peer->is_silent);
}

/* The link whose turn it is, or NULL if none has room. Its frames go to peer->out. */
struct lg_link *lg_peer_turn(struct lg_peer *peer);
/* Writes peer->out, and passes the turn on. After a failure, the caller closes the link that had the turn. */
int lg_peer_flush(struct lg_peer *peer, struct kt_err *err);

bool lg_link_has_room(const struct lg_link *link);
/* Writes more of the unsent bytes. */
int lg_link_write(struct lg_link *link, struct kt_err *err);
/* Call this after responses or a write. It gives the link its turns back, or ends it. */
void lg_link_update(struct lg_link *link);
/* Its requests in flight are left to the caller. */
void lg_link_close(struct lg_link *link);
/* The same after a failure. A broker that closes every connection does not get a new one at once. */
void lg_link_fail(struct lg_link *link);

#endif
