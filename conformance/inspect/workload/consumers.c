/* The consumer groups of a derived workload. An application's nth group reads the topics of which it has n copies.
 * loadgen deals topics to groups in turn, so a group that reads only some topics of a class is a group of its own for
 * that class. */
#include <math.h>
#include <sys/param.h>

#include "conformance/inspect/workload/draft.h"

enum { MS_PER_SECOND = 1000, WAIT_MAX_MS = 25000, INTERVAL_MAX_MS = 3600000 };
/* Consumers with less than this part of the fetches that their data would cause get a least time between fetches. */
#define PACED_BELOW 0.85

/* One group, or sums over similar ones. */
struct groups {
	uint64_t pool; /* a bit for the number of each class of topics */
	double groups, members;
	double part; /* of the pool's topics that a group reads */
	double rates[CF_CLIENT_SUMS];
};

/* Sums over a pool's topics. */
struct pool {
	int count, partitions_in_file; /* known once the topics are drafted */
	double partitions;
	struct cf_topic_rates writes;
};

static struct pool sum_pool(const struct cf_draft *draft, uint64_t bits)
{
	struct pool pool = {0};

	for (size_t c = 0; c < draft->topic_classes.n; c++) {
		const struct cf_topic_class *class = draft->in_order[c];

		if (!(bits >> c & 1))
			continue;
		pool.count += class->count;
		pool.partitions += class->partitions;
		pool.partitions_in_file += class->count * class->partitions_each;
		pool.writes.requests += class->writes.requests;
		pool.writes.batches += class->writes.batches;
		pool.writes.bytes += class->writes.bytes;
	}
	return pool;
}

static double per_fetch(const double *rates, enum cf_client_sum sum)
{
	return rates[sum] / rates[CF_FETCHES];
}

/* The rate of a group's fetches if each follows the last at once. It ends with the next write, which comes at random,
 * or with the wait. */
static double unpaced_fetches(const struct cf_draft *draft, const struct groups *groups, const double *rates)
{
	struct pool pool = sum_pool(draft, groups->pool);
	double part = groups->part / groups->groups, members = groups->members / groups->groups;
	double connections = fmax(1, fmin(pool.partitions * part, members * (double)draft->brokers));
	double wait = fmax(1, per_fetch(rates, CF_WAIT_MS)) / MS_PER_SECOND;
	double writes = part * fmin(fmin(pool.writes.batches, pool.writes.requests * members),
				    pool.writes.bytes / fmax(1, per_fetch(rates, CF_MIN_BYTES)));

	return writes > 0 ? writes / -expm1(-writes / connections * wait) : connections / wait;
}

/* ---- classes ---- */

struct division {
	struct cf_draft *draft;
	const struct cf_application *application;
	enum cf_likeness likeness;
	double members;		/* of each group */
	double groups, fetches; /* of all; the latter if they are not paced */
};

static void each_group(struct division *division, void (*visit)(struct division *, struct groups *))
{
	const struct cf_draft *draft = division->draft;

	for (int copy = 1, has_topics = true; has_topics; copy++) {
		double topics[KW_WORKLOAD_CLASSES] = {0};
		uint64_t whole = 0;

		has_topics = false;
		for (const struct cf_subscription *it = division->application->subscriptions; it; it = it->next)
			topics[it->topic->class->number] += it->copies >= copy;
		for (size_t c = 0; c < draft->topic_classes.n; c++) {
			double part = topics[c] / draft->in_order[c]->topics;

			has_topics |= part > 0;
			whole |= (uint64_t)(part == 1) << c;
			if (part > 0 && part < 1)
				visit(division, &(struct groups){UINT64_C(1) << c, 1, division->members, part, {0}});
		}
		if (whole)
			visit(division, &(struct groups){whole, 1, division->members, 1, {0}});
	}
}

static void count_group(struct division *division, struct groups *group)
{
	division->groups++;
	division->fetches += unpaced_fetches(division->draft, group, division->application->rates);
}

static struct groups *class_of(const struct division *division, const struct groups *group)
{
	struct cf_table *classes = &division->draft->consumer_classes;
	const double *rates = group->rates;
	unsigned long long pool = group->pool;
	bool has_sizes = division->likeness == CF_SAME_SIZES;

	if (division->likeness == CF_SAME_TOPICS)
		return CF_TABLE_GET(classes, struct groups, "%llx", pool);
	return CF_TABLE_GET(classes, struct groups, "%llx %d %d %d %d %d %d %d %d", pool,
			    cf_is_most(rates[CF_CLASSIC_HEARTBEATS], rates[CF_HEARTBEATS]),
			    cf_is_most(rates[CF_READ_COMMITTED], rates[CF_FETCHES]),
			    cf_is_most(rates[CF_IN_SESSION], rates[CF_FETCHES]),
			    cf_draft_magnitude(per_fetch(rates, CF_WAIT_MS)) / 2,
			    division->application->rates[CF_FETCHES] < PACED_BELOW * division->fetches,
			    has_sizes ? cf_draft_magnitude(per_fetch(rates, CF_MIN_BYTES)) : 0,
			    has_sizes ? cf_draft_magnitude(group->members) : 0,
			    has_sizes ? cf_draft_magnitude(rates[CF_FETCHES] / group->members) : 0);
}

