#include "loadgen/engine/parcel.h"

#include <librdkafka/rdkafka.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "lib/wire/errors.h"

/* ---- encoding ---- */

int lg_packer_init(struct lg_packer *packer, struct lg_load *load, struct kt_err *err)
{
	*packer = (struct lg_packer){.load = load, .random = lg_mix(load->plan->seed, load->number, 1)};
	packer->value = malloc((size_t)load->phase->shape.size_max);
	packer->value_at = calloc((size_t)load->phase->batch, sizeof *packer->value_at);
	return packer->value && packer->value_at ? 0 : kt_fail(err, KT_ENOMEM, "out of memory for a record value");
}

void lg_packer_fini(struct lg_packer *packer)
{
	kw_buf_fini(&packer->area);
	free(packer->value);
	free(packer->value_at);
}

/* One to three indices below n, each set as likely as any other of its size. */
static void choose_bad(struct lg_packer *packer, struct lg_parcel *parcel)
{
	int left = 1 + (int)(lg_random(&packer->random) % (uint64_t)(parcel->n < LG_BAD_MAX ? parcel->n : LG_BAD_MAX));

	for (int32_t i = 0; left > 0; i++) {
		if (lg_random_unit(&packer->random) * (double)(parcel->n - i) >= left)
			continue;
		parcel->bad[parcel->nbad++] = i;
		left--;
	}
}

/* Fills the records area, and raises spec->maxTimestamp to that of the latest record. */
static void put_records(struct lg_packer *packer, struct lg_parcel *parcel, struct kw_batch_spec *spec)
{
	const struct lg_shape *shape = &packer->load->phase->shape;
	int32_t spread = lg_spread(shape, packer->load->npartitions);
	int next_bad = 0;

	kw_buf_clear(&packer->area);
	parcel->invalid_turn = packer->load->invalid_sent;
	packer->reusable = lg_shape_uniform(shape) && parcel->nbad == 0 ? parcel->n : 0;
	for (int32_t i = 0; i < parcel->n; i++) {
		struct lg_draft draft;
		struct lg_stamp stamp;

		lg_load_stamp(packer->load, parcel->partition, parcel->first + i, parcel->intended, &stamp);
		lg_draft_make(&draft, shape, &stamp, spread, packer->value);
		if (next_bad < parcel->nbad && parcel->bad[next_bad] == i) {
			lg_load_spoil(packer->load, parcel->illegal, &draft);
			next_bad++;
		}
		kw_record_put(&packer->area, &(struct kw_record){
			.timestampDelta = draft.timestamp - spec->baseTimestamp, .offsetDelta = i, .key = draft.key,
			.value = draft.value, .nheaders = draft.nheaders, .headers = draft.headers,
		});
		spec->maxTimestamp = MAX(spec->maxTimestamp, draft.timestamp);
		parcel->value_bytes += MAX(draft.value.n, 0);
		packer->value_at[i] = packer->area.n - 1 - (size_t)shape->size_max;   /* the header count follows */
		packer->stamp = draft.stamp;
	}
}

static void rewrite_values(struct lg_packer *packer, struct lg_parcel *parcel, uint8_t *records)
{
	const struct lg_load *load = packer->load;
	int32_t size = load->phase->shape.size_max;

	packer->stamp.partition = parcel->partition;
	packer->stamp.sequence = parcel->first;
	packer->stamp.intended = parcel->intended + load->wall_offset;
	lg_payload_write_series(records, packer->value_at, parcel->n, (size_t)size, &packer->stamp, load->seed);
	parcel->value_bytes = (int64_t)parcel->n * size;
}

/* Turns the parcel's previous batch into the next one, which saves copying the records. */
static void rewrite_batch(struct lg_packer *packer, struct lg_parcel *parcel, int64_t timestamp)
{
	uint8_t *batch = parcel->batch.p;

	parcel->batch.n = KW_B_RECORDS + packer->area.n;
	rewrite_values(packer, parcel, batch + KW_B_RECORDS);
	kw_wr64(batch + KW_B_BASE_TIMESTAMP, (uint64_t)timestamp);
	kw_wr64(batch + KW_B_MAX_TIMESTAMP, (uint64_t)timestamp);
	kw_wr32(batch + KW_B_CRC, kw_batch_crc(batch, parcel->batch.n));
}

