/* Batches and messages, and their records. */
#include <inttypes.h>

#include "conformance/inspect/payloads/order.h"
#include "conformance/inspect/poison.h"
#include "conformance/inspect/record_cursor.h"
#include "conformance/inspect/records.h"
#include "conformance/inspect/rejections.h"
#include "lib/wire/errors.h"
#include "lib/logdir/scan.h"
#include "lib/wire/record_time.h"
#include "lib/wire/varint.h"

/* One entry while it is shown. */
struct entry {
	struct cf_inspector *inspector;
	const struct kw_slice *bytes;
	const uint8_t *end;              /* of the set */
	struct kw_entry entry;           /* at counts in bytes */
	struct kw_batch batch;           /* of magic 2 */
	struct cf_entry_faults faults;
	bool cut;                        /* entry.size is less than its length says */
	struct kw_buf inflated;
	size_t number;
};

/* ---- words ---- */

static const char *codec_text(int codec)
{
	const char *name = kw_codec_name(codec);

	return name ? name : "unknown codec";
}

static void attributes_text(int attributes, char *out, size_t size)
{
	int known = KW_A_CODEC | KW_A_LOG_APPEND_TIME | KW_A_TRANSACTIONAL | KW_A_CONTROL | KW_A_DELETE_HORIZON;

	snprintf(out, size, "0x%04x  %s, %s%s%s%s%s", attributes & 0xffff, codec_text(attributes & KW_A_CODEC),
		 attributes & KW_A_LOG_APPEND_TIME ? "LogAppendTime" : "CreateTime",
		 attributes & KW_A_TRANSACTIONAL ? ", transactional" : "", attributes & KW_A_CONTROL ? ", control" : "",
		 attributes & KW_A_DELETE_HORIZON ? ", delete horizon" : "",
		 attributes & ~known ? ", unused bits set" : "");
}

/* ---- faults ---- */

void cf_inspect_fault(struct cf_inspector *inspector, const struct cf_place *place, const struct kw_slice *bytes,
		      const char *where, const char *text, int code)
{
	char sentence[400];

	snprintf(sentence, sizeof sentence, "byte %zu%s%s%s: %s", inspector->tree.base + place->at,
		 place->inflated ? " of the decompressed records" : "", *where ? " of " : "", where, text);
	if (inspector->faults++ == 0)
		snprintf(inspector->first, sizeof inspector->first, "%s", sentence);
	cf_tree_fault(&inspector->tree, place, bytes, sentence, code);
}

/* A varint is wrong as a whole. */
static size_t varint_size(const struct kw_slice *bytes, size_t at)
{
	size_t n = 1;

	while (at + n < bytes->n && bytes->p[at + n - 1] >= 0x80 && n < KW_VARLONG_MAX)
		n++;
	return n;
}

/* Up to version 2 a Produce request has messages of magic 0 and 1, and as many as it likes. */
static bool takes_messages(const struct entry *entry)
{
	return entry->entry.magic < 2 && entry->inspector->in_produce && entry->inspector->version < 3;
}

/* A leader that changes the codec rewrites the records, which corrects the faults that it lets pass. */
static bool is_rewritten(const struct entry *entry)
{
	const struct cf_asked *asked = entry->inspector->asked;

	return entry->inspector->role == KW_PRODUCED && !entry->cut && asked && asked->conf.compression >= 0 &&
	       asked->conf.compression != kw_entry_codec(&entry->entry);
}

static int note_time(void *arg, int32_t index, const struct kw_item *item)
{
	const struct entry *entry = arg;
	const struct cf_inspector *inspector = entry->inspector;

	(void)index;
	if (inspector->payloads && !inspector->format && !entry->faults.n &&
	    !(entry->entry.magic == 2 && kw_rd16(entry->entry.p + KW_B_ATTRIBUTES) & KW_A_CONTROL))
		cf_times_add(&inspector->payloads->times, item, inspector->origin.partition,
			     inspector->role == KW_STORED);
	return 0;
}

