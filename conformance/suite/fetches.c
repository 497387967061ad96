#include "conformance/suite/fetches.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/member.h"
#include "lib/text/array.h"
#include "lib/text/base64.h"
#include "lib/wire/record_time.h"
#include "lib/wire/set.h"

enum { FIRST_VERSION = 4, READ_COMMITTED = 1, CONSUMER_ID = -1 };

static const char *name_of(json_t *topic)
{
	return cf_text(topic, *cf_text(topic, "topic") ? "topic" : "topicId");
}

static struct cf_fetch_partition *find(const struct cf_fetch *fetch, const char *topic, json_int_t index)
{
	for (size_t i = 0; i < fetch->n; i++)
		if (fetch->partitions[i].index == index && strcmp(fetch->partitions[i].topic, topic) == 0)
			return &fetch->partitions[i];
	return NULL;
}

/* NULL without memory. */
static struct cf_fetch_partition *find_or_add(struct cf_fetch *fetch, const char *topic, json_int_t index)
{
	struct cf_fetch_partition *partition = find(fetch, topic, index);

	if (partition)
		return partition;
	if (!KT_RESERVE(fetch->partitions, fetch->capacity, fetch->n + 1)) {
		fetch->is_whole = false;
		return NULL;
	}
	partition = &fetch->partitions[fetch->n++];
	*partition = (struct cf_fetch_partition){
		.index = index, .offset = -1, .max_bytes = -1, .high_watermark = -1, .stable_offset = -1};
	snprintf(partition->topic, sizeof partition->topic, "%s", topic);
	return partition;
}

/* A partition that is named twice gets the larger limit, and no offset. */
static void add_requested(struct cf_fetch *fetch, json_t *request)
{
	json_t *topic, *data;
	size_t i, k;

	json_array_foreach (json_object_get(request, "topics"), i, topic) {
		json_array_foreach (json_object_get(topic, "partitions"), k, data) {
			size_t before = fetch->n;
			struct cf_fetch_partition *partition =
				find_or_add(fetch, name_of(topic), cf_integer(data, "partition", 0));

			if (!partition)
				continue;
			partition->offset = fetch->n > before ? cf_integer(data, "fetchOffset", 0) : -1;
			partition->max_bytes = MAX(partition->max_bytes, cf_integer(data, "partitionMaxBytes", -1));
		}
	}
}

static bool is_forgotten(json_t *request, const struct cf_fetch_partition *partition)
{
	json_t *topic, *index;
	size_t i, k;

	json_array_foreach (json_object_get(request, "forgottenTopicsData"), i, topic)
		json_array_foreach (json_object_get(topic, "partitions"), k, index)
			if (json_integer_value(index) == partition->index &&
			    strcmp(name_of(topic), partition->topic) == 0)
				return true;
	return false;
}

static const struct cf_fetch *find_previous(const struct cf_fetches *fetches, const struct cf_fetch *fetch)
{
	for (const struct cf_fetch *other = fetches->recent; other < fetches->recent + CF_RECENT_FETCHES; other++)
		if (fetch->session && other->session == fetch->session && strcmp(other->broker, fetch->broker) == 0)
			return other->epoch + 1 == fetch->epoch ? other : NULL;
	return NULL;
}

static void add_session(struct cf_fetch *fetch, const struct cf_fetch *previous, json_t *request)
{
	fetch->is_whole &= previous && previous->is_whole;
	for (size_t i = 0; previous && i < previous->n; i++) {
		const struct cf_fetch_partition *kept = &previous->partitions[i];
		bool is_requested = find(fetch, kept->topic, kept->index) != NULL;
		struct cf_fetch_partition *partition =
			is_forgotten(request, kept) ? NULL : find_or_add(fetch, kept->topic, kept->index);

		if (!partition)
			continue;
		partition->high_watermark = kept->high_watermark;
		partition->stable_offset = kept->stable_offset;
		if (!is_requested) {
			partition->offset = kept->offset;
			partition->max_bytes = kept->max_bytes;
		}
	}
}

