#include "conformance/run/result/redact.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/base/member.h"
#include "conformance/run/result/result.h"
#include "lib/text/base64.h"
#include "lib/text/secret.h"
#include "lib/text/shell.h"

/* Messages cut long values, so a secret is recognized by its first KEY_LENGTH characters. One shorter than MIN_LENGTH
 * would match unrelated text, and is masked only as a whole string. */
enum { KEY_LENGTH = 16, MIN_LENGTH = 4 };

static bool is_secret_name(const char *name)
{
	return strchr(name, '.') && kt_is_secret_name(name, strlen(name));
}

/* masks maps each spelling of a secret to the characters that overwrite it. */
static void add_secret(json_t *masks, json_t *value)
{
	json_t *hex;

	if (json_string_length(value) == 0)
		return;
	hex = kt_hex_json((const uint8_t *)json_string_value(value), json_string_length(value));
	json_object_set_new(masks, json_string_value(value), json_string("**"));
	json_object_set_new(masks, json_string_value(hex), json_string("2a"));
	json_decref(hex);
}

static bool has_secret_url(const json_t *value)
{
	return kt_has_secret_url(json_string_value(value), json_string_length(value));
}

static void find_secret_headers(json_t *json, json_t *masks)
{
	const char *name = cf_text(json, "key");
	json_t *child;
	size_t i;

	if (!json_object_get(json, "headers") && kt_is_secret_name(name, strlen(name)))
		add_secret(masks, json_object_get(json, "value"));
	json_array_foreach (json, i, child)
		find_secret_headers(child, masks);
	json_object_foreach (json, name, child)
		find_secret_headers(child, masks);
}

static void find_secrets(json_t *json, json_t *masks)
{
	const char *name;
	json_t *child;
	size_t i;

	if (cf_flag(json, "isSensitive") || is_secret_name(cf_text(json, "name")) ||
	    (json_object_get(json, "name") && has_secret_url(json_object_get(json, "value"))))
		add_secret(masks, json_object_get(json, "value"));
	json_array_foreach (json, i, child)
		find_secrets(child, masks);
	json_object_foreach (json, name, child) {
		if (strcmp(name, "records") == 0) { /* they hold no configs, whatever they look like */
			find_secret_headers(child, masks);
			continue;
		}
		if (is_secret_name(name) || (strchr(name, '.') && has_secret_url(child)))
			add_secret(masks, child);
		find_secrets(child, masks);
	}
}

static void overwrite(char *text, const char *secret, const char mask[2])
{
	size_t key = strnlen(secret, KEY_LENGTH);
	const char *end = text + strlen(text);

	if (key < MIN_LENGTH && strcmp(text, secret) != 0)
		return;
	while ((text = memmem(text, (size_t)(end - text), secret, key))) {
		for (size_t i = 0; secret[i] && *text; i++) {
			/* Messages quote values as JSON. */
			if (*text == '\\' && secret[i] != '\\')
				*text++ = mask[0];
			else if (*text != secret[i])
				break;
			if (*text)
				*text++ = mask[i % 2];
		}
	}
}

static void apply_masks(json_t *json, json_t *masks)
{
	const char *name;
	json_t *child;
	char *text;
	size_t i;

	json_array_foreach (json, i, child)
		apply_masks(child, masks);
	json_object_foreach (json, name, child)
		if (strcmp(name, "verdict") != 0 && strcmp(name, "id") != 0)
			apply_masks(child, masks);
	if (!json_is_string(json))
		return;
	text = strdup(json_string_value(json));
	json_object_foreach (text ? masks : NULL, name, child)
		overwrite(text, name, json_string_value(child));
	if (!text || json_string_set(json, text))
		json_string_set(json, KT_HIDDEN);
	free(text);
}

json_t *cf_redact_take(json_t *json)
{
	json_t *masks = json_object(), *redacted = json;

	find_secrets(json, masks);
	if (json_object_size(masks) > 0) {
		redacted = json_deep_copy(json);
		json_decref(json);
		apply_masks(redacted, masks);
	}
	json_decref(masks);
	return redacted;
}

size_t cf_count_redacted(json_t *json)
{
	size_t length = json_string_length(json), i;
	size_t count = length >= MIN_LENGTH && strspn(json_string_value(json), "*") == length;
	const char *name;
	json_t *child;

	json_array_foreach (json, i, child)
		count += cf_count_redacted(child);
	json_object_foreach (json, name, child)
		count += cf_count_redacted(child);
	return count;
}

/* The length of "NAME=" if a secret follows it, or else 0. */
static size_t secret_at(const char *word)
{
	const char *equals = strchr(word, '=');

	if (!equals || !equals[1])
		return 0;
	size_t name = (size_t)(equals - word);

	return kt_is_secret_name(word, name) || kt_has_secret_url(equals + 1, strlen(equals + 1)) ? name + 1 : 0;
}

json_t *cf_redact_word(const char *word)
{
	char masked[KT_SHOWN_MAX];

	snprintf(masked, sizeof masked, "%.*s" KT_HIDDEN, (int)secret_at(word), word);
	return cf_clean_json(secret_at(word) ? masked : word);
}

void cf_redact_put_word(FILE *out, const char *word)
{
	char name[KT_SHOWN_MAX];

	snprintf(name, sizeof name, "%.*s", (int)secret_at(word), word);
	kt_shell_put_word(out, *name ? name : word);
	if (!*name)
		return;
	fputs("\"${KASSAY_", out);
	for (const char *c = name; c[1]; c++)
		fputc(isalnum((unsigned char)*c) ? toupper((unsigned char)*c) : '_', out);
	fputs(":?set this variable to the secret value of the config}\"", out);
}
