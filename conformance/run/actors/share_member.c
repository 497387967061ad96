/* shareJoin: an actor joins a share group, and all members send heartbeats until they cover their partitions. */
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/vars.h"
#include "conformance/run/actors/share.h"
#include "conformance/run/verbs/verbs.h"

#define LOCK_CONFIG "share.record.lock.duration.ms"
#define LIMIT_CONFIG "share.delivery.count.limit"
#define INTERVAL_CONFIG "share.heartbeat.interval.ms"
#define SESSION_CONFIG "share.session.timeout.ms"

enum { HEARTBEAT_MS = 1000, EXPIRY_POLL_MS = 200, JOIN_EPOCH = 0, LEAVE_EPOCH = -1, SHORTEST_LOCK_MS = 2000 };
/* The defaults of Kafka's configs, and the lowest lock duration that it can be given. */
enum {
	KAFKA_MIN_LOCK_MS = 15000,
	KAFKA_HEARTBEAT_MS = 5000,
	KAFKA_MIN_SESSION_MS = 45000,
	KAFKA_MAX_SESSION_MS = 60000,
	LOWEST_LOCK_MS = 1000
};

static const struct cf_arg share_join_args[] = {
	{"topic", CF_ARG_ANY, true, "topic name, or an array of topic names; a member changes its subscription"},
	{"group", CF_ARG_STR, false, "group id (default: $run)"},
	{"configs", CF_ARG_OBJECT, false, "group configs to set first; the case is unsupported if they are rejected"},
	{"shortLock", CF_ARG_BOOL, false, "true: also set the shortest lock duration that the broker allows"},
	{"shortSession", CF_ARG_BOOL, false, "true: also set the shortest session timeout that the broker allows"},
	{"checkFields", CF_ARG_BOOL, false, "true: from now on, check epochs and durations in the group's responses"},
	{"rejoin", CF_ARG_BOOL, false, "true: forget the epoch and the assignment, as a fenced member does"},
	{"lossy", CF_ARG_BOOL, false, "true: lose the first response that has another assignment"},
	{"start", CF_ARG_INT, false, "the offset at which the group must start, or start again, in each partition"},
	{0},
};

struct cf_share_member *cf_share_member_of(struct cf_call *call)
{
	if (!cf_call_skips(call, !call->actor->share) && !call->actor->share)
		kt_fail(call->err, KT_EUSAGE, "actor \"%s\" has not joined a share group", call->actor->name);
	return call->actor->share;
}

void cf_share_too_slow(struct cf_call *call, const char *reason)
{
	kt_fail(call->err, KT_ETIMEOUT, "%s; the test client itself may have been too late", reason);
	call->obstacle = CF_OBSTACLE_LATE_CLIENT;
}

/* ---- configs ---- */

static int number(json_t *configs, const char *name, int fallback)
{
	return *cf_text(configs, name) ? (int)strtol(cf_text(configs, name), NULL, 10) : fallback;
}

/* False also if the broker does not describe the config. flush_configs() changes only the source of its config. */
static bool is_pending(struct cf_call *call, struct cf_destination to, const char *name, json_t *value)
{
	json_t *response = cf_call_ask(call, to, KW_API_DescribeConfigs, CF_ANY_VERSION,
				       cf_describe_config_body(CF_CONFIG_GROUP, call->actor->share->group->id, name));
	json_t *config;
	size_t i;

	json_array_foreach (cf_at(response, "results[0].configs"), i, config) {
		json_int_t source = cf_integer(config, "configSource", 0);
		bool is_inherited = source == KW_SOURCE_STATIC || source == KW_SOURCE_BUILT_IN;

		if (strcmp(cf_text(config, "name"), name) == 0)
			return !json_equal(json_object_get(config, "value"), value) ||
			       (is_inherited && strcmp(name, INTERVAL_CONFIG) == 0);
	}
	return false;
}

static struct cf_destination coordinator_of(const struct cf_share_member *member)
{
	return (struct cf_destination){.role = CF_TO_GROUP, .name = member->group->id};
}

