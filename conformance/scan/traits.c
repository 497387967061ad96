/* A record in the topic's format can still stop a consumer, which may need a header or a JSON member of some type. So
 * each part of a record is reduced to *traits*, such as "the header __TypeId__". A trait sets a record apart if all its
 * predecessors have it and the record does not, or the other way round. A size or a time does if it is far outside
 * theirs. That is a hint and no verdict, because the consumer may not care. */
#include "conformance/scan/traits.h"

#include <inttypes.h>
#include <math.h>
#include <sys/param.h>

#include "conformance/inspect/export/mask_payload.h"
#include "lib/payload/form.h"
#include "lib/payload/json.h"

enum { TRAITS_MAX = 5000, TRAIT_SIZE = 160, NAME_SHOWN = 60, DEPTH_MAX = 6, NAMED_MAX = 4, JSON_MAX = 256 << 10 };
enum { BASIC_DEPTH_MAX = 4 };
enum { LARGER_TIMES = 4, LARGER_BYTES = 100, DAY_MS = 86400000 };

enum kind {
	PLAIN,
	VARIANT, /* a record without it has another one, so only a new one is named */
	SIZE,
	BINARY_SIZE, /* which may be fixed, as that of a long */
	TIME,
};

struct cf_trait {
	char text[TRAIT_SIZE], nameless[TRAIT_SIZE];
	enum cf_naming naming; /* that the text needs */
	enum cf_part part;
	enum kind kind;
	bool chooses_type;
	int64_t records, last_record; /* that have it */
	int64_t min, max;
	UT_hash_handle hh;
};

/* The part whose traits are being added. */
struct subject {
	struct cf_traits *traits;
	enum cf_part part;
	const char *name;     /* such as "the key" */
	const char *nameless; /* if that has a name from the record, such as "a header"; otherwise NULL */
	bool is_basic;	      /* for CF_BASIC_NAMES */
	bool chooses_type;
};

static struct cf_trait *find(const struct cf_traits *traits, const char *text)
{
	struct cf_trait *trait;

	HASH_FIND_STR(traits->table, text, trait);
	return trait;
}

/* The trait's text is the subject's name, after "FEATURE in" if there is a feature. */
static void add(const struct subject *subject, enum kind kind, int64_t measure, const char *feature)
{
	struct cf_trait new = {.part = subject->part,
			       .kind = kind,
			       .chooses_type = subject->chooses_type,
			       .min = measure,
			       .max = measure},
			*trait;
	struct cf_traits *traits = subject->traits;
	const char *joint = *feature ? " in " : "";

	snprintf(new.text, sizeof new.text, "%s%s%s", feature, joint, subject->name);
	if (subject->nameless) {
		snprintf(new.nameless, sizeof new.nameless, "%s%s%s", feature, joint, subject->nameless);
		new.naming = subject->is_basic ? CF_BASIC_NAMES : CF_ALL_NAMES;
	}
	trait = find(traits, new.text);
	if (!trait) {
		trait = HASH_COUNT(traits->table) < TRAITS_MAX ? malloc(sizeof *trait) : NULL;
		traits->is_partial |= !trait;
		if (!trait)
			return;
		*trait = new;
		HASH_ADD_STR(traits->table, text, trait);
	}
	trait->records += trait->last_record != traits->records;
	trait->last_record = traits->records;
	trait->min = MIN(trait->min, measure);
	trait->max = MAX(trait->max, measure);
}

/* For a trait without names from the record. */
__attribute__((format(printf, 4, 5))) static void add_fact(const struct subject *subject, enum kind kind,
							   int64_t measure, const char *format, ...)
{
	char text[TRAIT_SIZE];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof text, format, arguments);
	va_end(arguments);
	add(&(struct subject){.traits = subject->traits, .part = subject->part, .name = text}, kind, measure, "");
}

void cf_traits_fini(struct cf_traits *traits)
{
	struct cf_trait *trait = traits->table;

	HASH_CLEAR(hh, traits->table);
	for (struct cf_trait *next; trait; trait = next) {
		next = trait->hh.next;
		free(trait);
	}
}

