#include "loadgen/engine/fetcher.h"

#include <stdlib.h>
#include <sys/param.h>

#include "lib/text/array.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/consumer_protocol.h"
#include "loadgen/client/dial.h"
#include "loadgen/measure/ledger.h"
#include "loadgen/workload/clock.h"

enum { VERSION_MIN = 4, VERSION_MAX = 11, WAIT_MS = 100, PARTITION_BYTES = 1 << 20, RESPONSE_BYTES = 8 << 20 };
enum { RESPONSE_TIMEOUT_MS = 10000 };

#define BACKOFF (50 * LG_MS)

static struct lg_fetcher *fetcher_of(struct lg_feed *feed)
{
	return (struct lg_fetcher *)feed;
}

/* Adds the broker if it is new. NULL when out of memory. */
static struct lg_fetch_broker *broker_of(struct lg_fetcher *fetcher, int32_t node)
{
	for (size_t i = 0; i < fetcher->nbrokers; i++)
		if (fetcher->brokers[i].node == node)
			return &fetcher->brokers[i];
	if (!KT_RESERVE(fetcher->brokers, fetcher->capacity, fetcher->nbrokers + 1)) {
		kt_fail(&fetcher->base.fatal, KT_ENOMEM, "out of memory");
		return NULL;
	}
	fetcher->brokers[fetcher->nbrokers] = (struct lg_fetch_broker){.node = node};
	return &fetcher->brokers[fetcher->nbrokers++];
}

/* ---- requests ---- */

static bool is_due(const struct lg_fetched *partition)
{
	return partition->active && partition->node < 0;
}

static void choose(struct lg_feed *feed, int role, struct lg_exchange *exchange)
{
	(void)role;
	exchange->slot = fetcher_of(feed)->offered;
	exchange->wait_ms = WAIT_MS;
}

/* A request in flight belongs elsewhere as soon as one of its partitions does. */
static int32_t route(struct lg_feed *feed, const struct lg_exchange *exchange)
{
	const struct lg_fetcher *fetcher = fetcher_of(feed);
	const struct lg_roles *roles = &fetcher->base.roles;

	for (int32_t p = 0; exchange->sent && p < roles->npartitions; p++)
		if (fetcher->partitions[p].node == exchange->node && roles->leaders[p] != exchange->node)
			return lg_topic_feed_route(feed, &(struct lg_exchange){.slot = p});
	return lg_topic_feed_route(feed, exchange);
}

static int put(struct lg_feed *feed, struct lg_exchange *exchange, const int16_t *newest, struct kw_buf *out,
	       struct kt_err *err)
{
	struct lg_fetcher *fetcher = fetcher_of(feed);
	const struct lg_roles *roles = &fetcher->base.roles;
	struct kw_FetchRequest_FetchTopic topic = {.topic = fetcher->base.topic};
	struct kw_FetchRequest request = lg_fetch_request(&topic, 1, RESPONSE_BYTES);

	broker_of(fetcher, exchange->node)->ready_at = INT64_MAX;
	kw_arena_reset(&fetcher->arena);
	topic.partitions.v = kw_new_array(&kw_FetchRequest_FetchPartition_struct, roles->npartitions, &fetcher->arena);
	if (!topic.partitions.v)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	fetcher->first = (fetcher->first + 1) % roles->npartitions;
	for (int32_t i = 0; i < roles->npartitions; i++) {
		int32_t p = (fetcher->first + i) % roles->npartitions;
		struct lg_fetched *partition = &fetcher->partitions[p];

		if (roles->leaders[p] != exchange->node || !is_due(partition))
			continue;
		partition->node = exchange->node;
		partition->asked = partition->cursor.position;
		topic.partitions.v[topic.partitions.n++] = lg_fetch_partition(
			p, partition->asked, partition->max_bytes ? partition->max_bytes : PARTITION_BYTES);
	}
	request.maxWaitMs = WAIT_MS;
	request.minBytes = 1;
	request.isolationLevel = 1;
	lg_topic_feed_pick_version(&fetcher->base, exchange, newest);
	return lg_exchange_encode(exchange, kw_str(LG_CLIENT_ID), &request, out, err);
}

