/* Reads back the offsets that a workload's consumers have committed.
 *
 * Commits that overlap may take effect in any order, and one without a response at any later time. Together they form
 * a series. Once a commit of the last series is acknowledged, the group must have an offset of that series. */
#include <sys/param.h>

#include "lib/client/retry.h"
#include "loadgen/client/admin.h"
#include "loadgen/traffic/internal.h"

/* The newest version that names one group, and its topics by name. */
enum { OFFSET_FETCH_MAX = 7 };

static void include(struct lg_offset_range *range, int64_t offset)
{
	*range = (struct lg_offset_range){MIN(range->low, offset), MAX(range->high, offset)};
}

void lg_commit_begin(struct lg_client *client)
{
	bool begins_series = client->unanswered_commits++ == 0;

	for (struct lg_assigned *it = client->assigned; it < client->assigned + client->nassigned; it++) {
		int64_t offset = MAX(it->position, 0);

		if (begins_series)
			it->series = (struct lg_offset_range){offset, offset};
		include(&it->series, offset);
		include(&it->committed, offset);
	}
}

void lg_commit_end(struct lg_client *client, bool has_failed)
{
	client->unanswered_commits--;
	client->has_committed |= !has_failed;
	for (int32_t i = 0; i < client->nassigned && !has_failed; i++)
		client->assigned[i].committed = client->assigned[i].series;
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
	struct lg_load *load = traffic->load;

	for (const struct lg_assigned *it = client->assigned; it < client->assigned + client->nassigned; it++) {
		int64_t offset = find_offset(response, traffic->topics[it->topic], it->partition);

		if ((offset < it->committed.low || offset > it->committed.high) && load->wrong_commits++ == 0)
			snprintf(load->wrong_commit, sizeof load->wrong_commit,
				 "group %.250s committed offset %lld, but OffsetFetch returns %lld", client->group->id,
				 (long long)it->committed.high, (long long)offset);
	}
}

static bool has_committed(const struct lg_group *group)
{
	for (int i = 0; i < group->nmembers; i++)
		if (group->members[i].has_committed)
			return true;
	return false;
}

static int check_group(struct lg_traffic *traffic, const struct lg_group *group, int64_t deadline, struct kt_err *err)
{
	struct kw_OffsetFetchRequest body = {.groupId = kw_str(group->id), .topics.n = -1};
	struct kc_request request = {.route = group->coordinator->route,
				     .api = KW_API_OffsetFetch,
				     .max_version = OFFSET_FETCH_MAX,
				     .body = &body,
				     .retry_until = deadline};
	const struct kw_OffsetFetchResponse *response =
		kc_cluster_call(traffic->cluster, &request, deadline, &traffic->scratch, err);
	int code = response ? kc_first_error(KW_API_OffsetFetch, response) : 0;

	if (code)
		lg_rejected("OffsetFetch", code, KW_NULL_STR, err);
	for (int i = 0; i < group->nmembers && !err->code; i++)
		if (group->members[i].has_committed)
			compare(traffic, &group->members[i], response);
	return err->code;
}

int lg_traffic_check_commits(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err)
{
	for (int i = 0; i < traffic->workload->groups && !err->code; i++) {
		kw_arena_reset(&traffic->scratch);
		if (has_committed(&traffic->groups[i]))
			check_group(traffic, &traffic->groups[i], deadline, err);
	}
	return err->code;
}
