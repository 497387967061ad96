/* group: members join, leave, die or restart, and all run until every partition has exactly one owner. */
#include "conformance/run/actors/group.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/run/verbs/verbs.h"
#include "conformance/target/settings.h"
#include "lib/client/wait.h"

/* Kafka's defaults, for a broker that does not describe its own. */
enum { SESSION_MS = 45000, MIN_SESSION_MS = 6000, REBALANCE_MS = 60000 };
/* A shorter session could expire on a busy machine. */
enum { SHORT_SESSION_MS = 2000, TICK_MS = 5 };

enum { LOSSY_RESPONSES = 3 };
/* A cooperative rebalance takes two rounds of joins, and a member that comes late causes a third. */
enum { JOINS_PER_STEP = 3 };
/* Members take turns to connect, log in and send heartbeats, which is not the broker's time. */
enum { ROUND_TRIPS_PER_MEMBER = 10 };

static const char *const endings[] = {
	[CF_LEAVES] = "leave", [CF_DIES] = "kill", [CF_SHUTS_DOWN] = "close", [CF_RESTARTS] = "restart", NULL};

static const char *const stages[] = {[CF_UNTIL_STABLE] = "stable",
				     [CF_UNTIL_JOINING] = "joining",
				     [CF_UNTIL_SYNCING] = "syncing",
				     [CF_UNTIL_REVOKING] = "revoking",
				     NULL};

static const struct cf_arg group_args[] = {
	{"group", CF_ARG_STR, false, "group id (default: $run)"},
	{"join", CF_ARG_OBJECT, false,
	 "clients that join, each with its topics and settings; for a current member, its new subscription"},
	{"leave", CF_ARG_ARRAY, false, "members that leave the group"},
	{"kill", CF_ARG_ARRAY, false, "members that stop sending heartbeats without leaving the group"},
	{"close", CF_ARG_ARRAY, false, "static members that shut down and do not rejoin"},
	{"restart", CF_ARG_ARRAY, false, "static members that restart and rejoin"},
	{"refresh", CF_ARG_BOOL, false, "true: the group leader rejoins, as after a change of topic metadata"},
	{"idle", CF_ARG_BOOL, false,
	 "true: after the rebalance, send heartbeats for longer than the shortest session timeout"},
	{"forMs", CF_ARG_INT, false, "time to keep sending heartbeats after the rebalance, in ms"},
	{"interruptMs", CF_ARG_INT, false, "end the step after this many ms, even during a rebalance"},
	{"until", CF_ARG_STR, false,
	 "end the step while the coordinator awaits a JoinGroup (\"joining\"), the leader's SyncGroup "
	 "(\"syncing\") or a KIP-848 member's revocation (\"revoking\")"},
	{"describe", CF_ARG_BOOL, false,
	 "true: check that the coordinator's group description matches the members' state"},
	{"waitMs", CF_ARG_INT, false, "extra time allowed for the group to become stable, in ms"},
	{0},
};

static const struct cf_member_protocol *protocol_of(const struct cf_actor *actor)
{
	return actor->member.protocol == CF_CONSUMER ? &cf_consumer_member : &cf_classic_member;
}

/* ---- the step's changes ---- */

static int session_ms(const struct cf_group *group, const struct cf_member *member)
{
	int shortest = cf_setting(group->call->run->target, "group.min.session.timeout.ms", MIN_SESSION_MS);
	int wanted = member->settings.short_session ? SHORT_SESSION_MS : SESSION_MS;

	if (member->protocol == CF_CONSUMER)
		return cf_member_session_ms(group->call->run->target, KW_API_ConsumerGroupHeartbeat);
	return MIN(MAX(wanted, shortest),
		   cf_setting(group->call->run->target, "group.max.session.timeout.ms", SESSION_MS));
}

