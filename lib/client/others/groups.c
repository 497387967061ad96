/* A group uses a topic if it has offsets for it, or a member that subscribes to it. Each broker is asked about all the
 * groups that it coordinates at once, because a shared cluster has thousands. */
#include <string.h>
#include <strings.h>

#include "lib/client/others/search.h"
#include "lib/client/retry.h"
#include "lib/client/wait.h"
#include "lib/wire/acl.h"
#include "lib/wire/errors.h"

/* OffsetFetch asks for all topics from version 2 on, and for several groups from 8. Version 10 has no topic names. */
enum { ALL_TOPICS_VERSION = 2, SEVERAL_GROUPS_VERSION = 8, LAST_VERSION_WITH_NAMES = 9 };
/* The versions of Metadata that return the caller's rights on the cluster. */
enum { FIRST_RIGHTS_VERSION = 8, LAST_RIGHTS_VERSION = 10 };
/* By default, a new group waits 3 s for further members, and members learn of a rebalance within 3 s. */
enum { REBALANCE_MS = 5000, POLL_MS = 200 };

enum group_type { CLASSIC, CONSUMER, SHARE, STREAMS, GROUP_TYPES };

struct ids {
	struct kw_str *v;
	int32_t n;
};

/* The groups of one type on one broker. */
struct group_set {
	int32_t broker;
	enum group_type type;
	struct ids ids;
	struct ids rebalancing; /* those whose subscriptions the last response did not show; it has room for all */
};

/* Kafka denies the description of a group for any topic of it that the caller may not describe. */
static bool is_denial(int code)
{
	return code == KW_ERR_GROUP_AUTHORIZATION_FAILED || code == KW_ERR_TOPIC_AUTHORIZATION_FAILED ||
	       code == KW_ERR_CLUSTER_AUTHORIZATION_FAILED;
}

static bool is_no_denial(int code)
{
	return !is_denial(code);
}

/* A group may have been deleted since it was listed. */
static bool is_gone_or_denied(int code)
{
	return code == KW_ERR_GROUP_ID_NOT_FOUND || is_denial(code);
}

static bool is_lasting(int code)
{
	return !kc_is_retriable(code);
}

/* The lasting error of one group does not keep the others in the response from being searched. */
static const void *ask_from(struct kc_search *search, int32_t broker, int api, int min_version, int max_version,
			    const void *body)
{
	struct kc_request request = {.route = {.role = KC_BROKER, .index = broker},
				     .api = api,
				     .min_version = min_version,
				     .max_version = max_version,
				     .body = body,
				     .ignores = is_lasting};
	const void *response = kc_search_ask(search, request, &search->arena, &search->doubt);
	int code = response ? kc_first_error_but(api, response, is_gone_or_denied) : KW_ERR_NONE;

	if (code)
		kt_fail(&search->doubt, KT_EUSAGE, "%s returned %s", kw_api_name(api), kw_error_name(code));
	search->has_denied_groups |= response && kc_first_error_but(api, response, is_no_denial);
	return response;
}

static const void *ask(struct kc_search *search, int32_t broker, int api, const void *body)
{
	return ask_from(search, broker, api, 0, -1, body);
}

static int version_at(struct kc_search *search, int32_t broker, int api)
{
	struct kc_conn *conn;

	return kc_cluster_node(search->cluster, broker, kc_now_ms() + KC_BOOTSTRAP_MS, &conn, search->err)
		       ? -1
		       : kc_version(conn, api, -1);
}

static void note_use(struct kc_search *search, struct kw_str group, struct kw_str topic)
{
	if (kw_str_is(topic, search->topic))
		kt_fail(search->err, KT_EUSAGE, "the group %.*s uses it", (int)group.n, group.s);
}

/* ---- members ---- */

static void note_rebalance(struct group_set *set, struct kw_str group)
{
	if (set->rebalancing.n < set->ids.n)
		set->rebalancing.v[set->rebalancing.n++] = group;
}

