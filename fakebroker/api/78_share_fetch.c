/* ShareFetch (78): applies acknowledgements, waits for minBytes as long as maxWaitMs, and acquires records. */
#include <sys/param.h>

#include "fakebroker/api/leader_hint.h"
#include "fakebroker/api/share.h"
#include "fakebroker/group/share_sessions.h"
#include "fakebroker/request/results.h"

enum { BATCH_OPTIMIZED = 0, RECORD_LIMIT = 1, MAX_SESSION_PARTITIONS = 10000 };

typedef struct kw_ShareFetchRequest_FetchTopic fetch_topic;
typedef struct kw_ShareFetchRequest_FetchPartition fetch_partition;
typedef struct kw_ShareFetchResponse_PartitionData partition_data;

/* A partition to read. */
struct source {
	struct kw_uuid topic;
	partition_data *out;
};

/* Kept while the request waits. */
struct share_fetch {
	struct fb_share_request request;
	struct fb_partition_set named;	 /* by the client in this request */
	struct fb_partition_set session; /* the session's partitions after this request */
	struct source *sources;
	uint32_t nsources, rotation;
	int64_t max_bytes;
};

/* ---- expanding the request ---- */

static bool list_named(const struct kw_ShareFetchRequest *body, struct fb_partition_set *named, struct kw_arena *arena)
{
	size_t total = 0;

	for (int32_t t = 0; t < body->topics.n; t++)
		total += (size_t)body->topics.v[t].partitions.n;
	if (!fb_set_init(named, total, arena))
		return false;
	for (int32_t t = 0; t < body->topics.n; t++)
		for (int32_t p = 0; p < body->topics.v[t].partitions.n; p++)
			fb_set_add(named, body->topics.v[t].topicId, &body->topics.v[t].partitions.v[p].partitionIndex,
				   1);
	fb_set_sort(named);
	return true;
}

static void remove_forgotten(const struct kw_ShareFetchRequest *body, struct fb_partition_set *set,
			     struct kw_arena *arena)
{
	const struct kw_ShareFetchRequest_ForgottenTopic *topics = body->forgottenTopicsData.v;
	struct fb_partition_set forgotten;
	size_t total = 0;
	int32_t kept = 0;

	for (int32_t t = 0; t < body->forgottenTopicsData.n; t++)
		total += (size_t)topics[t].partitions.n;
	if (!fb_set_init(&forgotten, total, arena))
		return;
	for (int32_t t = 0; t < body->forgottenTopicsData.n; t++)
		fb_set_add(&forgotten, topics[t].topicId, topics[t].partitions.v, topics[t].partitions.n);
	fb_set_sort(&forgotten);
	for (int32_t i = 0; i < set->n; i++)
		if (!fb_set_find(&forgotten, &set->v[i]))
			set->v[kept++] = set->v[i];
	set->n = kept;
}

static void list_session(struct fb_request *req, struct share_fetch *f)
{
	const struct kw_ShareFetchRequest *body = req->body;
	struct fb_group_call call = fb_group_begin(req);
	const struct fb_share_session *session = fb_share_session_find(&call, body->groupId, body->memberId);

	if (session)
		f->session = fb_set_union(&session->partitions, &f->named, &req->arena);
	fb_group_end(req);
	remove_forgotten(body, &f->session, &req->arena);
}

/* A copy of the body that names each partition of `all` once, with its acknowledgements. NULL without memory. */
static struct kw_ShareFetchRequest *with_partitions(const struct kw_ShareFetchRequest *body,
						    const struct fb_partition_set *all, struct kw_arena *arena)
{
	int32_t ntopics;
	const struct fb_topic_run *runs = fb_set_runs(all, arena, &ntopics);
	struct kw_ShareFetchRequest *copy = kw_alloc(arena, sizeof *copy);
	fetch_topic *topics = kw_alloc(arena, (size_t)ntopics * sizeof *topics);
	fetch_partition *partitions = kw_alloc(arena, (size_t)all->n * sizeof *partitions);

	if (arena->failed)
		return NULL;
	for (int32_t i = 0; i < all->n; i++)
		partitions[i].partitionIndex = all->v[i].index;
	for (int32_t t = 0; t < body->topics.n; t++) {
		for (int32_t p = 0; p < body->topics.v[t].partitions.n; p++) {
			const fetch_partition *given = &body->topics.v[t].partitions.v[p];
			const struct fb_partition_id id = {.topic = body->topics.v[t].topicId,
							   .index = given->partitionIndex};

			partitions[fb_set_find(all, &id) - all->v] = *given;
		}
	}
	for (int32_t t = 0; t < ntopics; t++) {
		topics[t] = (fetch_topic){.topicId = runs[t].topic, .partitions = {partitions, runs[t].n}};
		partitions += runs[t].n;
	}
	*copy = *body;
	copy->topics.v = topics;
	copy->topics.n = ntopics;
	return copy;
}

