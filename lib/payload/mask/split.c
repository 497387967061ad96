/* Finds the sites of the values in a record's parts. */
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "lib/payload/form.h"
#include "lib/payload/json.h"
#include "lib/payload/mask/mask.h"
#include "lib/text/array.h"
#include "lib/wire/varint.h"

/* Longer words, and those with more digits, are rather identifiers than members of an enum. */
enum { SYMBOL_MAX = 40, SYMBOL_DIGITS_MAX = 2 };

static const struct kp_usage as_text = {.is_text = true};

static void add_site(struct kp_masker *masker, struct kp_site site)
{
	if (KT_RESERVE(masker->sites, masker->capacity, masker->nsites + 1))
		masker->sites[masker->nsites++] = site;
	else
		masker->lacks_memory = true;
}

/* Adds a site that holds `text`. Returns the value, or NULL if it is empty or there is no memory. */
static struct kp_value *add_encoded(struct kp_masker *masker, struct kp_site site, const void *text, size_t n,
				    struct kp_usage usage)
{
	site.value = n > 0 ? kp_values_add(&masker->values, text, n, usage) : NULL;
	if (site.value)
		add_site(masker, site);
	return site.value;
}

static struct kp_value *add(struct kp_masker *masker, const uint8_t *p, size_t n, struct kp_usage usage)
{
	return add_encoded(masker, (struct kp_site){KP_AS_IS, (uint8_t *)p, .n = n}, p, n, usage);
}

/* The value stays wherever it is, so that its sites stay equal. The user is shown it, unless a schema does that. */
static void publish(struct kp_masker *masker, struct kp_value *value, enum kp_unmasked kind, bool is_in_schema)
{
	if (!value)
		return;
	value->is_public = true;
	if (!is_in_schema)
		kp_mask_note_unmasked(masker, kind, value->text, value->n);
}

void kp_mask_add_text(struct kp_masker *masker, uint8_t *p, size_t n)
{
	add(masker, p, n, as_text);
}

void kp_mask_add_opaque(struct kp_masker *masker, uint8_t *p, size_t n)
{
	add(masker, p, n, (struct kp_usage){.is_opaque = true});
}

/* ---- Avro and Protobuf ---- */

struct collector {
	struct kp_visitor visitor;
	struct kp_masker *masker;
	const uint8_t *reached;
	const uint8_t *out_of_range; /* an Avro number that its logical type rejects, or NULL */
	int kept_enums;
};

/* Adds what has not been added of the bytes from p to end. */
static void add_unparsed(const struct collector *collector, const uint8_t *p, const uint8_t *end)
{
	p = MAX(p, collector->reached);
	kp_mask_add_opaque(collector->masker, (uint8_t *)p, (size_t)(end - p));
	collector->masker->has_opaque |= p < end;
}

static struct kp_value *add_integer(struct kp_masker *masker, const struct kp_event *event)
{
	struct kp_site site = {KP_AS_FIXED_INT, (uint8_t *)event->p, .n = event->n};
	uint64_t integer = (uint64_t)event->integer, bits = 0;
	bool is_negative = event->integer < 0 && !event->is_unsigned;
	char text[sizeof "-18446744073709551615"];
	struct kp_value *value;

	if (event->kind != KP_FIXED_INT) {
		kw_get_leb128(event->p, event->p + event->n, KW_VARLONG_MAX, &bits);
		site.encoding = bits > 0 && (bits >> 1 ^ -(bits & 1)) == integer ? KP_AS_ZIGZAG : KP_AS_VARINT;
	}
	/* Parsers drop the upper bits of a 32-bit field. */
	if (site.encoding == KP_AS_VARINT && bits != integer) {
		integer = bits;
		is_negative = false;
	}
	snprintf(text, sizeof text, "%s%" PRIu64, is_negative ? "-" : "", is_negative ? -integer : integer);
	value = add_encoded(masker, site, text, strlen(text), as_text);
	if (value && site.encoding != KP_AS_FIXED_INT && site.n < KW_VARLONG_MAX)
		value->largest = MIN(value->largest,
				     (UINT64_C(1) << (7 * site.n - (site.encoding == KP_AS_ZIGZAG))) - !is_negative);
	return value;
}

static void add_real(struct kp_masker *masker, const struct kp_event *event)
{
	const char *bytes = (const char *)&event->real;
	size_t ordinal = (size_t)json_integer_value(json_object_getn(masker->reals, bytes, sizeof event->real));

	if (!masker->reals)
		masker->reals = json_object();
	if (!ordinal) {
		ordinal = json_object_size(masker->reals) + 1;
		masker->lacks_memory |= json_object_setn_new_nocheck(masker->reals, bytes, sizeof event->real,
								     json_integer((json_int_t)ordinal)) != 0;
	}
	add_site(masker, (struct kp_site){KP_AS_REAL, (uint8_t *)event->p, event->n, .ordinal = ordinal});
}

/* A fix may add the member of an enum that the schema lacks. Many or large numbers are rather data of another type. */
static bool keeps_enum(struct collector *collector, const struct kp_event *event)
{
	return event->is_enum && collector->masker->names != KP_NO_NAMES && event->n == 1 &&
	       collector->kept_enums++ < KP_MAX_SKIMS;
}

