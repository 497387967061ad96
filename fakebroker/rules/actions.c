#include "fakebroker/rules/actions.h"

#include <stdlib.h>

#include "fakebroker/rules/events.h"
#include "fakebroker/rules/rule.h"
#include "lib/wire/edit.h"
#include "lib/wire/error_names.h"
#include "lib/wire/errors.h"
#include "lib/wire/fields.h"

enum { MAX_DELAY_MS = 86400000 };

/* The member that is being read. */
struct member {
	struct kt_obj *obj;
	const char *name;
	json_t *json;
	struct fb_rule *rule;
	struct fb_cluster *cluster;
};

static bool needs_api(const struct member *m)
{
	if (m->rule->api == FB_ANY)
		kt_obj_fail(m->obj, m->name, KT_EUSAGE, "can be used only in a rule that sets match.api");
	return m->rule->api != FB_ANY;
}

static void read_flag(const struct member *m, struct fb_action *out)
{
	if (kt_obj_bool(m->obj, m->name, &out->given) && !out->given)
		kt_obj_fail(m->obj, m->name, KT_ERANGE, "must be true, or be left out");
}

static void read_duration(const struct member *m, struct fb_action *out)
{
	struct kt_obj obj;

	if (!json_is_object(m->json)) {
		kt_obj_int64(m->obj, m->name, 0, MAX_DELAY_MS, &out->ms);
		return;
	}
	kt_obj_object(m->obj, m->name, &obj);
	kt_obj_need(&obj, "ms", NULL);
	kt_obj_int64(&obj, "ms", 0, MAX_DELAY_MS, &out->ms);
	kt_obj_int64(&obj, "jitterMs", 0, MAX_DELAY_MS, &out->jitter_ms);
	kt_obj_done(&obj);
}

static void read_size(const struct member *m, struct fb_action *out)
{
	kt_obj_int64(m->obj, m->name, 0, INT32_MAX, &out->bytes);
}

static void read_pace(const struct member *m, struct fb_action *out)
{
	struct kt_obj obj;

	kt_obj_object(m->obj, m->name, &obj);
	kt_obj_need(&obj, "bytes", "ms", NULL);
	kt_obj_int64(&obj, "bytes", 1, INT32_MAX, &out->bytes);
	kt_obj_int64(&obj, "ms", 0, MAX_DELAY_MS, &out->ms);
	kt_obj_done(&obj);
}

static void read_error(const struct member *m, struct fb_action *out)
{
	char hint[KW_ERROR_HINT_SIZE];
	const char *name;
	int code;

	if (!kt_obj_str(m->obj, m->name, &name))
		return;
	if (kw_error_code(name, &code) == 0 || kw_error_of_exception(name, &code)) {
		if (code == KW_ERR_NONE)
			kt_obj_fail(m->obj, m->name, KT_ERANGE, "NONE is not an error, so a rule cannot inject it");
		out->error = (int16_t)code;
		return;
	}
	kt_obj_fail(m->obj, m->name, KT_EUNKNOWN, "Kafka has no error \"%.60s\"%s", name,
		    kw_error_name_hint(name, hint));
}

static void read_bad_records(struct kt_obj *entry, struct kw_arena *arena, struct fb_reject *reject)
{
	struct kt_arr records;
	struct kt_obj record;

	if (!kt_obj_array(entry, "records", &records) || records.n == 0)
		return;
	if (reject->error != KW_ERR_INVALID_RECORD && reject->error != KW_ERR_INVALID_TIMESTAMP)
		kt_obj_fail(entry, "error", KT_ERANGE, "must be INVALID_RECORD or INVALID_TIMESTAMP with \"records\"");
	reject->records = kw_alloc(arena, records.n * sizeof *reject->records);
	if (!reject->records) {
		kt_obj_fail(entry, "records", KT_ENOMEM, "out of memory");
		return;
	}
	while (kt_arr_object(&records, &record)) {
		struct fb_bad_record *bad = &reject->records[reject->nrecords++];

		kt_obj_need(&record, "index", "message", NULL);
		kt_obj_int(&record, "index", 0, INT32_MAX, &bad->index);
		kt_obj_str(&record, "message", &bad->message);
		kt_obj_done(&record);
	}
	qsort(reject->records, reject->nrecords, sizeof *reject->records, fb_bad_record_compare);
}

