#include "fakebroker/proxy/validate.h"

#include "fakebroker/api/produce.h"
#include "fakebroker/base/hash.h"
#include "fakebroker/cluster/log_line.h"
#include "lib/config/twins.h"
#include "fakebroker/proxy/state.h"
#include "fakebroker/proxy/topics.h"
#include "fakebroker/request/results.h"
#include "fakebroker/request/targets.h"
#include "fakebroker/rules/inject.h"
#include "lib/wire/errors.h"

typedef struct kw_ProduceRequest_TopicProduceData topic_data;
typedef struct kw_ProduceRequest_PartitionProduceData partition_data;

/* The list is in request order. */
struct fb_rejected {
	struct fb_rejected *prev, *next;
	const topic_data *topic;
	const partition_data *partition;
	struct kw_verdict verdict;
};

/* Limits on sizes, keys and timestamps are left to the upstream broker, which knows the topic's configuration. */
static const struct kw_topic_conf unlimited = {
	.maxMessageBytes = INT32_MAX,
	.segmentBytes = INT32_MAX,
	.compression = -1,
	.beforeMaxMs = INT64_MAX,
	.afterMaxMs = INT64_MAX,
	.maxDecompressedMessageBytes = -1,
};

/* An entry without a record, so that the producer of a malformed batch can be found too. */
static void keep_malformed(const struct fb_append *append, const struct kw_verdict *verdict)
{
	const struct fb_batch_place place = {.topic = append->topic,
					     .partition = append->partition,
					     .principal = append->principal,
					     .address = append->address};
	const struct kw_record none = {.key.n = -1, .value.n = -1};
	struct fb_rejection rejection = {.error = verdict->errorCode, .validator = ""};

	snprintf(rejection.text, sizeof rejection.text, "%s", verdict->reason ? verdict->reason : "malformed batch");
	fb_refused_add(append->refused, &place, append->clientId, append->now, -1, &none, &rejection);
}

/* A malformed batch is rejected here too: a more lenient broker would store records that no validator has seen. */
static void check_batch(struct fb_request *req, const char *topic, struct fb_chain *chain,
			const struct fb_reject *reject, const partition_data *data, struct kw_verdict *verdict)
{
	static struct fb_log unknown_log = {.logStartOffset = -1};
	bool audit = req->cluster->proxy->opts.audit, whole = false;
	struct kw_meters meters = {0};
	struct kw_append_plan *plan;
	const struct fb_append append = {
		.log = &unknown_log,
		.topic = topic,
		.partition = data->index,
		.conf = &unlimited,
		.chain = req->dry_run ? NULL : chain,
		.reject = req->dry_run ? NULL : reject,
		.refused = req->cluster->refused,
		.clientId = req->header->clientId,
		.principal = req->session->principal.data,
		.address = req->session->address.data,
		.meters = &meters,
		.now = fb_cluster_now(req->cluster),
		.old = req->version <= KW_OLD_PRODUCE,
		.inflated = fb_conn_scratch(req->conn),
	};

	if (kw_verdict_shape(req->version, &data->records, &req->arena, verdict, &whole) &&
	    fb_verdict_check(&append, &data->records, &req->arena, &plan, verdict))
		return;
	if (req->dry_run)
		return;
	if (verdict->rule != KW_R_RECORDS && verdict->rule != KW_R_TIMESTAMPS && verdict->errorCode != FB_ERR_UNCHECKED)
		keep_malformed(&append, verdict);
	fb_produce_add_meters(req->cluster, &meters);
	pthread_mutex_lock(&req->cluster->proxy->lock);
	fb_rejections_add(&req->cluster->proxy->rejections, topic, append.clientId, verdict);
	pthread_mutex_unlock(&req->cluster->proxy->lock);
	fb_log_line(KASSAY_INFO, "%s-%d: %s a batch from %s at %s: %s", topic, data->index,
		    audit ? "would reject" : "rejected", req->session->principal.data, fb_conn_address(req->conn),
		    verdict->reason ? verdict->reason : kw_error_name(verdict->errorCode));
}

/* Appends each batch that was checked, whatever its verdict. */
static void check_topic(struct fb_request *req, const topic_data *topic, struct fb_rejected **checked)
{
	struct fb_chain *chain;
	const char *name;
	int16_t error = fb_topics_chain(req, topic, &chain, &name);

	if (!chain && req->injection)
		name = fb_target_topic_of(req, &kw_ProduceRequest_TopicProduceData_struct, topic);
	for (int32_t i = 0; (name || error) && i < topic->partitionData.n; i++) {
		const struct fb_reject *reject =
			name && req->injection ? fb_injection_reject(req, name, topic->partitionData.v[i].index) : NULL;
		struct fb_rejected *batch = kw_alloc(&req->arena, sizeof *batch);

		if (!batch)
			break;
		*batch = (struct fb_rejected){.topic = topic, .partition = &topic->partitionData.v[i]};
		kw_verdict_init(&batch->verdict);
		batch->verdict.errorCode = error;
		if (chain || reject || (name && req->dry_run))
			check_batch(req, name, chain, reject, batch->partition, &batch->verdict);
		DL_APPEND(*checked, batch);
	}
	fb_chain_unref(chain);
}

