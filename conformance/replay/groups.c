#include "conformance/replay/groups.h"

#include "conformance/base/vars.h"
#include "conformance/replay/commits.h"
#include "conformance/replay/members.h"

enum { HEARTBEAT_VERSION = 1, LEAVE_VERSION = 1, REBALANCE_TIMEOUT_MS = 300000, STATIC_LEAVE_EPOCH = -2 };

/* ---- state ---- */

struct cf_replay_group *cf_replay_group(struct cf_replay *replay, const char *name)
{
	struct cf_replay_group *group = CF_TABLE_GET(&replay->groups, struct cf_replay_group, "%s", name);

	if (!group->name)
		*group = (struct cf_replay_group){.name = cf_table_text(&replay->groups, name),
						  .recorded_generation = -1};
	return group;
}

struct cf_replay_member *cf_replay_member(struct cf_replay *replay, struct cf_replay_group *group,
					  const char *recorded_id)
{
	struct cf_replay_member *member =
		CF_TABLE_GET(&replay->members, struct cf_replay_member, "%s\n%s", group->name, recorded_id);

	if (member->id)
		return member;
	*member = (struct cf_replay_member){.next = group->members,
					    .recorded_id = cf_table_text(&replay->members, recorded_id),
					    .connection = UINT64_MAX - replay->members.n,
					    .id = ""};
	return group->members = member;
}

const char **cf_recorded_assignment(struct cf_replay *replay, const struct cf_replay_group *group, int generation,
				    const struct cf_replay_member *member)
{
	return CF_TABLE_GET(&replay->assignments, const char *, "%s\n%d\n%s", group->name, generation,
			    member->recorded_id);
}

void cf_groups_fini(struct cf_replay *replay)
{
	for (size_t i = 0; i < replay->members.n; i++) {
		struct cf_replay_member *member = replay->members.v[i].value;

		json_decref(member->join);
		json_decref(member->joined);
		json_decref(member->assignment);
		json_decref(member->subscription);
	}
	for (size_t i = 0; i < replay->groups.n; i++)
		json_decref(((struct cf_replay_group *)replay->groups.v[i].value)->first_join);
	cf_table_fini(&replay->groups);
	cf_table_fini(&replay->members);
	cf_table_fini(&replay->assignments);
}

/* ---- the first pass ---- */

bool cf_is_group_api(int api)
{
	return api == KW_API_JoinGroup || api == KW_API_SyncGroup || api == KW_API_Heartbeat ||
	       api == KW_API_LeaveGroup || api == KW_API_ConsumerGroupHeartbeat || api == KW_API_OffsetCommit ||
	       api == KW_API_TxnOffsetCommit || api == KW_API_OffsetFetch;
}

/* The object of a request that has the group's id. OffsetFetch can have several, which consumers do not use. */
static json_t *group_part(json_t *request)
{
	return json_object_get(request, "groups") ? cf_at(request, "groups[0]") : request;
}

static json_t *member_part(json_t *request)
{
	return json_object_get(request, "members") ? cf_at(request, "members[0]") : group_part(request);
}

static const char *generation_name(json_t *part)
{
	if (json_object_get(part, "generationIdOrMemberEpoch"))
		return "generationIdOrMemberEpoch";
	return json_object_get(part, "memberEpoch") ? "memberEpoch" : "generationId";
}

static void note_instance_id(struct cf_replay *replay, struct cf_replay_member *member, json_t *part)
{
	const char *id = cf_text(part, json_object_get(part, "instanceId") ? "instanceId" : "groupInstanceId");

	if (*id && !member->instance_id)
		member->instance_id = cf_table_text(&replay->members, id);
}

