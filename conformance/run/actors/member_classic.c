/* A member of the classic protocol: JoinGroup, SyncGroup and Heartbeat, eager or cooperative. */
#include <stdio.h>
#include <string.h>

#include "conformance/run/actors/assignor.h"

enum { SYNC_DELAY_MS = 40 };

/* A new array of the assignors that a member supports, the preferred one first. */
static json_t *assignors_of(const struct cf_member *member)
{
	json_t *names = cf_collect(member->settings.assignors, "");

	if (json_array_size(names) == 0)
		json_array_append_new(names,
				      json_string(member->protocol == CF_EAGER ? "range" : "cooperative-sticky"));
	return names;
}

static json_t *identity(const struct cf_member *member)
{
	return json_pack("{s:s, s:s?}", "memberId", member->id, "groupInstanceId", member->settings.instance_id);
}

/* Each assignor has its own metadata in a real client too, so the leader must get that of the chosen one. */
static void send_join(struct cf_group *group, struct cf_actor *actor)
{
	struct cf_member *member = &actor->member;
	json_t *names = assignors_of(member), *body = identity(member), *name;
	size_t i;

	if (member->protocol == CF_EAGER)
		member->owned = CF_NO_PARTITIONS;
	member->must_rejoin = false;
	member->notified_at = 0;
	json_decref(member->metadata);
	member->metadata = json_object();
	json_array_foreach (names, i, name) {
		json_t *metadata = cf_subscription_encode(actor, json_string_value(name));

		json_object_set(member->metadata, json_string_value(name), metadata);
		json_array_append_new(cf_array_member(body, "protocols"),
				      json_pack("{s:O, s:o}", "name", name, "metadata", metadata));
	}
	json_decref(names);
	json_object_update_new(body, json_pack("{s:i, s:i, s:s}", "sessionTimeoutMs", member->session_ms,
					       "rebalanceTimeoutMs", member->rebalance_ms, "protocolType", "consumer"));
	cf_group_log(group, actor, "joins");
	if (cf_member_send(group, actor, KW_API_JoinGroup, body))
		member->phase = CF_JOINING;
}

/* The default assignors read only the topics, so a broker that rewrites the rest stops only the cases that need it. */
static bool needs_exact_metadata(const struct cf_member *member)
{
	return member->protocol != CF_EAGER || member->settings.user_data || member->settings.assignors;
}

static bool holds_a_subscription(const struct cf_group *group, const char *assignor, json_t *listed)
{
	for (size_t i = 0; i < group->n; i++) {
		const struct cf_member *member = &group->members[i]->member;
		json_t *sent = json_object_get(member->metadata, assignor), *got = json_object_get(listed, "metadata");

		if (strcmp(member->id, cf_text(listed, "memberId")) == 0 && member->phase != CF_MUST_JOIN)
			return json_equal(sent, got) ||
			       (!needs_exact_metadata(member) && cf_subscriptions_have_same_topics(sent, got));
	}
	return true;
}

static json_t *lead(struct cf_group *group, struct cf_actor *actor, json_t *response)
{
	json_t *members = json_object_get(response, "members"), *assignments, *each;
	char generation[16];
	size_t i;

	if (json_array_size(members) == 0)
		cf_call_violation(group->call, CF_KIND_BAD_ASSIGNMENT,
				  "JoinGroup made member %s the leader, but listed no members", actor->name);
	json_array_foreach (members, i, each)
		if (!holds_a_subscription(group, cf_text(response, "protocolName"), each))
			cf_call_violation(
				group->call, CF_KIND_BAD_ASSIGNMENT,
				"JoinGroup gave the group leader wrong metadata for a member: it differs from the "
				"metadata that the member sent for the chosen assignor");
	assignments = cf_assign(group, &actor->member, members);
	snprintf(generation, sizeof generation, "%d", actor->member.generation);
	json_array_foreach (assignments, i, each)
		json_object_set(cf_object_member(group->assignments, generation), cf_text(each, "memberId"),
				json_object_get(each, "assignment"));
	return assignments;
}

