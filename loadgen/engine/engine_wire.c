/* The engine that speaks the protocol itself: one arrival is one Produce request with one batch for one partition,
 * encoded before it is due and written to the partition's leader at its intended time, whatever is still without an
 * answer there (up to inFlight requests per connection). Nothing is ever sent twice.
 *
 * One thread. The due order of the requests is kept over all connections: when the one that is due cannot go out,
 * because its connection has no room, the later ones wait too, and all show it as schedule lag.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "lib/client/wait.h"
#include "loadgen/workload/clock.h"
#include "loadgen/engine/ack.h"
#include "loadgen/engine/parcel.h"
#include "loadgen/workload/ring.h"
#include "loadgen/client/routes.h"

enum { API_PRODUCE = 0, VERSION_MIN = 3, VERSION_MAX = 12 };   /* from version 13 on topics are named by id */
enum { AHEAD = 64, RECORD_ERRORS_VERSION = 8, FLEXIBLE_VERSION = 9, CORRELATION_AT = 8, WRITE_BYTES = 256 << 10 };

#define AHEAD_NS (100 * LG_MS)     /* nothing is encoded earlier than this before it is due */
#define ENCODE_NS (LG_MS / 10)     /* longest stretch of encoding without a look at the connections */
#define ANSWER_MS 30000
#define DEPOSED_MS 4000            /* replaces ANSWER_MS for a silent former leader at the end of a phase */
#define STOP_WAIT (KC_HURRY_GRACE_MS * LG_MS)

/* The requests on one connection that wait for an answer, oldest first. */
struct flights {
	struct lg_ring ring;
	struct lg_parcel *parcels;     /* inFlight of them, NULL until the first */
	struct kw_buf unwritten;       /* requests that are due together share one write */
	int queued;                    /* how many they are: the newest in the ring */
	size_t last_frame, last_batch; /* sizes of the newest one and of its batch */
	struct lg_ack_template ack;
	int64_t throttled_until;
};

struct wire {
	struct lg_load *load;
	struct lg_packer packer;
	struct lg_schedule schedule;   /* in batches */
	int64_t records_left, index;
	int64_t next_at;               /* of the arrival after those in `ahead`, ns from the start; -1 = none */
	bool planned_all;
	struct lg_ring ahead_ring;
	struct lg_parcel ahead[AHEAD]; /* encoded parcels that are not sent yet */
	struct lg_routes routes;
	struct flights flights[LG_LANES_MAX];   /* by lane */
	struct lg_lane *writing;       /* NULL unless a write is in progress */
	int64_t blocked;               /* when a due request last found no leader or no room */
	int64_t read_at;               /* arrival of the responses that are being handled */
	struct lg_span acked;          /* of those, the last ones that can be settled as one */
	int64_t acked_offset;
	uint32_t correlation;
	struct kw_arena arena;
	struct kt_err fatal;
};

static struct flights *flights_of(struct wire *wire, const struct lg_lane *lane)
{
	return &wire->flights[lane - wire->routes.lanes];
}

/* NULL if nothing is in flight. */
static struct lg_parcel *oldest(const struct flights *flights)
{
	return flights->ring.n > 0 ? &flights->parcels[flights->ring.first] : NULL;
}

/* The next free place, NULL if there is none. */
static struct lg_parcel *new_flight(const struct wire *wire, struct flights *flights, struct kt_err *err)
{
	int place;

	if (!flights->parcels) {
		flights->ring.max = wire->load->phase->in_flight;
		flights->parcels = calloc((size_t)flights->ring.max, sizeof *flights->parcels);
		if (!flights->parcels)
			kt_fail(err, KT_ENOMEM, "out of memory");
	}
	place = flights->parcels ? lg_ring_take(&flights->ring) : -1;
	return place < 0 ? NULL : &flights->parcels[place];
}

static void note(struct wire *wire, const struct kt_err *err)
{
	char text[600];

	if (err->code)
		lg_load_event(wire->load, kt_err_line(err, text, sizeof text));
}

