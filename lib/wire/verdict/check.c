#include "lib/wire/check.h"

#include <inttypes.h>
#include <stdio.h>
#include <zlib.h>

#include "lib/wire/control.h"
#include "lib/wire/errors.h"
#include "lib/wire/records/items.h"
#include "lib/wire/verdict/portability.h"

#define CRC32C_POLYNOMIAL UINT32_C(0x82f63b78)   /* bits in reverse, as they are sent */

struct check {
	const struct kw_entry *entry;
	enum kw_role role;
	kw_fault_fn *fn;
	kw_item_fn *visit;
	void *arg;
	struct kw_walk_opts opts;
	bool stopped;
	bool rejected;           /* a leader would not store it, so what consumers would get is of no interest */
	/* Of the records, while they are walked: */
	struct kw_batch batch;
	int64_t last;            /* offset delta, -1 before the first */
	int64_t maxTimestamp;
	int32_t n;
	bool told;               /* of one record that its offset is wrong: more of them say nothing new */
	unsigned told_harms;     /* likewise, a bit for the harm of each unportable record */
};

const char *kw_harm_text(enum kw_harm harm)
{
	static const char *const texts[] = {
		[KW_HARM_UNREADABLE] = "consumers can fail at this batch, stall or skip its records",
		[KW_HARM_CHECKSUM] = "Java consumers fail here, and librdkafka does with check.crcs=true",
		[KW_HARM_SKIPPED] = "Java consumers can skip records of this batch or after it, without an error",
		[KW_HARM_STOPS_LIBRDKAFKA] = "librdkafka cannot read this batch, although Java consumers can",
		[KW_HARM_STOPS_KAFKA_PYTHON] = "kafka-python cannot read this batch, although Java consumers can",
		[KW_HARM_STOPS_SOME] = "librdkafka or kafka-python loses or rejects records that Java consumers read",
		[KW_HARM_TIME_LOOKUP] = "consumers get all records, but retention and lookups use the wrong time",
		[KW_HARM_UNKNOWN] = "it is unknown whether consumers can read this batch",
	};

	return texts[harm];
}

bool kw_harm_is_final(enum kw_harm harm)
{
	return harm == KW_HARM_UNREADABLE || harm == KW_HARM_CHECKSUM || harm == KW_HARM_UNKNOWN;
}

static void report(struct check *check, struct kw_fault *fault)
{
	if (check->stopped || (check->rejected && fault->code == 0 && fault->harm != KW_HARM_UNREADABLE))
		return;
	if (fault->rule == KW_R_CRC)
		fault->harm = KW_HARM_CHECKSUM;
	else if (fault->rule == KW_R_STORED_COUNT || fault->rule == KW_R_STORED_RANGE)
		fault->harm = KW_HARM_SKIPPED;
	check->rejected |= check->role == KW_PRODUCED && fault->code != 0;
	check->stopped = check->fn(check->arg, fault) != 0;
}

static int show_record(const struct check *check, int32_t index, const struct kw_item *item)
{
	return check->stopped || (check->visit && check->visit(check->arg, index, item));
}

__attribute__((format(printf, 6, 7)))
static void find(struct check *check, enum kw_rule rule, int code, size_t at, size_t size, const char *fmt, ...)
{
	struct kw_fault fault = {.rule = rule, .at = at, .size = size, .code = code};
	va_list ap;

	if (check->stopped)
		return;
	va_start(ap, fmt);
	vsnprintf(fault.text, sizeof fault.text, fmt, ap);
	va_end(ap);
	report(check, &fault);
}

/* ---- checksums ---- */

bool kw_crc32c_flip(size_t n, uint32_t difference, size_t *at, int *bit)
{
	uint32_t turn = CRC32C_POLYNOMIAL;

	for (size_t k = 0; k < 8 * n; k++) {
		if (turn == difference) {
			*at = n - 1 - k / 8;
			*bit = 7 - (int)(k % 8);
			return true;
		}
		turn = turn >> 1 ^ (turn & 1 ? CRC32C_POLYNOMIAL : 0);
	}
	return false;
}

