/* A reader's records from librdkafka's simple consumer. */
#include <stdlib.h>
#include <string.h>

#include "loadgen/client/rdclient.h"
#include "loadgen/engine/reader_source.h"

enum { HEADERS_MAX = 64, WAIT_MS = 50 };

struct consumer {
	rd_kafka_t *rk;
	rd_kafka_queue_t *queue;
	struct {
		rd_kafka_topic_t *rkt;
		int32_t started; /* partitions */
	} topics[];
};

/* For the throttle callback, which runs inside rd_kafka_poll(). */
static _Thread_local struct lg_reader *polled;

static void on_throttle(rd_kafka_t *rk, const char *broker, int32_t id, int ms, void *opaque)
{
	(void)rk;
	(void)broker;
	(void)id;
	(void)opaque;
	if (polled && ms > 0)
		polled->throttled++;
}

static rd_kafka_t *new_client(const struct lg_reader *reader, struct kt_err *err)
{
	rd_kafka_conf_t *conf = lg_rd_conf(reader->opts.plan, NULL, err);

	if (!conf)
		return NULL;
	if (kc_rd_set(conf, "enable.partition.eof", "true", err) ||
	    kc_rd_set(conf, "auto.offset.reset", "error", err) || kc_rd_set(conf, "check.crcs", "true", err) ||
	    (reader->ledger_of && kc_rd_set(conf, "isolation.level", "read_committed", err)) ||
	    kc_rd_set(conf, "fetch.wait.max.ms", "100", err)) {
		rd_kafka_conf_destroy(conf);
		return NULL;
	}
	rd_kafka_conf_set_throttle_cb(conf, on_throttle);
	return kc_rd_new(RD_KAFKA_CONSUMER, conf, err);
}

static int open_consumer(struct lg_reader *reader, struct kt_err *err)
{
	struct consumer *consumer = calloc(1, sizeof *consumer + (size_t)reader->ntopics * sizeof *consumer->topics);

	reader->source = consumer;
	if (!consumer)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	consumer->rk = new_client(reader, err);
	if (!consumer->rk)
		return KT_EUSAGE;
	consumer->queue = rd_kafka_queue_new(consumer->rk);
	for (int t = 0; t < reader->ntopics; t++) {
		const struct lg_reader_topic *topic = &reader->topics[t];
		rd_kafka_topic_t *rkt = consumer->topics[t].rkt = rd_kafka_topic_new(consumer->rk, topic->name, NULL);

		for (int32_t p = 0; p < topic->npartitions; consumer->topics[t].started = ++p)
			if (!rkt || rd_kafka_consume_start_queue(rkt, p, topic->partitions[p].begin, consumer->queue))
				return kt_fail(err, KT_EUSAGE, "cannot read %s-%d: %s", topic->name, (int)p,
					       rd_kafka_err2str(rd_kafka_last_error()));
	}
	return 0;
}

static void close_consumer(struct lg_reader *reader)
{
	struct consumer *consumer = reader->source;

	for (int t = 0; t < reader->ntopics && consumer->topics[t].rkt; t++) {
		for (int32_t p = 0; p < consumer->topics[t].started; p++)
			rd_kafka_consume_stop(consumer->topics[t].rkt, p);
		rd_kafka_topic_destroy(consumer->topics[t].rkt);
	}
	if (consumer->rk) {
		rd_kafka_queue_destroy(consumer->queue);
		rd_kafka_destroy(consumer->rk);
	}
	free(consumer);
}

static struct kw_bytes bytes_of(const void *p, size_t n)
{
	return (struct kw_bytes){p, p ? (int32_t)n : -1};
}

static int32_t get_headers(const rd_kafka_message_t *message, struct kw_header *out)
{
	rd_kafka_headers_t *headers;
	const void *value;
	const char *name;
	size_t size, n = 0;

	if (rd_kafka_message_headers(message, &headers))
		return 0;
	for (; n < HEADERS_MAX && rd_kafka_header_get_all(headers, n, &name, &value, &size) == 0; n++)
		out[n] = (struct kw_header){kw_str(name), bytes_of(value, size)};
	return (int32_t)n;
}

static void take_record(struct lg_reader *reader, uint32_t topic, struct lg_reader_partition *partition,
			const rd_kafka_message_t *message)
{
	struct kw_header headers[HEADERS_MAX];
	struct kw_record record = {.key = bytes_of(message->key, message->key_len),
				   .value = bytes_of(message->payload, message->len),
				   .headers = headers,
				   .nheaders = get_headers(message, headers)};
	struct lg_received received = {.topic = topic, .partition = message->partition, .record = &record};
	rd_kafka_timestamp_type_t type;

	received.timestamp = rd_kafka_message_timestamp(message, &type);
	received.has_create_time = type == RD_KAFKA_TIMESTAMP_CREATE_TIME;
	lg_reader_take(reader, partition, message->offset, &received);
}

/* librdkafka would fetch a damaged batch again and again. */
static void stop_at_bad_batch(struct lg_reader *reader, struct lg_reader_partition *partition, int64_t offset)
{
	rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(1);
	const struct consumer *consumer = reader->source;

	lg_reader_bad_batch(reader, partition, offset, "the CRC of the batch is wrong");
	rd_kafka_topic_partition_list_add(list, partition->topic, partition->partition);
	rd_kafka_pause_partitions(consumer->rk, list);
	rd_kafka_topic_partition_list_destroy(list);
}

static void take(struct lg_reader *reader, const rd_kafka_message_t *message)
{
	const struct lg_reader_topic *topic = NULL;
	struct lg_reader_partition *partition;

	for (int t = 0; t < reader->ntopics && message->rkt; t++)
		if (strcmp(reader->topics[t].name, rd_kafka_topic_name(message->rkt)) == 0)
			topic = &reader->topics[t];
	if (!topic || message->partition < 0 || message->partition >= topic->npartitions)
		return;
	partition = &topic->partitions[message->partition];
	if (partition->bad_batches)
		return;
	if (!message->err)
		take_record(reader, topic->id, partition, message);
	else if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF)
		lg_reader_move(reader, partition, message->offset);
	else if (message->err == RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET ||
		 message->err == RD_KAFKA_RESP_ERR_OFFSET_OUT_OF_RANGE)
		lg_reader_out_of_range(reader, partition);
	else if (message->err == RD_KAFKA_RESP_ERR__BAD_MSG && strstr(rd_kafka_message_errstr(message), "CRC"))
		stop_at_bad_batch(reader, partition, message->offset);
	else
		lg_reader_trouble(reader, partition, rd_kafka_message_errstr(message));
}

/* One by one: waiting for a batch to fill would add to the end-to-end latency. */
static void poll_consumer(struct lg_reader *reader)
{
	const struct consumer *consumer = reader->source;
	size_t n = lg_reader_allowance(reader);
	rd_kafka_message_t *message;

	for (size_t i = 0; i < n && (message = rd_kafka_consume_queue(consumer->queue, i == 0 ? WAIT_MS : 0)); i++) {
		take(reader, message);
		rd_kafka_message_destroy(message);
	}
	polled = reader;
	rd_kafka_poll(consumer->rk, 0);
}

const struct lg_source_ops lg_rdkafka_source = {open_consumer, poll_consumer, close_consumer};
