/* The schedule of a workload: which source an arrival belongs to, and which client sends it.
 *
 * The schedule has the workload's whole rate. Where that exceeds the sum of the sources, the other arrivals stand for
 * requests that follow by themselves, and only advance the workload's time. */
#include <math.h>
#include <sys/param.h>

#include "loadgen/traffic/internal.h"

/* An older arrival is left out, so that its request has most of its timeout left, and so that a drain ends soon. */
#define DEFERRAL (10 * LG_SECOND)
#define DEFERRAL_IN_DRAIN LG_SECOND

/* ---- creating ---- */

typedef bool client_filter(const struct lg_client *client, enum lg_api api);

/* Takes those of the n clients from `first` on that pass the filter, which may be NULL. */
static struct lg_source *add_source(struct lg_traffic *traffic, struct lg_source spec, struct lg_client *first, int n,
				    client_filter *filter)
{
	struct lg_source *source = &traffic->sources[traffic->nsources];

	spec.class = source->class;
	spec.clients = kw_alloc(&traffic->arena, (size_t)n * sizeof(struct lg_client *));
	for (int i = 0; i < n && spec.clients; i++)
		if (!filter || filter(&first[i], spec.api))
			spec.clients[spec.nclients++] = &first[i];
	if (spec.nclients == 0)
		spec.rate = 0;
	if (spec.rate == 0 && !spec.class)
		return NULL;
	spec.until = spec.rate / traffic->workload->rate + (traffic->nsources++ > 0 ? source[-1].until : 0);
	*source = spec;
	return source;
}

static void make_cyclic(struct lg_traffic *traffic, struct lg_source *source)
{
	if (!source)
		return;
	source->deferred = kw_alloc(&traffic->arena, LG_DEFERRED_MAX * sizeof *source->deferred);
	for (int i = 0; i < source->nclients; i++)
		source->clients[i]->cycles = source;
}

/* Returns the first client after the producers. */
static struct lg_client *add_producer_sources(struct lg_traffic *traffic, struct kt_err *err)
{
	const struct lg_workload *workload = traffic->workload;
	struct lg_client *first = traffic->clients;

	for (int c = 0; c < workload->nproducers && !err->code; c++) {
		const struct lg_producer_class *class = &workload->producers[c];
		struct lg_source spec = {.name = class->name, .api = LG_PRODUCE, .rate = class->rate};
		struct lg_source *source;

		spec.start = class->transaction ? lg_start_transaction : lg_start_produce;
		source = add_source(traffic, spec, first, class->clients, NULL);
		if (class->transaction)
			make_cyclic(traffic, source);
		if (source)
			lg_batches_prepare(traffic, source, err);
		first += class->clients;
	}
	return first;
}

static void add_consumer_sources(struct lg_traffic *traffic, struct lg_client *first)
{
	const struct lg_workload *workload = traffic->workload;

	for (const struct lg_consumer_class *class = workload->consumers;
	     class < workload->consumers + workload->nconsumers; class ++) {
		const struct lg_source specs[] = {
			{.name = class->name, .api = LG_COMMIT, .start = lg_start_commit, .rate = class->commit_rate},
			{.name = class->name,
			 .api = class->is_classic ? LG_HEARTBEAT : LG_GROUP_HEARTBEAT,
			 .start = lg_start_heartbeat,
			 .rate = class->heartbeat_rate},
			{.name = class->name,
			 .api = LG_JOIN_GROUP,
			 .start = lg_start_rebalance,
			 .rate = class->rebalance_rate}};
		int n = class->groups * class->members;

		add_source(traffic, specs[0], first, n, NULL);
		add_source(traffic, specs[1], first, n, NULL);
		make_cyclic(traffic, add_source(traffic, specs[2], first, n, NULL));
		first += n;
	}
}

/* A client that repeats rebalances could name an old generation, and a lone member's JoinGroup would start one. */
static bool can_send(const struct lg_client *client, enum lg_api api)
{
	const struct lg_group *group = client->consumer ? client->consumer->group : NULL;

	if (api < LG_FIND_COORDINATOR || !group)
		return api < LG_FIND_COORDINATOR;
	if (api == LG_JOIN_GROUP || api == LG_SYNC_GROUP)
		return group->class->is_classic && group->class->rebalance_rate == 0 &&
		       (api == LG_SYNC_GROUP || group->nmembers > 1);
	return group->class->is_classic || api < LG_JOIN_GROUP;
}

