#include "conformance/run/session/restore_points.h"

#include <string.h>

#include "conformance/base/config_messages.h"
#include "conformance/base/vars.h"
#include "conformance/target/resend.h"

enum { REQUEST_TIMEOUT_MS = 10000, UPGRADE = 1, SAFE_DOWNGRADE = 2, TEXT_SIZE = 200 };

#define METADATA_VERSION "metadata.version"

/* ---- requests ---- */

/* Returns a new response, or NULL with err. */
static json_t *ask(const struct cf_target *target, json_t *point, const char *member, struct kt_err *err)
{
	struct cf_link link = cf_target_node(target, cf_text(point, "broker"));
	json_t *request = json_object_get(point, member), *response = NULL;
	const char *api = cf_text(request, "api");

	if (kw_api_key(api) < 0) {
		kt_fail(err, KT_EUNKNOWN, "unknown API \"%s\"", api);
		return NULL;
	}
	link.timeout = cf_target_patient_broker(target).timeout;
	cf_link_call(&link, kw_api_key(api), CF_LATEST, json_deep_copy(json_object_get(request, "body")), &response,
		     err);
	cf_link_close(&link);
	return response;
}

/* KT_EPEER if another try may end differently, and otherwise KT_EREJECTED. */
static int fail_with_error(json_t *point, const char *member, json_t *response, struct kt_err *err)
{
	json_t *results[] = {response, cf_at(response, "responses[0]"), cf_at(response, "results[0]")};
	int error = cf_first_error(response);
	char why[400];

	snprintf(why, sizeof why, "%s", kw_error_name(error));
	for (size_t i = 0; i < sizeof results / sizeof *results; i++)
		if (cf_error_code(results[i]) == error)
			cf_error_text(results[i], why, sizeof why);
	return kt_fail(err, cf_is_undecided(error) ? KT_EPEER : KT_EREJECTED, "%s returned %s",
		       cf_text(json_object_get(point, member), "api"), why);
}

static int source_of(const char *resource)
{
	return *resource ? KW_SOURCE_DYNAMIC_BROKER : KW_SOURCE_DYNAMIC_DEFAULT;
}

/* Returns a new value, or NULL with err. For a config, INVALID_REQUEST means that there is no such broker. */
static json_t *read_value(const struct cf_target *target, json_t *point, struct kt_err *err)
{
	bool is_config = cf_is_point_for(point, CF_CONFIG_CHANGE);
	json_t *response = ask(target, point, "read", err), *value = NULL;
	int error = cf_first_error(response);

	if (error && !(is_config && error == KW_ERR_INVALID_REQUEST)) {
		fail_with_error(point, "read", response, err);
	} else if (response) {
		json_t *set = is_config ? cf_described_values(response, source_of(cf_text(point, "broker"))) : NULL;

		value = set ? json_object_get(set, cf_text(point, "path")) : cf_at(response, cf_text(point, "path"));
		/* A sensitive config that is set has no value, but must differ from one that is not set. */
		value = !value ? json_null() : set && json_is_null(value) ? json_true() : json_incref(value);
		json_decref(set);
	}
	json_decref(response);
	return value;
}

json_t *cf_level_request(const char *feature, int from, int to)
{
	return json_pack("{s:i, s:[{s:s, s:i, s:i}]}", "timeoutMs", REQUEST_TIMEOUT_MS, "featureUpdates", "feature",
			 feature, "maxVersionLevel", to, "upgradeType", from < to ? UPGRADE : SAFE_DOWNGRADE);
}

/* ---- points ---- */

static json_t *point_of(const char *what, const char *broker, int read_api, json_t *body, const char *path)
{
	return json_pack("{s:o, s:s, s:{s:s, s:o}, s:s}", "what", cf_clean_json(what), "broker", broker, "read", "api",
			 kw_api_name(read_api), "body", body, "path", path);
}

static json_t *feature_point(const char *feature, const char *broker)
{
	char what[TEXT_SIZE], path[TEXT_SIZE];

	snprintf(what, sizeof what, "the level of %.100s", feature);
	snprintf(path, sizeof path, "finalizedFeatures[name=%.100s].maxVersionLevel", feature);
	return point_of(
		what, broker, KW_API_ApiVersions,
		json_pack("{s:s, s:s}", "clientSoftwareName", "kassay", "clientSoftwareVersion", KASSAY_VERSION), path);
}

/* Takes the point. */
static json_t *with_current_value(const struct cf_target *target, json_t *point, struct kt_err *err)
{
	if (json_object_set_new(point, "value", read_value(target, point, err)) == 0)
		return point;
	json_decref(point);
	return NULL;
}

json_t *cf_restore_point_new(const struct cf_target *target, const char *what, const char *broker, int read_api,
			     json_t *body, const char *path, struct kt_err *err)
{
	return with_current_value(target, point_of(what, broker, read_api, body, path), err);
}

