#include "conformance/replay/produce.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "conformance/replay/partitions.h"
#include "conformance/replay/producers.h"
#include "conformance/replay/times.h"
#include "lib/wire/set.h"

enum { BATCH_MAGIC = 2, MINUTE_MS = 60000 };

/* A producer's next sequence number in one partition, on both sides. The target's begin at 0 and have no gap that the
 * recorded broker accepted, because the capture may lack the batches in between. */
struct sequence {
	bool is_known;
	int epoch; /* the recorded one */
	int32_t recorded, target;
};

/* One record set of the request. */
struct write {
	const struct cf_record_set *set;
	json_t *wanted; /* NULL without a recorded result */
	int code;	/* in it */
	int64_t count;
	struct sequence *sequence, next; /* NULL if the batch has none; its value once the batch is stored */
	bool is_duplicate;
	int64_t newest, newest_sent; /* of its timestamps, as recorded and on the target */
};

/* ---- sequences ---- */

static int32_t sequence_add(int32_t sequence, int64_t n)
{
	return (int32_t)((sequence + n) & INT32_MAX);
}

/* From a to b, by the shorter way around. */
static int32_t sequence_distance(int32_t a, int32_t b)
{
	int32_t forward = sequence_add(b, -(int64_t)a);

	return forward > INT32_MAX / 2 ? forward - INT32_MAX - 1 : forward;
}

/* Kafka accepts any sequence from a producer that it does not know, so a gap needs a batch before it. */
static bool write_predecessor(struct cf_replay *replay, struct cf_replay_step *step, const struct write *write,
			      const struct kw_batch *batch, struct cf_producer target)
{
	const char *transactional_id = json_string_value(json_object_get(step->request.body, "transactionalId"));
	struct kw_batch_spec spec = kw_batch_spec_default;
	struct kw_buf record = {0};
	int64_t offset;

	cf_replay_assume(replay, "producer %" PRId64 " had written to %s-%d before the capture", batch->producerId,
			 write->set->topic, (int)write->set->partition);
	spec.attributes = (int16_t)(batch->attributes & KW_A_TRANSACTIONAL);
	spec.producerId = target.id;
	spec.producerEpoch = (int16_t)target.epoch;
	spec.baseSequence = 0;
	kw_record_put(&record, &(struct kw_record){0});
	offset = cf_partition_write(replay, step, write->set, transactional_id, spec,
				    (struct kw_slice){record.p, record.n}, 1);
	kw_buf_fini(&record);
	*write->sequence =
		(struct sequence){offset >= 0, batch->producerEpoch, sequence_add(batch->baseSequence, -1), 1};
	return offset >= 0;
}

static int32_t translate_sequence(struct write *write, const struct kw_batch *batch)
{
	const struct sequence *last = write->sequence;
	bool continues = last->is_known && last->epoch == batch->producerEpoch;
	int32_t distance = sequence_distance(last->recorded, batch->baseSequence), target;
	bool was_stored = write->code == KW_ERR_NONE;

	if (!continues)
		target = write->code == KW_ERR_OUT_OF_ORDER_SEQUENCE_NUMBER ? batch->baseSequence : 0;
	else if (was_stored && (distance > 0 || (int64_t)last->target + distance < 0))
		target = last->target;
	else
		target = sequence_add(last->target, distance);
	write->is_duplicate = continues && distance < 0 && target != last->target;
	write->next = (struct sequence){true, batch->producerEpoch, sequence_add(batch->baseSequence, batch->count),
					sequence_add(target, batch->count)};
	return target;
}

/* ---- batches ---- */

static bool translate_producer(struct cf_replay *replay, struct cf_replay_step *step, struct write *write,
			       const struct kw_batch *batch)
{
	const char *transactional_id =
		batch->attributes & KW_A_TRANSACTIONAL ? cf_text(step->request.body, "transactionalId") : "";
	struct cf_producer producer = {batch->producerId, batch->producerEpoch};
	const struct cf_record_set *set = write->set;
	uint8_t *p = (uint8_t *)batch->p;

	if (!cf_producer_translate(replay, step, transactional_id, &producer) ||
	    (*transactional_id && !cf_producer_add_partition(replay, step, transactional_id, producer, set)))
		return false;
	cf_replay_partition(replay, set->topic, set->partition)->has_markers |= *transactional_id != '\0';
	kw_wr64(p + KW_B_PRODUCER_ID, (uint64_t)producer.id);
	kw_wr16(p + KW_B_PRODUCER_EPOCH, (uint16_t)producer.epoch);
	if (batch->baseSequence < 0)
		return true;
	write->sequence = CF_TABLE_GET(&replay->sequences, struct sequence, "%" PRId64 " %s %d", batch->producerId,
				       set->topic, (int)set->partition);
	if (write->code == KW_ERR_OUT_OF_ORDER_SEQUENCE_NUMBER && !write->sequence->is_known &&
	    cf_sandbox_owns(replay->sandbox, set->topic) && !write_predecessor(replay, step, write, batch, producer))
		return false;
	if ((write->code == KW_ERR_OUT_OF_ORDER_SEQUENCE_NUMBER && !write->sequence->is_known) ||
	    (cf_is_fencing(write->code) && !*transactional_id && write->sequence->epoch <= batch->producerEpoch))
		cf_step_doubt(step, write->wanted, "the capture lacks the producer's earlier batches");
	kw_wr32(p + KW_B_BASE_SEQUENCE, (uint32_t)translate_sequence(write, batch));
	return true;
}

