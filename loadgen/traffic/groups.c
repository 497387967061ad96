/* Forms the consumer groups of a workload with the classic protocol, and deletes them.
 *
 * A JoinGroup request blocks its connection, so each one that waits has a connection of its own. The leaders of all
 * new groups join at once, to share group.initial.rebalance.delay.ms. The other members then join group by group.
 *
 * During a load, a group whose members the coordinator has dropped is formed again on a background thread. That thread
 * works on copies of the members' seats, which replace the originals when it has ended. */
#include <stdlib.h>
#include <sys/param.h>

#include "lib/client/retry.h"
#include "lib/client/wait.h"
#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/consumer_protocol.h"
#include "loadgen/client/dial.h"
#include "loadgen/client/group_deletion.h"
#include "loadgen/traffic/internal.h"
#include "loadgen/workload/clock.h"

enum { SESSION_MS = 1800000 }; /* Kafka's default limit: members send nothing between windows */
enum { TIMEOUT_MIN_MS = 6000, JOIN_POLL_MS = 2 };
enum { LINES = MAX(KW_WORKLOAD_GROUPS, KW_WORKLOAD_MEMBERS) };

#define FORM_PAUSE (100 * LG_MS)

/* The connection of a joining member. */
struct line {
	struct kc_conn *conn;
	int32_t node;
	int version;	    /* of JoinGroup */
	bool is_waiting;    /* for a response */
	int32_t session_ms; /* in that request */
};

struct lg_forming {
	const struct lg_traffic *traffic;
	struct kc_cluster *cluster;
	const struct lg_group *groups[KW_WORKLOAD_GROUPS];
	int ngroups, nformed;
	struct lg_seat *seats; /* by client */
	int32_t session_ms;
	struct line lines[LINES];
	const struct lg_client *leader; /* in the latest response that named its receiver as the leader */
	struct kw_arena arena, scratch;
	struct kw_buf buf;
	struct lg_task task;
	struct kt_err err;
};

static int64_t soon(void)
{
	return kc_now_ms() + LG_ADMIN_MS;
}

bool lg_traffic_shorten(int32_t *timeout_ms)
{
	*timeout_ms /= 2;
	return *timeout_ms >= TIMEOUT_MIN_MS;
}

/* ---- requests ---- */

struct kw_JoinGroupRequest *lg_member_join_request(const struct lg_traffic *traffic, const struct lg_client *client,
						   struct lg_seat seat, int32_t session_ms, struct kw_arena *arena)
{
	struct kw_str *topics = kw_alloc(arena, (size_t)client->ntopics * sizeof *topics);

	if (!topics)
		return NULL;
	for (int32_t t = 0; t < client->ntopics; t++)
		topics[t] = traffic->topics[lg_client_topic(traffic, client, t)];
	return lg_join_request(client->group->id, seat.member, topics, client->ntopics, session_ms, LG_ADMIN_MS, arena);
}

struct kw_SyncGroupRequest *lg_member_sync_request(const struct lg_client *client, struct lg_seat seat,
						   struct kw_arena *arena)
{
	struct kw_SyncGroupRequest *request = kw_new(kw_request(KW_API_SyncGroup), arena);

	if (!request)
		return NULL;
	request->groupId = kw_str(client->group->id);
	request->generationId = seat.generation;
	request->memberId = seat.member;
	request->protocolType = kw_str(LG_PROTOCOL_TYPE);
	request->protocolName = kw_str(LG_ASSIGNOR);
	return request;
}

struct kw_bytes lg_member_assignment(const struct lg_traffic *traffic, const struct lg_client *client,
				     struct kw_arena *arena, struct kt_err *err)
{
	struct kw_ConsumerProtocolAssignment_TopicPartition *topics =
		kw_new_array(&kw_ConsumerProtocolAssignment_TopicPartition_struct, client->ntopics, arena);
	struct kw_ConsumerProtocolAssignment assignment = {.assignedPartitions = {topics, 0}};
	int32_t *partitions = kw_alloc(arena, (size_t)client->nassigned * sizeof *partitions);
	int32_t *n = &assignment.assignedPartitions.n;

