#include "conformance/base/ids.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/base/protocol.h"
#include "lib/wire/batch.h"

enum { ID_SIZE = 512, KEY_SIZE = ID_SIZE + 32, LEGACY_MAGICS = 2, BATCH_MAGIC = 2, UNKNOWN_SESSION = -2 };

static const struct {
	const char *name, *field, *advice;
} kinds[] = {
	[CF_PRODUCER_ID] = {"producer id", "producerId",
			    "capture one from InitProducerId, or use one from 7000000000000 to 9999999999999"},
	[CF_SESSION_ID] = {"fetch session id", "sessionId", "capture one from Fetch, or use -2"},
	[CF_TOPIC_UUID] = {"topic id", "topicId", "use $topic.id, or \"" CF_UNUSED_TOPIC_ID "\""},
	[CF_MEMBER_ID] = {"member id", "memberId", "capture one from JoinGroup, or begin it with ${run}-"},
};

/* One id in a frame. Offsets count from the frame's beginning. */
struct id {
	enum cf_id_kind kind;
	char text[ID_SIZE];
	int64_t number; /* of a producer or session id */
	size_t at;
	size_t batch_at, batch_size; /* of the record batch that holds it; otherwise 0 */
};

typedef void id_fn(void *arg, const struct id *id);

/* ---- the run's ids ---- */

static const char *key_of(enum cf_id_kind kind, const char *id, char key[KEY_SIZE])
{
	snprintf(key, KEY_SIZE, "%s %.*s", kinds[kind].field, ID_SIZE - 1, id);
	return key;
}

void cf_ids_add(struct cf_ids *ids, enum cf_id_kind kind, const char *id, const char *topic)
{
	char key[KEY_SIZE];

	json_object_set_new_nocheck(ids->given, key_of(kind, id, key), json_string(topic ? topic : ""));
}

const char *cf_ids_new_member(struct cf_ids *ids, char text[CF_UUID_SIZE])
{
	struct kw_uuid id;

	kw_uuid_random(&id);
	kw_uuid_text(id, text);
	cf_ids_add(ids, CF_MEMBER_ID, text, NULL);
	return text;
}

const char *cf_ids_topic(const struct cf_ids *ids, const char *id)
{
	char key[KEY_SIZE];

	return json_string_value(json_object_get(ids->given, key_of(CF_TOPIC_UUID, id, key)));
}

bool cf_ids_is_own_name(const struct cf_ids *ids, const char *name)
{
	size_t n = strlen(ids->prefix);

	if (*ids->topic_tag && strstr(name, ids->topic_tag))
		return true;
	name = kc_skip_underscores(name, ids->prefix);
	return strncmp(name, ids->prefix, n) == 0 && !isdigit((unsigned char)name[n]);
}

static void learn_number(struct cf_ids *ids, enum cf_id_kind kind, json_t *response)
{
	char text[ID_SIZE];

	snprintf(text, sizeof text, "%lld", cf_integer(response, kinds[kind].field, -1));
	cf_ids_add(ids, kind, text, NULL);
}

static void learn_members(struct cf_ids *ids, json_t *group)
{
	json_t *member;
	size_t i;

	cf_ids_add(ids, CF_MEMBER_ID, cf_text(group, "memberId"), NULL);
	cf_ids_add(ids, CF_MEMBER_ID, cf_text(group, "leader"), NULL);
	json_array_foreach (json_object_get(group, "members"), i, member)
		cf_ids_add(ids, CF_MEMBER_ID, cf_text(member, "memberId"), NULL);
}

void cf_ids_learn(struct cf_ids *ids, int api, json_t *response)
{
	json_t *item;
	size_t i;

	if (api == KW_API_InitProducerId || api == KW_API_EndTxn) {
		if (cf_integer(response, "errorCode", 0) == KW_ERR_NONE)
			learn_number(ids, CF_PRODUCER_ID, response);
	} else if (api == KW_API_Fetch) {
		learn_number(ids, CF_SESSION_ID, response);
	} else if (api == KW_API_JoinGroup || api == KW_API_ConsumerGroupHeartbeat) {
		learn_members(ids, response);
	}
	json_array_foreach (json_object_get(response, "groups"), i, item)
		if (cf_ids_is_own_name(ids, cf_text(item, "groupId")))
			learn_members(ids, item);
	json_array_foreach (json_object_get(response, "topics"), i, item)
		if (*cf_text(item, "name") && *cf_text(item, "topicId"))
			cf_ids_add(ids, CF_TOPIC_UUID, cf_text(item, "topicId"), cf_text(item, "name"));
}

