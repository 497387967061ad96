/* Masks the secrets in a line that another program has written, in whatever notation it uses. */
#include <ctype.h>
#include <string.h>

#include "lib/text/secret.h"
#include "lib/text/textfile.h"

static bool is_name_char(char c)
{
	return isalnum((unsigned char)c) || c == '.' || c == '_' || c == '-';
}

static bool ends_with(const char *name, size_t n, const char *suffix)
{
	return n >= strlen(suffix) && strncasecmp(name + n - strlen(suffix), suffix, strlen(suffix)) == 0;
}

/* These have a value of several words. */
static bool takes_rest(const char *name, size_t n)
{
	return ends_with(name, n, "config") || ends_with(name, n, "authorization");
}

static bool ends_with_secret_word(const char *name, size_t n)
{
	static const char *const more[] = {"passwd", "pwd", "_pass", "-pass", ".pass", "authorization"};

	for (size_t i = 0; i < sizeof more / sizeof *more; i++)
		if (ends_with(name, n, more[i]))
			return true;
	return kt_is_secret_name(name, n);
}

/* The word may stand anywhere in the name, as in KAFKA_CLIENT_PASSWORDS. A class name such as DelegationTokenManager is
 * no secret's name, so a plural "s" or a separator must follow it. JAAS gives a user's password as user_NAME="...". */
static bool is_secret(const char *name, size_t n)
{
	for (size_t end = 1; end <= n; end++)
		if ((end == n || !isalpha((unsigned char)name[end])) &&
		    (ends_with_secret_word(name, end) ||
		     (ends_with(name, end, "s") && ends_with_secret_word(name, end - 1))))
			return true;
	return strncmp(name, "user_", strlen("user_")) == 0 && name[n + strspn(name + n, " ")] == '=';
}

/* The start of the value after a name: NAME=V, NAME: V, "NAME":"V", NAME = V or --NAME V. NULL if none follows. */
static char *value_after(char *name, size_t n)
{
	char *at = name + n + strspn(name + n, "\\\"'");
	size_t blanks = strspn(at, " \t");

	if (at[blanks] == '=' || at[blanks] == ':')
		at += blanks + 1 + (at[blanks + 1] == '>');
	else if (*name != '-' || blanks == 0 || at[blanks] == '-')
		return NULL;
	return at + strspn(at, " \t");
}

/* A list, an object or an HTTP credential goes on after a blank. */
static bool has_several_words(const char *value)
{
	return strncmp(value, "[\"", 2) == 0 || strncmp(value, "{\"", 2) == 0 ||
	       strncmp(value, "Bearer ", strlen("Bearer ")) == 0 || strncmp(value, "Basic ", strlen("Basic ")) == 0;
}

/* Moves *value past an opening quote, which JSON may have escaped. */
static size_t value_length(char **value, bool is_rest)
{
	size_t escapes = strspn(*value, "\\"), n = 0;
	char quote = (*value)[escapes];

	if (quote != '"' && quote != '\'')
		return strcspn(*value, is_rest || has_several_words(*value) ? "\n" : " \t\n");
	*value += escapes + 1;
	while ((*value)[n] && (*value)[n] != '\n' && (*value)[n] != quote)
		n += escapes == 0 && (*value)[n] == '\\' && (*value)[n + 1] ? 2 : 1;
	return n;
}

bool kt_mask_output(char *text, size_t size)
{
	kt_text_clean_pasted(text, strlen(text));
	bool has_secret = kt_has_secret_url(text, strlen(text));

	kt_mask_message(text, size);
	for (char *name = text; *name;) {
		size_t n = 0;

		while (is_name_char(name[n]))
			n++;
		char *value = n > 0 && is_secret(name, n) ? value_after(name, n) : NULL;
		size_t length = value ? value_length(&value, takes_rest(name, n)) : 0;

		if (length == 0) {
			name += n ? n : 1;
			continue;
		}
		size_t room = size - 1 - (size_t)(value - text), hidden = strnlen(KT_HIDDEN, room);
		size_t rest = strnlen(value + length, room - hidden);

		memmove(value + hidden, value + length, rest);
		memcpy(value, KT_HIDDEN, hidden);
		value[hidden + rest] = '\0';
		name = value + hidden;
		has_secret = true;
	}
	return has_secret;
}