/* Every version of a consumer's subscription begins with the version and the array of topics. */
static void search_subscription(struct kc_search *search, struct kw_str group, struct kw_bytes subscription)
{
	int32_t at = sizeof(int16_t) + sizeof(int32_t);
	uint32_t topics = subscription.n >= at ? kw_rd32(subscription.p + sizeof(int16_t)) : 0;

	for (; topics > 0 && subscription.n - at >= (int32_t)sizeof(int16_t); topics--) {
		int32_t length = kw_rd16(subscription.p + at);

		at += (int32_t)sizeof(int16_t);
		if (length > subscription.n - at)
			return;
		note_use(search, group, (struct kw_str){(const char *)subscription.p + at, length});
		at += length;
	}
}

/* Only a stable group shows its subscriptions. The members of other protocols, such as Connect's, have none. */
static void search_classic_members(struct kc_search *search, struct group_set *set)
{
	struct kw_DescribeGroupsRequest request = {.groups = {set->ids.v, set->ids.n}};
	const struct kw_DescribeGroupsResponse *response = ask(search, set->broker, KW_API_DescribeGroups, &request);

	for (int32_t g = 0; response && g < response->groups.n; g++) {
		const struct kw_DescribeGroupsResponse_DescribedGroup *group = &response->groups.v[g];

		if (!kw_str_is(group->protocolType, "consumer"))
			continue;
		if (kw_str_is(group->groupState, "PreparingRebalance") ||
		    kw_str_is(group->groupState, "CompletingRebalance"))
			note_rebalance(set, group->groupId);
		for (int32_t m = 0; m < group->members.n; m++)
			search_subscription(search, group->groupId, group->members.v[m].memberMetadata);
	}
}

/* A subscription precedes the assignment, but only the assignment shows the topics of a regular expression. */
static void search_consumer_members(struct kc_search *search, struct group_set *set)
{
	struct kw_ConsumerGroupDescribeRequest request = {.groupIds = {set->ids.v, set->ids.n}};
	const struct kw_ConsumerGroupDescribeResponse *response =
		ask(search, set->broker, KW_API_ConsumerGroupDescribe, &request);

	for (int32_t g = 0; response && g < response->groups.n; g++) {
		const struct kw_ConsumerGroupDescribeResponse_DescribedGroup *group = &response->groups.v[g];
		bool awaits_assignment = false;

		for (int32_t m = 0; m < group->members.n; m++) {
			const struct kw_ConsumerGroupDescribeResponse_Member *member = &group->members.v[m];

			for (int32_t t = 0; t < member->subscribedTopicNames.n; t++)
				note_use(search, group->groupId, member->subscribedTopicNames.v[t]);
			for (int32_t t = 0; t < member->targetAssignment.topicPartitions.n; t++)
				note_use(search, group->groupId,
					 member->targetAssignment.topicPartitions.v[t].topicName);
			awaits_assignment |=
				member->subscribedTopicRegex.n > 0 && group->assignmentEpoch < group->groupEpoch;
		}
		if (awaits_assignment)
			note_rebalance(set, group->groupId);
	}
}

static void search_share_members(struct kc_search *search, struct group_set *set)
{
	struct kw_ShareGroupDescribeRequest request = {.groupIds = {set->ids.v, set->ids.n}};
	const struct kw_ShareGroupDescribeResponse *response =
		ask(search, set->broker, KW_API_ShareGroupDescribe, &request);

	for (int32_t g = 0; response && g < response->groups.n; g++) {
		const struct kw_ShareGroupDescribeResponse_DescribedGroup *group = &response->groups.v[g];

		for (int32_t m = 0; m < group->members.n; m++)
			for (int32_t t = 0; t < group->members.v[m].subscribedTopicNames.n; t++)
				note_use(search, group->groupId, group->members.v[m].subscribedTopicNames.v[t]);
	}
}

/* An application also reads its repartition topics, and restores its state from its changelogs. */
static void search_subtopology(struct kc_search *search, struct kw_str group,
			       const struct kw_StreamsGroupDescribeResponse_Subtopology *part)
{
	for (int32_t t = 0; t < part->sourceTopics.n; t++)
		note_use(search, group, part->sourceTopics.v[t]);
	for (int32_t t = 0; t < part->repartitionSourceTopics.n; t++)
		note_use(search, group, part->repartitionSourceTopics.v[t].name);
	for (int32_t t = 0; t < part->stateChangelogTopics.n; t++)
		note_use(search, group, part->stateChangelogTopics.v[t].name);
}