/* What could have been meant by a CRC that is not right. */
static void guess(const struct kw_entry *entry, uint32_t stored, uint32_t computed, char *out, size_t size)
{
	const uint8_t *p = entry->p + KW_B_ATTRIBUTES;
	size_t n = entry->size - KW_B_ATTRIBUTES, at;
	uint32_t turned = stored ^ computed;
	int bit;

	*out = '\0';
	if (__builtin_bswap32(stored) == computed)
		snprintf(out, size, "; the stored CRC is correct but byte-swapped");
	else if (stored == (uint32_t)crc32(0, p, (uInt)n))
		snprintf(out, size, "; the stored value was computed with CRC-32 instead of CRC-32C");
	else if (stored == kw_crc32c(0, entry->p + KW_B_MAGIC, entry->size - KW_B_MAGIC))
		snprintf(out, size, "; the stored CRC was wrongly computed over the magic byte as well");
	else if ((turned & (turned - 1)) == 0)
		snprintf(out, size, "; one bit of the stored CRC is flipped");
	else if (kw_crc32c_flip(n, turned, &at, &bit))
		snprintf(out, size, "; a single flip of bit %d in byte %zu of the batch would cause "
			 "this mismatch", bit, KW_B_ATTRIBUTES + at);
}

static void crc_words(const struct kw_batch *batch, const struct kw_entry *entry, char *out, size_t size)
{
	uint32_t computed = kw_batch_crc(batch->p, batch->size);
	char hint[100];

	guess(entry, batch->crc, computed, hint, sizeof hint);
	snprintf(out, size, "the stored crc is %08x, but the computed crc is %08x (from the attributes field to the "
		 "end of the batch)%s", batch->crc, computed, hint);
}

/* ---- header ---- */

/* A rule that a batch, or a message whose header it holds, breaks. */
static void find_rule(struct check *check, enum kw_rule rule)
{
	const struct kw_rule_facts facts = {.batch = &check->batch};
	struct kw_fault fault = {.rule = rule, .code = kw_rule_code(rule)};

	if (check->stopped)
		return;
	kw_rule_place(rule, &fault.at, &fault.size);
	if (rule == KW_R_CRC)
		crc_words(&check->batch, check->entry, fault.text, sizeof fault.text);
	else
		kw_rule_words(rule, true, &facts, fault.text, sizeof fault.text);
	report(check, &fault);
}

static void check_header(struct check *check)
{
	enum kw_rule rule = 0;

	while ((rule = kw_rule_broken(check->role, &check->batch, NULL, rule)) < KW_RULES)
		find_rule(check, rule++);
}

/* ---- records ---- */

/* A fault of a record as a whole. */
static struct kw_fault of_record(const struct check *check, const struct kw_item *item)
{
	struct kw_fault fault = {
		.rule = KW_RULES, .at = item->at, .size = item->size, .inflated = check->batch.attributes & KW_A_CODEC,
	};

	if (!fault.inflated)
		fault.at += KW_B_RECORDS;
	return fault;
}

static void check_control(struct check *check, const struct kw_item *item)
{
	struct kw_fault fault = of_record(check, item);
	struct kt_err err = {0};
	int type;

	if (check->stopped || kw_control_read_key(item->key, NULL, &type, &err) == 0)
		return;
	snprintf(fault.text, sizeof fault.text, "a control record has an invalid key: %.180s", err.text);
	report(check, &fault);
}

/* b - a, which wraps as offsets in a batch do. */
static int64_t between(int64_t a, int64_t b)
{
	return (int64_t)((uint64_t)b - (uint64_t)a);
}

static void check_portability(struct check *check, int32_t index, const struct kw_item *item)
{
	const uint8_t *area = check->batch.attributes & KW_A_CODEC ? check->opts.inflated->p
								   : check->batch.p + KW_B_RECORDS;
	struct kw_fault found;

	if (kw_record_is_unportable(item, index, area + item->at, &found) && !(check->told_harms & 1U << found.harm)) {
		struct kw_fault fault = of_record(check, item);

		check->told_harms |= 1U << found.harm;
		fault.harm = found.harm;
		memcpy(fault.text, found.text, sizeof fault.text);
		report(check, &fault);
	}
}

