/* Request and response frames. */
#include <inttypes.h>

#include "conformance/inspect/inspect.h"
#include "conformance/inspect/recorded.h"
#include "conformance/inspect/rejections.h"
#include "kw_messages.h"
#include "lib/text/secret.h"
#include "lib/wire/map.h"
#include "lib/wire/varint.h"

enum { SIZE_FIELD = 4, PRODUCE = 0, API_VERSIONS = 18 };

struct frame {
	struct cf_inspector *inspector;
	const struct kw_object *object;
	const struct kw_slice *bytes;    /* as given */
	struct kw_map map;               /* counts in bytes */
	size_t wrong_at;                 /* byte that broke the reading, SIZE_MAX = none */
	int api, version;
	struct kw_slice topic;           /* name or id; the last one so far */
	bool topic_is_id;
	uint32_t partition;
	bool request;
	bool other_protocol;             /* its group is no consumer group */
	bool has_secret;                 /* so its faults are shown without the bytes around them */
};

/* API and version of a header that stands at `skip` are those of a request that there is. */
static bool is_known_at(const struct kw_slice *bytes, size_t skip)
{
	const struct kw_msg *msg = bytes->n < skip + 8 ? NULL : kw_request((int16_t)kw_rd16(bytes->p + skip));
	int version = msg ? (int16_t)kw_rd16(bytes->p + skip + 2) : -1;

	return msg && version >= msg->versions.min && version <= msg->versions.max;
}

/* ---- values ---- */

static json_t *number_value(const struct kw_span *span, const uint8_t *p)
{
	double real;
	uint64_t raw;

	switch ((enum kw_type)span->type) {
	case KW_BOOL: return json_boolean(*p);
	case KW_INT8: return json_integer((int8_t)*p);
	case KW_INT16: return json_integer((int16_t)kw_rd16(p));
	case KW_UINT16: return json_integer(kw_rd16(p));
	case KW_INT32: return json_integer((int32_t)kw_rd32(p));
	case KW_UINT32: return json_integer(kw_rd32(p));
	case KW_INT64: return json_integer((int64_t)kw_rd64(p));
	case KW_FLOAT64:
		raw = kw_rd64(p);
		memcpy(&real, &raw, sizeof real);
		return json_real(real);
	default: break;
	}
	return json_null();
}

static json_t *uuid_value(const uint8_t *p)
{
	struct kw_uuid id;
	char text[23];

	memcpy(id.b, p, sizeof id.b);
	kw_uuid_text(id, text);
	return json_string(text);
}

/* Numbers that have names. */
static const char *name_of(const struct frame *frame, const char *name, const struct kw_span *span, int64_t v)
{
	if (strcmp(name, "errorCode") == 0 || strcmp(name, "topicErrorCode") == 0)
		return kw_error_name((int)v);
	if (strcmp(span->path, "header.requestApiKey") == 0 ||
	    (frame->api == API_VERSIONS && strcmp(name, "apiKey") == 0))
		return kw_api_name((int)v);
	return NULL;
}

static size_t width_of(const struct kw_span *span)
{
	static const size_t widths[] = {[KW_BOOL] = 1, [KW_INT8] = 1, [KW_INT16] = 2, [KW_UINT16] = 2, [KW_INT32] = 4,
					[KW_UINT32] = 4, [KW_INT64] = 8, [KW_FLOAT64] = 8, [KW_UUID] = 16};

	return span->type <= KW_UUID ? widths[span->type] : 0;
}

/* A credential, or the value that follows the name of a secret config. */
static bool is_secret(const struct frame *frame, const struct kw_span *span, const char *name)
{
	const struct kw_span *key = span;

	if (frame->inspector->shows_secrets)
		return false;
	if (strcmp(name, "value") != 0)
		return kt_is_secret_field(name);
	if (span->type == KW_STRING && span->end > span->len_end &&
	    kt_has_secret_url((const char *)frame->bytes->p + span->len_end, span->end - span->len_end))
		return true;
	while (key > frame->map.v && (--key)->type != KW_STRING)
		;
	return key->end > key->len_end &&
	       kt_is_secret_name((const char *)frame->bytes->p + key->len_end, key->end - key->len_end);
}

static const struct kw_slice *shown_bytes(const struct frame *frame)
{
	return frame->has_secret ? NULL : frame->bytes;
}

