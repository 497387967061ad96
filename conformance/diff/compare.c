#include "conformance/diff/compare.h"

#include <string.h>

#include "conformance/base/match.h"
#include "conformance/base/vars.h"
#include "conformance/diff/view.h"
#include "conformance/report/blame.h"
#include "conformance/report/wording.h"
#include "conformance/report/overview.h"
#include "conformance/run/actors/call.h"

enum { TEXT_SIZE = 400, VALUE_SIZE = 120 };

struct comparison {
	const char *api;
	json_t *differences;
	const char *focus; /* the cause that the pattern must show, or NULL */
	bool whole;
	json_t *new_ids; /* variables that the response itself introduces, so a pattern cannot use them */
};

/* Fields whose values decide which records an application receives. */
static const char data_fields[] = " appended assignment baseOffset committedOffset endOffset headers highWatermark key "
				  "lastStableOffset lowWatermark memberAssignment nextOffset offset records timestamp "
				  "unreadable ";
static const char state_fields[] =
	" acquiredRecords baseOffset deliveryCount generationId lastOffset lowWatermark memberId "
	"producerEpoch producerId sessionId ";

/* Returns whether the difference is the one in focus. */
static bool note(struct comparison *c, const char *cause, const char *text, enum cf_harm harm, bool diverges)
{
	char key[TEXT_SIZE], summary[2 * TEXT_SIZE];

	snprintf(key, sizeof key, "%s %s", c->api, cause);
	snprintf(summary, sizeof summary, "%s: %s", c->api, text);
	json_array_append_new(c->differences, json_pack("{s:o, s:o, s:i, s:b}", "cause", cf_clean_json(key), "summary",
							cf_clean_json(summary), "harm", harm, "diverges", diverges));
	return c->focus && strcmp(c->focus, key) == 0;
}

/* The last difference may mean only that one broker's log is behind. */
static void note_lag(struct comparison *c)
{
	json_object_set_new(json_array_get(c->differences, json_array_size(c->differences) - 1), "lags", json_true());
}

/* Gives the last difference the key by which `conformance run` would merge it. */
static void note_symptom(struct comparison *c, struct cf_symptom symptom)
{
	char key[CF_CAUSE_KEY_SIZE];

	symptom.api = c->api;
	cf_symptom_key(&symptom, key);
	json_object_set_new(json_array_get(c->differences, json_array_size(c->differences) - 1), "symptom",
			    cf_clean_json(key));
}

static bool is_lag_error(int error)
{
	return error == KW_ERR_UNSTABLE_OFFSET_COMMIT || error == KW_ERR_OFFSET_OUT_OF_RANGE ||
	       error == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION || error == KW_ERR_UNKNOWN_TOPIC_ID;
}

static bool note_error(struct comparison *c, int a, int b)
{
	char text[TEXT_SIZE];
	bool in_focus;

	snprintf(text, sizeof text, "expected %s, got %s", kw_error_name(a), kw_error_name(b));
	in_focus = note(c, text, text,
			!a   ? CF_REJECTED_VALID
			: !b ? CF_ACCEPTED_INVALID
			     : CF_DIFFERENT,
			!a || !b || a == KW_ERR_MEMBER_ID_REQUIRED || b == KW_ERR_MEMBER_ID_REQUIRED);
	if (b)
		note_symptom(c, (struct cf_symptom){.kind = a ? CF_KIND_WRONG_ERROR : CF_KIND_REJECTED, .error = b});
	else
		note_symptom(c, (struct cf_symptom){.kind = CF_KIND_ACCEPTED, .subject = kw_error_name(a)});
	if (is_lag_error(a) || is_lag_error(b))
		note_lag(c);
	return in_focus;
}

static bool note_value(struct comparison *c, const char *field, json_t *a, json_t *b, bool in_record)
{
	char text[TEXT_SIZE], a_text[VALUE_SIZE], b_text[VALUE_SIZE];
	bool in_focus;

	snprintf(text, sizeof text, "%s: expected %s, got %s", field,
		 a ? cf_brief(a, a_text, sizeof a_text) : "nothing",
		 b ? cf_brief(b, b_text, sizeof b_text) : "nothing");
	in_focus = note(c, field, text, in_record || cf_is_listed(data_fields, field) ? CF_LOST_DATA : CF_DIFFERENT,
			cf_is_listed(state_fields, field) ||
				(strcmp(c->api, "ShareFetch") == 0 && strcmp(field, "responses") == 0));
	note_symptom(c, (struct cf_symptom){.kind = CF_KIND_WRONG_VALUE, .field = field});
	if (cf_is_listed(" highWatermark lastStableOffset ", field))
		note_lag(c);
	return in_focus;
}

