/* The producer ids and transactions of a workload.
 *
 * A producer has one step of a transaction in flight at a time, and repeats it after a retriable error, as Java does.
 * After any other failure it asks for a new epoch, which aborts the transaction. Transactions add their partitions and
 * groups explicitly, unless the cluster has KIP-890. */
#include "lib/client/retry.h"
#include "lib/text/array.h"
#include "lib/wire/errors.h"
#include "loadgen/traffic/internal.h"

/* ---- requests ---- */

static void *build_init(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const char *id = exchange->client->producer->transactional_id;
	struct kw_InitProducerIdRequest *request = LG_NEW(InitProducerIdRequest, 1);

	if (!request)
		return NULL;
	request->transactionalId = id ? kw_str(id) : KW_NULL_STR;
	request->transactionTimeoutMs = id ? traffic->transaction_ms : INT32_MAX;
	exchange->offset = request->transactionTimeoutMs;
	return request;
}

static void *build_add_partitions(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_producer *producer = exchange->client->producer;
	struct kw_AddPartitionsToTxnRequest *request = LG_NEW(AddPartitionsToTxnRequest, 1);
	struct kw_AddPartitionsToTxnRequest_AddPartitionsToTxnTopic *topics =
		LG_NEW(AddPartitionsToTxnRequest_AddPartitionsToTxnTopic, producer->nplanned);
	int32_t *partitions = kw_alloc(&traffic->scratch, (size_t)producer->nplanned * sizeof *partitions), n = 0;

	if (!request || !topics || !partitions)
		return NULL;
	for (int32_t i = 0; i < producer->nplanned; i++) {
		const struct lg_slot *slot = &traffic->slots[producer->planned[i]->slot];

		if (i == 0 || producer->planned[i]->nth != producer->planned[i - 1]->nth) {
			topics[n].name = traffic->names[slot->topic];
			topics[n++].partitions.v = &partitions[i];
		}
		topics[n - 1].partitions.n++;
		partitions[i] = slot->partition;
	}
	request->v3AndBelowTransactionalId = kw_str(producer->transactional_id);
	request->v3AndBelowProducerId = producer->id;
	request->v3AndBelowProducerEpoch = producer->epoch;
	request->v3AndBelowTopics.v = topics;
	request->v3AndBelowTopics.n = n;
	return request;
}

static void *build_add_offsets(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_client *client = exchange->client;
	struct kw_AddOffsetsToTxnRequest *request = LG_NEW(AddOffsetsToTxnRequest, 1);

	if (!request)
		return NULL;
	request->transactionalId = kw_str(client->producer->transactional_id);
	request->producerId = client->producer->id;
	request->producerEpoch = client->producer->epoch;
	request->groupId = kw_str(client->consumer->group->id);
	return request;
}

/* The offset is the number of the transaction, so that each commit can be told from the others. */
static void *build_commit(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_producer *producer = exchange->client->producer;
	const struct lg_consumer *member = exchange->client->consumer;
	const struct lg_slot *slot = &traffic->slots[member->group->readings->slot];
	struct kw_TxnOffsetCommitRequest *request = LG_NEW(TxnOffsetCommitRequest, 1);
	struct kw_TxnOffsetCommitRequest_TxnOffsetCommitRequestTopic *topic =
		LG_NEW(TxnOffsetCommitRequest_TxnOffsetCommitRequestTopic, 1);
	struct kw_TxnOffsetCommitRequest_TxnOffsetCommitRequestPartition *partition =
		LG_NEW(TxnOffsetCommitRequest_TxnOffsetCommitRequestPartition, 1);

	if (!request || !topic || !partition)
		return NULL;
	partition->partitionIndex = slot->partition;
	partition->committedOffset = producer->transaction;
	topic->topicId = traffic->roles.topic_ids[slot->topic];
	topic->name = traffic->names[slot->topic];
	topic->partitions.v = partition;
	topic->partitions.n = 1;
	request->transactionalId = kw_str(producer->transactional_id);
	request->producerId = producer->id;
	request->producerEpoch = producer->epoch;
	request->groupId = kw_str(member->group->id);
	request->generationIdOrMemberEpoch = member->generation;
	request->memberId = member->id;
	request->topics.v = topic;
	request->topics.n = 1;
	exchange->offset = member->generation;
	return request;
}

static void *build_end(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	struct lg_producer *producer = exchange->client->producer;
	struct kw_EndTxnRequest *request = LG_NEW(EndTxnRequest, 1);

	if (!request)
		return NULL;
	if (traffic->load)
		lg_ledger_begin_commit(traffic->load->ledger, &producer->wrote);
	producer->has_sent_commit = true;
	request->transactionalId = kw_str(producer->transactional_id);
	request->producerId = producer->id;
	request->producerEpoch = producer->epoch;
	request->committed = true;
	return request;
}

