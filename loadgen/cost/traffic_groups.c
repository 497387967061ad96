/* Forms the consumer groups of a workload with the classic protocol, and deletes them.
 *
 * A JoinGroup request blocks its connection, so each one that waits has a connection of its own. The leaders of all
 * groups join at once, to share group.initial.rebalance.delay.ms. The other members then join group by group. */
#include <sys/param.h>

#include "kw_messages.h"
#include "lib/client/retry.h"
#include "lib/text/address.h"
#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/consumer_protocol.h"
#include "loadgen/client/dial.h"
#include "loadgen/client/group_deletion.h"
#include "loadgen/cost/traffic.h"
#include "loadgen/workload/clock.h"

enum { SESSION_MS = 1800000 }; /* Kafka's default limit: members send nothing between windows */
enum { TIMEOUT_MIN_MS = 6000, JOIN_POLL_MS = 2 };
enum { JOIN_MIN = 4, JOIN_MAX = 9, FIND_MAX = 3, NAMES_TO_TRY = 1000 };
enum { SLOTS = MAX(LG_GROUPS_MAX, LG_MEMBERS_MAX) };

struct joiner {
	struct lg_traffic *traffic;
	struct kc_conn *conns[SLOTS];
	struct kw_buf buf;
	int version;		   /* of JoinGroup */
	bool is_waiting[SLOTS];	   /* for a response on that connection */
	int32_t session_ms[SLOTS]; /* in that request */
	struct lg_client *leader;  /* in the latest response that named its receiver as the leader */
};

static int64_t soon(void)
{
	return kc_now_ms() + LG_ADMIN_MS;
}

bool lg_traffic_should_retry(int code, int64_t deadline)
{
	if (!kc_is_retriable(code) || kc_now_ms() >= deadline || lg_stopped())
		return false;
	lg_pause(20 * LG_MS);
	return true;
}

bool lg_traffic_shorten(int32_t *timeout_ms)
{
	*timeout_ms /= 2;
	return *timeout_ms >= TIMEOUT_MIN_MS;
}

int lg_traffic_find_id(struct lg_traffic *traffic, enum lg_id_type type, int *serial, const char **found,
		       struct kt_err *err)
{
	const char *kind = type == LG_GROUP_ID ? "group" : "transactional";
	struct lg_blocks *blocks = traffic->blocks;
	int64_t deadline = soon();
	char id[sizeof traffic->prefix + 32];

	for (int last = *serial + NAMES_TO_TRY; *serial < last && !*found;) {
		const struct kw_FindCoordinatorResponse *response;

		snprintf(id, sizeof id, "%s-%s-%d", traffic->prefix, kind, *serial);
		response = lg_call(blocks->conn, KW_API_FindCoordinator, FIND_MAX,
				   &(struct kw_FindCoordinatorRequest){.key = kw_str(id), .keyType = (int8_t)type},
				   &traffic->scratch, err);
		if (!response)
			return err->code;
		if (lg_traffic_should_retry(response->errorCode, deadline))
			continue;
		if (response->errorCode)
			return lg_rejected("FindCoordinator", response->errorCode, response->errorMessage, err);
		++*serial;
		if (response->nodeId == blocks->leader.id)
			*found = kw_strndup(&traffic->arena, id, strlen(id));
	}
	if (!*found)
		return kt_fail(err, KT_EPEER,
			       "cannot set up the workload: loadgen measures only broker %d (the topic's leader), "
			       "and found no %s id for which that broker is the coordinator",
			       blocks->leader.id, kind);
	return 0;
}

static int name_group(struct lg_traffic *traffic, struct lg_group *group, int *serial, struct kt_err *err)
{
	lg_traffic_find_id(traffic, LG_GROUP_ID, serial, &group->id, err);
	for (int i = 0; i < group->nmembers; i++)
		group->members[i].group = group->id;
	return err->code;
}

struct kw_JoinGroupRequest *lg_traffic_join_request(struct lg_traffic *traffic, const struct lg_client *client)
{
	struct kw_arena *arena = &traffic->scratch;
	struct kw_str *topics = kw_alloc(arena, (size_t)client->ntopics * sizeof *topics);

	if (!topics)
		return NULL;
	for (int32_t t = 0; t < client->ntopics; t++)
		topics[t] = traffic->topics[lg_client_topic(traffic, client, t)];
	return lg_join_request(client->group, client->member, topics, client->ntopics, traffic->session_ms, LG_ADMIN_MS,
			       arena);
}

struct kw_SyncGroupRequest *lg_traffic_sync_request(struct lg_traffic *traffic, const struct lg_client *client)
{
	struct kw_SyncGroupRequest *request = kw_new(kw_request(KW_API_SyncGroup), &traffic->scratch);

	if (!request)
		return NULL;
	request->groupId = kw_str(client->group);
	request->generationId = client->generation;
	request->memberId = client->member;
	request->protocolType = kw_str(LG_PROTOCOL_TYPE);
	request->protocolName = kw_str(LG_ASSIGNOR);
	return request;
}

