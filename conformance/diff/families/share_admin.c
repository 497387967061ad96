/* Members of a share group, its administration, and requests of other group types for its id. */
#include "conformance/diff/families/records.h"
#include "conformance/diff/families/share.h"

#define GROUP "'groupId': '" CF_SHARE_GROUP "'"

struct cf_drawn_sharer *cf_draw_sharer(struct cf_sequence *seq)
{
	struct cf_drawn_share *share = seq->state;
	int other = 1 + cf_draw(seq, CF_SHARE_MEMBERS - 1);

	return &share->members[cf_unusual(seq, 2) ? other : 0];
}

static struct cf_ask to_coordinator(struct cf_sequence *seq, int api)
{
	return (struct cf_ask){.api = api, .version = cf_newest(seq, api, 0, CF_NEWEST), .group = CF_SHARE_GROUP};
}

static json_t *ask_group(struct cf_sequence *seq, int api, json_t *body)
{
	return cf_ask(seq, to_coordinator(seq, api), body);
}

void cf_share_await_offsets(struct cf_sequence *seq)
{
	struct cf_ask ask = to_coordinator(seq, KW_API_DescribeShareGroupOffsets);

	ask.traits.barrier = ask.traits.slow = true;
	cf_ask(seq, ask, cf_json("{'groups': [{" GROUP ", 'topics': null}]}"));
}

static const char *draw_topic(struct cf_sequence *seq)
{
	return cf_unusual(seq, 6) ? "${run}-missing" : "$topic";
}

static int draw_partition(struct cf_sequence *seq)
{
	int partition = cf_draw(seq, 2);

	return cf_unusual(seq, 8) ? CF_UNKNOWN_PARTITION : partition;
}

/* ---- members ---- */

/* `fields` is taken. */
static void heartbeat(struct cf_sequence *seq, struct cf_drawn_sharer *member, json_t *fields)
{
	json_t *body = cf_json("{" GROUP ", 'memberId': '%s'}", member->id), *response;
	bool subscribes = json_object_get(fields, "subscribedTopicNames");

	cf_add(body, "", fields);
	response = ask_group(seq, KW_API_ShareGroupHeartbeat, body);
	if (!response || cf_error_code(response))
		return;
	*member->member_epoch = '\0';
	if (json_is_string(json_object_get(response, "memberEpoch")))
		cf_token(member->member_epoch, response, "memberEpoch");
	if (subscribes)
		cf_share_await_offsets(seq);
}

void cf_share_join(struct cf_sequence *seq, struct cf_drawn_sharer *member)
{
	heartbeat(seq, member, cf_json("{'subscribedTopicNames': ['$topic']}"));
}

static void join(struct cf_sequence *seq)
{
	struct cf_drawn_sharer *member = cf_draw_sharer(seq);
	json_t *fields = cf_json("{'subscribedTopicNames': ['%s']}", draw_topic(seq));

	if (cf_unusual(seq, 4))
		cf_add(fields, "", cf_json("{'rackId': 'r%d'}", cf_draw(seq, 2)));
	heartbeat(seq, member, fields);
}

/* One that is not in the group acts as if it had been expelled. */
static void stay(struct cf_sequence *seq)
{
	struct cf_drawn_sharer *member = cf_draw_sharer(seq);
	json_t *fields = cf_json("{'memberEpoch': %s}", *member->member_epoch ? member->member_epoch : "1");

	if (cf_unusual(seq, 3))
		cf_add(fields, "", cf_json("{'subscribedTopicNames': ['%s']}", draw_topic(seq)));
	heartbeat(seq, member, fields);
}

static void leave(struct cf_sequence *seq)
{
	heartbeat(seq, cf_draw_sharer(seq), cf_json("{'memberEpoch': -1}"));
}

static void send_invalid_heartbeat(struct cf_sequence *seq)
{
	static const char *const defects[] = {
		"'memberEpoch': 0",
		"'memberEpoch': -2",
		"'memberEpoch': 1000",
		"'subscribedTopicNames': []",
		"'subscribedTopicNames': ['$topic'], 'rackId': ''",
		"'subscribedTopicNames': ['$topic'], 'memberId': ''",
		"'subscribedTopicNames': ['$topic'], 'memberId': '${run}-an-id-of-more-than-thirty-six-characters'",
	};
	struct cf_drawn_sharer *member = cf_draw_sharer(seq);

	heartbeat(seq, member, cf_json("{%s}", CF_DRAW(seq, defects)));
}

/* ---- administration ---- */

