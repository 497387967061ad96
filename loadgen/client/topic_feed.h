/* The common part of the feeds that work on one topic: its leaders, and a sender with one connection to each of them.
 * That connection keeps the order of each partition's requests. */
#ifndef KASSAY_LOADGEN_TOPIC_FEED_H
#define KASSAY_LOADGEN_TOPIC_FEED_H

#include "loadgen/client/roles.h"
#include "loadgen/client/sender.h"

struct lg_topic_spec {
	const struct lg_feed_ops *ops; /* `lose`, `suspect` and `tick` must be the functions below */
	/* The feed's own `lose`, which is also called for a failed lookup. */
	void (*lose)(struct lg_feed *feed, bool was_open, const struct kt_err *cause);
	const char *bootstrap, *topic;
	const struct kc_login *login;
	int32_t npartitions;
	enum lg_api api;
	int16_t oldest, newest; /* versions of it that the feed can use */
	int in_flight;		/* on each connection */
	bool is_one_way;
	double rate; /* 0: none */
};

/* It must be the first member of its feed, and start as zeroes. */
struct lg_topic_feed {
	struct lg_feed feed;
	struct kw_str topic;
	struct lg_roles roles;
	struct lg_sender *sender;
	struct kt_err fatal; /* ends the sending */

	/* private */
	struct lg_topic_spec spec;
	int16_t oldest[LG_APIS];
	struct lg_window window;
	int32_t *doubted;   /* by partition: the leader that has returned an error since the last lookup, or -1 */
	int64_t doubted_at; /* the first of them did; 0 if there is none */
	int nleaders;	    /* brokers that led a partition at the last lookup */
	bool is_starting, has_had_several; /* brokers */
};

/* Connects to nothing yet. lg_topic_feed_fini() may be called whatever the outcome. */
int lg_topic_feed_init(struct lg_topic_feed *base, const struct lg_topic_spec *spec, struct kt_err *err);
void lg_topic_feed_fini(struct lg_topic_feed *base);

/* These set `fatal`, and return its code. */
/* Creates the sender, which looks up the leaders and connects in the background. `beside` may be NULL. */
int lg_topic_feed_start(struct lg_topic_feed *base, struct lg_sender *beside);
/* The same, but it waits for the leaders, and a moment for their connections. It fails unless a failure may pass. */
int lg_topic_feed_connect(struct lg_topic_feed *base);
/* Gives up all requests, and frees the sender. Another one can be started. */
void lg_topic_feed_stop(struct lg_topic_feed *base);

/* Sets the exchange's API and version. */
static inline void lg_topic_feed_pick_version(const struct lg_topic_feed *base, struct lg_exchange *exchange,
					      const int16_t *newest)
{
	exchange->api = base->spec.api;
	exchange->version = newest[exchange->api] < base->spec.newest ? newest[exchange->api] : base->spec.newest;
}

/* Whether requests wait for every leader. Further ones could then only lengthen the queues. */
bool lg_topic_feed_is_saturated(const struct lg_topic_feed *base);
/* Follows a partition's error code in the response of a broker. */
void lg_topic_feed_heed(struct lg_topic_feed *base, int32_t partition, int32_t node, int code);

/* For the feed's operations. The route is the leader of the exchange's slot. */
int32_t lg_topic_feed_route(struct lg_feed *feed, const struct lg_exchange *exchange);
void lg_topic_feed_lose(struct lg_feed *feed, bool was_open, const struct kt_err *cause);
void lg_topic_feed_suspect(struct lg_feed *feed, int32_t node);
bool lg_topic_feed_tick(struct lg_feed *feed, int64_t now);

#endif
