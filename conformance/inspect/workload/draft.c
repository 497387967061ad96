#include "conformance/inspect/workload/draft.h"

#include <math.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/param.h>

#include "conformance/inspect/workload/brokers.h"
#include "lib/text/memory.h"

enum { FORMAT = 2, PERCENT = 100 };

void cf_draft_note(struct cf_draft *draft, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	cf_append_unique(draft->notes, json_vsprintf(format, ap));
	va_end(ap);
}

json_t *cf_draft_rate(double rate)
{
	return json_real(fmin(rate, KW_WORKLOAD_RATE));
}

json_t *cf_draft_name(const struct cf_topic_class *class)
{
	return json_sprintf("topics-%d", class->number + 1);
}

int cf_draft_count(double value, int max)
{
	return (int)fmax(1, fmin(round(value), max));
}

int cf_draft_magnitude(double value)
{
	return (int)log2(1 + fmax(0, value));
}

/* ---- the recording ---- */

static double rate_of(const struct cf_request_tally *tally, int api)
{
	double rate = 0;

	for (size_t i = 0; i < tally->stints.n; i++) {
		const struct cf_stint *stint = tally->stints.v[i].value;

		rate += stint->apis[api] * stint->weight;
	}
	return rate;
}

static void measure_recording(struct cf_draft *draft)
{
	const struct cf_request_tally *tally = draft->tally;
	struct cf_traffic_totals *totals = &draft->recorded;
	size_t size = (draft->brokers = MAX(1, tally->recorded_brokers)) * sizeof(double);

	draft->broker_bytes = memset(kt_allocate(size), 0, size);
	for (int api = 0; api < CF_TALLIED_APIS; api++)
		totals->requests += rate_of(tally, api);
	totals->produces = rate_of(tally, KW_API_Produce);
	totals->fetches = rate_of(tally, KW_API_Fetch);
	for (size_t i = 0; i < tally->loads.n; i++) {
		const struct cf_seen_load *load = tally->loads.v[i].value;

		totals->written += load->written * load->stint->weight;
		totals->read += load->read * load->stint->weight;
		draft->broker_bytes[load->stint->broker->number] += (load->written + load->read) * load->stint->weight;
	}
	for (size_t i = 0; i < draft->brokers && totals->written + totals->read > 0; i++)
		totals->busiest = fmax(totals->busiest, draft->broker_bytes[i] / (totals->written + totals->read));
}

/* Topics are merged before clients lose their settings. */
static void classify(struct cf_draft *draft)
{
	for (int coarseness = 0; coarseness <= CF_COARSEST_TOPICS; coarseness++) {
		bool is_last = coarseness == CF_COARSEST_TOPICS;

		if (cf_classify_topics(draft, coarseness) &&
		    (cf_classify_producers(draft, CF_SAME_SIZES) || cf_classify_producers(draft, CF_SAME_SETTINGS) ||
		     (is_last && cf_classify_producers(draft, CF_SAME_TOPICS))) &&
		    (cf_classify_consumers(draft, CF_SAME_SIZES) || cf_classify_consumers(draft, CF_SAME_SETTINGS) ||
		     (is_last && cf_classify_consumers(draft, CF_SAME_TOPICS))))
			return;
	}
}

/* ---- the remaining requests ---- */

static void draft_rebalances(struct cf_draft *draft)
{
	double rate = (rate_of(draft->tally, KW_API_JoinGroup) + rate_of(draft->tally, KW_API_SyncGroup)) / 2;
	int clients = cf_draft_count(ceil(rate), KW_WORKLOAD_GROUPS / 4);

	if (rate == 0)
		return;
	json_object_set_new(draft->workload, "rebalances",
			    json_pack("{s:i, s:o}", "clients", clients, "rate", cf_draft_rate(rate)));
	draft->groups += clients;
	draft->derived.requests += 2 * rate;
}

/* Most connections are short-lived if many more were seen than were open at a time. */
static void draft_reconnects(struct cf_draft *draft)
{
	const struct cf_table *connections = &draft->tally->connections;
	double open = 0, all = 0;

	for (size_t i = 0; i < connections->n; i++) {
		const struct cf_seen_connection *connection = connections->v[i].value;

		all += connection->does_work;
		open += connection->does_work * cf_open_part(connection);
	}
	if (all > 2 * ceil(open))
		json_object_set_new(draft->workload, "reconnectEvery",
				    json_integer(cf_draft_count(draft->tally->requests / (all - open), INT32_MAX)));
}

