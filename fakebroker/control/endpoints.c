#include "fakebroker/control/endpoints.h"

#include <event2/http.h>
#include <event2/keyvalq_struct.h>
#include <stdarg.h>
#include <stdlib.h>

#include "fakebroker/cluster/memory.h"
#include "fakebroker/cluster/secrets.h"
#include "fakebroker/proxy/proxy.h"
#include "fakebroker/rules/scheduler.h"
#include "fakebroker/control/cpu.h"
#include "fakebroker/control/validators.h"
#include "lib/text/near.h"
#include "lib/text/number.h"
#include "lib/text/secret.h"

enum { MAX_RECORDS = 100000 };
/* The year 5138: sums of two stay far from overflowing. */
static const int64_t MOST_MS = 100000000000000;

void fb_answer_error(struct fb_answer *answer, int status, const char *fmt, ...)
{
	char text[1024];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	kt_mask_message(text, sizeof text);
	json_decref(answer->json);
	answer->status = status;
	answer->json = json_pack("{s:s}", "error", text);
	if (!answer->json)
		answer->json = json_pack("{s:s}", "error",
					 "the request failed; the error message is omitted because it is not "
					 "valid UTF-8");
}

void fb_answer_drop(struct fb_answer *answer)
{
	json_decref(answer->json);
	free(answer->text);
	kw_buf_fini(&answer->bytes);
}

void fb_answer_err(struct fb_answer *answer, const struct kt_err *err)
{
	char line[1024];

	fb_answer_error(answer, err->code == KT_ENOMEM ? 500 : 400, "%s", kt_err_line(err, line, sizeof line));
}

/* Takes what is the answer, or NULL for want of memory. */
static void give_take(struct fb_answer *answer, json_t *json)
{
	if (json)
		answer->json = json;
	else
		fb_answer_error(answer, 500, "out of memory");
}

bool fb_open_body(const struct fb_ask *ask, struct kt_obj *obj, struct kt_err *err, struct fb_answer *answer)
{
	if (!ask->body.root) {
		fb_answer_error(answer, 400, "%s %s needs a body: a JSON object", ask->method, ask->path);
		return false;
	}
	kt_obj_root(obj, &ask->body, err);
	if (err->code)
		fb_answer_err(answer, err);
	return !err->code;
}

int fb_parse_digits(const char *s, int64_t min, int64_t max, int64_t *v, struct kt_err *err)
{
	int code = kt_parse_int(s, min, max, v, err);

	return !code && (*s == '+' || *s == '-') ? kt_fail(err, KT_ETYPE, "must be digits only, not \"%s\"", s) : code;
}

bool fb_query_int(const struct fb_ask *ask, const char *name, int64_t min, int64_t max, int64_t *v,
		  struct fb_answer *answer)
{
	const char *s = evhttp_find_header(ask->params, name);
	struct kt_err err = {0};

	if (!s || fb_parse_digits(s, min, max, v, &err) == 0)
		return true;
	fb_answer_error(answer, 400, "%s: %s", name, err.text);
	return false;
}

/* ---- clock ---- */

static void get_clock(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct fb_clock *clock = ask->cluster->clock;

	(void)rest;
	answer->json = json_pack("{s:I, s:b}", "now", (json_int_t)fb_clock_now(clock), "frozen",
				 fb_clock_frozen(clock));
}

/* Retention and time-outs are judged by the new time before the answer, as if their intervals were over. */
static void post_clock(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct fb_clock *clock = ask->cluster->clock;
	int64_t now = fb_clock_now(clock), by = 0;
	bool frozen = fb_clock_frozen(clock);
	struct kt_err err = {0};
	struct kt_obj obj;

	if (!fb_open_body(ask, &obj, &err, answer))
		return;
	kt_obj_int64(&obj, "now", 0, MOST_MS, &now);
	kt_obj_int64(&obj, "advance", -MOST_MS, MOST_MS, &by);
	kt_obj_bool(&obj, "frozen", &frozen);
	if (kt_obj_done(&obj) == 0 && (now + by < 0 || now + by > MOST_MS))
		kt_obj_fail(&obj, "advance", KT_ERANGE, "would move the broker's clock outside the range of valid "
							"timestamps");
	if (err.code) {
		fb_answer_err(answer, &err);
		return;
	}
	fb_clock_set(clock, now + by, frozen);
	fb_cluster_tick(ask->cluster, true);
	fb_scheduler_clock_moved(ask->cluster->scheduler);
	get_clock(ask, rest, answer);
}

/* ---- waiting ---- */

