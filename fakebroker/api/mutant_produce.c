/* The mutants of Produce. They rewrite the request before the handler, or the response after it. */
#include "fakebroker/api/mutant_handlers.h"
#include "fakebroker/base/mutants.h"
#include "fakebroker/log/mutant_verdict.h"
#include "lib/wire/errors.h"

typedef struct kw_ProduceRequest_TopicProduceData request_topic;
typedef struct kw_ProduceRequest_PartitionProduceData request_partition;
typedef struct kw_ProduceResponse_TopicProduceResponse response_topic;

enum { FIRST_VERSION_WITH_IDS = 13 };

/* -1 if there is no such topic. */
static int32_t count_partitions(const struct fb_request *req, struct kw_str name, struct kw_uuid id)
{
	const struct fb_topic *topic;
	int32_t n;

	pthread_rwlock_rdlock(&req->cluster->lock);
	topic = req->version >= FIRST_VERSION_WITH_IDS ? fb_topic_find_id(req->cluster, id)
						       : fb_topic_find(req->cluster, name);
	n = topic ? topic->npartitions : -1;
	pthread_rwlock_unlock(&req->cluster->lock);
	return n;
}

static bool is_same_topic(const request_topic *topic, struct kw_str name, struct kw_uuid id)
{
	return kw_str_eq(topic->name, name) && kw_uuid_eq(topic->topicId, id);
}

/* ---- the request ---- */

static bool is_well_formed(struct fb_request *req, const request_partition *partition)
{
	struct kw_verdict verdict;
	bool whole;

	kw_verdict_init(&verdict);
	return kw_verdict_shape(req->version, &partition->records, &req->arena, &verdict, &whole);
}

/* Two entries name the same partition. The handler appends the later one, and reports a malformed one. */
static void mutate_duplicates(struct fb_request *req, request_partition *earlier, request_partition *later)
{
	bool earlier_good = is_well_formed(req, earlier), later_good = is_well_formed(req, later);

	if (earlier_good && fb_mutant(later_good ? FB_M_FIRST_TWIN_APPENDED : FB_M_WRONG_TWIN_UNTOLD))
		later->records = earlier->records;
	if (!earlier_good && later_good && fb_mutant(FB_M_WRONG_TWIN_UNTOLD))
		earlier->records = later->records;
}

static void mutate_partition(struct fb_request *req, request_topic *topic, request_partition *partition)
{
	const struct kw_ProduceRequest *body = req->body;

	if (fb_mutant(FB_M_PARTITION_ANY) &&
	    (partition->index < 0 || partition->index >= count_partitions(req, topic->name, topic->topicId)) &&
	    count_partitions(req, topic->name, topic->topicId) > 0)
		partition->index = 0;
	if (!fb_mutant(FB_M_FIRST_TWIN_APPENDED) && !fb_mutant(FB_M_WRONG_TWIN_UNTOLD))
		return;
	for (const request_topic *other = body->topicData.v; other <= topic; other++)
		for (int32_t i = 0; i < other->partitionData.n && &other->partitionData.v[i] != partition; i++)
			if (is_same_topic(other, topic->name, topic->topicId) &&
			    other->partitionData.v[i].index == partition->index)
				mutate_duplicates(req, &other->partitionData.v[i], partition);
}

/* ---- the response ---- */

static void mutate_errors(struct fb_request *req)
{
	struct kw_ProduceResponse *response = req->response;
	int16_t error = KW_ERR_NONE;

	for (int32_t t = 0; t < response->responses.n; t++) {
		const response_topic *topic = &response->responses.v[t];

		for (int32_t i = 0; i < topic->partitionResponses.n; i++) {
			int16_t *code = &topic->partitionResponses.v[i].errorCode;

			if (fb_mutant(FB_M_UNKNOWN_TOPIC_CODE) &&
			    (*code == KW_ERR_UNKNOWN_TOPIC_ID || *code == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION) &&
			    count_partitions(req, topic->name, topic->topicId) < 0)
				*code = KW_ERR_INVALID_TOPIC_EXCEPTION;
			if (*code)
				error = *code;
		}
	}
	for (int32_t t = 0; t < response->responses.n && fb_mutant(FB_M_REFUSAL_SPREADS); t++)
		for (int32_t i = 0; i < response->responses.v[t].partitionResponses.n; i++)
			if (!response->responses.v[t].partitionResponses.v[i].errorCode)
				response->responses.v[t].partitionResponses.v[i].errorCode = error;
}

/* The handler has made room for an entry for each topic of the request. */
static void add_topics(struct fb_request *req)
{
	const struct kw_ProduceRequest *body = req->body;
	struct kw_ProduceResponse *response = req->response;

	for (int32_t t = 0; t < body->topicData.n && response->responses.n < body->topicData.n; t++) {
		const request_topic *topic = &body->topicData.v[t];
		bool repeated = false;

		for (int32_t i = 0; i < t; i++)
			repeated |= is_same_topic(&body->topicData.v[i], topic->name, topic->topicId);
		if (topic->partitionData.n > 0 ? repeated && fb_mutant(FB_M_TOPIC_ANSWERED_TWICE)
					       : !repeated && fb_mutant(FB_M_EMPTY_TOPIC_ANSWERED))
			response->responses.v[response->responses.n++] =
				(response_topic){.name = topic->name, .topicId = topic->topicId};
	}
}

static enum fb_outcome mutate_acks(struct fb_request *req, enum fb_outcome outcome)
{
	int16_t acks = ((const struct kw_ProduceRequest *)req->body)->acks;

	if (acks == 0 && outcome == FB_CLOSE && fb_mutant(FB_M_ACKS_ZERO_STAYS_OPEN))
		return FB_SILENT;
	if (acks != 1 || outcome != FB_REPLY)
		return outcome;
	req->twice = fb_mutant(FB_M_ACKS_ONE_ANSWERED_TWICE);
	return fb_mutant(FB_M_ACKS_ONE_SILENT) ? FB_SILENT : FB_REPLY;
}

enum fb_outcome fb_mutant_produce(struct fb_request *req, fb_handler *handler)
{
	const struct kw_ProduceRequest *body = req->body;
	enum fb_outcome outcome;

	if (body->acks == 0 && fb_mutant(FB_M_ACKS_ZERO_DROPPED))
		return FB_SILENT;
	fb_mutant_sets(body, &req->arena);
	for (int32_t t = 0; t < body->topicData.n; t++)
		for (int32_t i = 0; i < body->topicData.v[t].partitionData.n; i++)
			mutate_partition(req, &body->topicData.v[t], &body->topicData.v[t].partitionData.v[i]);
	outcome = fb_request_lead(req, handler);
	if (outcome == FB_REPLY) {
		mutate_errors(req);
		add_topics(req);
	}
	return mutate_acks(req, outcome);
}