static void check_join(struct cf_group *group, struct cf_actor *actor, json_t *response)
{
	const char *id = cf_text(response, "memberId");

	if (!*id)
		cf_call_violation(group->call, CF_KIND_BAD_ASSIGNMENT, "JoinGroup returned no member id to member %s",
				  actor->name);
	if (!json_object_get(actor->member.metadata, cf_text(response, "protocolName")))
		cf_call_violation(group->call, CF_KIND_BAD_ASSIGNMENT,
				  "JoinGroup chose the assignor \"%s\", which member %s does not support",
				  cf_text(response, "protocolName"), actor->name);
	if (json_is_string(json_object_get(response, "protocolType")) &&
	    strcmp(cf_text(response, "protocolType"), "consumer") != 0)
		cf_call_note_wrong_value(group->call, "protocolType",
					 "JoinGroup returned a protocol type other than \"consumer\"");
	for (size_t i = 0; i < group->n; i++)
		if (group->members[i] != actor && strcmp(group->members[i]->member.id, id) == 0)
			cf_call_violation(group->call, CF_KIND_BAD_ASSIGNMENT,
					  "JoinGroup gave the members %s and %s the same member id",
					  group->members[i]->name, actor->name);
}

/* The leader's SyncGroup comes before the followers' in even generations, and after them in odd ones. */
static void joined(struct cf_group *group, struct cf_actor *actor, json_t *response)
{
	struct cf_member *member = &actor->member;
	int generation = (int)cf_integer(response, "generationId", -1);

	check_join(group, actor, response);
	group->rebalanced |= member->generation >= 0 && generation != member->generation;
	member->generation = generation;
	snprintf(member->id, sizeof member->id, "%s", cf_text(response, "memberId"));
	member->leads = strcmp(cf_text(response, "leader"), member->id) == 0;
	cf_group_log(group, actor, "is %s in generation %d", member->leads ? "the leader" : "a follower", generation);
	json_decref(member->sync);
	member->sync = identity(member);
	json_object_update_new(member->sync, json_pack("{s:i, s:s, s:s}", "generationId", generation, "protocolType",
						       "consumer", "protocolName", cf_text(response, "protocolName")));
	if (member->leads && !cf_flag(response, "skipAssignment"))
		json_object_set_new(member->sync, "assignments", lead(group, actor, response));
	member->phase = CF_MUST_SYNC;
	member->due_at = kc_now_ms();
	if (member->settings.sync_ms >= 0)
		member->due_at += member->settings.sync_ms;
	else if (member->leads == (generation % 2 == 1) && group->n > 1)
		member->due_at += SYNC_DELAY_MS;
}

static void check_sync(struct cf_group *group, struct cf_actor *actor, json_t *response)
{
	const struct cf_member *member = &actor->member;
	json_t *assigned, *name = json_object_get(response, "protocolName");
	char generation[16];

	snprintf(generation, sizeof generation, "%d", member->generation);
	assigned = json_object_get(json_object_get(group->assignments, generation), member->id);
	if (assigned && !json_equal(assigned, json_object_get(response, "assignment")))
		cf_call_violation(group->call, CF_KIND_BAD_ASSIGNMENT, "SyncGroup gave member %s %s", actor->name,
				  *cf_text(response, "assignment") ? "an assignment that differs from the assignment "
								     "sent by the group leader"
								   : "an empty assignment instead of the assignment "
								     "sent by the group leader");
	if (json_is_string(name) && !json_equal(name, json_object_get(member->sync, "protocolName")))
		cf_call_note_wrong_value(group->call, "protocolName",
					 "SyncGroup and JoinGroup returned different assignors (protocol names)");
}

/* A cooperative member that loses partitions rejoins, so that they can go to their new owner. */
static void synced(struct cf_group *group, struct cf_actor *actor, json_t *response)
{
	struct cf_partitions partitions;
	struct cf_member *member = &actor->member;

	check_sync(group, actor, response);
	json_decref(member->assignment);
	member->assignment = json_incref(json_object_get(response, "assignment"));
	if (!cf_assignment_decode(group->call->run, member->assignment, &partitions))
		cf_call_violation(group->call, CF_KIND_BAD_ASSIGNMENT,
				  "SyncGroup gave member %s an assignment that cannot be decoded", actor->name);
	cf_group_take_ownership(group, actor, partitions);
	member->must_rejoin |= member->owned.n > partitions.n;
	member->phase = member->must_rejoin ? CF_MUST_JOIN : CF_STABLE;
	member->due_at = kc_now_ms() + (member->phase == CF_MUST_JOIN ? CF_REACTION_DELAY_MS : 0);
	member->owned = partitions;
}