/* ---- the traits of a record ---- */

static const char *form_of_number(double number)
{
	if (fabs(number) > (double)INT64_MAX)
		return "a number beyond 64 bits";
	if (number != floor(number))
		return "a fraction";
	if (number > INT32_MAX || number < INT32_MIN)
		return "a number beyond 32 bits";
	return number < 0 ? "a negative number" : number == 0 ? "zero" : NULL;
}

static void add_text(const struct subject *subject, const void *p, size_t n)
{
	enum kp_form form = kp_form_of(p, n);

	if (form != KP_FORM_OTHER)
		add(subject, PLAIN, 0, kp_form_names[form]);
}

/* The subject is the whole key, value or header. It is basic if its members are. */
static void add_json(const struct subject *subject, json_t *json, const char *path, int depth)
{
	static const char *const types[] = {
		[JSON_OBJECT] = "an object", [JSON_ARRAY] = "an array", [JSON_STRING] = "a string",
		[JSON_INTEGER] = "a number", [JSON_REAL] = "a number",	[JSON_TRUE] = "a boolean",
		[JSON_FALSE] = "a boolean",  [JSON_NULL] = "null",
	};
	char path_name[TRAIT_SIZE], inner[TRAIT_SIZE];
	struct subject place = *subject;
	const char *name;
	json_t *member;
	size_t i;

	if (subject->part == CF_PART_VALUE)
		snprintf(path_name, sizeof path_name, "the member \"%.100s\"", path);
	else
		snprintf(path_name, sizeof path_name, "the member \"%.60s\" of %.80s", path, subject->name);
	if (depth > 0) {
		place.name = path_name;
		place.nameless = subject->part == CF_PART_VALUE ? "a member"
				 : subject->part == CF_PART_KEY ? "a member of the key"
								: "a member of a header";
	}
	place.is_basic &= depth <= BASIC_DEPTH_MAX && !strstr(path, "[]");
	add(&place, depth ? PLAIN : VARIANT, 0, types[json_typeof(json)]);
	place.is_basic = false;
	if (json_is_number(json) && form_of_number(json_number_value(json)))
		add(&place, VARIANT, 0, form_of_number(json_number_value(json)));
	if (json_is_string(json)) {
		add_text(&place, json_string_value(json), json_string_length(json));
		add(&place, SIZE, (int64_t)json_string_length(json), "");
	}
	if (depth == DEPTH_MAX)
		return;
	snprintf(inner, sizeof inner, "%.100s[]", path);
	json_array_foreach (json, i, member)
		add_json(subject, member, inner, depth + 1);
	json_object_foreach (json, name, member) {
		snprintf(inner, sizeof inner, "%.90s%s%.60s", path, *path ? "." : "", name);
		add_json(subject, member, inner, depth + 1);
	}
}

/* The data of a key, a value or a header. */
static void add_data(const struct subject *subject, const uint8_t *p, size_t n)
{
	size_t start = kp_json_start(p, n);
	bool is_binary = n > 0 && start == n && !kp_is_text(p, n);

	add(subject, is_binary ? BINARY_SIZE : SIZE, (int64_t)n, "");
	if (is_binary) {
		add(subject, VARIANT, 0, "binary data");
	} else if (start == n) {
		add(subject, VARIANT, 0, "plain text");
		add_text(subject, p, n);
	} else if (!kp_json_check(p, n, NULL)) {
		add(subject, VARIANT, 0, "malformed JSON");
		subject->traits->has_no_members[subject->part] = subject->part != CF_PART_HEADERS;
	} else {
		json_t *json = n > JSON_MAX
				       ? NULL
				       : json_loadb((const char *)p, n,
						    JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, NULL);

		if (json)
			add_json(subject, json, "", 0);
		else
			add(subject, VARIANT, 0, "JSON that is too large or too unusual to compare");
		subject->traits->is_partial |= !json;
		json_decref(json);
	}
}

