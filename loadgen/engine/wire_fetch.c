#include "loadgen/engine/wire_fetch.h"

#include <librdkafka/rdkafka.h>
#include <stdlib.h>

#include "kw_messages.h"
#include "lib/wire/record_time.h"
#include "loadgen/client/consumer_protocol.h"
#include "loadgen/client/dial.h"
#include "loadgen/client/topic_feed.h"
#include "loadgen/workload/clock.h"
#include "loadgen/workload/record.h"

enum { VERSION_MIN = 4, VERSION_MAX = 12 };   /* from version 13 on topics are named by id */

struct fetcher {
	struct lg_topic_feed base;
	const struct lg_fetch_opts *opts;
	struct lg_fetch_stats *stats;
	struct lg_schedule schedule;
	int64_t index;                 /* of the next request */
	int64_t *positions;            /* of each partition */
	uint32_t topic;
	struct kt_err unreachable;     /* the last failure to find a leader, or to connect to it */
	struct kw_arena arena;
};

static struct fetcher *fetcher_of(struct lg_feed *feed)
{
	return (struct fetcher *)feed;
}

/* ---- requests ---- */

static void choose(struct lg_feed *feed, int role, struct lg_exchange *exchange)
{
	struct fetcher *fetcher = fetcher_of(feed);

	(void)role;
	exchange->slot = (int32_t)(fetcher->index++ % fetcher->opts->npartitions);
}

static int put(struct lg_feed *feed, struct lg_exchange *exchange, const int16_t *newest, struct kw_buf *out,
	       struct kt_err *err)
{
	struct fetcher *fetcher = fetcher_of(feed);
	struct kw_FetchRequest_FetchPartition partition =
		lg_fetch_partition(exchange->slot, fetcher->positions[exchange->slot], fetcher->opts->max_bytes);
	struct kw_FetchRequest_FetchTopic topic = {.topic = fetcher->base.topic, .partitions = {&partition, 1}};
	struct kw_FetchRequest request = lg_fetch_request(&topic, 1, fetcher->opts->max_bytes);

	exchange->offset = partition.fetchOffset;
	lg_topic_feed_pick_version(&fetcher->base, exchange, newest);
	return lg_exchange_encode(exchange, kw_str(LG_CLIENT_ID), &request, out, err);
}

static void count_sent(struct lg_feed *feed, struct lg_exchange *first)
{
	struct lg_fetch_stats *stats = fetcher_of(feed)->stats;

	for (const struct lg_exchange *exchange = first; exchange; exchange = exchange->next) {
		lg_meter_sent(&stats->meter, exchange->intended, exchange->sent, 1);
		stats->requests++;
	}
}

/* ---- failures ---- */

static void fail(struct lg_feed *feed, struct lg_exchange *exchange, const struct kt_err *cause)
{
	const struct fetcher *fetcher = fetcher_of(feed);
	struct lg_fetch_stats *stats = fetcher->stats;

	stats->unanswered += exchange->sent != 0;
	if (exchange->sent || !cause)
		return;
	stats->not_sent++;
	if (fetcher->unreachable.code)
		cause = &fetcher->unreachable;
	snprintf(stats->not_sent_why, sizeof stats->not_sent_why, "%.150s",
		 exchange->is_blocked ? cause->text :
		 "no request could be sent for 30 s, because too many requests to the partition leader were pending");
}

static void lose(struct lg_feed *feed, bool was_open, const struct kt_err *cause)
{
	struct fetcher *fetcher = fetcher_of(feed);
	char text[600];

	if (was_open)
		lg_outcomes_add(&fetcher->stats->outcomes, NULL, RD_KAFKA_RESP_ERR__TRANSPORT, lg_stopped(),
				kt_err_line(cause, text, sizeof text));
	else
		fetcher->unreachable = *cause;
}

static void adjust_patience(struct lg_feed *feed, struct lg_patience *patience)
{
	(void)feed;
	patience->deposed_ms = 0;
	patience->drops_ignored = true;
}

/* ---- records ---- */

struct visit {
	struct fetcher *fetcher;
	const struct lg_exchange *flight;
	const struct kw_batch *batch;
};

static void note_damage(struct lg_fetch_stats *stats, const struct lg_exchange *flight, int64_t offset,
			const char *what)
{
	stats->corrupt++;
	if (!stats->damage[0])
		snprintf(stats->damage, sizeof stats->damage, "partition %d, offset %lld: %.100s",
			 (int)flight->slot, (long long)offset, what);
}

