/* shareJoin: an actor joins a share group, and all members send heartbeats until they cover their partitions. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/vars.h"
#include "conformance/run/actors/share.h"
#include "conformance/run/verbs/verbs.h"

#define LOCK_CONFIG "share.record.lock.duration.ms"
#define LIMIT_CONFIG "share.delivery.count.limit"

enum { HEARTBEAT_MS = 1000, LEAVE_EPOCH = -1, SHORTEST_LOCK_MS = 2000, KAFKA_MIN_LOCK_MS = 15000 };

const struct cf_arg cf_args_shareJoin[] = {
	{"topic", CF_ARG_ANY, true, "topic name, or an array of topic names; a member changes its subscription"},
	{"group", CF_ARG_STR, false, "group id (default: $run)"},
	{"configs", CF_ARG_OBJECT, false, "group configs to set first; the case is unsupported if they are rejected"},
	{"shortLock", CF_ARG_BOOL, false, "true: also set the shortest lock duration that the broker allows"},
	{"start", CF_ARG_INT, false, "the offset at which the group must start, or start again, in each partition"},
	{0},
};

struct cf_share_member *cf_share_member_of(struct cf_call *call)
{
	if (!cf_call_skips(call, !call->actor->share) && !call->actor->share)
		kt_fail(call->err, KT_EUSAGE, "actor \"%s\" has not joined a share group", call->actor->name);
	return call->actor->share;
}

/* ---- configs ---- */

static int number(json_t *configs, const char *name, int fallback)
{
	return *cf_text(configs, name) ? (int)strtol(cf_text(configs, name), NULL, 10) : fallback;
}

static bool shows_config(struct cf_call *call, struct cf_destination to, const char *name, json_t *value)
{
	json_t *response =
		cf_call_ask(call, to, KW_API_DescribeConfigs, CF_ANY_VERSION,
			    json_pack("{s:[{s:i, s:s, s:[s]}]}", "resources", "resourceType", CF_CONFIG_GROUP,
				      "resourceName", call->actor->share->group->id, "configurationKeys", name));
	json_t *values = cf_collect(response, "results.configs.value");
	bool shows = cf_contains(values, value);

	json_decref(values);
	return shows;
}

/* The leaders apply these configs, so each of them must have seen the change. */
static void set_config(struct cf_call *call, const char *name, json_t *value)
{
	const struct cf_share_member *member = call->actor->share;
	int64_t deadline = cf_call_deadline(call);
	const struct cf_partition *partition;
	size_t i;

	if (!cf_call_ok(call))
		return;
	cf_call_ask(call, (struct cf_destination){0}, KW_API_IncrementalAlterConfigs, CF_ANY_VERSION,
		    json_pack("{s:[{s:i, s:s, s:[{s:s, s:O}]}]}", "resources", "resourceType", CF_CONFIG_GROUP,
			      "resourceName", member->group->id, "configs", "name", name, "value", value));
	if (call->error && !cf_is_denial(call->error))
		kt_fail(call->err, KT_EABSENT, "the broker does not accept the group config %s: %s", name,
			call->message);
	cf_partitions_foreach (member->subscribed, i, partition)
		while (call->run->target->brokers > 1 && !shows_config(call, cf_leader_of(partition), name, value) &&
		       cf_call_ok(call) && cf_retry_until(deadline))
			continue;
}

static void configure(struct cf_call *call, struct cf_share_group *group)
{
	json_t *configs = json_object_get(call->args, "configs"), *value;
	int shortest =
		number(call->run->target->settings, "group.share.min.record.lock.duration.ms", KAFKA_MIN_LOCK_MS);
	const char *name;

	json_object_foreach (configs, name, value)
		set_config(call, name, value);
	if (cf_flag(call->args, "shortLock")) {
		value = json_sprintf("%d", MAX(shortest, SHORTEST_LOCK_MS));
		set_config(call, LOCK_CONFIG, value);
		json_decref(value);
	}
	group->committed_only |= strcmp(cf_text(configs, "share.isolation.level"), "read_committed") == 0;
	group->delivery_limit = number(configs, LIMIT_CONFIG, group->delivery_limit);
}

/* ---- heartbeats ---- */

static bool is_in(const struct cf_actor *actor, const struct cf_share_group *group)
{
	return actor->share && actor->share->group == group;
}

/* topics is taken, and NULL if the subscription is unchanged. */
static void heartbeat(struct cf_call *call, struct cf_actor *actor, json_t *topics)
{
	struct cf_share_member *member = actor->share;
	struct cf_actor *caller = call->actor;
	json_t *response, *assignment;

	call->actor = actor;
	response = cf_call_ask(call, (struct cf_destination){.role = CF_TO_GROUP, .name = member->group->id},
			       KW_API_ShareGroupHeartbeat, CF_ANY_VERSION,
			       json_pack("{s:s, s:s, s:i, s:o*}", "groupId", member->group->id, "memberId", member->id,
					 "memberEpoch", member->epoch, "subscribedTopicNames", topics));
	call->actor = caller;
	member->epoch = (int)cf_integer(response, "memberEpoch", member->epoch);
	assignment = cf_at(response, "assignment.topicPartitions");
	if (assignment)
		member->assigned = cf_partitions_from_list(call->run, assignment);
}

