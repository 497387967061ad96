/* The engine that speaks the protocol itself: one arrival is one Produce request with one batch for one partition,
 * encoded before it is due and written to the partition's leader at its intended time, whatever is still without an
 * answer there (up to inFlight requests per connection). Nothing is ever sent twice.
 *
 * It is a feed of the sender. A request that finds no leader or no room waits there, and shows that as schedule lag.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "loadgen/client/dial.h"
#include "loadgen/client/topic_feed.h"
#include "loadgen/workload/clock.h"
#include "loadgen/engine/ack.h"
#include "loadgen/engine/parcel.h"
#include "loadgen/workload/ring.h"

enum { VERSION_MIN = 3, VERSION_MAX = 12 };   /* from version 13 on topics are named by id */
enum { AHEAD = 64, RECORD_ERRORS_VERSION = 8, FLEXIBLE_VERSION = 9, CORRELATION_AT = 8 };
enum { BACKLOG_RECORDS = 16 << 20 };          /* that may wait; each takes a byte of the ledger */

#define AHEAD_NS (100 * LG_MS)     /* nothing is encoded earlier than this before it is due */
#define ENCODE_NS (LG_MS / 10)     /* longest stretch of encoding without a look at the connections */

/* A parcel, from its planning until it is settled. It is the context of its exchange. */
struct flight {
	struct lg_parcel parcel;
	bool is_encoded;               /* its batch has one of the buffers */
	struct flight *next;           /* among the spare ones */
};

/* These members of a parcel, between two parcels. */
struct buffer {
	struct kw_buf batch;
	int32_t reusable;
};

/* The last request that went through the encoder, up to its batch. */
struct head {
	struct kw_buf bytes;
	int version;
	size_t batch_size;
};

struct wire {
	struct lg_topic_feed base;
	struct lg_load *load;
	struct lg_packer packer;
	struct lg_schedule schedule;   /* in batches */
	bool paced;
	int64_t records_left, index;
	int64_t next_at;               /* of the arrival after those in `ahead`, ns from the start; -1 = none */
	bool planned_all;
	struct lg_ring ahead_ring;
	struct flight *ahead[AHEAD];   /* planned parcels that the sender does not have yet */
	int unsent, unsent_max;        /* those, and the ones that wait in the sender */
	int64_t backlogged_at;         /* when the backlog was last at its limit */
	bool drops_surplus;            /* see drop_surplus() */
	struct flight *spare;
	struct buffer buffers[AHEAD + 1];
	int nbuffers;                  /* that are free */
	struct head head;
	struct lg_ack_template ack;
	int ack_version;
	struct lg_span acked;          /* the last responses, which can be settled as one */
	int64_t acked_offset, acked_at;
	struct kw_arena arena;
};

static struct wire *wire_of(struct lg_feed *feed)
{
	return (struct wire *)feed;
}

static struct lg_parcel *parcel_of(const struct lg_exchange *exchange)
{
	return &((struct flight *)exchange->context)->parcel;
}

/* ---- encoding ahead ---- */

static int encode_batch(struct wire *wire, struct flight *flight)
{
	const struct buffer *buffer = &wire->buffers[--wire->nbuffers];

	flight->parcel.batch = buffer->batch;
	flight->parcel.reusable = buffer->reusable;
	flight->is_encoded = true;
	kw_buf_clear(&flight->parcel.batch);
	return lg_pack_encode(&wire->packer, &flight->parcel, &wire->base.fatal);
}

/* The parcel has been sent, or never will be. */
static void release_batch(struct wire *wire, struct flight *flight)
{
	if (flight->is_encoded)
		wire->buffers[wire->nbuffers++] = (struct buffer){flight->parcel.batch, flight->parcel.reusable};
	flight->is_encoded = false;
	wire->unsent--;
}

static void recycle(struct wire *wire, struct flight *flight)
{
	flight->next = wire->spare;
	wire->spare = flight;
}