bool fb_share_fetch_expand(struct fb_request *req)
{
	const struct kw_ShareFetchRequest *body = req->body;
	struct share_fetch *f = kw_alloc(&req->arena, sizeof *f);
	struct fb_partition_set all;

	if (!f || !list_named(body, &f->named, &req->arena))
		return false;
	if (body->shareSessionEpoch == FB_SHARE_SESSION_OPEN)
		f->session = f->named;
	else if (body->shareSessionEpoch > 0 && body->groupId.n >= 0 && body->memberId.n >= 0)
		list_session(req, f);
	all = fb_set_union(&f->named, &f->session, &req->arena);
	body = with_partitions(body, &all, &req->arena);
	if (!body)
		return false;
	req->body = body;
	req->kept = f;
	return true;
}

/* ---- the session and the acknowledgements ---- */

static int16_t enter_session(struct share_fetch *f, struct fb_share_session **session)
{
	struct fb_request *req = f->request.req;
	const struct kw_ShareFetchRequest *body = req->body;

	if (body->isRenewAck && (body->maxBytes || body->minBytes || body->maxRecords || body->maxWaitMs))
		return KW_ERR_INVALID_REQUEST;
	if (body->shareSessionEpoch != FB_SHARE_SESSION_OPEN) {
		*session = fb_share_session_find(&f->request.call, body->groupId, body->memberId);
		return fb_share_session_continue(*session, body->shareSessionEpoch);
	}
	if (fb_share_fetch_acknowledges(body))
		return KW_ERR_INVALID_REQUEST;
	if (!fb_session_set_share_group(req->session, body->groupId))
		return KW_ERR_UNKNOWN_SERVER_ERROR;
	return fb_share_session_open(&f->request.call, body->groupId, body->memberId, fb_conn_id(req->conn), session);
}

static void acknowledge(struct share_fetch *f, struct kw_uuid topic, const fetch_partition *partition,
			partition_data *out)
{
	const struct kw_ShareFetchRequest_AcknowledgementBatch *batch = partition->acknowledgementBatches.v;
	int32_t n = partition->acknowledgementBatches.n;
	struct fb_share_ack *acks = kw_alloc(f->request.call.arena, (size_t)n * sizeof *acks);

	if (!acks)
		return;
	for (int32_t i = 0; i < n; i++, batch++)
		acks[i] = (struct fb_share_ack){batch->firstOffset, batch->lastOffset, batch->acknowledgeTypes.v,
						batch->acknowledgeTypes.n};
	out->acknowledgeErrorCode = fb_share_request_acknowledge(&f->request, topic, out->partitionIndex, acks, n);
	out->acknowledgeErrorMessage = kw_str(f->request.call.message);
}

static void begin_topic(struct share_fetch *f, const fetch_topic *topic,
			struct kw_ShareFetchResponse_ShareFetchableTopicResponse *result)
{
	result->topicId = topic->topicId;
	if (!FB_RESPONSE_ARRAY(f->request.req, result->partitions, kw_ShareFetchResponse_PartitionData_struct,
			       topic->partitions.n))
		return;
	for (int32_t p = 0; p < topic->partitions.n; p++) {
		const fetch_partition *partition = &topic->partitions.v[p];
		const struct fb_partition_id id = {.topic = topic->topicId, .index = partition->partitionIndex};
		partition_data *out = &result->partitions.v[p];

		out->partitionIndex = id.index;
		out->records.n = 0;
		if (partition->acknowledgementBatches.n > 0)
			acknowledge(f, id.topic, partition, out);
		if (!f->request.renews && fb_set_find(&f->session, &id))
			f->sources[f->nsources++] = (struct source){id.topic, out};
	}
}