static int judge_record(void *arg, int32_t index, const struct kw_record *record)
{
	struct visit *visit = arg;
	struct lg_fetch_stats *stats = visit->fetcher->stats;
	int64_t offset = visit->batch->baseOffset + record->offsetDelta;
	struct lg_stamp stamp;
	struct lg_received received =
		lg_received_in(visit->fetcher->topic, visit->flight->slot, visit->batch, record);
	char damage[LG_DAMAGE_TEXT];

	(void)index;
	if (offset < visit->flight->offset)
		return 0;      /* a batch begins before the offset that was asked for */
	stats->records++;
	switch (lg_record_check(&received, 0, &stamp, damage)) {
	case LG_PAYLOAD_FOREIGN:
		stats->foreign++;
		return 0;
	case LG_PAYLOAD_INTACT:
		stats->intact++;
		stats->copies += stamp.topic != received.topic;
		return 0;
	case LG_PAYLOAD_CORRUPT:
		break;
	}
	note_damage(stats, visit->flight, offset, damage);
	return 0;
}

/* Walks all whole batches; the last one of an answer may be cut off. *next is the offset after the last record. Fails
 * for want of memory alone. */
static int read_records(struct fetcher *fetcher, const struct lg_exchange *flight, const struct kw_records *records,
			int64_t *next, struct kt_err *err)
{
	size_t at = 0, n = records->n < 0 ? 0 : (size_t)records->n;
	struct kw_batch batch;

	*next = flight->offset;
	while (kw_batch_parse(records->p + at, n - at, &batch, NULL) == 0 && batch.magic == 2) {
		struct visit visit = {fetcher, flight, &batch};
		struct kt_err fault = {0};
		enum kw_walk why;

		if (batch.crc != kw_batch_crc(batch.p, batch.size))
			note_damage(fetcher->stats, flight, batch.baseOffset, "the CRC of the batch is wrong");
		else if (!(batch.attributes & KW_A_CONTROL) &&
			 kw_batch_walk(&batch, NULL, judge_record, &visit, &why, &fault)) {
			if (fault.code == KT_ENOMEM)
				return kt_fail(err, KT_ENOMEM, "%s", fault.text);
			note_damage(fetcher->stats, flight, batch.baseOffset, fault.text);
		}
		*next = kw_next_offset(&batch);
		at += batch.size;
	}
	return 0;
}

/* ---- answers ---- */

static int take_partition(struct fetcher *fetcher, const struct lg_exchange *flight,
			  const struct kw_FetchResponse_PartitionData *data, int64_t now, struct kt_err *err)
{
	struct lg_fetch_stats *stats = fetcher->stats;
	int64_t *position = &fetcher->positions[flight->slot], next;

	if (data->errorCode) {
		lg_outcomes_add(&stats->outcomes, NULL, data->errorCode, false, "");
		return 0;
	}
	if (data->records.n > 0) {
		stats->with_records++;
		stats->bytes += data->records.n;
		lg_meter_acked(&stats->meter, flight->intended, flight->sent, now, 1);
	} else {
		stats->without_records++;
		kh_record(&stats->empty, now - flight->intended);
	}
	if (read_records(fetcher, flight, &data->records, &next, err))
		return err->code;
	if (*position == flight->offset)
		*position = next >= data->highWatermark ? fetcher->opts->begins[flight->slot] : next;
	return 0;
}

static int take(struct lg_feed *feed, struct lg_exchange *exchange, struct kw_slice frame, int64_t now,
		struct kt_err *err)
{
	struct fetcher *fetcher = fetcher_of(feed);
	const struct kw_FetchResponse *response = lg_exchange_decode(exchange, frame, &fetcher->arena, err);
	const struct kw_FetchResponse_PartitionData *data;

	if (!response)
		return err->code;
	exchange->throttle_ms = response->throttleTimeMs;
	fetcher->stats->last = now;
	fetcher->stats->throttled += response->throttleTimeMs > 0;
	if (response->errorCode) {
		lg_outcomes_add(&fetcher->stats->outcomes, NULL, response->errorCode, false, "");
		return 0;
	}
	if (response->responses.n != 1 || response->responses.v[0].partitions.n != 1 ||
	    response->responses.v[0].partitions.v[0].partitionIndex != exchange->slot)
		return kt_fail(err, KT_ECORRUPT, "a Fetch response is for a different partition than its request");
	data = &response->responses.v[0].partitions.v[0];
	lg_topic_feed_heed(&fetcher->base, exchange->slot, exchange->node, data->errorCode);
	return take_partition(fetcher, exchange, data, now, err);
}

/* ---- the schedule ---- */