static bool is_unused(const struct cf_ids *ids, const struct id *id)
{
	switch (id->kind) {
	case CF_PRODUCER_ID:
		return id->number < 0 || id->number == INT64_MAX ||
		       (id->number >= CF_UNUSED_PRODUCER_MIN && id->number <= CF_UNUSED_PRODUCER_MAX);
	case CF_SESSION_ID:
		return id->number <= 0;
	case CF_TOPIC_UUID:
		return strcmp(id->text, KW_ZERO_UUID) == 0 ||
		       strncmp(id->text, CF_UNUSED_TOPIC_PREFIX, strlen(CF_UNUSED_TOPIC_PREFIX)) == 0;
	default:
		return !*id->text || cf_ids_is_own_name(ids, id->text);
	}
}

static int64_t unused_producer(int64_t foreign)
{
	return CF_UNUSED_PRODUCER_MIN + foreign % (CF_UNUSED_PRODUCER_MAX - CF_UNUSED_PRODUCER_MIN);
}

static bool is_foreign(const struct cf_ids *ids, const struct id *id)
{
	char key[KEY_SIZE];

	return !is_unused(ids, id) && !json_object_get(ids->given, key_of(id->kind, id->text, key));
}

json_t *cf_id_stand_in(enum cf_id_kind kind, json_t *written, size_t ordinal)
{
	struct id id = {.kind = kind, .number = json_integer_value(written)};
	bool is_number = kind == CF_PRODUCER_ID || kind == CF_SESSION_ID;

	snprintf(id.text, sizeof id.text, "%s", json_is_string(written) ? json_string_value(written) : "");
	if (kind == CF_NO_ID || (is_number ? !json_is_integer(written) : !*id.text || *id.text == '$') ||
	    is_unused(&(struct cf_ids){.prefix = "${run}"}, &id))
		return NULL;
	switch (kind) {
	case CF_PRODUCER_ID:
		return json_integer(unused_producer(id.number));
	case CF_SESSION_ID:
		return json_integer(UNKNOWN_SESSION - (json_int_t)ordinal);
	case CF_TOPIC_UUID:
		return json_sprintf(CF_UNUSED_TOPIC_PREFIX "%013zuA", ordinal);
	default:
		return json_sprintf("${run}-%s", id.text);
	}
}

/* ---- the ids of a frame ---- */

enum cf_id_kind cf_id_kind_of(const struct kw_span *span)
{
	const char *dot = strrchr(span->path, '.'), *field = dot ? dot + 1 : span->path;

	if (span->array || span->end <= span->len_end)
		return CF_NO_ID;
	if (span->type == KW_INT64 && span->entity == KW_ENTITY_PRODUCER_ID)
		return CF_PRODUCER_ID;
	if (span->type == KW_UUID && span->entity == KW_ENTITY_TOPIC_ID)
		return CF_TOPIC_UUID;
	if (span->type == KW_INT32 && strcmp(field, kinds[CF_SESSION_ID].field) == 0)
		return CF_SESSION_ID;
	return span->type == KW_STRING && strcmp(field, kinds[CF_MEMBER_ID].field) == 0 ? CF_MEMBER_ID : CF_NO_ID;
}

static struct id read_id(enum cf_id_kind kind, const uint8_t *frame, size_t at, size_t size)
{
	struct id id = {.kind = kind, .at = at};
	struct kw_uuid uuid;

	if (kind == CF_MEMBER_ID) {
		snprintf(id.text, sizeof id.text, "%.*s", (int)size, (const char *)frame + at);
	} else if (kind == CF_TOPIC_UUID) {
		memcpy(uuid.b, frame + at, sizeof uuid.b);
		kw_uuid_text(uuid, id.text);
	} else {
		id.number = kind == CF_PRODUCER_ID ? (int64_t)kw_rd64(frame + at) : (int32_t)kw_rd32(frame + at);
		snprintf(id.text, sizeof id.text, "%" PRId64, id.number);
	}
	return id;
}

/* A lax broker may read the header of a batch that is cut short, has a wrong length or has an unknown magic, so this
 * does too. After the first entry, an unknown magic only means that trailing garbage has begun. */
