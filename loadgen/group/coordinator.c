/* A member's requests, its reaction to error codes, and its committed offsets. */
#include <inttypes.h>

#include "lib/client/retry.h"
#include "loadgen/client/dial.h"
#include "loadgen/group/member.h"
#include "loadgen/workload/clock.h"

enum { JOIN_MS = 70000 };
enum { CLASSIC = 1, CONSUMER = 2, COPY = 4, ALWAYS = CLASSIC | CONSUMER };

#define QUIT_GRACE (3 * LG_SECOND)

/* The versions that name topics and one group, and that use the transaction protocol from before KIP-890. */
static const struct {
	int api, min, max, needed_by;
} versions[] = {
	{KW_API_FindCoordinator, 1, 3, ALWAYS},	 {KW_API_JoinGroup, 1, 7, CLASSIC},
	{KW_API_SyncGroup, 0, 4, CLASSIC},	 {KW_API_Heartbeat, 0, 4, CLASSIC},
	{KW_API_LeaveGroup, 0, 2, CLASSIC},	 {KW_API_ConsumerGroupHeartbeat, 0, 1, CONSUMER},
	{KW_API_OffsetCommit, 2, 9, ALWAYS},	 {KW_API_OffsetFetch, 2, 7, ALWAYS},
	{KW_API_OffsetFetch, 7, 7, COPY},	 {KW_API_InitProducerId, 0, 4, COPY},
	{KW_API_AddPartitionsToTxn, 0, 3, COPY}, {KW_API_AddOffsetsToTxn, 0, 3, COPY},
	{KW_API_TxnOffsetCommit, 3, 3, COPY},	 {KW_API_EndTxn, 0, 4, COPY},
	{KW_API_Produce, 3, 11, COPY},
};

int lg_group_check_versions(const struct lg_consumer_group *group, const struct kc_conn *conn, struct kt_err *err)
{
	int needs = (group->spec->protocol == LG_CLASSIC ? CLASSIC : CONSUMER) | (group->role == LG_COPY ? COPY : 0);

	for (size_t i = 0; i < sizeof versions / sizeof *versions; i++)
		if ((versions[i].needed_by & needs) &&
		    kc_version(conn, versions[i].api, versions[i].max) < versions[i].min)
			return kt_fail(
				err, KT_EVERSION,
				"the \"%s\" consumers of phase %s need %s v%d, which the broker does not support",
				lg_group_role_names[group->role], group->load->phase->name,
				kw_api_name(versions[i].api), versions[i].min);
	return 0;
}

static int version_of(const struct kc_conn *conn, int api)
{
	size_t i = 0;

	while (versions[i].api != api)
		i++;
	return kc_version(conn, api, versions[i].max);
}

/* ---- requests ---- */

bool lg_member_must_end(const struct lg_member *member)
{
	int64_t quit_at = member->group->quit_at;

	return quit_at && lg_now() > quit_at + QUIT_GRACE;
}

void *lg_member_alloc(struct lg_member *member, size_t n, size_t size)
{
	void *p = kw_alloc(&member->arena, n * size + 1);

	if (!p)
		lg_history_fail(&member->group->history, &(struct kt_err){.code = KT_ENOMEM, .text = "out of memory"});
	return p ? memset(p, 0, n * size) : NULL;
}

void lg_member_note_no_response(struct lg_member *member, int api, int rc)
{
	lg_history_error(&member->group->history, kw_api_name(api),
			 rc == KT_ETIMEOUT		     ? "no response in time"
			 : rc == KT_ENET || rc == KT_ECLOSED ? "connection lost"
							     : "invalid response");
}

static void disconnect(struct lg_member *member)
{
	kc_free(member->coordinator);
	member->coordinator = NULL;
	member->audit_at = 0; /* the next coordinator must have the offsets too */
}

static void note_coordinator(struct lg_member *member, int32_t node)
{
	if (member->coordinator_node != LG_NODE_UNKNOWN && member->coordinator_node != node)
		lg_history_new_coordinator(&member->group->history);
	member->coordinator_node = node;
}

static void find_coordinator(struct lg_member *member)
{
	const struct lg_plan *plan = member->group->load->plan;
	struct kc_route route = {.role = KC_GROUP_COORDINATOR, .name = member->group->id};
	struct lg_dialed_route dialed;

	lg_dial_route(lg_plan_brokers(plan), &plan->login, route, kc_now_ms() + LG_MEMBER_CALL_MS, &dialed,
		      &(struct kt_err){0});
	member->coordinator = dialed.conn;
	if (dialed.code) {
		lg_member_note_error(member, KW_API_FindCoordinator, dialed.code);
	} else if (!dialed.conn) {
		lg_history_error(&member->group->history, "coordinator", "cannot connect");
		member->coordinator_node = LG_NODE_UNREACHABLE; /* it may be restarting */
	} else {
		note_coordinator(member, dialed.node);
	}
	if (!member->coordinator)
		lg_pause(100 * LG_MS);
}

