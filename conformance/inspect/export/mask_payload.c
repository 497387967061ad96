#include "conformance/inspect/export/mask_payload.h"

#include <stdlib.h>

#include "conformance/inspect/export/sample.h"
#include "lib/payload/json.h"
#include "lib/payload/json_schema.h"

struct hasher {
	struct cf_reporter reporter;
	uint32_t hash;
};

/* A reason ends with "PATH: TEXT (at byte N)". The path may have names that are masked; the byte gives the place. */
static const char *without_path(const char *reason)
{
	const char *end = strstr(reason, " (at byte "), *text = reason;

	for (const char *colon = reason; end && (colon = strstr(colon, ": ")) && colon < end; colon++)
		text = colon;
	return text;
}

static void hash_finding(struct cf_reporter *reporter, const struct cf_finding *finding)
{
	struct hasher *hasher = (struct hasher *)reporter;
	const char *reason = without_path(finding->reason);
	int64_t identity[] = {finding->offset, finding->cause, finding->unchecked, *finding->part};

	hasher->hash = kw_crc32c(hasher->hash, identity, sizeof identity);
	hasher->hash = kw_crc32c(hasher->hash, reason, strlen(reason)) | 1;
}

static bool parse_entry(struct kw_slice bytes, struct kw_entry *entry)
{
	return kw_set_next(&(struct kw_set){.p = bytes.p, .n = bytes.n}, entry, NULL) > 0 &&
	       kw_entry_check(entry, NULL) == 0;
}

uint32_t cf_findings_hash(struct cf_payload_mask *mask, struct kw_slice bytes)
{
	struct hasher hasher = {.reporter.found = hash_finding};
	struct kw_entry entry;

	if (parse_entry(bytes, &entry))
		cf_payloads_pass(mask->payloads, &entry,
				 &(struct cf_pass){.origin = mask->origin,
						   .from = INT64_MIN,
						   .to = INT64_MAX,
						   .reporter = &hasher.reporter});
	return hasher.hash;
}

/* ---- masking ---- */

struct json_payload {
	const struct kp_json_schema *schema; /* NULL if the part has none */
	struct kw_slice text;
};

struct original {
	struct kp_verdict_check check;
	struct cf_payloads *payloads;
	const struct cf_record *record;
	uint32_t findings;
	struct json_payload json[2]; /* CF_VALUES and CF_KEYS */
};

static uint32_t findings_of(const struct original *original)
{
	struct hasher hasher = {.reporter.found = hash_finding};

	cf_payloads_check(original->payloads, original->record, &hasher.reporter, &(struct cf_pass){0});
	for (const struct json_payload *json = original->json; hasher.hash && json <= original->json + CF_KEYS;
	     json++) {
		/* A consumer decodes text before it parses it, and would fail in another way. Once it has been fixed,
		 * it meets the assertions behind the first one that fails. */
		uint32_t further[2];

		if (!json->schema)
			continue;
		further[0] = kt_utf8_valid(json->text.p, json->text.n) == json->text.n;
		further[1] = kp_json_schema_survey(json->schema, json->text.p, json->text.n, NULL);
		hasher.hash = kw_crc32c(hasher.hash, further, sizeof further) | 1;
	}
	return hasher.hash;
}

static bool is_unchanged(struct kp_verdict_check *check)
{
	const struct original *original = (struct original *)check;

	return findings_of(original) == original->findings;
}

static struct json_payload json_payload(const struct cf_payload_mask *mask, const struct cf_record *record, bool is_key)
{
	struct kp_result result;
	struct kp_part part = cf_payloads_resolve(mask->payloads, record, is_key, &result);

	if (part.data.n <= 0 || !result.type.schema)
		return (struct json_payload){0};
	return (struct json_payload){result.type.schema->json,
				     {part.data.p + result.payload_at, (size_t)part.data.n - result.payload_at}};
}