	for (int32_t i = 0; i < client->nassigned && topics && partitions; i++) {
		if (i == 0 || client->assigned[i].topic != client->assigned[i - 1].topic) {
			topics[*n].topic = traffic->topics[client->assigned[i].topic];
			topics[(*n)++].partitions.v = &partitions[i];
		}
		topics[*n - 1].partitions.n++;
		partitions[i] = client->assigned[i].partition;
	}
	return lg_consumer_protocol_encode(&kw_msg_ConsumerProtocolAssignment, &assignment, arena, err);
}

/* ---- joining ---- */

static struct lg_seat *seat_of(const struct lg_forming *forming, const struct lg_client *client)
{
	return &forming->seats[client - forming->traffic->clients];
}

/* Waits a moment and returns true if a request with this error code should be sent again. */
static bool should_retry(int code, int64_t deadline)
{
	if (!kc_is_retriable(code) || kc_now_ms() >= deadline || lg_stopped() || kc_thread_is_cancelled())
		return false;
	lg_pause(20 * LG_MS);
	return true;
}

static int connect_line(struct lg_forming *forming, struct line *line, const struct lg_group *group, struct kt_err *err)
{
	const struct kc_node *broker;
	struct kt_err why;
	int64_t deadline = soon();
	int32_t node;
	int code;

	do
		kt_err_init(&why);
	while (kc_cluster_locate(forming->cluster, group->coordinator->route, deadline, &node, &code, &why) &&
	       should_retry(code, deadline));
	if (why.code)
		return kt_fail(err, why.code, "%s", why.text);
	if (line->conn && line->node == node)
		return kc_log_in(line->conn, deadline, err);
	kc_free(line->conn);
	*line = (struct line){.node = node};
	broker = kc_cluster_find(forming->cluster, node);
	if (!broker)
		return kt_fail(err, KT_EPEER, "the coordinator of group %s is the unknown broker %d", group->id,
			       (int)node);
	return lg_dial_host(broker->host, broker->port, forming->traffic->spec.login, deadline, &line->conn, err);
}

static int send_join(struct lg_forming *forming, struct line *line, const struct lg_client *client, struct kt_err *err)
{
	const struct kw_JoinGroupRequest *request = lg_member_join_request(
		forming->traffic, client, *seat_of(forming, client), forming->session_ms, &forming->scratch);

	if (!request)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	kw_buf_clear(&forming->buf);
	line->version = kc_version(line->conn, KW_API_JoinGroup, -1);
	if (kc_encode(line->conn, KW_API_JoinGroup, line->version, request, &forming->buf, NULL, err))
		return err->code;
	line->is_waiting = true;
	line->session_ms = forming->session_ms;
	return kc_write(line->conn, forming->buf.p, forming->buf.n, soon(), err);
}

static int start_join(struct lg_forming *forming, struct line *line, const struct lg_client *client, struct kt_err *err)
{
	return connect_line(forming, line, client->group, err) ? err->code : send_join(forming, line, client, err);
}

/* Returns the response's error code. Without a response in a moment, the line keeps waiting. */
static int read_join(struct lg_forming *forming, struct line *line, const struct lg_client *client, struct kt_err *err)
{
	struct lg_seat *seat = seat_of(forming, client);
	const struct kw_JoinGroupResponse *response;
	struct kt_err why = {0};
	const uint8_t *p;
	void *decoded;
	size_t n;

	if (kc_read_frame(line->conn, kc_now_ms() + JOIN_POLL_MS, &p, &n, &why) ||
	    kc_decode(KW_API_JoinGroup, line->version, p, n, &forming->scratch, NULL, &decoded, &why)) {
		if (why.code != KT_ETIMEOUT)
			kt_fail(err, why.code, "JoinGroup: %s", why.text);
		return 0;
	}
	response = decoded;
	line->is_waiting = false;
	seat->generation = response->generationId;
	if (response->errorCode == KW_ERR_NONE || response->errorCode == KW_ERR_MEMBER_ID_REQUIRED)
		seat->member = kw_str_dup(&forming->arena, response->memberId);
	if (response->errorCode == KW_ERR_NONE && kw_str_eq(response->leader, response->memberId))
		forming->leader = client;
	return response->errorCode;
}

/* Takes a response if there is one, and joins again where a client would. */
static void poll_join(struct lg_forming *forming, struct line *line, const struct lg_client *client, int64_t deadline,
		      struct kt_err *err)
{
	int code = read_join(forming, line, client, err);
	/* Another member may have shortened the timeout since this request was sent. */
	bool has_shorter_session = code == KW_ERR_INVALID_SESSION_TIMEOUT && (line->session_ms != forming->session_ms ||
									      lg_traffic_shorten(&forming->session_ms));