static bool connect_coordinator(struct lg_member *member)
{
	if (!member->coordinator && !lg_member_must_end(member))
		find_coordinator(member);
	return member->coordinator;
}

const void *lg_member_call(struct lg_member *member, int api, const void *request)
{
	int timeout_ms = api == KW_API_JoinGroup || api == KW_API_SyncGroup ? JOIN_MS : LG_MEMBER_CALL_MS;
	int version, rc = KT_EVERSION;
	void *response = NULL;

	if (!connect_coordinator(member))
		return NULL;
	version = version_of(member->coordinator, api);
	if (version >= 0)
		rc = kc_call(member->coordinator, api, version, request, kc_now_ms() + timeout_ms, &member->arena,
			     &response, &(struct kt_err){0});
	if (rc == 0)
		return response;
	lg_member_note_no_response(member, api, rc);
	disconnect(member);
	return NULL;
}

void lg_member_note_error(struct lg_member *member, int api, int code)
{
	struct kt_err why = {0};

	lg_history_error(&member->group->history, kw_api_name(api), kw_error_name(code));
	switch (code) {
	case KW_ERR_UNKNOWN_MEMBER_ID:
		*member->id = '\0';
		lg_member_reset(member);
		break;
	case KW_ERR_ILLEGAL_GENERATION:
	case KW_ERR_STALE_MEMBER_EPOCH:
		member->heartbeat_at = 0;
		if (member->group->spec->protocol == LG_CLASSIC)
			lg_member_reset(member);
		break;
	case KW_ERR_REBALANCE_IN_PROGRESS:
	case KW_ERR_FENCED_MEMBER_EPOCH:
		lg_member_reset(member);
		break;
	case KW_ERR_GROUP_AUTHORIZATION_FAILED:
	case KW_ERR_TOPIC_AUTHORIZATION_FAILED:
	case KW_ERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED:
	case KW_ERR_CLUSTER_AUTHORIZATION_FAILED:
	case KW_ERR_INVALID_SESSION_TIMEOUT:
	case KW_ERR_INVALID_TRANSACTION_TIMEOUT:
	case KW_ERR_GROUP_MAX_SIZE_REACHED:
	case KW_ERR_UNSUPPORTED_VERSION:
	case KW_ERR_MESSAGE_TOO_LARGE:
	case KW_ERR_INVALID_RECORD:
		kt_fail(&why, KT_EPEER, "%s: %s", kw_api_name(api), kw_error_name(code));
		lg_history_fail(&member->group->history, &why);
		break;
	default:
		break;
	}
}

int lg_member_handle(struct lg_member *member, int api, int code)
{
	if (code)
		lg_member_note_error(member, api, code);
	if (kc_error_action(code) == KC_ACTION_REFRESH)
		disconnect(member);
	return code;
}

/* ---- offsets ---- */

static bool is_wanted(const struct lg_member *member, int32_t partition, enum lg_offset_read which)
{
	bool active = member->fetcher->partitions[partition].active;

	return which == LG_READ_ALL || (which == LG_READ_OWN ? active : member->owned[partition].assigned && !active);
}

static void take_offset(struct lg_member *member, int32_t partition, int64_t offset, enum lg_offset_read which)
{
	struct lg_fetched *fetched = &member->fetcher->partitions[partition];
	struct lg_history *history = &member->group->history;
	struct lg_owned *owned = &member->owned[partition];

	if (which != LG_READ_TO_RESUME) {
		lg_history_read_offset(history, partition, offset,
				       &(int64_t){which == LG_READ_OWN ? owned->committed : owned->floor}, false);
	} else if (lg_history_is_stale(history, partition, &owned->claim)) {
		member->heartbeat_at = 0; /* its coordinator may be out of date too */
	} else {
		owned->committed = lg_history_read_offset(history, partition, offset, &owned->floor, true);
		fetched->cursor.position = owned->committed;
		fetched->active = true;
	}
}