static int send_join(struct joiner *joiner, int slot, const struct lg_client *client, struct kt_err *err)
{
	struct lg_traffic *traffic = joiner->traffic;
	struct kc_conn **conn = &joiner->conns[slot];
	const struct kw_JoinGroupRequest *request = lg_traffic_join_request(traffic, client);

	if (!request)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	kw_buf_clear(&joiner->buf);
	if (err->code || (!*conn && lg_dial_host(traffic->blocks->leader.host, traffic->blocks->leader.port,
						 traffic->blocks->requests->login, soon(), conn, err)))
		return err->code;
	if (kc_log_in(*conn, soon(), err) ||
	    kc_encode(*conn, KW_API_JoinGroup, joiner->version, request, &joiner->buf, NULL, err))
		return err->code;
	joiner->is_waiting[slot] = true;
	joiner->session_ms[slot] = traffic->session_ms;
	return kc_write(*conn, joiner->buf.p, joiner->buf.n, soon(), err);
}

/* Returns the response's error code. Without a response in a moment, the slot keeps waiting. */
static int read_join(struct joiner *joiner, int slot, struct lg_client *client, struct kt_err *err)
{
	const struct kw_JoinGroupResponse *response;
	struct kt_err why = {0};
	int32_t correlation;
	const uint8_t *p;
	void *decoded;
	size_t n;

	if (kc_read_frame(joiner->conns[slot], kc_now_ms() + JOIN_POLL_MS, &p, &n, &why) ||
	    kc_decode(KW_API_JoinGroup, joiner->version, p, n, &joiner->traffic->scratch, &correlation, &decoded,
		      &why)) {
		if (why.code != KT_ETIMEOUT)
			kt_fail(err, why.code, "JoinGroup: %s", why.text);
		return 0;
	}
	response = decoded;
	joiner->is_waiting[slot] = false;
	client->generation = response->generationId;
	if (response->errorCode == KW_ERR_NONE || response->errorCode == KW_ERR_MEMBER_ID_REQUIRED)
		client->member = kw_str_dup(&joiner->traffic->arena, response->memberId);
	if (response->errorCode == KW_ERR_NONE && kw_str_eq(response->leader, response->memberId))
		joiner->leader = client;
	return response->errorCode;
}

/* Takes a response if there is one, and joins again where a client would. */
static void poll_join(struct joiner *joiner, int slot, struct lg_client *client, int64_t deadline, struct kt_err *err)
{
	int code = read_join(joiner, slot, client, err);
	/* Another member may have shortened the timeout since this request was sent. */
	bool has_shorter_session =
		code == KW_ERR_INVALID_SESSION_TIMEOUT && (joiner->session_ms[slot] != joiner->traffic->session_ms ||
							   lg_traffic_shorten(&joiner->traffic->session_ms));

	if (has_shorter_session || code == KW_ERR_MEMBER_ID_REQUIRED || code == KW_ERR_REBALANCE_IN_PROGRESS ||
	    lg_traffic_should_retry(code, deadline))
		send_join(joiner, slot, client, err);
	else if (code)
		lg_rejected("JoinGroup", code, KW_NULL_STR, err);
}

/* Returns whether one of the first n slots has yet to be admitted, and there is time left for that. */
static bool is_joining(const struct joiner *joiner, int n, int64_t deadline, struct kt_err *err)
{
	if (!memchr(joiner->is_waiting, true, (size_t)n))
		return false;
	if (lg_stopped() || kc_now_ms() > deadline)
		kt_fail(err, KT_ETIMEOUT, "JoinGroup: the workload's groups did not form within %d s",
			LG_ADMIN_MS / 1000);
	return !err->code;
}

struct kw_bytes lg_traffic_assignment(struct lg_traffic *traffic, const struct lg_client *client, struct kt_err *err)
{
	struct kw_arena *arena = &traffic->scratch;
	struct kw_ConsumerProtocolAssignment_TopicPartition *topics =
		kw_new_array(&kw_ConsumerProtocolAssignment_TopicPartition_struct, client->ntopics, arena);
	struct kw_ConsumerProtocolAssignment assignment = {.assignedPartitions = {topics, 0}};
	int32_t *partitions = kw_alloc(arena, (size_t)client->nassigned * sizeof *partitions);
	int32_t *n = &assignment.assignedPartitions.n;

	for (int32_t i = 0; i < client->nassigned && topics && partitions; i++) {
		if (lg_starts_topic(client, i)) {
			topics[*n].topic = traffic->topics[client->assigned[i].topic];
			topics[(*n)++].partitions.v = &partitions[i];
		}
		topics[*n - 1].partitions.n++;
		partitions[i] = client->assigned[i].partition;
	}
	return lg_consumer_protocol_encode(&kw_msg_ConsumerProtocolAssignment, &assignment, arena, err);
}

