/* The feed of a workload: lets its clients act, and routes and encodes their requests. */
#include <sys/param.h>

#include "lib/text/array.h"
#include "loadgen/traffic/internal.h"

/* How long the metadata may lag behind a broker that denies a role. */
enum { MOVE_MS = 2000 };
enum { TIMEOUT_MIN_MS = 6000 };

/* All clients act this often, whether or not anything has woken them. */
#define REVIEW_INTERVAL (100 * LG_MS)

const int16_t lg_oldest_versions[LG_APIS] = {
	[LG_PRODUCE] = 3,    [LG_FETCH] = 4,	    [LG_COMMIT] = 2,
	[LG_METADATA] = 4,   [LG_LIST_OFFSETS] = 1, [LG_DESCRIBE_CONFIGS] = 1,
	[LG_JOIN_GROUP] = 4, [LG_OFFSET_FETCH] = 1, [LG_TXN_COMMIT] = 3,
};

/* Where Java 4.4 stays below the newest version: later ones are for brokers, or for two-phase commits. */
static const int16_t client_limits[LG_APIS] = {[LG_ADD_PARTITIONS] = 3, [LG_INIT_PRODUCER_ID] = 5};
/* Its classic consumer commits by the names of topics. */
enum { CLASSIC_COMMIT_LIMIT = 9 };
/* Later versions imply the transaction protocol of KIP-890. */
static const int16_t explicit_limits[LG_APIS] = {[LG_PRODUCE] = 11, [LG_TXN_COMMIT] = 4, [LG_END_TXN] = 4};

bool lg_traffic_shorten(int32_t *timeout_ms)
{
	*timeout_ms /= 2;
	return *timeout_ms >= TIMEOUT_MIN_MS;
}

struct lg_exchange lg_request_of(const struct lg_request_type *type, struct lg_client *client, struct lg_source *source,
				 int64_t intended)
{
	return (struct lg_exchange){.intended = intended,
				    .api = type->api,
				    .lane = client->lane,
				    .slot = -1,
				    .type = type,
				    .source = source,
				    .client = client};
}

bool lg_exchange_add_part(struct lg_exchange *exchange, void *subject, int64_t offset)
{
	if (!KT_RESERVE(exchange->parts, exchange->part_capacity, (size_t)exchange->nparts + 1))
		return false;
	exchange->parts[exchange->nparts++] = (struct lg_part){subject, offset};
	return true;
}

/* ---- acting ---- */

void lg_client_wake(struct lg_traffic *traffic, struct lg_client *client)
{
	struct lg_client_list *list = &traffic->ready;

	if (client->is_ready)
		return;
	client->is_ready = true;
	client->next_ready = NULL;
	*(list->first ? &list->last->next_ready : &list->first) = client;
	list->last = client;
}

void lg_client_wake_soon(struct lg_traffic *traffic, struct lg_client *client)
{
	struct lg_client_list *list = &traffic->pausing;

	if (client->is_pausing)
		return;
	if (!list->first)
		traffic->resume_at = lg_now() + LG_SHORT_PAUSE / 2;
	client->is_pausing = true;
	client->next_pausing = NULL;
	*(list->first ? &list->last->next_pausing : &list->first) = client;
	list->last = client;
}

static void act(struct lg_traffic *traffic, struct lg_client *client, int64_t now)
{
	if (client->producer) {
		lg_producer_act(traffic, client, now);
		lg_transaction_act(traffic, client, now);
	}
	if (client->consumer) {
		lg_consumer_act(traffic, client->consumer, now);
		lg_commits_act(traffic, client->consumer, now);
		lg_fetches_act(traffic, client->consumer, now);
	}
	if (client->cycles)
		lg_source_resume(traffic, client, now);
}

/* A client that is woken meanwhile acts in the next round. */
static void follow_up(struct lg_feed *feed)
{
	struct lg_traffic *traffic = lg_traffic_of(feed);
	struct lg_client *client = traffic->ready.first;

	traffic->ready.first = NULL;
	for (struct lg_client *next; client; client = next) {
		next = client->next_ready;
		client->is_ready = false;
		act(traffic, client, lg_now());
	}
}

