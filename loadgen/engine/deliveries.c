#include "loadgen/engine/deliveries.h"

#include <stdlib.h>

#include "loadgen/workload/clock.h"

/* For the throttle callback, which runs on the serving thread. */
static _Thread_local struct lg_load *served;

struct lg_delivery *lg_delivery_new(const struct lg_span *span, const struct lg_illegal *illegal, bool may_mix)
{
	struct lg_delivery *delivery = malloc(sizeof *delivery + (size_t)span->n);

	if (!delivery)
		return NULL;
	delivery->span = *span;
	delivery->illegal = illegal;
	delivery->may_mix = may_mix;
	atomic_init(&delivery->unsettled, span->n);
	for (int32_t i = 0; i < span->n; i++)
		delivery->index[i] = (uint8_t)i;
	return delivery;
}

void lg_delivery_release(struct lg_delivery *delivery, int n)
{
	if (atomic_fetch_sub(&delivery->unsettled, n) == n)
		free(delivery);
}

/* RD_KAFKA_RESP_ERR__INVALID_DIFFERENT_RECORD, which the headers of older releases lack. */
enum { INVALID_DIFFERENT_RECORD = -138 };

/* Refused by the broker for what the batch contains: as the illegal record that it is, or as a legal one that shares a
 * batch with one. librdkafka gives every record of the batch the same code; newer releases, which read record_errors,
 * may give the legal ones a code of their own. */
static bool refusal_is_due(const struct lg_load *load, const struct lg_delivery *delivery, int code)
{
	if (delivery->illegal && code == delivery->illegal->code)
		return true;
	if (!delivery->may_mix)
		return false;
	if (code == INVALID_DIFFERENT_RECORD)
		return !delivery->illegal && load->phase->illegal.n > 0;
	return lg_illegal_mix_has_code(&load->phase->illegal, code);
}

static bool is_purge(int code)
{
	return code == RD_KAFKA_RESP_ERR__PURGE_QUEUE || code == RD_KAFKA_RESP_ERR__PURGE_INFLIGHT;
}

/* The client's own; the second is that of a request which outlasted its first record. */
static bool is_timeout(int code)
{
	return code == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT || code == RD_KAFKA_RESP_ERR__TIMED_OUT;
}

enum lg_fate lg_fate_of_error(const rd_kafka_message_t *message)
{
	int code = message->err;

	if (code == RD_KAFKA_RESP_ERR_INVALID_RECORD || code == INVALID_DIFFERENT_RECORD)
		return LG_REFUSED;
	/* librdkafka takes NOT_LEADER_OR_FOLLOWER for "not persisted", but it can follow the append. */
	if (lg_code_retriable(code) || is_purge(code) || code == RD_KAFKA_RESP_ERR_UNKNOWN)
		return LG_UNKNOWN;
	return rd_kafka_message_status(message) == RD_KAFKA_MSG_STATUS_NOT_PERSISTED ? LG_FAILED : LG_UNKNOWN;
}

static enum lg_fate fate_of(const struct lg_load *load, const struct lg_delivery *delivery,
			    const rd_kafka_message_t *message, bool *expected)
{
	int code = message->err;

	*expected = code == 0 && !delivery->illegal;
	if (code == 0)
		return LG_ACKED;
	if (refusal_is_due(load, delivery, code)) {
		*expected = true;
		return delivery->illegal ? LG_REFUSED : LG_REFUSED_WITH_BATCH;
	}
	/* Stopping a run and aborting a transaction both purge the queue. */
	*expected = is_purge(code) && (lg_load_is_abandoned(load) || load->phase->transaction > 0);
	return lg_fate_of_error(message);
}

/* Settles the message and the n - 1 that follow it in its delivery and in the log. */
static void settle(struct lg_deliveries *deliveries, const rd_kafka_message_t *message, int32_t n, int64_t now)
{
	uint8_t *index = message->_private;
	struct lg_delivery *delivery = (struct lg_delivery *)(index - *index - offsetof(struct lg_delivery, index));
	struct lg_load *load = deliveries->load;
	struct lg_span span = delivery->span;
	bool expected, has_offset = load->phase->acks != 0 && (message->offset >= 0 || !load->idempotent);
	enum lg_fate fate = fate_of(load, delivery, message, &expected);
	/* A fatal error purges the queue, and is reported once, by the engine. */
	bool purged = is_purge(message->err) && rd_kafka_fatal_error(deliveries->rk, NULL, 0);

	span.first += *index;
	span.n = n;
	span.broker = rd_kafka_message_broker_id(message);
	if (is_timeout(message->err) && lg_load_excuse(load, &span, fate)) {
		lg_delivery_release(delivery, n);
		return;
	}
	if ((message->err || delivery->illegal) && !purged)
		lg_load_outcome(load, delivery->illegal, message->err, expected,
				message->err ? rd_kafka_err2str(message->err) : "accepted");
	for (int32_t i = 0; delivery->illegal && fate == LG_ACKED && i < n; i++)
		lg_load_note_accepted(load, delivery->illegal, delivery->invalid_turn + *index + (size_t)i);
	if (fate != LG_ACKED)
		lg_load_settle(load, &span, fate);
	else if (lg_load_ack(load, &span, has_offset ? message->offset : LG_NO_OFFSET, now))
		deliveries->out_of_memory = true;
	lg_delivery_release(delivery, n);
}