json_t *cf_feature_point_new(const struct cf_target *target, const char *feature, const char *broker,
			     struct kt_err *err)
{
	return with_current_value(target, feature_point(feature, broker), err);
}

void cf_restore_point_set_request(json_t *point, int restore_api, json_t *body)
{
	json_object_set_new(point, "restore", json_pack("{s:s, s:o}", "api", kw_api_name(restore_api), "body", body));
}

json_t *cf_config_point(const char *resource, const char *name, json_t *value)
{
	json_t *what = json_sprintf(CF_CONFIG_WHAT "%s (%s%s)", name, *resource ? "broker " : "cluster-wide default",
				    resource);
	json_t *point = point_of(json_string_value(what), resource, KW_API_DescribeConfigs,
				 cf_describe_configs_body(CF_CONFIG_BROKER, resource), name);
	json_t *change = json_pack("[{s:s, s:i, s:O}]", "name", name, "configOperation",
				   json_is_null(value) ? CF_CONFIG_DELETE : CF_CONFIG_SET, "value", value);

	json_object_update_new(point, json_pack("{s:s, s:O}", "change", CF_CONFIG_CHANGE, "value", value));
	cf_restore_point_set_request(point, KW_API_IncrementalAlterConfigs,
				     cf_alter_configs_body(CF_CONFIG_BROKER, resource, change, false));
	json_decref(what);
	return point;
}

/* Its request depends on the level from which it is restored. */
json_t *cf_level_point(const struct cf_target *target, int level)
{
	char broker[16];

	snprintf(broker, sizeof broker, "%d", target->broker_id);
	json_t *point = feature_point(METADATA_VERSION, broker);

	json_object_update_new(point, json_pack("{s:s, s:i}", "change", CF_LEVEL_CHANGE, "value", level));
	return point;
}

bool cf_is_point_for(json_t *point, const char *change)
{
	return strcmp(cf_text(point, "change"), change) == 0;
}

bool cf_is_feature_point(json_t *point)
{
	return kw_api_key(cf_text(json_object_get(point, "read"), "api")) == KW_API_ApiVersions;
}

size_t cf_restore_point_find(const struct cf_undo *undo, const char *change, const char *what)
{
	json_t *point;
	size_t i;

	json_array_foreach (undo->restore_points, i, point)
		if (cf_is_point_for(point, change) && (!what || strcmp(cf_text(point, "what"), what) == 0))
			break;
	return i;
}

bool cf_has_level_point(const struct cf_undo *undo)
{
	return cf_restore_point_find(undo, CF_LEVEL_CHANGE, NULL) < json_array_size(undo->restore_points);
}

/* ---- restoring ---- */

bool cf_restore_point_holds(const struct cf_target *target, json_t *point, struct kt_err *err)
{
	json_t *value = read_value(target, point, err);
	bool holds = json_equal(value, json_object_get(point, "value"));

	json_decref(value);
	return holds;
}

/* A config that a case has changed may not show that yet, so it is always set back. */
static bool needs_request(const struct cf_target *target, json_t *point)
{
	if (cf_is_point_for(point, CF_CONFIG_CHANGE))
		return true;
	json_t *now = read_value(target, point, &(struct kt_err){0}), *saved = json_object_get(point, "value");
	bool differs = !json_equal(now, saved);

	if (cf_is_point_for(point, CF_LEVEL_CHANGE))
		cf_restore_point_set_request(point, KW_API_UpdateFeatures,
					     cf_level_request(METADATA_VERSION, (int)json_integer_value(now),
							      (int)json_integer_value(saved)));
	json_decref(now);
	return differs;
}

/* The wait keeps the next case from saving this case's value as the operator's. A rejection does not matter if the
 * value has never changed. */
int cf_restore_point_restore(const struct cf_target *target, json_t *point, struct kt_err *err)
{
	struct kt_err why = {0};

	if (!needs_request(target, point))
		return 0;
	json_t *response = ask(target, point, "restore", &why);
	int64_t deadline = kc_now_ms() + (int64_t)CF_CLIENT_PATIENCE * target->profile->timeout;

	for (struct kt_err unread = {0}; !why.code && !cf_restore_point_holds(target, point, &unread);
	     kt_err_init(&unread)) {
		if (cf_first_error(response))
			fail_with_error(point, "restore", response, &why);
		else if (!cf_retry_until(deadline))
			kt_fail(&why, KT_ETIMEOUT, "%s",
				unread.code ? unread.text : "the broker still reports another value");
	}
	json_decref(response);
	return why.code ? kt_fail(err, why.code, "cannot restore %s: %s", cf_text(point, "what"), why.text) : 0;
}