/* Done once, however often the request is retried. Under the groups' lock. */
static int16_t begin(struct share_fetch *f)
{
	struct fb_request *req = f->request.req;
	const struct kw_ShareFetchRequest *body = req->body;
	struct kw_ShareFetchResponse *response = req->response;
	struct fb_groups *groups = f->request.call.groups;
	struct fb_share_session *session;
	int16_t error = fb_share_request_check(&f->request);

	if (!error)
		error = enter_session(f, &session);
	if (error)
		return error;
	/* Kafka has no error code of its own for this. */
	if (body->shareAcquireMode != BATCH_OPTIMIZED && body->shareAcquireMode != RECORD_LIMIT)
		return KW_ERR_UNKNOWN_SERVER_ERROR;
	if (body->shareSessionEpoch != FB_SHARE_SESSION_CLOSE && !fb_set_equal(&session->partitions, &f->session) &&
	    (f->session.n > MAX_SESSION_PARTITIONS ||
	     !fb_set_store(&groups->memory, &session->partitions, &f->session))) {
		fb_share_session_close(groups, session);
		return KW_ERR_SHARE_SESSION_LIMIT_REACHED;
	}
	f->rotation = session->fetches++;
	f->max_bytes = MIN(body->maxBytes, fb_group_config(&f->request.call, "fetch.max.bytes", 0));
	f->sources = kw_alloc(&req->arena, (size_t)f->session.n * sizeof *f->sources);
	response->acquisitionLockTimeoutMs = f->request.settings.lock_ms;
	if (f->sources && FB_RESPONSE_ARRAY(req, response->responses,
					    kw_ShareFetchResponse_ShareFetchableTopicResponse_struct, body->topics.n))
		for (int32_t t = 0; t < body->topics.n; t++)
			begin_topic(f, &body->topics.v[t], &response->responses.v[t]);
	if (body->shareSessionEpoch == FB_SHARE_SESSION_CLOSE)
		fb_share_session_close(groups, session);
	return 0;
}

/* ---- reading ---- */

/* Sets or clears the source's error. NULL if the partition does not exist. */
static struct fb_partition *find_partition(const struct share_fetch *f, const struct source *source)
{
	const struct fb_partition *partition;

	source->out->errorCode =
		fb_group_resolve(f->request.req, &source->topic, KW_NULL_STR, source->out->partitionIndex, &partition);
	source->out->errorMessage = KW_NULL_STR;
	return (struct fb_partition *)partition;
}

static void unlock_source(const struct share_fetch *f, struct fb_partition *partition)
{
	fb_groups_unlock(f->request.call.groups);
	pthread_mutex_unlock(&partition->lock);
}

/* Locks the partition and the groups. NULL, without the locks, if the source has an error or nothing is wanted. */
static struct fb_share_partition *lock_source(const struct share_fetch *f, const struct source *source)
{
	const struct kw_ShareFetchRequest *body = f->request.req->body;
	const struct fb_group_call *call = &f->request.call;
	struct fb_partition *partition = find_partition(f, source);
	struct fb_share_partition *share;

	if (!partition || body->maxRecords <= 0 || f->max_bytes <= 0)
		return NULL;
	if (partition->leader != call->node) {
		source->out->errorCode = KW_ERR_NOT_LEADER_OR_FOLLOWER;
		return NULL;
	}
	pthread_mutex_lock(&partition->lock);
	fb_groups_lock(call->groups);
	share = fb_share_find(fb_group_find(call->groups, body->groupId), partition);
	if (!share) {
		unlock_source(f, partition);
		source->out->errorCode = KW_ERR_UNKNOWN_SERVER_ERROR;
		source->out->errorMessage = kw_str("Read operation on uninitialized share partition not allowed.");
		return NULL;
	}
	share->settings = f->request.settings;
	fb_share_load(call, share);
	return share;
}

static bool is_ready(const struct share_fetch *f)
{
	const struct kw_ShareFetchRequest *body = f->request.req->body;
	int64_t missing = MIN(body->minBytes, f->max_bytes);
	bool readable = false;

	for (uint32_t i = 0; i < f->nsources && missing > 0; i++) {
		struct fb_share_partition *share = lock_source(f, &f->sources[i]);

		if (share) {
			missing -= fb_share_available(share, missing);
			readable = true;
			unlock_source(f, share->partition);
		} else if (f->sources[i].out->errorCode == KW_ERR_NOT_LEADER_OR_FOLLOWER) {
			return true;
		}
	}
	return missing <= 0 || !readable;
}

/* A client that gets no session waits too, so that it does not retry at once. */
static bool must_wait(const struct share_fetch *f, int16_t error)
{
	struct fb_request *req = f->request.req;
	const struct kw_ShareFetchRequest *body = req->body;
	bool throttled = error == KW_ERR_SHARE_SESSION_LIMIT_REACHED;

	if (req->expired || req->immediate || body->maxWaitMs <= 0 || (!throttled && is_ready(f)))
		return false;
	if (req->waited)
		return true;
	req->waited = true;
	fb_conn_wait(req->conn, body->maxWaitMs);
	for (uint32_t i = 0; i < f->nsources; i++) {
		const struct fb_partition *partition = find_partition(f, &f->sources[i]);

		if (partition && !fb_conn_watch(req->conn, partition))
			return false;
	}
	return throttled || !is_ready(f); /* a change before the watches began has woken nobody */
}