static void post_wait(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct kt_err err = {0};
	struct kt_obj obj;

	(void)rest;
	if (!fb_open_body(ask, &obj, &err, answer))
		return;
	fb_condition_read(&answer->condition, &obj, ask->cluster);
	answer->timeout_ms = 10000;
	kt_obj_int64(&obj, "timeoutMs", 0, FB_MAX_WAIT_MS, &answer->timeout_ms);
	answer->wait = kt_obj_done(&obj) == 0;
	if (!answer->wait)
		fb_answer_err(answer, &err);
}

void fb_answer_waited(struct fb_answer *answer, bool met)
{
	answer->status = met ? 200 : 408;
	answer->json = json_pack("{s:b}", "met", met);
	json_object_set_new(answer->json, "actual", fb_condition_actual(&answer->condition));
}

/* ---- the rest ---- */

static void get_memory(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	(void)rest;
	answer->json = fb_memory_json(ask->cluster);
}

static void get_status(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	(void)rest;
	answer->json = fb_status_json(ask->cluster);
}

bool fb_partition_path(const char *rest, size_t n, struct fb_partition_path *path)
{
	const char *slash = memrchr(rest, '/', n);
	char digits[24];
	int64_t index;

	if (!slash || (size_t)(slash - rest) >= sizeof path->topic || memchr(rest, '/', (size_t)(slash - rest)))
		return false;
	snprintf(path->topic, sizeof path->topic, "%.*s", (int)(slash - rest), rest);
	snprintf(digits, sizeof digits, "%.*s", (int)(rest + n - slash - 1), slash + 1);
	if (fb_parse_digits(digits, 0, INT32_MAX, &index, NULL) < 0)
		return false;
	path->index = (int32_t)index;
	return true;
}

void fb_answer_no_partition(const char *rest, size_t n, struct fb_answer *answer)
{
	fb_answer_error(answer, 404,
			"there is no partition %.*s; specify an existing partition as /v1/partitions/TOPIC/PARTITION",
			(int)n, rest);
}

static void get_partition(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct fb_partition_path path;
	size_t n = strlen(rest);

	if (fb_partition_path(rest, n, &path))
		answer->json = fb_partition_json(ask->cluster, path.topic, path.index);
	if (!answer->json)
		fb_answer_no_partition(rest, n, answer);
}

static void post_append(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	size_t n = strlen(rest) - strlen("/append");
	bool keep_offsets = false;
	struct fb_partition_path path;
	struct kt_err err = {0};
	struct kw_buf set = {0};
	struct kt_obj obj;

	if (!fb_partition_path(rest, n, &path)) {
		fb_answer_no_partition(rest, n, answer);
		return;
	}
	if (!fb_open_body(ask, &obj, &err, answer))
		return;
	if (fb_append_read(&obj, &set, &keep_offsets) == 0)
		answer->json = fb_append_json(ask->cluster, path.topic, path.index, &set, keep_offsets, &err);
	kw_buf_fini(&set);
	fb_memory_enforce(ask->cluster);
	if (err.code)
		fb_answer_err(answer, &err);
	else if (!answer->json)
		fb_answer_no_partition(rest, n, answer);
}

static void get_observer(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct fb_cluster *cluster = ask->cluster;
	int64_t with_metrics = 1;

	(void)rest;
	if (!fb_query_int(ask, "metrics", 0, 1, &with_metrics, answer))
		return;
	answer->json = json_array();
	for (size_t i = 0; i + 1 < cluster->nnodes; i++) {
		struct fb_observer *observer = fb_node_observer(cluster, &cluster->nodes[i]);
		json_t *one;

		if (!observer)   /* the broker is still starting */
			continue;
		one = with_metrics ? fb_observer_json(observer) : fb_observer_counters_json(observer);
		fb_mask_json(cluster, json_object_get(one, "options"));
		json_object_set_new(one, "node", json_integer(cluster->nodes[i].id));
		json_array_append_new(answer->json, one);
		fb_observer_unref(observer);
	}
}

/* {"NAME.OPTION": text, ...}: NULL without any. What none of the classes would read is refused. */
static const json_t *observer_options(const struct fb_cluster *cluster, const char *classes, struct kt_obj *parent)
{
	struct kt_obj obj;
	const char *name, *text;

	if (!kt_obj_object(parent, "options", &obj))
		return NULL;
	while (kt_obj_each(&obj, &name)) {
		struct kt_err why = {0};

		if (!kt_obj_config(&obj, name, &text))
			break;
		if (classes && fb_observer_has_option(classes, cluster->plugins, name, &why) < 0)
			kt_obj_fail(&obj, name, why.code, "%s", why.text);
	}
	return obj.json;
}