int lg_pack_encode(struct lg_packer *packer, struct lg_parcel *parcel, struct kt_err *err)
{
	struct kw_batch_spec spec = kw_batch_spec_default;
	int rc;

	spec.attributes = (int16_t)packer->load->phase->codec;
	spec.baseTimestamp = spec.maxTimestamp = (parcel->intended + packer->load->wall_offset) / 1000000;
	if (packer->reusable == parcel->n && parcel->reusable == parcel->n && !parcel->illegal) {
		rewrite_batch(packer, parcel, spec.baseTimestamp);
		return 0;
	}
	if (packer->reusable == parcel->n && parcel->nbad == 0)
		rewrite_values(packer, parcel, packer->area.p);
	else
		put_records(packer, parcel, &spec);
	if (packer->area.failed)
		return kw_buf_fail(&packer->area, err, "a batch of %d records is too large", (int)parcel->n);
	rc = kw_batch_wrap(&spec, packer->area.p, packer->area.n, parcel->n, parcel->n - 1, &parcel->batch, err);
	parcel->reusable = rc == 0 && !parcel->illegal && spec.attributes == KW_NONE ? packer->reusable : 0;
	if (rc == 0 && parcel->illegal && parcel->illegal->spoil_batch)
		parcel->illegal->spoil_batch(parcel->batch.p, parcel->batch.n);
	return rc;
}

int lg_pack_open(struct lg_packer *packer, int32_t partition, int32_t n, const struct lg_illegal *illegal,
		 int64_t intended, struct lg_parcel *parcel, struct kt_err *err)
{
	parcel->partition = partition;
	parcel->n = n;
	parcel->illegal = illegal;
	parcel->intended = intended;
	parcel->sent = 0;
	parcel->nbad = 0;
	parcel->value_bytes = 0;
	if (illegal && illegal->spoil_record)
		choose_bad(packer, parcel);
	parcel->first = lg_ledger_open(packer->load->ledger, partition, n);
	if (parcel->first >= 0)
		return 0;
	parcel->n = 0;
	return kt_fail(err, KT_ENOMEM, "out of memory for tracking records");
}

int lg_pack(struct lg_packer *packer, int32_t partition, int32_t n, const struct lg_illegal *illegal, int64_t intended,
	    struct lg_parcel *parcel, struct kt_err *err)
{
	int rc = lg_pack_open(packer, partition, n, illegal, intended, parcel, err);

	return rc ? rc : lg_pack_encode(packer, parcel, err);
}

/* ---- judging ---- */

static bool lists_exactly(const struct lg_parcel *parcel,
			  const struct kw_ProduceResponse_PartitionProduceResponse *partition)
{
	if (parcel->no_record_errors)
		return true;
	if (partition->recordErrors.n != parcel->nbad)
		return false;
	for (int i = 0; i < parcel->nbad; i++)
		if (partition->recordErrors.v[i].batchIndex != parcel->bad[i])
			return false;
	return true;
}

struct text {
	char *p;
	size_t n, size;
};

static void __attribute__((format(printf, 2, 3))) add(struct text *text, const char *fmt, ...)
{
	va_list ap;
	int n;

	va_start(ap, fmt);
	n = vsnprintf(text->p + text->n, text->size - text->n, fmt, ap);
	va_end(ap);
	if (n > 0)
		text->n = text->n + (size_t)n < text->size ? text->n + (size_t)n : text->size - 1;
}

static void add_indices(struct text *text, const char *before, const int32_t *v, int n)
{
	add(text, "%s[", before);
	for (int i = 0; i < n; i++)
		add(text, "%s%d", i > 0 ? ", " : "", (int)v[i]);
	add(text, "]");
}

/* Which records, what is said of the first one, and the message; long ones are cut. */
static void describe(const struct kw_ProduceResponse_PartitionProduceResponse *partition, struct text *text)
{
	enum { SHOWN = 8, FIRST = 160, MESSAGE = 120 };
	int n = partition->recordErrors.n < SHOWN ? partition->recordErrors.n : SHOWN;
	struct kw_str first = n > 0 ? partition->recordErrors.v[0].batchIndexErrorMessage : KW_NULL_STR;
	struct kw_str message = partition->errorMessage;
	int32_t indices[SHOWN] = {0};

	for (int i = 0; i < n; i++)
		indices[i] = partition->recordErrors.v[i].batchIndex;
	add_indices(text, "record_errors ", indices, n);
	if (first.n > 0)
		add(text, " \"%.*s\"", first.n < FIRST ? first.n : FIRST, first.s);
	if (message.n < 0)
		add(text, ", no error message");
	else
		add(text, ", message \"%.*s\"%s", message.n < MESSAGE ? message.n : MESSAGE, message.s,
		    message.n > MESSAGE ? "..." : "");
}