void cf_groups_survey(struct cf_replay *replay, int api, json_t *request, json_t *response)
{
	struct cf_replay_group *group = cf_replay_group(replay, cf_text(group_part(request), "groupId"));
	json_t *part = member_part(request);
	const char *id = cf_text(part, "memberId");
	int generation = (int)cf_integer(part, generation_name(part), -1), code = cf_error_code(response);
	size_t known = replay->members.n;
	struct cf_replay_member *member;

	group->uses_heartbeat_api |= api == KW_API_ConsumerGroupHeartbeat;
	if (api == KW_API_JoinGroup && !code && !group->first_join)
		group->first_join = json_incref(request);
	if (api == KW_API_JoinGroup && *cf_text(response, "memberId"))
		note_instance_id(replay, cf_replay_member(replay, group, cf_text(response, "memberId")), request);
	if (!*id || api == KW_API_JoinGroup || code == KW_ERR_UNKNOWN_MEMBER_ID)
		return;
	member = cf_replay_member(replay, group, id);
	note_instance_id(replay, member, part);
	if (replay->members.n > known && api != KW_API_ConsumerGroupHeartbeat) {
		member->predates_capture = true;
		if (group->recorded_generation < 0)
			group->recorded_generation = generation;
	}
	if (generation >= 0 && !code && api != KW_API_ConsumerGroupHeartbeat && !group->uses_heartbeat_api &&
	    !*cf_recorded_assignment(replay, group, generation, member))
		*cf_recorded_assignment(replay, group, generation, member) = "";
	if (api == KW_API_SyncGroup && !code)
		*cf_recorded_assignment(replay, group, generation, member) =
			cf_table_text(&replay->assignments, cf_text(response, "assignment"));
}

/* ---- members ---- */

/* A group with its recorded name may be in use. Its members would take part in each rebalance. */
static bool has_other_members(struct cf_replay *replay, const struct cf_replay_group *group)
{
	json_t *response =
		replay->sandbox->isolated || !group->members
			? NULL
			: cf_set_up(
				  replay, &(struct cf_replay_step){0},
				  group->uses_heartbeat_api ? KW_API_ConsumerGroupDescribe : KW_API_DescribeGroups, 0,
				  json_pack("{s:[s]}", group->uses_heartbeat_api ? "groupIds" : "groups", group->name));
	bool has_members = cf_at(response, "groups[0].members[0]") != NULL;

	json_decref(response);
	return has_members;
}

static bool set_up_group(struct cf_replay *replay, struct cf_replay_step *step, struct cf_replay_group *group)
{
	bool was_set_up = group->is_set_up;

	group->is_set_up = true;
	if (!was_set_up)
		group->is_in_use = has_other_members(replay, group);
	if (group->is_in_use)
		cf_step_conclude(step, CF_STEP_NOT_CHECKED, "not sent: group %s has members on the target",
				 group->name);
	if (group->is_stuck)
		cf_step_conclude(step, CF_STEP_NOT_CHECKED, CF_GROUP_IS_STUCK, group->name);
	return !group->is_in_use && !group->is_stuck &&
	       (was_set_up || group->uses_heartbeat_api || cf_rebalance_set_up(replay, step, group));
}

void cf_groups_leave(struct cf_replay *replay)
{
	for (size_t i = 0; i < replay->groups.n; i++) {
		struct cf_replay_group *group = replay->groups.v[i].value;

		for (struct cf_replay_member *member = group->members; member; member = member->next)
			cf_member_leave(replay, group, member);
	}
}

/* A JoinGroup request that still waits keeps its connection. */
static void forget_member(struct cf_replay *replay, struct cf_replay_member *member)
{
	if (!member->waiting)
		cf_connections_close(replay, member->connection);
	member->id = "";
	member->has_joined = false;
}

void cf_member_leave(struct cf_replay *replay, const struct cf_replay_group *group, struct cf_replay_member *member)
{
	json_t *body = json_pack("{s:s, s:s}", "groupId", group->name, "memberId", member->id);

	if (group->uses_heartbeat_api)
		json_object_set_new(body, "memberEpoch", json_integer(-1));
	if (group->uses_heartbeat_api ? member->has_joined : *member->id != '\0')
		json_decref(cf_set_up(replay, &(struct cf_replay_step){0},
				      group->uses_heartbeat_api ? KW_API_ConsumerGroupHeartbeat : KW_API_LeaveGroup,
				      LEAVE_VERSION, json_incref(body)));
	json_decref(body);
	forget_member(replay, member);
}

static void new_member_id(struct cf_replay *replay, struct cf_replay_member *member)
{
	char id[CF_UUID_SIZE];

	member->id = cf_table_text(&replay->members, cf_ids_new_member(&replay->sandbox->session.ids, id));
}

static void note_heartbeat(struct cf_replay *replay, struct cf_replay_member *member, json_t *response)
{
	json_t *assignment = cf_at(response, "assignment.topicPartitions");

	if (cf_error_code(response))
		return;
	if (*cf_text(response, "memberId") && strcmp(cf_text(response, "memberId"), member->id) != 0)
		member->id = cf_table_text(&replay->members, cf_text(response, "memberId"));
	member->generation = (int)cf_integer(response, "memberEpoch", 0);
	member->has_joined = member->generation > 0;
	if (assignment) {
		json_decref(member->assignment);
		member->assignment = json_incref(assignment);
	}
}