static int see_record(void *arg, int32_t index, const struct kw_item *item)
{
	struct check *check = arg;
	const struct kw_batch *batch = &check->batch;
	int64_t delta = between(batch->baseOffset, item->offset);
	/* A leader stores the deltas of an uncompressed batch unchecked. It rejects or renumbers the others. */
	bool keeps_deltas = check->role == KW_STORED || !(batch->attributes & KW_A_CODEC);

	check->n++;
	if (item->timestamp > check->maxTimestamp)
		check->maxTimestamp = item->timestamp;
	if (keeps_deltas && !check->told && (delta <= check->last || delta > batch->lastOffsetDelta)) {
		struct kw_fault fault = of_record(check, item);

		check->told = true;
		fault.harm = KW_HARM_SKIPPED;
		snprintf(fault.text, sizeof fault.text, "record %d has offset delta %" PRId64 ", but it must be "
			 "greater than %" PRId64 " (deltas must increase) and at most %d (lastOffsetDelta)",
			 index, delta, check->last, batch->lastOffsetDelta);
		report(check, &fault);
	}
	check->last = delta;
	if (batch->attributes & KW_A_CONTROL)
		check_control(check, item);
	check_portability(check, index, item);
	return show_record(check, index, item);
}

/* Bytes that a successful walk has passed over. */
static void check_remainder(struct check *check)
{
	const struct kw_batch *batch = &check->batch;
	struct kw_fault fault = {.rule = KW_RULES, .at = KW_B_RECORDS, .size = batch->size - KW_B_RECORDS,
				 .harm = KW_HARM_SKIPPED};

	if (batch->count > 0)
		kw_stream_is_unportable(batch, check->opts.inflated->n, &fault);
	else if (fault.size > 0 && !(batch->attributes & KW_A_CODEC))
		snprintf(fault.text, sizeof fault.text, "the record count is 0, but %zu bytes follow it", fault.size);
	if (*fault.text)
		report(check, &fault);
}

static void check_records(struct check *check)
{
	const struct kw_batch *batch = &check->batch;
	bool inflated = batch->attributes & KW_A_CODEC;
	struct kw_fault fault;
	struct kt_err err;
	enum kw_walk why;

	kt_err_init(&err);
	check->last = -1;
	check->maxTimestamp = INT64_MIN;
	if (kw_batch_walk_items(batch, &check->opts, see_record, check, &why, &err) == 0 &&
	    (inflated || batch->count == 0))
		check_remainder(check);
	if (why == KW_WALK_END || why == KW_WALK_STOPPED)
		return;
	fault = (struct kw_fault){.rule = KW_RULES, .size = 1, .inflated = inflated};
	fault.harm = why == KW_WALK_LIMIT ? KW_HARM_UNKNOWN : KW_HARM_UNREADABLE;
	fault.code = kw_walk_code(why);
	fault.at = err.offset;
	if (why == KW_WALK_BAD_CODEC && err.offset == 0)
		fault = (struct kw_fault){.rule = KW_RULES, .at = KW_B_RECORDS, .size = batch->size - KW_B_RECORDS,
					  .code = fault.code};
	else if (!inflated)
		fault.at += KW_B_RECORDS;
	if (check->n == 0)
		snprintf(fault.text, sizeof fault.text, "%.230s", err.text);
	else
		snprintf(fault.text, sizeof fault.text, "after %d valid %s: %.200s", check->n,
			 check->n == 1 ? "record" : "records", err.text);
	report(check, &fault);
}

/* In a log the greatest timestamp is the leader's work. Some producers leave it unset, and not every broker fills it
 * in, so a topic that all consumers can read may lack it in every batch. */