/* The request or response in an Envelope. Its places count from its own start. */
static bool show_forwarded(struct frame *frame, const char *name, struct kw_slice content)
{
	struct cf_inspector *inspector = frame->inspector;
	struct kw_reading as = {.kind = KW_OBJECT_REQUEST, .start = KW_START_HEADER};
	struct kw_object inner;

	if (frame->api != KW_API_Envelope || strcmp(name, frame->request ? "requestData" : "responseData") != 0)
		return false;
	if (!frame->request)
		as = inspector->forwarded;
	inspector->forwarded.kind = KW_OBJECT_ANY;
	if (!as.kind || kw_identify(content, &as, &inner, NULL) || !inner.fit || !inner.as.msg ||
	    inner.as.msg->key == KW_API_Envelope || content.n == 0)
		return false;
	frame->has_secret |= !inspector->shows_secrets;
	cf_tree_open(&inspector->tree, &(struct cf_place){.at = (size_t)(content.p - frame->bytes->p),
							  .size = content.n}, name, NULL);
	cf_inspect_object(inspector, &inner);
	cf_tree_close(&inspector->tree);
	if (frame->request)
		inspector->forwarded = (struct kw_reading){KW_OBJECT_RESPONSE, KW_START_HEADER,
							   kw_response(inner.as.msg->key), inner.as.version};
	return true;
}

static void show_bytes(struct frame *frame, const struct kw_span *span, const char *name, bool wrong)
{
	struct kw_slice content = kw_object_field(frame->object, &frame->map, span);
	struct cf_place place = {span->start, span->len_end + content.n - span->start, false, false};
	const uint8_t *p = frame->bytes->p + span->start;
	bool null = content.n == 0 && place.size > 0 && (span->coding == KW_COMPACT ? *p == 0 : *p >= 0x80);
	struct cf_tree *tree = &frame->inspector->tree;
	struct cf_nested nested = {0};

	if (show_forwarded(frame, name, content))
		return;
	cf_tree_bytes(tree, &place, name, (struct kw_bytes){content.p, null ? -1 : (int32_t)content.n}, wrong);
	if (span->type == KW_BYTES && !frame->other_protocol && tree->out)
		nested = cf_nested_field(name, content);
	if (nested.json)
		cf_tree_leaf(tree, &(struct cf_place){.none = true}, nested.name, nested.json, NULL, false);
}

/* A field that has no fields of its own. */
static void show_value(struct frame *frame, const struct kw_span *span, const char *name, bool wrong)
{
	const uint8_t *p = frame->bytes->p + span->start;
	struct cf_place place = {span->start, span->end - span->start, false, false};
	struct cf_tree *tree = &frame->inspector->tree;
	const char *word;
	char text[120];
	json_t *value;

	if (is_secret(frame, span, name)) {
		frame->has_secret = true;
		if (kw_object_field(frame->object, &frame->map, span).n > 0) {
			cf_tree_leaf(tree, &place, name, json_string(KT_HIDDEN), NULL, wrong);
			return;
		}
	}
	if (span->type >= KW_STRING && place.size > 0) {
		show_bytes(frame, span, name, wrong);
		return;
	}
	if (place.size == 0 || place.size < width_of(span)) {
		cf_tree_leaf(tree, &place, name, NULL, "cut off", wrong);
		return;
	}
	value = span->type == KW_UUID ? uuid_value(p) : number_value(span, p);
	word = json_is_integer(value) ? name_of(frame, name, span, json_integer_value(value)) : NULL;
	snprintf(text, sizeof text, "%" JSON_INTEGER_FORMAT "  %s", json_integer_value(value), word ? word : "");
	cf_tree_leaf(tree, &place, name, value, word ? text : NULL, wrong);
	if (!frame->request && span->type == KW_INT16 && strcasestr(name, "errorCode"))
		cf_inspect_error_code(frame->inspector, &place, frame->api, (int16_t)kw_rd16(p));
}

/* "3 elements", "null" */
static void count_text(const struct frame *frame, const struct kw_span *span, char *out, size_t size)
{
	const uint8_t *p = frame->bytes->p + span->len_at, *end = frame->bytes->p + span->len_end;
	int64_t n = 0;
	uint32_t raw = 0;

	if (span->coding == KW_FIXED && end - p == 4)
		n = (int32_t)kw_rd32(p);
	else if (span->coding != KW_FIXED && kw_get_uvarint(p, end, &raw) > 0)
		n = span->coding == KW_COMPACT ? (int32_t)(raw - 1) : (int64_t)raw;
	if (n < 0)
		snprintf(out, size, "null");
	else
		snprintf(out, size, "%" PRId64 " %s", n,
			 span->coding == KW_UVARINT ? "in total" : n == 1 ? "element" : "elements");
}