/* Finds out when the next arrival is due. */
static void look_ahead(struct wire *wire, int64_t now)
{
	wire->next_at = wire->records_left > 0 ? lg_schedule_next(&wire->schedule) : -1;
	if (lg_load_over(wire->load, wire->paced ? wire->load->started + wire->next_at : now))
		wire->next_at = -1;
	wire->planned_all = wire->next_at < 0;
}

static bool can_plan(const struct wire *wire)
{
	return !wire->planned_all && wire->ahead_ring.n < AHEAD && wire->unsent < wire->unsent_max;
}

/* Plans the next arrival if there is room and it is near enough. Parcels that wait for a slow broker can hold all
 * buffers but one. Later parcels are then encoded into that one when they are sent. */
static bool plan_next(struct wire *wire, int64_t now)
{
	const struct lg_phase *phase = wire->load->phase;
	int32_t spread = lg_spread(&phase->shape, wire->load->npartitions);
	int32_t n = (int32_t)MIN(phase->batch, wire->records_left);
	int64_t intended = wire->load->started + wire->next_at;
	struct flight *flight;

	if (!can_plan(wire) || intended - now > AHEAD_NS)
		return false;
	flight = wire->spare ? wire->spare : calloc(1, sizeof *flight);
	if (!flight) {
		kt_fail(&wire->base.fatal, KT_ENOMEM, "out of memory");
		return false;
	}
	wire->spare = flight->next;
	wire->ahead[lg_ring_take(&wire->ahead_ring)] = flight;
	wire->unsent++;
	flight->parcel.held = false;
	if (lg_pack_open(&wire->packer, (int32_t)(wire->index % spread), n,
			 lg_illegal_pick(&phase->illegal, lg_random_unit(&wire->packer.random)),
			 wire->paced ? intended : now, &flight->parcel, &wire->base.fatal) ||
	    (wire->nbuffers > 1 && encode_batch(wire, flight)))
		return false;
	wire->index++;
	wire->records_left -= n;
	look_ahead(wire, now);
	return true;
}

/* When the first planned parcel is due; INT64_MAX without one. */
static int64_t next_due(const struct wire *wire)
{
	return wire->ahead_ring.n > 0 ? wire->ahead[wire->ahead_ring.first]->parcel.intended : INT64_MAX;
}

static struct flight *pop_ahead(struct wire *wire)
{
	struct flight *flight = wire->ahead[wire->ahead_ring.first];

	lg_ring_drop(&wire->ahead_ring);
	return flight;
}

/* Encodes arrivals for a short while, but not beyond the time at which the next request is due. */
static void plan_some(struct wire *wire)
{
	int64_t now = lg_now(), until = now + ENCODE_NS, due = next_due(wire);

	if (due > now && due < until)
		until = due;
	/* A reading of the clock costs as much as a small record. */
	for (size_t bytes = 0; now < until && !wire->base.fatal.code && plan_next(wire, now);) {
		bytes += wire->packer.area.n;
		if (bytes >= 8192 || wire->paced) {
			now = lg_now();
			bytes = 0;
		}
	}
}

/* ---- sending ---- */

static void choose(struct lg_feed *feed, int role, struct lg_exchange *exchange)
{
	(void)role;
	exchange->context = pop_ahead(wire_of(feed));
	exchange->slot = parcel_of(exchange)->partition;
}

/* A request ends with the partition, the batch's length, the batch and, in flexible versions, three empty lists of
 * tagged fields. */
static size_t tags_size(int version)
{
	return version >= FLEXIBLE_VERSION ? 3 : 0;
}