/* Replaces the member's settings, protocol and rebalance timeout. */
static int read_settings(struct cf_member *member, json_t *spec, struct kt_err *err)
{
	static const char *const protocols[] = {"eager", "cooperative", "consumer", NULL};
	struct cf_member_settings settings = {.topics = json_object_get(spec, "topics"),
					      .assignors = json_object_get(spec, "assignors"),
					      .slow_ms = -1,
					      .sync_ms = -1};
	int protocol = CF_EAGER, before_sync = CF_STAYS, rebalance_ms = REBALANCE_MS;
	const char *text;
	struct kt_obj obj;
	struct kt_arr arr;

	kt_obj_open(&obj, NULL, spec, "join", err);
	kt_obj_need(&obj, "topics", NULL);
	kt_obj_enum(&obj, "protocol", protocols, &protocol);
	kt_obj_str(&obj, "pattern", &settings.pattern);
	kt_obj_str(&obj, "instanceId", &settings.instance_id);
	kt_obj_bool(&obj, "shortSession", &settings.short_session);
	kt_obj_bool(&obj, "lossy", &settings.lossy);
	kt_obj_bool(&obj, "omitIdle", &settings.omit_idle);
	kt_obj_str(&obj, "userData", &settings.user_data);
	kt_obj_int(&obj, "slowMs", 0, INT32_MAX, &settings.slow_ms);
	kt_obj_int(&obj, "syncMs", 0, INT32_MAX, &settings.sync_ms);
	kt_obj_enum(&obj, "beforeSync", endings, &before_sync);
	kt_obj_int(&obj, "rebalanceTimeoutMs", 1, INT32_MAX, &rebalance_ms);
	for (int i = 0; i < 2; i++)
		for (kt_obj_array(&obj, i ? "assignors" : "topics", &arr); kt_arr_str(&arr, &text);)
			continue;
	if (kt_obj_done(&obj))
		return err->code = KT_EUSAGE;
	settings.source = json_incref(spec);
	settings.before_sync = (enum cf_departure)before_sync;
	json_decref(member->settings.source);
	member->settings = settings;
	member->protocol = (enum cf_protocol)protocol;
	member->rebalance_ms = rebalance_ms;
	return 0;
}

/* A classic member first finishes the rebalance that it is in. */
static void rejoin(struct cf_member *member)
{
	if (member->protocol != CF_CONSUMER && member->phase >= CF_JOINING && member->phase <= CF_SYNCING)
		member->must_rejoin = true;
	else
		member->phase = CF_MUST_JOIN;
}

static void start(struct cf_member *member, bool keep_id)
{
	if (!keep_id)
		member->id[0] = '\0';
	member->is_reconciling = false;
	member->notified_at = 0;
	member->leads = false;
	member->generation = -1;
	member->contact_at = 0;
	member->phase = CF_MUST_JOIN;
}

static void join(struct cf_group *group, const char *name, json_t *spec)
{
	struct cf_actor *actor = cf_actor_find(group->call->run, name, group->call->err);
	struct cf_member *member = actor ? &actor->member : NULL;
	bool was_consumer = member && member->protocol == CF_CONSUMER;

	if (!member || read_settings(member, spec, group->call->err))
		return;
	if (member->phase == CF_GONE)
		start(member, was_consumer && member->protocol == CF_CONSUMER);
	member->session_ms = session_ms(group, member);
	rejoin(member);
	snprintf(member->group, sizeof member->group, "%s", group->id);
}

/* A member keeps its id and generation, so that later steps can act as a zombie. Returns the time that the broker may
 * take to notice. */
static int stop(struct cf_group *group, const char *name, enum cf_departure ending)
{
	static const char *const events[] = {
		[CF_LEAVES] = "leaves", [CF_DIES] = "dies", [CF_SHUTS_DOWN] = "shuts down", [CF_RESTARTS] = "restarts"};
	struct cf_actor *actor = cf_actor_find(group->call->run, name ? name : "", group->call->err);
	struct cf_member *member = actor ? &actor->member : NULL;

	if (!member || member->phase == CF_GONE) {
		kt_fail(group->call->err, KT_EUSAGE, "cannot stop the client \"%s\": it is not a member of the group",
			name ? name : "");
		return 0;
	}
	cf_group_log(group, actor, "%s", events[ending]);
	if (member->request.evidence)
		cf_session_disconnect(&group->call->run->session, actor->name);
	cf_request_fini(&member->request);
	if (ending != CF_DIES)
		protocol_of(actor)->leave(group, actor, ending != CF_LEAVES);
	cf_session_disconnect(&group->call->run->session, actor->name);
	member->owned = CF_NO_PARTITIONS;
	member->phase = CF_GONE;
	if (ending == CF_RESTARTS)
		start(member, false);
	return ending == CF_DIES || ending == CF_SHUTS_DOWN ? member->session_ms : 0;
}

