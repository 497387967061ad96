#include "lib/client/lease/run_name.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "lib/text/seed.h"

#define MARK "kassay"
#define LOAD_MARK "loadgen"
#define ALPHABET "abcdefghijklmnopqrstuvwxyz"

enum { STEM_SIZE = sizeof MARK + KC_RUN_NAME_SIZE - 1, INDEX_DIGITS_MAX = 6, HASH_LETTERS = 5, LETTERS = 26 };
enum { DIGITS = 6, MASK = 0xffffff, LENGTH = KC_RUN_NAME_SIZE - 1, NUMBERS_PER_PROCESS = 1024 };
/* No case has such an index, and it has the most digits that fit into an id. */
enum { FIRST_LEASE_INDEX = 900000 };

const char *kc_run_name_of(char name[KC_RUN_NAME_SIZE], uint32_t number)
{
	uint32_t check = ((number & MASK) + 1) * 0x9e3779b1U >> 8;

	snprintf(name, KC_RUN_NAME_SIZE, "%06x%06x", number & MASK, check);
	return name;
}

uint32_t kc_first_run_number(void)
{
	static atomic_long first = -1;
	long unset = -1;

	if (first < 0)
		atomic_compare_exchange_strong(&first, &unset, kt_random_seed() & MASK);
	return (uint32_t)first;
}

void kc_run_name_new(char name[KC_RUN_NAME_SIZE])
{
	static atomic_uint count;

	kc_run_name_of(name, kc_first_run_number() + 1 + count++ % (NUMBERS_PER_PROCESS - 1));
}

bool kc_run_number_follows(uint32_t number, uint32_t first)
{
	return ((number - first) & MASK) < NUMBERS_PER_PROCESS;
}

/* FNV-1a. Names that runs left on a cluster have this hash. */
static uint32_t hash(const char *text)
{
	uint32_t value;

	HASH_FNV(text, strlen(text), value);
	return value;
}

/* Turns hex digits into the letters from "a" to "p". */
static void spell(char *digits)
{
	static const char hex[] = "0123456789abcdef";

	for (; *digits; digits++)
		*digits = (char)('a' + (strchr(hex, *digits) ? strchr(hex, *digits) - hex : 0));
}

static void format_stem(char stem[STEM_SIZE], const char *prefix, uint32_t number)
{
	snprintf(stem, STEM_SIZE, MARK "%06x%06x", number & MASK,
		 (((number & MASK) + 1) ^ hash(prefix)) * 0x9e3779b1U >> 8);
	spell(stem + strlen(MARK));
}

static uint32_t number_of(const char *run_name)
{
	char digits[DIGITS + 1];

	snprintf(digits, sizeof digits, "%.*s", DIGITS, run_name);
	return (uint32_t)strtoul(digits, NULL, 16);
}

/* Reads an id of any prefix at the start of `text`. Returns its last letters, or NULL if there is no id. */
static const char *read_id(const char *text, struct kc_run_id *id)
{
	if (strncmp(text, MARK, strlen(MARK)) != 0 || strspn(text + strlen(MARK), "abcdefghijklmnop") < LENGTH)
		return NULL;
	const char *index = text + STEM_SIZE - 1;
	size_t digits = strspn(index, "abcdefghij");

	if (digits == 0 || index[digits] != 'z' || strspn(index + digits + 1, ALPHABET) < HASH_LETTERS)
		return NULL;
	*id = (struct kc_run_id){0};
	for (size_t i = 0; i < DIGITS; i++)
		id->number = id->number * 16 + (uint32_t)(text[strlen(MARK) + i] - 'a');
	for (size_t i = 0; i < INDEX_DIGITS_MAX && i < digits; i++)
		id->index = id->index * 10 + (index[i] - 'a');
	return index + digits + 1;
}

/* Reads RUN-NAME "-" and any index at the start of `text`. Returns what follows, or NULL if there is no run name. */
static const char *read_run_name(const char *text, struct kc_run_id *id)
{
	char expected[KC_RUN_NAME_SIZE], *rest;

	if (strspn(text, "0123456789abcdef") != LENGTH || text[LENGTH] != '-')
		return NULL;
	id->number = number_of(text);
	id->index = (int)strtol(text + LENGTH + 1, &rest, 10);
	return strncmp(text, kc_run_name_of(expected, id->number), LENGTH) == 0 ? rest : NULL;
}

static bool has_id(const char *name, const char *prefix, struct kc_run_id *id)
{
	char expected[STEM_SIZE];

	for (; (name = strstr(name, MARK)); name++) {
		if (!read_id(name, id))
			continue;
		format_stem(expected, prefix, id->number);
		if (strncmp(name, expected, strlen(expected)) == 0)
			return true;
	}
	return false;
}

bool kc_has_run_name(const char *topic, const char *prefix, const char *run_name)
{
	char stem[STEM_SIZE];

	format_stem(stem, prefix, number_of(run_name));
	return strstr(topic, run_name) || strstr(topic, stem);
}

