/* Takes the records of a batch to the checks, the counts and the samples. */
#include "conformance/inspect/payloads/order.h"
#include "conformance/inspect/payloads/payloads.h"
#include "lib/payload/json.h"
#include "lib/payload/json_schema.h"

/* The first FORMATS_SAMPLED records with a known schema decide the usual format; see cf_usual_format(). Garbage can
 * look like any number of ids, so after IDS_SAMPLED unknown ones the sample looks up only ids below all of those. */
enum { IDS_SAMPLED = 20, FORMATS_SAMPLED = 1000 };

/* ---- batches ---- */

struct walk {
	struct cf_payloads *payloads;
	struct cf_pass *pass;
	int64_t offset, producer_id; /* of the batch */
	int codec;
	unsigned harms; /* a bit for each that the batch has been reported for */
	bool is_corrupt;
};

static void note_found(struct cf_key_format *format, bool is_key, const struct kp_result *result)
{
	const struct kp_schema *schema = result->type.schema;

	if (!format || !schema)
		return;
	format->ids[is_key].found = true;
	format->ids[is_key].has_rare_format |= cf_usual_format(&format->ids[is_key], schema->format) != schema->format;
}

/* Notes what differs among the values' schemas, because a consumer is built for only one. */
static void note_type(struct cf_payloads *payloads, const struct cf_record *record, const struct kp_result *result)
{
	const struct kp_type *type = &result->type;
	struct cf_message_types *messages = &payloads->messages;

	if (type->schema && type->schema->avro) {
		payloads->first_avro = payloads->first_avro ? payloads->first_avro : type->schema;
		payloads->has_several_avro |= payloads->first_avro != type->schema;
	}
	if (!type->schema || !type->schema->proto || messages->other)
		return;
	messages->may_differ |= type->schema->proto->nnested > 1 || type->message->nnested > 0;
	/* An invalid value may not name any message. */
	if (*result->reason && !result->odd_subject)
		return;
	messages->first = messages->first ? messages->first : kp_type_name(type);
	if (strcmp(messages->first, kp_type_name(type)) != 0) {
		messages->other = kp_type_name(type);
		messages->partition = record->origin->partition;
		messages->offset = record->item->offset;
	}
}

static void count(struct cf_payloads *payloads, struct kp_census *census, const struct cf_record *record, bool is_key)
{
	struct kp_part part = kv_record_part(&record->view, is_key);
	struct kp_group *group = kp_census_add(census, &part, record->origin->partition, record->item->offset);
	bool seeks_message = !is_key && payloads->messages.may_differ && !payloads->messages.other;
	struct kp_result result;

	if (!payloads->checks.catalog || (!group && !seeks_message))
		return;
	cf_payloads_resolve(payloads, record, is_key, &result);
	note_found(cf_key_format_of(&payloads->key_formats, record->origin->topic, false), is_key, &result);
	if (result.type.schema && result.type.schema->json)
		payloads->json_caveats |= kp_json_schema_caveats(result.type.schema->json);
	if (!is_key && result.type.schema)
		payloads->has_format[result.type.schema->format] = true;
	if (!is_key)
		note_type(payloads, record, &result);
	if (!group || !group->tagged)
		return;
	if (result.unchecked)
		snprintf(group->schema, sizeof group->schema, "not looked up");
	if (result.tagged && result.type.schema)
		snprintf(group->schema, sizeof group->schema, "%s%s%s", kp_format_names[result.type.schema->format],
			 *kp_type_name(&result.type) ? " " : "", kp_type_name(&result.type));
	kt_clean(group->schema);
}

static void find_hazard(struct cf_payloads *payloads, const struct cf_record *record)
{
	struct kp_part value = kv_record_part(&record->view, false);
	struct kw_slice json = {value.data.p, value.data.n > 0 ? (size_t)value.data.n : 0};
	const char *hazard;
	struct kp_tag tag = {0};

	if (kp_tag_read(&value, &tag, NULL, 0) && !tag.in_header)
		json = tag.rest;
	if (json.n == 0 && value.data.n > 0 && tag.framing == KP_CONFLUENT && payloads->census->has_schemas)
		snprintf(payloads->hazard, sizeof payloads->hazard,
			 "the value at partition %d, offset %lld has no bytes after its schema id, which "
			 "Confluent's Python deserializers reject",
			 (int)record->origin->partition, (long long)record->item->offset);
	if (json.n > 0 && (hazard = kp_json_hazard(json.p, json.n, &(size_t){0})))
		snprintf(payloads->hazard, sizeof payloads->hazard,
			 "the JSON in the record at partition %d, offset %lld has %s, which some deserializers reject",
			 (int)record->origin->partition, (long long)record->item->offset, hazard);
}