/* Whether the step ends an actor that has not completed a join. */
static bool ends_a_stranger(const struct cf_group *group)
{
	json_t *name;
	size_t i;

	for (enum cf_departure ending = CF_LEAVES; ending <= CF_RESTARTS; ending++)
		json_array_foreach (json_object_get(group->call->args, endings[ending]), i, name) {
			const struct cf_actor *actor =
				cf_actor_find(group->call->run, json_is_string(name) ? json_string_value(name) : "",
					      group->call->err);

			if (actor && (actor->member.phase == CF_GONE || actor->member.generation <= 0))
				return true;
		}
	return false;
}

/* Returns the extra time that the changes may take. */
static int apply_changes(struct cf_group *group)
{
	json_t *args = group->call->args, *value;
	const char *name;
	int extra = 0;
	size_t i;

	for (enum cf_departure ending = CF_LEAVES; ending <= CF_RESTARTS; ending++)
		json_array_foreach (json_object_get(args, endings[ending]), i, value) {
			int notice = stop(group, json_string_value(value), ending);

			extra = MAX(extra, notice);
		}
	json_object_foreach (json_object_get(args, "join"), name, value)
		if (cf_call_ok(group->call))
			join(group, name, value);
	return extra;
}

/* Topics that do not exist have no partitions to own. */
static void gather_members(struct cf_group *group)
{
	struct cf_run *run = group->call->run;
	json_t *topics = json_array(), *topic;
	size_t k;

	for (size_t i = 0; i < run->history->nactors; i++) {
		struct cf_member *member = &run->history->actors[i].member;

		if (member->phase == CF_GONE || strcmp(member->group, group->id) != 0)
			continue;
		group->members[group->n++] = &run->history->actors[i];
		member->is_up_to_date = false;
		member->new_epochs = 0;
		member->losses = member->settings.lossy ? LOSSY_RESPONSES : 0;
		member->due_at = kc_now_ms() +
				 (member->phase == CF_STABLE && !member->is_reconciling ? CF_REACTION_DELAY_MS : 0);
		if (member->leads && cf_flag(group->call->args, "refresh"))
			rejoin(member);
		json_array_foreach (member->settings.topics, k, topic)
			if (cf_contains(run->session.topics, topic))
				cf_append_unique(topics, json_incref(topic));
	}
	group->partitions = cf_call_partitions(group->call, topics, NULL);
	json_decref(topics);
	for (k = 0; group->n > 0 && k < group->partitions.n; k++)
		if (group->members[0]->member.protocol == CF_CONSUMER && !*group->partitions.v[k]->topic_id)
			kt_fail(group->call->err, KT_EABSENT,
				"the KIP-848 consumer protocol needs topic ids, but the broker's "
				"Metadata response has none");
}

/* ---- half-done rebalances ---- */

static enum cf_stage read_stage(json_t *args, struct kt_err *err)
{
	int stage = CF_UNTIL_STABLE;
	struct kt_obj obj;

	kt_obj_open(&obj, NULL, args, "group", err);
	kt_obj_enum(&obj, "until", stages, &stage);
	return (enum cf_stage)stage;
}

/* A member stops when it has reached the step's stage, so that the stage does not depend on the broker's speed. */
static bool is_halted(const struct cf_group *group, const struct cf_member *member)
{
	switch (group->until) {
	case CF_UNTIL_JOINING:
		return member->phase == CF_MUST_JOIN && member->last_api == KW_API_Heartbeat &&
		       member->last_error == KW_ERR_REBALANCE_IN_PROGRESS;
	case CF_UNTIL_SYNCING:
		return member->phase == (member->leads ? CF_MUST_SYNC : CF_SYNCING);
	case CF_UNTIL_REVOKING:
		return member->is_reconciling && member->owned.n > member->assigned.n;
	default:
		return false;
	}
}