/* Gives up what is in flight; the connection is opened again when it is needed. */
static void drop_lane(struct wire *wire, struct lg_lane *lane, bool expected, const char *why)
{
	struct flights *flights = flights_of(wire, lane);

	/* what counts as acknowledged may still arrive behind what comes next */
	if (wire->load->phase->acks == 0 && !expected)
		wire->load->guarantee.ordered = false;
	for (; flights->ring.n > 0; lg_ring_drop(&flights->ring))
		lg_parcel_give_up(oldest(flights), wire->load, expected, why);
	kw_buf_clear(&flights->unwritten);
	flights->queued = 0;
	flights->ack.size = 0;
	lg_lane_close(&wire->routes, lane);
}

/* A slow broker looks like a hung one. So requests are given up before their timeout only where an unknown outcome is
 * no violation. */
static bool may_give_up(const struct wire *wire)
{
	return wire->load->phase->allowed.retriable;
}

/* A broker serves a connection's requests in turn, and not during a throttle. So the time for what has waited since
 * `since` runs only from the last response on. */
static int64_t turn_began(struct wire *wire, const struct lg_lane *lane, int64_t since)
{
	return lane ? MAX(since, MAX(lane->heard_at, flights_of(wire, lane)->throttled_until)) : since;
}

/* Requests stay pending on a silent broker whose partition has moved, because it may still respond. They are part of
 * an outage that the new leader's first response ends. */
static enum lg_lane_state watch(struct wire *wire, struct lg_lane *lane, bool *has_moved)
{
	const struct flights *flights = flights_of(wire, lane);
	enum lg_lane_state state = lg_lane_watch(&wire->routes, lane, oldest(flights) ? oldest(flights)->sent : 0);

	*has_moved = false;
	for (int i = 0; state != LG_LANE_RESPONSIVE && i < flights->ring.n; i++) {
		const struct lg_parcel *parcel = &flights->parcels[lg_ring_at(&flights->ring, i)];

		if (wire->routes.leaders[parcel->partition] == lane - wire->routes.lanes)
			continue;
		lg_outages_fail(&wire->load->outages, parcel->partition, parcel->sent);
		*has_moved = true;
	}
	return state;
}

/* A broker that does not read blocks the write, and with it the whole engine. */
static bool write_is_futile(const void *arg)
{
	struct wire *wire = (struct wire *)arg;
	bool has_moved;

	if (wire->writing && lg_load_gives_up(wire->load))
		return true;
	return wire->writing && (watch(wire, wire->writing, &has_moved) == LG_LANE_DEAD || has_moved) &&
	       may_give_up(wire);
}

/* After a failure on a connection; lack of memory is none of its own, and ends the run. */
static void give_up(struct wire *wire, struct lg_lane *lane, const struct kt_err *err)
{
	char text[600];

	note(wire, err);
	if (err->code == KT_ENOMEM)
		wire->fatal = *err;
	else
		drop_lane(wire, lane, err->code == KT_ETIMEOUT && lg_load_is_abandoned(wire->load),
			  kt_err_line(err, text, sizeof text));
}

/* ---- encoding ahead ---- */

/* Finds out when the next arrival is due. */
static void look_ahead(struct wire *wire, int64_t now)
{
	wire->next_at = wire->records_left > 0 ? lg_schedule_next(&wire->schedule) : -1;
	if (lg_load_over(wire->load, lg_schedule_paced(&wire->schedule) ? wire->load->started + wire->next_at : now))
		wire->next_at = -1;
	wire->planned_all = wire->next_at < 0;
}

/* Encodes the next arrival if there is room and it is near enough. */
static bool plan_next(struct wire *wire, int64_t now)
{
	const struct lg_phase *phase = wire->load->phase;
	int32_t spread = lg_spread(&phase->shape, wire->load->npartitions), n = phase->batch;
	int64_t intended = wire->load->started + wire->next_at;
	int place;

	if (wire->planned_all || intended - now > AHEAD_NS || (place = lg_ring_take(&wire->ahead_ring)) < 0)
		return false;
	if (!lg_schedule_paced(&wire->schedule))
		intended = now;
	if (n > wire->records_left)
		n = (int32_t)wire->records_left;
	if (lg_pack(&wire->packer, (int32_t)(wire->index % spread), n,
		    lg_illegal_pick(&phase->illegal, lg_random_unit(&wire->packer.random)), intended,
		    &wire->ahead[place], &wire->fatal))
		return false;
	wire->index++;
	wire->records_left -= n;
	look_ahead(wire, now);
	return true;
}

