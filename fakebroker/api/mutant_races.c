/* Mutants of a broker whose storage is slow, and which goes wrong when another request arrives during a write.
 *
 * A write waits for STORE_MS before its handler runs, and holds a slot that is chosen by its partition or group. If two
 * keys share a slot, the bug may not show, but it never shows for the wrong key. */
#include "fakebroker/api/mutant_handlers.h"
#include "fakebroker/base/hash.h"
#include "lib/wire/constants.h"
#include "lib/wire/errors.h"

enum { STORE_MS = 30, NS_PER_MS = 1000000, NSLOTS = 1021, ACKS_ALL = -1 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct slot {
	uint64_t key;
	int64_t started_ns; /* of the write */
} slots[NSLOTS];

static int64_t time_left_ns(int64_t started_ns)
{
	return started_ns + (int64_t)STORE_MS * NS_PER_MS - fb_now_ns();
}

/* Whether another request is writing to the key. If not, a request that `writes` takes the slot. */
static bool meets_write(const struct fb_request *req, uint64_t key, bool writes)
{
	struct slot *slot = &slots[key % NSLOTS];
	bool meets;

	pthread_mutex_lock(&lock);
	meets = slot->key == key && slot->started_ns != req->started_ns && time_left_ns(slot->started_ns) > 0;
	if (writes && !meets)
		*slot = (struct slot){key, req->started_ns};
	pthread_mutex_unlock(&lock);
	return meets;
}

static enum fb_outcome store_slowly(struct fb_request *req, fb_handler *handler)
{
	int64_t left = time_left_ns(req->started_ns);

	if (left <= 0)
		return fb_request_lead(req, handler);
	fb_conn_wait(req->conn, left / NS_PER_MS + 1);
	return FB_WAIT;
}

enum fb_outcome fb_mutant_lose_commit(struct fb_request *req, fb_handler *handler)
{
	const struct kw_OffsetCommitRequest *body = req->body;
	unsigned key;

	HASH_VALUE(body->groupId.s, (unsigned)body->groupId.n, key);
	if (meets_write(req, key, true))
		return fb_request_fail(req, KW_ERR_NONE, NULL);
	return store_slowly(req, handler);
}

static uint64_t partition_key(struct fb_cluster *cluster, struct kw_str name, struct kw_uuid id, int32_t index)
{
	struct fb_topic *topic;
	uint64_t key;

	pthread_rwlock_rdlock(&cluster->lock);
	topic = name.n > 0 ? fb_topic_find(cluster, name) : fb_topic_find_id(cluster, id);
	key = (uintptr_t)(topic ? fb_topic_partition(topic, index) : NULL);
	pthread_rwlock_unlock(&cluster->lock);
	return key;
}

static enum fb_outcome produce_slowly(struct fb_request *req, fb_handler *handler)
{
	const struct kw_ProduceRequest *body = req->body;
	const struct kw_ProduceRequest_TopicProduceData *topic = body->topicData.v;

	if (body->acks != ACKS_ALL || body->topicData.n <= 0 || topic->partitionData.n <= 0)
		return fb_request_lead(req, handler);
	meets_write(req, partition_key(req->cluster, topic->name, topic->topicId, topic->partitionData.v->index), true);
	return store_slowly(req, handler);
}

static void count_pending_write(struct fb_request *req)
{
	const struct kw_ListOffsetsRequest *body = req->body;
	struct kw_ListOffsetsResponse *response = req->response;
	struct kw_ListOffsetsResponse_ListOffsetsPartitionResponse *result;

	if (body->topics.n != 1 || body->topics.v->partitions.n != 1 ||
	    body->topics.v->partitions.v->timestamp != KW_LATEST_TIMESTAMP || body->isolationLevel != 0 ||
	    response->topics.n != 1 || response->topics.v->partitions.n != 1)
		return;
	result = response->topics.v->partitions.v;
	if (!result->errorCode)
		result->offset += meets_write(
			req,
			partition_key(req->cluster, body->topics.v->name, (struct kw_uuid){0}, result->partitionIndex),
			false);
}

enum fb_outcome fb_mutant_latest_ahead(struct fb_request *req, fb_handler *handler)
{
	enum fb_outcome outcome;

	if (req->api->key == KW_API_Produce)
		return produce_slowly(req, handler);
	outcome = fb_request_lead(req, handler);
	if (outcome == FB_REPLY)
		count_pending_write(req);
	return outcome;
}