	if (code == KW_ERR_UNKNOWN_MEMBER_ID)
		seat_of(forming, client)->member = kw_str("");
	if (has_shorter_session || code == KW_ERR_MEMBER_ID_REQUIRED || code == KW_ERR_UNKNOWN_MEMBER_ID ||
	    code == KW_ERR_REBALANCE_IN_PROGRESS)
		send_join(forming, line, client, err);
	else if (should_retry(code, deadline))
		start_join(forming, line, client, err);
	else if (code)
		lg_rejected("JoinGroup", code, KW_NULL_STR, err);
}

/* Returns whether one of the first n lines has yet to be admitted, and there is time left for that. */
static bool is_joining(const struct lg_forming *forming, int n, int64_t deadline, struct kt_err *err)
{
	while (n > 0 && !forming->lines[n - 1].is_waiting)
		n--;
	if (n > 0 && (lg_stopped() || kc_thread_is_cancelled() || kc_now_ms() > deadline))
		kt_fail(err, KT_ETIMEOUT, "JoinGroup: the workload's groups did not form within %d s",
			LG_ADMIN_MS / 1000);
	return n > 0 && !err->code;
}

/* Synchronizes the first n members. The first is the leader, and sends the assignments. */
static int sync_members(struct lg_forming *forming, struct line *line, const struct lg_group *group, int n,
			struct kt_err *err)
{
	struct kw_SyncGroupRequest_SyncGroupRequestAssignment assignments[KW_WORKLOAD_MEMBERS] = {0};
	struct kw_arena *arena = &forming->scratch;

	for (int i = 0; i < n; i++) {
		assignments[i].memberId = seat_of(forming, &group->members[i])->member;
		assignments[i].assignment = lg_member_assignment(forming->traffic, &group->members[i], arena, err);
	}
	for (int i = 0; i < n && !err->code; i++) {
		const struct lg_client *member = &group->members[i];
		struct kw_SyncGroupRequest *request = lg_member_sync_request(member, *seat_of(forming, member), arena);
		const struct kw_SyncGroupResponse *response;

		if (!request)
			return kt_fail(err, KT_ENOMEM, "out of memory");
		request->assignments.v = assignments;
		request->assignments.n = i == 0 ? n : 0;
		response = lg_call(line->conn, KW_API_SyncGroup, -1, request, arena, err);
		if (response && response->errorCode)
			lg_rejected("SyncGroup", response->errorCode, KW_NULL_STR, err);
	}
	kw_arena_reset(arena);
	return err->code;
}

/* As in a client, a heartbeat tells an admitted member that the group is rebalancing again. */
static bool must_rejoin(struct lg_forming *forming, struct line *line, const struct lg_client *client,
			struct kt_err *err)
{
	struct kw_HeartbeatRequest request = {.groupId = kw_str(client->group->id),
					      .generationId = seat_of(forming, client)->generation,
					      .memberId = seat_of(forming, client)->member,
					      .groupInstanceId = KW_NULL_STR};
	const struct kw_HeartbeatResponse *response =
		lg_call(line->conn, KW_API_Heartbeat, -1, &request, &forming->scratch, err);

	return response && (response->errorCode == KW_ERR_REBALANCE_IN_PROGRESS ||
			    response->errorCode == KW_ERR_ILLEGAL_GENERATION);
}

/* The members before `first` are admitted already. A coordinator may need several rebalances to admit all, and may make
 * any of them the leader. */
static int admit_members(struct lg_forming *forming, const struct lg_group *group, int first, struct kt_err *err)
{
	const struct lg_client *members = group->members;
	struct line *lines = forming->lines;
	int64_t deadline = soon();

	forming->leader = members;
	for (int i = 0; i < group->nmembers && !err->code; i++)
		if (connect_line(forming, &lines[i], group, err) == 0 && i >= first)
			send_join(forming, &lines[i], &members[i], err);
	while (is_joining(forming, group->nmembers, deadline, err)) {
		for (int i = 0; i < group->nmembers && !err->code; i++)
			if (!lines[i].is_waiting && must_rejoin(forming, &lines[i], &members[i], err))
				send_join(forming, &lines[i], &members[i], err);
		for (int i = 0; i < group->nmembers && !err->code; i++)
			if (lines[i].is_waiting)
				poll_join(forming, &lines[i], &members[i], deadline, err);
	}
	struct kw_str leader = seat_of(forming, forming->leader)->member;

	seat_of(forming, forming->leader)->member = seat_of(forming, members)->member;
	seat_of(forming, members)->member = leader;
	return err->code ? err->code : sync_members(forming, lines, group, group->nmembers, err);
}

