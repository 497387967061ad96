#include "lib/payload/mask.h"

#include <ctype.h>
#include <stdlib.h>

#include "lib/payload/form.h"
#include "lib/payload/json.h"
#include "lib/payload/json_schema.h"
#include "lib/text/array.h"

/* A fault is decided by its first bytes. */
enum { FAULT_BYTES = 12, WORK_MAX = 1 << 30, CHECK_COST = 256, CONTROL_STANDIN = 1 };

/* Longer words, and those with more digits, are rather identifiers than members of an enum. */
enum { SYMBOL_MAX = 40, SYMBOL_DIGITS_MAX = 2 };

enum kind { TEXT, JSON_TEXT, DIGITS, ZEROS, VARINT, OPAQUE, HEADER, NAME, JSON_NAME };

struct kp_masked {
	enum kind kind;
	uint8_t *p;
	size_t n;
};

static void add(struct kp_masker *masker, enum kind kind, const uint8_t *p, size_t n)
{
	if (!KT_RESERVE(masker->values, masker->capacity, masker->n + 1))
		masker->failed = true;
	else if (n > 0)
		masker->values[masker->n++] = (struct kp_masked){kind, (uint8_t *)p, n};
}

/* ---- finding the values ---- */

static void add_opaque(struct kp_masker *masker, const uint8_t *p, const uint8_t *end)
{
	size_t head = end - p < FAULT_BYTES ? (size_t)(end - p) : FAULT_BYTES;

	add(masker, OPAQUE, p, head);
	add(masker, OPAQUE, p + head, (size_t)(end - p) - head);
	masker->has_opaque |= p < end;
}

struct collector {
	struct kp_visitor visitor;
	struct kp_masker *masker;
	const uint8_t *reached;
	const uint8_t *out_of_range; /* an Avro number that its logical type rejects, or NULL */
	int kept_enums;
};

/* A fix may add the member of an enum that the schema lacks. Many or large numbers are rather data of another type. */
static bool keeps_enum(struct collector *collector, const struct kp_event *event)
{
	return event->is_enum && !collector->masker->aliases && event->n == 1 && collector->kept_enums++ < KP_MAX_SKIMS;
}

static void collect(struct kp_visitor *visitor, const struct kp_event *event)
{
	struct collector *collector = (struct collector *)visitor;
	bool is_text = event->kind == KP_STRING || event->kind == KP_MAP_KEY;

	if (!event->p || (event->kind == KP_BOOLEAN && *event->p <= 1))
		return;
	if (event->kind == KP_UNPARSED)
		add_opaque(collector->masker, event->p > collector->reached ? event->p : collector->reached,
			   event->p + event->n);
	else if (event->kind == KP_VARINT && event->p == collector->out_of_range)
		collector->masker->kept++;
	else if (!keeps_enum(collector, event))
		add(collector->masker, is_text ? TEXT : event->kind == KP_VARINT ? VARINT : ZEROS, event->p, event->n);
	collector->reached = event->p + event->n;
}

/* A consumer that has been fixed reads on behind the fault, so the fields there must stay intact. */
static void add_binary(struct kp_masker *masker, const struct kp_type *type, const uint8_t *p, size_t n)
{
	struct collector collector = {{collect, true}, masker, p, NULL, 0};
	struct kp_type lenient = *type;
	struct kp_fault fault;

	if (type->schema->avro && !kp_type_check(type, p, n, NULL, &fault))
		collector.out_of_range = p + fault.at;
	lenient.logical = lenient.strict = false;
	if (!kp_type_check(&lenient, p, n, &collector.visitor, &fault))
		add_opaque(masker, p + fault.at > collector.reached ? p + fault.at : collector.reached, p + n);
}

/* A JSON text that is being split into values. */
struct json_text {
	const struct kp_schema *schema; /* may be NULL */
	const uint8_t *start;
	uint8_t *roles;	   /* enum kp_json_role, by offset; NULL without a schema */
	bool hides_keys;   /* the schema may have maps, but the text cannot be parsed to find their keys */
	bool is_described; /* the schema has the name of the member that is being read */
};

static enum kp_json_role role_of(const struct json_text *text, const uint8_t *p)
{
	return text->roles ? text->roles[p - text->start] : 0;
}

/* Whether a text of the schema has the quoted string, such as a name or a member of an enum. */
static bool is_declared(const struct kp_schema *schema, const uint8_t *string, size_t n)
{
	for (const struct kp_source *source = schema ? schema->sources.first : NULL; source; source = source->next)
		if (memmem(source->text, source->n, string - 1, n + 2))
			return true;
	return false;
}

