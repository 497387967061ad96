/* Inside control/: the endpoints, without HTTP. */
#ifndef KASSAY_FAKEBROKER_CONTROL_ENDPOINTS_H
#define KASSAY_FAKEBROKER_CONTROL_ENDPOINTS_H

#include <jansson.h>

#include "fakebroker/control/condition.h"
#include "lib/text/json.h"
#include "lib/wire/buf.h"

struct evkeyvalq;

enum { FB_DEFAULT_LIMIT = 100, FB_MAX_WAIT_MS = 30000 };

/* Replaces the cluster by one in its initial state, and frees the old one. */
struct fb_resetter {
	int (*reset)(void *arg, struct kt_err *err);
	void *arg;
};

struct fb_ask {
	struct fb_resetter resetter;
	struct fb_cluster *cluster;
	const char *method;
	char *path;
	struct evkeyvalq *params;  /* of the query */
	struct kt_json body;       /* root NULL if there was none */
};

struct fb_answer {
	int status;                /* HTTP's */
	json_t *json;              /* or NULL and text, or bytes */
	bool is_compact;           /* the JSON is not indented */
	char *text;
	struct kw_buf bytes;
	char file[40];             /* what a browser would call the bytes */
	char allow[40];            /* with 405: the methods that there are */
	/* Or later: when the condition holds, or the time is over. */
	bool wait;
	struct fb_condition condition;
	int64_t timeout_ms;
	/* The list is still empty: ask again when a request is recorded or held, until timeout_ms is over. */
	bool repeat;
};

/* Answers: 404 for an unknown path, 405 for a wrong method, 400 for bad input; errors are {"error": "..."}. */
void fb_endpoint(const struct fb_ask *ask, struct fb_answer *answer);
/* May it call what does not come back soon? Then the thread that answers the others must not be the one that runs
 * it. */
bool fb_endpoint_is_slow(const struct fb_ask *ask);
/* Gives back what the answer holds. */
void fb_answer_drop(struct fb_answer *answer);
/* The answer to a wait that is over. */
void fb_answer_waited(struct fb_answer *answer, bool met);
void fb_answer_error(struct fb_answer *answer, int status, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

/* What "TOPIC/N" names. */
struct fb_partition_path {
	char topic[256];
	int32_t index;
};

/* endpoints.c: as kt_parse_int(), but without a sign. min is not negative. */
int fb_parse_digits(const char *s, int64_t min, int64_t max, int64_t *v, struct kt_err *err);
/* endpoints.c: reads the n bytes; false when they are no such path. */
bool fb_partition_path(const char *rest, size_t n, struct fb_partition_path *path);
/* The answer when there is no such partition. */
void fb_answer_no_partition(const char *rest, size_t n, struct fb_answer *answer);
/* compact.c: POST /v1/partitions/TOPIC/N/compact; rest is what follows /v1/partitions/ */
void fb_post_compact(const struct fb_ask *ask, const char *rest, struct fb_answer *answer);
/* nodes.c: POST /v1/nodes/ID/stop and /v1/nodes/ID/start; rest is what follows /v1/nodes/ */
void fb_post_node(const struct fb_ask *ask, const char *rest, struct fb_answer *answer);
/* Is that what follows, ID/stop or ID/start, whether there is such a node or not? */
bool fb_is_node_path(const char *rest);
/* endpoints.c: for other files with endpoints. */
void fb_answer_err(struct fb_answer *answer, const struct kt_err *err);
/* Reads a number of the query, if it is there. False: the answer says what is wrong with it. */
bool fb_query_int(const struct fb_ask *ask, const char *name, int64_t min, int64_t max, int64_t *v,
		  struct fb_answer *answer);
/* Opens the body, which must be an object. False: the answer says what is wrong with it. */
bool fb_open_body(const struct fb_ask *ask, struct kt_obj *obj, struct kt_err *err, struct fb_answer *answer);
/* faults.c: rules, cluster events and reset. */
typedef void fb_endpoint_fn(const struct fb_ask *ask, const char *rest, struct fb_answer *answer);
fb_endpoint_fn fb_get_rules, fb_put_rule, fb_delete_rule, fb_delete_rules, fb_post_release, fb_post_events,
	fb_post_reset;
/* requests.c: the history and the held requests. */
fb_endpoint_fn fb_get_requests, fb_put_requests, fb_delete_requests;
/* remote_hooks.c */
fb_endpoint_fn fb_put_remote_validators, fb_post_remote_validators, fb_put_remote_observers, fb_post_remote_observers,
	fb_put_hook_frames, fb_post_hooks_sync, fb_delete_hooks;
/* Is the last POST /v1/hooks/sync complete? */
bool fb_remote_hooks_synced(struct fb_cluster *cluster);
/* nodes.c: /v1/advertised-listeners */
fb_endpoint_fn fb_get_advertised, fb_put_advertised;
/* profiling.c */
fb_endpoint_fn fb_put_profile, fb_delete_profile;
/* registry.c */
fb_endpoint_fn fb_get_registry;
/* status.c */
json_t *fb_status_json(struct fb_cluster *cluster);
/* The heap in use, and the part of it that the logs hold. */
json_t *fb_memory_json(struct fb_cluster *cluster);
/* The bootstrap list of each listener, by name. Once the broker serves, the caller holds the cluster's lock. */
json_t *fb_listeners_json(const struct fb_cluster *cluster);
json_t *fb_node_json(struct fb_cluster *cluster, const struct fb_node *node);
/* NULL if there is no such partition. */
json_t *fb_partition_json(struct fb_cluster *cluster, const char *topic, int32_t index);
/* metadata_json.c: the records from an offset on, at most limit, and as bounded as in listing.h. NULL without
 * memory. */
json_t *fb_metadata_json(struct fb_cluster *cluster, int64_t from, int64_t limit);
/* append.c: the body of an append, whose bytes are put behind those of set. 0 or the code in obj->err. */
int fb_append_read(struct kt_obj *obj, struct kw_buf *set, bool *keep_offsets);
/* What fb_log_append_set() made of it: {"firstOffset", "logEndOffset", "batches"}. NULL with err if it refused, without
 * if there is no such partition. */
json_t *fb_append_json(struct fb_cluster *cluster, const char *topic, int32_t index, const struct kw_buf *set,
		       bool keep_offsets, struct kt_err *err);
/* metrics.c: Prometheus text, for free(). NULL without memory. */
char *fb_metrics_text(struct fb_cluster *cluster);

#endif