static int admit_leaders(struct lg_forming *forming, struct kt_err *err)
{
	int n = forming->ngroups;

	for (int g = 0; g < n && !err->code; g++)
		start_join(forming, &forming->lines[g], forming->groups[g]->members, err);
	for (int64_t deadline = soon(); is_joining(forming, n, deadline, err);)
		for (int g = 0; g < n && !err->code; g++)
			if (forming->lines[g].is_waiting)
				poll_join(forming, &forming->lines[g], forming->groups[g]->members, deadline, err);
	for (int g = 0; g < n && !err->code; g++)
		sync_members(forming, &forming->lines[g], forming->groups[g], 1, err);
	return err->code;
}

/* ---- forming ---- */

/* Takes over the groups that are not formed. NULL without memory. */
static struct lg_forming *begin_forming(struct lg_traffic *traffic)
{
	struct lg_forming *forming = calloc(1, sizeof *forming);

	if (!forming)
		return NULL;
	forming->traffic = traffic;
	forming->session_ms = traffic->session_ms;
	kw_arena_init(&forming->arena, 0);
	kw_arena_init(&forming->scratch, 0);
	forming->seats = kw_alloc(&forming->arena, (size_t)traffic->workload->clients * sizeof *forming->seats);
	if (!forming->seats)
		kt_fail(&forming->err, KT_ENOMEM, "out of memory");
	else
		kc_cluster_new(traffic->spec.bootstrap, LG_CLIENT_ID, traffic->spec.login, &forming->cluster,
			       &forming->err);
	for (int g = 0; g < traffic->workload->groups && !forming->err.code; g++) {
		struct lg_group *group = &traffic->groups[g];

		if (group->state != LG_GROUP_UNFORMED)
			continue;
		group->state = LG_GROUP_FORMING;
		forming->groups[forming->ngroups++] = group;
		for (int i = 0; i < group->nmembers; i++)
			*seat_of(forming, &group->members[i]) = lg_client_seat(&group->members[i]);
	}
	return forming;
}

/* The members keep their ids also after a failure, because the coordinator may wait for them. */
static void end_forming(struct lg_traffic *traffic, struct lg_forming *forming)
{
	for (int g = 0; g < forming->ngroups; g++) {
		struct lg_group *group = &traffic->groups[forming->groups[g] - traffic->groups];
		char *old[KW_WORKLOAD_MEMBERS];

		group->state = g < forming->nformed ? LG_GROUP_STABLE : LG_GROUP_UNFORMED;
		for (int i = 0; i < group->nmembers; i++) {
			struct lg_client *client = &group->members[i];
			const struct lg_seat *seat = seat_of(forming, client);

			old[i] = (char *)client->member.s;
			client->generation = seat->generation;
			client->member = seat->member.n > 0 ? kw_str(strndup(seat->member.s, (size_t)seat->member.n))
							    : (struct kw_str){0};
		}
		for (int i = 0; i < group->nmembers; i++)
			free(old[i]);
	}
	traffic->session_ms = forming->session_ms;
	for (int i = 0; i < LINES; i++)
		kc_free(forming->lines[i].conn);
	kc_cluster_free(forming->cluster);
	kw_buf_fini(&forming->buf);
	kw_arena_fini(&forming->arena);
	kw_arena_fini(&forming->scratch);
	free(forming);
}

/* A member that was passed over in one round gets its turn in the next, which is still within its session. */
static int64_t keep_alive_interval(const struct lg_traffic *traffic)
{
	return traffic->session_ms / 3 * LG_MS;
}