/* Whether a value looks like a member of an enum, such as IN_PROGRESS. */
static bool is_symbol(const uint8_t *p, size_t n, bool any_case)
{
	size_t digits = 0;

	for (size_t i = 0; i < n; i++) {
		if (!isupper(p[i]) && !isdigit(p[i]) && p[i] != '_' && !(any_case && (islower(p[i]) || p[i] == '-')))
			return false;
		digits += isdigit(p[i]) != 0;
	}
	return n > 0 && n <= SYMBOL_MAX && digits <= SYMBOL_DIGITS_MAX && (any_case || isupper(*p));
}

static void add_json_name(struct kp_masker *masker, struct json_text *text, const uint8_t *p, size_t n)
{
	size_t sign = n > 0 && (*p == '@' || *p == '$');
	/* An undeclared name may be a field of the consumer's class, if it looks like one. */
	bool is_map_key = role_of(text, p) == KP_JSON_MAP_KEY || text->hides_keys ||
			  (!masker->keeps_capitals && !is_symbol(p + sign, n - sign, true));

	text->is_described = is_map_key;
	if (is_declared(text->schema, p, n))
		text->is_described = true;
	else if (masker->aliases)
		add(masker, JSON_NAME, p, n);
	else if (is_map_key)
		add(masker, JSON_TEXT, p, n);
	else
		masker->kept_names = true;
}

/* A typed consumer needs its enums. The schema lists them, except for the new member that a fix will add. Where no
 * schema says anything, a word in capitals may be one, but also a surname or a password, so the user must ask for it.
 */
static void add_json_value(struct kp_masker *masker, const struct json_text *text, const uint8_t *p, size_t n)
{
	bool is_unlisted = role_of(text, p) == KP_JSON_UNLISTED;
	bool may_be_enum = (is_unlisted || !text->is_described) && is_symbol(p, n, is_unlisted);

	if (may_be_enum && !masker->aliases && (is_unlisted || masker->keeps_capitals)) {
		masker->kept_unlisted |= is_unlisted;
		return;
	}
	add(masker, JSON_TEXT, p, n);
	masker->has_opaque |= memchr(p, '"', n) != NULL; /* as in JSON that was encoded twice */
	masker->has_undescribed |= !text->is_described;
}

static const uint8_t *add_json_string(struct kp_masker *masker, struct json_text *text, const uint8_t *p,
				      const uint8_t *end)
{
	const uint8_t *start = p, *next;

	while (p < end && *p != '"')
		p += *p == '\\' && end - p > 1 ? 2 : 1;
	if (p == end) {
		add(masker, JSON_TEXT, start, (size_t)(p - start));
		return end;
	}
	for (next = p + 1; next < end && isspace(*next);)
		next++;
	if (next < end && *next == ':')
		add_json_name(masker, text, start, (size_t)(p - start));
	else if (!is_declared(text->schema, start, (size_t)(p - start)))
		add_json_value(masker, text, start, (size_t)(p - start));
	return next;
}

/* Some parsers accept NaN and Infinity, and others fail on them. */
static bool is_literal(const uint8_t *p, size_t n)
{
	static const char *const words[] = {"true", "false", "null", "NaN", "Infinity", "-Infinity"};

	for (size_t i = 0; i < sizeof words / sizeof *words; i++)
		if (n == strlen(words[i]) && memcmp(p, words[i], n) == 0)
			return true;
	return false;
}

static bool may_have_maps(const struct kp_schema *schema)
{
	static const char *const keywords[] = {"\"additionalProperties\"", "\"patternProperties\""};

	for (size_t i = 0; i < sizeof keywords / sizeof *keywords; i++)
		if (is_declared(schema, (const uint8_t *)keywords[i] + 1, strlen(keywords[i]) - 2))
			return true;
	return false;
}

