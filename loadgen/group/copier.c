#include "loadgen/group/copier.h"

#include <inttypes.h>
#include <stdlib.h>

#include "lib/client/retry.h"
#include "loadgen/engine/txn_producer.h"
#include "loadgen/workload/clock.h"

enum { SOURCE_HEADERS_MAX = LG_HEADERS_MAX + 1 + LG_ADDED_HEADERS_MAX }; /* with the stamp */
enum { BATCH_BYTES = 512 << 10 };
/* How long a request is repeated before the transaction is given up. The member sends no heartbeat meanwhile. */
enum { RETRY_MS = 3000, BACKOFF_MS = 10 };

/* A partition of the target. */
struct output {
	struct kw_buf records;
	int32_t count;
};

struct lg_copier {
	struct lg_txn_producer producer;
	bool has_stray_request; /* one without a response, which could still reach a later transaction of this epoch */
	struct lg_parcel parcel;
	int32_t noutputs;
	struct output outputs[];
};

static void note_failure(void *arg, int api, int code, const struct kt_err *err)
{
	struct lg_member *member = arg;

	member->copier->has_stray_request |= !code;
	if (code)
		lg_member_note_error(member, api, code);
	else
		lg_member_note_no_response(member, api, err->code);
}

struct lg_copier *lg_copier_new(struct lg_member *member)
{
	const struct lg_consumer_group *group = member->group;
	struct lg_txn_options options = {.plan = group->load->plan,
					 .topic = group->spec->to,
					 .npartitions = group->ntarget,
					 .retry_ms = RETRY_MS,
					 .timeout_ms = LG_MEMBER_CALL_MS,
					 .on_retry = note_failure,
					 .arg = member};
	struct lg_copier *copier = calloc(1, sizeof *copier + (size_t)group->ntarget * sizeof *copier->outputs);

	if (!copier || lg_txn_open(&copier->producer, options, &(struct kt_err){0})) {
		lg_copier_free(copier);
		return NULL;
	}
	snprintf(copier->producer.id, sizeof copier->producer.id, "%s-%d", group->id, member->slot);
	copier->noutputs = group->ntarget;
	return copier;
}

void lg_copier_free(struct lg_copier *copier)
{
	if (!copier)
		return;
	for (int32_t p = 0; p < copier->noutputs; p++)
		kw_buf_fini(&copier->outputs[p].records);
	lg_txn_close(&copier->producer);
	kw_buf_fini(&copier->parcel.batch);
	free(copier);
}

bool lg_copier_add(struct lg_member *member, int32_t partition, int64_t offset, const struct kw_record *record)
{
	struct output *output = &member->copier->outputs[partition % member->group->ntarget];
	struct kw_record copy = {.offsetDelta = output->count, .key = record->key, .value = record->value};
	struct kw_header headers[SOURCE_HEADERS_MAX + 1];
	uint8_t source[LG_COPY_SIZE];

	kw_wr64(source + LG_COPY_TAG, lg_consumer_group_tag(member->group));
	kw_wr32(source + LG_COPY_PARTITION, (uint32_t)partition);
	kw_wr64(source + LG_COPY_OFFSET, (uint64_t)offset);
	for (; copy.nheaders < record->nheaders && copy.nheaders < SOURCE_HEADERS_MAX; copy.nheaders++)
		headers[copy.nheaders] = record->headers[copy.nheaders];
	headers[copy.nheaders++] = (struct kw_header){kw_str(LG_COPY_HEADER), {source, sizeof source}};
	copy.headers = headers;
	if (output->count > 0 && output->records.n + kw_record_size(&copy) > BATCH_BYTES)
		return false;
	kw_record_put(&output->records, &copy);
	output->count++;
	return true;
}

/* ---- requests ---- */

/* `code` is the result of the producer's last call. */
static bool succeeded(struct lg_member *member, int code)
{
	const struct lg_txn_producer *producer = &member->copier->producer;

	if (code)
		note_failure(member, producer->api, producer->err.code == KT_EPEER ? code : KW_ERR_NONE,
			     &producer->err);
	return code == KW_ERR_NONE;
}

bool lg_copier_prepare(struct lg_member *member)
{
	struct lg_copier *copier = member->copier;

	if (copier->producer.is_ready && !copier->has_stray_request)
		return true;
	if (!succeeded(member, lg_txn_init(&copier->producer)))
		return false;
	copier->has_stray_request = false;
	return true;
}

static bool produce(struct lg_member *member, int32_t partition)
{
	const struct output *output = &member->copier->outputs[partition];
	struct lg_parcel *parcel = &member->copier->parcel;
	struct kw_batch_spec spec = kw_batch_spec_default;

	spec.attributes = (int16_t)member->group->load->phase->codec;
	spec.baseTimestamp = spec.maxTimestamp = lg_wall() / LG_MS;
	parcel->partition = partition;
	parcel->n = output->count;
	kw_buf_clear(&parcel->batch);
	if (kw_batch_wrap(&spec, output->records.p, output->records.n, parcel->n, parcel->n - 1, &parcel->batch, NULL))
		return false;
	return succeeded(member, lg_txn_write(&member->copier->producer, parcel, &(int64_t){0}));
}

