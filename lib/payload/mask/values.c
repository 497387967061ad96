/* A search has two steps. It fits the template to the conditions, by halving the range of characters that they reject.
 * It then counts through the template's variations like an odometer, from where the last search for that template has
 * stopped. Conditions look at the value alone, so the time is linear in the number of values.
 *
 * A multiple is rarely one digit away from another. So the template of such a number is fitted to the other conditions
 * alone, and its variations are the multiples around it. */
#include "lib/payload/mask/values.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

#include "lib/text/array.h"
#include "lib/wire/batch.h"

enum {
	/* Fitting one value may take so many checks, and have them read so many bytes. */
	CHECKS_MAX = 1 << 16,
	CHECKED_BYTES_MAX = 1 << 28,
	/* After so many, a range also tries its characters' own alphabets. That is quicker, but shows their case. */
	THOROUGH_CHECKS = 200,
	/* The odometer gives up after so many rejections in a row. */
	REJECTIONS_MAX = 4096,
	/* It tries every combination of its last wheels, as a range of numbers needs. A rejected character of an
	 * earlier wheel is skipped, as a pattern needs. */
	THOROUGH_WHEELS = 2,
	MULTIPLE_DIGITS_MAX = 19, /* that fit into 64 bits */
};

/* Where the odometer of a template stands. */
struct kp_counter {
	bool is_exhausted;
	uint8_t *position;
	UT_hash_handle hh;
	uint8_t key[]; /* the fitted stand-in, and a hash of the alphabets and conditions */
};

struct search {
	struct kp_values *values;
	struct kp_value *value;
	struct kp_trial *trial; /* may be NULL */
	struct kp_template template;
	uint8_t *text, *scratch; /* the candidate, and as many bytes */
	size_t checks, checks_max;
	bool ignores_multiples;
};

struct kp_value *kp_values_add(struct kp_values *values, const uint8_t *p, size_t n, struct kp_usage usage)
{
	struct kp_value *value;

	HASH_FIND(by_text, values->by_text, p, n, value);
	if (!value && (value = calloc(1, sizeof *value + 2 * n))) {
		value->n = n;
		value->order = HASH_CNT(by_text, values->by_text);
		value->largest = UINT64_MAX;
		value->replacement = value->text + n;
		memcpy(value->text, p, n);
		HASH_ADD_KEYPTR(by_text, values->by_text, value->text, n, value);
	}
	if (!value) {
		values->failed_size = n;
		return NULL;
	}
	value->usage.is_text |= usage.is_text;
	value->usage.is_opaque |= usage.is_opaque;
	value->usage.keeps_shape |= usage.keeps_shape;
	value->usage.has_escapes |= usage.has_escapes;
	return value;
}

void kp_values_require(struct kp_values *values, struct kp_value *value, struct kp_assertion assertion)
{
	for (size_t i = 0; i < value->nconditions; i++)
		if (value->conditions[i].assertion.rule == assertion.rule &&
		    value->conditions[i].assertion.is_of_number == assertion.is_of_number)
			return;
	if (!KT_RESERVE(value->conditions, value->capacity, value->nconditions + 1)) {
		values->failed_size = value->n;
		return;
	}
	value->conditions[value->nconditions++] = (struct kp_condition){
		assertion, kp_assertion_outcome(assertion, value->text, value->n, &values->scratch)};
}

/* ---- conditions ---- */

uint64_t kp_magnitude_of(const uint8_t *p, size_t n)
{
	uint64_t magnitude = 0;

	for (size_t i = *p == '-'; i < n; i++)
		magnitude = magnitude * 10 + (uint64_t)(p[i] - '0');
	return magnitude;
}

static bool is_accepted(struct search *search)
{
	const struct kp_value *value = search->value;

	search->checks++;
	if (search->template.is_number &&
	    (kp_magnitude_of(search->text, value->n) > value->largest ||
	     !kp_template_covers_number(&search->template, memcpy(search->scratch, search->text, value->n), value->n)))
		return false;
	for (size_t i = 0; i < value->nconditions; i++)
		if (!(search->ignores_multiples && kp_assertion_step(value->conditions[i].assertion, 0)) &&
		    kp_assertion_outcome(value->conditions[i].assertion, search->text, value->n,
					 &search->values->scratch) != value->conditions[i].outcome)
			return false;
	return !search->trial || search->trial->accepts(search->trial, search->text);
}