static void put_observer(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	static const char *const modes[] = {"inline", "queued", NULL};
	const char *classes = NULL;
	const json_t *options;
	struct kt_err err = {0};
	struct kt_obj obj;
	int mode = -1;
	int64_t keep = 0;

	/* A wrong parameter must be rejected before the change. */
	if (!fb_query_int(ask, "metrics", 0, 1, &(int64_t){0}, answer) || !fb_open_body(ask, &obj, &err, answer))
		return;
	kt_obj_need(&obj, "classes", NULL);
	kt_obj_str(&obj, "classes", &classes);
	kt_obj_enum(&obj, "mode", modes, &mode);
	kt_obj_int64(&obj, "keep", 1, INT64_MAX, &keep);
	options = observer_options(ask->cluster, classes, &obj);
	if (kt_obj_done(&obj) == 0)
		fb_cluster_observe_kept(ask->cluster, keep, classes, mode < 0 ? NULL : modes[mode], options, &err);
	if (!err.code && ask->cluster->proxy)
		fb_proxy_choose_observer(ask->cluster->proxy, obj.json);
	if (err.code)
		fb_answer_err(answer, &err);
	else
		get_observer(ask, rest, answer);
}

static void get_validators(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	(void)rest;
	answer->json = fb_validators_json(ask->cluster);
}

static void put_validators(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct kt_err err = {0};
	struct kt_obj obj;

	if (!fb_open_body(ask, &obj, &err, answer))
		return;
	if (fb_validators_put(ask->cluster, &obj) < 0)
		fb_answer_err(answer, &err);
	else
		get_validators(ask, rest, answer);
}

static void get_refused(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	struct fb_refused_filter filter = {.topic = evhttp_find_header(ask->params, "topic")};
	int64_t after = 0, limit = FB_DEFAULT_LIMIT;

	(void)rest;
	if (!fb_query_int(ask, "after", 0, INT64_MAX, &after, answer) ||
	    !fb_query_int(ask, "limit", 1, FB_REFUSED_RECORDS, &limit, answer))
		return;
	filter.after = (uint64_t)after;
	filter.newest = !evhttp_find_header(ask->params, "after");
	filter.limit = (size_t)limit;
	give_take(answer, fb_refused_json(ask->cluster->refused, &filter));
}

/* Named as Kafka names the file, by its first offset. */
static void get_segment(struct fb_cluster *cluster, struct fb_answer *answer)
{
	kw_buf_init(&answer->bytes, 0);
	pthread_rwlock_rdlock(&cluster->lock);
	fb_metadata_segment(&cluster->metadata, &answer->bytes);
	snprintf(answer->file, sizeof answer->file, "%020lld.log", (long long)cluster->metadata.start);
	pthread_rwlock_unlock(&cluster->lock);
	fb_mask_metadata_segment(cluster, answer->bytes.p, answer->bytes.n);
	if (answer->bytes.failed)
		fb_answer_error(answer, 500, "%s", kt_strerror(answer->bytes.failed));
}

static void get_metadata_log(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	const char *format = evhttp_find_header(ask->params, "format");
	int64_t from = 0, limit = MAX_RECORDS;

	(void)rest;
	if (!fb_query_int(ask, "from", 0, INT64_MAX, &from, answer) ||
	    !fb_query_int(ask, "limit", 1, MAX_RECORDS, &limit, answer))
		return;
	if (format && strcmp(format, "segment") == 0) {
		get_segment(ask->cluster, answer);
	} else if (format && strcmp(format, "json") != 0) {
		fb_answer_error(answer, 400, "parameter \"format\" must be \"json\" or \"segment\"");
	} else {
		give_take(answer, fb_metadata_json(ask->cluster, from, limit));
	}
}

static void get_metrics(const struct fb_ask *ask, const char *rest, struct fb_answer *answer)
{
	(void)rest;
	answer->text = fb_metrics_text(ask->cluster);
	if (!answer->text)
		fb_answer_error(answer, 500, "out of memory");
}

static bool is_partition(const char *rest)
{
	struct fb_partition_path path;

	return fb_partition_path(rest, strlen(rest), &path);
}

/* A path is a whole one, or with a slash at its end a prefix of what the function gets. With a star it is what begins
 * and ends so, and the function gets what is behind the beginning; it stands in front of that prefix and hides it. */
