/* The feed of a workload: chooses, routes and encodes its requests. */
#include <sys/param.h>

#include "loadgen/traffic/internal.h"
#include "loadgen/workload/clock.h"

/* How long the metadata may lag behind a broker that denies a role. */
enum { MOVE_MS = 2000 };

const int16_t lg_oldest_versions[LG_APIS] = {
	[LG_PRODUCE] = 3,    [LG_FETCH] = 4,	    [LG_COMMIT] = 2,
	[LG_METADATA] = 4,   [LG_LIST_OFFSETS] = 1, [LG_DESCRIBE_CONFIGS] = 1,
	[LG_JOIN_GROUP] = 4, [LG_OFFSET_FETCH] = 1, [LG_TXN_COMMIT] = 3,
};

/* Where Java 4.4 stays below the newest version: later ones are for brokers, or for two-phase commits. */
static const int16_t client_limits[LG_APIS] = {[LG_ADD_PARTITIONS] = 3, [LG_INIT_PRODUCER_ID] = 5};
/* Later versions imply the transaction protocol of KIP-890. */
static const int16_t explicit_limits[LG_APIS] = {[LG_PRODUCE] = 11, [LG_TXN_COMMIT] = 4, [LG_END_TXN] = 4};

/* ---- choosing ---- */

/* Steps of the golden ratio keep the shares nearly exact in any short run of requests, so that A and B get the same
 * mix. Random choices would add to the noise. */
static struct lg_source *next_source(struct lg_traffic *traffic, uint64_t *phase)
{
	struct lg_source *source = traffic->sources;
	double at = (double)(*phase += UINT64_C(0x9e3779b97f4a7c15)) * 0x1p-64;

	while (source < traffic->sources + traffic->nsources - 1 && at >= source->until)
		source++;
	return source;
}

static int32_t draw(struct lg_traffic *traffic, int32_t n)
{
	return (int32_t)((lg_random(&traffic->random) >> 32) * (uint64_t)n >> 32);
}

/* A leader's JoinGroup would start a rebalance, so the next follower sends it. */
static struct lg_client *next_client(struct lg_traffic *traffic, const struct lg_source *source)
{
	int i = draw(traffic, source->nclients);

	while (source->api == LG_JOIN_GROUP && !source->clients[i].is_follower)
		i = (i + 1) % source->nclients;
	return &source->clients[i];
}

/* If the clients are too few to write to all topics at once, they take the others in turn. A partition whose write has
 * failed comes first, as in a client's retry, because its outage lasts until its next acknowledgement. */
static int32_t produce_slot(struct lg_traffic *traffic, const struct lg_exchange *exchange)
{
	const struct lg_workload *workload = traffic->workload;
	int32_t reach = exchange->source->nclients * exchange->source->class->topics;
	int32_t skip = draw(traffic, (workload->topics + reach - 1) / reach) * reach;
	int32_t failed = traffic->failed.n > 0 ? lg_failed_slot_take(&traffic->failed, lg_now()) : -1;

	if (failed >= 0)
		return failed;
	return lg_client_topic(traffic, exchange->client, skip) * workload->partitions +
	       draw(traffic, workload->partitions);
}

/* -1 unless the request goes to a leader. */
static int32_t choose_slot(struct lg_traffic *traffic, const struct lg_exchange *exchange)
{
	const struct lg_client *client = exchange->client;

	if (exchange->api == LG_PRODUCE && !client->transactor)
		return produce_slot(traffic, exchange);
	if (exchange->api == LG_PRODUCE)
		return lg_assigned_slot(traffic, client->assigned);
	if (exchange->api == LG_FETCH)
		return lg_assigned_slot(traffic, &client->assigned[draw(traffic, client->nassigned)]);
	if (exchange->api == LG_LIST_OFFSETS)
		return client->first_topic * traffic->workload->partitions +
		       draw(traffic, traffic->workload->partitions);
	return -1;
}