static void measure(struct cf_fetch_partition *partition, const char *base64)
{
	size_t length = strlen(base64);
	uint8_t *bytes = malloc(length + 1);
	long size = bytes ? kt_base64_decode(base64, length, bytes) : 0;
	struct kw_set set = {.p = bytes, .n = (size_t)MAX(size, 0)};
	struct kw_entry entry;
	struct kw_batch batch;

	partition->batches = partition->bytes = 0;
	for (; size > 0 && kw_set_next(&set, &entry, NULL) > 0; partition->batches++) {
		bool is_batch = entry.magic == 2 && kw_batch_parse(entry.p, entry.size, &batch, NULL) == 0;

		partition->bytes += (json_int_t)entry.size;
		partition->next_offset = is_batch ? kw_next_offset(&batch) : -1;
	}
	free(bytes);
}

static bool is_served(json_t *data)
{
	return cf_integer(data, "errorCode", 0) == KW_ERR_NONE && cf_integer(data, "preferredReadReplica", -1) < 0 &&
	       cf_integer(json_object_get(data, "divergingEpoch"), "endOffset", -1) < 0;
}

static void add_returned(struct cf_fetch *fetch, json_t *response)
{
	json_t *topic, *data;
	size_t i, k;

	json_array_foreach (json_object_get(response, "responses"), i, topic) {
		json_array_foreach (json_object_get(topic, "partitions"), k, data) {
			struct cf_fetch_partition *partition =
				find_or_add(fetch, name_of(topic), cf_integer(data, "partitionIndex", 0));

			if (!partition)
				continue;
			partition->high_watermark = is_served(data) ? cf_integer(data, "highWatermark", -1) : -1;
			partition->stable_offset = is_served(data) ? cf_integer(data, "lastStableOffset", -1) : -1;
			measure(partition, cf_text(data, "records"));
		}
	}
}

/* Without a report, a log is only known not to end before offset 0. */
static json_int_t earlier_end(const struct cf_fetches *fetches, const struct cf_fetch *fetch,
			      const struct cf_fetch_partition *partition)
{
	for (const struct cf_fetch *other = fetches->recent; other < fetches->recent + CF_RECENT_FETCHES; other++) {
		const struct cf_fetch_partition *reported = find(other, partition->topic, partition->index);

		if (reported && strcmp(other->broker, fetch->broker) == 0)
			return cf_fetch_end(fetch, reported);
	}
	return 0;
}

const struct cf_fetch *cf_fetches_add(struct cf_fetches *fetches, struct cf_fetch fetch,
				      const struct cf_sent_request *request, json_t *response)
{
	json_t *body = request->body, *replica = json_object_get(body, "replicaState");

	if (request->version < FIRST_VERSION || cf_integer(response, "errorCode", 0) != KW_ERR_NONE)
		return NULL;
	fetch.session = cf_integer(response, "sessionId", 0);
	fetch.epoch = cf_integer(body, "sessionEpoch", -1);
	fetch.min_bytes = cf_integer(body, "minBytes", 0);
	fetch.max_bytes = cf_integer(body, "maxBytes", -1);
	fetch.max_wait_ms = cf_integer(body, "maxWaitMs", 0);
	fetch.is_consumer = cf_integer(replica ? replica : body, "replicaId", CONSUMER_ID) == CONSUMER_ID;
	fetch.reads_committed = cf_integer(body, "isolationLevel", 0) == READ_COMMITTED;
	fetch.is_throttled = cf_integer(response, "throttleTimeMs", 0) > 0;
	fetch.is_whole = true;
	add_requested(&fetch, body);
	if (fetch.epoch > 0)
		add_session(&fetch, find_previous(fetches, &fetch), body);
	add_returned(&fetch, response);
	for (size_t i = 0; i < fetch.n; i++)
		fetch.partitions[i].earlier_end = earlier_end(fetches, &fetch, &fetch.partitions[i]);

	free(fetches->recent[CF_RECENT_FETCHES - 1].partitions);
	memmove(fetches->recent + 1, fetches->recent, (CF_RECENT_FETCHES - 1) * sizeof fetch);
	fetches->recent[0] = fetch;
	return fetches->recent;
}

void cf_fetches_clear(struct cf_fetches *fetches)
{
	for (size_t i = 0; i < CF_RECENT_FETCHES; i++)
		free(fetches->recent[i].partitions);
	memset(fetches, 0, sizeof *fetches);
}