/* Its subscription was sent only once, so it has none. */
static void assume_consumer(struct cf_replay *replay, struct cf_replay_step *step, const struct cf_replay_group *group,
			    struct cf_replay_member *member)
{
	json_t *response;

	cf_replay_assume(replay, "group %s had members before the capture", group->name);
	new_member_id(replay, member);
	response = cf_set_up(replay, step, KW_API_ConsumerGroupHeartbeat, HEARTBEAT_VERSION,
			     json_pack("{s:s, s:s, s:s*, s:i, s:[], s:[]}", "groupId", group->name, "memberId",
				       member->id, "instanceId", member->instance_id, "rebalanceTimeoutMs",
				       REBALANCE_TIMEOUT_MS, "subscribedTopicNames", "topicPartitions"));
	if (response)
		note_heartbeat(replay, member, response);
	json_decref(response);
}

/* Requests with a stale generation were left out, so the member's current one is right. */
static bool translate_member(struct cf_replay *replay, struct cf_replay_step *step, struct cf_replay_group *group,
			     json_t *part, struct cf_replay_member **member)
{
	const char *generation = generation_name(part);

	if (!*cf_text(part, "memberId"))
		return true;
	*member = cf_replay_member(replay, group, cf_text(part, "memberId"));
	if (!(*member)->has_joined && group->uses_heartbeat_api)
		assume_consumer(replay, step, group, *member);
	else if (!(*member)->has_joined && cf_integer(part, generation, -1) >= 0)
		cf_rebalance_catch_up(replay, step, group, (int)cf_integer(part, generation, -1));
	if (!(*member)->has_joined && (step->api != KW_API_LeaveGroup || !*(*member)->id)) {
		cf_step_conclude(step, CF_STEP_NOT_CHECKED, "a member of group %s has not joined in the replay",
				 group->name);
		return false;
	}
	json_object_set_new(part, "memberId", json_string((*member)->id));
	if (cf_integer(part, generation, -1) >= 0)
		json_object_set_new(part, generation, json_integer((*member)->generation));
	return true;
}

/* ---- the classic protocol ---- */

static void compare_text(struct cf_replay_step *step, const char *name)
{
	json_t *wanted = json_object_get(step->wanted.results, ""), *got = json_object_get(step->got, "");

	if (cf_result_code(wanted) || cf_result_code(got))
		return;
	cf_result_set_value(wanted, name, json_string(cf_text(json_object_get(wanted, "at"), name)));
	cf_result_set_value(got, name, json_string(cf_text(json_object_get(got, "at"), name)));
}

/* If the request that began a rebalance predates the capture, the others may not begin one on the target. It then keeps
 * the assignments of the set-up. */
static void compare_assignment(struct cf_replay_step *step, const struct cf_replay_group *group,
			       const struct cf_replay_member *member, int recorded_generation)
{
	if (member && member->generation == group->assumed_generation && recorded_generation != group->assumed_for)
		cf_step_conclude(step, CF_STEP_PARTIAL,
				 "an assignment is not compared, because its rebalance began before the capture");
	else
		compare_text(step, "assignment");
}

void cf_groups_begin_join(struct cf_replay *replay, struct cf_replay_step *step)
{
	struct cf_replay_group *group = cf_replay_group(replay, cf_text(step->request.body, "groupId"));
	struct cf_replay_member *member;

	if (step->has_begun || cf_error_code(step->wanted.body) || !set_up_group(replay, step, group))
		return;
	step->has_begun = true;
	member = cf_replay_member(replay, group, cf_text(step->wanted.body, "memberId"));
	group->may_rebalance = true;
	group->must_rebalance |= !member->has_joined && !*cf_text(step->request.body, "groupInstanceId");
	if (cf_rebalance_begin(replay, step, group, member, step->request.body, step->version))
		cf_rebalance_await_id(replay, step, group, member);
}