/* A cycle whose clients all wait gives its turn to another source. Every workload has a source without a cycle. */
static void choose_client(struct lg_traffic *traffic, int role, struct lg_exchange *exchange)
{
	struct lg_source *source = next_source(traffic, &traffic->phases[role]);

	while (source->cycle && !lg_cycle_idle_client(source))
		source = &traffic->sources[(source - traffic->sources + 1) % traffic->nsources];
	exchange->source = source;
	exchange->client = source->cycle ? lg_cycle_idle_client(source) : next_client(traffic, source);
	if (source->api == LG_HEARTBEAT)
		exchange->client->has_beaten = true;
}

static void choose(struct lg_feed *feed, int role, struct lg_exchange *exchange)
{
	struct lg_traffic *traffic = lg_traffic_of(feed);
	int reconnect_every = traffic->workload->reconnect_every;
	const struct lg_source *source;

	exchange->source = &traffic->keep_alive;
	exchange->client = lg_groups_idle_member(traffic);
	if (!exchange->client)
		choose_client(traffic, role, exchange);
	source = exchange->source;
	exchange->api = source->cycle ? lg_cycle_step(source, exchange->client).api : source->api;
	exchange->slot = choose_slot(traffic, exchange);
	if (source->cycle)
		exchange->client->is_waiting = true;
	traffic->requests[role]++;
	exchange->ends_connection = reconnect_every > 0 && traffic->requests[role] % reconnect_every == 0;
}

/* ---- routing ---- */

struct lg_coordinator *lg_exchange_coordinator(const struct lg_exchange *exchange)
{
	switch (exchange->api) {
	case LG_COMMIT:
	case LG_HEARTBEAT:
	case LG_JOIN_GROUP:
	case LG_SYNC_GROUP:
	case LG_LEAVE_GROUP:
	case LG_OFFSET_FETCH:
	case LG_DESCRIBE_GROUPS:
	case LG_TXN_COMMIT:
		return exchange->client->group->coordinator;
	case LG_INIT_PRODUCER_ID:
	case LG_ADD_PARTITIONS:
	case LG_ADD_OFFSETS:
	case LG_END_TXN:
		return exchange->source->cycle ? exchange->client->transactor->coordinator : NULL;
	default:
		return NULL;
	}
}

/* A group's requests wait while it forms again. */
static int32_t route(struct lg_feed *feed, const struct lg_exchange *exchange)
{
	const struct lg_coordinator *coordinator;

	if (exchange->slot >= 0)
		return lg_traffic_of(feed)->roles.leaders[exchange->slot];
	coordinator = lg_exchange_coordinator(exchange);
	if (!coordinator)
		return LG_ANY_BROKER;
	if (coordinator->route.role == KC_GROUP_COORDINATOR && exchange->client->group->state != LG_GROUP_STABLE)
		return LG_NO_ROUTE;
	return coordinator->node;
}

void lg_traffic_publish_roles(struct lg_traffic *traffic)
{
	traffic->feed.brokers = traffic->roles.brokers;
	traffic->feed.nbrokers = traffic->roles.nbrokers;
	traffic->feed.epoch++;
}

int lg_traffic_refresh(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err)
{
	for (int i = 0; i < traffic->roles.ncoordinators; i++)
		traffic->roles.coordinators[i].is_doubted = true;
	lg_roles_await(&traffic->roles, deadline, err);
	lg_traffic_publish_roles(traffic);
	return err->code;
}

static void suspect(struct lg_feed *feed, int32_t node)
{
	struct lg_traffic *traffic = lg_traffic_of(feed);

	/* In a measurement, a slow plugin must not cause further requests. */
	if (traffic->load)
		lg_roles_suspect(&traffic->roles, node);
}

/* The requests on an ignored connection get an unknown outcome, which the phase must allow. */
static void adjust_patience(struct lg_feed *feed, struct lg_patience *patience)
{
	const struct lg_load *load = lg_traffic_of(feed)->load;

	patience->drops_ignored = load && load->phase->allowed.retriable;
}

static bool tick(struct lg_feed *feed, int64_t now)
{
	struct lg_traffic *traffic = lg_traffic_of(feed);

	if (lg_roles_tick(&traffic->roles, now))
		lg_traffic_publish_roles(traffic);
	if (lg_groups_tick(traffic, now))
		feed->epoch++;
	return traffic->roles.is_stale || traffic->roles.is_looking || traffic->forming;
}

