/* The sender's connections to one broker. Nothing here blocks. */
#ifndef KASSAY_LOADGEN_PEER_H
#define KASSAY_LOADGEN_PEER_H

#include "lib/client/login.h"
#include "loadgen/client/feed.h"

/* Connections to one broker that are opened or renewed at a time. Kafka's listen backlog is 50. */
enum { LG_DIALS = 32 };

/* One connection. The events of epoll point to it. */
struct lg_link {
	struct lg_lane *lane;
	struct kc_conn *conn;	  /* NULL: closed */
	struct kc_conn *expiring; /* that connection, while it waits for the renewal of its SASL session */
	struct lg_exchange_queue in_flight;
	struct kw_buf unsent; /* bytes for which the socket had no room */
	int64_t heard_at;     /* of the last response, or of the request that ended an idle time */
	int64_t opened_at, throttled_until;
	uint32_t correlation;
	bool is_dialing;
	bool is_ending; /* it is replaced once its responses have arrived */
	bool is_listed; /* among the links that take turns */
	struct lg_link *next;
};

/* The links to one broker that carry the same requests, and the requests that wait for room on them. */
struct lg_lane {
	struct lg_peer *peer;
	int32_t number;
	struct lg_exchange_queue waiting;
	struct lg_link *first, *last; /* the links that may have room, in turn */
	bool is_wanted;		      /* the next attempt to connect needs no waiting request */
	bool is_ready, is_due;	      /* it is in the pool's list `ready`; in the peer's list `due` */
	struct lg_lane *next_ready, *next_due;
	int nlinks, nopen, ndialing;
	struct lg_link links[];
};

/* What all peers share. */
struct lg_pool {
	const struct kc_login *login;
	int epoll;
	int depth;	       /* requests in flight on one link */
	const int16_t *oldest; /* as in struct lg_sender_spec */
	bool dials_on_demand;
	struct lg_sender *sender;
	const struct lg_feed *feed;
	struct lg_lane *ready;	   /* lanes that may have room for their waiting requests */
	struct lg_dialer *retired; /* see lg_dialer_retire() */
};

struct lg_dial {
	struct lg_dialer *dialer;
	struct lg_link *link;
	int64_t began;
};

struct lg_peer {
	struct lg_pool *pool;
	struct kc_node node;
	int16_t newest[LG_APIS];     /* versions, as of the last connection that was opened */
	struct kw_buf out;	     /* frames for the link `writer` */
	struct lg_link *writer;	     /* it has its lane's turn */
	struct lg_exchange *writing; /* the first of their requests */
	bool is_down, is_silent;     /* the last attempt to connect failed; its responses are overdue */
	bool is_back;		     /* it has just served a new connection, while it ignored an earlier one */
	int64_t heard_at;	     /* of the last response on any link */
	int64_t throttled_until;     /* on any link */

	struct lg_lane **lanes; /* by number; NULL until its first use */
	int32_t nlanes;
	int width, nopen;		      /* links of a lane; open ones of all lanes */
	struct lg_lane *first_due, *last_due; /* lanes that lack a link */
	struct lg_dial dials[LG_DIALS];	      /* oldest first */
	int ndials;
	struct lg_dialer *probe;
	int64_t dial_at, probe_at; /* when the next attempt, and the next probe, may start */
};

/* Visits the lanes that have been used. */
#define LG_FOR_LANES(lane, peer)                                                                       \
	for (struct lg_lane **at_ = (peer)->lanes, *lane; at_ < (peer)->lanes + (peer)->nlanes; at_++) \
		if ((lane = *at_))

/* It has lane 0, whose links start closed. NULL without memory. */
struct lg_peer *lg_peer_new(struct lg_pool *pool, const struct kc_node *node, int32_t nlanes, int width);
/* Nothing may be waiting or in flight. */
void lg_peer_free(struct lg_peer *peer);
/* NULL without memory. */
struct lg_lane *lg_peer_lane(struct lg_peer *peer, int32_t number);
/* Updates the broker's address, and cancels the attempts to connect to another one. */
void lg_peer_relocate(struct lg_peer *peer, const struct kc_node *node);
/* Opens closed links in the background. Call it often. It reports failed attempts. */
int lg_peer_redial(struct lg_peer *peer, int64_t now, struct kt_err *err);
/* Tries new connections beside a link that has been silent for this many ns. Call it often; 0 ends the probes. */
void lg_peer_probe(struct lg_peer *peer, int64_t now, int64_t silence);
/* Writes peer->out, and passes the turn on. After a failure, the caller closes the writer. */
int lg_peer_flush(struct lg_peer *peer, struct kt_err *err);

/* Whether it is opening a link, or is going to. */
static inline bool lg_peer_is_connecting(const struct lg_peer *peer)
{
	return peer->ndials > 0 || peer->first_due;
}

/* Whether requests wait for the broker itself, and not only behind earlier ones. */
static inline bool lg_lane_is_blocked(const struct lg_lane *lane)
{
	return (lane->peer->is_down && lane->nopen < lane->nlinks) || (lane->nopen == 0 && lane->peer->is_silent);
}

/* The link whose turn it is, or NULL if none has room. */
struct lg_link *lg_lane_turn(struct lg_lane *lane);
/* Call this when a request has begun to wait, or the lane has become wanted. */
void lg_lane_update(struct lg_lane *lane);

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