/* Encodes arrivals for a short while, but not beyond the time at which the next request is due. */
static void plan_some(struct wire *wire)
{
	int64_t now = lg_now(), until = now + ENCODE_NS, due = wire->ahead[wire->ahead_ring.first].intended;

	if (wire->ahead_ring.n > 0 && due > now && due < until)
		until = due;
	/* A reading of the clock costs as much as a small record. */
	for (size_t bytes = 0; now < until && !wire->fatal.code && plan_next(wire, now);) {
		bytes += wire->packer.area.n;
		if (bytes >= 8192 || lg_schedule_paced(&wire->schedule)) {
			now = lg_now();
			bytes = 0;
		}
	}
}

/* ---- sending ---- */

static int encode_request(struct wire *wire, struct lg_lane *lane, struct lg_parcel *parcel, struct kt_err *err)
{
	struct kw_ProduceRequest_PartitionProduceData partition = {
		.index = parcel->partition, .records = {.p = parcel->batch.p, .n = (int32_t)parcel->batch.n},
	};
	struct kw_ProduceRequest_TopicProduceData topic = {
		.name = kw_str(wire->load->phase->topic), .partitionData = {&partition, 1},
	};
	struct kw_ProduceRequest request = {
		.transactionalId = KW_NULL_STR, .acks = (int16_t)wire->load->phase->acks, .timeoutMs = ANSWER_MS,
		.topicData = {&topic, 1},
	};

	return kc_encode(lane->conn, API_PRODUCE, lane->version, &request, &flights_of(wire, lane)->unwritten, NULL,
			 err);
}

/* Repeats the last queued request with another partition and another batch of the same size. A request ends with the
 * partition, the batch's length, the batch and, in flexible versions, three empty lists of tagged fields. */
static bool repeat_request(struct flights *flights, int version, const struct lg_parcel *parcel)
{
	size_t tags = version >= FLEXIBLE_VERSION ? 3 : 0, length = tags ? 1 : sizeof(int32_t);
	size_t size = flights->last_frame, head = size - tags - parcel->batch.n;
	uint8_t *frame;

	if (flights->queued == 0 || flights->last_batch != parcel->batch.n ||
	    !(frame = kw_buf_room(&flights->unwritten, size)))
		return false;
	for (size_t compact = parcel->batch.n + 1; tags && compact > 0x7f; compact >>= 7)
		length++;
	memcpy(frame, frame - size, head);
	kw_wr32(frame + head - length - sizeof(int32_t), (uint32_t)parcel->partition);
	memcpy(frame + head, parcel->batch.p, parcel->batch.n);
	memset(frame + size - tags, 0, tags);
	flights->unwritten.n += size;
	return true;
}

/* Dates and counts the queued requests, which are about to be written. */
static void count_sent(struct wire *wire, struct flights *flights)
{
	bool paced = lg_schedule_paced(&wire->schedule);
	int64_t now = lg_now(), records = 0, bytes = 0;
	struct lg_load *load = wire->load;

	for (int i = flights->ring.n - flights->queued; i < flights->ring.n; i++) {
		struct lg_parcel *parcel = &flights->parcels[lg_ring_at(&flights->ring, i)];

		parcel->sent = now;
		if (paced)
			lg_meter_sent(&load->meter, parcel->intended, now, 1);
		else
			parcel->intended = now;
		records += parcel->n;
		bytes += parcel->value_bytes;
	}
	if (!paced)
		lg_meter_sent(&load->meter, now, now, flights->queued);
	load->last_sent = now;
	load->counters.sent += records;
	load->counters.operations += flights->queued;
	load->counters.bytes += bytes;
	flights->queued = 0;
}

static void write_lane(struct wire *wire, struct lg_lane *lane)
{
	static const struct lg_answer written = {.expected = true, .offset = LG_NO_OFFSET};
	struct flights *flights = flights_of(wire, lane);
	struct kt_err err;

	kt_err_init(&err);
	count_sent(wire, flights);
	wire->writing = lane;
	kc_write(lane->conn, flights->unwritten.p, flights->unwritten.n, kc_now_ms() + ANSWER_MS, &err);
	wire->writing = NULL;
	if (err.code)
		give_up(wire, lane, &err);
	kw_buf_clear(&flights->unwritten);
	/* With acks=0 there is no answer: written is all that can be known. */
	for (; wire->load->phase->acks == 0 && !err.code && flights->ring.n > 0; lg_ring_drop(&flights->ring))
		lg_parcel_settle(oldest(flights), wire->load, &written, lg_now());
}

