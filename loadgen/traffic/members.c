/* The members of a workload's groups, under either protocol: when they join and send heartbeats, and which partitions
 * they own.
 *
 * Heartbeats are part of the schedule. A member sends further ones if its session would otherwise expire, and while its
 * group is unsettled, so that a rebalance does not wait for the schedule. */
#include <stdlib.h>
#include <sys/param.h>

#include "lib/wire/errors.h"
#include "loadgen/client/group_deletion.h"
#include "loadgen/traffic/internal.h"

/* A coordinator may take this long to give partitions to a new member of KIP-848, and may give it none. */
#define ASSIGNMENT_DELAY (5 * LG_SECOND)

/* ---- partitions ---- */

int32_t lg_group_find_topic(const struct lg_traffic *traffic, const struct lg_group *group, struct kw_str name,
			    const struct kw_uuid *id, int32_t from)
{
	for (int32_t i = 0, nth = from; i < group->ntopics; i++, nth = nth + 1 < group->ntopics ? nth + 1 : 0)
		if (id ? kw_uuid_eq(*id, traffic->roles.topic_ids[group->topics[nth]])
		       : kw_str_eq(name, traffic->names[group->topics[nth]]))
			return nth;
	return -1;
}

struct kw_str *lg_group_topic_names(struct lg_traffic *traffic, const struct lg_group *group)
{
	struct kw_str *names = kw_alloc(&traffic->scratch, (size_t)group->ntopics * sizeof *names);

	for (int32_t t = 0; names && t < group->ntopics; t++)
		names[t] = traffic->names[group->topics[t]];
	return names;
}

void lg_consumer_revoke(struct lg_consumer *member)
{
	for (int32_t i = 0; i < member->nassigned; i++)
		if (member->assigned[i]->owner == member)
			member->assigned[i]->owner = NULL;
	member->nassigned = 0;
}

int lg_consumer_claim(struct lg_consumer *member, int32_t nth_topic, const int32_t *partitions, int32_t n,
		      struct kt_err *err)
{
	for (int32_t i = 0; i < n; i++) {
		struct lg_reading *reading = lg_group_reading(member->group, nth_topic, partitions[i]);

		if (!reading)
			return kt_fail(err, KT_ECORRUPT, "group %s was assigned a partition that it does not consume",
				       member->group->id);
		reading->owner = member;
	}
	return 0;
}

void lg_consumer_list(struct lg_consumer *member)
{
	struct lg_group *group = member->group;

	member->nassigned = 0;
	for (int32_t i = 0; i < lg_group_readings(group); i++)
		if (group->readings[i].owner == member)
			member->assigned[member->nassigned++] = &group->readings[i];
}

void lg_group_review(struct lg_traffic *traffic, struct lg_group *group, int64_t now)
{
	bool was_settled = group->is_settled, agrees = true, has_idle = false;
	int32_t assigned = 0;

	for (const struct lg_consumer *member = group->members; member < group->members + group->nmembers; member++) {
		agrees &= member->state == LG_MEMBER && !member->must_acknowledge &&
			  member->generation == group->members->generation;
		has_idle |= member->nassigned == 0;
		assigned += member->nassigned;
	}
	group->is_settled = agrees && assigned == lg_group_readings(group) &&
			    (!has_idle || now - group->joined_at > ASSIGNMENT_DELAY);
	for (int i = 0; i < group->nmembers && was_settled && !group->is_settled; i++)
		lg_client_wake(traffic, group->members[i].client);
}

const struct lg_group *lg_traffic_unsettled_group(const struct lg_traffic *traffic)
{
	for (int g = 0; g < traffic->workload->totals.groups; g++)
		if (!traffic->groups[g].is_settled)
			return &traffic->groups[g];
	return NULL;
}

/* ---- membership ---- */

int lg_consumer_set_id(struct lg_consumer *member, struct kw_str id, struct kt_err *err)
{
	char *copy = strndup(id.n > 0 ? id.s : "", (size_t)MAX(id.n, 0));

	if (!copy)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	free((char *)member->id.s);
	member->id = kw_str(copy);
	return 0;
}

static bool ends_membership(int code)
{
	return code == KW_ERR_UNKNOWN_MEMBER_ID || code == KW_ERR_ILLEGAL_GENERATION ||
	       code == KW_ERR_REBALANCE_IN_PROGRESS || code == KW_ERR_FENCED_MEMBER_EPOCH;
}

static void leave_generation(struct lg_traffic *traffic, struct lg_consumer *member, int64_t now)
{
	member->state = LG_MUST_JOIN;
	lg_consumer_revoke(member);
	lg_group_review(traffic, member->group, now);
	lg_client_wake(traffic, member->client);
}

