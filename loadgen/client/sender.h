/* Sends a feed's requests to the brokers that they belong to, over many connections and from one thread.
 *
 * Each request names a lane, which has connections of its own to each broker. These take turns. A request without a
 * route, or without room on its lane, waits in a queue, so that it delays none of another broker or lane. Requests with
 * the same route and lane leave in the order in which they were offered. */
#ifndef KASSAY_LOADGEN_SENDER_H
#define KASSAY_LOADGEN_SENDER_H

#include "lib/hist/hist.h"
#include "loadgen/client/feed.h"

/* The variants of a measurement, and the roles of a round's windows: the control is A again. */
enum { LG_A, LG_B, LG_CONTROL, LG_ROLES };
enum { LG_DEFAULT_CONNECTIONS = 4 };
/* A window that falls behind its rate stops sending at this multiple of its length. */
enum { LG_WINDOW_OVERRUN = 2 };
/* Requests that a load lets wait for a broker. Beyond that, later ones stay due, and their latency still counts from
 * the schedule. Without a rate, a few are enough to keep the other brokers busy. */
enum { LG_PACED_BACKLOG = 200000, LG_UNPACED_BACKLOG = 64 };

struct lg_window {
	double rate;		   /* requests per second; 0: as fast as the broker responds */
	double seconds;		   /* 0: one block instead */
	int64_t enough;		   /* if not 0: after so many requests, it ends as soon as none is outstanding or due */
	int64_t limit;		   /* if not 0: it ends after so many requests */
	int most_in_flight;	   /* if not 0: later requests stay due while so many await their response */
	bool may_drop;		   /* an observer's queue may overflow, although there is a rate */
	int role;		   /* selects the position in a workload's sequence of APIs */
	int slices;		   /* that have run before */
	struct kh_hist *latency;   /* from the intended time; may be NULL */
	struct kh_hist *by_api;	   /* the same for each of the LG_APIS of a workload; may be NULL */
	int64_t requests;	   /* arrivals of the schedule */
	int64_t answered, awaited; /* responses; those of them that were not in the background */
	int64_t began, wall;	   /* ns of lg_now() */
	int64_t longest;	   /* ns from sending a request to its response */
	double cpu;		   /* ns, of the broker; 1 per request if unknown */
	double threads_cpu;	   /* the part of it that the hook's own threads used */
};

struct lg_sender;

enum lg_connecting {
	LG_CONNECT_NOW,
	LG_CONNECT_ON_DEMAND, /* only for requests that wait, also after a fault */
};

struct lg_sender_spec {
	int connections; /* in all; each broker gets at least one */
	int32_t lanes;	 /* if not 0, each has one connection to a broker; otherwise lane 0 has them all */
	const struct kc_login *login;
	int in_flight; /* on each connection; 0: the default */
	/* Failed connections and timeouts only fail their requests. Otherwise they end the sending for good. */
	bool survives_faults;
	enum lg_connecting connects;
	const int16_t *oldest; /* version of each of the LG_APIS, without which a connection fails; may be NULL */
	bool shares_writes;    /* among the requests that are offered together, also with a rate */
	bool is_one_way;       /* as with acks=0: once a request is written, the feed takes an empty frame */
	/* Another sender of this thread, or NULL. Each keeps its own connections, and polling one serves both. */
	struct lg_sender *beside;
};

/* Connects to the feed's brokers. lg_sender_free() may be called whatever the outcome. */
int lg_sender_new(const struct lg_sender_spec *spec, const struct lg_feed *feed, struct lg_sender **out,
		  struct kt_err *err);
void lg_sender_free(struct lg_sender *sender);

/* Sends one window, and returns when all responses have arrived. The feed may differ from window to window. */
int lg_sender_run(struct lg_sender *sender, struct lg_feed *feed, struct lg_window *window, struct kt_err *err);

/* For a caller with a schedule of its own. The window collects the counts and latencies; without a rate, requests are
 * written together. All errors until lg_sender_end() go to err. */
void lg_sender_begin(struct lg_sender *sender, struct lg_feed *feed, struct lg_window *window, struct kt_err *err);
/* Sends the feed's next request. Returns false if it has to wait. */
bool lg_sender_offer(struct lg_sender *sender, int64_t intended);
/* Sends a copy of a request that the feed has chosen by itself. The feed may call this, and the next two, from
 * `arrive`, `follow_up` and `tick`. */
void lg_sender_submit(struct lg_sender *sender, const struct lg_exchange *request);
/* Routes the held requests again, or gives them up. */
void lg_sender_release(struct lg_sender *sender, struct lg_exchange_queue *held, bool gives_up);
/* Closes the lane's connections that have nothing to do. */
void lg_sender_hang_up(struct lg_sender *sender, int32_t lane);
/* Returns whether a request for this broker and lane would be sent at once. Otherwise it connects, if need be. */
bool lg_sender_reach(struct lg_sender *sender, int32_t node, int32_t lane);
/* Waits until those connections are open, and fails if one cannot be opened. */
int lg_sender_connect(struct lg_sender *sender, struct kt_err *err);
/* Whether a request for this broker would only wait behind others. */
bool lg_sender_has_queue(const struct lg_sender *sender, int32_t node);
/* Writes the requests that share a write now, and not at the next poll. */
void lg_sender_flush(struct lg_sender *sender);
/* Reads responses, and sends waiting requests. Returns after the first of them, after a change of the connections or
 * routes, and at the latest at `until`. */
void lg_sender_poll(struct lg_sender *sender, int64_t until);
/* Gives up the requests that are waiting, or only those of them that are not blocked. */
void lg_sender_withdraw(struct lg_sender *sender, bool keeps_blocked);
/* After a signal, gives up the requests that are waiting, and waits a moment for the responses in flight. */
void lg_sender_linger(struct lg_sender *sender);
/* Gives up the requests that are waiting or in flight. */
void lg_sender_end(struct lg_sender *sender);

struct lg_backlog {
	int waiting, in_flight;
	int queues;	 /* brokers for which requests wait in lane 0 */
	int connections; /* that are open */
	bool is_connecting;
	int64_t oldest; /* a moment ago, none of them had been due before this time */
};

struct lg_backlog lg_sender_backlog(const struct lg_sender *sender);

#endif