/* ---- patterns ---- */

static bool is(json_t *value, const char *text)
{
	return json_is_string(value) && strcmp(json_string_value(value), text) == 0;
}

/* Whether a case cannot name this value. */
static bool is_nameless(const struct comparison *c, json_t *value)
{
	const char *text = json_is_string(value) ? json_string_value(value) : "";

	return is(value, CF_UNKNOWN_ID) || is(value, CF_LOWER) ||
	       (strstr(text, CF_BROKER_TIME) && !is(value, CF_BROKER_TIME)) ||
	       (text[0] == '$' && json_object_get(c->new_ids, text + 1));
}

/* A pattern for a value of a view. */
static json_t *pattern_of(const struct comparison *c, const char *field, json_t *value)
{
	json_t *pattern, *item;
	const char *name;
	size_t i;

	if (!value || is_nameless(c, value))
		return json_pack("{s:b}", value ? "$any" : "$absent", true);
	if (is(value, CF_BROKER_TIME))
		return json_pack("{s:[I, I]}", "$range", (json_int_t)CF_LAST_GENERATED_TIME, (json_int_t)INT64_MAX);
	if (is(value, CF_POSITIVE))
		return json_pack("{s:[i, I]}", "$range", 1, (json_int_t)INT64_MAX);
	if (is(value, CF_INHERITED))
		return json_pack("{s:i}", "$not", 1);
	if (cf_is_error_field(field))
		return json_pack("{s:s}", "$error", kw_error_name((int)json_integer_value(value)));
	if (!json_is_object(value) && !json_is_array(value))
		return json_incref(value);
	pattern = json_is_array(value) ? json_array() : json_object();
	json_object_foreach (value, name, item)
		json_object_set_new(pattern, name, pattern_of(c, name, item));
	json_array_foreach (value, i, item)
		json_array_append_new(pattern, pattern_of(c, "", item));
	return json_array_size(value) > 1 && !cf_view_is_ordered(field) ? json_pack("{s:o}", "$contains", pattern)
									: pattern;
}

static json_t *key_pattern(const struct comparison *c, json_t *element)
{
	json_t *key = cf_view_key(element), *pattern = pattern_of(c, "", key);

	json_decref(key);
	return pattern;
}

/* ---- the walk: each function notes the differences, and returns the pattern or NULL ---- */

static json_t *walk(struct comparison *c, const char *field, json_t *a, json_t *b, bool in_record);

static json_t *keys_of(json_t *list)
{
	json_t *keys = json_array(), *element;
	size_t i;

	json_array_foreach (list, i, element)
		json_array_append_new(keys, cf_view_key(element));
	return keys;
}

static json_t *first_missing(json_t *keys, json_t *from)
{
	for (size_t i = 0; i < json_array_size(keys); i++)
		if (!cf_contains(from, json_array_get(keys, i)))
			return json_array_get(keys, i);
	return NULL;
}

/* For lists whose elements are not the same. A list of groups, configs or records may have more elements than its view.
 */
static json_t *other_elements(const struct comparison *c, const char *field, json_t *a_keys, json_t *b_keys)
{
	json_t *missing = first_missing(a_keys, b_keys), *extra = first_missing(b_keys, a_keys);
	bool partial = cf_view_is_ordered(field) || strcmp(c->api, "ListGroups") == 0 ||
		       strcmp(c->api, "ListTransactions") == 0 || strcmp(field, "configs") == 0 ||
		       strcmp(field, "synonyms") == 0;

	if (cf_view_is_ordered(field) && !missing && !extra)
		return pattern_of(c, field, a_keys);
	if (!partial && json_array_size(a_keys) != json_array_size(b_keys))
		return json_pack("{s:I}", "$length", (json_int_t)json_array_size(a_keys));
	if (missing || !extra)
		return json_pack("{s:[o]}", "$contains",
				 pattern_of(c, "", missing ? missing : json_array_get(a_keys, 0)));
	return json_pack("{s:{s:[o]}}", "$not", "$contains", pattern_of(c, "", extra));
}