/* False: it could not be encoded, which ends the run, and nothing was sent. */
static bool queue_parcel(struct wire *wire, struct lg_lane *lane, struct lg_parcel *flight, struct lg_parcel *parcel)
{
	struct flights *flights = flights_of(wire, lane);
	size_t at = flights->unwritten.n;

	if (!repeat_request(flights, lane->version, parcel) && encode_request(wire, lane, parcel, &wire->fatal)) {
		lg_ring_untake(&flights->ring);
		return false;
	}
	*flight = *parcel;
	flight->batch = (struct kw_buf){0};
	flight->correlation = (int32_t)(wire->correlation++ & INT32_MAX);
	kw_wr32(flights->unwritten.p + at + CORRELATION_AT, (uint32_t)flight->correlation);
	flight->no_record_errors = lane->version < RECORD_ERRORS_VERSION;
	flights->last_frame = flights->unwritten.n - at;
	flights->last_batch = parcel->batch.n;
	flights->queued++;
	if (flights->unwritten.n >= WRITE_BYTES || flights->ring.n == flights->ring.max)
		write_lane(wire, lane);
	return true;
}

/* Queues the first encoded parcel if it is due and can go out. A parcel that no broker takes within the time that an
 * answer may take has failed; one that memory lacks for is not sent, and ends the run. */
static bool queue_due(struct wire *wire, int64_t now)
{
	struct lg_parcel *parcel = &wire->ahead[wire->ahead_ring.first], *flight = NULL;
	bool paced = lg_schedule_paced(&wire->schedule), is_surplus;
	struct lg_lane *lane;
	struct kt_err err;
	int64_t since;

	if (wire->ahead_ring.n == 0 || now < parcel->intended)
		return false;
	kt_err_init(&err);
	lane = lg_routes_lane(&wire->routes, parcel->partition, &err);
	if (lane && lg_lane_ready(&wire->routes, lane, flights_of(wire, lane)->ring.n, &err))
		flight = new_flight(wire, flights_of(wire, lane), &err);
	note(wire, &err);
	if (err.code == KT_ENOMEM) {
		wire->fatal = err;
		return false;
	}
	if (!flight)
		wire->blocked = lg_now();
	if (!lane)
		lg_outages_fail(&wire->load->outages, parcel->partition, parcel->intended);
	/* Without a rate, what is encoded ahead was never due, and need not be sent long after the end. */
	is_surplus = !paced && lane && lg_load_over(wire->load, now - LG_SECOND);
	since = paced ? parcel->intended : turn_began(wire, lane, parcel->intended);
	if (!flight && !is_surplus && now - since < ANSWER_MS * LG_MS) {
		parcel->sent = -1;      /* held back */
		return false;
	}
	parcel->held = parcel->intended <= wire->blocked && paced;
	if (parcel->held)
		wire->load->counters.held++;
	if (!flight)
		lg_parcel_drop(parcel, wire->load, lane, is_surplus);
	else if (!queue_parcel(wire, lane, flight, parcel))
		return false;
	kw_buf_clear(&parcel->batch);
	lg_ring_drop(&wire->ahead_ring);
	return true;
}

static void send_due(struct wire *wire)
{
	int64_t now = lg_now();

	while (!wire->fatal.code && !lg_stopped() && queue_due(wire, now))
		continue;
	for (int i = 0; i < wire->routes.nlanes && !wire->fatal.code; i++)
		if (wire->flights[i].unwritten.n > 0)
			write_lane(wire, &wire->routes.lanes[i]);
}

/* ---- answers ---- */

static void settle_acked(struct wire *wire)
{
	if (wire->acked.n > 0 && lg_load_ack(wire->load, &wire->acked, wire->acked_offset, wire->read_at))
		kt_fail(&wire->fatal, KT_ENOMEM, "out of memory for tracking records");
	wire->acked.n = 0;
}