static bool goes_on(const struct fetcher *fetcher)
{
	return !lg_stopped() && !fetcher->base.fatal.code;
}

/* Without a rate, a request is due as soon as the previous one has been sent. */
static bool may_offer(const struct fetcher *fetcher)
{
	int most = lg_schedule_paced(&fetcher->schedule) ? LG_PACED_BACKLOG : 1;

	return lg_sender_backlog(fetcher->base.sender).waiting < most && !lg_topic_feed_is_saturated(&fetcher->base);
}

/* Reads responses until the time has come, and the backlog has room. */
static void await_turn(struct fetcher *fetcher, int64_t intended)
{
	do
		lg_sender_poll(fetcher->base.sender, may_offer(fetcher) ? intended : INT64_MAX);
	while (goes_on(fetcher) && (!may_offer(fetcher) || lg_now() < intended));
}

static void run(struct fetcher *fetcher)
{
	struct lg_sender *sender = fetcher->base.sender;
	bool paced = lg_schedule_paced(&fetcher->schedule);
	int64_t start = fetcher->stats->started = lg_now(), at;
	int64_t end = start + (int64_t)(fetcher->opts->rate.seconds * 1e9);

	while ((at = lg_schedule_next(&fetcher->schedule)) >= 0) {
		await_turn(fetcher, start + at);
		if (!goes_on(fetcher) || (!paced && fetcher->opts->rate.seconds > 0 && lg_now() >= end))
			break;
		if (!lg_sender_offer(sender, paced ? start + at : lg_now()))
			fetcher->stats->held++;
	}
	while (goes_on(fetcher) && lg_sender_backlog(sender).waiting + lg_sender_backlog(sender).in_flight > 0)
		lg_sender_poll(sender, INT64_MAX);
	lg_sender_linger(sender);
}

int lg_wire_fetch(const struct lg_fetch_opts *opts, struct lg_fetch_stats *stats, struct kt_err *err)
{
	static const struct lg_feed_ops ops = {
		.choose = choose, .route = lg_topic_feed_route, .put = put, .take = take, .write = count_sent,
		.fail = fail, .suspect = lg_topic_feed_suspect, .lose = lg_topic_feed_lose,
		.adjust_patience = adjust_patience, .tick = lg_topic_feed_tick,
	};
	struct lg_topic_spec spec = {
		.ops = &ops, .lose = lose, .bootstrap = opts->bootstrap, .topic = opts->topic, .login = opts->login,
		.npartitions = opts->npartitions, .api = LG_FETCH, .oldest = VERSION_MIN, .newest = VERSION_MAX,
		.in_flight = opts->in_flight, .rate = (opts->rate.from + opts->rate.to) / 2,
	};
	struct fetcher *fetcher = calloc(1, sizeof *fetcher);
	struct kt_err *fatal;
	int rc;

	if (!fetcher)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	fatal = &fetcher->base.fatal;
	fetcher->opts = opts;
	fetcher->stats = stats;
	fetcher->topic = lg_topic_id(opts->topic);
	kw_arena_init(&fetcher->arena, 512 << 20);
	fetcher->positions = calloc((size_t)opts->npartitions, sizeof *fetcher->positions);
	if (!fetcher->positions) {
		kt_fail(fatal, KT_ENOMEM, "out of memory");
	} else if (lg_schedule_init(&fetcher->schedule, &opts->rate, opts->seed, fatal) == 0 &&
		   lg_topic_feed_init(&fetcher->base, &spec, fatal) == 0 &&
		   lg_topic_feed_connect(&fetcher->base) == 0) {
		memcpy(fetcher->positions, opts->begins, (size_t)opts->npartitions * sizeof *opts->begins);
		run(fetcher);
	}
	rc = fatal->code;
	if (rc && err->code == 0)
		*err = *fatal;
	lg_topic_feed_fini(&fetcher->base);
	free(fetcher->positions);
	kw_arena_fini(&fetcher->arena);
	free(fetcher);
	return rc;
}

int lg_fetch_stats_init(struct lg_fetch_stats *stats, struct kt_err *err)
{
	int rc;

	memset(stats, 0, sizeof *stats);
	lg_outcomes_init(&stats->outcomes);
	rc = lg_meter_init(&stats->meter, err);
	return rc ? rc : kh_init_latency(&stats->empty, err);
}

void lg_fetch_stats_fini(struct lg_fetch_stats *stats)
{
	lg_meter_fini(&stats->meter);
	kh_fini(&stats->empty);
	lg_outcomes_fini(&stats->outcomes);
}
