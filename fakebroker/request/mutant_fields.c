#include "fakebroker/request/mutant_fields.h"

#include "fakebroker/base/mutants.h"
#include "kw_messages.h"
#include "lib/text/json_path.h"

static const struct mutation {
	enum fb_mutant mutant;
	const struct kw_msg *message;
	const char *path, *rule;
} mutations[] = {
#define FIELD(mutant, message, path, ...) {mutant, &kw_msg_##message, path, #__VA_ARGS__},
#include "fakebroker/base/mutants.def"
};

static void resolve_error_names(json_t *fields)
{
	const char *name;
	json_t *value;
	int code;

	json_object_foreach (fields, name, value)
		if (strcasestr(name, "errorCode") && json_is_string(value) &&
		    kw_error_code(json_string_value(value), &code) == 0)
			json_object_set_new(fields, name, json_integer(code));
}

static bool matches(json_t *value, json_t *condition)
{
	json_t *min = json_object_get(condition, "min"), *max = json_object_get(condition, "max");

	if (!min && !max)
		return json_equal(value, condition);
	return json_is_integer(value) && (!min || json_integer_value(value) >= json_integer_value(min)) &&
	       (!max || json_integer_value(value) <= json_integer_value(max));
}

static bool all_match(json_t *json, json_t *conditions)
{
	json_t *condition;
	const char *name;

	json_object_foreach (conditions, name, condition)
		if (!matches(json_object_get(json, name), condition))
			return false;
	return true;
}

static bool applies(json_t *rule, const struct fb_request *req)
{
	json_t *max_version = json_object_get(rule, "maxVersion"), *conditions = json_object_get(rule, "ifRequest");
	json_t *body =
		conditions ? kw_to_json(kw_request(req->api->key), req->version, req->body, &(struct kt_err){0}) : NULL;
	bool matched = all_match(body, conditions);

	json_decref(body);
	return matched && (!max_version || req->version <= json_integer_value(max_version));
}

/* Returns whether any struct matched. */
static bool patch(json_t *json, const char *path, json_t *rule)
{
	json_t *structs = kt_json_collect(json, path), *value;
	bool matched = false;
	size_t i;

	if (json_is_true(json_object_get(rule, "ifSeveral")) && json_array_size(structs) < 2)
		json_array_clear(structs);
	json_array_foreach (structs, i, value)
		if (all_match(value, json_object_get(rule, "if")))
			matched |= json_object_update_existing(value, json_object_get(rule, "set")) == 0;
	json_decref(structs);
	return matched;
}

static void *mutate(struct fb_request *req, const struct mutation *mutation, int version, void *value)
{
	struct kt_err err = {0};
	json_t *rule = json_loads(mutation->rule, 0, NULL);
	json_t *json = kw_to_json(mutation->message, version, value, &err);
	void *changed;

	resolve_error_names(json_object_get(rule, "if"));
	resolve_error_names(json_object_get(rule, "set"));
	if (applies(rule, req) && patch(json, mutation->path, rule) &&
	    kw_from_json(mutation->message, version, json, &req->arena, &changed, &err) == 0)
		value = changed;
	json_decref(json);
	json_decref(rule);
	return value;
}

void *fb_mutate_fields(struct fb_request *req, const struct kw_msg *message, int version, void *value)
{
	for (size_t i = 0; i < sizeof mutations / sizeof *mutations; i++)
		if (mutations[i].message == message && fb_mutant(mutations[i].mutant))
			value = mutate(req, &mutations[i], version, value);
	return value;
}