/* Batches that were written together and acknowledged together share one update of ledger and meter. */
static void add_acked(struct wire *wire, const struct lg_lane *lane, const struct lg_parcel *parcel, int64_t offset)
{
	struct lg_span *acked = &wire->acked;

	if (acked->n > 0 && parcel->partition == acked->partition && parcel->intended == acked->intended &&
	    parcel->sent == acked->sent && parcel->first == acked->first + acked->n &&
	    (uint64_t)offset == (uint64_t)wire->acked_offset + (uint64_t)acked->n) {
		acked->n += parcel->n;
		acked->requests++;
		return;
	}
	settle_acked(wire);
	*acked = lg_parcel_span(parcel);
	acked->broker = lane->node;
	wire->acked_offset = offset;
}

static int take_answer(void *arg, struct lg_lane *lane, const uint8_t *p, size_t n, struct kt_err *err)
{
	const struct kw_ProduceResponse_PartitionProduceResponse *partition;
	struct wire *wire = arg;
	struct flights *flights = flights_of(wire, lane);
	const struct lg_parcel *parcel = oldest(flights);
	int32_t correlation;
	struct lg_answer answer;
	struct lg_ack ack;
	void *response;
	int rc;

	if (!wire->read_at)
		wire->read_at = lg_now();
	if (parcel && !parcel->illegal && lg_ack_match(&flights->ack, p, n, &ack) &&
	    ack.correlation == parcel->correlation && ack.partition == parcel->partition) {
		add_acked(wire, lane, parcel, ack.base_offset);
		lg_ring_drop(&flights->ring);
		return 0;
	}
	kw_arena_reset(&wire->arena);
	rc = kc_decode(API_PRODUCE, lane->version, p, n, &wire->arena, &correlation, &response, err);
	if (rc)
		return rc;
	if (!parcel || correlation != parcel->correlation)
		return kt_fail(err, KT_ECORRUPT, "a Produce response has the unexpected correlation id %d",
			       (int)correlation);
	partition = lg_parcel_response(parcel, response);
	if (!partition)
		return kt_fail(err, KT_ECORRUPT, "a Produce response is for a different partition than its request");
	lg_parcel_judge(parcel, partition, &answer);
	if (answer.code == 0 && !parcel->illegal) {
		add_acked(wire, lane, parcel, answer.offset);
		lg_ack_learn(&flights->ack, lane->version, p, n, response);
	} else {
		settle_acked(wire);
		rc = lg_parcel_settle(parcel, wire->load, &answer, wire->read_at);
	}
	flights->throttled_until =
		lg_load_throttled(wire->load, lane->node, ((struct kw_ProduceResponse *)response)->throttleTimeMs);
	lg_routes_heed(&wire->routes, answer.code);
	lg_ring_drop(&flights->ring);
	return rc ? kt_fail(err, rc, "out of memory for tracking records") : 0;
}

/* Takes all answers that have arrived. */
static void read_lane(void *arg, struct lg_lane *lane)
{
	struct wire *wire = arg;
	struct kt_err err = {0};
	int rc;

	wire->read_at = 0;
	rc = lg_lane_read(lane, take_answer, wire, &err);
	settle_acked(wire);
	if (rc < 0)
		give_up(wire, lane, &err);
}

/* Waits until something can be read or until the given time, and reads it. */
static void wait_and_read(struct wire *wire, int64_t until)
{
	lg_routes_poll(&wire->routes, until, read_lane, wire);
	for (int i = 0; i < wire->routes.nlanes; i++) {
		struct lg_lane *lane = &wire->routes.lanes[i];
		const struct lg_parcel *parcel = oldest(&wire->flights[i]);
		bool has_moved = false;

		if (lane->conn && watch(wire, lane, &has_moved) == LG_LANE_DEAD && may_give_up(wire))
			drop_lane(wire, lane, false, "the broker is back, but did not respond on this connection");
		else if (parcel && lg_now() - turn_began(wire, lane, parcel->sent) >
			 (has_moved && wire->planned_all && may_give_up(wire) ? DEPOSED_MS : ANSWER_MS) * LG_MS)
			drop_lane(wire, lane, false, "the request timed out without a response");
	}
}