/* A request holds its generation in `offset`. Only the error that unsettles a group counts, because the others follow
 * from the rebalance. A measurement may be idle for longer than a session. */
int lg_consumer_complain(struct lg_traffic *traffic, struct lg_exchange *exchange, int code, struct kt_err *err)
{
	struct lg_consumer *member = exchange->client->consumer;
	bool is_current = exchange->offset == member->generation && !member->is_pending;

	if (code == KW_ERR_STALE_MEMBER_EPOCH) {
		exchange->has_failed = member->must_beat = true;
		lg_client_wake(traffic, member->client);
		return 0;
	}
	if (!ends_membership(code) || (is_current && member->group->is_settled && lg_traffic_counts(traffic)))
		lg_traffic_complain(traffic, exchange, -1, code, KW_NULL_STR, err);
	if (!ends_membership(code) || !is_current)
		return err->code;
	if (code == KW_ERR_UNKNOWN_MEMBER_ID && member->group->class->is_classic)
		lg_consumer_set_id(member, KW_NULL_STR, err);
	leave_generation(traffic, member, lg_now());
	return err->code;
}

static void submit(struct lg_traffic *traffic, const struct lg_request_type *type, struct lg_consumer *member,
		   struct lg_source *source, int64_t intended)
{
	struct lg_exchange request = lg_request_of(type, member->client, source, intended);

	if (type == &lg_join_type || type == &lg_sync_type) {
		request.lane = member->join_lane;
		/* The coordinator holds them for the other members, and for a new group's initial delay. */
		request.wait_ms = member->group->nmembers > 1 || member->generation <= 0 ? LG_REBALANCE_MS : 0;
	}
	member->is_pending |= type != &lg_heartbeat_type;
	member->is_beating |= type == &lg_heartbeat_type && !source;
	member->must_beat = false;
	member->beat_at = intended;
	lg_sender_submit(traffic->sender, &request);
}

static const struct lg_request_type *heartbeat_type(const struct lg_consumer *member)
{
	return member->group->class->is_classic ? &lg_heartbeat_type : &lg_group_heartbeat_type;
}

bool lg_start_heartbeat(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client,
			int64_t intended)
{
	struct lg_consumer *member = client->consumer;

	if (member->state != LG_MEMBER || member->is_pending)
		return false;
	submit(traffic, heartbeat_type(member), member, source, intended);
	return true;
}

/* The JoinGroup of a group's leader starts a new generation. */
bool lg_start_rebalance(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client,
			int64_t intended)
{
	struct lg_consumer *member = client->consumer;

	if (member->state != LG_MEMBER || member->is_pending)
		return false;
	leave_generation(traffic, member, intended);
	submit(traffic, &lg_join_type, member, source, intended);
	return true;
}

void lg_consumer_act(struct lg_traffic *traffic, struct lg_consumer *member, int64_t now)
{
	const struct lg_group *group = member->group;
	/* A heartbeat of the schedule may be a little late. */
	int64_t longest_pause = group->is_settled ? member->beat_interval + member->beat_interval / 2 : LG_RETRY_PAUSE;

	if (member->is_pending || traffic->stage >= LG_CLOSING)
		return;
	if (now < member->retry_at) {
		lg_client_wake_soon(traffic, member->client);
	} else if (member->state != LG_MEMBER && group->class->is_classic) {
		submit(traffic, member->state == LG_MUST_JOIN ? &lg_join_type : &lg_sync_type, member, NULL, now);
	} else if (!member->is_beating && (member->state != LG_MEMBER || member->must_beat ||
					   member->must_acknowledge || now - member->beat_at >= longest_pause)) {
		submit(traffic, heartbeat_type(member), member, NULL, now);
	} else if (member->join_lane != member->client->lane && member->has_joined && !member->client->cycles) {
		lg_sender_hang_up(traffic->sender, member->join_lane);
		member->has_joined = false;
	}
}

int lg_traffic_delete_groups(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err)
{
	struct kt_err why = {0};

	for (int g = 0;
	     traffic->has_groups && g < traffic->workload->totals.groups && (!why.code || why.code == KT_EPEER); g++) {
		const struct lg_group *group = &traffic->groups[g];
		struct kw_str members[KW_WORKLOAD_MEMBERS];

		for (int i = 0; i < group->nmembers; i++)
			members[i] = group->members[i].id;
		lg_group_delete(
			traffic->cluster,
			&(struct lg_doomed_group){group->id, members, group->nmembers, !group->class->is_classic},
			deadline, &why);
	}
	return why.code ? kt_fail(err, why.code, "%s", why.text) : err->code;
}
