/* Derives invalid samples from valid ones.
 *
 * Users write invalid samples that are plainly wrong, but validators fail on values that are nearly right: a parser
 * stops after the first document, or guesses the encoding. Each variant here is such a value. A variant may still be
 * valid, as a doubled Protobuf message is, so it is kept only if lib/payload rejects it. */
#include <stdlib.h>
#include <string.h>

#include "conformance/policy/rules.h"
#include "lib/payload/folder.h"
#include "lib/payload/json.h"

enum { MAX_SOURCES = 3, MAX_MEMBERS = 10, CONFLUENT_PREFIX = 5, PADDING_BYTES = 100000 };

struct source {
	const struct cf_sample *sample;
	struct kp_type type; /* without a schema, any JSON */
	size_t prefix;	     /* bytes of framing before the payload */
	bool allows_empty;   /* a valid sample is empty */
	bool keeps_undecided;
	struct cf_samples *derived;
	struct kw_arena *arena;
	struct kt_err *err;
};

static bool is_valid(const struct source *source, struct kw_bytes value, struct kp_fault *fault)
{
	const uint8_t *p = value.p + source->prefix;
	size_t n = (size_t)value.n - source->prefix;

	return source->type.schema ? kp_type_check(&source->type, p, n, NULL, fault) : kp_json_check(p, n, fault);
}

/* Makes the source skip Confluent's prefix. False if the sample has none. */
static bool find_prefix(struct source *source)
{
	struct kw_bytes value = source->sample->value;
	const struct kp_proto_message *messages[2];

	if (value.n < CONFLUENT_PREFIX || value.p[0] != 0)
		return false;
	struct kw_slice rest = {value.p + CONFLUENT_PREFIX, (size_t)value.n - CONFLUENT_PREFIX};

	if (source->type.schema && source->type.schema->format == KP_PROTOBUF) {
		if (kp_indexes_read(source->type.schema->proto, &rest, messages) == 0)
			return false;
		source->type.message = messages[0];
	}
	source->type.framed = true;
	source->prefix = (size_t)(rest.p - value.p);
	return true;
}

/* Adds the variant in which n bytes at `with` replace the sample's bytes from `from` to `to`. */
static void splice_in(const struct source *source, const char *change, size_t from, size_t to, const void *with,
		      size_t n)
{
	struct kw_bytes old = source->sample->value;
	size_t tail = (size_t)old.n - to, size = from + n + tail;
	uint8_t *p = kw_alloc(source->arena, size + 1);
	struct cf_sample variant = {{p, (int32_t)size},
				    kw_sprintf(source->arena, "%s (%s)", source->sample->origin, change),
				    kw_sprintf(source->arena, "%s", change)};
	struct kp_fault fault;

	if (!p || !with || !variant.origin) {
		kt_fail(source->err, KT_ENOMEM, "the derived samples do not fit in memory");
		return;
	}
	memcpy(p, old.p, from);
	memcpy(p + from, with, n);
	memcpy(p + from + n, old.p + to, tail);
	if ((size > 0 || !source->allows_empty) &&
	    (from < source->prefix ||
	     (!is_valid(source, variant.value, &fault) && (fault.cause != KP_UNDECIDED || source->keeps_undecided))))
		source->derived->v[source->derived->n++] = variant;
}

static void replace(const struct source *source, const char *change, size_t from, size_t to, const char *text)
{
	splice_in(source, change, from, to, text, text ? strlen(text) : 0);
}

/* Takes the value; NULL removes the member. */
static void change_member(const struct source *source, json_t *object, const char *name, json_t *value)
{
	json_t *copy = json_copy(object);
	char change[100], *text;

	snprintf(change, sizeof change, "%s %.60s", value ? "wrong type of" : "without", name);
	if (value)
		json_object_set_new(copy, name, value);
	else
		json_object_del(copy, name);
	text = json_dumps(copy, JSON_COMPACT);
	replace(source, change, source->prefix, (size_t)source->sample->value.n, text);
	free(text);
	json_decref(copy);
}

/* Confluent's deserializer reads NaN, so lib/payload leaves it undecided. It is invalid only as plain JSON. */
static void derive_nan(struct source source, json_t *object)
{
	if (source.type.schema || source.prefix)
		return;
	source.keeps_undecided = true;
	if (json_object_size(object) > 0 && source.sample->value.p[0] == '{')
		replace(&source, "NaN", 1, 1, "\"kassay\":NaN,");
	else
		replace(&source, "NaN", 0, (size_t)source.sample->value.n, "NaN");
}