static void draft_metadata(struct cf_draft *draft)
{
	const struct cf_table *stints = &draft->tally->stints;
	double rate = rate_of(draft->tally, KW_API_Metadata), of_all_topics = 0;

	for (size_t i = 0; i < stints->n; i++) {
		const struct cf_stint *stint = stints->v[i].value;

		of_all_topics += stint->metadata_of_all_topics * stint->weight;
	}
	json_object_set_new(draft->workload, "metadata", cf_draft_rate(fmax(0, rate - of_all_topics)));
	json_object_set_new(draft->workload, "metadataOfAllTopics", cf_draft_rate(of_all_topics));
	draft->derived.requests += rate;
}

static void draft_other_requests(struct cf_draft *draft)
{
	static const enum {
		LEFT_OUT,
		OWN_MEMBER,
		OTHER
	} places[CF_TALLIED_APIS] = {
		[KW_API_Produce] = OWN_MEMBER,
		[KW_API_Fetch] = OWN_MEMBER,
		[KW_API_Metadata] = OWN_MEMBER,
		[KW_API_OffsetCommit] = OWN_MEMBER,
		[KW_API_Heartbeat] = OWN_MEMBER,
		[KW_API_ConsumerGroupHeartbeat] = OWN_MEMBER,
		[KW_API_StreamsGroupHeartbeat] = OWN_MEMBER,
		[KW_API_JoinGroup] = OWN_MEMBER,
		[KW_API_SyncGroup] = OWN_MEMBER,
		[KW_API_AddPartitionsToTxn] = OWN_MEMBER,
		[KW_API_AddOffsetsToTxn] = OWN_MEMBER,
		[KW_API_TxnOffsetCommit] = OWN_MEMBER,
		[KW_API_EndTxn] = OWN_MEMBER,
		[KW_API_ApiVersions] = OTHER,
		[KW_API_ListOffsets] = OTHER,
		[KW_API_InitProducerId] = OTHER,
		[KW_API_DescribeConfigs] = OTHER,
		[KW_API_FindCoordinator] = OTHER,
		[KW_API_LeaveGroup] = OTHER,
		[KW_API_OffsetFetch] = OTHER,
		[KW_API_DescribeGroups] = OTHER,
	};

	for (int api = 0; api < CF_TALLIED_APIS; api++) {
		double rate = rate_of(draft->tally, api);

		if (rate > 0 && places[api] == LEFT_OUT)
			cf_draft_note(draft, "Left out: %s, %.2g %% of the requests", kw_api_name(api),
				      rate * PERCENT / draft->recorded.requests);
		if (rate > 0 && places[api] == OTHER) {
			json_object_set_new(cf_object_member(draft->workload, "other"), kw_api_name(api),
					    cf_draft_rate(rate));
			draft->derived.requests += rate;
		}
	}
	if (rate_of(draft->tally, KW_API_StreamsGroupHeartbeat) > 0)
		cf_draft_note(draft, "Assumed: a streams group behaves like a consumer group");
}

void cf_draft_workload(struct cf_draft *draft)
{
	draft->workload = json_pack("{s:i, s:n}", "format", FORMAT, "rate");
	draft->notes = json_array();
	measure_recording(draft);
	cf_measure_topics(draft);
	cf_find_applications(draft);
	classify(draft);
	if (draft->topic_classes.n == 0)
		return;
	cf_draft_topics(draft);
	cf_draft_producers(draft);
	draft_rebalances(draft);
	cf_draft_consumers(draft);
	draft_reconnects(draft);
	draft_metadata(draft);
	draft_other_requests(draft);
	draft->derived.requests += draft->derived.produces + draft->derived.fetches;
	json_object_set_new(
		draft->workload, "rate",
		cf_draft_rate(fmax(draft->recorded.requests, draft->derived.requests - draft->derived.fetches)));
}

void cf_draft_fini(struct cf_draft *draft)
{
	struct cf_table *tables[] = {&draft->topics,	    &draft->applications,     &draft->subscriptions,
				     &draft->topic_classes, &draft->producer_classes, &draft->consumer_classes};

	for (size_t i = 0; i < draft->topics.n; i++)
		free(((struct cf_draft_topic *)draft->topics.v[i].value)->loads);
	for (size_t i = 0; i < sizeof tables / sizeof *tables; i++)
		cf_table_fini(tables[i]);
	free(draft->broker_bytes);
	json_decref(draft->workload);
	json_decref(draft->notes);
}