/* Goes by characters and not by the grammar, so that invalid JSON is masked too. */
static void add_json(struct kp_masker *masker, const struct kp_schema *schema, const uint8_t *p, const uint8_t *end)
{
	struct json_text text = {schema, p, schema && p < end ? calloc((size_t)(end - p), 1) : NULL,
				 may_have_maps(schema) && !kp_json_check(p, (size_t)(end - p), NULL), false};

	masker->failed |= schema && p < end && !text.roles;
	if (text.roles)
		kp_json_schema_survey(schema->json, p, (size_t)(end - p), text.roles);
	while (p < end) {
		size_t n = 0;

		while (p + n < end && (!p[n] || !strchr("\"{}[],: \t\r\n", p[n])))
			n++;
		size_t numeric = 0;

		while (numeric < n && p[numeric] && strchr("0123456789+-.eE", p[numeric]))
			numeric++;
		if (!is_literal(p, n) && !(role_of(&text, p) == KP_JSON_UNLISTED && is_symbol(p, n, true))) {
			add(masker, numeric == n ? DIGITS : TEXT, p, n);
			masker->has_opaque |= numeric < n;
		}
		p = n > 0 ? p + n : *p == '"' ? add_json_string(masker, &text, p + 1, end) : p + 1;
	}
	free(text.roles);
}

/* The schema in Kafka Connect's envelope stays with the names, since JsonConverter could not read the record without
 * it. */
static void add_plain_json(struct kp_masker *masker, const struct kp_schema *schema, const uint8_t *p, size_t n)
{
	const uint8_t *kept = p + n;
	size_t size = 0;

	masker->kept_envelopes |= !masker->aliases && kp_json_is_envelope(p, n, &kept, &size);
	add_json(masker, size ? NULL : schema, p, kept);
	add_json(masker, size ? NULL : schema, kept + size, p + n);
}

void kp_mask_add(struct kp_masker *masker, const struct kp_type *type, uint8_t *p, size_t n)
{
	const struct kp_schema *schema = type ? type->schema : NULL;
	size_t start, text;

	if (n == 0 || (!schema && is_literal(p, n)))
		return;
	start = schema ? 0 : kp_json_start(p, n);
	text = kt_utf8_valid(p, n);
	if (schema && !schema->json) {
		add_binary(masker, type, p, n);
	} else if (start < n) {
		add_plain_json(masker, schema, p + start, n - start);
	} else if (text == n) {
		add(masker, TEXT, p, n);
	} else {
		add_opaque(masker, p, p + text);
		add(masker, TEXT, p + text, 1); /* which stays invalid */
		add_opaque(masker, p + text + 1, p + n);
	}
}

void kp_mask_add_header(struct kp_masker *masker, uint8_t *p, size_t n)
{
	if (kt_utf8_valid(p, n) == n)
		kp_mask_add(masker, NULL, p, n);
	else
		add(masker, HEADER, p, n);
}

void kp_mask_add_name(struct kp_masker *masker, uint8_t *p, size_t n)
{
	add(masker, NAME, p, n);
}

/* ---- masking one value ---- */

/* An integer that overflows a common type becomes the smallest that does, so it still fits the wider ones. */
static void mask_digits(uint8_t *p, size_t n, const char *const *overflows)
{
	const char *standin = NULL;
	bool is_zero = true;

	for (; overflows && *overflows; overflows++)
		if (n == strlen(*overflows) && memcmp(p, *overflows, n) >= 0)
			standin = *overflows;
	for (size_t i = 0; i < n; i++)
		is_zero &= p[i] == '0';
	if (standin)
		memcpy(p, standin, n);
	else if (!is_zero)
		memset(p, '1', n);
}

/* The digits before and after the point become 1, unless all are 0. The exponent stays. */
static void mask_number(uint8_t *p, size_t n)
{
	static const char *const positive[] = {"128",
					       "256",
					       "32768",
					       "65536",
					       "2147483648",
					       "4294967296",
					       "9223372036854775808",
					       "18446744073709551616",
					       NULL};
	static const char *const negative[] = {"129", "32769", "2147483649", "9223372036854775809", NULL};
	size_t sign = *p == '-';

	for (size_t at = sign, size; at < n && p[at] != 'e' && p[at] != 'E'; at += size ? size : 1) {
		for (size = 0; at + size < n && isdigit(p[at + size]);)
			size++;
		mask_digits(p + at, size, at > sign ? NULL : sign ? negative : positive);
	}
}