static json_t *walk_list(struct comparison *c, const char *field, json_t *a, json_t *b, bool in_record)
{
	json_t *a_keys = keys_of(a), *b_keys = keys_of(b), *patterns = json_array(), *pattern = NULL;
	bool same = json_equal(a_keys, b_keys);

	for (size_t i = 0; same && i < json_array_size(a); i++) {
		json_t *element = json_array_get(a, i), *sub = walk(c, field, element, json_array_get(b, i), in_record);
		json_t *key = sub ? key_pattern(c, element) : NULL;

		json_object_update(key, sub);
		json_array_append_new(patterns, key);
		json_decref(sub);
	}
	if (!same && note_value(c, field, a_keys, b_keys, in_record))
		pattern = other_elements(c, field, a_keys, b_keys);
	else if (json_array_size(patterns))
		pattern = json_pack("{s:O}", "$contains", patterns);
	json_decref(a_keys);
	json_decref(b_keys);
	json_decref(patterns);
	return pattern;
}

/* A fetched partition without the records from another one's next offset on. Returns a new reference. */
static json_t *up_to_end_of(json_t *partition, json_t *other)
{
	json_int_t end = cf_integer(other, "nextOffset", -1);
	json_t *records, *record;
	size_t i;

	if (end < 0 || end >= cf_integer(partition, "nextOffset", -1))
		return json_incref(partition);
	records = json_array();
	json_array_foreach (json_object_get(partition, "records"), i, record)
		if (cf_integer(record, "offset", 0) < end)
			json_array_append(records, record);
	partition = json_copy(partition);
	json_object_set_new(partition, "records", records);
	json_object_set_new(partition, "nextOffset", json_integer(end));
	return partition;
}

/* Whether a member adds nothing to the comparison of the records. */
static bool is_auxiliary(const char *name, json_t *a, json_t *b)
{
	return strcmp(name, "batchCount") == 0 ||
	       (strcmp(name, "nextOffset") == 0 &&
		!json_equal(json_object_get(a, "records"), json_object_get(b, "records")));
}

/* For objects whose own error codes differ. One broker may reject the whole, and the other its parts. */
static json_t *walk_rejection(struct comparison *c, json_t *a, json_t *b)
{
	int a_error = cf_first_error(a), b_error = cf_first_error(b);
	json_t *own = json_object_get(a, "errorCode");

	if (!a_error || !b_error || (cf_error_code(a) && cf_error_code(b)))
		return walk(c, "errorCode", own, json_object_get(b, "errorCode"), false);
	return a_error != b_error && note_error(c, a_error, b_error) ? pattern_of(c, "errorCode", own) : NULL;
}

/* Whether the target has returned further batches that a consumer may read. That breaks a limit, but harms no data. */
static bool exceeds_limit(json_t *a, json_t *b)
{
	json_int_t expected = cf_integer(a, "nextOffset", -1), got = cf_integer(b, "nextOffset", -1);

	return expected >= 0 && got > expected && got <= cf_integer(a, "lastStableOffset", -1) &&
	       cf_integer(b, "batchCount", 0) > 1;
}

static json_t *walk_object(struct comparison *c, json_t *a, json_t *b, bool in_record)
{
	json_t *pattern = json_object(), *value;
	bool same_error = cf_integer(a, "errorCode", 0) == cf_integer(b, "errorCode", 0);
	bool is_excess = exceeds_limit(a, b);
	const char *name;

	/* The target may return fewer batches than the limits allow, and may have merged batches. */
	a = up_to_end_of(a, b);
	b = is_excess || cf_integer(b, "batchCount", 0) == 1 ? up_to_end_of(b, a) : json_incref(b);
	json_object_foreach (a, name, value)
		if (same_error && !is_auxiliary(name, a, b))
			json_object_set_new(
				pattern, name,
				walk(c, name, value, json_object_get(b, name), in_record || cf_view_is_ordered(name)));
	json_object_foreach (b, name, value)
		if (same_error && !json_object_get(a, name))
			json_object_set_new(pattern, name, walk(c, name, NULL, value, in_record));
	if (is_excess && note(c, "limit", "more batches than the size limits allow", CF_DIFFERENT, false))
		json_object_set(pattern, "nextOffset", json_object_get(a, "nextOffset"));
	if (!same_error)
		json_object_set_new(pattern, "errorCode", walk_rejection(c, a, b));
	json_decref(a);
	json_decref(b);
	if (json_object_size(pattern))
		return pattern;
	json_decref(pattern);
	return NULL;
}

/* Clients treat a null text as an empty one, except in records and configs. */
static bool is_empty_text(const char *field, json_t *value, bool in_record)
{
	return !in_record && strcmp(field, "value") != 0 && (json_is_null(value) || is(value, ""));
}

/* Kafka verifies the writes of concurrent producers together, and chooses between these two by one producer's version.
 */
static bool is_unverified(const struct comparison *c, json_t *error)
{
	json_int_t code = json_integer_value(error);

	return (code == KW_ERR_INVALID_TXN_STATE || code == KW_ERR_TRANSACTION_ABORTABLE) &&
	       (strcmp(c->api, "Produce") == 0 || strcmp(c->api, "TxnOffsetCommit") == 0);
}