static bool is_half_done(const struct cf_group *group)
{
	size_t halted = 0, joining = 0;

	for (size_t i = 0; i < group->n; i++) {
		halted += is_halted(group, &group->members[i]->member);
		joining += group->until == CF_UNTIL_JOINING && group->members[i]->member.phase == CF_JOINING;
	}
	return halted > 0 && (group->until == CF_UNTIL_REVOKING || halted + joining == group->n);
}

/* ---- settling ---- */

static bool subscribes(const struct cf_member *member, const struct cf_partition *partition)
{
	return cf_partition_is_in_topics(partition, member->settings.topics);
}

static size_t count_owned(const struct cf_group *group, const struct cf_member *member, const char *topic)
{
	const struct cf_partition *partition;
	size_t i, n = 0;

	cf_partitions_foreach (group->partitions, i, partition)
		n += subscribes(member, partition) && cf_partitions_have(member->owned, partition) &&
		     (!topic || strcmp(topic, partition->topic) == 0);
	return n;
}

static bool partition_is_settled(const struct cf_group *group, const struct cf_partition *partition, char *why,
				 size_t size)
{
	const struct cf_actor *owner = NULL, *idle = NULL;

	for (size_t i = 0; i < group->n; i++) {
		const struct cf_member *member = &group->members[i]->member;

		if (cf_partitions_have(member->owned, partition))
			owner = group->members[i];
		else if (subscribes(member, partition) && member->owned.n == 0)
			idle = group->members[i];
	}
	if (!owner)
		snprintf(why, size, "partition %s is not assigned to any group member", partition->label);
	else if (idle && count_owned(group, &owner->member, partition->topic) > 1)
		snprintf(why, size,
			 "the assignment is unbalanced: member %s has no partition, while member %s has several",
			 idle->name, owner->name);
	else
		return true;
	return false;
}

static bool member_is_settled(const struct cf_group *group, const struct cf_actor *actor, char *why, size_t size)
{
	const struct cf_member *member = &actor->member;

	if (cf_member_is_overdue(member))
		snprintf(why, size,
			 "member %s was not removed from the group after its rebalance timeout "
			 "(the case makes this member stall the rebalance)",
			 actor->name);
	else if (member->last_error)
		snprintf(why, size, "the %s request of member %s returned %s", kw_api_name(member->last_api),
			 actor->name, kw_error_name(member->last_error));
	else if (member->request.evidence)
		snprintf(why, size, "the %s request of member %s got no response", kw_api_name(member->last_api),
			 actor->name);
	else if (member->phase != CF_STABLE || !member->is_up_to_date)
		snprintf(why, size, "member %s keeps rebalancing", actor->name);
	else if (count_owned(group, member, NULL) < member->owned.n)
		snprintf(why, size, "member %s is assigned a partition of a topic that it does not subscribe to",
			 actor->name);
	else
		return true;
	return false;
}

static bool is_settled(const struct cf_group *group, char *why, size_t size)
{
	for (size_t i = 0; i < group->n; i++)
		if (!member_is_settled(group, group->members[i], why, size))
			return false;
	for (size_t i = 0; i < group->partitions.n; i++)
		if (!partition_is_settled(group, group->partitions.v[i], why, size))
			return false;
	return true;
}

/* Advances each member once, and drops those that have ended. Returns the time that the broker may take to notice. */
static int tick(struct cf_group *group)
{
	int extra = 0;

	for (size_t i = 0; i < group->n && cf_call_ok(group->call); i++)
		if (!is_halted(group, &group->members[i]->member))
			protocol_of(group->members[i])->advance(group, group->members[i]);
	for (size_t i = group->n; i-- > 0;) {
		struct cf_actor *actor = group->members[i];
		enum cf_departure ending = actor->member.settings.before_sync;

		if (ending != CF_STAYS && actor->member.phase == CF_MUST_SYNC)
			extra += stop(group, actor->name, ending == CF_LEAVES ? CF_LEAVES : CF_DIES);
		if (actor->member.phase == CF_GONE)
			group->members[i] = group->members[--group->n];
	}
	return extra;
}

