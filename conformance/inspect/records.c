#include "conformance/inspect/records.h"

#include "conformance/inspect/record_cursor.h"
#include "lib/text/secret.h"
#include "lib/wire/control.h"
#include "lib/wire/record_time.h"

enum { HEADER_NAME_MAX = 48 };

static const struct cf_place nowhere = {.none = true};

struct area {
	struct cf_inspector *inspector;
	const struct cf_entry_faults *faults; /* NULL: fields have no place */
	const uint8_t *origin;		      /* the batch, or its inflated records */
	size_t at;			      /* the place of origin */
	bool inflated, control;
};

bool cf_faults_touch(const struct cf_entry_faults *faults, size_t at, size_t size, bool inflated)
{
	for (const struct kw_fault *fault = faults->v; fault < faults->v + faults->n; fault++)
		if (fault->inflated == inflated && fault->at < at + size &&
		    at < fault->at + (fault->size ? fault->size : 1))
			return true;
	return false;
}

static struct cf_place place_of(const struct area *area, const uint8_t *start, const uint8_t *end)
{
	return (struct cf_place){area->at + (size_t)(start - area->origin), (size_t)(end - start), area->inflated,
				 false};
}

static bool is_wrong(const struct area *area, const struct cf_place *place)
{
	return !place->none && cf_faults_touch(area->faults, place->at - area->at, place->size, area->inflated);
}

static void show_field(const struct area *area, const char *name, const struct cf_record_field *field)
{
	struct cf_place place = area->faults ? place_of(area, field->start, field->end) : nowhere;

	if (place.none || place.size > 0)
		cf_tree_bytes(&area->inspector->tree, &place, name, field->bytes, is_wrong(area, &place));
}

static void show_control(struct cf_inspector *inspector, struct kw_bytes key, struct kw_bytes value)
{
	struct kw_arena arena = {0};
	const struct kw_msg *msg;
	json_t *json = NULL;
	int type, version;
	void *decoded;

	if (kw_control_read_key(key, NULL, &type, NULL))
		return;
	msg = kw_control_message(type);
	if (msg && kw_control_read_value(type, value, &arena, &version, &decoded, NULL) == 0)
		json = kw_to_json(msg, version < msg->versions.max ? version : msg->versions.max, decoded, NULL);
	cf_tree_leaf(&inspector->tree, &nowhere, msg ? kw_control_name(type) : "unknown control record type",
		     json ? json : json_null(), msg ? NULL : "(the value is not decoded)", false);
	kw_arena_fini(&arena);
	/* Only the metadata log has the other control records. */
	if (msg && type > KW_CONTROL_COMMIT && !inspector->format)
		inspector->format = CF_RECORDS_METADATA;
}

static void show_content(const struct area *area, struct cf_record_field key, struct cf_record_field value)
{
	struct cf_inspector *inspector = area->inspector;
	struct cf_nested decoded[2];

	cf_nested_record(area->control ? CF_RECORDS_OPAQUE : inspector->format, key.bytes, value.bytes, decoded);
	if (decoded[1].json && !inspector->shows_secrets && kt_mask_json(decoded[1].json, NULL, NULL))
		value.bytes = (struct kw_bytes){(const uint8_t *)KT_HIDDEN, sizeof KT_HIDDEN - 1};
	show_field(area, "key", &key);
	show_field(area, "value", &value);
	for (size_t i = 0; i < 2; i++)
		if (decoded[i].json)
			cf_tree_leaf(&inspector->tree, &nowhere, decoded[i].name, decoded[i].json, NULL, false);
	if (area->control)
		show_control(inspector, key.bytes, value.bytes);
	else if (inspector->format && !decoded[1].json && value.bytes.n >= 0)
		cf_tree_note(&inspector->tree, "not decoded",
			     "the value is damaged, or has an unknown record type or version");
}

static void show_headers(const struct area *area, struct cf_cursor cursor, int64_t n)
{
	for (; n > 0 && !cursor.failed; n--) {
		struct kw_bytes name = cf_cursor_field(&cursor).bytes;
		struct cf_record_field value = cf_cursor_field(&cursor);
		char label[HEADER_NAME_MAX + sizeof "header \"\""];

		name.n = name.n < 0 ? 0 : name.n < HEADER_NAME_MAX ? name.n : HEADER_NAME_MAX;
		snprintf(label, sizeof label, "header \"%.*s\"", name.n, name.n ? (const char *)name.p : "");
		kt_clean(label);
		show_field(area, label, &value);
	}
}

static void open_record(struct cf_tree *tree, const struct cf_place *place, int32_t index, int64_t offset,
			int64_t timestamp, bool wrong)
{
	char name[40], text[120], *end;

	cf_put_number(stpcpy(name, "record "), index);
	end = stpcpy(cf_put_number(stpcpy(text, "offset "), offset), ", ");
	end = stpcpy(end, cf_tree_timestamp(tree, timestamp));
	stpcpy(end, wrong ? "   <-- wrong" : "");
	cf_tree_open(tree, place, name, text);
}

/* Returns whether the next record can be found. */
static bool show_record(const struct area *area, const struct kw_batch *batch, struct cf_cursor *cursor, int32_t index)
{
	const uint8_t *start = cursor->p;
	struct cf_record_fields record = cf_cursor_record(cursor);
	struct cf_place place = place_of(area, start, cursor->p);
	int64_t timestamp = kw_record_time(batch, &(struct kw_record){.timestampDelta = record.timestamp_delta});

	if (record.key.start == cursor->end)
		return false;
	open_record(&area->inspector->tree, &place, index, kw_wrap_add(batch->baseOffset, record.offset_delta),
		    timestamp, is_wrong(area, &place));
	show_content(area, record.key, record.value);
	show_headers(area, record.headers, record.nheaders);
	cf_tree_close(&area->inspector->tree);
	return record.whole;
}

void cf_inspect_records(struct cf_inspector *inspector, const struct kw_batch *batch, size_t at,
			struct kw_slice inflated, const struct cf_entry_faults *faults)
{
	struct area area = {
		inspector, faults, batch->p, at, batch->attributes & KW_A_CODEC, batch->attributes & KW_A_CONTROL};
	struct cf_cursor cursor = {.p = batch->p + KW_B_RECORDS, .end = batch->p + batch->size};

	if (area.inflated && inflated.n == 0)
		return;
	if (area.inflated) {
		cursor = (struct cf_cursor){.p = inflated.p, .end = inflated.p + inflated.n};
		area.origin = inflated.p;
		area.at = 0;
	}
	for (int32_t i = 0; i < batch->count && show_record(&area, batch, &cursor, i); i++)
		inspector->nrecords++;
}

static int show_message(void *arg, int32_t index, const struct kw_item *item)
{
	const struct area *area = arg;
	struct cf_place place = {area->inflated ? item->at : area->at, item->size, area->inflated, false};

	area->inspector->nrecords++;
	if (!area->inspector->records)
		return 0;
	open_record(&area->inspector->tree, &place, index, item->offset, item->timestamp, false);
	show_content(area, (struct cf_record_field){.bytes = item->key},
		     (struct cf_record_field){.bytes = item->value});
	cf_tree_close(&area->inspector->tree);
	return 0;
}

void cf_inspect_messages(struct cf_inspector *inspector, const struct kw_entry *entry)
{
	struct area area = {.inspector = inspector, .at = entry->at, .inflated = kw_entry_codec(entry) != KW_NONE};
	enum kw_walk why;

	kw_entry_walk(entry, NULL, show_message, &area, &why, NULL);
}