/* A copy of a call, for requests whose failure must neither end the step nor excuse it. */
struct optional {
	struct cf_call call;
	struct kt_err err;
	struct cf_step_state state;
};

static void begin_optional(struct optional *optional, const struct cf_call *call)
{
	*optional = (struct optional){.call = *call, .err = *call->err};
	optional->call.err = &optional->err;
	cf_side_begin(&call->run->session, &optional->state);
}

static void end_optional(const struct optional *optional)
{
	cf_side_end(&optional->call.run->session);
}

static void await_config(const struct cf_call *call, struct cf_destination to, const char *name, json_t *value)
{
	int64_t deadline = cf_call_deadline(call);
	struct optional optional;

	begin_optional(&optional, call);
	while (is_pending(&optional.call, to, name, value) && cf_retry_until(deadline))
		continue;
	end_optional(&optional);
}

/* The coordinator and the leaders apply these configs, so each of them must have seen the change. */
static void set_config(struct cf_call *call, const char *name, json_t *value)
{
	const struct cf_share_member *member = call->actor->share;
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
	await_config(call, coordinator_of(member), name, value);
	if (call->run->target->brokers > 1)
		cf_partitions_foreach (member->subscribed, i, partition)
			await_config(call, cf_leader_of(partition), name, value);
}

static void set_duration(struct cf_call *call, const char *name, int ms)
{
	json_t *value = json_sprintf("%d", ms);

	set_config(call, name, value);
	json_decref(value);
}

/* A Kafka broker describes a new config before it applies it, and a group that starts meanwhile keeps the wrong start
 * offset. But it handles changes in order, so once it describes a later, harmless one, it has applied the others.
 * This works once for each group, and only if the case does not set the heartbeat interval itself. */
static void flush_configs(const struct cf_call *call)
{
	int interval = number(call->run->target->settings, "group." INTERVAL_CONFIG, KAFKA_HEARTBEAT_MS);
	struct optional optional;

	begin_optional(&optional, call);
	set_duration(&optional.call, INTERVAL_CONFIG,
		     number(json_object_get(call->args, "configs"), INTERVAL_CONFIG, interval));
	end_optional(&optional);
}

static void shorten_session(struct cf_call *call, struct cf_share_group *group)
{
	json_t *settings = call->run->target->settings;
	int shortest = number(settings, "group.share.min.session.timeout.ms", KAFKA_MIN_SESSION_MS);
	int interval = number(settings, "group." INTERVAL_CONFIG, KAFKA_HEARTBEAT_MS);

	group->session_ms = MAX(shortest, MIN(interval, KAFKA_MAX_SESSION_MS) + HEARTBEAT_MS);
	set_duration(call, SESSION_CONFIG, group->session_ms);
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
		group->configured_lock_ms = MAX(shortest, SHORTEST_LOCK_MS);
		set_duration(call, LOCK_CONFIG, group->configured_lock_ms);
	}
	if (cf_flag(call->args, "shortSession"))
		shorten_session(call, group);
	if (configs || cf_flag(call->args, "shortLock") || cf_flag(call->args, "shortSession"))
		flush_configs(call);
	group->checks_fields |= cf_flag(call->args, "checkFields");
	group->committed_only |= strcmp(cf_text(configs, "share.isolation.level"), "read_committed") == 0;
	group->delivery_limit = number(configs, LIMIT_CONFIG, group->delivery_limit);
}

/* ---- heartbeats ---- */

static bool is_in(const struct cf_actor *actor, const struct cf_share_group *group)
{
	return actor->share && actor->share->group == group;
}