/* Synchronizes the first n members. The first is the leader, and sends the assignments. */
static int sync_members(struct joiner *joiner, const struct lg_group *group, int n, struct kt_err *err)
{
	struct kw_SyncGroupRequest_SyncGroupRequestAssignment assignments[LG_MEMBERS_MAX] = {0};
	struct lg_traffic *traffic = joiner->traffic;

	for (int i = 0; i < n; i++) {
		assignments[i].memberId = group->members[i].member;
		assignments[i].assignment = lg_traffic_assignment(traffic, &group->members[i], err);
	}
	for (int i = 0; i < n && !err->code; i++) {
		struct kw_SyncGroupRequest *request = lg_traffic_sync_request(traffic, &group->members[i]);
		const struct kw_SyncGroupResponse *response;

		if (!request)
			return kt_fail(err, KT_ENOMEM, "out of memory");
		request->assignments.v = assignments;
		request->assignments.n = i == 0 ? n : 0;
		response = lg_call(traffic->blocks->conn, KW_API_SyncGroup, -1, request, &traffic->scratch, err);
		if (response && response->errorCode)
			lg_rejected("SyncGroup", response->errorCode, KW_NULL_STR, err);
	}
	kw_arena_reset(&traffic->scratch);
	return err->code;
}

/* As in a client, a heartbeat tells an admitted member that the group is rebalancing again. */
static bool must_rejoin(struct lg_traffic *traffic, const struct lg_client *client, struct kt_err *err)
{
	struct kw_HeartbeatRequest request = {.groupId = kw_str(client->group),
					      .generationId = client->generation,
					      .memberId = client->member,
					      .groupInstanceId = KW_NULL_STR};
	const struct kw_HeartbeatResponse *response =
		lg_call(traffic->blocks->conn, KW_API_Heartbeat, -1, &request, &traffic->scratch, err);

	return response && (response->errorCode == KW_ERR_REBALANCE_IN_PROGRESS ||
			    response->errorCode == KW_ERR_ILLEGAL_GENERATION);
}

/* A coordinator may need several rebalances to admit all members, and may make any of them the leader. */
static int add_followers(struct joiner *joiner, struct lg_group *group, struct kt_err *err)
{
	struct lg_client *members = group->members;
	int64_t deadline = soon();

	joiner->leader = members;
	for (int i = 1; i < group->nmembers && !err->code; i++)
		send_join(joiner, i, &members[i], err);
	while (is_joining(joiner, group->nmembers, deadline, err)) {
		for (int i = 0; i < group->nmembers && !err->code; i++)
			if (!joiner->is_waiting[i] && must_rejoin(joiner->traffic, &members[i], err))
				send_join(joiner, i, &members[i], err);
		for (int i = 0; i < group->nmembers && !err->code; i++)
			if (joiner->is_waiting[i])
				poll_join(joiner, i, &members[i], deadline, err);
	}
	struct kw_str leader = joiner->leader->member;

	joiner->leader->member = members->member;
	members->member = leader;
	return err->code ? err->code : sync_members(joiner, group, group->nmembers, err);
}

int lg_traffic_join(struct lg_traffic *traffic, struct kt_err *err)
{
	struct joiner joiner = {.traffic = traffic,
				.version = kc_version(traffic->blocks->conn, KW_API_JoinGroup, JOIN_MAX)};
	struct lg_group *groups = traffic->groups;
	int n = traffic->workload->groups, serial = 0;

	if (n > 0 && joiner.version < JOIN_MIN)
		return kt_fail(err, KT_EVERSION, "the workload needs JoinGroup v%d, which the broker does not support",
			       JOIN_MIN);
	traffic->session_ms = SESSION_MS;
	for (int g = 0; g < n && !err->code; g++)
		if (name_group(traffic, &groups[g], &serial, err) == 0)
			send_join(&joiner, g, groups[g].members, err);
	for (int64_t deadline = soon(); is_joining(&joiner, n, deadline, err);)
		for (int g = 0; g < n && !err->code; g++)
			if (joiner.is_waiting[g])
				poll_join(&joiner, g, groups[g].members, deadline, err);
	for (int g = 0; g < n && !err->code; g++)
		sync_members(&joiner, &groups[g], 1, err);
	for (int g = 0; g < n && !err->code; g++)
		if (groups[g].nmembers > 1)
			add_followers(&joiner, &groups[g], err);
	for (size_t i = 0; i < sizeof joiner.conns / sizeof joiner.conns[0]; i++)
		kc_free(joiner.conns[i]);
	kw_buf_fini(&joiner.buf);
	return err->code;
}

int lg_traffic_delete_groups(struct lg_traffic *traffic, struct kt_err *err)
{
	const struct lg_blocks *blocks = traffic->blocks;
	char leader[KT_ADDRESS_MAX];
	int64_t deadline = soon();

	kt_address(leader, sizeof leader, blocks->leader.host, blocks->leader.port);
	for (int g = 0; g < traffic->workload->groups && traffic->groups[g].id; g++) {
		const struct lg_group *group = &traffic->groups[g];
		struct kw_str members[LG_MEMBERS_MAX];

		for (int i = 0; i < group->nmembers; i++)
			members[i] = group->members[i].member;
		lg_group_delete(leader, blocks->requests->login,
				&(struct lg_doomed_group){group->id, members, group->nmembers, false}, deadline, err);
	}
	return err->code;
}