static int keep_fault(void *arg, const struct kw_fault *fault)
{
	struct entry *entry = arg;
	const struct cf_inspector *inspector = entry->inspector;

	if (fault->is_tolerated) {
		if (inspector->payloads)
			cf_times_add_fault(&inspector->payloads->times, fault, inspector->origin.partition,
					   entry->entry.offset);
		return 0;
	}
	if ((fault->rule == KW_R_OLD_MAGIC && takes_messages(entry)) || (!fault->code && is_rewritten(entry)))
		return 0;
	if (entry->faults.n < CF_ENTRY_FAULTS)
		entry->faults.v[entry->faults.n++] = *fault;
	return 0;
}

/* The sentence counts bytes in the batch; the dump beside it counts in the file. */
static void show_fault(struct entry *entry, const struct kw_fault *fault)
{
	struct cf_inspector *inspector = entry->inspector;
	struct kw_slice inflated = {entry->inflated.p, entry->inflated.n};
	struct cf_place place = {fault->at, fault->size, fault->inflated, false};
	char sentence[400], in_file[60] = "";

	if (!fault->inflated && inspector->tree.base + entry->entry.at > 0)
		snprintf(in_file, sizeof in_file, " (byte %zu of the input)",
			 inspector->tree.base + entry->entry.at + fault->at);
	snprintf(sentence, sizeof sentence, "byte %zu of %sbatch %zu%s: %s", fault->at,
		 fault->inflated ? "the decompressed records of " : "", entry->number, in_file, fault->text);
	if (inspector->faults++ == 0)
		snprintf(inspector->first, sizeof inspector->first, "%s", sentence);
	if (!fault->inflated)
		place.at += entry->entry.at;
	if (place.size == 1 && (fault->inflated || fault->at >= KW_B_RECORDS) && entry->entry.magic == 2)
		place.size = varint_size(fault->inflated ? &inflated : entry->bytes, place.at);
	cf_tree_fault(&inspector->tree, &place, fault->inflated ? &inflated : entry->bytes, sentence, fault->code);
}

/* What is broken tells more than that the CRC does not fit, and bytes in front more than those behind. */
static const struct kw_fault *next_fault(const struct entry *entry, bool shown[CF_ENTRY_FAULTS], size_t *index)
{
	const struct kw_fault *best = NULL;

	for (size_t i = 0; i < entry->faults.n; i++) {
		const struct kw_fault *fault = &entry->faults.v[i];
		bool crc = fault->rule == KW_R_CRC;

		if (shown[i] || (best && (crc || (best->rule != KW_R_CRC && fault->inflated >= best->inflated &&
						  (fault->inflated > best->inflated || fault->at >= best->at)))))
			continue;
		best = fault;
		*index = i;
	}
	return best;
}

static void show_faults(struct entry *entry)
{
	bool shown[CF_ENTRY_FAULTS] = {false};
	const struct kw_fault *fault;
	size_t i = 0;

	while ((fault = next_fault(entry, shown, &i))) {
		shown[i] = true;
		show_fault(entry, fault);
	}
}

/* Each kind of harm of a batch that is stored, or will be. `code` is Kafka's answer to a produced one. */
static void show_effects(const struct entry *entry, int code)
{
	struct cf_inspector *inspector = entry->inspector;
	char client[CF_CLIENT_TEXT_SIZE];
	unsigned shown = 0;

	for (const struct kw_fault *fault = entry->faults.v; fault < entry->faults.v + entry->faults.n; fault++) {
		if (shown & 1U << fault->harm)
			continue;
		shown |= 1U << fault->harm;
		if (inspector->role == KW_STORED)
			cf_tree_note(&inspector->tree, "effect", "%s", kw_harm_text(fault->harm));
		else if (!code || (inspector->in_produce && inspector->was_accepted && fault->rule == KW_RULES))
			cf_tree_note(&inspector->tree, "effect", "%s the batch%s, but %s",
				     code ? "the broker accepted" : "Kafka accepts", cf_client_text(inspector, client),
				     kw_harm_text(fault->harm));
		if (kw_harm_is_final(fault->harm))
			break;
	}
}

