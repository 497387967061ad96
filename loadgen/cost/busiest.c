#include "loadgen/cost/busiest.h"

#include <math.h>

#include "loadgen/traffic/traffic.h"
#include "loadgen/workload/clock.h"

static double per_request(const struct lg_ruler *ruler, const struct lg_broker *broker, int side)
{
	return (double)broker->used[side] / fmax((double)ruler->sides[side].used.requests, 1);
}

struct lg_busiest lg_find_busiest(const struct lg_ruler *ruler)
{
	struct lg_busiest busiest = {0};
	double most = -INFINITY, all = 0;

	LG_FOR_BROKERS (broker, ruler->brokers) {
		double b = per_request(ruler, broker, LG_B), added = b - per_request(ruler, broker, LG_A);

		all += b;
		busiest.added_all += added;
		if (b > most) {
			most = b;
			busiest.id = broker->id;
			busiest.added = added;
		}
	}
	busiest.part = all > 0 ? most / all : 1;
	return busiest;
}

struct lg_cluster_load lg_cluster_load(const struct lg_ruler *ruler, const struct lg_busiest *busiest, double added)
{
	const struct lg_blocks *blocks = ruler->sides[LG_B].blocks;
	double ns = busiest->added + busiest->part * (added - busiest->added_all);

	if (ruler->target->b)
		return (struct lg_cluster_load){0};
	return (struct lg_cluster_load){
		.brokers = ruler->brokers->nodes,
		.replicas = blocks->traffic ? blocks->traffic->replication_factor : blocks->nreplicas,
		.is_fakebroker = ruler->brokers->control != NULL,
		.busiest = busiest->id,
		.added_cores = ns * ruler->rate / LG_SECOND,
	};
}
