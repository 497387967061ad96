/* Reading and comparing the tokens of a tape. */
#include "lib/payload/json.h"

#include <stdlib.h>

enum { SURROGATE_HIGH = 0xd800, SURROGATE_LOW = 0xdc00, SURROGATE_MASK = 0xfc00, FEW = 16, NAME_SHOWN = 64 };

/* ---- strings ---- */

/* Yields the bytes of a string with its escapes decoded. */
struct reader {
	const uint8_t *p, *end;
	char pending[4];
	int next, n;
};

static struct reader reader_of(const struct kp_token *token)
{
	return (struct reader){.p = token->p, .end = token->p + token->n};
}

static uint32_t hex4(const uint8_t *p)
{
	uint32_t value = 0;

	for (int i = 0; i < 4; i++)
		value = value << 4 | (uint32_t)(p[i] <= '9' ? p[i] - '0' : (p[i] | 0x20) - 'a' + 10);
	return value;
}

static uint32_t read_escape(struct reader *reader)
{
	static const char letters[] = "\"\\/bfnrt", values[] = "\"\\/\b\f\n\r\t";
	const uint8_t *p = reader->p;
	uint32_t c;

	reader->p += p[1] == 'u' ? 6 : 2;
	if (p[1] != 'u')
		return (uint32_t)values[strchr(letters, p[1]) - letters];
	c = hex4(p + 2);
	p = reader->p;
	if ((c & SURROGATE_MASK) != SURROGATE_HIGH || reader->end - p < 6 || p[0] != '\\' || p[1] != 'u' ||
	    (hex4(p + 2) & SURROGATE_MASK) != SURROGATE_LOW)
		return c;
	reader->p += 6;
	return 0x10000 + ((c - SURROGATE_HIGH) << 10) + (hex4(p + 2) - SURROGATE_LOW);
}

/* -1 at the end. */
static inline int read_byte(struct reader *reader)
{
	if (reader->next == reader->n) {
		if (reader->p == reader->end || *reader->p != '\\')
			return reader->p == reader->end ? -1 : *reader->p++;
		reader->n = (int)(kt_utf8_put(reader->pending, read_escape(reader)) - reader->pending);
		reader->next = 0;
	}
	return (uint8_t)reader->pending[reader->next++];
}

size_t kp_json_decode(const struct kp_token *token, uint8_t *out)
{
	struct reader reader = reader_of(token);
	size_t n = 0;

	for (int c; (c = read_byte(&reader)) >= 0;)
		out[n++] = (uint8_t)c;
	return n;
}

char *kp_json_text(const struct kp_token *token, struct kw_arena *arena)
{
	uint8_t *text = kp_json_is(token, KP_JSON_STRING) ? kw_alloc(arena, token->n + 1) : NULL;

	if (text)
		kp_json_decode(token, text);
	return (char *)text;
}

bool kp_json_text_is(const struct kp_token *token, const char *text)
{
	if (!kp_json_is(token, KP_JSON_STRING))
		return false;
	struct reader reader = reader_of(token);

	while (*text)
		if (read_byte(&reader) != (uint8_t)*text++)
			return false;
	return read_byte(&reader) < 0;
}

static bool strings_equal(const struct kp_token *a, const struct kp_token *b)
{
	if (a->plain && b->plain)
		return a->n == b->n && memcmp(a->p, b->p, a->n) == 0;
	struct reader x = reader_of(a), y = reader_of(b);

	for (int c; (c = read_byte(&x)) == read_byte(&y);)
		if (c < 0)
			return true;
	return false;
}

const char *kp_json_hazard(const uint8_t *p, size_t n, size_t *at)
{
	enum { PORTABLE_DEPTH = 1000 };
	struct reader reader = {.p = p, .end = p + n};
	bool in_string = false;
	int depth = 0;

	if ((n <= 2 * PORTABLE_DEPTH && !memchr(p, '\\', n)) || !kp_json_check(p, n, NULL))
		return NULL;
	while (reader.p < reader.end) {
		uint8_t c = *reader.p;

		*at = (size_t)(reader.p - p);
		if (c == '\\' && (read_escape(&reader) & ~0x7ffU) == SURROGATE_HIGH)
			return "an unpaired surrogate";
		reader.p += c != '\\';
		in_string ^= c == '"';
		depth += in_string ? 0 : (c == '[' || c == '{') - (c == ']' || c == '}');
		if (depth > PORTABLE_DEPTH)
			return "more than 1000 levels of nesting";
	}
	return NULL;
}

bool kp_json_check_portable(const uint8_t *p, size_t n, struct kp_fault *fault)
{
	size_t at;
	const char *hazard = kp_json_hazard(p, n, &at);
	struct kp_tape tape;

	if (!hazard)
		return true;
	if (kp_json_parse(p, n, &tape, fault)) {
		const struct kp_token *token = tape.v;

		while (token + 1 < tape.v + tape.n && token[1].p <= p + at)
			token++;
		kp_fail(fault, NULL, at, "the JSON text has %s, which some parsers reject", hazard);
		kp_json_path(tape.v, token, fault->path, sizeof fault->path);
		fault->cause = KP_POLICY;
	}
	kp_tape_fini(&tape);
	return false;
}