/* A producer's record set is answered as a whole, so that what follows its first batch counts; a stored batch is judged
 * as if it were sent alone. */
static void show_verdict(struct entry *entry)
{
	struct cf_inspector *inspector = entry->inspector;
	struct kw_slice batches = {entry->entry.p, entry->entry.size};
	struct cf_place place = {entry->entry.at, entry->entry.size, false, false};
	char where[40], why[300];
	int code;

	if (inspector->role == KW_STORED)
		show_effects(entry, KW_ERR_NONE);
	if (!inspector->asked || (inspector->role == KW_STORED && !inspector->asked->detailed))
		return;
	if (inspector->role == KW_PRODUCED && entry->number > 0)
		return;
	if (inspector->role == KW_PRODUCED)
		batches.n = (size_t)(entry->end - entry->entry.p);
	code = cf_inspect_answer(inspector, &batches, entry->entry.magic, why, sizeof why);
	if (inspector->role == KW_PRODUCED)
		show_effects(entry, code);
	if (!code || inspector->role == KW_STORED || entry->faults.n)
		return;
	/* Many topics allow more than the defaults do. */
	if (!inspector->asked->detailed && (inspector->was_accepted || code == KW_ERR_MESSAGE_TOO_LARGE))
		return;
	/* --topic-config applies to all topics of a capture, but may describe only one. */
	if (inspector->in_produce && inspector->was_accepted && inspector->asked->configured) {
		inspector->spared++;
		return;
	}
	/* The bytes are right, but not for this topic now. */
	snprintf(where, sizeof where, "batch %zu", entry->number);
	cf_inspect_fault(inspector, &place, NULL, where, why, code);
}

/* ---- fields ---- */

static void leaf(struct entry *entry, const char *name, size_t at, size_t size, int64_t value, const char *text)
{
	struct cf_place place = {entry->entry.at + at, size, false, false};

	if (at + size <= entry->entry.size)
		cf_tree_leaf(&entry->inspector->tree, &place, name, json_integer(value), text,
			     cf_faults_touch(&entry->faults, at, size, false));
}

static void time_leaf(struct entry *entry, const char *name, size_t at, int64_t value)
{
	char text[100];

	snprintf(text, sizeof text, "%" PRId64 "  %s", value, cf_tree_timestamp(&entry->inspector->tree, value));
	leaf(entry, name, at, 8, value, text);
}

static void crc_leaf(struct entry *entry, size_t at, uint32_t stored, uint32_t (*compute)(const uint8_t *, size_t))
{
	uint32_t computed = entry->cut ? 0 : compute(entry->entry.p, entry->entry.size);
	char text[60];

	if (entry->cut)
		snprintf(text, sizeof text, "%08x  cannot be checked: the data is truncated", stored);
	else if (stored == computed)
		snprintf(text, sizeof text, "%08x  right", stored);
	else
		snprintf(text, sizeof text, "%08x  computed: %08x", stored, computed);
	leaf(entry, "crc", at, 4, stored, text);
}