/* KIP-951: the client can go to the new leader without asking for metadata. */
static void name_leader(struct fb_request *req, const struct source *source)
{
	struct kw_ShareFetchResponse *response = req->response;
	const struct fb_partition *partition =
		fb_topic_partition(fb_topic_find_id(req->cluster, source->topic), source->out->partitionIndex);

	source->out->currentLeader.leaderId = partition->leader;
	source->out->currentLeader.leaderEpoch = partition->leaderEpoch;
	FB_ADD_ENDPOINT(req, response->nodeEndpoints, partition->leader);
}

/* Lowers the demand by what it acquires. False without memory. */
static bool read_source(const struct share_fetch *f, const struct source *source, struct fb_share_demand *demand)
{
	struct fb_share_partition *share = lock_source(f, source);
	struct fb_request *req = f->request.req;
	struct fb_share_acquired acquired;
	struct fb_read read = {0};
	int code = 0;

	if (source->out->errorCode == KW_ERR_NOT_LEADER_OR_FOLLOWER)
		name_leader(req, source);
	if (!share)
		return true;
	source->out->errorCode = fb_share_acquire(&f->request.call, share, demand, &acquired);
	if (acquired.n > 0)
		code = fb_log_read(&share->partition->log, acquired.v[0].firstOffset,
				   acquired.v[acquired.n - 1].lastOffset + 1, SIZE_MAX, true, &req->arena, &read);
	unlock_source(f, share->partition);
	source->out->records = read.records;
	source->out->acquiredRecords.v = acquired.v;
	source->out->acquiredRecords.n = acquired.n;
	demand->max_records -= acquired.records;
	demand->min_one &= acquired.n == 0;
	return code == 0 && fb_request_keep_take(req, read.frames, read.nframes) == 0;
}

/* Another connection may close the session while the request waits. Nothing would release what it acquired then. */
static bool has_lost_session(const struct share_fetch *f)
{
	const struct fb_share_request *request = &f->request;
	bool lost;

	if (f->nsources == 0)
		return false;
	fb_groups_lock(request->call.groups);
	lost = !fb_share_session_find(&request->call, request->group_id, request->member_id);
	fb_groups_unlock(request->call.groups);
	return lost;
}

static bool read_sources(const struct share_fetch *f)
{
	const struct kw_ShareFetchRequest *body = f->request.req->body;
	struct fb_share_demand demand = {
		.member = body->memberId,
		.max_records = has_lost_session(f) ? 0 : body->maxRecords,
		.max_bytes = f->max_bytes / MAX(f->nsources, 1),
		.batch_size = body->batchSize,
		.strict = body->shareAcquireMode == RECORD_LIMIT,
		.min_one = true,
	};

	for (uint32_t i = 0; i < f->nsources; i++)
		if (!read_source(f, &f->sources[((uint64_t)f->rotation + i) % f->nsources], &demand))
			return false;
	return true;
}

/* A partition that the client did not name appears only with records or an error. */
static void drop_idle_partitions(const struct share_fetch *f, struct kw_ShareFetchResponse *response)
{
	int32_t ntopics = 0;

	for (int32_t t = 0; t < response->responses.n; t++) {
		struct kw_ShareFetchResponse_ShareFetchableTopicResponse topic = response->responses.v[t];
		int32_t kept = 0;

		for (int32_t p = 0; p < topic.partitions.n; p++) {
			const partition_data *data = &topic.partitions.v[p];
			const struct fb_partition_id id = {.topic = topic.topicId, .index = data->partitionIndex};

			if (data->errorCode || data->acquiredRecords.n > 0 || fb_set_find(&f->named, &id))
				topic.partitions.v[kept++] = *data;
		}
		topic.partitions.n = kept;
		if (kept > 0)
			response->responses.v[ntopics++] = topic;
	}
	response->responses.n = ntopics;
}

enum fb_outcome fb_share_fetch(struct fb_request *req)
{
	const struct kw_ShareFetchRequest *body = req->body;
	struct kw_ShareFetchResponse *response = req->response;
	struct share_fetch *f = req->kept;
	enum fb_outcome outcome = FB_WAIT;

	if (!f->request.req) {
		f->request = (struct fb_share_request){.req = req,
						       .call = fb_group_begin(req),
						       .group_id = body->groupId,
						       .member_id = body->memberId,
						       .renews = body->isRenewAck};
		response->errorCode = begin(f);
		if (fb_group_end(req) == FB_CLOSE)
			return FB_CLOSE;
	}
	pthread_rwlock_rdlock(&req->cluster->lock);
	if (!must_wait(f, response->errorCode))
		outcome = read_sources(f) && !req->arena.failed ? FB_REPLY : FB_CLOSE;
	pthread_rwlock_unlock(&req->cluster->lock);
	if (outcome == FB_REPLY) {
		drop_idle_partitions(f, response);
		fb_request_list_traffic(req);
	}
	return outcome;
}