/* An application's fetches go to its groups in the proportion of their data, and its other requests evenly. */
static void add_group(struct division *division, struct groups *group)
{
	const double *rates = division->application->rates;
	double of_fetches = unpaced_fetches(division->draft, group, rates) / division->fetches;

	for (int sum = 0; sum < CF_CLIENT_SUMS; sum++)
		group->rates[sum] = rates[sum] * (sum < CF_FETCH_SUMS ? of_fetches : 1 / division->groups);
	struct groups *class = class_of(division, group);

	class->pool = group->pool;
	class->groups++;
	class->members += group->members;
	class->part += group->part;
	for (int sum = 0; sum < CF_CLIENT_SUMS; sum++)
		class->rates[sum] += group->rates[sum];
}

/* A member has at most one connection for fetches to each broker. */
static double members_of(const struct cf_draft *draft, const struct cf_application *application)
{
	int copies = 1;

	for (const struct cf_subscription *it = application->subscriptions; it; it = it->next)
		copies = MAX(copies, it->copies);
	return fmax(1, fmax(application->clients, application->connections / (double)draft->brokers) / copies);
}

bool cf_classify_consumers(struct cf_draft *draft, enum cf_likeness likeness)
{
	cf_table_fini(&draft->consumer_classes);
	for (size_t i = 0; i < draft->applications.n; i++) {
		const struct cf_application *application = draft->applications.v[i].value;
		struct division division = {.draft = draft,
					    .application = application,
					    .likeness = likeness,
					    .members = members_of(draft, application)};

		each_group(&division, count_group);
		each_group(&division, add_group);
	}
	return draft->consumer_classes.n <= KW_WORKLOAD_CLASSES;
}

/* ---- entries of the file ---- */

static json_t *name_pool(const struct cf_draft *draft, uint64_t pool)
{
	json_t *names = json_array();

	for (size_t c = 0; c < draft->topic_classes.n; c++)
		if (pool >> c & 1)
			json_array_append_new(names, cf_draft_name(draft->in_order[c]));
	return names;
}

/* Sets the interval at which the members together have this rate, and returns the rate that it gives. */
static double set_interval(json_t *json, const char *name, double members, double rate)
{
	double ms = fmax(1, fmin(members * MS_PER_SECOND / rate, INTERVAL_MAX_MS));

	json_object_set_new(json, name, json_real(ms));
	return members * MS_PER_SECOND / ms;
}

static void describe_requests(struct cf_draft *draft, json_t *json, const struct groups *class, double members)
{
	const double *rates = class->rates;
	double unpaced = unpaced_fetches(draft, class, rates) * class->groups;
	bool is_classic = !cf_is_most(rates[CF_HEARTBEATS] - rates[CF_CLASSIC_HEARTBEATS], rates[CF_HEARTBEATS]);
	bool reads_committed = cf_is_most(rates[CF_READ_COMMITTED], rates[CF_FETCHES]);

	json_object_update_new(
		json, json_pack("{s:s, s:s, s:i, s:i, s:b, s:i}", "protocol", is_classic ? "classic" : "consumer",
				"isolation", reads_committed ? "read_committed" : "read_uncommitted", "maxWaitMs",
				(int)fmin(round(per_fetch(rates, CF_WAIT_MS)), WAIT_MAX_MS), "minBytes",
				(int)fmin(round(per_fetch(rates, CF_MIN_BYTES)), KW_WORKLOAD_REQUEST_BYTES), "sessions",
				cf_is_most(rates[CF_IN_SESSION], rates[CF_FETCHES]), "commitIntervalMs", 0));
	if (rates[CF_COMMITS] > 0)
		draft->derived.requests += set_interval(json, "commitIntervalMs", members, rates[CF_COMMITS]);
	draft->derived.requests += set_interval(json, "heartbeatIntervalMs", members, rates[CF_HEARTBEATS]);
	draft->derived.fetches += rates[CF_FETCHES] < PACED_BELOW * unpaced
					  ? set_interval(json, "fetchIntervalMs", members, rates[CF_FETCHES])
					  : unpaced;
}

/* `scale` reduces the number of groups. */
static json_t *describe_class(struct cf_draft *draft, const struct groups *class, double scale)
{
	struct pool pool = sum_pool(draft, class->pool);
	int topics = cf_draft_count(pool.count * class->part / class->groups, pool.count);
	int groups = cf_draft_count(pool.count * class->part / topics * scale,
				    KW_WORKLOAD_GROUPS - KW_WORKLOAD_CLASSES - draft->groups);
	int partitions = (int)((int64_t)pool.partitions_in_file * topics / pool.count);
	int members = cf_draft_count(class->members / groups, MIN(KW_WORKLOAD_MEMBERS, partitions));
	json_t *json = json_pack("{s:o, s:i, s:i, s:i}", "topics", name_pool(draft, class->pool), "topicsPerGroup",
				 topics, "groups", groups, "members", members);

	describe_requests(draft, json, class, (double)groups * members);
	draft->derived.read += pool.writes.bytes * groups * topics / pool.count;
	draft->groups += groups;
	return json;
}

void cf_draft_consumers(struct cf_draft *draft)
{
	const struct cf_table *classes = &draft->consumer_classes;
	/* Rounding can give each class one group more than its part. */
	const double room = KW_WORKLOAD_GROUPS - draft->groups - KW_WORKLOAD_CLASSES;
	double groups = 0;

	for (size_t i = 0; i < classes->n; i++)
		groups += ((const struct groups *)classes->v[i].value)->groups;
	for (size_t i = 0; i < classes->n; i++)
		json_array_append_new(cf_array_member(draft->workload, "consumers"),
				      describe_class(draft, classes->v[i].value, fmin(1, room / groups)));
	if (groups > room)
		cf_draft_note(draft, "Left out: %.0f groups, above the limit of a workload", groups - room);
}