static void show_header(struct entry *entry)
{
	const struct kw_batch *batch = &entry->batch;
	char attributes[120];

	attributes_text(batch->attributes, attributes, sizeof attributes);
	leaf(entry, "baseOffset", KW_B_BASE_OFFSET, 8, batch->baseOffset, NULL);
	leaf(entry, "length", KW_B_LENGTH, 4, batch->length, NULL);
	leaf(entry, "partitionLeaderEpoch", KW_B_LEADER_EPOCH, 4, batch->partitionLeaderEpoch, NULL);
	leaf(entry, "magic", KW_B_MAGIC, 1, batch->magic, NULL);
	crc_leaf(entry, KW_B_CRC, batch->crc, kw_batch_crc);
	leaf(entry, "attributes", KW_B_ATTRIBUTES, 2, batch->attributes, attributes);
	leaf(entry, "lastOffsetDelta", KW_B_LAST_OFFSET_DELTA, 4, batch->lastOffsetDelta, NULL);
	time_leaf(entry, batch->attributes & KW_A_DELETE_HORIZON ? "deleteHorizon" : "baseTimestamp",
		  KW_B_BASE_TIMESTAMP, batch->baseTimestamp);
	time_leaf(entry, "maxTimestamp", KW_B_MAX_TIMESTAMP, batch->maxTimestamp);
	leaf(entry, "producerId", KW_B_PRODUCER_ID, 8, batch->producerId, NULL);
	leaf(entry, "producerEpoch", KW_B_PRODUCER_EPOCH, 2, batch->producerEpoch, NULL);
	leaf(entry, "baseSequence", KW_B_BASE_SEQUENCE, 4, batch->baseSequence, NULL);
	leaf(entry, "count", KW_B_COUNT, 4, batch->count, NULL);
}

/* ---- records ---- */

static void show_records(struct entry *entry)
{
	const struct kw_batch *batch = &entry->batch;
	size_t size = batch->size - KW_B_RECORDS, at = entry->entry.at + KW_B_RECORDS;
	struct cf_place place = {at, size, false, false};
	int codec = batch->attributes & KW_A_CODEC;
	char text[120];

	snprintf(text, sizeof text, "%zu bytes", size);
	if (codec != KW_NONE) {
		kw_decompress(codec, batch->p + KW_B_RECORDS, size, KW_INFLATE_MAX, &entry->inflated, NULL);
		snprintf(text, sizeof text, "%zu bytes of %s, %zu decompressed; ~ marks positions "
					    "in the decompressed data", size,
			 codec_text(codec), entry->inflated.n);
	}
	cf_tree_open(&entry->inspector->tree, &place, "records", text);
	cf_inspect_records(entry->inspector, batch, entry->entry.at,
			   (struct kw_slice){entry->inflated.p, entry->inflated.n}, &entry->faults);
	cf_tree_close(&entry->inspector->tree);
}

/* ---- entries ---- */

static void show_batch(struct entry *entry)
{
	const struct kw_batch *batch = &entry->batch;
	struct cf_place place = {entry->entry.at, entry->entry.size, false, false};
	int codec = batch->attributes & KW_A_CODEC;
	char name[40], text[160];

	snprintf(name, sizeof name, "batch %zu", entry->number);
	if (kw_batch_parse(entry->entry.p, entry->entry.size, &entry->batch, NULL)) {
		cf_tree_open(&entry->inspector->tree, &place, name, NULL);
		show_faults(entry);
		show_verdict(entry);
		cf_tree_close(&entry->inspector->tree);
		return;
	}
	codec = batch->attributes & KW_A_CODEC;
	snprintf(text, sizeof text, "offsets %" PRId64 " to %" PRId64 ", %d %srecord%s, %s, %s", batch->baseOffset,
		 kw_record_offset(batch, batch->lastOffsetDelta), batch->count,
		 batch->attributes & KW_A_CONTROL ? "control " : "", batch->count == 1 ? "" : "s",
		 codec_text(codec), cf_tree_timestamp(&entry->inspector->tree, batch->maxTimestamp));
	cf_tree_open(&entry->inspector->tree, &place, name, text);
	if (entry->inspector->records || entry->faults.n) {
		show_header(entry);
		show_records(entry);
	} else {
		/* Nothing is wrong, so that it is right. */
		entry->inspector->nrecords += (size_t)batch->count;
	}
	show_faults(entry);
	show_verdict(entry);
	cf_tree_close(&entry->inspector->tree);
}

