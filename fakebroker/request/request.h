/* A request while it is handled, and the table of the APIs that are served. */
#ifndef KASSAY_FAKEBROKER_REQUEST_H
#define KASSAY_FAKEBROKER_REQUEST_H

#include "fakebroker/cluster/cluster.h"
#include "fakebroker/hooks/paths.h"
#include "fakebroker/request/session.h"

struct fb_request;
typedef enum fb_outcome fb_handler(struct fb_request *req);

#define X(key, name, min, max, adv, listeners, by, handler) fb_handler handler;
#include "fakebroker/request/apis.def"
#undef X

enum { FB_ON_BROKER = 1, FB_ON_CONTROLLER = 2 };

/* Who has the answer. A broker forwards what is not answered by the node that it came to (KIP-590). */
enum fb_answered_by {
	FB_BY_NODE,
	FB_BY_CONTROLLER,            /* which has another one while it does not lead */
	FB_BY_LEADER,                /* a controller that does not lead says NOT_CONTROLLER */
};

/* A row of apis.def. */
struct fb_api {
	int16_t key;
	int16_t min, max;            /* versions served */
	int16_t advertised_min;      /* what ApiVersions says; lower than min only for Produce, as in Kafka */
	uint8_t listeners;           /* FB_ON_BROKER | FB_ON_CONTROLLER */
	enum fb_answered_by answered_by;
};

/* NULL if it is not served. */
const struct fb_api *fb_api_find(int api_key);
/* Any API of the schema, with all its versions, served or not; otherwise NULL. */
const struct fb_api *fb_api_known(int api_key);
/* index counts from 0; NULL past the end. */
const struct fb_api *fb_api_at(size_t index);
/* The versions that a release serves, and the least that it advertises: Kafka's, as far as the table handles
 * them; and those of a request's node, which kit.registration.version may cut. */
struct fb_api_versions {
	int16_t min, max, advertised_min;
};
struct fb_api_versions fb_api_versions_in(const struct fb_release *release, const struct fb_api *api);
struct fb_api_versions fb_api_versions_of(const struct fb_request *req, const struct fb_api *api);
/* The same within the cap of a capApiVersions event. */
struct fb_api_versions fb_api_versions_advertised(const struct fb_request *req, const struct fb_api *api);

enum { FB_FEW_PARTITIONS = 4 };

struct fb_request {
	struct fb_cluster *cluster;
	struct fb_conn *conn;
	struct fb_session *session;  /* the connection's */
	struct fb_node *node;        /* whose listener it came to */
	struct fb_frame *frame;
	const struct fb_api *api;
	int version;
	const struct kw_RequestHeader *header;
	const void *body;            /* struct kw_<Api>Request */
	void *response;              /* struct kw_<Api>Response, at its defaults until the handler fills it */
	const struct kw_buf *response_frame; /* while the response is reported, else NULL */
	json_t *applied;             /* Produce: fb_recorder_note_applied(), or NULL */
	void *kept;                  /* what a handler that waits wants to find again, in the arena; NULL at first */
	struct kw_arena arena;
	bool expired;                /* the time of fb_conn_wait() is over */
	bool immediate;              /* Fetch: do not wait, and report every partition of the session */
	bool dry_run;                /* Produce: respond with the results of Kafka's own checks, and change nothing */
	struct fb_injection *injection; /* while a rule acts on it (rules/inject.h), else NULL */
	struct fb_access *access;    /* what the authorizer has decided (access/); NULL without one */
	int64_t received_ns, started_ns;
	int64_t lookups_ms;          /* Produce: when the last round of schema lookups began (produce_schemas.c) */
	int lookup_rounds;
	/* Frames that the response refers to; one reference each goes to the connection. */
	struct fb_frame **frames;
	size_t nframes, capframes;
	/* What observers are told per partition; filled by Produce and Fetch if it is watched. */
	struct kassay_partition *partitions;
	int32_t npartitions;
	uint64_t id;                 /* counts the node's requests */
	int16_t header_version_override; /* -1, or the version to answer in (ApiVersions for a version it
					    does not know) */
	bool watched;                /* the node has observers that look at requests, as of the handler's (last) call */
	bool edited;                 /* the body was changed in place, and differs from the frame */
	bool decided;                /* the response is complete without a backend */
	bool waited;                 /* the handler has asked to wait */
	bool reported;               /* observers and recorder have seen it, or must not */
	bool muted;                  /* it is never answered: fb_request_mute() */
	bool twice;                  /* a mutant sends the answer once more */
	bool last;                   /* the connection ends once it is answered */
	struct kassay_partition few[]; /* FB_FEW_PARTITIONS, not initialised: where partitions are if they fit */
};

/* The address to advertise to this client: that of the listener with the same name as its own, or else of the first.
 * The caller holds the cluster's lock. The host is in the request's arena. */
