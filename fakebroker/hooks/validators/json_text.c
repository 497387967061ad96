#include "fakebroker/hooks/validators/json_text.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ESCAPE_SIZE = 6 }; /* \uXXXX */

static const json_error_t out_of_memory = {.text = "out of memory"};

static bool has_nul(const char *text, size_t n, json_error_t *error)
{
	const char *nul = n ? memchr(text, 0, n) : NULL;

	if (nul)
		*error = (json_error_t){.position = (int)(nul - text), .text = "unescaped NUL byte"};
	return nul != NULL;
}

static bool is_surrogate(const char *at, const char *second_digits)
{
	return strnlen(at, ESCAPE_SIZE) == ESCAPE_SIZE && at[0] == '\\' && at[1] == 'u' && strchr("dD", at[2]) &&
	       strchr(second_digits, at[3]);
}

static void replace_escapes(char *text)
{
	for (char *at = strchr(text, '\\'); at && at[1]; at = strchr(at + 2, '\\')) {
		if (is_surrogate(at, "89abAB") && is_surrogate(at + ESCAPE_SIZE, "cdefCDEF"))
			at += ESCAPE_SIZE;
		else if (is_surrogate(at, "89abcdefABCDEF") || strncmp(at, "\\u0000", ESCAPE_SIZE) == 0)
			at[2] = 'e';
	}
}

json_t *fb_json_load(const char *text, size_t n, size_t flags, json_error_t *error)
{
	if (has_nul(text, n, error))
		return NULL;
	json_t *json = json_loadb(text, n, flags, error);
	char *copy = !json && n && memmem(text, n, "\\u", 2) ? strndup(text, n) : NULL;

	if (!copy)
		return json;
	replace_escapes(copy);
	json = json_loadb(copy, n, flags, error);
	free(copy);
	return json;
}

static size_t comment_size(const char *at)
{
	if (strncmp(at, "//", 2) == 0)
		return strcspn(at, "\r\n");
	const char *end = strncmp(at, "/*", 2) == 0 ? strstr(at + 2, "*/") : NULL;

	return end ? (size_t)(end + 2 - at) : 0;
}

/* Keeps line breaks, so that errors name the right line. */
static void blank_comments(char *text)
{
	bool in_string = false;

	for (char *at = text; *at; at++) {
		size_t size = in_string ? 0 : comment_size(at);

		for (size_t i = 0; i < size; i++)
			at[i] = at[i] == '\n' ? '\n' : ' ';
		if (*at == '/' && !in_string)
			return; /* a syntax error */
		if (*at == '"')
			in_string = !in_string;
		else if (*at == '\\' && at[1])
			at++;
	}
}

/* libavro's errors do not say where they are. Returns what a named type or field lacks, or NULL. */
static const char *find_fault(json_t *schema, const char *name)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.";
	json_t *type = json_object_get(schema, "type");

	if (name[strspn(name, letters)] || strchr("0123456789", *name))
		return "is not a valid name (ASCII letters, digits and _)";
	if (!type)
		return "has no type";
	if (json_is_string(type) && strcmp(json_string_value(type), "fixed") == 0 &&
	    !json_is_integer(json_object_get(schema, "size")))
		return "has no size";
	return NULL;
}

static void simplify(json_t *schema, const char *parent, json_error_t *hint)
{
	static const char *const children[] = {"type", "fields", "items", "values"};

	for (size_t i = 0; i < json_array_size(schema); i++)
		simplify(json_array_get(schema, i), parent, hint);
	if (!json_is_object(schema))
		return;
	json_t *type = json_object_get(schema, "type"), *size = json_object_get(schema, "size");
	double bytes = json_is_real(size) ? json_real_value(size) : -1;

	json_object_del(schema, "default");
	if (json_is_string(type) && strcmp(json_string_value(type), "error") == 0 && json_object_get(schema, "fields"))
		json_string_set(type, "record");
	if (bytes >= 0 && bytes <= INT32_MAX && bytes == (int32_t)bytes)
		json_object_set_new(schema, "size", json_integer((int32_t)bytes));
	const char *name = json_string_value(json_object_get(schema, "name"));
	const char *fault = name ? find_fault(schema, name) : NULL;

	if (fault && !hint->text[0])
		snprintf(hint->text, sizeof hint->text, "'%.40s'%s%.40s %s", name, *parent ? " in " : "", parent,
			 fault);
	for (size_t i = 0; i < sizeof children / sizeof *children; i++)
		simplify(json_object_get(schema, children[i]), name ? name : parent, hint);
}

char *fb_json_plain_avro(const char *text, size_t n, json_error_t *error)
{
	*error = out_of_memory;
	char *copy = has_nul(text, n, error) ? NULL : strndup(text, n);

	if (!copy)
		return NULL;
	blank_comments(copy);
	json_t *schema = fb_json_load(copy, n, JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL, error);

	free(copy);
	if (!schema)
		return NULL;
	error->text[0] = '\0';
	simplify(schema, "", error);
	char *plain = json_dumps(schema, JSON_ENCODE_ANY | JSON_COMPACT);

	if (!plain)
		*error = out_of_memory;
	json_decref(schema);
	return plain;
}
