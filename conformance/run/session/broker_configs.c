#include "conformance/run/session/broker_configs.h"

#include "conformance/base/config_messages.h"
#include "conformance/base/vars.h"
#include "conformance/run/session/journal.h"
#include "conformance/run/session/reads.h"
#include "conformance/run/session/restore_points.h"
#include "conformance/target/resend.h"

/* Returns name -> value for the configs that are set on this resource itself. Sensitive values are null. */
static json_t *read_dynamic(struct cf_link *link, const char *resource, struct kt_err *err)
{
	int source = *resource ? KW_SOURCE_DYNAMIC_BROKER : KW_SOURCE_DYNAMIC_DEFAULT;
	json_t *response, *result, *values;
	char why[400];

	response = cf_read_configs(link, CF_CONFIG_BROKER, resource, err);
	result = cf_at(response, "results[0]");
	/* INVALID_REQUEST means that there is no such broker, and so nothing to lose. */
	if (cf_error_code(result) && cf_error_code(result) != KW_ERR_INVALID_REQUEST)
		kt_fail(err, KT_EPEER, "DescribeConfigs returned %s", cf_error_text(result, why, sizeof why));
	values = cf_described_values(response, source);
	json_decref(response);
	return values;
}

/* Returns whether it has added a point. */
static bool save_value(struct cf_undo *undo, const char *resource, json_t *current, const char *name,
		       struct kt_err *err)
{
	json_t *value = json_object_get(current, name);
	json_t *point = cf_config_point(resource, name, value ? value : json_null());
	bool is_new = !err->code && cf_restore_point_find(undo, CF_CONFIG_CHANGE, cf_text(point, "what")) ==
					    json_array_size(undo->restore_points);

	if (is_new && json_is_null(value))
		kt_fail(err, KT_EPEER, "%s is a sensitive config, so its value cannot be read", name);
	else if (is_new)
		json_array_append(undo->restore_points, point);
	json_decref(point);
	return is_new && !err->code;
}

static void save_resource(struct cf_undo *undo, json_t *resource, bool replaces_all, struct kt_err *err)
{
	const char *id = cf_text(resource, "resourceName"), *name;
	struct cf_link link = cf_target_node(undo->session->target, id);
	json_t *current = read_dynamic(&link, id, err), *config;
	size_t known = json_array_size(undo->restore_points), i;
	bool has_new = false;

	json_array_foreach (json_object_get(resource, "configs"), i, config)
		has_new |= save_value(undo, id, current, cf_text(config, "name"), err);
	json_object_foreach (replaces_all ? current : NULL, name, config)
		has_new |= save_value(undo, id, current, name, err);
	if (has_new && !cf_journal_save(undo, NULL))
		while (json_array_remove(undo->restore_points, known) == 0)
			continue;
	json_decref(current);
	cf_link_close(&link);
}

static bool alters_configs(int api)
{
	return api == KW_API_AlterConfigs || api == KW_API_IncrementalAlterConfigs;
}

void cf_broker_configs_save(struct cf_undo *undo, const struct cf_sent_request *request)
{
	bool replaces_all = request->api == KW_API_AlterConfigs;
	struct kt_err err = {0};
	json_t *resource;
	size_t i;

	if (!alters_configs(request->api))
		return;
	json_array_foreach (json_object_get(request->body, "resources"), i, resource)
		if (!err.code && cf_integer(resource, "resourceType", 0) == CF_CONFIG_BROKER)
			save_resource(undo, resource, replaces_all, &err);
	if (err.code)
		cf_meet(undo->session, CF_OBSTACLE_GUARD,
			"kassay did not change the broker config, because it cannot back up the current value: %.280s",
			err.text);
}

/* Returns the name of a sensitive config that the resource had when the case first named it, or "". */
static const char *find_sensitive(struct cf_guard *guard, const char *id, struct kt_err *err)
{
	if (!json_object_get(guard->sensitive_configs, id)) {
		struct cf_link link = cf_target_node(guard->session->target, id);
		json_t *current = read_dynamic(&link, id, err), *value;
		const char *name, *found = "";

		json_object_foreach (current, name, value)
			if (json_is_null(value))
				found = name;
		if (!err->code)
			json_object_set_new(guard->sensitive_configs, id, json_string(found));
		json_decref(current);
		cf_link_close(&link);
	}
	return cf_text(guard->sensitive_configs, id);
}

struct cf_sighting cf_broker_configs_exposure(struct cf_guard *guard, int api, json_t *body)
{
	struct cf_sighting found = {0};
	struct kt_err err = {0};
	json_t *resource;
	size_t i;

	json_array_foreach (alters_configs(api) ? json_object_get(body, "resources") : NULL, i, resource) {
		if (cf_integer(resource, "resourceType", 0) != CF_CONFIG_BROKER)
			continue;
		const char *id = cf_text(resource, "resourceName"), *name = find_sensitive(guard, id, &err);

		if (!*name && !err.code)
			continue;
		found.obstacle = cf_is_unanswered(err.code) ? CF_OBSTACLE_UNCHECKED : CF_OBSTACLE_WITHHELD;
		snprintf(found.reason, sizeof found.reason,
			 "Kafka logs a broker's dynamic configs when it rejects a change, and %s%.300s",
			 *name ? "they include the sensitive config " : "the run cannot see whether one is a secret: ",
			 *name ? name : err.text);
		break;
	}
	return found;
}
