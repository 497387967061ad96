/* Members of KIP-848, request by request. The broker chooses assignments and epochs, so these members own nothing, and
 * the sequences compare membership, fencing and offsets. The actors of groups.c check assignments. */
#include <string.h>

#include "conformance/diff/families/groups.h"

enum { LEAVE = -1, LEAVE_STATIC = -2, FIRST_WITH_OWN_ID = 1 };

static json_t *heartbeat(struct cf_sequence *seq, const struct cf_drawn_member *member, int version, json_t *body)
{
	json_object_set(body, "instanceId", json_object_get(body, "groupInstanceId"));
	json_object_del(body, "groupInstanceId");
	return cf_ask(seq, cf_to_group(seq, member->name, KW_API_ConsumerGroupHeartbeat, version), body);
}

static int draw_version(struct cf_sequence *seq)
{
	return cf_version(seq, KW_API_ConsumerGroupHeartbeat, 0, CF_NEWEST);
}

static void draw_subscription(struct cf_sequence *seq, json_t *body)
{
	cf_add(body, "", cf_json("{'subscribedTopicNames': ['%s']}", cf_unusual(seq, 3) ? "${run}-missing" : "$topic"));
}

static void on_response(struct cf_drawn_member *member, json_t *response)
{
	if (response && !cf_error_code(response)) {
		cf_token(member->id, response, "memberId");
		cf_token(member->generation, response, "memberEpoch");
	}
}

/* A new member, one that rejoins after a lost response or after it was fenced, or a static member's new process. */
static void join(struct cf_sequence *seq)
{
	struct cf_drawn_member *member = cf_draw_member(seq);
	bool new_process = cf_draw(seq, 2) && member->is_static;
	int version = draw_version(seq);
	json_t *body = cf_json("{'groupId': '" CF_GROUP_ID "', 'memberEpoch': 0, 'rebalanceTimeoutMs': 120000, "
			       "'topicPartitions': []}"),
	       *response;
	bool keeps_id = *member->id && !new_process;

	if (keeps_id)
		cf_add(body, "", cf_json("{'memberId': %s}", member->id));
	else if (version >= FIRST_WITH_OWN_ID)
		cf_add(body, "", cf_json("{'memberId': '${run}-member-%s%d'}", member->name, ++member->joins));
	if (member->is_static)
		cf_add(body, "", cf_json("{'groupInstanceId': '%s'}", member->name));
	if (!cf_invalid(seq, 30))
		draw_subscription(seq, body);
	if (cf_invalid(seq, 30))
		cf_add(body, "", cf_json("{'serverAssignor': 'no-such-assignor'}"));
	if (cf_invalid(seq, 30))
		json_object_del(body, "rebalanceTimeoutMs");
	response = heartbeat(seq, member, version, body);
	if (response && !cf_error_code(response) && !keeps_id)
		cf_member_forget(member);
	on_response(member, response);
}

static bool is_current(const struct cf_drawn_member *member, json_t *body)
{
	char id[CF_TOKEN_SIZE] = "";

	cf_token(id, body, "memberId");
	return strcmp(id, member->id) == 0;
}

static void stay(struct cf_sequence *seq)
{
	struct cf_drawn_member *member = cf_draw_member(seq);
	json_t *body = cf_member_identity(seq, member, "memberEpoch"), *response;
	int version = *member->id || *member->old_id ? draw_version(seq) : -1;
	bool current = is_current(member, body);

	if (cf_unusual(seq, 3))
		draw_subscription(seq, body);
	response = heartbeat(seq, member, version, body);
	if (current)
		on_response(member, response);
}

static void leave(struct cf_sequence *seq)
{
	struct cf_drawn_member *member = cf_draw_member(seq);
	json_t *body = cf_member_identity(seq, member, "memberEpoch"), *response;
	int version = *member->id || *member->old_id ? draw_version(seq) : -1;
	bool current = is_current(member, body), returns = cf_draw(seq, 3) > 0;

	if (cf_invalid(seq, 20) || (member->is_static && returns))
		json_object_set_new(body, "memberEpoch", json_integer(LEAVE_STATIC));
	else
		json_object_set_new(body, "memberEpoch", json_integer(LEAVE));
	response = heartbeat(seq, member, version, body);
	if (current && response && !cf_error_code(response))
		cf_member_forget(member);
}

const struct cf_operation cf_consumer_operations[] = {
	{join, 20, false},
	{stay, 20, false},
	{leave, 12, false},
	{cf_group_commit, 18, false},
	{cf_group_administer, 28, false},
	{0},
};
