/* Creates the clients and groups of a workload, and gives them their topics. */
#include <stdlib.h>
#include <sys/param.h>

#include "loadgen/traffic/internal.h"

/* Deals the topics of a pool in turn. A class goes on where the last one with the same pool has stopped. */
struct dealer {
	lg_topic_set pool;
	int32_t next;
};

struct layout {
	struct lg_traffic *traffic;
	struct lg_client *client; /* the next one */
	struct lg_group *group;
	struct dealer dealers[KW_WORKLOAD_CLASSES + 1];
};

static void *new_array(struct lg_traffic *traffic, int64_t n, size_t size)
{
	return kw_alloc(&traffic->arena, (size_t)n * size);
}

static int32_t *deal(struct layout *layout, lg_topic_set pool, int n)
{
	struct lg_traffic *traffic = layout->traffic;
	const struct lg_workload *workload = traffic->workload;
	struct dealer *dealer = layout->dealers;
	int32_t *topics = new_array(traffic, n, sizeof *topics);

	while (dealer->pool && dealer->pool != pool)
		dealer++;
	dealer->pool = pool;
	for (int i = 0; topics && i < n; dealer->next = (dealer->next + 1) % workload->totals.topics)
		if (lg_pool_has(pool, (int)(traffic->topics[dealer->next].class - workload->topics)))
			topics[i++] = dealer->next;
	return topics;
}

/* Numbers the partitions through these topics. */
static int32_t *number_partitions(struct lg_traffic *traffic, const int32_t *topics, int32_t n)
{
	int32_t *firsts = topics ? new_array(traffic, n + 1, sizeof *firsts) : NULL;

	for (int32_t t = 0; firsts && t < n; t++)
		firsts[t + 1] = firsts[t] + traffic->topics[topics[t]].class->partitions;
	return firsts;
}

/* Workers number their clients apart, so that a quota or a rule for one client id hits one client. */
static struct lg_client *add_client(struct layout *layout, const char *role, int32_t *topics, int32_t ntopics)
{
	const struct lg_worker *worker = &layout->traffic->spec.worker;
	struct lg_client *client = layout->client++;
	long long number = (client - layout->traffic->clients) * MAX(worker->count, 1) + worker->index;

	*client = (struct lg_client){.topics = topics, .ntopics = ntopics};
	snprintf(client->suffix, sizeof client->suffix, "-%s-%lld", role, number);
	return client;
}

static void add_readings(struct lg_traffic *traffic, struct lg_group *group)
{
	group->first_readings = number_partitions(traffic, group->topics, group->ntopics);
	if (!group->first_readings)
		return;
	group->readings = new_array(traffic, lg_group_readings(group), sizeof *group->readings);
	for (int32_t t = 0; group->readings && t < group->ntopics; t++)
		for (int32_t i = group->first_readings[t]; i < group->first_readings[t + 1]; i++)
			group->readings[i] = (struct lg_reading){.slot = traffic->topics[group->topics[t]].first_slot +
									 i - group->first_readings[t],
								 .committed = {-1, -1},
								 .in_doubt = {INT64_MAX, -1},
								 .committed_at = -1};
}

/* Its members are the clients from `first` on. */
static struct lg_group *add_group(struct layout *layout, const struct lg_consumer_class *class, struct lg_client *first)
{
	struct lg_traffic *traffic = layout->traffic;
	struct lg_group *group = layout->group++;

	*group = (struct lg_group){.class = class, .topics = first->topics, .ntopics = first->ntopics};
	group->id = kw_sprintf(&traffic->arena, "%s-group-%d", traffic->prefix, (int)(group - traffic->groups));
	group->coordinator = lg_roles_add(&traffic->roles, KC_GROUP_COORDINATOR, group->id);
	group->members = new_array(traffic, class->members, sizeof *group->members);
	add_readings(traffic, group);
	for (; !traffic->arena.failed && group->nmembers < class->members; group->nmembers++) {
		struct lg_consumer *member = &group->members[group->nmembers];

		*member = (struct lg_consumer){.client = &first[group->nmembers], .group = group, .may_fetch = true};
		member->assigned = new_array(traffic, lg_group_readings(group), sizeof(struct lg_reading *));
		member->client->consumer = member;
	}
	return group;
}