static void report_fault(const struct walk *walk, int64_t offset, const char *part, const char *text, enum kw_harm harm)
{
	bool unchecked = harm == KW_HARM_UNKNOWN;
	struct cf_pass *pass = walk->pass;
	char reason[600];

	snprintf(reason, sizeof reason, "%.400s; %s", text, kw_harm_text(harm));
	if (pass->reporter)
		pass->reporter->found(pass->reporter,
				      &(struct cf_finding){NULL, pass->origin->partition, offset, KW_NO_TIMESTAMP,
							   walk->producer_id, part, reason, unchecked, KP_UNREADABLE});
}

/* A batch counts once, but has a finding for each kind of harm, because they affect different clients. */
static int visit_fault(void *arg, const struct kw_fault *fault)
{
	bool ends = kw_harm_is_final(fault->harm);
	struct walk *walk = arg;
	struct cf_pass *pass = walk->pass;

	if (fault->harm == KW_HARM_CHECKSUM && fault->inflated)
		return 0; /* visit_record() knows the message's offset */
	if (walk->harms & 1U << fault->harm || (!ends && !pass->checks_batches))
		return ends;
	if (fault->is_tolerated) {
		cf_times_add_fault(&walk->payloads->times, fault, pass->origin->partition, walk->offset);
		return 0;
	}
	if (fault->harm == KW_HARM_UNKNOWN) {
		pass->unchecked++;
	} else if (!walk->harms) {
		pass->invalid++;
		pass->invalid_batches++;
	}
	if (ends && fault->harm != KW_HARM_UNKNOWN && !walk->is_corrupt) {
		walk->is_corrupt = true;
		pass->corrupt_batches++;
	}
	walk->harms |= 1U << fault->harm;
	report_fault(walk, walk->offset, "batch", fault->text, fault->harm);
	return ends;
}

static int visit_record(void *arg, int32_t index, const struct kw_item *item)
{
	const struct walk *walk = arg;
	struct cf_pass *pass = walk->pass;
	struct cf_record record;
	struct kt_err err;
	int result = KASSAY_OK;

	if (item->offset < pass->from || item->offset >= pass->to ||
	    (pass->selects && !pass->selects(pass->arg, item->offset)))
		return 0;
	kt_err_init(&err);
	if (item->message && walk->codec != KW_NONE && kw_item_check(item, &err)) {
		pass->records++;
		pass->invalid++;
		report_fault(walk, item->offset, "record", err.text, KW_HARM_CHECKSUM);
		return 0;
	}
	if (pass->contents) {
		bool has_binary_header = item->nheaders > 0 && cf_contents_add_record(pass->contents, item);

		if (pass->census)
			cf_unusual_add(&pass->contents->unusual, item, pass->origin->partition, has_binary_header);
		cf_times_add(&walk->payloads->times, item, pass->origin->partition, true);
	}
	cf_record_init(&record, item, pass->origin);
	record.producer_id = walk->producer_id;
	record.view.index = index;
	record.view.codec = walk->codec;
	if (pass->census) {
		count(walk->payloads, &pass->census[CF_VALUES], &record, false);
		count(walk->payloads, &pass->census[CF_KEYS], &record, true);
	}
	if (pass->census == walk->payloads->census && !*walk->payloads->hazard)
		find_hazard(walk->payloads, &record);
	if (pass->reporter)
		result = cf_payloads_check(walk->payloads, &record, pass->reporter, pass);
	pass->records++;
	pass->invalid += result == KASSAY_REFUSE;
	pass->unchecked += result == KV_UNCHECKED;
	return 0;
}

