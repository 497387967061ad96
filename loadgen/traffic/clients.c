/* Creates the clients of a workload, and the sources of their requests. */
#include "loadgen/engine/txn_producer.h"
#include "loadgen/traffic/internal.h"

static struct lg_source *add_source(struct lg_traffic *traffic, enum lg_api api, double share, int first, int n)
{
	struct lg_source *source = &traffic->sources[traffic->nsources];

	if (share == 0)
		return NULL;
	*source = (struct lg_source){.api = api, .until = share, .clients = traffic->clients + first, .nclients = n};
	if (traffic->nsources++ > 0)
		source->until += source[-1].until;
	return source;
}

/* Returns the number of clients. */
static int add_producers(struct lg_traffic *traffic, struct kt_err *err)
{
	const struct lg_workload *workload = traffic->workload;
	int n = 0, topic = 0;

	for (int c = 0; c < workload->nproducers; c++) {
		const struct lg_producer_class *class = &workload->producers[c];
		struct lg_source *source = add_source(traffic, LG_PRODUCE, class->share, n, class->clients);

		for (int i = 0; i < class->clients; i++, n++) {
			traffic->clients[n] = (struct lg_client){.first_topic = topic, .ntopics = class->topics};
			snprintf(traffic->clients[n].suffix, sizeof traffic->clients[n].suffix, "-producer-%d", n);
			topic = (topic + class->topics) % workload->topics;
		}
		if (source)
			lg_batches_prepare(traffic, source, class, err);
	}
	return n;
}

/* Deals the partitions of the group's topics to its members in turn. */
static void assign(struct lg_traffic *traffic, struct lg_client *client, int member, int members)
{
	int partitions = traffic->workload->partitions, total = client->ntopics * partitions;

	client->assigned = kw_alloc(&traffic->arena, (size_t)(total / members + 1) * sizeof *client->assigned);
	for (int i = member; i < total && client->assigned; i += members)
		client->assigned[client->nassigned++] = (struct lg_assigned){
			.topic = lg_client_topic(traffic, client, i / partitions), .partition = i % partitions};
}

static void add_consumers(struct lg_traffic *traffic, int n)
{
	const struct lg_workload *workload = traffic->workload;
	struct lg_group *group = traffic->groups;
	int topic = 0;

	for (int c = 0; c < workload->nconsumers; c++) {
		const struct lg_consumer_class *class = &workload->consumers[c];

		for (int api = 0; api < LG_APIS; api++)
			add_source(traffic, (enum lg_api)api, class->shares[api], n, class->groups * class->members);
		for (int g = 0; g < class->groups; g++) {
			*group++ = (struct lg_group){.members = traffic->clients + n, .nmembers = class->members};
			for (int member = 0; member < class->members; member++, n++) {
				struct lg_client *client = &traffic->clients[n];

				*client = (struct lg_client){.first_topic = topic, .ntopics = class->topics};
				client->is_follower = member > 0;
				snprintf(client->suffix, sizeof client->suffix, "-consumer-%d", n);
				assign(traffic, client, member, class->members);
			}
			topic = (topic + class->topics) % workload->topics;
		}
	}
}

/* These clients and their groups come last, followed by `later` others. */
static struct lg_source *add_cycle(struct lg_traffic *traffic, const struct lg_cycle_class *class,
				   const struct lg_cycle_step *cycle, int later)
{
	const struct lg_workload *workload = traffic->workload;
	int first = workload->clients - later - class->clients, first_group = workload->groups - later - class->clients;
	struct lg_source *source = add_source(traffic, cycle->api, class->share, first, class->clients);

	for (int i = 0; i < class->clients; i++) {
		struct lg_client *client = &traffic->clients[first + i];

		*client = (struct lg_client){.first_topic = i % workload->topics, .ntopics = 1};
		snprintf(client->suffix, sizeof client->suffix, "-processor-%d", first + i);
		assign(traffic, client, 0, 1);
		traffic->groups[first_group + i] = (struct lg_group){.members = client, .nmembers = 1};
	}
	if (source)
		source->cycle = cycle;
	return source;
}

static void add_cycles(struct lg_traffic *traffic, struct kt_err *err)
{
	const struct lg_workload *workload = traffic->workload;
	struct lg_source *transactions = add_cycle(traffic, &workload->transactions, lg_transaction_cycle(traffic),
						   workload->rebalances.clients);

	add_cycle(traffic, &workload->rebalances, lg_rebalance_cycle, 0);
	if (!transactions)
		return;
	lg_batches_prepare(traffic, transactions, &workload->transactional_writes, err);
	for (int i = 0; i < transactions->nclients; i++) {
		struct lg_transactor *transactor = kw_alloc(&traffic->arena, sizeof *transactor);

		if (!transactor)
			return;
		transactor->id = kw_sprintf(&traffic->arena, "%s-transactional-%d", traffic->prefix, i);
		transactor->coordinator = lg_roles_add(&traffic->roles, KC_TRANSACTION_COORDINATOR, transactor->id);
		transactions->clients[i].transactor = transactor;
	}
}