static void shift_timestamp(uint8_t *field, int64_t shift)
{
	int64_t timestamp = (int64_t)kw_rd64(field), shifted;

	if (timestamp >= 0 && !__builtin_add_overflow(timestamp, shift, &shifted) && shifted >= 0)
		kw_wr64(field, (uint64_t)shifted);
}

static bool translate_batch(struct cf_replay *replay, struct cf_replay_step *step, struct write *write,
			    const struct kw_batch *batch)
{
	uint32_t damage = batch->crc ^ kw_batch_crc(batch->p, batch->size);
	int64_t shift = damage ? 0 : cf_replay_now_ms() - step->time_ms;
	uint8_t *p = (uint8_t *)batch->p;

	if (batch->producerId >= 0 && !translate_producer(replay, step, write, batch))
		return false;
	if (llabs(shift) > MINUTE_MS)
		cf_replay_assume(replay, "the broker's clock was that of the capture, so each timestamp keeps its age");
	shift_timestamp(p + KW_B_BASE_TIMESTAMP, shift);
	shift_timestamp(p + KW_B_MAX_TIMESTAMP, shift);
	write->newest_sent = MAX(write->newest_sent, (int64_t)kw_rd64(p + KW_B_MAX_TIMESTAMP));
	kw_wr32(p + KW_B_CRC, kw_batch_crc(p, batch->size) ^ damage);
	return true;
}

static int count_record(void *count, int32_t index, const struct kw_item *item)
{
	(void)index;
	(void)item;
	++*(int64_t *)count;
	return 0;
}

/* The bytes are the step's own copy. */
static bool translate_set(struct cf_replay *replay, struct cf_replay_step *step, struct write *write)
{
	struct kw_set set = {.p = write->set->bytes.p, .n = write->set->bytes.n};
	struct kw_entry entry;
	struct kw_batch batch;
	enum kw_walk why;

	while (kw_set_next(&set, &entry, NULL) > 0) {
		if (entry.magic != BATCH_MAGIC) {
			kw_entry_walk(&entry, NULL, count_record, &write->count, &why, NULL);
		} else if (kw_batch_parse(entry.p, entry.size, &batch, NULL) == 0) {
			write->count += batch.count;
			write->newest = MAX(write->newest, batch.maxTimestamp);
			if (!translate_batch(replay, step, write, &batch))
				return false;
		}
	}
	return true;
}

/* ---- results ---- */

/* Whether the target's topic has a config that should make it return this error. */
static bool has_explaining_config(const struct cf_replay *replay, const char *topic, int code)
{
	const char *name;
	json_t *config;

	json_object_foreach (json_object_get(replay->configs, topic), name, config)
		if (cf_integer(config, "error", KW_ERR_NONE) == code && cf_sandbox_owns(replay->sandbox, topic))
			return true;
	return false;
}

static bool is_about_producer(int code)
{
	return cf_is_fencing(code) || code == KW_ERR_OUT_OF_ORDER_SEQUENCE_NUMBER || code == KW_ERR_INVALID_TXN_STATE ||
	       code == KW_ERR_TRANSACTION_ABORTABLE;
}

static void doubt_unexplained(struct cf_replay *replay, struct cf_replay_step *step, const struct write *write)
{
	int code = write->code;

	if (code && !cf_is_denial(code) && !is_about_producer(code) && code != KW_ERR_INVALID_REQUIRED_ACKS &&
	    code != KW_ERR_INVALID_TOPIC_EXCEPTION && !has_explaining_config(replay, write->set->topic, code) &&
	    !cf_set_is_malformed(write->set->bytes, step->version))
		cf_step_doubt(step, write->wanted,
			      "the batch is well-formed, and the target may lack the topic config or validator that "
			      "rejected it; --topic-config sets one on a new topic");
}

/* Kafka 3 accepts any timestamp by default, and Kafka 4 does not. So the recorded topic need not have had the config
 * that the replay has assumed, and an upgrade would then break this producer. */
