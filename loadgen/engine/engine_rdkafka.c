/* The engine that drives librdkafka's producer: what a real client does at this rate.
 *
 * The calling thread hands records over at their intended times; a second thread serves the delivery reports, so that a
 * sleeping pacer never delays the end of a latency.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "lib/client/wait.h"
#include "loadgen/workload/clock.h"
#include "loadgen/measure/load.h"
#include "loadgen/client/rdclient.h"
#include "loadgen/engine/backlog.h"
#include "loadgen/engine/deliveries.h"
#include "loadgen/engine/transaction.h"

#define REACH_MS 30000
#define REACH_SLICE_MS 100
#define SPAN_BYTES 16384
#define FEW_PARTITIONS 16
/* How long what is in flight may take after the user asked to stop. */
#define STOP_FLUSH (KC_HURRY_GRACE_MS * LG_MS)
/* How long a due record waits for room in the queue. */
#define ROOM_WAIT (30 * LG_SECOND)
/* With a longer linger.ms the user wants a long queue, and a limit on the backlog would slow the load down. */
#define SHORT_LINGER_MS 100

struct producer {
	struct lg_load *load;
	rd_kafka_t *rk;
	rd_kafka_topic_t *rkt;
	uint8_t *value;
	struct lg_schedule schedule;
	uint64_t random;              /* picks illegal records and aborts */
	int64_t index;                /* records so far */
	int64_t blocked;              /* when the queue was last full */
	struct lg_backlog backlog;
	bool limits_backlog;
	bool is_overdue;              /* the next record has waited too long for the backlog to shrink */
	int in_transaction;           /* records of the open transaction */
	int64_t legal_until;          /* index before which no illegal record follows the last trial */
	bool mixing;                  /* illegal records may share a batch with others */
};

/* ---- set-up ---- */

static bool conf_is(const rd_kafka_conf_t *conf, const char *name, const char *value)
{
	char text[64];
	size_t n = sizeof text;

	return rd_kafka_conf_get(conf, name, text, &n) == RD_KAFKA_CONF_OK && strcmp(text, value) == 0;
}

static void read_guarantee(struct lg_load *load, const rd_kafka_conf_t *conf)
{
	bool idempotent = conf_is(conf, "enable.idempotence", "true") || load->phase->transaction > 0;
	bool no_retry = conf_is(conf, "message.send.max.retries", "0");

	load->idempotent = idempotent;
	load->guarantee.kept = load->phase->acks != 0;
	load->guarantee.once = idempotent || no_retry;
	load->guarantee.ordered = idempotent || no_retry || conf_is(conf, "max.in.flight", "1");
}

static int set_transactional_id(const struct lg_load *load, rd_kafka_conf_t *conf, struct kt_err *err)
{
	const char *given = lg_phase_property(load->plan, load->phase, "transactional.id");
	char id[LG_TRANSACTIONAL_ID_SIZE];

	if (load->phase->transaction == 0)
		return given ? kt_fail(err, KT_EUSAGE, "the property transactional.id can be used only with "
				       "--transaction, or with \"transactions\" in the scenario") : 0;
	if (given && load->plan->worker.count == 0)
		return 0;
	lg_load_transactional_id(load, id);
	return kc_rd_set(conf, "transactional.id", id, err);
}

static rd_kafka_conf_t *make_conf(struct lg_load *load, struct kt_err *err)
{
	const struct lg_phase *phase = load->phase;
	rd_kafka_conf_t *conf = lg_rd_producer_conf(load->plan, phase, err);
	/* A verified phase ends with a wait for statistics, whose size grows with the partitions. */
	const char *interval = load->plan->verify && load->npartitions <= FEW_PARTITIONS ? "100" : "500";
	char acks[16];

	if (!conf)
		return NULL;
	snprintf(acks, sizeof acks, "%d", phase->acks);
	if (kc_rd_set(conf, "acks", acks, err) ||
	    kc_rd_set(conf, "compression.codec", kw_codec_name(phase->codec), err) ||
	    kc_rd_set(conf, "statistics.interval.ms", interval, err) || set_transactional_id(load, conf, err))
		goto fail;
	if (conf_is(conf, "delivery.report.only.error", "true")) {
		kt_fail(err, KT_EUSAGE, "the property delivery.report.only.error cannot be used: loadgen needs every "
			"delivery report to verify the records");
		goto fail;
	}
	lg_deliveries_configure(conf);
	read_guarantee(load, conf);
	return conf;
fail:
	rd_kafka_conf_destroy(conf);
	return NULL;
}

