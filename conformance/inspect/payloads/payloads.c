#include "conformance/inspect/payloads/payloads.h"

#include "lib/payload/decode.h"
#include "lib/payload/lossy.h"
#include "lib/wire/errors.h"

static void append(char *text, size_t size, const char *more)
{
	snprintf(text + strlen(text), size - strlen(text), "%s", more);
}

void cf_payloads_fini(struct cf_payloads *payloads)
{
	cf_checks_fini(&payloads->checks);
	cf_key_formats_free(&payloads->key_formats);
	kw_buf_fini(&payloads->inflated);
}

void cf_payloads_begin_topic(struct cf_payloads *payloads)
{
	memset(payloads->oddities, 0, sizeof payloads->oddities);
	payloads->hazard[0] = payloads->times.note[0] = '\0';
	payloads->first_avro = NULL;
	payloads->has_several_avro = false;
	payloads->messages = (struct cf_message_types){0};
	memset(payloads->has_format, 0, sizeof payloads->has_format);
}

/* ---- single records ---- */

static struct kassay_header header_at(const struct kassay_record *view, int32_t i)
{
	const struct kw_header *headers = ((const struct cf_record *)view)->item->headers;

	if (i < 0 || i >= view->header_count)
		return (struct kassay_header){{NULL, -1}, {NULL, -1}};
	return (struct kassay_header){{headers[i].key.s, headers[i].key.n}, {headers[i].value.p, headers[i].value.n}};
}

void cf_record_init(struct cf_record *record, const struct kw_item *item, const struct cf_partition_name *origin)
{
	*record = (struct cf_record){
		.view = {.struct_size = sizeof record->view,
			 .topic = origin->topic,
			 .partition = origin->partition,
			 .key = {item->key.p, item->key.n},
			 .value = {item->value.p, item->value.n},
			 .timestamp = item->timestamp,
			 .header_count = item->headers ? item->nheaders : 0,
			 .record_size = (int32_t)item->size,
			 .header = header_at},
		.item = item,
		.origin = origin,
		.producer_id = -1,
	};
}

static const char *topic_of(const struct cf_partition_name *origin)
{
	return *origin->topic ? origin->topic : NULL;
}

const struct cf_key_format *cf_payloads_sample_of(const struct cf_payloads *payloads, const char *topic)
{
	struct cf_key_format *formats = payloads->key_formats;

	return cf_key_format_of(&formats, topic, false);
}

bool cf_payloads_checks_keys(const struct cf_payloads *payloads, const char *topic)
{
	return cf_key_format_has_schemas(cf_payloads_sample_of(payloads, topic));
}

static bool has_schema_id(const struct cf_payloads *payloads, const struct cf_record *record, const struct kp_part *key)
{
	struct kp_tag tag;

	if (cf_payloads_checks_keys(payloads, record->origin->topic))
		return kp_tag_read(key, &tag, NULL, 0);
	return kp_tag_guess(key, &tag) && (tag.in_header || key->data.n != sizeof(int64_t));
}

struct kp_part cf_payloads_resolve(const struct cf_payloads *payloads, const struct cf_record *record, bool is_key,
				   struct kp_result *result)
{
	const struct kp_catalog *catalog = payloads->checks.catalog;
	struct kp_part part = kv_record_part(&record->view, is_key);
	struct kp_tag tag;

	*result = (struct kp_result){0};
	if (part.data.n < 0)
		return part;
	if (catalog && (!is_key || (!catalog->untagged.schema && has_schema_id(payloads, record, &part)))) {
		kp_catalog_check(catalog, topic_of(record->origin), &part, result);
	} else if (kp_tag_guess(&part, &tag)) {
		result->tagged = true;
		result->compressed = tag.compressed;
		result->id = tag.id;
		result->payload_at = tag.in_header ? 0 : (size_t)part.data.n - tag.rest.n;
	}
	return part;
}