/* A request is offered only when it can leave at once, because its partitions may change while it waits. Returns when
 * the next backoff ends. */
static int64_t send_requests(struct lg_fetcher *fetcher)
{
	const struct lg_roles *roles = &fetcher->base.roles;
	int64_t now = lg_now(), next = INT64_MAX;

	for (int32_t p = 0; p < roles->npartitions; p++) {
		const struct lg_fetch_broker *broker;

		if (!is_due(&fetcher->partitions[p]) || roles->leaders[p] < 0 ||
		    !(broker = broker_of(fetcher, roles->leaders[p])))
			continue;
		fetcher->offered = p;
		if (now < broker->ready_at)
			next = MIN(next, broker->ready_at);
		else if (lg_sender_reach(fetcher->base.sender, broker->node, 0))
			lg_sender_offer(fetcher->base.sender, now);
	}
	return next;
}

/* ---- responses ---- */

static void end_request(struct lg_fetcher *fetcher, const struct lg_exchange *exchange)
{
	if (!exchange->sent)
		return;
	broker_of(fetcher, exchange->node)->ready_at = exchange->has_failed ? lg_now() + BACKOFF : 0;
	for (int32_t p = 0; p < fetcher->base.roles.npartitions; p++)
		if (fetcher->partitions[p].node == exchange->node)
			fetcher->partitions[p].node = -1;
}

static void note_error(struct lg_fetcher *fetcher, struct lg_exchange *exchange, int code)
{
	kt_err_init(&fetcher->trouble);
	lg_rejected("Fetch", code, KW_NULL_STR, &fetcher->trouble);
	fetcher->base.roles.is_stale = true;
	exchange->has_failed = true;
}

/* A partition that was moved or deactivated since the request is left out. */
static int read_partition(struct lg_fetcher *fetcher, struct lg_exchange *exchange,
			  const struct kw_FetchResponse_PartitionData *data, struct kt_err *err)
{
	struct lg_fetched *partition;

	if (data->partitionIndex < 0 || data->partitionIndex >= fetcher->base.roles.npartitions)
		return 0;
	partition = &fetcher->partitions[data->partitionIndex];
	if (!partition->active || partition->node != exchange->node || partition->asked != partition->cursor.position)
		return 0;
	partition->cursor.log_end = MIN(data->highWatermark, LG_OFFSET_MAX);
	lg_topic_feed_heed(&fetcher->base, data->partitionIndex, exchange->node, data->errorCode);
	if (data->errorCode)
		note_error(fetcher, exchange, data->errorCode);
	else if (lg_cursor_read(&partition->cursor, data, err))
		return err->code;
	fetcher->fetched(fetcher->arg, data->partitionIndex, data);
	return 0;
}

static int take(struct lg_feed *feed, struct lg_exchange *exchange, struct kw_slice frame, int64_t now,
		struct kt_err *err)
{
	struct lg_fetcher *fetcher = fetcher_of(feed);
	const struct kw_FetchResponse *response = lg_exchange_decode(exchange, frame, &fetcher->arena, err);

	(void)now;
	if (!response)
		return err->code;
	exchange->throttle_ms = response->throttleTimeMs;
	fetcher->throttled += response->throttleTimeMs > 0;
	if (response->errorCode)
		note_error(fetcher, exchange, response->errorCode);
	for (int32_t t = 0; t < response->responses.n; t++)
		for (int32_t i = 0; i < response->responses.v[t].partitions.n; i++)
			if (read_partition(fetcher, exchange, &response->responses.v[t].partitions.v[i], err))
				return err->code;
	end_request(fetcher, exchange);
	return 0;
}

/* ---- failures ---- */