static void add_payload(struct cf_traits *traits, const struct cf_payloads *payloads, const struct cf_record *record,
			bool is_key)
{
	struct subject subject = {.traits = traits,
				  .part = is_key ? CF_PART_KEY : CF_PART_VALUE,
				  .name = is_key ? "the key" : "the value"};
	struct kp_result result;
	struct kp_part part = cf_payloads_resolve(payloads, record, is_key, &result);
	char id[KP_ID_TEXT_SIZE];

	/* The first bytes of a long can pass for a schema id. */
	if (!result.type.schema && payloads->census[is_key].size == sizeof(int64_t) && part.data.n == sizeof(int64_t))
		result = (struct kp_result){0};
	subject.is_basic = !is_key && part.data.n > 0 && *part.data.p == '{' && !result.type.schema;
	add_fact(&subject, VARIANT, 0, "a %s%s", part.data.n < 0 ? "null " : "", kp_part_name(&part));
	traits->has_no_members[subject.part] = part.data.n < 0;
	if (result.tagged)
		add_fact(&subject, PLAIN, 0, "the schema id %s in %s", kp_id_text(&result.id, id), subject.name);
	if (result.type.schema && !result.type.schema->json) {
		json_t *json = cf_payloads_decode(payloads, record, is_key);

		add(&subject, SIZE, part.data.n, "");
		if (json)
			add_json(&subject, json, "", 0);
		json_decref(json);
	} else if (part.data.n >= 0) {
		add_data(&subject, part.data.p + result.payload_at, (size_t)part.data.n - result.payload_at);
	}
}

static void add_header(struct cf_traits *traits, const struct kw_header *header)
{
	char name[sizeof "the header " + NAME_SHOWN], text[TRAIT_SIZE];
	struct subject subject = {.traits = traits, .part = CF_PART_HEADERS, .name = text};
	struct kw_bytes value = header->value;
	const struct cf_trait *before;

	snprintf(name, sizeof name, "the header %.*s", MIN(header->key.n, NAME_SHOWN), header->key.s);
	before = find(traits, name);
	if (before && before->last_record == traits->records) {
		snprintf(text, sizeof text, "%s more than once", name);
		subject.nameless = "a header more than once";
		add(&subject, PLAIN, 0, "");
	}
	subject.is_basic = true;
	subject.chooses_type = cf_header_chooses_type(header->key);
	if (subject.chooses_type && value.n > 0 && kp_is_text(value.p, (size_t)value.n)) {
		snprintf(text, sizeof text, "%s=%.*s", name, value.n, (const char *)value.p);
		subject.nameless = "another value in a type header";
		add(&subject, VARIANT, 0, "");
	}
	subject.name = name;
	subject.nameless = subject.chooses_type ? "a type header" : "a header";
	add(&subject, PLAIN, 0, "");
	subject = (struct subject){
		.traits = traits, .part = CF_PART_HEADERS, .name = name + strlen("the "), .nameless = "a header"};
	if (value.n < 0)
		add(&subject, VARIANT, 0, "null");
	else
		add_data(&subject, value.p, (size_t)value.n);
}

void cf_traits_add(struct cf_traits *traits, const struct cf_payloads *payloads, const struct cf_record *record,
		   const struct kw_entry *batch)
{
	struct subject time = {.traits = traits, .part = CF_PART_TIMESTAMP},
		       whole = {.traits = traits, .part = CF_PART_BATCH};
	const struct kw_item *item = record->item;

	traits->records++;
	add_fact(&whole, SIZE, (int64_t)batch->size, "its batch");
	add_fact(&whole, VARIANT, 0, "a batch with the codec %s", kw_codec_name(kw_entry_codec(batch)));
	add_fact(&whole, VARIANT, 0, "a batch of magic %d", batch->magic);
	if (batch->magic == 2) {
		add_fact(&whole, VARIANT, 0, "a batch with the producer id %" PRId64,
			 (int64_t)kw_rd64(batch->p + KW_B_PRODUCER_ID));
		add_fact(&whole, VARIANT, 0, "a batch %s a transaction",
			 kw_rd16(batch->p + KW_B_ATTRIBUTES) & KW_A_TRANSACTIONAL ? "in" : "outside");
	}
	add_fact(&time, TIME, item->timestamp, "a timestamp");
	add_fact(&time, VARIANT, 0, "the timestamp type %s",
		 item->timestampType == KW_LOG_APPEND_TIME ? "LogAppendTime" : "CreateTime");
	for (int32_t i = 0; item->headers && i < item->nheaders; i++)
		add_header(traits, &item->headers[i]);
	add_payload(traits, payloads, record, true);
	add_payload(traits, payloads, record, false);
}

