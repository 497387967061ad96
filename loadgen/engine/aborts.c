#include "loadgen/engine/aborts.h"

#include <stdlib.h>

#include "lib/client/route.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/dial.h"
#include "loadgen/engine/scan.h"
#include "loadgen/workload/clock.h"

#define PATIENCE (10 * LG_SECOND)

struct search {
	struct lg_scanner *scanner;
	const char *topic;
	struct lg_streams *streams;
	struct kc_cluster *cluster;
	struct kw_arena arena;
	const struct kw_MetadataResponse *metadata; /* of all topics, once a copy has needed it */
	const struct lg_gap_range *range;	    /* that is being read */
};

/* A stamp has only a checksum of its topic's name. NULL if no topic has it. */
static const char *topic_name(struct search *search, uint32_t id, struct kt_err *err)
{
	/* Versions before 4 cannot forbid the creation of topics, but none is named. */
	struct kw_MetadataRequest body = {.topics.n = -1, .allowAutoTopicCreation = true};
	struct kc_request request = {.api = KW_API_Metadata, .min_version = 1, .max_version = -1, .body = &body};

	if (id == lg_topic_id(search->topic))
		return search->topic;
	if (!search->metadata)
		search->metadata =
			kc_cluster_call(search->cluster, &request, kc_now_ms() + LG_ADMIN_MS, &search->arena, err);
	for (int32_t i = 0; search->metadata && i < search->metadata->topics.n; i++) {
		struct kw_str name = search->metadata->topics.v[i].name;
		const char *text = name.n > 0 ? kw_strndup(&search->arena, name.s, (size_t)name.n) : NULL;

		if (text && lg_topic_id(text) == id)
			return text;
	}
	return NULL;
}

static int on_aborted(void *arg, int64_t offset, const struct kw_batch *batch, const struct kw_record *record)
{
	const struct search *search = arg;
	struct lg_received received = lg_received_in(search->range->topic, search->range->partition, batch, record);
	char damage[LG_DAMAGE_TEXT];
	struct lg_stamp stamp;

	(void)offset;
	if (lg_record_check(&received, 0, &stamp, damage) != LG_PAYLOAD_INTACT)
		return 0;
	return lg_streams_see_aborted(search->streams, &stamp) ? 0 : KT_ENOMEM;
}

static int skip_record(void *arg, int64_t offset, const struct kw_batch *batch, const struct kw_record *record)
{
	(void)arg;
	(void)offset;
	(void)batch;
	(void)record;
	return 0;
}

/* The records of a damaged batch stay missing. */
static void skip_damaged(void *arg, int64_t offset, const char *why)
{
	(void)arg;
	(void)offset;
	(void)why;
}

static void read_range(struct search *search, const struct lg_gap_range *range, struct kt_err *err)
{
	struct lg_scan scan = {
		.topic = topic_name(search, range->topic, err),
		.partition = range->partition,
		.from = range->first,
		.until = range->last,
		.committed = true,
		.cursor = {.arg = search, .record = skip_record, .aborted = on_aborted, .damaged = skip_damaged},
	};

	search->range = range;
	if (scan.topic)
		lg_scanner_read(search->scanner, &scan, 1);
	if (scan.failure.code)
		*err = scan.failure;
}

int lg_find_aborts(const struct lg_plan *plan, const char *topic, struct lg_streams *streams, struct kt_err *err)
{
	struct search search = {.topic = topic, .streams = streams};
	struct lg_gap_range *ranges;
	size_t n;

	if (!lg_streams_gap_ranges(streams, &ranges, &n))
		return kt_fail(err, KT_ENOMEM, "out of memory");
	kw_arena_init(&search.arena, 0);
	kc_cluster_new(lg_plan_brokers(plan), LG_CLIENT_ID, &plan->login, &search.cluster, err);
	search.scanner = lg_scanner_new(plan, PATIENCE, err);
	for (size_t i = 0; i < n && !err->code && !lg_stopped(); i++)
		read_range(&search, &ranges[i], err);
	lg_scanner_free(search.scanner);
	kc_cluster_free(search.cluster);
	kw_arena_fini(&search.arena);
	free(ranges);
	return err->code;
}
