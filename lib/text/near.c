#include "lib/text/near.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

enum {
	LONGEST = 128,        /* bytes of a word or name that is looked at */
	SHORTEST_PREFIX = 3,  /* a beginning of fewer letters says too little */
	CONFIG_SLIP = 2,      /* letters */
};

static size_t min_of(size_t a, size_t b)
{
	return a < b ? a : b;
}

static bool same(char a, char b)
{
	return tolower((unsigned char)a) == tolower((unsigned char)b);
}

/* Optimal string alignment: rows of the classic table, of which the last three are kept. Both strings are at most
 * LONGEST bytes. */
static size_t distance(const char *a, size_t na, const char *b, size_t nb)
{
	size_t rows[3][LONGEST + 1];
	size_t *before = rows[0], *last = rows[1], *row = rows[2], *spare;

	for (size_t j = 0; j <= nb; j++)
		last[j] = j;
	for (size_t i = 1; i <= na; i++) {
		row[0] = i;
		for (size_t j = 1; j <= nb; j++) {
			size_t best = last[j - 1] + !same(a[i - 1], b[j - 1]);

			best = min_of(best, min_of(last[j], row[j - 1]) + 1);
			if (i > 1 && j > 1 && same(a[i - 1], b[j - 2]) && same(a[i - 2], b[j - 1]))
				best = min_of(best, before[j - 2] + 1);
			row[j] = best;
		}
		spare = before;
		before = last;
		last = row;
		row = spare;
	}
	return last[nb];
}

static size_t limit_of(const char *word)
{
	size_t third = strlen(word) / 3;

	return third > 2 ? third : 2;
}

void kt_near_init(struct kt_near *near, const char *word)
{
	*near = (struct kt_near){.word = word, .distance = limit_of(word) + 1};
}

/* Opposites are often spelt alike, as no-cluster-wide and cluster-wide are. */
static bool may_be_opposite(const char *word, const char *name)
{
	static const char *const negations[] = {"no", "un", "dont", "skip"};
	/* The longer word of a pair comes first, because it may contain the other. */
	static const char *const pairs[][2] = {
		{"invalid", "valid"}, {"illegal", "legal"}, {"before", "after"}, {"response", "request"},
		{"disable", "enable"}, {"downgrade", "upgrade"}, {"exclude", "include"}, {"max", "min"},
	};

	for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
		bool in_word = strcasestr(word, pairs[i][0]), in_name = strcasestr(name, pairs[i][0]);

		if (in_word != in_name && strcasestr(in_word ? name : word, pairs[i][1]))
			return true;
	}
	for (size_t i = 0; i < sizeof negations / sizeof *negations; i++) {
		size_t n = strlen(negations[i]);
		bool in_word = strncasecmp(word, negations[i], n) == 0;
		bool in_name = strncasecmp(name, negations[i], n) == 0;

		if (in_word != in_name && (in_word || name[n] == '-'))
			return true;
	}
	return false;
}

void kt_near_offer(struct kt_near *near, const char *name)
{
	size_t nword = strlen(near->word), nname = strlen(name), limit = limit_of(near->word), d;

	if (nword > LONGEST || nname > LONGEST || may_be_opposite(near->word, name))
		return;
	if (nname <= nword + limit && nword <= nname + limit) {
		d = distance(near->word, nword, name, nname);
		if (d < near->distance && d < (nword > nname ? nword : nname)) {
			near->best = name;
			near->distance = d;
		}
	}
	if (!near->best && nword >= SHORTEST_PREFIX && strncasecmp(near->word, name, nword) == 0)
		near->best = name;
}

static bool has_word(const char *name, const char *word)
{
	size_t n = strlen(word);

	for (const char *at = name; (at = strcasestr(at, word)); at++)
		if ((at == name || !isalpha((unsigned char)at[-1])) && !isalpha((unsigned char)at[n]))
			return true;
	return false;
}

void kt_near_offer_config(struct kt_near *near, const char *name)
{
	static const char *const meaningful[] = {
		"ns", "us", "ms", "s", "m", "min", "mins", "h", "hr", "hrs", "d", "b", "kb", "mb", "gb", "tb", "mib",
		"bits", "kbytes", "mbytes", "gbytes", "max", "ssl", "sasl", "clean",
	};
	struct kt_near offer;

	kt_near_init(&offer, near->word);
	kt_near_offer(&offer, name);
	if (offer.distance > CONFIG_SLIP || offer.distance >= near->distance)
		return;
	for (size_t i = 0; i < sizeof meaningful / sizeof *meaningful; i++)
		if (has_word(near->word, meaningful[i]) && !has_word(name, meaningful[i]))
			return;
	*near = offer;
}

const char *kt_nearest(const char *word, const char *const *words, size_t n)
{
	struct kt_near near;

	kt_near_init(&near, word);
	for (size_t i = 0; i < n; i++)
		kt_near_offer(&near, words[i]);
	return near.best;
}

int kt_choose(const char *word, const char *const *names, int *v, struct kt_err *err)
{
	char list[384] = "";
	size_t at = 0, n;
	const char *near;

	for (n = 0; names[n]; n++) {
		if (strcmp(names[n], word) == 0) {
			*v = (int)n;
			return 0;
		}
	}
	near = kt_nearest(word, names, n);
	if (near)
		return kt_fail(err, KT_EUNKNOWN, "unknown choice \"%s\"; did you mean \"%s\"?", word, near);
	for (size_t i = 0; i < n && at < sizeof list; i++)
		at += (size_t)snprintf(list + at, sizeof list - at, "%s%s", i ? ", " : "", names[i]);
	return kt_fail(err, KT_EUNKNOWN, "unknown choice \"%s\"; the choices are %s", word, list);
}
