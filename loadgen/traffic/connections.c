/* Gives the clients of a workload their lanes.
 *
 * Each client has connections of its own, and a member has a separate one to its coordinator. If that would exceed the
 * workload's limit, the clients of one class share the connections for one role. Requests that a broker holds never
 * share, because they would block the others. */
#include <sys/param.h>

#include "loadgen/traffic/internal.h"

/* The clients of one class in one role. */
struct role {
	struct lg_client *first;
	int nclients;
	int reach; /* brokers to which one of them connects */
	bool is_fetching, may_share;
};

static int list_roles(const struct lg_traffic *traffic, struct role *roles)
{
	const struct lg_workload *workload = traffic->workload;
	int brokers = traffic->roles.nbrokers, n = 0;
	struct lg_client *first = traffic->clients;

	for (int c = 0; c < workload->nproducers; first += workload->producers[c++].clients) {
		const struct lg_producer_class *class = &workload->producers[c];
		int slots = class->clients > 0 ? first->producer->first_streams[first->ntopics] : 0;

		roles[n++] = (struct role){first, class->clients, class->transaction ? brokers : MIN(slots, brokers),
					   false, true};
	}
	for (const struct lg_consumer_class *class = workload->consumers;
	     class < workload->consumers + workload->nconsumers; class ++) {
		int members = class->groups * class->members;
		int slots = members > 0 ? howmany(lg_group_readings(first->consumer->group), class->members) : 0;

		roles[n++] = (struct role){first, members, 1, false, true};
		if (class->reads)
			roles[n++] = (struct role){first, members, MIN(slots, brokers), true, class->max_wait_ms == 0};
		first += members;
	}
	return n;
}

static int32_t add_lane(struct lg_traffic *traffic, struct lg_client *client)
{
	traffic->lane_clients[traffic->nlanes] = client;
	return traffic->nlanes++;
}

static void add_lanes(struct lg_traffic *traffic, const struct role *role, int nlanes)
{
	int32_t first = traffic->nlanes;

	for (int i = 0; i < role->nclients; i++) {
		struct lg_client *client = &role->first[i];
		int32_t lane = i < nlanes ? add_lane(traffic, client) : first + i % nlanes;

		*(role->is_fetching ? &client->consumer->fetch_lane : &client->lane) = lane;
	}
	for (int i = 0; i < role->nclients && !role->is_fetching && role->first->consumer; i++)
		role->first[i].consumer->join_lane =
			nlanes < role->nclients ? add_lane(traffic, &role->first[i]) : role->first[i].lane;
	traffic->shares_connections |= nlanes < role->nclients;
	traffic->most_connections += nlanes * traffic->roles.nbrokers +
				     (nlanes < role->nclients && role->first->consumer ? role->nclients : 0);
}

int lg_traffic_add_lanes(struct lg_traffic *traffic, struct kt_err *err)
{
	enum { LANES_OF_A_CLIENT = 3 };
	const struct lg_workload *workload = traffic->workload;
	double limit = workload->connections > 0 ? workload->connections : KW_WORKLOAD_CONNECTIONS, shareable = 0;
	struct role roles[(KW_WORKLOAD_CLASSES + 1) * LANES_OF_A_CLIENT];
	int n = list_roles(traffic, roles), sharing = 0;

	traffic->lane_clients = kw_alloc(&traffic->arena, (size_t)workload->totals.clients * LANES_OF_A_CLIENT *
								  sizeof(struct lg_client *));
	if (!traffic->lane_clients)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (const struct role *role = roles; role < roles + n; role++) {
		double own = (double)role->nclients * role->reach;

		shareable += role->may_share ? own : 0;
		sharing += role->may_share && own > 0;
		limit -= role->may_share ? 0 : own;
	}
	/* A lane that is shared may need all brokers. Each role has one, and the rest goes by their size. */
	for (const struct role *role = roles; role < roles + n; role++) {
		double more =
			MAX(limit / traffic->roles.nbrokers - sharing, 0) * role->nclients * role->reach / shareable;

		add_lanes(traffic, role, role->may_share && limit < shareable ? 1 + (int)more : role->nclients);
	}
	return 0;
}

static void reach_leaders(struct lg_traffic *traffic, const struct lg_client *client)
{
	for (int32_t t = 0; t < client->ntopics; t++) {
		const struct lg_traffic_topic *topic = &traffic->topics[client->topics[t]];

		for (int32_t p = 0; p < topic->class->partitions; p++)
			lg_sender_reach(traffic->sender, traffic->roles.leaders[topic->first_slot + p], client->lane);
	}
}

void lg_traffic_reach(struct lg_traffic *traffic)
{
	for (const struct lg_client *client = traffic->clients;
	     client < traffic->clients + traffic->workload->totals.clients; client++) {
		const struct lg_consumer *member = client->consumer;

		if (client->producer)
			reach_leaders(traffic, client);
		if (client->producer && client->producer->coordinator)
			lg_sender_reach(traffic->sender, client->producer->coordinator->node, client->lane);
		if (member)
			lg_sender_reach(traffic->sender, member->group->coordinator->node, client->lane);
		for (int32_t i = 0; member && member->group->class->reads && i < member->nassigned; i++)
			lg_sender_reach(traffic->sender, traffic->roles.leaders[member->assigned[i]->slot],
					member->fetch_lane);
	}
}