void fb_request_node_address(struct fb_request *req, const struct fb_node *node, struct kw_str *host, int32_t *port);
void fb_request_broker_address(struct fb_request *req, const struct fb_broker *broker, struct kw_str *host,
			       int32_t *port);

/* Which paths the client may name. */
enum fb_trust fb_request_trust(const struct fb_request *req);

/* Fails the whole request, at the outermost level at which its response has error codes. message may be NULL. */
enum fb_outcome fb_request_fail(struct fb_request *req, int16_t error, const char *message);

/* Remembers frames until the response is sent; takes the references. 0 or KT_ENOMEM (references dropped). */
int fb_request_keep_take(struct fb_request *req, struct fb_frame **frames, size_t n);

/* ---- what a node with kit.imitate.faults does (imitate.c) ---- */

static inline bool fb_request_imitates(const struct fb_request *req)
{
	return atomic_load_explicit(&req->node->imitates, memory_order_relaxed);
}
/* What a handler returns for a request that Kafka never answers: nothing follows, on its connection, until that has
 * been idle for connections.max.idle.ms. */
enum fb_outcome fb_request_mute(struct fb_request *req, enum fb_fault fault);
/* The controller falls over. Under no lock. */
void fb_request_topple(struct fb_request *req, enum fb_fault fault);
/* In place of the handler while the controller does not lead: holds what is to be forwarded to it, fails what it would
 * reject itself, and calls the handler otherwise. */
enum fb_outcome fb_request_lead(struct fb_request *req, fb_handler *handler);

/* ---- what observers are shown (observe.c) ---- */

/* Of a function that is called for observers alone: it stays one, so that bench_observer can tell what it takes. None
 * of them calls another. */
#define FB_OBSERVING __attribute__((noinline))

/* Room for n partitions to show to observers, in place of those before; whoever fills them counts them in
 * req->npartitions. NULL when memory is exhausted. Only for requests that are watched. */
static inline struct kassay_partition *fb_request_partitions(struct fb_request *req, int32_t n)
{
	req->npartitions = 0;
	req->partitions = n <= FB_FEW_PARTITIONS ? req->few
						 : kw_alloc(&req->arena, (size_t)n * sizeof *req->partitions);
	return req->partitions;
}
/* Lists the partitions of a watched Produce or Fetch from its messages, in place of those before (traffic.c). */
void fb_request_list_traffic(struct fb_request *req);

/* Version 15 moved the replica id into replicaState. The field that a version lacks is -1. */
static inline bool fb_fetch_is_from_follower(const struct kw_FetchRequest *body)
{
	return body->replicaId >= 0 || body->replicaState.replicaId >= 0;
}

/* The direction of the records of a Produce, Fetch or ShareFetch request. */
static inline enum kassay_direction fb_request_direction(const struct fb_request *req)
{
	if (req->api->key == KW_API_Produce)
		return KASSAY_PRODUCED;
	if (req->api->key == KW_API_Fetch && fb_fetch_is_from_follower(req->body))
		return KASSAY_REPLICATED;
	return KASSAY_CONSUMED;
}
/* Adds the records of messages of magic 0 and 1 to partition->records, and sets its codec: they have no header that
 * counts them, so each is looked at, and compressed ones are inflated, which is flagged. Returns where the last one
 * ends that is whole. */
size_t fb_partition_count_messages(const struct kw_records *records, struct kassay_partition *partition);
/* Does anybody want to be shown the request before the append (LinkedIn's second callback)? */
static inline bool fb_request_wants_produce(const struct fb_request *req)
{
	return req->watched && atomic_load_explicit(&req->node->wants_produce, memory_order_acquire);
}
FB_OBSERVING void fb_request_observe_produce(struct fb_request *req);
/* fb_exchange.copy_message for a struct fb_request (masked_copy.c). */
void fb_request_copy_message(const void *request, bool is_response, struct fb_message_copy *copy);
/* Shows the request with its response, or without one if it is not replied to. */
FB_OBSERVING void fb_request_observe(struct fb_request *req, bool replied, size_t response_bytes);

/* n elements of an array in the response, at their defaults. */
#define FB_RESPONSE_ARRAY(req, array, st, count) \
	((array).v = kw_new_array(&(st), (count), &(req)->arena), (array).n = (array).v ? (count) : 0, \
	 (array).v != NULL)

/* fb_server_ops.handle and friends. */
enum fb_outcome fb_dispatch(void *arg, struct fb_conn *conn, struct fb_frame *frame, void **state);
enum fb_outcome fb_dispatch_again(void *arg, struct fb_conn *conn, void *state, bool expired);
void fb_dispatch_drop(void *arg, void *state, bool ending);

#endif
