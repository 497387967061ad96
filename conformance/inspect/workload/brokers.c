/* Addresses do not identify brokers: a broker may have several listeners, and containers may have the same address. Nor
 * do files, which may be rotated or joined. But a partition has one leader. So a stint belongs to the node that
 * Metadata names as the leader of its partitions, or else to the broker of another stint that leads them. Only without
 * such evidence does the address decide. */
#include "conformance/inspect/workload/brokers.h"

#include <stdlib.h>
#include <sys/param.h>

#include "lib/text/memory.h"

enum { MS_PER_SECOND = 1000, MS_PER_DAY = 86400000 };
/* Brokers and clients send something every few seconds, so in a longer pause nothing was recorded. */
enum { PAUSE_MS = 30 * MS_PER_SECOND };
/* The lines of a log may be out of order by this much. */
enum { DISORDER_MS = 2 * MS_PER_SECOND };

/* ---- stints ---- */

static bool continues(const struct cf_stint *stint, int64_t now, bool is_logged)
{
	return now <= stint->last_ms + PAUSE_MS &&
	       now >= (is_logged ? stint->last_ms - DISORDER_MS : stint->first_ms - PAUSE_MS);
}

/* Layouts differ in their dates, so a request is taken to be from the day that puts it nearest to the one before. */
static void advance_clock(struct cf_request_tally *tally, int64_t time_ms)
{
	int64_t ms = time_ms % MS_PER_DAY, before = tally->clock_ms ? tally->clock_ms : ms + MS_PER_DAY;

	tally->clock_ms = ms + (before - ms + MS_PER_DAY / 2) / MS_PER_DAY * MS_PER_DAY;
}

struct cf_stint *cf_stint_of(struct cf_request_tally *tally, const struct cf_seen_request *request)
{
	struct cf_stint **current = CF_TABLE_GET(&tally->current_stints, struct cf_stint *, "%zu %u %.*s", tally->files,
						 (unsigned)request->source, request->broker.n, request->broker.s);

	if (request->time_ms < 0)
		tally->without_time++;
	else
		advance_clock(tally, request->time_ms);
	int64_t now = tally->clock_ms;

	if (!*current || !continues(*current, now, request->is_logged)) {
		const char *address = kw_sprintf(&tally->stints.arena, "%.*s", request->broker.n, request->broker.s);

		*current = CF_TABLE_GET(&tally->stints, struct cf_stint, "%zu", tally->stints.n);
		**current = (struct cf_stint){
			.address = address ? address : "", .file = tally->files, .first_ms = now, .last_ms = now};
	}
	(*current)->first_ms = MIN((*current)->first_ms, now);
	(*current)->last_ms = MAX((*current)->last_ms, now);
	return *current;
}

static int64_t overlap_ms(const struct cf_stint *a, const struct cf_stint *b)
{
	return MIN(a->last_ms, b->last_ms) - MAX(a->first_ms, b->first_ms);
}

static int by_start(const void *a, const void *b)
{
	const struct cf_stint *x = *(struct cf_stint *const *)a, *y = *(struct cf_stint *const *)b;

	if (x->first_ms != y->first_ms)
		return x->first_ms < y->first_ms ? -1 : 1;
	return x->file != y->file ? (x->file < y->file ? -1 : 1) : strcmp(x->address, y->address);
}

/* ---- evidence ---- */

struct search {
	struct cf_request_tally *tally;
	struct cf_stint **stints; /* by their start */
	size_t n;
	struct cf_table last; /* the last identified stint of each partition, address, and host in a file */
};

static struct cf_stint **last_leader(struct search *search, const struct cf_seen_load *load)
{
	return CF_TABLE_GET(&search->last, struct cf_stint *, "partition %p %d", (void *)cf_same_topic(load->topic),
			    load->partition);
}

static struct cf_stint **last_at_address(struct search *search, const struct cf_stint *stint)
{
	return CF_TABLE_GET(&search->last, struct cf_stint *, "address %s", stint->address);
}

static struct cf_stint **last_on_host(struct search *search, const struct cf_stint *stint)
{
	struct kw_str host = cf_without_port(kw_str(stint->address));

