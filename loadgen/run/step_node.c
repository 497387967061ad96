/* Steps that stop and start a broker of a fakebroker, by its control API. Where that is, the brokers' configuration
 * says. */
#include "loadgen/run/step_node.h"

#include <stdlib.h>
#include <string.h>

#include "lib/client/http.h"
#include "lib/wire/errors.h"

enum { HTTP_OK = 200, HTTP_CONFLICT = 409 };

/* {"config": {...}}; NULL without any. For free(). */
static char *body_of(const struct lg_step *step)
{
	json_t *config = json_object(), *body;
	char *text;

	if (step->changes.n == 0) {
		json_decref(config);
		return NULL;
	}
	for (int i = 0; i < step->changes.n; i++)
		json_object_set_new(config, step->changes.v[i].name,
				    step->changes.v[i].value ? json_string(step->changes.v[i].value) : json_null());
	body = json_pack("{s:o}", "config", config);
	text = json_dumps(body, 0);
	json_decref(body);
	return text;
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

int lg_step_node(const struct lg_step *step, const char *control, int timeout, struct lg_step_result *result,
		 struct kt_err *err)
{
	char url[400], *body = body_of(step), *answer = NULL;
	int status = 0;

	snprintf(url, sizeof url, "%s/v1/nodes/%d/%s", control, step->node,
		 step->action == LG_STEP_STOP ? "stop" : "start");
	if (kc_http("POST", url, body, timeout, &status, &answer, err) == 0)
		lg_step_node_answer(status, answer, result, err);
	free(body);
	free(answer);
	return err->code;
}
