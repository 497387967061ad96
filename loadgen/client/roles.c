#include "loadgen/client/roles.h"

#include <stdlib.h>
#include <sys/param.h>

#include "lib/client/retry.h"
#include "lib/wire/errors.h"
#include "loadgen/client/dial.h"
#include "loadgen/workload/clock.h"
#include "loadgen/workload/schedule.h"

enum { LOOKUP_MS = 10000, METADATA_MIN = 4 };

#define LOOKUP_PAUSE (50 * LG_MS)
#define CONNECTING_LOOKUP_PAUSE (100 * LG_MS)

static int compare_ids(const void *left, const void *right)
{
	const struct kc_node *a = left, *b = right;

	return (a->id > b->id) - (a->id < b->id);
}

static int copy_brokers(struct lg_roles *roles, struct kt_err *err)
{
	const struct kc_node *nodes;
	size_t n = kc_cluster_nodes(roles->cluster, &nodes);
	struct kc_node *brokers;

	if (n == 0)
		return kt_fail(err, KT_EPEER, "the cluster's metadata lists no broker");
	brokers = realloc(roles->brokers, n * sizeof *brokers);
	if (!brokers)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	roles->brokers = memcpy(brokers, nodes, n * sizeof *brokers);
	roles->nbrokers = (int)n;
	qsort(brokers, n, sizeof *brokers, compare_ids);
	return 0;
}

static int allocate(struct lg_roles *roles, int most_coordinators, struct kt_err *err)
{
	size_t slots = (size_t)roles->npartitions;

	kw_arena_init(&roles->arena, 0);
	roles->topic_ids = calloc((size_t)roles->ntopics, sizeof *roles->topic_ids);
	roles->leaders = malloc(slots * sizeof *roles->leaders);
	roles->epochs = malloc(slots * sizeof *roles->epochs);
	roles->coordinators = calloc((size_t)most_coordinators + 1, sizeof *roles->coordinators);
	if (!roles->topic_ids || !roles->leaders || !roles->epochs || !roles->coordinators)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (size_t slot = 0; slot < slots; slot++)
		roles->leaders[slot] = roles->epochs[slot] = -1;
	return 0;
}

int lg_roles_init(struct lg_roles *roles, const char *bootstrap, const struct kc_login *login, struct kt_err *err)
{
	roles->bootstrap = bootstrap;
	roles->login = login;
	roles->is_stale = true;
	return allocate(roles, 0, err);
}

int lg_roles_open(struct lg_roles *roles, const char *bootstrap, const struct kc_login *login, int most_coordinators,
		  struct kt_err *err)
{
	if (allocate(roles, most_coordinators, err) ||
	    kc_cluster_open(bootstrap, LG_CLIENT_ID, login, kc_now_ms() + KC_BOOTSTRAP_MS, &roles->cluster, err))
		return err->code;
	return copy_brokers(roles, err);
}

void lg_roles_fini(struct lg_roles *roles)
{
	lg_task_end(&roles->task);
	kc_cluster_free(roles->cluster);
	kw_arena_fini(&roles->arena);
	free(roles->topic_ids);
	free(roles->leaders);
	free(roles->epochs);
	free(roles->coordinators);
	free(roles->brokers);
}

struct lg_coordinator *lg_roles_add(struct lg_roles *roles, enum kc_role role, const char *name)
{
	struct lg_coordinator *coordinator = &roles->coordinators[roles->ncoordinators++];

	*coordinator = (struct lg_coordinator){.route = {.role = role, .name = name}, .node = -1};
	return coordinator;
}

/* ---- a lookup, on any thread ---- */

struct kw_MetadataRequest *lg_roles_request(const struct lg_roles *roles, struct kw_arena *arena)
{
	struct kw_MetadataRequest *request = kw_alloc(arena, sizeof *request);
	struct kw_MetadataRequest_MetadataRequestTopic *topics =
		kw_new_array(&kw_MetadataRequest_MetadataRequestTopic_struct, roles->ntopics, arena);

	if (!request || !topics)
		return NULL;
	for (int32_t t = 0; t < roles->ntopics; t++)
		topics[t].name = roles->topics[t];
	*request = (struct kw_MetadataRequest){.topics = {topics, roles->ntopics}};
	return request;
}

static void ask_for_leaders(struct lg_roles *roles, int64_t deadline, struct kt_err *err)
{
	struct kc_request request = {.api = KW_API_Metadata, .min_version = METADATA_MIN, .max_version = -1};

	if (roles->ntopics == 1) /* which works with older versions too */
		roles->metadata = kc_cluster_metadata(roles->cluster, roles->topics->s, deadline, &roles->arena, err);
	else if (!(request.body = lg_roles_request(roles, &roles->arena)))
		kt_fail(err, KT_ENOMEM, "out of memory");
	else if ((roles->metadata = kc_cluster_call(roles->cluster, &request, deadline, &roles->arena, err)))
		kc_cluster_set_brokers(roles->cluster, roles->metadata, err);
}

/* A failed connection ends the search for coordinators, so that the new leaders apply soon. */
static void look_up(void *arg)
{
	struct lg_roles *roles = arg;
	int64_t deadline = kc_now_ms() + LOOKUP_MS;
	struct kt_err *err = &roles->failure;

	if (roles->bootstrap && kc_cluster_new(roles->bootstrap, LG_CLIENT_ID, roles->login, &roles->cluster, err))
		return;
	ask_for_leaders(roles, deadline, err);
	for (int i = 0; i < roles->ncoordinators && (!err->code || err->code == KT_EPEER); i++) {
		struct lg_coordinator *coordinator = &roles->coordinators[i];
		struct kt_err why = {0};
		int code;

		if (!coordinator->is_wanted || kc_cluster_locate(roles->cluster, coordinator->route, deadline,
								 &coordinator->found, &code, &why) == 0)
			continue;
		coordinator->found = -1;
		kt_fail(err, why.code, "%s", why.text);
		roles->is_rejected |= code && !kc_is_retriable(code);
	}
}