/* ---- fitting a template ---- */

static void copy_units(uint8_t *to, const uint8_t *from, const struct kp_unit *first, const struct kp_unit *last)
{
	memcpy(to + first->at, from + first->at, last->at + last->size - first->at);
}

/* Takes the first accepted character of the unit's own alphabet. The unit varies if there is a second one. */
static void fit_unit(struct search *search, struct kp_unit *unit)
{
	bool has_alphabet = kp_unit_use_own_alphabet(unit, search->text);
	uint8_t *c = search->text + unit->at, start = *c, chosen = 0;
	int accepted = 0;

	if (has_alphabet) {
		do {
			if (is_accepted(search) && accepted++ == 0)
				chosen = *c;
			kp_unit_advance(unit, search->text);
		} while (*c != start && accepted < 2);
	}
	copy_units(search->text, search->value->text, unit, unit);
	if (accepted < 2) {
		search->value->is_partly_kept |= accepted == 0 || chosen == *c;
		kp_unit_fix(unit);
	}
	if (accepted > 0)
		*c = chosen;
}

/* The candidate has the stand-ins of these units. */
static bool fit_own_alphabets(struct search *search, struct kp_unit *first, struct kp_unit *last)
{
	for (const struct kp_unit *unit = first; unit <= last; unit++)
		if (kp_unit_has_own_alphabet(unit))
			kp_unit_use_own_alphabet((struct kp_unit[]){*unit}, search->text);
	if (!is_accepted(search))
		return false;
	for (struct kp_unit *unit = first; unit <= last; unit++)
		if (kp_unit_has_own_alphabet(unit))
			kp_unit_use_own_alphabet(unit, search->text);
	return true;
}

/* Replaces these units of the candidate, which still has the original's. */
static void fit(struct search *search, struct kp_unit *first, struct kp_unit *last)
{
	struct kp_unit *middle = first + (last - first) / 2;

	if (search->checks > search->checks_max)
		return;
	copy_units(search->text, search->template.standin, first, last);
	if (is_accepted(search) || (search->checks > THOROUGH_CHECKS && fit_own_alphabets(search, first, last)))
		return;
	copy_units(search->text, search->value->text, first, last);
	if (first == last) {
		fit_unit(search, first);
	} else {
		fit(search, first, middle);
		fit(search, middle + 1, last);
	}
}

/* ---- counting through its variations ---- */

static struct kp_value *holder_of(const struct kp_values *values, const uint8_t *replacement, size_t n)
{
	struct kp_value *holder;

	HASH_FIND(by_replacement, values->by_replacement, replacement, n, holder);
	return holder;
}

static uint32_t hash_of_limits(const struct search *search)
{
	const struct kp_value *value = search->value;
	uint64_t general[] = {value->largest, search->trial != NULL};
	uint32_t hash = kw_crc32c(0, general, sizeof general);

	for (size_t i = 0; i < search->template.nunits; i++) {
		uint32_t unit[] = {search->template.units[i].at, search->template.units[i].alphabet};

		hash = kw_crc32c(hash, unit, sizeof unit);
	}
	for (size_t i = 0; i < value->nconditions; i++) {
		uintptr_t condition[] = {(uintptr_t)value->conditions[i].assertion.rule, value->conditions[i].outcome};

		hash += kw_crc32c(0, condition, sizeof condition);
	}
	return hash;
}

/* NULL without memory. */
static struct kp_counter *counter_of(const struct search *search, const uint8_t *standin)
{
	uint32_t limits = hash_of_limits(search);
	size_t n = search->value->n, size = n + sizeof limits;
	struct kp_counter *new = calloc(1, sizeof *new + size + n), *counter;

	if (!new)
		return NULL;
	memcpy(mempcpy(new->key, standin, n), &limits, sizeof limits);
	HASH_FIND(hh, search->values->counters, new->key, size, counter);
	if (counter) {
		free(new);
		return counter;
	}
	new->position = memcpy(new->key + size, standin, n);
	HASH_ADD_KEYPTR(hh, search->values->counters, new->key, size, new);
	return new;
}

/* Turns the odometer's wheel that has `wheel` others after it. Returns the last wheel that the carry has turned, or
 * the number of wheels if all are back at the start. */