	return CF_TABLE_GET(&search->last, struct cf_stint *, "host %zu %.*s", stint->file, host.n, host.s);
}

/* Leaders may move, so the majority decides, by the vote of Boyer and Moore. Returns -1 without evidence. */
static int find_node(struct search *search, const struct cf_stint *stint)
{
	const int *advertised = cf_table_find(&search->tally->advertised, stint->address);
	int node = advertised ? *advertised : -1, lead = 0;

	for (const struct cf_seen_load *load = stint->loads; load; load = load->next) {
		const struct cf_seen_partition *partition =
			cf_seen_partition(search->tally, load->topic, load->partition);

		if (!load->is_led || !partition->has_leader)
			continue;
		node = lead == 0 ? partition->leader : node;
		lead += partition->leader == node ? 1 : -1;
	}
	return node;
}

/* Returns an identified stint that leads the same partitions, by the same vote; or NULL. */
static const struct cf_stint *find_peer(struct search *search, const struct cf_stint *stint)
{
	const struct cf_stint *peer = NULL;
	int lead = 0;

	for (const struct cf_seen_load *load = stint->loads; load; load = load->next) {
		const struct cf_stint *other = load->is_led ? *last_leader(search, load) : NULL;

		if (!other)
			continue;
		peer = lead == 0 ? other : peer;
		lead += other->broker == peer->broker ? 1 : -1;
	}
	return peer;
}

/* ---- rules, each of which returns NULL if it does not apply ---- */

static struct cf_seen_broker *new_broker(struct search *search)
{
	return CF_TABLE_GET(&search->tally->brokers, struct cf_seen_broker, "%zu", search->tally->brokers.n);
}

static struct cf_seen_broker *by_node(struct search *search, const struct cf_stint *stint)
{
	int node = find_node(search, stint);

	return node < 0 ? NULL : CF_TABLE_GET(&search->tally->brokers, struct cf_seen_broker, "node %d", node);
}

/* One address that leads other partitions at the same time is another container. */
static struct cf_seen_broker *by_partitions(struct search *search, const struct cf_stint *stint)
{
	const struct cf_stint *peer = find_peer(search, stint), *namesake = *last_at_address(search, stint);

	if (!stint->loads)
		return NULL;
	if (peer &&
	    (strcmp(peer->address, stint->address) == 0 || (peer->file == stint->file && overlap_ms(peer, stint) >= 0)))
		return peer->broker;
	search->tally->has_overlap |= peer && overlap_ms(peer, stint) > DISORDER_MS;
	return namesake && overlap_ms(namesake, stint) <= DISORDER_MS ? namesake->broker : new_broker(search);
}

/* A further port without partitions is a controller's, or a listener for administrators. */
static struct cf_seen_broker *by_address(struct search *search, const struct cf_stint *stint)
{
	const struct cf_stint *neighbor = *last_on_host(search, stint), *namesake = *last_at_address(search, stint);

	if (neighbor && (neighbor->loads || !namesake))
		return neighbor->broker;
	return namesake ? namesake->broker : new_broker(search);
}

static void apply(struct search *search, struct cf_seen_broker *(*rule)(struct search *, const struct cf_stint *))
{
	for (size_t i = 0; i < search->n; i++) {
		struct cf_stint *stint = search->stints[i];

		if (stint->broker || !(stint->broker = rule(search, stint)))
			continue;
		*last_at_address(search, stint) = *last_on_host(search, stint) = stint;
		for (const struct cf_seen_load *load = stint->loads; load; load = load->next)
			if (load->is_led)
				*last_leader(search, load) = stint;
	}
}

/* ---- results ---- */

static void add_periods(struct search *search)
{
	struct cf_request_tally *tally = search->tally;

	for (size_t i = 0; i < search->n; i++) {
		struct cf_stint *stint = search->stints[i];
		struct cf_seen_broker *broker = stint->broker;
		struct cf_stint **before = CF_TABLE_GET(&search->last, struct cf_stint *, "listener %p %s",
							(void *)broker, stint->address);

		tally->has_overlap |= *before && stint->loads && overlap_ms(*before, stint) > DISORDER_MS;
		*before = stint->loads ? stint : *before;
		broker->recorded_ms += MAX(0, stint->last_ms - MAX(stint->first_ms, broker->until_ms));
		broker->until_ms = MAX(broker->until_ms, stint->last_ms);
		if (stint->is_broker && !broker->is_counted) {
			broker->is_counted = true;
			broker->number = tally->recorded_brokers++;
		}
	}
}