static bool is_sendable(const struct lg_traffic *traffic, const struct kc_conn *broker, enum lg_api api)
{
	int i = 0;

	while (i < traffic->workload->totals.clients && !can_send(&traffic->clients[i], api))
		i++;
	return i < traffic->workload->totals.clients &&
	       kc_version(broker, lg_api_keys[api], -1) >= lg_oldest_versions[api];
}

/* The APIs that the broker has, and that some client can send, split the rate. Only producers have connections to all
 * their leaders, so they send ListOffsets. */
static void add_rare_sources(struct lg_traffic *traffic, const struct kc_conn *broker, int producers)
{
	const struct lg_workload *workload = traffic->workload;
	int n = 0;

	for (enum lg_api api = LG_FIRST_RARE; api < LG_END_OF_RARE; api++)
		n += is_sendable(traffic, broker, api);
	for (enum lg_api api = LG_FIRST_RARE; api < LG_END_OF_RARE; api++) {
		struct lg_source spec = {.name = "other", .api = api};

		if (!is_sendable(traffic, broker, api))
			continue;
		spec.start = api == LG_OFFSET_FETCH ? lg_start_offset_fetch : lg_start_rare;
		spec.rate = workload->rare_rates[api] + workload->other_rate / n;
		add_source(traffic, spec, traffic->clients,
			   api == LG_LIST_OFFSETS && producers > 0 ? producers : workload->totals.clients, can_send);
	}
}

static int check_version(const struct kc_conn *broker, enum lg_api api, struct kt_err *err)
{
	if (kc_version(broker, lg_api_keys[api], -1) >= lg_oldest_versions[api])
		return 0;
	return kt_fail(err, KT_EVERSION, "the workload needs %s v%d or later, which the broker does not support",
		       kw_api_name(lg_api_keys[api]), lg_oldest_versions[api]);
}

static int check_versions(const struct lg_traffic *traffic, const struct kc_conn *broker, struct kt_err *err)
{
	for (enum lg_api api = 0; api < LG_APIS; api++)
		if (lg_traffic_share(traffic, api) > 0)
			check_version(broker, api, err);
	for (const struct lg_group *group = traffic->groups;
	     group < traffic->groups + traffic->workload->totals.groups && !err->code; group++) {
		check_version(broker, group->class->is_classic ? LG_JOIN_GROUP : LG_GROUP_HEARTBEAT, err);
		if (group->class->reads)
			check_version(broker, LG_FETCH, err);
	}
	return err->code;
}

int lg_traffic_add_sources(struct lg_traffic *traffic, const struct kc_conn *broker, struct kt_err *err)
{
	const struct lg_workload *workload = traffic->workload;
	struct lg_source metadata = {.name = "metadata", .api = LG_METADATA, .start = lg_start_metadata};
	struct lg_client *consumers = add_producer_sources(traffic, err);

	if (err->code)
		return err->code;
	add_consumer_sources(traffic, consumers);
	metadata.rate = workload->metadata_rate;
	add_source(traffic, metadata, traffic->clients, workload->totals.clients, NULL);
	metadata.rate = workload->all_topics_rate;
	metadata.asks_all_topics = true;
	add_source(traffic, metadata, traffic->clients, workload->totals.clients, NULL);
	add_rare_sources(traffic, broker, (int)(consumers - traffic->clients));
	return traffic->arena.failed ? kt_fail(err, KT_ENOMEM, "out of memory") : check_versions(traffic, broker, err);
}

/* ---- arrivals ---- */

double lg_traffic_time(const struct lg_traffic *traffic, int64_t now)
{
	const struct lg_pace *pace = &traffic->pace;

	return pace->at_arrival +
	       fmin((double)MAX(now - pace->intended, 0) / 1e9 * pace->speed, 1 / traffic->workload->rate);
}

/* Steps of the golden ratio keep the shares nearly exact in any short run of arrivals, so that A and B get the same
 * mix. Random choices would add to the noise. */
static struct lg_source *next_source(struct lg_traffic *traffic, uint64_t *phase)
{
	double at = (double)(*phase += UINT64_C(0x9e3779b97f4a7c15)) * 0x1p-64;