static void walk_entry(struct walk *walk, const struct kw_entry *entry, kw_item_fn *visit)
{
	bool has_header = entry->magic == 2 && entry->size >= KW_B_RECORDS;
	bool is_control = has_header && kw_rd16(entry->p + KW_B_ATTRIBUTES) & KW_A_CONTROL;
	struct kw_fault fault;

	walk->offset = entry->offset;
	walk->producer_id = has_header ? (int64_t)kw_rd64(entry->p + KW_B_PRODUCER_ID) : -1;
	walk->codec = kw_entry_codec(entry);
	if (walk->pass->checks_batches && cf_is_out_of_order(entry, walk->pass->next_offset, &fault))
		visit_fault(walk, &fault);
	kw_entry_examine(entry, KW_STORED, &walk->payloads->inflated, visit_fault, is_control ? NULL : visit, walk);
}

void cf_payloads_pass(struct cf_payloads *payloads, const struct kw_entry *entry, struct cf_pass *pass)
{
	if (pass->contents)
		cf_contents_add_entry(pass->contents, entry);
	walk_entry(&(struct walk){.payloads = payloads, .pass = pass}, entry, visit_record);
}

/* ---- samples ---- */

struct sample {
	struct walk walk;
	struct cf_key_format *format;
};

/* Ids that are not found use up the registry's lookups. After the first few, only an id below all of them is tried,
 * because registries count from a low number and garbage does not. */
static void sample_id(const struct sample *sample, const struct cf_record *record, bool is_key)
{
	struct cf_id_search *search = &sample->format->ids[is_key];
	struct kp_part part = kv_record_part(&record->view, is_key);
	struct kp_result result;
	struct kp_tag tag;
	bool is_lowest;

	if (part.data.n < 0 || !kp_tag_read(&part, &tag, NULL, 0)) {
		search->untagged += part.data.n >= 0;
		return;
	}
	search->tagged++;
	search->framings[cf_apparent_framing(&tag)]++;
	if (search->is_format_settled || search->resolved >= FORMATS_SAMPLED)
		return;
	is_lowest = search->misses == 0 || kp_id_compare(&tag.id, &search->lowest) < 0;
	if (!is_lowest && (search->misses >= IDS_SAMPLED || kp_id_compare(&tag.id, &search->last) == 0))
		return;
	cf_payloads_resolve(sample->walk.payloads, record, is_key, &result);
	/* A group is often stuck on the first record of a new schema, so only the sample has the old one. */
	if (!is_key)
		note_type(sample->walk.payloads, record, &result);
	if (result.type.schema) {
		search->found = true;
		search->resolved++;
		search->formats[result.type.schema->format]++;
		return;
	}
	search->misses++;
	search->last = tag.id;
	if (is_lowest)
		search->lowest = tag.id;
}

static bool wants_more(const struct cf_key_format *format)
{
	return format->sampled < CF_KEYS_SAMPLED;
}

static int sample_record(void *arg, int32_t index, const struct kw_item *item)
{
	const struct sample *sample = arg;
	const struct cf_pass *pass = sample->walk.pass;
	struct cf_record record;
	struct kp_part key;

	(void)index;
	if (item->offset < pass->from || item->offset >= pass->to)
		return 0;
	cf_record_init(&record, item, pass->origin);
	key = kv_record_part(&record.view, true);
	if (key.data.n >= 0)
		cf_key_format_sample(sample->format, sample->walk.payloads->checks.catalog, &key);
	sample_id(sample, &record, false);
	sample_id(sample, &record, true);
	return !wants_more(sample->format);
}

void cf_payloads_sample(struct cf_payloads *payloads, const struct kw_entry *entry,
			const struct cf_partition_name *origin, int64_t from, int64_t to)
{
	const struct kp_catalog *catalog = payloads->checks.catalog;
	struct sample sample = {
		{.payloads = payloads, .pass = &(struct cf_pass){.origin = origin, .from = from, .to = to}}, NULL};

	if (catalog && !catalog->untagged.schema)
		sample.format = cf_key_format_of(&payloads->key_formats, origin->topic, true);
	if (sample.format && wants_more(sample.format))
		walk_entry(&sample.walk, entry, sample_record);
}
