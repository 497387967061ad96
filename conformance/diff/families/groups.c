/* The family `groups`: offsets, administration, and histories of members that the actors play. */
#include "conformance/diff/families/groups.h"

#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/actors/call.h"

enum { FIRST_COMMIT_WITH_INSTANCE = 7, FIRST_WITH_MEMBER_EPOCH = 9 };

struct cf_drawn_member *cf_draw_member(struct cf_sequence *seq)
{
	struct cf_drawn_group *group = seq->state;
	int other = cf_draw(seq, 3) < 2 ? 1 : 2;

	return &group->members[cf_unusual(seq, 2) ? other : 0];
}

struct cf_ask cf_to_group(struct cf_sequence *seq, const char *actor, int api, int version)
{
	const struct cf_drawn_group *group = seq->state;

	return (struct cf_ask){actor, api, version, CF_GROUP_ID, .traits.scope = group->scope};
}

json_t *cf_member_identity(struct cf_sequence *seq, const struct cf_drawn_member *member, const char *generation)
{
	const struct cf_drawn_group *group = seq->state;
	bool zombie = cf_unusual(seq, 10) && *member->old_id, stale = cf_invalid(seq, 10) && *member->old_generation;
	bool stranger = cf_invalid(seq, 25), ahead = cf_invalid(seq, 20), misnamed = cf_invalid(seq, 25);
	const char *id = zombie || !*member->id ? member->old_id : member->id;
	const char *number = zombie || stale || !*member->generation ? member->old_generation : member->generation;
	json_t *body;

	/* With KIP-848, a broker decides how often the epoch rises, and accepts some earlier ones. */
	if (group->is_consumer && !zombie && *member->generation)
		number = member->generation;
	body = cf_json("{'groupId': '" CF_GROUP_ID "', 'memberId': %s, '%s': %s}",
		       stranger || !*id ? "'${run}-stranger'" : id, generation,
		       ahead	 ? "100000"
		       : *number ? number
				 : "1");
	if (member->is_static || misnamed)
		cf_add(body, "", cf_json("{'groupInstanceId': '%s'}", misnamed ? "b" : member->name));
	return body;
}

void cf_member_forget(struct cf_drawn_member *member)
{
	if (*member->id) {
		memcpy(member->old_id, member->id, sizeof member->id);
		memcpy(member->old_generation, member->generation, sizeof member->generation);
	}
	*member->id = *member->generation = '\0';
	member->next = CF_NEXT_JOIN;
	member->leads = false;
}

/* ---- offsets ---- */

/* A member commits on a connection of its own here, since its JoinGroup may be blocked. */
void cf_group_commit(struct cf_sequence *seq)
{
	const struct cf_drawn_member *member = cf_draw_member(seq);
	const struct cf_drawn_group *group = seq->state;
	bool standalone = cf_unusual(seq, 5) || !*member->generation;
	json_t *body = cf_member_identity(seq, member, "generationIdOrMemberEpoch");
	int oldest = 2;

	if (standalone) {
		json_decref(body);
		body = cf_json("{'groupId': '" CF_GROUP_ID "'}");
	} else if (group->is_consumer || member->is_static) {
		oldest = group->is_consumer ? FIRST_WITH_MEMBER_EPOCH : FIRST_COMMIT_WITH_INSTANCE;
	}
	json_object_set_new(body, "topics", cf_draw_commits(seq));
	cf_ask(seq,
	       cf_to_group(seq, "committer", KW_API_OffsetCommit,
			   cf_version(seq, KW_API_OffsetCommit, oldest, CF_NEWEST)),
	       body);
}

static void read_offsets(struct cf_sequence *seq)
{
	const struct cf_drawn_member *member = cf_draw_member(seq);
	const struct cf_drawn_group *group = seq->state;
	bool as_member = cf_unusual(seq, 2) && group->is_consumer && *member->generation;
	char identity[3 * CF_TOKEN_SIZE + 20];

	snprintf(identity, sizeof identity, "'memberId': %s, 'memberEpoch': %s", member->id,
		 cf_invalid(seq, 5) ? "100000" : member->generation);
	cf_fetch_offsets(seq, CF_GROUP_ID, as_member ? identity : NULL);
}

