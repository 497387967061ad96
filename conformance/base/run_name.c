#include "conformance/base/run_name.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "conformance/base/seed.h"

#define MARK "kassay"

enum { STEM_SIZE = sizeof MARK + CF_RUN_NAME_SIZE - 1, INDEX_DIGITS_MAX = 6, HASH_LETTERS = 5, LETTERS = 26 };
enum { DIGITS = 6, MASK = 0xffffff, LENGTH = CF_RUN_NAME_SIZE - 1, NUMBERS_PER_PROCESS = 1024 };

const char *cf_run_name_of(char name[CF_RUN_NAME_SIZE], uint32_t number)
{
	uint32_t check = ((number & MASK) + 1) * 0x9e3779b1U >> 8;

	snprintf(name, CF_RUN_NAME_SIZE, "%06x%06x", number & MASK, check);
	return name;
}

uint32_t cf_first_run_number(void)
{
	static atomic_long first = -1;
	long unset = -1;

	if (first < 0)
		atomic_compare_exchange_strong(&first, &unset, cf_random_seed() & MASK);
	return (uint32_t)first;
}

void cf_run_name_new(char name[CF_RUN_NAME_SIZE])
{
	static atomic_uint count;

	cf_run_name_of(name, cf_first_run_number() + 1 + count++ % (NUMBERS_PER_PROCESS - 1));
}

bool cf_run_number_follows(uint32_t number, uint32_t first)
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

/* Whether the text after a stem begins with an index, "z" and a hash. */
static bool completes_id(const char *text)
{
	size_t digits = strspn(text, "abcdefghij");

	return digits > 0 && text[digits] == 'z' &&
	       strspn(text + digits + 1, "abcdefghijklmnopqrstuvwxyz") >= HASH_LETTERS;
}

static bool has_id(const char *name, const char *prefix, struct cf_run_id *id)
{
	char expected[STEM_SIZE];

	for (; (name = strstr(name, MARK)) && strlen(name) >= STEM_SIZE - 1; name++) {
		*id = (struct cf_run_id){0};
		for (size_t i = 0; i < DIGITS; i++)
			id->number = id->number * 16 + (uint32_t)(name[strlen(MARK) + i] - 'a');
		format_stem(expected, prefix, id->number);
		const char *index = name + strlen(expected);

		if (strncmp(name, expected, strlen(expected)) != 0 || !completes_id(index))
			continue;
		for (size_t i = 0; i < INDEX_DIGITS_MAX && index[i] != 'z'; i++)
			id->index = id->index * 10 + (index[i] - 'a');
		return true;
	}
	return false;
}

bool cf_has_run_name(const char *topic, const char *prefix, const char *run_name)
{
	char stem[STEM_SIZE];

	format_stem(stem, prefix, number_of(run_name));
	return strstr(topic, run_name) || strstr(topic, stem);
}

const char *cf_topic_tag(char tag[CF_TOPIC_ID_MAX + 1], const char *prefix, const char *name)
{
	const char *run_name = name + strlen(prefix), *digits = strchr(run_name, '-') + 1;
	char stem[STEM_SIZE], index[INDEX_DIGITS_MAX + 1];

	format_stem(stem, prefix, number_of(run_name));
	snprintf(index, sizeof index, "%.*s", (int)strspn(digits, "0123456789"), digits);
	spell(index);
	snprintf(tag, CF_TOPIC_ID_MAX + 1, "%s%sz", stem, index);
	return tag;
}

const char *cf_topic_name(char topic[CF_TOPIC_NAME_SIZE], const char *template, const char *prefix, const char *name)
{
	char tag[CF_TOPIC_ID_MAX + 1], rest[HASH_LETTERS + 1] = "";
	uint32_t value = hash(name);

	if (!template) {
		snprintf(topic, CF_TOPIC_NAME_SIZE, "%s", name);
		return topic;
	}
	const char *id = strstr(template, CF_ID_PLACEHOLDER);

	for (size_t i = 0; i < HASH_LETTERS; i++, value /= LETTERS)
		rest[i] = (char)('a' + value % LETTERS);
	snprintf(topic, CF_TOPIC_NAME_SIZE, "%.*s%s%s%s", (int)(id - template), template,
		 cf_topic_tag(tag, prefix, name), rest, id + strlen(CF_ID_PLACEHOLDER));
	return topic;
}

const char *cf_skip_underscores(const char *name, const char *prefix)
{
	size_t found = strspn(name, "_"), own = strspn(prefix, "_");

	return found > own ? name + found - own : name;
}

bool cf_run_id_of(const char *name, const char *prefix, struct cf_run_id *id)
{
	char expected[CF_RUN_NAME_SIZE];

	if (has_id(name, prefix, id))
		return true;
	name = cf_skip_underscores(name, prefix);
	if (strncmp(name, prefix, strlen(prefix)) != 0)
		return false;
	name += strlen(prefix);
	id->number = number_of(name);
	if (strncmp(name, cf_run_name_of(expected, id->number), LENGTH) != 0 || name[LENGTH] != '-')
		return false;
	id->index = (int)strtol(name + LENGTH + 1, NULL, 10);
	return true;
}

bool cf_created_by_run(const char *name, const char *prefix)
{
	return cf_run_id_of(name, prefix, &(struct cf_run_id){0});
}