bool lg_member_read_offsets(struct lg_member *member, enum lg_offset_read which)
{
	struct lg_history *history = &member->group->history;
	int32_t *indexes = lg_member_alloc(member, (size_t)history->npartitions, sizeof *indexes), n = 0;
	struct kw_OffsetFetchRequest_OffsetFetchRequestTopic topic = {.name = kw_str(history->topic)};
	struct kw_OffsetFetchRequest request = {.groupId = kw_str(member->group->id), .topics = {&topic, 1}};
	const struct kw_OffsetFetchResponse *response;

	for (int32_t p = 0; indexes && p < history->npartitions; p++) {
		if (!is_wanted(member, p, which))
			continue;
		indexes[n++] = p;
		if (which != LG_READ_OWN)
			member->owned[p].floor = lg_history_committed(history, p);
	}
	if (n == 0)
		return indexes;
	topic.partitionIndexes.v = indexes;
	topic.partitionIndexes.n = n;
	if (!connect_coordinator(member))
		return false;
	/* As Kafka's consumer does: otherwise a new coordinator may return an old offset while replicas catch up. */
	request.requireStable = version_of(member->coordinator, KW_API_OffsetFetch) >= 7;
	response = lg_member_call(member, KW_API_OffsetFetch, &request);
	if (!response || lg_member_handle(member, KW_API_OffsetFetch, response->errorCode))
		return false;
	for (int32_t i = 0; response->topics.n == 1 && i < response->topics.v->partitions.n; i++) {
		const struct kw_OffsetFetchResponse_OffsetFetchResponsePartition *one =
			&response->topics.v->partitions.v[i];

		if (one->partitionIndex < 0 || one->partitionIndex >= history->npartitions ||
		    !is_wanted(member, one->partitionIndex, which) ||
		    lg_member_handle(member, KW_API_OffsetFetch, one->errorCode))
			continue;
		take_offset(member, one->partitionIndex, one->committedOffset, which);
		n--;
	}
	return n <= 0;
}

/* offsets: by partition, 0 if it was not in the request. */
static void take_commits(struct lg_member *member, const struct kw_OffsetCommitResponse *response,
			 const int64_t *offsets, const bool *stale)
{
	struct lg_history *history = &member->group->history;
	int code = KW_ERR_NONE;

	for (int32_t i = 0; response->topics.n == 1 && i < response->topics.v->partitions.n; i++) {
		const struct kw_OffsetCommitResponse_OffsetCommitResponsePartition *one =
			&response->topics.v->partitions.v[i];
		int32_t p = one->partitionIndex;

		code = code ? code : one->errorCode;
		if (one->errorCode || p < 0 || p >= history->npartitions || !offsets[p])
			continue;
		member->owned[p].committed = offsets[p];
		lg_history_commit(history, p, offsets[p], LG_COMMIT_ACKED);
		lg_history_count(history, LG_G_UNFENCED, stale[p], p, "at offset %" PRId64, offsets[p]);
	}
	if (!lg_member_handle(member, KW_API_OffsetCommit, code))
		lg_history_add(history, LG_G_COMMITS);
}

void lg_member_commit(struct lg_member *member)
{
	struct lg_history *history = &member->group->history;
	struct kw_OffsetCommitRequest_OffsetCommitRequestTopic topic = {.name = kw_str(history->topic)};
	struct kw_OffsetCommitRequest request = {.groupId = kw_str(member->group->id),
						 .generationIdOrMemberEpoch = member->generation,
						 .memberId = kw_str(member->id),
						 .groupInstanceId = KW_NULL_STR,
						 .retentionTimeMs = -1,
						 .topics = {&topic, 1}};
	int64_t *offsets = lg_member_alloc(member, (size_t)history->npartitions, sizeof *offsets);
	bool *stale = lg_member_alloc(member, (size_t)history->npartitions, sizeof *stale);
	const struct kw_OffsetCommitResponse *response;

	topic.partitions.v = lg_member_alloc(member, (size_t)history->npartitions, sizeof *topic.partitions.v);
	for (int32_t p = 0; offsets && stale && topic.partitions.v && p < history->npartitions; p++) {
		if (!lg_member_is_ahead(member, p))
			continue;
		offsets[p] = member->fetcher->partitions[p].cursor.position;
		stale[p] = lg_history_is_stale(history, p, &member->owned[p].claim);
		topic.partitions.v[topic.partitions.n++] =
			(struct kw_OffsetCommitRequest_OffsetCommitRequestPartition){.partitionIndex = p,
										     .committedOffset = offsets[p],
										     .committedLeaderEpoch = -1,
										     .commitTimestamp = -1};
		lg_history_commit(history, p, offsets[p], LG_COMMIT_SENT);
	}
	if (topic.partitions.n == 0)
		return;
	response = lg_member_call(member, KW_API_OffsetCommit, &request);
	if (response)
		take_commits(member, response, offsets, stale);
	for (int32_t i = 0; !response && i < topic.partitions.n; i++)
		lg_history_commit(history, topic.partitions.v[i].partitionIndex, topic.partitions.v[i].committedOffset,
				  LG_COMMIT_IN_DOUBT);
}