static void heartbeat_all(struct cf_call *call, struct cf_share_group *group)
{
	struct cf_history *history = call->run->history;

	for (size_t i = 0; i < history->nactors; i++)
		if (is_in(&history->actors[i], group))
			heartbeat(call, &history->actors[i], NULL);
	group->heartbeat_at = kc_now_ms();
}

void cf_share_keep_alive(struct cf_call *call, struct cf_share_group *group)
{
	if (kc_now_ms() >= group->heartbeat_at + HEARTBEAT_MS)
		heartbeat_all(call, group);
}

static bool is_covered(const struct cf_history *history, const struct cf_share_group *group,
		       const struct cf_partition *partition)
{
	for (size_t i = 0; i < history->nactors; i++)
		if (is_in(&history->actors[i], group) &&
		    cf_partitions_have(history->actors[i].share->assigned, partition))
			return true;
	return false;
}

/* NULL, or what is wrong with the member's assignment. */
static const char *find_problem(const struct cf_history *history, const struct cf_share_member *member)
{
	const struct cf_partition *partition;
	size_t i;

	if (member->assigned.n == 0)
		return "has no partition";
	cf_partitions_foreach (member->assigned, i, partition)
		if (!cf_partitions_have(member->subscribed, partition))
			return "has a partition to which it does not subscribe";
	cf_partitions_foreach (member->subscribed, i, partition)
		if (!is_covered(history, member->group, partition))
			return "subscribes to a partition that no member has";
	return NULL;
}

static void settle(struct cf_call *call, struct cf_share_group *group)
{
	const struct cf_history *history = call->run->history;
	int64_t deadline = cf_call_deadline(call);
	const char *problem, *name = "";

	do {
		heartbeat_all(call, group);
		problem = NULL;
		for (size_t i = 0; i < history->nactors && !problem; i++) {
			name = history->actors[i].name;
			if (is_in(&history->actors[i], group))
				problem = find_problem(history, history->actors[i].share);
		}
	} while (problem && cf_call_ok(call) && cf_retry_until(deadline));
	if (problem)
		cf_call_violation(call, CF_KIND_GROUP_STALLS, "the share group does not settle: member %s %s", name,
				  problem);
}

void cf_share_leave(struct cf_call *call)
{
	struct cf_share_group *group = call->actor->share->group;

	call->actor->share->epoch = LEAVE_EPOCH;
	heartbeat(call, call->actor, NULL);
	call->actor->share = NULL;
	settle(call, group);
}

/* ---- joining ---- */

static struct cf_share_group *find_group(struct cf_call *call)
{
	const char *id =
		*cf_text(call->args, "group") ? cf_text(call->args, "group") : json_string_value(call->run->prefix);
	struct cf_share_group **at = &call->run->history->share_groups;

	for (; *at; at = &(*at)->next)
		if (strcmp((*at)->id, id) == 0)
			return *at;
	*at = cf_share_alloc(call, sizeof **at);
	if (*at) {
		snprintf((*at)->id, sizeof(*at)->id, "%s", id);
		(*at)->delivery_limit = number(call->run->target->settings, "group." LIMIT_CONFIG, 0);
	}
	return *at;
}

static struct cf_share_member *new_member(struct cf_call *call)
{
	struct cf_share_member *member = cf_share_alloc(call, sizeof *member);
	struct cf_share_group *group = find_group(call);
	char *id = cf_share_alloc(call, CF_UUID_SIZE);

	if (!member || !group || !id)
		return NULL;
	*member = (struct cf_share_member){.group = group, .id = cf_ids_new_member(&call->run->ids, id)};
	return member;
}

static void restart_ledgers(struct cf_call *call, json_int_t start)
{
	const struct cf_partition *partition;
	size_t i;

	cf_partitions_foreach (call->actor->share->subscribed, i, partition) {
		struct cf_share_ledger *ledger = cf_share_ledger_of(call, partition);

		if (ledger) {
			ledger->floor = ledger->start = start;
			ledger->n = 0;
		}
	}
}

int cf_verb_share_join(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct cf_share_member *member;
	struct cf_call call;

	if (!cf_call_begin(&call, run, args, out, err))
		return err->code;
	member = call.actor->share ? call.actor->share : new_member(&call);
	if (!member)
		return err->code;
	call.actor->share = member;
	member->subscribed = cf_call_step_partitions(&call);
	if (json_object_get(args, "start"))
		restart_ledgers(&call, cf_integer(args, "start", 0));
	configure(&call, member->group);
	heartbeat(&call, call.actor, cf_collect(args, "topic"));
	settle(&call, member->group);
	return cf_call_end(&call, json_pack("{s:s, s:i}", "memberId", member->id, "memberEpoch", member->epoch));
}