const char *kc_topic_tag(char tag[KC_TOPIC_ID_MAX + 1], const char *prefix, const char *name)
{
	const char *run_name = name + strlen(prefix), *digits = strchr(run_name, '-') + 1;
	char stem[STEM_SIZE], index[INDEX_DIGITS_MAX + 1];

	format_stem(stem, prefix, number_of(run_name));
	snprintf(index, sizeof index, "%.*s", (int)strspn(digits, "0123456789"), digits);
	spell(index);
	snprintf(tag, KC_TOPIC_ID_MAX + 1, "%s%sz", stem, index);
	return tag;
}

static const char *to_letters(char letters[HASH_LETTERS + 1], uint32_t value)
{
	for (size_t i = 0; i < HASH_LETTERS; i++, value /= LETTERS)
		letters[i] = (char)('a' + value % LETTERS);
	letters[HASH_LETTERS] = '\0';
	return letters;
}

/* `value` becomes the id's last letters. */
static const char *fill_template(char topic[KC_TOPIC_NAME_SIZE], const char *template, const char *prefix,
				 const char *name, uint32_t value)
{
	const char *id = template ? strstr(template, KC_ID_PLACEHOLDER) : NULL;
	char tag[KC_TOPIC_ID_MAX + 1], letters[HASH_LETTERS + 1];

	if (!id)
		snprintf(topic, KC_TOPIC_NAME_SIZE, "%s", name);
	else
		snprintf(topic, KC_TOPIC_NAME_SIZE, "%.*s%s%s%s", (int)(id - template), template,
			 kc_topic_tag(tag, prefix, name), to_letters(letters, value), id + strlen(KC_ID_PLACEHOLDER));
	return topic;
}

const char *kc_topic_name(char topic[KC_TOPIC_NAME_SIZE], const char *template, const char *prefix, const char *name)
{
	return fill_template(topic, template, prefix, name, hash(name));
}

const char *kc_skip_underscores(const char *name, const char *prefix)
{
	size_t found = strspn(name, "_"), own = strspn(prefix, "_");

	return found > own ? name + found - own : name;
}

bool kc_run_id_of(const char *name, const char *prefix, struct kc_run_id *id)
{
	if (has_id(name, prefix, id))
		return true;
	name = kc_skip_underscores(name, prefix);
	return strncmp(name, prefix, strlen(prefix)) == 0 && read_run_name(name + strlen(prefix), id);
}

bool kc_created_by_run(const char *name, const char *prefix)
{
	return kc_run_id_of(name, prefix, &(struct kc_run_id){0});
}

/* ---- loads ---- */

const char *kc_load_prefix(char prefix[KC_TOPIC_NAME_SIZE], const char *base)
{
	size_t n = strlen(base);
	bool has_mark = n >= strlen(LOAD_MARK) && strcmp(base + n - strlen(LOAD_MARK), LOAD_MARK) == 0;

	snprintf(prefix, KC_TOPIC_NAME_SIZE, "%.*s-%s", KC_LOAD_BASE_MAX, base,
		 has_mark && n <= KC_LOAD_BASE_MAX ? "" : LOAD_MARK "-");
	return prefix;
}

const char *kc_load_name_new(char name[KC_TOPIC_NAME_SIZE], const char *base)
{
	kc_run_name_new(name + strlen(kc_load_prefix(name, base)));
	return name;
}

bool kc_leftover_id_of(const char *name, const char *prefix, struct kc_run_id *id)
{
	if (kc_run_id_of(name, prefix, id))
		return true;
	if (strcmp(prefix, KC_DEFAULT_PREFIX) != 0 && strncmp(name, prefix, strlen(prefix)) != 0)
		return false;
	for (; (name = strstr(name, LOAD_MARK "-")); name++)
		if (read_run_name(name + strlen(LOAD_MARK "-"), id))
			return true;
	return false;
}

/* ---- the topics of leases ---- */

const char *kc_lease_name(char topic[KC_TOPIC_NAME_SIZE], const char *template, const char *prefix,
			  struct kc_lease_name lease)
{
	char name[KC_TOPIC_NAME_SIZE], run_name[KC_RUN_NAME_SIZE], letters[HASH_LETTERS + 1];

	snprintf(name, sizeof name, "%s%s-%d-%s-lease", prefix, kc_run_name_of(run_name, lease.number),
		 FIRST_LEASE_INDEX + lease.minute, to_letters(letters, lease.stamp));
	return fill_template(topic, template, prefix, name, lease.stamp);
}

bool kc_lease_name_of(const char *topic, struct kc_lease_name *lease)
{
	for (; *topic; topic++) {
		struct kc_run_id id = {0};
		const char *rest = read_run_name(topic, &id);
		const char *letters = rest && *rest == '-' ? rest + 1 : read_id(topic, &id);

		if (!letters || strspn(letters, ALPHABET) < HASH_LETTERS || id.index < FIRST_LEASE_INDEX ||
		    id.index >= FIRST_LEASE_INDEX + KC_LEASE_NAME_MINUTES)
			continue;
		*lease = (struct kc_lease_name){.number = id.number, .minute = id.index - FIRST_LEASE_INDEX};
		for (size_t i = HASH_LETTERS; i-- > 0;)
			lease->stamp = lease->stamp * LETTERS + (uint32_t)(letters[i] - 'a');
		return true;
	}
	return false;
}