/* A broker whose requests all fall into one second was idle for the rest of the recording. */
static void set_weights(struct search *search)
{
	int64_t longest = 0;

	for (size_t i = 0; i < search->n; i++)
		longest = MAX(longest, search->stints[i]->broker->recorded_ms);
	/* The first line of an excerpt may have lost its time. */
	search->tally->lacks_times = longest == 0 || search->tally->without_time > 1;
	for (size_t i = 0; i < search->n; i++) {
		int64_t ms = search->stints[i]->broker->recorded_ms;

		search->stints[i]->weight = search->tally->lacks_times
						    ? 1.0 / CF_ASSUMED_SECONDS
						    : MS_PER_SECOND / (double)(ms < MS_PER_SECOND ? longest : ms);
	}
}

/* Whether a group makes progress in a partition that no recorded broker serves, although they serve its topic. */
static bool has_unserved_partition(const struct cf_request_tally *tally)
{
	struct cf_table served = {0};
	bool is_found = false;

	for (size_t i = 0; i < tally->loads.n; i++) {
		const struct cf_seen_load *load = tally->loads.v[i].value;

		*CF_TABLE_GET(&served, bool, "%p", (void *)cf_same_topic(load->topic)) = true;
		*CF_TABLE_GET(&served, bool, "%p %d", (void *)cf_same_topic(load->topic), load->partition) = true;
	}
	for (size_t i = 0; i < tally->commits.n && !is_found; i++) {
		const struct cf_seen_commit *commit = tally->commits.v[i].value;
		void *topic = cf_same_topic(commit->topic);

		is_found = commit->has_advanced && *CF_TABLE_GET(&served, bool, "%p", topic) &&
			   !*CF_TABLE_GET(&served, bool, "%p %d", topic, commit->partition);
	}
	cf_table_fini(&served);
	return is_found;
}

/* Each follower is a broker, and none follows itself. */
static void count_cluster(struct cf_request_tally *tally)
{
	struct cf_table nodes = {0}, pairs = {0};
	size_t brokers = MAX(tally->listed_brokers, tally->recorded_brokers + has_unserved_partition(tally));

	for (size_t i = 0; i < tally->followers.n; i++) {
		const struct cf_seen_follower *follower = tally->followers.v[i].value;
		struct cf_seen_broker *leader = follower->stint->broker;
		size_t known = pairs.n;

		CF_TABLE_GET(&nodes, bool, "%d", follower->node);
		CF_TABLE_GET(&pairs, bool, "%p %d", (void *)leader, follower->node);
		leader->followers += pairs.n - known;
		brokers = MAX(brokers, MAX(nodes.n, leader->followers + 1));
	}
	tally->cluster_brokers = brokers;
	cf_table_fini(&nodes);
	cf_table_fini(&pairs);
}

void cf_brokers_identify(struct cf_request_tally *tally)
{
	struct search search = {.tally = tally, .n = tally->stints.n};

	search.stints = (struct cf_stint **)kt_allocate((search.n + 1) * sizeof(struct cf_stint *));
	for (size_t i = 0; i < search.n; i++)
		search.stints[i] = tally->stints.v[i].value;
	qsort((void *)search.stints, search.n, sizeof(struct cf_stint *), by_start);
	apply(&search, by_node);
	apply(&search, by_partitions);
	apply(&search, by_address);
	add_periods(&search);
	set_weights(&search);
	count_cluster(tally);
	cf_table_fini(&search.last);
	free((void *)search.stints);
}

double cf_open_part(const struct cf_seen_connection *connection)
{
	return MIN(1, (double)(connection->last_ms - connection->first_ms) / MS_PER_SECOND * connection->stint->weight);
}
