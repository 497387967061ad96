/* Which voters follow the metadata log. One description cannot show that, because a voter that has just died looks like
 * any other. So a voter counts only once the leader has seen it at the log's end after the first description. Voters
 * fetch about twice a second, also from an idle log. All times are from the leader's clock. */
#include <poll.h>

#include "conformance/preflight/collect.h"
#include "lib/client/retry.h"

enum {
	LAG_MAX_MS = 5000,	      /* a voter that has not reached the log's end for so long is not awaited */
	WAIT_MAX_MS = 2 * LAG_MAX_MS, /* for a quorum that reports no times, or keeps changing its leader */
	POLL_MS = 200,
};

typedef struct kw_DescribeQuorumResponse_PartitionData description;

const struct kw_DescribeQuorumResponse *cf_collect_describe_quorum(struct cf_collector *collector)
{
	struct kw_DescribeQuorumRequest_PartitionData partition = {0};
	struct kw_DescribeQuorumRequest_TopicData topic = {.topicName = kw_str("__cluster_metadata"),
							   .partitions = {&partition, 1}};
	struct kw_DescribeQuorumRequest request = {.topics = {&topic, 1}};
	const struct kw_DescribeQuorumResponse *response = cf_collect_call(
		collector, (struct kc_request){.api = KW_API_DescribeQuorum, .body = &request}, &(struct kt_err){0});

	if (!response || kc_first_error(KW_API_DescribeQuorum, response) || response->topics.n != 1 ||
	    response->topics.v->partitions.n != 1)
		return NULL;
	return response;
}

/* A leader is caught up at the time of its response. Before Kafka 3.3, all times are -1. */
static int64_t time_of(const description *quorum)
{
	for (int32_t i = 0; i < quorum->currentVoters.n; i++)
		if (quorum->currentVoters.v[i].replicaId == quorum->leaderId)
			return quorum->currentVoters.v[i].lastCaughtUpTimestamp;
	return -1;
}

static bool has_caught_up(const description *first, const description *latest, int32_t index)
{
	return latest->currentVoters.v[index].replicaId == latest->leaderId ||
	       (latest->currentVoters.v[index].logEndOffset >= first->highWatermark &&
		latest->currentVoters.v[index].lastCaughtUpTimestamp >= time_of(first));
}

static bool awaits_voter(const description *first, const description *latest)
{
	for (int32_t i = 0; i < latest->currentVoters.n; i++)
		if (!has_caught_up(first, latest, i) &&
		    (double)time_of(latest) - (double)latest->currentVoters.v[i].lastCaughtUpTimestamp < LAG_MAX_MS)
			return true;
	return false;
}

static int count_controllers(const struct cf_snapshot *snapshot)
{
	int controllers = 0;

	CF_EACH (node, snapshot->nodes)
		controllers += node->is_controller;
	return controllers;
}

void cf_collect_voters(struct cf_collector *collector, const description *first)
{
	struct cf_snapshot *snapshot = collector->snapshot;
	int64_t deadline = kc_now_ms() + WAIT_MAX_MS;
	const description *latest = first;

	while (latest && awaits_voter(first, latest) && kc_now_ms() < deadline) {
		poll(NULL, 0, POLL_MS);
		const struct kw_DescribeQuorumResponse *response = cf_collect_describe_quorum(collector);

		latest = response ? response->topics.v->partitions.v : NULL;
		if (latest && latest->leaderEpoch != first->leaderEpoch)
			first = latest;
	}
	if (!latest && count_controllers(snapshot) > 1)
		cf_snapshot_miss(snapshot, "whether the quorum can spare a voter",
				 "DescribeQuorum failed; it needs an active controller, and Describe on the cluster");
	if (latest && latest->currentVoters.n > 1 && time_of(latest) < 0)
		cf_snapshot_miss(snapshot, "whether the quorum can spare a voter",
				 "DescribeQuorum does not say when the voters last fetched");
	for (int32_t i = 0; latest && i < latest->currentVoters.n; i++) {
		struct cf_server *voter = cf_snapshot_add_node(snapshot, latest->currentVoters.v[i].replicaId, false);

		if (!voter)
			continue;
		voter->is_voter = true;
		voter->is_caught_up = has_caught_up(first, latest, i);
	}
}