	for (int i = 0; i < traffic->nsources; i++)
		if (at < traffic->sources[i].until)
			return &traffic->sources[i];
	return NULL;
}

static void defer(struct lg_traffic *traffic, struct lg_source *source, int64_t intended)
{
	if (!source->deferred || source->ndeferred == LG_DEFERRED_MAX)
		return;
	source->deferred[(source->first_deferred + source->ndeferred++) % LG_DEFERRED_MAX] = intended;
	traffic->feed.deferred++;
}

/* A client that cannot take the arrival passes it on. If none can, it is deferred or left out. */
void lg_traffic_arrive(struct lg_feed *feed, int role, int64_t intended)
{
	struct lg_traffic *traffic = lg_traffic_of(feed);
	struct lg_source *source = next_source(traffic, &traffic->phases[role]);

	traffic->pace.at_arrival += 1 / traffic->workload->rate;
	traffic->pace.intended = intended;
	traffic->requests++;
	if (!source)
		return;
	source->arrivals++;
	for (int i = 0; i < source->nclients && source->ndeferred == 0; i++) {
		struct lg_client *client = source->clients[source->turn];

		source->turn = (source->turn + 1) % source->nclients;
		if (source->start(traffic, source, client, intended))
			return;
	}
	defer(traffic, source, intended);
}

void lg_source_resume(struct lg_traffic *traffic, struct lg_client *client, int64_t now)
{
	struct lg_source *source = client->cycles;

	while (source->ndeferred > 0) {
		int64_t intended = source->deferred[source->first_deferred];
		bool is_dropped = traffic->stage > LG_DRAINING ||
				  now - intended > (traffic->stage == LG_DRAINING ? DEFERRAL_IN_DRAIN : DEFERRAL);

		if (!is_dropped && !source->start(traffic, source, client, intended))
			return;
		source->first_deferred = (source->first_deferred + 1) % LG_DEFERRED_MAX;
		source->ndeferred--;
		traffic->feed.deferred--;
	}
}

/* ---- rates ---- */

/* The requests of this API that one arrival of the source causes. */
static double requests_for(const struct lg_traffic *traffic, const struct lg_source *source, enum lg_api api)
{
	const struct lg_producer_class *class = source->class;

	if (source->start == lg_start_rebalance && api == LG_SYNC_GROUP)
		return 1;
	if (!class || !class->transaction || api < LG_END_OF_RARE)
		return source->api == api;
	if ((traffic->has_kip890 && (api == LG_ADD_PARTITIONS || api == LG_ADD_OFFSETS)) ||
	    (!class->has_offsets && (api == LG_ADD_OFFSETS || api == LG_TXN_COMMIT)))
		return 0;
	return 1.0 / class->transaction;
}

double lg_traffic_share(const struct lg_traffic *traffic, enum lg_api api)
{
	const struct lg_workload *workload = traffic->workload;
	double rate = 0;

	for (int i = 0; i < traffic->nsources; i++)
		rate += traffic->sources[i].rate * requests_for(traffic, &traffic->sources[i], api);
	for (const struct lg_consumer_class *class = workload->consumers;
	     class < workload->consumers + workload->nconsumers && api == LG_FETCH; class ++)
		rate += class->reads && !lg_fetches_follow_data(class)
				? class->groups * class->members / class->fetch_interval
				: 0;
	return rate / workload->rate;
}

/* As for a whole load, a source has missed its rate if it is behind by half a second, and by a tenth. */
struct lg_source_rate lg_source_rate(const struct lg_traffic *traffic, const struct lg_source *source)
{
	enum { FEWEST_ARRIVALS = 10 };
	const struct lg_load *load = traffic->load;
	double planned = (double)(traffic->pace.intended - load->started) / 1e9;
	double taken = fmax(planned, (double)(source->served_at - source->quickest - load->started) / 1e9);
	struct lg_source_rate rate = {.reached = taken > 0 ? (double)source->served / taken : 0};

	if (traffic->pace.speed == 0 || planned <= 0)
		return rate;
	rate.asked = source->rate * traffic->pace.speed;
	rate.is_missed = source->arrivals >= FEWEST_ARRIVALS &&
			 rate.reached * (planned + fmax(0.5, planned / 10)) < (double)source->arrivals;
	return rate;
}
