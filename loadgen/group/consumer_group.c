/* The supervisor of a group. Changes follow in turn: an additional member joins, one leaves, one is killed and
 * replaced, one freezes. The next change waits until the group has recovered from the last, so that a long pause is
 * always the broker's. */
#include "lib/client/lease/run_name.h"
#include "loadgen/group/consumer_group.h"

#include <stdlib.h>
#include <sys/param.h>

#include "loadgen/client/admin.h"
#include "loadgen/client/dial.h"
#include "loadgen/client/group_deletion.h"
#include "loadgen/group/member.h"
#include "loadgen/workload/clock.h"

#define TICK (10 * LG_MS)

enum { DELETION_MS = 5000 };

/* A longer wait for the end of a group is announced. */
enum { QUIET_SECONDS = 3 };

struct supervisor {
	struct lg_consumer_group *group;
	struct lg_member *slots[LG_GROUP_MEMBERS_MAX + 1];
	int nslots, started;
	enum lg_change next;
	int64_t began_at, changed_at; /* when the last change began, and when it was complete */
	int64_t steady_at;	      /* when all members had since sent a heartbeat; 0: not yet */
	int64_t due;		      /* of the next change; 0 until the group has recovered */
	uint64_t random;
};

int lg_consumer_group_new(const struct lg_load *load, enum lg_group_role role, const struct lg_range *before,
			  struct lg_consumer_group **out, struct kt_err *err)
{
	struct lg_consumer_group *group = *out = calloc(1, sizeof *group);
	const struct lg_plan *plan = load->plan;
	struct kc_conn *conn = NULL;
	char name[KC_TOPIC_NAME_SIZE];

	if (!group)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	group->load = load;
	group->role = role;
	group->spec = &load->phase->groups[role];
	snprintf(group->id, sizeof group->id, "%.240s-%s", kc_load_name_new(name, group->spec->id),
		 lg_group_role_names[role]);
	if (lg_history_init(&group->history, load->phase->topic, before, load->npartitions, err) == 0 &&
	    lg_dial(lg_plan_brokers(plan), &plan->login, kc_now_ms() + LG_ADMIN_MS, &conn, err) == 0 &&
	    lg_group_check_versions(group, conn, err) == 0 && role == LG_COPY)
		lg_cluster_ranges(plan, group->spec->to, &group->target, &group->ntarget, err);
	kc_free(conn);
	return err->code;
}

void lg_consumer_group_free(struct lg_consumer_group *group)
{
	if (!group)
		return;
	lg_history_fini(&group->history);
	free(group->target);
	json_decref(group->duplicated);
	free(group);
}

static void fail_to_start(struct lg_consumer_group *group)
{
	lg_history_fail(&group->history,
			&(struct kt_err){.code = KT_ESYS, .text = "cannot start a thread for the consumer group"});
}

static void start_member(struct supervisor *supervisor, int slot)
{
	struct lg_member *member = lg_member_new(supervisor->group, ++supervisor->started, slot);

	if (member && pthread_create(&member->thread, NULL, lg_member_run, member) == 0) {
		supervisor->slots[slot] = member;
		return;
	}
	lg_member_free(member);
	fail_to_start(supervisor->group);
}

static void remove_member(struct supervisor *supervisor, int slot)
{
	struct lg_consumer_group *group = supervisor->group;
	struct lg_member *member = supervisor->slots[slot];

	pthread_join(member->thread, NULL);
	memcpy(group->former[group->nformer++ % LG_FORMER_MEMBERS], member->id, sizeof member->id);
	lg_member_free(member);
	supervisor->slots[slot] = NULL;
}

/* Removes the members that have ended, and replaces those that were killed. */
static void follow_orders(struct supervisor *supervisor)
{
	for (int slot = 0; slot < supervisor->nslots; slot++) {
		const struct lg_member *member = supervisor->slots[slot];
		bool killed;

		if (!member || member->order == LG_NO_CHANGE)
			continue;
		supervisor->changed_at = lg_now() + TICK;
		if (!member->ended)
			continue;
		killed = member->killed;
		remove_member(supervisor, slot);
		if (killed)
			start_member(supervisor, slot);
	}
}

/* All members know of the last change, and since then every partition has been served. */
static bool has_recovered(struct supervisor *supervisor, int64_t served)
{
	for (int slot = 0; slot < supervisor->nslots && !supervisor->steady_at; slot++) {
		const struct lg_member *member = supervisor->slots[slot];

		if (member && !member->steady_at)
			supervisor->changed_at = lg_now();
	}
	for (int slot = 0; slot < supervisor->nslots && !supervisor->steady_at; slot++)
		if (supervisor->slots[slot] && supervisor->slots[slot]->steady_at <= supervisor->changed_at)
			return false;
	if (!supervisor->steady_at)
		supervisor->steady_at = lg_now();
	return served > supervisor->steady_at;
}