/* Returns how many bytes it has masked. */
static size_t mask_known_form(enum kind kind, uint8_t *p, size_t n)
{
	enum kp_form form = kp_form_of(p, n);
	const char *standin = form == KP_FORM_UUID		? "00000000-0000-4000-8000-000000000000"
			      : form == KP_FORM_DATE		? "2000-01-01"
			      : form == KP_FORM_IMPOSSIBLE_DATE ? "2000-00-00"
								: "";
	size_t i = strlen(standin);

	if (form == KP_FORM_NUMBER || (kind == DIGITS && kp_json_check(p, n, NULL))) {
		mask_number(p, n);
		return n;
	}
	memcpy(p, standin, i);
	for (; i > 0 && i < n && p[i] && strchr("0123456789T :.+-Z", p[i]); i++)
		p[i] = isdigit(p[i]) ? '0' : p[i];
	return i;
}

/* Keeps the length in bytes and in characters. A control character stays one and invalid UTF-8 stays invalid, because
 * either may be the defect. */
static size_t mask_character(enum kind kind, uint8_t *p, size_t n)
{
	static const char *const standins[] = {"x", "\xc3\x97", "\xe2\x9c\x95", "\xf0\x9d\x91\xa5"};
	size_t size = *p < 0xc0 ? 1 : *p < 0xe0 ? 2 : *p < 0xf0 ? 3 : 4;

	if (kind == JSON_TEXT && *p == '\\' && n >= 6 && p[1] == 'u') {
		bool surrogate = (p[2] | 0x20) == 'd' && p[3] >= '8';

		if (memcmp(p + 2, "0000", 4) != 0)
			memcpy(p + 2, !surrogate ? "0078" : (p[3] | 0x20) < 'c' ? "d835" : "dc65", 4);
		return 6;
	}
	if (kind == JSON_TEXT && *p == '\\' && n >= 2)
		return 2;
	if (iscntrl(*p)) {
		*p = *p && !isspace(*p) ? CONTROL_STANDIN : *p;
		return 1;
	}
	if (size > n || kt_utf8_valid(p, size) < size) {
		*p = UINT8_MAX;
		return 1;
	}
	memcpy(p, standins[size - 1], size);
	return size;
}

void kp_mask_bytes(uint8_t *p, size_t n)
{
	bool is_text = kt_utf8_valid(p, n) == n;

	for (size_t at = 0; at < n;)
		if (is_text || isascii(p[at]))
			at += mask_character(TEXT, p + at, n - at);
		else
			p[at++] = UINT8_MAX;
}

/* Masks the character or byte at offset `at`, and returns its size. */
static size_t mask_unit(const struct kp_masked *value, size_t at)
{
	uint8_t *p = value->p + at;

	if (value->kind == TEXT || value->kind == NAME)
		return mask_character(TEXT, p, value->n - at);
	if (value->kind == JSON_TEXT || value->kind == JSON_NAME)
		return mask_character(JSON_TEXT, p, value->n - at);
	if (value->kind == HEADER)
		kp_mask_bytes(p, 1);
	else if (value->kind == DIGITS)
		*p = isdigit(*p) ? '1' : *p;
	else
		*p = value->kind == OPAQUE ? 'x' : value->kind == VARINT ? *p & 0x80 : 0;
	return 1;
}

/* Numbers the names of each length in the order of their appearance. The aliases have a table for each length. */
static size_t alias_of(struct kp_masker *masker, const struct kp_masked *name)
{
	char length[sizeof "18446744073709551615"];
	json_t *table, *alias;

	snprintf(length, sizeof length, "%zu", name->n);
	if (!json_object_get(masker->aliases, length))
		json_object_set_new(masker->aliases, length, json_object());
	table = json_object_get(masker->aliases, length);
	if (!json_object_getn(table, (const char *)name->p, name->n))
		json_object_setn_new_nocheck(table, (const char *)name->p, name->n,
					     json_integer((json_int_t)json_object_size(table)));
	alias = json_object_getn(table, (const char *)name->p, name->n);
	return (size_t)json_integer_value(alias);
}

/* Equal names stay equal and others distinct, because parsers may reject a repeated one, and consumers miss one. */
static void spell_alias(const struct kp_masked *name, size_t alias)
{
	static const char letters[] = "xabcdefghijklmnopqrstuvwyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

	/* A name in another script has no letter to vary. */
	if (!memchr(name->p, 'x', name->n) && kt_utf8_valid(name->p, name->n) == name->n)
		memset(name->p, 'x', name->n);
	for (size_t at = name->n; at-- > 0;) {
		if (name->p[at] == 'x') {
			name->p[at] = (uint8_t)letters[alias % strlen(letters)];
			alias /= strlen(letters);
		}
	}
}