static size_t turn(struct search *search, const uint8_t *start, size_t wheel)
{
	for (; wheel < search->template.nunits; wheel++) {
		const struct kp_unit *unit = &search->template.units[search->template.nunits - 1 - wheel];

		kp_unit_advance(unit, search->text);
		if (memcmp(search->text + unit->at, start + unit->at, unit->size) != 0)
			break;
	}
	return wheel;
}

/* Leaves an unused and accepted variation of `standin` in the candidate, or returns false. */
static bool find_variation(struct search *search, const uint8_t *standin)
{
	struct kp_counter *counter = counter_of(search, standin);
	size_t n = search->value->n, wheel = 0, rejections = 0;

	if (!counter)
		search->values->failed_size = n;
	if (!counter || counter->is_exhausted)
		return false;
	memcpy(search->text, counter->position, n);
	do {
		bool is_used = holder_of(search->values, search->text, n);

		if (!is_used && is_accepted(search)) {
			memcpy(counter->position, search->text, n);
			return true;
		}
		rejections += !is_used;
		wheel = turn(search, standin, !is_used && wheel >= THOROUGH_WHEELS ? wheel : 0);
	} while (wheel < search->template.nunits && rejections < REJECTIONS_MAX);
	/* The next trial is that of another record. */
	counter->is_exhausted = !search->trial;
	return false;
}

/* ---- counting through multiples ---- */

/* A number's digits as one integer, without its sign and its point. */
static uint64_t read_digits(const uint8_t *p, size_t n)
{
	uint64_t digits = 0;

	for (size_t i = 0; i < n; i++)
		if (isdigit(p[i]))
			digits = digits * 10 + (uint64_t)(p[i] - '0');
	return digits;
}

/* False if the number has too few digits. */
static bool write_digits(uint8_t *p, size_t n, uint64_t digits)
{
	while (n-- > 0) {
		if (isdigit(p[n])) {
			p[n] = (uint8_t)('0' + digits % 10);
			digits /= 10;
		}
	}
	return digits == 0;
}

/* What read_digits() of a replacement must be a multiple of, or 0. */
static uint64_t step_of(const struct search *search)
{
	const struct kp_value *value = search->value;
	const uint8_t *point = memchr(value->text, '.', value->n);
	size_t decimals = point ? (size_t)(value->text + value->n - point - 1) : 0;
	uint64_t common = 0;

	if (!search->template.is_number || value->n - (point != NULL) - (*value->text == '-') > MULTIPLE_DIGITS_MAX ||
	    read_digits(value->text, value->n) == 0)
		return 0;
	for (size_t i = 0; i < value->nconditions; i++) {
		uint64_t step =
			value->conditions[i].outcome ? kp_assertion_step(value->conditions[i].assertion, decimals) : 0;
		uint64_t divisor = step;

		for (uint64_t rest = common, next; step && rest; rest = next) {
			next = divisor % rest;
			divisor = rest;
		}
		/* The least common multiple divides the original, so it cannot overflow. */
		if (step)
			common = common ? common / divisor * step : step;
	}
	return common;
}

/* Tries the multiples from `digits` on, in one direction. A leading zero would be no JSON, and the template rejects it.
 */
static bool count_multiples(struct search *search, uint64_t digits, uint64_t step, bool upwards)
{
	const struct kp_value *value = search->value;

	for (size_t rejections = 0; rejections < REJECTIONS_MAX && write_digits(search->text, value->n, digits);) {
		if (!holder_of(search->values, search->text, value->n) &&
		    memcmp(search->text, value->text, value->n) != 0) {
			if (is_accepted(search))
				return true;
			rejections++;
		}
		if (upwards ? __builtin_add_overflow(digits, step, &digits)
			    : __builtin_sub_overflow(digits, step, &digits))
			break;
	}
	return false;
}

/* As find_variation(). The count goes up from the stand-in, and then down from it. */
static bool find_multiple(struct search *search, const uint8_t *standin, uint64_t step)
{
	struct kp_counter *counter = counter_of(search, standin);
	size_t n = search->value->n;

	if (!counter)
		search->values->failed_size = n;
	if (!counter || counter->is_exhausted)
		return false;
	uint64_t start = read_digits(standin, n) / step * step, last = read_digits(counter->position, n) / step * step;

	counter->is_exhausted = !(last >= start && count_multiples(search, last, step, true)) &&
				!count_multiples(search, MIN(start, last), step, false);
	if (!counter->is_exhausted)
		memcpy(counter->position, search->text, n);
	return !counter->is_exhausted;
}