/* ---- the tree ---- */

static int depth_of(const char *path)
{
	int depth = 0;

	for (const char *s = path; *s; s++)
		depth += *s == '.' || *s == '[';
	return depth;
}

static const char *last_name(const char *path)
{
	const char *dot = strrchr(path, '.'), *bracket = strrchr(path, '[');

	if (bracket && (!dot || bracket > dot))
		return bracket;
	return dot ? dot + 1 : path;
}

/* A field with fields of its own stays open until one that is not deeper comes. */
static bool has_fields(const struct kw_span *span)
{
	return span->array || span->type == KW_STRUCT;
}

/* Remembers the fields that decide how later ones are read. */
static void note_context(struct frame *frame, const struct kw_span *span, const char *name)
{
	struct kw_slice content = kw_object_field(frame->object, &frame->map, span);

	frame->topic_is_id |= !strcmp(name, "topicId");
	if (!strcmp(name, "topic") || !strcmp(name, "name") || !strcmp(name, "topicId"))
		frame->topic = content;
	else if ((!strcmp(name, "partitionIndex") || !strcmp(name, "index")) && content.n == sizeof(int32_t))
		frame->partition = kw_rd32(content.p);
	else if (!strcmp(span->path, "header.clientId"))
		frame->inspector->client_id = content;
	else if (!strcmp(name, "protocolType") && content.n > 0)
		frame->other_protocol = !kw_str_is((struct kw_str){(char *)content.p, (int32_t)content.n}, "consumer");
}

static enum cf_record_format format_of(struct kw_slice topic)
{
	static const struct kw_uuid metadata_id = {.b[15] = 1};

	if (topic.n == sizeof metadata_id && memcmp(topic.p, &metadata_id, topic.n) == 0)
		return CF_RECORDS_METADATA;
	return cf_record_format_of((struct kw_str){(const char *)topic.p, (int32_t)topic.n});
}

static void show_records_field(struct frame *frame, const struct kw_span *span, const char *name)
{
	struct cf_inspector *inspector = frame->inspector;
	size_t n = kw_object_field(frame->object, &frame->map, span).n;
	struct cf_place place = {span->start, span->len_end + n - span->start, false, false};
	enum cf_record_format format = inspector->format;
	enum kw_role role = inspector->role;
	bool cut = inspector->cut_is_fine, excerpt = inspector->excerpt, was_accepted = inspector->was_accepted;
	char text[60];

	snprintf(text, sizeof text, "%zu bytes", n);
	cf_tree_open(&inspector->tree, &place, name, text);
	inspector->role = frame->request ? KW_PRODUCED : KW_STORED;
	inspector->cut_is_fine = !frame->request;
	inspector->excerpt = span->end == span->len_end;
	inspector->format = format ? format : format_of(frame->topic);
	inspector->partition = kw_crc32c(frame->partition, frame->topic.p, frame->topic.n);
	inspector->origin.partition = (int32_t)frame->partition;
	snprintf(inspector->origin.topic, sizeof inspector->origin.topic, "%.*s",
		 frame->topic_is_id ? 0 : (int)frame->topic.n, frame->topic.n ? (const char *)frame->topic.p : "");
	inspector->in_produce = frame->request && frame->api == PRODUCE;
	inspector->version = frame->version;
	if (inspector->in_produce)
		inspector->was_accepted |= cf_recorded_accepts(inspector->recorded, frame->topic, frame->topic_is_id,
							       inspector->origin.partition);
	cf_inspect_set(inspector, frame->bytes, span->len_end, n, -1);
	inspector->was_accepted = was_accepted;
	inspector->format = format;
	inspector->excerpt = excerpt;
	inspector->role = role;
	inspector->cut_is_fine = cut;
	inspector->in_produce = false;
	cf_tree_close(&inspector->tree);
}