/* The clients from `first` on that can send a rare API. A client that repeats rebalances could send a SyncGroup of
 * an old generation. */
static int count_senders(const struct lg_workload *workload, int api, int first)
{
	return workload->clients - first - (api == LG_SYNC_GROUP ? workload->rebalances.clients : 0);
}

static bool can_send_rare(const struct lg_traffic *traffic, const struct kc_conn *broker, int api, int producers)
{
	int consumers = count_senders(traffic->workload, api, producers);

	return kc_version(broker, lg_api_keys[api], -1) >= lg_oldest_versions[api] &&
	       (api < LG_FIND_COORDINATOR || consumers > (api == LG_JOIN_GROUP ? traffic->workload->groups : 0));
}

/* The APIs that the broker has, and that some client can send, split the share. */
static void add_rare_sources(struct lg_traffic *traffic, const struct kc_conn *broker, int producers)
{
	const struct lg_workload *workload = traffic->workload;
	int n = 0;

	for (int api = LG_FIRST_RARE; api < LG_END_OF_RARE; api++)
		n += can_send_rare(traffic, broker, api, producers);
	for (int api = LG_FIRST_RARE; api < LG_END_OF_RARE; api++) {
		int first = api >= LG_FIND_COORDINATOR ? producers : 0;

		if (can_send_rare(traffic, broker, api, producers))
			add_source(traffic, (enum lg_api)api, workload->rare_shares[api] + workload->other_share / n,
				   first, count_senders(workload, api, first));
	}
}

static void name_groups(struct lg_traffic *traffic)
{
	for (int g = 0; g < traffic->workload->groups; g++) {
		struct lg_group *group = &traffic->groups[g];

		group->id = kw_sprintf(&traffic->arena, "%s-group-%d", traffic->prefix, g);
		group->coordinator = lg_roles_add(&traffic->roles, KC_GROUP_COORDINATOR, group->id);
		for (int i = 0; i < group->nmembers; i++)
			group->members[i].group = group;
	}
}

/* The part of a source's requests that have this API. */
static double part_of(const struct lg_source *source, enum lg_api api)
{
	double steps = 0, own = 0;

	for (const struct lg_cycle_step *step = source->cycle; step && step->build; step++) {
		steps++;
		own += step->api == api;
	}
	return source->cycle ? own / steps : source->api == api;
}

double lg_traffic_share(const struct lg_traffic *traffic, enum lg_api api)
{
	double share = 0, before = 0;

	for (const struct lg_source *source = traffic->sources; source < traffic->sources + traffic->nsources;
	     source++) {
		share += (source->until - before) * part_of(source, api);
		before = source->until;
	}
	return share > 0 ? share / before : 0;
}

static int check_versions(const struct lg_traffic *traffic, const struct kc_conn *broker, struct kt_err *err)
{
	for (int api = 0; api < LG_APIS; api++)
		if ((lg_traffic_sends(traffic, (enum lg_api)api) ||
		     (api == LG_JOIN_GROUP && traffic->workload->groups > 0)) &&
		    kc_version(broker, lg_api_keys[api], -1) < lg_oldest_versions[api])
			return kt_fail(err, KT_EVERSION,
				       "the workload needs %s v%d or later, which the broker does not support",
				       kw_api_name(lg_api_keys[api]), lg_oldest_versions[api]);
	return 0;
}

int lg_traffic_add_clients(struct lg_traffic *traffic, const struct kc_conn *broker, struct kt_err *err)
{
	const struct lg_workload *workload = traffic->workload;
	struct kw_arena *arena = &traffic->arena;
	struct lg_source *all_topics;
	int producers;

	traffic->has_kip890 = lg_txn_has_kip890(broker);
	traffic->clients = kw_alloc(arena, (size_t)workload->clients * sizeof *traffic->clients);
	traffic->groups = kw_alloc(arena, (size_t)workload->groups * sizeof *traffic->groups);
	if (arena->failed)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	producers = add_producers(traffic, err);
	add_consumers(traffic, producers);
	add_cycles(traffic, err);
	name_groups(traffic);
	traffic->keep_alive.api = LG_HEARTBEAT;
	add_source(traffic, LG_METADATA, workload->metadata_share, 0, workload->clients);
	all_topics = add_source(traffic, LG_METADATA, workload->all_topics_share, 0, workload->clients);
	if (all_topics)
		all_topics->asks_all_topics = true;
	add_rare_sources(traffic, broker, producers);
	for (int i = 0; i < traffic->nsources; i++)
		traffic->sources[i].until /= traffic->sources[traffic->nsources - 1].until;
	if (arena->failed)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	return err->code ? err->code : check_versions(traffic, broker, err);
}