static void add_part(struct cf_payload_mask *mask, const struct original *original, bool is_key)
{
	struct kp_result result;
	struct kp_part part = cf_payloads_resolve(mask->payloads, original->record, is_key, &result);
	const uint8_t *payload;
	size_t n;

	/* Binary data can begin like a schema id. */
	if (!result.type.schema && !mask->has_poison && (is_key ? mask->masker.names == KP_NO_NAMES : !mask->has_ids))
		result = (struct kp_result){0};
	payload = part.data.n > 0 ? part.data.p + result.payload_at : NULL;
	n = payload ? (size_t)part.data.n - result.payload_at : 0;
	mask->has_compressed |= result.compressed;
	mask->lacks_schema |= !is_key && result.tagged && !result.type.schema && !original->findings && n > 0 &&
			      !kp_json_check(payload, n, NULL);
	kp_mask_add(&mask->masker, cf_payload_part(is_key), &result.type, (uint8_t *)payload, n);
}

static bool is_among(struct kw_str header, const char *const *names, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (kw_str_is(header, names[i]))
			return true;
	return false;
}

static bool header_names_schema(struct kw_str header)
{
	static const char *const names[] = {
		KP_KEY_HEADER,
		KP_VALUE_HEADER,
		"apicurio.key.globalId",
		"apicurio.value.globalId",
		"apicurio.key.contentId",
		"apicurio.value.contentId",
		"apicurio.key.encoding",
		"apicurio.value.encoding",
		"apicurio.key.msgType",
		"apicurio.value.msgType",
		"apicurio.protobuf.type",
	};

	return is_among(header, names, sizeof names / sizeof *names);
}

bool cf_header_chooses_type(struct kw_str header)
{
	static const char *const names[] = {
		"__TypeId__", /* Spring */
		"__KeyTypeId__",
		"__ContentTypeId__",
		"__Key_TypeId__",
		"__Key_KeyTypeId__",
		"__Key_ContentTypeId__",
		"spring.kafka.serialization.selector",
		"spring.kafka.key.serialization.selector",
		"spring.message.value.type",
		"spring.message.key.type",
		"spring_json_header_types",
		"content-type",
		"contentType",
		"ce_type", /* CloudEvents */
		"ce_specversion",
	};

	return header_names_schema(header) || is_among(header, names, sizeof names / sizeof *names);
}

/* A schema that the incident carries is useless without the header that refers to it. */
static bool keeps_header(const struct cf_payload_mask *mask, struct kw_str name)
{
	if (mask->masker.names != KP_NO_NAMES)
		return cf_header_chooses_type(name);
	return mask->payloads->checks.catalog && header_names_schema(name);
}

static size_t size_of(struct kw_bytes bytes)
{
	return bytes.n > 0 ? (size_t)bytes.n : 0;
}

static void add_header(struct cf_payload_mask *mask, const struct kw_header *header)
{
	uint8_t *value = (uint8_t *)header->value.p;
	size_t n = size_of(header->value);

	if (mask->masker.names != KP_NO_NAMES && header->key.n > 0)
		kp_mask_note_unmasked(&mask->masker, KP_UNMASKED_NAMES, header->key.s, (size_t)header->key.n);
	if (keeps_header(mask, header->key)) {
		if (!header_names_schema(header->key))
			kp_mask_note_unmasked(&mask->masker, KP_UNMASKED_VALUES, value, n);
		return;
	}
	if (mask->masker.names == KP_NO_NAMES && header->key.n > 0)
		kp_mask_add_text(&mask->masker, (uint8_t *)header->key.s, (size_t)header->key.n);
	if (n > 0 && kt_utf8_valid(value, n) == n)
		kp_mask_add(&mask->masker, cf_header_part(header->key), NULL, value, n);
	else
		kp_mask_add_text(&mask->masker, value, n);
}

static void mask_opaque_record(struct kp_masker *masker, const struct cf_record_fields *fields, size_t size)
{
	struct cf_cursor cursor = fields->headers;

	kp_mask_add_opaque(masker, (uint8_t *)fields->key.bytes.p, size_of(fields->key.bytes));
	kp_mask_add_opaque(masker, (uint8_t *)fields->value.bytes.p, size_of(fields->value.bytes));
	for (int64_t i = 0; i / 2 < fields->nheaders; i++) {
		struct kw_bytes field = cf_cursor_field(&cursor).bytes;

		kp_mask_add_text(masker, (uint8_t *)field.p, size_of(field));
	}
	kp_mask_end_record(masker, size, NULL);
}