/* header has at least KW_L_KEY_V1 bytes, as every whole message does. */
static void show_message_header(struct entry *entry, const uint8_t *header)
{
	leaf(entry, "offset", KW_L_OFFSET, 8, (int64_t)kw_rd64(header), NULL);
	leaf(entry, "length", KW_L_LENGTH, 4, entry->entry.length, NULL);
	crc_leaf(entry, KW_L_CRC, kw_rd32(header + KW_L_CRC), kw_legacy_crc);
	leaf(entry, "magic", KW_L_MAGIC, 1, entry->entry.magic, NULL);
	leaf(entry, "attributes", KW_L_ATTRIBUTES, 1, (int8_t)header[KW_L_ATTRIBUTES], NULL);
	if (entry->entry.magic == 1)
		time_leaf(entry, "timestamp", KW_L_TIMESTAMP, (int64_t)kw_rd64(header + KW_L_TIMESTAMP));
}

static void show_message(struct entry *entry)
{
	const struct kw_entry *e = &entry->entry;
	struct cf_place place = {e->at, e->size, false, false};
	char name[40], text[100];

	snprintf(name, sizeof name, "message %zu", entry->number);
	snprintf(text, sizeof text, "offset %" PRId64 ", magic %d, %s", e->offset, e->magic,
		 codec_text(kw_entry_codec(e)));
	cf_tree_open(&entry->inspector->tree, &place, name, text);
	if (entry->inspector->records || entry->faults.n)
		show_message_header(entry, e->p);
	cf_inspect_messages(entry->inspector, e);
	show_faults(entry);
	show_verdict(entry);
	cf_tree_close(&entry->inspector->tree);
}

/* What a cut cannot explain: a CRC that matches before it, or a count that exceeds the offset range. The first record
 * must be in its place, or the paste may have lost bytes. */
static void check_cut_entry(struct entry *entry)
{
	const struct kw_batch *batch = &entry->batch;
	struct kw_fault fault = {.rule = KW_RULES, .at = KW_B_LENGTH, .size = sizeof batch->length};
	size_t end = kw_size_by_crc((struct kw_slice){batch->p, batch->size});

	if (end) {
		snprintf(fault.text, sizeof fault.text, "the length field is %d, but should be %zu, the length at "
							"which the CRC matches",
			 batch->length, end - KW_E_BODY);
	} else if (entry->entry.magic == 2 && batch->size > KW_B_RECORDS &&
		   batch->count > (int64_t)batch->lastOffsetDelta + 1 && batch->count < batch->length) {
		struct cf_cursor cursor = {.p = batch->p + KW_B_RECORDS, .end = batch->p + batch->size};
		struct cf_record_fields first = cf_cursor_record(&cursor);

		fault.at = KW_B_COUNT;
		if (first.key.start < first.key.end && !first.offset_delta && !first.timestamp_delta)
			kw_rule_words(KW_R_STORED_COUNT, true, &(struct kw_rule_facts){.batch = batch}, fault.text,
				      sizeof fault.text);
	}
	if (fault.text[0])
		keep_fault(entry, &fault);
}

/* The fields before the cut. The header is padded with zeros, which are parsed but not shown. */
static void show_cut_entry(struct entry *entry)
{
	const struct cf_inspector *inspector = entry->inspector;
	struct kw_entry *e = &entry->entry;
	uint8_t header[KW_B_RECORDS] = {0};
	bool legacy = e->magic == 0 || e->magic == 1;
	char name[40], text[80];

	e->size = (size_t)(entry->end - e->p);
	entry->cut = true;
	memcpy(header, e->p, e->size < sizeof header ? e->size : sizeof header);
	kw_wr32(header + KW_B_LENGTH, sizeof header - KW_E_BODY);
	kw_batch_parse(header, sizeof header, &entry->batch, NULL);
	entry->batch.p = e->p;
	entry->batch.size = e->size;
	entry->batch.length = e->length;
	if (inspector->excerpt || inspector->cut_is_fine)
		check_cut_entry(entry);
	if (inspector->cut_is_fine && !inspector->records && !inspector->excerpt && !entry->faults.n)
		return;
	snprintf(name, sizeof name, "%s %zu", legacy ? "message" : "batch", entry->number);
	snprintf(text, sizeof text, "cut off after %zu bytes", e->size);
	cf_tree_open(&entry->inspector->tree, &(struct cf_place){.at = e->at, .size = e->size}, name, text);
	if (legacy)
		show_message_header(entry, header);
	else
		show_header(entry);
	if (!legacy && e->size > KW_B_RECORDS)
		show_records(entry);
	show_faults(entry);
	cf_tree_close(&entry->inspector->tree);
	kw_buf_fini(&entry->inflated);
}