static void check_raised_limit(const struct cf_replay *replay, struct cf_replay_step *step, const struct write *write)
{
	const struct cf_target *target = replay->sandbox->session.target;
	json_t *assumed = json_object_get(json_object_get(replay->configs, write->set->topic), CF_TIMESTAMP_AFTER_MAX);
	const char *usual = cf_text(target->settings, "log." CF_TIMESTAMP_AFTER_MAX);

	if (cf_integer(json_object_get(write->wanted, "at"), "logAppendTimeMs", -1) >= 0)
		return; /* the topic ignores the producer's timestamps */
	if (assumed && !cf_integer(assumed, "error", KW_ERR_NONE) && *usual &&
	    write->newest - step->time_ms > strtoll(usual, NULL, 10) &&
	    !json_object_get(target->profile->topic_configs, CF_TIMESTAMP_AFTER_MAX))
		cf_step_conclude(step, CF_STEP_NOT_CHECKED,
				 "the target's default " CF_TIMESTAMP_AFTER_MAX
				 "=%s would reject a timestamp in topic %s; "
				 "give the value that the topic will have with --topic-config",
				 usual, write->set->topic);
}

/* The offset that a correct target has given to the batch; `got` if the replay cannot know. */
static int64_t expected_offset(const struct cf_replay *replay, const struct cf_replay_partition *partition,
			       const struct write *write, int64_t recorded, int64_t got)
{
	const struct cf_offset_run *original = cf_offsets_find(partition, recorded);

	if (write->is_duplicate)
		return original && !original->is_seeded ? cf_offsets_translate(partition, recorded) : got;
	if (partition->has_unplaced)
		return got;
	if (partition->has_markers || !cf_sandbox_owns(replay->sandbox, write->set->topic))
		return MAX(got, partition->end);
	return partition->end;
}

/* Sending a batch twice explains only another offset, and only if the batch has no sequence. */
static void doubt_second_copy(struct cf_replay_step *step, const struct write *write)
{
	int code = cf_result_code(cf_result_of(step->got, write->set->topic, write->set->partition));

	if (!write->code && !code && !write->sequence)
		cf_step_doubt(step, write->wanted, CF_SENT_TWICE);
}

static void note_result(struct cf_replay *replay, struct cf_replay_step *step, const struct write *write)
{
	const struct cf_record_set *set = write->set;
	struct cf_replay_partition *partition = cf_replay_partition(replay, set->topic, set->partition);
	json_t *got = cf_result_of(step->got, set->topic, set->partition);
	int64_t recorded = cf_integer(json_object_get(write->wanted, "at"), "baseOffset", -1);
	int64_t target = cf_integer(json_object_get(got, "at"), "baseOffset", -1);

	if (cf_result_code(got))
		return;
	if (write->sequence && !write->is_duplicate)
		*write->sequence = write->next;
	if (!got || !write->wanted || write->code || recorded < 0) {
		partition->has_unplaced = true;
		return;
	}
	check_raised_limit(replay, step, write);
	cf_times_compare_write(replay, step, set->topic, json_object_get(write->wanted, "at"),
			       json_object_get(got, "at"), write->newest_sent);
	cf_result_set_value(write->wanted, "baseOffset",
			    json_integer(expected_offset(replay, partition, write, recorded, target)));
	cf_result_set_value(got, "baseOffset", json_integer(target));
	if (write->is_duplicate)
		return;
	cf_times_note_write(partition, json_object_get(got, "at"), write->count, write->newest_sent);
	cf_offsets_add(partition, (struct cf_offset_run){recorded, target, write->count, false});
	cf_producer_note_write(replay, cf_text(step->request.body, "transactionalId"), set, target);
}

void cf_replay_produce(struct cf_replay *replay, struct cf_replay_step *step)
{
	struct write *writes = kw_alloc(&step->request.arena, step->request.nsets * sizeof *writes);
	struct cf_replay_call call = cf_replay_call_of(replay, step);
	size_t n = 0;

	if (!writes) {
		cf_step_conclude(step, CF_STEP_NOT_CHECKED, "not sent: the request has too many partitions");
		return;
	}
	for (const struct cf_record_set *set = call.sets; set < call.sets + call.nsets; set++) {
		json_t *wanted = cf_result_of(step->wanted.results, set->topic, set->partition);

		if (step->wanted.results && !wanted)
			continue;
		writes[n] = (struct write){.set = set, .wanted = wanted, .code = cf_result_code(wanted)};
		if (!cf_replay_open_topic(replay, step, set->topic) || !translate_set(replay, step, &writes[n]))
			return;
		doubt_unexplained(replay, step, &writes[n++]);
	}
	call.judges_duplicates = true;
	replay->report.has_compared_data |= cf_replay_call_run(&call) && step->wanted.body;
	replay->report.has_blind_writes |= cf_integer(call.body, "acks", -1) == 0;
	for (size_t i = 0; i < n; i++) {
		if (call.may_be_duplicate) {
			doubt_second_copy(step, &writes[i]);
			cf_replay_partition(replay, writes[i].set->topic, writes[i].set->partition)->has_unknown_times =
				true;
		}
		note_result(replay, step, &writes[i]);
	}
	cf_replay_call_fini(&call);
}