/* ---- the loop ---- */

static int in_flight(const struct wire *wire)
{
	int n = 0;

	for (int i = 0; i < wire->routes.nlanes; i++)
		n += wire->flights[i].ring.n;
	return n;
}

static int64_t next_wake(const struct wire *wire)
{
	const struct lg_parcel *parcel = &wire->ahead[wire->ahead_ring.first];
	int64_t now = lg_now(), wake = now + 50 * LG_MS;

	if (!wire->planned_all && wire->ahead_ring.n < AHEAD && wire->load->started + wire->next_at - AHEAD_NS < wake)
		wake = wire->load->started + wire->next_at - AHEAD_NS;
	if (wire->ahead_ring.n > 0 && parcel->sent < 0)      /* held back: an answer makes room, or the backoff ends */
		return wake;
	return wire->ahead_ring.n > 0 && parcel->intended < wake ? parcel->intended : wake;
}

static bool has_work(const struct wire *wire)
{
	return !wire->planned_all || wire->ahead_ring.n > 0 || in_flight(wire) > 0;
}

static void run_load(struct wire *wire)
{
	look_ahead(wire, lg_now());
	while (!wire->fatal.code && has_work(wire) && !lg_stopped() && !lg_load_gives_up(wire->load)) {
		send_due(wire);
		plan_some(wire);
		if (!wire->fatal.code && has_work(wire))
			wait_and_read(wire, next_wake(wire));
	}
	wire->load->complete = !lg_load_is_abandoned(wire->load) && !wire->fatal.code;
}

/* After the user stopped the run: a short while for what is in flight. */
static void wind_down(struct wire *wire)
{
	int64_t end = lg_now() + STOP_WAIT;

	while (in_flight(wire) > 0 && lg_now() < end && !wire->fatal.code && !wire->load->gave_up)
		wait_and_read(wire, lg_now() + 10 * LG_MS);
	for (int i = 0; i < wire->routes.nlanes; i++)
		drop_lane(wire, &wire->routes.lanes[i], true,
			  wire->load->gave_up ? "no response by the end of the phase" : "the run was stopped");
	for (; wire->ahead_ring.n > 0; lg_ring_drop(&wire->ahead_ring)) {
		struct lg_span span = lg_parcel_span(&wire->ahead[wire->ahead_ring.first]);

		if (span.n > 0)
			lg_load_settle(wire->load, &span, LG_NOT_SENT);
	}
}

static int start(struct wire *wire, struct kt_err *err)
{
	struct lg_load *load = wire->load;
	int rc = lg_load_batch_schedule(load, &wire->schedule, err);

	wire->records_left = load->phase->rate.count > 0 ? load->phase->rate.count : INT64_MAX;
	if (rc == 0)
		rc = lg_packer_init(&wire->packer, load, err);
	if (rc == 0)
		rc = lg_routes_open(&wire->routes, lg_plan_brokers(load->plan), &load->plan->login, load->phase->topic,
				    load->npartitions, API_PRODUCE, VERSION_MIN, VERSION_MAX, err);
	return rc;
}

static void fini(struct wire *wire)
{
	lg_routes_fini(&wire->routes);
	for (int i = 0; i < LG_LANES_MAX; i++) {
		free(wire->flights[i].parcels);
		kw_buf_fini(&wire->flights[i].unwritten);
	}
	for (int i = 0; i < AHEAD; i++)
		kw_buf_fini(&wire->ahead[i].batch);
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
	kw_arena_init(&wire->arena, 64 << 20);
	for (int i = 0; i < AHEAD; i++)
		kw_buf_init(&wire->ahead[i].batch, 0);
	load->guarantee = (struct lg_guarantee){.kept = load->phase->acks != 0, .once = true, .ordered = true};
	load->records_per_request = load->phase->batch;
	rc = start(wire, err);
	if (rc == 0) {
		lg_precise_timers();
		load->started = lg_now();
		kc_cancel_waits_if(write_is_futile, wire);
		run_load(wire);
		wind_down(wire);
		kc_cancel_waits_if(NULL, NULL);
		rc = wire->fatal.code;
		if (rc && err->code == 0)
			*err = wire->fatal;
	}
	fini(wire);
	return rc;
}
