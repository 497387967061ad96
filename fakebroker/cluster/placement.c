#include "fakebroker/cluster/placement.h"

#include <stdlib.h>

#include "lib/wire/errors.h"

#define INCLUDES "The manual partition assignment includes "

static int compare_ids(const void *a, const void *b)
{
	int32_t x = *(const int32_t *)a, y = *(const int32_t *)b;

	return (x > y) - (x < y);
}

static const char *find_problem(struct fb_cluster *cluster, int32_t index, const struct fb_ids *sorted, int32_t rf,
				struct kw_arena *arena)
{
	bool any_running = false;

	for (int32_t i = 0; i < sorted->n; i++) {
		int32_t id = sorted->v[i];

		if (id == FB_CONTROLLER_ID || !fb_cluster_node(cluster, id) || !fb_cluster_broker(cluster, id))
			return kw_sprintf(arena, INCLUDES "broker %d, but no such broker is registered.", id);
		if (i > 0 && id == sorted->v[i - 1])
			return kw_sprintf(arena, INCLUDES "the broker %d more than once.", id);
		any_running |= fb_node_runs(cluster, id);
	}
	if (rf && sorted->n != rf)
		return kw_sprintf(arena,
				  INCLUDES "a partition with %d replica(s), but this is not consistent with "
					   "previous partitions, which have %d replica(s).",
				  sorted->n, rf);
	if (!any_running)
		return kw_sprintf(arena,
				  "All brokers specified in the manual partition assignment for partition %d "
				  "are fenced or in controlled shutdown.",
				  index);
	return NULL;
}

int16_t fb_check_replicas(struct fb_cluster *cluster, int32_t index, const struct fb_ids *replicas, int32_t rf,
			  struct kw_arena *arena, const char **message)
{
	size_t n = (size_t)replicas->n;
	struct fb_ids sorted = {kw_alloc(arena, n * sizeof *sorted.v), replicas->n};

	*message = n == 0 ? INCLUDES "an empty replica list." : NULL;
	if (sorted.v && n > 0) {
		qsort(memcpy(sorted.v, replicas->v, n * sizeof *sorted.v), n, sizeof *sorted.v, compare_ids);
		*message = find_problem(cluster, index, &sorted, rf, arena);
	}
	if (*message)
		return KW_ERR_INVALID_REPLICA_ASSIGNMENT;
	return arena->failed ? KW_ERR_UNKNOWN_SERVER_ERROR : 0;
}

/* Only this process's brokers can hold replicas. */
int16_t fb_check_replication_factor(struct fb_cluster *cluster, int32_t rf, struct kw_arena *arena,
				    const char **message)
{
	bool cordons = fb_configdef_find(cluster->defs, FB_BROKER, kw_str("cordoned.log.dirs"));
	int32_t registered = 0;

	for (size_t i = 0; i + 1 < cluster->nnodes; i++)
		registered += fb_cluster_broker(cluster, cluster->nodes[i].id) != NULL;
	if (rf <= 0)
		*message = kw_sprintf(arena, "Invalid replication factor %d: the replication factor must be positive.",
				      rf);
	else if (!fb_cluster_running(cluster, 0))
		*message = cordons ? "All brokers are currently fenced, or have all their log directories cordoned."
				   : "All brokers are currently fenced.";
	else if (rf > registered)
		*message = kw_sprintf(arena,
				      "The target replication factor of %d cannot be reached because only %d "
				      "broker(s) are registered%s.",
				      rf, registered,
				      cordons ? " or some brokers have all their log directories cordoned" : "");
	else
		return 0;
	return KW_ERR_INVALID_REPLICATION_FACTOR;
}