int lg_traffic_join(struct lg_traffic *traffic, struct kt_err *err)
{
	struct lg_forming *forming;

	traffic->session_ms = SESSION_MS;
	traffic->has_groups = true;
	forming = begin_forming(traffic);
	if (!forming)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (forming->err.code)
		kt_fail(err, forming->err.code, "%s", forming->err.text);
	else
		admit_leaders(forming, err);
	for (; forming->nformed < forming->ngroups && !err->code; forming->nformed++)
		if (forming->groups[forming->nformed]->nmembers > 1)
			admit_members(forming, forming->groups[forming->nformed], 1, err);
	end_forming(traffic, forming);
	traffic->kept_alive = traffic->workload->clients;
	traffic->keep_alive_at = lg_now() + keep_alive_interval(traffic);
	return err->code;
}

int lg_traffic_revive_groups(struct lg_traffic *traffic, struct kt_err *err)
{
	if (lg_now() < traffic->keep_alive_at || lg_traffic_delete_groups(traffic, soon(), err))
		return err->code;
	for (struct lg_group *group = traffic->groups; group < traffic->groups + traffic->workload->groups; group++) {
		group->state = LG_GROUP_UNFORMED;
		for (int i = 0; i < group->nmembers; i++) {
			free((char *)group->members[i].member.s);
			group->members[i].member = (struct kw_str){0};
		}
	}
	return lg_traffic_join(traffic, err);
}

const struct lg_group *lg_traffic_unstable_group(const struct lg_traffic *traffic)
{
	for (int g = 0; g < traffic->workload->groups; g++)
		if (traffic->groups[g].state != LG_GROUP_STABLE)
			return &traffic->groups[g];
	return NULL;
}

/* Clients that repeat rebalances keep their sessions that way, and a Heartbeat could name an old generation. */
struct lg_client *lg_groups_idle_member(struct lg_traffic *traffic)
{
	const struct lg_cycle_class *rebalances = &traffic->workload->rebalances;

	while (traffic->kept_alive < traffic->workload->clients - (rebalances->share > 0 ? rebalances->clients : 0)) {
		struct lg_client *client = &traffic->clients[traffic->kept_alive++];

		if (client->group && !client->has_beaten)
			return client;
		client->has_beaten = false;
	}
	return NULL;
}

static void form_again(void *arg)
{
	struct lg_forming *forming = arg;

	while (forming->nformed < forming->ngroups &&
	       admit_members(forming, forming->groups[forming->nformed], 0, &forming->err) == 0)
		forming->nformed++;
}

void lg_group_dissolve(struct lg_traffic *traffic, struct lg_group *group)
{
	if (group->state != LG_GROUP_STABLE)
		return;
	group->state = LG_GROUP_UNFORMED;
	if (!traffic->form_at)
		traffic->form_at = lg_now();
}

bool lg_groups_tick(struct lg_traffic *traffic, int64_t now)
{
	struct lg_forming *forming = traffic->forming;

	if (traffic->load && now >= traffic->keep_alive_at) {
		traffic->kept_alive = 0;
		traffic->keep_alive_at = now + keep_alive_interval(traffic);
	}
	if (forming && lg_task_is_done(&forming->task, 0)) {
		if (forming->err.code) {
			traffic->form_at = now + FORM_PAUSE;
			traffic->forming_failure = forming->err;
		}
		lg_groups_stop(traffic);
		return true;
	}
	if (forming || !traffic->form_at || now < traffic->form_at)
		return false;
	forming = traffic->forming = begin_forming(traffic);
	if (forming) {
		traffic->form_at = 0;
		lg_task_start(&forming->task, form_again, forming, &forming->err);
	}
	return false;
}

void lg_groups_stop(struct lg_traffic *traffic)
{
	if (!traffic->forming)
		return;
	lg_task_end(&traffic->forming->task);
	end_forming(traffic, traffic->forming);
	traffic->forming = NULL;
}

int lg_traffic_delete_groups(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err)
{
	struct kt_err why = {0};

	for (int g = 0; traffic->has_groups && g < traffic->workload->groups && (!why.code || why.code == KT_EPEER);
	     g++) {
		const struct lg_group *group = &traffic->groups[g];
		struct kw_str members[KW_WORKLOAD_MEMBERS];

		for (int i = 0; i < group->nmembers; i++)
			members[i] = group->members[i].member;
		lg_group_delete(traffic->spec.bootstrap, traffic->spec.login,
				&(struct lg_doomed_group){group->id, members, group->nmembers, false}, deadline, &why);
	}
	return why.code ? kt_fail(err, why.code, "%s", why.text) : err->code;
}