static bool add_producer(struct layout *layout, struct lg_source *source, int ntopics)
{
	static const struct lg_consumer_class committer = {.members = 1, .is_classic = true};
	const struct lg_producer_class *class = source->class;
	struct lg_traffic *traffic = layout->traffic;
	struct lg_client *client = add_client(layout, class->transaction ? "processor" : "producer",
					      deal(layout, class->pool, ntopics), ntopics);
	struct lg_producer *producer = client->producer = new_array(traffic, 1, sizeof *producer);

	if (!producer || !(producer->first_streams = number_partitions(traffic, client->topics, ntopics)))
		return false;
	producer->source = source;
	producer->step = class->is_idempotent ? LG_INITIALIZING : LG_IDLE;
	producer->streams = calloc((size_t)producer->first_streams[ntopics], sizeof *producer->streams);
	if (class->transaction) {
		producer->transactional_id = kw_sprintf(&traffic->arena, "%s-transactional-%d", traffic->prefix,
							(int)(client - traffic->clients));
		producer->coordinator =
			lg_roles_add(&traffic->roles, KC_TRANSACTION_COORDINATOR, producer->transactional_id);
		producer->planned = new_array(traffic, (int64_t) class->topics * class->partitions, sizeof(void *));
		producer->transaction = 1;
	}
	if (class->has_offsets)
		add_group(layout, &committer, client);
	return producer->streams && !traffic->arena.failed;
}

/* The first sources are those of the producers, in their order. */
static bool add_producers(struct layout *layout, int c)
{
	const struct lg_workload *workload = layout->traffic->workload;
	const struct lg_producer_class *class = &workload->producers[c];
	struct lg_source *source = &layout->traffic->sources[c];
	int pool = lg_pool_size(workload, class->pool);

	source->class = class;
	for (int i = 0; i < class->clients; i++)
		if (!add_producer(layout, source,
				  class->topics_each ? class->topics_each
						     : MAX(class->topics, howmany(pool, class->clients))))
			return false;
	return true;
}

/* Members with a least time between fetches begin at different times. */
static bool add_consumers(struct layout *layout, int c)
{
	struct lg_traffic *traffic = layout->traffic;
	const struct lg_consumer_class *class = &traffic->workload->consumers[c];

	for (int g = 0; g < class->groups && !traffic->arena.failed; g++) {
		int32_t *topics = deal(layout, class->pool, class->topics_each);
		struct lg_client *first = layout->client;
		struct lg_group *group;

		for (int i = 0; i < class->members; i++)
			add_client(layout, "consumer", topics, class->topics_each);
		group = add_group(layout, class, first);
		group->readers = &traffic->readers[c];
		for (int i = 0; i<group->nmembers &&class->fetch_interval> 0; i++)
			lg_consumer_pace(&group->members[i], class->fetch_interval * (g * class->members + i + 1) /
								     (class->groups * class->members));
	}
	return !traffic->arena.failed;
}

int lg_traffic_add_clients(struct lg_traffic *traffic, struct kt_err *err)
{
	/* Commits, heartbeats and rebalances for each class of consumers; two of Metadata; the rare APIs. */
	enum { SOURCES = (KW_WORKLOAD_CLASSES + 1) * 4 + 2 + LG_APIS };
	const struct lg_workload *workload = traffic->workload;
	struct layout layout = {.traffic = traffic};
	bool has_memory;

	layout.client = traffic->clients = new_array(traffic, workload->totals.clients, sizeof *traffic->clients);
	layout.group = traffic->groups = new_array(traffic, workload->totals.groups, sizeof *traffic->groups);
	traffic->sources = new_array(traffic, SOURCES, sizeof *traffic->sources);
	has_memory = !traffic->arena.failed;
	for (int c = 0; c < workload->nproducers && has_memory; c++)
		has_memory = add_producers(&layout, c);
	memset(layout.dealers, 0, sizeof layout.dealers);
	for (int c = 0; c < workload->nconsumers && has_memory; c++)
		has_memory = add_consumers(&layout, c);
	return has_memory ? 0 : kt_fail(err, KT_ENOMEM, "out of memory for the workload's clients");
}