static void read_rejects(const struct member *m, struct fb_action *out)
{
	struct fb_reject **last = &out->rejects;
	struct kt_arr entries;
	struct kt_obj entry;

	if (needs_api(m) && m->rule->api != KW_API_Produce)
		kt_obj_fail(m->obj, m->name, KT_EUSAGE, "can be used only with Produce requests, not with %s",
			    kw_api_name(m->rule->api));
	kt_obj_array(m->obj, m->name, &entries);
	while (kt_arr_object(&entries, &entry)) {
		struct fb_reject *reject = kw_alloc(&m->rule->arena, sizeof *reject);
		struct fb_action result = {.error = KW_ERR_INVALID_RECORD};

		if (!reject) {
			kt_obj_fail(&entry, NULL, KT_ENOMEM, "out of memory");
			return;
		}
		kt_obj_need(&entry, "topic", "partition", NULL);
		kt_obj_str(&entry, "topic", &reject->topic);
		kt_obj_int(&entry, "partition", INT32_MIN, INT32_MAX, &reject->partition);
		kt_obj_str(&entry, "message", &reject->message);
		if (reject->message && strlen(reject->message) > INT16_MAX)
			kt_obj_fail(&entry, "message", KT_ERANGE, "must have at most %d bytes", INT16_MAX);
		read_error(&(struct member){.obj = &entry, .name = "error"}, &result);
		reject->error = result.error;
		read_bad_records(&entry, &m->rule->arena, reject);
		kt_obj_done(&entry);
		*last = reject;
		last = &reject->next;
	}
}

static void read_ack(const struct member *m, struct fb_action *out)
{
	static const int writes[] = {
		KW_API_Produce,
		KW_API_OffsetCommit,
		KW_API_TxnOffsetCommit,
		KW_API_OffsetDelete,
		KW_API_Heartbeat,
		KW_API_LeaveGroup,
		KW_API_DeleteGroups,
		KW_API_AddPartitionsToTxn,
		KW_API_AddOffsetsToTxn,
		KW_API_EndTxn,
		KW_API_WriteTxnMarkers,
		KW_API_CreateTopics,
		KW_API_DeleteTopics,
		KW_API_CreatePartitions,
		KW_API_AlterConfigs,
		KW_API_IncrementalAlterConfigs,
		KW_API_UpdateFeatures,
		KW_API_ShareGroupHeartbeat,
		KW_API_ShareFetch,
		KW_API_ShareAcknowledge,
		KW_API_AlterShareGroupOffsets,
		KW_API_DeleteShareGroupOffsets,
	};

	read_flag(m, out);
	for (size_t i = 0; i < sizeof writes / sizeof *writes; i++)
		if (writes[i] == m->rule->api)
			return;
	if (needs_api(m))
		kt_obj_fail(m->obj, m->name, KT_EUSAGE,
			    "cannot be used with %s: the broker cannot build a successful response without applying "
			    "the request",
			    kw_api_name(m->rule->api));
}

static void read_throttle(const struct member *m, struct fb_action *out)
{
	const struct kw_msg *msg = kw_response(m->rule->api);
	const struct kw_field *field = msg ? kw_field_find(msg->root, "throttleTimeMs") : NULL;

	kt_obj_int64(m->obj, m->name, 0, INT32_MAX, &out->ms);
	if (msg && (!field || (m->rule->version != FB_ANY && !kw_field_exists(field, m->rule->version))))
		kt_obj_fail(m->obj, m->name, KT_EUSAGE, "cannot be used, because %s has no throttleTimeMs field%s",
			    msg->name, field ? " in the version given by match.version" : "");
}

static void read_fields(const struct member *m, struct fb_action *out)
{
	struct kt_obj obj;

	if (m->rule->selectors & FB_ROLE_RECORDS)
		kt_obj_fail(m->obj, m->name, KT_EUSAGE,
			    "cannot be combined with match.record; match on a partition instead");
	if (needs_api(m) && kt_obj_object(m->obj, m->name, &obj))
		out->fields = fb_fields_read(&obj, kw_response(m->rule->api), m->rule->version, &m->rule->arena);
}