static void describe(struct cf_sequence *seq)
{
	ask_group(seq, KW_API_ShareGroupDescribe, cf_json("{'groupIds': ['" CF_SHARE_GROUP "']}"));
}

static void list(struct cf_sequence *seq)
{
	static const char *const filters[] = {"", "'typesFilter': ['share']", "'typesFilter': ['consumer']",
					      "'statesFilter': ['Stable']", "'statesFilter': ['Empty']"};

	ask_group(seq, KW_API_ListGroups, cf_json("{%s}", CF_DRAW(seq, filters)));
}

/* Never for an unknown partition of a known topic, which Kafka looks for until the request times out. */
static void describe_offsets(struct cf_sequence *seq)
{
	struct cf_ask ask = to_coordinator(seq, KW_API_DescribeShareGroupOffsets);
	const char *topic = draw_topic(seq);

	ask.version = cf_version(seq, ask.api, 0, CF_NEWEST);
	cf_ask(seq, ask,
	       cf_json("{'groups': [{" GROUP ", 'topics': [{'topicName': '%s', 'partitions': [%d]}]}]}", topic,
		       cf_draw(seq, 2)));
}

/* Partition 0 of "$topic" is always among them: Kafka half creates a group whose partitions are all unknown. */
static void alter_offsets(struct cf_sequence *seq)
{
	json_t *body = cf_json("{" GROUP ", 'topics': [{'topicName': '$topic', "
			       "'partitions': [{'partitionIndex': 0, 'startOffset': %d}]}]}",
			       cf_draw(seq, 4));
	int other = draw_partition(seq);

	if (other > 0)
		cf_add(body, "topics[0].partitions", cf_json("{'partitionIndex': %d, 'startOffset': 1}", other));
	if (cf_unusual(seq, 6))
		cf_add(body, "topics",
		       cf_json("{'topicName': '${run}-missing', 'partitions': [{'partitionIndex': 0}]}"));
	ask_group(seq, KW_API_AlterShareGroupOffsets, body);
	cf_share_await_offsets(seq);
}

static void delete_offsets(struct cf_sequence *seq)
{
	ask_group(seq, KW_API_DeleteShareGroupOffsets,
		  cf_json("{" GROUP ", 'topics': [{'topicName': '%s'}]}", draw_topic(seq)));
}

static void delete_group(struct cf_sequence *seq)
{
	ask_group(seq, KW_API_DeleteGroups, cf_json("{'groupsNames': ['" CF_SHARE_GROUP "']}"));
}

/* Of these, only the commit creates a group if there is none. */
static void use_as_consumer_group(struct cf_sequence *seq)
{
	static const struct {
		int api;
		const char *fields;
	} requests[] = {
		{KW_API_OffsetCommit, GROUP ", 'topics': [{'name': '$topic', 'partitions': [{'committedOffset': 1}]}]"},
		{KW_API_OffsetFetch,
		 "'groups': [{" GROUP ", 'topics': [{'name': '$topic', 'partitionIndexes': [0]}]}]"},
		{KW_API_OffsetDelete, GROUP ", 'topics': [{'name': '$topic', 'partitions': [{'partitionIndex': 0}]}]"},
		{KW_API_JoinGroup, GROUP ", 'memberId': '$uuid1', 'sessionTimeoutMs': 30000, "
					 "'protocolType': 'consumer', 'protocols': [{'name': 'range'}]"},
		{KW_API_Heartbeat, GROUP ", 'memberId': '$uuid1'"},
		{KW_API_LeaveGroup, GROUP ", 'members': [{'memberId': '$uuid1'}]"},
		{KW_API_ConsumerGroupHeartbeat, GROUP ", 'memberId': '$uuid1', 'memberEpoch': 1"},
		{KW_API_DescribeGroups, "'groups': ['" CF_SHARE_GROUP "']"},
		{KW_API_ConsumerGroupDescribe, "'groupIds': ['" CF_SHARE_GROUP "']"},
	};
	int which = cf_draw(seq, sizeof requests / sizeof *requests);

	ask_group(seq, requests[which].api, cf_json("{%s}", requests[which].fields));
}

const struct cf_operation cf_share_admin_operations[] = {
	{join, 12, false},
	{stay, 10, false},
	{leave, 22, false},
	{send_invalid_heartbeat, 5, true},
	{describe, 10, false},
	{list, 4, false},
	{describe_offsets, 6, false},
	{alter_offsets, 8, false},
	{delete_offsets, 6, false},
	{delete_group, 4, false},
	{use_as_consumer_group, 8, true},
	{0},
};