static void delete_offsets(struct cf_sequence *seq)
{
	int version = cf_version(seq, KW_API_OffsetDelete, 0, CF_NEWEST), partition = cf_draw(seq, 2);

	cf_ask(seq, cf_to_group(seq, "admin", KW_API_OffsetDelete, version),
	       cf_json("{'groupId': '" CF_GROUP_ID "', 'topics': [{'name': '$topic', 'partitions': "
		       "[{'partitionIndex': %d}]}]}",
		       cf_invalid(seq, 8) ? CF_UNKNOWN_PARTITION : partition));
}

/* ---- administration ---- */

static void describe(struct cf_sequence *seq)
{
	const struct cf_drawn_group *group = seq->state;
	bool other_api = cf_unusual(seq, 8); /* admin clients try both */
	int api = group->is_consumer != other_api ? KW_API_ConsumerGroupDescribe : KW_API_DescribeGroups;

	cf_ask(seq, cf_to_group(seq, "admin", api, cf_version(seq, api, 0, CF_NEWEST)),
	       cf_json("{'%s': ['" CF_GROUP_ID "']}", api == KW_API_DescribeGroups ? "groups" : "groupIds"));
}

/* For a KIP-848 group, ListGroups is version 3 or older, which omits the timing-dependent state. */
static void list(struct cf_sequence *seq)
{
	static const char *const states[] = {"Stable", "Empty", "PreparingRebalance", "CompletingRebalance"};
	enum { LAST_WITHOUT_STATE = 3 };
	const struct cf_drawn_group *group = seq->state;
	int version = cf_version(seq, KW_API_ListGroups, 0, group->is_consumer ? LAST_WITHOUT_STATE : CF_NEWEST);
	const char *state = CF_DRAW(seq, states);

	cf_ask(seq, cf_to_group(seq, "admin", KW_API_ListGroups, version),
	       cf_unusual(seq, 3) ? cf_json("{'statesFilter': ['%s']}", state) : json_object());
}

static void delete_group(struct cf_sequence *seq)
{
	struct cf_drawn_group *group = seq->state;
	json_t *response = cf_ask(
		seq, cf_to_group(seq, "admin", KW_API_DeleteGroups, cf_version(seq, KW_API_DeleteGroups, 0, CF_NEWEST)),
		cf_json("{'groupsNames': ['" CF_GROUP_ID "']}"));

	if (response && !cf_first_error(response))
		snprintf(group->scope, sizeof group->scope, "%d", ++group->deletions);
}

void cf_group_administer(struct cf_sequence *seq)
{
	static void (*const choices[])(struct cf_sequence *) = {
		read_offsets, read_offsets, read_offsets, read_offsets, describe,
		describe,     describe,	    list,	  delete_group, delete_offsets,
	};

	CF_DRAW(seq, choices)(seq);
}

/* ---- histories: the verb `group` runs its members until each partition has one owner ---- */

static void settle(struct cf_sequence *seq, json_t *changes)
{
	struct cf_drawn_group *group = seq->state;
	json_t *step = json_pack("{s:s, s:o}", "as", "app", "group", changes);

	cf_add(changes, "", cf_json("{'group': '" CF_GROUP_ID "'}"));
	if (cf_unusual(seq, 3))
		cf_add(changes, "", cf_json("{'describe': true}"));
	for (int i = 0; i < CF_GROUP_MEMBERS; i++) {
		const char *name = group->members[i].name;

		if (*group->members[i].id)
			cf_add(cf_object_member(step, "capture"), "",
			       cf_json("{'%sId': 'members.%s.memberId', '%sGeneration': 'members.%s.generation'}", name,
				       name, name, name));
	}
	cf_pair_step(&seq->pair, step, (struct cf_step_traits){0});
}