/* Of ISO 8601, such as PT30M. */
static bool is_duration(const uint8_t *p, size_t n)
{
	size_t at = n > 0 && *p == '-';

	if (n < at + 3 || p[at] != 'P' || (!isdigit(p[at + 1]) && !isdigit(p[at + 2])) || isdigit(p[n - 1]))
		return false;
	while (++at < n && p[at] && strchr("0123456789.YMWDTHS", p[at]))
		continue;
	return at == n;
}

/* Consumers parse addresses, times and URLs in JSON strings, so their punctuation stays, and digits stay digits. */
static void mask_keeping_shape(const struct kp_masked *value, size_t at)
{
	static const char *const schemes[] = {"http://", "https://"};

	for (size_t i = 0; at == 0 && i < sizeof schemes / sizeof *schemes; i++)
		if (value->n >= strlen(schemes[i]) && memcmp(value->p, schemes[i], strlen(schemes[i])) == 0)
			at = strlen(schemes[i]);
	for (bool keeps_letters = is_duration(value->p, value->n); at < value->n;) {
		uint8_t c = value->p[at];

		if (isdigit(c))
			value->p[at++] = '1';
		else
			at += keeps_letters || (c && strchr("@.:/+-=", c)) ? 1 : mask_unit(value, at);
	}
}

static void mask_value(struct kp_masker *masker, const struct kp_masked *value)
{
	size_t alias = value->kind == NAME || value->kind == JSON_NAME ? alias_of(masker, value) : 0;
	size_t at = value->kind == TEXT || value->kind == JSON_TEXT || value->kind == DIGITS
			    ? mask_known_form(value->kind, value->p, value->n)
			    : 0;

	if (value->kind == JSON_TEXT && !masker->aliases)
		mask_keeping_shape(value, at);
	else
		while (at < value->n)
			at += mask_unit(value, at);
	if (alias > 0)
		spell_alias(value, alias);
}

/* ---- keeping the verdict ---- */

struct attempt {
	struct kp_masker *masker;
	int64_t checks; /* that are left */
};

static bool unchanged(struct attempt *attempt)
{
	return attempt->checks-- > 0 && attempt->masker->unchanged(attempt->masker->arg);
}

/* Returns whether anything of the original is left. */
static bool mask_units(struct attempt *attempt, const struct kp_masked *value, const uint8_t *original)
{
	bool kept = false;

	for (size_t at = 0, size; at < value->n && attempt->checks > 0; at += size) {
		bool is_text = (value->kind == TEXT || value->kind == JSON_TEXT) && isascii(original[at]);
		const char *other = value->kind == DIGITS ? "095" : is_text ? "aXA01" : "aXA01\xff";

		size = mask_unit(value, at);
		while (!unchanged(attempt)) {
			if (size > 1 || !*other) {
				memcpy(value->p + at, original + at, size);
				kept = true;
				break;
			}
			value->p[at] = (uint8_t)*other++;
		}
	}
	return kept;
}

/* originals has the values' bytes, one after the other. */
static void mask_carefully(struct attempt *attempt, const uint8_t *originals)
{
	struct kp_masker *masker = attempt->masker;
	const struct kp_masked *value, *end = masker->values + masker->n;
	const uint8_t *original = originals;

	for (value = masker->values; value < end; original += value++->n)
		memcpy(value->p, original, value->n);
	for (value = masker->values, original = originals; value < end; original += value++->n) {
		mask_value(masker, value);
		if (unchanged(attempt))
			continue;
		memcpy(value->p, original, value->n);
		masker->kept += mask_units(attempt, value, original);
	}
}

bool kp_mask_apply(struct kp_masker *masker, size_t size)
{
	struct attempt attempt = {masker, (int64_t)(WORK_MAX / (size + CHECK_COST)) + 2};
	size_t total = 0;
	uint8_t *originals;
	bool ok;

	for (size_t i = 0; i < masker->n; i++)
		total += masker->values[i].n;
	ok = (originals = malloc(total + 1)) && !masker->failed;
	for (size_t i = 0, at = 0; ok && i < masker->n; at += masker->values[i++].n) {
		memcpy(originals + at, masker->values[i].p, masker->values[i].n);
		mask_value(masker, &masker->values[i]);
	}
	if (ok && !unchanged(&attempt))
		mask_carefully(&attempt, originals);
	free(originals);
	free(masker->values);
	masker->values = NULL;
	masker->n = masker->capacity = 0;
	masker->failed = false;
	return ok && attempt.checks > 0;
}