static void replay_join(struct cf_replay *replay, struct cf_replay_step *step, struct cf_replay_group *group)
{
	struct cf_replay_member *member = cf_replay_member(replay, group, cf_text(step->wanted.body, "memberId"));
	struct cf_replay_call call = cf_replay_call_of(replay, step);
	int code = cf_error_code(step->wanted.body);

	if (code == KW_ERR_NONE) {
		cf_groups_begin_join(replay, step);
		if (step->outcome == CF_STEP_SAME &&
		    (!member->join ||
		     cf_rebalance_finish(replay, step, group, (int)cf_integer(step->wanted.body, "generationId", -1))))
			step->got = json_incref(member->joined);
	} else if (code == KW_ERR_MEMBER_ID_REQUIRED || code == KW_ERR_INVALID_SESSION_TIMEOUT) {
		if (code == KW_ERR_INVALID_SESSION_TIMEOUT)
			cf_step_doubt(step, NULL, "the limits of the session timeout are broker configs");
		json_object_set_new(call.body, "memberId", json_string(""));
		if (cf_replay_call_run(&call) && *member->recorded_id)
			member->id = cf_table_text(&replay->members, cf_text(call.response, "memberId"));
		group->has_lost_id |= call.may_be_duplicate;
	} else {
		cf_step_conclude(step, CF_STEP_NOT_CHECKED,
				 "not sent: JoinGroup got %s, which depends on other members", kw_error_name(code));
	}
	cf_replay_call_fini(&call);
}

/* The JoinGroup that begins a rebalance is on another connection, and may not have arrived yet. */
static enum cf_progress await_rebalance(struct cf_replay_call *call, const char *key, json_t *result)
{
	(void)call;
	(void)key;
	return cf_result_code(result) ? CF_CALL_DONE : CF_CALL_WAITS;
}

/* ---- the consumer protocol ---- */

static json_t *assigned_topics(json_t *topic_partitions, json_t *names, json_t *among)
{
	json_t *topics = json_object(), *topic;
	size_t i;

	json_array_foreach (topic_partitions, i, topic)
		if (json_array_size(json_object_get(topic, "partitions")) &&
		    json_object_get(among, cf_topic_of(topic, names)))
			json_object_set_new(topics, cf_topic_of(topic, names), json_string("assigned"));
	return topics;
}

/* The broker chooses the partitions, and members outside the capture take some. The only member of a group must get
 * partitions of the same topics, as far as it still subscribes to them. */
static enum cf_progress await_assignment(struct cf_replay_call *call, const char *key, json_t *result)
{
	struct cf_replay_member *member = call->arg;
	json_t *wanted = cf_at(json_object_get(call->step->wanted.results, key), "values.assignment");
	json_t *got = assigned_topics(member->assignment, call->replay->sandbox->originals, wanted);
	bool is_complete = json_equal(wanted, got);

	cf_result_set_value(result, "assignment", got);
	return is_complete || cf_result_code(result) ? CF_CALL_DONE : CF_CALL_WAITS;
}

/* The member owns whatever the target has assigned to it. */
static void acknowledge(json_t *request, const struct cf_replay_member *member)
{
	json_object_set_new(request, "memberId", json_string(member->id));
	json_object_set_new(request, "memberEpoch", json_integer(member->generation));
	json_object_set(request, "topicPartitions", member->assignment);
}

static void inspect_heartbeat(struct cf_replay_call *call, const struct cf_message *response)
{
	struct cf_replay_member *member = call->arg;

	note_heartbeat(call->replay, member, response->body);
	if (member->has_joined)
		acknowledge(call->body, member);
}

static void note_subscription(struct cf_replay_member *member, json_t *request)
{
	json_t *names = json_object_get(request, "subscribedTopicNames"), *name;
	size_t i;

	if (!json_is_array(names))
		return;
	json_decref(member->subscription);
	member->subscription = json_object();
	json_array_foreach (names, i, name)
		json_object_set_new(member->subscription, json_string_value(name), json_true());
}

/* A static member keeps its partitions while it is away. */
static bool is_only_member(const struct cf_replay_group *group, const struct cf_replay_member *member)
{
	for (const struct cf_replay_member *it = group->members; it; it = it->next)
		if (it != member && (it->has_joined || it->generation == STATIC_LEAVE_EPOCH))
			return false;
	return true;
}