/* ---- progress ---- */

static void enter(struct lg_producer *producer, enum lg_producer_step step)
{
	producer->step = step;
	producer->step_began = 0;
}

bool lg_transaction_add(struct lg_traffic *traffic, const struct lg_batch *batch)
{
	struct lg_transaction_records *wrote = &batch->stream->client->producer->wrote;

	if (!KT_RESERVE(wrote->v, wrote->capacity, wrote->n + 1))
		return false;
	wrote->v[wrote->n++] = (struct lg_records){batch->stream->slot, batch->sequence, batch->records};
	traffic->slots[batch->stream->slot].open_transactions++;
	return true;
}

/* The coordinator has ended the transaction, so consumers may get past its records. */
static void forget(struct lg_traffic *traffic, struct lg_producer *producer)
{
	for (size_t i = 0; i < producer->wrote.n; i++) {
		struct lg_slot *slot = &traffic->slots[producer->wrote.v[i].partition];

		if (--slot->open_transactions == 0)
			slot->stable_end = slot->replicated_end;
	}
	producer->wrote.n = 0;
	producer->requests = 0;
	producer->has_sent_commit = false;
	producer->transaction++;
	enter(producer, LG_IDLE);
}

static void conclude(struct lg_traffic *traffic, struct lg_client *client, enum lg_fate outcome, int32_t node)
{
	struct lg_producer *producer = client->producer;

	if (client->consumer && outcome != LG_ABORTED)
		client->consumer->group->readings->committed.high = producer->transaction;
	if (client->consumer && outcome == LG_ACKED)
		lg_commit_acknowledge(client->consumer->group->readings, producer->transaction, node);
	if (!traffic->load)
		return;
	lg_ledger_end_transaction(traffic->load->ledger, &producer->wrote, outcome);
	lg_health_note(&traffic->transactions, outcome != LG_ACKED, lg_now());
	traffic->load->counters.committed += outcome == LG_ACKED;
	traffic->load->counters.aborted += outcome == LG_ABORTED;
}

void lg_transaction_abort(struct lg_traffic *traffic, struct lg_client *client)
{
	struct lg_producer *producer = client->producer;

	if (producer->requests == 0 || producer->step == LG_INITIALIZING)
		return;
	conclude(traffic, client, producer->has_sent_commit ? LG_UNKNOWN : LG_ABORTED, -1);
	enter(producer, LG_INITIALIZING);
}

static void begin_epoch(struct lg_producer *producer, int64_t id, int16_t epoch)
{
	producer->id = id;
	producer->epoch = epoch;
	producer->identity++;
}

static void write_planned(struct lg_traffic *traffic, struct lg_producer *producer)
{
	for (int32_t i = 0; i < producer->nplanned; i++)
		producer->planned[i]->transaction = producer->transaction;
	enter(producer, LG_WRITING);
	producer->is_pending = true;
	producer->has_failed = false;
	lg_stream_submit(traffic, &lg_produce_type, producer->planned[0], producer->intended);
}

bool lg_start_transaction(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client,
			  int64_t intended)
{
	struct lg_stream *first;
	struct lg_producer *producer = client->producer;
	bool is_added = true;

	if (producer->step != LG_IDLE || (client->consumer && client->consumer->state != LG_MEMBER))
		return false;
	first = lg_source_take_failed(traffic, source);
	first = first ? first : lg_producer_choose(traffic, client);
	producer = first->client->producer;
	producer->requests++;
	producer->intended = intended;
	producer->nplanned = lg_producer_gather(traffic, first, traffic->roles.leaders[first->slot], producer->planned);
	for (int32_t i = 0; i < producer->nplanned; i++)
		is_added &= producer->planned[i]->transaction == producer->transaction;
	if (is_added || traffic->has_kip890) {
		write_planned(traffic, producer);
	} else {
		enter(producer, LG_ADDING_PARTITIONS);
		lg_transaction_act(traffic, first->client, lg_now());
	}
	return true;
}