static void search_streams_members(struct kc_search *search, struct group_set *set)
{
	struct kw_StreamsGroupDescribeRequest request = {.groupIds = {set->ids.v, set->ids.n}};
	const struct kw_StreamsGroupDescribeResponse *response =
		ask(search, set->broker, KW_API_StreamsGroupDescribe, &request);

	for (int32_t g = 0; response && g < response->groups.n; g++) {
		const struct kw_StreamsGroupDescribeResponse_DescribedGroup *group = &response->groups.v[g];

		if (group->members.n <= 0)
			continue;
		if (!group->topology || group->topology->subtopologies.n < 0)
			note_rebalance(set, group->groupId);
		for (int32_t i = 0; group->topology && i < group->topology->subtopologies.n; i++)
			search_subtopology(search, group->groupId, &group->topology->subtopologies.v[i]);
	}
}

/* ---- offsets ---- */

static void search_offsets_in_turn(struct kc_search *search, int32_t broker, struct ids ids)
{
	for (int32_t g = 0; g < ids.n; g++) {
		struct kw_OffsetFetchRequest body = {.groupId = ids.v[g], .topics.n = -1};
		const struct kw_OffsetFetchResponse *response =
			ask_from(search, broker, KW_API_OffsetFetch, ALL_TOPICS_VERSION, -1, &body);

		for (int32_t t = 0; response && t < response->topics.n; t++)
			note_use(search, ids.v[g], response->topics.v[t].name);
	}
}

static void search_offsets(struct kc_search *search, int32_t broker, struct ids ids)
{
	struct kw_OffsetFetchRequest request;

	if (version_at(search, broker, KW_API_OffsetFetch) < SEVERAL_GROUPS_VERSION) {
		search_offsets_in_turn(search, broker, ids);
		return;
	}
	kw_set_defaults(&kw_OffsetFetchRequest_struct, &request);
	request.groups.v = kw_new_array(&kw_OffsetFetchRequest_OffsetFetchRequestGroup_struct, ids.n, &search->arena);
	if (!request.groups.v)
		kt_fail(search->err, KT_ENOMEM, "out of memory");
	for (; request.groups.v && request.groups.n < ids.n; request.groups.n++) {
		request.groups.v[request.groups.n].groupId = ids.v[request.groups.n];
		request.groups.v[request.groups.n].topics.n = -1;
	}
	const struct kw_OffsetFetchResponse *response =
		ask_from(search, broker, KW_API_OffsetFetch, SEVERAL_GROUPS_VERSION, LAST_VERSION_WITH_NAMES, &request);

	for (int32_t g = 0; response && g < response->groups.n; g++)
		for (int32_t t = 0; t < response->groups.v[g].topics.n; t++)
			note_use(search, response->groups.v[g].groupId, response->groups.v[g].topics.v[t].name);
}

static void search_share_offsets(struct kc_search *search, int32_t broker, struct ids ids)
{
	struct kw_DescribeShareGroupOffsetsRequest request = {0};

	request.groups.v = kw_alloc(&search->arena, (size_t)ids.n * sizeof *request.groups.v);
	if (!request.groups.v)
		kt_fail(search->err, KT_ENOMEM, "out of memory");
	for (; request.groups.v && request.groups.n < ids.n; request.groups.n++) {
		request.groups.v[request.groups.n].groupId = ids.v[request.groups.n];
		request.groups.v[request.groups.n].topics.n = -1;
	}
	const struct kw_DescribeShareGroupOffsetsResponse *response =
		ask(search, broker, KW_API_DescribeShareGroupOffsets, &request);

	for (int32_t g = 0; response && g < response->groups.n; g++)
		for (int32_t t = 0; t < response->groups.v[g].topics.n; t++)
			note_use(search, response->groups.v[g].groupId, response->groups.v[g].topics.v[t].topicName);
}

/* ---- groups ---- */

static const struct {
	const char *name;
	void (*members)(struct kc_search *search, struct group_set *set);
	void (*offsets)(struct kc_search *search, int32_t broker, struct ids ids);
} types[GROUP_TYPES] = {
	[CLASSIC] = {"classic", search_classic_members, search_offsets},
	[CONSUMER] = {"consumer", search_consumer_members, search_offsets},
	[SHARE] = {"share", search_share_members, search_share_offsets},
	[STREAMS] = {"streams", search_streams_members, search_offsets},
};