static void replay_heartbeat(struct cf_replay *replay, struct cf_replay_step *step, struct cf_replay_group *group)
{
	json_t *body = step->request.body, *assignment = cf_at(step->wanted.body, "assignment.topicPartitions");
	const char *id = cf_text(*cf_text(body, "memberId") ? body : step->wanted.body, "memberId");
	struct cf_replay_member *member = cf_replay_member(replay, group, id);
	json_int_t epoch = cf_integer(body, "memberEpoch", 0);
	struct cf_replay_call call = cf_replay_call_of(replay, step);

	if (epoch == 0) {
		if (!*member->id)
			new_member_id(replay, member);
		json_object_set_new(body, "memberId", json_string(member->id));
	} else if (!translate_member(replay, step, group, body, &member)) {
		return;
	} else if (epoch > 0) {
		json_object_set_new(body, "topicPartitions", json_null());
		acknowledge(body, member);
	}
	note_subscription(member, body);
	call.inspect = inspect_heartbeat;
	call.arg = member;
	if (json_array_size(assignment) > 0)
		cf_step_conclude(step, CF_STEP_PARTIAL,
				 "with the consumer protocol the broker assigns partitions, so they are not compared");
	if (assignment && epoch >= 0 && is_only_member(group, member)) {
		cf_result_set_value(json_object_get(step->wanted.results, ""), "assignment",
				    assigned_topics(assignment, replay->names, member->subscription));
		call.progress = await_assignment;
	}
	cf_replay_call_run(&call);
	cf_replay_call_fini(&call);
}

/* ---- any request of a member ---- */

static bool translate_members(struct cf_replay *replay, struct cf_replay_step *step, struct cf_replay_group *group,
			      struct cf_replay_member **member)
{
	json_t *body = step->request.body, *members = json_object_get(body, "members");
	bool ok = true;

	for (size_t i = 0; ok && i < (members ? json_array_size(members) : 1); i++) {
		json_t *part = members ? json_array_get(members, i) : group_part(body);

		ok = translate_member(replay, step, group, part, member);
		if (step->api != KW_API_LeaveGroup)
			continue;
		if (!*member) {
			cf_step_doubt(step, NULL, "the static member may have joined before the capture");
		} else if (ok) {
			forget_member(replay, *member);
		}
		group->may_rebalance = true;
		group->must_rebalance |= *member != NULL;
	}
	return ok;
}

static void replay_request(struct cf_replay *replay, struct cf_replay_step *step, struct cf_replay_group *group)
{
	bool was_rebalancing = cf_error_code(step->wanted.body) == KW_ERR_REBALANCE_IN_PROGRESS;
	struct cf_replay_call call = cf_replay_call_of(replay, step);
	int recorded_generation = (int)cf_integer(step->request.body, "generationId", -1);
	struct cf_replay_member *member = NULL;

	if (was_rebalancing && !group->must_rebalance) {
		cf_step_conclude(step, CF_STEP_LEFT_OUT, CF_TRANSIENT);
		return;
	}
	if (!translate_members(replay, step, group, &member) ||
	    (step->api == KW_API_SyncGroup && !cf_rebalance_assign(replay, step, group, member)))
		return;
	if (cf_results_have(step->wanted.results, KW_ERR_FENCED_INSTANCE_ID))
		cf_step_doubt(step, NULL, "the capture may lack the static member's successor");
	if (step->api == KW_API_OffsetFetch)
		cf_commits_expect(&call, group->name);
	else if (was_rebalancing)
		call.progress = await_rebalance;
	cf_replay_call_run(&call);
	/* The recorded request came just before the rebalance, and the replayed one just after. */
	if (!was_rebalancing && group->may_rebalance &&
	    (cf_results_have(step->got, KW_ERR_REBALANCE_IN_PROGRESS) ||
	     cf_results_have(step->got, KW_ERR_ILLEGAL_GENERATION)))
		cf_step_conclude(step, CF_STEP_LEFT_OUT, CF_TRANSIENT);
	if (step->got && step->api == KW_API_SyncGroup)
		compare_assignment(step, group, member, recorded_generation);
	else if (step->got && (step->api == KW_API_OffsetCommit || step->api == KW_API_TxnOffsetCommit))
		cf_commits_note(replay, step, group->name);
	cf_replay_call_fini(&call);
}

void cf_groups_replay(struct cf_replay *replay, struct cf_replay_step *step)
{
	struct cf_replay_group *group = cf_replay_group(replay, cf_text(group_part(step->request.body), "groupId"));

	if (!set_up_group(replay, step, group))
		return;
	if (step->api == KW_API_JoinGroup)
		replay_join(replay, step, group);
	else if (step->api == KW_API_ConsumerGroupHeartbeat)
		replay_heartbeat(replay, step, group);
	else
		replay_request(replay, step, group);
}
