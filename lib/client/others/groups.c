/* A group uses a topic if it has offsets for it, or a member that subscribes to it. Each broker is asked about all the
 * groups that it coordinates at once, because a shared cluster has thousands. */
#include <string.h>
#include <strings.h>

#include "lib/client/others/search.h"

/* OffsetFetch asks for all topics from version 2 on, and for several groups from 8. Version 10 has no topic names. */
enum { ALL_TOPICS_VERSION = 2, SEVERAL_GROUPS_VERSION = 8, LAST_VERSION_WITH_NAMES = 9 };

enum group_type { CLASSIC, CONSUMER, SHARE, GROUP_TYPES };

struct ids {
	struct kw_str *v;
	int32_t n;
};

static const void *ask(struct kc_search *search, int32_t broker, int api, int max_version, const void *body)
{
	return kc_search_ask(search, (struct kc_request){.route = {.role = KC_BROKER, .index = broker},
							 .api = api,
							 .max_version = max_version,
							 .body = body});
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

/* A classic subscription has each name after its length. */
static void search_subscription(struct kc_search *search, struct kw_str group, struct kw_bytes subscription)
{
	int32_t length = (int32_t)strlen(search->topic);

	for (int32_t at = sizeof(int16_t); at + length <= subscription.n; at++)
		if (kw_rd16(subscription.p + at - sizeof(int16_t)) == length)
			note_use(search, group, (struct kw_str){(const char *)subscription.p + at, length});
}

static void search_classic_members(struct kc_search *search, int32_t broker, struct ids ids)
{
	struct kw_DescribeGroupsRequest request = {.groups = {ids.v, ids.n}};
	const struct kw_DescribeGroupsResponse *response = ask(search, broker, KW_API_DescribeGroups, -1, &request);

	for (int32_t g = 0; response && g < response->groups.n; g++)
		for (int32_t m = 0; m < response->groups.v[g].members.n; m++)
			search_subscription(search, response->groups.v[g].groupId,
					    response->groups.v[g].members.v[m].memberMetadata);
}

/* A subscription precedes the assignment, but only the assignment shows the topics of a regular expression. */
static void search_consumer_members(struct kc_search *search, int32_t broker, struct ids ids)
{
	struct kw_ConsumerGroupDescribeRequest request = {.groupIds = {ids.v, ids.n}};
	const struct kw_ConsumerGroupDescribeResponse *response =
		ask(search, broker, KW_API_ConsumerGroupDescribe, -1, &request);

	for (int32_t g = 0; response && g < response->groups.n; g++) {
		const struct kw_ConsumerGroupDescribeResponse_DescribedGroup *group = &response->groups.v[g];

		for (int32_t m = 0; m < group->members.n; m++) {
			const struct kw_ConsumerGroupDescribeResponse_Member *member = &group->members.v[m];

			for (int32_t t = 0; t < member->subscribedTopicNames.n; t++)
				note_use(search, group->groupId, member->subscribedTopicNames.v[t]);
			for (int32_t t = 0; t < member->targetAssignment.topicPartitions.n; t++)
				note_use(search, group->groupId,
					 member->targetAssignment.topicPartitions.v[t].topicName);
		}
	}
}

static void search_share_members(struct kc_search *search, int32_t broker, struct ids ids)
{
	struct kw_ShareGroupDescribeRequest request = {.groupIds = {ids.v, ids.n}};
	const struct kw_ShareGroupDescribeResponse *response =
		ask(search, broker, KW_API_ShareGroupDescribe, -1, &request);

	for (int32_t g = 0; response && g < response->groups.n; g++) {
		const struct kw_ShareGroupDescribeResponse_DescribedGroup *group = &response->groups.v[g];

		for (int32_t m = 0; m < group->members.n; m++)
			for (int32_t t = 0; t < group->members.v[m].subscribedTopicNames.n; t++)
				note_use(search, group->groupId, group->members.v[m].subscribedTopicNames.v[t]);
	}
}

/* ---- offsets ---- */

static void search_offsets_in_turn(struct kc_search *search, int32_t broker, struct ids ids)
{
	for (int32_t g = 0; g < ids.n; g++) {
		struct kw_OffsetFetchRequest body = {.groupId = ids.v[g], .topics.n = -1};
		const struct kw_OffsetFetchResponse *response =
			kc_search_ask(search, (struct kc_request){.route = {.role = KC_BROKER, .index = broker},
								  .api = KW_API_OffsetFetch,
								  .min_version = ALL_TOPICS_VERSION,
								  .max_version = -1,
								  .body = &body});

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
		ask(search, broker, KW_API_OffsetFetch, LAST_VERSION_WITH_NAMES, &request);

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
		ask(search, broker, KW_API_DescribeShareGroupOffsets, -1, &request);

	for (int32_t g = 0; response && g < response->groups.n; g++)
		for (int32_t t = 0; t < response->groups.v[g].topics.n; t++)
			note_use(search, response->groups.v[g].groupId, response->groups.v[g].topics.v[t].topicName);
}

/* ---- groups ---- */

typedef void search_fn(struct kc_search *search, int32_t broker, struct ids ids);

static const struct {
	const char *name;
	search_fn *members, *offsets;
} types[GROUP_TYPES] = {
	[CLASSIC] = {"classic", search_classic_members, search_offsets},
	[CONSUMER] = {"consumer", search_consumer_members, search_offsets},
	[SHARE] = {"share", search_share_members, search_share_offsets},
};

/* Older brokers name no type. A streams group has offsets as a classic one does. */
static enum group_type type_of(struct kw_str name)
{
	enum group_type type = SHARE;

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

static void search_broker(struct kc_search *search, int32_t broker)
{
	if (version_at(search, broker, KW_API_OffsetCommit) < 0)
		return; /* it has no groups */
	if (kc_search_is_settled(search) && version_at(search, broker, KW_API_ListGroups) < 0)
		return;
	const struct kw_ListGroupsResponse *listed =
		ask(search, broker, KW_API_ListGroups, -1, &(struct kw_ListGroupsRequest){0});

	for (enum group_type type = CLASSIC; listed && listed->groups.n > 0 && type < GROUP_TYPES; type++) {
		struct ids ids = {kw_alloc(&search->arena, (size_t)listed->groups.n * sizeof *ids.v), 0};

		if (!ids.v)
			kt_fail(search->err, KT_ENOMEM, "out of memory");
		for (int32_t i = 0; ids.v && i < listed->groups.n; i++) {
			struct kw_str id = listed->groups.v[i].groupId;

			if (type_of(listed->groups.v[i].groupType) == type &&
			    !(search->own && (is_loadgens(search, id) || kc_search_owns_name(search, id))))
				ids.v[ids.n++] = id;
		}
		if (ids.n > 0 && !search->topic) {
			kt_fail(search->err, KT_EUSAGE, "it has others' groups");
		} else if (ids.n > 0) {
			types[type].offsets(search, broker, ids);
			types[type].members(search, broker, ids);
		}
	}
}

void kc_search_groups(struct kc_search *search)
{
	const struct kc_node *nodes;

	for (size_t i = 0; !search->err->code && i < kc_cluster_nodes(search->cluster, &nodes); i++)
		search_broker(search, nodes[i].id);
}
