/* A member of the consumer protocol of KIP-848. As in Kafka's Java client, a heartbeat carries only what has changed.
 */
#include <stdio.h>

#include "conformance/run/actors/group.h"

enum { JOIN_EPOCH = 0, LEAVE_EPOCH = -1, STATIC_LEAVE_EPOCH = -2 };

/* Some coordinators raise the epoch with every heartbeat, which clients tolerate. So only this many new epochs count as
 * a change of the group. */
enum { MAX_COUNTED_EPOCHS = 8 };

static json_t *identity(const struct cf_member *member, int epoch)
{
	return json_pack("{s:s, s:i, s:s?}", "memberId", member->id, "memberEpoch", epoch, "instanceId",
			 member->settings.instance_id);
}

/* A client that has left keeps its member id for the next join (KIP-1082). */
static void start(struct cf_run *run, struct cf_member *member)
{
	struct kw_uuid id;

	kw_uuid_random(&id);
	if (!*member->id)
		kw_uuid_text(id, member->id);
	cf_ids_add(&run->session.ids, CF_MEMBER_ID, member->id, NULL);
	member->generation = JOIN_EPOCH;
	member->has_pattern = false;
}

/* A full heartbeat has every field. An empty regular expression ends a subscription by pattern. */
static json_t *heartbeat_body(const struct cf_member *member)
{
	json_t *body = identity(member, member->generation), *assignors = member->settings.assignors;
	const char *pattern = member->settings.pattern;

	if (member->must_send_all)
		json_object_update_new(body, json_pack("{s:i, s:O?}", "rebalanceTimeoutMs", member->rebalance_ms,
						       "serverAssignor", json_array_get(assignors, 0)));
	if (member->must_send_all || member->must_subscribe)
		json_object_update_new(body, json_pack("{s:o, s:s?}", "subscribedTopicNames",
						       pattern ? json_array() : cf_collect(member->settings.topics, ""),
						       "subscribedTopicRegex",
						       !pattern && member->has_pattern ? "" : pattern));
	if (member->must_send_all || member->must_send_owned)
		json_object_set_new(body, "topicPartitions", cf_partitions_to_list(member->owned, "topicId"));
	return body;
}

static bool must_revoke(const struct cf_member *member)
{
	return member->owned.n > member->assigned.n;
}

/* New partitions are owned at once. Revoking the others takes a while, and is acknowledged afterwards. */
static void reconcile(struct cf_group *group, struct cf_actor *actor, json_t *assignment)
{
	struct cf_partitions assigned =
		cf_partitions_from_list(group->call->run, json_object_get(assignment, "topicPartitions"));
	struct cf_member *member = &actor->member;

	if (cf_partitions_equal(assigned, member->is_reconciling ? member->assigned : member->owned))
		return;
	cf_group_take_ownership(group, actor, assigned);
	member->is_reconciling = true;
	member->assigned = assigned;
	group->rebalanced |= must_revoke(member);
}

static void acknowledge(struct cf_member *member)
{
	member->owned = member->assigned;
	member->is_reconciling = false;
	member->notified_at = 0;
	member->must_send_owned = true;
	member->due_at = kc_now_ms();
}

static void handle_success(struct cf_group *group, struct cf_actor *actor, json_t *response)
{
	struct cf_member *member = &actor->member;
	int epoch = (int)cf_integer(response, "memberEpoch", -1);
	bool advanced = epoch != member->generation && member->new_epochs++ < MAX_COUNTED_EPOCHS;
	bool is_unchanged = !advanced && !member->must_subscribe && !member->must_send_owned;

	if (epoch < member->generation)
		cf_call_wrong_value(group->call, "memberEpoch",
				    "ConsumerGroupHeartbeat lowered the epoch of member %s, but a member "
				    "epoch must not decrease",
				    actor->name);
	if (cf_integer(response, "heartbeatIntervalMs", 0) <= 0)
		cf_call_note_wrong_value(group->call, "heartbeatIntervalMs",
					 "ConsumerGroupHeartbeat returned no heartbeat interval "
					 "(heartbeatIntervalMs must be greater than 0)");
	if (*cf_text(response, "memberId"))
		snprintf(member->id, sizeof member->id, "%s", cf_text(response, "memberId"));
	member->generation = epoch;
	member->is_in_doubt = false;
	member->must_send_all = member->must_subscribe = member->must_send_owned = false;
	member->has_pattern = member->settings.pattern != NULL;
	member->phase = epoch > JOIN_EPOCH ? CF_STABLE : CF_JOINING;
	member->due_at = kc_now_ms() + CF_HEARTBEAT_MS;
	if (!is_unchanged)
		cf_group_changed(group);
	member->is_up_to_date = is_unchanged && !member->is_reconciling;
	if (json_is_object(json_object_get(response, "assignment")))
		reconcile(group, actor, json_object_get(response, "assignment"));
}

static void advance(struct cf_group *group, struct cf_actor *actor)
{
	struct cf_member *member = &actor->member;
	json_t *response;

	if (member->phase == CF_MUST_JOIN) {
		if (member->generation <= JOIN_EPOCH)
			start(group->call->run, member);
		member->phase = CF_JOINING;
		member->must_subscribe = true;
		cf_group_log(group, actor, "subscribes");
	}
	if (member->is_reconciling && !(must_revoke(member) && cf_member_delays_reaction(member, CF_REACTION_DELAY_MS)))
		acknowledge(member);
	if (kc_now_ms() < member->due_at)
		return;
	member->must_send_all |= member->generation == JOIN_EPOCH;
	cf_member_send(group, actor, KW_API_ConsumerGroupHeartbeat, heartbeat_body(member));
	response = cf_member_receive(group, actor);
	if (cf_error_code(response) == KW_ERR_UNSUPPORTED_VERSION)
		kt_fail(group->call->err, KT_EABSENT,
			"the KIP-848 consumer protocol is disabled on the broker: UNSUPPORTED_VERSION");
	else if (cf_error_code(response))
		cf_member_fail(group, actor, cf_error_code(response));
	else if (json_is_object(json_object_get(response, "assignment")) && !member->must_send_all &&
		 cf_member_drops_response(group, actor))
		member->must_send_all = true;
	else if (response)
		handle_success(group, actor, response);
}

static void leave(struct cf_group *group, struct cf_actor *actor, bool restarting)
{
	cf_member_send(group, actor, KW_API_ConsumerGroupHeartbeat,
		       identity(&actor->member, restarting ? STATIC_LEAVE_EPOCH : LEAVE_EPOCH));
	cf_call_fail_on_error(group->call, cf_error_code(cf_member_receive(group, actor)));
}

const struct cf_member_protocol cf_consumer_member = {advance, leave};