json_t *cf_payloads_decode(const struct cf_payloads *payloads, const struct cf_record *record, bool is_key)
{
	struct kp_result result;
	struct kp_part part = cf_payloads_resolve(payloads, record, is_key, &result);
	size_t at = result.type.schema ? result.payload_at : 0;

	if (part.data.n <= 0)
		return part.data.n < 0 ? NULL : json_string("");
	if (result.compressed)
		return json_string("(compressed)");
	return kp_decode(&result.type, part.data.p + at, (size_t)part.data.n - at);
}

static void report(const struct cf_record *record, const char *part, char *reason, bool unchecked, enum kp_cause cause,
		   struct cf_reporter *reporter)
{
	kt_clean(reason);
	reporter->found(reporter, &(struct cf_finding){record, record->origin->partition, record->item->offset,
						       record->item->timestamp, record->producer_id, part, reason,
						       unchecked, cause});
}

static int worse(int result, bool unchecked)
{
	return unchecked && result != KASSAY_REFUSE ? KV_UNCHECKED : KASSAY_REFUSE;
}

/* A record may declare a format of its own, as CloudEvents in binary mode do. Such an event need not have data. */
static bool declares_other_format(const struct kw_item *item, enum kp_shape usual)
{
	const char *word = usual == KP_SHAPE_PROTOBUF ? "proto" : usual == KP_SHAPE_TEXT ? "text" : "json";

	for (int32_t i = 0; usual != KP_SHAPES && item->headers && i < item->nheaders; i++) {
		const struct kw_header *header = &item->headers[i];

		if (kw_str_is(header->key, "ce_type") && item->value.n == 0)
			return true;
		if ((kw_str_is(header->key, "content-type") || kw_str_is(header->key, "contentType")) &&
		    header->value.n > 0 &&
		    (usual == KP_SHAPE_BINARY || !memmem(header->value.p, (size_t)header->value.n, word, strlen(word))))
			return true;
	}
	return false;
}

static int compare_with_baseline(const struct cf_payloads *payloads, const struct cf_record *record,
				 struct cf_reporter *reporter)
{
	struct kp_difference difference;
	int result = KASSAY_OK;

	for (int which = CF_KEYS; which >= CF_VALUES; which--) {
		struct kp_part part = kv_record_part(&record->view, which == CF_KEYS);
		bool unchecked;

		if (!kp_census_differs(&payloads->baseline[which], &part, &difference) ||
		    (which == CF_VALUES && declares_other_format(record->item, difference.usual)))
			continue;
		unchecked = difference.cause == KP_UNDECIDED;
		if (unchecked)
			append(difference.reason, sizeof difference.reason,
			       "; only its schema can tell whether it is valid");
		report(record, kp_part_name(&part), difference.reason, unchecked, difference.cause, reporter);
		result = worse(result, unchecked);
	}
	return result;
}

static void add_oddity(struct cf_oddities *oddities, const struct cf_record *record, const char *reason)
{
	if (oddities->count++ > 0)
		return;
	snprintf(oddities->first, sizeof oddities->first, "partition %d, offset %lld: %s",
		 (int)record->origin->partition, (long long)record->item->offset, reason);
	kt_clean(oddities->first);
}

/* `part` is as in a finding. */
static bool was_text(const struct cf_payloads *payloads, const struct cf_record *record, const char *part)
{
	bool is_key = strcmp(part, "key") == 0;
	struct kp_part data = kv_record_part(&record->view, is_key);
	struct kw_slice bytes = {data.data.p, data.data.n > 0 ? (size_t)data.data.n : 0};
	struct kp_result result;
	struct kp_tag tag;

	if (!payloads->checks.catalog || (!is_key && strcmp(part, "value") != 0) || !kp_has_replacement(bytes))
		return false;
	cf_payloads_resolve(payloads, record, is_key, &result);
	if (!result.type.schema && kp_tag_read(&data, &tag, NULL, 0) && !tag.in_header)
		result.payload_at = bytes.n - tag.rest.n;
	return kp_was_text(&result.type, bytes, result.payload_at);
}

