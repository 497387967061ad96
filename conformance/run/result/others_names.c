/* A name in a response is another user's unless it has a run's checksum, is internal, or was in the request. That also
 * hides a name which the broker has garbled. */
#include "conformance/run/result/others_names.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/base/member.h"
#include "lib/client/lease/run_name.h"
#include "conformance/base/vars.h"
#include "lib/text/secret.h"

struct search {
	const char *prefix;
	json_t *names; /* a set */
};

static bool is_among(const char *word, const char *const *words)
{
	while (*words && strcmp(*words, word) != 0)
		words++;
	return *words != NULL;
}

/* `list` is the key of the array that `json` is in. Returns whether there is such a name. */
static bool find_names(const struct search *search, json_t *request, json_t *json, const char *list)
{
	static const char *const keys[] = {"topic",	      "topicName",    "groupId",
					   "transactionalId", "resourceName", "entityName",
					   "principal",	      "user",	      NULL};
	bool found = false;
	const char *key;
	json_t *child;
	size_t i;

	json_array_foreach (json, i, child)
		found |= find_names(search, request, child, list);
	json_object_foreach (json, key, child) {
		const char *name = json_string_value(child);
		bool is_name = is_among(key, keys) || (strcmp(key, "name") == 0 && strcmp(list, "topics") == 0);

		if (!name)
			found |= find_names(search, request, child, key);
		else if (is_name && *name && !cf_flag(json, "isInternal") && strncmp(name, "__", 2) != 0 &&
			 !kc_created_by_run(name, search->prefix) && !cf_mentions(request, name))
			found |= json_object_set_new(search->names, name, json_true()) == 0;
	}
	return found;
}

/* Whether the response may have such names although it cannot be decoded. */
static bool is_unread_list(json_t *exchange)
{
	return json_object_get(exchange, "responseHex") && !json_object_get(exchange, "response") &&
	       (is_among(cf_text(exchange, "api"), (const char *const[]){"ListGroups", "ListTransactions", NULL}) ||
		json_is_null(cf_at(exchange, "request.topics")));
}

/* Returns whether a response has such names. With `drops`, it also removes the bytes of those responses. */
static bool search_exchanges(const struct search *search, json_t *json, bool drops)
{
	json_t *request = json_object_get(json, "request"), *response = json_object_get(json, "response"), *child;
	bool found = is_unread_list(json) || (response && find_names(search, request, response, ""));
	const char *key;
	size_t i;

	if (found && drops)
		json_object_del(json, "responseHex");
	json_array_foreach (json, i, child)
		found |= search_exchanges(search, child, drops);
	json_object_foreach (json, key, child)
		if (!is_among(key, (const char *const[]){"request", "response", "expected", NULL}))
			found |= search_exchanges(search, child, drops);
	return found;
}

static bool continues_name(char c)
{
	return isalnum((unsigned char)c) || c == '_' || c == '-';
}

static void hide_in_text(json_t *string, json_t *names)
{
	char *text = strdup(json_string_value(string));
	const char *name;
	json_t *unused;

	json_object_foreach (text ? names : NULL, name, unused)
		for (char *at = text; (at = strstr(at, name)); at++)
			if ((at == text || !continues_name(at[-1])) && !continues_name(at[strlen(name)]))
				memset(at, '*', strlen(name));
	if (!text || json_string_set(string, text))
		json_string_set(string, KT_HIDDEN);
	free(text);
}

static void hide(json_t *json, json_t *names, bool is_response)
{
	const char *key;
	json_t *child;
	size_t i;

	if (is_response && json_is_string(json) && json_object_get(names, json_string_value(json)))
		json_string_set(json, KT_HIDDEN);
	json_array_foreach (json, i, child)
		hide(child, names, is_response);
	json_object_foreach (json, key, child)
		if (json_is_string(child) && is_among(key, (const char *const[]){"reason", "field", NULL}))
			hide_in_text(child, names);
		else
			hide(child, names,
			     is_response || is_among(key, (const char *const[]){"response", "got", NULL}));
}

json_t *cf_hide_others_take(json_t *row, const struct cf_target *target)
{
	struct search search = {target->profile->topicPrefix, json_object()};
	json_t *hidden = row;

	if (!target->is_own && !target->is_disposable && search_exchanges(&search, row, false)) {
		hidden = json_deep_copy(row);
		json_decref(row);
		search_exchanges(&search, hidden, true);
		hide(hidden, search.names, false);
	}
	json_decref(search.names);
	return hidden;
}