/* Older brokers name no type. */
static enum group_type type_of(struct kw_str name)
{
	enum group_type type = GROUP_TYPES - 1;

	while (type > CLASSIC && ((size_t)name.n != strlen(types[type].name) ||
				  strncasecmp(name.s, types[type].name, (size_t)name.n) != 0))
		type--;
	return type;
}

/* loadgen's ids end in a dash, the 16 hex digits of a run, and a role. */
static bool is_loadgens(struct kc_search *search, struct kw_str id)
{
	enum { RUN_DIGITS = 16 };
	const char *text = id.n > 0 ? kw_strndup(&search->arena, id.s, (size_t)id.n) : NULL;
	const char *role = text ? strrchr(text, '-') : NULL;

	return role && (strcmp(role, "-group") == 0 || strcmp(role, "-copy") == 0) && role - text > RUN_DIGITS &&
	       role[-RUN_DIGITS - 1] == '-' && strspn(role - RUN_DIGITS, "0123456789abcdef") == RUN_DIGITS;
}

/* Asks again about the groups that rebalance, until none does or the deadline has passed. */
static void search_members(struct kc_search *search, struct group_set *set, int64_t deadline)
{
	for (;;) {
		struct ids asked = set->ids;

		types[set->type].members(search, set);
		if (set->rebalancing.n == 0 || search->err->code)
			return;
		if (kc_now_ms() >= deadline)
			break;
		set->ids = set->rebalancing;
		set->rebalancing = (struct ids){asked.v, 0};
		kc_wait(-1, 0, kc_now_ms() + POLL_MS);
	}
	kt_fail(&search->doubt, KT_EUSAGE, "the group %.*s is rebalancing", (int)set->rebalancing.v->n,
		set->rebalancing.v->s);
}

static void search_broker(struct kc_search *search, int32_t broker, int64_t deadline)
{
	if (version_at(search, broker, KW_API_OffsetCommit) < 0)
		return; /* it has no groups */
	const struct kw_ListGroupsResponse *listed =
		ask(search, broker, KW_API_ListGroups, &(struct kw_ListGroupsRequest){0});

	for (enum group_type type = CLASSIC; listed && listed->groups.n > 0 && type < GROUP_TYPES; type++) {
		struct kw_str *ids = kw_alloc(&search->arena, 2 * (size_t)listed->groups.n * sizeof *ids);

		if (!ids) {
			kt_fail(search->err, KT_ENOMEM, "out of memory");
			return;
		}
		struct group_set set = {broker, type, .ids.v = ids, .rebalancing.v = ids + listed->groups.n};

		for (int32_t i = 0; i < listed->groups.n; i++) {
			struct kw_str id = listed->groups.v[i].groupId;

			if (type_of(listed->groups.v[i].groupType) == type &&
			    (search->is_for_consumers || !is_loadgens(search, id)))
				ids[set.ids.n++] = id;
		}
		if (set.ids.n > 0) {
			types[type].offsets(search, broker, set.ids);
			search_members(search, &set, deadline);
		}
	}
}

/* Without the right to describe the cluster, ListGroups omits the groups that the caller may not describe, and returns
 * no error. */
static bool may_hide_groups(struct kc_search *search)
{
	struct kw_MetadataRequest body = {.includeClusterAuthorizedOperations = true};
	struct kc_request request = {.api = KW_API_Metadata,
				     .min_version = FIRST_RIGHTS_VERSION,
				     .max_version = LAST_RIGHTS_VERSION,
				     .body = &body,
				     .error_of = kc_search_no_error};
	const struct kw_MetadataResponse *response =
		kc_search_ask(search, request, &search->arena, &(struct kt_err){0});

	return response && response->clusterAuthorizedOperations >= 0 &&
	       !(response->clusterAuthorizedOperations & 1 << KW_ACL_DESCRIBE);
}

void kc_search_groups(struct kc_search *search)
{
	int64_t deadline = kc_now_ms() + REBALANCE_MS;
	const struct kc_node *nodes;

	search->has_denied_groups = may_hide_groups(search);
	for (size_t i = 0; !search->err->code && i < kc_cluster_nodes(search->cluster, &nodes); i++)
		search_broker(search, nodes[i].id, deadline);
}