static void wake_due_clients(struct lg_traffic *traffic, int64_t now)
{
	for (struct lg_client *client; now >= traffic->resume_at && (client = traffic->pausing.first);) {
		traffic->pausing.first = client->next_pausing;
		client->is_pausing = false;
		lg_client_wake(traffic, client);
	}
	if (now < traffic->review_at)
		return;
	traffic->review_at = now + REVIEW_INTERVAL;
	for (int g = 0; g < traffic->workload->totals.groups; g++)
		if (!traffic->groups[g].is_settled)
			lg_group_review(traffic, &traffic->groups[g], now);
	for (int i = 0; i < traffic->workload->totals.clients; i++)
		lg_client_wake(traffic, &traffic->clients[i]);
	if (lg_traffic_counts(traffic))
		lg_readings_review(traffic, now);
}

static bool tick(struct lg_feed *feed, int64_t now)
{
	struct lg_traffic *traffic = lg_traffic_of(feed);

	if (lg_roles_tick(&traffic->roles, now))
		lg_traffic_publish_roles(traffic);
	wake_due_clients(traffic, now);
	lg_fetches_pace(traffic, now);
	follow_up(feed);
	feed->tick_at = lg_fetches_pace(traffic, now);
	feed->tick_at = MIN(feed->tick_at, traffic->review_at);
	if (traffic->pausing.first)
		feed->tick_at = MIN(feed->tick_at, traffic->resume_at);
	if (traffic->ready.first)
		feed->tick_at = now;
	return traffic->roles.is_stale || traffic->roles.is_looking;
}

/* ---- routing ---- */

struct lg_coordinator *lg_exchange_coordinator(const struct lg_exchange *exchange)
{
	if (exchange->type->target == LG_TO_GROUP)
		return exchange->client->consumer->group->coordinator;
	return exchange->type->target == LG_TO_TRANSACTION ? exchange->client->producer->coordinator : NULL;
}

/* A client asks a broker to which it has a connection anyway. */
static int32_t any_broker(const struct lg_traffic *traffic, const struct lg_client *client)
{
	int32_t node = client->consumer ? client->consumer->group->coordinator->node
					: traffic->roles.leaders[traffic->topics[client->topics[0]].first_slot];

	return node >= 0 ? node : LG_ANY_BROKER;
}

static int32_t route(struct lg_feed *feed, const struct lg_exchange *exchange)
{
	const struct lg_traffic *traffic = lg_traffic_of(feed);
	const struct lg_coordinator *coordinator = lg_exchange_coordinator(exchange);

	if (exchange->type->target == LG_TO_LEADER)
		return traffic->roles.leaders[exchange->slot];
	if (exchange->type->target == LG_TO_FETCHER)
		return lg_fetch_route(traffic, exchange);
	return coordinator ? coordinator->node : any_broker(traffic, exchange->client);
}

/* A new leader may lack the records that only the former one has acknowledged. */
static void note_leader(struct lg_traffic *traffic, int32_t index)
{
	struct lg_slot *slot = &traffic->slots[index];
	int32_t leader = traffic->roles.leaders[index], epoch = traffic->roles.epochs[index];

	if (leader < 0 || (leader == slot->leader && epoch == slot->epoch))
		return;
	slot->leader = leader;
	slot->epoch = epoch;
	slot->end = traffic->load ? slot->replicated_end : slot->end;
	if (traffic->load)
		lg_ledger_note_new_leader(traffic->load->ledger, index);
}

void lg_traffic_publish_roles(struct lg_traffic *traffic)
{
	traffic->feed.brokers = traffic->roles.brokers;
	traffic->feed.nbrokers = traffic->roles.nbrokers;
	traffic->feed.epoch++;
	traffic->review_at = 0;
	for (int32_t slot = 0; slot < traffic->roles.npartitions; slot++)
		note_leader(traffic, slot);
	for (int g = 0; g < traffic->workload->totals.groups; g++)
		lg_commits_note_coordinator(traffic, &traffic->groups[g]);
}

int lg_traffic_refresh(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err)
{
	for (int i = 0; i < traffic->roles.ncoordinators && traffic->stage != LG_CLOSED; i++)
		traffic->roles.coordinators[i].is_doubted = true;
	lg_roles_await(&traffic->roles, deadline, err);
	lg_traffic_publish_roles(traffic);
	return err->code;
}

