#include "fakebroker/rules/glob.h"

#include <fnmatch.h>
#include <locale.h>
#include <pthread.h>
#include <stdlib.h>

#include "lib/text/err.h"

static locale_t utf8_locale; /* zero if the system has none */

static void load_locale(void)
{
	utf8_locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
}

static bool matches_characters(const char *pattern, const char *text)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	locale_t previous;
	bool matches;

	pthread_once(&once, load_locale);
	previous = uselocale(utf8_locale);
	matches = fnmatch(pattern, text, 0) == 0;
	uselocale(previous);
	return matches;
}

bool fb_glob_matches(const char *pattern, struct kw_str text)
{
	bool matches, ascii = true;
	char *copy;

	if (!pattern || kw_str_is(text, pattern))
		return true;
	copy = calloc(text.n > 0 ? (size_t)text.n + 1 : 1, 1);
	if (!copy)
		return false;
	for (int32_t i = 0; i < text.n; i++) {
		copy[i] = (char)(text.s[i] ? text.s[i] : '\1'); /* binary values match wildcards */
		ascii &= !(text.s[i] & 0x80);
	}
	matches = !ascii && kt_is_utf8(copy) ? matches_characters(pattern, copy) : fnmatch(pattern, copy, 0) == 0;
	free(copy);
	return matches;
}