static void check_max_timestamp(struct check *check)
{
	const struct kw_batch *batch = &check->batch;
	struct kw_fault fault;

	if (check->n == 0 || check->n != batch->count || batch->attributes & (KW_A_LOG_APPEND_TIME | KW_A_CONTROL) ||
	    check->maxTimestamp == batch->maxTimestamp)
		return;
	fault = (struct kw_fault){.rule = KW_RULES, .at = KW_B_MAX_TIMESTAMP, .size = sizeof batch->maxTimestamp,
				  .harm = KW_HARM_TIME_LOOKUP, .is_tolerated = batch->maxTimestamp == KW_NO_TIMESTAMP};
	snprintf(fault.text, sizeof fault.text,
		 "maxTimestamp is %" PRId64 ", but the largest record timestamp is %" PRId64,
		 batch->maxTimestamp, check->maxTimestamp);
	report(check, &fault);
}

/* ---- entries ---- */

static void check_batch(struct check *check)
{
	struct kw_batch *batch = &check->batch;
	int code = kw_batch_parse(check->entry->p, check->entry->size, batch, NULL);

	check_header(check);
	if (code || check->stopped)
		return;
	if (kw_codec_name(batch->attributes & KW_A_CODEC))
		check_records(check);
	if (check->role == KW_STORED)
		check_max_timestamp(check);
}

static int see_inner_message(void *arg, int32_t index, const struct kw_item *item)
{
	struct check *check = arg;
	struct kt_err err;

	kt_err_init(&err);
	if (kw_entry_codec(check->entry) && kw_item_check(item, &err)) {
		struct kw_fault fault = {.rule = KW_RULES, .at = err.offset, .size = 4, .inflated = true,
					 .code = KW_ERR_CORRUPT_MESSAGE, .harm = KW_HARM_CHECKSUM};

		snprintf(fault.text, sizeof fault.text, "%.230s", err.text);
		report(check, &fault);
	}
	return show_record(check, index, item);
}

static void check_message(struct check *check)
{
	const struct kw_entry *entry = check->entry;
	struct kt_err err = {0};
	struct kw_legacy message;
	enum kw_walk why;
	uint32_t computed;
	int code;

	check->batch = (struct kw_batch){.p = entry->p, .size = entry->size};
	if (check->role == KW_PRODUCED)
		find_rule(check, KW_R_OLD_MAGIC);
	code = kw_legacy_parse(entry->p, entry->size, &message, &err);
	computed = kw_legacy_crc(entry->p, entry->size);
	if (message.crc != computed)
		find(check, KW_R_CRC, kw_rule_code(KW_R_CRC), KW_L_CRC, 4,
		     "the stored crc is %08x, but the computed crc is %08x (from the magic byte to the end of the "
		     "message)", message.crc, computed);
	if (code) {
		find(check, KW_RULES, KW_ERR_UNKNOWN_SERVER_ERROR, err.offset, 4, "%s", err.text);
		return;
	}
	if (kw_entry_walk(entry, &check->opts, see_inner_message, check, &why, &err) && why != KW_WALK_STOPPED) {
		struct kw_fault fault = {.rule = KW_RULES, .at = err.offset, .size = 1, .code = kw_walk_code(why)};

		fault.inflated = why != KW_WALK_BEYOND &&
				 !(why >= KW_WALK_WRAPPER_MAGIC && why <= KW_WALK_WRAPPER_OFFSET);
		snprintf(fault.text, sizeof fault.text, "%.230s", err.text);
		fault.harm = why == KW_WALK_LIMIT ? KW_HARM_UNKNOWN : KW_HARM_UNREADABLE;
		report(check, &fault);
	}
}

void kw_entry_examine(const struct kw_entry *entry, enum kw_role role, struct kw_buf *inflated, kw_fault_fn *fn,
		      kw_item_fn *visit, void *arg)
{
	struct kw_buf own = {0};
	struct check check = {.entry = entry, .role = role, .fn = fn, .visit = visit, .arg = arg,
			      .opts.inflated = inflated ? inflated : &own};

	if (entry->magic < 2)
		check_message(&check);
	else
		check_batch(&check);
	kw_buf_fini(&own);
}

void kw_entry_faults(const struct kw_entry *entry, enum kw_role role, kw_fault_fn *fn, void *arg)
{
	kw_entry_examine(entry, role, NULL, fn, NULL, arg);
}