static void each_batch_id(const uint8_t *frame, size_t start, size_t end, id_fn *visit, void *arg)
{
	for (size_t at = start, size; end - at >= KW_B_PRODUCER_ID + sizeof(int64_t); at += size) {
		int32_t length = (int32_t)kw_rd32(frame + at + KW_B_LENGTH);
		uint8_t magic = frame[at + KW_B_MAGIC];

		size = end - at;
		if (length > 0 && (size_t)length + KW_B_LEADER_EPOCH < size)
			size = (size_t)length + KW_B_LEADER_EPOCH;
		if (magic == BATCH_MAGIC || (at == start && magic >= LEGACY_MAGICS)) {
			struct id id = read_id(CF_PRODUCER_ID, frame, at + KW_B_PRODUCER_ID, sizeof(int64_t));

			id.batch_at = at;
			id.batch_size = size;
			visit(arg, &id);
		}
	}
}

/* False without memory. */
static bool each_id(const uint8_t *frame, size_t size, id_fn *visit, void *arg)
{
	struct kw_arena arena;
	struct kw_map map = {.arena = &arena, .base = frame};
	int code;

	kw_arena_init(&arena, 0);
	code = kw_map_request(&map, frame, size, NULL, NULL);
	for (const struct kw_span *span = map.v; map.n && span < map.v + map.n; span++) {
		enum cf_id_kind kind = cf_id_kind_of(span);

		if (kind != CF_NO_ID) {
			struct id id = read_id(kind, frame, span->len_end, span->end - span->len_end);

			visit(arg, &id);
		} else if (span->type == KW_RECORDS && span->end > span->len_end) {
			each_batch_id(frame, span->len_end, span->end, visit, arg);
		}
	}
	kw_arena_fini(&arena);
	return code != KT_ENOMEM;
}

struct checking {
	const struct cf_ids *ids;
	int api;
	struct kt_err *err;
};

static void check_id(void *arg, const struct id *id)
{
	const struct checking *checking = arg;

	if (is_foreign(checking->ids, id))
		kt_fail(checking->err, KT_EUSAGE,
			"kassay blocked %s, because %s %.100s may belong to another client: %s",
			kw_api_name(checking->api), kinds[id->kind].name, id->text, kinds[id->kind].advice);
}

int cf_ids_check(const struct cf_ids *ids, const uint8_t *frame, size_t size, struct kt_err *err)
{
	struct checking checking = {ids, size < sizeof(int16_t) ? -1 : (int16_t)kw_rd16(frame), err};

	if (!each_id(frame, size, check_id, &checking))
		kt_fail(err, KT_ENOMEM, "out of memory");
	return err->code;
}

/* ---- recorded frames ---- */

struct replacing {
	const struct cf_ids *ids;
	uint8_t *frame;
};

static void write_producer_id(uint8_t *frame, const struct id *id, int64_t value)
{
	uint8_t *batch = frame + id->batch_at;
	bool has_crc = id->batch_size >= KW_B_RECORDS;
	uint32_t damage = has_crc ? kw_rd32(batch + KW_B_CRC) ^ kw_batch_crc(batch, id->batch_size) : 0;

	kw_wr64(frame + id->at, (uint64_t)value);
	if (has_crc)
		kw_wr32(batch + KW_B_CRC, kw_batch_crc(batch, id->batch_size) ^ damage);
}

/* The run's own ids stay, because an incident's steps can ask for a producer id and then use it. */
static void replace_id(void *arg, const struct id *id)
{
	const struct replacing *replacing = arg;
	struct kw_uuid uuid;

	if (!is_foreign(replacing->ids, id))
		return;
	if (id->kind == CF_PRODUCER_ID)
		write_producer_id(replacing->frame, id, unused_producer(id->number));
	else if (id->kind == CF_SESSION_ID)
		kw_wr32(replacing->frame + id->at, (uint32_t)UNKNOWN_SESSION);
	else if (id->kind == CF_TOPIC_UUID && kw_uuid_parse(CF_UNUSED_TOPIC_ID, strlen(CF_UNUSED_TOPIC_ID), &uuid) == 0)
		memcpy(replacing->frame + id->at, uuid.b, sizeof uuid.b);
}

void cf_ids_replace(const struct cf_ids *ids, uint8_t *frame, size_t size)
{
	each_id(frame, size, replace_id, &(struct replacing){ids, frame});
}