/* Before 4.0, Kafka can drop a new group together with the member id that it has just handed out. */
static bool may_lose_id(const struct cf_member *member)
{
	return member->generation < 0 && *member->id && kc_now_ms() - member->link->sent_at < member->session_ms / 2;
}

static void handle_error(struct cf_group *group, struct cf_actor *actor, json_t *response)
{
	struct cf_member *member = &actor->member;
	int error = cf_error_code(response);
	bool stale_sync = member->phase == CF_SYNCING && error == KW_ERR_ILLEGAL_GENERATION;

	if (member->phase == CF_STABLE && error == KW_ERR_REBALANCE_IN_PROGRESS &&
	    cf_member_delays_reaction(member, 0)) {
		member->due_at = kc_now_ms() + CF_HEARTBEAT_MS;
		return;
	}
	if (member->phase != CF_STABLE || error == KW_ERR_REBALANCE_IN_PROGRESS)
		member->phase = CF_MUST_JOIN;
	member->due_at = kc_now_ms();
	if (error == KW_ERR_MEMBER_ID_REQUIRED && member->last_api == KW_API_JoinGroup && !*member->id)
		snprintf(member->id, sizeof member->id, "%s", cf_text(response, "memberId"));
	else if (error == KW_ERR_UNKNOWN_MEMBER_ID && may_lose_id(member))
		member->id[0] = '\0';
	else if (error != KW_ERR_REBALANCE_IN_PROGRESS && !stale_sync)
		cf_member_fail(group, actor, error);
	else if (member->last_api != KW_API_Heartbeat)
		member->due_at += CF_HEARTBEAT_MS;
}

static void handle_response(struct cf_group *group, struct cf_actor *actor)
{
	json_t *response = cf_member_receive(group, actor);
	struct cf_member *member = &actor->member;

	if (!response) {
		member->phase = CF_MUST_JOIN;
		return;
	}
	if (cf_error_code(response)) {
		handle_error(group, actor, response);
	} else if (member->phase == CF_SYNCING && cf_member_drops_response(group, actor)) {
		member->phase = CF_MUST_JOIN;
	} else if (member->phase == CF_JOINING) {
		joined(group, actor, response);
	} else if (member->phase == CF_SYNCING) {
		synced(group, actor, response);
	} else {
		member->is_up_to_date = true;
		member->due_at = kc_now_ms() + CF_HEARTBEAT_MS;
	}
}

static void advance(struct cf_group *group, struct cf_actor *actor)
{
	struct cf_member *member = &actor->member;
	json_t *heartbeat;

	if (member->phase == CF_JOINING || member->phase == CF_SYNCING) {
		if (cf_request_is_ready(&member->request))
			handle_response(group, actor);
	} else if (kc_now_ms() < member->due_at) {
		return;
	} else if (member->phase == CF_MUST_JOIN) {
		send_join(group, actor);
	} else if (member->phase == CF_MUST_SYNC) {
		if (cf_member_send(group, actor, KW_API_SyncGroup, json_incref(member->sync)))
			member->phase = CF_SYNCING;
	} else {
		heartbeat = identity(member);
		json_object_set_new(heartbeat, "generationId", json_integer(member->generation));
		cf_member_send(group, actor, KW_API_Heartbeat, heartbeat);
		handle_response(group, actor);
	}
}

/* A static member sends nothing when it stops, so it leaves as if an administrator removed it. */
static void leave(struct cf_group *group, struct cf_actor *actor, bool restarting)
{
	const char *instance = actor->member.settings.instance_id;

	if (restarting)
		return;
	cf_member_send(group, actor, KW_API_LeaveGroup,
		       instance ? json_pack("{s:[{s:s, s:s}]}", "members", "memberId", "", "groupInstanceId", instance)
				: json_pack("{s:s}", "memberId", actor->member.id));
	cf_call_fail_on_error(group->call, cf_first_error(cf_member_receive(group, actor)));
}

const struct cf_member_protocol cf_classic_member = {advance, leave};
