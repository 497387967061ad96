/* The contract between the sender and its feed. The feed decides which requests there are, where they belong and what
 * their responses mean. The sender owns the connections and the clock. */
#ifndef KASSAY_LOADGEN_FEED_H
#define KASSAY_LOADGEN_FEED_H

#include "lib/client/cluster.h"
#include "lib/wire/buf.h"
#include "loadgen/workload/workload.h"

/* Routes that are no broker ids. */
enum {
	LG_NO_ROUTE = -1, /* not yet; a request in flight may still be at the right broker */
	LG_ANY_BROKER = -2,
	LG_VACANT = -3,	  /* no broker has the role */
	LG_OBSOLETE = -4, /* the request is no longer needed, and is given up unless it is in flight */
};
/* How long a request waits for a connection, and a connection for a response. */
enum { LG_REQUEST_TIMEOUT_MS = 30000 };
/* Replaces that timeout for a silent broker that has lost a request's role. */
enum { LG_DEPOSED_TIMEOUT_MS = 4000 };
enum { LG_CLIENT_ID_SIZE = 64 };

/* What a workload's request has for one partition. */
struct lg_part {
	void *subject;
	int64_t offset;
};

/* A request, from the time at which it is due until its response. */
struct lg_exchange {
	struct lg_exchange *next;
	int64_t intended, sent; /* ns of lg_now(); sent is 0 while it waits */
	bool was_held;		/* it had to wait */
	bool was_blocked;	/* for a route or for a broker that was down, and not only behind other requests */
	bool is_blocked;	/* the same, when it has timed out without being sent */
	int32_t node, correlation;
	uint64_t serial; /* in the order of the offers */

	/* set by the feed */
	enum lg_api api;
	int version;
	int32_t lane;	      /* see sender.h */
	bool is_background;   /* nobody waits for it: it is neither in the backlog nor in a window's latencies */
	bool has_failed;      /* its response has an error */
	bool ends_connection; /* the connection is replaced after the response */
	int32_t wait_ms;      /* for which the broker may hold the request, which is no silence */
	int32_t throttle_ms;  /* of the response; the connection's timeout starts after it */
	int32_t slot;	      /* the partition whose leader gets it */
	int64_t offset;	      /* from which it fetches that partition */
	void *context;
	/* a workload's */
	const struct lg_request_type *type;
	struct lg_source *source; /* NULL unless it is an arrival of the schedule */
	struct lg_client *client;
	int32_t nparts;
	struct lg_part *parts; /* the sender keeps this memory for later exchanges */
	size_t part_capacity;
};

/* When to close a silent connection, and give up its requests. A slow broker looks like a hung one, so this depends on
 * whether the requests can be repeated, or may have an unknown outcome. */
struct lg_patience {
	int timeout_ms;
	int deposed_ms;	    /* if one of the requests now belongs to another broker */
	bool drops_ignored; /* at once, if probes show that the broker is back but ignores its old connections */
};

struct lg_feed;
struct lg_exchange_queue;

struct lg_feed_ops {
	/* Follows an offer: submits the requests that this arrival of the schedule causes. Each role has its own
	 * position in the feed's sequence. */
	void (*arrive)(struct lg_feed *feed, int role, int64_t intended);
	/* Instead, if each arrival is one request: decides what it is. */
	void (*choose)(struct lg_feed *feed, int role, struct lg_exchange *exchange);
	/* A broker id, or one of the routes above. It is asked again when `epoch` has changed. */
	int32_t (*route)(struct lg_feed *feed, const struct lg_exchange *exchange);
	/* Appends the frame. `newest` has the broker's newest version of each of the LG_APIS. */
	int (*put)(struct lg_feed *feed, struct lg_exchange *exchange, const int16_t *newest, struct kw_buf *out,
		   struct kt_err *err);
	/* Checks a response. KT_EPEER ends the sending. After any other error, `fail` is called too. */
	int (*take)(struct lg_feed *feed, struct lg_exchange *exchange, struct kw_slice frame, int64_t now,
		    struct kt_err *err);

	/* The others may be NULL. */
	/* Called before `put`. Returns the queue in which the request is to wait for lg_sender_release(), or NULL. */
	struct lg_exchange_queue *(*hold)(struct lg_feed *feed, const struct lg_exchange *exchange);
	/* Called after responses, which is the time to submit the requests that follow from them. */
	void (*follow_up)(struct lg_feed *feed);
	/* This request and those that follow it by `next` share a write, which begins now. `sent` has its final value.
	 */
	void (*write)(struct lg_feed *feed, struct lg_exchange *first);
	/* The request will get no response. Without a cause, it was given up on purpose. One that was never sent, and
	 * has the cause KT_ELIMIT, only waited behind others. */
	void (*fail)(struct lg_feed *feed, struct lg_exchange *exchange, const struct kt_err *cause);
	/* Requests are waiting for a broker that is silent or cannot be reached. */
	void (*suspect)(struct lg_feed *feed, int32_t node);
	/* The request is blocked, or is in flight to a silent broker that has lost its role. This may be repeated. */
	void (*stall)(struct lg_feed *feed, const struct lg_exchange *exchange);
	/* A connection could not be opened, or an open one has failed. `fail` follows for each of its requests. */
	void (*lose)(struct lg_feed *feed, bool was_open, const struct kt_err *cause);
	/* The default is LG_REQUEST_TIMEOUT_MS and LG_DEPOSED_TIMEOUT_MS, without probes. */
	void (*adjust_patience)(struct lg_feed *feed, struct lg_patience *patience);
	/* Called between requests. Returns true while it has work in the background. */
	bool (*tick)(struct lg_feed *feed, int64_t now);
	/* Names the client that opens a connection of this lane. */
	void (*name_client)(const struct lg_feed *feed, int32_t lane, char id[LG_CLIENT_ID_SIZE]);
	/* The last check of a window, when nothing is in flight. */
	int (*settle)(struct lg_feed *feed, struct kt_err *err);
};

struct lg_feed {
	const struct lg_feed_ops *ops;
	const struct kc_node *brokers;
	int nbrokers;
	uint32_t epoch;	 /* changes with the brokers and routes */
	int deferred;	 /* arrivals for which it has yet to submit a request; they count as waiting */
	int64_t tick_at; /* if not 0, the latest time for the next tick */
};

/* Appends the frame of a request, with the exchange's API, version and correlation id. */
int lg_exchange_encode(const struct lg_exchange *exchange, struct kw_str client_id, const void *request,
		       struct kw_buf *out, struct kt_err *err);
/* Resets the arena, and decodes the exchange's response into it. NULL after a failure. */
void *lg_exchange_decode(const struct lg_exchange *exchange, struct kw_slice frame, struct kw_arena *arena,
			 struct kt_err *err);

struct lg_exchange_queue {
	struct lg_exchange *first, *last;
	int n;
};

static inline void lg_exchange_push(struct lg_exchange_queue *queue, struct lg_exchange *exchange)
{
	exchange->next = NULL;
	*(queue->n++ > 0 ? &queue->last->next : &queue->first) = exchange;
	queue->last = exchange;
}

/* NULL if the queue is empty. */
static inline struct lg_exchange *lg_exchange_pop(struct lg_exchange_queue *queue)
{
	struct lg_exchange *exchange = queue->first;

	if (exchange) {
		queue->first = exchange->next;
		queue->n--;
	}
	return exchange;
}

#endif