static int encode_request(struct wire *wire, const struct lg_exchange *exchange, struct kw_buf *out, struct kt_err *err)
{
	const struct lg_parcel *parcel = parcel_of(exchange);
	struct kw_ProduceRequest_PartitionProduceData partition = {
		.index = parcel->partition, .records = {.p = parcel->batch.p, .n = (int32_t)parcel->batch.n},
	};
	struct kw_ProduceRequest_TopicProduceData topic = {.name = wire->base.topic, .partitionData = {&partition, 1}};
	struct kw_ProduceRequest request = {
		.transactionalId = KW_NULL_STR, .acks = (int16_t)wire->load->phase->acks,
		.timeoutMs = LG_REQUEST_TIMEOUT_MS, .topicData = {&topic, 1},
	};
	struct head *head = &wire->head;
	size_t at = out->n;

	if (lg_exchange_encode(exchange, kw_str(LG_CLIENT_ID), &request, out, err))
		return err->code;
	head->version = exchange->version;
	head->batch_size = parcel->batch.n;
	kw_buf_clear(&head->bytes);
	kw_put(&head->bytes, out->p + at, out->n - at - tags_size(head->version) - head->batch_size);
	return head->bytes.failed ? kt_fail(err, KT_ENOMEM, "out of memory") : 0;
}

/* Repeats the last encoded request with another partition and another batch of the same size. */
static bool repeat_request(const struct head *head, const struct lg_exchange *exchange, struct kw_buf *out)
{
	const struct lg_parcel *parcel = parcel_of(exchange);
	size_t tags = tags_size(head->version), length = tags ? 1 : sizeof(int32_t);
	size_t size = head->bytes.n + head->batch_size + tags;
	uint8_t *frame;

	if (head->version != exchange->version || head->batch_size != parcel->batch.n ||
	    !(frame = kw_buf_room(out, size)))
		return false;
	for (size_t compact = parcel->batch.n + 1; tags && compact > 0x7f; compact >>= 7)
		length++;
	memcpy(frame, head->bytes.p, head->bytes.n);
	kw_wr32(frame + CORRELATION_AT, (uint32_t)exchange->correlation);
	kw_wr32(frame + head->bytes.n - length - sizeof(int32_t), (uint32_t)parcel->partition);
	memcpy(frame + head->bytes.n, parcel->batch.p, parcel->batch.n);
	memset(frame + size - tags, 0, tags);
	out->n += size;
	return true;
}

static void count_held(struct wire *wire, const struct lg_exchange *exchange)
{
	if (!wire->paced || !(exchange->was_held || exchange->intended <= wire->backlogged_at))
		return;
	parcel_of(exchange)->held = true;
	wire->load->counters.held++;
}

static int put(struct lg_feed *feed, struct lg_exchange *exchange, const int16_t *newest, struct kw_buf *out,
	       struct kt_err *err)
{
	struct wire *wire = wire_of(feed);
	struct flight *flight = exchange->context;

	lg_topic_feed_pick_version(&wire->base, exchange, newest);
	flight->parcel.no_record_errors = exchange->version < RECORD_ERRORS_VERSION;
	count_held(wire, exchange);
	if ((flight->is_encoded || encode_batch(wire, flight) == 0) && !repeat_request(&wire->head, exchange, out))
		encode_request(wire, exchange, out, err);
	release_batch(wire, flight);
	return err->code;
}

/* Dates and counts the requests of a write. */
static void count_sent(struct lg_feed *feed, struct lg_exchange *first)
{
	struct wire *wire = wire_of(feed);
	int64_t now = first->sent, requests = 0, records = 0, bytes = 0;
	struct lg_load *load = wire->load;

	for (const struct lg_exchange *exchange = first; exchange; exchange = exchange->next) {
		struct lg_parcel *parcel = parcel_of(exchange);

		parcel->sent = now;
		if (wire->paced)
			lg_meter_sent(&load->meter, parcel->intended, now, 1);
		else
			parcel->intended = now;
		requests++;
		records += parcel->n;
		bytes += parcel->value_bytes;
	}
	if (!wire->paced)
		lg_meter_sent(&load->meter, now, now, requests);
	load->last_sent = now;
	load->counters.sent += records;
	load->counters.operations += requests;
	load->counters.bytes += bytes;
}

static void send_due(struct wire *wire)
{
	int64_t now = wire->ahead_ring.n > 0 ? lg_now() : 0;

	while (next_due(wire) <= now && !wire->base.fatal.code && !lg_stopped())
		lg_sender_offer(wire->base.sender, next_due(wire));
	lg_sender_flush(wire->base.sender);
}

/* ---- answers ---- */