static struct fb_named partition_key(const struct fb_rejected *batch)
{
	struct kw_str id = {(const char *)&batch->topic->topicId, sizeof batch->topic->topicId};

	return (struct fb_named){batch->partition->index, batch->topic->name.n > 0 ? batch->topic->name : id};
}

/* A partition has one result, so if a request names it twice, a rejection must hold for both batches. */
static void spread_to_duplicates(struct kw_arena *arena, struct fb_rejected *checked, size_t n)
{
	struct fb_named *keys = kw_alloc(arena, n * sizeof *keys);
	const struct kw_verdict **rejections = kw_alloc(arena, n * sizeof(struct kw_verdict *));
	const struct fb_twins *duplicates;
	struct fb_rejected *batch = checked;

	if (!keys || !rejections)
		return;
	for (size_t i = 0; batch; batch = batch->next)
		keys[i++] = partition_key(batch);
	duplicates = fb_find_twins(keys, n, arena);
	if (!duplicates)
		return;
	batch = checked;
	for (size_t i = 0; batch; batch = batch->next, i++)
		if (batch->verdict.errorCode)
			rejections[duplicates[i].first] = &batch->verdict;
	batch = checked;
	for (size_t i = 0; batch; batch = batch->next, i++)
		if (!batch->verdict.errorCode && rejections[duplicates[i].first])
			batch->verdict = *rejections[duplicates[i].first];
}

/* Targets come in request order too, so arg is a cursor into the list. */
static bool is_rejected(struct fb_request *req, const struct fb_target *target, const void *arg)
{
	const struct fb_rejected **cursor = (const struct fb_rejected **)arg;
	const partition_data *next = *cursor ? (*cursor)->partition : NULL;

	(void)req;
	if (!next || !target->records || target->partition != next->index || target->records->p != next->records.p)
		return false;
	*cursor = (*cursor)->next;
	return true;
}

static const void *filter(struct fb_request *req, const struct fb_rejected *cursor, bool rejected)
{
	return fb_targets_filter(req, is_rejected, &cursor, rejected);
}

static void find_chain(struct fb_request *req, const topic_data *data, struct fb_chain **chain, const char **name)
{
	fb_topics_chain(req, data, chain, name);
}

bool fb_validate_awaits_schemas(struct fb_request *req)
{
	/* An audit forwards the batch in any case, so a slow registry must not delay it much. */
	enum { AUDIT_WAIT_MS = 1000 };

	return fb_produce_prefetch(req, find_chain, req->cluster->proxy->opts.audit ? AUDIT_WAIT_MS : 0);
}

const void *fb_validate_produce(struct fb_request *req, struct fb_rejected **rejected)
{
	const struct kw_ProduceRequest *body = req->body;
	struct fb_rejected *checked = NULL, *batch, *next;
	bool any_rejected = false;
	size_t n = 0;

	for (int32_t t = 0; t < body->topicData.n; t++)
		check_topic(req, &body->topicData.v[t], &checked);
	for (batch = checked; batch; batch = batch->next, n++)
		any_rejected |= batch->verdict.errorCode != KW_ERR_NONE;
	if (!any_rejected || (req->cluster->proxy->opts.audit && !req->dry_run))
		return body;
	spread_to_duplicates(&req->arena, checked, n);
	for (batch = checked; batch; batch = next) {
		next = batch->next;
		if (batch->verdict.errorCode)
			DL_APPEND(*rejected, batch);
	}
	return filter(req, *rejected, false);
}

void fb_validate_add_results(struct fb_request *req, const struct fb_rejected *rejected)
{
	const void *body = filter(req, rejected, true);

	if (body)
		fb_results_add(req, body, KW_ERR_INVALID_RECORD, NULL);
	for (; rejected; rejected = rejected->next) {
		struct kw_ProduceResponse_PartitionProduceResponse *result =
			fb_produce_result(req, rejected->topic, rejected->partition->index);

		if (!result)
			continue;
		result->errorCode = rejected->verdict.errorCode;
		result->errorMessage = kw_str(rejected->verdict.errorMessage);
		result->recordErrors.v = rejected->verdict.recordErrors;
		result->recordErrors.n = rejected->verdict.nrecordErrors;
	}
}