static void fail(struct lg_feed *feed, struct lg_exchange *exchange, const struct kt_err *cause)
{
	end_request(fetcher_of(feed), exchange);
	if (cause)
		fetcher_of(feed)->trouble = *cause;
}

/* The loss of an open connection is trouble only for a request on it, or if the broker has sent what it must not. */
static void lose(struct lg_feed *feed, bool was_open, const struct kt_err *cause)
{
	if (!was_open || cause->code == KT_ECORRUPT)
		fetcher_of(feed)->trouble = *cause;
}

/* Unlike a Produce request, a Fetch can safely be repeated on the new leader. */
static void adjust_patience(struct lg_feed *feed, struct lg_patience *patience)
{
	(void)feed;
	*patience = (struct lg_patience){.timeout_ms = RESPONSE_TIMEOUT_MS, .drops_ignored = true};
}

/* ---- life ---- */

/* A sender that has failed for good, as without memory, is replaced at the next poll. */
static void recover(struct lg_fetcher *fetcher)
{
	if (!fetcher->base.fatal.code)
		return;
	lg_topic_feed_stop(&fetcher->base);
	fetcher->trouble = fetcher->base.fatal;
	kt_err_init(&fetcher->base.fatal);
}

void lg_fetchers_poll(struct lg_fetcher *const *fetchers, size_t n, int64_t until)
{
	struct lg_sender *any = NULL;

	for (size_t f = 0; f < n && !any; f++)
		any = fetchers[f]->base.sender;
	for (size_t f = 0; f < n; f++) {
		struct lg_topic_feed *base = &fetchers[f]->base;

		if (base->sender || lg_topic_feed_start(base, any) == 0) {
			int64_t next = send_requests(fetchers[f]);

			until = MIN(until, next);
			any = base->sender;
		}
	}
	if (any)
		lg_sender_poll(any, until);
	else
		lg_pause(MAX(until - lg_now(), 0));
	for (size_t f = 0; f < n; f++)
		recover(fetchers[f]);
}

struct lg_fetcher *lg_fetcher_new(const struct lg_plan *plan, const char *topic, int32_t npartitions,
				  lg_fetched_fn *fetched, void *arg)
{
	static const struct lg_feed_ops ops = {.choose = choose,
					       .route = route,
					       .put = put,
					       .take = take,
					       .fail = fail,
					       .suspect = lg_topic_feed_suspect,
					       .lose = lg_topic_feed_lose,
					       .adjust_patience = adjust_patience,
					       .tick = lg_topic_feed_tick};
	struct lg_topic_spec spec = {.ops = &ops,
				     .lose = lose,
				     .bootstrap = lg_plan_brokers(plan),
				     .topic = topic,
				     .login = &plan->login,
				     .npartitions = npartitions,
				     .api = LG_FETCH,
				     .oldest = VERSION_MIN,
				     .newest = VERSION_MAX,
				     .in_flight = 1};
	struct lg_fetcher *fetcher = calloc(1, sizeof *fetcher);

	if (!fetcher)
		return NULL;
	fetcher->fetched = fetched;
	fetcher->arg = arg;
	kw_arena_init(&fetcher->arena, 512 << 20);
	fetcher->partitions = calloc((size_t)npartitions, sizeof *fetcher->partitions);
	if (lg_topic_feed_init(&fetcher->base, &spec, &(struct kt_err){0}) || !fetcher->partitions) {
		lg_fetcher_free(fetcher);
		return NULL;
	}
	for (int32_t p = 0; p < npartitions; p++)
		fetcher->partitions[p].node = -1;
	return fetcher;
}

void lg_fetcher_free(struct lg_fetcher *fetcher)
{
	if (!fetcher)
		return;
	lg_topic_feed_fini(&fetcher->base);
	kw_arena_fini(&fetcher->arena);
	free(fetcher->brokers);
	free(fetcher->partitions);
	free(fetcher);
}
