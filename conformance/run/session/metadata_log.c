#include "conformance/run/session/metadata_log.h"

#include <stdlib.h>
#include <string.h>

#include "conformance/base/member.h"
#include "conformance/base/vars.h"
#include "lib/text/base64.h"
#include "lib/wire/record_time.h"
#include "lib/wire/set.h"
#include "lib/wire/varint.h"

#define TOPIC "__cluster_metadata"
#define TOPIC_ID "AAAAAAAAAAAAAAAAAAAAAQ"

enum { FETCH_VERSION = 13, FETCH_BYTES = 1 << 20, LOG_BYTES_MAX = 256 << 20 };
enum { FRAME_VERSION, FRAME_TYPE, FRAME_RECORD_VERSION, FRAME_FIELDS };

struct reader {
	struct cf_link *link;
	json_int_t leader_epoch, end;
	json_int_t offset, epoch; /* of the next Fetch, and of the batch before it */
	struct kw_buf bytes;	  /* the batches of the snapshot and the log */
};

struct search {
	json_int_t broker;
	json_t *configs;
	struct kt_err *err;
};

static int check_partition(json_t *response, json_t *partition, const char *api, struct kt_err *err)
{
	int code = cf_error_code(response) ? cf_error_code(response) : cf_error_code(partition);

	if (code || !partition)
		kt_fail(err, code == KW_ERR_CLUSTER_AUTHORIZATION_FAILED ? KT_EABSENT : KT_EPEER,
			"cannot read the controller's metadata log: %s returned %s", api,
			code ? kw_error_name(code) : "no partition");
	return err->code;
}

/* Returns the number of bytes that were added. */
static size_t append(struct reader *reader, const char *base64, struct kt_err *err)
{
	size_t length = strlen(base64);
	uint8_t *bytes = malloc(length + 1);
	long n = bytes ? kt_base64_decode(base64, length, bytes) : 0;

	if (n > 0)
		kw_put(&reader->bytes, bytes, (size_t)n);
	free(bytes);
	if (reader->bytes.failed || reader->bytes.n > LOG_BYTES_MAX)
		kt_fail(err, KT_EABSENT, "the controller's metadata log is too large to read");
	else if (n <= 0)
		kt_fail(err, KT_EPEER, "the controller returned no data from its metadata log");
	return err->code ? 0 : (size_t)n;
}

static void find_end(struct reader *reader, struct kt_err *err)
{
	json_t *response = NULL, *partition;

	cf_link_ask(
		reader->link, "DescribeQuorum", CF_LATEST,
		json_pack("{s:[{s:s, s:[{s:i}]}]}", "topics", "topicName", TOPIC, "partitions", "partitionIndex", 0),
		&response, err);
	partition = cf_at(response, "topics[0].partitions[0]");
	check_partition(response, partition, "DescribeQuorum", err);
	reader->leader_epoch = cf_integer(partition, "leaderEpoch", -1);
	reader->end = cf_integer(partition, "highWatermark", -1);
	json_decref(response);
}

static void read_snapshot(struct reader *reader, json_t *id, struct kt_err *err)
{
	reader->bytes.n = 0;
	for (json_int_t size = 1; !err->code && (json_int_t)reader->bytes.n < size;) {
		json_t *response = NULL, *partition;

		cf_link_ask(reader->link, "FetchSnapshot", 0,
			    json_pack("{s:i, s:[{s:s, s:[{s:i, s:I, s:O, s:I}]}]}", "maxBytes", FETCH_BYTES, "topics",
				      "name", TOPIC, "partitions", "partition", 0, "currentLeaderEpoch",
				      reader->leader_epoch, "snapshotId", id, "position", (json_int_t)reader->bytes.n),
			    &response, err);
		partition = cf_at(response, "topics[0].partitions[0]");
		if (check_partition(response, partition, "FetchSnapshot", err) == 0)
			append(reader, cf_text(partition, "unalignedRecords"), err);
		size = cf_integer(partition, "size", 0);
		json_decref(response);
	}
	reader->offset = cf_integer(id, "endOffset", 0);
	reader->epoch = cf_integer(id, "epoch", 0);
}

