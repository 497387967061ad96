#include "loadgen/client/routes.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#include "lib/client/retry.h"
#include "lib/client/silence.h"
#include "lib/wire/errors.h"
#include "loadgen/workload/clock.h"
#include "loadgen/client/dial.h"
#include "loadgen/client/dialer.h"
#include "loadgen/client/task.h"

#define DIAL_MS 10000
#define BACKOFF (100 * LG_MS)
#define SILENCE (KC_SILENCE_MS * LG_MS)
#define PROBE_PAUSE_MAX (5 * LG_SECOND)
#define FIRST_DIAL_WAIT (2 * LG_SECOND)

struct lg_lookup {
	struct lg_task task;
	const struct lg_routes *routes;
	struct kw_arena arena;
	const struct kw_MetadataResponse *metadata;
	struct kt_err err;
};

static void end_dialing(struct lg_routes *routes, struct lg_lane *lane)
{
	lg_dialer_retire(lane->dialer, &routes->retired);
	lane->dialer = NULL;
}

static struct lg_lane *lane_of(struct lg_routes *routes,
			       const struct kw_MetadataResponse_MetadataResponseBroker *broker)
{
	struct lg_lane *lane = NULL;

	for (int i = 0; i < routes->nlanes; i++)
		if (routes->lanes[i].node == broker->nodeId)
			lane = &routes->lanes[i];
	if (!lane) {
		if (routes->nlanes == LG_LANES_MAX)
			return NULL;
		lane = &routes->lanes[routes->nlanes++];
		lane->node = broker->nodeId;
	}
	if (lane->dialer && (lane->port != broker->port || !kw_str_is(broker->host, lane->host)))
		end_dialing(routes, lane);
	snprintf(lane->host, sizeof lane->host, "%.*s", broker->host.n, broker->host.s);
	lane->port = broker->port;
	return lane;
}

static void take_leaders(struct lg_routes *routes, const struct kw_MetadataResponse *metadata)
{
	const struct kw_MetadataResponse_MetadataResponseTopic *topic = metadata->topics.v;

	for (int32_t p = 0; p < routes->npartitions; p++)
		routes->leaders[p] = -1;
	for (int32_t b = 0; b < metadata->brokers.n; b++) {
		struct lg_lane *lane = lane_of(routes, &metadata->brokers.v[b]);

		for (int32_t p = 0; lane && p < topic->partitions.n; p++) {
			int32_t index = topic->partitions.v[p].partitionIndex;

			if (topic->partitions.v[p].leaderId == lane->node && index >= 0 && index < routes->npartitions)
				routes->leaders[index] = (int32_t)(lane - routes->lanes);
		}
	}
}

static void look_up(void *arg)
{
	struct lg_lookup *lookup = arg;
	const struct lg_routes *routes = lookup->routes;

	lookup->metadata = lg_look_up(routes->bootstrap, routes->login, routes->topic, kc_now_ms() + DIAL_MS,
				      &lookup->arena, &lookup->err);
}

static void end_lookup(struct lg_routes *routes)
{
	if (!routes->lookup)
		return;
	lg_task_end(&routes->lookup->task);
	kw_arena_fini(&routes->lookup->arena);
	free(routes->lookup);
	routes->lookup = NULL;
}

static int take_lookup(struct lg_routes *routes, struct kt_err *err)
{
	const struct kw_MetadataResponse *metadata = routes->lookup->metadata;

	if (!metadata)
		return kt_fail(err, routes->lookup->err.code, "%s", routes->lookup->err.text);
	if (metadata->topics.n != 1 || metadata->topics.v[0].errorCode)
		return kt_fail(err,
			       metadata->topics.n == 1 ? kc_topic_failure(metadata->topics.v->errorCode) : KT_EPEER,
			       "cannot get the metadata of topic %s: %s", routes->topic,
			       metadata->topics.n == 1 ? kw_error_name(metadata->topics.v[0].errorCode) :
			       "the Metadata response does not list the topic");
	if (metadata->brokers.n > LG_LANES_MAX)
		return kt_fail(err, KT_ELIMIT, "the cluster has more than %d brokers, which is loadgen's limit",
			       LG_LANES_MAX);
	take_leaders(routes, metadata);
	return 0;
}