/* ---- containers ---- */

size_t kp_json_size(const struct kp_token *token)
{
	struct reader reader = reader_of(token);
	size_t n = 0;

	if (token->type == KP_JSON_STRING)
		for (int c; (c = read_byte(&reader)) >= 0;)
			n += (c & 0xc0) != 0x80;
	KP_EACH_ITEM (child, token)
		n++;
	return token->type == KP_JSON_OBJECT ? n / 2 : n;
}

const struct kp_token *kp_json_member(const struct kp_token *object, const char *name)
{
	const struct kp_token *value = NULL;

	if (kp_json_is(object, KP_JSON_OBJECT))
		KP_EACH_MEMBER (member, object)
			if (kp_json_text_is(member, name))
				value = member + 1;
	return value;
}

static size_t put_name(const struct kp_token *name, bool first, char *out, size_t size)
{
	struct reader reader = reader_of(name);
	size_t n = 0;

	if (!first && size > 1)
		out[n++] = '.';
	for (int c; n + 1 < size && n < NAME_SHOWN && (c = read_byte(&reader)) >= 0;)
		out[n++] = (char)(c ? c : '?');
	out[n] = '\0';
	return n;
}

void kp_json_path(const struct kp_token *root, const struct kp_token *token, char *out, size_t size)
{
	size_t n = 0;

	*out = '\0';
	while (root < token && n + 1 < size) {
		const struct kp_token *child = root + 1;
		size_t index = 0;

		if (root->type == KP_JSON_OBJECT) {
			while (child < token && kp_json_end(child + 1) <= token)
				child = kp_json_end(child + 1);
			n += put_name(child++, n == 0, out + n, size - n);
		} else {
			for (; kp_json_end(child) <= token; child += child->span)
				index++;
			n += (size_t)snprintf(out + n, size - n, "[%zu]", index);
		}
		root = child;
	}
	kt_clean(out);
}

/* ---- equality ---- */

static bool has_members_of(const struct kp_token *object, const struct kp_token *other, int64_t *steps)
{
	KP_EACH_MEMBER (wanted, other) {
		const struct kp_token *value = NULL;

		KP_EACH_MEMBER (name, object)
			if (kp_json_equal(name, wanted, steps))
				value = name + 1;
		if (!value || !kp_json_equal(value, wanted + 1, steps))
			return false;
	}
	return true;
}

/* Equal sizes do not imply this if a name is repeated. */
static bool has_names_of(const struct kp_token *object, const struct kp_token *other, int64_t *steps)
{
	KP_EACH_MEMBER (wanted, other) {
		const struct kp_token *name = object + 1;

		while (name < kp_json_end(object) && !kp_json_equal(name, wanted, steps))
			name = kp_json_end(name + 1);
		if (name == kp_json_end(object))
			return false;
	}
	return true;
}

bool kp_json_equal(const struct kp_token *a, const struct kp_token *b, int64_t *steps)
{
	const struct kp_token *other = b + 1;
	struct kp_number x, y;

	*steps -= 1 + (a->type < KP_JSON_ARRAY ? a->n / FEW : 0);
	if (*steps < 0 || a->type != b->type || a->span != b->span)
		return false;
	switch (a->type) {
	case KP_JSON_STRING:
		return strings_equal(a, b);
	case KP_JSON_NUMBER:
		x = kp_number_of(a);
		y = kp_number_of(b);
		return kp_number_compare(&x, &y) == 0;
	case KP_JSON_ARRAY:
		KP_EACH_ITEM (item, a) {
			if (!kp_json_equal(item, other, steps))
				return false;
			other += other->span;
		}
		return true;
	case KP_JSON_OBJECT:
		return kp_json_size(a) == kp_json_size(b) && has_members_of(a, b, steps) && has_names_of(b, a, steps);
	default:
		return *a->p == *b->p;
	}
}

static uint64_t mix(uint64_t hash, uint64_t value)
{
	hash = (hash ^ value) * 0x9e3779b97f4a7c15U;
	return hash ^ hash >> 29;
}