void lg_parcel_judge(const struct lg_parcel *parcel,
		     const struct kw_ProduceResponse_PartitionProduceResponse *partition, struct lg_answer *answer)
{
	struct text text = {answer->text, 0, sizeof answer->text};
	int due = parcel->illegal ? parcel->illegal->code : 0;

	answer->text[0] = '\0';
	answer->code = partition->errorCode;
	answer->offset = partition->baseOffset;
	answer->expected = answer->code == due && (due == 0 || lists_exactly(parcel, partition));
	if (answer->code)
		describe(partition, &text);
	else if (parcel->illegal)
		add(&text, "accepted");
	if (!answer->expected) {
		add(&text, "; expected %s (%d)", lg_code_name(due), due);
		if (due)
			add_indices(&text, " and record_errors ", parcel->bad, parcel->nbad);
	}
	kt_clean(answer->text);
}

/* ---- settling ---- */

static bool is_bad(const struct lg_parcel *parcel, int32_t index)
{
	for (int i = 0; i < parcel->nbad; i++)
		if (parcel->bad[i] == index)
			return true;
	return false;
}

/* Errors after which the batch may be in the log all the same. A leader that is replaced while it waits for its
 * replicas returns NOT_LEADER_OR_FOLLOWER after the append. */
static bool is_unsure(int code)
{
	return code == KW_ERR_UNKNOWN_SERVER_ERROR || (lg_code_retriable(code) && code != KW_ERR_NOT_ENOUGH_REPLICAS);
}

enum lg_fate lg_fate_of_response(int code)
{
	/* no refusal was due, but it is one: nothing of the batch may be in the log */
	if (code == RD_KAFKA_RESP_ERR_INVALID_RECORD)
		return LG_REFUSED;
	return is_unsure(code) ? LG_UNKNOWN : LG_FAILED;
}

static enum lg_fate fate_of(const struct lg_parcel *parcel, const struct lg_answer *answer, int32_t index)
{
	if (parcel->illegal && answer->code == parcel->illegal->code)
		return is_bad(parcel, index) ? LG_REFUSED : LG_REFUSED_WITH_BATCH;
	return lg_fate_of_response(answer->code);
}

struct lg_span lg_parcel_span(const struct lg_parcel *parcel)
{
	return (struct lg_span){.partition = parcel->partition, .n = parcel->n, .first = parcel->first, .requests = 1,
				.intended = parcel->intended, .sent = parcel->sent, .held = parcel->held};
}

int lg_parcel_settle(const struct lg_parcel *parcel, struct lg_load *load, const struct lg_answer *answer, int64_t now)
{
	struct lg_span span = lg_parcel_span(parcel);

	if (answer->code || parcel->illegal)
		lg_load_outcome(load, parcel->illegal, answer->code, answer->expected, answer->text);
	for (int i = 0; answer->code == 0 && i < parcel->nbad; i++)
		lg_load_note_accepted(load, parcel->illegal, parcel->invalid_turn + (size_t)i);
	if (answer->code == 0)
		return lg_load_ack(load, &span, answer->offset, now);
	span.n = 1;
	for (int32_t i = 0; i < parcel->n; i++, span.first++)
		lg_load_settle(load, &span, fate_of(parcel, answer, i));
	return 0;
}

void lg_parcel_give_up(const struct lg_parcel *parcel, struct lg_load *load, bool expected, const char *why)
{
	struct lg_span span = lg_parcel_span(parcel);

	lg_load_outcome(load, parcel->illegal, RD_KAFKA_RESP_ERR__TRANSPORT, expected, why);
	lg_load_settle(load, &span, parcel->sent > 0 ? LG_UNKNOWN : LG_NOT_SENT);
}

void lg_parcel_drop(const struct lg_parcel *parcel, struct lg_load *load, bool had_leader)
{
	struct lg_span span = lg_parcel_span(parcel);

	if (!had_leader)
		lg_parcel_give_up(parcel, load, false, "no partition leader became available in time");
	else if (!lg_load_excuse(load, &span, LG_NOT_SENT))
		lg_parcel_give_up(parcel, load, false, "no request could be sent for 30 s, because too many requests "
				  "to the partition leader were pending");
}

const struct kw_ProduceResponse_PartitionProduceResponse *lg_parcel_response(const struct lg_parcel *parcel,
									     const struct kw_ProduceResponse *response)
{
	if (response->responses.n != 1 || response->responses.v[0].partitionResponses.n != 1 ||
	    response->responses.v[0].partitionResponses.v[0].index != parcel->partition)
		return NULL;
	return &response->responses.v[0].partitionResponses.v[0];
}
