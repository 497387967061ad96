/* Masks secrets in JSON. A file of its own, so that programs that only report errors need not link jansson. */
#include <stdio.h>
#include <string.h>

#include "lib/text/secret.h"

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

/* Only configs are searched for URLs, so that records stay as they are. */
static bool holds_secret_url(json_t *object, const char *key, const json_t *value)
{
	bool is_config = strchr(key, '.') || (strcmp(key, "value") == 0 && json_object_get(object, "name"));

	return (is_config || strcmp(key, "errorMessage") == 0) &&
	       kt_has_secret_url(json_string_value(value), json_string_length(value));
}

static void mask_urls(json_t *object, const char *key, const char *text)
{
	char shown[KT_SHOWN_MAX];

	if (strcmp(key, "errorMessage") == 0) {
		snprintf(shown, sizeof shown, "%s", text);
		kt_mask_message(shown, sizeof shown);
	} else {
		kt_mask_url(text, shown, sizeof shown);
	}
	if (json_object_set_new(object, key, json_string(shown)) != 0)
		json_object_set_new(object, key, json_null());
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
		} else if (holds_secret_url(json, key, value)) {
			mask_urls(json, key, json_string_value(value));
			n++;
		} else {
			n += kt_mask_json(value, is_secret, arg);
		}
	}
	return n;
}