static void suspect(struct lg_feed *feed, int32_t node)
{
	struct lg_traffic *traffic = lg_traffic_of(feed);

	/* In a measurement, a slow plugin must not cause further requests. */
	if (traffic->spec.is_load || traffic->stage == LG_CLOSING)
		lg_roles_suspect(&traffic->roles, node);
}

static void lose(struct lg_feed *feed, bool was_open, const struct kt_err *cause)
{
	if (!was_open)
		lg_traffic_of(feed)->trouble = *cause;
}

/* The requests on an ignored connection get an unknown outcome, which the phase must allow. */
static void adjust_patience(struct lg_feed *feed, struct lg_patience *patience)
{
	const struct lg_load *load = lg_traffic_of(feed)->load;

	patience->drops_ignored = load && load->phase->allowed.retriable;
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
	const struct lg_producer *producer = exchange->client->producer;
	int limit = client_limits[exchange->api];

	if (exchange->api == LG_COMMIT && exchange->client->consumer->group->class->is_classic)
		limit = CLASSIC_COMMIT_LIMIT;
	if (!limit && producer && producer->transactional_id && !traffic->has_kip890)
		limit = explicit_limits[exchange->api];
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

static void name_client(const struct lg_feed *feed, int32_t lane, char id[LG_CLIENT_ID_SIZE])
{
	const struct lg_traffic *traffic = (const struct lg_traffic *)feed;

	client_id(traffic, traffic->lane_clients[lane], id);
}

/* The client seems to restart after this request: it gets a new connection, and a new client id. */
static void restart_if_due(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	int every = traffic->workload->reconnect_every;

	if (every == 0 || traffic->requests < every || !exchange->source)
		return;
	traffic->requests -= every;
	exchange->ends_connection = true;
	snprintf(exchange->client->suffix, sizeof exchange->client->suffix, "-restarted-%lld",
		 (long long)++traffic->reconnects);
}

static struct lg_exchange_queue *hold(struct lg_feed *feed, const struct lg_exchange *exchange)
{
	(void)feed;
	return exchange->api == LG_COMMIT ? lg_commit_hold(exchange) : lg_producer_hold(exchange);
}

static int put(struct lg_feed *feed, struct lg_exchange *exchange, const int16_t *newest, struct kw_buf *out,
	       struct kt_err *err)
{
	struct lg_traffic *traffic = lg_traffic_of(feed);
	int key = lg_api_keys[exchange->api], version = choose_version(traffic, exchange, newest[exchange->api]);
	char id[LG_CLIENT_ID_SIZE];
	size_t before = out->n;
	const void *request;

	if (version < lg_oldest_versions[exchange->api])
		return kt_fail(err, KT_EVERSION, "the workload needs %s v%d or later, which broker %d does not support",
			       kw_api_name(key), lg_oldest_versions[exchange->api], (int)exchange->node);
	exchange->version = version;
	kw_arena_reset(&traffic->scratch);
	request = exchange->type->build(traffic, exchange);
	if (!request)
		return kt_fail(err, KT_ENOMEM, "out of memory for a %s request", kw_api_name(key));
	if (lg_exchange_encode(exchange, client_id(traffic, exchange->client, id), request, out, err))
		return err->code;
	restart_if_due(traffic, exchange);
	return lg_traffic_count(traffic, exchange, out->n - before, err);
}

static void count_sent(struct lg_feed *feed, struct lg_exchange *first)
{
	struct lg_traffic *traffic = lg_traffic_of(feed);
	struct lg_load *load = traffic->load;

	for (struct lg_exchange *exchange = first; load && exchange; exchange = exchange->next) {
		if (traffic->window.rate == 0) /* without a rate, a request is due when it can be sent */
			exchange->intended = exchange->sent;
		if (!exchange->source)
			continue;
		lg_meter_sent(&load->meter, exchange->intended, exchange->sent, 1);
		load->counters.held += exchange->was_held;
		load->last_sent = exchange->sent;
	}
}

const struct lg_feed_ops lg_traffic_ops = {.arrive = lg_traffic_arrive,
					   .route = route,
					   .put = put,
					   .take = lg_traffic_take,
					   .hold = hold,
					   .follow_up = follow_up,
					   .write = count_sent,
					   .fail = lg_traffic_fail,
					   .suspect = suspect,
					   .lose = lose,
					   .adjust_patience = adjust_patience,
					   .tick = tick,
					   .name_client = name_client,
					   .settle = settle};