static void collect(struct kp_visitor *visitor, const struct kp_event *event)
{
	struct collector *collector = (struct collector *)visitor;
	struct kp_masker *masker = collector->masker;

	if (!event->p || (event->kind == KP_BOOLEAN && *event->p <= 1))
		return;
	if (event->kind == KP_UNPARSED)
		add_unparsed(collector, event->p, event->p + event->n);
	else if (event->kind == KP_STRING || event->kind == KP_MAP_KEY)
		add(masker, event->p, event->n, as_text);
	else if (event->kind == KP_BYTES || event->kind == KP_BOOLEAN)
		add(masker, event->p, event->n, (struct kp_usage){0});
	else if (event->kind == KP_REAL)
		add_real(masker, event);
	else if (event->kind == KP_VARINT && event->p == collector->out_of_range)
		publish(masker, add_integer(masker, event), KP_UNMASKED_VALUES, false);
	else if (!keeps_enum(collector, event))
		add_integer(masker, event);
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
		add_unparsed(&collector, p + fault.at, p + n);
}

/* ---- JSON ---- */

/* A JSON text that is being split into values. */
struct json_text {
	struct kp_masker *masker;
	const struct kp_schema *schema; /* may be NULL */
	const uint8_t *start;
	uint8_t *roles;		 /* enum kp_json_role, by offset; NULL without a schema */
	const uint8_t *envelope; /* the schema in Kafka Connect's envelope, if it stays */
	size_t envelope_size;
	size_t first_site;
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

static struct kp_value *add_string(const struct json_text *text, struct kp_lexeme string)
{
	struct kp_site site = {KP_AS_JSON_STRING, (uint8_t *)string.p, .n = string.n};
	struct kp_usage usage = {.is_text = true, .keeps_shape = text->masker->names != KP_NO_NAMES};
	struct kp_value *value;
	uint8_t *unescaped;

	if (!memchr(string.p, '\\', string.n))
		return add(text->masker, string.p, string.n, usage);
	usage.has_escapes = true;
	unescaped = malloc(string.n);
	text->masker->lacks_memory |= !unescaped;
	value = add_encoded(text->masker, site, unescaped, unescaped ? kp_site_unescape(site.p, site.n, unescaped) : 0,
			    usage);
	free(unescaped);
	return value;
}

static bool is_in_envelope(const struct json_text *text, struct kp_lexeme name)
{
	return text->envelope && (memmem(text->envelope, text->envelope_size, name.p - 1, name.n + 2) ||
				  memmem("\"schema\"payload\"", strlen("\"schema\"payload\""), name.p - 1, name.n + 2));
}

/* Returns whether the name stays. */
static bool keeps_name(struct json_text *text, struct kp_lexeme name, bool is_field)
{
	struct kp_masker *masker = text->masker;
	size_t sign = name.n > 0 && (*name.p == '@' || *name.p == '$');

	text->is_described = true;
	if (is_declared(text->schema, name.p, name.n))
		return true;
	if (role_of(text, name.p) == KP_JSON_MAP_KEY || text->hides_keys || masker->names == KP_NO_NAMES)
		return false;
	text->is_described = false;
	if (is_in_envelope(text, name))
		return true;
	/* A name such as an email address is data, however many records have it. */
	if (is_field && is_symbol(name.p + sign, name.n - sign, true))
		return masker->kept_fields = true;
	*(masker->names == KP_ALL_NAMES ? &masker->kept_names : &masker->masked_names) = true;
	return masker->names == KP_ALL_NAMES;
}

/* A typed consumer needs its enums. The schema lists them, except for the new member that a fix will add. Where no
 * schema says anything, a word in capitals may be one, but also a surname or a password, so the user must ask for it.
 */
static bool keeps_string(const struct json_text *text, struct kp_lexeme string)
{
	struct kp_masker *masker = text->masker;

	if (is_declared(text->schema, string.p, string.n))
		return true;
	if (masker->names != KP_NO_NAMES && role_of(text, string.p) == KP_JSON_UNLISTED &&
	    is_symbol(string.p, string.n, true))
		return masker->kept_unlisted = true;
	if (masker->names == KP_ALL_NAMES && !text->is_described && is_symbol(string.p, string.n, false))
		return true;
	masker->has_opaque |= memchr(string.p, '"', string.n) != NULL; /* as in JSON that was encoded twice */
	masker->has_undescribed |= !text->is_described;
	return false;
}

/* The exponent stays. So do the zeros at the end of a fraction, because 1.50 equals 1.5. */
static struct kp_value *add_number(struct kp_masker *masker, struct kp_lexeme number)
{
	size_t n = 0;