static bool follows(const rd_kafka_message_t *first, int32_t n, const rd_kafka_message_t *message)
{
	return !first->err && !message->err && message->_private == (uint8_t *)first->_private + n &&
	       (uint64_t)message->offset == (uint64_t)first->offset + (uint64_t)n;
}

static void on_reports(struct lg_deliveries *deliveries, rd_kafka_event_t *event)
{
	const rd_kafka_message_t *first = rd_kafka_event_message_next(event), *next;
	int64_t now = lg_now();

	for (; first; first = next) {
		int32_t n = 1;

		while ((next = rd_kafka_event_message_next(event)) && follows(first, n, next))
			n++;
		settle(deliveries, first, n, now);
	}
}

/* librdkafka puts one batch of one partition into each Produce request. */
static void on_statistics(struct lg_deliveries *deliveries, const char *text)
{
	json_t *root = json_loads(text, 0, NULL), *broker;
	double requests = 0;
	const char *name;

	json_object_foreach (json_object_get(root, "brokers"), name, broker)
		requests += json_number_value(json_object_get(json_object_get(broker, "req"), "Produce"));
	deliveries->transmitted = json_integer_value(json_object_get(root, "txmsgs"));
	deliveries->reported_at = json_integer_value(json_object_get(root, "ts")) * 1000; /* the same clock, in us */
	if (requests > 0)
		deliveries->load->records_per_request = (double)deliveries->transmitted / requests;
	json_decref(root);
}

static void on_throttle(rd_kafka_t *rk, const char *broker, int32_t id, int ms, void *opaque)
{
	(void)rk;
	(void)broker;
	(void)opaque;
	if (served)
		lg_load_throttled(served, id, ms);
}

static bool serve_event(struct lg_deliveries *deliveries, int timeout_ms)
{
	rd_kafka_event_t *event = rd_kafka_queue_poll(deliveries->queue, timeout_ms);

	if (!event)
		return false;
	if (rd_kafka_event_type(event) == RD_KAFKA_EVENT_DR)
		on_reports(deliveries, event);
	else if (rd_kafka_event_type(event) == RD_KAFKA_EVENT_STATS)
		on_statistics(deliveries, rd_kafka_event_stats(event));
	else if (rd_kafka_event_type(event) == RD_KAFKA_EVENT_ERROR)
		lg_load_event(deliveries->load, rd_kafka_event_error_string(event));
	rd_kafka_event_destroy(event);
	return true;
}

static void *serve(void *arg)
{
	struct lg_deliveries *deliveries = arg;

	served = deliveries->load;
	while (!deliveries->done)
		serve_event(deliveries, 50);
	while (serve_event(deliveries, 0))
		continue;
	return NULL;
}

void lg_deliveries_configure(rd_kafka_conf_t *conf)
{
	rd_kafka_conf_set_events(conf, RD_KAFKA_EVENT_DR | RD_KAFKA_EVENT_ERROR | RD_KAFKA_EVENT_STATS);
	rd_kafka_conf_set_throttle_cb(conf, on_throttle);
}

int lg_deliveries_start(struct lg_deliveries *deliveries, struct lg_load *load, rd_kafka_t *rk, struct kt_err *err)
{
	*deliveries = (struct lg_deliveries){.load = load, .rk = rk, .queue = rd_kafka_queue_get_main(rk)};
	if (pthread_create(&deliveries->thread, NULL, serve, deliveries) == 0)
		return 0;
	rd_kafka_queue_destroy(deliveries->queue);
	return kt_fail(err, KT_ESYS, "cannot start the thread for librdkafka's delivery reports");
}

int64_t lg_deliveries_transmitted(struct lg_deliveries *deliveries)
{
	int64_t fresh = lg_now(), deadline = fresh + 10 * LG_SECOND;

	while (deliveries->reported_at < fresh && lg_now() < deadline)
		lg_pause(10 * LG_MS);
	return deliveries->reported_at < fresh ? -1 : deliveries->transmitted;
}

int lg_deliveries_stop(struct lg_deliveries *deliveries, struct kt_err *err)
{
	deliveries->done = true;
	pthread_join(deliveries->thread, NULL);
	rd_kafka_queue_destroy(deliveries->queue);
	return deliveries->out_of_memory ? kt_fail(err, KT_ENOMEM, "out of memory for tracking records") : 0;
}
