/* Reads back the offsets that a workload's consumers have committed. */
#include <librdkafka/rdkafka.h>

#include "lib/client/retry.h"
#include "loadgen/client/admin.h"
#include "loadgen/traffic/internal.h"

/* The newest version that names one group, and its topics by name. */
enum { OFFSET_FETCH_MAX = 7 };

void lg_commit_begin(struct lg_client *client)
{
	client->commit.has_overlap = client->commit.in_flight++ > 0;
	client->commit.is_known = false;
}

/* Commits that overlap may take effect in any order, and one without a response at any later time. */
void lg_commit_end(struct lg_client *client, bool has_response, bool has_failed)
{
	client->commit.in_flight--;
	client->commit.has_lost_one |= !has_response;
	client->commit.is_known = !has_failed && !client->commit.has_overlap && !client->commit.has_lost_one;
}

static int64_t find_offset(const struct kw_OffsetFetchResponse *response, struct kw_str topic, int32_t partition)
{
	for (int32_t t = 0; t < response->topics.n; t++)
		for (int32_t i = 0;
		     kw_str_eq(response->topics.v[t].name, topic) && i < response->topics.v[t].partitions.n; i++)
			if (response->topics.v[t].partitions.v[i].partitionIndex == partition)
				return response->topics.v[t].partitions.v[i].committedOffset;
	return -1;
}

static void compare(struct lg_traffic *traffic, const struct lg_client *client,
		    const struct kw_OffsetFetchResponse *response)
{
	char text[LG_OUTCOME_TEXT];

	for (const struct lg_assigned *it = client->assigned; it < client->assigned + client->nassigned; it++) {
		int64_t offset = find_offset(response, traffic->topics[it->topic], it->partition);

		if (offset == it->committed)
			continue;
		snprintf(text, sizeof text, "a group committed offset %lld, but OffsetFetch returns %lld: %s",
			 (long long)it->committed, (long long)offset, client->group->id);
		lg_load_outcome(traffic->load, NULL, RD_KAFKA_RESP_ERR__BAD_MSG, false, text);
		return;
	}
}

static int check_group(struct lg_traffic *traffic, const struct lg_group *group, int64_t deadline, struct kt_err *err)
{
	struct kw_OffsetFetchRequest body = {.groupId = kw_str(group->id), .topics.n = -1};
	struct kc_request request = {.route = group->coordinator->route,
				     .api = KW_API_OffsetFetch,
				     .max_version = OFFSET_FETCH_MAX,
				     .body = &body,
				     .retry_until = deadline};
	const struct kw_OffsetFetchResponse *response = NULL;

	for (const struct lg_client *client = group->members; client < group->members + group->nmembers; client++) {
		if (!client->commit.is_known)
			continue;
		if (!response)
			response = kc_cluster_call(traffic->cluster, &request, deadline, &traffic->scratch, err);
		if (!response)
			return err->code;
		if (kc_first_error(KW_API_OffsetFetch, response))
			return lg_rejected("OffsetFetch", kc_first_error(KW_API_OffsetFetch, response), KW_NULL_STR,
					   err);
		compare(traffic, client, response);
	}
	return 0;
}

int lg_traffic_check_commits(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err)
{
	for (int i = 0; i < traffic->workload->groups && !err->code; i++) {
		kw_arena_reset(&traffic->scratch);
		check_group(traffic, &traffic->groups[i], deadline, err);
	}
	return err->code;
}