/* ---- both steps ---- */

static bool find_replacement(struct search *search)
{
	struct kp_template *template = &search->template;
	struct kp_value *value = search->value;
	uint64_t step = search->trial ? 0 : step_of(search);
	size_t wheels = 0;

	memcpy(search->text, value->text, value->n);
	search->ignores_multiples = step > 0;
	if (template->nunits > 0)
		fit(search, template->units, template->units + template->nunits - 1);
	if (search->checks > search->checks_max) {
		search->values->failed_size = value->n;
		return false;
	}
	memcpy(value->replacement, search->text, value->n);
	search->ignores_multiples = false;
	if (step > 0)
		return find_multiple(search, value->replacement, step);
	for (size_t i = 0; i < template->nunits; i++)
		if (kp_unit_varies(&template->units[i]))
			template->units[wheels++] = template->units[i];
	template->nunits = wheels;
	if (find_variation(search, value->replacement))
		return true;
	for (size_t i = 0; i < wheels; i++)
		kp_unit_widen(&template->units[i]);
	return find_variation(search, value->replacement);
}

/* ---- the table ---- */

static void withdraw(struct kp_values *values, struct kp_value *value)
{
	if (value->is_replaced)
		HASH_DELETE(by_replacement, values->by_replacement, value);
	value->is_replaced = value->is_partly_kept = false;
}

/* Returns the value that had this replacement and now has none, or NULL. */
static struct kp_value *assign(struct kp_values *values, struct kp_value *value, const uint8_t *replacement)
{
	struct kp_value *holder = holder_of(values, replacement, value->n);

	if (holder)
		withdraw(values, holder);
	memcpy(value->replacement, replacement, value->n);
	value->is_replaced = true;
	HASH_ADD_KEYPTR(by_replacement, values->by_replacement, value->replacement, value->n, value);
	return holder;
}

/* Returns as assign(). */
static struct kp_value *replace_one(struct kp_values *values, struct kp_value *value, struct kp_trial *trial)
{
	struct search search = {.values = values,
				.value = value,
				.trial = trial,
				.text = malloc(2 * value->n),
				.checks_max = MIN(CHECKS_MAX, THOROUGH_CHECKS * 2 + CHECKED_BYTES_MAX / value->n)};
	struct kp_value *displaced;
	bool is_found = false;

	if (search.text && kp_template_init(&search.template, value->text, value->n, value->usage)) {
		search.scratch = search.text + value->n;
		is_found = !value->is_public && find_replacement(&search);
	} else {
		values->failed_size = value->n;
	}
	value->is_partly_kept |= !is_found && !value->is_public;
	displaced = assign(values, value, is_found ? search.text : value->text);
	kp_template_fini(&search.template);
	free(search.text);
	return displaced;
}

void kp_values_revise(struct kp_values *values, struct kp_value *value, struct kp_trial *trial)
{
	withdraw(values, value);
	/* This ends, because a value that stays is never displaced. */
	for (; value && !values->failed_size; trial = NULL)
		value = replace_one(values, value, trial);
}

/* Values with fewer choices go first. The sort is stable. */
static int by_choices(const struct kp_value *a, const struct kp_value *b)
{
	if (a->is_public != b->is_public)
		return a->is_public ? -1 : 1;
	if (a->nconditions != b->nconditions)
		return a->nconditions > b->nconditions ? -1 : 1;
	return (a->largest > b->largest) - (a->largest < b->largest);
}

void kp_values_replace(struct kp_values *values)
{
	HASH_SRT(by_text, values->by_text, by_choices);
	for (struct kp_value *value = values->by_text; value; value = value->by_text.next)
		if (!value->is_replaced)
			kp_values_revise(values, value, NULL);
}

void kp_values_fini(struct kp_values *values)
{
	struct kp_counter *counter = values->counters;
	struct kp_value *value = values->by_text;

	HASH_CLEAR(hh, values->counters);
	HASH_CLEAR(by_replacement, values->by_replacement);
	HASH_CLEAR(by_text, values->by_text);
	for (struct kp_counter *next; counter; counter = next) {
		next = counter->hh.next;
		free(counter);
	}
	for (struct kp_value *next; value; value = next) {
		next = value->by_text.next;
		free(value->conditions);
		free(value);
	}
	kp_pattern_scratch_free(values->scratch);
}