static void await_tick(const struct cf_group *group)
{
	if (cf_call_ok(group->call) && kc_thread_is_cancelled())
		kt_fail(group->call->err, KT_ETIMEOUT, "the wait for the consumer group was cancelled");
	cf_trail_note_waiting();
	poll(NULL, 0, TICK_MS);
}

static void run_until(struct cf_group *group, int64_t until)
{
	do {
		tick(group);
		await_tick(group);
	} while (cf_call_ok(group->call) && kc_now_ms() < until);
}

/* Clients wait minutes for a JoinGroup response, and some brokers hold every join for long. The first rebalance of a
 * case therefore gets more time, and shows how much the later ones need. */
static bool awaits_first_join(const struct cf_group *group)
{
	for (size_t i = 0; !group->call->run->history->has_settled && i < group->n; i++)
		if (group->members[i]->member.protocol != CF_CONSUMER &&
		    group->members[i]->member.phase == CF_JOINING && group->members[i]->member.generation < 0)
			return true;
	return false;
}

/* After a LeaveGroup, a step must end well before the departed member's session
 * does, or a coordinator that ignores the request would pass. */
static int64_t allow_for_slow_joins(const struct cf_group *group, int64_t deadline)
{
	int64_t extended = deadline + JOINS_PER_STEP * group->call->run->history->slow_join_ms;
	int session = MIN(SESSION_MS, cf_setting(group->call->run->target, "group.max.session.timeout.ms", SESSION_MS));

	if (json_object_get(group->call->args, endings[CF_LEAVES]))
		extended = MIN(extended, group->call->started_at + session - MIN_SESSION_MS);
	return MAX(deadline, extended);
}

/* Runs the members at least until `until`, and then until the group has settled or reached the step's stage. */
static void settle(struct cf_group *group, int64_t until, int64_t extra)
{
	struct cf_history *history = group->call->run->history;
	int64_t deadline =
		allow_for_slow_joins(group, cf_call_deadline(group->call) + MAX(until - kc_now_ms(), 0) + extra);
	bool is_extended = false;
	char why[300];

	while (cf_call_ok(group->call)) {
		if (is_extended && awaits_first_join(group))
			history->slow_join_ms = kc_now_ms() - group->call->started_at;
		deadline += tick(group);
		if (is_half_done(group))
			break;
		if (is_settled(group, why, sizeof why)) {
			if (kc_now_ms() >= until)
				break;
		} else if (kc_now_ms() > deadline && !is_extended && awaits_first_join(group)) {
			deadline = cf_call_deadline(group->call);
			is_extended = true;
		} else if (kc_now_ms() > deadline || cf_trail_is_futile()) {
			cf_call_violation(group->call, CF_KIND_GROUP_STALLS,
					  "the consumer group did not become stable: %s", why);
		}
		await_tick(group);
	}
	if (is_extended)
		group->call->run->session.current->tolerated = "the broker holds JoinGroup much longer than Kafka does";
	history->has_settled = true;
}

static void idle(struct cf_group *group)
{
	int shortest = group->members[0]->member.session_ms;

	for (size_t i = 1; i < group->n; i++)
		shortest = MIN(shortest, group->members[i]->member.session_ms);
	settle(group, kc_now_ms() + shortest + shortest / 4, 0);
}

static json_t *describe(const struct cf_group *group)
{
	json_t *members = json_object();
	const struct cf_partition *partition;
	const char *leader = NULL;
	size_t k;

	for (size_t i = 0; i < group->n; i++) {
		const struct cf_actor *actor = group->members[i];
		json_t *owns = json_array();

		cf_partitions_foreach (group->partitions, k, partition)
			if (cf_partitions_have(actor->member.owned, partition))
				json_array_append_new(owns, json_string(partition->label));
		json_object_set_new(
			members, actor->name,
			json_pack("{s:s, s:i, s:o, s:O*, s:O*}", "memberId", actor->member.id, "generation",
				  actor->member.generation, "owns", owns, "metadata",
				  json_object_get(actor->member.metadata, cf_text(actor->member.sync, "protocolName")),
				  "assignment", actor->member.assignment));
		if (actor->member.leads)
			leader = actor->name;
	}
	return json_pack("{s:b, s:s?, s:o, s:O}", "rebalanced", group->rebalanced, "leader", leader, "members", members,
			 "log", group->log);
}