static void actor_joins(struct cf_sequence *seq)
{
	static const char *const subscriptions[] = {"'$topic'", "'$topic', '${run}-other'", "'${run}-other'"};
	struct cf_drawn_member *member = cf_draw_member(seq);
	struct cf_drawn_group *group = seq->state;
	int subscription = 1 + cf_draw(seq, 2);
	const char *protocol = group->is_consumer ? "consumer" : group->sticky_first ? "cooperative" : "eager";
	bool had_topic = group->has_other_topic;
	json_t *spec;

	subscription = cf_unusual(seq, 2) ? subscription : 0;
	group->has_other_topic |= subscription > 0;
	if (group->has_other_topic && !had_topic)
		cf_pair_step(&seq->pair,
			     cf_json("{'as': 'admin', 'createTopic': {'topic': '${run}-other', 'count': 3}}"),
			     (struct cf_step_traits){0});
	spec = cf_json("{'topics': [%s], 'protocol': '%s'}", subscriptions[subscription], protocol);
	if (member->is_static)
		cf_add(spec, "", cf_json("{'instanceId': '%s'}", member->name));
	if (cf_unusual(seq, 6))
		cf_add(spec, "", cf_json("{'lossy': true}"));
	snprintf(member->id, sizeof member->id, "'$%sId'", member->name);
	snprintf(member->generation, sizeof member->generation, "'$%sGeneration'", member->name);
	settle(seq, json_pack("{s:{s:o}}", "join", member->name, spec));
}

static void actor_leaves(struct cf_sequence *seq)
{
	struct cf_drawn_member *member = cf_draw_member(seq);
	bool restarts = cf_draw(seq, 2) && member->is_static;

	if (!*member->id)
		return;
	if (!restarts)
		cf_member_forget(member);
	settle(seq, cf_json("{'%s': ['%s']}", restarts ? "restart" : "leave", member->name));
}

/* ---- the family ---- */

static bool offers_consumer_protocol(struct cf_sequence *seq)
{
	for (int side = 0; side < CF_SIDES; side++) {
		json_t *settings = seq->pair.setup.targets[side]->settings;
		const char *protocols = cf_text(settings, "group.coordinator.rebalance.protocols");

		if (strcmp(cf_text(settings, "group.version"), "0") == 0 ||
		    (*protocols && !strstr(protocols, "consumer")))
			return false;
	}
	return cf_newest(seq, KW_API_ConsumerGroupHeartbeat, 0, CF_NEWEST) >= 0;
}

static const struct cf_operation *begin(struct cf_sequence *seq)
{
	static const struct cf_operation histories[] = {
		{actor_joins, 6, false},
		{actor_leaves, 2, false},
		{cf_group_commit, 5, false},
		{read_offsets, 4, false},
		{delete_offsets, 2, false},
		{delete_group, 1, false},
		{0},
	};
	static const char *const names[] = {"a", "b", "c"};
	struct cf_drawn_group *group = seq->state;
	bool uses_actors = cf_draw(seq, 4) == 0;

	group->is_consumer = cf_draw(seq, uses_actors ? 2 : 3) == 0 && offers_consumer_protocol(seq);
	group->sticky_first = cf_unusual(seq, 2);
	for (int i = 0; i < CF_GROUP_MEMBERS; i++)
		group->members[i] = (struct cf_drawn_member){
			.name = names[i],
			.is_static = cf_unusual(seq, 3) && cf_newest(seq, KW_API_JoinGroup, 5, CF_NEWEST) >= 0};
	cf_pair_create_topic(&seq->pair, cf_json("{'partitions': 2}"), false);
	return uses_actors ? histories : group->is_consumer ? cf_consumer_operations : cf_classic_operations;
}

/* A member id that was handed out but never used keeps a group from being deleted, and no description lists it. */
static void end(struct cf_sequence *seq)
{
	struct cf_ask ask = cf_to_group(seq, NULL, KW_API_LeaveGroup, cf_newest(seq, KW_API_LeaveGroup, 0, CF_NEWEST));
	json_t *entry, *field;
	const char *name;
	size_t i;

	json_array_foreach (ask.version < 0 ? NULL : seq->pair.log, i, entry) {
		if (cf_error_code(cf_at(entry, "a.body")) != KW_ERR_MEMBER_ID_REQUIRED)
			continue;
		json_object_foreach (cf_at(entry, "a.new"), name, field)
			for (int side = 0; side < CF_SIDES; side++)
				cf_pair_release(
					&seq->pair, side,
					cf_ask_step(ask, cf_json("{'groupId': '" CF_GROUP_ID "', 'memberId': '$%s'}",
								 name)));
	}
}

const struct cf_diff_family cf_family_groups = {.name = "groups",
						.apis = {KW_API_JoinGroup, KW_API_OffsetCommit},
						.state_size = sizeof(struct cf_drawn_group),
						.begin = begin,
						.end = end};
