/* Divides a workload among workers, so that the cluster sees the file's topics, clients and groups once.
 *
 * Classes of topics that a client links form an island with their clients. An island is cut into equal parts, as many
 * as leave each client its topics, and the parts go to the workers in turn. If that leaves a worker without a producer,
 * all workers share all topics, and divide only the clients. */
#include <sys/param.h>

#include "loadgen/workload/workload.h"

/* A worker's part of an island. It has nothing of it unless index < count. */
struct part {
	int index, count;
};

static lg_topic_set island_of(const struct lg_workload *workload, int topic_class)
{
	lg_topic_set island = UINT64_C(1) << topic_class, before = 0;

	while (island != before) {
		before = island;
		for (int i = 0; i < workload->nproducers; i++)
			island |= workload->producers[i].pool & island ? workload->producers[i].pool : 0;
		for (int i = 0; i < workload->nconsumers; i++)
			island |= workload->consumers[i].pool & island ? workload->consumers[i].pool : 0;
	}
	return island;
}

/* The fewest topics of the pool that one of so many parts has. */
static int least_topics(const struct lg_workload *workload, lg_topic_set pool, int parts)
{
	int n = 0;

	for (int c = 0; c < workload->ntopics; c++)
		n += lg_pool_has(pool, c) ? workload->topics[c].count / parts : 0;
	return n;
}

/* The clients of the island's largest class of producers. */
static int most_producers(const struct lg_workload *workload, lg_topic_set island)
{
	int n = 0;

	for (int i = 0; i < workload->nproducers; i++)
		if ((workload->producers[i].pool & island) && workload->producers[i].rate > 0)
			n = MAX(n, workload->producers[i].clients);
	return n;
}

static bool can_cut(const struct lg_workload *workload, lg_topic_set island, int parts)
{
	bool can = most_producers(workload, island) >= parts;

	for (const struct lg_producer_class *class = workload->producers;
	     class < workload->producers + workload->nproducers; class ++)
		can &= !(class->pool & island) ||
		       (least_topics(workload, class->pool, parts) >= MAX(class->topics_each, class->topics) &&
			(class->topics_each > 0 || class->clients >= parts));
	for (const struct lg_consumer_class *class = workload->consumers;
	     class < workload->consumers + workload->nconsumers; class ++)
		can &= !(class->pool & island) || least_topics(workload, class->pool, parts) >= class->topics_each;
	return can;
}

/* Finds the worker's part for each class of topics. Returns whether every worker has a producer. */
static bool deal_islands(const struct lg_workload *workload, int worker, int workers, struct part *parts)
{
	lg_topic_set dealt = 0;
	int next = 0;

	for (int c = 0; c < workload->ntopics; c++) {
		lg_topic_set island = lg_pool_has(dealt, c) ? 0 : island_of(workload, c);
		int count = island ? workers : 0;

		while (count > 1 && !can_cut(workload, island, count))
			count--;
		for (int k = c; k < workload->ntopics; k++)
			if (lg_pool_has(island, k))
				parts[k] = (struct part){(worker + workers - next % workers) % workers, count};
		next += most_producers(workload, island) > 0 ? count : 0;
		dealt |= island;
	}
	return next >= workers;
}

/* Reduces a number to the part's, and returns the factor. */
static double take_part(int *n, struct part part)
{
	int64_t all = *n;

	*n = part.index < part.count ? (int)(all * (part.index + 1) / part.count - all * part.index / part.count) : 0;
	return (double)*n / (double)all;
}

static void take_clients(struct lg_workload *workload, const struct part *parts)
{
	for (struct lg_producer_class *class = workload->producers; class < workload->producers + workload->nproducers;
	     class ++)
		class->rate *= take_part(&class->clients, parts[__builtin_ctzll(class->pool)]);
	for (struct lg_consumer_class *class = workload->consumers; class < workload->consumers + workload->nconsumers;
	     class ++) {
		double factor = take_part(&class->groups, parts[__builtin_ctzll(class->pool)]);

		class->commit_rate *= factor;
		class->heartbeat_rate *= factor;
		class->rebalance_rate *= factor;
	}
}

int lg_workload_split(struct lg_workload *workload, int worker, int workers, struct kt_err *err)
{
	struct part parts[KW_WORKLOAD_CLASSES];
	double scheduled = lg_workload_scheduled(workload), clients, factor;
	int producers = most_producers(workload, UINT64_MAX);

	workload->is_shared = !deal_islands(workload, worker, workers, parts);
	if (workload->is_shared && producers < workers)
		return kt_fail(err, KT_EUSAGE,
			       "the workload cannot be split among %d workers (--worker), because its largest class of "
			       "producers has %d client%s; raise its \"clients\"",
			       workers, producers, producers == 1 ? "" : "s");
	for (int c = 0; c < workload->ntopics; c++)
		if (workload->is_shared)
			parts[c] = (struct part){worker, workers};
		else
			take_part(&workload->topics[c].count, parts[c]);
	take_clients(workload, parts);
	workload->totals = lg_workload_count(workload);
	clients = (double)workload->totals.clients / workload->file.clients;
	workload->metadata_rate *= clients;
	workload->all_topics_rate *= clients;
	workload->other_rate *= clients;
	for (int api = 0; api < LG_APIS; api++)
		workload->rare_rates[api] *= clients;
	if (workload->connections > 0)
		workload->connections = MAX(1, (int)(workload->connections * clients));
	factor = lg_workload_scheduled(workload) / scheduled;
	workload->rate *= factor;
	return 0;
}
