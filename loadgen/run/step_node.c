/* Steps that stop and start a broker of a fakebroker, by its control API. Where that is, the brokers' configuration
 * says. */
#include "loadgen/run/step_node.h"

#include <stdlib.h>
#include <string.h>

#include "lib/client/http.h"
#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/control.h"
#include "loadgen/run/members.h"

enum { HTTP_OK = 200, HTTP_CONFLICT = 409 };

/* {"release": R, "config": {...}}, with the members that the step has. */
static json_t *changes_of(const struct lg_step *step)
{
	json_t *config = step->changes.n > 0 ? json_object() : NULL;

	for (int i = 0; i < step->changes.n; i++)
		json_object_set_new(config, step->changes.v[i].name,
				    step->changes.v[i].value ? json_string(step->changes.v[i].value) : json_null());
	return json_pack("{s:s*, s:o*}", "release", step->release, "config", config);
}

/* A broker that the controller refuses is told like Kafka tells it, with the reason that Kafka logs. */
int lg_step_node_answer(int status, const char *answer, struct lg_step_result *result, struct kt_err *err)
{
	json_t *json = json_loads(answer, 0, NULL);
	const char *why = json_string_value(json_object_get(json, "error"));
	const char *code = json_string_value(json_object_get(json, "code"));
	bool refused = status == HTTP_CONFLICT && code && strcmp(code, "refused") == 0;

	result->done = status == HTTP_OK || refused;
	result->error = refused ? KW_ERR_INVALID_REGISTRATION : KW_ERR_NONE;
	snprintf(result->message, sizeof result->message, "%s", why ? why : "");
	kt_clean(result->message);
	json_decref(json);
	return result->done ? 0 : kt_fail(err, KT_EPEER, "the fakebroker's control API returned HTTP status %d: %s",
					  status, result->message);
}

/* Takes over the reference to body, which is not sent if it is empty. */
static int post(const char *control, const char *path, json_t *body, struct lg_step_result *result,
		struct kt_err *err)
{
	char url[400], *text = json_object_size(body) > 0 ? json_dumps(body, 0) : NULL, *answer = NULL;
	int status = 0;

	snprintf(url, sizeof url, "%s%s", control, path);
	result->done = false;
	if (kc_http("POST", url, text, LG_ADMIN_MS, &status, &answer, err) == 0)
		lg_step_node_answer(status, answer, result, err);
	json_decref(body);
	free(text);
	free(answer);
	return err->code;
}

static int switch_node(const struct lg_step *step, bool starts, const char *control, struct lg_step_result *result,
		       struct kt_err *err)
{
	char path[64];

	snprintf(path, sizeof path, "/v1/nodes/%d/%s", step->node, starts ? "start" : "stop");
	return post(control, path, starts ? changes_of(step) : NULL, result, err);
}

/* The node's entry in /v1/status, as a new reference; NULL if there is none. */
static json_t *node_status(const char *control, int id, struct kt_err *err)
{
	json_t *status = lg_control_call(control, "GET", "/v1/status", NULL, err), *node, *found = NULL;
	size_t i;

	json_array_foreach (json_object_get(status, "nodes"), i, node)
		if (!found && lg_integer(node, "id") == id)
			found = json_incref(node);
	json_decref(status);
	return found;
}

/* The controller cannot stay stopped, so its restart is one event. */
static int restart_controller(const struct lg_step *step, const char *control, struct lg_step_result *result,
			      struct kt_err *err)
{
	json_t *event = changes_of(step);

	json_object_set_new(event, "node", json_integer(step->node));
	return post(control, "/v1/events", json_pack("{s:o}", "restartNode", event), result, err);
}

int lg_step_node(const struct lg_step *step, const char *control, struct lg_step_result *result, struct kt_err *err)
{
	json_t *node;

	if (step->action != LG_STEP_RESTART)
		return switch_node(step, step->action == LG_STEP_START, control, result, err);
	node = node_status(control, step->node, err);
	if (strcmp(lg_string(node, "role"), "controller") == 0)
		restart_controller(step, control, result, err);
	else if (!err->code && switch_node(step, false, control, result, err) == 0)
		switch_node(step, true, control, result, err);
	json_decref(node);
	return err->code;
}