static bool send_records(struct lg_member *member)
{
	struct lg_copier *copier = member->copier;
	int32_t *partitions = lg_member_alloc(member, (size_t)copier->noutputs, sizeof *partitions), n = 0;
	bool sent;

	if (!partitions)
		return false;
	for (int32_t p = 0; p < copier->noutputs; p++)
		if (copier->outputs[p].count > 0)
			partitions[n++] = p;
	sent = n == 0 || succeeded(member, lg_txn_add_partitions(&copier->producer, partitions, n));
	for (int32_t i = 0; sent && i < n; i++)
		sent = produce(member, partitions[i]);
	return sent;
}

/* This request is the member's own, because it goes to the group's coordinator and can end the membership. */
static bool commit_offsets(struct lg_member *member, const struct kw_TxnOffsetCommitRequest *request)
{
	for (int64_t deadline = kc_now_ms() + RETRY_MS;; lg_pause(BACKOFF_MS * LG_MS)) {
		const void *response = lg_member_call(member, KW_API_TxnOffsetCommit, request);
		int code;

		if (!response)
			return false;
		code = lg_member_handle(member, KW_API_TxnOffsetCommit,
					kc_first_error(KW_API_TxnOffsetCommit, response));
		if (!kc_is_retriable(code) || kc_now_ms() > deadline || lg_member_must_end(member))
			return code == KW_ERR_NONE;
	}
}

static bool send_offsets(struct lg_member *member)
{
	struct lg_history *history = &member->group->history;
	struct lg_txn_producer *producer = &member->copier->producer;
	struct kw_TxnOffsetCommitRequest_TxnOffsetCommitRequestTopic topic = {.name = kw_str(history->topic)};
	struct kw_TxnOffsetCommitRequest commit = {.transactionalId = kw_str(producer->id),
						   .groupId = kw_str(member->group->id),
						   .producerId = producer->producer_id,
						   .producerEpoch = producer->epoch,
						   .generationIdOrMemberEpoch = member->generation,
						   .memberId = kw_str(member->id),
						   .groupInstanceId = KW_NULL_STR,
						   .topics = {&topic, 1}};
	int32_t stale = -1;

	topic.partitions.v = lg_member_alloc(member, (size_t)history->npartitions, sizeof *topic.partitions.v);
	for (int32_t p = 0; topic.partitions.v && p < history->npartitions; p++) {
		if (!lg_member_is_ahead(member, p))
			continue;
		topic.partitions.v[topic.partitions.n++] =
			(struct kw_TxnOffsetCommitRequest_TxnOffsetCommitRequestPartition){
				.partitionIndex = p,
				.committedOffset = member->fetcher->partitions[p].cursor.position,
				.committedLeaderEpoch = -1};
		stale = lg_history_is_stale(history, p, &member->owned[p].claim) ? p : stale;
	}
	if (topic.partitions.n == 0 || !succeeded(member, lg_txn_add_group(producer, member->group->id)) ||
	    !commit_offsets(member, &commit))
		return false;
	lg_history_count(history, LG_G_UNFENCED, stale >= 0, stale, "in a transaction");
	return true;
}

static void report_commits(struct lg_member *member, enum lg_commit_state state)
{
	for (int32_t p = 0; p < member->group->history.npartitions; p++) {
		int64_t position = member->fetcher->partitions[p].cursor.position;

		if (!lg_member_is_ahead(member, p))
			continue;
		lg_history_commit(&member->group->history, p, position, state);
		if (state == LG_COMMIT_ACKED)
			member->owned[p].committed = position;
	}
}

static bool end_transaction(struct lg_member *member, bool commit)
{
	if (commit)
		report_commits(member, LG_COMMIT_SENT);
	if (!succeeded(member, lg_txn_end(&member->copier->producer, commit)))
		return false;
	if (commit)
		report_commits(member, LG_COMMIT_ACKED);
	lg_history_add(&member->group->history, commit ? LG_G_COMMITS : LG_G_ABORTS);
	return true;
}

void lg_copier_flush(struct lg_member *member)
{
	struct lg_copier *copier = member->copier;
	bool commit = lg_random_unit(&member->random) >= member->group->spec->abort_share;
	bool early = lg_random(&member->random) >> 63; /* a kill or freeze comes before or after the offsets */

	if (!send_records(member) || (early && !lg_member_survives(member)) || !send_offsets(member) ||
	    (!early && !lg_member_survives(member)) || !end_transaction(member, commit))
		copier->producer.is_ready = false;
	for (int32_t p = 0; p < copier->noutputs; p++) {
		kw_buf_clear(&copier->outputs[p].records);
		copier->outputs[p].count = 0;
	}
	for (int32_t p = 0; p < member->group->history.npartitions; p++)
		if (lg_member_is_ahead(member, p))
			member->fetcher->partitions[p].active = false;
}