static void settle_acked(struct wire *wire)
{
	if (wire->acked.n > 0 && lg_load_ack(wire->load, &wire->acked, wire->acked_offset, wire->acked_at))
		kt_fail(&wire->base.fatal, KT_ENOMEM, "out of memory for tracking records");
	wire->acked.n = 0;
}

/* Batches that were written together and acknowledged together share one update of ledger and meter. */
static void add_acked(struct wire *wire, const struct lg_exchange *exchange, int64_t offset, int64_t now)
{
	const struct lg_parcel *parcel = parcel_of(exchange);
	struct lg_span *acked = &wire->acked;

	if (acked->n > 0 && parcel->partition == acked->partition && parcel->intended == acked->intended &&
	    parcel->sent == acked->sent && now == wire->acked_at && parcel->first == acked->first + acked->n &&
	    (uint64_t)offset == (uint64_t)wire->acked_offset + (uint64_t)acked->n) {
		acked->n += parcel->n;
		acked->requests++;
		return;
	}
	settle_acked(wire);
	*acked = lg_parcel_span(parcel);
	acked->broker = exchange->node;
	wire->acked_offset = offset;
	wire->acked_at = now;
}

static void settle(struct wire *wire, const struct lg_parcel *parcel, const struct lg_answer *answer, int64_t now)
{
	settle_acked(wire);
	if (lg_parcel_settle(parcel, wire->load, answer, now))
		kt_fail(&wire->base.fatal, KT_ENOMEM, "out of memory for tracking records");
}

static int decode_answer(struct wire *wire, struct lg_exchange *exchange, struct kw_slice frame, int64_t now,
			 struct kt_err *err)
{
	const struct kw_ProduceResponse *response = lg_exchange_decode(exchange, frame, &wire->arena, err);
	const struct kw_ProduceResponse_PartitionProduceResponse *partition;
	const struct lg_parcel *parcel = parcel_of(exchange);
	struct lg_answer answer;

	if (!response)
		return err->code;
	partition = lg_parcel_response(parcel, response);
	if (!partition)
		return kt_fail(err, KT_ECORRUPT, "a Produce response is for a different partition than its request");
	lg_parcel_judge(parcel, partition, &answer);
	if (answer.code == 0 && !parcel->illegal) {
		add_acked(wire, exchange, answer.offset, now);
		if (wire->ack_version != exchange->version)
			wire->ack.size = 0;
		wire->ack_version = exchange->version;
		lg_ack_learn(&wire->ack, exchange->version, frame.p, frame.n, response);
	} else {
		settle(wire, parcel, &answer, now);
	}
	exchange->throttle_ms = response->throttleTimeMs;
	lg_load_throttled(wire->load, exchange->node, exchange->throttle_ms);
	lg_topic_feed_heed(&wire->base, parcel->partition, exchange->node, answer.code);
	return 0;
}

static int take(struct lg_feed *feed, struct lg_exchange *exchange, struct kw_slice frame, int64_t now,
		struct kt_err *err)
{
	/* With acks=0 there is no answer: written is all that can be known. */
	static const struct lg_answer written = {.expected = true, .offset = LG_NO_OFFSET};
	const struct lg_parcel *parcel = parcel_of(exchange);
	struct wire *wire = wire_of(feed);
	struct lg_ack ack;

	if (!frame.p)
		settle(wire, parcel, &written, now);
	else if (!parcel->illegal && wire->ack_version == exchange->version &&
		 lg_ack_match(&wire->ack, frame.p, frame.n, &ack) && ack.correlation == exchange->correlation &&
		 ack.partition == parcel->partition)
		add_acked(wire, exchange, ack.base_offset, now);
	else if (decode_answer(wire, exchange, frame, now, err))
		return err->code;
	recycle(wire, exchange->context);
	return 0;
}

/* ---- failures ---- */

/* For a parcel that is given up on purpose before it is sent. */
static void withdraw(struct wire *wire, struct flight *flight)
{
	struct lg_span span = lg_parcel_span(&flight->parcel);

	if (span.n > 0)
		(wire->drops_surplus ? lg_load_discard : lg_load_settle)(wire->load, &span, LG_NOT_SENT);
	release_batch(wire, flight);
}