static bool overflows(const struct entry *entry, const struct cf_set_position *position)
{
	return position->in_segment && cf_overflows_segment(&entry->entry, position->base_offset);
}

/* Offsets rise from batch to batch. Messages outside a segment may be a producer's, whose offsets mean nothing. */
static void check_order(struct entry *entry, const struct cf_set_position *position)
{
	struct kw_fault fault = {.rule = KW_RULES, .size = 8};
	const char *name = entry->entry.magic == 2 ? "baseOffset" : "offset";
	int64_t offset = entry->entry.offset;
	bool is_first = position->in_segment && position->next_offset == position->base_offset;

	if (entry->inspector->role != KW_STORED || (entry->entry.magic != 2 && !position->in_segment))
		return;
	if (is_first && offset < position->next_offset)
		snprintf(fault.text, sizeof fault.text,
			 "%s is %" PRId64 ", but the segment's file name gives base offset %" PRId64, name, offset,
			 position->base_offset);
	else if (offset >= position->next_offset && overflows(entry, position))
		snprintf(fault.text, sizeof fault.text,
			 "offset overflow: %s is %" PRId64 ", but a segment with base offset "
					  "%" PRId64 " can span at most 2^31 "
				 "offsets", name,
			 offset, position->base_offset);
	else /* a segment's first message may begin below the file's base offset */
		cf_is_out_of_order(&entry->entry, is_first ? 0 : position->next_offset, &fault);
	if (fault.text[0])
		keep_fault(entry, &fault);
}

static void check_alone(struct entry *entry)
{
	struct kw_fault fault = {.rule = KW_R_SECOND, .size = entry->entry.size, .code = kw_rule_code(KW_R_SECOND)};

	if (entry->inspector->role != KW_PRODUCED || entry->number == 0 || takes_messages(entry))
		return;
	kw_rule_words(fault.rule, true, NULL, fault.text, sizeof fault.text);
	keep_fault(entry, &fault);
}

static void count_records(struct entry *entry)
{
	if (entry->entry.magic < 2)
		cf_inspect_messages(entry->inspector, &entry->entry);
	else if (kw_batch_parse(entry->entry.p, entry->entry.size, &entry->batch, NULL) == 0)
		entry->inspector->nrecords += (size_t)entry->batch.count;
}

static void visit(const struct cf_inspector *inspector, const uint8_t *p, size_t n, bool invalid)
{
	if (inspector->visitor.entry)
		inspector->visitor.entry(inspector->visitor.arg, inspector, (struct kw_slice){p, n}, invalid);
}

static bool has_readable_records(const struct entry *entry)
{
	for (size_t i = 0; i < entry->faults.n; i++)
		if (kw_harm_is_final(entry->faults.v[i].harm))
			return false;
	return true;
}