static void show_span(struct frame *frame, const struct kw_span *span, int *open)
{
	struct cf_place place = {span->start, span->end - span->start, false, false};
	const char *name = last_name(span->path);
	bool wrong = frame->wrong_at != SIZE_MAX && span->start <= frame->wrong_at && frame->wrong_at <= span->end &&
		     span == &frame->map.v[frame->map.n - 1];
	int depth = depth_of(span->path);
	char text[60] = "";

	if (strcmp(name, "_taggedFields") == 0 && span->end == span->len_end && !wrong)
		return;
	for (; *open > depth; (*open)--)
		cf_tree_close(&frame->inspector->tree);
	note_context(frame, span, name);
	/* A piece of a snapshot begins and ends anywhere. */
	if (span->type == KW_RECORDS && frame->api != KW_API_FetchSnapshot &&
	    kw_object_field(frame->object, &frame->map, span).n > 0) {
		show_records_field(frame, span, name);
	} else if (has_fields(span)) {
		if (span->array)
			count_text(frame, span, text, sizeof text);
		if (wrong)
			snprintf(text + strlen(text), sizeof text - strlen(text), "   <-- wrong");
		cf_tree_open(&frame->inspector->tree, &place, name, *text ? text : NULL);
		(*open)++;
	} else {
		show_value(frame, span, name, wrong);
	}
}

static void show_spans(struct frame *frame, size_t from, size_t to)
{
	int base = from < to ? depth_of(frame->map.v[from].path) : 0, open = base;

	for (size_t i = from; i < to; i++)
		show_span(frame, &frame->map.v[i], &open);
	for (; open > base; open--)
		cf_tree_close(&frame->inspector->tree);
}

static void show_part(struct frame *frame, const char *name, size_t from, size_t to)
{
	struct cf_place place = {0, 0, false, from == to};

	if (from < to) {
		place.at = frame->map.v[from].start;
		for (size_t i = from; i < to; i++)
			if (frame->map.v[i].end > place.at + place.size)
				place.size = frame->map.v[i].end - place.at;
	}
	cf_tree_open(&frame->inspector->tree, &place, name, NULL);
	show_spans(frame, from, to);
	cf_tree_close(&frame->inspector->tree);
}

static size_t header_spans(const struct kw_map *map)
{
	size_t n = 0;

	while (n < map->n && strncmp(map->v[n].path, "header.", 7) == 0)
		n++;
	return n;
}

/* ---- what is wrong ---- */

static void show_size(struct frame *frame)
{
	struct cf_place place = {0, SIZE_FIELD, false, false};
	int32_t size = (int32_t)kw_rd32(frame->bytes->p);
	bool wrong = frame->object->fit != KW_FIT_TRUNCATED && (size_t)size != frame->bytes->n - SIZE_FIELD;
	char text[100];

	cf_tree_leaf(&frame->inspector->tree, &place, "size", json_integer(size), NULL, wrong);
	if (!wrong)
		return;
	snprintf(text, sizeof text, "the size field declares %d bytes, but %zu bytes follow it", size,
		 frame->bytes->n - SIZE_FIELD);
	cf_inspect_fault(frame->inspector, &place, frame->bytes, "size", text, 0);
}

static void show_rest(struct frame *frame, size_t end)
{
	struct cf_place place = {end, frame->bytes->n - end, false, false};
	char text[60];

	if (place.size == 0)
		return;
	snprintf(text, sizeof text, "%zu, which Kafka ignores", place.size);
	if (frame->request)
		cf_tree_leaf(&frame->inspector->tree, &place, "bytes after the body",
			     json_integer((json_int_t)place.size), text, false);
	else
		cf_inspect_fault(frame->inspector, &place, shown_bytes(frame), "",
				 "the response is malformed: extra bytes follow its body", 0);
}

/* The bytes that an error is about: a length that was read and cannot be, else the byte at which the reading broke. */
static struct cf_place error_place(const struct frame *frame, const struct kt_err *err, size_t skip)
{
	const struct kw_span *last = frame->map.n ? &frame->map.v[frame->map.n - 1] : NULL;
	size_t at = err->offset;

	if (err->code == KT_EVERSION)
		return (struct cf_place){skip + 2, 2, false, false};
	if (last && last->len_at < last->len_end && last->len_end == at)
		return (struct cf_place){last->len_at, last->len_end - last->len_at, false, false};
	return (struct cf_place){at, 1, false, false};
}

static void show_error(struct frame *frame, const struct kt_err *err, size_t skip)
{
	struct cf_place place = error_place(frame, err, skip), nowhere = {.none = true};
	bool answered = err->code == KT_EVERSION && frame->api == API_VERSIONS;

	if (answered && frame->version > 0) {
		cf_tree_note(&frame->inspector->tree, "version",
			     "newer than Kafka 4.4 supports; a client may try such a version during negotiation, so "
			     "this is not an error");
	} else if (err->code == KT_ENOMEM || (err->code == KT_EVERSION && frame->inspector->was_accepted)) {
		cf_tree_note(&frame->inspector->tree, "not decoded", "%s", err->text);
		frame->inspector->incomplete = true;
		return;
	} else {
		cf_inspect_fault(frame->inspector, &place, shown_bytes(frame), err->path, err->text, 0);
	}
	if (frame->request)
		cf_tree_leaf(&frame->inspector->tree, &nowhere, "Kafka 4.4 answers", json_null(),
			     answered ? "UNSUPPORTED_VERSION (35), in an ApiVersions v0 response"
				      : "no response: Kafka closes the connection",
			     false);
}

