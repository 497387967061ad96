/* Masks the secrets in what another program writes, or is started with.
 *
 * There will always be another notation, so none is parsed. Everything after a secret's name is hidden, to the end of
 * the line and of the lines that may continue it. That hides harmless text too, and misses a secret without a name. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "lib/text/secret.h"
#include "lib/text/textfile.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
#define BLANKS " \t\r"
#define PEM_BEGIN "-----BEGIN"
#define PEM_END "-----END"

static bool ends_with(const char *name, size_t n, const char *suffix)
{
	return n >= strlen(suffix) && strncasecmp(name + n - strlen(suffix), suffix, strlen(suffix)) == 0;
}

/* The word may stand anywhere in the name, as in KAFKA_CLIENT_PASSWORDS. Most must end there or be a plural, so that
 * DelegationTokenManager is no secret's name. JAAS gives a user's password as user_NAME. */
static bool is_secret(const char *name, size_t n)
{
	for (size_t end = 1; end <= n; end++) {
		size_t stem = end - ends_with(name, end, "s");

		if (ends_with(name, end, "passw") || ends_with(name, end, "secret"))
			return true;
		if ((end == n || !isalpha((unsigned char)name[end])) &&
		    (kt_is_secret_name(name, end) || kt_is_secret_name(name, stem) || ends_with(name, end, "pass") ||
		     ends_with(name, stem, "pwd") || ends_with(name, end, "authorization")))
			return true;
	}
	return strncmp(name, "user_", strlen("user_")) == 0 && name[n + strspn(name + n, BLANKS)] == '=';
}

/* Brokers log the number of a request's API as apiKey or api_key. */
static bool is_api_number(const char *name, size_t n, const char *value)
{
	enum { MAX_DIGITS = 3 };
	bool is_key = ends_with(name, n, "apikey") || ends_with(name, n, "api_key") || ends_with(name, n, "api.key") ||
		      ends_with(name, n, "api-key");

	value += strspn(value, "\\\"'" BLANKS);
	size_t digits = strspn(value, "0123456789");
	const char *rest = value + digits + (value[digits] == '.' || value[digits] == ':');

	return is_key && !is_secret(name, n - strlen("key")) && digits > 0 && digits <= MAX_DIGITS &&
	       strchr(",;)]}\\\"'" BLANKS, *rest);
}

/* Where the hidden part of a line begins, or NULL. A directory is no secret's name. */
static const char *find_secret(const char *line, bool is_prose)
{
	for (size_t n; *(line += strcspn(line, NAME_CHARACTERS)); line += n) {
		n = strspn(line, NAME_CHARACTERS);
		const char *next = line + n + strspn(line + n, "\\\"'" BLANKS);
		bool is_assigned = *next == '=' || *next == ':';
		const char *value = is_assigned ? next + 1 : line + n;

		if (memmem(line, n, PEM_BEGIN, strlen(PEM_BEGIN)))
			return line;
		if (line[n] != '/' && (is_assigned || !is_prose || *line == '-') && is_secret(line, n) &&
		    !is_api_number(line, n, value))
			return value;
	}
	return NULL;
}

static bool awaits_secret(const char *text)
{
	const char *last_word = strrchr(text, ' '), *rest = find_secret(text, false);

	if (rest && strncmp(rest, "</", strlen("</")) == 0) /* the name is the whole text of an element */
		return true;
	while (rest && *rest && !isalnum((unsigned char)*rest))
		rest++;
	return rest && (!*rest || (last_word && awaits_secret(last_word + 1)));
}

/* What the lines of a secret have left open. */
struct secret {
	bool has_begun, needs_line, in_pem;
	char quote;
	size_t indent;
};

/* The dash of a list's item counts as indentation. */
static bool continues(const struct secret *secret, const char *line)
{
	size_t indent = strspn(line, BLANKS "-");

	return secret->has_begun &&
	       (secret->needs_line || secret->in_pem || secret->quote || indent > secret->indent || !line[indent]);
}

/* An apostrophe opens no quote, and an empty line ends a stray one. */
static void follow(struct secret *secret, char *line)
{
	line = kt_trim(line);
	for (const char *at = line; *at; at += *at == '\\' && at[1] ? 2 : 1) {
		if (*at == secret->quote)
			secret->quote = '\0';
		else if (!secret->quote && strchr("\"'", *at) && (at == line || !isalnum((unsigned char)at[-1])))
			secret->quote = *at;
		if (strncmp(at, PEM_BEGIN, strlen(PEM_BEGIN)) == 0 || strncmp(at, PEM_END, strlen(PEM_END)) == 0)
			secret->in_pem = strncmp(at, PEM_BEGIN, strlen(PEM_BEGIN)) == 0;
	}
	if (*line)
		secret->needs_line = strchr("\\,[{(:", line[strlen(line) - 1]) || awaits_secret(line);
	else
		secret->quote = '\0';
}

/* URLs come first, because a password in one may look like a name. */
static bool put_line(FILE *out, const char *line, bool is_prose)
{
	size_t size = strlen(line) + KT_SHOWN_MAX;
	char *copy = malloc(size);

	if (!copy)
		return true;
	snprintf(copy, size, "%s", line);
	kt_mask_message(copy, size);
	const char *secret = find_secret(copy, is_prose);
	const char *hidden = secret ? secret + strspn(secret, BLANKS) : strchr(copy, '\0');
	bool has_secret = *hidden || strcmp(copy, line) != 0;

	fprintf(out, "%.*s%s", (int)(hidden - copy), copy, secret ? KT_HIDDEN : "");
	free(copy);
	return has_secret;
}

/* `end` follows the line, unless it is dropped. */
static bool mask_line(FILE *out, struct secret *secret, char *line, const char *end, bool is_prose)
{
	bool has_secret = *line != '\0';

	if (!continues(secret, line)) {
		has_secret = put_line(out, line, is_prose);
		fputs(end, out);
		*secret = (struct secret){.has_begun = find_secret(line, is_prose), .indent = strspn(line, BLANKS)};
	}
	if (secret->has_begun)
		follow(secret, line);
	return has_secret;
}

static bool mask(char *text, size_t size, bool is_prose)
{
	struct secret secret = {0};
	bool has_secret = false;
	char *masked = NULL;
	size_t length;
	FILE *out = open_memstream(&masked, &length);

	kt_text_clean_pasted(text, strlen(text));
	for (char *rest = text, *line; out && (line = strsep(&rest, "\n"));)
		has_secret |= mask_line(out, &secret, line, rest ? "\n" : "", is_prose);
	bool has_failed = !out || fclose(out) != 0;

	snprintf(text, size, "%s", has_failed ? KT_HIDDEN : masked);
	free(masked);
	return has_secret || has_failed;
}

void kt_mask_stream(FILE *in, FILE *out)
{
	struct secret secret = {0};
	char *line = NULL;
	size_t size = 0;

	for (ssize_t n; (n = getline(&line, &size, in)) > 0;) {
		kt_text_clean_pasted(line, (size_t)n);
		line[strcspn(line, "\n")] = '\0';
		mask_line(out, &secret, line, "\n", false);
	}
	free(line);
}

bool kt_mask_output(char *text, size_t size)
{
	return mask(text, size, false);
}

void kt_mask_quote(char *text, size_t size)
{
	mask(text, size, true);
}