/* Clients ignore memberId. The Java client's close() waits for a negative epoch. */
static void check_heartbeat(struct cf_call *call, const struct cf_share_member *member, json_t *response)
{
	json_int_t epoch = cf_integer(response, "memberEpoch", 0),
		   interval = cf_integer(response, "heartbeatIntervalMs", 0);
	int session_ms = member->group->session_ms;
	bool leaves = member->epoch == LEAVE_EPOCH;

	if (!leaves && epoch < 0)
		cf_call_violation(call, CF_KIND_GROUP_STALLS,
				  "the member epoch is %lld, so the Java client ignores the assignment", epoch);
	else if (leaves ? epoch >= 0 : epoch < MAX(member->epoch, 1))
		cf_call_wrong_value(call, "memberEpoch", "a heartbeat with the member epoch %d got the epoch %lld",
				    member->epoch, epoch);
	if (leaves)
		return;
	if (interval <= 0)
		cf_call_note_wrong_value(call, "heartbeatIntervalMs",
					 "heartbeatIntervalMs is %lld, so clients send heartbeats without a pause",
					 interval);
	else if (session_ms > 0 && interval >= session_ms)
		cf_call_violation(call, CF_KIND_EXPELLED,
				  "heartbeatIntervalMs is %lld, but a member's session expires after %d ms", interval,
				  session_ms);
	else if (session_ms == 0 && interval > KAFKA_MAX_SESSION_MS && !call->run->target->settings_denied)
		cf_call_note_wrong_value(call, "heartbeatIntervalMs",
					 "heartbeatIntervalMs is %lld, so members wait that long for a new assignment",
					 interval);
}

/* Members send no heartbeats during the steps of other actors. */
static void excuse_rejection(struct cf_call *call, const struct cf_share_member *member)
{
	int session_ms = member->group->session_ms > 0 ? member->group->session_ms : KAFKA_MIN_SESSION_MS;

	if (call->error == KW_ERR_UNKNOWN_MEMBER_ID && member->epoch != JOIN_EPOCH &&
	    kc_now_ms() >= member->heartbeat_at + session_ms)
		cf_share_too_slow(call, "the session of a member has expired");
}

/* topics is taken, and NULL if the subscription is unchanged. */
static void heartbeat(struct cf_call *call, struct cf_actor *actor, json_t *topics)
{
	struct cf_share_member *member = actor->share;
	struct cf_actor *caller = call->actor;
	int64_t sent_at = kc_now_ms();
	json_t *response, *assignment;

	call->actor = actor;
	response = cf_call_ask(call, coordinator_of(member), KW_API_ShareGroupHeartbeat, CF_ANY_VERSION,
			       json_pack("{s:s, s:s, s:i, s:o*}", "groupId", member->group->id, "memberId", member->id,
					 "memberEpoch", member->epoch, "subscribedTopicNames", topics));
	call->actor = caller;
	if (!response) {
		excuse_rejection(call, member);
		return;
	}
	if (member->group->checks_fields)
		check_heartbeat(call, member, response);
	member->heartbeat_at = sent_at;
	member->epoch = (int)cf_integer(response, "memberEpoch", member->epoch);
	assignment = cf_at(response, "assignment.topicPartitions");
	if (assignment)
		member->assigned = cf_partitions_from_list(call->run, assignment);
}