static void show_cut(struct frame *frame, const struct kt_err *err)
{
	struct cf_inspector *inspector = frame->inspector;

	snprintf(inspector->note, sizeof inspector->note,
		 "the frame is truncated after %zu bytes; cannot read %.120s: %.100s", frame->bytes->n,
		 *err->path ? err->path : "tagged fields", err->text);
	cf_tree_note(&inspector->tree, "cut short", "%s", inspector->note);
	inspector->incomplete = true;
}

static void show_fields(struct frame *frame)
{
	const struct kw_object *object = frame->object;
	size_t head = header_spans(&frame->map);

	if (object->guessed && object->min_version == object->as.version)
		cf_tree_note(&frame->inspector->tree, "assumed",
			     "the API and version were guessed from the content; to override them, use "
			     "--%s API:VERSION",
			     frame->request ? "request-body" : "response");
	else if (object->guessed)
		cf_tree_note(&frame->inspector->tree, "assumed",
			     "the API and version were guessed from the content; versions %d to %d all match, so use "
			     "--%s API:VERSION to choose one",
			     object->min_version, object->as.version, frame->request ? "request-body" : "response");
	if (object->as.start != KW_START_BODY)
		show_part(frame, "header", 0, head);
	if (frame->map.n > head)
		show_part(frame, "body", head, frame->map.n);
}

void cf_inspect_object(struct cf_inspector *inspector, const struct kw_object *object)
{
	const struct kw_reading *as = &object->as;
	struct kw_arena arena = {.limit = KW_INFLATE_MAX};
	struct frame frame = {.inspector = inspector, .object = object, .bytes = &object->bytes, .map.arena = &arena,
			      .api = as->msg ? as->msg->key : -1, .version = as->version,
			      .request = as->kind == KW_OBJECT_REQUEST};
	size_t skip = as->start == KW_START_SIZE && object->bytes.n >= SIZE_FIELD ? SIZE_FIELD : 0, end;
	size_t faults = inspector->faults;
	struct kt_err err = {0};
	int code = kw_object_map(object, &frame.map, &end, &err);
	bool malformed;
	char text[100];

	frame.wrong_at = code && code != KT_EVERSION && object->fit != KW_FIT_TRUNCATED ? err.offset : SIZE_MAX;
	cf_tree_open(&inspector->tree, &(struct cf_place){.size = object->bytes.n}, "frame",
		     kw_object_describe(object, text, sizeof text));
	if (skip)
		show_size(&frame);
	malformed = inspector->faults > faults;
	show_fields(&frame);
	if (frame.request && as->msg && code != KT_EVERSION && inspector->faults == faults)
		cf_inspect_request_version(inspector, frame.api, frame.version);
	inspector->client_id = (struct kw_slice){0};
	inspector->frames++;
	faults = inspector->faults;
	if (object->fit == KW_FIT_TRUNCATED)
		show_cut(&frame, &err);
	else if (code)
		show_error(&frame, &err, skip);
	else
		show_rest(&frame, end);
	cf_tree_close(&inspector->tree);
	kw_arena_fini(&arena);
	if (inspector->visitor.frame)
		inspector->visitor.frame(inspector->visitor.arg, object, malformed || inspector->faults > faults);
}

/* A frame begins with its size; what stands alone begins with the header. */
void cf_inspect_frame(struct cf_inspector *inspector, const struct kw_slice *bytes, int api, int version)
{
	bool sized = bytes->n >= SIZE_FIELD &&
		     (kw_rd32(bytes->p) == bytes->n - SIZE_FIELD || (api < 0 && !is_known_at(bytes, 0)));
	struct kw_reading as = {api < 0 ? KW_OBJECT_REQUEST : KW_OBJECT_RESPONSE,
				sized ? KW_START_SIZE : KW_START_HEADER, kw_response(api), version};
	struct kw_object object = kw_object_of(*bytes, as);

	cf_inspect_object(inspector, &object);
}