static const struct endpoint {
	const char *method, *path;
	void (*run)(const struct fb_ask *ask, const char *rest, struct fb_answer *answer);
	const char *params[10];    /* what the query may have; "*" is anything */
	bool slow;                 /* it creates or closes what is a plugin's, or waits for other threads */
	bool (*known)(const char *rest);   /* of a prefix, for other methods: is there such a path? NULL: any is */
} endpoints[] = {
	{"GET",    "/v1/status",      get_status,     {NULL}, false, NULL},
	{"GET",    "/v1/memory",      get_memory,     {NULL}, false, NULL},
	{"GET",    "/v1/cpu",         fb_get_cpu,     {NULL}, false, NULL},
	{"GET",    "/v1/rules",       fb_get_rules,   {NULL}, false, NULL},
	{"GET",    "/v1/rules/",      fb_get_rules,   {NULL}, false, NULL},
	{"PUT",    "/v1/rules/",      fb_put_rule,    {NULL}, false, NULL},
	{"DELETE", "/v1/rules/",      fb_delete_rule, {NULL}, false, NULL},
	{"DELETE", "/v1/rules",       fb_delete_rules, {NULL}, false, NULL},
	{"POST",   "/v1/release",     fb_post_release, {NULL}, false, NULL},
	{"POST",   "/v1/events",      fb_post_events, {NULL}, true, NULL},
	{"POST",   "/v1/reset",       fb_post_reset,  {NULL}, true, NULL},
	{"GET",    "/v1/requests",    fb_get_requests,
	 {"api", "node", "topic", "after", "limit", "bytes", "whole", "held", "rule", "timeoutMs"}, false, NULL},
	{"PUT",    "/v1/requests",    fb_put_requests, {NULL}, false, NULL},
	{"DELETE", "/v1/requests",    fb_delete_requests, {NULL}, false, NULL},
	{"PUT",    "/v1/hooks/validators", fb_put_remote_validators, {NULL}, false, NULL},
	{"POST",   "/v1/hooks/validators", fb_post_remote_validators, {NULL}, false, NULL},
	{"PUT",    "/v1/hooks/observers", fb_put_remote_observers, {NULL}, false, NULL},
	{"POST",   "/v1/hooks/observers", fb_post_remote_observers, {NULL}, false, NULL},
	{"PUT",    "/v1/hooks/frames", fb_put_hook_frames, {NULL}, false, NULL},
	{"POST",   "/v1/hooks/sync",  fb_post_hooks_sync, {NULL}, false, NULL},
	{"DELETE", "/v1/hooks",       fb_delete_hooks, {NULL}, false, NULL},
	{"POST",   "/v1/wait",        post_wait,      {NULL}, false, NULL},
	{"POST",   "/v1/nodes/",      fb_post_node,   {NULL}, true, fb_is_node_path},
	{"GET",    "/v1/advertised-listeners", fb_get_advertised, {NULL}, false, NULL},
	{"PUT",    "/v1/advertised-listeners", fb_put_advertised, {NULL}, true, NULL},
	{"GET",    "/v1/clock",       get_clock,      {NULL}, false, NULL},
	{"POST",   "/v1/clock",       post_clock,     {NULL}, false, NULL},
	{"POST",   "/v1/partitions/*/append", post_append, {NULL}, false, NULL},
	{"POST",   "/v1/partitions/*/compact", fb_post_compact, {NULL}, true, NULL},
	{"GET",    "/v1/partitions/", get_partition,  {NULL}, false, is_partition},
	{"GET",    "/v1/observer",    get_observer,   {"metrics"}, false, NULL},
	{"PUT",    "/v1/observer",    put_observer,   {"metrics"}, true, NULL},
	{"GET",    "/v1/validators",  get_validators, {NULL}, false, NULL},
	{"PUT",    "/v1/validators",  put_validators, {NULL}, true, NULL},
	{"GET",    "/v1/validators/refused", get_refused, {"topic", "after", "limit"}, false, NULL},
	{"PUT",    "/v1/profile",     fb_put_profile, {NULL}, true, NULL},
	{"DELETE", "/v1/profile",     fb_delete_profile, {NULL}, true, NULL},
	{"GET",    "/v1/metadata-log", get_metadata_log, {"from", "limit", "format"}, false, NULL},
	{"GET",    "/registry/",      fb_get_registry, {"*"}, false, NULL},
	{"GET",    "/metrics",        get_metrics,    {NULL}, false, NULL},
};

enum { NPARAMS = sizeof endpoints[0].params / sizeof endpoints[0].params[0] };

