/* What the files behind sender.h share. */
#ifndef KASSAY_LOADGEN_SENDER_INTERNAL_H
#define KASSAY_LOADGEN_SENDER_INTERNAL_H

#include "loadgen/client/peer.h"
#include "loadgen/client/sender.h"

struct lg_sender {
	struct lg_sender_spec spec;
	struct lg_pool pool;
	struct lg_peer **peers;
	size_t npeers, capacity, turn;
	struct lg_exchange_queue unrouted;
	struct lg_exchange *spare;
	int waiting, in_flight; /* without the requests in the background */
	uint64_t serial;	/* of the last request */
	uint32_t epoch;		/* of the feed, when the waiting requests were routed */
	bool must_reroute, is_broken;
	int64_t oldest;
	struct lg_loop *loop;
	struct lg_sender *next; /* in that loop */

	/* from lg_sender_begin() on */
	struct lg_feed *feed;
	struct lg_window *window;
	struct kt_err *err;
};

/* ---- sender.c ---- */

/* Ends the sending, unless the sender survives the fault. Returns false if it was no fault of a broker. */
bool lg_sender_note_fault(struct lg_sender *sender, const struct kt_err *why);
/* The exchange must have left its queue. */
void lg_sender_give_up(struct lg_sender *sender, struct lg_exchange *exchange, const struct kt_err *why);
/* Closes the link, and gives up its requests. */
void lg_sender_drop_link(struct lg_sender *sender, struct lg_link *link, const struct kt_err *why);
/* Does all that is due without a response. Returns when to do so again, or 0 after progress that the caller may be
 * waiting for. */
int64_t lg_sender_attend(struct lg_sender *sender, int64_t now);
/* Handles the events of epoll on one of the sender's links. */
void lg_sender_handle(struct lg_sender *sender, struct lg_link *link, uint32_t events);
/* Sends the waiting requests for which there is room now. */
void lg_sender_resume(struct lg_sender *sender);

/* Ends a window like lg_sender_end(), but the requests in the background go on. No others may be pending. */
void lg_sender_pause(struct lg_sender *sender);

/* ---- connect.c ---- */

/* Adds a peer for each of the feed's new brokers, and updates the addresses of the others. */
int lg_sender_add_peers(struct lg_sender *sender, const struct lg_feed *feed, struct kt_err *err);
struct lg_peer *lg_sender_peer(const struct lg_sender *sender, int32_t node);
/* When to look at the peer's attempts to connect again. */
int64_t lg_peer_next_look(const struct lg_peer *peer, int64_t now);

/* ---- timeouts.c ---- */

/* Finds the silent brokers, and gives up the requests that are overdue. All that arrived before `now` has been read. */
void lg_sender_review(struct lg_sender *sender, int64_t now);
/* Gives up the overdue requests that wait in the lane, or with NULL for a route. */
void lg_sender_expire(struct lg_sender *sender, struct lg_lane *lane, int64_t now);
/* Tells the feed of the requests in flight to silent brokers that have lost their role. */
void lg_sender_report_deposed(const struct lg_sender *sender, int64_t now);

/* ---- loop.c ---- */

/* Adds the sender to the loop of spec.beside, or to a new one. lg_loop_leave() may be called whatever the outcome. */
int lg_loop_join(struct lg_sender *sender, struct kt_err *err);
void lg_loop_leave(struct lg_sender *sender);

#endif
