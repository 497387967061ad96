/* Compares the coordinator's description of a settled group with what its members know. */
#include <string.h>

#include "conformance/run/actors/assignor.h"

static json_t *ask(struct cf_group *group, bool classic)
{
	int api = classic ? KW_API_DescribeGroups : KW_API_ConsumerGroupDescribe;
	json_t *response = cf_call_ask(group->call, (struct cf_destination){.role = CF_TO_GROUP, .name = group->id},
				       api, cf_step_versions(&group->call->run->session, api, NULL),
				       json_pack("{s:[s]}", classic ? "groups" : "groupIds", group->id));

	return json_array_get(json_object_get(response, "groups"), 0);
}

static void check_member(struct cf_group *group, const struct cf_actor *actor, json_t *described, bool classic)
{
	const struct cf_run *run = group->call->run;
	const char *field = classic ? "groupInstanceId" : "instanceId", *instance = actor->member.settings.instance_id;
	struct cf_partitions owned = cf_partitions_from_list(
		run, json_object_get(json_object_get(described, "assignment"), "topicPartitions"));
	bool is_readable =
		!classic || cf_assignment_decode(run, json_object_get(described, "memberAssignment"), &owned);

	if (!described)
		cf_call_note_wrong_value(group->call, "members", "the broker's group description omits member %s",
					 actor->name);
	else if (!is_readable || !cf_partitions_equal(owned, actor->member.owned))
		cf_call_note_wrong_value(
			group->call, "assignment",
			"the assignment of member %s in the broker's group description differs from the "
			"partitions that the member owns",
			actor->name);
	else if (instance && json_object_get(described, field) && strcmp(cf_text(described, field), instance) != 0)
		cf_call_note_wrong_value(group->call, "groupInstanceId",
					 "the broker's group description lacks the group.instance.id of member %s "
					 "(it is null or differs from the id that the member sent)",
					 actor->name);
}

void cf_group_check_description(struct cf_group *group)
{
	bool classic = group->members[0]->member.protocol != CF_CONSUMER;
	json_t *description = ask(group, classic), *members = json_object_get(description, "members");

	if (classic && strcmp(cf_text(description, "groupState"), "Stable") != 0)
		cf_call_note_wrong_value(group->call, "groupState",
					 "the group is stable, but the broker describes its state as \"%s\" "
					 "(all members have completed the rebalance, so the state must be \"Stable\")",
					 cf_text(description, "groupState"));
	if (json_array_size(members) != group->n)
		cf_call_note_wrong_value(group->call, "members",
					 "the broker's group description has %zu members, expected %zu",
					 json_array_size(members), group->n);
	for (size_t i = 0; i < group->n; i++)
		check_member(group, group->members[i], cf_find_by(members, "memberId", group->members[i]->member.id),
			     classic);
}
