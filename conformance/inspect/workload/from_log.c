/* The requests of Kafka's request log, for a workload. */
#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#include "conformance/base/request_log.h"
#include "conformance/inspect/workload/sources.h"
#include "conformance/pcap/message.h"

enum { US_PER_MS = 1000, MS_PER_SECOND = 1000, MS_PER_DAY = 86400000, DECIMAL = 10 };

struct reader {
	struct cf_request_tally *tally;
	int64_t time_ms;       /* of the last line, from midnight of the day before the first; 0 at first */
	struct kw_arena arena; /* of one request */
};

/* The milliseconds since midnight of the first HH:MM:SS in a text, or -1. */
static int64_t time_of_day(const char *text)
{
	for (const char *colon = text; (colon = strchr(colon, ':')); colon++) {
		struct tm tm = {.tm_year = 70, .tm_mday = 1};
		const char *rest = colon - text >= 2 ? strptime(colon - 2, "%T", &tm) : NULL;
		int64_t ms = 0;

		if (!rest)
			continue;
		if (*rest == ',' || *rest == '.')
			for (int64_t unit = MS_PER_SECOND / DECIMAL; unit > 0 && isdigit((unsigned char)*++rest);
			     unit /= DECIMAL)
				ms += (*rest - '0') * unit;
		return timegm(&tm) * MS_PER_SECOND + ms;
	}
	return -1;
}

/* Layouts differ in their dates, so a line is taken to be from the day that puts it nearest to the line before. */
static int64_t read_time_us(struct reader *reader, const char *prefix)
{
	int64_t ms = time_of_day(prefix);

	if (ms < 0)
		return -1;
	if (reader->time_ms == 0)
		reader->time_ms = ms + MS_PER_DAY;
	reader->time_ms = ms + (reader->time_ms - ms + MS_PER_DAY / 2) / MS_PER_DAY * MS_PER_DAY;
	return reader->time_ms * US_PER_MS;
}

static int64_t find_offset(json_t *response, const struct cf_seen_batch *batch)
{
	json_t *topic, *partition;
	size_t i, k;

	json_array_foreach (json_object_get(response, "responses"), i, topic)
		if (strcmp(cf_topic_of(topic, NULL), batch->topic) == 0)
			json_array_foreach (json_object_get(topic, "partitionResponses"), k, partition)
				if (cf_partition_index(partition) == batch->partition)
					return cf_integer(partition, "baseOffset", -1);
	return -1;
}

static void describe_batches(struct cf_seen_request *seen, json_t *response, struct kw_arena *arena)
{
	json_t *all = cf_collect(seen->body, "topicData.partitionData"), *topic, *partition;
	struct cf_seen_batch *batch = kw_alloc(arena, json_array_size(all) * sizeof *batch);
	size_t i, k;

	seen->batches = batch;
	json_array_foreach (json_object_get(seen->body, "topicData"), i, topic)
		json_array_foreach (json_object_get(topic, "partitionData"), k, partition) {
			if (!batch || !json_is_object(partition))
				continue;
			*batch =
				(struct cf_seen_batch){.topic = cf_topic_of(topic, NULL),
						       .partition = cf_partition_index(partition),
						       .bytes = MAX(0, cf_integer(partition, "recordsSizeInBytes", 0))};
			batch->offset = find_offset(response, batch);
			batch++;
			seen->nbatches++;
		}
	json_decref(all);
}

static void add_request(void *arg, const struct cf_logged_request *request)
{
	struct reader *reader = arg;
	bool needs_response = request->api == KW_API_Produce || request->api == KW_API_Metadata;
	json_t *response = needs_response ? cf_logged_response_body(request) : NULL;
	struct cf_seen_request seen = {.api = request->api,
				       .version = request->version,
				       .time_us = read_time_us(reader, request->prefix),
				       .broker = request->broker,
				       .client_address = request->client_address,
				       .client_id = kw_str(cf_text(request->header, "clientId")),
				       .body = cf_logged_request_body(request),
				       .metadata = request->api == KW_API_Metadata ? response : NULL};

	kw_arena_reset(&reader->arena);
	if (request->api == KW_API_Produce)
		describe_batches(&seen, response, &reader->arena);
	cf_request_tally_add(reader->tally, &seen);
	json_decref(seen.body);
	json_decref(response);
}

int cf_tally_request_log(struct cf_request_tally *tally, FILE *stream, struct kt_err *err)
{
	struct reader reader = {.tally = tally};
	struct cf_request_log log = {.request = add_request, .arg = &reader};

	cf_request_log_scan(&log, stream, err);
	kw_arena_fini(&reader.arena);
	cf_request_tally_end_file(tally);
	tally->unreadable += log.malformed + log.unreadable;
	if (!err->code && log.requests == 0)
		kt_fail(err, KT_ETYPE,
			"is neither a capture nor a log with requests; "
			"Kafka logs them while kafka.request.logger is at DEBUG");
	return err->code;
}