/* Starts a lookup if one is due, and waits for it at most `wait` ns. Takes the result of one that has ended. */
static int refresh(struct lg_routes *routes, int64_t wait, struct kt_err *err)
{
	int rc;

	if (routes->lookup) {
		wait = 0;
	} else if (routes->stale && lg_now() >= routes->refresh_at) {
		routes->lookup = calloc(1, sizeof *routes->lookup);
		if (!routes->lookup)
			return kt_fail(err, KT_ENOMEM, "out of memory");
		routes->stale = false;
		routes->refresh_at = lg_now() + BACKOFF;
		routes->lookup->routes = routes;
		kw_arena_init(&routes->lookup->arena, 64 << 20);
		lg_task_start(&routes->lookup->task, look_up, routes->lookup, &routes->lookup->err);
	}
	if (!routes->lookup || !lg_task_is_done(&routes->lookup->task, wait))
		return 0;
	rc = take_lookup(routes, err);
	routes->stale |= rc != 0;
	end_lookup(routes);
	return rc;
}

/* Starts to connect unless that is under way, and waits for a new attempt at most `wait` ns. */
static enum lg_dialed dial(struct lg_routes *routes, struct lg_lane *lane, int64_t wait, struct kc_conn **conn,
			   struct kt_err *err)
{
	enum lg_dialed dialed;

	*conn = NULL;
	if (lane->dialer) {
		wait = 0;
	} else if (!(lane->dialer = lg_dialer_new(lane->host, lane->port, LG_CLIENT_ID, routes->login))) {
		kt_fail(err, KT_ENOMEM, "out of memory");
		return LG_DIAL_FAILED;
	}
	dialed = lg_dialer_poll(lane->dialer, wait, conn, err);
	if (dialed != LG_DIAL_PENDING)
		end_dialing(routes, lane);
	return dialed;
}

/* While the broker is silent, the lane stays closed without an error, and its partitions may move. */
static int open_lane(struct lg_routes *routes, struct lg_lane *lane, int64_t wait, struct kt_err *err)
{
	enum lg_dialed dialed = dial(routes, lane, wait, &lane->conn, err);

	routes->stale |= dialed == LG_DIAL_PENDING && routes->nlanes > 1;
	if (!lane->conn)
		return dialed == LG_DIAL_FAILED ? err->code : 0;
	lane->version = kc_version(lane->conn, routes->api_key, routes->version_max);
	if (lane->version < routes->version_min) {
		kc_free(lane->conn);
		lane->conn = NULL;
		return kt_fail(err, KT_EVERSION, "broker %d does not support %s version %d or later, which loadgen "
			       "needs", (int)lane->node,
			       kw_api_name(routes->api_key), routes->version_min);
	}
	return 0;
}

int lg_routes_init(struct lg_routes *routes, const char *bootstrap, const struct kc_login *login, const char *topic,
		   int32_t npartitions, int api_key, int version_min, int version_max, struct kt_err *err)
{
	*routes = (struct lg_routes){
		.bootstrap = bootstrap, .login = login, .topic = topic, .api_key = api_key, .version_min = version_min,
		.version_max = version_max, .npartitions = npartitions, .stale = true,
	};
	routes->leaders = calloc((size_t)npartitions, sizeof *routes->leaders);
	if (!routes->leaders)
		return kt_fail(err, KT_ENOMEM, "out of memory for %d partitions", (int)npartitions);
	for (int32_t p = 0; p < npartitions; p++)
		routes->leaders[p] = -1;
	return 0;
}

int lg_routes_open(struct lg_routes *routes, const char *bootstrap, const struct kc_login *login, const char *topic,
		   int32_t npartitions, int api_key, int version_min, int version_max, struct kt_err *err)
{
	int rc = lg_routes_init(routes, bootstrap, login, topic, npartitions, api_key, version_min, version_max, err);

	if (rc == 0)
		rc = refresh(routes, 2 * DIAL_MS * LG_MS, err);
	for (int32_t p = 0; p < npartitions && rc == 0; p++) {
		struct lg_lane *lane = routes->leaders[p] < 0 ? NULL : &routes->lanes[routes->leaders[p]];
		struct kt_err why = {0};

		if (!lane || lane->conn || lane->retry_at || open_lane(routes, lane, FIRST_DIAL_WAIT, &why) == 0)
			continue;
		if (why.code == KT_ENET || why.code == KT_ECLOSED)   /* it may be restarting */
			lg_lane_close(routes, lane);
		else
			rc = kt_fail(err, why.code, "%s", why.text);
	}
	return rc;
}

void lg_routes_fini(struct lg_routes *routes)
{
	end_lookup(routes);
	for (int i = 0; i < routes->nlanes; i++) {
		end_dialing(routes, &routes->lanes[i]);
		kc_free(routes->lanes[i].conn);
	}
	lg_dialer_free(routes->retired);
	free(routes->leaders);
}

struct lg_lane *lg_routes_lane(struct lg_routes *routes, int32_t partition, struct kt_err *err)
{
	struct lg_lane *lane;