	if (!kp_json_check(number.p, number.n, NULL))
		return add(masker, number.p, number.n, (struct kp_usage){.is_text = true, .keeps_shape = true});
	while (n < number.n && tolower(number.p[n]) != 'e')
		n++;
	while (memchr(number.p, '.', n) && (number.p[n - 1] == '0' || number.p[n - 1] == '.'))
		n--;
	return add(masker, number.p, n, as_text);
}

static void add_lexeme(struct json_text *text, struct kp_lexeme lexeme, bool is_field)
{
	struct kp_value *value = NULL;
	bool stays = false;

	if (lexeme.kind == KP_LEX_NAME || lexeme.kind == KP_LEX_STRING) {
		value = add_string(text, lexeme);
		stays = lexeme.kind == KP_LEX_NAME ? keeps_name(text, lexeme, is_field) : keeps_string(text, lexeme);
	} else if (lexeme.kind == KP_LEX_CUT_STRING) {
		add_string(text, lexeme);
	} else if (lexeme.kind == KP_LEX_NUMBER) {
		value = add_number(text->masker, lexeme);
		stays = role_of(text, lexeme.p) == KP_JSON_UNLISTED && is_symbol(lexeme.p, lexeme.n, true);
	} else if (lexeme.kind == KP_LEX_OTHER) {
		add(text->masker, lexeme.p, lexeme.n, as_text);
		text->masker->has_opaque = true;
	}
	if (stays)
		publish(text->masker, value, lexeme.kind == KP_LEX_NAME ? KP_UNMASKED_NAMES : KP_UNMASKED_VALUES,
			lexeme.kind != KP_LEX_NUMBER && is_declared(text->schema, lexeme.p, lexeme.n));
}

static int by_address(const void *p, const void *site)
{
	const uint8_t *a = p, *b = ((const struct kp_site *)site)->p;

	return (a > b) - (a < b);
}

/* The site of a number with an exponent is only a part of what the assertion is about. */
static void add_condition(void *arg, const uint8_t *p, size_t n, struct kp_assertion assertion)
{
	const struct json_text *text = arg;
	struct kp_masker *masker = text->masker;
	const struct kp_site *site = bsearch(p, masker->sites + text->first_site, masker->nsites - text->first_site,
					     sizeof *site, by_address);

	if (site && !(assertion.is_of_number && (memchr(p, 'e', n) || memchr(p, 'E', n))))
		kp_values_require(&masker->values, site->value, assertion);
}

static bool may_have_maps(const struct kp_schema *schema)
{
	static const char *const keywords[] = {"\"additionalProperties\"", "\"patternProperties\""};

	for (size_t i = 0; i < sizeof keywords / sizeof *keywords; i++)
		if (is_declared(schema, (const uint8_t *)keywords[i] + 1, strlen(keywords[i]) - 2))
			return true;
	return false;
}

/* The schema in Kafka Connect's envelope stays with the names, since JsonConverter could not read the record without
 * it. */
static void add_json(struct kp_masker *masker, struct kp_part_id part, const struct kp_schema *schema, const uint8_t *p,
		     size_t n)
{
	struct json_text text = {.masker = masker, .schema = schema, .start = p, .first_site = masker->nsites};
	struct kp_field_walk walk = kp_fields_walk(&masker->fields, part);
	struct kp_lexeme lexeme;

	if (masker->names != KP_NO_NAMES && kp_json_is_envelope(p, n, &text.envelope, &text.envelope_size)) {
		masker->kept_envelopes = true;
		kp_mask_note_unmasked(masker, KP_UNMASKED_VALUES, text.envelope, text.envelope_size);
		text.schema = NULL;
	}
	text.hides_keys = may_have_maps(text.schema) && !kp_json_check(p, n, NULL);
	text.roles = text.schema ? calloc(n, 1) : NULL;
	masker->lacks_memory |= text.schema && !text.roles;
	if (text.roles)
		kp_json_schema_survey(text.schema->json, p, n, text.roles);
	for (const uint8_t *next = p; (lexeme = kp_lex(&next, p + n)).kind != KP_LEX_END;) {
		bool is_field = kp_fields_step(&walk, lexeme);

		if (!text.envelope || lexeme.p < text.envelope || lexeme.p >= text.envelope + text.envelope_size)
			add_lexeme(&text, lexeme, is_field);
	}
	if (schema && !masker->is_writing && masker->nsites > text.first_site)
		kp_json_schema_list_assertions(schema->json, p, n, add_condition, &text);
	free(text.roles);
}

static bool is_literal(const uint8_t *p, size_t n)
{
	struct kp_lexeme lexeme = kp_lex(&(const uint8_t *){p}, p + n);

	return lexeme.kind == KP_LEX_LITERAL && lexeme.n == n;
}

void kp_mask_add(struct kp_masker *masker, struct kp_part_id part, const struct kp_type *type, uint8_t *p, size_t n)
{
	const struct kp_schema *schema = type ? type->schema : NULL;
	size_t start;

	if (n == 0 || (!schema && is_literal(p, n)))
		return;
	start = schema ? 0 : kp_json_start(p, n);
	if (schema && !schema->json) {
		add_binary(masker, type, p, n);
	} else if (start < n) {
		add_json(masker, part, schema, p + start, n - start);
	} else if (kt_utf8_valid(p, n) == n) {
		kp_mask_add_text(masker, p, n);
	} else {
		kp_mask_add_opaque(masker, p, n);
		masker->has_opaque = true;
	}
}