static void copy_ownership(const struct cf_group *group, struct cf_partitions owned[CF_ACTORS])
{
	const struct cf_partition *partition;
	size_t k;

	for (size_t i = 0; i < group->n; i++)
		cf_partitions_foreach (group->members[i]->member.owned, k, partition)
			cf_partitions_insert(group->call->run, &owned[group->members[i]->index], partition);
}

/* The number of partitions that the running members owned before, and do not own now. */
static json_int_t count_revoked(const struct cf_group *group, const struct cf_partitions before[CF_ACTORS])
{
	const struct cf_partition *partition;
	json_int_t count = 0;
	size_t k;

	for (size_t i = 0; i < group->n; i++)
		cf_partitions_foreach (before[group->members[i]->index], k, partition)
			count += !cf_partitions_have(group->members[i]->member.owned, partition);
	return count;
}

static int verb_group(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct cf_call call;
	struct cf_group group = {.call = &call, .id = cf_text(args, "group")};
	int64_t extra = cf_integer(args, "waitMs", 0);
	struct cf_partitions owned[CF_ACTORS] = {0};
	json_t *subject;

	if (!cf_call_begin(&call, run, args, out, err))
		return err->code;
	if (cf_call_skips(&call, ends_a_stranger(&group)))
		return cf_call_end(&call, json_object());
	if (!*group.id)
		group.id = cf_text(run->session.vars, "run");
	group.until = read_stage(args, err);
	group.assignments = json_object();
	group.log = json_array();
	extra += apply_changes(&group) + cf_group_delay_ms(run->target);
	gather_members(&group);
	copy_ownership(&group, owned);
	extra += (int64_t)group.n * ROUND_TRIPS_PER_MEMBER * run->target->distance_ms;
	if (json_object_get(args, "interruptMs"))
		run_until(&group, kc_now_ms() + cf_integer(args, "interruptMs", 0));
	else
		settle(&group, 0, extra);
	if (group.until != CF_UNTIL_STABLE && cf_call_ok(&call) && !is_half_done(&group))
		kt_fail(err, KT_EPEER, "the rebalance ended without the stage \"%s\", which the case tests",
			stages[group.until]);
	if (cf_flag(args, "idle") && group.n > 0)
		idle(&group);
	if (json_object_get(args, "forMs"))
		settle(&group, kc_now_ms() + cf_integer(args, "forMs", 0), 0);
	if (cf_flag(args, "describe") && group.n > 0)
		cf_group_check_description(&group);
	subject = describe(&group);
	json_object_set_new(subject, "revoked", json_integer(count_revoked(&group, owned)));
	json_decref(group.assignments);
	json_decref(group.log);
	return cf_call_end(&call, subject);
}

static unsigned group_flags(json_t *args)
{
	return json_object_get(args, "kill") || json_object_get(args, "close") ? CF_VERB_ABANDONS_MEMBER : 0;
}

static void group_accesses(json_t *args, cf_access_fn *visit, void *arg)
{
	visit(arg, &(struct cf_access){KW_API_JoinGroup, CF_GROUP, cf_group_of(args), "Read", true});
}

const struct cf_verb cf_group_verb = {
	.name = "group",
	.help = "adds or removes group members and waits for the rebalance",
	.args = group_args,
	.with_run = verb_group,
	.more_flags = group_flags,
	.subjects = CF_SUBJECTS(
		{CF_OWN_SUBJECT,
		 CF_CALL_MEMBERS
		 "rebalanced revoked leader log(?) members(*(memberId generation owns metadata assignment))",
		 NULL}),
	.more_accesses = group_accesses,
};