static void fail(struct lg_feed *feed, struct lg_exchange *exchange, const struct kt_err *cause)
{
	struct wire *wire = wire_of(feed);
	struct flight *flight = exchange->context;
	char text[600];

	settle_acked(wire);
	if (exchange->sent && cause) {
		lg_parcel_give_up(&flight->parcel, wire->load, false, kt_err_line(cause, text, sizeof text));
	} else if (exchange->sent) {
		lg_parcel_give_up(&flight->parcel, wire->load, true,
				  wire->load->gave_up ? "no response by the end of the phase" : "the run was stopped");
	} else if (cause) {
		count_held(wire, exchange);
		lg_parcel_drop(&flight->parcel, wire->load, !exchange->is_blocked);
		release_batch(wire, flight);
	} else {
		withdraw(wire, flight);
	}
	recycle(wire, flight);
}

/* Requests stay pending on a silent broker whose partition has moved, because it may still respond. Like those without
 * a leader, they are part of an outage that the new leader's first response ends. */
static void stall(struct lg_feed *feed, const struct lg_exchange *exchange)
{
	struct wire *wire = wire_of(feed);

	settle_acked(wire);
	lg_load_stalled(wire->load, exchange->slot, exchange->sent ? exchange->sent : exchange->intended);
}

static void lose(struct lg_feed *feed, bool was_open, const struct kt_err *cause)
{
	struct lg_load *load = wire_of(feed)->load;
	char text[600];

	lg_load_event(load, kt_err_line(cause, text, sizeof text));
	/* what counts as acknowledged may still arrive behind what comes next */
	if (was_open && load->phase->acks == 0)
		load->guarantee.ordered = false;
}

/* A slow broker looks like a hung one. So requests are given up before their timeout only where an unknown outcome is
 * no violation, and on a former leader only at the end of the phase. */
static void adjust_patience(struct lg_feed *feed, struct lg_patience *patience)
{
	const struct wire *wire = wire_of(feed);

	patience->drops_ignored = wire->load->phase->allowed.retriable;
	if (!patience->drops_ignored || !wire->planned_all)
		patience->deposed_ms = patience->timeout_ms;
}

/* ---- the schedule ---- */

/* A long backlog costs memory and time, so it may grow only for the sake of a leader that keeps up. */
static void limit_backlog(struct wire *wire)
{
	bool is_saturated;

	if (!wire->paced)
		return;
	is_saturated = lg_topic_feed_is_saturated(&wire->base);
	wire->unsent_max = is_saturated ? AHEAD :
					  MIN(LG_PACED_BACKLOG, AHEAD + BACKLOG_RECORDS / wire->load->phase->batch);
	if (is_saturated || wire->unsent >= wire->unsent_max)
		wire->backlogged_at = lg_now();
}

/* Without a rate, what is planned ahead was never due, and need not be sent long after the end. */
static void drop_surplus(struct wire *wire)
{
	wire->drops_surplus = !wire->paced && wire->unsent > 0 && lg_load_over(wire->load, lg_now() - LG_SECOND);
	if (wire->drops_surplus)
		lg_sender_withdraw(wire->base.sender, true);
	wire->drops_surplus = false;
}

/* Waking for each parcel that could only join a queue would take processor time from a saturated broker. */
static int64_t next_wake(const struct wire *wire)
{
	int64_t plan_at = can_plan(wire) ? wire->load->started + wire->next_at - AHEAD_NS : INT64_MAX, due = INT64_MAX;

	for (int i = 0; i < wire->ahead_ring.n; i++) {
		const struct lg_parcel *parcel = &wire->ahead[lg_ring_at(&wire->ahead_ring, i)]->parcel;

		due = parcel->intended;
		if (!lg_sender_has_queue(wire->base.sender, wire->base.roles.leaders[parcel->partition]))
			break;
	}
	return MIN(plan_at, due);
}