/* A broker that denies a role is right only if the role has moved. */
static int settle(struct lg_feed *feed, struct kt_err *err)
{
	struct lg_traffic *traffic = lg_traffic_of(feed);

	for (int64_t deadline = kc_now_ms() + MOVE_MS; traffic->denial.code && !err->code;) {
		lg_traffic_refresh(traffic, kc_now_ms() + LG_REQUEST_TIMEOUT_MS, err);
		if (traffic->roles.fingerprint != traffic->denied_fingerprint)
			kt_err_init(&traffic->denial);
		else if (kc_now_ms() >= deadline)
			kt_fail(err, traffic->denial.code, "%s", traffic->denial.text);
		else
			lg_pause(50 * LG_MS);
	}
	return err->code;
}

/* ---- encoding ---- */

static int choose_version(const struct lg_traffic *traffic, const struct lg_exchange *exchange, int newest)
{
	enum lg_api api = exchange->api;
	int limit = client_limits[api];

	if (!limit && exchange->client->transactor && !traffic->has_kip890)
		limit = explicit_limits[api];
	return limit ? MIN(limit, newest) : newest;
}

static struct kw_str client_id(const struct lg_traffic *traffic, const struct lg_client *client,
			       char id[LG_CLIENT_ID_SIZE])
{
	size_t n = strnlen(traffic->spec.client_id, LG_CLIENT_ID_SIZE - sizeof client->suffix);

	memcpy(id, traffic->spec.client_id, n);
	memcpy(id + n, client->suffix, sizeof client->suffix);
	return kw_str(id);
}

static int put(struct lg_feed *feed, struct lg_exchange *exchange, const int16_t *newest, struct kw_buf *out,
	       struct kt_err *err)
{
	static lg_builder *const builders[] = {lg_build_produce,   lg_build_fetch,    lg_build_commit,
					       lg_build_heartbeat, lg_build_metadata, lg_build_rare};
	struct lg_traffic *traffic = lg_traffic_of(feed);
	int key = lg_api_keys[exchange->api], version = choose_version(traffic, exchange, newest[exchange->api]);
	char id[LG_CLIENT_ID_SIZE];
	lg_builder *build = exchange->source->cycle ? lg_cycle_step(exchange->source, exchange->client).build
						    : builders[MIN(exchange->api, LG_FIRST_RARE)];
	const void *request;

	if (version < lg_oldest_versions[exchange->api])
		return kt_fail(err, KT_EVERSION, "the workload needs %s v%d or later, which broker %d does not support",
			       kw_api_name(key), lg_oldest_versions[exchange->api], (int)exchange->node);
	exchange->version = version;
	kw_arena_reset(&traffic->scratch);
	request = build(traffic, exchange);
	if (!request)
		return kt_fail(err, KT_ENOMEM, "out of memory for a %s request", kw_api_name(key));
	return lg_exchange_encode(exchange, client_id(traffic, exchange->client, id), request, out, err);
}

static void count_sent(struct lg_feed *feed, struct lg_exchange *first)
{
	struct lg_load *load = lg_traffic_of(feed)->load;

	for (const struct lg_exchange *exchange = first; load && exchange; exchange = exchange->next) {
		lg_meter_sent(&load->meter, exchange->intended, exchange->sent, 1);
		load->counters.operations++;
		load->counters.held += exchange->was_held;
		load->last_sent = exchange->sent;
	}
}

/* One of the clients gets a new client id. */
static void name_successor(struct lg_feed *feed, char id[LG_CLIENT_ID_SIZE])
{
	struct lg_traffic *traffic = lg_traffic_of(feed);
	struct lg_client *client = &traffic->clients[traffic->reconnects++ % traffic->workload->clients];

	snprintf(client->suffix, sizeof client->suffix, "-restarted-%lld", (long long)traffic->reconnects);
	client_id(traffic, client, id);
}

const struct lg_feed_ops lg_traffic_ops = {.choose = choose,
					   .route = route,
					   .put = put,
					   .take = lg_traffic_take,
					   .write = count_sent,
					   .fail = lg_traffic_fail,
					   .suspect = suspect,
					   .adjust_patience = adjust_patience,
					   .tick = tick,
					   .name_successor = name_successor,
					   .settle = settle};