/* Where the rest begins; NULL if it is another path. */
static const char *rest_of(const struct endpoint *e, const char *path)
{
	const char *star = strchr(e->path, '*');
	size_t n = star ? (size_t)(star - e->path) : strlen(e->path), tail = star ? strlen(star + 1) : 0,
	       all = strlen(path);

	if (strncmp(path, e->path, n) != 0 || all < n + tail)
		return NULL;
	if (star)
		return strcmp(path + all - tail, star + 1) == 0 ? path + n : NULL;
	return e->path[n - 1] == '/' || all == n ? path + n : NULL;
}

static bool know_params(const struct endpoint *e, const struct fb_ask *ask, struct fb_answer *answer)
{
	const struct evkeyval *param;
	struct kt_near near;
	bool known;

	for (param = ask->params->tqh_first; param; param = param->next.tqe_next) {
		known = false;
		kt_near_init(&near, param->key);
		for (int i = 0; i < NPARAMS && e->params[i]; i++) {
			known |= strcmp(param->key, e->params[i]) == 0 || strcmp(e->params[i], "*") == 0;
			kt_near_offer(&near, e->params[i]);
		}
		if (known)
			continue;
		fb_answer_error(answer, 400, "%s %s has no parameter \"%s\"%s%s%s", e->method, e->path, param->key,
				near.best ? "; did you mean \"" : "", near.best ? near.best : "",
				near.best ? "\"?" : "");
		return false;
	}
	return true;
}

/* The endpoint of method and path. NULL: methods gets those that the path has, "" = there is no such path. */
static const struct endpoint *find(const struct fb_ask *ask, const char **rest, char *methods, size_t size)
{
	bool hides = false;
	size_t n = 0;

	*methods = '\0';
	for (size_t i = 0; i < sizeof endpoints / sizeof endpoints[0]; i++) {
		const struct endpoint *e = &endpoints[i];

		*rest = rest_of(e, ask->path);
		if (!*rest || (hides && !strchr(e->path, '*')))
			continue;
		if (strcmp(ask->method, e->method) == 0)
			return e;
		if (e->known && !e->known(*rest))
			continue;
		hides = strchr(e->path, '*');
		n += (size_t)snprintf(methods + n, size - n, "%s%s", n ? ", " : "", e->method);
	}
	return NULL;
}

bool fb_endpoint_is_slow(const struct fb_ask *ask)
{
	char methods[sizeof((struct fb_answer *)NULL)->allow];
	const struct endpoint *e;
	const char *rest;

	e = find(ask, &rest, methods, sizeof methods);
	return e && e->slow;
}

/* Paths are near that differ in their last part only. */
static void answer_no_path(const struct fb_ask *ask, struct fb_answer *answer)
{
	const char *slash = strrchr(ask->path, '/');
	size_t parent = slash ? (size_t)(slash + 1 - ask->path) : 0;
	struct kt_near near;

	kt_near_init(&near, ask->path + parent);
	for (size_t i = 0; i < sizeof endpoints / sizeof endpoints[0]; i++) {
		const char *path = endpoints[i].path, *star = strchr(path, '*'), *name = strrchr(path, '/') + 1;
		size_t n = (size_t)((star ? star : name) - path);

		if (*name && (star ? parent > n : parent == n) && strncmp(ask->path, path, n) == 0)
			kt_near_offer(&near, name);
	}
	if (near.best)
		fb_answer_error(answer, 404, "the control API has no path %s; did you mean %.*s%s?",
				ask->path, (int)parent,
				ask->path, near.best);
	else
		fb_answer_error(answer, 404, "the control API has no path %s", ask->path);
}

static bool needs_local_state(const struct endpoint *e)
{
	static const char *const prefixes[] = {"/v1/events", "/v1/reset", "/v1/nodes/", "/v1/clock", "/v1/partitions/",
					       "/v1/metadata-log"};

	for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
		if (strncmp(e->path, prefixes[i], strlen(prefixes[i])) == 0)
			return true;
	return false;
}

void fb_endpoint(const struct fb_ask *ask, struct fb_answer *answer)
{
	const char *rest;
	const struct endpoint *e = find(ask, &rest, answer->allow, sizeof answer->allow);

	if (e) {
		answer->allow[0] = '\0';
		if (ask->cluster->proxy && needs_local_state(e))
			fb_answer_error(answer, 409, "%s is " FB_NOT_IN_PROXY, ask->path);
		else if (know_params(e, ask, answer))
			e->run(ask, rest, answer);
		if (e->run != fb_post_reset)   /* which frees ask->cluster */
			fb_mask_json(ask->cluster, answer->json);
	} else if (answer->allow[0]) {
		fb_answer_error(answer, 405, "%s does not support %s; it supports "
				"%s", ask->path, ask->method, answer->allow);
	} else {
		answer_no_path(ask, answer);
	}
}