static void change_members(struct supervisor *supervisor)
{
	int slot = (int)(lg_random(&supervisor->random) % (uint64_t)supervisor->nslots);
	enum lg_change change = supervisor->next;

	for (int i = 0; i < supervisor->nslots && (change == LG_JOIN) != !supervisor->slots[slot]; i++)
		slot = (slot + 1) % supervisor->nslots;
	lg_history_change(&supervisor->group->history, change);
	if ((change == LG_KILL || change == LG_FREEZE) && supervisor->slots[slot])
		lg_member_await_expiry(supervisor->slots[slot]);
	if (supervisor->slots[slot])
		supervisor->slots[slot]->order = change;
	else
		start_member(supervisor, slot);
	supervisor->group->changes++;
	supervisor->next = (change + 1) % LG_NO_CHANGE;
	if (supervisor->next == LG_FREEZE && supervisor->group->spec->members == 1) /* nobody would take over */
		supervisor->next = LG_JOIN;
	supervisor->began_at = supervisor->changed_at = lg_now();
	supervisor->steady_at = supervisor->due = 0;
}

/* Partitions can be served while a member waits in vain. The extra second lets a stalled partition be found first. */
static void check_rebalance(const struct supervisor *supervisor)
{
	struct lg_consumer_group *group = supervisor->group;
	int64_t limit =
		lg_history_stall_limit(&group->history, supervisor->began_at, (int64_t)(group->spec->max_stall * 1e9));

	if (!supervisor->steady_at && lg_now() - supervisor->began_at > limit + LG_SECOND)
		lg_history_count(&group->history, LG_G_UNSETTLED, 1, -1,
				 "not all members had rejoined the group after %g s", (double)limit / 1e9);
}

static void *supervise(void *arg)
{
	struct lg_consumer_group *group = arg;
	const struct lg_group_spec *spec = group->spec;
	struct supervisor supervisor = {.group = group,
					.nslots = spec->members + 1,
					.began_at = lg_now(),
					.random = lg_mix(group->load->seed, group->role, 0)};

	group->history.initial_members = spec->members;
	lg_history_change(&group->history, LG_NO_CHANGE);
	for (int slot = 0; slot < spec->members; slot++)
		start_member(&supervisor, slot);
	for (;; lg_pause(TICK)) {
		struct lg_progress progress = lg_history_progress(&group->history, (int64_t)(spec->max_stall * 1e9));
		bool recovered;

		follow_orders(&supervisor);
		recovered = has_recovered(&supervisor, progress.served);
		if (recovered)
			lg_history_await(&group->history, LG_NO_MEMBER, 0);
		if (!progress.stalled)
			check_rebalance(&supervisor);
		if ((progress.finished && (recovered || progress.stalled)) || progress.failed || lg_stopped())
			break;
		if (spec->churn == 0 || group->draining || !recovered)
			continue;
		if (!supervisor.due)
			supervisor.due = lg_now() + (int64_t)(spec->churn * 1e9);
		if (lg_now() >= supervisor.due)
			change_members(&supervisor);
	}
	group->quit_at = lg_now();
	for (int slot = 0; slot < supervisor.nslots; slot++)
		if (supervisor.slots[slot])
			remove_member(&supervisor, slot);
	return NULL;
}

void lg_consumer_group_start(struct lg_consumer_group *group)
{
	group->started = pthread_create(&group->supervisor, NULL, supervise, group) == 0;
	if (!group->started)
		fail_to_start(group);
}

void lg_consumer_group_drain(struct lg_consumer_group *group)
{
	group->draining = true;
	for (int32_t p = 0; p < group->history.npartitions; p++)
		lg_history_set_end(&group->history, p, lg_ledger_acked_end(group->load->ledger, p, false));
}

void lg_consumer_group_join(struct lg_consumer_group *group)
{
	struct timespec soon = {.tv_sec = time(NULL) + QUIET_SECONDS};

	if (!group->started || pthread_timedjoin_np(group->supervisor, NULL, &soon) == 0)
		return;
	fprintf(stderr,
		"loadgen: waiting for the %s to catch up with the producer; a partition without progress for %g s "
		"is reported as stalled\n",
		group->role == LG_COPY ? "copying consumers"
				       : "consumer "
					 "group",
		group->spec->max_stall);
	pthread_join(group->supervisor, NULL);
}

int lg_consumer_group_delete(const struct lg_consumer_group *group, struct kt_err *err)
{
	const struct lg_plan *plan = group->load->plan;
	struct kw_str members[LG_FORMER_MEMBERS];
	struct lg_doomed_group doomed = {group->id, members, MIN(group->nformer, LG_FORMER_MEMBERS),
					 group->spec->protocol != LG_CLASSIC};

	for (int i = 0; i < doomed.nmembers; i++)
		members[i] = kw_str(group->former[i]);
	struct kc_cluster *cluster;

	if (kc_cluster_new(lg_plan_brokers(plan), LG_CLIENT_ID, &plan->login, &cluster, err) == 0)
		lg_group_delete(cluster, &doomed, kc_now_ms() + DELETION_MS, err);
	kc_cluster_free(cluster);
	return err->code;
}