/* Fields inside record batches are known only when the response is there. */
static void check_position(const struct member *m, struct kt_obj *edit, const char *name, const json_t *position)
{
	const char *path = json_string_value(position), *rest;
	struct kt_err why = {0};
	struct fb_field field = {0};

	for (size_t i = 0; i < json_array_size(position); i++)
		check_position(m, edit, name, json_array_get(position, i));
	if (!path || !*path || strcmp(path, "size") == 0)
		return;
	if (strncmp(path, "header.", strlen("header.")) == 0)
		fb_field_resolve(&field, &kw_msg_ResponseHeader, path + strlen("header."), &rest, &why);
	else if (needs_api(m))
		fb_field_resolve(&field, kw_response(m->rule->api), path, &rest, &why);
	for (int i = 0; i + 1 < field.depth; i++)
		if (kw_field_is_array(field.steps[i].field) && field.steps[i].index == FB_ALL_ELEMENTS)
			kt_fail(&why, KT_ESYNTAX,
				"the field path goes through an array and needs an index, such as "
				"%s[0]",
				field.steps[i].field->name);
	for (int i = 0;
	     m->rule->version != FB_ANY && strncmp(path, "header.", strlen("header.")) != 0 && i < field.depth; i++)
		if (!kw_field_exists(field.steps[i].field, m->rule->version))
			kt_fail(&why, KT_EVERSION, "version %d of the response does not have this field",
				m->rule->version);
	if (why.code)
		kt_obj_fail(edit, name, why.code, "%s", why.text);
}

static void read_edits(const struct member *m, struct fb_action *out)
{
	struct kt_err why = {0};
	struct kt_arr edits;
	struct kt_obj edit;
	char path[600];

	out->json = m->json;
	if (kt_obj_array(m->obj, m->name, &edits) && kw_edits_check(m->json, &why)) {
		snprintf(path, sizeof path, "%s.%s", m->obj->path, why.path);
		kt_json_fail(m->obj->doc, path, m->obj->err, why.code, "%s", why.text);
	}
	while (kt_arr_object(&edits, &edit)) {
		check_position(m, &edit, "at", json_object_get(edit.json, "at"));
		check_position(m, &edit, "with", json_object_get(edit.json, "with"));
	}
}

static void read_events(const struct member *m, struct fb_action *out)
{
	struct kt_arr events;
	struct kt_obj event;

	out->json = m->json;
	kt_obj_array(m->obj, m->name, &events);
	while (kt_arr_object(&events, &event))
		fb_event_check(m->cluster, &event);
}

static const struct row {
	const char *name;
	void (*read)(const struct member *m, struct fb_action *out);
	unsigned flags;
	const char *example, *help;
} rows[] = {
#define FB_ACTION(symbol, name, value, flags, example, help) {name, read_##value, flags, example, help},
#define FB_STAGE(symbol)
#include "fakebroker/rules/actions.def"
};

/* Would one of the two have no effect? */
static bool conflict(const struct row *earlier, const struct row *later)
{
	if (earlier == &rows[FB_ACT_hold] && later == &rows[FB_ACT_hold_response])
		return true; /* one release would end both */
	return (earlier->flags & FB_ENDS) || (earlier->flags & later->flags & FB_DECIDES) ||
	       ((earlier->flags & FB_RESPONDS) && (later->flags & FB_ENDS));
}

void fb_actions_read(struct kt_obj *obj, struct fb_rule *rule, struct fb_cluster *cluster)
{
	for (int i = 0; i < FB_NACTIONS; i++) {
		const struct member m = {obj, rows[i].name, kt_obj_any(obj, rows[i].name), rule, cluster};

		if (!m.json)
			continue;
		if (json_is_array(m.json) && json_array_size(m.json) == 0)
			kt_obj_fail(obj, m.name, KT_ERANGE, "must not be empty");
		rule->actions[i].given = true;
		rows[i].read(&m, &rule->actions[i]);
		for (int k = 0; k < i; k++)
			if (rule->actions[k].given && conflict(&rows[k], &rows[i]))
				kt_obj_fail(obj, m.name, KT_ERANGE, "cannot be combined with \"%s\"", rows[k].name);
	}
	if (kt_obj_done(obj) == 0 && json_object_size(obj->json) == 0)
		kt_obj_fail(obj, NULL, KT_ERANGE, "at least one action is expected; see fakebroker --list actions");
}

unsigned fb_action_flags(enum fb_action_kind kind)
{
	return rows[kind].flags;
}

const char *fb_action_name(enum fb_action_kind kind)
{
	return rows[kind].name;
}

json_t *fb_actions_json(void)
{
	json_t *list = json_array();

	for (const struct row *row = rows; row < rows + FB_NACTIONS; row++)
		json_array_append_new(list, json_pack("{s:s, s:s, s:s}", "name", row->name, "example", row->example,
						      "help", row->help));
	return list;
}