static int64_t show_entry(struct entry *entry, const struct cf_set_position *position, struct cf_poison *poison)
{
	struct cf_inspector *inspector = entry->inspector;
	size_t faults = inspector->faults;

	check_order(entry, position);
	check_alone(entry);
	kw_entry_examine(&entry->entry, inspector->role, NULL, keep_fault, note_time, entry);
	if (entry->faults.n)
		cf_poison_end(poison);
	if (inspector->quiet && inspector->role == KW_STORED && !entry->faults.n)
		count_records(entry);
	else if (entry->entry.magic == 2)
		show_batch(entry);
	else
		show_message(entry);
	kw_buf_fini(&entry->inflated);
	if (has_readable_records(entry))
		cf_poison_check(poison, &entry->entry);
	visit(inspector, entry->entry.p, entry->entry.size, inspector->faults > faults);
	/* A damaged baseOffset or lastOffsetDelta is no fault of the next batch. */
	if (entry->faults.n && (overflows(entry, position) || kw_entry_check(&entry->entry, NULL)))
		return position->next_offset;
	if (entry->entry.magic != 2)
		return entry->entry.offset < INT64_MAX ? entry->entry.offset + 1 : INT64_MAX;
	return kw_next_offset(&entry->batch);
}

/* The set ends, or nothing is known behind this byte. */
static void show_end(struct cf_inspector *inspector, const struct kw_slice *bytes, const struct kw_set *set, size_t at,
		     size_t number, int code, const struct kt_err *err)
{
	struct cf_place place = {at + set->at, set->n - set->at, false, false};
	char where[40], text[300];

	if (code == 0 || (code == KT_ETRUNC && inspector->cut_is_fine))
		return;
	visit(inspector, set->p + set->at, place.size, code != KT_ETRUNC || !inspector->excerpt);
	if (code == KT_ETRUNC && inspector->excerpt) {
		snprintf(inspector->note, sizeof inspector->note, "the input is cut short: %.200s", err->text);
		inspector->incomplete = true;
		return;
	}
	snprintf(where, sizeof where, "batch %zu", number);
	snprintf(text, sizeof text, "%.200s", err->text);
	if (inspector->rebuilt)
		snprintf(text, sizeof text, "kafka-dump-log found invalid bytes here; they are shown as zeros");
	if (code != KT_ETRUNC) {
		place.at = at + err->offset;
		place.size = err->offset - set->at == KW_E_MAGIC ? 1 : 4;
	}
	cf_inspect_fault(inspector, &place, bytes, where, text,
			 code == KT_ETRUNC ? KW_ERR_INVALID_RECORD : KW_ERR_CORRUPT_MESSAGE);
}

void cf_inspect_batches(struct cf_inspector *inspector, const struct kw_slice *bytes, size_t at, size_t n,
			struct cf_set_position *position)
{
	struct kw_set set = {.p = bytes->p + at, .n = n};
	struct entry entry = {.inspector = inspector, .bytes = bytes, .end = set.p + n, .number = position->number};
	struct kt_err err = {0};
	struct cf_poison poison;
	size_t nrecords;
	int code;

	cf_poison_begin(&poison, inspector, (struct kw_slice){set.p, set.n});
	while ((code = kw_set_next(&set, &entry.entry, &err)) > 0) {
		entry.entry.at += at;
		entry.faults.n = 0;
		position->next_offset = show_entry(&entry, position, &poison);
		position->number = ++entry.number;
		inspector->batches++;
	}
	cf_poison_end(&poison);
	entry.entry.at += at;
	nrecords = inspector->nrecords;
	entry.faults.n = 0;
	if (code == KT_ETRUNC)
		show_cut_entry(&entry);
	inspector->nrecords = nrecords;   /* only whole batches count */
	if (entry.faults.n)
		visit(inspector, entry.entry.p, entry.entry.size, true);
	else
		show_end(inspector, bytes, &set, at, entry.number, code, &err);
}

void cf_inspect_set(struct cf_inspector *inspector, const struct kw_slice *bytes, size_t at, size_t n,
		    int64_t first_offset)
{
	cf_inspect_batches(inspector, bytes, at, n, &(struct cf_set_position){.next_offset = first_offset});
}