	if ((routes->stale || routes->lookup) && refresh(routes, SILENCE, err)) {
		lane = routes->leaders[partition] < 0 ? NULL : &routes->lanes[routes->leaders[partition]];
		if (!lane || !lane->conn || err->code == KT_ENOMEM)
			return NULL;
		kt_err_init(err);
	}
	if (routes->leaders[partition] < 0) {
		routes->stale = true;
		return NULL;
	}
	lane = &routes->lanes[routes->leaders[partition]];
	if (!lane->conn && lg_now() >= lane->retry_at && open_lane(routes, lane, SILENCE, err))
		lg_lane_close(routes, lane);
	return lane->conn ? lane : NULL;
}

/* A slow broker looks like a hung one, so the connection stays open, and only the metadata or a probe ends the wait. */
enum lg_lane_state lg_lane_watch(struct lg_routes *routes, struct lg_lane *lane, int64_t due)
{
	int64_t now = lg_now(), silence = now - MAX(due, lane->heard_at);
	struct kt_err ignored;
	enum lg_dialed dialed;
	struct kc_conn *probe;

	if (!due || silence < SILENCE) {
		if (lane->dialer)
			end_dialing(routes, lane);
		return LG_LANE_RESPONSIVE;
	}
	kt_err_init(&ignored);
	routes->stale |= routes->nlanes > 1 && !routes->lookup && now >= routes->refresh_at + BACKOFF;
	refresh(routes, 0, &ignored);
	if (now < lane->retry_at)
		return LG_LANE_SILENT;
	dialed = dial(routes, lane, 0, &probe, &ignored);
	kc_free(probe);
	/* A broker that serves the probe is only slow, and frequent probes would add to its load. */
	if (dialed != LG_DIAL_PENDING)
		lane->retry_at = now + (dialed == LG_DIAL_CONNECTED ? MIN(silence, PROBE_PAUSE_MAX) : SILENCE);
	return dialed == LG_DIAL_OVERTAKEN ? LG_LANE_DEAD : LG_LANE_SILENT;
}

void lg_routes_poll(struct lg_routes *routes, int64_t until, lg_lane_fn *readable, void *arg)
{
	struct pollfd fds[LG_LANES_MAX];
	struct lg_lane *lanes[LG_LANES_MAX];
	nfds_t n = 0;
	int64_t wait = until - lg_now();
	struct timespec ts;

	for (int i = 0; i < routes->nlanes; i++) {
		struct lg_lane *lane = &routes->lanes[i];

		if (!lane->conn)
			continue;
		if (kc_has_frame(lane->conn))   /* taken in during a write */
			wait = 0;
		lanes[n] = lane;
		fds[n++] = (struct pollfd){.fd = kc_fd(lane->conn), .events = POLLIN};
	}
	if (wait < 0)
		wait = 0;
	ts = (struct timespec){.tv_sec = wait / LG_SECOND, .tv_nsec = wait % LG_SECOND};
	if (ppoll(fds, n, &ts, NULL) < 0)
		return;
	for (nfds_t i = 0; i < n; i++)
		if (fds[i].revents || kc_has_frame(lanes[i]->conn))
			readable(arg, lanes[i]);
}

int lg_lane_read(struct lg_lane *lane, lg_answer_fn *take, void *arg, struct kt_err *err)
{
	int64_t now = kc_now_ms();
	const uint8_t *p;
	size_t n;
	int rc;

	do {
		rc = kc_read_frame(lane->conn, now, &p, &n, err);
		if (rc == KT_ETIMEOUT)
			return 0;
		lane->heard_at = now * LG_MS;
		if (rc == 0)
			rc = take(arg, lane, p, n, err);
	} while (rc == 0 && kc_has_frame(lane->conn));
	return rc;
}

bool lg_lane_ready(struct lg_routes *routes, struct lg_lane *lane, int in_flight, struct kt_err *err)
{
	if (!kc_reauth_due(lane->conn))
		return true;
	if (in_flight == 0 && kc_log_in(lane->conn, kc_now_ms() + DIAL_MS, err))
		lg_lane_close(routes, lane);
	return in_flight == 0 && lane->conn;
}

void lg_lane_close(struct lg_routes *routes, struct lg_lane *lane)
{
	end_dialing(routes, lane);
	kc_free(lane->conn);
	lane->conn = NULL;
	lane->retry_at = lg_now() + BACKOFF;
	routes->stale = true;
}

void lg_routes_heed(struct lg_routes *routes, int error_code)
{
	if (error_code == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION || kc_error_action(error_code) == KC_ACTION_REFRESH)
		routes->stale = true;
}
