/* The work is done in rounds. In each, every leader with unsettled queries gets one request on a thread of its own,
 * and the topic is described again before the next. When the time is up, a broker that has not responded is given up
 * for the rest of the scan, and so are the partitions without a leader. An outage therefore costs one wait.
 *
 * kc_cluster_call() cannot do these retries: it repeats one request on one route, but after a failover the partitions
 * of a request belong to several leaders. */
#include "conformance/scan/leaders.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "lib/client/retry.h"
#include "lib/client/wait.h"
#include "lib/text/address.h"
#include "lib/wire/errors.h"

#define NO_LEADER "no leader is available"

enum { BACKOFF_MS = 200, ANNOUNCE_MS = 2000, JOIN_SLICE_NS = 50000000, NS_PER_S = 1000000000, MS_PER_S = 1000 };
/* A broker that has just started may not know the topic yet. */
enum { ABSENT_ROUNDS = 3 };
/* A retry asks for little, in case the network was too slow. */
enum { LEADER_BYTES_MIN = 256 << 10 };
enum { NO_RESPONSE = INT32_MIN };

struct operation {
	struct cf_leaders *leaders;
	struct cf_topic *topic;
	const struct cf_query_api *api;
	const struct cf_query_set *all;
	int64_t began;
	int rounds, absent_rounds;
	bool announced, refresh_failed;
	int last_code; /* with its text, which many queries share */
	const char *last_failure;
};

struct cf_leader {
	struct cf_leader *next;
	int32_t id;
	char address[KT_ADDRESS_MAX];
	struct kc_cluster *client; /* of this broker alone, because a cluster serves one thread */
	const char *failure;	   /* of the last request that got no response */
	bool is_given_up;
	/* Of the current round. */
	const struct operation *operation;
	struct cf_query_set set;
	pthread_t thread;
	bool is_running;
	struct kt_err err;
};

static const char *or_no_memory(const char *text)
{
	return text ? text : "out of memory";
}

static void settle(struct cf_query *query, const char *failure)
{
	query->is_settled = true;
	query->failure = failure;
}

static int compare_partition(const void *key, const void *element)
{
	int32_t a = *(const int32_t *)key, b = (*(struct cf_query *const *)element)->partition;

	return (a > b) - (a < b);
}

struct cf_query *cf_query_set_find(const struct cf_query_set *set, int32_t partition)
{
	struct cf_query **found =
		bsearch(&partition, set->queries, (size_t)set->n, sizeof(struct cf_query *), compare_partition);

	return found && (*found)->code == NO_RESPONSE ? *found : NULL;
}

int cf_query_set_send(const struct cf_query_set *set, const struct cf_query_api *api, struct kc_cluster *cluster,
		      struct kc_route route, struct kt_err *err)
{
	struct kw_arena arena = {0};
	struct kc_request request = {.route = route,
				     .api = api->key,
				     .min_version = set->read_committed ? api->isolation_version : api->min_version,
				     .max_version = api->max_version,
				     .body = api->build(set, &arena),
				     .is_patient = true};
	const void *response = NULL;
	int others;

	if (request.body)
		response = kc_cluster_call(cluster, &request, kc_now_ms() + CF_ATTEMPT_MS, &arena, err);
	else
		kt_fail(err, KT_ENOMEM, "out of memory");
	for (int32_t i = 0; i < set->n; i++)
		set->queries[i]->code = NO_RESPONSE;
	others = response ? api->read(set, response) : KW_ERR_NONE;
	for (int32_t i = 0; i < set->n; i++)
		if (set->queries[i]->code == NO_RESPONSE)
			set->queries[i]->code = others;
	kw_arena_fini(&arena);
	return err->code;
}

/* ---- one leader ---- */

/* NULL without memory. */
static struct cf_leader *leader_of(struct cf_leaders *leaders, int32_t id)
{
	struct cf_leader *leader = leaders->first;

	while (leader && leader->id != id)
		leader = leader->next;
	if (!leader && (leader = kw_alloc(&leaders->arena, sizeof *leader))) {
		leader->id = id;
		leader->next = leaders->first;
		leaders->first = leader;
	}
	return leader;
}

static bool is_cancelled(const void *leaders)
{
	return ((const struct cf_leaders *)leaders)->cancelled;
}