static void derive_json(const struct source *source)
{
	const char *p = (const char *)source->sample->value.p, *name;
	size_t start = source->prefix, end = (size_t)source->sample->value.n, n = end - start, members = 0;
	const char *quote = memchr(p + start, '"', n);
	char *wide = calloc(n, 2);
	json_t *object = json_loadb(p + start, n, 0, NULL), *value;

	replace(source, "replaced by a space", start, end, " ");
	replace(source, "byte order mark", start, start, "\xef\xbb\xbf");
	replace(source, "trailing comma", end - 1, end - 1, ",");
	replace(source, "wrong type", start, end, json_is_array(object) ? "{}" : "[]");
	derive_nan(*source, object);
	for (size_t i = 0; wide && i < n; i++)
		wide[2 * i] = p[start + i];
	splice_in(source, "UTF-16", start, end, wide, 2 * n);
	if (quote) {
		size_t at = (size_t)(quote - p) + 1;

		replace(source, "overlong UTF-8", at, at, "\xc0\x80");
		replace(source, "Latin-1", at, at, "\xe9");
		replace(source, "unescaped newline", at, at, "\n");
	}
	json_object_foreach (object, name, value) {
		if (members++ == MAX_MEMBERS)
			break;
		change_member(source, object, name, json_is_string(value) ? json_integer(1) : json_string("1"));
		change_member(source, object, name, NULL);
	}
	json_decref(object);
	free(wide);
}

static void derive(const struct source *source)
{
	size_t start = source->prefix, end = (size_t)source->sample->value.n;

	if (end > start) {
		replace(source, "last byte cut", end - 1, end, "");
		replace(source, "cut in half", (start + end) / 2, end, "");
		replace(source, "first byte 0xff", start, start + 1, "\xff");
		replace(source, "last byte replaced by 100 kB of spaces", end - 1, end,
			kw_sprintf(source->arena, "%*s", PADDING_BYTES, ""));
		replace(source, "last byte replaced by a space", end - 1, end, " ");
		replace(source, "empty", 0, end, "");
	}
	replace(source, "text appended", end, end, " x");
	replace(source, "text appended after 100 kB of spaces", end, end,
		kw_sprintf(source->arena, "%*s", PADDING_BYTES, "x"));
	replace(source, "second line appended", end, end, "\nx");
	splice_in(source, "zero byte appended", end, end, "", 1);
	splice_in(source, "doubled", end, end, source->sample->value.p + start, end - start);
	if (source->prefix) {
		replace(source, "wrong magic byte", 0, 1, "\x7f");
		replace(source, "cut in the schema id", CONFLUENT_PREFIX - 1, end, "");
	}
	if (!source->type.schema || source->type.schema->format == KP_JSON)
		derive_json(source);
}

int cf_samples_derive(struct cf_rule *rule, const char *schema_file, struct kw_arena *arena, struct kt_err *err)
{
	struct kp_schema *schema = schema_file ? kp_schema_read(schema_file, KP_FORMATS, NULL, err) : NULL;
	bool allows_empty = false;

	for (size_t i = 0; i < rule->valid.n; i++)
		allows_empty |= rule->valid.v[i].value.n == 0;
	rule->derived.v = kw_alloc(arena, CF_MAX_SAMPLES * sizeof *rule->derived.v);
	if (!rule->derived.v)
		kt_fail(err, KT_ENOMEM, "out of memory");
	for (size_t i = 0; i < rule->valid.n && !err->code; i++) {
		const struct cf_sample *sample = &rule->valid.v[i];
		struct source source = {.sample = sample, .derived = &rule->derived, .arena = arena, .err = err};
		struct kp_fault fault;
		char why[500];

		/* Many validators allow an empty value on purpose, whatever the format. */
		if (sample->value.n == 0 && rule->valid.n > 1)
			continue;
		source.allows_empty = allows_empty;
		if (schema)
			source.type = kp_type_of(schema);
		if (!is_valid(&source, sample->value, &fault) &&
		    !(find_prefix(&source) && is_valid(&source, sample->value, &fault)))
			kt_fail(err, KT_EUSAGE, "the valid sample %s %s: %s", sample->origin,
				schema ? "does not match the schema" : "is not JSON",
				kp_fault_line(&fault, source.prefix, why, sizeof why));
		else if (i < MAX_SOURCES)
			derive(&source);
	}
	if (schema)
		kp_schema_free(schema);
	return err->code;
}
