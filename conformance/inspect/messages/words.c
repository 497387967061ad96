#include "conformance/inspect/messages/words.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { PHRASE_SIZE = 100 };

/* Whether a word ends before the character at `at`, which has a predecessor. */
static bool is_boundary(const char *at)
{
	unsigned char before = (unsigned char)at[-1], after = (unsigned char)*at;

	return !isalnum(before) || !isalnum(after) ||
	       (isupper(after) && (!isupper(before) || islower((unsigned char)at[1])));
}

static bool ends_phrase(const char *end)
{
	return !isalnum((unsigned char)end[-1]) || (!isalnum((unsigned char)*end) && *end != '_') ||
	       strncmp(end, "Exception", strlen("Exception")) == 0 || strncmp(end, "Error", strlen("Error")) == 0;
}

static bool has_any(const char *text, const char *const *list, char *(*find)(const char *, const char *),
		    bool (*ends)(const char *))
{
	for (; list && *list; list++) {
		size_t n = strcspn(*list, "*");
		bool is_open = (*list)[n];
		const char *wanted = *list;
		char stem[PHRASE_SIZE];

		if (is_open) {
			snprintf(stem, sizeof stem, "%.*s", (int)n, wanted);
			wanted = stem;
		}
		for (const char *at = text; (at = find(at, wanted)); at++)
			if ((at == text || is_boundary(at)) && (is_open || ends(at + n)))
				return true;
	}
	return false;
}

bool cf_has_phrase(const char *text, const char *const *phrases)
{
	return has_any(text, phrases, strstr, ends_phrase);
}

bool cf_has_word(const char *text, const char *const *words)
{
	return has_any(text, words, strcasestr, is_boundary);
}

bool cf_reports_failure(const char *text)
{
	return cf_has_word(text,
			   CF_TEXTS("err", "error", "errors", "exception", "fail*", "fatal", "panic*", "cannot",
				    "can't", "could not", "unable", "invalid", "unknown", "refused", "timed out"));
}

bool cf_suggests_trouble(const char *text)
{
	return cf_reports_failure(text) ||
	       cf_has_word(text, CF_TEXTS("no", "not", "couldn't", "doesn't", "never", "out of", "too", "bad", "wrong",
					  "lost", "missing", "broken", "reset by", "denied", "reject*", "corrupt*",
					  "malformed", "mismatch*", "illegal*", "expir*", "exceed*", "unexpected*",
					  "unsupported", "unreachable", "unavailable", "unauthorized", "disconnected",
					  "ECONN*", "ENOTFOUND", "ETIMEDOUT", "EOF", "i/o timeout", "timeout after",
					  "timeout waiting", "request timeout", "connection timeout", "exiting"));
}

/* FNV-1a. */
uint64_t cf_shape_of(const char *text, uint64_t seed)
{
	uint64_t hash = seed ^ UINT64_C(0xcbf29ce484222325);

	for (; *text; text++)
		hash = (hash ^ (unsigned char)(*text >= '0' && *text <= '9' ? '0' : *text)) * UINT64_C(0x100000001b3);
	return hash;
}

long cf_number_after(const char *text, const char *words)
{
	const char *at = strstr(text, words);

	return at ? strtol(at + strlen(words), NULL, 10) : -1;
}