static void *send_set(void *arg)
{
	struct cf_leader *leader = arg;

	kc_cancel_waits_if(is_cancelled, leader->operation->leaders);
	cf_query_set_send(&leader->set, leader->operation->api, leader->client,
			  (struct kc_route){.role = KC_ANY_BROKER}, &leader->err);
	return NULL;
}

/* A restarted broker may have another address. */
static int update_client(const struct operation *operation, struct cf_leader *leader)
{
	const struct kc_node *node = kc_cluster_find(operation->topic->cluster, leader->id);
	char address[KT_ADDRESS_MAX];

	if (!node)
		return kt_fail(&leader->err, KT_ENET, "it has left the cluster");
	kt_address(address, sizeof address, node->host, node->port);
	if (leader->client && strcmp(address, leader->address) == 0)
		return 0;
	kc_cluster_free(leader->client);
	memcpy(leader->address, address, sizeof address);
	return kc_cluster_new(address, CF_SCAN_CLIENT_ID, operation->leaders->login, &leader->client, &leader->err);
}

/* Signals stay with the main thread. */
static void start(const struct operation *operation, struct cf_leader *leader)
{
	sigset_t all, before;
	int rc;

	leader->operation = operation;
	kt_err_init(&leader->err);
	if (update_client(operation, leader))
		return;
	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, &before);
	rc = pthread_create(&leader->thread, NULL, send_set, leader);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	leader->is_running = rc == 0;
	if (rc)
		kt_fail(&leader->err, KT_ESYS, "cannot start a thread: %s", strerror(rc));
}

static void announce(struct operation *operation, const struct cf_query *query, const char *cause)
{
	if (operation->announced || kc_now_ms() - operation->began < ANNOUNCE_MS)
		return;
	operation->announced = true;
	fprintf(stderr, "waiting up to %d s for partition %s-%d: %s\n", CF_RETRY_MS / MS_PER_S, operation->topic->name,
		(int)query->partition, cause);
}

static void join(struct operation *operation, struct cf_leader *leader)
{
	char cause[KT_ADDRESS_MAX + 64];
	struct timespec until;

	snprintf(cause, sizeof cause, "broker %d at %s has not responded", (int)leader->id, leader->address);
	while (leader->is_running) {
		clock_gettime(CLOCK_REALTIME, &until);
		until.tv_sec += (until.tv_nsec + JOIN_SLICE_NS) / NS_PER_S;
		until.tv_nsec = (until.tv_nsec + JOIN_SLICE_NS) % NS_PER_S;
		leader->is_running = pthread_timedjoin_np(leader->thread, NULL, &until) != 0;
		operation->leaders->cancelled = *operation->leaders->interrupted;
		if (leader->is_running)
			announce(operation, leader->set.queries[0], cause);
	}
}

static const char *describe_code(struct operation *operation, int code)
{
	if (code != operation->last_code)
		operation->last_failure = kw_sprintf(&operation->leaders->arena, "%s failed with %s",
						     kw_api_name(operation->api->key), kw_error_name(code));
	operation->last_code = code;
	return or_no_memory(operation->last_failure);
}

static void collect(struct operation *operation, struct cf_leader *leader)
{
	int rc = leader->err.code;

	if (rc)
		leader->failure = or_no_memory(
			kw_sprintf(&operation->leaders->arena, "broker %d: %s", (int)leader->id, leader->err.text));
	for (int32_t i = 0; i < leader->set.n; i++) {
		struct cf_query *query = leader->set.queries[i];

		if (rc) {
			query->failure = leader->failure;
			query->is_settled = !kc_is_connection_error(rc) && rc != KT_ETIMEOUT;
		} else if (query->code) {
			query->failure = describe_code(operation, query->code);
			query->is_settled =
				!kc_is_retriable(query->code) && query->code != KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
		} else {
			settle(query, NULL);
		}
	}
}

/* ---- rounds ---- */

static void assign(struct operation *operation, struct cf_query *query, struct kw_arena *arena)
{
	const struct cf_topic_partition *partition = &operation->topic->partitions[query->partition];
	struct cf_leader *leader;

	if (partition->failure || partition->leader < 0) {
		query->is_settled = partition->failure;
		query->failure = partition->failure ? partition->failure : NO_LEADER;
		return;
	}
	leader = leader_of(operation->leaders, partition->leader);
	if (leader && !leader->set.queries)
		leader->set.queries = kw_alloc(arena, (size_t)operation->all->n * sizeof(struct cf_query *));
	if (!leader || !leader->set.queries) {
		settle(query, "out of memory");
	} else if (leader->is_given_up) {
		settle(query, leader->failure);
	} else {
		leader->set.queries[leader->set.n++] = query;
	}
}

