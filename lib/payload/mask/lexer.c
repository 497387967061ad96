#include "lib/payload/mask/lexer.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>

static bool is_among(uint8_t c, const char *list)
{
	return c && strchr(list, c);
}

static struct kp_lexeme lex_string(const uint8_t **next, const uint8_t *start, const uint8_t *end)
{
	const uint8_t *p = start, *after;

	while (p < end && *p != '"')
		p += *p == '\\' && end - p > 1 ? 2 : 1;
	*next = p < end ? p + 1 : end;
	for (after = *next; after < end && isspace(*after);)
		after++;
	return (struct kp_lexeme){p == end			 ? KP_LEX_CUT_STRING
				  : after < end && *after == ':' ? KP_LEX_NAME
								 : KP_LEX_STRING,
				  start, (size_t)(p - start)};
}

static enum kp_lexeme_kind kind_of_word(const uint8_t *p, size_t n)
{
	static const char *const literals[] = {"true", "false", "null", "NaN", "Infinity", "-Infinity"};
	size_t numeric = 0;

	for (size_t i = 0; i < sizeof literals / sizeof *literals; i++)
		if (n == strlen(literals[i]) && memcmp(p, literals[i], n) == 0)
			return KP_LEX_LITERAL;
	while (numeric < n && is_among(p[numeric], "0123456789+-.eE"))
		numeric++;
	return numeric == n ? KP_LEX_NUMBER : KP_LEX_OTHER;
}

struct kp_lexeme kp_lex(const uint8_t **next, const uint8_t *end)
{
	const uint8_t *p = *next;
	size_t n = 0;

	while (p < end && is_among(*p, ",: \t\r\n"))
		p++;
	if (p == end)
		return (struct kp_lexeme){KP_LEX_END, p, 0};
	if (*p == '"')
		return lex_string(next, p + 1, end);
	while (p + n < end && !is_among(p[n], "\"{}[],: \t\r\n"))
		n++;
	*next = p + (n ? n : 1);
	if (n > 0)
		return (struct kp_lexeme){kind_of_word(p, n), p, n};
	return (struct kp_lexeme){*p == '{' ? KP_LEX_OBJECT : *p == '[' ? KP_LEX_ARRAY : KP_LEX_CLOSE, p, 1};
}
