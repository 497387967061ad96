/* The contract between the sender and its feed. The feed decides which requests there are, where they belong and what
 * their responses mean. The sender owns the connections and the clock. */
#ifndef KASSAY_LOADGEN_FEED_H
#define KASSAY_LOADGEN_FEED_H

#include "lib/client/cluster.h"
#include "lib/wire/buf.h"
#include "loadgen/workload/workload.h"

/* Routes that are no broker ids. */
enum { LG_NO_ROUTE = -1, LG_ANY_BROKER = -2 };
/* How long a request waits for a connection, and a connection for a response. */
enum { LG_REQUEST_TIMEOUT_MS = 30000 };
enum { LG_CLIENT_ID_SIZE = 64 };

/* A batch of a Produce request. */
struct lg_sent_batch {
	int32_t slot; /* the partition, numbered through all topics */
	int32_t records, bytes;
	int64_t sequence; /* of the first record, in a verified load */
};

/* A request, from the time at which it is due until its response. */
struct lg_exchange {
	struct lg_exchange *next;
	int64_t intended, sent; /* ns of lg_now(); sent is 0 while it waits */
	bool was_held;		/* it had to wait */
	bool was_blocked;	/* for a route or for a broker that was down, and not only behind other requests */
	int32_t node, correlation;

	/* set by the feed */
	enum lg_api api;
	int version;
	bool has_failed;      /* its response has an error */
	bool ends_connection; /* the connection is replaced after the response */
	struct lg_source *source;
	struct lg_client *client;
	int32_t slot; /* the partition whose leader gets it */
	int32_t nbatches;
	struct lg_sent_batch *batches; /* the sender keeps this memory for later exchanges */
	size_t batch_capacity;
};

struct lg_feed;

struct lg_feed_ops {
	/* Decides what the next request is. Each role has its own position in the feed's sequence. */
	void (*choose)(struct lg_feed *feed, int role, struct lg_exchange *exchange);
	/* A broker id, LG_ANY_BROKER or LG_NO_ROUTE. It is asked again when `epoch` has changed. */
	int32_t (*route)(struct lg_feed *feed, const struct lg_exchange *exchange);
	/* Appends the frame. `newest` has the broker's newest version of each of the LG_APIS. */
	int (*put)(struct lg_feed *feed, struct lg_exchange *exchange, const int16_t *newest, struct kw_buf *out,
		   struct kt_err *err);
	/* Checks a response. KT_EPEER ends the sending. After any other error, `fail` is called too. */
	int (*take)(struct lg_feed *feed, struct lg_exchange *exchange, struct kw_slice frame, int64_t now,
		    struct kt_err *err);

	/* The others may be NULL. */
	/* The request will get no response. Without a cause, it was given up on purpose. One that was never sent, and
	 * has the cause KT_ELIMIT, only waited behind others. */
	void (*fail)(struct lg_feed *feed, struct lg_exchange *exchange, const struct kt_err *cause);
	/* Requests are waiting for a broker that is silent or cannot be reached. */
	void (*suspect)(struct lg_feed *feed, int32_t node);
	/* Called between requests. Returns true while it has work in the background. */
	bool (*tick)(struct lg_feed *feed, int64_t now);
	/* Names the client of a connection that replaces another. */
	void (*name_successor)(struct lg_feed *feed, char id[LG_CLIENT_ID_SIZE]);
	/* The last check of a window, when nothing is in flight. */
	int (*settle)(struct lg_feed *feed, struct kt_err *err);
};

struct lg_feed {
	const struct lg_feed_ops *ops;
	const struct kc_node *brokers;
	int nbrokers;
	uint32_t epoch; /* changes with the brokers and routes */
};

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