/* Equal values have equal hashes. */
static uint64_t hash_of(const struct kp_token *token)
{
	uint64_t hash = token->type + 1U;

	if (token->type == KP_JSON_STRING) {
		struct reader reader = reader_of(token);

		for (int c; (c = read_byte(&reader)) >= 0;)
			hash = mix(hash, (uint64_t)c);
	} else if (token->type == KP_JSON_NUMBER) {
		struct kp_number number = kp_number_of(token);

		hash = mix(mix(hash, number.negative), (uint64_t)number.exponent);
		for (const uint8_t *p = number.first; number.digits > 0; number.digits--) {
			p += *p == '.';
			hash = mix(hash, *p++);
		}
	} else if (token->type == KP_JSON_ARRAY) {
		KP_EACH_ITEM (item, token)
			hash = mix(hash, hash_of(item));
	} else if (token->type == KP_JSON_OBJECT) {
		KP_EACH_MEMBER (name, token)
			hash += mix(hash_of(name) * 3, hash_of(name + 1));
	} else {
		hash = mix(hash, *token->p);
	}
	return hash;
}

/* A slot has the distance of a token from its container, and above it some bits of its hash; 0 if it is free. */
struct set {
	uint32_t *slots;
	size_t size;
	size_t shares, share; /* a large container is searched in several passes, each for a share of the hashes */
};

/* The first child before `end` that equals an earlier one of its share, or else `end`. */
static const struct kp_token *find_in_share(const struct kp_token *container, const struct kp_token *end,
					    const struct set *set, int64_t *steps)
{
	const uint32_t distance = KP_JSON_TOKENS - 1;
	bool names = container->type == KP_JSON_OBJECT;

	for (const struct kp_token *token = container + 1; token < end && *steps >= 0;
	     token = kp_json_end(token + names)) {
		uint64_t hash = hash_of(token);
		uint32_t tag = (uint32_t)(hash >> 32) & ~distance;
		size_t i = hash & (set->size - 1);

		if ((hash >> 32 & (set->shares - 1)) != set->share)
			continue;
		for (; set->slots[i] && *steps >= 0; i = (i + 1) & (set->size - 1), --*steps)
			if ((set->slots[i] & ~distance) == tag &&
			    kp_json_equal(container + (set->slots[i] & distance), token, steps))
				return token;
		set->slots[i] = tag | (uint32_t)(token - container);
	}
	return end;
}

bool kp_json_find_duplicate(const struct kp_token *container, const struct kp_token **second, int64_t *steps)
{
	enum { SLOTS_MAX = 1 << 19 };
	uint32_t few[2 * FEW];
	struct set set = {few, sizeof few / sizeof *few, 1, 0};
	const struct kp_token *found = kp_json_end(container);

	for (size_t needed = 2 * kp_json_size(container); set.size * set.shares < needed;)
		*(set.size < SLOTS_MAX ? &set.size : &set.shares) *= 2;
	if (set.size > sizeof few / sizeof *few && !(set.slots = malloc(set.size * sizeof *set.slots)))
		return false;
	*steps -= container->type == KP_JSON_OBJECT ? 1 : container->span + container->n / FEW;
	for (; set.share < set.shares; set.share++) {
		memset(set.slots, 0, set.size * sizeof *set.slots);
		found = find_in_share(container, found, &set, steps);
	}
	*second = found < kp_json_end(container) ? found : NULL;
	if (set.slots != few)
		free(set.slots);
	return *steps >= 0;
}

bool kp_json_has_unique_names(const struct kp_token *root, const uint8_t *p, struct kp_fault *fault)
{
	int64_t steps = ((int64_t)root->n + 1) * FEW;
	const struct kp_token *second;

	for (const struct kp_token *token = root; token < kp_json_end(root); token++) {
		if (token->type != KP_JSON_OBJECT)
			continue;
		if (!kp_json_find_duplicate(token, &second, &steps))
			return KP_FAIL_AS(KP_UNDECIDED, fault, NULL, (size_t)(token->p - p),
					  "the object is too large to check for duplicate keys");
		if (second) {
			kp_fail(fault, NULL, (size_t)(second->p - 1 - p), "the object has a duplicate key");
			fault->cause = KP_POLICY;
			kp_json_path(root, second, fault->path, sizeof fault->path);
			return false;
		}
	}
	return true;
}

bool kp_json_check_unique_names(const uint8_t *p, size_t n, struct kp_fault *fault)
{
	struct kp_tape tape;
	bool ok = kp_json_parse(p, n, &tape, fault) && kp_json_has_unique_names(tape.v, p, fault);

	kp_tape_fini(&tape);
	return ok;
}

bool kp_json_is_envelope(const uint8_t *p, size_t n, const uint8_t **schema, size_t *size)
{
	const struct kp_token *found = NULL;
	struct kp_tape tape;
	bool ok;

	if (!memmem(p, n, "\"payload\"", strlen("\"payload\"")))
		return false;
	if (kp_json_parse(p, n, &tape, &(struct kp_fault){0}) && kp_json_member(tape.v, "payload") &&
	    kp_json_size(tape.v) == 2)
		found = kp_json_member(tape.v, "schema");
	ok = kp_json_is(found, KP_JSON_NULL) || kp_json_member(found, "type");
	if (ok && schema) {
		*schema = found->p;
		*size = found->n;
	}
	kp_tape_fini(&tape);
	return ok;
}
