#include "conformance/inspect/workload/draft.h"

#include <math.h>
#include <stdarg.h>
#include <sys/param.h>

#include "kw_messages.h"
#include "lib/wire/workload_limits.h"

enum { PERCENT = 100, SHARE_STEPS = 10000 };

void cf_draft_assume(struct cf_draft *draft, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	json_array_append_new(draft->assumptions, json_vsprintf(format, ap));
	va_end(ap);
}

json_t *cf_draft_share(const struct cf_draft *draft, double requests)
{
	return json_real(ceil(requests * PERCENT * SHARE_STEPS / draft->tally->requests) / SHARE_STEPS);
}

int cf_draft_count(double value, int max)
{
	return (int)fmax(1, fmin(round(value), max));
}

int cf_draft_magnitude(double value, int coarseness)
{
	return (int)log2(fmax(1, value)) >> coarseness;
}

/* ---- topics ---- */

/* Some clients name a topic and others give its id. Without Metadata, an id may belong to any name that has none. */
static void draft_topics(struct cf_draft *draft)
{
	const struct cf_table *table = &draft->tally->topics;
	double names = 0, ids = 0, described = 0, partitions = 0, replicas = 0;

	for (size_t i = 0; i < table->n; i++) {
		struct cf_seen_topic *topic = table->v[i].value;

		if (topic->named && topic->is_used)
			topic->named->is_used = true;
	}
	for (size_t i = 0; i < table->n; i++) {
		const struct cf_seen_topic *topic = table->v[i].value;

		if (!topic->is_used || topic->named)
			continue;
		ids += topic->is_id;
		names += !topic->is_id;
		described += topic->replicas > 0;
		partitions += topic->partitions;
		replicas += (double)topic->replicas;
	}
	double topics = fmax(names, described + ids), mean = partitions / fmax(1, names + ids);

	draft->topics = cf_draft_count(topics, KW_WORKLOAD_TOPICS);
	draft->partitions = cf_draft_count(ceil(mean), KW_WORKLOAD_PARTITIONS / draft->topics);
	json_object_update_new(draft->workload,
			       json_pack("{s:i, s:i}", "topics", draft->topics, "partitions", draft->partitions));
	if (draft->topics < topics || draft->partitions < mean)
		cf_draft_assume(draft, "%.0f topics with %.0f partitions are more than a workload can have", topics,
				topics * mean);
	if (described < topics)
		cf_draft_assume(draft, "a topic has no partitions above those in the requests");
	if (described > 0)
		json_object_set_new(draft->workload, "replicationFactor",
				    json_integer(cf_draft_count(replicas / described, INT16_MAX)));
	else
		cf_draft_assume(draft, "the default replicationFactor, as no Metadata response has the topics");
}

/* ---- the rate and the connections ---- */

/* The files of different brokers may cover different periods. */
static void draft_rate(struct cf_draft *draft)
{
	const struct cf_table *brokers = &draft->tally->brokers;
	double rate = 0;

	for (size_t i = 0; i < brokers->n; i++) {
		const struct cf_seen_broker *broker = brokers->v[i].value;

		rate += broker->seconds > 0 ? broker->requests / broker->seconds : 0;
	}
	if (rate > 0 && !draft->tally->lacks_times)
		json_object_set_new(draft->workload, "rate", json_integer(cf_draft_count(rate, KW_WORKLOAD_RATE)));
	else
		cf_draft_assume(draft, "no rate, as the input lacks times; give --rate to loadgen");
}

/* A connection counts as open for the part of its broker's requests that lie between its first and its last. */
static void draft_connections(struct cf_draft *draft)
{
	const struct cf_table *connections = &draft->tally->connections;
	double open = 0, all = 0;

	for (size_t i = 0; i < connections->n; i++) {
		const struct cf_seen_connection *connection = connections->v[i].value;

		all += connection->does_work;
		open += connection->does_work ? (connection->last - connection->first) / connection->broker->requests
					      : 0;
	}
	json_object_set_new(draft->workload, "connections",
			    json_integer(cf_draft_count(ceil(open), KW_WORKLOAD_CONNECTIONS)));
	if (open > KW_WORKLOAD_CONNECTIONS)
		cf_draft_assume(draft, "%.0f connections are more than a workload can have", open);
	if (all > 2 * ceil(open))
		json_object_set_new(draft->workload, "reconnectEvery",
				    json_integer(cf_draft_count(draft->tally->requests / (all - open), INT32_MAX)));
}

/* ---- the remaining requests ---- */

/* The APIs that a workload sends. */
static const int own_members[] = {
	KW_API_JoinGroup,	KW_API_SyncGroup,	KW_API_Produce,	 KW_API_Fetch,
	KW_API_OffsetCommit,	KW_API_Heartbeat,	KW_API_Metadata, KW_API_AddPartitionsToTxn,
	KW_API_AddOffsetsToTxn, KW_API_TxnOffsetCommit, KW_API_EndTxn};
static const int in_other[] = {KW_API_ApiVersions,     KW_API_ListOffsets,     KW_API_InitProducerId,
			       KW_API_DescribeConfigs, KW_API_FindCoordinator, KW_API_LeaveGroup,
			       KW_API_OffsetFetch,     KW_API_DescribeGroups};

static bool is_among(int api, const int *apis, size_t n)
{
	while (n > 0 && apis[n - 1] != api)
		n--;
	return n > 0;
}

static void draft_other_requests(struct cf_draft *draft)
{
	const struct cf_request_tally *tally = draft->tally;
	json_t *other = json_object();

	/* Every client sends Metadata, and a workload needs a request that belongs to no transaction. */
	json_object_set_new(
		draft->workload, "metadata",
		cf_draft_share(draft, fmax(1, tally->apis[KW_API_Metadata] - tally->metadata_of_all_topics)));
	json_object_set_new(draft->workload, "metadataOfAllTopics",
			    cf_draft_share(draft, tally->metadata_of_all_topics));
	for (int api = 0; api < CF_TALLIED_APIS; api++) {
		double percent = tally->apis[api] * PERCENT / tally->requests;

		if (tally->apis[api] == 0)
			continue;
		if (is_among(api, in_other, sizeof in_other / sizeof *in_other))
			json_object_set_new(other, kw_api_name(api), cf_draft_share(draft, tally->apis[api]));
		else if (cf_tallied_as(api) != api)
			cf_draft_assume(draft, "%s (%.2g %% of the requests) can be sent as %s", kw_api_name(api),
					percent, kw_api_name(cf_tallied_as(api)));
		else if (!is_among(api, own_members, sizeof own_members / sizeof *own_members))
			cf_draft_assume(draft, "%s (%.2g %% of the requests) can be left out", kw_api_name(api),
					percent);
	}
	json_object_set_new(draft->workload, "other", other);
}

void cf_draft_workload(struct cf_draft *draft)
{
	draft->workload = json_object();
	draft->assumptions = json_array();
	draft_rate(draft);
	draft_connections(draft);
	draft_topics(draft);
	cf_draft_producers(draft);
	cf_draft_consumers(draft);
	draft_other_requests(draft);
}