void cf_mask_payloads(struct cf_payload_mask *mask, const struct cf_record_fields *fields, size_t size)
{
	struct kw_item item = {.key = fields->key.bytes, .value = fields->value.bytes, .size = size};
	struct cf_cursor cursor = fields->headers;
	struct cf_record record;
	struct original original = {{is_unchanged}, mask->payloads, .record = &record};
	struct kw_header *headers = NULL;

	if (mask->payloads && !mask->in_damaged_entry)
		item.headers = headers = calloc(fields->nheaders > 0 ? (size_t)fields->nheaders : 1, sizeof *headers);
	if (!headers) {
		mask_opaque_record(&mask->masker, fields, size);
		return;
	}
	for (; item.nheaders < fields->nheaders; item.nheaders++) {
		struct kw_bytes name = cf_cursor_field(&cursor).bytes;

		headers[item.nheaders] =
			(struct kw_header){{(const char *)name.p, name.n}, cf_cursor_field(&cursor).bytes};
		add_header(mask, &headers[item.nheaders]);
	}
	cf_record_init(&record, &item, mask->origin);
	for (int which = CF_VALUES; which <= CF_KEYS; which++)
		original.json[which] = json_payload(mask, &record, which == CF_KEYS);
	original.findings = findings_of(&original);
	add_part(mask, &original, true);
	add_part(mask, &original, false);
	kp_mask_end_record(&mask->masker, size, &original.check);
	free(headers);
}

/* ---- schemas ---- */

struct collector {
	struct cf_payload_mask *mask;
	json_t *schemas;
	const struct kp_schema *last[2];
	struct kp_census *values;
};

static void add_schema(json_t *schemas, const struct kp_result *result)
{
	json_t *entry = kp_folder_entry_json(result->tagged ? &result->id : NULL, &result->type), *other;
	size_t i;

	json_array_foreach (schemas, i, other) {
		if (json_equal(entry, other)) {
			json_decref(entry);
			return;
		}
	}
	json_array_append_new(schemas, entry);
}

json_t *cf_reader_schema_json(const struct cf_payloads *payloads)
{
	const struct kp_catalog *catalog = payloads->checks.catalog;
	json_t *entry;

	if (!catalog || !catalog->reader)
		return NULL;
	entry = kp_folder_entry_json(NULL, &(struct kp_type){.schema = catalog->folder.reader});
	json_object_set_new(entry, "reader", json_true());
	return entry;
}

/* A schema that breaks the chosen subject strategy is left out, so that its id stays invalid. */
static int collect_record(void *arg, int32_t index, const struct kw_item *item)
{
	struct collector *collector = arg;
	struct kp_result result;
	struct cf_record record;
	struct kp_part value;

	(void)index;
	cf_record_init(&record, item, collector->mask->origin);
	for (int which = CF_KEYS; which >= CF_VALUES; which--) {
		cf_payloads_resolve(collector->mask->payloads, &record, which == CF_KEYS, &result);
		if (result.foreign && result.cause == KP_POLICY)
			result.type.schema = NULL;
		if (result.type.schema && result.type.schema != collector->last[which])
			add_schema(collector->schemas, &result);
		collector->last[which] = result.type.schema;
	}
	value = kv_record_part(&record.view, false);
	kp_census_add(collector->values, &value, record.origin->partition, item->offset);
	return 0;
}

void cf_collect_schemas(struct cf_payload_mask *mask, struct kw_slice bytes, json_t *schemas, struct kp_census *values)
{
	struct collector collector = {.mask = mask, .schemas = schemas, .values = values};
	struct kw_entry entry;
	enum kw_walk why;

	if (parse_entry(bytes, &entry) && !(entry.magic == 2 && kw_rd16(entry.p + KW_B_ATTRIBUTES) & KW_A_CONTROL))
		kw_entry_walk(&entry, NULL, collect_record, &collector, &why, NULL);
}