int lg_rdkafka_check(struct lg_load *load, struct kt_err *err)
{
	rd_kafka_conf_t *conf = make_conf(load, err);

	if (!conf)
		return KT_EUSAGE;
	rd_kafka_conf_destroy(conf);
	return 0;
}

/* librdkafka requests the topic's metadata by itself. rd_kafka_metadata() cannot be interrupted, and each repetition of
 * it would queue another request on a slow broker. */
static bool await_metadata(rd_kafka_t *rk)
{
	for (int64_t now = kc_now_ms(), end = now + REACH_MS; now < end && !lg_stopped(); now = kc_now_ms())
		/* It also returns early if the metadata names no controller. */
		if (rd_kafka_controllerid(rk, REACH_SLICE_MS) >= 0 || kc_now_ms() - now < REACH_SLICE_MS / 2)
			return true;
	return false;
}

static int open_producer(struct producer *producer, struct kt_err *err)
{
	const struct lg_phase *phase = producer->load->phase;
	rd_kafka_conf_t *conf = make_conf(producer->load, err);

	if (!conf || !(producer->rk = kc_rd_new(RD_KAFKA_PRODUCER, conf, err)))
		return err->code;
	producer->rkt = rd_kafka_topic_new(producer->rk, phase->topic, NULL);
	if (!producer->rkt)
		return kt_fail(err, KT_EUSAGE, "librdkafka rejects the topic name \"%s\"", phase->topic);
	/* the first record must not wait for what every later one finds ready */
	if (!await_metadata(producer->rk))
		return kt_fail(err, KT_ENET, "cannot get the metadata of topic %s: librdkafka got no response from any "
			       "broker", phase->topic);
	return phase->transaction > 0 ? lg_transactions_init(producer->rk, err) : 0;
}

/* ---- sending ---- */

static int check_fatal(const struct producer *producer, struct kt_err *err)
{
	char text[400];

	if (rd_kafka_fatal_error(producer->rk, text, sizeof text))
		return kt_fail(err, KT_EPEER, "the producer failed fatally: %s", text);
	return 0;
}

/* Waits for room in librdkafka's queue. An empty queue that is full will never take the record. */
static rd_kafka_resp_err_t hand_over(struct producer *producer, const struct lg_draft *draft,
				     struct lg_delivery *delivery, int32_t i, struct lg_span *span, struct kt_err *err)
{
	if (producer->is_overdue)
		return RD_KAFKA_RESP_ERR__QUEUE_FULL;
	for (bool empty = false;;) {
		rd_kafka_resp_err_t code = lg_rd_produce(producer->rk, producer->rkt, draft, &delivery->index[i]);

		if (code == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE || (code == RD_KAFKA_RESP_ERR__QUEUE_FULL && empty))
			kt_fail(err, KT_EUSAGE, "librdkafka rejects a record with a value of %d bytes; raise its "
				"property %s", (int)draft->value.n,
				code == RD_KAFKA_RESP_ERR__QUEUE_FULL ? "queue.buffering.max.kbytes" :
				"message.max.bytes");
		if (code != RD_KAFKA_RESP_ERR__QUEUE_FULL || lg_stopped() || empty ||
		    producer->blocked - span->intended > ROOM_WAIT || lg_load_gives_up(producer->load))
			return code;
		lg_pause(LG_MS);
		empty = rd_kafka_outq_len(producer->rk) == 0;
		producer->blocked = lg_now();
		if (lg_schedule_paced(&producer->schedule)) {   /* then the delivery has this one record */
			delivery->span.sent = span->sent = producer->blocked;
			delivery->span.held = span->held = true;
		}
	}
}

