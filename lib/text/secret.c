#include "lib/text/secret.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* Ignores case and separators, so that "api.key" also matches "apiKey" and "API_KEY". */
static bool ends_with(const char *name, size_t n, const char *suffix)
{
	for (size_t left = strlen(suffix); left > 0; left--) {
		if (suffix[left - 1] == '.')
			n -= n > 0 && ispunct((unsigned char)name[n - 1]);
		else if (n == 0 || tolower((unsigned char)name[--n]) != suffix[left - 1])
			return false;
	}
	return true;
}

bool kt_is_secret_name(const char *name, size_t n)
{
	static const char *const suffixes[] = {
		"password",
		"passphrase",
		"secret",
		"token",
		"credentials",
		"license",
		"jaas.config",
		"oauthbearer.config",
		"user.info",
		"secret.key",
		"master.key",
		"access.key",
		"api.key",
		"private.key",
		"keystore.key",
		"key.pem",
		"keystore.certificate.chain",
		"truststore.certificates",
	};

	for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes; i++)
		if (ends_with(name, n, suffixes[i]))
			return true;
	return false;
}

bool kt_is_secret_field(const char *name)
{
	static const char *const fields[] = {"authBytes", "saltedPassword", "salt", "storedKey", "serverKey", "hmac"};

	for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
		if (strcmp(name, fields[i]) == 0)
			return true;
	return false;
}

/* The length of "SCHEME://" at the start of the text, or 0. */
static size_t scheme_length(const char *text)
{
	size_t n = 0;

	while (isalnum((unsigned char)text[n]) || text[n] == '+')
		n++;
	return n > 0 && strncmp(text + n, "://", strlen("://")) == 0 ? n + strlen("://") : 0;
}

/* Users paste passwords into URLs without encoding them, so a password may contain any delimiter. A comma therefore
 * ends a URL only if a scheme follows it, and everything up to the URL's last '@' counts as credentials. This hides too
 * much of a URL with '@' in its path, and too little of a password that itself contains ",SCHEME://". */
static const char *url_end(const char *url, const char *limit)
{
	while (url < limit && !(*url == ',' && scheme_length(url + 1 + strspn(url + 1, " "))))
		url++;
	return url;
}

static size_t mask_one_url(const char *url, const char *end, char *shown, size_t size)
{
	const char *start = url + scheme_length(url) < end ? url + scheme_length(url) : end;
	const char *at = memrchr(start, '@', (size_t)(end - start));
	const char *host = at ? at + 1 : start, *query = memchr(start, '?', (size_t)(end - start));
	int scheme = (int)(start - url);

	/* Either the password contains '?' or the query contains '@', so neither side can be shown. */
	if (query && query < host)
		return (size_t)snprintf(shown, size, "%.*s" KT_HIDDEN, scheme, url);
	return (size_t)snprintf(shown, size, "%.*s%s%.*s%s", scheme, url, at ? KT_HIDDEN "@" : "",
				(int)((query ? query : end) - host), host, query ? "?" KT_HIDDEN : "");
}

static void mask_urls(const char *url, const char *limit, char *shown, size_t size)
{
	*shown = '\0';
	for (size_t n = 0; url < limit && n < size;) {
		const char *end = url_end(url, limit);
		size_t separator = end < limit ? strspn(end, ", ") : 0;

		n += mask_one_url(url, end, shown + n, size - n);
		if (n < size)
			n += (size_t)snprintf(shown + n, size - n, "%.*s", (int)separator, end);
		url = end + separator;
	}
}

const char *kt_mask_url(const char *url, char *shown, size_t size)
{
	mask_urls(url, url + strlen(url), shown, size);
	return shown;
}

const char *kt_mask_config(const char *name, const char *value, char shown[KT_SHOWN_MAX])
{
	if (kt_is_secret_name(name, strlen(name)))
		return KT_HIDDEN;
	return value && strstr(value, "://") ? kt_mask_url(value, shown, KT_SHOWN_MAX) : value;
}

bool kt_has_secret_url(const char *value, size_t n)
{
	const char *url = value ? memmem(value, n, "://", strlen("://")) : NULL;
	size_t left = url ? n - (size_t)(url - value) : 0;

	return url && (memchr(url, '@', left) || memchr(url, '?', left));
}

/* The length of the part of a word that may be shown: up to the '=' after a secret config's name, or else all of it. */
static size_t public_length(const char *word, size_t n)
{
	for (size_t i = 0, name = 0; i + 1 < n; i++) {
		if (word[i] != '=')
			continue;
		if (memchr(word + name, '.', i - name) && kt_is_secret_name(word + name, i - name))
			return i + 1;
		name = i + 1;
	}
	return n;
}

/* Writes the masked form of an n-byte word to `shown`. Returns false if the word needs no masking. */
static bool mask_word(const char *word, size_t n, char shown[KT_SHOWN_MAX])
{
	size_t kept = public_length(word, n);
	const char *url = memmem(word, n, "://", strlen("://"));

	/* A syntax such as http[s]://[USER@]HOST is no URL. */
	if (url && url > word && isalnum((unsigned char)url[-1]) && kt_has_secret_url(word, kept)) {
		while (url > word && isalnum((unsigned char)url[-1]))
			url--;
		kept = (size_t)snprintf(shown, KT_SHOWN_MAX, "%.*s", (int)(url - word), word);
		if (kept < KT_SHOWN_MAX)
			mask_urls(url, word + n, shown + kept, KT_SHOWN_MAX - kept);
		return true;
	}
	snprintf(shown, KT_SHOWN_MAX, "%.*s" KT_HIDDEN, (int)kept, word);
	return kept < n;
}

const char *kt_mask_echo(const char *message, const char *secret)
{
	enum { SHORTEST = 6 };

	if (message && (strstr(message, "Basic ") || (secret && strlen(secret) >= SHORTEST && strstr(message, secret))))
		return KT_HIDDEN;
	return message;
}

/* A JAAS configuration has several words, so the rest of its line is secret. */
static bool has_blanks_in_value(const char *word, size_t kept, size_t n)
{
	return kept < n && ends_with(word, kept - 1, ".config") &&
	       strncmp(word + kept, KT_HIDDEN, strlen(KT_HIDDEN)) != 0;
}

void kt_mask_message(char *text, size_t size)
{
	static const char blanks[] = " \t\n";
	char shown[KT_SHOWN_MAX];

	if (!strchr(text, '=') && !strstr(text, "://"))
		return;
	for (char *word = text; *word; word += strspn(word, blanks)) {
		size_t n = strcspn(word, blanks), room = size - 1 - (size_t)(word - text);

		if (has_blanks_in_value(word, public_length(word, n), n))
			n = strcspn(word, "\n");
		/* The message's own punctuation stays. */
		while (n > 0 && strchr("\"'):;,.?", word[n - 1]))
			n--;
		if (mask_word(word, n, shown)) {
			size_t length = strnlen(shown, room), rest = strnlen(word + n, room - length);

			memmove(word + length, word + n, rest);
			memcpy(word, shown, length);
			word[length + rest] = '\0';
		}
		word += strcspn(word, blanks);
	}
}