static void advance(struct lg_traffic *traffic, const struct lg_exchange *exchange, const void *response)
{
	const struct kw_InitProducerIdResponse *initialized = response;
	const struct kw_EndTxnResponse *ended = response;
	struct lg_producer *producer = exchange->client->producer;

	if (producer->step == LG_INITIALIZING) {
		begin_epoch(producer, initialized->producerId, initialized->producerEpoch);
		forget(traffic, producer);
	} else if (producer->step == LG_COMMITTING) {
		conclude(traffic, exchange->client, LG_ACKED, exchange->node);
		if (ended->producerId >= 0)
			begin_epoch(producer, ended->producerId, ended->producerEpoch);
		forget(traffic, producer);
	} else {
		enter(producer, producer->step + 1);
	}
}

static int take(struct lg_traffic *traffic, struct lg_exchange *exchange, const void *response, int64_t now,
		struct kt_err *err)
{
	struct lg_producer *producer = exchange->client->producer;
	int code = kc_first_error(lg_api_keys[exchange->api], response);

	producer->is_pending = false;
	lg_client_wake(traffic, exchange->client);
	if (code == KW_ERR_NONE) {
		advance(traffic, exchange, response);
		return 0;
	}
	exchange->has_failed = true;
	producer->retry_at = now + (producer->step == LG_INITIALIZING ? LG_RETRY_PAUSE : LG_SHORT_PAUSE);
	/* Another producer may have shortened the timeout since this request was sent. */
	if (code == KW_ERR_CONCURRENT_TRANSACTIONS ||
	    (code == KW_ERR_INVALID_TRANSACTION_TIMEOUT &&
	     (exchange->offset != traffic->transaction_ms || lg_traffic_shorten(&traffic->transaction_ms))))
		return 0;
	producer->retry_at = now + LG_RETRY_PAUSE;
	if (!kc_is_retriable(code))
		lg_transaction_abort(traffic, exchange->client);
	return exchange->api == LG_TXN_COMMIT ? lg_consumer_complain(traffic, exchange, code, err)
					      : lg_traffic_complain(traffic, exchange, -1, code, KW_NULL_STR, err);
}

static void fail(struct lg_traffic *traffic, struct lg_exchange *exchange, const struct kt_err *cause)
{
	(void)cause;
	exchange->client->producer->is_pending = false;
	exchange->client->producer->retry_at = lg_now() + LG_RETRY_PAUSE;
	lg_client_wake(traffic, exchange->client);
}

/* The steps that need no request of this file. */
static void pass_silent_steps(struct lg_traffic *traffic, struct lg_client *client)
{
	struct lg_producer *producer = client->producer;
	const struct lg_producer_class *class = producer->source->class;

	if (producer->step == LG_ADDED_PARTITIONS)
		write_planned(traffic, producer);
	if (producer->step == LG_WRITING && !producer->is_pending && producer->unsettled == 0) {
		if (producer->has_failed)
			lg_transaction_abort(traffic, client);
		else
			enter(producer, LG_IDLE);
	}
	if (producer->step != LG_IDLE || producer->requests == 0 ||
	    (producer->requests < class->transaction && traffic->stage == LG_RUNNING))
		return;
	if (!class->has_offsets)
		enter(producer, LG_COMMITTING);
	else
		enter(producer, traffic->has_kip890 ? LG_COMMITTING_OFFSETS : LG_ADDING_OFFSETS);
}

void lg_transaction_act(struct lg_traffic *traffic, struct lg_client *client, int64_t now)
{
	static const struct lg_request_type types[LG_IDLE + 1] = {
		[LG_INITIALIZING] = {LG_INIT_PRODUCER_ID, LG_TO_TRANSACTION, build_init, take, fail},
		[LG_ADDING_PARTITIONS] = {LG_ADD_PARTITIONS, LG_TO_TRANSACTION, build_add_partitions, take, fail},
		[LG_ADDING_OFFSETS] = {LG_ADD_OFFSETS, LG_TO_TRANSACTION, build_add_offsets, take, fail},
		[LG_COMMITTING_OFFSETS] = {LG_TXN_COMMIT, LG_TO_GROUP, build_commit, take, fail},
		[LG_COMMITTING] = {LG_END_TXN, LG_TO_TRANSACTION, build_end, take, fail},
	};
	struct lg_producer *producer = client->producer;
	struct lg_exchange request;

	pass_silent_steps(traffic, client);
	if (producer->is_pending || !types[producer->step].build)
		return;
	if (now < producer->retry_at) {
		lg_client_wake_soon(traffic, client);
		return;
	}
	if (producer->step_began && now - producer->step_began > LG_RETRY_LIMIT)
		lg_transaction_abort(traffic, client);
	producer->step_began = producer->step_began ? producer->step_began : now;
	producer->is_pending = true;
	request = lg_request_of(&types[producer->step], client, NULL, now);
	lg_sender_submit(traffic->sender, &request);
}