/* Hands a span over in one call, and returns how many records were taken. That call sets the timestamps itself, so it
 * is not used where they are to be verified. */
static int32_t hand_over_all(struct producer *producer, struct lg_delivery *delivery, const struct lg_span *span)
{
	const struct lg_load *load = producer->load;
	size_t size = (size_t)load->phase->shape.size_max, at[LG_DELIVERY_MAX];
	rd_kafka_message_t messages[LG_DELIVERY_MAX];
	uint8_t values[SPAN_BYTES];
	struct lg_stamp stamp;

	if (span->n < 2 || load->plan->verify || !lg_shape_uniform(&load->phase->shape))
		return 0;
	for (int32_t i = 0; i < span->n; i++) {
		at[i] = (size_t)i * size;
		messages[i] =
			(rd_kafka_message_t){.payload = values + at[i], .len = size, ._private = &delivery->index[i]};
	}
	lg_load_stamp(load, span->partition, span->first, span->intended, &stamp);
	stamp.flags = LG_STAMP_DIGEST;
	lg_payload_write_series(values, at, span->n, size, &stamp, load->seed);
	return rd_kafka_produce_batch(producer->rkt, span->partition, RD_KAFKA_MSG_F_COPY, messages, span->n);
}

/* Settles the records from `sent` on, which librdkafka did not take. */
static int drop_rest(struct producer *producer, struct lg_delivery *delivery, int32_t sent, rd_kafka_resp_err_t code,
		     struct kt_err *err)
{
	struct lg_load *load = producer->load;
	struct lg_span rest = delivery->span;
	bool full = code == RD_KAFKA_RESP_ERR__QUEUE_FULL;
	/* the error that broke a transaction or the producer is reported by itself */
	bool consequence = check_fatal(producer, err) || code == RD_KAFKA_RESP_ERR__STATE;

	rest.first += sent;
	rest.n -= sent;
	if (err->code == KT_EUSAGE) {
		lg_load_discard(load, &rest, LG_NOT_SENT);
	} else if (!full || lg_load_is_abandoned(load) || !lg_load_excuse(load, &rest, LG_NOT_SENT)) {
		for (int32_t i = 0; i < rest.n && !consequence; i++)
			lg_load_outcome(load, delivery->illegal, code, full && lg_load_is_abandoned(load),
					rd_kafka_err2str(code));
		lg_load_settle(load, &rest, LG_NOT_SENT);
	}
	lg_delivery_release(delivery, rest.n);
	return err->code;
}

static int send_span(struct producer *producer, struct lg_span span, const struct lg_illegal *illegal,
		     struct kt_err *err)
{
	struct lg_load *load = producer->load;
	int32_t spread = lg_spread(&load->phase->shape, load->npartitions), sent;
	rd_kafka_resp_err_t code = RD_KAFKA_RESP_ERR_NO_ERROR;
	struct lg_delivery *delivery;
	int64_t bytes;

	span.first = lg_ledger_open(load->ledger, span.partition, span.n);
	delivery = span.first < 0 ? NULL : lg_delivery_new(&span, illegal, producer->mixing);
	if (!delivery)
		return kt_fail(err, KT_ENOMEM, "out of memory while producing a record");
	delivery->invalid_turn = load->invalid_sent;
	sent = hand_over_all(producer, delivery, &span);
	bytes = (int64_t)sent * load->phase->shape.size_max;
	for (; sent < span.n; sent++) {
		struct lg_draft draft;
		struct lg_stamp stamp;

		lg_load_stamp(load, span.partition, span.first + sent, span.intended, &stamp);
		lg_draft_make(&draft, &load->phase->shape, &stamp, spread, producer->value);
		if (illegal)
			lg_load_spoil(load, illegal, &draft);
		if ((code = hand_over(producer, &draft, delivery, sent, &span, err)))
			break;
		bytes += MAX(draft.value.n, 0);
	}
	if (sent > 0) {
		load->last_sent = span.sent;
		lg_meter_sent(&load->meter, span.intended, span.sent, sent);
		load->counters.sent += sent;
		load->counters.operations += sent;
		load->counters.bytes += bytes;
	}
	load->counters.held += span.held;
	return code ? drop_rest(producer, delivery, sent, code, err) : 0;
}