static json_t *walk(struct comparison *c, const char *field, json_t *a, json_t *b, bool in_record)
{
	bool in_focus;

	if (json_is_object(a) && json_is_object(b))
		return walk_object(c, a, b, in_record);
	if (json_is_array(a) && json_is_array(b))
		return walk_list(c, field, a, b, in_record);
	if (cf_is_error_field(field) && is_unverified(c, a) && is_unverified(c, b))
		return json_pack("{s:i}", "$not", KW_ERR_NONE);
	if (is_empty_text(field, a, in_record) && is_empty_text(field, b, in_record))
		return NULL;
	/* For a duplicate, Kafka returns the producer's timestamp as the append time, which no client needs. */
	if (strcmp(field, "logAppendTimeMs") == 0 && json_integer_value(a) > 0)
		return NULL;
	if (json_equal(a, b))
		return cf_is_error_field(field) || c->whole ? pattern_of(c, field, a) : NULL;
	if (cf_is_error_field(field))
		in_focus = note_error(c, (int)json_integer_value(a), (int)json_integer_value(b));
	else
		in_focus = note_value(c, field, a, b, in_record);
	if (!in_focus)
		return NULL;
	return b && is_nameless(c, a) && !is_nameless(c, b) ? json_pack("{s:o}", "$not", pattern_of(c, field, b))
							    : pattern_of(c, field, a);
}

static const char *describe_exchange(json_t *view)
{
	bool kept = strcmp(cf_text(view, "connection"), "kept") == 0;

	if (strcmp(cf_text(view, "connection"), cf_fate_words[CF_UNASKED]) == 0)
		return "an unexpected response";
	if (json_is_true(json_object_get(view, "answered")))
		return kept ? "a response" : "a response followed by a broken connection";
	return kept						    ? "no response yet"
	       : strcmp(cf_text(view, "connection"), "closed") == 0 ? "a closed connection"
								    : "no response";
}

/* Compares what came before the bodies. Returns whether those are comparable. */
static bool walk_exchange(struct comparison *c, json_t *a, json_t *b)
{
	const char *problem = cf_text(b, *cf_text(b, "violation") ? "violation" : "unreadable");
	char text[TEXT_SIZE], cause[TEXT_SIZE] = "";

	if (*problem && !json_object_get(a, "unreadable")) {
		cf_cause_generalize(problem, cause, sizeof cause);
		note(c, cause, problem, *cf_text(b, "violation") ? CF_LOST_DATA : CF_REJECTED_VALID, true);
		return false;
	}
	if (strcmp(describe_exchange(a), describe_exchange(b)) == 0)
		return true;
	snprintf(text, sizeof text, "expected %s, got %s", describe_exchange(a), describe_exchange(b));
	note(c, text, text,
	     json_object_get(a, "body") && !cf_first_error(json_object_get(a, "body")) ? CF_REJECTED_VALID
										       : CF_DIFFERENT,
	     true);
	return false;
}

json_t *cf_compare(const char *api, json_t *a, json_t *b)
{
	struct comparison c = {.api = api, .differences = json_array()};

	if (walk_exchange(&c, a, b) && json_object_get(a, "body"))
		json_decref(walk(&c, "body", json_object_get(a, "body"), json_object_get(b, "body"), false));
	return c.differences;
}

json_t *cf_expectation(const char *api, json_t *a, json_t *b, const char *cause, bool whole)
{
	struct comparison c = {api, json_array(), cause, whole, json_object_get(a, "new")};
	const char *connection = cf_text(a, "connection");
	json_t *expect = json_object(), *body = NULL;

	if (walk_exchange(&c, a, b) && json_object_get(a, "body"))
		body = walk(&c, "body", json_object_get(a, "body"), json_object_get(b, "body"), false);
	if (json_object_set(expect, "error", json_object_get(json_object_get(body, "errorCode"), "$error")) == 0)
		json_object_del(body, "errorCode");
	if (json_object_size(body))
		json_object_set(expect, "body", body);
	if (strcmp(connection, "kept") != 0)
		json_object_set_new(expect, "connection",
				    json_string(strcmp(connection, "closed") == 0 ? "closed" : "any"));
	if (!cf_flag(a, "answered") || strcmp(connection, "kept") != 0)
		json_object_set_new(expect, "answer", json_string(cf_flag(a, "answered") ? "any" : "none"));
	json_decref(body);
	json_decref(c.differences);
	return expect;
}
