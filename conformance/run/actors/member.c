/* What members of both protocols do alike. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "conformance/run/actors/group.h"

enum { LOG_LINES = 60, RETRY_MS = 50 };

void cf_group_log(struct cf_group *group, const struct cf_actor *actor, const char *format, ...)
{
	char text[200];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof text, format, ap);
	va_end(ap);
	json_array_append_new(
		group->log,
		json_sprintf("%lld ms, %s: %s", (long long)(kc_now_ms() - group->call->started_at), actor->name, text));
	if (json_array_size(group->log) > LOG_LINES)
		json_array_remove(group->log, 0);
}

bool cf_member_send(struct cf_group *group, struct cf_actor *actor, int api, json_t *body)
{
	struct cf_member *member = &actor->member;
	struct cf_call *call = group->call;

	if (!member->link || cf_link_open(member->link, call->err))
		member->link =
			cf_session_route(&call->run->session, actor->name,
					 (struct cf_destination){.role = CF_TO_GROUP, .name = group->id}, call->err);
	json_object_set_new(body, "groupId", json_string(group->id));
	member->request = (struct cf_request){.link = member->link, .port.api = api};
	member->last_api = api;
	member->last_error = 0;
	return cf_call_send(call, &member->request, cf_step_versions(&call->run->session, api, NULL), body);
}

json_t *cf_member_receive(struct cf_group *group, struct cf_actor *actor)
{
	struct cf_member *member = &actor->member;
	json_t *response = cf_call_receive(group->call, &member->request);

	member->last_error = cf_error_code(response);
	if (member->last_error)
		cf_group_log(group, actor, "%s returned %s", kw_api_name(member->last_api),
			     kw_error_name(member->last_error));
	if (!member->last_error || member->last_error == KW_ERR_REBALANCE_IN_PROGRESS)
		member->contact_at = kc_now_ms();
	return response;
}

bool cf_member_drops_response(struct cf_group *group, struct cf_actor *actor)
{
	/* Every other response arrives, so that the member gets on. */
	bool is_lost = actor->member.losses % 2 == 1;

	if (actor->member.losses > 0)
		actor->member.losses--;
	if (!is_lost)
		return false;
	cf_group_log(group, actor, "discards the %s response, to simulate its loss",
		     kw_api_name(actor->member.last_api));
	cf_session_disconnect(&group->call->run->session, actor->name);
	return true;
}

static void start_over(struct cf_member *member)
{
	cf_request_fini(&member->request);
	member->phase = CF_MUST_JOIN;
	member->generation = -1;
	member->owned = CF_NO_PARTITIONS;
	member->is_reconciling = member->is_in_doubt = false;
	member->notified_at = 0;
}

static void report_lateness(struct cf_call *call, const struct cf_actor *actor)
{
	kt_fail(call->err, KT_ETIMEOUT,
		"the session of group member %s may have expired because the test client itself sent its "
		"heartbeats too late",
		actor->name);
	call->obstacle = CF_OBSTACLE_LATE_CLIENT;
}

static bool has_rebalance(const struct cf_history *history)
{
	for (size_t i = 0; i < history->nactors; i++) {
		const struct cf_member *member = &history->actors[i].member;

		if (member->phase != CF_GONE && (member->phase != CF_STABLE || member->is_reconciling))
			return true;
	}
	return false;
}

void cf_members_abandon_rebalance(struct cf_call *call, int64_t stopped_at)
{
	struct cf_history *history = call->run->history;

	if (!has_rebalance(history))
		return;
	for (size_t i = 0; i < history->nactors; i++) {
		struct cf_member *member = &history->actors[i].member;

		if (member->phase == CF_GONE)
			continue;
		if (member->contact_at && stopped_at - member->contact_at >= member->session_ms)
			report_lateness(call, &history->actors[i]);
		if (member->protocol == CF_CONSUMER)
			member->is_in_doubt = true;
		else if (member->phase != CF_STABLE)
			start_over(member);
	}
}

bool cf_member_delays_reaction(struct cf_member *member, int default_ms)
{
	if (!member->notified_at)
		member->notified_at = kc_now_ms();
	return kc_now_ms() - member->notified_at <
	       (member->settings.slow_ms >= 0 ? member->settings.slow_ms : default_ms);
}

/* The coordinator's timer started before the member learnt of the change. */
bool cf_member_is_overdue(const struct cf_member *member)
{
	return member->notified_at && member->settings.slow_ms > member->rebalance_ms &&
	       kc_now_ms() - member->notified_at > member->rebalance_ms / 2;
}

void cf_member_fail(struct cf_group *group, struct cf_actor *actor, int error)
{
	struct cf_member *member = &actor->member;
	bool expelled = error == KW_ERR_UNKNOWN_MEMBER_ID || error == KW_ERR_ILLEGAL_GENERATION ||
			error == KW_ERR_FENCED_MEMBER_EPOCH;

	if (cf_is_transient(error)) {
		member->link = NULL;
		member->due_at = kc_now_ms() + RETRY_MS;
	} else if (expelled && cf_member_is_overdue(member)) {
		member->owned = CF_NO_PARTITIONS;
		member->phase = CF_GONE;
	} else if (expelled && member->contact_at &&
		   member->link->sent_at - member->contact_at > member->session_ms / 2) {
		report_lateness(group->call, actor);
	} else if (expelled && member->is_in_doubt) {
		group->call->run->session.current->tolerated =
			"the coordinator forgot a member at the restart, so it had to join again";
		start_over(member);
	} else if (expelled) {
		cf_call_violation(group->call, CF_KIND_EXPELLED,
				  "the coordinator removed member %s from the group before its session "
				  "timeout: %s returned %s",
				  actor->name, kw_api_name(member->last_api), kw_error_name(error));
	} else {
		cf_call_fail_on_error(group->call, error);
	}
}

void cf_group_changed(struct cf_group *group)
{
	for (size_t i = 0; i < group->n; i++)
		group->members[i]->member.is_up_to_date = false;
}

void cf_group_take_ownership(struct cf_group *group, struct cf_actor *actor, struct cf_partitions partitions)
{
	const struct cf_partition *partition;
	size_t k;

	cf_partitions_foreach (partitions, k, partition)
		for (size_t i = 0; i < group->n; i++)
			if (group->members[i] != actor && !group->members[i]->member.is_in_doubt &&
			    cf_partitions_have(group->members[i]->member.owned, partition) &&
			    !cf_member_is_overdue(&group->members[i]->member))
				cf_call_violation(
					group->call, CF_KIND_TWO_OWNERS,
					"partition %s has two owners: it was assigned to member %s before member %s "
					"had revoked it",
					partition->label, actor->name, group->members[i]->name);
	cf_partitions_foreach (partitions, k, partition)
		cf_partitions_insert(group->call->run, &actor->member.owned, partition);
	cf_group_log(group, actor, "is assigned %zu partitions in generation %d", partitions.n,
		     actor->member.generation);
	cf_group_changed(group);
}
