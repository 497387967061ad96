#include "conformance/preflight/traffic.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "conformance/base/protocol.h"
#include "conformance/pcap/pcap.h"
#include "lib/config/parse.h"
#include "lib/text/array.h"
#include "lib/wire/batch.h"

enum { SIZE_FIELD = 4, US_PER_MS = 1000, DECODE_LIMIT = 64 << 20 };

struct reader {
	struct cf_traffic *traffic;
	struct cf_snapshot *snapshot;
	uint64_t requests, undecoded;
	/* Of the current request: */
	const struct cf_exchange *exchange;
	struct kw_str client;
	struct kw_arena arena;
};

static void add_use(struct reader *reader, enum cf_use_kind kind, struct kw_str name, struct kw_str value,
		    int64_t ahead_ms)
{
	struct cf_traffic *traffic = reader->traffic;
	struct cf_snapshot *snapshot = reader->snapshot;
	int api = reader->exchange->api, version = reader->exchange->version;
	const char *key = kw_sprintf(&reader->arena, "%d %d %d %.*s\n%.*s\n%.*s", kind, api, version,
				     FB_STR(reader->client), FB_STR(name), FB_STR(value));
	json_t *position = json_object_get(traffic->index, key);

	if (position) {
		struct cf_use *use = &traffic->uses[json_integer_value(position)];

		use->ahead_ms = MAX(use->ahead_ms, ahead_ms);
		return;
	}
	if (!KT_RESERVE(traffic->uses, traffic->capacity, traffic->n + 1) ||
	    json_object_set_new_nocheck(traffic->index, key, json_integer((json_int_t)traffic->n))) {
		snapshot->arena.failed = true;
		return;
	}
	traffic->uses[traffic->n++] = (struct cf_use){
		.kind = kind,
		.client = cf_snapshot_text(snapshot, "client %.*s", FB_STR(reader->client)),
		.api = api,
		.version = version,
		.name = cf_snapshot_text(snapshot, "%.*s", FB_STR(name)),
		.value = cf_snapshot_text(snapshot, "%.*s", FB_STR(value)),
		.ahead_ms = ahead_ms,
	};
}

static void read_produce(struct reader *reader, const struct kw_ProduceRequest *request)
{
	int64_t now_ms = MAX(reader->exchange->request->end.time_us / US_PER_MS, 0);

	for (int32_t i = 0; i < request->topicData.n; i++)
		for (int32_t k = 0; k < request->topicData.v[i].partitionData.n; k++) {
			struct kw_records records = request->topicData.v[i].partitionData.v[k].records;
			struct kw_batch batch;

			if (records.n > 0 &&
			    kw_batch_parse(records.p, (size_t)records.n, &batch, &(struct kt_err){0}) == 0 &&
			    batch.magic == 2 && batch.maxTimestamp > now_ms)
				add_use(reader, CF_STAMPS_AHEAD, request->topicData.v[i].name, KW_NULL_STR,
					batch.maxTimestamp - now_ms);
		}
}

/* CreateTopics, AlterConfigs and IncrementalAlterConfigs have the same shape in JSON. */
static void read_topic_configs(struct reader *reader, const void *body)
{
	bool creates = reader->exchange->api == KW_API_CreateTopics;
	json_t *request =
		kw_to_json(kw_request(reader->exchange->api), reader->exchange->version, body, &(struct kt_err){0});
	json_t *resource, *config;
	size_t i, k;

	json_array_foreach (json_object_get(request, creates ? "topics" : "resources"), i, resource) {
		if (!creates && json_integer_value(json_object_get(resource, "resourceType")) != CF_CONFIG_TOPIC)
			continue;
		json_array_foreach (json_object_get(resource, "configs"), k, config)
			if (json_integer_value(json_object_get(config, "configOperation")) == CF_CONFIG_SET)
				add_use(reader, CF_SETS_TOPIC_CONFIG,
					kw_str(json_string_value(json_object_get(config, "name"))),
					kw_str(json_string_value(json_object_get(config, "value"))), 0);
	}
	json_decref(request);
}