/* ---- its results ---- */

static void prepare(struct lg_roles *roles)
{
	roles->is_stale = roles->is_rejected = false;
	roles->metadata = NULL;
	kt_err_init(&roles->failure);
	kw_arena_reset(&roles->arena);
	for (struct lg_coordinator *one = roles->coordinators; one < roles->coordinators + roles->ncoordinators;
	     one++) {
		one->is_wanted = one->is_doubted || one->node < 0;
		one->is_doubted = false;
		one->found = -1;
	}
}

/* The names of several topics end with their index. Returns -1 for any other. */
static int32_t topic_index(const struct lg_roles *roles, struct kw_str name)
{
	int32_t index = 0, from = name.n;

	while (roles->ntopics > 1 && from > 0 && name.s[from - 1] != '-')
		from--;
	for (; from < name.n && index < roles->ntopics; from++)
		index = index * 10 + (uint8_t)(name.s[from] - '0');
	return index < roles->ntopics && kw_str_eq(name, roles->topics[index]) ? index : -1;
}

static int32_t first_slot(const struct lg_roles *roles, int32_t topic)
{
	return roles->first_slots ? roles->first_slots[topic] : topic * roles->npartitions;
}

static void apply_topic(struct lg_roles *roles, const struct kw_MetadataResponse_MetadataResponseTopic *topic)
{
	int32_t t = topic_index(roles, topic->name);

	if (t < 0 || topic->errorCode)
		return;
	roles->topic_ids[t] = topic->topicId;
	for (int32_t i = 0; i < topic->partitions.n; i++) {
		int32_t partition = topic->partitions.v[i].partitionIndex, leader = topic->partitions.v[i].leaderId;

		if (partition < 0 || partition >= first_slot(roles, t + 1) - first_slot(roles, t))
			continue;
		int32_t slot = first_slot(roles, t) + partition;

		roles->leaders[slot] = leader >= 0 && kc_cluster_find(roles->cluster, leader) ? leader : -1;
		roles->epochs[slot] = MAX(roles->epochs[slot], topic->partitions.v[i].leaderEpoch);
	}
}

/* Returns whether all roles are known. */
static bool apply(struct lg_roles *roles)
{
	uint64_t fingerprint = 0;
	bool is_complete = roles->metadata;

	if (roles->metadata)
		copy_brokers(roles, &roles->failure);
	for (int32_t t = 0; roles->metadata && t < roles->metadata->topics.n; t++)
		apply_topic(roles, &roles->metadata->topics.v[t]);
	for (int32_t slot = 0, t = 0; slot < roles->npartitions; slot++) {
		t += slot == first_slot(roles, t + 1);
		if (roles->leaders[slot] < 0 && is_complete)
			kt_fail(&roles->failure, KT_EPEER, "partition %s-%d has no leader", roles->topics[t].s,
				(int)(slot - first_slot(roles, t)));
		is_complete &= roles->leaders[slot] >= 0;
		fingerprint = lg_mix(fingerprint, (uint64_t)roles->leaders[slot], 0);
	}
	for (struct lg_coordinator *one = roles->coordinators; one < roles->coordinators + roles->ncoordinators;
	     one++) {
		if (one->is_wanted)
			one->node = one->found;
		is_complete &= one->node >= 0;
		fingerprint = lg_mix(fingerprint, (uint64_t)one->node, 0);
	}
	if (is_complete)
		roles->fingerprint = fingerprint;
	roles->is_stale |= !is_complete;
	if (roles->bootstrap) {
		kc_cluster_free(roles->cluster);
		roles->cluster = NULL;
	}
	return is_complete;
}

int lg_roles_await(struct lg_roles *roles, int64_t deadline, struct kt_err *err)
{
	if (roles->is_looking) {
		lg_task_end(&roles->task);
		roles->is_looking = false;
		apply(roles);
	}
	for (;; lg_pause(LOOKUP_PAUSE / 5)) {
		prepare(roles);
		look_up(roles);
		if (apply(roles))
			return 0;
		if (kc_now_ms() >= deadline || roles->is_rejected || roles->failure.code == KT_EVERSION || lg_stopped())
			return kt_fail(err, roles->failure.code ? roles->failure.code : KT_EPEER, "%s",
				       roles->failure.text);
	}
}

bool lg_roles_tick(struct lg_roles *roles, int64_t now)
{
	if (roles->is_looking && lg_task_is_done(&roles->task, 0)) {
		roles->is_looking = false;
		roles->look_at = now + (roles->bootstrap ? CONNECTING_LOOKUP_PAUSE : LOOKUP_PAUSE);
		apply(roles);
		return true;
	}
	if (!roles->is_looking && roles->is_stale && now >= roles->look_at) {
		prepare(roles);
		roles->is_looking = true;
		lg_task_start(&roles->task, look_up, roles, &roles->failure);
	}
	return false;
}

bool lg_roles_heed(struct lg_roles *roles, int32_t *holder, int32_t node, int code)
{
	if (code == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION || code == KW_ERR_UNKNOWN_TOPIC_ID)
		roles->is_stale = true;
	if (!holder || kc_error_action(code) != KC_ACTION_REFRESH)
		return false;
	if (*holder == node) {
		*holder = -1;
		roles->is_stale = true;
	}
	return true;
}

void lg_roles_suspect(struct lg_roles *roles, int32_t node)
{
	roles->is_stale = true;
	for (int i = 0; i < roles->ncoordinators; i++)
		roles->coordinators[i].is_doubted |= roles->coordinators[i].node == node;
}