static void note_text(struct cf_payloads *payloads, const struct cf_record *record)
{
	if (was_text(payloads, record, "value"))
		add_oddity(&payloads->oddities[CF_TEXT_ODDITIES], record, "the value has U+FFFD outside its strings");
	else if (was_text(payloads, record, "key"))
		add_oddity(&payloads->oddities[CF_TEXT_ODDITIES], record, "the key has U+FFFD outside its strings");
}

/* Returns whether it is the data that is odd, and not its subject. */
static bool note_oddity(struct cf_payloads *payloads, const struct cf_record *record, const struct kv_verdict *verdict,
			bool counts)
{
	struct kp_result result;

	cf_payloads_resolve(payloads, record, strcmp(verdict->part, "key") == 0, &result);
	if (counts)
		add_oddity(&payloads->oddities[result.odd_subject ? CF_SUBJECT_ODDITIES : CF_DATA_ODDITIES], record,
			   verdict->verdict.why.text);
	return !result.odd_subject;
}

/* An unknown id shows a bad record only if the catalog is the right one, and so knows another id of the topic. */
static bool doubts_catalog(const struct cf_payloads *payloads, const struct cf_record *record,
			   const struct kv_verdict *verdict)
{
	const struct cf_key_format *format = cf_payloads_sample_of(payloads, record->origin->topic);

	return (verdict->cause == KP_UNKNOWN_ID || verdict->cause == KP_FOREIGN_FRAMING) &&
	       !(format && format->ids[strcmp(verdict->part, "key") == 0].found);
}

/* Appends the probable cause to a validator's reason. Returns whether that cause is outside the record. */
static bool add_cause(const struct cf_payloads *payloads, const struct cf_record *record,
		      const struct kv_verdict *verdict, char *reason, size_t size)
{
	if (was_text(payloads, record, verdict->part)) {
		append(reason, size,
		       "; it has U+FFFD outside its strings, so it was probably converted to text on its way");
		return false;
	}
	if (!doubts_catalog(payloads, record, verdict))
		return false;
	if (verdict->cause == KP_UNKNOWN_ID)
		append(reason, size,
		       "; no schema id in a sample of the topic was found, so check the registry's URL and the user's "
		       "permissions, or the schema folder");
	return true;
}

static bool is_outnumbered(const struct cf_id_search *sample, enum kp_framing framing)
{
	for (int other = 0; other < KP_FRAMINGS; other++)
		if (sample->framings[other] > sample->framings[framing])
			return true;
	return false;
}

/* The catalog reads all framings, but a consumer is set up for the one that most records have. */
static bool report_odd_framing(const struct cf_payloads *payloads, const struct cf_record *record, bool is_key,
			       struct cf_reporter *reporter)
{
	const struct cf_key_format *format = cf_payloads_sample_of(payloads, record->origin->topic);
	struct kp_part part = kv_record_part(&record->view, is_key);
	struct kp_result result;
	struct kp_tag tag;
	char reason[100];

	if (!format || part.data.n < 0 || !kp_tag_read(&part, &tag, NULL, 0))
		return false;
	if (!is_outnumbered(&format->ids[is_key], cf_apparent_framing(&tag)) ||
	    (is_key && !cf_key_format_has_schemas(format)))
		return false;
	cf_payloads_resolve(payloads, record, is_key, &result);
	if (!result.type.schema || !is_outnumbered(&format->ids[is_key], result.framing))
		return false;
	snprintf(reason, sizeof reason, "the %s has %s's framing, unlike most %ss of the topic", kp_part_name(&part),
		 kp_framing_names[result.framing], kp_part_name(&part));
	report(record, kp_part_name(&part), reason, false, KP_FOREIGN_FRAMING, reporter);
	return true;
}