static void read_body(struct reader *reader, const uint8_t *bytes, size_t size)
{
	int api = reader->exchange->api;
	void *body;

	if (api != KW_API_Produce && api != KW_API_CreateTopics && api != KW_API_AlterConfigs &&
	    api != KW_API_IncrementalAlterConfigs)
		return;
	if (kw_decode(kw_request(api), reader->exchange->version, bytes, size, &reader->arena, &body, NULL,
		      &(struct kt_err){0}))
		reader->undecoded++;
	else if (api == KW_API_Produce)
		read_produce(reader, body);
	else
		read_topic_configs(reader, body);
}

static void read_exchange(void *arg, const struct cf_exchange *exchange)
{
	struct reader *reader = arg;
	void *header;
	size_t used;

	if (!exchange->request || exchange->token || !kw_request(exchange->api) ||
	    exchange->request->bytes.n < SIZE_FIELD)
		return;
	const uint8_t *frame = exchange->request->bytes.p + SIZE_FIELD;
	size_t size = exchange->request->bytes.n - SIZE_FIELD;

	kw_arena_reset(&reader->arena);
	bool has_header = kw_decode(&kw_msg_RequestHeader, kw_request_header_version(exchange->api, exchange->version),
				    frame, size, &reader->arena, &header, &used, &(struct kt_err){0}) == 0;

	reader->requests++;
	reader->exchange = exchange;
	reader->client = has_header ? ((const struct kw_RequestHeader *)header)->clientId : KW_NULL_STR;
	if (reader->client.n <= 0)
		reader->client = kw_str("without an id");
	add_use(reader, CF_USES_API, KW_NULL_STR, KW_NULL_STR, 0);
	if (has_header)
		read_body(reader, frame + used, size - used);
	else
		reader->undecoded++;
}

static void ignore_end(void *arg, const struct cf_talked *talked)
{
	(void)arg;
	(void)talked;
}

int cf_traffic_read(struct cf_traffic *traffic, struct cf_snapshot *snapshot, const char *file, struct kt_err *err)
{
	struct reader reader = {.traffic = traffic, .snapshot = snapshot};
	struct cf_pcap_ops ops = {.exchange = read_exchange, .ended = ignore_end, .arg = &reader};
	struct cf_pcap_totals totals = {0};
	struct kt_err failure = {0};
	FILE *stream = fopen(file, "re");

	if (!stream)
		return kt_fail(err, KT_EFILE, "--capture: cannot open %s: %s", file, strerror(errno));
	if (!traffic->index)
		traffic->index = json_object();
	kw_arena_init(&reader.arena, DECODE_LIMIT);
	cf_pcap_read((struct cf_pcap_file){.stream = stream}, &ops, &totals, &failure);
	kw_arena_fini(&reader.arena);
	if (failure.code)
		return kt_fail(err, failure.code, "--capture: cannot read %s: %s", file, failure.text);
	if (reader.requests == 0)
		return kt_fail(err, KT_EUSAGE, "--capture: %s has no %sKafka request", file,
			       totals.tls ? "unencrypted " : "");
	traffic->requests += reader.requests;
	if (totals.tls)
		cf_snapshot_skip(snapshot,
				 cf_snapshot_text(snapshot, "TLS connections in %s (%" PRIu64 ")", file, totals.tls),
				 "preflight cannot decrypt them");
	if (reader.undecoded)
		cf_snapshot_skip(snapshot,
				 cf_snapshot_text(snapshot,
						  "the contents of truncated or malformed requests in %s (%" PRIu64 ")",
						  file, reader.undecoded),
				 "capture whole packets, with tcpdump -s 0");
	return 0;
}

void cf_traffic_fini(struct cf_traffic *traffic)
{
	free(traffic->uses);
	json_decref(traffic->index);
}
