/* Steps that stop and start a broker of a fakebroker, by its control API. Where that is, the brokers' configuration
 * says. */
#include "loadgen/run/step_node.h"

#include <stdlib.h>
#include <string.h>

#include "lib/client/http.h"
#include "lib/config/features.h"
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

static int post(const struct lg_step *step, bool starts, const char *control, struct lg_step_result *result,
		struct kt_err *err)
{
	json_t *changes = starts ? changes_of(step) : NULL;
	char url[400], *body = json_object_size(changes) > 0 ? json_dumps(changes, 0) : NULL, *answer = NULL;
	int status = 0;

	snprintf(url, sizeof url, "%s/v1/nodes/%d/%s", control, step->node, starts ? "start" : "stop");
	result->done = false;
	if (kc_http("POST", url, body, LG_ADMIN_MS, &status, &answer, err) == 0)
		lg_step_node_answer(status, answer, result, err);
	json_decref(changes);
	free(body);
	free(answer);
	return err->code;
}

/* Clients do not see the controller, so its state is read from /v1/status. False if the node is not the controller. */
static bool read_controller(const struct lg_step *step, bool runs, const char *control, struct kc_evidence *evidence)
{
	json_t *status = lg_control_call(control, "GET", "/v1/status", NULL, &(struct kt_err){0}), *node, *found = NULL;
	const char *release = runs && step->release ? fb_release_find(step->release)->name : NULL;
	size_t i;

	json_array_foreach (json_object_get(status, "nodes"), i, node)
		if (lg_integer(node, "id") == step->node && strcmp(lg_string(node, "role"), "controller") == 0)
			found = node;
	if (found && json_is_true(json_object_get(found, "running")) != runs)
		snprintf(evidence->contradiction, sizeof evidence->contradiction, "the controller is %s",
			 runs ? "stopped" : "running");
	else if (found && release && strcmp(lg_string(found, "release"), release) != 0)
		snprintf(evidence->contradiction, sizeof evidence->contradiction,
			 "the controller runs Kafka %.20s, not %s", lg_string(found, "release"), release);
	else if (found)
		evidence->confirmed++;
	json_decref(status);
	return found;
}

static void switch_node(const struct lg_step *step, bool starts, const char *control, struct lg_read_back *back,
			struct lg_step_result *result, struct kt_err *err)
{
	bool runs;

	if (post(step, starts, control, result, err))
		return;
	runs = starts && result->error == KW_ERR_NONE;
	if (read_controller(step, runs, control, &result->evidence))
		return;
	if (runs)
		lg_read_started_broker(back, step, &result->evidence);
	else
		lg_read_stopped_broker(back, step, &result->evidence);
}

int lg_step_node(const struct lg_step *step, const char *control, struct lg_read_back *back,
		 struct lg_step_result *result, struct kt_err *err)
{
	switch_node(step, step->action == LG_STEP_START, control, back, result, err);
	if (step->action == LG_STEP_RESTART && !err->code && !result->evidence.contradiction[0])
		switch_node(step, true, control, back, result, err);
	return err->code;
}