static bool has_work(const struct wire *wire)
{
	return !wire->planned_all || wire->unsent > 0 || lg_sender_backlog(wire->base.sender).in_flight > 0;
}

static void run_load(struct wire *wire)
{
	const struct kt_err *fatal = &wire->base.fatal;

	look_ahead(wire, lg_now());
	while (!fatal->code && has_work(wire) && !lg_stopped() && !lg_load_gives_up(wire->load)) {
		send_due(wire);
		plan_some(wire);
		send_due(wire);
		limit_backlog(wire);
		drop_surplus(wire);
		if (!fatal->code && has_work(wire))
			lg_sender_poll(wire->base.sender, next_wake(wire));
		settle_acked(wire);
	}
	wire->load->complete = !lg_load_is_abandoned(wire->load) && !fatal->code;
}

/* After the user stopped the run: a short while for what is in flight. */
static void wind_down(struct wire *wire)
{
	lg_sender_linger(wire->base.sender);
	settle_acked(wire);
	lg_topic_feed_stop(&wire->base);
	while (wire->ahead_ring.n > 0) {
		struct flight *flight = pop_ahead(wire);

		withdraw(wire, flight);
		recycle(wire, flight);
	}
}

static int start(struct wire *wire, struct kt_err *err)
{
	static const struct lg_feed_ops ops = {
		.choose = choose, .route = lg_topic_feed_route, .put = put, .take = take, .write = count_sent,
		.fail = fail, .suspect = lg_topic_feed_suspect, .stall = stall, .lose = lg_topic_feed_lose,
		.adjust_patience = adjust_patience, .tick = lg_topic_feed_tick,
	};
	struct lg_load *load = wire->load;
	const struct lg_phase *phase = load->phase;
	struct lg_topic_spec spec = {
		.ops = &ops, .lose = lose, .bootstrap = lg_plan_brokers(load->plan), .topic = phase->topic,
		.login = &load->plan->login, .npartitions = load->npartitions, .api = LG_PRODUCE, .oldest = VERSION_MIN,
		.newest = VERSION_MAX, .in_flight = phase->in_flight, .is_one_way = phase->acks == 0,
		.rate = (phase->rate.from + phase->rate.to) / 2 / phase->batch,
	};

	if (lg_load_batch_schedule(load, &wire->schedule, err) || lg_packer_init(&wire->packer, load, err) ||
	    lg_topic_feed_init(&wire->base, &spec, err))
		return err->code;
	wire->records_left = phase->rate.count > 0 ? phase->rate.count : INT64_MAX;
	wire->paced = lg_schedule_paced(&wire->schedule);
	wire->unsent_max = LG_UNPACED_BACKLOG;
	return lg_topic_feed_connect(&wire->base);
}

static void fini(struct wire *wire)
{
	lg_topic_feed_fini(&wire->base);
	for (struct flight *flight; (flight = wire->spare);) {
		wire->spare = flight->next;
		free(flight);
	}
	for (int i = 0; i < wire->nbuffers; i++)
		kw_buf_fini(&wire->buffers[i].batch);
	kw_buf_fini(&wire->head.bytes);
	lg_packer_fini(&wire->packer);
	kw_arena_fini(&wire->arena);
	free(wire);
}

int lg_wire_run(struct lg_load *load, struct kt_err *err)
{
	struct wire *wire = calloc(1, sizeof *wire);
	int rc;

	if (!wire)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	wire->load = load;
	wire->ahead_ring.max = AHEAD;
	wire->nbuffers = AHEAD + 1;
	kw_arena_init(&wire->arena, 64 << 20);
	load->guarantee = (struct lg_guarantee){.kept = load->phase->acks != 0, .once = true, .ordered = true};
	load->records_per_request = load->phase->batch;
	if (start(wire, &wire->base.fatal) == 0) {
		load->started = lg_now();
		run_load(wire);
		wind_down(wire);
	}
	rc = wire->base.fatal.code;
	if (rc && err->code == 0)
		*err = wire->base.fatal;
	fini(wire);
	return rc;
}