/* ---- differences ---- */

struct comparison {
	struct cf_contrast contrast;
	enum cf_naming naming;
	int named;
};

static const char *text_of(struct comparison *it, const struct cf_trait *trait)
{
	it->contrast.hides_names |= trait->naming > it->naming;
	return trait->naming > it->naming ? trait->nameless : trait->text;
}

static void name_difference(struct comparison *it, const struct cf_trait *trait, const char *verb, const char *text)
{
	char *end = strchr(it->contrast.text, '\0');
	size_t room = sizeof it->contrast.text - strlen(it->contrast.text);
	char phrase[3 * TRAIT_SIZE];

	it->contrast.of_type |= trait->chooses_type;
	it->contrast.basic_names += trait->naming == CF_BASIC_NAMES;
	snprintf(phrase, sizeof phrase, "%s %s", verb, text);
	/* Without their names, traits look alike. */
	if (trait->naming > it->naming && strstr(it->contrast.text, phrase))
		return;
	if (it->named < NAMED_MAX)
		snprintf(end, room, "%s%s", *it->contrast.text ? ", " : "", phrase);
	else if (it->named == NAMED_MAX)
		snprintf(end, room, ", ...");
	it->named++;
}

static void compare_measure(struct comparison *it, const struct cf_trait *own, const struct cf_trait *usual)
{
	bool is_fixed = usual->kind == BINARY_SIZE && usual->min == usual->max;
	char text[2 * TRAIT_SIZE], time[CF_TIME_SIZE];

	if (own->kind == TIME) {
		int64_t nearest = MIN(MAX(own->max, usual->min), usual->max);

		if (fabs((double)own->max - (double)nearest) <= DAY_MS + ((double)usual->max - (double)usual->min))
			return;
		snprintf(text, sizeof text, "a timestamp long %s %s", own->max < nearest ? "before" : "after",
			 cf_timestamp_text(nearest, time));
	} else {
		if (is_fixed ? own->max == usual->max : own->max <= LARGER_TIMES * usual->max + LARGER_BYTES)
			return;
		snprintf(text, sizeof text, "%" PRId64 " bytes in %s instead of %s%" PRId64, own->max, text_of(it, own),
			 is_fixed ? "" : "at most ", usual->max);
	}
	name_difference(it, own, "has", text);
}

static bool is_measure(const struct cf_trait *trait)
{
	return trait->kind != PLAIN && trait->kind != VARIANT;
}

/* Only complete traits show that something is absent. */
static bool lacks(const struct cf_traits *traits, const struct cf_trait *trait)
{
	return (!traits->is_partial || trait->kind == VARIANT || trait->chooses_type) && !find(traits, trait->text);
}

struct cf_contrast cf_traits_compare(const struct cf_traits *record, const struct cf_traits *predecessors,
				     enum cf_part part, enum cf_naming naming)
{
	struct comparison it = {.naming = naming};

	for (const struct cf_trait *usual = predecessors->table; usual; usual = usual->hh.next)
		if (usual->part == part && usual->kind == PLAIN && usual->records == predecessors->records &&
		    lacks(record, usual) && !record->has_no_members[part])
			name_difference(&it, usual, "lacks", text_of(&it, usual));
	it.named = 0;
	for (const struct cf_trait *own = record->table; own; own = own->hh.next) {
		const struct cf_trait *usual = find(predecessors, own->text);

		if (own->part == part && is_measure(own) && usual)
			compare_measure(&it, own, usual);
		else if (own->part == part && !is_measure(own) && lacks(predecessors, own))
			name_difference(&it, own, "has", text_of(&it, own));
	}
	return it.contrast;
}
