/* Derives invalid samples from valid ones.
 *
 * Users write invalid samples that are plainly wrong, but validators fail on values that are nearly right: a parser
 * stops after the first document, or guesses the encoding. Each variant here is such a value. A variant may still be
 * valid, as a doubled Protobuf message is, so it is kept only if lib/payload rejects it. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/policy/rules.h"
#include "lib/payload/folder.h"
#include "lib/payload/json.h"
#include "lib/payload/json_schema_break.h"

enum { MAX_SOURCES = 3, CONFLUENT_PREFIX = 5, PADDING_BYTES = 100000, CHANGE_SIZE = 700 };

struct source {
	const struct cf_sample *sample;
	struct kp_type type;  /* without a schema, any JSON */
	size_t prefix;	      /* bytes of framing before the payload */
	bool allows_empty;    /* a valid sample is empty */
	bool allows_unframed; /* a valid sample has no prefix */
	bool keeps_undecided;
	bool is_readable; /* of the variants, although lib/payload rejects them */
	json_t *unbroken;
	struct cf_samples *derived;
	struct kw_arena *arena;
	struct kt_err *err;
};

static bool is_valid(const struct source *source, struct kw_bytes value, struct kp_fault *fault)
{
	const uint8_t *p = value.p + source->prefix;
	size_t n = (size_t)value.n - source->prefix;

	return source->type.schema ? kp_type_diagnose(&source->type, p, n, fault) : kp_json_check(p, n, fault);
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

/* Returns false if there is no room for it. */
static bool keep(const struct source *source, struct cf_sample variant)
{
	if (source->derived->n == CF_MAX_SAMPLES)
		return false;
	source->derived->v[source->derived->n++] = variant;
	return true;
}

/* Adds the variant in which n bytes at `with` replace the sample's bytes from `from` to `to`. Returns whether it did.
 */
static bool splice_in(const struct source *source, const char *change, size_t from, size_t to, const void *with,
		      size_t n)
{
	struct kw_bytes old = source->sample->value;
	size_t tail = (size_t)old.n - to, size = from + n + tail;
	uint8_t *p = kw_alloc(source->arena, size + 1);
	struct cf_sample variant = {.value = {p, (int32_t)size},
				    .origin = kw_sprintf(source->arena, "%s (%s)", source->sample->origin, change),
				    .change = kw_sprintf(source->arena, "%s", change),
				    .is_tolerated = source->is_readable};
	struct kp_fault fault;

	if (!p || !with || !variant.origin || !variant.change) {
		kt_fail(source->err, KT_ENOMEM, "the derived samples do not fit in memory");
		return false;
	}
	memcpy(p, old.p, from);
	memcpy(p + from, with, n);
	memcpy(p + from + n, old.p + to, tail);
	while (variant.changed_at < MIN(size, (size_t)old.n) && p[variant.changed_at] == old.p[variant.changed_at])
		variant.changed_at++;
	if (size == 0 && source->allows_empty)
		return false;
	if (from < source->prefix)
		return keep(source, variant);
	if (is_valid(source, variant.value, &fault) || (fault.cause == KP_UNDECIDED && !source->keeps_undecided))
		return false;
	variant.is_tolerated |= fault.cause == KP_ODD;
	return keep(source, variant);
}

static void replace(const struct source *source, const char *change, size_t from, size_t to, const char *text)
{
	splice_in(source, change, from, to, text, text ? strlen(text) : 0);
}

/* Confluent's deserializer reads NaN, so lib/payload leaves it undecided. It is invalid only as plain JSON. */
static void derive_nan(struct source source, bool has_string)
{
	if (source.type.schema || source.prefix)
		return;
	source.keeps_undecided = true;
	if (has_string && source.sample->value.p[0] == '{')
		replace(&source, "NaN", 1, 1, "\"kassay\":NaN,");
	else
		replace(&source, "NaN", 0, (size_t)source.sample->value.n, "NaN");
}

/* Jackson and Python's json detect these encodings. */
static void derive_encodings(struct source source)
{
	size_t start = source.prefix, end = (size_t)source.sample->value.n, n = end - start;
	char *wide = calloc(n, 2);

	source.is_readable = true;
	replace(&source, "byte order mark", start, start, "\xef\xbb\xbf");
	for (size_t i = 0; wide && i < n; i++)
		wide[2 * i] = (char)source.sample->value.p[start + i];
	splice_in(&source, "UTF-16", start, end, wide, 2 * n);
	free(wide);
}

static void derive_json(const struct source *source)
{
	const char *p = (const char *)source->sample->value.p;
	size_t start = source->prefix, end = (size_t)source->sample->value.n;
	const char *quote = memchr(p + start, '"', end - start);

	replace(source, "replaced by a space", start, end, " ");
	replace(source, "trailing comma", end - 1, end - 1, ",");
	derive_nan(*source, quote);
	derive_encodings(*source);
	if (quote) {
		size_t at = (size_t)(quote - p) + 1;

		replace(source, "overlong UTF-8", at, at, "\xc0\x80");
		replace(source, "Latin-1", at, at, "\xe9");
		replace(source, "unescaped newline", at, at, "\n");
	}
}

/* A nearby id may be another schema's. These are millions away, and keep the bytes that a narrow integer would read. */
static void derive_unknown_ids(const struct source *source)
{
	const uint8_t *id = source->sample->value.p + 1;

	splice_in(source, "unknown schema id", 1, 2, &(uint8_t){id[0] ^ 0x40U}, 1);
	splice_in(source, "negative schema id", 1, 2, &(uint8_t){id[0] | 0x80U}, 1);
	splice_in(source, "unknown schema id below 2^24", 2, 3, &(uint8_t){id[1] ^ 0x80U}, 1);
}

static void derive_framing(const struct source *source)
{
	size_t end = (size_t)source->sample->value.n;

	replace(source, "wrong magic byte", 0, 1, "\x7f");
	replace(source, "cut in the schema id", CONFLUENT_PREFIX - 1, end, "");
	if (!source->type.schema)
		return;
	derive_unknown_ids(source);
	if (!source->allows_unframed && end > source->prefix && source->sample->value.p[source->prefix] != 0)
		replace(source, "without its prefix", 0, source->prefix, "");
	if (source->prefix == CONFLUENT_PREFIX)
		return;
	/* Protobuf's message indexes are zigzag varints: a count, and then that many indexes. */
	replace(source, "unknown message index", CONFLUENT_PREFIX, source->prefix, "\x02\xfe\xff\x07");
	replace(source, "negative message index", CONFLUENT_PREFIX, source->prefix, "\x02\x01");
	replace(source, "cut before the message indexes", CONFLUENT_PREFIX, end, "");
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
	if (source->prefix)
		derive_framing(source);
	if (!source->type.schema || source->type.schema->format == KP_JSON)
		derive_json(source);
}

static void add_unbroken(void *arg, const char *assertion, struct kw_str text)
{
	const struct source *source = arg;

	(void)text;
	json_array_append_new(source->unbroken, json_string(assertion));
}

static void add_violation(void *arg, const char *assertion, struct kw_str text)
{
	const struct source *source = arg;
	char change[CHANGE_SIZE];

	snprintf(change, sizeof change, "breaks %s", assertion);
	if (!splice_in(source, change, source->prefix, (size_t)source->sample->value.n, text.s, (size_t)text.n))
		add_unbroken(arg, assertion, text);
}

/* Finds the sample's framing. */
static int read_sample(struct source *source, const struct kp_schema *schema, const struct cf_sample *sample)
{
	struct kp_fault fault;
	char why[500];

	source->sample = sample;
	source->prefix = 0;
	if (schema)
		source->type = kp_type_of(schema);
	if (is_valid(source, sample->value, &fault) || (find_prefix(source) && is_valid(source, sample->value, &fault)))
		return 0;
	return kt_fail(source->err, KT_EUSAGE, "the valid sample %s %s: %s", sample->origin,
		       schema ? "does not match the schema" : "is not JSON",
		       kp_fault_line(&fault, source->prefix, why, sizeof why));
}

/* Every sample can help, because each may have other optional members. The ways are in the order of their importance,
 * because the work and the number of variants are limited. */
static void break_assertions(struct source *source, const struct kp_schema *schema, const struct cf_samples *valid)
{
	struct kp_breaker *breaker = kp_breaker_new(schema->json);

	if (!breaker) {
		kt_fail(source->err, KT_ENOMEM, "out of memory");
		return;
	}
	for (enum kp_break_way way = 0; way < KP_BREAK_WAYS; way++)
		for (const struct cf_sample *sample = valid->v; sample < valid->v + valid->n; sample++)
			if (sample->value.n > 0 && read_sample(source, schema, sample) == 0)
				kp_breaker_vary(breaker, way,
						(struct kw_str){(const char *)sample->value.p + source->prefix,
								sample->value.n - (int32_t)source->prefix},
						add_violation, source);
	kp_breaker_list_unbroken(breaker, add_unbroken, source);
	kp_breaker_free(breaker);
}

int cf_samples_derive(struct cf_rule *rule, const char *schema_file, struct kw_arena *arena, struct kt_err *err)
{
	struct kp_schema *schema = schema_file ? kp_schema_read(schema_file, KP_FORMATS, NULL, err) : NULL;
	struct source source = {.derived = &rule->derived, .arena = arena, .err = err};
	const struct cf_samples *valid = &rule->valid;

	for (size_t i = 0; i < valid->n; i++) {
		source.allows_empty |= valid->v[i].value.n == 0;
		source.allows_unframed |= valid->v[i].value.n > 0 && valid->v[i].value.p[0] != 0;
	}
	rule->derived.v = kw_alloc(arena, CF_MAX_SAMPLES * sizeof *rule->derived.v);
	if (!rule->derived.v)
		kt_fail(err, KT_ENOMEM, "out of memory");
	for (size_t i = 0; i < valid->n && !err->code; i++) {
		/* Many validators allow an empty value on purpose, whatever the format. */
		if (valid->v[i].value.n == 0 && valid->n > 1)
			continue;
		if (read_sample(&source, schema, &valid->v[i]) == 0 && i < MAX_SOURCES)
			derive(&source);
	}
	if (schema && schema->json && !err->code) {
		source.unbroken = rule->unbroken = json_array();
		break_assertions(&source, schema, valid);
	}
	if (schema)
		kp_schema_free(schema);
	return err->code;
}