static void run_round(struct operation *operation)
{
	const struct cf_query_set *all = operation->all;
	struct kw_arena arena = {0};
	struct cf_leader *leader;
	int32_t asked = 0;

	for (int32_t i = 0; i < all->n; i++)
		if (!all->queries[i]->is_settled)
			assign(operation, all->queries[i], &arena);
	for (leader = operation->leaders->first; leader; leader = leader->next)
		asked += leader->set.n > 0;
	for (leader = operation->leaders->first; leader && asked > 0; leader = leader->next) {
		leader->set.topic = all->topic;
		leader->set.read_committed = all->read_committed;
		leader->set.max_bytes =
			MAX(operation->rounds ? 0 : all->max_bytes / asked, MIN(all->max_bytes, LEADER_BYTES_MIN));
		if (leader->set.n > 0)
			start(operation, leader);
	}
	for (leader = operation->leaders->first; leader; leader = leader->next) {
		if (leader->set.n > 0) {
			join(operation, leader);
			collect(operation, leader);
		}
		leader->set = (struct cf_query_set){0};
	}
	kw_arena_fini(&arena);
	operation->rounds++;
}

static void refresh(struct operation *operation)
{
	struct cf_topic *topic = operation->topic;
	int rc = cf_topic_describe(topic, 0, NULL);

	operation->refresh_failed = rc != 0;
	operation->absent_rounds = rc == KT_EUNKNOWN ? operation->absent_rounds + 1 : 0;
	for (int32_t i = 0; operation->absent_rounds >= ABSENT_ROUNDS && i < topic->npartitions; i++)
		topic->partitions[i].failure = "the topic was deleted during the scan";
}

/* A successor that was elected during the last round still gets a request. */
static void give_up(struct operation *operation)
{
	const struct cf_query_set *all = operation->all;
	struct cf_topic *topic = operation->topic;

	for (struct cf_leader *leader = operation->leaders->first; leader; leader = leader->next)
		for (int32_t i = 0; i < all->n; i++)
			leader->is_given_up |=
				!all->queries[i]->is_settled && all->queries[i]->failure == leader->failure;
	if (!*operation->leaders->interrupted && !operation->refresh_failed) {
		refresh(operation);
		run_round(operation);
	}
	for (int32_t i = 0; i < topic->npartitions; i++)
		if (topic->partitions[i].leader < 0)
			topic->partitions[i].failure = NO_LEADER;
	for (int32_t i = 0; i < all->n; i++)
		all->queries[i]->is_settled = true;
	topic->refresh_at = kc_now_ms() + CF_ATTEMPT_MS;
}

static const struct cf_query *first_unsettled(const struct cf_query_set *all)
{
	for (int32_t i = 0; i < all->n; i++)
		if (!all->queries[i]->is_settled)
			return all->queries[i];
	return NULL;
}

static bool is_over(const struct operation *operation)
{
	return *operation->leaders->interrupted || kc_now_ms() - operation->began >= CF_RETRY_MS;
}

void cf_leaders_ask(struct cf_leaders *leaders, struct cf_topic *topic, const struct cf_query_api *api,
		    const struct cf_query_set *all)
{
	struct operation operation = {.leaders = leaders, .topic = topic, .api = api, .all = all, .began = kc_now_ms()};
	const struct cf_query *waiting;

	if (topic->refresh_at && operation.began >= topic->refresh_at) {
		refresh(&operation);
		topic->refresh_at = kc_now_ms() + CF_ATTEMPT_MS;
	}
	run_round(&operation);
	while ((waiting = first_unsettled(all)) && !is_over(&operation)) {
		announce(&operation, waiting, waiting->failure);
		kc_wait(-1, 0, kc_now_ms() + BACKOFF_MS);
		refresh(&operation);
		if (!is_over(&operation))
			run_round(&operation);
	}
	if (waiting)
		give_up(&operation);
}

void cf_leaders_fini(struct cf_leaders *leaders)
{
	for (struct cf_leader *leader = leaders->first; leader; leader = leader->next)
		kc_cluster_free(leader->client);
	kw_arena_fini(&leaders->arena);
}