static void heartbeat_all(struct cf_call *call, struct cf_share_group *group)
{
	struct cf_history *history = call->run->history;

	for (size_t i = 0; i < history->nactors && cf_call_ok(call); i++)
		if (is_in(&history->actors[i], group))
			heartbeat(call, &history->actors[i], NULL);
	group->heartbeat_at = kc_now_ms();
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

static void settle(struct cf_call *call, struct cf_share_group *group, int extra_ms)
{
	const struct cf_history *history = call->run->history;
	int64_t deadline = cf_call_deadline(call) + extra_ms;
	const char *problem, *name = "";

	do {
		heartbeat_all(call, group);
		problem = NULL;
		for (size_t i = 0; i < history->nactors && !problem; i++) {
			name = history->actors[i].name;
			if (is_in(&history->actors[i], group))
				problem = find_problem(history, history->actors[i].share);
		}
		if (problem && extra_ms > 0)
			poll(NULL, 0, EXPIRY_POLL_MS);
	} while (problem && cf_call_ok(call) && cf_retry_until(deadline));
	if (problem)
		cf_call_violation(call, CF_KIND_GROUP_STALLS, "the share group does not settle: member %s %s", name,
				  problem);
}

/* A member that lost its partitions would fetch nothing, and so pass every check. */
void cf_share_keep_alive(struct cf_call *call, struct cf_share_group *group)
{
	if (kc_now_ms() >= group->heartbeat_at + HEARTBEAT_MS)
		settle(call, group, 0);
}

void cf_share_await_expiry(struct cf_call *call, struct cf_share_group *group)
{
	settle(call, group, group->session_ms);
}

void cf_share_leave(struct cf_call *call)
{
	struct cf_share_group *group = call->actor->share->group;

	call->actor->share->epoch = LEAVE_EPOCH;
	heartbeat(call, call->actor, NULL);
	call->actor->share = NULL;
	settle(call, group, 0);
}

/* ---- joining ---- */

/* The settings are those of one broker, and each leader has its own lock duration. */
static void read_defaults(const struct cf_target *target, struct cf_share_group *group)
{
	group->delivery_limit = number(target->settings, "group." LIMIT_CONFIG, 0);
	group->session_ms = number(target->settings, "group." SESSION_CONFIG, 0);
	group->configured_lock_ms = target->brokers == 1 ? number(target->settings, "group." LOCK_CONFIG, 0) : 0;
	group->lock_ms = LOWEST_LOCK_MS;
}

static struct cf_share_group *find_group(struct cf_call *call)
{
	const char *id = *cf_text(call->args, "group") ? cf_text(call->args, "group")
						       : json_string_value(call->run->session.prefix);
	struct cf_share_group **at = &call->run->history->share_groups;

	for (; *at; at = &(*at)->next)
		if (strcmp((*at)->id, id) == 0)
			return *at;
	*at = cf_share_alloc(call, sizeof **at);
	if (*at) {
		snprintf((*at)->id, sizeof(*at)->id, "%s", id);
		read_defaults(call->run->target, *at);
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
	*member = (struct cf_share_member){.group = group, .id = cf_ids_new_member(&call->run->session.ids, id)};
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

static void subscribe(struct cf_call *call)
{
	heartbeat(call, call->actor, cf_collect(call->args, "topic"));
}

static void rejoin(struct cf_call *call, struct cf_share_member *member)
{
	member->epoch = JOIN_EPOCH;
	member->assigned = CF_NO_PARTITIONS;
	subscribe(call);
}

/* After a lost response, a client sends all fields again with its old epoch, and rejoins if that is fenced. */
static void subscribe_with_loss(struct cf_call *call, struct cf_share_member *member)
{
	int64_t deadline = cf_call_deadline(call);
	struct cf_share_member before;

	do {
		before = *member;
		subscribe(call);
	} while (cf_call_ok(call) && cf_partitions_equal(member->assigned, before.assigned) &&
		 cf_retry_until(deadline));
	if (!cf_call_ok(call))
		return;
	*member = before;
	subscribe(call);
	if (call->error == KW_ERR_FENCED_MEMBER_EPOCH) {
		call->error = KW_ERR_NONE;
		rejoin(call, member);
	}
}

static int verb_share_join(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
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
	if (cf_flag(args, "rejoin"))
		rejoin(&call, member);
	else if (cf_flag(args, "lossy"))
		subscribe_with_loss(&call, member);
	else
		subscribe(&call);
	settle(&call, member->group, 0);
	return cf_call_end(&call, json_pack("{s:s, s:i}", "memberId", member->id, "memberEpoch", member->epoch));
}

static void join_accesses(json_t *args, cf_access_fn *visit, void *arg)
{
	const char *group = cf_group_of(args);

	visit(arg, &(struct cf_access){KW_API_ShareGroupHeartbeat, CF_GROUP, group, "Read", true});
	if (json_object_get(args, "configs") || cf_flag(args, "shortLock") || cf_flag(args, "shortSession"))
		visit(arg, &(struct cf_access){KW_API_IncrementalAlterConfigs, CF_GROUP, group, "AlterConfigs", true});
}

const struct cf_verb cf_share_join_verb = {
	.name = "shareJoin",
	.help = "joins a share group and waits for the assignment",
	.args = share_join_args,
	.with_run = verb_share_join,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS "memberId memberEpoch", NULL}),
	.accesses = CF_ACCESSES({KW_API_ShareFetch, CF_TOPIC, "topic", "Read", false}),
	.more_accesses = join_accesses,
};