/* Waits for all delivery reports. */
static void flush(struct producer *producer)
{
	int64_t give_up = INT64_MAX;

	while (rd_kafka_flush(producer->rk, 50)) {
		if (lg_stopped() && give_up == INT64_MAX)
			give_up = lg_now() + STOP_FLUSH;
		if (lg_now() >= give_up || lg_load_gives_up(producer->load) ||
		    rd_kafka_fatal_error(producer->rk, NULL, 0)) {
			rd_kafka_purge(producer->rk, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
			rd_kafka_flush(producer->rk, 1000);
			return;
		}
	}
}

/* The flush makes the records of an aborted transaction reach the log, where the broker has to hide them. */
static int end_transaction(struct producer *producer, bool failed, struct kt_err *err)
{
	bool commit = !failed && lg_random_unit(&producer->random) >= producer->load->phase->abort_share;

	flush(producer);
	producer->in_transaction = 0;
	lg_transaction_end(producer->rk, producer->load, commit, err);
	producer->blocked = lg_now();
	return err->code;
}

/* A batch gets one code, so an illegal record hides what the broker makes of the others. They therefore mix only after
 * each illegal kind and value has had a batch to itself, and all legal payloads have followed without any. */
static int send_unmixed(struct producer *producer, struct lg_span span, const struct lg_illegal *illegal,
			struct kt_err *err)
{
	struct lg_load *load = producer->load;
	bool none_legal = lg_illegal_pick(&load->phase->illegal, 1 - 1e-9), tried = !lg_load_untried(load);

	if (tried && !none_legal && producer->index < producer->legal_until)
		return send_span(producer, span, NULL, err);
	flush(producer);
	span.sent = lg_now();
	producer->mixing = tried && (none_legal || load->counters.acked > 0);
	producer->legal_until = producer->index + 1 + (int64_t)load->phase->shape.values.n;
	if (send_span(producer, span, illegal, err) == 0 && !producer->mixing)
		flush(producer);
	producer->blocked = lg_now();
	return err->code;
}

static int send_next(struct producer *producer, struct lg_span span, struct kt_err *err)
{
	const struct lg_phase *phase = producer->load->phase;
	const struct lg_illegal *illegal = lg_illegal_pick(&phase->illegal, lg_random_unit(&producer->random));
	int records = phase->transaction;

	if (illegal && !producer->mixing)
		return send_unmixed(producer, span, illegal, err);
	if (records == 0)
		return send_span(producer, span, illegal, err);
	if (producer->in_transaction++ == 0 && lg_transaction_begin(producer->rk, err))
		return err->code;
	if (send_span(producer, span, NULL, err))
		return err->code;
	return producer->in_transaction == records ? end_transaction(producer, false, err) : 0;
}

/* How many records each partition gets in the next round. Without a rate all are due at once, so several share one
 * reading of the clock and one update of the ledger. */
static int32_t round_size(const struct producer *producer, int32_t spread)
{
	const struct lg_phase *phase = producer->load->phase;
	int64_t left = (producer->schedule.count - producer->index) / spread;

	if (lg_schedule_paced(&producer->schedule) || phase->illegal.n > 0 || phase->transaction > 0)
		return 1;
	return (int32_t)MAX(1, MIN(left, MIN(LG_DELIVERY_MAX, SPAN_BYTES / phase->shape.size_max)));
}

/* Waits while the backlog is full, and returns the time. `due` is 0 in a load without a rate. */
static int64_t await_backlog(struct producer *producer, int64_t due)
{
	struct lg_load *load = producer->load;
	int64_t now = lg_now();

	producer->is_overdue = false;
	while (producer->limits_backlog && lg_backlog_is_full(&producer->backlog, now)) {
		producer->blocked = now;
		producer->is_overdue = due && now - due > ROOM_WAIT;
		if (producer->is_overdue || lg_stopped() || lg_load_gives_up(load) || (!due && lg_load_over(load, now)))
			break;
		lg_pause(LG_MS);
		now = lg_now();
	}
	return now;
}

static int send_all(struct producer *producer, struct kt_err *err)
{
	struct lg_load *load = producer->load;
	int32_t spread = lg_spread(&load->phase->shape, load->npartitions);
	bool paced = lg_schedule_paced(&producer->schedule);
	struct lg_span span = {0};
	int64_t at;

	while (producer->index < producer->schedule.count && (at = lg_schedule_next(&producer->schedule)) >= 0) {
		if (span.partition == 0)
			span.n = round_size(producer, spread);
		if (paced)
			lg_sleep_until(load->started + at);
		span.sent = await_backlog(producer, paced ? load->started + at : 0);
		span.intended = paced ? load->started + at : span.sent;
		span.held = span.intended <= producer->blocked;
		if (lg_load_is_abandoned(load) || lg_load_over(load, span.intended) || send_next(producer, span, err))
			break;
		producer->index += span.n;
		span.partition = (span.partition + 1) % spread;
	}
	return producer->in_transaction > 0 ? end_transaction(producer, err->code != 0, err) : err->code;
}

/* ---- the end ---- */

/* Without idempotence, only a resent record may be duplicated or late. A record that failed may have been written
 * too, so the count is an upper bound. After a leader change librdkafka resends even with retries=0. */
static void revise_guarantee(struct lg_load *load, struct lg_deliveries *deliveries)
{
	const struct lg_counters *counters = &load->counters;
	struct lg_guarantee *guarantee = &load->guarantee;

	if (!load->plan->verify || load->idempotent)
		return;
	guarantee->resent = lg_deliveries_transmitted(deliveries) - counters->acked - counters->refused -
			    counters->refused_with_batch;
	guarantee->counted = guarantee->resent >= 0;
	if (guarantee->resent == 0)
		return;
	guarantee->once = false;
	guarantee->ordered = conf_is(rd_kafka_conf(deliveries->rk), "max.in.flight", "1");
}

static void close_producer(struct producer *producer)
{
	if (producer->rkt)
		rd_kafka_topic_destroy(producer->rkt);
	if (producer->rk)
		rd_kafka_destroy(producer->rk);
	free(producer->value);
}

int lg_rdkafka_run(struct lg_load *load, struct kt_err *err)
{
	struct producer producer = {.load = load, .random = lg_mix(load->plan->seed, load->number, 1)};
	struct lg_deliveries deliveries;
	int rc = lg_schedule_init(&producer.schedule, &load->phase->rate, load->seed, err);

	producer.value = malloc((size_t)load->phase->shape.size_max);
	if (!producer.value)
		rc = kt_fail(err, KT_ENOMEM, "out of memory for a record value of %d bytes",
			     load->phase->shape.size_max);
	if (rc || (rc = open_producer(&producer, err)))
		goto out;
	lg_precise_timers();
	if ((rc = lg_deliveries_start(&deliveries, load, producer.rk, err)))
		goto out;
	load->started = lg_now();
	lg_backlog_init(&producer.backlog, load, load->started);
	producer.limits_backlog = lg_rd_number(rd_kafka_conf(producer.rk), "linger.ms") <= SHORT_LINGER_MS;
	kc_cancel_waits_if(lg_load_cancels_waits, load);
	send_all(&producer, err);
	kc_cancel_waits_if(NULL, NULL);
	flush(&producer);
	revise_guarantee(load, &deliveries);
	lg_deliveries_stop(&deliveries, err);
	check_fatal(&producer, err);
	rc = err->code;
	load->complete = rc == 0 && !lg_load_is_abandoned(load);
out:
	close_producer(&producer);
	return rc;
}
