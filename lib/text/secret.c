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
static const char *url_end(const char *url)
{
	const char *end = strchrnul(url, ',');

	while (*end && !scheme_length(end + 1 + strspn(end + 1, " ")))
		end = strchrnul(end + 1, ',');
	return end;
}

static size_t mask_one_url(const char *url, const char *end, char *shown, size_t size)
{
	const char *start = url + scheme_length(url), *at = memrchr(start, '@', (size_t)(end - start));
	const char *host = at ? at + 1 : start, *query = memchr(start, '?', (size_t)(end - start));
	int scheme = (int)(start - url);

	/* Either the password contains '?' or the query contains '@', so neither side can be shown. */
	if (query && query < host)
		return (size_t)snprintf(shown, size, "%.*s" KT_HIDDEN, scheme, url);
	return (size_t)snprintf(shown, size, "%.*s%s%.*s%s", scheme, url, at ? KT_HIDDEN "@" : "",
				(int)((query ? query : end) - host), host, query ? "?" KT_HIDDEN : "");
}

const char *kt_mask_url(const char *url, char *shown, size_t size)
{
	*shown = '\0';
	for (size_t n = 0; *url && n < size;) {
		const char *end = url_end(url);
		size_t separator = strspn(end, ", ");

		n += mask_one_url(url, end, shown + n, size - n);
		if (n < size)
			n += (size_t)snprintf(shown + n, size - n, "%.*s", (int)separator, end);
		url = end + separator;
	}
	return shown;
}

const char *kt_mask_config(const char *name, const char *value, char shown[KT_SHOWN_MAX])
{
	if (kt_is_secret_name(name, strlen(name)))
		return KT_HIDDEN;
	return value && strstr(value, "://") ? kt_mask_url(value, shown, KT_SHOWN_MAX) : value;
}

static bool holds_secret(json_t *object, const char *key, kt_secret_fn *is_secret, const void *arg)
{
	const char *dot = strrchr(key, '.'), *last = dot ? dot + 1 : key, *config;
	char sibling[256];

	/* The key may be a path, as in a rule: "configs.value" goes with "configs.name". */
	snprintf(sibling, sizeof sibling, "%.*sname", (int)(last - key), key);
	config = json_string_value(json_object_get(object, sibling));
	if (!config || strcmp(last, "value") != 0)
		config = key;
	else if (json_is_true(json_object_get(object, "isSensitive")))
		return true;
	return kt_is_secret_field(last) ||
	       (is_secret ? is_secret(arg, config) : kt_is_secret_name(config, strlen(config)));
}

size_t kt_mask_json(json_t *json, kt_secret_fn *is_secret, const void *arg)
{
	const char *key;
	json_t *value;
	size_t n = 0;

	for (size_t i = 0; i < json_array_size(json); i++)
		n += kt_mask_json(json_array_get(json, i), is_secret, arg);
	json_object_foreach (json, key, value) {
		bool is_text = json_string_length(value) > 0 || json_object_get(value, "hex") ||
			       json_object_get(value, "text");

		if (is_text && holds_secret(json, key, is_secret, arg)) {
			if (json_object_set_new(json, key, json_string(KT_HIDDEN)) != 0)
				json_object_set_new(json, key, json_null());
			n++;
		} else {
			n += kt_mask_json(value, is_secret, arg);
		}
	}
	return n;
}