/* Keeps the complete batches, and moves behind them. */
static void add_batches(struct reader *reader, const char *base64, struct kt_err *err)
{
	size_t at = reader->bytes.n, end = at + append(reader, base64, err);
	struct kw_batch batch;

	while (at < end && kw_batch_parse(reader->bytes.p + at, end - at, &batch, &(struct kt_err){0}) == 0) {
		at += batch.size;
		reader->offset = kw_next_offset(&batch);
		reader->epoch = batch.partitionLeaderEpoch;
	}
	reader->bytes.n = at;
}

/* A controller answers a Fetch from offset 0 with the id of its newest snapshot, if it has one. */
static void read_next(struct reader *reader, struct kt_err *err)
{
	json_int_t before = reader->offset;
	json_t *response = NULL, *partition;

	cf_link_ask(reader->link, "Fetch", FETCH_VERSION,
		    json_pack("{s:i, s:i, s:[{s:s, s:[{s:i, s:I, s:I, s:I, s:i}]}]}", "replicaId", -1, "maxBytes",
			      FETCH_BYTES, "topics", "topicId", TOPIC_ID, "partitions", "partition", 0,
			      "currentLeaderEpoch", reader->leader_epoch, "fetchOffset", reader->offset,
			      "lastFetchedEpoch", reader->epoch, "partitionMaxBytes", FETCH_BYTES),
		    &response, err);
	partition = cf_at(response, "responses[0].partitions[0]");
	if (check_partition(response, partition, "Fetch", err) == 0) {
		if (cf_integer(json_object_get(partition, "snapshotId"), "endOffset", -1) > 0)
			read_snapshot(reader, json_object_get(partition, "snapshotId"), err);
		else
			add_batches(reader, cf_text(partition, "records"), err);
	}
	if (reader->offset <= before)
		kt_fail(err, KT_EPEER, "cannot read the controller's metadata log beyond offset %lld", before);
	json_decref(response);
}

static int find_registration(void *arg, int32_t index, const struct kw_item *item)
{
	struct kw_bytes record = item->value;
	struct search *search = arg;
	uint32_t frame[FRAME_FIELDS];
	int32_t broker = -1;
	json_t *configs;

	(void)index;
	if (item->key.n >= 0) /* a control record */
		return 0;
	for (size_t i = 0; i < FRAME_FIELDS; i++) {
		int size = record.n > 0 ? kw_get_uvarint(record.p, record.p + record.n, &frame[i]) : 0;

		if (size <= 0)
			return 0;
		record = (struct kw_bytes){record.p + size, record.n - size};
	}
	if (frame[FRAME_TYPE] != (uint32_t)kw_msg_RegisterBrokerRecord.key)
		return 0;
	configs = cf_registration_record_decode(record, frame[FRAME_RECORD_VERSION], &broker);
	if (!configs) {
		kt_fail(search->err, KT_ECORRUPT, "a RegisterBrokerRecord in the metadata log is malformed");
	} else if (broker == search->broker) {
		json_decref(search->configs);
		search->configs = json_incref(configs);
	}
	json_decref(configs);
	return 0;
}

json_t *cf_logged_static_configs(struct cf_session *session, json_int_t broker, const char *text, bool *has_text,
				 struct kt_err *err)
{
	struct cf_link link = cf_target_controller(session->target);
	struct search search = {.broker = broker, .err = err};
	struct reader reader = {.link = &link};
	struct kw_entry entry;
	enum kw_walk why;

	kw_buf_init(&reader.bytes, 0);
	for (find_end(&reader, err); !err->code && reader.offset < reader.end;)
		read_next(&reader, err);
	cf_link_close(&link);
	struct kw_set set = {.p = reader.bytes.p, .n = reader.bytes.n};

	while (!err->code && kw_set_next(&set, &entry, err) > 0)
		kw_entry_walk(&entry, NULL, find_registration, &search, &why, err);
	*has_text = *text && set.n > 0 && memmem(set.p, set.n, text, strlen(text));
	kw_buf_fini(&reader.bytes);
	if (!search.configs)
		kt_fail(err, KT_EWRONG, "the metadata log has no RegisterBrokerRecord for broker %lld", broker);
	if (!err->code)
		return search.configs;
	json_decref(search.configs);
	return NULL;
}
