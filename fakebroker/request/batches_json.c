#include "fakebroker/request/batches_json.h"

#include <stdio.h>
#include <sys/param.h>

#include "fakebroker/request/targets.h"
#include "lib/text/base64.h"
#include "lib/wire/fields.h"
#include "lib/wire/set.h"

/* Inflated bytes of one batch that are looked at. */
enum { INFLATED = 8 * 1024 * 1024, WHOLE_INFLATED = FB_WHOLE_BYTES / 3 };

/* Even whole records have a limit, because a small compressed batch can inflate to more JSON than fits in memory. Their
 * cost is estimated: as objects and as text, a record or header takes about RECORD_COST besides its bytes. Those are
 * held once as a string and twice as text. */
enum { RECORD_COST = 2200, HEADER_COST = 800 };

/* For all batches of a message. */
struct showing {
	bool whole;
	int64_t left;                  /* records that may still be shown; if whole, bytes */
	json_t *records;               /* of the current batch */
	bool cut;
};

/* A control character takes six bytes of text, and other bytes take two if they are escaped or need hex. */
static int64_t cost_of(const uint8_t *p, int32_t n)
{
	int64_t text = n;
	bool is_ascii = true;

	for (int32_t i = 0; i < n; i++) {
		text += p[i] < ' ' ? 5 : p[i] == '"' || p[i] == '\\';
		is_ascii &= p[i] <= INT8_MAX;
	}
	return is_ascii ? n + 2 * text : 2 * (n + MAX(text, 2 * (int64_t)n));
}

/* Text if it can be, else {"hex"}, or {"size"} of what is long. */
static json_t *bytes(struct showing *showing, const void *p, int32_t n)
{
	json_t *text;

	if (n < 0)
		return json_null();
	if (showing->whole)
		showing->left -= cost_of(p, n);
	if (showing->whole ? showing->left <= 0 : n > FB_SHOWN_BYTES)
		return json_pack("{s:i}", "size", (int)n);
	text = n ? json_stringn(p, (size_t)n) : json_string("");
	return text ? text : json_pack("{s:o}", "hex", kt_hex_json(p, (size_t)n));
}

static json_t *headers(struct showing *showing, const struct kw_record *record)
{
	json_t *list = json_array();

	for (int32_t i = 0; i < record->nheaders && (showing->whole ? showing->left > 0 : i < FB_SHOWN_RECORDS); i++) {
		const struct kw_header *header = &record->headers[i];

		showing->left -= showing->whole ? HEADER_COST : 0;
		json_array_append_new(list, json_pack("{s:o, s:o}", "key", bytes(showing, header->key.s, header->key.n),
						      "value", bytes(showing, header->value.p, header->value.n)));
	}
	return list;
}

/* Takes the record; non-zero when there are too many. */
static int add(struct showing *showing, json_t *record)
{
	showing->cut = showing->left <= 0;
	if (showing->cut) {
		json_decref(record);
		return 1;
	}
	showing->left -= showing->whole ? RECORD_COST : 1;
	json_array_append_new(showing->records, record);
	return 0;
}

static int show_record(void *arg, int32_t index, const struct kw_record *record)
{
	(void)index;
	return add(arg, json_pack("{s:o, s:o, s:o, s:i, s:I}", "key", bytes(arg, record->key.p, record->key.n), "value",
				  bytes(arg, record->value.p, record->value.n), "headers", headers(arg, record),
				  "offsetDelta", (int)record->offsetDelta, "timestampDelta",
				  (json_int_t)record->timestampDelta));
}

static int show_message(void *arg, int32_t index, const struct kw_item *item)
{
	(void)index;
	return add(arg, json_pack("{s:o, s:o, s:I, s:I}", "key", bytes(arg, item->key.p, item->key.n), "value",
				  bytes(arg, item->value.p, item->value.n), "offset", (json_int_t)item->offset,
				  "timestamp", (json_int_t)item->timestamp));
}

static json_t *header_json(const struct kw_batch *b)
{
	return json_pack("{s:I, s:i, s:i, s:i, s:I, s:i, s:i, s:I, s:I, s:I, s:i, s:i, s:i}", "baseOffset",
			 (json_int_t)b->baseOffset, "length", (int)b->length, "partitionLeaderEpoch",
			 (int)b->partitionLeaderEpoch, "magic", b->magic, "crc", (json_int_t)b->crc, "attributes",
			 b->attributes, "lastOffsetDelta", (int)b->lastOffsetDelta, "baseTimestamp",
			 (json_int_t)b->baseTimestamp, "maxTimestamp", (json_int_t)b->maxTimestamp, "producerId",
			 (json_int_t)b->producerId, "producerEpoch", b->producerEpoch, "baseSequence",
			 (int)b->baseSequence, "count", (int)b->count);
}