static bool report_odd_format(const struct cf_payloads *payloads, const struct cf_record *record, bool is_key,
			      struct cf_reporter *reporter)
{
	const struct cf_key_format *format = cf_payloads_sample_of(payloads, record->origin->topic);
	struct kp_result result;
	enum kp_format usual;
	struct kp_part part;
	char reason[200];

	if (!format || !format->ids[is_key].has_rare_format || (is_key && !cf_key_format_has_schemas(format)))
		return false;
	/* The reader's schema says which format the consumer reads. */
	if (!is_key && payloads->checks.catalog->reader)
		return false;
	part = cf_payloads_resolve(payloads, record, is_key, &result);
	/* Glue has one deserializer for all formats. */
	if (!result.type.schema || result.framing == KP_GLUE)
		return false;
	usual = cf_usual_format(&format->ids[is_key], result.type.schema->format);
	if (usual == result.type.schema->format)
		return false;
	snprintf(reason, sizeof reason, "the %s needs a deserializer for %s, but %s %ss need one for %s",
		 kp_part_name(&part), kp_format_names[result.type.schema->format],
		 format->ids[is_key].is_format_settled ? "the preceding" : "most", kp_part_name(&part),
		 kp_format_names[usual]);
	report(record, kp_part_name(&part), reason, false, KP_FOREIGN_FRAMING, reporter);
	return true;
}

/* Unlike a broker it goes on after a rejection, but reports each part once. It takes the consumer's view: what a
 * deserializer reads is valid, and what the validator could not decide is unchecked. */
int cf_payloads_check(struct cf_payloads *payloads, const struct cf_record *record, struct cf_reporter *reporter,
		      struct cf_pass *pass)
{
	int result = payloads->baseline ? compare_with_baseline(payloads, record, reporter) : KASSAY_OK;
	const char *blamed[CF_CHECKS_MAX];
	bool odd = false;
	size_t nblamed = 0;
	char text[1024];

	for (struct cf_check *check = payloads->checks.v; check < payloads->checks.v + payloads->checks.n; check++) {
		struct kv_verdict verdict = {
			{sizeof verdict, {text, sizeof text}, KW_ERR_INVALID_RECORD}, "record", KP_POLICY};
		bool unchecked;
		size_t i = 0;
		int rc;

		if ((check->for_tagged_keys && !cf_payloads_checks_keys(payloads, record->origin->topic)) ||
		    !cf_check_concerns(check, topic_of(record->origin)))
			continue;
		payloads->has_validated = true;
		cf_check_note_record(check, &record->view);
		*text = '\0';
		rc = check->class->validate(check->instance, &record->view, &verdict.verdict);
		while (rc != KASSAY_OK && i < nblamed && strcmp(blamed[i], verdict.part) != 0)
			i++;
		if (rc == KASSAY_OK || i < nblamed)
			continue;
		if (verdict.cause == KP_ODD) {
			odd |= note_oddity(payloads, record, &verdict, pass->census == payloads->census);
			continue;
		}
		if (!*text)
			snprintf(text, sizeof text, "rejected by %s", check->class->name);
		unchecked = add_cause(payloads, record, &verdict, text, sizeof text);
		unchecked |= rc != KASSAY_REFUSE || verdict.cause == KP_UNDECIDED;
		if (!unchecked)
			blamed[nblamed++] = verdict.part;
		report(record, verdict.part, text, unchecked, verdict.cause, reporter);
		result = worse(result, unchecked);
	}
	for (int which = CF_KEYS; which >= CF_VALUES && result == KASSAY_OK && payloads->checks.catalog; which--)
		if (report_odd_framing(payloads, record, which == CF_KEYS, reporter) ||
		    report_odd_format(payloads, record, which == CF_KEYS, reporter))
			result = KASSAY_REFUSE;
	if (result == KASSAY_OK && pass->census == payloads->census)
		note_text(payloads, record);
	if (result == KASSAY_OK && reporter->passed)
		reporter->passed(reporter);
	pass->fitting += result == KASSAY_OK && !odd && record->item->value.n >= 0;
	return result;
}