/* Of a message of magic 0 or 1; of one that is not whole what could be read. */
static json_t *message_json(const struct kw_entry *entry)
{
	struct kw_legacy message;

	kw_legacy_parse(entry->p, entry->size, &message, NULL);
	return json_pack("{s:I, s:i, s:I, s:i, s:i}", "offset", (json_int_t)entry->offset, "length", (int)entry->length,
			 "crc", (json_int_t)message.crc, "magic", entry->magic, "attributes", message.attributes);
}

static void set_error(json_t *json, const struct kt_err *err)
{
	json_t *text = json_string(err->text);

	json_object_set_new(json, "error", text ? text : json_string("not readable"));
}

static json_t *entry_json(const struct kw_entry *entry, struct showing *showing)
{
	struct kw_walk_opts opts = {.inflate_max = showing->whole ? WHOLE_INFLATED : INFLATED};
	struct kw_batch batch;
	struct kt_err err = {0};
	enum kw_walk why;
	json_t *json;
	int code;

	showing->left -= showing->whole ? RECORD_COST : 0;
	showing->records = json_array();
	showing->cut = false;
	if (entry->magic == 2 && kw_batch_parse(entry->p, entry->size, &batch, NULL) == 0) {
		json = header_json(&batch);
		code = kw_batch_walk(&batch, &opts, show_record, showing, &why, &err);
	} else {
		json = message_json(entry);
		code = kw_entry_walk(entry, &opts, show_message, showing, &why, &err);
	}
	if (code < 0)
		set_error(json, &err);
	json_object_set_new(json, "records", showing->records);
	if (showing->cut || (showing->whole && code == KT_ELIMIT))
		json_object_set_new(json, "recordsCut", json_true());
	return json;
}

static json_t *set_json(const struct kw_records *records, struct showing *showing)
{
	struct kw_set set = {.p = records->p, .n = (size_t)records->n};
	json_t *list = json_array(), *last;
	struct kw_entry entry;
	struct kt_err err = {0};
	int code;

	while ((code = kw_set_next(&set, &entry, &err)) > 0 &&
	       (showing->whole ? !showing->cut : json_array_size(list) < FB_SHOWN_RECORDS))
		json_array_append_new(list, entry_json(&entry, showing));
	if (code < 0) {
		last = json_object();
		set_error(last, &err);
		json_array_append_new(list, last);
	}
	return list;
}

void fb_add_batches(json_t *json, const struct kw_ProduceRequest *body)
{
	json_t *topics = json_object_get(json, "topicData");
	struct showing showing = {.left = FB_SHOWN_RECORDS};

	for (int32_t t = 0; t < body->topicData.n; t++) {
		const struct kw_ProduceRequest_TopicProduceData *topic = &body->topicData.v[t];
		json_t *partitions = json_object_get(json_array_get(topics, (size_t)t), "partitionData");

		for (int32_t p = 0; p < topic->partitionData.n; p++) {
			const struct kw_records *records = &topic->partitionData.v[p].records;

			if (records->n > 0)
				json_object_set_new(json_array_get(partitions, (size_t)p), "batches",
						    set_json(records, &showing));
		}
	}
}

static json_t *topic_name(struct fb_cluster *cluster, const struct fb_target *target)
{
	const struct fb_topic *topic;
	json_t *name;

	if (target->roles & FB_ROLE_TOPIC)
		return json_stringn(target->topic.s, (size_t)target->topic.n);
	pthread_rwlock_rdlock(&cluster->lock);
	topic = fb_topic_find_id(cluster, target->topic_id);
	name = topic ? json_string(topic->name) : json_null();
	pthread_rwlock_unlock(&cluster->lock);
	return name;
}

/* Walks a struct together with its JSON. Returns whether it has a field of records, at any depth. */
static bool add_whole(json_t *json, const struct kw_struct *st, const void *value, struct showing *showing,
		      struct fb_cluster *cluster)
{
	const struct fb_target target = fb_target_enter((struct fb_target){0}, st, value);
	bool has_records = false;

	for (const struct kw_field *field = st->fields; field < st->fields + st->nfields; field++) {
		const json_t *list = field->sub ? json_object_get(json, field->name) : NULL;
		const void *at = kw_field_at(field, value);

		has_records |= field->type == KW_RECORDS;
		if (field->type == KW_RECORDS && ((const struct kw_records *)at)->n > 0) {
			showing->cut = false;
			json_object_set_new(json, "batches", set_json(at, showing));
		}
		for (size_t i = 0; i < json_array_size(list); i++)
			has_records |= add_whole(json_array_get(list, i), field->sub,
						 kw_element_at(field, at, (int32_t)i), showing, cluster);
	}
	if (has_records && (target.roles & (FB_ROLE_TOPIC | FB_ROLE_TOPIC_ID)))
		json_object_set_new(json, "topic", topic_name(cluster, &target));
	return has_records;
}

void fb_add_whole_batches(json_t *json, const struct kw_msg *msg, const void *body, struct fb_cluster *cluster,
			  int64_t *left)
{
	struct showing showing = {.whole = true, .left = *left};

	add_whole(json, msg->root, body, &showing, cluster);
	*left = showing.left;
}
